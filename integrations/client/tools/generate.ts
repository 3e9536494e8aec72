// Writes src/generated from the openapi.json in BUILD_DIR.
import { writeFileSync } from "node:fs"
import { generatedFiles } from "./generated.js"

for (const [path, content] of await generatedFiles()) {
    writeFileSync(path, content)
}

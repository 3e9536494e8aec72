// The rules that ESLint and typescript-eslint recommend, with those that need types. They apply to tests too.
import js from "@eslint/js"
import { defineConfig } from "eslint/config"
import typescript from "typescript-eslint"

export default defineConfig(
    { ignores: ["**/dist/", "**/generated/"] },
    js.configs.recommended,
    typescript.configs.recommendedTypeChecked,
    {
        languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
        rules: {
            // node:test itself awaits the tests that a file declares.
            "@typescript-eslint/no-floating-promises": ["error", {
                allowForKnownSafeCalls: [{ from: "package", package: "node:test", name: ["test", "it", "describe", "suite"] }],
            }],
        },
    },
    // The types of the plug-in need an installed Vendure.
    { files: ["vendure/**", "**/*.{js,mjs}"], extends: [typescript.configs.disableTypeChecked] },
    { files: ["**/*.{js,mjs}"], languageOptions: { globals: { console: "readonly", process: "readonly", URL: "readonly" } } },
)

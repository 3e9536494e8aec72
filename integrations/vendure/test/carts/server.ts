// A Vendure process, as processes.ts starts it. The arguments are what to do and the settings.
import { bootstrapWorker, generateMigration, runMigrations } from "@vendure/core"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import ts from "typescript"
import { configure, type Settings, startVendure } from "../config.js"

const settings: Settings = JSON.parse(process.argv[3]!)

/** Does what `vendure migrate` does, and returns the migration's source, which is empty if nothing has changed. */
async function migrate(): Promise<string> {
    const config = await configure(settings)
    // The migration imports TypeORM, so it must be inside the package.
    const outputDir = mkdtempSync(fileURLToPath(new URL("migration-", import.meta.url)))
    try {
        const file = await generateMigration(config, { name: "holdfast", outputDir })
        if (!file) return ""
        const source = readFileSync(file, "utf8")
        const migration = `${outputDir}/holdfast.cjs`
        writeFileSync(migration, ts.transpile(source, { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 }))
        await runMigrations({ ...config, dbConnectionOptions: { ...config.dbConnectionOptions, migrations: [migration] } })
        return source
    } finally {
        rmSync(outputDir, { recursive: true })
    }
}

const roles: Record<string, () => Promise<unknown>> = {
    server: async () => (await startVendure(settings)).getUrl(),
    worker: async () => void await bootstrapWorker(await configure(settings)),
    migrate,
}

process.on("disconnect", () => process.exit())
await roles[process.argv[2]!]!().then(
    result => process.send!({ result }),
    (error: unknown) => process.send!({ error: String(error) }))

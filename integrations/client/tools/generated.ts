// What src/generated must hold for the openapi.json of a build.
import { readFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import openapiTS, { astToString } from "openapi-typescript"

export const PACKAGE = fileURLToPath(new URL("../..", import.meta.url))
export const BUILD_DIR = resolve(process.env.BUILD_DIR ?? join(PACKAGE, "../../build-test"))

const HEAD = "// Made from openapi.json by `npm run generate`. Do not edit.\n"

interface Operation {
    operationId: string
    parameters: { $ref: string }[]
    responses: Record<string, { content?: Record<string, unknown> }>
}

export function readOpenapi(): string {
    return readFileSync(join(BUILD_DIR, "gateway/api/definition/openapi.json"), "utf8")
}

function answersInJson(operation: Operation): boolean {
    return Object.values(operation.responses)
        .every(response => Object.keys(response.content ?? {}).every(media => media === "application/json"))
}

function routeTable(openapi: string): string {
    const { paths } = JSON.parse(openapi) as { paths: Record<string, Record<string, Operation>> }
    const rows = Object.entries(paths).flatMap(([path, operations]) => Object.entries(operations)
        .filter(([, operation]) => answersInJson(operation))
        .map(([method, { operationId, parameters }]) => {
            const takesKey = parameters.some(parameter => parameter.$ref.includes("/IdempotencyKey"))
            return `    ${operationId}: { method: "${method.toUpperCase()}", path: "${path}", takesKey: ${takesKey} },\n`
        }))
    return `export const routes = {\n${rows.join("")}} as const\n`
}

/** The content of each file, by its path. The types are made with the generator's defaults, as a user would make them. */
export async function generatedFiles(): Promise<Map<string, string>> {
    const openapi = readOpenapi()
    return new Map([
        [join(PACKAGE, "src/generated/schema.ts"), HEAD + astToString(await openapiTS(openapi))],
        [join(PACKAGE, "src/generated/routes.ts"), HEAD + routeTable(openapi)],
    ])
}

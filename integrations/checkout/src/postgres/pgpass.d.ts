/** The package's main function cannot be given a file. */
declare module "pgpass/lib/helper.js" {
    interface Entry {
        password: string
    }
    export function parseLine(line: string): Entry | null
    export function isValidEntry(entry: Entry): boolean
    export function match(connection: { host: string, port: number, database: string, user: string }, entry: Entry): boolean
}

#!/usr/bin/env node
/** The command line. */
import { getCACertificates, setDefaultCACertificates } from "node:tls"
import { parseArgs } from "node:util"
import { normalizeAddress } from "./address.js"
import { check } from "./check.js"
import { ConfigError, readConfig } from "./config.js"
import { migrate } from "./database.js"
import { messageOf } from "./errors.js"
import { flushLog } from "./log.js"
import { Mailer } from "./mail/send.js"
import { erase, storedAbout } from "./personal-data.js"
import { serve } from "./serve.js"
import { Service } from "./service.js"
import { warehouseList } from "./warehouse.js"

const DEFAULT_CONFIG = "/etc/holdfast-checkout/checkout.toml"
const USAGE = `Usage: holdfast-checkout [--config FILE] COMMAND

  serve                run the service
  check                test the configuration against PostgreSQL, holdfast, Stripe and the mail server
  warehouse SALE       print the orders to ship, with their addresses, as CSV
  show ADDRESS         print what is stored about a mail address, with its user ID and orders, as JSON
  erase ADDRESS --yes  delete the personal data of the buyer with this mail address

FILE defaults to ${DEFAULT_CONFIG}.
`

function print(text: string): Promise<void> {
    return new Promise((resolve, reject) => process.stdout.write(text, error => error ? reject(error) : resolve()))
}

async function printFindings(service: Service): Promise<void> {
    const findings = await Promise.all(check(service, new Mailer(service)))
    for (const { result, option, detail } of findings) await print(`${result.padEnd(12)}${option}${detail && `: ${detail}`}\n`)
    if (findings.some(finding => finding.result === "wrong")) throw new ConfigError("Correct the options that are marked wrong.")
    if (findings.some(finding => finding.result === "unavailable")) throw new Error("Not all options could be checked.")
}

async function printWarehouseList(service: Service, id: string): Promise<void> {
    const sale = await service.sales.get(id)
    if (!sale) throw new Error(`There is no sale ${id}. holdfastctl sale list shows all sales.`)
    await migrate(service.db)
    for (const chunk of await warehouseList(service, sale)) await print(chunk.toString())
}

function readAddress(text: string): string {
    const email = normalizeAddress(text)
    if (!email) throw new ConfigError(`${text} is not a mail address.`)
    return email
}

async function showBuyer(service: Service, address: string): Promise<void> {
    const email = readAddress(address)
    await migrate(service.db)
    const stored = await storedAbout(service.db, email)
    if (!stored) throw new Error(`Nothing is stored about ${email}.`)
    await print(`${JSON.stringify(stored, null, 2)}\n`)
}

async function eraseBuyer(service: Service, address: string, confirmed: boolean): Promise<void> {
    const email = readAddress(address)
    if (!confirmed) throw new ConfigError("This also deletes the addresses of orders that have not been shipped, and cannot be "
        + "undone.\nCheck with the command show, and then add --yes.")
    await migrate(service.db)
    const erased = await erase(service.db, email)
    if (!erased) throw new Error(`Nothing is stored about ${email}.`)
    console.error(`The data of ${email} was erased.${erased.length > 0 ? " Their user ID in holdfast was:" : ""}`)
    for (const userId of erased) await print(`${userId}\n`)
}

interface Command {
    operands: number
    /** The command refuses a connection pooler in transaction mode. */
    needsSessions: boolean
    run: (service: Service, operand: string, confirmed: boolean) => Promise<void>
}

const COMMANDS = new Map<string, Command>([
    ["serve", { operands: 0, needsSessions: true, run: serve }],
    ["check", { operands: 0, needsSessions: true, run: printFindings }],
    ["warehouse", { operands: 1, needsSessions: false, run: printWarehouseList }],
    ["show", { operands: 1, needsSessions: false, run: showBuyer }],
    ["erase", { operands: 1, needsSessions: false, run: eraseBuyer }],
])

function readArguments() {
    try {
        const options = {
            config: { type: "string" }, yes: { type: "boolean" }, help: { type: "boolean", short: "h" },
        } as const
        return parseArgs({ allowPositionals: true, options })
    } catch (error) {
        throw new ConfigError(`${messageOf(error)}\n\n${USAGE}`)
    }
}

async function main(): Promise<void> {
    const { values, positionals: [name = "", ...operands] } = readArguments()
    if (values.help) return print(USAGE)
    const command = COMMANDS.get(name)
    if (command?.operands !== operands.length) throw new ConfigError(USAGE)
    const config = readConfig(values.config ?? DEFAULT_CONFIG)
    if (config.time_zone) process.env.TZ = config.time_zone
    // The official build of Node.js would otherwise ignore a certificate authority that was added to the host.
    setDefaultCACertificates([...getCACertificates("default"), ...getCACertificates("system")])
    await command.run(new Service(config, { needsSessions: command.needsSessions }), operands[0] ?? "", values.yes ?? false)
}

// The error of a closed pipe also reaches the callback in `print`.
process.stdout.on("error", () => undefined)
try {
    await main().finally(flushLog)
    process.exit(0)
} catch (error) {
    console.error(messageOf(error).trimEnd())
    process.exit(error instanceof ConfigError ? 2 : 1)
}

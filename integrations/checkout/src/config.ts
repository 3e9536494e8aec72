/** The configuration file: its schema, and the secrets that it names. */
import { opendirSync, readFileSync } from "node:fs"
import { isIP } from "node:net"
import path from "node:path"
import ipaddr from "ipaddr.js"
import { parse, TomlError } from "smol-toml"
import { z } from "zod"
import { normalizeAddress } from "./address.js"
import { messageOf } from "./errors.js"
import { parsePostgresUrl } from "./postgres/url.js"

/** Something that an administrator must correct. Starting again does not help. */
export class ConfigError extends Error {}

const FILE_BYTES_MAX = 1 << 20

/** Reads a text file as editors save it: in UTF-8 or UTF-16, with or without a byte order mark. */
export function decodeText(bytes: Buffer): string {
    const mark = bytes.length < 2 ? 0 : bytes.readUInt16BE()
    return new TextDecoder(mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8").decode(bytes)
}

function readText(file: string): string {
    const bytes = readFileSync(file)
    if (bytes.length > FILE_BYTES_MAX) throw new Error(`${file} is larger than 1 MiB`)
    return decodeText(bytes)
}

function urlWith(protocol: RegExp, beginnings: string) {
    return z.string().pipe(z.url({ protocol, hostname: /./, error: `must be a URL that starts with ${beginnings}` }))
}

const webUrl = urlWith(/^https?$/, "https:// or http://")
const baseUrl = webUrl.transform(text => text.replace(/\/+$/, ""))
const origin = webUrl.pipe(z.string().refine(text => new URL(text).href === new URL(text).origin + "/", "must have no path"))
    .transform(text => new URL(text).origin)
const ownUrl = webUrl.transform((text, context) => {
    const { href, origin, pathname } = new URL(text)
    if (href !== origin + pathname || !/^(\/[\w.~-]+)*\/?$/.test(pathname)) {
        context.addIssue("must have only a host and a plain path, such as https://shop.example/shop")
    }
    return href.replace(/\/$/, "")
})

const timeZone = z.string().transform((name, context) => {
    try {
        if (/^[a-z]/i.test(name)) return new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone
    } catch {
        // The zone is unknown.
    }
    context.addIssue("must be the name of a time zone, such as Europe/Berlin")
    return z.NEVER
})

const listener = z.string().transform((text, context) => {
    const [, host, port] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(text) ?? []
    if (host && Number(port) <= 65535) return { host, port: Number(port) }
    context.addIssue("must be HOST:PORT, such as 0.0.0.0:8443")
    return z.NEVER
})

const postgresUrl = z.string().transform((text, context) => {
    try {
        return parsePostgresUrl(text, process.env)
    } catch (error) {
        context.addIssue(messageOf(error))
        return z.NEVER
    }
})

const address = z.string().transform((text, context) => {
    const normalized = normalizeAddress(text)
    if (!normalized) context.addIssue("must be a mail address")
    return normalized ?? z.NEVER
})

const role = z.strictObject({ addresses: z.array(address) }).prefault({ addresses: [] })

/** Intl has names for these codes, but they are groups of countries or reserved. */
const NOT_COUNTRIES = ["EU", "EZ", "UN", "QO", "XA", "XB"]

/** UK and other aliases are not the ISO codes that Stripe wants. */
function isCountry(code: string): boolean {
    return /^[A-Z]{2}$/.test(code) && !NOT_COUNTRIES.includes(code) && new Intl.Locale(`und-${code}`).region === code
        && new Intl.DisplayNames("en", { type: "region" }).of(code) !== code
}

const delivery = z.strictObject({
    label: z.string().min(1).max(100),
    amounts: z.record(z.string().regex(/^[A-Z]{3}$/),
        z.int("must be a whole number of minor units, such as 490 for 4.90").nonnegative(),
        { error: issue => issue.code === "invalid_key" ? "must be a currency such as EUR" : undefined }),
})

function schemaIn(folder: string) {
    const file = z.string().min(1).transform(name => path.resolve(folder, name))
    const directory = file.superRefine((name, context) => {
        try {
            opendirSync(name).closeSync()
        } catch (error) {
            context.addIssue(`${name} must be a readable folder: ${messageOf(error)}`)
        }
    })
    /** The lines of a secret file. During a rotation it has several: all of them verify, and the last one signs. */
    const secrets = (form = /./, expected = "a secret") => file.transform((name, context) => {
        try {
            const all = readText(name).split(/\r?\n/).map(line => line.trim()).filter(line => line)
            const newest = all.at(-1)
            if (newest && all.every(line => form.test(line))) return { all, newest }
            context.addIssue(`${name} must contain ${expected}`)
        } catch (error) {
            context.addIssue(messageOf(error))
        }
        return z.NEVER
    })
    const apiKeys = secrets(/^[!-~]+$/, "only an API key")
    const tokenSecrets = secrets(/^.{32,128}$/, "a secret of 32 to 128 bytes")
    const webhookSecrets = secrets(/^whsec_\S+$/, "a secret that starts with whsec_")
    return z.strictObject({
        url: ownUrl,
        listen: listener,
        listen_private: listener.prefault("127.0.0.1:8070"),
        tls_file: file.optional(),
        trusted_proxies: z.array(z.string().refine(text => isIP(text) || ipaddr.isValidCIDR(text) && !/\/0+$/.test(text),
            "must be an IP address or a range such as 10.0.0.0/8")).default([]),
        postgres_url: postgresUrl,
        time_zone: timeZone.optional(),
        pictures_dir: directory.optional(),
        front_page: z.boolean().default(false),
        holdfast: z.strictObject({
            url: baseUrl,
            api_url: baseUrl.optional(),
            key_file: apiKeys,
            admin_url: baseUrl.optional(),
            manager_key_file: apiKeys.optional(),
            user_secret_file: tokenSecrets,
            checkout_secret_file: tokenSecrets,
            payment_secret_file: webhookSecrets,
            webhook_secret_file: webhookSecrets,
        }),
        stripe: z.strictObject({
            key_file: secrets(/^[sr]k_\S+$/, "a secret key (sk_…) or a restricted key (rk_…)"),
            webhook_secret_file: webhookSecrets,
            api_url: origin.optional(),
            test_payments_take_stock: z.boolean().default(false),
            requests_per_second: z.int().positive().optional(),
            tax: z.enum(["none", "included", "added"]).default("none"),
            promotion_codes: z.boolean().default(false),
            countries: z.array(z.string().refine(isCountry, "must be a country code such as DE or GB")).default([]),
            delivery: z.array(delivery).max(5).default([]),
        }).refine(stripe => stripe.countries.length > 0 || stripe.delivery.length === 0,
            { path: ["countries"], error: "is needed for delivery" }),
        mail: z.strictObject({
            smtp_url: urlWith(/^smtps?$/, "smtp:// or smtps://"),
            password_file: secrets().optional(),
            from: z.string().refine(text => normalizeAddress(/<(.*)>$/.exec(text)?.[1] ?? text),
                "must be a mail address, or a name and an <address>"),
            staff: address,
            confirmations_per_day: z.int().nonnegative().default(100),
        }),
        sign_in: z.strictObject({
            members_file: file.optional(),
            mails_per_client: z.int().positive().default(100),
            captcha: z.strictObject({
                provider: z.enum(["turnstile", "hcaptcha"]),
                site_key: z.string().min(1),
                secret_file: secrets(),
                verify_url: webUrl.optional(),
            }).optional(),
        }).prefault({}),
        drand: z.strictObject({
            api_url: origin,
            public_key: z.string().regex(/^[0-9a-f]{96}$/, "must be 96 hexadecimal digits in lower case"),
        }).optional(),
        warehouse: role,
        support: role,
        accounting: role,
        owner: role,
    }).refine(({ owner, holdfast }) => owner.addresses.length === 0 || holdfast.admin_url && holdfast.manager_key_file, {
        when: ({ issues }) => issues.length === 0,
        path: ["owner"],
        error: "needs holdfast.admin_url and holdfast.manager_key_file. holdfast-checkout-setup adds them",
    }).refine(config => !config.sign_in.captcha || new URL(config.url).origin !== new URL(config.holdfast.url).origin, {
        when: ({ issues }) => issues.length === 0,
        path: ["sign_in", "captcha"],
        error: "its script could read buyers' tokens, because url has the same origin as holdfast.url. "
            + "Give the gateway a second host name and use it in url, such as https://checkout.shop.example/shop",
    })
}

/** The settings under their names in the file, except that the options for secrets hold the secrets. */
export type Config = z.output<ReturnType<typeof schemaIn>>

/** Everyone who has a role on the staff page. */
export function staffAddresses({ warehouse, support, accounting, owner }: Config): string[] {
    return [...warehouse.addresses, ...support.addresses, ...accounting.addresses, ...owner.addresses]
}

/** Throws a ConfigError that names every mistake. */
export function readConfig(file: string): Config {
    let document
    try {
        document = parse(readText(file))
    } catch (error) {
        // The parser's message quotes the file, which may contain the database's password.
        if (!(error instanceof TomlError)) throw new ConfigError(messageOf(error))
        const [cause = ""] = error.message.split("\n")
        const advice = cause.includes("redefine") ? ". Change the earlier lines instead of adding new ones." : ""
        throw new ConfigError(`${file}:${error.line}: ${cause}${advice}`)
    }
    const result = schemaIn(path.dirname(file)).safeParse(document, {
        error: issue => issue.code === "unrecognized_keys" ? `unknown option ${issue.keys.join(", ")}`
            : issue.input === undefined ? "is missing" : undefined,
    })
    if (result.success) return result.data
    throw new ConfigError(result.error.issues.map(issue => [file, issue.path.join("."), issue.message]
        .filter(part => part).join(": ")).join("\n"))
}

/**
 * Decides how a connection is encrypted, and what is verified.
 *
 * The modes are libpq's, with one exception: every request for TLS means verify-full, as in pg. The weaker meanings of require
 * and verify-ca need pg's parameter uselibpqcompat=true. Without any request, a server on another host is verified too.
 */
import { existsSync, readFileSync } from "node:fs"
import { isIPv4 } from "node:net"
import path from "node:path"
import { getCACertificates, type ConnectionOptions, type SecureVersion } from "node:tls"
import { messageOf } from "../errors.js"
import { PostgresRefusal } from "./refusal.js"
import type { Parameters, PostgresUrl, Server } from "./url.js"

type Mode = "disable" | "allow" | "prefer" | "require" | "verify-ca" | "verify-full"
type Verification = keyof typeof DESCRIPTIONS

/** One way to connect to a server. */
export interface Transport {
    /** Reads the files anew for each connection, so that a renewed certificate needs no restart. */
    options: () => ConnectionOptions | false
    /** Empty for a Unix socket. */
    description: string
    /** Set if this transport protects less than the administrator may expect. */
    warning?: string
    /** Such a failure is left out of the error message, because that of the other transport is the cause. */
    isExpected?: (error: unknown) => boolean
}

const DESCRIPTIONS = {
    none: "encrypted, but the server is not verified",
    authority: "encrypted, with a verified certificate but an unverified host name",
    full: "encrypted and verified",
}
const PLAIN: Transport = { options: () => false, description: "not encrypted" }
const OPTIONAL_PLAIN: Transport = {
    ...PLAIN, warning: "Set sslmode=verify-full to require TLS, or sslmode=disable if the network is private.",
}

/** The files that libpq looks for in ~/.postgresql. */
const DEFAULT_FILES = { sslrootcert: "root.crt", sslcert: "postgresql.crt", sslkey: "postgresql.key" }
const FILE_PARAMETERS = Object.keys(DEFAULT_FILES)

const UNTRUSTED = ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", "SELF_SIGNED_CERT_IN_CHAIN", "DEPTH_ZERO_SELF_SIGNED_CERT",
    "UNABLE_TO_GET_ISSUER_CERT", "UNABLE_TO_GET_ISSUER_CERT_LOCALLY", "CERT_SIGNATURE_FAILURE"]

/** The URL decides before PGSSLMODE does. It is undefined if neither says anything about TLS. */
function requestedMode({ given, all }: PostgresUrl): Mode | undefined {
    const { sslmode } = given
    if (sslmode === "disable") return sslmode
    if (given.sslrootcert === "system") return "verify-full"
    if (given.uselibpqcompat === "true" && (sslmode === "require" || sslmode === "verify-ca")) return sslmode
    const namesFile = [...FILE_PARAMETERS, "sslcrl"].some(name => given[name])
    if (sslmode || given.ssl || given.sslnegotiation === "direct" || namesFile) return "verify-full"
    if (all.sslmode === "disable" || all.sslmode === "allow") return all.sslmode
    return all.sslmode ? "verify-full" : undefined
}

function isLoopback({ host }: Server): boolean {
    return host.toLowerCase() === "localhost" || host === "::1" || isIPv4(host) && host.startsWith("127.")
}

function verificationOf(mode: Mode, { sslrootcert }: Parameters): Verification {
    if (mode === "verify-full" || sslrootcert === "system") return "full"
    return mode === "verify-ca" || sslrootcert ? "authority" : "none"
}

function readFile(parameter: string, file: string): Buffer {
    try {
        return readFileSync(file)
    } catch (error) {
        throw new PostgresRefusal(`${parameter}: ${messageOf(error)}`)
    }
}

function readAuthorities(sslrootcert: string, { SSL_CERT_FILE }: Parameters): Buffer | string[] {
    if (sslrootcert !== "system") return readFile("sslrootcert", sslrootcert)
    if (SSL_CERT_FILE) return readFile("sslrootcert", SSL_CERT_FILE)
    // Node.js reads the host's store only once, and lists an authority for each file that contains it.
    return [...new Set(getCACertificates("system"))]
}

/** Node.js reads only the first list of a file, but a chain needs one for each authority. */
function readRevocationLists(file: string): string[] {
    const lists = readFile("sslcrl", file).toString().match(/-----BEGIN X509 CRL-----.+?-----END X509 CRL-----/gs)
    if (!lists) throw new PostgresRefusal(`sslcrl: ${file} contains no revocation list in PEM format`)
    return lists
}

/** As in libpq, root.crl applies only together with a file of authorities. */
function revocationFile({ all }: PostgresUrl, { sslrootcert }: Parameters, { HOME }: Parameters): string | undefined {
    if (all.sslcrl || !HOME || !sslrootcert || sslrootcert === "system") return all.sslcrl
    const file = path.join(HOME, ".postgresql", "root.crl")
    return existsSync(file) ? file : undefined
}

/** `parameters` decides about the certificates and the key, and `url` about the rest. */
function encrypted(mode: Mode, parameters: Parameters, url: PostgresUrl, environment: Parameters): Transport {
    const { sslrootcert, sslcert, sslkey, sslpassword } = parameters
    const { ssl_min_protocol_version: minVersion, ssl_max_protocol_version: maxVersion } = url.all
    const sslcrl = revocationFile(url, parameters, environment)
    const verification = verificationOf(mode, parameters)
    const options = (): ConnectionOptions => {
        if (verification === "authority" && !sslrootcert) throw new PostgresRefusal("sslmode=verify-ca needs sslrootcert")
        if (verification === "none" && url.given.sslcrl) throw new PostgresRefusal("sslcrl needs sslrootcert")
        return {
            // Node.js allows no version below 1.2 by default.
            ...minVersion === "TLSv1.3" && { minVersion },
            ...maxVersion && { maxVersion: maxVersion as SecureVersion },
            ...verification !== "none" && sslcrl && { crl: readRevocationLists(sslcrl) },
            ...verification === "none" && { rejectUnauthorized: false },
            ...verification === "authority" && { checkServerIdentity: () => undefined },
            ...verification !== "none" && sslrootcert && { ca: readAuthorities(sslrootcert, environment) },
            ...sslcert && { cert: readFile("sslcert", sslcert) },
            ...sslcert && sslkey && { key: readFile("sslkey", sslkey), passphrase: sslpassword },
        }
    }
    return { options, description: DESCRIPTIONS[verification] }
}

function withDefaultFiles(parameters: Parameters, { HOME }: Parameters): Parameters {
    if (!HOME) return parameters
    const files = Object.entries(DEFAULT_FILES).map(([name, file]) => [name, path.join(HOME, ".postgresql", file)] as const)
    return { ...Object.fromEntries(files.filter(([, file]) => existsSync(file))), ...parameters }
}

/** The transports to try, in this sequence. */
export function transportsTo(server: Server, url: PostgresUrl, environment: Parameters): Transport[] {
    if (server.host.startsWith("/")) return [{ ...PLAIN, description: "" }]
    const mode = requestedMode(url) ?? (isLoopback(server) ? "prefer" : "verify-full")
    const parameters = withDefaultFiles(url.all, environment)
    const tls = encrypted(mode, parameters, url, environment), optionalTls = { ...tls, isExpected: isTlsUnsupported }
    if (mode === "disable") return [PLAIN]
    if (mode === "allow") return [OPTIONAL_PLAIN, optionalTls]
    if (mode === "prefer") return [optionalTls, OPTIONAL_PLAIN]
    // Files that the URL does not name may be meant for another server, so they must not prevent the connection.
    const implicit = FILE_PARAMETERS.filter(name => !url.given[name]).flatMap(name => parameters[name] ?? [])
    if (implicit.length === 0 || mode === "verify-ca" && !url.given.sslrootcert) return [tls]
    const warning = `The connection works only without ${implicit.join(" and ")}, which libpq would use. `
        + "To enforce a file, name it in the URL."
    const isExpected = (error: unknown) => tlsRemedy(error, server, url) !== undefined
    return [tls, { ...encrypted(mode, url.given, url, environment), warning, isExpected }]
}

function isTlsUnsupported(error: unknown): boolean {
    return messageOf(error) === "The server does not support SSL connections"
}

/** What to change if `error` means that the server does not satisfy the TLS settings. Otherwise it is undefined. */
export function tlsRemedy(error: unknown, server: Server, url: PostgresUrl): string | undefined {
    const { code = "" } = error as { code?: string }
    if (code === "CERT_REVOKED") return "Give the server a new certificate."
    if (code.includes("CRL")) return "Put a current revocation list of each authority into sslcrl or ~/.postgresql/root.crl."
    const isCause = isTlsUnsupported(error) || code === "ERR_TLS_CERT_ALTNAME_INVALID" || UNTRUSTED.includes(code)
    if (!isCause) return undefined
    if (requestedMode(url) === undefined && !isLoopback(server)) {
        return "A server on another host is verified by default. Give it a certificate for this name and set sslrootcert to "
            + "that of its authority, or set sslmode=disable if the network is private."
    }
    const { sslmode } = url.all
    const isStricter = requestedMode(url) === "verify-full" && sslmode !== "verify-full" && url.given.sslrootcert !== "system"
    const request = sslmode ? `sslmode=${sslmode}` : "any TLS parameter"
    const difference = isStricter ? `Unlike libpq, the service treats ${request} as sslmode=verify-full. ` : ""
    if (isTlsUnsupported(error)) return `${difference}Turn on ssl at the server, or set sslmode=disable.`
    if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
        return `${difference}Use a host name from the certificate. To verify only its authority, set `
            + "sslmode=verify-ca and uselibpqcompat=true."
    }
    return `${difference}Set sslrootcert to the certificate of the server's authority.`
        + (isStricter ? " To encrypt without verifying, set sslmode=require and uselibpqcompat=true, without sslrootcert." : "")
}

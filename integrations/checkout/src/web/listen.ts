/** Listeners, with HTTPS from a file that can be replaced while the service runs. */
import { once } from "node:events"
import { readFileSync, watchFile } from "node:fs"
import http from "node:http"
import https from "node:https"
import { createSecureContext } from "node:tls"
import type { Express } from "express"
import type { Logger } from "pino"
import { ConfigError } from "../config.js"
import { messageOf } from "../errors.js"
import { countConnection } from "./backlog.js"

const TIMEOUTS = { headersTimeout: 15_000, requestTimeout: 30_000, keepAliveTimeout: 65_000 }
const CERTIFICATE_POLL_MS = 2000
const BACKLOG = 4096

export function readCertificate(file: string): { key: Buffer, cert: Buffer } {
    try {
        const pem = readFileSync(file)
        createSecureContext({ key: pem, cert: pem })
        return { key: pem, cert: pem }
    } catch (error) {
        throw new ConfigError(`${file} must contain a private key and its certificate chain: ${messageOf(error)}`)
    }
}

/** Express replaces the prototype of each request and response, which is slow in V8. These classes have it from the start. */
function optionsFor(app: Express): http.ServerOptions {
    class IncomingMessage extends http.IncomingMessage {}
    class ServerResponse<Request extends http.IncomingMessage> extends http.ServerResponse<Request> {}
    app.request = Object.setPrototypeOf(IncomingMessage.prototype, app.request) as Express["request"]
    app.response = Object.setPrototypeOf(ServerResponse.prototype, app.response) as Express["response"]
    return { ...TIMEOUTS, IncomingMessage, ServerResponse }
}

function httpsServer(app: Express, file: string, log: Logger): https.Server {
    const server = https.createServer(
        { ...optionsFor(app), ...readCertificate(file), handshakeTimeout: TIMEOUTS.headersTimeout }, app)
    watchFile(file, { persistent: false, interval: CERTIFICATE_POLL_MS }, () => {
        try {
            server.setSecureContext(readCertificate(file))
            log.info("The certificate was reloaded.")
        } catch (error) {
            log.error(`The previous certificate stays in use. ${messageOf(error)}`)
        }
    })
    return server
}

export async function listen(app: Express, address: { host: string, port: number }, log: Logger, tlsFile?: string):
    Promise<http.Server> {
    const server = tlsFile ? httpsServer(app, tlsFile, log) : http.createServer(optionsFor(app), app)
    server.on("connection", countConnection)
    await once(server.listen({ ...address, backlog: BACKLOG }), "listening")
    return server
}

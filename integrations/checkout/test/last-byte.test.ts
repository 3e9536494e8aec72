// A mail is marked as sent at its last byte. A kill at that moment must not lose it, with or without TLS.
import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { test } from "node:test"
import { SMTPServer } from "smtp-server"
import { listen } from "./support/index.js"

/** Sends mails over one connection, and kills itself at the last byte of the last one. */
const SENDER = `
    import { createTransport } from "nodemailer"
    import { onLastByte } from ${JSON.stringify(new URL("../src/mail/last-byte.js", import.meta.url).href)}
    const { count, ...options } = JSON.parse(process.argv[1])
    const transport = createTransport({ host: "127.0.0.1", pool: true, tls: { rejectUnauthorized: false }, ...options })
    onLastByte(transport, id => id === "<" + count + "@shop.example>" && process.kill(process.pid, "SIGKILL"))
    for (let n = 1; n <= count; n++) await transport.sendMail({
        from: "shop@shop.example", to: "buyer@mail.example", messageId: "<" + n + "@shop.example>",
        text: "Grüße\\n".repeat(500),
    })
    process.exit(0)`

for (const [name, options] of Object.entries({
    "plain": { ignoreTLS: true }, "STARTTLS": { requireTLS: true }, "TLS": { secure: true },
})) for (const count of [1, 3]) test(`${name}: mail ${count} of a connection arrives although the sender dies`, async () => {
    let complete = 0
    const server = new SMTPServer({
        secure: "secure" in options, authOptional: true, disableReverseLookup: true, logger: false,
        onData: (stream, _session, done) => void stream.resume().once("end", () => {
            complete++
            done()
        }),
    }).on("error", () => undefined)
    const settings = JSON.stringify({ ...options, count, port: await listen(server.server) })
    const sender = spawn(process.execPath, ["--input-type=module", "--eval", SENDER, settings], { stdio: "inherit" })
    assert.deepEqual(await once(sender, "exit"), [null, "SIGKILL"])
    await new Promise<void>(resolve => server.close(resolve))
    assert.equal(complete, count)
})

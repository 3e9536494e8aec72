/** Tells when a mail has left the process. The kernel delivers it from then on, even if the process is killed. */
import { Readable } from "node:stream"
import { buffer } from "node:stream/consumers"
import { setImmediate } from "node:timers/promises"
import type { Transporter } from "nodemailer"

/**
 * A TLS socket holds a write back until it has reported the previous one, in the next turn of the event loop.
 * After this pause, the final dot goes straight to the kernel.
 */
async function* withPauseBeforeEnd(message: Readable): AsyncIterable<Buffer> {
    yield await buffer(message)
    await setImmediate()
    await setImmediate()
}

/** Calls `listener` directly after the final dot is written, before any other work. It may also call it for a refused mail. */
export function onLastByte(transport: Pick<Transporter, "use">, listener: (messageId: unknown) => void): void {
    transport.use("stream", (mail, done) => {
        // Streams write the dot through process.nextTick, and a microtask runs when those calls have ended.
        mail.message.processFunc(message => Readable.from(withPauseBeforeEnd(message), { highWaterMark: 0 })
            .once("end", () => queueMicrotask(() => listener(mail.data.messageId))))
        done()
    })
}

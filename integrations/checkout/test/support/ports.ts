import { randomInt } from "node:crypto"
import { once } from "node:events"
import { createServer, type Server } from "node:net"

/** Listens on loopback and returns the port; 0 takes any. */
export async function listen(server: Server, port = 0): Promise<number> {
    await once(server.listen(port, "127.0.0.1"), "listening")
    const address = server.address()
    if (address === null || typeof address === "string") throw new Error("the server has no port")
    return address.port
}

/**
 * A port for a program that is started later, or several times. It is below the ports of outgoing connections and of
 * `holdfastctl demo up`, and an abstract socket with its name keeps other tests from choosing it until this process ends.
 */
export async function reservePort(): Promise<number> {
    for (let attempt = 0; attempt < 100; attempt++) {
        const port = randomInt(8100, 10_000)
        const claim = createServer().unref(), probe = createServer()
        try {
            await once(claim.listen(`\0holdfast-test-port-${port}`), "listening")
            await listen(probe, port)
            await once(probe.close(), "close")
            return port
        } catch {
            claim.close()
        }
    }
    throw new Error("no free port")
}

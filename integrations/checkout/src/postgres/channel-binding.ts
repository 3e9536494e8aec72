/** Enforces channel_binding=require. The library pg can bind a login to its TLS connection, but accepts any other login too. */
import type pg from "pg"
import { PostgresRefusal } from "./refusal.js"

const REFUSAL = "channel_binding=require needs TLS, and a server that asks for a password with the method scram-sha-256"

/** Connects, and throws unless the login was bound. pg chooses the binding if it is offered, and verifies the server's proof. */
export async function connectWithBinding(client: pg.Client): Promise<void> {
    const { connection } = client
    let hasProof = false
    // These listeners run before pg's, so the connection is closed before the password is used.
    const refuse = () => connection.stream.destroy(new PostgresRefusal(REFUSAL))
    connection.on("authenticationCleartextPassword", refuse)
    connection.on("authenticationMD5Password", refuse)
    connection.on("authenticationSASL", ({ mechanisms }: { mechanisms: string[] }) => {
        if (!client.ssl || !mechanisms.includes("SCRAM-SHA-256-PLUS")) refuse()
    })
    connection.on("authenticationSASLFinal", () => { hasProof = true })
    await client.connect()
    if (!hasProof) throw new PostgresRefusal(REFUSAL)
}

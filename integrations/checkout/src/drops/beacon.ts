/**
 * The public random value of a draw: a round of drand's default chain, which appears after the entries have closed.
 * Neither a relay nor a pasted text is trusted. Each round has only one valid signature, and the value is its hash.
 */
import { createHash } from "node:crypto"
import type { Config } from "../config.js"
import { messageOf } from "../errors.js"
import { fetchHttp1 } from "../http1.js"
import { Refusal } from "../staff/input.js"

/** These three are from https://api.drand.sh/info. The chain's scheme is pedersen-bls-chained. */
const PUBLIC_KEY = "868f005eb8e6e4ca0a47c8a77ceaa5309a47978a7c71bc5cce96366b5d7a569937c529eeda66c7293784a9402801af31"
const FIRST_ROUND_MS = 1_595_431_050_000
const PERIOD_MS = 30_000
/** drand advises against relying on one relay. It calls /public a legacy API, but only some relays have its successor. */
const RELAYS = [
    "https://api.drand.sh/public",
    "https://drand.cloudflare.com/public",
    "https://api2.drand.sh/v2/beacons/default/rounds",
]
/** The list of entries must be sealed before anybody knows the value. */
const SEALING_MS = 60_000
const RELAY_TIMEOUT_MS = 5000
/** A round has about 500 bytes. */
const RESPONSE_BYTES_MAX = 4096

export function drawSourceFor(drawsAt: string): string {
    const round = Math.ceil((Date.parse(drawsAt) + SEALING_MS - FIRST_ROUND_MS) / PERIOD_MS) + 1
    return `drand randomness, https://api.drand.sh/public/${round}`
}

/** Returns nothing for a source that was not chosen here. */
export function beaconOf(source = ""): { round: number, appearsAt: Date } | undefined {
    const round = Number(/^drand randomness, https:\/\/api\.drand\.sh\/public\/(\d{1,10})$/.exec(source)?.[1])
    return round ? { round, appearsAt: new Date(FIRST_ROUND_MS + (round - 1) * PERIOD_MS) } : undefined
}

function sha256(...parts: Uint8Array[]): Buffer {
    return createHash("sha256").update(Buffer.concat(parts)).digest()
}

async function isSigned(publicKey: string, round: number, previous: Buffer, signature: Buffer): Promise<boolean> {
    // Loading the library would slow down every command.
    const { longSignatures: bls } = (await import("@noble/curves/bls12-381.js")).bls12_381
    const roundBytes = Buffer.alloc(8)
    roundBytes.writeBigUInt64BE(BigInt(round))
    try {
        const point = bls.Signature.fromBytes(signature)
        // Another encoding of the same point would have another hash, and so other winners.
        return signature.equals(bls.Signature.toBytes(point))
            && bls.verify(point, bls.hash(sha256(previous, roundBytes)), Buffer.from(publicKey, "hex"))
    } catch {
        // The bytes are not a point of the group.
        return false
    }
}

async function download(url: string): Promise<string> {
    const response = await fetchHttp1(url, { redirect: "error", signal: AbortSignal.timeout(RELAY_TIMEOUT_MS) })
    if (!response.ok || !response.body) {
        await response.body?.cancel()
        throw new Error(`The status is ${response.status}.`)
    }
    let body = Buffer.alloc(0)
    for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
        body = Buffer.concat([body, chunk])
        if (body.length > RESPONSE_BYTES_MAX) throw new Error("The response is too long.")
    }
    return body.toString()
}

export class Beacon {
    constructor(private readonly relays: string[], private readonly publicKey: string) {}

    static of(standIn: Config["drand"]): Beacon {
        return standIn ? new Beacon([`${standIn.api_url}/public`], standIn.public_key) : new Beacon(RELAYS, PUBLIC_KEY)
    }

    urlsOf(round: number): string[] {
        return this.relays.map(relay => `${relay}/${round}`)
    }

    /** Returns the round's value, or throws a Refusal. `text` is a relay's JSON, or what a browser shows for it. */
    async verify(round: number, text: string): Promise<string> {
        const field = (name: string, form: string) => new RegExp(`\\b${name}\\W+(${form})\\b`).exec(text)?.[1]
        const stated = field("round", "\\d{1,20}")
        const signature = field("signature", "[0-9a-f]{192}")
        const previous = field("previous_signature", "[0-9a-f]{192}")
        if (!stated || !signature || !previous) {
            throw new Refusal("The text is incomplete. It needs the round and both signatures, in their full length.")
        }
        if (Number(stated) !== round) throw new Refusal(`This is round ${stated}, but buyers were promised round ${round}.`)
        const bytes = Buffer.from(signature, "hex")
        const value = sha256(bytes).toString("hex")
        // The newer API omits the hash.
        const isConsistent = (field("randomness", "\\w+") ?? value) === value
        if (!isConsistent || !await isSigned(this.publicKey, round, Buffer.from(previous, "hex"), bytes)) {
            throw new Refusal("drand has not signed this value.")
        }
        return value
    }

    /** Returns the round's value from the first relay that can prove it. */
    async fetch(round: number): Promise<string> {
        const failures = []
        for (const url of this.urlsOf(round)) {
            try {
                return await this.verify(round, await download(url))
            } catch (error) {
                failures.push(`${url}: ${messageOf(error)}`)
            }
        }
        throw new Error(failures.join(" "))
    }
}

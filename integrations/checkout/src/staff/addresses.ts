/**
 * Delivery addresses: their correction, and the keys by which names are searched and equal addresses are found.
 * The keys are not computed in SQL, where the result would depend on the encoding and the locale of the database.
 */
import { createHash } from "node:crypto"
import type pg from "pg"
import { serialized, type Queryable } from "../database.js"
import type { Address } from "../payments/sessions.js"
import { fold, Refusal } from "./input.js"
import type { OrderRecord } from "./orders.js"

export const ADDRESS_LABELS = {
    name: "Name", line1: "Address", line2: "Address, second line", postal_code: "Postal code", city: "City", state: "State",
    country: "Country code",
}
export const ADDRESS_FIELDS = Object.keys(ADDRESS_LABELS) as (keyof typeof ADDRESS_LABELS)[]
export const REQUIRED_FIELDS = ["name", "line1", "country"]

const FIELD_LENGTH_MAX = 200
const KEYS_PER_BATCH = 2000
/** The keys are folded words. */
const ABBREVIATIONS: Record<string, string> = { street: "st", road: "rd", avenu: "ave", drive: "dr", apartment: "apt" }
const COUNTRIES = new Intl.DisplayNames("en", { type: "region", fallback: "none" })

/** The name is no part of the place, and neither are case, accents, punctuation and the usual abbreviations. */
export function keysOf({ name, line1, line2, postal_code, city, country }: Address): { name_key: string, place_key: string } {
    const street = fold([line1, line2].join(" ")).replaceAll("strasse", "str")
        .replace(/\b(street|road|avenu|drive|apartment)\b/g, word => ABBREVIATIONS[word]!).replace(/(?<!\d) | (?!\d)/g, "")
    const place = [country, fold(postal_code || city || "").replaceAll(" ", ""), street].join("|")
    return { name_key: fold(name ?? ""), place_key: createHash("sha256").update(place).digest("base64url").slice(0, 22) }
}

/** Call it before using the keys, because earlier releases stored addresses without them. */
export async function addMissingKeys(pool: pg.Pool): Promise<void> {
    for (let added = KEYS_PER_BATCH; added === KEYS_PER_BATCH;) {
        added = await serialized(pool, "address keys", async db => {
            const { rows } = await db.query<{ id: string, address: Address }>(
                "SELECT id, address FROM checkout.addresses WHERE place_key IS NULL LIMIT $1 FOR UPDATE", [KEYS_PER_BATCH])
            await db.query(`
                UPDATE checkout.addresses SET name_key = new.name_key, place_key = new.place_key
                FROM json_to_recordset($1) AS new (id bigint, name_key text, place_key text) WHERE addresses.id = new.id`,
            [JSON.stringify(rows.map(({ id, address }) => ({ id, ...keysOf(address) })))])
            return rows.length
        })
    }
}

/** The places to which several buyers have ordered in a sale, each with the number of its buyers. */
export async function sharedPlaces(db: Queryable, sale: string, only?: string): Promise<Map<string | null, number>> {
    const { rows } = await db.query<{ place_key: string, buyers: number }>(`
        SELECT place_key, count(DISTINCT user_id)::int AS buyers FROM checkout.deliveries
        WHERE sale_id = $1 AND place_key = coalesce($2, place_key) GROUP BY place_key HAVING count(DISTINCT user_id) > 1`,
    [sale, only])
    return new Map(rows.map(row => [row.place_key, row.buyers]))
}

export function parseAddress(field: (name: string) => string, delivery: string | null): Address {
    for (const name of ADDRESS_FIELDS) {
        const label = ADDRESS_LABELS[name]
        if (REQUIRED_FIELDS.includes(name) && !field(name)) throw new Refusal(`Fill in the field "${label}".`)
        if (field(name).length > FIELD_LENGTH_MAX) throw new Refusal(`"${label}" can have ${FIELD_LENGTH_MAX} characters.`)
    }
    if (!field("city") && !field("postal_code")) throw new Refusal("Fill in the city or the postal code.")
    const country = field("country").toUpperCase().replace(/^UK$/, "GB")
    if (!/^(?!EU|EZ|UN|ZZ)[A-Z]{2}$/.test(country) || !COUNTRIES.of(country)) {
        throw new Refusal("The country code must have two letters, such as DE, GB or US.")
    }
    return {
        name: field("name"), line1: field("line1"), line2: field("line2") || null, postal_code: field("postal_code") || null,
        city: field("city") || null, state: field("state") || null, country, delivery,
    }
}

export async function saveAddress(db: Queryable, { order, paid_with, address_id }: OrderRecord, address: Address): Promise<void> {
    const { name_key, place_key } = keysOf(address)
    if (address_id) {
        await db.query("UPDATE checkout.addresses SET address = $1, name_key = $2, place_key = $3 WHERE id = $4",
            [address, name_key, place_key, address_id])
    } else {
        await db.query(`
            INSERT INTO checkout.addresses (address, name_key, place_key, order_id, sale_id, user_id)
            VALUES ($1, $2, $3, $4, $5, $6)`, [address, name_key, place_key, paid_with, order.sale_id, order.user_id])
    }
}

/** The parcels in which orders were shipped. */
import type { Queryable } from "../database.js"
import { Refusal } from "./input.js"

/** Either text can be empty. */
export interface Parcel {
    tracking: string
    carrier: string
}

const CARRIER_LENGTH_MAX = 60
/** People write notes such as "ships on 3 Jan" in the place of a number that they do not have yet. */
const DATE_OR_WORD = /^20\d\d-\d\d-\d\d$|^\d\d?[./]\d\d?[./](20)?\d\d$|(^| )[a-z]{4,}( |$)/

export async function findParcel(db: Queryable, id: string): Promise<Parcel | undefined> {
    return (await db.query<Parcel>("SELECT tracking, carrier FROM checkout.parcels WHERE id = $1", [id])).rows[0]
}

/** A number is still the same after a person or a spreadsheet has changed its case, its spaces or its leading zeros. */
export function trackingKey({ tracking }: Pick<Parcel, "tracking">): string {
    return tracking.toUpperCase().replace(/[ -]/g, "").replace(/^0+/, "")
}

/** `numbers` can have several tracking numbers, or links in their place. Without any, there is one untracked parcel. */
export function parseParcels(numbers: string, carrier: string): Parcel[] {
    if (/^\d+(([.,]\d+)?E\+|[.,]\d+E)\d+$|^\d{1,3}([.,]\d{3})+$|^[\d.,]+[.,]\d\d?$/i.test(numbers)) {
        throw new Refusal(`The spreadsheet has turned the tracking number into ${numbers}. Format the column as text, and `
            + "enter the number again.")
    }
    if (carrier.length > CARRIER_LENGTH_MAX) throw new Refusal(`The carrier can have ${CARRIER_LENGTH_MAX} characters.`)
    if (!numbers) return [{ tracking: "", carrier }]
    return numbers.replace(/[,;|]$/, "").split(numbers.includes("://") ? /[,;|] / : /[,;|]/).map(part => {
        const tracking = part.trim()
        const isNumber = /^(?=.*[1-9])[A-Z\d][\w ./-]{3,63}$/i.test(tracking) && !DATE_OR_WORD.test(tracking)
        if (isNumber || /^https?:\/\/[!-~]{4,300}$/i.test(tracking)) return { tracking, carrier }
        throw new Refusal(`"${tracking.slice(0, 70)}" is not a tracking number.`)
    })
}

/** Translates between the values of a drop's form and what holdfast stores. */
import type { Schemas } from "@holdfast/client"
import { beaconOf, drawSourceFor } from "../drops/beacon.js"
import { DRAW_MINUTES } from "../drops/draws.js"
import { isUnpublished, mayHaveEntries, sizeOf, type Drop } from "../drops/drops.js"
import { isForMembers } from "../sales.js"
import { Refusal } from "../staff/input.js"
import { LEFTOVERS_PATH } from "../web/leftovers.js"
import { Form, parseCount, type Values } from "./form.js"
import { readSizes, sizeValues, TITLE_BYTES_MAX, UNITS_MAX, type Size } from "./sizes.js"
import { localTime, occurrenceField, occurrencesOf, parseLocalTime, toMinute } from "./times.js"

/** For an existing drop, `sale` and `page` have only what the owner has changed. */
export interface Definition {
    sale: Schemas["SalePatch"]
    page: Schemas["PageContentPatch"]
    sizes: Size[]
}

export const ALLOCATIONS = {
    first_come: { label: "First come, first served", hint: "The fastest buyers get the units." },
    line: { label: "Waiting line", hint: "People enter from the moment you publish, and are served in that order." },
    draw: {
        label: "Draw",
        hint: "People enter from the moment you publish, and chance decides. Units that no entry takes then go on sale, "
            + "first come, first served.",
    },
}

export const DESCRIPTION_BYTES_MAX = 1000
const MINUTE_MS = 60_000
const MINUTES_MAX = 365 * 24 * 60
/** For an empty field. A draw often ends in the evening, and its winners must not have to pay at night. */
const TURN_MINUTES = { draw: "1440", line: "240" }
const TIME_FIELDS = ["opens_at", "closes_at", "draws_at"] as const
const PAGE_FIELDS = ["description", "picture_url", "picture_text"] as const

/** By ISO 4217, as in holdfast. Intl gives what is customary, which differs for dozens of currencies. */
export function decimalsOf(currency: string): number {
    if (/BIF|CLP|DJF|GNF|ISK|JPY|KMF|KRW|PYG|RWF|UGX|VND|VUV|XAF|XOF|XPF/.test(currency)) return 0
    return /BHD|IQD|JOD|KWD|LYD|OMR|TND/.test(currency) ? 3 : 2
}

function timeValues(drop: Drop): Values {
    return Object.fromEntries(TIME_FIELDS.flatMap(name => [
        [name, localTime(drop[name])],
        [occurrenceField(name), drop[name] ? toMinute(drop[name]) : ""],
    ]))
}

/** Whether the owner has changed a field. For a time that occurs twice, that includes the choice of the other occurrence. */
export function differs(form: Form, before: Form, name: string): boolean {
    if (form.lines(name) !== before.lines(name)) return true
    const isRepeatedTime = TIME_FIELDS.some(field => field === name) && occurrencesOf(form.get(name)).length > 0
    return isRepeatedTime && form.get(occurrenceField(name)) !== before.get(occurrenceField(name))
}

export function valuesOf(drop: Drop): Values {
    const minutes = (timeoutMs: number) => String(Math.ceil(timeoutMs / MINUTE_MS))
    return {
        title: drop.title, currency: drop.currency, allocation: drop.allocation, members: isForMembers(drop) ? "on" : "",
        limit: String(drop.units_per_user_max || ""), pay_minutes: minutes(drop.payment_timeout_ms),
        turn_minutes: minutes(drop.line_payment_timeout_ms || drop.payment_timeout_ms),
        ...Object.fromEntries(PAGE_FIELDS.map(name => [name, drop.page[name] ?? ""])), ...timeValues(drop), ...sizeValues(drop),
    }
}

function timeIn(form: Form, name: string): string {
    return parseLocalTime(form.get(name), form.get(occurrenceField(name)))
}

function futureTimeIn(form: Form, name: string): string {
    const time = timeIn(form, name)
    if (Date.parse(time) <= Date.now()) throw new Refusal("This time has passed.")
    return time
}

/** What each field of the form sets. */
const SETTINGS: Record<string, (text: string, drop: Drop | undefined, form: Form) => Schemas["SalePatch"]> = {
    title: title => {
        if (!title) throw new Refusal("Enter a title.")
        return { title }
    },
    currency: (text, drop) => {
        const currency = text.toUpperCase()
        if (drop && !isUnpublished(drop)) throw new Refusal(`The drop was published in ${drop.currency}.`)
        if (!Intl.supportedValuesOf("currency").includes(currency)) throw new Refusal("Enter a code such as EUR or USD.")
        return { currency }
    },
    allocation: allocation => {
        if (allocation === "draw") return { allocation }
        if (allocation !== "line" && allocation !== "first_come") throw new Refusal("Choose one of these.")
        // Even in a first-come drop, a buyer could get the longer time to pay by entering its waiting line.
        return { allocation, draws_at: null, draw_source: null, ...allocation === "first_come" && { line_payment_timeout_ms: 0 } }
    },
    members: text => {
        if (text) return { eligibility_required: true, eligibility_granted_by: "shop" }
        return { eligibility_required: false, eligibility_granted_by: null, open_to_all_at: null }
    },
    opens_at: (text, drop, form) => {
        // A mistyped date must not open an announced drop.
        if (drop && !drop.draft) return { opens_at: futureTimeIn(form, "opens_at") }
        return { opens_at: text ? timeIn(form, "opens_at") : toMinute(Date.now()) }
    },
    closes_at: (_text, _drop, form) => ({ closes_at: futureTimeIn(form, "closes_at") }),
    limit: (text, drop) => {
        const units = text ? parseCount(text, 1, UNITS_MAX) : 0
        if (mayHaveEntries(drop) && units > 0 && units < (drop?.units_per_user_max || Infinity)) {
            throw new Refusal("With a lower limit, people who have already entered for more units would get nothing.")
        }
        const hasOwnOrderLimit = drop && drop.orders_per_user_max !== (drop.units_per_user_max || UNITS_MAX)
        return { units_per_user_max: units, ...!hasOwnOrderLimit && { orders_per_user_max: units || UNITS_MAX } }
    },
    pay_minutes: text => ({ payment_timeout_ms: parseCount(text, 2, MINUTES_MAX) * MINUTE_MS }),
}

/** These fields are shown only for some kinds of drop. */
function readTurns(form: Form, drop: Drop | undefined, isChanged: (name: string) => boolean): Schemas["SalePatch"] {
    const allocation = form.get("allocation")
    const sale: Schemas["SalePatch"] = {}
    if (allocation !== "first_come" && isChanged("turn_minutes")) {
        const usual = allocation === "draw" ? TURN_MINUTES.draw : TURN_MINUTES.line
        sale.line_payment_timeout_ms = form.read("turn_minutes", text => parseCount(text || usual, 2, MINUTES_MAX) * MINUTE_MS)
    }
    if (allocation === "draw" && (isChanged("draws_at") || isChanged("allocation"))) {
        sale.draws_at = form.read("draws_at", () => futureTimeIn(form, "draws_at"))
        // A later end could let people enter who already know the value.
        if (drop?.draw_source && !beaconOf(drop.draw_source)) {
            form.reject("draws_at", `Keep this time, because it belongs to the announced value: ${drop.draw_source}`)
        }
        if (sale.draws_at) sale.draw_source = drawSourceFor(sale.draws_at)
    }
    return sale
}

/** Throws if the form has mistakes. Unchanged fields are left out, so they keep what the form cannot show, such as seconds. */
export function readDefinition(form: Form, id: string, drop: Drop | undefined): Definition {
    const before = drop && new Form(valuesOf(drop))
    const isChanged = (name: string) => !before || differs(form, before, name)
    const sale = readTurns(form, drop, isChanged)
    for (const [name, parse] of Object.entries(SETTINGS)) {
        if (isChanged(name)) Object.assign(sale, form.read(name, text => parse(text, drop, form)))
    }
    const { opens_at, closes_at, draws_at, currency = "" } = { ...drop, ...sale }
    if (drop?.phase === "closed") form.read("closes_at", () => futureTimeIn(form, "closes_at"))
    if (closes_at && opens_at && closes_at <= opens_at) form.reject("closes_at", "The drop must close after it opens.")
    if (closes_at && draws_at && closes_at <= draws_at) form.reject("draws_at", "Entries must end before the drop closes.")
    const drawMs = Date.parse(closes_at ?? "") - Date.parse(draws_at ?? "")
    if ((sale.closes_at || sale.draws_at) && drawMs > 0 && drawMs < DRAW_MINUTES * MINUTE_MS) {
        form.reject("closes_at", `Leave at least ${DRAW_MINUTES} minutes for the draw after the entries end.`)
    }
    form.limit("title", TITLE_BYTES_MAX)
    form.limit("description", DESCRIPTION_BYTES_MAX)
    form.limit("picture_text", TITLE_BYTES_MAX)
    const decimals = drop && !sale.currency ? drop.currency_decimals ?? 2 : decimalsOf(currency)
    // Prices cannot be read without their currency.
    const sizes = form.mistakes.has("currency") ? [] : readSizes(form, id, drop, currency, decimals)
    form.assertValid()
    return { sale, sizes, page: Object.fromEntries(PAGE_FIELDS.filter(isChanged).map(name => [name, form.lines(name)])) }
}

/** What a copy takes over without showing it. Times and the link to its leftovers belong to the original. */
export function inherit(original: Drop, { sale, page, sizes }: Definition): Definition {
    const options = ["late_payment", "strikes_max", "denial_ms", "figures_hidden", "pending_payment_timeout_ms", "line_hold_ms",
        "free_orders_wait", "token_claims"]
    const pick = (object: object, names: string[] = []) =>
        Object.fromEntries(Object.entries(object).filter(([name]) => names.includes(name)))
    const pageFields = original.page.own?.filter(name => name !== "home_url" || !original.page.home_url?.includes(LEFTOVERS_PATH))
    const keepsLimit = sale.units_per_user_max === original.units_per_user_max
    return {
        sale: { ...pick(original, options), ...sale, ...keepsLimit && { orders_per_user_max: original.orders_per_user_max } },
        page: { ...pick(original.page, pageFields), ...page },
        sizes: sizes.map(size =>
            ({ ...size, unitsPerOrderMax: original.offers.find(offer => sizeOf(offer) === size.name)?.units_per_order_max })),
    }
}

/** The form with which an owner creates, copies or edits a drop. */
import { randomUUID } from "node:crypto"
import { HoldfastError } from "@holdfast/client"
import { findCallOff } from "../drops/call-off.js"
import {
    canBeEdited, dropPath, findDrop, isUnpublished, newDropId, requireDrop, sizeOf, stockOf, versionOf, type Drop,
} from "../drops/drops.js"
import { changesOf, findChange } from "../drops/history.js"
import { copyMembers } from "../members/lists.js"
import { titleOf } from "../sales.js"
import { requireFreshSignIn } from "../staff/access.js"
import { Refusal } from "../staff/input.js"
import { link, postForm, section, sendStaffPage, warning, type Visit } from "../staff/layout.js"
import { decimalOf } from "../staff/orders.js"
import { html, type Html } from "../web/html.js"
import { makeChange, submit } from "./changes.js"
import { ALLOCATIONS, decimalsOf, differs, inherit, readDefinition, valuesOf, type Definition } from "./definition.js"
import { Form } from "./form.js"
import { findLeftovers, hasLeftovers } from "./leftovers.js"
import { pictureField, receivePicture } from "./picture-field.js"
import { copyQuestions, priceQuestions } from "./questions.js"
import { saveDrop } from "./save.js"
import { articleChanges, sizeFields } from "./sizes.js"
import { occurrenceField, occurrencesOf, zoneNote } from "./times.js"

const LABELS = {
    title: "Title", description: "Description", picture_url: "Picture", picture_text: "What the picture shows",
    currency: "Currency", allocation: "Kind of drop", members: "Members only", limit: "Units per buyer", opens_at: "Opens",
    draws_at: "Entries end", closes_at: "Closes", pay_minutes: "Minutes to pay", turn_minutes: "Minutes to pay after a turn",
}
const TURN_HINT = "Leave it empty to give a draw's winners a day, or buyers in a waiting line four hours. "
    + "Unpaid units go to the next person only until the drop closes."

function occurrenceChoice(form: Form, name: keyof typeof LABELS): Html | false {
    const buttons = occurrencesOf(form.get(name)).map(({ instant, label }) => form.choice(occurrenceField(name), label, "", instant))
    return buttons.length > 0 && html`<fieldset aria-label="${LABELS[name]}: which of the two times">${buttons}</fieldset>`
}

function fields(visit: Visit, form: Form, drop: Drop | undefined): Html {
    const input = (name: keyof typeof LABELS, hint = "", attributes?: Html) => form.input(name, LABELS[name], hint, attributes)
    const time = (name: keyof typeof LABELS, hint = "") =>
        html`${input(name, hint, html`type="datetime-local"`)}${occurrenceChoice(form, name)}`
    const number = html`inputmode="numeric"`
    return html`${form.hidden("nonce", "seen", "copy")}${form.confirmation()}
${section("Product", html`${input("title", drop?.orders_placed ? "Receipts show it too. Another product needs a new drop." : "")}
${form.textarea("description", LABELS.description)}${pictureField(visit, form, "picture_url", LABELS.picture_url)}
${input("picture_text", "For people who cannot see it.")}`)}
${section("Sizes", html`${sizeFields(form, drop)}${input("currency", "", html`${drop && !isUnpublished(drop) && "readonly"}`)}`)}
${section("Who gets one", html`<fieldset aria-label="${LABELS.allocation}">
${Object.entries(ALLOCATIONS).map(([value, { label, hint }]) => form.choice("allocation", label, hint, value))}
${form.message("allocation")}</fieldset>${input("limit", "Leave it empty for no limit.", number)}
${form.choice("members", LABELS.members, form.get("copy") ? "The members' list is copied." : "You upload the list after saving.")}`)}
${section("Times", html`<small>${zoneNote()}</small>
${time("opens_at", drop && !drop.draft ? "" : "Leave it empty to open when you publish.")}
<div class="for-draw">${time("draws_at", "The draw follows about a minute later.")}</div>
${time("closes_at")}${input("pay_minutes", "After that, the unit goes back on sale.", number)}
<div class="for-turns">${input("turn_minutes", TURN_HINT, number)}</div>`)}`
}

async function copyAdvice(visit: Visit, id: string): Promise<Html | undefined> {
    const original = await findDrop(visit.service, id)
    if (!original || !hasLeftovers(original)) return undefined
    const leftovers = await findLeftovers(visit.service, id)
    if (leftovers) {
        return html`<p>A copy has its own stock. The units that the original has not sold belong to
${link(visit, dropPath(leftovers.id), "the drop of the leftovers")}.</p>`
    }
    return html`<p>A copy has its own stock. To offer units that the original has not sold, use "Sell the leftovers" on
${link(visit, dropPath(id), "the original's page")} instead.</p>`
}

/** Points to the right place if the owner may have meant something else by "New drop". */
async function advice(visit: Visit, form: Form, drop: Drop | undefined): Promise<Html | undefined> {
    if (drop && (!form.get("seen") || visit.field("form"))) {
        return warning(html`You have already saved this form as ${link(visit, dropPath(drop.id), titleOf(drop))}, so it now edits
that drop. For another product, ${link(visit, "/staff/new-drop", "start a new drop")}.`)
    }
    // The form must appear with what was typed even if holdfast is unreachable.
    return copyAdvice(visit, form.get("copy")).catch(() => undefined)
}

async function sendForm(visit: Visit, form: Form, id: string, drop: Drop | undefined, refusal?: Refusal): Promise<void> {
    const button = !id || drop?.draft ? "Save and preview" : "Save"
    sendStaffPage(visit, id ? "Edit the drop" : "New drop", html`${refusal && html`<p role="alert">${refusal.message}</p>`}
${await advice(visit, form, drop)}
${postForm(visit, id ? `${dropPath(id)}/edit` : "/staff/new-drop", fields(visit, form, drop), button)}
<p><a href="${visit.service.config.url}${id ? dropPath(id) : "/staff/drops"}">Leave without saving</a></p>`, refusal?.status)
}

/**
 * A browser's Back button loads the page again, so its address must have the nonce to lead to the same draft. Scripts have no
 * such button and send no Sec-Fetch-Site, and they get the form without a redirect.
 */
export async function showNewDrop(visit: Visit): Promise<void> {
    const { service, field, response } = visit
    const nonce = field("form")
    const saved = nonce ? await findDrop(service, newDropId(nonce)) : undefined
    if (saved?.draft && saved.phase !== "closed") return showEditDrop(visit, saved.id)
    if (saved || !nonce && response.req.get("sec-fetch-site")) {
        const query = new URLSearchParams({ ...field("copy") && { copy: field("copy") }, form: randomUUID() })
        return response.redirect(303, `${service.config.url}/staff/new-drop?${query.toString()}`)
    }
    const [currency = "EUR"] = Object.keys(service.config.stripe.delivery[0]?.amounts ?? {})
    const original = field("copy") ? await requireDrop(service, field("copy")) : undefined
    // The original's stock includes the units that it, or an earlier drop with its SKUs, has sold.
    const hasSold = original && (original.orders_placed || original.offers.some(offer => offer.sold))
    const emptyUnits = hasSold ? original.offers.map((_, row) => [`units${row}`, ""] as const) : []
    await sendForm(visit, new Form({
        currency, allocation: "first_come", limit: "1", pay_minutes: "15",
        ...original && { ...valuesOf(original), copy: original.id, opens_at: "", draws_at: "", closes_at: "" },
        ...Object.fromEntries(emptyUnits), ...nonce && { nonce },
        ...!original?.line_payment_timeout_ms && { turn_minutes: "" },
    }), "", undefined)
}

export async function showEditDrop(visit: Visit, id: string): Promise<void> {
    const drop = await requireDrop(visit.service, id)
    const hasNoTurns = drop.allocation === "first_come" && !drop.line_payment_timeout_ms
    const form = new Form({ ...valuesOf(drop), seen: versionOf(drop), ...hasNoTurns && { turn_minutes: "" } })
    await sendForm(visit, form, id, drop)
}

/** Scripts send neither header. Over plain HTTP, browsers send only the second. */
function isFromBrowser({ response: { req } }: Visit): boolean {
    return Boolean(req.get("sec-fetch-site") ?? req.get("upgrade-insecure-requests"))
}

/** What saving would change, for the record and for the warning about a stale form. */
function differences(form: Form, drop: Drop | undefined, { sizes }: Definition): string[] {
    const before = new Form(drop && valuesOf(drop))
    const currency = form.get("currency").toUpperCase()
    const unused = { first_come: ["turn_minutes", "draws_at"], line: ["draws_at"] }[form.get("allocation")] ?? []
    if (drop && !form.get("opens_at") && Date.parse(drop.opens_at) <= Date.now()) unused.push("opens_at")
    const settings = Object.entries(LABELS).filter(([name]) => differs(form, before, name) && !unused.includes(name))
        .map(([name, label]) => {
            if (/^(description|picture)/.test(name)) return `${label}: changed`
            if (name === "turn_minutes" && !form.get(name)) return `${label}: default`
            return `${label}: ${form.get(name).replace(/^([\d-]{10})T|^(first)_/, "$1$2 ") || "off"}`
        })
    const changed = sizes.filter(({ sku, price, units }) => !drop?.offers.some(offer =>
        offer.sku === sku && offer.unit_price === price && (units === undefined || units === stockOf(offer))))
    const removed = drop?.offers.filter(offer => !sizes.some(size => size.sku === offer.sku)) ?? []
    return [
        ...drop ? settings : [],
        ...changed.map(({ name, price, units }) =>
            `${name}: ${units === undefined ? "" : `${units} at `}${decimalOf(price, decimalsOf(currency))} ${currency}`),
        ...articleChanges(drop, sizes),
        ...removed.map(offer => `${sizeOf(offer)}: removed`),
    ]
}

async function save(visit: Visit, form: Form, changeId: string, id: string, drop: Drop | undefined): Promise<void> {
    const { service } = visit
    if (drop && (!canBeEdited(drop) || await findCallOff(service.db, id) || await findLeftovers(service, id))) {
        throw new Refusal("The drop has ended, and can no longer be edited.", 409)
    }
    const definition = readDefinition(form, id, drop)
    const changes = differences(form, drop, definition)
    const history = await changesOf(service.db, id)
    const isNew = !drop || !form.get("seen") && history.every(change => !change.confirmed)
    const isStale = !isNew && changes.length > 0 && form.get("seen") !== versionOf(drop) && history[0]?.id !== changeId
    if (isStale && form.get("seen")) {
        form.values.seen = versionOf(drop)
        throw new Refusal(`The drop was changed after you opened this form. Saving again would set: ${changes.join("; ")}.`, 409)
    }
    // A script confirms by submitting the returned form again.
    if (isStale && !isFromBrowser(visit)) form.values.seen = versionOf(drop)
    const original = isNew && form.get("copy") ? await requireDrop(service, form.get("copy")) : undefined
    form.assertConfirmed([
        // A browser that has kept the page shows "New drop" again after Back, and so does a duplicated tab.
        ...isStale ? [`This changes "${titleOf(drop)}", and creates no second drop. ${changes.join("; ")}.`] : [],
        ...original ? copyQuestions(original, definition) : [],
        ...isFromBrowser(visit) ? priceQuestions(definition, drop, original) : [],
    ])
    await requireFreshSignIn(visit)
    const description = [isNew ? "Created the draft" : "Edited the drop", ...changes].join("\n")
    await makeChange(visit, { id: changeId, sale_id: id, description }, async () => {
        await saveDrop(service, id, drop, original ? inherit(original, definition) : definition).catch((error: unknown) => {
            const { field, detail } = error instanceof HoldfastError ? error.problem : {}
            if (field && detail) form.reject(field.slice(1), detail)
            throw error
        })
        if (original && form.get("members")) await copyMembers(service.db, original.id, id)
    })
}

/** A script may load the form once and submit it for each of its products, so another title gives it another drop. */
async function idOfNewDrop(visit: Visit, form: Form): Promise<string> {
    const id = newDropId(form.nonce)
    if (isFromBrowser(visit)) return id
    const earlier = await findChange(visit.service.db, form.id)
    if (earlier?.sale_id) return earlier.sale_id
    const first = await findDrop(visit.service, id)
    return first && first.title !== form.get("title") ? newDropId(`${form.nonce} ${form.get("title")}`) : id
}

/** `given` is empty for a new drop. */
export async function submitDrop(visit: Visit, given: string): Promise<void> {
    const { service, response } = visit
    const form = Form.submitted(visit)
    let id = given
    let drop: Drop | undefined
    let done = "save"
    const refusal = await submit(visit, async () => {
        await receivePicture(visit, form, "picture_url")
        id ||= await idOfNewDrop(visit, form)
        drop = await (given ? requireDrop : findDrop)(service, id)
        if (!(await findChange(service.db, form.id))?.confirmed) await save(visit, form, form.id, id, drop)
        else if ((await changesOf(service.db, id))[0]?.id !== form.id) done = "again"
    })
    if (refusal) return sendForm(visit, form, drop && form.get("seen") ? id : given, drop, refusal)
    response.redirect(303, `${service.config.url}${dropPath(id)}?done=${done}`)
}

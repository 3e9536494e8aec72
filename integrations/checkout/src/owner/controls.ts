/** What an owner can do to a drop besides editing it: when each control is offered, its fields, and its effect. */
import { findCallOff } from "../drops/call-off.js"
import { scheduleDraw } from "../drops/draws.js"
import {
    awaitsDraw, awaitsWinners, dropPath, isEditable, isRunning, leftoversId, requireDrop, sizeOf, versionOf, type Drop,
} from "../drops/drops.js"
import { findChange, savesOf } from "../drops/history.js"
import { titleOf } from "../sales.js"
import type { Service } from "../service.js"
import { requireFreshSignIn } from "../staff/access.js"
import { Refusal } from "../staff/input.js"
import type { Visit } from "../staff/layout.js"
import { html, type Html } from "../web/html.js"
import { ARTICLE_CONTROL } from "./article-control.js"
import { callOffFields, planCallOff } from "./call-off-form.js"
import { makeChange } from "./changes.js"
import { drawFields, planDraw } from "./draw.js"
import { parseCount, type Form } from "./form.js"
import { areLeftoversMoved, assertEntriesServed, createLeftovers, hasLeftovers, leftoversFields } from "./leftovers.js"
import { isOwnRehearsal, REHEARSAL_ENTRY_MINUTES, rehearsalId, startRehearsal } from "./save.js"
import { UNITS_MAX } from "./sizes.js"
import { mayShareStock, orderedUnitsWarning } from "./stock.js"

export interface Plan {
    description: string
    work: () => Promise<unknown>
    /** The changes that come first. Each is recorded in the history of its own drop. */
    preparations?: (Plan & { sale_id: string })[]
}

export interface Control {
    button: string
    /** With it, the form is collapsed, so that a stray press does nothing. */
    summary?: string
    done: string
    /** It is not refused if the drop has changed since the form was shown. */
    acceptsStale?: true
    /** The ID of the drop that it creates, whose page then shows the result. */
    creates?: (id: string, form: Form) => string
    isOffered: (drop: Drop) => boolean
    fields?: (form: Form, drop: Drop, visit: Visit) => Html | Promise<Html>
    /** It marks the form's mistakes, and changes nothing. */
    plan: (service: Service, drop: Drop, form: Form) => Plan | Promise<Plan>
}

const isDraft = (drop: Drop) => drop.draft === true && drop.phase !== "closed"
const isRaffle = (drop: Drop) => !drop.draft && drop.allocation === "draw"
const target = ({ id, etag }: Drop) => ({ path: { sale: id }, headers: { "If-Match": etag } })

function call(operation: "pauseSale" | "resumeSale" | "closeSale", description: string): Control["plan"] {
    return ({ manager }, drop) => ({ description, work: () => manager.call(operation, target(drop)) })
}

function setDraft(draft: boolean, description: string): Control["plan"] {
    return (service, drop) => ({
        description,
        work: async () => {
            if (!draft) await scheduleDraw(service, drop.id)
            await service.manager.call("patchSale", { ...target(drop), body: { draft } })
        },
    })
}

function planUnits({ manager }: Service, drop: Drop, form: Form): Plan {
    const offer = drop.offers.find(offer => offer.sku === form.values.sku)
    if (!offer) throw new Refusal("The drop no longer has this size.", 409)
    const units = form.read("units", text => parseCount(text, 1, UNITS_MAX)) ?? 0
    const delta = form.get("remove") ? -units : units
    if (delta < 0 && units > (offer.available ?? 0)) form.reject("units", `Only ${offer.available} are left.`)
    return {
        description: `${delta < 0 ? "Removed" : "Added"} ${units} × ${sizeOf(offer)}`,
        work: () => manager.call("adjustStock", { path: { sku: offer.sku }, body: { delta }, idempotencyKey: form.id }),
    }
}

const planClose = call("closeSale", "Closed the drop")

async function planLeftovers(service: Service, drop: Drop, form: Form): Promise<Plan> {
    await assertEntriesServed(service, drop)
    return {
        preparations: isRunning(drop) ? [{ ...await planClose(service, drop, form), sale_id: drop.id }] : [],
        description: `Created the draft\nIt has the leftovers of ${titleOf(drop)}.`,
        work: () => createLeftovers(service, drop),
    }
}

export const CONTROLS = new Map<string, Control>(Object.entries({
    "publish": {
        button: "Publish", done: "The drop is published. Share its link.",
        isOffered: isDraft, plan: setDraft(false, "Published the drop"),
    },
    "pause": {
        button: "Pause", done: "The drop is paused. Buyers can still pay their orders.", acceptsStale: true,
        isOffered: drop => isRunning(drop) && drop.phase !== "paused", plan: call("pauseSale", "Paused the drop"),
    },
    "resume": {
        button: "Resume", done: "The drop continues.",
        isOffered: drop => drop.phase === "paused", plan: call("resumeSale", "Resumed the drop"),
    },
    "draw": {
        button: "Make the draw", done: "The draw is made. Once the drop is open, everybody gets a mail with their result.",
        isOffered: drop => isRunning(drop) && drop.allocation === "draw", fields: drawFields, plan: planDraw,
    },
    "rehearse": {
        summary: "Rehearse", button: "Start the rehearsal", done: "The rehearsal is open. Follow its link, and buy.",
        creates: (_, form) => rehearsalId(form.nonce),
        isOffered: drop => !drop.rehearsal && drop.phase !== "closed" && !drop.orders_placed,
        fields: (_, drop) => html`<p>You get a copy that opens now, with its own stock and a secret link. It needs no membership.
${drop.allocation === "draw" && `Its entries end after ${REHEARSAL_ENTRY_MINUTES} minutes, and the draw follows automatically.`}</p>`,
        plan: (service, drop, form) =>
            ({ description: "Started a rehearsal", work: () => startRehearsal(service, rehearsalId(form.nonce), drop) }),
    },
    "units": {
        summary: "Add or remove units", button: "Change the stock", done: "The stock was changed.", acceptsStale: true,
        isOffered: drop => drop.offers.some(offer => !offer.has_parts && !isEditable(drop, offer)),
        fields: (form, drop) => html`${orderedUnitsWarning(drop)}
${form.select("sku", "Size", drop.offers.filter(offer => !offer.has_parts).map(offer => [offer.sku, sizeOf(offer)]))}
${form.input("units", "Units to add", "", html`inputmode="numeric"`)}${form.choice("remove", "Remove them instead")}`,
        plan: planUnits,
    },
    "articles": ARTICLE_CONTROL,
    "leftovers": {
        summary: "Sell the leftovers", button: "Move them to a new drop", acceptsStale: true,
        done: "This draft has the leftovers. Check its prices and times, and publish it.",
        creates: leftoversId, isOffered: hasLeftovers, fields: (_, drop) => leftoversFields(drop), plan: planLeftovers,
    },
    "withdraw": {
        summary: "Unpublish", button: "Turn it into a draft", done: "The drop is a draft again. Cached pages can stay for minutes.",
        isOffered: drop => isRunning(drop) && !drop.rehearsal && !drop.orders_placed && !drop.waiting,
        plan: setDraft(true, "Unpublished the drop"),
    },
    "close": {
        summary: "Close early", button: "Close the drop", done: "The drop is closed.",
        isOffered: drop => isRunning(drop) && !drop.rehearsal, plan: planClose,
        fields: () => html`<p>Nobody can order afterwards, and people who are waiting get neither a unit nor a mail.
Orders stay valid, and unpaid ones can still be paid. To cancel everything, call the drop off instead.</p>`,
    },
    "discard": {
        summary: "Discard", button: "Discard the draft", done: "The draft was discarded.",
        isOffered: isDraft, plan: call("closeSale", "Discarded the draft"),
    },
    "call-off": {
        summary: "Call off", button: "Call off and refund", done: "The drop was called off.",
        isOffered: drop => !drop.rehearsal && (isRunning(drop) || Boolean(drop.orders_placed) || isRaffle(drop)),
        fields: callOffFields, plan: planCallOff,
    },
    "end": {
        summary: "End the rehearsal", button: "End it and refund its payments", done: "The rehearsal has ended.",
        isOffered: isOwnRehearsal, plan: planCallOff,
    },
} satisfies Record<string, Control>))

/** The names of the controls that can be used now. */
export async function offeredControls(service: Service, drop: Drop): Promise<string[]> {
    const names = [...CONTROLS].filter(([, control]) => control.isOffered(drop)).map(([name]) => name)
    const hasNoStock = drop.phase === "closed" && await areLeftoversMoved(service, drop.id)
    if (hasNoStock) return names.filter(name => ["call-off", "articles"].includes(name))
    if (!await findCallOff(service.db, drop.id)) return names
    return names.filter(name => name === "call-off" || name === "leftovers" && drop.phase === "closed")
}

/** Returns the path of the page that shows the result. */
export async function useControl(visit: Visit, id: string, form: Form): Promise<string> {
    const { service } = visit
    const name = form.get("action")
    const control = CONTROLS.get(name)
    if (!control) throw new Refusal("There is no such action.")
    const sale_id = control.creates?.(id, form) ?? id
    if ((await findChange(service.db, form.id))?.confirmed) return `${dropPath(sale_id)}?done=again`
    const drop = await requireDrop(service, id)
    const isStale = !control.acceptsStale && form.get("seen") !== versionOf(drop)
    if (isStale || !(await offeredControls(service, drop)).includes(name)) {
        throw new Refusal("The drop has changed since you opened the page, so nothing was done. Check it first.", 409)
    }
    const { description, work, preparations = [] } = await control.plan(service, drop, form)
    form.assertValid()
    if (name === "publish") await assertPublishable(service, drop)
    if (name === "close" && drop.waiting && await awaitsDraw(service, drop)) {
        throw new Refusal("The draw must be made first. To end the entries earlier, edit the drop. You can also call it off.", 409)
    }
    if (name === "close" && awaitsWinners(drop)) {
        throw new Refusal("The winners get their orders once the drop is open. To end it before that, call it off.", 409)
    }
    // In an emergency, the owner must not have to wait for a mail.
    if (name !== "pause") await requireFreshSignIn(visit)
    for (const preparation of preparations) {
        await makeChange(visit, { ...preparation, id: `${form.id}-${preparation.sale_id}` }, preparation.work)
    }
    await makeChange(visit, { id: form.id, sale_id, description }, work)
    return `${dropPath(sale_id)}?done=${name}`
}

async function assertPublishable(service: Service, drop: Drop): Promise<void> {
    if (!service.acceptsPaymentsFor(drop)) {
        throw new Refusal("The drop was not published, because Stripe is in test mode and test cards would take real stock. "
            + 'To try it, choose "Rehearse". To sell, ask your administrator to switch to the live key.', 409)
    }
    const saves = await savesOf(service.db, drop.id)
    if (saves[0]?.confirmed === false) {
        const isHalfMoved = mayShareStock(drop) && saves[0].description.startsWith("Created")
            && saves.every(save => !save.confirmed)
        const cure = isHalfMoved ? 'Repeat "Sell the leftovers" on the original drop.' : "Edit the drop, check it, and save it again."
        throw new Refusal(`Saving was interrupted. ${cure}`, 409)
    }
    if (drop.draws_at && Date.parse(drop.draws_at) <= Date.now() && !drop.waiting) {
        throw new Refusal("The end of entries has passed, so nobody could enter. Edit the drop, and choose a later time.", 409)
    }
}

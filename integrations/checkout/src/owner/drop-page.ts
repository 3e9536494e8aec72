/** The page of one drop: its product while it is a draft, then its figures, and always the controls that apply. */
import { warningsAboutSale } from "../check-sales.js"
import { findCallOff, progressOf } from "../drops/call-off.js"
import { drawStatusOf } from "../drops/draws.js"
import { canBeEdited, dropPath, isUnpublished, requireDrop, sizeOf, statusOf, versionOf, type Drop } from "../drops/drops.js"
import { changesOf, type Change } from "../drops/history.js"
import { withoutAddresses } from "../errors.js"
import { countMembers } from "../members/lists.js"
import { owedInSale } from "../payments/debts.js"
import { isForMembers, titleOf } from "../sales.js"
import type { Refusal } from "../staff/input.js"
import { hidden, link, postForm, section, sendStaffPage, warning, type Visit } from "../staff/layout.js"
import { Admission } from "../web/admission.js"
import { html, lines, type Html } from "../web/html.js"
import { formatMoney } from "../words/index.js"
import { submit } from "./changes.js"
import { CONTROLS, offeredControls, useControl } from "./controls.js"
import { countFigures } from "./counting.js"
import { ALLOCATIONS } from "./definition.js"
import { drawSection } from "./draw.js"
import type { Figures } from "./figures.js"
import { Form } from "./form.js"
import { findLeftovers } from "./leftovers.js"
import { picture } from "./picture-field.js"
import { previewPath } from "./preview.js"
import { report, tableHead, tableRow } from "./report.js"
import { isOwnRehearsal } from "./save.js"
import { orderedUnitsWarning } from "./stock.js"
import { shownTime, zoneNote } from "./times.js"
import { untoldWarning } from "./untold.js"

const DONE = new Map([["save", "The drop was saved."], ["again", "This form was already used. Nothing was done this time."]])
const UNFINISHED = "The call-off has not covered everything, for example because orders were marked as shipped. "
    + "Deliver what is left on the warehouse list, or call the drop off again. Failed refunds are left to support."
/** The controls must not wait long for the figures of a large drop. A later request collects them. */
const counting = new Admission<Figures>(4000)

function warnings({ service }: Visit, drop: Drop, members: number): Html[] {
    const turnsFrom = Math.max(Date.now(), Date.parse(drop.opens_at), Date.parse(drop.draws_at ?? drop.opens_at))
    const turnMs = drop.line_payment_timeout_ms || drop.payment_timeout_ms
    const takesPayments = service.acceptsPaymentsFor(drop)
    return [
        !service.live && takesPayments && "Stripe is in test mode, so payments are not real. Its test card is 4242 4242 4242 4242.",
        !takesPayments && drop.draft && "Stripe is in test mode, so you can rehearse this drop, but not publish it.",
        !takesPayments && !drop.draft && "Nobody can pay, because Stripe is in test mode. Ask your administrator for the live key.",
        service.live && drop.rehearsal && "Payments are real, even in a rehearsal. Ending it refunds them.",
        isForMembers(drop) && members === 0 && "The drop is for members, but it has no members' list yet.",
        drop.offers.some(offer => offer.unit_price === 0) && "A size is free of charge.",
        !drop.orders_placed && drop.allocation !== "first_come" && Date.parse(drop.closes_at) - turnsFrom <= turnMs
            && "The drop closes before the first buyers' time to pay ends, so unpaid units will go to nobody.",
        ...warningsAboutSale(service, drop),
    ].flatMap(text => text ? warning(text) : [])
}

function productSection(visit: Visit, drop: Drop): Html {
    const { page, offers } = drop
    const showsHeld = offers.some(offer => offer.reserved)
    const rows = offers.map(offer => tableRow(sizeOf(offer), offer.available ?? 0, ...showsHeld ? [offer.reserved ?? 0] : [],
        formatMoney("en", offer.unit_price, drop)))
    return section("Product", html`<div class="product">${picture(visit, page.picture_url, page.picture_text)}
<p>${lines(page.description?.split("\n") ?? [])}</p></div>
<table>${tableHead("Size", "Units", ...showsHeld ? ["Held"] : [], "Price")}${rows}</table>${orderedUnitsWarning(drop)}
<a class="button wide" href="${visit.service.config.url}${previewPath(drop.id)}">Preview the buyer's page</a>`)
}

function rulesSection(visit: Visit, drop: Drop, members: number, offersEdit: boolean): Html {
    if (isOwnRehearsal(drop)) return html`<p>To correct something, edit the drop itself under "Drops", and rehearse again.</p>`
    const isOver = drop.phase === "closed"
    const time = (label: string, value?: string) => value && tableRow(label, shownTime(value))
    const opensNow = drop.draft && !isOver && Date.parse(drop.opens_at) <= Date.now()
    const path = dropPath(drop.id)
    const prices = new Set(drop.offers.map(offer => formatMoney("en", offer.unit_price, drop)))
    return section("Rules", html`<small>${zoneNote()}</small><table>${tableRow("Kind", ALLOCATIONS[drop.allocation].label)}
${!isUnpublished(drop) && tableRow("Price", [...prices].join(", "))}
${opensNow ? tableRow("Opens", "when you publish") : time("Opens", drop.opens_at)}
${time("Entries end", drop.draws_at)}${time("Closes", drop.closes_at)}
${tableRow("Per buyer", drop.units_per_user_max || "no limit on units")}${isForMembers(drop) && tableRow("Members", members)}
</table><ul>${offersEdit
    && html`<li>${link(visit, `${path}/edit`, isOver ? "Continue with a later closing time" : "Edit the drop")}</li>`}
${(isForMembers(drop) || members > 0) && html`<li>${link(visit, `${path}/members`, "Members' list")}</li>`}
<li>${link(visit, `/staff/new-drop?copy=${encodeURIComponent(drop.id)}`, "Copy to a new drop")}</li></ul>`)
}

/** After a refusal, `submitted` is the form with what was typed. */
async function controlForm(visit: Visit, drop: Drop, name: string, submitted: Form | undefined): Promise<Html> {
    const { summary, button, fields } = CONTROLS.get(name)!
    const form = submitted?.get("action") === name ? submitted : new Form()
    const inputs = await fields?.(form, drop, visit)
    const markup = postForm(visit, dropPath(drop.id),
        html`${hidden("action", name)}${hidden("seen", versionOf(drop))}${form.hidden("nonce")}${inputs}`, button)
    return summary ? html`<details ${form === submitted && "open"}><summary>${summary}</summary>${markup}</details>` : markup
}

/** A call-off shows its progress instead of the figures, because its page reloads often. */
async function resultSections(visit: Visit, drop: Drop, isCalledOff: boolean, submitted: Form | undefined): Promise<Html> {
    const { service: { db, log }, response } = visit
    const progress = isCalledOff ? await progressOf(db, drop.id) : undefined
    const owed = await owedInSale(db, drop.id)
    const debts = owed.payments > 0 && warning(`Refunds that Stripe has not made yet: ${owed.payments}, for `
        + `${formatMoney("en", owed.amount, drop)}.${owed.held > 0 ? ` Support must attend to ${owed.held} of them.` : ""}`)
    if (progress?.running) {
        response.set("Refresh", "3")
        return section("Calling off", html`<label>${String(progress.undone)} of ${String(progress.orders)} orders are done
<progress value="${String(progress.undone)}" max="${String(progress.orders || 1)}"></progress></label>
<p>The work continues if you leave this page.</p>${debts}
${progress.error !== null && warning(`A step has failed, and is being retried: ${progress.error}`)}`)
    }
    const figures = await counting.run(drop.id, () => countFigures(visit.service, drop))
        .catch((error: unknown) => void log.warn({ sale: drop.id }, withoutAddresses(error)))
    if (!figures) return html`${debts}${warning(html`The figures are not ready yet. ${link(visit, dropPath(drop.id), "Reload")}`)}`
    const isUnfinished = isCalledOff && !drop.rehearsal && (figures.sold.size > 0 || drop.phase !== "closed")
    return html`${debts}${isUnfinished && html`${warning(UNFINISHED)}${await controlForm(visit, drop, "call-off", submitted)}`}
${visit.service.live && figures.paidInTestMode > 0
        && warning(`Orders paid in test mode: ${figures.paidInTestMode}. They count below until support refunds them.`)}
${isCalledOff && figures.paidElsewhere > 0
        && warning(`Orders that were not paid through this service: ${figures.paidElsewhere}. Return their money yourself.`)}
${report(drop, figures)}`
}

function historySection(history: Change[]): Html | false {
    const items = history.map(({ description, staff, done_at, confirmed }) => {
        const [summary, ...details] = description.split("\n")
        return html`<li>${summary} ${!confirmed && html`<mark>not confirmed</mark>`}
<small>${lines([...details, `${staff}, ${shownTime(done_at)}`])}</small></li>`
    })
    return items.length > 0 && section("History", html`<ul>${items}</ul>`)
}

export async function showDrop(visit: Visit, id: string, submitted?: Form, refusal?: Refusal): Promise<void> {
    const { service, field } = visit
    const drop = await requireDrop(service, id)
    const isCalledOff = await findCallOff(service.db, id) !== undefined
    const isOver = isCalledOff || drop.phase === "closed"
    const members = await countMembers(service.db, id)
    const offered = (await offeredControls(service, drop)).filter(name => !isCalledOff || name !== "call-off")
    const leftovers = await findLeftovers(service, id)
    const form = (name: string) => controlForm(visit, drop, name, submitted)
    const pause = offered.find(name => name === "pause" || name === "resume")
    const controls = await Promise.all(offered.filter(name => name !== "draw" && name !== pause).map(form))
    const history = await changesOf(service.db, id)
    const wasClosedByHand = isOver && history.some(change => /^(Closed|Discarded) /.test(change.description))
    const offersEdit = !isCalledOff && !leftovers && !wasClosedByHand && canBeEdited(drop)
    const rules = rulesSection(visit, drop, members, offersEdit)
    const done = DONE.get(field("done")) ?? CONTROLS.get(field("done"))?.done
    sendStaffPage(visit, titleOf(drop), html`
${refusal && html`<p role="alert">${refusal.message}</p>`}${done && html`<p role="status">${done}</p>`}
<p>${drop.rehearsal && html`<mark>rehearsal</mark>`} <mark>${await drawStatusOf(service, drop) ?? statusOf(drop, isCalledOff)}</mark>
${drop.draft ? "Buyers cannot see it." : html`<a href="${service.salePage(id)}">${service.salePage(id)}</a>`}</p>
${pause && html`<div class="spread">${await form(pause)}${link(visit, dropPath(id), "Update the figures")}</div>`}
${leftovers && html`<p>The units that are left belong to ${link(visit, dropPath(leftovers.id), "the drop of the leftovers")}.</p>`}
${!isOver && warnings(visit, drop, members)}${await untoldWarning(service.db, drop)}
${await drawSection(visit, drop, await form("draw"))}
${isUnpublished(drop) ? html`${productSection(visit, drop)}${rules}` : await resultSections(visit, drop, isCalledOff, submitted)}
${controls.length > 0 && section("Controls", html`${controls}`)}
${!isUnpublished(drop) && rules}${historySection(history)}`, refusal?.status)
}

export async function submitControl(visit: Visit, id: string): Promise<void> {
    const form = Form.submitted(visit)
    const refusal = await submit(visit, async () =>
        visit.response.redirect(303, visit.service.config.url + await useControl(visit, id, form)))
    if (refusal) await showDrop(visit, id, form, refusal)
}

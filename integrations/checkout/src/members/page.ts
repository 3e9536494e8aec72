/** The page on which an owner edits the members' list of a drop. */
import { createHash } from "node:crypto"
import { normalizeAddress } from "../address.js"
import { dropPath } from "../drops/drops.js"
import { findChange } from "../drops/history.js"
import { makeChange } from "../owner/changes.js"
import { isMembersOnly, titleOf, type Sale } from "../sales.js"
import { requireFreshSignIn } from "../staff/access.js"
import { countsTable, refusedRows, reportAt, startInBackground } from "../staff/background.js"
import { setDescription } from "../staff/history.js"
import { Refusal } from "../staff/input.js"
import { hidden, postForm, section, sendStaffPage, type Visit } from "../staff/layout.js"
import { listInput } from "../staff/list-input.js"
import { readInChild } from "../staff/list-process.js"
import { digest } from "../staff/versions.js"
import { html, type Html } from "../web/html.js"
import { changeMembers, countMembers, isMember, listVersion, type ListChange } from "./lists.js"
import { areUnknownValuesUnrelated, type MemberList } from "./read.js"
import { STATUS_HEADINGS } from "./status.js"

const MODES = { add: "Add them to the list", replace: "Replace the list with them", remove: "Remove them from the list" }
const INCLUDE_ALL = "Include people who are not subscribed"
const UNKNOWN_ADVICE = "Change the values to yes or no, or delete the column if it is not about the subscription. "
    + `To use all rows, tick "${INCLUDE_ALL}".`
const UNKNOWN_LEFT_OUT = `Rows with these values were left out. ${UNKNOWN_ADVICE}`
const UNKNOWN_INCLUDED = "Rows with these values were included, because their column does not seem to be about the subscription. "
    + "If it is, change the values to yes or no, and replace the list."

const pagePath = (sale: Sale) => `${dropPath(sale.id)}/members`

function changeForm(visit: Visit, sale: Sale, version: string, typed: Record<string, string> = {}): Html {
    const modes = Object.entries(MODES).map(([mode, label]) =>
        html`<option value="${mode}" ${mode === typed.mode && "selected"}>${label}</option>`)
    return postForm(visit, pagePath(sale), html`${hidden("version", version)}
${listInput("File from a newsletter tool or a spreadsheet (CSV or .xlsx)", html`data-keep="${STATUS_HEADINGS}"`)}
<label><input type="checkbox" name="unsubscribed" ${typed.unsubscribed && "checked"}>${INCLUDE_ALL}</label>
<label>Or mail addresses, one in each line<textarea name="addresses" rows="4" autocapitalize="off" spellcheck="false">
${typed.addresses}</textarea></label>
<label>What to do<select name="mode">${modes}</select></label>
<p>A removed member can no longer order or win, but keeps an order that they already have.</p>`, "Save the list")
}

async function searchForm({ service, field }: Visit, sale: Sale): Promise<Html> {
    const email = normalizeAddress(field("email"))
    const listed = email && await isMember(service.db, sale.id, email)
    return html`${field("email") && html`<p><b>${field("email")} is ${!listed && "not "}on the list.</b></p>`}
<form action="${service.config.url}${pagePath(sale)}"><label>Mail address<input type="email" name="email" required></label>
<button>Look up</button></form>`
}

export async function sendMembersPage(visit: Visit, sale: Sale): Promise<void> {
    const { service, field } = visit
    const heading = `Members of ${titleOf(sale)}`
    const report = field("report") ? await reportAt(visit, `${pagePath(sale)}?report=${field("report")}`) : undefined
    if (report?.status === 202) return sendStaffPage(visit, heading, report.body, 202)
    const version = await listVersion(service.db, sale.id), count = await countMembers(service.db, sale.id)
    // The cached sale can be from before the owner's last edit.
    const applies = isMembersOnly(await service.holdfast.call("getSale", { path: { sale: sale.id } }))
    sendStaffPage(visit, heading, html`<p><a href="${service.config.url}${dropPath(sale.id)}">Back to the drop</a></p>
<p>The list has <b>${count.toLocaleString("en")} ${count === 1 ? "member" : "members"}</b>.
Adding a member sends them no mail. If they have already signed in, they must press "Check my invitation".</p>
${!applies && html`<p class="warning">The list has no effect, because the drop is open to everybody or has ended.</p>`}
${service.members.required && html`<p class="warning">To sign in, members must also be on the shop's list for all sales.</p>`}
${report?.body}${count > 0 && section("Find a member", await searchForm(visit, sale))}
${section("Change the list", changeForm(visit, sale, version, report?.fields))}
${count > 0 && html`<details><summary>Empty the list</summary>${postForm(visit, pagePath(sale),
    html`${hidden("version", version)}${hidden("mode", "clear")}<p>This cannot be undone.</p>`, "Remove all members")}</details>`}`,
    report?.status)
}

/** The same for each submission of this form with this content, so that a repeat cannot undo later changes. */
function submissionId({ upload, field }: Visit): string {
    return digest(createHash("sha256").update(upload ?? "").digest("hex"), ["token", "mode", "unsubscribed", "addresses"].map(field))
}

async function save(visit: Visit, sale: Sale, mode: ListChange["mode"], addresses: string[]): Promise<Record<string, number>> {
    const { service: { db, jobs }, field } = visit
    const change = { id: submissionId(visit), sale_id: sale.id, description: "Changed the members' list" }
    if ((await findChange(db, change.id))?.confirmed) return { Added: 0, Removed: 0 }
    return makeChange(visit, change, async () => {
        const { added, removed } = await changeMembers(db, sale.id, { mode, addresses, version: field("version") })
        jobs.wake("members")
        await setDescription(db, change.id, `${change.description}: ${added} added, ${removed} removed`)
        return { Added: added, Removed: removed }
    })
}

function describeUnknown({ unknownValues }: MemberList): string[] {
    return unknownValues.map(({ heading, value, row, count }) =>
        `"${value}" under "${heading}" (row ${row}${count > 1 ? ` and ${count - 1} more` : ""})`)
}

function unknownSection(list: MemberList, outcome: string): Html {
    return section("Unknown statuses", html`<p role="alert">${outcome}</p>
<ul>${describeUnknown(list).map(text => html`<li>${text}</li>`)}</ul>`)
}

async function applyForm(visit: Visit, sale: Sale): Promise<Html> {
    const mode = visit.field("mode"), typed = visit.form?.get("addresses"), file = visit.upload?.length ? visit.upload : undefined
    if (mode === "clear") return countsTable(await save(visit, sale, "replace", []))
    if (mode !== "add" && mode !== "replace" && mode !== "remove") throw new Refusal("Choose what to do with the addresses.")
    if (file && visit.field("addresses")) throw new Refusal("Either choose a file or enter addresses, but not both.")
    const list = await readInChild("members", file ?? Buffer.from(typeof typed === "string" ? typed : ""))
    const includeAll = mode === "remove" || visit.field("unsubscribed")
    const all = list.addresses.concat(list.unsubscribed, list.undecided)
    const hasUnrelated = !includeAll && list.undecided.length > 0 && areUnknownValuesUnrelated(list)
    const hasUnknown = !includeAll && list.undecided.length > 0 && !hasUnrelated
    const addresses = includeAll ? all : list.addresses.concat(hasUnrelated ? list.undecided : [])
    // Replacing would remove members who may well be subscribed.
    if (hasUnknown && (mode === "replace" || addresses.length === 0)) {
        throw new Refusal(`These statuses are unknown: ${describeUnknown(list).join(", ")}. ${UNKNOWN_ADVICE}`)
    }
    if (addresses.length === 0) {
        if (list.unsubscribed.length > 0) throw new Refusal(`Nobody in the file is subscribed. To use it, tick "${INCLUDE_ALL}".`)
        const [first] = list.problems
        throw new Refusal(`No mail address was found.${first ? ` Row ${first.row}: ${first.message}` : ""}`)
    }
    const counts = {
        "Addresses read": all.length, ...await save(visit, sale, mode, addresses),
        "Left out because not subscribed": includeAll ? 0 : list.unsubscribed.length,
        ...hasUnknown && { "Left out because of an unknown status": list.undecided.length },
        ...!includeAll && list.withoutStatus > 0 && { "Included with an empty status": list.withoutStatus },
        "Refused rows": list.badRows,
    }
    const items = list.problems.map(({ row, message }) => html`<li><b>Row ${String(row)}</b>: ${message}</li>`)
    return html`<p role="status">The list was saved.</p>${countsTable(counts)}
${file && html`<p>Columns used: ${list.columns.join(", ") || "all, because no heading such as \"Email\" was found"}.</p>`}
${hasUnknown && unknownSection(list, UNKNOWN_LEFT_OUT)}${hasUnrelated && unknownSection(list, UNKNOWN_INCLUDED)}
${refusedRows(items, list.badRows, `All other rows were used. Correct these, and ${mode === "remove" ? mode : "add"} them below.`)}`
}

export async function changeMembersList(visit: Visit, sale: Sale): Promise<void> {
    await requireFreshSignIn(visit)
    const path = `${pagePath(sale)}?report=${submissionId(visit)}`
    startInBackground(visit, path, "The list was not changed.", () => applyForm(visit, sale))
    visit.response.redirect(303, visit.service.config.url + path)
}

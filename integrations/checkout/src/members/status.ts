/**
 * What the columns of an export say about a subscription. A row is not subscribed if any column says so. A value that is not
 * listed here is unknown, and the owner decides about it.
 */
import { fold } from "../staff/input.js"
import { cellText } from "../staff/spreadsheet.js"

/** "not opted out" does not say whether the person has ever subscribed. */
export type Status = "subscribed" | "not subscribed" | "not opted out" | "empty" | "unknown"

export interface StatusColumn {
    position: number
    heading: string
    /** The heading does not say what the status is about, so the column may hold tiers such as "Gold". */
    isGeneral: boolean
    read: (cell: string | undefined) => Status
}

/** The form in which headings and values are compared. */
export const keyOf = (text: string) => fold(text).replaceAll(" ", "")
const keysOf = (...words: string[]) => new Set(words.map(keyOf))

const YES = keysOf("yes", "y", "true", "t", "ja", "wahr", "oui", "vrai", "sí", "verdadero", "是")
const NO = keysOf("no", "n", "false", "f", "nein", "falsch", "non", "faux", "falso", "否")
const SUBSCRIBED = keysOf("subscribed", "active", "confirmed", "enabled", "opted in", "opt-in", "express", "explicit", "implied",
    "implicit", "subscribe",
    "aktiv", "angemeldet", "abonniert", "bestätigt", "actif", "abonné", "inscrit", "activo", "suscrito", "已订阅")
const NOT_SUBSCRIBED = keysOf("unsubscribed", "non-subscribed", "not subscribed", "never subscribed", "opted out", "opt-out",
    "inactive", "disabled", "cancelled", "canceled", "expired", "archived", "deleted", "removed", "redacted", "transactional",
    "pending", "pending confirmation", "awaiting confirmation", "unconfirmed", "not confirmed", "cleaned", "bounced", "invalid",
    "undeliverable", "suppressed", "complained", "spam complaint", "junk", "blocked", "blacklisted", "blocklisted", "unsubscribe",
    "inaktiv", "abgemeldet", "nicht abonniert", "unbestätigt", "gesperrt", "inactif", "désabonné", "désinscrit", "non abonné",
    "inactivo", "dado de baja", "no suscrito", "已退订", "未订阅")
const NO_REASON = keysOf("(No value)", "none", "N/A", "-")

const EMPTY = /^(null|\\N|0000-00-00[ 0:]*)?$/i
const EMPTY_LIST = /^\[\s*\]$/
/** In digits, with the month's name, as a spreadsheet's day number, or in Unix time. */
const DATES = [/^\d{1,4}([-/.])\s?\d\d?\1\s?\d/, /^(\p{L}+,? )?(\d\d?\.?[ -]\p{L}{3,}\.?|\p{L}{3,}\.? \d\d?,?)[ -]\d\d/u,
    /^[1-9]\d{4,}([.,]\d+)?$/]
/** The key of a list such as ['email_marketing'|'sms_marketing'], in Brevo's and Klaviyo's exports. */
const CHANNELS = /^((email|sms|whatsapp|push|web|mobile|directmail)(marketing)?)+$/

/** Whether the column's heading is true of the row. A date says since when. */
function parseAnswer(text: string): boolean | undefined {
    if (/^[01]([.,]0+)?$/.test(text)) return text.startsWith("1")
    const key = keyOf(text)
    if (NO.has(key) || EMPTY_LIST.test(text)) return false
    if (YES.has(key) || DATES.some(form => form.test(text))) return true
    return CHANNELS.test(key) ? key.includes("email") : undefined
}

function readSubscription(text: string): Status {
    const key = keyOf(text)
    if (SUBSCRIBED.has(key)) return "subscribed"
    if (NOT_SUBSCRIBED.has(key)) return "not subscribed"
    const isSubscribed = parseAnswer(text)
    if (isSubscribed === undefined) return "unknown"
    return isSubscribed ? "subscribed" : "not subscribed"
}

function readOptOut(text: string, heading: string): Status {
    const hasLeft = keyOf(text) === keyOf(heading) || parseAnswer(text)
    if (hasLeft === undefined) return "unknown"
    return hasLeft ? "not subscribed" : "not opted out"
}

/** Klaviyo lists the reasons why it does not mail an address, even one whose consent is SUBSCRIBED. */
function readSuppressions(text: string, heading: string): Status {
    return /unsubscribe|bounce|spam|suppressed|invalid/i.test(text) ? "not subscribed" : readOptOut(text, heading)
}

/** The reason is free text, so everything but a placeholder for an empty cell counts as one. */
function readBounceReason(text: string): Status {
    return NO_REASON.has(keyOf(text)) || parseAnswer(text) === false ? "not opted out" : "not subscribed"
}

/** The patterns are for the keys of headings. Columns about SMS or about a paid plan must not match. */
const KINDS: { headings: RegExp[], read: (text: string, heading: string) => Status, ifEmpty: Status }[] = [{
    headings: [
        /^(email|newsletter|member(ship)?|contact|list|global)?(subscriber|subscription|permission)?(marketing)?(status|consent)$/,
        /^(customer|subscriptions)?(email)?marketing(consent)?(state|status|consent)$/,
        /^(accepts(email)?marketing|(is|email|newsletter)?subscribed(to(emails|newsletter))?|(is)?active|newsletter)$/,
        /^(email|newsletter|marketing)?opt(ed)?in$/,
        /^(aktiv|angemeldet|abonniert|statut|abonne|suscrito|(订阅)?状态)$/,
    ],
    read: readSubscription, ifEmpty: "empty",
}, {
    headings: [
        /^(is|has|(hs)?email|date|global)?(unsub(scribed?|scription)?|opt(ed)?out)((from|of)(all)?emails?)?(at|on|date|time)?$/,
        /^optedoutofemailmarketing(information|emails)$/,
        /^(is|email)?(bl[ao]cklist(ed)?|suppressed|(hard)?bounced|cleaned|deleted|inactive)(at|on|date|time)?$/,
        /^(cleantime|emaildisabled|donot(email|contact)|abgemeldet(am)?|abmeldedatum|desabonne|desinscrit|fechadebaja|已退订)$/,
    ],
    read: readOptOut, ifEmpty: "not opted out",
}, {
    headings: [/^emailsuppression(s|reason)?$/], read: readSuppressions, ifEmpty: "not opted out",
}, {
    headings: [/^(hs)?emailhardbouncereason$/], read: readBounceReason, ifEmpty: "not opted out",
}]

const GENERAL_HEADINGS = /^((member(ship)?|contact)?status|statut|状态)$/

/** The source of a pattern that matches the key of any such heading. */
export const STATUS_HEADINGS = KINDS.flatMap(kind => kind.headings).map(pattern => pattern.source).join("|")

export function statusColumns(row: string[]): StatusColumn[] {
    return row.flatMap((name, position) => {
        const heading = cellText(name), key = keyOf(heading)
        const kind = KINDS.find(({ headings }) => headings.some(pattern => pattern.test(key)))
        if (!kind) return []
        const read = (cell: string | undefined) => {
            const text = cellText(cell).normalize("NFKC")
            return EMPTY.test(text) ? kind.ifEmpty : kind.read(text, heading)
        }
        return { position, heading, isGeneral: GENERAL_HEADINGS.test(key), read }
    })
}

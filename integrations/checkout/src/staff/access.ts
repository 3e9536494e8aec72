/**
 * Who may do what on the staff page.
 *
 * The page can share its origin with the sale page or a captcha, whose scripts must neither read it nor act through it:
 * 1. It is served only to top-level navigations, so a script cannot fetch or frame it.
 * 2. It is cross-origin isolated (layout.ts) and those pages are not, so a script gets no access to a window that it opens.
 * 3. Each form has a token, which a script cannot learn because of 1 and 2.
 */
import { randomUUID } from "node:crypto"
import type { Request } from "express"
import { requestRenewal, seal, unseal } from "../buyers.js"
import type { Config } from "../config.js"
import type { Service } from "../service.js"
import { readCookie } from "../web/cookie.js"
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"

export const ROLES = ["support", "warehouse", "accounting", "owner"] as const
export type Role = typeof ROLES[number]

export interface Staff {
    email: string
    roles: Role[]
}

/** The page shows all buyers' addresses, so a sign-in lasts only for a working day. */
const SIGN_IN_MS = 12 * 3600_000
const FRESH_MINUTES = 15
/** A form that was left open can be submitted after the next sign-in. */
const FORM_MS = 7 * 24 * 3600_000

/** The address with which this browser has signed in within `maxAgeMs`, by a requested link, and not signed out. */
async function verifiedAddress(service: Service, request: Request, maxAgeMs: number): Promise<string | undefined> {
    const link = readCookie(service, request)?.link
    if (!link) return undefined
    const query = "SELECT email FROM checkout.links WHERE id = $1 AND signed_in_at > now() - $2 * interval '1 millisecond'"
    return (await service.db.query<{ email: string }>(query, [link, maxAgeMs])).rows[0]?.email
}

export async function signedInStaff(service: Service, request: Request): Promise<Staff | undefined> {
    const email = await verifiedAddress(service, request, SIGN_IN_MS) ?? ""
    const roles = ROLES.filter(role => service.config[role].addresses.includes(email))
    return roles.length > 0 ? { email, roles } : undefined
}

/** Guards changes for which a copied cookie or a forgotten browser must not be enough. */
export async function requireFreshSignIn({ service, staff, response }: Visit): Promise<void> {
    if (await verifiedAddress(service, response.req, FRESH_MINUTES * 60_000)) return
    await requestRenewal(service, staff.email)
    throw new Refusal(`This change needs a sign-in from the last ${FRESH_MINUTES} minutes. We have sent a link to ${staff.email}. `
        + "Open the link in this browser, and then submit the form again, for example by reloading this page.", 403)
}

/**
 * Without Fetch Metadata, a navigation looks like a script's request. That is safe only in an origin without scripts. A
 * program may still download the warehouse list without it, unless `url` is a path in the sale page's origin.
 */
export function isNavigation(config: Config, request: Request): boolean {
    const destination = request.get("sec-fetch-dest")
    if (destination !== undefined) return destination === "document"
    const { origin, pathname } = new URL(config.url)
    const isList = /^\/warehouse\/[^/]+\.csv$/.test(request.path)
    if (origin === new URL(config.holdfast.url).origin) return isList && pathname === "/"
    return isList || !config.sign_in.captcha
}

/** Each token is unique, so it also identifies a form that is submitted twice. */
export function createFormToken(service: Service, staff: Staff): string {
    return seal(service, "form", [Buffer.from(staff.email).toString("base64url"), Date.now(), randomUUID()].join(":"))
}

export function isFormToken(service: Service, staff: Staff, token: string): boolean {
    const [owner = "", time] = unseal(service, "form", token)?.split(":") ?? []
    return Buffer.from(owner, "base64url").toString() === staff.email && Date.now() - Number(time) < FORM_MS
}

/** Mail addresses. */
import { domainToASCII } from "node:url"

const LENGTH_MAX = 254
const LOCAL_PART = /^[a-z0-9#$&'*+/=?^_`{|}~-]+(\.[a-z0-9#$&'*+/=?^_`{|}~-]+)*$/
const DOMAIN = /^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z][a-z0-9-]*$/

/** The one form in which an address is stored and compared, or undefined if the text is not a single plain address. */
export function normalizeAddress(text: string): string | undefined {
    const [local, domain, ...rest] = text.trim().toLowerCase().split("@")
    if (text.length > LENGTH_MAX || !local || !domain || rest.length > 0 || /[\s%/\\?#]/.test(domain)) return undefined
    const ascii = domainToASCII(domain), address = `${local}@${ascii}`
    return address.length <= LENGTH_MAX && LOCAL_PART.test(local) && DOMAIN.test(ascii) ? address : undefined
}

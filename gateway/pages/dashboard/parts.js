/* Building blocks: nodes of the page, and times, sums and amounts as people read them.
 *
 * What people wrote, such as a sale's title, becomes text, never HTML. */
const page = document.body
export const $ = selector => page.querySelector(selector)

/* Takes everything out of the document, including open dialogs. Code that is still running changes the detached nodes. */
export function clearPage() {
    document.body = document.createElement("body")
    document.title = "holdfast"
}

export function make(name, properties = {}, ...children) {
    const e = Object.assign(document.createElement(name), properties)
    e.append(...children)
    return e
}

export function put(e, text) {
    if (e.textContent !== text) e.textContent = text
}

const keyOf = e => e.dataset?.key

/* What stays the same node keeps the focus, and a press that has begun. */
function renew(old, next) {
    if (old.nodeType === Node.TEXT_NODE) {
        if (old.data !== next.data) old.data = next.data
        return old
    }
    for (const { name, value } of next.attributes) {
        if (name !== "style" && old.getAttribute(name) !== value) old.setAttribute(name, value)
    }
    for (const { name } of [...old.attributes]) {
        if (!next.hasAttribute(name) && name !== "open") old.removeAttribute(name)
    }
    if (old.style.cssText !== next.style.cssText) old.style.cssText = next.style.cssText
    old.onclick = next.onclick
    show(old, next.childNodes)
    return old
}

/* Gives the parent these children. Those with a `data-key` are found again at another place. */
export function show(parent, children) {
    const focused = document.activeElement, known = new Map([...parent.children].map(e => [keyOf(e), e]))
    const wanted = [...children].map(e => typeof e === "string" ? document.createTextNode(e) : e)
    wanted.forEach((next, i) => {
        const old = keyOf(next) ? known.get(keyOf(next)) : parent.childNodes[i]
        const e = old?.nodeName === next.nodeName && keyOf(old) === keyOf(next) ? renew(old, next) : next
        if (parent.childNodes[i] !== e) parent.insertBefore(e, parent.childNodes[i] ?? null)
    })
    while (parent.childNodes.length > wanted.length) parent.lastChild.remove()
    if (focused.isConnected && document.activeElement !== focused) focused.focus({ preventScroll: true })
}

/* A row of cells; the first names the row. */
export const row = (cells, properties = {}) =>
    make("tr", properties, ...cells.map((cell, i) => i ? make("td", {}, cell) : make("th", { scope: "row" }, cell)))

/* ---- figures ---- */

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 })
export const number = n => whole.format(n)
export const count = (n, one, many = one + "s") => `${number(n)} ${n === 1 ? one : many}`
export const few = n => n < 10 ? String(Math.round(n * 10) / 10) : number(n)
export const bytes = n => n >= 1e9 ? `${number(n / 1e9)} GB` : `${number(n / 1e6)} MB`
export const sentence = text => text && text[0].toUpperCase() + text.slice(1) + (/[.!?)]$/.test(text) ? "" : ".")

export function list(words) {
    return words.length > 1 ? `${words.slice(0, -1).join(", ")} and ${words.at(-1)}` : words.join()
}

/* decimals: the sale's, if it is known. */
export const decimalsOf = (currency, decimals) => decimals ?? new Intl.NumberFormat("en", { style: "currency", currency }).resolvedOptions().maximumFractionDigits

/* Minor units of a text such as "12.5" or "12,50". NaN if it is no amount, and undefined if it is empty. */
export function parseAmount(text, decimals) {
    if (text.trim() === "") return undefined
    const [, whole, fraction = ""] = /^\s*(\d+)(?:[.,](\d+))?\s*$/.exec(text) ?? []
    return whole === undefined || fraction.length > decimals ? NaN : Number(whole + fraction.padEnd(decimals, "0"))
}

export function money(amount, currency, decimals) {
    const format = new Intl.NumberFormat("en", { style: "currency", currency, currencyDisplay: "narrowSymbol",
        ...decimals === undefined ? {} : { minimumFractionDigits: decimals, maximumFractionDigits: decimals } })
    return format.format(amount / 10 ** format.resolvedOptions().maximumFractionDigits)
}

/* ---- times, by the cluster's clock ---- */

let apart = null /* the cluster's time less performance.now(), which a wrong clock of this machine does not touch */

/* time: by the leader; about: of some seconds ago, if there is none. */
export function setClock(time, about) {
    if (time || about && apart === null) apart = Date.parse(time ?? about) - performance.now()
}

export const now = () => apart === null ? Date.now() : apart + performance.now()
export const clock = t => new Date(t).toLocaleTimeString("en-GB")
export const minute = t => clock(t).slice(0, 5)
const day = t => new Date(t).toLocaleDateString("en-GB", { day: "numeric", month: "short" })
export const date = t => new Date(t).getFullYear() === new Date(now()).getFullYear() ? day(t) : `${day(t)} ${new Date(t).getFullYear()}`
export const moment = (t, time = minute) => date(t) === date(now()) ? time(t) : `${date(t)}, ${minute(t)}`

export function duration(ms) {
    const s = Math.round(Math.abs(ms) / 1000)
    return s < 60 ? `${s} s` : s < 5400 ? `${Math.round(s / 60)} min` : s < 172800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86400)} days`
}

/** Times and amounts as a language writes them. */
import type { Sale } from "../sales.js"

/** A formatter is expensive to create, and holds memory that the garbage collector does not count. */
const timeFormats = new Map<string, Intl.DateTimeFormat>()
const numberFormats = new Map<string, Intl.NumberFormat>()

function formatNumber(language: string, value: number, options: Intl.NumberFormatOptions): string {
    const key = language + JSON.stringify(options)
    const format = numberFormats.get(key) ?? new Intl.NumberFormat(language, options)
    numberFormats.set(key, format)
    return format.format(value)
}

/** Uses the time zone of the process, which the option time_zone sets. */
export function formatTime(language: string, date: Date): string {
    const format = timeFormats.get(language) ?? new Intl.DateTimeFormat(language,
        { day: "numeric", month: "long", hour: "numeric", minute: "2-digit", timeZoneName: "short" })
    timeFormats.set(language, format)
    return format.format(date)
}

/** Rounds up, because it is for estimates of a wait. */
export function formatDuration(language: string, seconds: number): string {
    const [value, unit] = seconds < 60 ? [seconds, "second"] : [seconds / 60, "minute"]
    return formatNumber(language, Math.ceil(value), { style: "unit", unit, unitDisplay: "long" })
}

/** `amount` is in minor units of the sale's currency. */
export function formatMoney(language: string, amount: number, sale: Pick<Sale, "currency" | "currency_decimals">): string {
    const digits = sale.currency_decimals ?? 2
    return formatNumber(language, amount / 10 ** digits,
        { style: "currency", currency: sale.currency, minimumFractionDigits: digits, maximumFractionDigits: digits })
}

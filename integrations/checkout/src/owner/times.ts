/** Times on the owner's page. They are in the zone of the process, which the option time_zone sets. */
import { Refusal } from "../staff/input.js"

export function zoneNote(): string {
    return `All times are in ${Temporal.Now.timeZoneId()}.`
}

const formats = new Map<string, Intl.DateTimeFormat>()

/** A time for reading. "medium" adds the seconds. */
export function shownTime(time: string | number | Date, timeStyle: "short" | "medium" = "short"): string {
    if (!formats.has(timeStyle)) formats.set(timeStyle, new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle }))
    return formats.get(timeStyle)!.format(new Date(time))
}

/** A time as the value of a `datetime-local` input. */
export function localTime(time: string | number | undefined): string {
    if (time === undefined) return ""
    const zoned = new Date(time).toTemporalInstant().toZonedDateTimeISO(Temporal.Now.timeZoneId())
    return zoned.toPlainDateTime().toString({ smallestUnit: "minute" })
}

/** One of the two moments that a local time stands for when the clocks go back. */
export interface Occurrence {
    instant: string
    label: string
}

function isLocalTime(text: string): boolean {
    return /^2\d{3}-\d\d-\d\dT\d\d:\d\d$/.test(text) && !Number.isNaN(Date.parse(text))
}

/** There are none unless the time occurs twice. */
export function occurrencesOf(text: string): Occurrence[] {
    if (!isLocalTime(text) || localTime(Date.parse(text)) !== text) return []
    const inZone = (disambiguation: "earlier" | "later") =>
        Temporal.PlainDateTime.from(text).toZonedDateTime(Temporal.Now.timeZoneId(), { disambiguation })
    const [first, second] = [inZone("earlier"), inZone("later")]
    if (first.equals(second)) return []
    return [first, second].map(time => ({
        instant: new Date(time.epochMilliseconds).toISOString(),
        label: `${text.slice(-5)} ${time === first ? "before" : "after"} the clocks go back (UTC${time.offset})`,
    }))
}

/** The name of the field in which the owner chooses an occurrence of the time in the field `name`. */
export function occurrenceField(name: string): string {
    return `${name}_occurrence`
}

export function toMinute(time: string | number): string {
    return new Date(new Date(time).setUTCSeconds(0, 0)).toISOString()
}

/** `chosen` is the instant of an occurrence. It matters only if the time occurs twice. */
export function parseLocalTime(text: string, chosen: string): string {
    if (!isLocalTime(text)) throw new Refusal("Enter a date and a time.")
    const time = Date.parse(text)
    if (localTime(time) !== text) throw new Refusal("This time does not exist. The clocks may go forward on that day.")
    const occurrences = occurrencesOf(text)
    if (occurrences.length === 0) return new Date(time).toISOString()
    if (occurrences.some(({ instant }) => instant === chosen)) return chosen
    throw new Refusal("This time occurs twice, because the clocks go back. Choose which one you mean.")
}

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

/** Where the clocks go back, an hour occurs twice, and this is the first. */
export function parseLocalTime(text: string): string {
    const time = /^2\d{3}-\d\d-\d\dT\d\d:\d\d$/.test(text) ? Date.parse(text) : NaN
    if (Number.isNaN(time)) throw new Refusal("Enter a date and a time.")
    if (localTime(time) !== text) throw new Refusal("This time does not exist. The clocks may go forward on that day.")
    return new Date(time).toISOString()
}

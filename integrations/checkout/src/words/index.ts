/** The languages of the pages and mails: those that the sale page has built in. */
import { de } from "./de.js"
import { en, type Words } from "./en.js"
import { es } from "./es.js"
import { fr } from "./fr.js"
import { zh } from "./zh.js"

export { formatDuration, formatMoney, formatTime } from "./format.js"

export const WORDS = { en, de, fr, es, zh } satisfies Record<string, Words>

export type Language = keyof typeof WORDS

/** The first language that has texts, from tags such as de-CH. */
export function chooseLanguage(tags: (string | undefined)[]): Language {
    return tags.map(tag => tag?.split("-")[0]?.toLowerCase() ?? "")
        .find((tag): tag is Language => Object.hasOwn(WORDS, tag)) ?? "en"
}

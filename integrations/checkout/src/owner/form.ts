/** A form of the owner's page: its values, its fields with a message beside each mistake, and what it asks before saving. */
import { randomUUID } from "node:crypto"
import { cleanText, Refusal } from "../staff/input.js"
import { hidden, section, warning, type Visit } from "../staff/layout.js"
import { digest } from "../staff/versions.js"
import { html, type Html } from "../web/html.js"

export type Values = Record<string, string>

const FIELDS_MAX = 400
const CHARACTERS_MAX = 200_000

export class Form {
    readonly mistakes = new Map<string, string>()
    /** Unlike the token, it stays the same when the form is shown again. */
    readonly nonce: string
    private questions: string[] = []

    constructor(readonly values: Values = {}) {
        this.nonce = values.nonce ?? randomUUID()
    }

    static submitted({ form }: Visit): Form {
        const texts = [...form ?? []].filter((entry): entry is [string, string] => typeof entry[1] === "string")
        if (texts.length > FIELDS_MAX || texts.join().length > CHARACTERS_MAX) {
            throw new Refusal("The form has far too much text. Go back and shorten it.", 413)
        }
        return new Form(Object.fromEntries(texts))
    }

    /** The same for each submission of this form with these values. */
    get id(): string {
        return digest({ ...this.values, nonce: this.nonce, token: undefined, seen: undefined, confirmed: undefined })
    }

    /** A value as one line. */
    get(name: string): string {
        return cleanText(this.values[name] ?? "")
    }

    /** A value with its line breaks. */
    lines(name: string): string {
        return (this.values[name] ?? "").split(/\r\n?|\n/).map(cleanText).join("\n").trim()
    }

    /** A refusal of `parse` becomes the field's message. */
    read<T>(name: string, parse: (text: string) => T): T | undefined {
        try {
            return parse(this.get(name))
        } catch (error) {
            if (!(error instanceof Refusal)) throw error
            this.reject(name, error.message)
        }
    }

    reject(name: string, message: string): void {
        if (!this.mistakes.has(name)) this.mistakes.set(name, message)
    }

    limit(name: string, bytesMax: number): void {
        const text = this.lines(name)
        const excess = text.length - new TextEncoder().encodeInto(text, new Uint8Array(bytesMax)).read
        if (excess > 0) this.reject(name, `Shorten this by ${excess === 1 ? "one character" : `${excess} characters`}.`)
    }

    assertValid(): void {
        if (this.mistakes.size > 0) throw new Refusal("Nothing was changed. Correct the marked fields.")
    }

    /** Throws unless the owner has confirmed exactly these questions. */
    assertConfirmed(questions: string[]): void {
        this.questions = questions
        if (questions.length > 0 && this.get("confirmed") !== digest(questions)) {
            throw new Refusal("Nothing was saved yet. Confirm the following, or correct the form.", 409)
        }
    }

    /** It has its own button, because the form's is several screens away on a phone. */
    confirmation(): Html | false {
        const value = digest(this.questions)
        return this.questions.length > 0 && section("Is this what you want?", html`${this.questions.map(warning)}
<label class="choice"><input type="checkbox" name="confirmed" value="${value}" ${this.get("confirmed") === value && "checked"}>
Yes, this is intended</label><button>Continue</button>`)
    }

    hidden(...names: string[]): Html[] {
        return names.map(name => hidden(name, name === "nonce" ? this.nonce : this.get(name)))
    }

    /** The attributes that name a control and connect it to its message. The first mistake gets the focus. */
    attributes(name: string): Html {
        return html`name="${name}"${this.mistakes.has(name)
            && html` aria-invalid="true" aria-describedby="${name}-mistake" autofocus`}`
    }

    message(name: string): Html {
        return html`${this.mistakes.has(name) && html`<p class="mistake" id="${name}-mistake">${this.mistakes.get(name)}</p>`}`
    }

    labelled(name: string, label: string, hint: string, control: Html): Html {
        return html`<label>${label}${hint && html` <small>${hint}</small>`}${control}</label>${this.message(name)}`
    }

    input(name: string, label: string, hint = "", attributes?: Html): Html {
        return this.labelled(name, label, hint, html`<input ${this.attributes(name)} value="${this.get(name)}" ${attributes}>`)
    }

    textarea(name: string, label: string, hint = ""): Html {
        // Browsers drop the first line break.
        return this.labelled(name, label, hint, html`<textarea ${this.attributes(name)} rows="4">\n${this.values[name]}</textarea>`)
    }

    select(name: string, label: string, options: [value: string, text: string][], hint = ""): Html {
        return this.labelled(name, label, hint, html`<select ${this.attributes(name)}>${options.map(([value, text]) =>
            html`<option value="${value}"${value === this.get(name) && html` selected`}>${text}</option>`)}</select>`)
    }

    /** With a `value`, it is one of several radio buttons. */
    choice(name: string, label: string, hint = "", value?: string): Html {
        const checked = this.get(name) === (value ?? "on")
        return html`<label class="choice"><input type="${value ? "radio" : "checkbox"}" name="${name}" value="${value ?? "on"}"
${checked && html`checked`}><span>${label} <small>${hint}</small></span></label>`
    }
}

export function parseCount(text: string, min: number, max: number): number {
    if (/^[+-]?\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    throw new Refusal(`Enter a whole number from ${min} to ${max}, without decimals or thousands separators.`)
}

/* What changes something asks first, and says what will happen. The button names the deed. */
import { ask, Refusal, SignedOut } from "./api.js"
import { $, make, put } from "./parts.js"

/* go: what the button says; "": there is nothing to decide. choices: {label, options: [[value, text], …]}. Gives what was chosen,
 * true without choices, or "" after Go back. */
export function confirm(question, text, go, choices) {
    const d = $(".ask"), label = d.querySelector("label"), select = d.querySelector("select")
    put(d.querySelector("h2"), question)
    put(d.querySelector("p"), text)
    d.querySelector("[value='']").hidden = !go
    put(d.querySelector(".go"), go || "OK")
    label.hidden = !choices
    put(label.querySelector("span"), choices?.label ?? "")
    select.replaceChildren(...(choices?.options ?? []).map(([value, words]) => make("option", { value, textContent: words })))
    d.returnValue = ""
    d.showModal()
    return new Promise(done => d.addEventListener("close", () => done(d.returnValue && (choices ? select.value : true)), { once: true }))
}

export const tell = (what, text) => confirm(what, text, "")

const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map(b => b.toString(16).padStart(2, "0")).join("")

/* Asks for the change until there is an answer: with one key it happens once. Gives the answer, or null if it was refused or
 * given up. */
export async function change(path, body = {}, method = "POST") {
    for (const key = method === "POST" ? newKey() : undefined;;) {
        try {
            return await ask(path, method, body, key)
        } catch (trouble) {
            if (trouble instanceof SignedOut) throw trouble
            if (trouble instanceof Refusal && !trouble.maybe) {
                await tell("Nothing was changed", trouble.message)
                return null
            }
            if (!await confirm("No response", "The change may or may not have been made. You can safely retry: it is made at most once.", "Retry")) return null
        }
    }
}

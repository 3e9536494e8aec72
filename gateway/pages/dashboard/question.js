/* What changes something asks first, and says what will happen. The button names the deed. */
import { ask, Refusal, SignedOut } from "./api.js"
import { $, make, put } from "./parts.js"

const waiting = new Map() /* by dialog: the function that resolves its latest showDialog() */
let latestQuestion = Promise.resolve()

/* Returns the value of the button that closes the dialog, or "" after Escape. The close event is asynchronous and can arrive after
 * the dialog has reopened. A new call resolves a pending one with "", because its fields have been overwritten. */
export function showDialog(dialog) {
    waiting.get(dialog)?.("")
    dialog.returnValue = ""
    dialog.showModal()
    return new Promise(done => {
        waiting.set(dialog, done)
        dialog.onclose = () => {
            if (!dialog.open) done(dialog.returnValue)
        }
    })
}

async function showQuestion(question, text, go, choices) {
    const d = $(".ask"), label = d.querySelector("label"), select = d.querySelector("select")
    put(d.querySelector("h2"), question)
    put(d.querySelector("p"), text)
    d.querySelector("[value='']").hidden = !go
    put(d.querySelector(".go"), go || "OK")
    label.hidden = !choices
    put(label.querySelector("span"), choices?.label ?? "")
    select.replaceChildren(...(choices?.options ?? []).map(([value, words]) => make("option", { value, textContent: words })))
    return await showDialog(d) && (choices ? select.value : true)
}

/* go: what the button says; "": there is nothing to decide. choices: {label, options: [[value, text], …]}. Gives what was chosen,
 * true without choices, or "" after Go back. Questions are queued, so that a request that fails late cannot replace an open one. */
export function confirm(question, text, go, choices) {
    const answer = latestQuestion.then(() => showQuestion(question, text, go, choices))
    latestQuestion = Promise.allSettled([answer])
    return answer
}

export const tell = (what, text) => confirm(what, text, "")

const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map(b => b.toString(16).padStart(2, "0")).join("")

/* Asks for the change until there is an answer: with one key it happens once. Gives the answer, or null if it was refused or
 * given up. `action` names the change in messages, which can follow another question. */
export async function change(action, path, body = {}, method = "POST") {
    for (const key = method === "POST" ? newKey() : undefined;;) {
        try {
            return await ask(path, method, body, key)
        } catch (trouble) {
            if (trouble instanceof SignedOut) throw trouble
            if (trouble instanceof Refusal && !trouble.maybe) {
                await tell(`${action}: nothing was changed`, trouble.message)
                return null
            }
            if (!await confirm(`${action}: no response`, "The change may or may not have been made. You can safely retry: it is made at most once.", "Retry")) return null
        }
    }
}

/* What changes something asks first, and says what will happen. The button names the deed. */
import { ask, Refusal } from "./api.js"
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

function makeSelect({ options, preselected }) {
    const items = options.map(([value, words]) => make("option", { value, textContent: words, selected: value === preselected }))
    const prompt = preselected === undefined ? [make("option", { value: "", textContent: "Choose …" })] : []
    return make("select", { required: true }, ...prompt, ...items)
}

async function showQuestion(question, text, go, field) {
    const d = $(".ask"), label = d.querySelector("label"), back = d.querySelector("[type=button]")
    const control = field && (field.input ?? makeSelect(field))
    put(d.querySelector("h2"), question)
    put(d.querySelector("p"), text)
    back.hidden = !go
    back.onclick = () => d.close() /* Enter in a field continues */
    put(d.querySelector(".go"), go || "OK")
    label.hidden = !field
    label.replaceChildren(...field ? [make("span", { textContent: field.label }), control] : [])
    return await showDialog(d) && (field ? control.value : true)
}

/* go: what the button says; "": there is nothing to decide. field: {label, options: [[value, text], …], preselected} or
 * {label, input}. Gives the field's value, true without a field, or "" after Go back. Questions are queued, so that a request that
 * fails late cannot replace an open one. */
export function confirm(question, text, go, field) {
    const answer = latestQuestion.then(() => showQuestion(question, text, go, field))
    latestQuestion = Promise.allSettled([answer])
    return answer
}

export const tell = (what, text) => confirm(what, text, "")

const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map(b => b.toString(16).padStart(2, "0")).join("")

/* Asks for the change until there is an answer: with one key it happens once. Gives the answer, or null if it was refused or
 * given up. `action` names the change in messages, which can follow another question. questions: by each field that the gateway may
 * miss, a function that gets the problem and asks for the field. It gives the fields to add, or null after Go back. */
export async function change(action, path, body = {}, { method = "POST", questions = {} } = {}) {
    for (const key = method === "POST" ? newKey() : undefined;;) {
        try {
            return await ask(path, method, body, key)
        } catch (trouble) {
            if (trouble.code === "AMBIGUOUS_REQUEST" && questions[trouble.problem.field]) {
                const fields = await questions[trouble.problem.field](trouble.problem)
                if (!fields) return null
                body = { ...body, ...fields }
                continue
            }
            if (trouble instanceof Refusal && !trouble.maybe) {
                await tell(`${action}: nothing was changed`, trouble.message)
                return null
            }
            if (!await confirm(`${action}: no response`, "The change may or may not have been made. You can safely retry: it is made at most once.", "Retry")) return null
        }
    }
}

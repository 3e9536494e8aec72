/* How a draw is fair, in the words of people who are no mathematicians; and the proof: the browser works the draw out
 * again from what is published, and finds the buyer's place. Loaded when somebody asks; the words are in words/. */
const BASE = new URL("..", import.meta.url)
const MANY = 50000 /* entries: working out more takes a phone too long */

async function digest(text) {
    const bytes = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text))
    return Array.from(new Uint8Array(bytes), b => b.toString(16).padStart(2, "0")).join("")
}

async function get(path) {
    const answer = await fetch(new URL(path, BASE))
    if (!answer.ok) throw new Error(answer.status)
    return answer
}

async function listOf(path) {
    let list = "", next = path
    while (next) {
        const answer = await get(next)
        list += await answer.text()
        next = /<\/([^>]+)>; rel="next"/.exec(answer.headers.get("Link"))?.[1]
    }
    return list
}

/* The rank is the beginning of SHA-256(value, sale, entry); equal ones go by their entry. */
async function placeOf(own, ids, { value, sale_id }) {
    const rank = async id => (await digest(`${value}\n${sale_id}\n${id}`)).slice(0, 16) + id
    const mine = await rank(own)
    let before = 0
    for (let i = 0; i < ids.length; i += 1000) {
        before += (await Promise.all(ids.slice(i, i + 1000).map(rank))).filter(other => other < mine).length
    }
    return before + 1
}

/* Gives sentences. path: of the sale; entry: the buyer's, or none; f: a formatter (view.js). */
async function prove(path, entry, words, f) {
    const draw = await (await get(`${path}/draw`)).json()
    const said = words.steps.map(text => f.fill(text, { draw: f.date(draw.draws_at), source: draw.source }))
    if (draw.value) said.push(f.fill(words.value, draw))
    if (!draw.seal || !crypto.subtle) return said
    const list = await listOf(`${path}/draw/entries`), ids = list.split("\n").filter(Boolean), n = f.number(ids.length)
    if (await digest(list) !== draw.seal) return [...said, words.wrong]
    said.push(f.fill(words.sealed, { n, seal: draw.seal }))
    if (draw.value && ids.includes(entry) && ids.length <= MANY) {
        said.push(f.fill(words.place, { n, place: f.number(await placeOf(entry, ids, draw)) }))
    }
    return said
}

/* In the element, each time that a buyer opens the question. */
export async function explain(element, formatter) {
    const { $, run, words, clock, state } = element
    if (!$("details").open) return
    const said = await prove(run.path, run.data.entry?.entry_id, words.proof, formatter(words, clock.now()))
    $("details ol").replaceChildren(...said.map(text => {
        const item = document.createElement("li")
        item.textContent = text
        return item
    }))
    if (state === "drawing") element.ask() /* the draw may have been made since the page asked */
}

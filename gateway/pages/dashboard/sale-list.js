/* Keeps a copy of all sales, at a cost per round that does not grow with their number.
 *
 * Sales are listed in the order of their creation, and none is ever removed. A round reads the last page, which gets the new
 * sales, and the other pages take turns. The sales on the screen are read in every round. */
import { ask } from "./api.js"

/* A closed sale changes only if it is paid late or reopened. */
const CLOSED_ROUNDS = 30
/* While there is no leader, a node still says what it knows. */
const LOCAL = "consistency=local"

const pages = [] /* {cursor, items, next_cursor, round: in which it was read} */
let round = 0

async function readPage(cursor) {
    return { ...await ask(`/v1/sales?${LOCAL}&limit=500` + (cursor && `&cursor=${encodeURIComponent(cursor)}`)), cursor, round }
}

function duePages() {
    const isClosed = page => page.items.every(sale => sale.phase === "closed")
    const stalest = pages.slice(0, -1).sort((a, b) => a.round - b.round)
    return [pages.at(-1), stalest.find(page => !isClosed(page)), stalest.find(page => isClosed(page) && round - page.round >= CLOSED_ROUNDS)]
}

async function readPages() {
    const due = duePages()
    let length = 0
    for (let cursor = ""; cursor !== undefined; length++) {
        if (pages[length]?.cursor !== cursor || due.includes(pages[length])) pages[length] = await readPage(cursor)
        cursor = pages[length].next_cursor
    }
    pages.length = length /* A restored cluster can have fewer sales. */
}

async function readSale(items, index) {
    items[index] = await ask(`/v1/sales/${encodeURIComponent(items[index].id)}?${LOCAL}`)
}

/* shown: the set of IDs on the screen. Only one call may run at a time. */
export async function readSales(shown) {
    round++
    await readPages()
    const skipped = pages.filter(page => page.round < round)
    await Promise.all(skipped.flatMap(({ items }) => items.flatMap((sale, index) => shown.has(sale.id) ? [readSale(items, index)] : [])))
    return pages.flatMap(page => page.items)
}

/* Shows a list of the API one page at a time, with buttons for the previous and the next page.
 *
 * The API's pages can be short or empty when matches are rare, so one page here can take several requests. */
import { ask, Refusal } from "./api.js"
import { make, number, put, sentence, show } from "./parts.js"

/* Returns a sentence for the user. */
export function describeFailure(failure) {
    if (!(failure instanceof Refusal)) return "The gateway does not respond."
    if (failure.code === "ARCHIVE_AWAY") return "This list is incomplete until PostgreSQL is back."
    return sentence(failure.message)
}

export class Pager {
    /* Why the page is incomplete, or null. */
    failure = null
    #options
    #content = make("div")
    #status = make("p", { className: "soft", role: "status" })
    #buttons = make("div", { className: "paging" })
    #path = null
    #cursors = [] /* of the pages up to the current one */
    #latestRead = 0
    #isReading = false

    /* options: {size, requestsMax, render, empty}. render(items) returns the page's nodes, or a promise of them. */
    constructor(parent, options) {
        this.#options = options
        parent.append(this.#content, this.#status, this.#buttons)
    }

    /* Shows the first page of another list. The path must have a query. Does nothing if that list is shown already. */
    async open(path) {
        if (path === this.#path) return
        this.#path = path
        await this.#turnTo([""])
    }

    close() {
        this.#latestRead++
        this.#isReading = false
        this.#path = null
        this.failure = null
        show(this.#content, [])
        show(this.#buttons, [])
        put(this.#status, "")
    }

    /* Reads the current page again. Returns false if an earlier read is still running. */
    async reload() {
        if (this.#isReading) return false
        if (this.#path !== null) await this.#read()
        return true
    }

    async #turnTo(cursors) {
        this.#cursors = cursors
        this.#content.ariaBusy = "true"
        put(this.#status, "Loading …")
        await this.#read()
    }

    /* If a request fails, the result has the items before it. */
    async #collect(isCurrent) {
        const { size, requestsMax } = this.#options
        const page = { items: [], next: this.#cursors.at(-1), failure: null }
        try {
            for (let i = 0; i < requestsMax && page.next !== undefined && page.items.length < size && isCurrent(); i++) {
                const cursor = page.next ? `&cursor=${encodeURIComponent(page.next)}` : ""
                const response = await ask(`${this.#path}&limit=${size - page.items.length}${cursor}`)
                page.items.push(...response.items)
                page.next = response.next_cursor
            }
        } catch (failure) {
            page.failure = failure
            page.next = undefined
        }
        return page
    }

    async #read() {
        const read = ++this.#latestRead
        const isCurrent = () => read === this.#latestRead
        this.#isReading = true
        const page = await this.#collect(isCurrent)
        let nodes = []
        try {
            if (page.items.length > 0 && isCurrent()) nodes = await this.#options.render(page.items)
        } catch (failure) {
            page.failure = failure
        }
        if (!isCurrent()) return
        this.#isReading = false
        this.failure = page.failure
        this.#content.ariaBusy = null
        show(this.#content, nodes)
        put(this.#status, this.#describe(page))
        this.#showButtons(page.next)
    }

    #describe({ items, next, failure }) {
        if (failure) return describeFailure(failure)
        if (next !== undefined && items.length < this.#options.size) return "The search is not finished. Choose Next to continue it."
        if (items.length > 0) return ""
        return this.#cursors.length > 1 ? "There are no more." : this.#options.empty
    }

    #showButtons(next) {
        const cursors = this.#cursors
        const path = this.#path
        if (cursors.length === 1 && next === undefined) {
            show(this.#buttons, [])
            return
        }
        /* A button with `disabled` would lose the focus. */
        const button = (textContent, isEnabled, target) => make("button", {
            type: "button",
            textContent,
            ariaDisabled: String(!isEnabled),
            onclick: async () => {
                if (!isEnabled || path !== this.#path) return
                await this.#turnTo(target)
                if (this.#content.getBoundingClientRect().top < 0) this.#content.scrollIntoView()
            },
        })
        show(this.#buttons, [
            button("Previous", cursors.length > 1, cursors.slice(0, -1)),
            make("span", { className: "soft", textContent: `Page ${number(cursors.length)}` }),
            button("Next", next !== undefined, [...cursors, next]),
        ])
    }
}

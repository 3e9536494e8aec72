// A staff member's browser, without Chromium: it reads the pages and submits their forms.
import assert from "node:assert/strict"
import { parse } from "csv-parse/sync"
import { tokenIn } from "./mail.js"
import type { Shop } from "./shop.js"

export const TEAM = { support: "help@shop.example", warehouse: "lager@shop.example", accounting: "books@shop.example" }
/** The part of the configuration that gives each of them one role. */
export const ROLES = Object.fromEntries(Object.entries(TEAM).map(([role, address]) => [role, { addresses: [address] }]))

type Fields = Record<string, string>

function unescape(markup: string): string {
    return markup.replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)))
}

/** What a browser would submit for each form, except for files and menus. */
export function formsIn(markup: string): Fields[] {
    return markup.split("<form").slice(1).map(form => {
        const inputs = [...form.matchAll(/<input [^>]*name="(\w+)"[^>]* value="([^"]*)"([^>]*)>/g)]
            .filter(([tag, , , rest]) => !/type="(radio|checkbox)"/.test(tag) || rest!.includes("checked"))
        const areas = form.matchAll(/<textarea name="(\w+)"[^>]*>\n?([^<]*)/g)
        return Object.fromEntries([...inputs, ...areas].map(([, name, value]) => [name!, unescape(value!)]))
    })
}

export class StaffPage {
    constructor(readonly status: number, readonly markup: string) {}

    get text(): string {
        return unescape(this.markup.replace(/^.*<main>|<script>.*?<\/script>|<[^>]*>/gs, " ")).replace(/\s+/g, " ")
    }

    /** The orders that it links to. */
    get orders(): string[] {
        return [...this.markup.matchAll(/href="[^"]*\/staff\/orders\/(\w+)"/g)].map(match => match[1]!)
    }

    get forms(): Fields[] {
        return formsIn(this.markup)
    }

    form(action: string): Fields {
        return this.forms.find(form => form.action === action) ?? assert.fail(`no form ${action} in: ${this.text}`)
    }
}

export class StaffMember {
    private constructor(private readonly shop: Shop, readonly headers: Fields) {}

    static async signIn(shop: Shop, email: string): Promise<StaffMember> {
        const earlier = shop.mail.to(email, "sign-in").length
        await shop.fetch("/sign-in", { email })
        const member = new StaffMember(shop, { "sec-fetch-dest": "document", "upgrade-insecure-requests": "1" })
        await member.follow(tokenIn(await shop.mail.waitFor(email, "sign-in", earlier)))
        return member
    }

    /** The same session, with only the headers that a script must send. */
    get script(): StaffMember {
        return new StaffMember(this.shop, { "sec-fetch-dest": "document", "cookie": this.headers.cookie! })
    }

    /** Uses the token of a mailed link in this browser. */
    async follow(token: string): Promise<void> {
        const response = await this.shop.fetch("/link", { token }, this.headers)
        this.headers.cookie = response.headers.getSetCookie()[0]?.split(";")[0] ?? assert.fail(await response.text())
    }

    /** Makes this browser's sign-in older. */
    async age(minutes: number): Promise<void> {
        const link = /([\w-]{36})\.[\w-]+$/.exec(this.headers.cookie ?? "")?.[1] ?? assert.fail("not signed in")
        await this.shop.query("UPDATE checkout.links SET signed_in_at = signed_in_at - $2 * interval '1 minute' WHERE id = $1",
            link, minutes)
    }

    async open(path: string, form?: Record<string, string | Blob>): Promise<StaffPage> {
        const body = new FormData()
        for (const [name, value] of Object.entries(form ?? {})) body.set(name, value)
        const response = await fetch(this.shop.url + path, { headers: this.headers, ...form && { method: "POST", body } })
        if (response.headers.has("refresh")) return this.open(response.url.slice(this.shop.url.length))
        return new StaffPage(response.status, await response.text())
    }

    order(id: string, form?: Fields): Promise<StaffPage> {
        return this.open(`/staff/orders/${id}`, form)
    }

    /** Opens the order's page, and submits one of its forms with these changes. */
    async act(order: string, action: string, changes: Fields = {}): Promise<StaffPage> {
        return this.order(order, { ...(await this.order(order)).form(action), ...changes })
    }

    async search(text: string): Promise<string[]> {
        const page = await this.open(`/staff/orders?q=${encodeURIComponent(text)}`)
        assert.equal(page.status, 200, text)
        return page.orders
    }

    async token(): Promise<string> {
        return (await this.open("/staff")).forms[0]!.token!
    }

    async upload(file: string | Buffer): Promise<StaffPage> {
        return this.open("/staff/tracking", { token: await this.token(), list: new Blob([Buffer.from(file)]) })
    }

    async download(path: string): Promise<Fields[]> {
        const { status, markup } = await this.open(path)
        assert.equal(status, 200, markup)
        return parse<Fields>(markup, { columns: true })
    }
}

/** Compares the rows of the accounting file of all sales with `holdfastctl audit`. */
export async function assertAddsUp(shop: Shop, rows: Fields[]): Promise<void> {
    const sums = new Map([...new Set(rows.map(row => row.currency))].map(currency => {
        const sum = (column: string) => rows.filter(row => row.currency === currency)
            .reduce((total, row) => total + Number(row[column]!.replace(".", "")), 0)
        assert.equal(sum("net"), sum("taken") - sum("returned") - sum("to_return"))
        return [currency, { taken: sum("taken"), returned: sum("returned"), toReturn: sum("to_return") }]
    }))
    assert.deepEqual(sums, await shop.cluster.audit())
}

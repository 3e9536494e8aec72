// The members' list of a drop, and the sign-in and the uploads of staff, which it relies on.
import assert from "node:assert/strict"
import { readFile } from "node:fs/promises"
import { after, describe, test } from "node:test"
import { setTimeout as sleep } from "node:timers/promises"
import { gzipSync } from "node:zlib"
import { zipSync } from "fflate"
import pg from "pg"
import { copyMembers, countMembers } from "../src/members/lists.js"
import { readMemberList } from "../src/members/read.js"
import { type Buyer, locationOf, type SaleOptions, Shop, STAFF, tokenIn, until } from "./support/index.js"
import { ROLES, StaffMember, type StaffPage, TEAM } from "./support/staff.js"
import { workbook } from "./support/workbook.js"

const OWNER = "owner@shop.example", PARTNER = "partner@shop.example"
const shop = await Shop.start({ config: { ...ROLES, owner: { addresses: [OWNER, PARTNER] } } })
after(() => shop.stop())
const owner = await StaffMember.signIn(shop, OWNER), warehouse = await StaffMember.signIn(shop, TEAM.warehouse)
const publicSale = await shop.createSale()

const pageOf = (sale: string) => `/staff/drops/${sale}/members`
const formOf = async (sale: string, staff = owner) => (await staff.open(pageOf(sale))).forms.find(form => "version" in form)!

async function change(sale: string, mode: string, addresses: string, more: Record<string, string | Blob> = {}): Promise<StaffPage> {
    return owner.open(pageOf(sale), { ...await formOf(sale), mode, addresses, ...more })
}

async function membersSale(addresses: string, options: SaleOptions = {}): Promise<string> {
    const sale = await shop.createSale({ eligibility_required: true, eligibility_granted_by: "shop", ...options })
    if (addresses) assert.match((await change(sale, "add", addresses)).text, /The list was saved/)
    return sale
}

async function eligible(sale: string): Promise<string[]> {
    await shop.idle()
    const users = []
    for await (const { user_id, granted } of shop.admin.list("listEligibilities", { path: { sale } })) {
        if (granted) users.push(user_id)
    }
    return users.sort()
}

const resume = ({ cookie }: Buyer, sale: string, more = {}) => shop.fetch("/continue", { sale, ...more }, { cookie })

async function read(file: string | Uint8Array): Promise<string[]> {
    const { addresses, problems } = await readMemberList(Buffer.from(file))
    return [...addresses, ...problems.map(({ row, message }) => `${row}: ${message}`)]
}

test("the usual exports give their subscribers, and nobody from another column", async () => {
    for (const file of [
        "ada@m.example\nbob@m.example", "Ada <ada@m.example>; Bob <bob@m.example>", "ada@m.example mailto:BOB@m.example\u200b",
        "Email\nada@m.example, bob@m.example", "Email\n\"Ada <ada@m.example>, Bob <bob@m.example>\"",
        "\ufeffEmail Address,Referrer,UNSUB_TIME\nada@m.example,eve@m.example,\nbob@m.example,,\neve@m.example,,2026-01-01",
        "Email,Email Marketing Consent\nada@m.example,SUBSCRIBED\neve@m.example,NEVER_SUBSCRIBED\nbob@m.example,SUBSCRIBED",
        "Email,Accepts Email Marketing,Accepts SMS Marketing\nada@m.example,yes,no\nbob@m.example,yes,no\neve@m.example,no,yes",
        Buffer.from("Emails;\r\n\r\nName;E-Mail-Adresse\r\nMüller, Ada;ada@m.example\r\n;\r\nBob;bob@m.example", "latin1"),
        Buffer.from("\ufeffName\tMail\nAda\tada@m.example\nName\tMail\n\tbob@m.example", "utf16le"),
        "Email,Email subscriber status\nada@m.example,\nbob@m.example,\neve@m.example,Cancelled\nmal@m.example,unconfirmed",
        "Your email address,Referrer,subscribed_to_emails\nada@m.example,eve@m.example,true\nbob@m.example,,\neve@m.example,,false",
        "Subscriber,Referrer\nada@m.example,eve@m.example\nbob@m.example,", "Subscriber,Email\nAda,ada@m.example\nBob,bob@m.example",
        workbook([["Club"], ["No.", "Email"], [1, "ada@m.example"], [2, "bob@m.example"]]),
    ]) assert.deepEqual(await read(file), ["ada@m.example", "bob@m.example"], String(file))
})

test("bad rows are named", async () => {
    assert.deepEqual(await read("Subscriber,Contact\nAda,ada@m.example"), ["ada@m.example", "1: The row has no mail address."])
    assert.deepEqual(await read("Name,Email\n\nA,a b@m.example\nB,b.example\nc@m.example,\n\"D,d@m.example\n\"E\",e@m.example"), [
        "3: \"a b@m.example\" is not a mail address.", "4: The row has no mail address.",
        "5: The column of mail addresses has none in this row.",
        "6: The row seems to include the next ones. Check its quotation marks."])
    await assert.rejects(read("Email\na@m.example\n\"b@m.example"), /Row 3 has a quotation mark/)
    await assert.rejects(read(zipSync({ "subscribed.csv": Buffer.from("a@m.example") })), /Unpack it/)
})

async function postTrackingList(file: string | Buffer): Promise<Response> {
    const body = new FormData()
    body.set("token", await warehouse.token())
    body.set("list", new Blob([Buffer.from(file)]))
    return fetch(`${shop.url}/staff/tracking`, { method: "POST", body, headers: warehouse.headers, redirect: "manual" })
}

test("a tracking list that is refused promptly gets its status in the response, and in its report", async () => {
    const response = await until("a reader that takes less than ten seconds", async () => {
        const posted = await postTrackingList("a,b\n1,2")
        return posted.status !== 303 && posted
    })
    for (const page of [response, await shop.fetch(response.headers.get("location")!, undefined, warehouse.headers)]) {
        assert.equal(page.status, 400)
        assert.match(await page.text(), /No order was changed. The file needs a row with the headings/)
    }
})

/** Waits until the service's child runs its own program, because stopping it earlier would block the service too. */
async function findReader(response: Promise<Response>): Promise<number | undefined> {
    const { pid } = shop.service
    while (!await Promise.race([response, sleep(5)])) {
        const child = parseInt(await readFile(`/proc/${pid}/task/${pid}/children`, "utf8"))
        if ((await readFile(`/proc/${child}/cmdline`, "utf8").catch(() => "")).includes("list-process")) return child
    }
    return undefined
}

test("a tracking list that is slow to read shows its progress, and then its report with the ignored columns", async () => {
    const report = await until("a reader to be stopped", async () => {
        const response = postTrackingList(gzipSync("order,tracking,<Bote>,kg\n1ZZZZZZZZZZ00,AB05,DHL,2"))
        const reader = await findReader(response)
        if (!reader) return false
        const signal = (name: string) => Promise.resolve().then(() => process.kill(reader, name)).catch(() => false)
        await signal("SIGSTOP")
        try {
            const location = await locationOf(await response)
            const page = await shop.fetch(location, undefined, warehouse.headers)
            return (await page.text()).includes("The list is being read") && location
        } finally {
            await signal("SIGCONT")
        }
    })
    assert.match((await warehouse.open(report.slice(shop.url.length))).text, /Ignored columns: <Bote>, kg\..*no such order/)
    assert.match((await warehouse.upload(gzipSync("x".repeat(5 << 20)))).text, /No order was changed.*larger than 4 MB/)
})

// The service processes four lists at a time.
describe("members and staff", { concurrency: 4 }, () => {
    test("members get in under any spelling once they arrive, and only an address's owner learns that it is missing", async () => {
        const sale = await membersSale("A.da+news@gmail.com\nbob@m.example\nabsent@m.example")
        const bob = await shop.signIn(publicSale, "bob+x@m.example")
        assert.deepEqual(await eligible(sale), [])
        await shop.order(await shop.signIn(sale, "ada@googlemail.com"))
        await locationOf(await resume(bob, sale))
        await shop.order({ ...bob, sale })
        const ask = async (email: string) => (await (await shop.fetch("/sign-in", { sale, email })).text())
            .replace(email, "").replace(/<p class="strong">.*/, "")
        assert.equal(await ask("eve@m.example"), await ask("absent@m.example"))
        const told = await shop.fetch("/link", { token: tokenIn(await shop.mail.waitFor("eve@m.example", "sign-in")) })
        assert.match(await told.text(), /eve@m.example is not on the members’ list/)
        const eve = await shop.signIn(publicSale, "eve@m.example")
        await shop.order(eve)
        await locationOf(await resume(eve, sale, { anyway: "1" }))
        await assert.rejects(shop.order({ ...eve, sale }), { code: "NOT_ELIGIBLE" })
        assert.match((await owner.open(`${pageOf(sale)}?email=ada@gmail.com`)).text, /3 members.*ada@gmail.com is on the list/)
        await shop.idle()
        assert.ok(shop.mail.to(STAFF, "change").some(mail => /3\sadded/.test(mail.text)))
        assert.equal((await warehouse.open(pageOf(sale))).status, 403)
        assert.equal((await warehouse.open(pageOf(sale), { token: await warehouse.token(), mode: "clear" })).status, 403)
    })

    test("eligibility follows a pause and each change of the list, and leaves other invitations alone", async () => {
        const sale = await membersSale("paused@m.example"), path = { sale }
        const late = await shop.signIn(publicSale), guest = await shop.signIn(publicSale), away = await shop.signIn(publicSale)
        const expect = async (...buyers: Buyer[]) =>
            assert.deepEqual(await eligible(sale), buyers.map(buyer => buyer.userId).sort())
        await shop.admin.call("grantEligibility", { path, body: { user_id: guest.userId } })
        await locationOf(await resume(guest, sale))
        await shop.admin.call("pauseSale", { path })
        const paused = await shop.signIn(sale, "paused@m.example")
        await expect(guest)
        await shop.admin.call("resumeSale", { path })
        await expect(guest, paused)
        assert.match((await change(sale, "replace", `${late.email}\n${away.email}`)).text, /Added 2 Removed 1/)
        await locationOf(await resume(late, sale))
        await expect(guest, late)
        await change(sale, "add", paused.email)
        await locationOf(await resume(away, sale))
        await expect(guest, late, paused, away)
        await shop.service.run("erase", late.email, "--yes")
        await expect(guest, paused, away)
        await change(sale, "clear", "")
        await expect(guest)
    })

    test("a list grants nothing in a draft or a sale for everybody, and a sale without one is unchanged", async () => {
        const member = await shop.signIn(publicSale), other = await shop.signIn(publicSale)
        const draft = await membersSale(member.email, { draft: true })
        for (const sale of [draft, await membersSale(""), await membersSale(member.email, { eligibility_required: false }),
            await membersSale(member.email, { open_to_all_at: new Date(Date.now() - 1000).toISOString() })]) {
            for (const buyer of [member, other]) await locationOf(await resume(buyer, sale))
            assert.deepEqual(await eligible(sale), [])
        }
        await shop.admin.call("patchSale", { path: { sale: draft }, headers: { "If-Match": "*" }, body: { draft: false } })
        await locationOf(await resume(member, draft))
        assert.deepEqual(await eligible(draft), [member.userId])
    })

    test("members who had entered before the draw was restricted to them stay in it", async () => {
        const draws_at = new Date(Date.now() + 1800_000).toISOString()
        const sale = await shop.createSale({ allocation: "draw", draws_at, draw_source: "dice" }), path = { sale }
        const member = await shop.signIn(sale)
        for (const { holdfast } of [member, await shop.signIn(sale)]) {
            await holdfast.call("enterLine", { path, body: { sku: `${sale}-42`, quantity: 1 } })
        }
        await shop.admin.call("patchSale", { path, body: { eligibility_required: true, eligibility_granted_by: "shop" } })
        await change(sale, "add", member.email)
        assert.deepEqual(await eligible(sale), [member.userId])
    })

    test("a repeated, stale or mistaken form does no harm", async () => {
        const sale = await membersSale("")
        const form = { ...await formOf(sale), mode: "add", addresses: "a@f.example\nb@f.example\n<b@" }
        assert.match((await owner.open(pageOf(sale), form)).text, /2 members.*Row 3 : "<b@" is not/)
        await change(sale, "remove", "a@f.example")
        assert.match((await owner.open(pageOf(sale), form)).text, /has 1 member/)
        assert.match((await owner.open(pageOf(sale), { ...form, mode: "replace" })).text, /has 1 member.*has edited.*b@f.example/)
        const list = new Blob(["Email,Status\nc@f.example,unsubscribed"])
        assert.match((await change(sale, "replace", "", { list })).text, /has 1 member.*Nobody in the file is subscribed/)
        assert.match((await change(sale, "add", "", { list, unsubscribed: "on" })).text, /has 2 members.*used: Email, Status/)
    })

    test("an unknown status is reported, and neither adds nor removes a member until the owner decides", async () => {
        const sale = await membersSale("old@u.example")
        const list = new Blob(["Email,Status\na@u.example,active\nold@u.example,<Gold>\nb@u.example,<Gold>\nc@u.example,"])
        assert.match((await change(sale, "replace", "", { list })).text, /has 1 member.*not changed.*unknown: "<Gold>"/)
        assert.match((await change(sale, "add", "", { list })).text,
            /has 3 members.*unknown status 2 Included with an empty status 1 .*"<Gold>" under "Status" \(row 3 and 1 more\)/)
        assert.match((await change(sale, "replace", "", { list, unsubscribed: "on" })).text, /has 4 members/)
        assert.match((await change(sale, "remove", "", { list })).text, /has 0 members/)
    })

    test("a status column that marks nobody as subscribed leaves out only those who have left", async () => {
        const sale = await membersSale("")
        assert.match((await change(sale, "add", "Email,Status\na@x.example,Gold")).text,
            /has 1 member.*were included.*"Gold" under "Status" \(row 2\)/)
        const tiers = "Email;Member status;Opt-in\nb@x.example;Gold;yes\nc@x.example;Silver;yes\n"
            + "d@x.example;cancelled;yes\ne@x.example;Gold;no"
        assert.match((await change(sale, "replace", tiers)).text, /has 2 members.*not subscribed 2 .*were included/)
        for (const unclear of ["Unsubscribed\nf@x.example,x", "Consent\nf@x.example,nie", "Status,Opt-in\nf@x.example,Gold,nie"]) {
            assert.match((await change(sale, "add", `Email,${unclear}`)).text, /has 2 members.*not changed.*are unknown/, unclear)
        }
    })

    test("a copy is independent, and a member who has never signed in is shown and erased", async t => {
        const first = await membersSale("quill@c.example\nother@c.example"), second = await membersSale("")
        const db = new pg.Pool({ connectionString: shop.postgresUrl })
        t.after(() => db.end())
        await copyMembers(db, first, second)
        await change(second, "remove", "other@c.example")
        await copyMembers(db, first, second)
        assert.deepEqual([await countMembers(db, first), await countMembers(db, second)], [2, 1])
        assert.match((await shop.service.run("show", "quill+x@c.example")).stdout, RegExp(`"${first}".*"${second}"`, "s"))
        assert.equal((await shop.service.run("erase", "quill@c.example", "--yes")).status, 0)
        await change(first, "clear", "")
        assert.doesNotMatch(JSON.stringify(await shop.query("SELECT schema_to_xml('checkout', false, false, '')")), /@c\.example/)
    })

    test("a fresh sign-in takes one mail despite strangers, the form survives it, and signing out ends every copy", async () => {
        const sale = await membersSale(""), partner = await StaffMember.signIn(shop, PARTNER), first = { ...partner.headers }
        const form = { ...await formOf(sale, partner), mode: "clear" }
        await until("the hourly limit", async () => (await shop.fetch("/sign-in", { email: PARTNER })).status === 429)
        await shop.idle()
        for (const mails of [6, 7]) {
            await partner.age(16)
            const pages = await Promise.all([1, 2, 3].map(() => partner.open(pageOf(sale), form)))
            for (const { status, text } of pages) assert.match(`${status} ${text}`, /^403 .*Open the link in this browser/)
            await shop.idle()
            assert.equal(shop.mail.to(PARTNER).length, mails)
            await partner.follow(tokenIn(shop.mail.to(PARTNER).at(-1)!))
            assert.equal((await partner.open(pageOf(sale), form)).status, 200)
        }
        await partner.open("/staff/sign-out", form)
        for (const copy of [first, partner.headers]) await locationOf(await shop.fetch(pageOf(sale), undefined, copy))
    })

    test("the link in \"Your turn\" neither starts nor ends a sign-in as staff", async () => {
        for (const [earlier, status] of [[0, 303], [1, 200]] as const) {
            const sale = await shop.createSale({ allocation: "line" }), buyer = await shop.signIn(sale, TEAM.support)
            await buyer.holdfast.call("enterLine", { path: { sale }, body: { sku: `${sale}-42`, quantity: 1 } })
            const token = tokenIn(await shop.mail.waitFor(buyer.email, "turn", earlier))
            const used = await shop.fetch("/link", { token }, earlier ? { cookie: buyer.cookie } : {})
            const cookie = used.headers.getSetCookie()[0]!.split(";")[0]!
            assert.equal((await shop.fetch("/staff/orders", undefined, { cookie })).status, status)
        }
    })
})

test("a form that is repeated after a restart does not bring a removed member back", async () => {
    const sale = await membersSale(""), form = { ...await formOf(sale), mode: "add", addresses: "a@r.example b@r.example" }
    await owner.open(pageOf(sale), form)
    await change(sale, "remove", "a@r.example")
    await shop.service.kill()
    await shop.service.start()
    assert.match((await owner.open(pageOf(sale), form)).text, /has 1 member/)
})

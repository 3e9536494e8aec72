// Signing in by a mailed link: the link, the cookie, the limits, the captcha and the members' list.
import assert from "node:assert/strict"
import { createHmac } from "node:crypto"
import { mkdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs"
import { createServer, get, type IncomingMessage } from "node:http"
import path from "node:path"
import { text } from "node:stream/consumers"
import { after, describe, test } from "node:test"
import { decodeJwt } from "jose"
import { readConfig } from "../src/config.js"
import firstSchema from "../src/schema/1-first.js"
import { listen, locationOf, Shop, tokenIn, until } from "./support/index.js"
import { StaffPage } from "./support/staff.js"

const shop = await Shop.start({ prefix: "/shop", config: { pictures_dir: "." } })
after(() => shop.stop())
const sale = await shop.createSale()

async function ask(email: string, at = shop, form: Record<string, string> = {}, headers = {}): Promise<number> {
    const response = await at.fetch("/sign-in", { sale, email, ...form }, headers)
    await response.text()
    return response.status
}

async function linkFor(email: string, at = shop): Promise<string> {
    const earlier = at.mail.to(email).length
    assert.equal(await ask(email, at), 200)
    return tokenIn(await at.mail.waitFor(email, "sign-in", earlier))
}

const userIn = (location: string) => decodeJwt(location.split("#token=")[1] ?? "").sub
const count = (statuses: number[], status: number) => statuses.filter(found => found === status).length
const times = <T>(length: number, make: (index: number) => Promise<T>) =>
    Promise.all(Array.from({ length }, (_, at) => make(at)))

describe("sign-in", { concurrency: 3 }, () => {
    test("opening a link does not use it up, and of many presses of its button one signs in", async () => {
        const token = await linkFor("once@mail.example")
        for (const method of ["HEAD", "GET", "GET"]) {
            const response = await fetch(`${shop.url}/link?token=${token}`, { method, redirect: "manual" })
            assert.deepEqual([response.status, response.headers.getSetCookie()], [200, []])
        }
        const presses = await times(8, () => shop.fetch("/link", { token }))
        assert.deepEqual(presses.map(press => press.status).sort(), [303, 410, 410, 410, 410, 410, 410, 410])
        const location = await locationOf(presses.find(press => press.status === 303)!)
        assert.ok(location.startsWith(`${shop.cluster.url}/s/${sale}#token=`), location)
        assert.match(userIn(location) ?? "", /^buyer-[0-9a-f]{24}$/)
        assert.equal((await shop.fetch(`/link?token=${token}`)).status, 410)
    })

    test("after a mistyped address, a link leads back to the form in the same language", async () => {
        const sent = await (await shop.fetch("/sign-in", { sale, email: "typo@mail.exmaple", lang: "de" })).text()
        const link = /<main>.*href="([^"]*)".*<\/main>/s.exec(sent)?.[1] ?? assert.fail(sent)
        assert.match(await (await shop.fetch(link.replace("&#38;", "&"))).text(), /lang="de".*type="email"/s)
    })

    test("a second press on the same page signs in too, and one on another page does not", async () => {
        const token = await linkFor("twice@mail.example")
        const [own, other] = await times(2, async () =>
            new StaffPage(200, await (await shop.fetch(`/link?token=${token}`)).text()).forms[0])
        const presses = [...await times(2, () => shop.fetch("/link", own)), await shop.fetch("/link", own)]
        assert.deepEqual(presses.map(press => [press.status, press.headers.has("set-cookie")]), Array(3).fill([303, true]))
        assert.equal((await shop.fetch("/link", other)).status, 410)
    })

    test("a link works for an hour", async () => {
        // A link also lasts for the expected wait for its mail, which is 0 for a service's first mail.
        const other = await shop.sibling(), email = "late@mail.example"
        const age = (minutes: number) =>
            other.query("UPDATE checkout.links SET expires_at = expires_at - $1 * interval '1 minute'", minutes)
        await other.fetch("/sign-in", { sale, email })
        const token = tokenIn(await other.mail.waitFor(email, "sign-in"))
        await age(55)
        assert.equal((await other.fetch(`/link?token=${token}`)).status, 200)
        await age(5)
        const response = await other.fetch("/link", { token })
        assert.deepEqual([response.status, response.headers.getSetCookie()], [410, []])
        assert.match(await response.text(), /has expired[^]*name="email"/)
    })

    test("a damaged link signs nobody in", async () => {
        const token = await linkFor("damaged@mail.example"), [id = ""] = token.split(".")
        for (const damaged of ["", id, token.slice(0, -1), `${id}.${"A".repeat(32)}`, `${token}\0`]) {
            const response = await shop.fetch("/link", { token: damaged })
            assert.equal(response.status, 410)
            assert.match(await response.text(), /Open the full link/)
        }
        assert.equal((await shop.fetch("/link", { token })).status, 303)
    })

    test("the cookie signs the same buyer in to another sale without a mail", async () => {
        const used = await shop.fetch("/link", { token: await linkFor("back@mail.example") })
        const [setCookie = ""] = used.headers.getSetCookie(), [cookie = ""] = setCookie.split(";")
        assert.match(setCookie, /Max-Age=2592000; Path=\/shop;.*HttpOnly; SameSite=Lax/)
        const other = await shop.createSale()
        assert.match(await (await shop.fetch(`/sign-in?sale=${other}`, undefined, { cookie })).text(), /Continue as back@/)
        const location = await locationOf(await shop.fetch("/continue", { sale: other }, { cookie }))
        assert.ok(location.startsWith(`${shop.cluster.url}/s/${other}#token=`), location)
        assert.equal(userIn(location), userIn(await locationOf(used)))
        for (const wrong of ["", cookie.slice(0, -1), cookie.replace(/%3A\d/, "%3A9"), "holdfast_checkout=%"]) {
            const response = await shop.fetch("/continue", { sale }, { cookie: wrong })
            assert.equal(response.status, 200)
            assert.doesNotMatch(await response.text(), /Continue as/)
        }
    })

    test("signing out removes the cookie and the sale page's token, unless another site asks for it", async () => {
        const { cookie, token } = await shop.signIn(sale), target = `/sign-in?sale=${sale}&sign_out=1`
        assert.equal(decodeJwt(token).sign_out, true)
        const foreign = await shop.fetch(target, undefined, { cookie, "Sec-Fetch-Site": "cross-site" })
        assert.deepEqual(foreign.headers.getSetCookie(), [])
        assert.match(await foreign.text(), /sign_out=1">Sign out/)
        const response = await shop.fetch(target, undefined, { cookie })
        assert.equal(await locationOf(response), `${shop.cluster.url}/s/${sale}#token=`)
        assert.deepEqual(response.headers.getSetCookie().map(line => /^holdfast_checkout=; Path=(.*?);.*1970/.exec(line)?.[1]),
            ["/shop", "/"])
    })

    test("all spellings of a mailbox are one buyer, who is shown and erased under any of them", async () => {
        const idsOf = async (...emails: string[]) =>
            new Set((await Promise.all(emails.map(email => shop.signIn(sale, email)))).map(buyer => buyer.userId))
        assert.equal((await idsOf("r.ex@gmail.com", "rex+1@googlemail.com", "rex@gmail.com")).size, 1)
        assert.equal((await idsOf("m.ax@mail.example", "max@mail.example", "+1@mail.example", "+2@mail.example")).size, 4)
        const [id, ...others] = await idsOf("tex+1@mail.example", "tex+2+3@mail.example", "tex@mail.example")
        assert.deepEqual(others, [])

        await shop.query("INSERT INTO checkout.parcels (order_id, user_id, tracking, carrier) VALUES ('A', $1, 'tex-1', '')", id)
        await shop.query("INSERT INTO checkout.addresses (order_id, user_id, address) VALUES ('A', $1, $2)", id, { name: "tex-2" })
        await shop.query("INSERT INTO checkout.actions (id, staff, description) VALUES ('A', 'tex@mail.example', 'Packed')")
        const { stdout } = await shop.service.run("show", "tex+9@mail.example")
        for (const part of [id!, "tex+2+3@", "tex-1", "tex-2", "Packed"]) assert.ok(stdout.includes(part), `${part}: ${stdout}`)
        assert.equal((await shop.service.run("erase", "tex+9@mail.example", "--yes")).stdout, `${id}\n`)
        const [{ dump } = {}] = await shop.query("SELECT schema_to_xml('checkout', false, false, '') AS dump")
        assert.match(String(dump), /max@/)
        assert.doesNotMatch(String(dump), /tex[-+@]/)
    })

    test("an upgrade keeps buyers' IDs and cookies, and a cookie counts only for the address that it verified", async () => {
        const old = await shop.sibling({ serve: false, config: { support: { addresses: ["boss@mail.example"] } } })
        await old.query(`CREATE SCHEMA checkout; ${firstSchema} UPDATE checkout.installation SET version = 1;
            INSERT INTO checkout.buyers VALUES ('second', 'boss+2@mail.example', 'en', now()),
                ('first', 'boss+1@mail.example', 'en', now() - interval '1 day')`)
        await old.service.start()
        const content = `first:${Date.now()}`, secret = readConfig(old.configFile).holdfast.user_secret_file.newest
        const signature = createHmac("sha256", secret).update(`holdfast-checkout cookie ${content}`).digest("base64url")
        const cookies = new Map([[`holdfast_checkout=${content}.${signature.slice(0, 32)}`, "boss+1"]])
        for (const [name, id] of Object.entries({ "boss+3": "first", "boss+2": "second", "boss+1": "first", "boss": "first" })) {
            const { userId, cookie } = await old.signIn(sale, `${name}@mail.example`)
            assert.equal(userId, id)
            cookies.set(cookie, name)
        }
        for (const [cookie, name] of cookies) {
            const page = await (await old.fetch(`/sign-in?sale=${sale}`, undefined, { cookie })).text()
            assert.ok(page.includes(`Continue as ${name}@`), page)
        }
    })

    test("only the raster pictures of the folder are served", async () => {
        mkdirSync(path.join(shop.dir, "folder.png"))
        for (const name of ["Größe 1.JPG", "logo.svg", ".hidden.png", "../outside.png"]) writeFileSync(path.join(shop.dir, name), "x")
        const fetchPicture = (name: string) => shop.fetch(`/pictures/${encodeURIComponent(name)}`)
        const { status, headers } = await fetchPicture("Größe 1.JPG")
        assert.deepEqual([status, ...["content-type", "x-content-type-options", "cache-control"].map(name => headers.get(name))],
            [200, "image/jpeg", "nosniff", "public, max-age=600"])
        for (const name of ["logo.svg", ".hidden.png", "../outside.png", "..%2Foutside.png", "checkout.toml", "folder.png",
            "none.png", "a\0.png", `${"x".repeat(300)}.png`]) assert.equal((await fetchPicture(name)).status, 404, name)
    })

    test("a wrong folder, time zone or path is named", () => {
        const file = path.join(shop.dir, "wrong.toml")
        shop.configure({ url: "https://shop.example/:a", time_zone: "Berlin", pictures_dir: "wrong.toml" }, file)
        assert.throws(() => readConfig(file), /url: .*plain path.*\n.*time_zone: .*Europe.Berlin\n.*pictures_dir: .*folder/)
    })

    test("a form on another site has no effect", async () => {
        const { cookie } = await shop.signIn(sale), token = await linkFor("origin@mail.example")
        for (const origin of ["https://other.example", "null", `${new URL(shop.url).origin}0`]) {
            for (const route of ["/sign-in", "/link", "/continue"]) {
                const response = await shop.fetch(route, { sale, token, email: "origin@mail.example" }, { origin, cookie })
                assert.equal(response.status, 403)
            }
        }
        assert.equal((await shop.fetch("/link", { token }, { origin: new URL(shop.url).origin })).status, 303)
    })

    test("an address gets five links an hour, and so do all its +tags together", async () => {
        const statuses = await times(14, index =>
            ask(`${index % 3 ? "flood" : "FLOOD"}${index % 2 ? `+${index}` : ""}@mail.example`))
        assert.deepEqual([count(statuses, 200), count(statuses, 429)], [10, 4])
        await shop.idle()
        for (const start of ["flood@", "flood+"]) {
            assert.equal(shop.mail.inbox.filter(mail => mail.to[0]?.startsWith(start)).length, 5)
        }
        await shop.query("UPDATE checkout.links SET created_at = created_at - interval '1 hour' WHERE email LIKE 'flood%'")
        assert.equal(await ask("flood@mail.example"), 200)
    })

    test("a client is limited, and only a trusted proxy can name another", async () => {
        const config = { sign_in: { mails_per_client: 3 }, trusted_proxies: ["192.0.2.0/24"] }
        const limited = await shop.sibling({ config })
        let serial = 0
        const from = (client: string) => ask(`client${++serial}@mail.example`, limited, {}, { "X-Forwarded-For": client })
        const statuses = await times(12, index => from(`198.51.100.${index}`))
        assert.deepEqual([count(statuses, 200), count(statuses, 429)], [3, 9])
        assert.match(await (await limited.fetch("/sign-in", { sale, email: "new@mail.example" })).text(), /from your network/)

        limited.configure({ ...config, trusted_proxies: ["127.0.0.0/8", "192.0.2.1"] })
        await limited.service.stop()
        await limited.service.start()
        for (const spellings of [
            ["198.51.100.1", "::ffff:198.51.100.1", "203.0.113.9, 198.51.100.1", "198.51.100.1, 192.0.2.1",
                "198.51.100.1:4711"],
            ["2001:db8:0:1::1", "2001:db8:0:1::2", "2001:DB8:0:1:ffff::", "[2001:db8:0:1::3]:4711"],
            ["2001:db8:0:2::1", "2001:db8:0:2::2", "2001:db8:0:2::3"],
        ]) assert.equal(count(await Promise.all(spellings.map(from)), 200), 3, spellings[0])
    })

    test("odd addresses get their mail, and other texts get an explanation", async () => {
        for (const email of ["o'brien&co@mail.example", "=a/b{c}@mail.example", "-x@mail.example"]) {
            assert.deepEqual((await shop.mail.waitFor((await shop.signIn(sale, email)).email, "sign-in")).to, [email])
        }
        const first = await shop.signIn(sale, "case@mail.example")
        assert.equal(await ask(" CASE@Mail.Example "), 200)
        const token = tokenIn(await shop.mail.waitFor(first.email, "sign-in", 1))
        assert.equal(userIn(await locationOf(await shop.fetch("/link", { token }))), first.userId)
        for (const email of ["", "ada", "a@b.example, c@b.example", "a@b.example\r\nBcc: c@b.example", "a\0@b.example"]) {
            const response = await shop.fetch("/sign-in", { sale, email })
            assert.equal(response.status, 400)
            assert.match(await response.text(), /not a valid email address/)
        }
    })

    test("titles and form fields stay text", async () => {
        const markup = "\"'><script>alert(1)</script>&amp;", id = await shop.createSale({ title: markup })
        await shop.admin.call("patchSalePage", { path: { sale: id }, body: { shop: markup } })
        const escaped = "&#34;&#39;&#62;&#60;script&#62;alert(1)&#60;/script&#62;&#38;amp;"
        const response = await shop.fetch("/sign-in", { sale: id, email: markup, lang: markup }), page = await response.text()
        assert.ok(page.includes(`<header>${escaped} · ${escaped}</header>`) && page.includes(`value="${escaped}"`), page)
        assert.doesNotMatch(page, /<script/)
        assert.match(response.headers.get("content-security-policy") ?? "", /default-src 'none'/)
    })

    test("an unknown sale is not found, and a malformed request is the sender's mistake", async () => {
        for (const id of ["none", "", "..", ".", "../skus", "a/b", "a?b", "%", "a\\b", "\0", " ", "ü", "x".repeat(65)]) {
            assert.equal((await shop.fetch(`/sign-in?sale=${encodeURIComponent(id)}`)).status, 404, id)
            assert.equal(await ask("lost@mail.example", shop, { sale: id }), 404, id)
        }
        assert.equal((await shop.fetch(`/sign-in?sale=${sale}&sale=${sale}`)).status, 404)
        assert.equal(await ask("x".repeat(40_000)), 413)
        assert.equal(await ask("json@mail.example", shop, {}, { "Content-Type": "application/json" }), 404)
        assert.equal((await shop.fetch("/warehouse")).status, 404)
    })

    test("pages are in the browser's language", async () => {
        for (const [query, accepted, language] of [["", "de-CH,en;q=0.5", "de"], ["", "nl,en;q=0.1,fr;q=0.8", "fr"],
            ["&lang=es", "de", "es"], ["&lang=constructor", "zh-Hans-CN", "zh"], ["", "nl", "en"]] as const) {
            const response = await shop.fetch(`/sign-in?sale=${sale}${query}`, undefined, { "Accept-Language": accepted })
            assert.ok((await response.text()).includes(`<html lang="${language}">`), accepted)
        }
    })

    for (const [provider, name] of [["turnstile", "cf-turnstile"], ["hcaptcha", "h-captcha"]]) {
        test(`with ${provider}, only a solved captcha gets a mail`, async context => {
            const asked: Record<string, string>[] = []
            const verifier = createServer((request, response) => void text(request).then(body => {
                const form = Object.fromEntries(new URLSearchParams(body))
                asked.push(form)
                if (form.response === "away") return request.socket.destroy()
                if (form.response === "broken") return response.writeHead(502).end("<h1>Bad gateway</h1>")
                if (form.response === "overloaded") return response.writeHead(503).end("{}")
                const success = form.response === "solved"
                response.end(JSON.stringify({ success, "error-codes": success ? [] : [form.response] }))
            }))
            context.after(() => void verifier.close())
            const verify_url = `http://127.0.0.1:${await listen(verifier)}`
            const captcha = { provider, site_key: "site", secret_file: "captcha", verify_url }
            const guarded = await shop.sibling({ prefix: "/shop", config: { sign_in: { captcha } }, files: { captcha: "hush\n" } })
            const form = `${guarded.url}/sign-in?sale=${sale}`, headers = { host: new URL(shop.cluster.url).host }
            const inSaleOrigin = await new Promise<IncomingMessage>(resolve => get(form, { headers }, resolve))
            assert.equal(inSaleOrigin.resume().headers.location, form)
            for (const url of [`${shop.cluster.url}/shop/`, shop.cluster.url]) {
                guarded.configure({ url, sign_in: { captcha } })
                assert.throws(() => readConfig(guarded.configFile), /sign_in.captcha: .*same origin.*second host name/)
            }
            const page = await (await guarded.fetch(`/sign-in?sale=${sale}`)).text()
            assert.match(page, RegExp(`class="${name}" data-sitekey="site"`))
            for (const [answer, status] of Object.entries({
                "": 403, "invalid-input-response": 403, "away": 503, "broken": 503, "overloaded": 503,
                "invalid-input-secret": 503, "solved": 200,
            })) assert.equal(await ask(`to-${answer}@mail.example`, guarded, { [`${name}-response`]: answer }), status, answer)
            assert.deepEqual(asked.at(-1), { secret: "hush", response: "solved", remoteip: "127.0.0.1" })
            await guarded.idle()
            assert.deepEqual(guarded.mail.inbox.flatMap(mail => mail.to), ["to-solved@mail.example"])
            await until("the log", () => guarded.service.log.some(line => line.includes("invalid-input-secret")))
        })
    }

    test("only members sign in, by the latest valid list", async () => {
        const club = await shop.sibling({
            config: { sign_in: { members_file: "members.csv" } },
            files: { "members.csv": "\ufeffName;Mail\r\nAda;ADA@mail.example\r\nBob;bob@mail.example\r\n" },
        })
        const file = path.join(club.dir, "members.csv")
        const page = async (email: string) => (await (await club.fetch("/sign-in", { sale, email })).text()).replace(email, "")
        assert.equal(await page("eve@mail.example"), await page("bob@mail.example"))
        await page("ada+tag@mail.example")
        const ada = await club.signIn(sale, "ada@mail.example"), unused = await linkFor(ada.email, club)
        await club.idle()
        assert.deepEqual(club.mail.inbox.flatMap(mail => mail.to).sort(), [ada.email, ada.email, "bob@mail.example"])

        writeFileSync(`${file}.new`, "eve@mail.example\n")
        renameSync(`${file}.new`, file)
        const { cookie } = await club.signIn(sale, "eve@mail.example")
        assert.equal((await club.fetch("/link", { token: unused })).status, 410)
        assert.equal((await club.fetch("/continue", { sale }, { cookie: ada.cookie })).status, 200)

        for (const [damage, cause] of [
            [() => writeFileSync(file, "ada@mail.example\nbob@\n"), "line 2 has an invalid mail address"],
            [() => writeFileSync(file, ""), "no mail address"],
            [() => truncateSync(file, (32 << 20) + 1), "up to 32 MiB"],
            [() => rmSync(file), "no such file"],
        ] as const) {
            damage()
            assert.equal((await club.fetch("/continue", { sale }, { cookie })).status, 303)
            assert.equal((await club.fetch("/continue", { sale }, { cookie: ada.cookie })).status, 200)
            await until(cause, () => club.service.log.some(line => line.includes("stays in use") && line.includes(cause)))
        }
        writeFileSync(file, "ada@mail.example")
        assert.equal((await club.fetch("/continue", { sale }, { cookie: ada.cookie })).status, 303)
    })
})

// The mails to buyers: what they say, and that each arrives once, whatever events and the mail server do.
import assert from "node:assert/strict"
import { createServer } from "node:net"
import { after, describe, test } from "node:test"
import { decodeJwt } from "jose"
import pg from "pg"
import { ISOLATED, Jobs } from "../src/jobs.js"
import { announceTurn, guardDeadline } from "../src/payments/deadline.js"
import { PLACES, type Service } from "../src/service.js"
import { type Buyer, locationOf, MailServer, reservePort, Shop, Signal, tokenIn, until } from "./support/index.js"
import { smtpReply } from "./support/mail.js"
import { listen } from "./support/ports.js"

const shop = await Shop.start({
    config: { time_zone: "Asia/Tokyo", stripe: { countries: ["DE"], delivery: [{ label: "Standard", amounts: { EUR: 490 } }] } },
    gatewayConfig: ["picture-hosts = https://halden.example"],
})
after(() => shop.stop())
await shop.admin.call("patchPage", { body: { logo_url: "https://halden.example/shop.png" } })
const sale = await shop.createSale()

/** These draws are so short that their entries may or may not be confirmed. */
const kindsTo = (email: string) =>
    shop.mail.to(email).map(mail => mail.kind).filter(kind => kind !== "sign-in" && kind !== "entered").sort()

function enter({ holdfast, sale }: Buyer) {
    return holdfast.call("enterLine", { path: { sale }, body: { sku: `${sale}-42`, quantity: 1 } })
}

async function askForLink(at: Shop, email: string): Promise<void> {
    assert.equal((await at.fetch("/sign-in", { sale, email })).status, 200)
}

/** Six people enter a draw for two units, and one of them leaves. */
async function draw(): Promise<{ winners: Buyer[], losers: Buyer[], left: Buyer }> {
    const draws_at = new Date(Date.now() + 3_600_000).toISOString()
    const id = await shop.createSale({ allocation: "draw", draws_at, draw_source: "dice", prices: { 42: 12_000 }, units: 2 })
    const left = await shop.signIn(id), others = await Promise.all(Array.from({ length: 5 }, () => shop.signIn(id)))
    await Promise.all([left, ...others].map(enter))
    await left.holdfast.call("leaveLine", { path: { sale: id, user: left.userId } })
    const path = { sale: id }
    await shop.admin.call("patchSale", { path, body: { draws_at: new Date().toISOString() } })
    await until("the seal", async () => (await shop.admin.call("getDraw", { path })).state === "sealed")
    await shop.admin.call("makeDraw", { path, body: { value: "8d61d9100567de44682506aea1a7a6fa" } })
    const notDrawn = await until("the result", () =>
        shop.admin.call("listEntries", { path, query: { outcome: "not_drawn" } }).catch(() => undefined))
    const losers = others.filter(buyer => notDrawn.items.some(entry => entry.user_id === buyer.userId))
    return { winners: others.filter(buyer => !losers.includes(buyer)), losers, left }
}

describe("mails", { concurrency: 4 }, () => {
    test("each of the five kinds arrives once, also after holdfast and Stripe have repeated all events", async () => {
        const slow = await shop.signIn(await shop.createSale({ payment_timeout_ms: 1000 })), missed = await shop.order(slow)
        const { winners, losers, left } = await draw()
        assert.deepEqual([winners.length, losers.length], [2, 3])
        const [payer, waverer] = winners as [Buyer, Buyer]
        const turn = await shop.mail.waitFor(payer.email, "turn"), checkout = await shop.startPayment(payer)
        const order = checkout.session.client_reference_id ?? ""
        checkout.pay()
        const receipt = await shop.mail.waitFor(payer.email, "receipt")
        await shop.admin.call("refundOrder", { path: { order }, body: { amount: 2050 } })
        assert.ok(turn.text.includes(order), turn.text)
        assert.match(turn.text, /reserved until .* GMT\+9\./)
        for (const part of [order, "1 × Halden Runner, Runner, size 42: €120.00", "Delivery: €4.90", "Total: €124.90",
            "Erika Mustermann\nHeidestraße 17\n51147 Köln\nDE"]) assert.ok(receipt.text.includes(part), receipt.text)
        assert.match((await shop.mail.waitFor(payer.email, "refunded")).text, RegExp(`€20.50 for order ${order}`))
        assert.match((await shop.mail.waitFor(slow.email, "expired")).text, RegExp(missed))
        for (const { email } of losers) assert.match((await shop.mail.waitFor(email, "not-drawn")).text, /may still come/)
        await shop.idle()

        const drawEvents = () => shop.query("SELECT requests FROM checkout.jobs WHERE queue = 'draw'")
        const before = await drawEvents()
        await shop.cluster.ctl("outbox", "replay", shop.name, "--since", "-1h", "--yes")
        shop.stripe.webhooks.send([...shop.stripe.webhooks.history])
        await shop.idle()
        assert.notDeepEqual(await drawEvents(), before)
        assert.deepEqual([payer, waverer, slow, left, ...losers].map(buyer => kindsTo(buyer.email)),
            [["receipt", "refunded", "turn"], ["turn"], ["expired"], [], ["not-drawn"], ["not-drawn"], ["not-drawn"]])
        assert.equal(new Set(shop.mail.inbox.map(mail => mail.messageId)).size, shop.mail.inbox.length)
    })

    test("\"your turn\" has the price note, and its link signs the buyer in, once", async () => {
        const id = await shop.createSale({ allocation: "line", units: 0 })
        await shop.admin.call("patchSalePage", { path: { sale: id }, body: { price_note: "plus <b>delivery" } })
        const buyer = await shop.signIn(id)
        await enter(buyer)
        await shop.admin.call("adjustStock", { path: { sku: `${buyer.sale}-42` }, body: { delta: 1 } })
        const turn = await shop.mail.waitFor(buyer.email, "turn"), token = tokenIn(turn)
        assert.match(turn.text, /Total: €120.00\n\nplus <b>delivery\n/)
        assert.match(turn.parsed.html || "", /plus &#60;b&#62;delivery/)
        assert.match(shop.mail.greeting, /\.[a-z]+$/)
        const [page, userToken = ""] = (await locationOf(await shop.fetch("/link", { token }))).split("#token=")
        assert.deepEqual([page, decodeJwt(userToken).sub], [`${shop.cluster.url}/s/${buyer.sale}`, buyer.userId])
        assert.equal((await shop.fetch("/link", { token })).status, 410)
    })

    test("\"your turn\" needs no free place, and its wait does not count against the deadline", async () => {
        const other = await shop.sibling(), { mail } = other, timeoutMs = 600_000
        const buyer = await other.signIn(await other.createSale({ allocation: "line", units: 0, payment_timeout_ms: timeoutMs }))
        await enter(buyer)
        const attempts: string[] = []
        mail.onRecipient = address => {
            attempts.push(address)
            throw smtpReply("450 Rate limit exceeded")
        }
        await Promise.all(Array.from({ length: PLACES.mail }, (_, index) => askForLink(other, `crowd${index}@mail.example`)))
        await until("all places to be taken", () => new Set(attempts).size === PLACES.mail)
        await other.admin.call("adjustStock", { path: { sku: `${buyer.sale}-42` }, body: { delta: 1 } })
        await until("its first attempt", () => attempts.includes(buyer.email))
        assert.deepEqual(await other.query("SELECT key FROM checkout.jobs WHERE key LIKE 'sign-in %' AND failures > 0"), [])
        const [job] = await other.query(
            "SELECT data->>'order' AS id FROM checkout.jobs WHERE key LIKE 'turn %' || $1", buyer.userId)
        const deadline = await until("the extension", async () => {
            const { pay_by = "", created_at } = await other.getOrder(String(job?.id))
            return Date.parse(pay_by) > Date.parse(created_at) + timeoutMs && pay_by
        })
        assert.ok(Date.parse(deadline) <= Date.now() + timeoutMs)
        mail.onRecipient = () => undefined
        await mail.waitFor(buyer.email, "turn")
        assert.notDeepEqual(await other.query(
            "SELECT FROM checkout.links WHERE client IS NULL AND expires_at >= $1 AND email = $2", deadline, buyer.email), [])
    })

    test("one refused recipient does not affect /health, but three in a row do", async () => {
        const other = await shop.sibling()
        other.mail.onRecipient = () => Promise.reject(smtpReply("550 Administrative prohibition"))
        for (const [index, isHealthy] of [true, true, false].entries()) {
            await askForLink(other, `refused${index}@mail.example`)
            await until("the refusal", async () => (await other.query(`
                UPDATE checkout.jobs SET failing_since = now() - interval '6 minutes'
                WHERE key LIKE 'sign-in %' AND failures > 0 RETURNING key`)).length > index)
            assert.equal((await other.health()).status === "ok", isHealthy)
        }
    })

    test("mails are in the language of the last sign-in", async () => {
        await Promise.all(([["de", "Ihr Beleg: ", "124,90\u00a0€"], ["fr", "Votre reçu\u00a0: ", "124,90\u00a0€"],
            ["es", "Su recibo: ", "124,90\u00a0€"], ["zh", "您的收据：", "€124.90"],
            ["nl", "Your receipt: ", "€124.90"],
        ] as const).map(async ([language, subject, total]) => {
            const { email } = await shop.signIn(sale, undefined, language === "de" ? "fr" : "de")
            const buyer = await shop.signIn(sale, email, language)
            await shop.order(buyer)
            const checkout = await shop.startPayment(buyer)
            checkout.pay()
            const receipt = await shop.mail.waitFor(email, "receipt")
            assert.equal(receipt.subject, `${subject}Halden Runner`)
            assert.ok(receipt.text.includes(total), receipt.text)
            for (const mail of shop.mail.to(email).slice(1)) {
                assert.equal(mail.parsed.headers.get("content-language"), language === "nl" ? "en" : language)
            }
        }))
    })

    test("a title adds no header and no recipient", async () => {
        const names = async (title: string) => {
            const { email } = await shop.signIn(await shop.createSale({ title }))
            const mail = await shop.mail.waitFor(email, "sign-in")
            assert.deepEqual(mail.to, [email])
            assert.doesNotMatch(mail.parsed.html || "", /<b>Runner/)
            assert.equal(mail.subject, `Sign in: ${title.replace(/[\r\n]+/g, " ")}`)
            return mail.parsed.headerLines.map(header => header.key)
        }
        const usual = await names("Runner")
        for (const title of ["Runner\r\nBcc: eve@mail.example", "Runner\n\n.\r\n.\r\nQUIT", "Runner\u2028Bcc: eve@mail.example",
            "=?utf-8?Q?Runner=0D=0ABcc:_eve@mail.example?=",
            `${"x".repeat(66)} Bcc: eve@mail.example`, "<b>Runner</b>%0d%0aBcc: eve@mail.example"]) {
            assert.deepEqual(await names(title), usual)
        }
    })

    test("a refused mail is repeated, unless its recipient does not exist or three days have passed", async () => {
        const other = await shop.sibling(), { mail } = other
        const accept = mail.refuse(451, "grey@mail.example"), create = mail.refuse(550, "typo@mail.example")
        mail.onMail = ({ to }) => {
            if (to[0] !== "full@mail.example" || mail.to(to[0]).length > 1) return
            throw Object.assign(new Error("<FULL@mail.example>: no space left"), { responseCode: 452 })
        }
        for (const name of ["grey", "typo", "full"]) await askForLink(other, `${name}@mail.example`)
        await until("both refusals", () => new Set(mail.refused).size === 2)
        await other.signIn(sale)
        accept()
        create()
        await other.idle()
        assert.deepEqual(["grey", "typo", "full"].map(name => mail.to(`${name}@mail.example`).length), [1, 0, 2])
        assert.equal(new Set(mail.to("full@mail.example").map(copy => copy.messageId)).size, 1)

        mail.onMail = () => Promise.reject(Object.assign(new Error("Looks like spam"), { responseCode: 554 }))
        await askForLink(other, "spam@mail.example")
        await mail.waitFor("spam@mail.example", "sign-in", 1)
        await until("the mail to be dropped", async () => {
            await other.query("UPDATE checkout.jobs SET failing_since = now() - interval '73 hours' WHERE failures > 0")
            return other.service.log.some(line => /The mail is dropped.*spam/.test(line))
        })
        assert.match(other.service.log.join("\n"), /The mail is dropped.*No such user/)
        assert.doesNotMatch(other.service.log.join("\n"), /@mail\.example/i)
    })

    test("mails wait for a server that is away, unless they are no longer true", async context => {
        const port = await reservePort()
        const other = await shop.sibling({ config: { mail: { smtp_url: `smtp://127.0.0.1:${port}` } } })
        await askForLink(other, "patient@mail.example")
        await askForLink(other, "stale@mail.example")
        await until("both to fail", async () => (await other.query("SELECT FROM checkout.jobs WHERE failures > 0")).length >= 2)
        assert.equal((await other.health()).status, "ok")

        await until("/health to report the mails", async () => {
            await other.query("UPDATE checkout.jobs SET failing_since = now() - interval '5 minutes' WHERE failures > 0")
            return (await fetch(`${other.privateUrl}/health`)).status === 503
        })
        assert.match((await other.health()).problems.join(), /^mail sign-in .*ECONNREFUSED/)
        await other.query("UPDATE checkout.links SET expires_at = now() WHERE email = 'stale@mail.example'")
        const [{ failures } = {}] = await other.query("SELECT max(failures) AS failures FROM checkout.jobs")
        await until("the attempts under way to end", async () => (await other.query(
            "UPDATE checkout.jobs SET due_at = now() WHERE failures BETWEEN 1 AND $1 RETURNING key", failures)).length === 0)
        const mail = await MailServer.start(port)
        context.after(() => mail.stop())
        await other.query("UPDATE checkout.jobs SET due_at = now() WHERE failures > 0")
        await mail.waitFor("patient@mail.example", "sign-in")
        await other.idle()
        assert.deepEqual([mail.inbox.length, (await other.health()).status], [1, "ok"])
    })

    test("a kill loses no mail, and repeats one that the server has not confirmed with the same Message-ID", async () => {
        const other = await shop.sibling(), { mail } = other, addressed = new Signal(), killed = new Signal()
        mail.onMail = () => killed.fired
        await askForLink(other, "after-dot@mail.example")
        await mail.waitFor("after-dot@mail.example", "sign-in")
        mail.onRecipient = () => {
            addressed.fire()
            return killed.fired
        }
        await askForLink(other, "before-data@mail.example")
        await addressed.fired
        await other.service.kill()
        killed.fire()
        await other.service.start()
        await other.idle()
        assert.deepEqual(["after-dot", "before-data"].map(name => mail.to(`${name}@mail.example`).length), [2, 1])
        assert.equal(new Set(mail.to("after-dot@mail.example").map(copy => copy.messageId)).size, 1)
    })

    test("mails that get a plain \"550 try again later\" keep their places, and the page names the wait", async () => {
        const other = await shop.sibling(), { mail } = other, open = new Signal(), attempts: string[] = []
        mail.onRecipient = address => {
            if (attempts.push(address) <= 8) throw smtpReply("550 Please try again later")
            return open.fired
        }
        let asked = 0
        await until("a page that names the wait", async () => {
            const page = await (await other.fetch("/sign-in", { sale, email: `crowd${asked++}@mail.example` })).text()
            return /will take about \d+ (seconds|minute)/.test(page) && asked > 16
        })
        await until("the retries", () => attempts.length === 16)
        assert.deepEqual(attempts.slice(8).sort(), Array.from({ length: 8 }, (_, index) => `crowd${index}@mail.example`))
        open.fire()
        await other.idle()
        assert.equal(mail.inbox.length, asked)
    })

    test("a mail that has failed once does not wait behind the whole queue again", async () => {
        const other = await shop.sibling(), { mail } = other, held: Signal[] = [], attempts: string[] = []
        mail.onRecipient = address => {
            attempts.push(address)
            if (address === "unlucky@mail.example") throw smtpReply("451 4.7.1 Greylisted")
            const signal = new Signal()
            held.push(signal)
            return signal.fired
        }
        // The test decides when a retry is due.
        await other.query(`
            CREATE FUNCTION checkout.delay() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN NEW.due_at = now() + interval '1 hour'; RETURN NEW; END $$`)
        await other.query(`
            CREATE TRIGGER delay BEFORE UPDATE ON checkout.jobs FOR EACH ROW WHEN (NEW.failures > OLD.failures)
            EXECUTE FUNCTION checkout.delay()`)
        const endDelay = () => other.query("UPDATE checkout.jobs SET due_at = now() WHERE failures > 0")
        const crowd = Array.from({ length: PLACES.mail + 4 }, (_, index) => `crowd${index}@mail.example`)
        for (const email of crowd.slice(0, PLACES.mail)) await askForLink(other, email)
        await until("all places to be taken", () => held.length === PLACES.mail)
        for (const email of ["unlucky@mail.example", ...crowd.slice(PLACES.mail)]) await askForLink(other, email)

        /** Frees one place, and returns the recipients that are tried until it is taken again. */
        const freePlace = async () => {
            const before = attempts.length
            held.shift()?.fire()
            await until("the place to be taken", () => held.length === PLACES.mail)
            return attempts.slice(before)
        }
        assert.deepEqual(await freePlace(), ["unlucky@mail.example", crowd[PLACES.mail]])
        await endDelay()
        assert.deepEqual(await freePlace(), ["unlucky@mail.example", crowd[PLACES.mail + 1]])
        await endDelay()
        assert.deepEqual(await freePlace(), [crowd[PLACES.mail + 2]])
        mail.onRecipient = () => undefined
        for (const signal of held) signal.fire()
        await other.idle()
        assert.equal(mail.inbox.length, crowd.length + 1)
    })

    test("pages and mails have the shop's logo, colour and links", async () => {
        const id = await shop.createSale(), logo_url = "https://halden.example/logo.png"
        await shop.admin.call("patchSalePage", {
            path: { sale: id }, body: { shop: "A&B <i>", accent: "#7a1f5c", logo_url, imprint_url: "https://halden.example/legal" },
        })
        const mail = await shop.mail.waitFor((await shop.signIn(id)).email, "sign-in"), markup = mail.parsed.html || ""
        const page = await shop.fetch(`/sign-in?sale=${id}`)
        assert.match(page.headers.get("content-security-policy") ?? "", /img-src data: https:\/\/halden.example ?;/)
        for (const text of [markup, await page.text()]) {
            for (const part of [`src="${logo_url}" alt="A&#38;B &#60;i&#62;"`, "#7a1f5c", "href=\"https://halden.example/legal\""]) {
                assert.ok(text.includes(part), `${part} is not in ${text}`)
            }
        }
        assert.ok(markup.includes(`href="${shop.url}/link?token=${tokenIn(mail)}"`), markup)
        assert.ok(mail.text.endsWith("\n\nA&B <i>\nLegal notice: https://halden.example/legal\n"), mail.text)
        await shop.signIn(sale)
        assert.match(await (await shop.fetch("/none")).text(), /halden.example\/shop.png/)
    })

    test("an exchange and a hand-over are mailed, and the receipt's link shows the order as it is now", async () => {
        const { email, order } = await shop.buy(sale), friend = await shop.signIn(sale)
        const [link = ""] = /\S+\/order\?\S+/.exec((await shop.mail.waitFor(email, "receipt")).text) ?? []
        const page = async () => {
            const response = await shop.fetch(link)
            assert.deepEqual([response.status, response.headers.getSetCookie()], [200, []])
            return response.text()
        }
        assert.match(await page(), RegExp(`Order ${order}.*is paid.*size 42.*€124.90`, "s"))
        assert.doesNotMatch(await page(), /Erika|@/)

        const { order_id } = await shop.admin.call("exchangeOrder",
            { path: { order }, body: { lines: [{ sku: `${sale}-43`, quantity: 1 }] } })
        assert.match((await shop.mail.waitFor(email, "exchanged")).text, /exchange is confirmed.*size 43\n.*Erika/s)
        assert.match(await page(), RegExp(`Order ${order_id}.*size 43`, "s"))
        assert.equal((await shop.fetch(link.replace(order, order_id))).status, 404)

        await shop.admin.call("exchangeOrder", { path: { order: order_id }, body: { user_id: friend.userId } })
        const { text } = await shop.mail.waitFor(friend.email, "exchanged")
        assert.ok(text.includes("transferred to you") && !text.includes("Erika"), text)
        assert.match(await page(), /transferred to another person/)
        await shop.idle()
        assert.deepEqual(kindsTo(email), ["exchanged", "handed-over", "receipt"])
    })
})

test("an order is kept while its \"your turn\" is unsent, unless its buyer is the cause or knows of it", async t => {
    const db = new pg.Client(shop.postgresUrl), { userId: user } = await shop.signIn(sale)
    await db.connect()
    t.after(() => db.end())
    /** Runs the deadline job ten seconds before the deadline. Returns whether it has extended the order. */
    const isKept = async ({ error = "SMTP: 421", sent = false, ageMs = 110_000, replaces = "", pressedPay = false }) => {
        const time = (fromNowMs: number) => new Date(Date.now() + fromNowMs).toISOString(), call = t.mock.fn()
        const order = { order_id: "unsent", status: "pending_payment", created_at: time(-ageMs), pay_by: time(10_000) }
        const jobs = new Jobs(db as never, undefined as never, undefined as never)
        const service = { db, jobs, order: () => order, holdfast: { call } } as unknown as Service
        await db.query("BEGIN") // The running service must not see these jobs.
        await announceTurn(service, { order: "unsent", sale, user, pay_by: time(120_000 - ageMs), replaces } as never)
        await db.query("UPDATE checkout.jobs SET last_error = $1, due_at = $2 WHERE data->>'order' = 'unsent'",
            [error, sent ? null : time(300_000)])
        await db.query(`
            INSERT INTO checkout.waits (order_id, sale_id, user_id, state, number, since, pay_by, credited)
            SELECT 'unsent', $1, $2, 'ended', 1, now(), now(), true WHERE $3`, [sale, user, pressedPay])
        const { rows: [job] } = await db.query<{ data: unknown }>("SELECT data FROM checkout.jobs WHERE key = 'unsent'")
        const next = await guardDeadline(service, { key: "unsent", data: job?.data, failingSince: null, isBackground: false, db })
        await db.query("ROLLBACK")
        assert.equal(call.mock.callCount(), next ? 1 : 0)
        return next !== undefined
    }
    assert.equal(await isKept({}), true)
    for (const reason of [{ sent: true }, { error: ISOLATED }, { ageMs: 3_601_000 }, { replaces: "old" }, { pressedPay: true }]) {
        assert.equal(await isKept(reason), false, JSON.stringify(reason))
    }
})

describe("however often \"your turn\" has failed", () => {
    /** Returns the buyer, and whether the next attempt is due within ten seconds. `breakMail` runs after the sign-in. */
    async function failTurn(at: Shop, breakMail: () => unknown): Promise<{ buyer: Buyer, isSoon: unknown }> {
        const buyer = await at.signIn(await at.createSale({ allocation: "line", units: 0 }))
        await enter(buyer)
        await at.query("ALTER TABLE checkout.jobs ALTER failures SET DEFAULT 20")
        await breakMail()
        await at.admin.call("adjustStock", { path: { sku: `${buyer.sale}-42` }, body: { delta: 1 } })
        const retry = await until("the mail to fail", async () => (await at.query(`
            SELECT due_at <= now() + interval '10 seconds' AS is_soon FROM checkout.jobs
            WHERE key LIKE 'turn %' || $1 AND failures > 20`, buyer.userId))[0])
        return { buyer, isSoon: retry.is_soon }
    }

    function refuseWith(at: Shop, reply: string): void {
        at.mail.onRecipient = () => Promise.reject(smtpReply(reply))
    }

    for (const reply of ["451 4.7.1 Greylisted", "421 4.3.2 Shutting down"]) {
        test(`it is tried again within ten seconds after "${reply}"`, async () => {
            const { buyer, isSoon } = await failTurn(shop, () => refuseWith(shop, reply))
            shop.mail.onRecipient = () => undefined
            assert.equal(isSoon, true)
            await shop.mail.waitFor(buyer.email, "turn")
        })
    }

    test("it backs off after a refusal that may concern only its recipient", async () => {
        assert.equal((await failTurn(shop, () => refuseWith(shop, "451 Try again later"))).isSoon, false)
    })

    test("it is tried again within ten seconds while a proxy closes every connection", async t => {
        const other = await shop.sibling(), proxy = createServer(socket => socket.on("error", () => undefined).end())
        t.after(() => void proxy.close())
        const { isSoon } = await failTurn(other, async () => {
            await other.service.stop()
            other.configure({ mail: { smtp_url: `smtp://127.0.0.1:${await listen(proxy)}` } })
            await other.service.start()
        })
        assert.equal(isSoon, true)
    })
})

// The source of a mail, the meaning of refusals, and the pace against a server that throttles.
import assert from "node:assert/strict"
import { describe, test, type TestContext } from "node:test"
import { setTimeout } from "node:timers/promises"
import { simpleParser } from "mailparser"
import { createTransport } from "nodemailer"
import { parseSender, sourceOf } from "../src/mail/mime.js"
import { MailPace } from "../src/mail/pace.js"
import { classifyRefusal, mayConcernRecipient, type Refusal } from "../src/mail/refusals.js"
import { greetingName } from "../src/mail/send.js"
import { MailServer, type Throttle } from "./support/mail.js"

test("the sender, the subject and both parts survive their encoding", async () => {
    for (const name of ["Halden", "Müller & Söhne", "Halden, \"the\" shop", "商店".repeat(30)]) {
        const { header, address } = parseSender(`${JSON.stringify(name)} <Shop@müller.example>`)
        assert.equal(address, "Shop@xn--mller-kva.example")
        const text = `${name}\n.\n--holdfast-part\n<b>${"x".repeat(2000)}`
        const source = sourceOf({ to: "ada@mail.example", language: "en", brand: {}, subject: name, blocks: [text] },
            { from: header, messageId: "<1@shop.example>", kind: "staff" })
        assert.match(source, /^([ -~]{0,78}\r\n)+$/)
        const mail = await simpleParser(source)
        assert.deepEqual([mail.from?.value[0]?.name, mail.subject, mail.text], [name, name, `${text}\n`])
        assert.match(mail.html || "", /part<br>&#60;b&#62;x{2000}<\/p>/)
    }
})

test("the sender's name needs no quotes", () => {
    for (const name of ["Shop", "Shop @ Home", "@shop", "other@mail.example", '12" Records']) {
        assert.deepEqual(parseSender(`${name} <shop@shop.example>`),
            { address: "shop@shop.example", header: `${JSON.stringify(name)} <shop@shop.example>` })
    }
})

const REPLIES_TO_RCPT: Record<Refusal, string[]> = {
    "unknown recipient": ["550 No such user", "550-5.1.1 Check the address\n550 5.1.1 and try again", "550 Unrouteable address",
        "550 <sender.later@mail.example>: User unknown in relay recipient table", "556 5.1.10 Null MX",
        "550-Requested action not taken: mailbox unavailable\n550 invalid DNS MX or A/AAAA resource record"],
    "unresolved recipient": ["450 4.1.2 Domain not found", "450 4.1.1 User unknown"],
    "throttled": ["550 Please try again later", "550 5.4.5 Daily sending quota exceeded", "550 Too many messages",
        "550-Requested action not taken: mailbox unavailable\n550 Failure sending mail. Try again later",
        "550 Unknown user, try again later", "451 Local error", "421 4.7.0 Rate limit exceeded", "452 4.5.3 Too many recipients"],
    "rejected": ["550 Administrative prohibition", "550", "554 5.7.1 Relay access denied", "552 5.2.2 Over quota",
        "550 5.1.0 Sender address rejected: User unknown", "553 5.1.8 Sender domain does not exist", "550 Host 5.1.1.9 is blocked",
        "530 Authentication required"],
    "temporary": ["450 4.2.1 This mailbox gets mail too fast", "451 4.7.1 Greylisted, try again later", ""],
}

test("only a reply that says so means an unknown recipient", () => {
    for (const [meaning, replies] of Object.entries(REPLIES_TO_RCPT)) {
        for (const response of replies) {
            const error = { response, responseCode: Number(response.slice(0, 3)) }
            assert.equal(classifyRefusal({ ...error, command: "RCPT TO" }), meaning, response)
            assert.doesNotMatch(classifyRefusal({ ...error, command: "MAIL FROM" }), /recipient/, response)
        }
    }
})

test("a refusal of a recipient concerns the shop if it says so", () => {
    const ofRecipient = ["552 5.2.2 Over quota", "550 <relay@mail.example>: Administrative prohibition", "451 Try again later"]
    const ofShop = ["554 5.7.1 Relay access denied", "550 Sender verify failed", "450 Rate limit exceeded", "421 Shutting down"]
    const passing = (command: string) => [...ofRecipient, ...ofShop]
        .filter(response => mayConcernRecipient({ command, response, responseCode: Number(response.slice(0, 3)) }))
    assert.deepEqual([passing("RCPT TO"), passing("MAIL FROM")], [ofRecipient, []])
})

test("the greeting has a public name: of the host, the service or the sender", () => {
    const sender = "shop@halden.example"
    assert.equal(greetingName("a.halden.example", "https://drop.halden.example/shop", sender), "a.halden.example")
    for (const host of ["debian", "localhost.localdomain", "vm.internal"]) {
        assert.equal(greetingName(host, "https://drop.halden.example:8443/shop", sender), "drop.halden.example")
    }
    for (const url of ["http://127.0.0.1", "http://[::1]", "http://localhost"]) {
        assert.equal(greetingName("debian", url, sender), "halden.example")
    }
})

test("a mail keeps its place if the server ends a reused connection before it is sent", () => {
    assert.equal(classifyRefusal({ code: "ECONNECTION" }), "throttled")
    assert.equal(classifyRefusal({ code: "ECONNECTION", command: "CONN" }), "temporary")
})

const THROTTLES: Throttle[] = [
    // Amazon SES: https://docs.aws.amazon.com/ses/latest/dg/manage-sending-quotas-errors.html
    { perSecond: 25, reply: "454 Throttling failure: Maximum sending rate exceeded" },
    // Exchange's MessageRateLimit, which counts per minute: https://serverfault.com/questions/833887
    { perSecond: 25, at: "MAIL", windowMs: 1000, reply: "421 4.4.2 Message submission rate exceeded" },
    // A limit that is reported like a permanent error: https://github.com/nodemailer/nodemailer/issues/1555
    { perSecond: 25, at: "RCPT", windowMs: 2000, reply: "550 Failure sending mail. Try again later" },
]

describe("all mails pass a throttle, with fewer refused attempts than mails", { concurrency: true }, () => {
    for (const throttle of THROTTLES) {
        test(JSON.stringify(throttle), async context => {
            const server = await MailServer.start(), pace = new MailPace()
            const transport = createTransport(`${server.url}?pool=true&maxConnections=8&maxRequeues=0`)
            context.after(() => {
                transport.close()
                return server.stop()
            })
            server.throttle = throttle
            const send = () => transport.sendMail({ from: "shop@shop.example", to: "ada@mail.example", text: "Hello" })
            let left = 100
            await Promise.all(Array.from({ length: 8 }, async () => {
                while (left-- > 0) await pace.send(send, Infinity, error => classifyRefusal(error) === "throttled")
            }))
            assert.equal(server.inbox.length, 100)
            assert.ok(server.throttled < 100, `${server.throttled} attempts were refused`)
        })
    }
})

/** The attempts of a mail that is always refused. During each of the first `proofs`, another mail proves a limit. */
async function countAttempts(retries: number, proofs: number): Promise<number> {
    const pace = new MailPace(), refuse = () => Promise.reject(new Error("Try again later"))
    const proveLimit = () => {
        let attempts = 0
        return pace.send(() => attempts++ === 0 ? refuse() : Promise.resolve(), 1, () => true)
    }
    let attempts = 0
    await assert.rejects(pace.send(async () => {
        if (attempts++ < proofs) await proveLimit()
        await refuse()
    }, retries, () => true))
    return attempts
}

test("a refused mail uses up no retries while other mails prove a limit, up to a bound", async () => {
    assert.equal(await countAttempts(2, 5), 5 + 1 + 2)
    assert.equal(await countAttempts(2, 25), 20 + 1 + 2)
})

/** Three mails meet a limit before an urgent one. Returns the mails in the sequence in which the server accepts them. */
async function sendAtLimit(context: TestContext, isDeliverable: boolean): Promise<string[]> {
    // The pace's clock advances only with the timers, so a slow machine cannot end a reservation early.
    let now = 0, refusalsLeft = 6
    const clock = setInterval(() => now += 50, 10)
    context.after(() => clearInterval(clock))
    context.mock.method(performance, "now", () => now)
    const pace = new MailPace(), accepted: string[] = []
    const attempt = (name: string) => refusalsLeft-- > 0 || name === "urgent" && !isDeliverable
        ? Promise.reject(new Error("Try again later")) : Promise.resolve(accepted.push(name))
    const crowd = Array.from({ length: 3 }, () => pace.send(() => attempt("ordinary"), Infinity, () => true))
    await Promise.allSettled([...crowd, pace.send(() => attempt("urgent"), 0, () => true, true)])
    return accepted
}

test("at a limit, an urgent mail is the next that the server accepts, even without retries", async context => {
    assert.deepEqual(await sendAtLimit(context, true), ["urgent", "ordinary", "ordinary", "ordinary"])
})

test("an urgent mail that is always refused lets the others pass", async context => {
    assert.deepEqual(await sendAtLimit(context, false), ["ordinary", "ordinary", "ordinary"])
})

test("the time per mail follows a new limit after a few mails, however many were sent faster before", async () => {
    const pace = new MailPace()
    for (let sent = 0; sent < 5000; sent++) await pace.send(() => Promise.resolve(), 0, () => false)
    for (let sent = 0; sent < 5; sent++) await pace.send(() => setTimeout(50), 0, () => false)
    assert.ok(pace.secondsPerMail > 0.04, `${pace.secondsPerMail} s`)
})

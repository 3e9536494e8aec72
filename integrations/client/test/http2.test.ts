// The option http2. The orders come from a child process, because Node reads NODE_EXTRA_CA_CERTS only when it starts.
import assert from "node:assert/strict"
import { execFile } from "node:child_process"
import { after, before, test } from "node:test"
import { setTimeout as sleep } from "node:timers/promises"
import { promisify } from "node:util"
import { Demo, ENVIRONMENT } from "@holdfast/fixture"
import { Holdfast } from "../src/index.js"

const run = promisify(execFile)
const SHOP = `
    import { Holdfast } from "${new URL("../src/index.js", import.meta.url).href}"
    const [url, token, sku] = process.argv.slice(1), shop = new Holdfast({ url, token, http2: true, timeoutMs: 60000 })
    const place = n => shop.placeOrder({ sale_id: "launch", user_id: sku + n, lines: [{ sku, quantity: 1 }] })
        .then(order => order.status, error => error.code ?? error.message)
    const counts = {}
    for (const outcome of await Promise.all(Array.from({ length: 300 }, (_, n) => place(n)))) {
        counts[outcome] = (counts[outcome] ?? 0) + 1
    }
    console.log(JSON.stringify({ ...counts, reserved: (await shop.call("getSku", { path: { sku } })).reserved }))`

const demo = new Demo(), chain = `${demo.dir}/tls.pem`, key = `${demo.dir}/tls.key`

function sell(sku: string, environment: object = { NODE_EXTRA_CA_CERTS: chain }) {
    return run(process.execPath, ["--input-type=module", "-e", SHOP, demo.url, demo.secret("backend.key"), sku],
        { env: { ...ENVIRONMENT, ...environment } })
}

async function handshakes(): Promise<number> {
    const metrics = await (await fetch(`${demo.adminUrl.replace("https:", "http:")}/metrics`)).text()
    return Number(/^holdfast_tls_handshakes_total{kind="full"} (\d+)/m.exec(metrics)?.[1])
}

before(async () => {
    await run("openssl", ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test",
        "-addext", "subjectAltName=IP:127.0.0.1", "-out", chain, "-keyout", key])
    await demo.up({ gatewayConfig: [`tls-cert-file = ${chain}`, `tls-key-file = ${key}`, "http2 = true"] })
    for (const sku of ["A", "B"]) {
        await demo.ctl("sku", "put", sku)
        await demo.ctl("sku", "adjust", sku, "+200")
    }
    await demo.ctl("sale", "put", "launch", "--offer", "A=100", "--offer", "B=100", "--currency", "EUR", "--opens", "now",
        "--closes", "+1h")
})
after(() => demo.stop())

test("concurrent orders share one connection, which does not keep the process alive", { timeout: 60_000 }, async () => {
    const earlier = await handshakes()
    assert.deepEqual(JSON.parse((await sell("A")).stdout), { pending_payment: 200, SOLD_OUT: 100, reserved: 200 })
    assert.equal(await handshakes(), earlier + 1)
})

test("a connection that falls silent is replaced, and no order is placed twice", async () => {
    const earlier = await handshakes()
    process.kill(demo.pidOf("node-1"), "SIGSTOP")
    const selling = sell("B")
    while (await handshakes() === earlier) {
        await sleep(20)
    }
    process.kill(demo.pidOf("gateway"), "SIGSTOP")
    process.kill(demo.pidOf("node-1"), "SIGCONT")
    await sleep(11_000).finally(() => process.kill(demo.pidOf("gateway"), "SIGCONT")) // longer than an attempt waits
    assert.deepEqual(JSON.parse((await selling).stdout), { pending_payment: 200, SOLD_OUT: 100, reserved: 200 })
    assert.ok(await handshakes() > earlier + 1)
})

test("a certificate that is not trusted is reported at once", { timeout: 30_000 }, async () => {
    await assert.rejects(sell("A", {}), /self-signed certificate/)
})

test("it needs HTTPS", () => {
    assert.throws(() => new Holdfast({ url: "http://127.0.0.1:1", http2: true }), /https/)
})

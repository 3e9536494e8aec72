// The demo's one address. It serves / and /demo/ itself, and passes everything else on.
import express, { type ErrorRequestHandler, type Express, type RequestHandler } from "express"
import { messageOf } from "../../src/errors.js"
import { field, html } from "../../src/web/html.js"
import { crowdPage } from "./crowd-page.js"
import type { Demo } from "./demo.js"
import { guidePage } from "./guide-page.js"
import { ASSETS, bar, sendPage } from "./layout.js"
import { signInOwner, skipWait } from "./owner.js"
import { passOn } from "./proxy.js"

const BACK = html`<p><a href="/">Back to the guide</a></p>`

/** The shop's cookies and forms work under one host name only. Other sites in the same browser must not use the demo. */
function requireOwnOrigin({ url }: Demo): RequestHandler {
    const { host, port } = new URL(url)
    return ({ headers, method, path }, response, next) => {
        if (headers.host === `localhost:${port}`) return response.redirect(303, url)
        if (headers.host !== host) {
            return void response.status(421).type("text").send(`The demo works only at ${url}, so forward the same port:\n`
                + `ssh -L ${port}:${host} HOST\nIf that port is in use, restart the demo. It chooses another one.\n`)
        }
        if (method === "POST" && path.startsWith("/demo/") && (headers.origin ?? url) !== url) return void response.sendStatus(403)
        next()
    }
}

function failed(demo: Demo): ErrorRequestHandler {
    return (error: Error & { status?: number }, _request, response, next) => {
        if (response.destroyed) return
        if (response.headersSent) return next(error)
        response.status(error.status ?? 500)
        sendPage(demo, response, { title: "That did not work", body: html`<p role="alert">${messageOf(error)}</p>${BACK}` })
    }
}

export function demoApp(demo: Demo): Express {
    const { shop, mailbox } = demo
    const getSale = (sale: string) => shop.admin.call("getSale", { path: { sale }, query: { consistency: "strong" } })
    return express().enable("case sensitive routing")
        .use(requireOwnOrigin(demo))
        .get("/", async (_request, response) => sendPage(demo, response, await guidePage(demo)))
        .get("/demo/bar", (request, response) => response.send(bar(demo, request).text))
        .get("/demo/mails", (request, response) => sendPage(demo, response, mailbox.listPage(field(request, "folder"))))
        .get("/demo/mails/:number", ({ params }, response, next) => {
            const page = mailbox.mailPage(Number(params.number))
            return page ? sendPage(demo, response, page) : next()
        })
        .get("/demo/staff{/*page}", async ({ url }, response) => {
            const owner = await signInOwner(demo)
            response.set("Set-Cookie", `${owner.headers.cookie}; Path=/shop; HttpOnly; SameSite=Lax`)
                .redirect(303, url.replace("/demo", "/shop"))
        })
        .get("/demo/drops/:id", async ({ params }, response) =>
            sendPage(demo, response, await crowdPage(demo, await getSale(params.id))))
        .post("/demo/drops/:id/crowd", async ({ params }, response) => {
            const sale = await getSale(params.id)
            if (!sale.draft && sale.phase !== "closed") await demo.crowdOf(sale.id).send(sale)
            response.redirect(303, `/demo/drops/${sale.id}`)
        })
        .post("/demo/drops/:id/skip", async ({ params }, response) => {
            await skipWait(shop, await getSale(params.id))
            response.redirect(303, `/demo/drops/${params.id}`)
        })
        .use("/demo", express.static(ASSETS))
        .use("/demo", (_request, response) => sendPage(demo, response.status(404), { title: "There is no such page", body: BACK }))
        .use((request, response) => passOn(demo, request, response))
        .use(failed(demo))
}

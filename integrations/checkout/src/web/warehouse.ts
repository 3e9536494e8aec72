/** The page from which warehouse staff download their lists. They sign in by mail, like buyers. */
import { Router } from "express"
import type { Service } from "../service.js"
import { warehouseList } from "../warehouse.js"
import { WORDS } from "../words/index.js"
import { html, languageOf, sendNotFound, sendPage } from "./html.js"
import { sendForm, signedIn } from "./sign-in.js"

/** The lists have all buyers' addresses, so a sign-in lasts only for a working day. */
const SIGN_IN_MS = 12 * 3600_000

export function warehouseRoutes(service: Service): Router {
    const { addresses } = service.config.warehouse
    return Router()
        .use(async (request, response, next) => {
            if (addresses.length === 0) return sendNotFound(request, response)
            const person = await signedIn(service, request, SIGN_IN_MS)
            if (person && addresses.includes(person.email)) return next()
            if (request.path !== "/") return response.redirect(303, "/warehouse")
            await sendForm(service, request, response, { sale: undefined, language: languageOf(request) })
        })
        .get("/", async (request, response) => {
            const items = []
            for await (const { id, title, rehearsal, draft } of service.holdfast.list("listSales", {})) {
                if (rehearsal || draft) continue
                const name = title ? `${title} (${id})` : id
                items.push(html`<li><a href="/warehouse/${encodeURIComponent(id)}.csv">${name}</a></li>`)
            }
            const language = languageOf(request)
            sendPage(response, 200, { language, heading: WORDS[language].page.warehouse, body: html`<ul>${items}</ul>` })
        })
        .get("/:sale.csv", async (request, response) => {
            const sale = await service.sales.get(request.params.sale)
            if (!sale) return sendNotFound(request, response)
            const list = await warehouseList(service, sale)
            response.attachment(`${sale.id.replace(/[^\p{L}\p{N}-]/gu, "_")}.csv`).send(list)
        })
}

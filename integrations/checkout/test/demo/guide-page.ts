// The demo's first page: the steps of the tour, of which the next one stands out.
import type { Schemas } from "@holdfast/client"
import { html, type Html } from "../../src/web/html.js"
import type { Demo } from "./demo.js"
import type { Page } from "./layout.js"
import { statusIn } from "./owner.js"

interface Step {
    heading: string
    text: string
    links: Html
    isDone: boolean
}

/** `drops` are the published ones, newest first. */
function stepsOf({ firstDrop, mailbox, crowds }: Demo, drops: Schemas["Sale"][]): Step[] {
    const receipts = mailbox.mailsIn("You").filter(mail => mail.kind === "receipt")
    const newest = drops.find(drop => drop.phase !== "closed")?.id ?? firstDrop
    const onSale = drops.findLast(drop => drop.phase === "open" && !drop.sold_out)?.id
    return [{
        heading: "Buy a sweater",
        text: onSale ? "Sign in with any address, and pay without a card." : "Nothing is on sale now. Start a drop in step 3.",
        links: html`<a class="button" href="/s/${onSale ?? firstDrop}">Go to the drop</a>`,
        isDone: receipts.length > 0,
    }, {
        heading: "Read your receipt",
        text: "All of the shop's mails arrive in the demo's mailbox.",
        links: html`<a class="button" href="/demo/mails">Open the mailbox</a>`,
        isDone: receipts.some(mail => mailbox.read.has(mail)),
    }, {
        heading: "Start your own drop",
        text: "Enter the units and a closing time. Sell to the fastest, by waiting line or by draw.",
        links: html`<a class="button" href="/demo/staff/new-drop?copy=${firstDrop}">Sign in as the owner</a>`,
        isDone: drops.some(drop => drop.id !== firstDrop),
    }, {
        heading: "Watch a crowd buy it",
        text: "Simulated buyers sign in, compete for the units, and pay.",
        links: html`<a class="button" href="/demo/drops/${newest}">Go to the crowd</a>`,
        isDone: [...crowds.values()].some(crowd => crowd.count("paid") > 0),
    }]
}

function row(path: string, title: string, detail: string): Html {
    return html`<li><a href="${path}"><span>${title}</span> <small>${detail}</small></a></li>`
}

export async function guidePage(demo: Demo): Promise<Page> {
    const drops: Schemas["Sale"][] = []
    for await (const sale of demo.shop.admin.list("listSales", {})) if (!sale.draft) drops.unshift(sale)
    const steps = stepsOf(demo, drops), next = steps.find(step => !step.isDone)
    const items = steps.map(step => html`<li class="${step.isDone && "done"}" aria-current="${step === next ? "step" : "false"}">
<h2>${step.heading}</h2><p>${step.text}</p>${step.links}</li>`)
    const rows = await Promise.all(drops.map(async drop => row(`/demo/drops/${drop.id}`, drop.title, await statusIn(demo, drop))))
    return {
        title: "Try a whole shop",
        body: html`<p class="lead">Three holdfast nodes, PostgreSQL and the checkout service are running on this machine.
Stripe and the mail server are stand-ins, so no money moves and no mail is sent.</p>
<div class="columns" id="guide" data-live><ol class="steps">${items}</ol><div>
<a href="/s/${demo.firstDrop}"><img src="/demo/sweater.png" width="1080" height="860" alt="The sweater that is on sale"></a>
<h2>Behind the shop</h2><ul class="rows">
${row("/demo/staff/drops", "Owner's page", "Drops and revenue")}
${row("/demo/staff", "Staff page", "Find, refund and ship orders")}
${row("/dashboard", "Operator's dashboard", "Nodes and load")}</ul>
<h2>Drops</h2><ul class="rows">${rows}</ul>
</div></div>
<p class="lead">Ctrl-C in the terminal stops the demo and removes its data. To open a real shop, follow
<code>docs/guides/first-drop.md</code>.</p>`,
    }
}

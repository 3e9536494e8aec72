// The shop of integrations/demo: the tests' fixture with a first drop, behind one address. The product runs unchanged.
import { readFileSync } from "node:fs"
import { createServer } from "node:http"
import { listen, reservePort, type Settings, Shop } from "../support/index.js"
import { Crowd } from "./crowd.js"
import { ASSETS } from "./layout.js"
import { Mailbox } from "./mailbox.js"
import { fillIn, OWNER, publishDrop, signInOwner } from "./owner.js"
import { demoApp } from "./routes.js"

const BRAND = { shop: "Halden", accent: "#1d3557", price_note: "VAT and standard delivery included" }
const FIRST_DROP = {
    title: "Harbour Sweater", description: "Knitted from merino wool in a single run.",
    picture_text: "A white sweater with blue stripes", pasted: "S\t20\t129.00\nM\t40\t129.00\nL\t20\t129.00",
}

function settingsOf(url: string, gatewayUrl: string, serviceUrl: string): Settings {
    const role = { addresses: [OWNER] }
    // The visitor's drop can have any currency. The first one is the form's default.
    const free = Object.fromEntries(["EUR", ...Intl.supportedValuesOf("currency")].map(currency => [currency, 0]))
    return {
        listen: new URL(serviceUrl).host, front_page: true, holdfast: { url, api_url: gatewayUrl },
        owner: role, support: role, warehouse: role, accounting: role,
        stripe: {
            test_payments_take_stock: true,
            countries: ["DE", "ES", "FR", "GB", "US"],
            delivery: [{ label: "Standard", amounts: free }, { label: "Express", amounts: { EUR: 490, GBP: 490, USD: 490 } }],
        },
    }
}

export class Demo {
    readonly url: string
    readonly mailbox: Mailbox
    /** By sale. */
    readonly crowds = new Map<string, Crowd>()
    firstDrop = ""
    private readonly server = createServer({ keepAliveTimeout: 600_000 })

    private constructor(readonly shop: Shop, readonly serviceUrl: string, private readonly crowdMs: number) {
        this.url = new URL(shop.url).origin
        this.mailbox = new Mailbox(shop.mail)
        this.server.on("request", demoApp(this))
    }

    /** A crowd arrives within `crowdMs`. Call `stop` afterwards. */
    static async start(crowdMs: number): Promise<Demo> {
        // In a container, the host reaches only the port that tools/machine/container has published.
        const port = Number(process.env.DEMO_PUBLISHED_PORTS) || await reservePort()
        const serviceUrl = `http://127.0.0.1:${await reservePort()}`
        const shop = await Shop.start({
            name: "checkout", // The dashboard recognises the service by this name.
            nodes: 3, backup: true, port, prefix: "/shop", stripeKey: "sk_test_demo", serve: false,
        })
        const demo = new Demo(shop, serviceUrl, crowdMs)
        try {
            await listen(demo.server, port)
            shop.configure(settingsOf(demo.url, shop.cluster.url, serviceUrl))
            await shop.service.start()
            await demo.openFirstDrop()
            return demo
        } catch (error) {
            await demo.stop()
            throw error
        }
    }

    crowdOf(sale: string): Crowd {
        const crowd = this.crowds.get(sale) ?? new Crowd(this.shop, sale, this.crowdMs)
        this.crowds.set(sale, crowd)
        return crowd
    }

    async stop(): Promise<void> {
        for (const crowd of this.crowds.values()) crowd.stop()
        this.server.close()
        this.server.closeAllConnections()
        await this.shop.stop()
    }

    private async openFirstDrop(): Promise<void> {
        const owner = await signInOwner(this)
        await fillIn(owner, "/staff/shop", BRAND)
        this.firstDrop = await publishDrop(owner, { ...FIRST_DROP, picture: new Blob([readFileSync(`${ASSETS}/sweater.png`)]) })
        await this.shop.idle()
        for (const mail of this.shop.mail.inbox) this.mailbox.hide(mail)
    }
}

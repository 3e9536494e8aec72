import { test } from "node:test"
import { rush } from "./drill/rush.js"
import { serveThroughGateway } from "./support/gateway.js"
import { Shop } from "./support/index.js"

/** What `holdfastctl setup` chooses for a host with 2 GB: tools/ctl/setup/sizes.c. */
const LIMITS = ["workers = 1", "connections-max = 2304", "requests-max = 2048", "buffers-max = 32MiB"]

test("900 buyers press Pay together behind the gateway, and all get their units", async t => {
    const shop = await Shop.start({ serve: false, gatewayConfig: [...LIMITS, "trusted-proxies = 127.0.0.1"] })
    t.after(() => {
        for (const line of shop.service.log.slice(-10)) t.diagnostic(line)
        return shop.stop()
    })
    await serveThroughGateway(shop, { stripe: { requests_per_second: undefined } })
    t.diagnostic(JSON.stringify(await rush(shop, 900)))
    await shop.assertBalanced()
})

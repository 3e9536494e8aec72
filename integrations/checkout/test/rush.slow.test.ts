import { test } from "node:test"
import { rush } from "./drill/rush.js"
import { Shop } from "./support/index.js"

test("900 buyers press Pay together, and all get their units", async t => {
    const shop = await Shop.start({ config: { stripe: { requests_per_second: undefined } } })
    t.after(() => {
        for (const line of shop.service.log.slice(-10)) t.diagnostic(line)
        return shop.stop()
    })
    t.diagnostic(JSON.stringify(await rush(shop, 900)))
    await shop.assertBalanced()
})

// The plug-in's connections to holdfast. Only the checks at the start use them directly. All else goes through claim.ts.
import { Holdfast } from "@holdfast/client"
import type { Options } from "./options.js"

export const CLIENTS = Symbol("HoldfastClients")
const CALL_TIMEOUT_MS = 5000

export interface Clients {
    shop: Holdfast
    /** For the administration listener. A shop without carts has none. */
    warehouse: Holdfast | null
}

export function createClients({ url, apiUrl, key, carts }: Options): Clients {
    return {
        shop: new Holdfast({ url: apiUrl ?? url, token: key, timeoutMs: CALL_TIMEOUT_MS }),
        warehouse: carts ? new Holdfast({ url: carts.adminUrl, token: carts.warehouseKey, timeoutMs: CALL_TIMEOUT_MS }) : null,
    }
}

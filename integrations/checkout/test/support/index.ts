export { Signal, until } from "@holdfast/fixture"
export { Cluster } from "./cluster.js"
export { type Mail, MailServer, tokenIn } from "./mail.js"
export { listen, reservePort } from "./ports.js"
export { Service } from "./service.js"
export {
    type Buyer, locationOf, type Purchase, type SaleOptions, type Settings, Shop, type ShopOptions, STAFF,
} from "./shop.js"
export type { Operation } from "./stripe/api.js"
export type { Payment } from "./stripe/payments.js"
export type { Checkout, Choices } from "./stripe/sessions.js"
export { type ApiRequest, type Hook, StripeStandIn } from "./stripe/stand-in.js"

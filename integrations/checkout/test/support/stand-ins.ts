// Runs the Stripe stand-in and an SMTP server that prints its mails, to try the service without a Stripe account.
import { MailServer } from "./mail.js"
import { LIMITS } from "./stripe/account.js"
import { StripeStandIn } from "./stripe/stand-in.js"

const DEBIT_MS = 30_000

const [stripePort, smtpPort, serviceUrl = "", ...surplus] = process.argv.slice(2)
const isPort = (text = "") => /^\d+$/.test(text) && Number(text) < 65_536
const isUrl = (text: string) => /^https?:/.test(text) && URL.canParse(text)
if (!isPort(stripePort) || !isPort(smtpPort) || !isUrl(serviceUrl) || surplus.length > 0) {
    console.error("usage: node stand-ins.js STRIPE_PORT SMTP_PORT SERVICE_URL\n" +
        "example: node stand-ins.js 12111 2525 http://127.0.0.1:8443")
    process.exit(2)
}

const [stripe, mail] = await Promise.all([
    StripeStandIn.start({ port: Number(stripePort), key: "sk_test_standin", webhookSecret: "whsec_standin" }),
    MailServer.start(Number(smtpPort)),
]).catch((error: unknown) => {
    console.error(String(error))
    process.exit(1)
})
stripe.account.limits = LIMITS.sandbox
stripe.webhooks.url = `${serviceUrl.replace(/\/$/, "")}/events/stripe`
mail.onMail = ({ to, subject, text }) => console.log(`\nTo: ${to.join(", ")}\nSubject: ${subject}\n\n${text}`)

let reported = ""
setInterval(() => {
    if (stripe.webhooks.lastFailure !== reported) console.error(`An event was not accepted: ${stripe.webhooks.lastFailure}`)
    reported = stripe.webhooks.lastFailure
    for (const checkout of stripe.sessions.all.values()) {
        const charge = checkout.payment?.charge
        if (charge?.status === "pending" && charge.created * 1000 + DEBIT_MS < Date.now()) checkout.succeed()
    }
}, 1000)

console.log(`stripe.api_url = "${stripe.url}"
mail.smtp_url = "${mail.url}"
Stripe's key is ${stripe.key}, and its webhook secret is ${stripe.webhooks.secret}.
Events go to ${stripe.webhooks.url}. Direct debits succeed after ${DEBIT_MS / 1000} s. Mails appear below.`)

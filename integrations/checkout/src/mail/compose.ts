/** Writes a mail when it is about to be sent, from the state at that time. A mail that is no longer true is dropped. */
import type { Schemas } from "@holdfast/client"
import { createLink, findBuyer, findLink, LINK_MINUTES, linkUrl, type Buyer } from "../buyers.js"
import type { Queryable } from "../database.js"
import { unlessMissing } from "../errors.js"
import { NotYet } from "../jobs.js"
import type { Address } from "../payments/sessions.js"
import { articleName, titleOf, type Sale } from "../sales.js"
import type { Service } from "../service.js"
import { WORDS, type Language } from "../words/index.js"
import type { Mail } from "./queue.js"

export interface Message {
    to: string
    language: Language
    subject: string
    paragraphs: string[]
}

type Text = Pick<Message, "subject" | "paragraphs">
type Of<Kind> = Mail & { kind: Kind }

function money(amount: number, sale: Sale, language: Language): string {
    const digits = sale.currency_decimals ?? 2
    return new Intl.NumberFormat(language, {
        style: "currency", currency: sale.currency, minimumFractionDigits: digits, maximumFractionDigits: digits,
    }).format(amount / 10 ** digits)
}

function time(date: Date, language: Language): string {
    return new Intl.DateTimeFormat(language,
        { day: "numeric", month: "long", hour: "numeric", minute: "2-digit", timeZoneName: "short" }).format(date)
}

function bill(order: Schemas["Order"], sale: Sale, language: Language): string {
    const words = WORDS[language].order
    const row = (label: string, amount: number) => `${label}${words.colon}${money(amount, sale, language)}`
    return [
        words.heading(order.reference ?? order.order_id),
        ...order.lines.map(line => row(`${line.quantity} × ${articleName(sale, line.sku)}`, line.quantity * line.unit_price)),
        ...(order.extras ?? []).map(extra => row(extra.label, extra.amount)),
        row(words.total, order.amount),
    ].join("\n")
}

async function deliveryAddress(db: Queryable, order: string, { user_id, language }: Buyer): Promise<string[]> {
    const { rows } = await db.query<{ address: Address }>(`
        SELECT address FROM checkout.addresses JOIN checkout.sessions ON id = session_id
        WHERE order_id = $1 AND state = 'paid' AND addresses.user_id = $2`, [order, user_id])
    return rows.map(({ address: { name, line1, line2, postal_code, city, state, country } }) => [
        WORDS[language].order.address, name, line1, line2, [postal_code, city].join(" ").trim(), state, country,
    ].filter(line => line).join("\n"))
}

/** The payment job decides which address belongs to a receipt, and whether a last-second payment saves an order. */
async function awaitPaymentJob(db: Queryable, order: string): Promise<void> {
    const { rowCount } = await db.query(`
        SELECT FROM checkout.sessions JOIN checkout.jobs ON queue = 'payment' AND key = id
        WHERE order_id = $1 AND state IN ('open', 'pending') AND (due_at <= now() OR failures > 0)`, [order])
    if (rowCount) throw new NotYet("The order's payment has not been settled yet.")
}

async function aboutOrder(service: Service, db: Queryable, mail: Mail & { order: string }, sale: Sale, buyer: Buyer):
    Promise<Text | undefined> {
    const { language } = buyer
    const words = WORDS[language].mail
    if (mail.kind !== "turn") await awaitPaymentJob(db, mail.order)
    const order = await service.order(mail.order)
    if (!order) return undefined
    const title = titleOf(sale)
    if (mail.kind === "receipt") return {
        subject: words.receipt.subject(title),
        paragraphs: [words.receipt.text, bill(order, sale, language), ...await deliveryAddress(db, mail.order, buyer),
            `${words.receipt.link}\n${service.salePage(sale.id)}`],
    }
    if (mail.kind === "expired") return order.status !== "expired" ? undefined : {
        subject: words.expired.subject(title),
        paragraphs: [words.expired.text(order.order_id), `${words.expired.link}\n${service.salePage(sale.id)}`],
    }
    if (order.status !== "pending_payment" || order.payment_pending || !order.pay_by) return undefined
    const deadline = new Date(order.pay_by)
    const link = await createLink(db, { email: buyer.email, sale_id: sale.id, language }, deadline)
    return {
        subject: words.turn.subject(title),
        paragraphs: [words.turn.text(time(deadline, language)), linkUrl(service, link), bill(order, sale, language),
            words.private],
    }
}

async function notDrawn(service: Service, mail: Of<"not-drawn">, sale: Sale, buyer: Buyer): Promise<Text | undefined> {
    const words = WORDS[buyer.language].mail.notDrawn
    const entry = await unlessMissing(service.holdfast.call("getEntry", { path: { sale: sale.id, user: mail.user } }))
    if (entry?.state === "ordered" || entry?.state === "left") return undefined
    const paragraphs = entry?.state === "waiting" ? [words.text, words.waiting] : [words.text]
    return { subject: words.subject(titleOf(sale)), paragraphs }
}

function refunded(mail: Of<"refunded">, sale: Sale, buyer: Buyer): Text {
    const words = WORDS[buyer.language].mail.refunded
    return {
        subject: words.subject(titleOf(sale)),
        paragraphs: [...mail.accepted ? [] : [words.notAccepted],
            words.text(money(mail.amount, sale, buyer.language), mail.order)],
    }
}

async function signIn(service: Service, db: Queryable, mail: Of<"sign-in">): Promise<Message | undefined> {
    const link = await findLink(db, mail.link)
    if (!link?.usable) return undefined
    const words = WORDS[link.language]
    const sale = link.sale_id === null ? undefined : await service.sales.get(link.sale_id)
    return {
        to: link.email, language: link.language,
        subject: words.mail.signIn.subject(sale ? titleOf(sale) : words.page.warehouse),
        paragraphs: [words.mail.signIn.text(LINK_MINUTES), linkUrl(service, link.id), words.mail.private,
            words.mail.signIn.notYou, ...signature(sale)],
    }
}

async function forStaff(service: Service, { advice, payment }: Of<"staff">): Promise<Message> {
    const envelope = { to: service.config.mail.staff, language: "en" } as const
    if (!payment) return { ...envelope, subject: "The checkout service needs your attention", paragraphs: [advice] }
    const sale = await service.sales.get(payment.sale)
    const amount = sale ? money(payment.amount, sale, "en") : `${payment.amount} minor units`
    return {
        ...envelope, subject: `The payment of order ${payment.order} needs your attention`,
        paragraphs: [advice, `Order: ${payment.order}\nPayment: ${payment.id}\nAmount: ${amount}`],
    }
}

function signature(sale: Sale | undefined): string[] {
    const lines = [sale?.page.shop, sale?.page.help_url].filter(line => line)
    return lines.length > 0 ? [lines.join("\n")] : []
}

export async function compose(service: Service, db: Queryable, mail: Mail): Promise<Message | undefined> {
    if (mail.kind === "sign-in") return signIn(service, db, mail)
    if (mail.kind === "staff") return forStaff(service, mail)
    const sale = await service.sales.get(mail.sale)
    const buyer = await findBuyer(db, mail.user)
    if (!buyer || !sale) return undefined
    const text = mail.kind === "refunded" ? refunded(mail, sale, buyer)
        : mail.kind === "not-drawn" ? await notDrawn(service, mail, sale, buyer)
            : await aboutOrder(service, db, mail, sale, buyer)
    return text && { ...text, to: buyer.email, language: buyer.language, paragraphs: [...text.paragraphs, ...signature(sale)] }
}

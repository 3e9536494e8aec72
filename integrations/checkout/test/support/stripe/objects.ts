// New objects, each a complete value of the library's type, so that tsc compares the stand-in with Stripe's API description.
import { randomBytes } from "node:crypto"
import type Stripe from "stripe"
import type { IntentData, RefundParameters, SessionParameters } from "./parameters.js"

/** tsc fails when the library moves to another version; the stand-in must then be compared with it again. */
export const API_VERSION: Stripe.LatestApiVersion = "2026-12-16.endive"

export function newId(prefix: string): string {
    return `${prefix}_${randomBytes(12).toString("hex")}`
}

export function now(): number {
    return Math.floor(Date.now() / 1000)
}

export function newShippingRate(option: NonNullable<SessionParameters["shipping_options"]>[number]): Stripe.ShippingRate {
    const { display_name, fixed_amount, tax_behavior = "unspecified", type } = option.shipping_rate_data
    return {
        id: newId("shr"), object: "shipping_rate", active: false, created: now(), livemode: false, metadata: {},
        display_name, fixed_amount, tax_behavior, type, delivery_estimate: null, tax_code: null,
    }
}

export function newSession(
    given: SessionParameters, rates: Stripe.ShippingRate[], origin: string, live = false,
): Stripe.Checkout.Session {
    const id = newId(live ? "cs_live" : "cs_test"), taxed = given.automatic_tax?.enabled ?? false
    const subtotal = given.line_items.reduce((sum, item) => sum + item.quantity * item.price_data.unit_amount, 0)
    return {
        id, object: "checkout.session", created: now(), livemode: false, mode: given.mode, ui_mode: "hosted_page",
        status: "open", payment_status: "unpaid", url: `${origin}/c/pay/${id}`,
        expires_at: given.expires_at ?? now() + 24 * 3600,
        currency: given.line_items[0]?.price_data.currency ?? null,
        amount_subtotal: subtotal,
        amount_total: subtotal,
        total_details: { amount_discount: 0, amount_shipping: 0, amount_tax: 0 },
        adaptive_pricing: given.adaptive_pricing ?? { enabled: true },
        allow_promotion_codes: given.allow_promotion_codes ?? null,
        automatic_tax: {
            enabled: taxed, liability: taxed ? { type: "self" } : null, provider: taxed ? "stripe" : null,
            status: taxed ? "requires_location_inputs" : null,
        },
        success_url: given.success_url,
        cancel_url: given.cancel_url ?? null,
        client_reference_id: given.client_reference_id ?? null,
        customer_email: given.customer_email ?? null,
        locale: given.locale ?? null,
        metadata: given.metadata ?? {},
        excluded_payment_method_types: given.excluded_payment_method_types,
        payment_method_types: ["card", "sepa_debit"].filter(type => !given.excluded_payment_method_types?.includes(type)),
        shipping_address_collection: given.shipping_address_collection ?? null,
        shipping_options: rates.map(rate => ({ shipping_amount: rate.fixed_amount?.amount ?? 0, shipping_rate: rate.id })),
        custom_fields: [], discounts: [], customer_creation: "if_required", payment_method_collection: "if_required",
        custom_text: { after_submit: null, shipping_address: null, submit: null, terms_of_service_acceptance: null },
        after_expiration: null, allowed_payment_method_types: null, billing_address_collection: null, client_secret: null,
        collected_information: null, consent: null, consent_collection: null, currency_conversion: null, customer: null,
        customer_account: null, customer_details: null, integration_identifier: null, invoice: null, invoice_creation: null,
        managed_payments: null, origin_context: null, payment_intent: null, payment_link: null,
        payment_method_configuration_details: null, payment_method_options: null, permissions: null, recovered_from: null,
        saved_payment_method_options: null, setup_intent: null, shipping_cost: null, submit_type: null, subscription: null,
        wallet_options: null,
    }
}

export function newIntent(amount: number, currency: string, data: IntentData): Stripe.PaymentIntent {
    return {
        id: newId("pi"), object: "payment_intent", created: now(), livemode: false, status: "requires_payment_method",
        amount, currency, amount_capturable: 0, amount_received: 0, capture_method: "automatic_async",
        confirmation_method: "automatic", description: data?.description ?? null, metadata: data?.metadata ?? {},
        payment_method_types: ["card"],
        allowed_payment_method_types: null, application: null, application_fee_amount: null, automatic_payment_methods: null,
        canceled_at: null, cancellation_reason: null, client_secret: null, customer: null, customer_account: null,
        excluded_payment_method_types: null, last_payment_error: null, latest_charge: null, managed_payments: null,
        next_action: null, on_behalf_of: null, payment_method: null, payment_method_configuration_details: null,
        payment_method_options: null, payment_record: null, processing: null, receipt_email: null, review: null,
        setup_future_usage: null, shipping: null, source: null, statement_descriptor: null, statement_descriptor_suffix: null,
        transfer_group: null,
    }
}

/** It has no `refunds`: Stripe includes them only on request. */
export function newCharge(intent: Stripe.PaymentIntent, method: string, created: number): Stripe.Charge {
    return {
        id: newId(method === "card" ? "ch" : "py"), object: "charge", created, livemode: false, status: "pending",
        amount: intent.amount, currency: intent.currency, amount_captured: 0, amount_refunded: 0,
        captured: false, paid: false, disputed: false, refunded: false,
        payment_intent: intent.id, description: intent.description, metadata: { ...intent.metadata },
        payment_method: newId("pm"), payment_method_details: { type: method }, fraud_details: {},
        billing_details: { address: null, email: null, name: null, phone: null, tax_id: null },
        application: null, application_fee: null, application_fee_amount: null, balance_transaction: null,
        calculated_statement_descriptor: null, customer: null, failure_balance_transaction: null, failure_code: null,
        failure_message: null, on_behalf_of: null, outcome: null, receipt_email: null, receipt_number: null,
        receipt_url: null, review: null, shipping: null, source: null, source_transfer: null, statement_descriptor: null,
        statement_descriptor_suffix: null, transfer_data: null, transfer_group: null,
    }
}

export function newRefund(charge: Stripe.Charge, amount: number, given: RefundParameters): Stripe.Refund {
    return {
        id: newId("re"), object: "refund", created: now(), status: "pending", amount, currency: charge.currency,
        charge: charge.id, payment_intent: charge.payment_intent, payment_method: charge.payment_method,
        metadata: given.metadata ?? {}, reason: given.reason ?? null,
        application: null, balance_transaction: null, customer: null, customer_account: null, receipt_number: null,
        source_transfer_reversal: null, transfer_reversal: null,
    }
}

/** It begins as an inquiry, which moves no money. */
export function newDispute(charge: Stripe.Charge, amount: number): Stripe.Dispute {
    return {
        id: newId("du"), object: "dispute", created: now(), livemode: false, status: "warning_needs_response",
        amount, currency: charge.currency, charge: charge.id, payment_intent: charge.payment_intent, reason: "fraudulent",
        balance_transactions: [], is_charge_refundable: true, enhanced_eligibility_types: [], metadata: {},
        intended_submission_method: null,
        evidence_details: {
            due_by: now() + 7 * 24 * 3600, enhanced_eligibility: {}, has_evidence: false, past_due: false, submission_count: 0,
            submission_method: "not_submitted",
        },
        evidence: {
            enhanced_evidence: {},
            access_activity_log: null, appeal: null, billing_address: null, cancellation_policy: null,
            cancellation_policy_disclosure: null, cancellation_rebuttal: null, customer_communication: null,
            customer_email_address: null, customer_name: null, customer_purchase_ip: null, customer_signature: null,
            duplicate_charge_documentation: null, duplicate_charge_explanation: null, duplicate_charge_id: null,
            product_description: null, receipt: null, refund_policy: null, refund_policy_disclosure: null,
            refund_refusal_explanation: null, service_date: null, service_documentation: null, shipping_address: null,
            shipping_carrier: null, shipping_date: null, shipping_documentation: null, shipping_tracking_number: null,
            uncategorized_file: null, uncategorized_text: null,
        },
    }
}

export function newTransaction(
    source: { id: string, currency: string }, type: Stripe.BalanceTransaction.Type, amount: number, fee: number,
): Stripe.BalanceTransaction {
    return {
        id: newId("txn"), object: "balance_transaction", created: now(), available_on: now(), status: "available",
        type, amount, fee, net: amount - fee, currency: source.currency, source: source.id, balance_type: "payments",
        reporting_category: type !== "adjustment" ? type : amount < 0 ? "dispute" : "dispute_reversal",
        fee_details: fee === 0 ? []
            : [{ amount: fee, currency: source.currency, type: "stripe_fee", application: null, description: null }],
        description: null, exchange_rate: null,
    }
}

/** All of an event but its `type` and `data`. */
export function envelope(): Omit<Stripe.CheckoutSessionCompletedEvent, "type" | "data"> {
    return {
        id: newId("evt"), object: "event", api_version: API_VERSION, created: now(), livemode: false, pending_webhooks: 1,
        request: { id: null, idempotency_key: null },
    }
}

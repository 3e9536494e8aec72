/** holdfast counts in the minor units of ISO 4217. Stripe has other decimal places for a few currencies. */
import { ConfigError } from "../config.js"

/** Stripe's units for one of holdfast's, as a power of ten. */
const EXPONENTS: Record<string, number> = { ISK: 2, UGX: 2, MGA: -2 }

function scale(amount: number, exponent: number): number {
    return exponent >= 0 ? amount * 10 ** exponent : amount / 10 ** -exponent
}

export function toStripe(amount: number, currency: string): number {
    const converted = scale(amount, EXPONENTS[currency.toUpperCase()] ?? 0)
    if (!Number.isInteger(converted)) throw new ConfigError(`Stripe accepts only whole amounts of ${currency.toUpperCase()}.`)
    return converted
}

export function fromStripe(amount: number, currency: string): number {
    return Math.round(scale(amount, -(EXPONENTS[currency.toUpperCase()] ?? 0)))
}

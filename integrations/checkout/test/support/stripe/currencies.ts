// Stripe's units, after https://docs.stripe.com/currencies. Deliberately independent of the service's own table.

const ZERO_DECIMAL = "bif clp djf gnf jpy kmf krw mga pyg rwf vnd vuv xaf xof xpf".split(" ")
const THREE_DECIMAL = "bhd jod kwd omr tnd".split(" ")
const MINIMUM: Record<string, number> = { gbp: 30, dkk: 250, nok: 300, sek: 300, czk: 1500, huf: 17500, pln: 200, isk: 7000 }

export const MAXIMUM_CHARGE = 99_999_999

export function decimals(currency: string): number {
    return ZERO_DECIMAL.includes(currency) ? 0 : THREE_DECIMAL.includes(currency) ? 3 : 2
}

/** Amounts must be multiples of this. ISK and UGX are written with two decimals that are always 00. */
export function step(currency: string): number {
    return ["isk", "ugx"].includes(currency) ? 100 : THREE_DECIMAL.includes(currency) ? 10 : 1
}

export function minimumCharge(currency: string): number {
    return MINIMUM[currency] ?? 50
}

/** For example "12.50 EUR". */
export function format(amount: number, currency: string): string {
    return `${(amount / 10 ** decimals(currency)).toFixed(decimals(currency))} ${currency.toUpperCase()}`
}

export interface HoldfastOptions {
    /** The gateway's public address, where buyers find /s/SALE. */
    url: string
    /** The address at which Vendure reaches the public listener. The default is `url`. */
    apiUrl?: string
    /** An API key with the role `shop`. */
    key: string
    /** The gateway's secrets for user tokens and for order tokens, without the final newline. */
    userSecret: string
    /** During a rotation, it is a list of secrets. */
    checkoutSecret: string | string[]
    /** The storefront's sign-in page. `{next}` is replaced with the path on Vendure's server to return to. */
    signInUrl: string
    /** The storefront's checkout page. */
    checkoutUrl: string
}

export const OPTIONS = Symbol("HoldfastOptions")

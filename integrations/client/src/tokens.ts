// The two tokens between a shop and holdfast: who a buyer is, and what an order costs.
import { errors, jwtVerify, SignJWT } from "jose"

export interface OrderToken {
    order_id: string
    sale_id: string
    /** The user ID. */
    sub: string
    amount: number
    currency: string
    /** The payment deadline, in seconds since 1970. */
    exp: number
}

/** As the gateway reads a line of its secret file. */
function keyOf(secret: string): Uint8Array {
    const key = Buffer.from(secret.replace(/\r?\n$/, ""))
    if (key.length < 32 || key.length > 128 || key.includes("\n")) {
        throw new TypeError("the secret must be one line of 32 to 128 bytes")
    }
    return key
}

/** A token with which a buyer's browser calls holdfast. By default it is valid for one hour. */
export async function signUserToken(
    userId: string,
    secret: string,
    { expiresInSeconds = 3600, claims }: { expiresInSeconds?: number, claims?: Record<string, unknown> } = {},
): Promise<string> {
    if (typeof userId !== "string" || userId === "") {
        throw new TypeError("userId must be a non-empty string")
    }
    return await new SignJWT(claims)
        .setProtectedHeader({ alg: "HS256", typ: "JWT" })
        .setSubject(userId)
        .setExpirationTime(Math.floor(Date.now() / 1000 + expiresInSeconds))
        .sign(keyOf(secret))
}

/** The claims of the token in a checkout URL. Throws an error of `jose` if no secret has signed it, or if it has expired. */
export async function verifyOrderToken(token: string, secret: string | string[]): Promise<OrderToken> {
    const rules = {
        algorithms: ["HS256"],
        typ: "order+jwt",
        requiredClaims: ["order_id", "sale_id", "sub", "amount", "currency", "exp"],
    }
    for (const key of [secret].flat().map(keyOf)) {
        try {
            return (await jwtVerify<OrderToken>(token, key, rules)).payload
        } catch (error) {
            if (!(error instanceof errors.JWSSignatureVerificationFailed)) {
                throw error
            }
        }
    }
    throw new errors.JWSSignatureVerificationFailed()
}

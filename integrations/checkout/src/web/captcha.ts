/** Cloudflare Turnstile and hCaptcha, which differ only in their addresses and names. */
import type { Request } from "express"
import type { Config } from "../config.js"
import { fetchHttp1 } from "../http1.js"
import { field, html, type Html } from "./html.js"

type Captcha = NonNullable<Config["sign_in"]["captcha"]>

const PROVIDERS = {
    turnstile: {
        script: "https://challenges.cloudflare.com/turnstile/v0/api.js", sources: "https://challenges.cloudflare.com",
        verify: "https://challenges.cloudflare.com/turnstile/v0/siteverify", name: "cf-turnstile",
    },
    hcaptcha: {
        script: "https://js.hcaptcha.com/1/api.js", sources: "https://hcaptcha.com https://*.hcaptcha.com",
        verify: "https://api.hcaptcha.com/siteverify", name: "h-captcha",
    },
}

export function captchaWidget(captcha: Captcha): { markup: Html, sources: string } {
    const { script, sources, name } = PROVIDERS[captcha.provider]
    const markup = html`<script src="${script}" async></script><div class="${name}" data-sitekey="${captcha.site_key}"></div>`
    return { sources, markup }
}

/** Throws if the provider cannot say. Nobody signs in without its consent. */
export async function solvedCaptcha(captcha: Captcha, request: Request): Promise<boolean> {
    const { verify, name } = PROVIDERS[captcha.provider]
    const token = field(request, `${name}-response`)
    if (!token) return false
    const response = await fetchHttp1(captcha.verify_url ?? verify, {
        method: "POST", signal: AbortSignal.timeout(10_000),
        body: new URLSearchParams({ secret: captcha.secret_file.newest, response: token, remoteip: request.ip ?? "" }),
    })
    if (response.status >= 500 || response.status === 429) {
        throw new Error(`The captcha provider responded with status ${response.status}.`)
    }
    const result = await response.json() as { "success"?: unknown, "error-codes"?: string[] }
    const fault = result["error-codes"]?.find(code => /secret|internal/.test(code))
    if (fault) throw new Error(`The captcha provider responded with ${fault}.`)
    return result.success === true
}

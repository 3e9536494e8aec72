/**
 * The source of a mail. All mails have the same two parts, and the library's general composer, which streams each part
 * separately, would be the largest share of a sign-in's CPU time.
 */
import addressparser from "nodemailer/lib/addressparser"
import { encodeWord, foldLines, quoteString } from "nodemailer/lib/mime-funcs"
import { normalizeAddress } from "../address.js"
import { htmlPart, textPart, type Message } from "./layout.js"

/** Base64 has no hyphen, so no part can contain it. */
const BOUNDARY = "holdfast-part"

/** Text that looks like an encoded word is encoded too, because the reader's program would decode it. */
function headerText(text: string, asPlain = (line: string) => line): string {
    const line = text.replace(/\p{Cc}+/gu, " ")
    return /[^ -~]|=\?/.test(line) ? encodeWord(line, "B", 52) : asPlain(line)
}

/** The library refuses some names that the configuration accepts, such as one with an unquoted @. They are taken literally. */
function splitSender(from: string): { name: string, address: string } {
    const mailbox = addressparser(from, { flatten: true }).find(entry => entry.address)
    if (mailbox) return mailbox
    const [, name = "", address = from] = /^([^<]*)<(.*)>$/.exec(from) ?? []
    return { name: name.trim(), address: address.trim() }
}

/** The option mail.from, for the envelope and for the header. */
export function parseSender(from: string): { address: string, header: string } {
    const { name, address: given } = splitSender(from)
    // Providers can compare the local part with the verified sender's by case.
    const address = `${given.split("@")[0]}@${(normalizeAddress(given) ?? given).split("@")[1]}`
    return { address, header: name ? `${headerText(name, quoteString)} <${address}>` : address }
}

function part(type: string, text: string): string[] {
    const encoded = Buffer.from(text.replace(/\r?\n/g, "\r\n")).toString("base64")
    return [`--${BOUNDARY}`, `Content-Type: ${type}; charset=utf-8`, "Content-Transfer-Encoding: base64", "",
        ...encoded.match(/.{1,76}/g) ?? []]
}

export function sourceOf(message: Message, headers: { from: string, messageId: string, kind: string }): string {
    return [
        foldLines(`From: ${headers.from}`),
        `To: <${message.to}>`,
        foldLines(`Subject: ${headerText(message.subject)}`),
        `Date: ${new Date().toUTCString().replace("GMT", "+0000")}`,
        `Message-ID: ${headers.messageId}`,
        `X-Holdfast-Mail: ${headers.kind}`,
        "Auto-Submitted: auto-generated",
        "MIME-Version: 1.0",
        `Content-Language: ${message.language}`,
        `Content-Type: multipart/alternative; boundary="${BOUNDARY}"`,
        "",
        ...part("text/plain", textPart(message)),
        ...part("text/html", htmlPart(message)),
        `--${BOUNDARY}--`,
        "",
    ].join("\r\n")
}

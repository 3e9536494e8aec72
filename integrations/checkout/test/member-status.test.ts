// The subscription columns of members' lists, as newsletter tools, shops and spreadsheets write them.
import assert from "node:assert/strict"
import { test } from "node:test"
import { readMemberList } from "../src/members/read.js"
import { workbook } from "./support/workbook.js"

const read = (...rows: string[]) => readMemberList(Buffer.from(rows.join("\n")))

/** The headings, the rows that are included, and those that are left out. */
const EXPORTS: Record<string, [string, string[], string[]]> = {
    "a flag": ["Subscribed", ["1", "1.0", "１", "TRUE", " Yes ", "WAHR", "Sí", "=\"1\""], ["0", "'0", "false", "N", "FAUX", "否"]],
    "a negative flag": ["unsubscribed", ["false", "0", "no", "", "NULL"], ["true", "1", "yes", "Unsubscribed"]],
    "a time of leaving": ["unsubscribed_at", ["", "0000-00-00 00:00:00", "\\N"],
        ["2026-03-01T10:00:00Z", "1.3.2026", "3/1/26 10:00", "Mar 1, 2026", "01-Mar-26", "Sun Mar 01 2026", "46082", "1772359200"]],
    "a status": ["Status", ["Active", "confirmed", "Abonné"], ["inactive", "pending", "junk", "nonSubscribed", "Désabonné"]],
    "Mailchimp": ["OPTIN_TIME;CLEAN_TIME", ["2026-01-01 10:00:00;"], [";2026-01-01 10:00:00"]],
    "Klaviyo": ["Email Marketing Consent;Email Suppressions;SMS Marketing Consent", ["SUBSCRIBED;[];UNSUBSCRIBED"],
        ["NEVER_SUBSCRIBED;[];SUBSCRIBED", 'SUBSCRIBED;"[""HARD_BOUNCE""]";']],
    "Shopify": ["Accepts Email Marketing;Accepts SMS Marketing;Tax Exempt", ["yes;no;no"], ["no;yes;yes"]],
    "Brevo": ["_SUBSCRIBED;_BLOCKLISTED", ["['email_marketing'|'sms_marketing'];", "['email_marketing'];['sms_marketing']"],
        [";['email_marketing']", "['sms_marketing'];", "[];[]"]],
    "Klaviyo's imports": ["Email Marketing Consent", ["Subscribe"], ["Unsubscribe"]],
    "a copy of Klaviyo": ["subscriptions_email_marketing_consent;Email Suppression Reason", ["SUBSCRIBED;"],
        ["UNSUBSCRIBED;", "SUBSCRIBED;SPAM_COMPLAINT"]],
    "Shopify's orders": ["Customer: Email Marketing Status", ["subscribed"], ["not_subscribed"]],
    "HubSpot": ["hs_email_optout;Opted out of email: Marketing Information;Email hard bounce reason",
        ["false;;", "false;;(No value)", "false;;N/A", "false;;-", "false;;false"],
        ["true;;", ";true;", ";;Unknown user"]],
    "other negative flags": ["globalUnsubscribe;Hard bounced", ["0;no"], ["1;no", "0;yes"]],
    "MailerLite": ["Opens;Subscribed", ["0;2026-01-01 10:00:00"], []],
    "Substack": ["active_subscription;email_disabled", ["false;false"], ["true;true"]],
    "Constant Contact": ["Email status;Email permission status;State", ["Active;Express;OR"], ["Unsubscribed;Other;OR"]],
}

for (const [name, [headings, included, leftOut]] of Object.entries(EXPORTS)) {
    test(`the columns of ${name}`, async () => {
        const rows = [...included, ...leftOut], all = rows.map((_, index) => `m${index}@mail.example`)
        for (const first of ["Email", "Reach me at"]) {
            const list = await read(`${first};${headings}`, ...rows.map((row, index) => `${all[index]};${row}`))
            assert.deepEqual([list.addresses, list.unsubscribed, list.unknownValues, list.problems],
                [all.slice(0, included.length), all.slice(included.length), [], []])
        }
    })
}

test("a workbook's numbers are flags too", async () => {
    const list = await readMemberList(Buffer.from(workbook([["Email", "Subscribed"], ["a@m.example", 1], ["b@m.example", 0]])))
    assert.deepEqual([list.addresses, list.unsubscribed], [["a@m.example"], ["b@m.example"]])
})

test("a title, or the heading of the addresses, is no status column", async () => {
    for (const first of ["Newsletter,", "Name,Newsletter"]) {
        assert.deepEqual((await read(first, "Ada,a@m.example")).addresses, ["a@m.example"])
    }
})

test("other values are reported", async () => {
    for (const heading of ["Status", "Unsubscribed", "Email Suppressions"]) {
        for (const value of ["Gold", "2", "-1", "-", "?", "x", "not yet active"]) {
            const list = await read(`Email,${heading}`, `a@m.example,${value}`, `b@m.example,${value}`)
            assert.deepEqual([list.undecided.length, list.unknownValues], [2, [{ heading, value, row: 2, count: 2 }]])
        }
    }
    const list = await read("Email,Status", ...Array.from({ length: 50 }, (_, index) => `m${index}@m.example,tier ${index}`))
    assert.deepEqual([list.undecided.length, list.unknownValues.length], [50, 20])
})

/** The mail about a draw that is overdue. Each owner gets one for each cause, and again after the times have changed. */
import type { Queryable } from "../database.js"
import { DELAY_ADVICE, findDraw, isPredictable, OBSTACLES, type Obstacle } from "../drops/draws.js"
import { dropPath, findDrop, type Drop } from "../drops/drops.js"
import { titleOf } from "../sales.js"
import type { Service } from "../service.js"
import { digest } from "../staff/versions.js"
import { formatTime } from "../words/index.js"
import type { Message } from "./layout.js"
import { queueMail, type Mail } from "./queue.js"

function recipientsOf({ config: { owner, mail } }: Service): string[] {
    return owner.addresses.length > 0 ? owner.addresses : [mail.staff]
}

export async function queueDrawReminder(service: Service, db: Queryable, drop: Drop, obstacle: Obstacle | undefined):
    Promise<void> {
    for (const recipient of recipientsOf(service).map(address => digest(address))) {
        const occasion = `${drop.id} ${drop.draws_at} ${drop.closes_at} ${obstacle ?? "delayed"} ${recipient}`
        await queueMail(service, db, { kind: "draw-reminder", occasion, sale: drop.id, recipient, obstacle })
    }
}

/** A shop without owners has no owner's page. */
function commandLineAdvice(drop: Drop, obstacle: Obstacle | undefined): string {
    const { id, phase, draw_source } = drop
    if (isPredictable(drop)) return `The announced value (${draw_source}) appears before the entries end, so it makes no fair draw.`
    const reopening = phase === "closed" ? "The sale has closed. Give it a later closing time within a day. " : ""
    const warning = obstacle === "lost" || obstacle === "early" ? `${OBSTACLES[obstacle]} ` : ""
    return `${warning}${reopening}Once the announced value (${draw_source}) is public, run: holdfastctl sale draw ${id} VALUE`
}

export async function writeDrawReminder(service: Service, mail: Mail & { kind: "draw-reminder" }): Promise<Message | undefined> {
    const { config, sales } = service
    const to = recipientsOf(service).find(address => digest(address) === mail.recipient)
    const drop = await findDrop(service, mail.sale)
    const draw = drop && await findDraw(service, drop)
    if (!to || !drop?.draws_at || !draw?.isPending || draw.obstacle !== mail.obstacle) return undefined
    const time = (value: string) => formatTime("en", new Date(value))
    const facts = `Entries: ${draw.entries}\nEnd of entries: ${time(drop.draws_at)}\nClosing time: ${time(drop.closes_at)}`
    const advice = draw.obstacle ? OBSTACLES[draw.obstacle] : DELAY_ADVICE
    const button = { label: "Open the drop's page", url: config.url + dropPath(drop.id) }
    return {
        to, language: "en", brand: sales.shopBrand, subject: `The draw has not been made: ${titleOf(drop)}`,
        blocks: config.owner.addresses.length > 0 ? [advice, facts, button] : [commandLineAdvice(drop, draw.obstacle), facts],
    }
}

/**
 * Detects that connections are queuing in the kernel. Node.js accepts only one in each turn of its event loop, and the gateway
 * opens one for each request. A busy service would therefore see a crowd one by one, while the rest of it times out.
 */

/** So many consecutive turns with a new connection are no coincidence. */
const TURNS_MIN = 8

let turns = 0
let hasAccepted = false

function endTurn(): void {
    turns = hasAccepted ? turns + 1 : 0
    if (hasAccepted) setImmediate(endTurn)
    hasAccepted = false
}

export function countConnection(): void {
    if (turns === 0 && !hasAccepted) setImmediate(endTurn)
    hasAccepted = true
}

export function hasBacklog(): boolean {
    return turns >= TURNS_MIN
}

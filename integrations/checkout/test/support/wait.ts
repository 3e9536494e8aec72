import { setTimeout as sleep } from "node:timers/promises"

/** For things that must happen. Nothing is measured against it. */
export const PATIENCE_MS = 120_000

type Nothing = false | null | undefined

/** Asks until the answer is truthy, and returns it. `what` completes "gave up waiting for". */
export async function until<T>(what: string | (() => string), ask: () => T | Nothing | Promise<T | Nothing>): Promise<T> {
    const giveUp = Date.now() + PATIENCE_MS
    for (let pause = 5; ; pause = Math.min(pause * 2, 100)) {
        const answer = await ask()
        if (answer) return answer
        if (Date.now() > giveUp) throw new Error(`gave up waiting for ${typeof what === "string" ? what : what()}`)
        await sleep(pause)
    }
}

/** A promise that somebody else resolves. */
export class Signal {
    fire: () => void = () => undefined
    readonly fired = new Promise<void>(resolve => {
        this.fire = resolve
    })
}

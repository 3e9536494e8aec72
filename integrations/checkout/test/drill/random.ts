import { createHash } from "node:crypto"

/** Numbers from 0 to 1. */
export type Random = () => number

/** Each purpose has its own sequence, so that the timing of one part does not change the choices of another. */
export function seeded(seed: number, purpose: string): Random {
    let draws = 0
    return () => createHash("sha256").update(`${seed} ${purpose} ${draws++}`).digest().readUInt32BE() / 2 ** 32
}

export function shuffled<T>(items: T[], random: Random): T[] {
    return items.map(item => ({ item, rank: random() })).sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}

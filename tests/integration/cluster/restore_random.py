#!/usr/bin/env python3
"""Plays random stories of stock across a restore, and shrinks those that end with other figures than their twins.

Usage: restore_random.py BUILD [SEED [STORIES [SHRUNK]]]
SHRUNK is the most stories to shrink, which takes minutes. Add a shrunk story to restore_stories.py.
"""
import random
import sys

import harness
from clusters.restorable_shop import open_shop
from clusters.stock_stories import Outcome, play_stories
from skips import require_postgres

STEPS = {"buy": 5, "reserve": 1, "pay": 1, "cancel": 1, "ship": 4, "unship": 1, "refund": 5, "exchange": 4, "deliver": 3,
         "break": 3, "count": 2, "chargeback": 1.5, "win": 1.5, "restock": 1}


def make_step(chance: random.Random, orders: dict[str, str], verb: str) -> str:
    """orders: the SKUs that each order has asked for."""
    if verb in ("deliver", "break", "count"):
        return f"{verb} {chance.choice('aab')}={chance.randint(0 if verb == 'count' else 1, 4)}"
    skus = "".join(dict.fromkeys(chance.choices("aaabk", k=chance.randint(1, 2))))
    cart = " ".join(f"{sku}={chance.randint(1, 3 if sku == 'a' else 2)}" for sku in skus)
    if verb in ("buy", "reserve") or not orders:
        name = chr(ord("A") + len(orders))
        orders[name] = skus
        return f"{'reserve' if verb == 'reserve' else 'buy'} {name} {cart}"
    name = chance.choice(list(orders))
    line = f"{chance.choice(orders[name])}={chance.choice((1, 1, 2))}"
    words = [verb, name]
    if verb == "exchange":
        orders[name] = skus
        words.append(cart)
    elif verb == "restock" or (verb in ("ship", "unship", "refund") and chance.random() < 0.7):
        words.append(line)
    if verb in ("refund", "exchange"):
        words += [option for option in ("shipped", "restock") if chance.random() < 0.5]
    return " ".join(words)


def make_story(chance: random.Random) -> str:
    orders: dict[str, str] = {}
    floors = [f"floor {sku}={chance.choice((-6, -2, 1))}" for sku in "ab" if chance.random() < 0.4]
    before = [f"deliver a={chance.randint(2, 9)}", f"deliver b={chance.randint(2, 9)}", *floors]
    before += [make_step(chance, orders, "buy") for _ in range(2)]
    lost: list[str] = []
    for part, most in (before, 5), (lost, 12):
        verbs = chance.choices(list(STEPS), list(STEPS.values()), k=chance.randint(1, most))
        part += [make_step(chance, orders, verb) for verb in verbs]
    after = [f"win {name}" for name in orders if f"chargeback {name}" in before + lost]
    # A restore does not tell an order that its units were restocked: docs/reference/restore-losses.md#refunds.
    inexact = {f"win {step.split()[1]}" for step in lost if step.startswith("restock")}
    return " | ".join(", ".join(step for step in part if step not in inexact) for part in (before, lost, after))


def find_wrong(stories: list[str]) -> list[Outcome]:
    with open_shop() as shop:
        return [outcome for outcome in play_stories(shop, stories) if outcome.errors]


def list_shorter(outcome: Outcome) -> list[str]:
    """Returns the stories that lack the refused steps, one step, or two neighbouring ones."""
    parts = [[step.strip() for step in part.split(",") if step.strip()] for part in outcome.story.split("|")]
    places = [(p, s) for p, part in enumerate(parts) for s in range(len(part))]
    cuts = [[(p, s) for p, s in places if parts[p][s] in outcome.refused]]
    cuts += [places[first:first + size] for size in (3, 1) for first in range(0, len(places), size)]
    return [" | ".join(", ".join(step for s, step in enumerate(part) if (p, s) not in cut) for p, part in enumerate(parts))
            for cut in cuts if cut]


def shrink(wrong: list[Outcome]) -> None:
    """One restore tries the shorter forms of all stories."""
    while wrong:
        shorter = [list_shorter(outcome) for outcome in wrong]
        found = {outcome.story: outcome for outcome in find_wrong(sorted({story for stories in shorter for story in stories}))}
        best = [min((story for story in stories if story in found), key=len, default=None) for stories in shorter]
        for outcome in (outcome for outcome, story in zip(wrong, best) if story is None):
            print(f"shrunk: {outcome.story}  {outcome.errors}", flush=True)
        wrong = [found[story] for story in dict.fromkeys(best) if story is not None]


def main(seed: int = 1, count: int = 150, shrunk_max: int = 0) -> None:
    chance = random.Random(seed)
    wrong = sorted(find_wrong([make_story(chance) for _ in range(count)]), key=lambda outcome: len(outcome.story))
    for outcome in wrong:
        print(f"wrong: {outcome.story}  {outcome.errors}")
    print(f"{len(wrong)} of {count} stories are wrong with seed {seed}", flush=True)
    shrink(wrong[:shrunk_max])
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    harness.build()
    require_postgres()
    main(*map(int, sys.argv[2:]))

#!/usr/bin/env python3
"""The checkers of tools/chaos, checked: good histories pass; each way of spoiling one (corruptions.py) is found by the
checker that is meant to find it; changes of single fields, drawn from a seed, are found too.

Usage: test_checkers.py [--seeds N] [--mutations N] [--seed N] [--steps N] [unittest arguments]

The witness concludes that a history is wrong when its search has gone back --steps times. Here that is a tenth of what
real runs get, which saves most of the time; the good histories must pass with it, too, so what fails was spoilt.
"""
import argparse
import copy
import functools
import gzip
import itertools
import json
import pathlib
import pickle
import random
import re
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parents[2] / "tools/chaos"), str(HERE.parents[2] / "tools/local")]

import check  # noqa: E402
import corruptions  # noqa: E402
import history  # noqa: E402
import synthetic  # noqa: E402
from check import effects, witness  # noqa: E402
from check.verdict import Case  # noqa: E402

OPTIONS = argparse.Namespace(seeds=3, mutations=80, seed=1, steps=6000)


def recorded():
    """A real run: three nodes, two gateways, PostgreSQL; the leader and a gateway were killed in it."""
    with gzip.open(HERE / "recorded/history.jsonl.gz", "rt", encoding="utf-8") as f:
        lines = [json.loads(text) for text in f]
    with gzip.open(HERE / "recorded/final.json.gz", "rt", encoding="utf-8") as f:
        final = json.load(f)
    return lines, final, {"nodes": 3, "seed": 1}


@functools.lru_cache(maxsize=None)
def pickled(seed, calls):
    return pickle.dumps(synthetic.make(seed, calls))


def made(seed, calls=200):
    """synthetic.make, which computes each history once; the caller may change what it gets."""
    return pickle.loads(pickled(seed, calls))


def judge(lines, final, run, only=None):
    try:
        past = history.parse(lines)
    except (ValueError, KeyError):
        return ["unreadable"]
    return check.check_case(Case(past, final, run), only).failed()


def first_to_fail(lines, final, run, names=tuple(check.CHECKERS)):
    """The first of these checkers that fails, or None. The witness comes last: to fail takes it a long search."""
    try:
        case = Case(history.parse(lines), final, run)
    except (ValueError, KeyError):
        return "unreadable"
    return next((n for n in sorted(names, key="witness".__eq__) if check.check_case(case, [n]).failed()), None)


class GoodHistories(unittest.TestCase):
    def test_recorded(self):
        lines, final, run = recorded()
        verdict = check.check_case(Case(history.parse(lines), final, run))
        self.assertTrue(verdict.ok, verdict.as_dict())
        self.assertTrue(all(r.applies and r.looked_at for r in verdict.results), verdict.as_dict())

    def test_from_seeds(self):
        for seed in range(OPTIONS.seed, OPTIONS.seed + OPTIONS.seeds):
            with self.subTest(seed=seed):
                self.assertEqual([], judge(*made(seed)))

    def test_without_postgres_expiry_is_inferred(self):
        for seed in range(OPTIONS.seed, OPTIONS.seed + OPTIONS.seeds):
            lines, final, run = made(seed)
            final["postgres"] = None
            with self.subTest(seed=seed):
                self.assertEqual([], judge(lines, final, run))
                self.assertEqual([], judge(lines, None, run))  # nor anything else of the end

    def test_a_read_says_when_an_order_expired(self):
        """The beginning of a run that was interrupted: nothing of its end was written down."""
        with gzip.open(HERE / "recorded/interrupted.jsonl.gz", "rt", encoding="utf-8") as f:
            self.assertEqual([], judge([json.loads(text) for text in f], None, {}, ["witness"]))

    def test_both_attempts_of_a_call_may_be_in_one_batch(self):
        """The first waited, nobody knew of it, the second came to the same queue: it happened and was repeated there."""
        lines, _, _ = made(OPTIONS.seed)
        ret = next(x for x in lines if x["ev"] == "ret" and x.get("replayed"))
        for reply_index, expected in ((ret["index"], []), (ret["index"] - 1, [ret["id"]])):
            ret["reply_index"], told = reply_index, []
            effects.gather(history.parse(lines), told.append)
            self.assertEqual([ret["id"] for text in told if "replayed before the original request" in text], expected)

    def test_a_call_in_doubt_may_have_happened_or_not(self):
        """Whatever one write would have answered: without its answer the witness still fits."""
        lines, _, run = made(OPTIONS.seed)
        spoilt = corruptions.Run(lines, None, run)
        alone = corruptions.keyless(spoilt)
        for call, ret in [p for p in spoilt.find() if "key" in p[0] and alone(*p) and p[0]["op"] != "place"][:25]:
            doubtful = [x if x is not ret else {"id": x["id"], "ev": "ret", "t": x["t"], "status": "unknown"}
                        for x in spoilt.lines]
            with self.subTest(call=call):
                self.assertEqual([], judge(doubtful, None, run, ["witness"]))

    def test_nothing_to_look_at_is_no_verdict(self):
        lines, _, run = made(OPTIONS.seed)
        self.assertIsNone(check.check_case(Case(history.parse(lines), None, run)).ok)

    def test_empty(self):
        self.assertEqual(["liveness"], judge([], None, {}))


class BusyMachines(unittest.TestCase):
    """A gap of 30 s; the machine had no processor for the cluster in some of them."""

    def liveness(self, waited_s, spoil=corruptions.a_gap_that_no_fault_explains):
        run = corruptions.Run(*made(OPTIONS.seed), OPTIONS.seed)
        spoil(run)
        times = [x["t"] for x in run.lines]
        begun = max(range(1, len(times)), key=lambda i: times[i] - times[i - 1])
        run.lines[begun:begun] = [{"ev": "note", "t": times[begun - 1] + s * 10**9, "text": "waited", "waited_ms": 1000}
                                  for s in range(1, waited_s + 1)]
        return check.check_case(Case(history.parse(run.lines), run.final, run.run), ["liveness"]).results[0]

    def test_what_the_machine_explains_is_no_verdict(self):
        for waited_s in (21, 29):
            self.assertIsNone(self.liveness(waited_s).ok, waited_s)

    def test_what_it_does_not_explain_is_a_violation(self):
        for waited_s in (0, 5, 15):
            self.assertIs(self.liveness(waited_s).ok, False, waited_s)

    def test_it_explains_no_missing_answer(self):
        def both(run):
            corruptions.a_gap_that_no_fault_explains(run)
            corruptions.a_call_unknown_for_good(run)
        self.assertIs(self.liveness(29, both).ok, False)


class FaultsInSuccession(unittest.TestCase):
    """Nobody is served for 11 s after a heal. Further faults begin in that time, and are healed after 10.9 s."""

    def liveness(self, *faults, begins_s=0.01, ends_s=10.9, gateways=0, **fields):
        run = corruptions.Run(*made(OPTIONS.seed), OPTIONS.seed)
        corruptions.nobody_served_after_a_heal(run)
        at = next(i for i, x in enumerate(run.lines) if x["ev"] == "fault" and x["phase"] == "end")
        healed = run.lines[at]["t"]
        run.lines[at + 1:at + 1] = [
            {"ev": "fault", "kind": kind, "target": target, "phase": phase, "t": healed + int(seconds * 10**9), **fields}
            for phase, seconds in (("start", begins_s), ("end", ends_s)) for kind, target in faults]
        described = {**run.run, "nodes": 3, "plan": {"gateways": gateways}}
        return check.check_case(Case(history.parse(run.lines), run.final, described), ["liveness"]).results[0].ok

    def test_a_stopped_majority_explains_it(self):
        self.assertIs(self.liveness(("torn-write", "n1+n2+n3")), True)
        self.assertIs(self.liveness(("kill", "n1"), ("pause", "n2")), True)

    def test_it_does_not_if_the_time_was_already_over(self):
        self.assertIs(self.liveness(("kill", "n1+n2"), begins_s=10.5), False)

    def test_its_own_heal_is_checked(self):
        self.assertIs(self.liveness(("kill", "n1+n2"), ends_s=0.1), False)

    def test_a_stopped_minority_explains_nothing(self):
        self.assertIs(self.liveness(("kill", "n1")), False)
        self.assertIs(self.liveness(("kill", "n1"), ("pause", "n1")), False)

    def test_gateways_explain_it_only_if_all_are_stopped(self):
        self.assertIs(self.liveness(("kill", "g1"), gateways=1), True)
        self.assertIs(self.liveness(("kill", "g1"), gateways=2), False)

    def test_a_fault_that_stops_no_node_explains_nothing(self):
        for fault in (("delay", "n1+n2+n3"), ("partition", "n1+n2"), ("pg-kill", "pg"), ("relay-kill", "r1")):
            self.assertIs(self.liveness(fault), False, fault)
        self.assertIs(self.liveness(("write-error", "n1+n2+n3"), where="checkpoint"), False)
        self.assertIs(self.liveness(("stuck-disk", "n1+n2+n3"), left_out=True), False)


class SpoiltHistories(unittest.TestCase):
    def found(self, name, lines, final, run, seed):
        """True: found by the right checker; None: there was no place for it."""
        checkers, spoil = corruptions.ALL[name]
        spoilt = corruptions.Run(lines, final, run, seed)
        try:
            spoil(spoilt)
        except corruptions.NoPlace:
            return None
        if not first_to_fail(spoilt.lines, spoilt.final, spoilt.run, checkers):
            others = judge(spoilt.lines, spoilt.final, spoilt.run)
            self.fail(f"{name}, seed {seed}: {others or 'nobody'} found it, {checkers} should have")
        return True

    def test_a_history_may_have_no_place(self) -> None:
        """This one has a single call after its set-up."""
        for name in "an_order_without_the_right", "cancelled_although_paid", "paid_twice", "sold_although_there_was_none":
            self.assertIsNone(self.found(name, *made(1, 1), seed=1), name)

    def test_a_lost_answer_makes_no_corruption_harmless(self) -> None:
        """Only a replay tells of a grant in history 7, and of a lease's release in history 32."""
        self.assertTrue(self.found("done_again_under_one_key", *made(7), seed=7))
        self.assertIsNone(self.found("two_holders_at_a_time", *made(32), seed=32))

    def test_eligibility_after_several_calls_in_one_batch(self) -> None:
        """Exactly one final state passes, in whichever order the answers arrive."""
        new, again, revoke = ("grant", {}), ("grant", {"existed": True}), ("revoke", {})
        for batch, granted in ((new, again), True), ((new, again, revoke), False), ((new, revoke, new), True):
            for calls, in_the_end in itertools.product(itertools.permutations(batch), (True, False)):
                lines = [{"ev": "call", "id": n, "client": n, "t": 1, "op": op, "key": f"k{n}", "sale": "s", "user": "u"}
                         for n, (op, _) in enumerate(calls)]
                lines += [{"ev": "ret", "id": n, "t": 2, "status": "ok", "code": "OK", "index": 5, **said}
                          for n, (_, said) in enumerate(calls)]
                failed = judge(lines, {"orders": {}, "rights": {"s/u": in_the_end}}, {}, ["acknowledged"])
                self.assertEqual([] if in_the_end == granted else ["acknowledged"], failed, calls)


def add_tests():
    good = recorded()
    for name in corruptions.ALL:
        def test(self, name=name):
            found = [self.found(name, *good, seed=0)]
            for seed in range(OPTIONS.seed, OPTIONS.seed + OPTIONS.seeds):
                with self.subTest(seed=seed):
                    found.append(self.found(name, *made(seed), seed=seed))
            self.assertIn(True, found, "no history had a place for it")
        setattr(SpoiltHistories, f"test_{name}", test)


# ---- mutations ----

# What an answer says and a reader may rely on; a change of it changes what is claimed. Not here: what describes how the
# answer came (attempts, http, doubtful), and the index, which is judged on its own below.
ANSWER = ("code", "order", "amount", "state", "stock", "token", "order_status", "available", "received", "version",
          "changed_index", "pay_by_ms", "created_ms", "expires_ms", "existed", "status")
CODES = ("OK", "SOLD_OUT", "NOT_FOUND", "SALE_PAUSED", "NOT_ELIGIBLE", "ORDER_LIMIT_REACHED", "ORDER_NOT_PAYABLE",
         "ORDER_NOT_CANCELLABLE", "ORDER_NOT_REFUNDABLE", "LEASE_HELD", "STALE_FENCING_TOKEN", "INSUFFICIENT_STOCK")
STATES = ("pending_payment", "paid", "cancelled", "expired", "refund_due", "refunded")


def other(rng, values, value):
    return rng.choice([v for v in values if v != value])


def changed(rng, name, value):
    if name == "code":
        return other(rng, CODES, value)
    if name == "status":
        return other(rng, ("ok", "refused", "unknown"), value)
    if name in ("state", "order_status"):
        return other(rng, STATES, value)
    if name == "stock":
        value = copy.deepcopy(value)
        triple = rng.choice(list(value.values()))
        triple[rng.randrange(3)] += rng.choice((-1, 1))
        return value
    if name == "order":
        digit = rng.randrange(6, 13)
        return value[:digit] + other(rng, synthetic.ALPHABET, value[digit]) + value[digit + 1:]
    if name == "existed":
        return not value
    if name in ("pay_by_ms", "created_ms", "expires_ms"):
        return value + rng.choice((-3_600_000, 3_600_000))
    return value + rng.choice((-1, 1))


def mutate(lines, final, rng):
    """One field of the history or of the end becomes another. Returns what, or None."""
    where = rng.random()
    if where < 0.6:
        rets = [x for x in lines if x["ev"] == "ret"]
        line = rng.choice(rets)
        name = rng.choice([n for n in ANSWER if n in line])
        before = line[name]
        line[name] = changed(rng, name, before)
        if name == "token" and line[name] > before and all(x.get(name, 0) < before for x in rets if x is not line):
            line[name] = before - 1  # tokens may have gaps, so the last one could really have been higher
        return f"answer {line['id']}: {name} {before!r} -> {line[name]!r}"
    if where < 0.7:
        o = rng.choice(list(final["orders"].values()))
        name = rng.choice(("status", "version", "amount", "created_index", "changed_index", "user_id", "sale_id"))
        before = o[name]
        o[name] = other(rng, STATES, before) if name == "status" else before + ("x" if isinstance(before, str) else 1)
        return f"final order {o['order_id']}: {name} {before!r} -> {o[name]!r}"
    if where < 0.8:
        s = rng.choice(list(final["skus"].values()))
        name = rng.choice(("available", "reserved", "sold", "received"))
        s[name] += rng.choice((-1, 1))
        return f"final {s['id']}: {name}"
    table, names = rng.choice((("orders", ("id", "status", "version", "amount", "changed_index", "shard", "user_id")),
                               ("order_lines", ("order_id", "line", "quantity", "sku", "unit_price")),
                               ("payments", ("payment_id", "order_id", "amount", "outcome", "log_index")),
                               ("outbox", ("id", "aggregateid", "type", "log_index", "sequence")),
                               ("eligibilities", ("user_id", "granted"))))
    rows = final["postgres"][table]
    if not rows:
        return None
    row, name = rng.choice(rows), rng.choice(names)
    before = row[name]
    row[name] = not before if isinstance(before, bool) else before + ("x" if isinstance(before, str) else 1)
    return f"{table}: {name} {before!r} -> {row[name]!r}"


class Mutations(unittest.TestCase):
    def test_changes_of_meaning_are_found(self):
        found = tried = 0
        for number in range(OPTIONS.mutations):
            rng = random.Random(f"{OPTIONS.seed}/{number}")
            lines, final, run = made(OPTIONS.seed + number % 7, 150)
            what = mutate(lines, final, rng)
            if what is None:
                continue
            tried += 1
            with self.subTest(number=number, what=what):
                self.assertTrue(first_to_fail(lines, final, run),
                                f"not found: {what}; again: --seed {OPTIONS.seed} --mutations {number + 1}")
                found += 1
        print(f"mutations: {found} of {tried} found", file=sys.stderr)

    def test_the_last_token_is_not_merely_raised(self) -> None:
        lines, final, run = made(13, 150)
        self.assertIn("token 3 ->", mutate(lines, final, random.Random("7/216")))
        self.assertTrue(first_to_fail(lines, final, run))

    def test_indexes(self):
        """An answer at another index is another claim only if something tells the difference: two refusals may change
        places. What made an event is told by the outbox and must be found; of the rest the share is printed."""
        found = tried = must = 0
        for number in range(OPTIONS.mutations // 2):
            rng = random.Random(f"index/{OPTIONS.seed}/{number}")
            lines, final, run = made(OPTIONS.seed + number % 7, 150)
            calls = {x["id"]: x for x in lines if x["ev"] == "call"}
            line = rng.choice([x for x in lines if x["ev"] == "ret" and "index" in x])
            line["index"] += rng.choice((-3, -2, -1, 1, 2, 3))
            failed = first_to_fail(lines, final, run)
            tried += 1
            found += bool(failed)
            if calls[line["id"]]["op"] in ("place", "pay", "cancel") and line["status"] == "ok":
                must += 1
                self.assertTrue(failed, f"number {number}: {line}")
        self.assertTrue(must or OPTIONS.mutations < 40)
        print(f"indexes: {found} of {tried} found, {must} of them had to be", file=sys.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(add_help=False)
    for name, value in vars(OPTIONS).items():
        parser.add_argument(f"--{name}", type=int, default=value)
    known, rest = parser.parse_known_args()
    vars(OPTIONS).update(vars(known))
    witness.BACK_STEPS_MAX = OPTIONS.steps
    add_tests()
    unittest.main(argv=[sys.argv[0], *[a for a in rest if not re.fullmatch(r"--(seeds|seed|mutations|steps)", a)]])

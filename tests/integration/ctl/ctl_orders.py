#!/usr/bin/env python3
"""Extras, exchanges and SKUs made of parts in holdfastctl, each command with the least privileged credential.

Usage: ctl_orders.py BUILD
"""
import json
import pathlib
import re
import shlex

import harness
from cluster import Cluster
from holdfastctl import REFUSED, USAGE
from terminal import Terminal

GUIDE = harness.ROOT / "docs/guides/kits.md"
OPEN = "--currency EUR --opens now --closes +2h"
LAST_MOVE = re.compile(r" +\d+\s+(MOVED +)?\d{4}-\S+Z")  # A SKU's stock version and its time differ between runs.


class Staff:
    def __init__(self, cluster):
        self.cluster = cluster

    def run(self, kind, text, status=0):
        credential = self.cluster.link_keys.credential(f"{kind}/sam")
        return self.cluster.ctl(*shlex.split(text), "--cluster-key-file", credential, status=status)

    def json(self, kind, text, status=0):
        return json.loads(self.run(kind, text + " -o json", status).stdout)

    def place(self, user, options):
        return self.json("gateway", f"order place shirts --user {user} {options}")["order_id"]

    def paid(self, user, options):
        order = self.place(user, options)
        self.run("finance", f"order pay {order}")
        return order

    def shown(self, text):
        """The table of one record, by its headings."""
        rows = (line.partition("  ") for line in self.run("viewer", text).stdout.splitlines())
        return {heading: value.strip() for heading, _, value in rows}


def guide(s):
    """The commands of the guide as they are written, the output that it shows, and its limits."""
    printed = None
    for language, text in re.findall(r"^```(\w+)\n(.*?)^```$", GUIDE.read_text(), re.M | re.S):
        if language == "text":
            lines = [line.rstrip() for line in LAST_MOVE.sub("", printed).splitlines()]
            assert LAST_MOVE.sub("", text).splitlines() == lines, printed
            continue
        for line in text.replace("\\\n", "").splitlines():
            command = line.removeprefix("holdfastctl ")
            printed = s.run({"sku": "warehouse", "sale": "manager", "order": "gateway"}[command.split()[0]], command).stdout

    s.run("manager", "sale put tea --allocation line --offer tea-set=3900,oversell=2")
    s.run("gateway", "order place tea --user dan --line tea-set=6")
    assert s.json("warehouse", "sku get saucer")["available"] == -4
    assert s.json("gateway", "order place tea --user eve --line tea-set", REFUSED)["code"] == "SOLD_OUT"
    assert s.json("gateway", "line enter tea eve tea-set")["state"] == "waiting"


def extras(s):
    order = s.place("ann", "--line m --extra Delivery=490 --extra 'Code A=B=-500'")
    shown = s.shown(f"order get {order}")
    assert (shown["AMOUNT"], shown["GOODS"], shown["EXTRAS"]) == ("19.90", "20.00", "Delivery=4.90 'Code A=B'=-5.00"), shown
    assert s.json("support", f"order set {order} --reference R-1 --extra Tax=380")["amount"] == 2380
    assert s.json("support", f"order set {order} --extra Voucher=-2001", REFUSED)["code"] == "TOTAL_BELOW_ZERO"
    for bad in ("Delivery", "Delivery=4.900", "=1", "Tax=--1", "Tax=100000000001", "x" * 48 + "=1", "'' --extra Tax=1",
                "a=1" + " --extra a=1" * 8):
        s.run("support", f"order set {order} --extra {bad}", USAGE)

    s.run("support", f"order set {order} --extra '=1+1\t\x1b[2J=7'")
    row = s.run("viewer", "order list --sale shirts -o plain").stdout.rstrip("\n").split("\t")
    assert row[12:] == ["2000", r"'=1+1\t\x1b[2J'=7", "no", "-", "-", "m=1"], row
    assert s.json("support", f"order set {order} --extra ''")["amount"] == 2000
    assert s.shown(f"order get {order}")["EXTRAS"] == "-"

    # A typo is no money that must go back.
    typo = s.json("finance", f"order pay {order} --extra Tax=1 --amount 2000 --currency EUR", REFUSED)
    assert typo["code"] == "AMOUNT_MISMATCH", typo
    assert s.json("finance", f"order pay {order} --extra Voucher=-2001", REFUSED)["code"] == "TOTAL_BELOW_ZERO"
    assert s.json("finance", "payment list") == []

    # The platform added delivery without saying so, and finance repairs that.
    s.cluster.stage.pay(order, "ch_1", 2490)
    assert "--extra" in s.run("finance", f"order pay {order} --idempotency-key ch_1", REFUSED).stderr
    for _ in range(2):
        paid = s.json("finance", f"order pay {order} --idempotency-key ch_1 --extra Delivery=490")
        assert (paid["status"], paid["amount"]) == ("paid", 2490), paid
    assert s.json("finance", "payment list") == []
    assert s.json("support", f"order set {order} --extra ''", REFUSED)["code"] == "EXTRAS_FINAL"


def exchanges(s):
    first = s.paid("bob", "--line m")
    s.run("support", f"order exchange {first}", USAGE)
    assert "--waive-difference" in s.run("support", f"order exchange {first} --line silk", REFUSED).stderr
    second = s.json("support", f"order exchange {first} --line silk --waive-difference --no-restock")
    assert (second["status"], second["amount"], second["replaces"], second["paid_with"]) == ("paid", 0, first, first), second
    assert s.json("warehouse", "sku get m")["received"] == 99
    shown = s.shown(f"order get {first}")
    assert (shown["REPLACED BY"], shown["REFUNDED"]) == (second["order_id"], "0.00"), shown
    assert (shown["LINES"], shown["HOLDS"]) == ("m=1", "-"), shown
    shown = s.shown(f"order get {second['order_id']}")
    assert (shown["PAID WITH"], shown["HOLDS"]) == (first, "silk=1"), shown
    assert second["order_id"] in s.run("support", f"order exchange {first} --line kids", REFUSED).stderr

    first = s.paid("cat", "--line m")
    for replayed in (False, True):
        done = s.run("support", f"order exchange {first} --line kids --user dan --idempotency-key gift -o json")
        assert "refund 5.00 EUR" in done.stderr and first in done.stderr, done.stderr
        second = json.loads(done.stdout)
        assert (second["refunded_now"], second["replayed"]) == (500, replayed), second
    assert s.json("support", f"order get {second['order_id']}")["user_id"] == "dan"

    unpaid = s.place("guest-7", "--line m")
    moved = s.json("support", f"order exchange {unpaid} --user eve")
    assert (moved["status"], moved["amount"], moved["paid_with"]) == ("pending_payment", 2000, None) and moved["pay_by"], moved
    assert s.shown(f"order get {unpaid}")["HOLDS"] == "-"
    assert s.run("viewer", "order list --user eve -o plain").stdout.endswith("\tm=1\n")


def parts(s):
    s.run("warehouse", "sku put chair")
    s.run("warehouse", "sku adjust chair +100")
    for _ in range(2):
        s.run("warehouse", "sku put single --part chair")
        s.run("warehouse", "sku put family --title Family --part chair=4")
    for sku, bad in (("single", "chair=2"), ("chair", "m"), ("new", "single"), ("new", "new"), ("new", "nothing")):
        assert s.json("warehouse", f"sku put {sku} --part {bad}", REFUSED)["code"] == "INVALID_PARTS", (sku, bad)
    for bad in ("new", "single", "chair --part chair"):
        assert "sku get new" not in s.run("warehouse", f"sku put new --part {bad}", REFUSED).stderr, bad
    assert "sku missing chair" in s.run("warehouse", "sku missing family").stderr
    assert s.run("warehouse", "sku missing chair").stderr == ""
    for bad in ("chair=0", "chair=1001", "''", "chair" + " --part chair" * 8):
        s.run("warehouse", f"sku put new --part {bad}", USAGE)
    assert s.json("warehouse", "sku adjust single +1", REFUSED)["code"] == "SKU_HAS_PARTS"
    assert s.shown("sku get family")["PARTS"] == "chair=4" and s.shown("sku get chair")["PARTS"] == "-"

    s.run("manager", f"sale put gala {OPEN} --offer single=3000 --offer family=9000 --offer programme=500")
    assert s.shown("sale get gala")["MADE OF PARTS"] == "single family"
    pathlib.Path(s.cluster.path("gala.json")).write_text(s.run("manager", "sale get gala -o json").stdout)
    s.run("manager", f"sale put gala --file {s.cluster.path('gala.json')}")
    s.run("gateway", "order place gala --user fay --line single --line family")

    # 100 chairs and 100 programmes, however many offers show them.
    def units(kind, command):
        sale, = (sale for sale in s.json(kind, command)["sales"] if sale["id"] == "gala")
        return sale["available"], sale["reserved"], sale["sold"]
    assert units("viewer", "top --once") == (195, 5, 0)
    metrics = s.run("operator", "node metrics 1").stdout
    assert 'holdfast_stock_units{sku="chair",state="reserved"} 5' in metrics and 'sku="family"' not in metrics


def audit_log(s):
    def entries(action):
        return [e for e in reversed(s.json("viewer", "audit-log --all")) if e["action"] == action and e["outcome"] == "OK"]

    waived, cheaper, *_, unpaid = entries("order.exchange")
    assert (waived["who"], waived["amount"]) == ("sam", 1000), waived
    assert waived["reason"] == "difference waived; not restocked; for silk=1", waived
    assert (cheaper["user_id"], cheaper["amount"], cheaper["reason"]) == ("dan", 500, "for kids=1"), cheaper
    assert s.json("support", f"order get {cheaper['order_id']}")["replaced_by"] == cheaper["about"], cheaper
    assert (unpaid["user_id"], unpaid["amount"], unpaid["reason"]) == ("eve", 2000, "hand-over"), unpaid
    totals = [(e["amount"], e["reason"]) for e in entries("order.describe")]
    assert totals == [(2380, "extras set"), (2007, "extras set"), (2000, "extras removed")]
    assert [e["reason"] for e in entries("sku.put") if e["about"] == "family"][0] == "parts chair=4; Family"

    # An erasure replaces user_id. So no other field may name who received the order, and none who gave it.
    others = " ".join(str(value) for name, value in cheaper.items() if name not in ("user_id", "subject"))
    assert not {"cat", "dan"} & set(re.findall(r"\w+", others)), cheaper


def amounts(s):
    sale = "sale put prices --opens now --closes +2h"
    for currency, price, minor_units, shown in (("EUR", "149", 149, "1.49"), ("eur", "149.00", 14900, "149.00"),
                                                ("EUR", "149,5,max=2", 14950, "149.50"), ("JPY", "149", 149, "149"),
                                                ("KWD", "1.500", 1500, "1.500"), ("KWD", "1,5", 1500, "1.500")):
        table = s.run("manager", f"{sale} --currency {currency} --offer programme={price}").stdout
        assert table.split()[-4:] == ["CURRENCY", currency.upper(), "OFFERS", f"programme={shown}"], table
        assert s.json("manager", "sale get prices")["offers"][0]["unit_price"] == minor_units
    for currency, price in (("EUR", "1.000"), ("EUR", "1,000.00"), ("EUR", "1."), ("EUR", "1000000000.01"), ("JPY", "1.0"),
                            ("KWD", "1,500"), ("XAU", "1.0"), ("EUR", "9" * 19 + ".0")):
        s.run("manager", f"{sale} --currency {currency} --offer programme={price}", USAGE)

    # The currency is that of the sale or of the order, here with three decimal places.
    changed = s.json("manager", "sale put prices --offer programme=2.00")
    assert list(changed) == ["id", "phase", "version", "log_index", "replayed"], changed
    order = s.json("gateway", "order place prices --user gus --line programme --extra Delivery=0.49")
    assert order["amount"] == 2490, order
    assert s.json("support", f"order set {order['order_id']} --extra Voucher=-0,5")["amount"] == 1500
    s.run("finance", f"order pay {order['order_id']} --amount 1.50 --currency KWD --idempotency-key ch_gus")
    s.run("finance", f"order refund {order['order_id']} --amount 0.00", USAGE)  # an amount of 0 would mean everything
    assert s.json("finance", f"order refund {order['order_id']} --amount 0.25")["refunded_now"] == 250
    reported = s.cluster.ctl_json("payment", "refunded", "ch_gus", "--order", order["order_id"], "--total", "0.75",
                                  "--currency", "KWD")
    assert reported["refunded_amount"] == 750, reported


def typed_amounts(s):
    """A whole number that a person types has two meanings. That of a script is in minor units."""
    def at_terminal(command, *shell):
        return Terminal([*shell, s.cluster.holdfastctl, *command.split()], s.cluster.ctl_environment()).finish()

    def price():
        return s.json("manager", "sale get typed")["offers"][0]["unit_price"]

    sale = "sale put typed --opens now --closes +1h --offer programme"
    for accepted, minor_units in (("=149 --currency JPY", 149), ("=0 --currency EUR", 0), ("=148 -o json", 148),
                                  ("=149.00", 14900)):
        assert at_terminal(sale + accepted)[0] == 0 and price() == minor_units, accepted
    order = s.json("gateway", "order place typed --user tim --line programme")["order_id"]
    s.run("finance", f"order pay {order}")
    before = s.json("support", f"order get {order}")
    for command, spellings in ((sale + "=149,max=2", "149.00 or 1.49"), (sale + "=5 --currency KWD", "5.000 or 0.005"),
                               (f"order refund {order} --amount 20", "20.00 or 0.20"),
                               (f"order pay {order} --amount 149 --currency EUR", "149.00 or 1.49"),
                               (f"order set {order} --extra Voucher=-5", "-5.00 or -0.05"),
                               (f"order exchange {order} --line m --price m=12", "12.00 or 0.12"),
                               ("order place typed --user ulf --line programme --extra Delivery=4", "4.00 or 0.04"),
                               ("payment refunded ch_gus --total 7 --currency EUR", "7.00 or 0.07")):
        status, said = at_terminal(command)
        assert status == USAGE and f"write {spellings}." in said, (command, said)
    assert at_terminal(sale + "=146", "sh", "-c", 'exec "$0" "$@" >/dev/null')[0] == USAGE
    assert price() == 14900 and s.json("support", f"order get {order}") == before
    assert at_terminal(sale + "=147", "sh", "-c", '"$0" "$@"; exit $?')[0] == 0 and price() == 147


def repeated_options(s):
    for command, option, limit in (("order place shirts --user hal", "--line m", 16), ("sku put new", "--part m", 8),
                                   ("order place shirts --user hal --line m", "--extra a=1", 8),
                                   ("sale put shirts", "--token-claim a", 4), ("sale put shirts", "--offer m=1", 64)):
        for count in (limit + 1, 65):
            assert f"(at most {limit})" in s.run("manager", command + f" {option}" * count, USAGE).stderr, option


def exchanges_that_leave_skus_out(s):
    def follow(refusal, purpose):
        command, = re.findall(f"holdfastctl (.*)  # {purpose}", refusal.stderr)
        new = s.json("support", re.sub(r" --cluster-key-file \S+", "", command).replace("m=1", "m=0"))["order_id"]
        return s.shown(f"order get {new}")["HOLDS"]

    for purpose, holds in (("keeps", "silk=1 kids=2"), ("gives", "silk=1")):
        order = s.paid(purpose, "--line m --line kids=2")
        refusal = s.run("support", f"order exchange {order} --line silk --waive-difference", USAGE)
        s.run("support", f"order exchange {order} --line silk --line m=0 --waive-difference", USAGE)
        s.run("support", f"order exchange {order} --line silk --line kids --waive-difference", USAGE)
        assert "no units" in s.run("support", f"order exchange {order} --user bo --line m=0 --line kids=0", USAGE).stderr
        assert s.shown(f"order get {order}")["HOLDS"] == "m=1 kids=2"
        assert follow(refusal, purpose) == holds, refusal.stderr
    one_of_two = f"order exchange {s.paid('twins', '--line m=2')} --line kids"
    assert "--line m=2" in s.run("support", one_of_two, USAGE).stderr
    s.run("support", f"{one_of_two} --line m=1")


def hand_overs(s):
    def at_terminal(order, options):
        return Terminal([s.cluster.holdfastctl, "order", "exchange", order, *options.split()], s.cluster.ctl_environment())

    order = s.paid("ida", "--line m=3 --line kids")
    status, said = at_terminal(order, "--user jon --line m=2 --line kids").finish()  # a script cannot answer a question
    assert status == 0 and "from ida: m=3 kids=1" in said, said
    assert "jon does not get these units, which would go on sale again: m=1\r" in said, said

    # There is no warning if all units are handed over.
    for options, warns in (("--user kim", False), ("--user lea --line m=2 --line kids=0 -o json", True)):
        order = s.json("support", f"order get {order}")["replaced_by"]
        status, said = at_terminal(order, options).finish()
        assert status == 0 and "m=2 kids=1" in said and ("warning" in said) == warns, said
    order = s.json("support", f"order get {order}")["replaced_by"]
    assert "leave the stock: m=1" in s.run("support", f"order exchange {order} --user max --line m --no-restock").stderr


def main(build):
    with Cluster(build, nodes=1) as c:
        c.stage.wait_ready()
        c.ctl("cluster", "database", "none", "--yes")  # the nodes have the whole audit log
        s = Staff(c)
        guide(s)
        for sku in ("m", "silk", "kids", "programme"):
            c.stage.put_sku(sku, 100)
        s.run("manager", f"sale put shirts {OPEN} --offer m=2000 --offer silk=3000 --offer kids=1500")
        for check in (extras, exchanges, parts, audit_log, amounts, typed_amounts, repeated_options,
                      exchanges_that_leave_skus_out, hand_overs):
            check(s)
    print("ok")


if __name__ == "__main__":
    main(harness.build())

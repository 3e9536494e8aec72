#!/usr/bin/env python3
"""Exports of a shop and an ERP system, imported day after day while a sale goes on: units are neither lost nor counted
twice. One test: ctl_case.py tells how."""
import json
import os
import time

import harness  # noqa: F401
from clients.times import at, timestamp
from ctl_case import CLUSTER, CTL, OPEN, Case, main, start, write
from holdfastctl import FAILURE, OK, REFUSED, USAGE
from terminal import Terminal

SHOPIFY = ("Handle,Title,Option1 Name,Option1 Value,SKU,Location,Unavailable (not editable),"
           "Committed (not editable),Available (not editable),On hand (current),On hand (new)\r\n")


def log_entries():
    return max(node["applied_index"] for node in CLUSTER.ctl_json("endpoint", "status"))


def children_cpu_s():
    return os.times().children_user + os.times().children_system


class Counts(Case):
    def sell(self, sale, sku, users):
        for user in users:
            order = CLUSTER.ctl_json("order", "place", sale, "--user", user, "--line", sku)
            self.order = order["order_id"]
            self.expect(OK, "order", "pay", order["order_id"], "--amount", 100, "--currency", "EUR")

    def open_sale(self, sale, sku, more=""):
        self.expect(OK, "sale", "put", sale, "--offer", f"{sku}=100{more}", *OPEN)

    def figures(self, sku):
        s = CLUSTER.ctl_json("sku", "get", sku)
        return s["received"], s["available"], s["sold"]

    def add(self, path, *options):
        """How many units came in, and how many were taken."""
        done = CLUSTER.ctl_json("sku", "import", path, *options)
        return done["units_added"], done["units_taken"]

    def test_kits_and_exchanges(self):
        self.add(write("parts.csv", "sku,stock\ncup,10\nsaucer,10\n"))
        self.expect(OK, "sku", "put", "tea-set", "--part", "cup", "--part", "saucer=2")
        self.expect(OK, "sale", "put", "tea", "--offer", "tea-set=100", "--offer", "cup=100", *OPEN)
        self.sell("tea", "tea-set", ["tea-1", "tea-2"])
        shelf = write("shelf.csv", "sku,stock\ncup,10\ntea-set,3\nsaucer,10\n")
        self.expect(OK, "sku", "import", shelf, "--shipped-until", "-1h", says="skipped 1 row whose SKU is made of parts")
        self.assertEqual([self.figures(sku) for sku in ("cup", "saucer")], [(10, 8, 2), (10, 6, 4)])

        # Both kits were shipped. One comes back, and the cup that replaces it is shipped later, whatever else changes.
        paid_at = CLUSTER.ctl_json("order", "get", self.order)["changed_at"]
        new = CLUSTER.ctl_json("order", "get", CLUSTER.ctl_json("order", "exchange", self.order, "--line", "cup")["order_id"])
        self.expect(OK, "order", "set", new["order_id"], "--note", "fragile")
        for cups, until in ((9, paid_at), (8, new["created_at"])):
            self.assertEqual(self.add(write("shelf.csv", f"sku,stock\ncup,{cups}\nsaucer,8\n"), "--shipped-until", until), (0, 0))

        for text in ("sku,received\ntea-set,4\n", "sku,received,add\ntea-set,0,4\n"):
            self.expect(REFUSED, "sku", "import", write("kit.csv", text), says="'tea-set' is made of parts")
        self.assertEqual(self.add(write("kit.csv", "sku,title,received\ntea-set,Tea set,\n")), (0, 0))
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "tea-set")["title"], "Tea set")
        exported = CLUSTER.ctl("sku", "export", says="skipped 1 SKU with parts").stdout
        self.assertEqual(("tea-set" in exported, "saucer" in exported), (False, True))

    def test_shopify(self):
        def shop(on_hand, committed):  # of lamp-0 in Vienna; 5 are in Graz
            there = [(on_hand, committed)] + 4999 * [(20, 0)]
            rows = [f"lamp-{i},Lamp {i},Colour,Red,lamp-{i},Vienna,0,{there[i][1]},{there[i][0] - there[i][1]},"
                    f"{there[i][0]},\r\nlamp-{i},Lamp {i},Colour,Red,lamp-{i},Graz,0,0,5,5,\r\n"
                    f"lamp-{i},Lamp {i},Colour,Red,lamp-{i},Linz,0,0,not stocked,not stocked,\r\n" for i in range(5000)]
            return write("inventory.csv", SHOPIFY + "".join(rows))

        first = shop(20, 4)  # the shop has 4 orders of its own
        entries, cpu_s = log_entries(), children_cpu_s()
        self.assertEqual(self.add(first), (25 * 5000 - 4, 0))
        self.assertLess(children_cpu_s() - cpu_s, 20)
        self.assertLess(log_entries() - entries, 2500, "the rows are sent in batches, not one per round trip")
        self.assertEqual(self.add(first), (0, 0))
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "lamp-1")["title"], "Lamp 1 - Red")
        self.open_sale("lamps", "lamp-0")
        self.sell("lamps", "lamp-0", ["u1", "u2", "u3"])
        self.assertEqual(self.add(first), (0, 0))
        time.sleep(0.1)  # the orders are in the shop now
        self.assertEqual(self.add(shop(20, 7), "--shipped-until", "now"), (0, 0))
        time.sleep(0.1)
        later = shop(16, 3)  # 4 were shipped
        self.sell("lamps", "lamp-0", ["u4", "u5"])  # after the file
        for _ in range(2):
            self.assertEqual(self.add(later, "--shipped-until", "now"), (0, 0))
        self.assertEqual(self.figures("lamp-0"), (21, 16, 5))

    def test_erp_system(self):
        e = self.expect

        def erp(berlin, graz):
            return write("bestand.csv", "Lagerbestand zum 30.11.2026;;;\r\n;;;\r\nArtikelnummer;Bezeichnung;Lagerort;"
                         f"Bestand\r\n00900;T\u00fcrgriff;Berlin;{berlin}\r\n00900;T\u00fcrgriff;Graz;{graz}\r\n"
                         f"00901;Scharnier;Graz;1.200\r\n;;Summe;{berlin + graz + 1200}\r\n", encoding="cp1252")

        e(OK, "sku", "import", erp(7, 5), "--dry-run", says="2 of 2 rows would change something")
        for units in (1212, 0):
            self.assertEqual(self.add(erp(7, 5)), (units, 0))
        e(OK, "sku", "put", "00900", "--title", "Handle")  # what buyers read stays
        self.open_sale("doors", "00900")
        self.sell("doors", "00900", ["u1", "u2", "u3"])
        time.sleep(0.1)
        shipped = erp(4, 5)  # 12 received, 3 shipped
        e(REFUSED, "sku", "import", shipped, says="received 12 units and sold 3 of them, and the file counts 9")
        e(OK, "order", "set", self.order, "--reference", "parcel-1")  # paid before the file all the same
        self.sell("doors", "00900", ["u4"])  # after the file, so it is part of the 9
        for _ in range(2):
            self.assertEqual(self.add(shipped, "--shipped-until", "now"), (0, 0))
            self.assertEqual(self.figures("00900"), (12, 8, 4))
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "00900")["title"], "Handle")
        # Ten more came in, and nothing else was shipped; then two are gone.
        until, until_first = at(60), timestamp(os.stat(shipped).st_mtime_ns // 1000000 / 1000)
        for units in (10, 0):
            self.assertEqual(self.add(erp(14, 5), "--shipped-until", until_first), (units, 0))
        gone = erp(12, 5)
        e(REFUSED, "sku", "import", gone, "--shipped-until", until_first,
          says="'00900' has received 22 units, but the file counts 17 and 3 were shipped: 2 are missing")
        self.assertEqual(self.add(gone, "--shipped-until", until_first, "--lower"), (0, 2))
        self.assertEqual(self.figures("00900"), (20, 16, 4))
        # A pallet falls: the file of before does not bring its units back.
        e(OK, "sku", "write-off", "00900", 5)
        e(OK, "sku", "import", gone, "--shipped-until", until_first, says="'00900' was not changed")
        self.assertEqual(self.figures("00900"), (15, 11, 4))
        e(OK, "sku", "adjust", "00900", 5)
        # Later all are shipped. A time that is still to come means that of the file.
        time.sleep(0.1)
        self.assertEqual(self.add(erp(11, 5), "--shipped-until", until), (0, 0))

    def count(self, text, *options):
        done = CLUSTER.ctl_json("sku", "import", "-", *options, stdin=text)
        return done["units_added"], done["units_taken"]

    def test_a_negative_count_adds_no_units(self):
        self.assertEqual(self.count("sku,stock\npre,-2\n"), (0, 0))
        self.open_sale("pre", "pre", ",oversell=3")
        self.sell("pre", "pre", ["u1", "u2", "u3"])
        for file in ("sku,stock\npre,-3\n", "sku,stock\npre,-1\n", "sku,on hand,committed\npre,0,3\n",
                     "sku,location,stock\npre,Ulm,1\npre,Graz,-4\n"):
            for until in ("+1h", "-1h"):
                self.assertEqual(self.count(file, "--shipped-until", until, "--lower"), (0, 0), file)
        self.expect(REFUSED, "order", "place", "pre", "--user", "u4", "--line", "pre")
        self.assertEqual(self.count("sku,stock\npre,7\n", "--shipped-until", "+1h"), (10, 0))
        self.assertEqual(self.count("sku,stock\npre,-2\n", "--shipped-until", "+1h", "--lower"), (0, 7))
        self.assertEqual(self.figures("pre"), (3, 0, 3))

    def test_committed_units_of_our_own_orders_are_subtracted_once(self):
        def count(stock, committed, *options, until="-1h"):
            self.count(f"Artikelnummer,Bestand,Reserviert\nown,{stock},{committed}\n",
                       "--shipped-until", until, "--lower", *options)
            return self.figures("own")[1]

        self.count("sku,stock\nown,10\n")
        self.open_sale("own", "own")
        self.sell("own", "own", ["u1", "u2", "u3"])
        for options, warns in ((), True), (("--column", "committed=reserved"), False):
            _, err = self.expect(OK, "sku", "import", "-", "--shipped-until", "-1h", *options,
                                 stdin="sku,stock,reserved\nown,10,3\n")
            self.assertEqual("warning: standard input: in 1 row, the committed units may belong to unshipped" in err, warns, err)
        self.assertEqual(count(10, 3), 7)
        self.assertEqual(count(10, 5), 5, "two are certainly for other orders")
        self.assertEqual(count(10, 3), 5, "it is not certain that these two are free again")
        self.assertEqual(count(20, 3), 14)
        self.assertEqual(count(20, 3, until="+1h"), 17, "the file has deducted all of our orders")
        self.assertEqual(count(20, 3, "--column", "unavailable=Reserviert"), 14, "none is ours")
        # Orders that were paid after the export are not among its committed units.
        self.assertEqual(count(20, 0), 17)
        old = write("own.csv", "sku,stock,reserved\nown,20,3\n")
        os.utime(old, (time.time() - 600,) * 2)
        self.assertEqual(self.add(old, "--shipped-until", "-1h", "--lower"), (0, 3))

    def test_an_apostrophe_marks_a_text(self):
        self.expect(OK, "sku", "put", "'tis")
        file = ("Handle,Title,Variant SKU,Variant Inventory Qty\n"
                "cap,Cap,'7310,5\nhat,Hat,'0731-S,2\nbook,Book,'tis,1\n")
        self.assertEqual([self.count(file), self.count(file)], [(8, 0), (0, 0)])
        self.assertEqual([self.figures(sku)[0] for sku in ("7310", "0731-S", "'tis")], [5, 2, 1])

    def test_bad_rows(self):
        e, hint = self.expect, "--skip-bad-rows imports the other rows"
        self.count("sku,stock\nbad-a,5\nbad-b,5\n")
        self.assertEqual(self.count("sku,stock\nbad-b,7\nother,1\nother,2\nmore,x\n", "--known-only"), (2, 0))
        self.open_sale("bad", "bad-a")
        for user in range(4):
            e(OK, "order", "place", "bad", "--user", user, "--line", "bad-a")
        file = "sku,stock\nbad-a,2\nbad-b,0\n"
        e(REFUSED, "sku", "import", "-", "--lower", stdin=file, says=hint)
        self.assertEqual(self.figures("bad-b"), (7, 7, 0))
        e(OK, "sku", "import", "-", "--lower", "--skip-bad-rows", stdin=file,
          says="skipped line 2, 'bad-a': 3 units cannot be removed: only 1 are available, so orders would be short by 2")
        self.assertEqual((self.figures("bad-a"), self.figures("bad-b")), ((5, 1, 0), (0, 0, 0)))
        # Every skipped row is named, and none of them makes a SKU.
        file = "sku,stock\nbad-b,3\nBAD-A,1\n'88,1\n88,2\nTwin,1\ntwin,1\n" + "".join(f"bad-{i},x\n" for i in range(30))
        e(USAGE, "sku", "import", "-", stdin=file, says=hint)
        out, err = e(OK, "sku", "import", "-", "--skip-bad-rows", "-o", "json", stdin=file)
        self.assertEqual(json.loads(out), {"rows": 36, "unchanged": 0, "created": 0, "titles_changed": 0,
                                           "units_added": 3, "units_taken": 0, "skipped": 35})
        self.assertEqual(err.count("is not a whole number"), 30)
        # What concerns the whole file is not skipped.
        _, err = e(REFUSED, "sku", "import", "-", "--skip-bad-rows", stdin="sku,received,add\nbad-b,3,1\n")
        self.assertNotIn(hint, err)

    def test_a_title_cannot_turn_the_output_around(self):
        file = "sku,title,stock\nturned,a\u202eb\u2067c,1\n"
        shown = "a\\u202eb\\u2067c"
        self.expect(OK, "sku", "import", "-", "--dry-run", stdin=file, says=shown)
        self.expect(USAGE, "sku", "import", "-", stdin=file.replace("title,stock", "stock,title"), says=shown)
        self.count(file)
        self.expect(OK, "sku", "get", "turned", says=shown)
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "turned")["title"], "a\u202eb\u2067c")

    def test_what_is_told(self):
        e = self.expect
        e(OK, "sku", "import", "-", stdin="sku,stock\nc-1,5\n")
        e(USAGE, "sku", "import", "-", "--shipped-until", "now", stdin="sku,received\nc-1,5\n",
          says="this file has no stock column")
        e(USAGE, "sku", "import", "-", "--column", "colour=Farbe", stdin="sku,received\nc-1,5\n", says="must be NAME=HEADING")
        e(OK, "sku", "import", "-", "--column", "sku=Code", "--column", "stock=Menge", stdin="Code;Menge\nc-1;7\n")
        self.assertEqual(self.figures("c-1"), (7, 7, 0))
        for sku, status in (("c-new", OK), ("C-1", REFUSED)):  # another product; a slip
            e(status, "sku", "import", "-", "--known-only", stdin=f"sku,stock\nc-1,7\n{sku},1\n",
              says="skipped 1 row with an unknown SKU" if status == OK else "'c-1' does: use exactly that spelling")
            e(REFUSED, "sku", "get", sku)
        for status, file in ((OK, "sku,title,received\nc-2,M\u00c3\u00bcller,5\n"),
                             (REFUSED, "sku,received\nM\u00c3\u00bcller,5\n")):
            e(status, "sku", "import", "-", stdin=file, says="should probably be 'M\u00fcller'")
        # On hand, in a column for totals: the hint tells the way.
        self.open_sale("c", "c-1")
        self.sell("c", "c-1", ["u1", "u2"])
        e(REFUSED, "sku", "import", "-", stdin="sku,received\nc-1,5\n", says="rename the column to stock")
        e(REFUSED, "sku", "import", "-", stdin="sku,received\nc-1,5\n", says="the column add of a new export")


class LastUnits(Case):
    """At a terminal, and only there, a command asks before it leaves no unit for sale."""

    def at_terminal(self, command, answer=None):
        """Returns the exit status. `command` is the rest of a shell's line."""
        terminal = Terminal(["sh", "-c", f'"$0" sku {command}', CTL], CLUSTER.ctl_environment())
        if answer is not None:
            self.asked = terminal.wait_for("to continue: ")
        terminal.type(f"{answer or 'unexpected question'}\n")
        status, said = terminal.finish()
        self.assertNotIn("to continue", said, command)
        return status

    def available(self, sku):
        return CLUSTER.ctl_json("sku", "get", sku)["available"]

    def fill(self, sku):
        self.expect(OK, "sku", "put", sku)
        self.expect(OK, "sku", "adjust", sku, 10)

    def test_each_command(self):
        totals = write("last.csv", "sku,received\nlast,0\n")
        for command in ("write-off last 10", "adjust last -10", "count last 0", f"import {totals} --lower"):
            with self.subTest(command):
                self.fill("last")
                self.assertEqual((self.at_terminal(command, "yes"), self.available("last")), (FAILURE, 10))
                self.assertIn("no units of last will be left for sale", self.asked)
                self.assertEqual((self.at_terminal(command, "last"), self.available("last")), (OK, 0))
                self.fill("last")
                for option in (" --yes", " -o json"):
                    self.assertEqual((self.at_terminal(command + option), self.available("last")), (OK, 0))
                    self.fill("last")
                self.assertEqual(self.expect(OK, "sku", *command.split())[1], "")
                self.assertEqual(self.available("last"), 0)

    def test_a_script_at_a_terminal(self):
        for form in ("{} </dev/null", "{} >/dev/null", "{} 2>/dev/null", "{} -o plain"):
            self.fill("script")
            self.assertEqual((self.at_terminal(form.format("write-off script 10")), self.available("script")), (OK, 0))

    def test_no_question_if_units_remain_or_nothing_changes(self):
        self.fill("some")
        for command, status in (("write-off some 11", REFUSED), ("adjust some -11", REFUSED), ("write-off none 1", REFUSED),
                                ("count some 0 --unshipped 1", REFUSED), ("write-off some 1", OK), ("adjust some -1", OK),
                                ("count some 1", OK), ("count some 0 --yes", OK), ("count some 0", OK)):
            self.assertEqual(self.at_terminal(command), status, command)

    def test_units_that_orders_hold(self):
        self.fill("held")
        self.expect(OK, "sale", "put", "held", "--offer", "held=100", *OPEN)
        self.expect(OK, "order", "place", "held", "--user", "ann", "--line", "held")
        self.assertEqual(self.at_terminal("count held 0"), REFUSED)
        for command in ("count held 1", "write-off held 9", "write-off held 10"):
            self.assertEqual(self.at_terminal(command, "no"), FAILURE)
        self.assertEqual(self.available("held"), 9)

    def test_an_import_asks_once(self):
        for sku in ("all-1", "all-2", "all-3"):
            self.fill(sku)
        path = write("all.csv", "sku,received,add\nall-1,10,-10\nall-2,10,-9\nall-3,10,-10\n")
        self.assertEqual(self.at_terminal(f"import {path} --idempotency-key all --dry-run"), OK)
        self.assertEqual(self.at_terminal(f"import {path} --idempotency-key all", "all-1"), OK)
        self.assertIn("no units of all-1 and 1 other SKU will", self.asked)
        self.assertEqual([self.available(f"all-{n}") for n in (1, 2, 3)], [0, 1, 0])


if __name__ == "__main__":
    main(lambda: start(1))

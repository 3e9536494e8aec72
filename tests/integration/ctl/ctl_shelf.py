#!/usr/bin/env python3
"""Counts of the units on hand, floors, and the filters of SKUs. ctl_case.py explains how to run one test."""
import json
import os
import re
import time
import uuid
from typing import Any

import harness  # noqa: F401
from cluster import Cluster
from ctl_case import BUILD, CLUSTER, CTL, OPEN, Case, main, start, stock, write
from holdfastctl import FAILURE, OK, REFUSED, UNKNOWN, UNREACHABLE, USAGE
from terminal import Terminal


def figures(sku: str, *names: str) -> tuple[object, ...]:
    record = CLUSTER.ctl_json("sku", "get", sku)
    return tuple(record[name] for name in names)


def reserve(sku: str, user: str = "ann") -> str:
    if not CLUSTER.ctl_succeeds("sale", "get", sku):
        CLUSTER.ctl("sale", "put", sku, "--offer", f"{sku}=100", *OPEN)
    return str(CLUSTER.ctl_json("order", "place", sku, "--user", user, "--line", sku)["order_id"])


def sell(sku: str, user: str = "ann") -> str:
    order = reserve(sku, user)
    CLUSTER.ctl("order", "pay", order, "--amount", 100, "--currency", "EUR")
    return order


def import_file(text: str, *options: object, counted_at: object = "now", **how: Any) -> Any:
    return CLUSTER.ctl_json("sku", "import", write("shelf.csv", text), "--counted-at", counted_at, *options, **how)


def at_terminal(answer: str | None, *arguments: object) -> tuple[int, str]:
    """Returns the exit status and the text up to the question. With answer None, there must be no question."""
    terminal = Terminal([CTL, *map(str, arguments)], CLUSTER.ctl_environment())
    asked = terminal.wait_for("to continue: ") if answer is not None else ""
    terminal.type(f"{answer or 'unexpected question'}\n")
    status, rest = terminal.finish()
    assert "to continue" not in rest, rest
    return status, asked


class Counts(Case):
    def test_a_low_count_leaves_units_missing(self) -> None:
        stock("low", 10)
        order = reserve("low")
        done = CLUSTER.ctl_json("sku", "count", "low", "--on-hand", 0)
        self.assertEqual([done[name] for name in ("available", "on_hand", "change", "missing")], [0, 0, -10, 1])
        self.assertEqual(figures("low", "available", "on_hand", "missing"), (0, 0, 1))
        self.assertEqual(CLUSTER.ctl_json("order", "pay", order, says="the shelf lacks 1 unit")["missing"], 1)

    def test_a_return_during_the_count(self) -> None:
        stock("return", 2)
        order = sell("return")
        CLUSTER.ctl("order", "ship", order)
        version, = figures("return", "stock_version")
        CLUSTER.ctl("order", "refund", order, "--restock")
        for form in (("--on-hand", 3), (2, "--unshipped", 0, "--sold", 1)):
            self.expect(REFUSED, "sku", "count", "return", *form, "--stock-version", version, says="shelf has moved")
        self.assertEqual(figures("return", "available"), (2,))
        for form, units in ((("--on-hand", 3), 3), ((4,), 4)):
            self.expect(OK, "sku", "count", "return", *form, "--stock-version", *figures("return", "stock_version"))
            self.assertEqual(figures("return", "available"), (units,))

    def test_the_older_form_is_still_a_total(self) -> None:
        stock("total", 5)
        CLUSTER.ctl("order", "ship", sell("total"))
        self.expect(OK, "sku", "count", "total", 5)
        self.assertEqual(figures("total", "available", "shipped", "on_hand"), (4, 1, 4))

    def test_the_forms_cannot_be_mixed(self) -> None:
        for arguments in ((), (1, "--on-hand", 1), ("--on-hand", 1, "--unshipped", 0), ("--on-hand", 1, "--sold", 0),
                          ("--on-hand", 1, "--stock-version", 0)):
            self.expect(USAGE, "sku", "count", "any", *arguments)

    def test_a_terminal_is_asked_before_units_go_missing(self) -> None:
        stock("asked", 5)
        first = sell("asked")
        sell("asked", "bob")
        sell("asked", "cat")
        count = ("sku", "count", "asked", "--on-hand")
        self.assertEqual(at_terminal(None, *count, 4)[0], OK)
        self.assertEqual(at_terminal(None, *count, 0, "--stock-version", 1)[0], REFUSED)
        status, asked = at_terminal("no", *count, 1)
        self.assertEqual((status, figures("asked", "on_hand")), (FAILURE, (4,)))
        self.assertIn("2 units of asked that orders hold will be missing", asked)
        self.assertIn("no unit of asked has ever been shipped", asked)
        CLUSTER.ctl("order", "ship", first)
        status, asked = at_terminal("asked", *count, 1)
        self.assertEqual((status, figures("asked", "missing")), (OK, (1,)))
        self.assertNotIn("ever been shipped", asked)
        self.assertEqual(at_terminal(None, *count, 1)[0], OK)
        self.assertEqual((at_terminal(None, *count, 0, "--yes")[0], figures("asked", "missing")), (OK, (2,)))


class Floors(Case):
    def test_put(self) -> None:
        self.expect(OK, "sku", "put", "floor", "--title", "Floor", "--floor", -50)
        for options, expected in ((("--low", 2), ("Floor", -50)), (("--title", "Tile"), ("Tile", -50)),
                                  (("--floor", 3), ("Tile", 3)), (("--floor", 0), ("Tile", 0))):
            self.expect(OK, "sku", "put", "floor", *options)
            self.assertEqual(figures("floor", "title", "floor"), expected)
        for floor in (-10**9 - 1, 10**9 + 1):
            self.expect(USAGE, "sku", "put", "floor", "--floor", floor, says="from -1000000000 to 1000000000")
        self.expect(REFUSED, "sku", "put", "floor-kit", "--part", "floor", "--floor", 1, says="parts")


class Lists(Case):
    def test_filters(self) -> None:
        import_file("sku,stock\nf%full,9\nf%low,2\nf%none,0\nf%owed,1\nfar,0\n")
        CLUSTER.ctl("sku", "put", "f%low", "--low", 2)
        CLUSTER.ctl("sale", "put", "owed", "--offer", "f%owed=100", *OPEN)
        CLUSTER.ctl("order", "place", "owed", "--user", "ann", "--line", "f%owed")
        CLUSTER.ctl("sku", "write-off", "f%owed", 1)
        for options, expected in (((), ["full", "low", "none", "owed"]), (("--stock", "low"), ["low"]),
                                  (("--stock", "sold_out"), ["none", "owed"]), (("--stock", "missing"), ["owed"])):
            found = CLUSTER.ctl_json("sku", "list", "--prefix", "f%", *options)
            self.assertEqual(sorted(sku["id"] for sku in found), ["f%" + name for name in expected])

    def test_the_history_explains_the_units_on_hand(self) -> None:
        stock("history", 5)
        order = sell("history")
        CLUSTER.ctl("order", "ship", order)
        CLUSTER.ctl("sku", "count", "history", "--on-hand", 3)
        changes = ("sku", "changes", "history", "-o", "plain")
        rows = [row.split("\t") for row in CLUSTER.ctl(*changes, "--shipments").stdout.splitlines()]
        self.assertEqual([(row[1], row[2], row[7], row[8]) for row in rows],
                         [("count", "-1", "-", "-"), ("shipment", "-", order, "1"), ("adjustment", "5", "-", "-")])
        self.assertEqual([row.split("\t") for row in CLUSTER.ctl(*changes).stdout.splitlines()], [rows[0][:8], rows[2][:8]])


class Imports(Case):
    def test_our_own_orders_are_subtracted(self) -> None:
        stock("own", 2)
        CLUSTER.ctl("order", "ship", sell("own"))
        sell("own", "bob")
        text = "SKU,On hand\nown,1\n"
        self.assertEqual(import_file(text)["unchanged"], 1)
        self.assertEqual(figures("own", "available"), (0,))
        self.expect(REFUSED, "sku", "import", write("own.csv", text), says="pass --counted-at")
        self.expect(OK, "sku", "import", write("own.csv", text), "--shipped-until", "now", "--dry-run",
                    says="shipments of 'own' are recorded")
        self.assertEqual(import_file("SKU,On hand\nown,4\n")["units_added"], 3)
        self.assertEqual(figures("own", "available", "on_hand"), (3, 4))

    def test_an_outdated_row_is_skipped_and_named(self) -> None:
        for sku in ("moved", "still"):
            stock(sku, 9)
        exported_at, = figures("still", "moved_at")
        sell("still")  # Buyers do not move the shelf.
        CLUSTER.ctl("sku", "write-off", "moved", 4)
        text = "sku,stock\nmoved,9\nstill,7\n"
        plan = import_file(text, "--dry-run", counted_at=exported_at, says="'moved' is outdated")
        self.assertEqual([(row["id"], row["change"], row["on_hand"]) for row in plan], [("still", -2, 7)])
        done = import_file(text, counted_at=exported_at, says="line 2, 'moved' is outdated")
        self.assertEqual((done["units_taken"], done["outdated"], done["outdated_skus"]), (2, 1, ["moved"]))
        self.assertEqual([figures(sku, "available") for sku in ("moved", "still")], [(5,), (6,)])

    def test_a_move_during_the_import(self) -> None:
        stock("race", 9)
        path = write("race.csv", "sku,stock\nrace,0\n")
        terminal = Terminal([CTL, "sku", "import", path, "--counted-at", "now"], CLUSTER.ctl_environment(), width=200)
        terminal.wait_for("to continue: ")
        CLUSTER.ctl("sku", "adjust", "race", 3)
        terminal.type("race\n")
        status, said = terminal.finish()
        self.assertIn("'race' is outdated: the shelf moved during the import", said)
        self.assertEqual((status, figures("race", "on_hand")), (OK, (12,)))

    def test_a_repeated_import_changes_nothing(self) -> None:
        stock("twice", 9)
        counted_at, = figures("twice", "moved_at")
        text = "sku,title,stock\ntwice,Other,5\ntwice-new,New,3\ntwice-empty,Empty,-2\n"
        done = import_file(text, counted_at=counted_at)
        self.assertEqual([done[name] for name in ("created", "units_added", "units_taken", "unchanged")], [2, 3, 4, 0])
        done = import_file(text, counted_at=counted_at, says="already match the file")
        self.assertEqual((done["unchanged"], done["outdated"]), (3, 0))
        self.assertEqual([change["kind"] for change in CLUSTER.ctl_json("sku", "changes", "twice")], ["count", "adjustment"])
        CLUSTER.ctl("order", "ship", sell("twice"))
        self.assertEqual(import_file(text, counted_at=counted_at)["outdated_skus"], ["twice"])
        self.assertEqual([figures(sku, "title", "on_hand") for sku in ("twice", "twice-new", "twice-empty")],
                         [("", 4), ("New", 3), ("Empty", 0)])

    def test_a_new_sku_is_filled_from_a_count_before_the_raise(self) -> None:
        self.assertEqual(import_file("sku,stock\nearly,3\n", counted_at="-1d")["units_added"], 3)

    def test_a_file_that_is_older_than_the_time(self) -> None:
        stock("stale", 1)
        path = write("stale.csv", "sku,stock\nstale,2\n")
        os.utime(path, (time.time() - 3600,) * 2)
        self.expect(OK, "sku", "import", path, "--counted-at", "now", says="before --counted-at, and 'stale' has moved")

    def test_a_low_row_is_applied(self) -> None:
        stock("short", 10)
        sell("short")
        text = "sku,stock\nshort,0\n"
        path = write("short.csv", text)
        self.expect(OK, "sku", "import", path, "--shipped-until", "-1h", "--lower", "--skip-bad-rows",
                    says="the skipped rows leave 9 units of 1 SKU on sale")
        import_file("sku,stock\nshort,many\n", "--skip-bad-rows", says="the skipped rows leave 9 units of 1 SKU on sale")
        status, asked = at_terminal("no", "sku", "import", path, "--counted-at", "now")
        self.assertEqual((status, figures("short", "available")), (FAILURE, (9,)))
        self.assertIn("no unit of short has ever been shipped", asked)
        self.assertEqual(import_file(text, "--dry-run")[0]["missing"], 1)
        self.assertEqual(import_file(text, says="orders are missing 1 unit")["units_missing"], 1)
        self.assertEqual(figures("short", "available", "missing"), (0, 1))

    def test_rows_match_the_skus_of_their_locations(self) -> None:
        skus = ("cup@berlin", "cup@lyon")
        for sku in skus:
            stock(sku, 5)
        text = "sku,location,stock\ncup,berlin,1\ncup,lyon,20\n"
        for options in (("--dry-run",), ("--known-only",)):
            self.expect(OK, "sku", "import", write("cup.csv", text), *options, says="has a SKU for each location")
        for data, options, expected in (
                (text, (), [1, 20]),
                ("sku,location,stock\n'cup,Berlin,2\ncup,LYON,3\ncup,Total,5\n", ("--known-only",), [2, 3]),
                ("sku,Berlin,Lyon\ncup,6,7\n", ("--column", "stock=Berlin", "--column", "stock=Lyon"), [6, 7]),
                ("sku,location,stock\ncup,berlin,8\ncup,lyon,x\n", ("--skip-bad-rows",), [8, 7])):
            import_file(data, *options)
            self.assertEqual([figures(sku, "on_hand")[0] for sku in skus], expected, data)
        import_file(text + "cup,paris,4\n", status=REFUSED, says="none for the location of this row")
        import_file("sku,stock\ncup,4\n", status=REFUSED, says="the file has no locations")
        import_file("sku,location,stock\ncup,paris,4\n", "--known-only", says="matches none of them")
        self.assertFalse(CLUSTER.ctl_succeeds("sku", "get", "cup"))
        CLUSTER.ctl("sku", "put", "cup")
        import_file(text + "cup,paris,4\ncup,rome,5\n")
        self.assertEqual([figures(sku, "on_hand")[0] for sku in ("cup", *skus)], [9, 1, 20])

    def test_committed_units_are_subtracted_on_request(self) -> None:
        text = "SKU,Unavailable,Committed,On hand\nchannel,1,3,10\n"
        import_file(text, says="--column unavailable=Committed")
        self.assertEqual(figures("channel", "on_hand"), (9,))
        import_file(text, "--column", "unavailable=Committed")
        self.assertEqual(figures("channel", "on_hand"), (6,))

    def test_a_kit_is_skipped(self) -> None:
        stock("part", 1)
        CLUSTER.ctl("sku", "put", "kit", "--part", "part=2")
        done = CLUSTER.ctl("sku", "import", "-", "--counted-at", "now", "-o", "json", stdin="sku,stock\nkit,9\npart,4\n",
                           says="made of parts")
        self.assertEqual((json.loads(done.stdout)["units_added"], figures("kit", "on_hand")), (3, (2,)))

    def test_a_hold(self) -> None:
        path = write("hold.csv", "sku,stock\nheld,9\n")
        with Cluster(BUILD, nodes=1, gateway=False) as cluster:
            warehouse = ("--cluster-key-file", cluster.link_keys.credential("warehouse/sam"))
            cluster.ctl("sku", "import", path, "--counted-at", "now", *warehouse)
            cluster.ctl("snapshot", "save", cluster.path("snapshot"))
            node = cluster.node(1)
            node.stop()
            node.dir += "-restored"
            cluster.id = str(uuid.uuid4())
            cluster.restore(cluster.path("snapshot"))
            cluster.start_all()
            counted_at = cluster.ctl_json("sku", "get", "held")["moved_at"]
            cluster.ctl("sku", "write-off", "held", 4)
            cluster.ctl("sku", "import", path, "--counted-at", counted_at, *warehouse, status=REFUSED, says="is on hold")
            cluster.ctl("cluster", "resume", "--yes")
            cluster.ctl("sku", "import", path, "--counted-at", counted_at, says="'held' is outdated")
            self.assertEqual(cluster.ctl_json("sku", "get", "held")["on_hand"], 5)

    def test_an_interrupted_import_names_its_time(self) -> None:
        with Cluster(BUILD, nodes=1, gateway=False) as cluster:
            cluster.ctl("sku", "import", write("cut.csv", "sku,stock\na,9\nb,9\n"), "--counted-at", "now")
            command = ["sku", "import", write("cut.csv", "sku,stock\na,0\nb,8\n"), "--counted-at"]
            terminal = Terminal([CTL, *command, "now", "--timeout", "2s"], cluster.ctl_environment())
            terminal.wait_for("to continue: ")
            cluster.node(1).stop()
            terminal.type("a\n")
            status, said = terminal.finish()
            self.assertIn(status, (UNREACHABLE, UNKNOWN))
            counted_at, = re.findall(r"--counted-at (\S+): it applies only the remaining rows", said)
            cluster.start_all()
            cluster.ctl("sku", "write-off", "b", 4)
            done = cluster.ctl_json(*command, counted_at)
            self.assertEqual((done["units_taken"], done["outdated_skus"]), (9, ["b"]))

    def test_usage_errors(self) -> None:
        text = "sku,stock\nnever,1\n"
        import_file(text, counted_at="+1m", status=USAGE, says="is in the future")
        import_file(text, "--shipped-until", "now", status=USAGE, says="cannot be combined")
        import_file("sku,received\nnever,1\n", status=USAGE, says="no stock column")
        self.assertFalse(CLUSTER.ctl_succeeds("sku", "get", "never"))


if __name__ == "__main__":
    main(lambda: start(1))

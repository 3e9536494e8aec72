#!/usr/bin/env python3
"""After a restore, the state has the hold, the withheld units and the mark of a repeated command.

Usage: restore_state.py BUILD [State.test_name]...
"""
import pathlib

import harness
import node_link
import restore_apply
from holdfastctl import OK, REFUSED, UNREACHABLE

MALFORMED = 5  # node.proto


class State(restore_apply.Applied):
    def withheld(self):
        return {sku["id"]: sku["withheld"] for sku in self.cluster.ctl_json("sku", "list")}

    def test_withheld_units_are_a_figure_of_the_sku(self):
        losses = self.lose_orders()
        self.assertEqual(self.withheld(), {"A": 4, "B": 2, "N": 2})
        self.database.run("stop")
        self.release(losses, "a")
        lost = next(row["id"] for row in losses if row.get("order", {}).get("user_id") == "c")
        stage = self.cluster.stage
        stage.expect(201, "POST", "/v1/skus/B/adjustments", {"delta": 1, "reason": f"lost order {lost}"}, who="admin",
                     listener="admin", key="release")
        self.assertEqual(self.withheld(), {"A": 2, "B": 1, "N": 2})

        read = stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="admin")
        self.assertEqual(read.json["withheld"], 2)
        stage.expect(200, "PUT", "/v1/skus/A", {**read.json, "withheld": 7}, who="admin", listener="admin",
                     headers={"If-Match": read.headers["etag"]})
        self.assertEqual(self.withheld()["A"], 2)

        # Only --shipped-until needs the ledger, and only for a SKU that has withheld units.
        stock = pathlib.Path(self.cluster.path("stock.csv"))
        stock.write_text("sku,received\nA,10\n")
        self.cluster.ctl("sku", "import", stock, status=REFUSED, says="a higher total")
        stock.write_text("sku,stock\nN,5\n")
        self.cluster.ctl("sku", "import", stock, "--shipped-until", "now", status=UNREACHABLE, says="cannot be read")
        self.release(losses, "d")
        self.cluster.ctl("sku", "import", stock, "--shipped-until", "now", status=OK)
        self.assertEqual(self.available("N"), 5)

    def test_a_mistyped_release_can_be_corrected(self):
        lost = next(row["id"] for row in self.lose_orders() if row.get("order", {}).get("user_id") == "a")
        for units, withheld in ("+20", 0), ("-18", 2):
            self.cluster.ctl("sku", "adjust", "--yes", "--reason", f"lost order {lost}", "--", "A", units)
            self.assertEqual(self.withheld()["A"], withheld)

    def test_a_client_cannot_send_the_recovery_fields(self):
        self.cluster.shop("S", "A", units=1)
        self.save()
        self.restore()
        port = int(self.cluster.node(1).address.rpartition(":")[2])
        link = node_link.Link(port, self.cluster.link_keys.credential("admin/one"))
        self.addCleanup(link.close)
        author, submit = 8, 10  # node.proto

        def status(head):
            adjust = head + b"\x05k:ctl\x01k" + b"\x01A\x00" + (-100).to_bytes(8, "little", signed=True)
            link.send(node_link.message({1: 1, author: node_link.message({2: b"ann"}), submit: node_link.message({1: adjust})}))
            return node_link.fields(node_link.fields(node_link.fields(link.receive())[submit])[1]).get(1, 0)
        is_repeated = b"\xc3\x00\x00\x00\x04"
        self.assertEqual((status(is_repeated), status(b"\x03"), self.available()), (MALFORMED, 0, 1))

    def test_withheld_units_outlast_another_restore(self):
        self.lose_orders()
        self.save()
        self.pay(self.order("e"))
        self.wait_persisted()
        self.restore()
        self.adopt()
        self.assertEqual(self.withheld(), {"A": 5, "B": 2, "N": 2})

    def test_the_name_of_a_key_switches_off_no_check(self):
        self.cluster.shop("S", "A", units=8)
        self.save()
        self.restore()
        for key in "restore-fix", "restore-2027-01-04", "other":
            self.cluster.ctl("sku", "adjust", "--yes", "--idempotency-key", key, "--", "A", -100, status=REFUSED,
                             says="INSUFFICIENT_STOCK")
        refused = self.cluster.stage.expect(409, "POST", "/v1/skus/A/adjustments", {"delta": -100}, who="admin",
                                            listener="admin", key="restore-1-hold-0123456789abcdef")
        self.assertEqual((refused.code, self.available()), ("INSUFFICIENT_STOCK", 8))


for name in dir(restore_apply.Applied):
    if name.startswith("test_"):  # The class inherits only the helpers.
        setattr(State, name, None)

if __name__ == "__main__":
    harness.run_unittest()

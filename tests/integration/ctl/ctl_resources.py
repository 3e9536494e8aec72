#!/usr/bin/env python3
"""holdfastctl's commands for business data, with good and bad input: skus, files of stock, sales, orders and what
belongs to them. One test: ctl_case.py tells how."""
import concurrent.futures
import json
import os
import re
import time

import harness  # noqa: F401
from ctl_case import BASE, CLUSTER, OPEN, Case, main, start, stock, write
from holdfastctl import OK, REFUSED, USAGE
from link_keys import LinkKeys


class StockFiles(Case):
    def test_stock_files(self):
        """A file counts once, whatever was done of it before."""
        e = self.expect
        rows = "".join(f"f-{i};Gr\u00f6\u00dfe {i};{i}\r\n" for i in range(2000))
        path = write("stock.csv", "SKU;Title;Received\r\n" + rows, encoding="cp1252")
        e(OK, "sku", "import", path, "--dry-run", says="2000 of 2000 rows would change")
        e(REFUSED, "sku", "get", "f-7")
        e(OK, "sku", "put", "f-7")  # an import ended between title and units
        e(OK, "sku", "put", "f-8", "--title", "Gr\u00f6\u00dfe 8")
        e(OK, "sku", "adjust", "f-8", 8)
        done = CLUSTER.ctl_json("sku", "import", path)
        self.assertEqual((done["created"], done["titles_changed"], done["unchanged"]), (1998, 1, 1))
        self.assertEqual(done["units_added"], sum(range(2000)) - 8)
        self.assertEqual(CLUSTER.ctl_json("sku", "import", path)["unchanged"], 2000)
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "f-1999")["title"], "Gr\u00f6\u00dfe 1999")
        exported, _ = e(OK, "sku", "export")
        self.assertEqual(CLUSTER.ctl_json("sku", "import", path)["unchanged"], 2000)
        _, err = e(OK, "sku", "import", "-", "--dry-run", stdin=exported)
        self.assertIn("0 of", err)

    def test_deliveries_in_a_file(self):
        e, units = self.expect, lambda sku: CLUSTER.ctl_json("sku", "get", sku)["received"]
        delivery = "sku,received,add\ng-1,0,5\n"
        e(REFUSED, "sku", "import", "-", stdin=delivery, says="--idempotency-key")
        e(REFUSED, "sku", "get", "g-1")
        for _ in range(3):
            e(OK, "sku", "import", "-", "--idempotency-key", "d-1", stdin=delivery)
            self.assertEqual(units("g-1"), 5)
        for _ in range(3):  # the same step again and again, each time wanted
            e(OK, "sku", "import", "-", "--lower", stdin="sku,received\ng-1,2\n")
            self.assertEqual(units("g-1"), 2)
            e(OK, "sku", "import", "-", "--reason", "found", stdin="sku,stock\ng-1,5\n")
            self.assertEqual(units("g-1"), 5)
        e(OK, "sku", "adjust", "g-1", 1)
        e(REFUSED, "sku", "import", "-", stdin="sku,received,add\ng-2,0,1\ng-1,0,5\n",
          says="line 3, 'g-1' has received 6")
        e(REFUSED, "sku", "get", "g-2")
        e(REFUSED, "sku", "import", "-", stdin="sku,received,add\ng-1,6,-7\n", says="only 6 are available")
        e(REFUSED, "sku", "import", "-", stdin="sku;add\ng-1;2\n", says="no column received")
        e(REFUSED, "sku", "import", "-", stdin="sku,received,add\ng-1,,2\n", says="its cell in the column received is empty")
        e(OK, "sku", "import", "-", stdin="sku,received\n00123,1\n")
        e(REFUSED, "sku", "import", "-", stdin="sku,received\n123,1\n", says="'00123' does")
        e(USAGE, "sku", "import", "-", stdin="sku,price\ng-1,5\n", says="found no column with quantities")
        e(USAGE, "sku", "import", "/dev/zero", says="larger than 64 MiB")
        e(USAGE, "sku", "import", os.path.join(BASE, "none.csv"), says="none.csv")

    def test_two_deliveries_of_the_same_size(self):
        """Two people export, and each enters as many units: both pallets are there."""
        e, units = self.expect, lambda sku: CLUSTER.ctl_json("sku", "get", sku)["received"]
        e(OK, "sku", "put", "p-1")
        e(OK, "sku", "adjust", "p-1", 50)
        files = []
        for name in ("a", "b"):
            export = e(OK, "sku", "export")[0].splitlines()[1].split(",")[-1]
            rows = f"sku,received,add,export\np-1,50,20,{export}\np-2,,20,{export}\np-3,,,{export}\n"  # p-2: by hand
            files.append(write(f"pallet-{name}.csv", rows))
        for total, path in ((20, files[0]), (40, files[1])):
            done = CLUSTER.ctl_json("sku", "import", path)
            self.assertEqual((done["units_added"], units("p-1"), units("p-2")), (40, 50 + total, total))
        for path in files * 2:  # whoever is not sure imports it again
            done = CLUSTER.ctl_json("sku", "import", path)
            self.assertEqual((done["units_added"], done["unchanged"], units("p-1"), units("p-2")), (0, 3, 90, 40))
        # What a file took away came in before, too, whatever is left now.
        e(OK, "sku", "adjust", "p-2", -38)
        export = e(OK, "sku", "export")[0].splitlines()[1].split(",")[-1]
        taken = f"sku,received,add,export\np-2,2,-2,{export}\n"
        for _ in range(2):
            e(OK, "sku", "import", "-", stdin=taken)
            self.assertEqual(units("p-2"), 0)
        # Of a file without an export the cluster may have forgotten the delivery: nothing is added, and it is said.
        e(OK, "sku", "import", "-", "--idempotency-key", "p", stdin="sku,received,add\np-1,70,20\n",
          says="treated 1 row as already imported")
        self.assertEqual(units("p-1"), 90)

    def test_a_delivery_is_known_when_its_products_have_changed(self):
        """By its export or its name, for refunds and other deliveries change the totals."""
        e, units = self.expect, lambda *skus: [CLUSTER.ctl_json("sku", "get", sku)["received"] for sku in skus]

        def add(file, *options):
            return CLUSTER.ctl_json("sku", "import", "-", *options, stdin=file)["units_added"]

        e(OK, "sku", "put", "k-1")
        e(OK, "sku", "adjust", "k-1", 50)
        export = e(OK, "sku", "export")[0].splitlines()[1].split(",")[-1]
        begun = f"sku,received,add,export\nk-1,50,20,{export}\nk-2,0,7,{export}\n"
        whole = begun + f"k-3,0,5,{export}\n"
        self.assertEqual(add(begun), 27)  # as if it had been interrupted
        e(OK, "sku", "adjust", "k-1", -1, "--reason", "shop window")
        e(OK, "sku", "adjust", "k-2", 100, "--reason", "another pallet")
        e(OK, "sku", "import", "-", "--dry-run", stdin=whole, says="the total of 2 rows has changed")
        self.assertEqual(add(whole), 5)
        for options in ((), ("--reason", "pallet 9"), ("--idempotency-key", "k")):
            self.assertEqual(add(whole, *options), 0)
        self.assertEqual(units("k-1", "k-2", "k-3"), [69, 107, 5])
        # What did not come in yet does, and somebody may have entered the same units already.
        later = f"sku,received,add,export\nk-3,4,6,{re.sub('-.*', '-' + 8 * 'b', export)}\n"
        e(OK, "sku", "import", "-", stdin=later, says="someone else also added units to 1 of these SKUs, starting with 'k-3'")
        self.assertEqual(units("k-3"), [11])
        # Written by hand, for new products.
        for added, change in ((20, None), (0, -1), (0, +100), (0, None)):
            self.assertEqual(add("sku;title;add\nk-4;Pan;20\n", "--idempotency-key", "k-hand"), added)
            if change is not None:
                e(OK, "sku", "adjust", "k-4", change)
        self.assertEqual(units("k-4"), [119])

    def test_a_delivery_that_may_be_forgotten(self):
        """The cluster remembers names for a day. Who is told to enter a delivery again must know that it may be there."""
        e = self.expect
        e(OK, "sku", "put", "l-1")
        e(OK, "sku", "adjust", "l-1", 20)
        e(OK, "sku", "adjust", "l-1", -1)
        e(REFUSED, "sku", "import", "-", stdin="sku,received,add\nl-1,0,20\n",
          says="may already have been imported: check with holdfastctl sku changes l-1")
        time.sleep(2.1)  # the units came in when the file's own name still counted
        old = f"sku,received,add,export\nl-1,0,20,x{int(time.time()) - 20 * 3600 - 1}-bbbbbbbb\n"
        e(REFUSED, "sku", "import", "-", "--idempotency-key", "l", stdin=old, says="may already have been imported at 2")
        e(OK, "sku", "import", "-", "--idempotency-key", "l", stdin=old.replace(",20,", ",21,"))  # never came in
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "l-1")["received"], 40)

    def test_a_file_from_before_a_delivery(self):
        """Its totals are lower: it does not take the delivery back unless the user says so."""
        e, units = self.expect, lambda: CLUSTER.ctl_json("sku", "get", "m-1")["received"]
        first = "sku,received\nm-1,50\n"
        e(OK, "sku", "import", "-", stdin=first)
        e(OK, "sku", "adjust", "m-1", 36)
        e(REFUSED, "sku", "import", "-", stdin=first, says="line 2, 'm-1' has received 86 units, but the file says 50")
        self.assertEqual(units(), 86)
        e(OK, "sku", "import", "-", "--dry-run", stdin=first, says="--lower")
        e(OK, "sku", "import", "-", "--lower", stdin=first)
        self.assertEqual(units(), 50)

    def test_a_file_from_before_a_write_off(self):
        """Totals give units only to SKUs that have never had any, also if all of them were written off."""
        e = self.expect
        e(OK, "sku", "put", "w-3")
        e(OK, "sku", "import", "-", stdin="sku,title,received\nw-1,Mgu,5\nw-2,Cup,5\nw-3,Pan,0\n")
        e(OK, "sku", "write-off", "w-1", 2)
        e(OK, "sku", "write-off", "w-2", 5)

        def skus():
            return [(sku["title"], sku["available"]) for sku in (CLUSTER.ctl_json("sku", "get", f"w-{n}") for n in (1, 2, 3))]
        _, said = e(REFUSED, "sku", "import", "-", stdin="sku,title,received\nw-1,Mug,5\nw-2,Cup,5\nw-3,Pan,4\n")
        self.assertRegex(said, "line 2, 'w-1' has received 3 .* empty the cell .* sku adjust w-1 2\n.*line 3, .* adjust w-2 5\n")
        self.assertEqual(skus(), [("Mgu", 3), ("Cup", 0), ("Pan", 0)])
        e(OK, "sku", "import", "-", stdin="sku,title,received\nw-1,Mug,\nw-2,Cup,0\nw-3,Pan,4\n")
        self.assertEqual(skus(), [("Mug", 3), ("Cup", 0), ("Pan", 4)])

    def test_what_is_no_product(self):
        """A SKU is there for good, so no note below the table may become one."""
        e = self.expect
        for error in ("#N/A", "#REF!", "#NAME?", "#NV", "#BEZUG!", "#\u00a1VALOR!"):
            e(USAGE, "sku", "import", "-", stdin=f"sku,received\n{error},5\n", says="is a formula error")
        for line, says in (("Stand 21.12.,,", "'Stand 21.12.' is the only value"), ("Total,,6", "'Total' looks like a total")):
            e(REFUSED, "sku", "import", "-", stdin=f"sku,title,received\nt-1,,5\n{line}\nt-2,,2\n", says=f"line 3, {says}")
        for name in ("Summe Berlin", "Mugs Total", "Summe: Graz", "Zwischensumme"):
            e(REFUSED, "sku", "import", "-", stdin=f"sku,stock\nt-1,5\n{name},5\nt-2,2\n",
              says=f"line 3, '{name}' looks like a total")
        e(OK, "sku", "put", "Total Care")
        e(OK, "sku", "import", "-", stdin="sku,stock\nTOTAL-5,1\nTotal Care,5\n")
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "Total Care")["received"], 5)
        e(REFUSED, "sku", "get", "t-1")
        e(OK, "sku", "put", "gr\u00fcn-x")
        for slip, says in (("GR\u00dcN-X", "'gr\u00fcn-x' does: use exactly that spelling"), ("3. Apr", "looks like a date")):
            e(REFUSED, "sku", "import", "-", stdin=f"sku,received\n{slip},5\n", says=says)
            e(OK, "sku", "put", slip)
            e(OK, "sku", "import", "-", stdin=f"sku,received\n{slip},5\n")
        e(OK, "sku", "put", "total")
        e(OK, "sku", "import", "-", stdin="sku,title,received\ntotal,Total (cereal),5\nt-1,,1\n")

    def test_skus_that_a_program_has_changed(self):
        """An ordinary row of a spreadsheet makes no second product."""
        e, units = self.expect, lambda sku: CLUSTER.ctl_json("sku", "get", sku)["received"]
        for sku in ("4006381333931", "00412-S"):
            e(OK, "sku", "put", sku)
        done = CLUSTER.ctl_json("sku", "import", "-", stdin="sku,received\n4006381333931.0,7\n'00412-S,3\n")
        self.assertEqual((done["created"], done["units_added"]), (0, 10))
        self.assertEqual((units("4006381333931"), units("00412-S")), (7, 3))
        for rows, says in (("4006381333931,7\n4006381333931.0,7", "line 3, '4006381333931' already appears on line 2"),
                           ("00412\u2013s,3", "'00412-S' does: use exactly that spelling"),
                           ("4.006.381.333.931,7", "'4006381333931' does: use exactly"),
                           ("=00412-S,3", "'00412-S' does: use exactly"),
                           ("9999.0,7", "'9999.0' looks like '9999' altered by a program"),
                           ("u-new,1\nU-new,1", "line 3, 'U-new' looks like 'u-new' on line 2, and both are new")):
            e(REFUSED, "sku", "import", "-", stdin=f"sku,received\n{rows}\n", says=says)
        e(USAGE, "sku", "import", "-", stdin="sku,received\n4.006381333931E12,7\n", says="was shortened by a spreadsheet")
        e(REFUSED, "sku", "get", "u-new")

    def test_more_skus_than_there_is_room_for(self):
        """A list of serial numbers would take the room of all products to come."""
        serials = "sku,received\n" + "".join(f"serial-{i},1\n" for i in range(100001))
        room = 100000 - len(CLUSTER.ctl_json("sku", "list", "--all"))
        self.expect(REFUSED, "sku", "import", "-", stdin=serials,
                    says=f"the file has 100001 new SKUs, and the cluster has room for {room} more")
        self.expect(REFUSED, "sku", "get", "serial-0")

    def test_stock_staff_import_new_skus(self):
        keys = LinkKeys.in_folder(os.path.join(CLUSTER.dir, "secrets"))
        for kind in ("warehouse", "manager"):
            as_staff = ("--cluster-key-file", keys.credential(f"{kind}/tom"))
            self.expect(OK, "sku", "import", "-", *as_staff, stdin=f"sku,received\nnew-by-{kind},5\n")
            self.assertEqual(CLUSTER.ctl_json("sku", "get", f"new-by-{kind}")["available"], 5)

    def test_a_reason_that_is_too_long(self):
        self.expect(USAGE, "sku", "import", "-", "--reason", "r" * 121, stdin="sku,received\nq-1,1\n",
                    says="--reason has too many bytes (0 to 120)")
        self.expect(REFUSED, "sku", "get", "q-1")
        self.expect(USAGE, "sku", "count", "q-1", "1", "--reason", "r" * 121, says="--reason has too many bytes")

    def test_a_delivery_counts_once_whatever_the_stock_is_now(self):
        e, units = self.expect, lambda: CLUSTER.ctl_json("sku", "get", "h-1")["received"]

        def exported(add):
            table, _ = e(OK, "sku", "export")
            lines = table.splitlines()
            row = next(line for line in lines if line.startswith("h-1,")).split(",")
            row[3] = str(add)
            return lines[0] + "\n" + ",".join(row) + "\n"

        e(OK, "sku", "put", "h-1")
        e(OK, "sku", "adjust", "h-1", 1000)
        for _ in range(2):  # next week's file has the same numbers, and counts again
            delivery = exported(1)
            path = write("delivery.csv", delivery)
            done = CLUSTER.ctl_json("sku", "import", path)
            self.assertEqual((done["units_added"], done["unchanged"], units()), (1, 0, 1001))
            self.assertEqual(CLUSTER.ctl_json("sku", "import", path)["unchanged"], 1)
            e(OK, "sku", "adjust", "h-1", -1)  # the total is what it was before the delivery
            for _ in range(2):
                done = CLUSTER.ctl_json("sku", "import", path)
                self.assertEqual((done["units_added"], done["unchanged"], units()), (0, 1, 1000))
            e(OK, "sku", "import", path, says="nothing was added again")
            e(REFUSED, "sku", "import", "-", stdin=delivery.replace(",1,x", ",2,x"), says="enter only the units that remain")
            self.assertEqual(units(), 1000)
        old = re.sub(r"x\d+-", "x1700000000-", exported(1))
        e(REFUSED, "sku", "import", "-", stdin=old, says="exported more than 20 hours ago")
        for _ in range(2):
            e(OK, "sku", "import", "-", "--idempotency-key", "d-2", stdin=old)
            self.assertEqual(units(), 1001)


class Sales(Case):
    def test_sales(self):
        e = self.expect
        CLUSTER.ctl_json("sku", "put", "s-sku")
        e(USAGE, "sale", "put", "s-1", says="--offer")
        e(USAGE, "sale", "put", "s-1", "--offer", "s-sku=1", says="--currency")
        e(USAGE, "sale", "put", "s-1", "--offer", "s-sku=1", "--currency", "EUR", says="--opens")
        sale = ["sale", "put", "s-1", "--currency", "EUR", "--offer", "s-sku=100,max=2"]
        e(USAGE, *sale, "--opens", "now", "--closes=-1s", says="close after it opens")
        e(USAGE, *sale, "--offer", "s-sku=200", "--opens", "now", "--closes", "+1h", says="offered twice")
        e(USAGE, *sale, "--offer", "s-sku", "--opens", "now", "--closes", "+1h", says="SKU=PRICE")
        e(USAGE, *sale, "--currency", "EURO", says="given twice")
        e(USAGE, *sale, "--opens", "now", "--closes", "+1h", "--eligibility-opens", "now", says="needs both")
        e(REFUSED, "sale", "put", "s-1", "--offer", "s-none=1", *OPEN, says="NOT_FOUND")
        e(OK, *sale, "--opens", "now", "--closes", "+1h", "--title", "Sale", "--payment-timeout", "2m")
        e(REFUSED, *sale, "--opens", "now", "--closes", "+1h", "--expected-version", "0", says="STALE_VERSION")
        got = CLUSTER.ctl_json("sale", "get", "s-1")
        self.assertEqual((got["phase"], got["payment_timeout_ms"], got["offers"][0]["units_per_order_max"]),
                         ("open", 120000, 2))
        e(OK, "sale", "pause", "s-1", says="paused")
        e(OK, "sale", "resume", "s-1", says="open")
        e(USAGE, "sale", "close", "s-1", says="--confirm s-1")
        e(USAGE, "sale", "close", "s-1", "--confirm", "s-2", says="nothing was done")
        e(OK, "sale", "close", "s-1", "--confirm", "s-1", says="closed")
        e(REFUSED, "sale", "resume", "s-1", says="try: holdfastctl sale reopen s-1 --closes")
        e(REFUSED, "sale", "pause", "s-none", says="NOT_FOUND")
        e(REFUSED, "sale", "get", "s-none", says="not found")
        for group in ("order", "eligibility"):
            self.assertEqual(CLUSTER.ctl_json(group, "list", "--sale", "s-1"), [])
            e(REFUSED, group, "list", "--sale", "s-none", says="there is no sale 's-none'")
        self.assertIn("s-1", [s["id"] for s in CLUSTER.ctl_json("sale", "list")])

    def test_a_sale_is_changed_as_named(self):
        e, j = self.expect, CLUSTER.ctl_json
        for sku in ("m-a", "m-b", "m-c"):
            j("sku", "put", sku)
        basic = ["sale", "put", "m-1", "--currency", "eur", "--opens", "now", "--closes", "+1h"]
        j(*basic, "--offer", "m-a=1000,max=2,oversell=1", "--offer", "m-b=500", "--eligibility-required",
          "--orders-per-user", "4", "--title", "Members")
        before = j("sale", "get", "m-1")
        self.assertEqual((before["phase"], before["currency"], before["currency_decimals"]), ("open", "EUR", 2))

        def changes(*arguments, offers=None, stdin=None, **wanted):
            self.expect(OK, "sale", "put", "m-1", *arguments, stdin=stdin)
            got = j("sale", "get", "m-1")
            for name, value in {**before, "version": got["version"], **wanted}.items():
                if name not in ("offers", "sold_out", "changed_at"):
                    self.assertEqual(got[name], value, name)
            if offers:
                self.assertEqual({o["sku"]: (o["unit_price"], o["units_per_order_max"], o["oversell_allowance"])
                                  for o in got["offers"]}, offers)
            return got

        everyone = 1000000
        got = changes("--offer", "m-a=900", offers={"m-a": (900, 2, 1), "m-b": (500, everyone, 0)})
        self.assertEqual(got["version"], 2)
        # All that a new sale needs: the offers are the whole list, the rest stays.
        out, _ = e(OK, *basic, "--offer", "m-a=800", "--offer", "m-c=1,max=1")
        got = j("sale", "get", "m-1")
        self.assertTrue(got["eligibility_required"])
        self.assertEqual((got["orders_per_user_max"], got["title"]), (4, "Members"))
        before = got
        got = changes("--remove-offer", "m-a", offers={"m-c": (1, 1, 0)})
        # What sale get prints changes nothing, nor does naming what is so.
        for arguments, stdin in ((["--file", "-"], json.dumps(got)), (["--title", "Members"], None)):
            self.assertEqual(changes(*arguments, stdin=stdin)["version"], got["version"])
        before = changes("--file", "-", stdin='{"title": null, "units_per_user_max": 3}', title="",
                         units_per_user_max=3)
        before = changes("--reset", "eligibility-required", eligibility_required=False)
        # A whole file is the whole definition.
        whole = {k: got[k] for k in ("currency", "opens_at", "closes_at", "offers")}
        changes("--file", "-", stdin=json.dumps(whole), orders_per_user_max=1, units_per_user_max=0)
        e(USAGE, "sale", "put", "m-1", "--remove-offer", "m-c", says="--offer, or pause or close")
        e(USAGE, "sale", "put", "m-1", "--currency", "EUU", says="currency: ISO 4217 has no currency")
        e(USAGE, "sale", "put", "m-1", "--closes=-1h", says="close after it opens")
        # The same key again, after an answer that was lost.
        first = ["sale", "put", "m-1", "--offer", "m-b=7", "--idempotency-key", "m-key"]
        version = j(*first)["version"]
        self.assertEqual(j(*first)["version"], version)

    def test_a_change_under_a_key_undoes_no_other(self):
        """While one person moves the end of a sale, another corrects its price."""
        put = ["sale", "put", "u-1"]
        CLUSTER.ctl_json("sku", "put", "u-sku")
        CLUSTER.ctl_json(*put, "--offer", "u-sku=1", *OPEN)
        for i in range(2, 22):
            closes = f"2120-01-01T00:00:{i:02}.000Z"
            with concurrent.futures.ThreadPoolExecutor() as pool:
                end = pool.submit(CLUSTER.ctl_json, *put, "--closes", closes, "--idempotency-key", f"u-{i}")
                CLUSTER.ctl_json(*put, "--offer", f"u-sku={i}")
                end.result()
            got = CLUSTER.ctl_json("sale", "get", "u-1")
            self.assertEqual((got["offers"][0]["unit_price"], got["closes_at"]), (i, closes))

    def test_a_sale_that_opens_now_is_open(self):
        CLUSTER.ctl_json("sku", "put", "n-sku")
        for i in range(20):
            out = CLUSTER.ctl_json("sale", "put", f"n-{i}", "--offer", "n-sku=1", *OPEN)
            self.assertEqual(out["phase"], "open")

    def test_a_sale_from_a_file(self):
        CLUSTER.ctl_json("sku", "put", "f-sku")
        definition = {"title": "From a file", "currency": "USD", "opens_at": "2026-01-01T00:00:00Z",
                      "closes_at": "2120-01-01T00:00:00Z", "strikes_max": 3,
                      "offers": [{"sku": "f-sku", "unit_price": 500, "units_per_order_max": 1}]}
        path = write("sale.json", json.dumps(definition))
        self.expect(OK, "sale", "put", "f-1", "--file", path, "--title", "A flag wins")
        got = CLUSTER.ctl_json("sale", "get", "f-1")
        for key, value in {**definition, "title": "A flag wins"}.items():
            if key not in ("offers", "opens_at", "closes_at"):
                self.assertEqual(got[key], value)
        self.expect(OK, "sale", "put", "f-2", "--file", "-", stdin=json.dumps(definition))
        for text, says in (('{"colour": 1}', "`colour` is unknown"), ('{"title": "a", "title": "b"}', "duplicate"),
                           ("[]", "one JSON object"), ("{", "line 1"), ("", "line"), ("{} {}", "end of file")):
            self.expect(USAGE, "sale", "put", "f-3", "--file", "-", stdin=text, says=says)
        self.expect(USAGE, "sale", "put", "f-3", "--file", os.path.join(BASE, "none.json"), says="none.json")


class Resources(Case):
    def test_skus(self):
        e = self.expect
        e(OK, "sku", "put", "r-sku", "--title", "A thing")
        e(OK, "sku", "put", "r-sku", "--title", "The thing", "--expected-version", "1")
        e(REFUSED, "sku", "put", "r-sku", "--expected-version", "1", says="STALE_VERSION")
        e(REFUSED, "sku", "put", "r-sku", "--expected-version", "0", says="STALE_VERSION")
        e(USAGE, "sku", "put", "r-sku", "--title", "x" * 121, says="--title has too many bytes (0 to 120)")
        e(OK, "sku", "adjust", "r-sku", "+10", "--reason", "delivery")
        e(OK, "sku", "adjust", "r-sku", "-3")
        e(REFUSED, "sku", "adjust", "r-sku", "-8", says="INSUFFICIENT_STOCK")
        e(REFUSED, "sku", "adjust", "r-none", "1", says="NOT_FOUND")
        e(USAGE, "sku", "put", "..", says="cannot be used in a URL")
        e(REFUSED, "sku", "import", "-", stdin="sku,received\n..,5\n", says="line 2, '..' is not a valid SKU")
        e(USAGE, "sku", "adjust", "r-sku", "0", says="changes nothing")
        e(USAGE, "sku", "adjust", "r-sku", "1.5")
        e(USAGE, "sku", "adjust", "r-sku", "2000000000000", says="DELTA must be from")
        CLUSTER.ctl_json("sku", "put", "r-sku")
        sku = CLUSTER.ctl_json("sku", "get", "r-sku")
        self.assertEqual((sku["title"], sku["available"], sku["received"]), ("The thing", 7, 7))
        e(REFUSED, "sku", "get", "r-none", says="holdfastctl sku list")
        self.assertEqual(CLUSTER.ctl_json("sku", "missing", "r-sku"), [])
        self.assertIn("r-sku", [s["id"] for s in CLUSTER.ctl_json("sku", "list", "--all")])
        out, _ = e(OK, "sku", "get", "r-sku", "-o", "plain", "--consistency", "local")
        self.assertEqual(out.split("\t")[0], "r-sku")

    def test_a_title_that_is_not_named_stays(self):
        """While one person says when stock is low, another corrects the title."""
        CLUSTER.ctl_json("sku", "put", "w-sku")
        for i in range(1, 21):
            with concurrent.futures.ThreadPoolExecutor() as pool:
                low = pool.submit(CLUSTER.ctl_json, "sku", "put", "w-sku", "--low", i, "--idempotency-key", f"w-{i}")
                CLUSTER.ctl_json("sku", "put", "w-sku", "--title", f"Title {i}")
                low.result()
            got = CLUSTER.ctl_json("sku", "get", "w-sku")
            self.assertEqual((got["low_units"], got["title"]), (i, f"Title {i}"))
            CLUSTER.ctl_json("sku", "put", "w-sku", "--low", i, "--idempotency-key", f"w-{i}")  # as after an unknown outcome

    def test_idempotency(self):
        CLUSTER.ctl_json("sku", "put", "i-sku")
        first = CLUSTER.ctl_json("sku", "adjust", "i-sku", "5", "--idempotency-key", "i-key")
        again = CLUSTER.ctl_json("sku", "adjust", "i-sku", "5", "--idempotency-key", "i-key")
        self.assertEqual((first["replayed"], again["replayed"]), (False, True))
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "i-sku")["available"], 5)
        self.expect(REFUSED, "sku", "adjust", "i-sku", "6", "--idempotency-key", "i-key",
                    says="IDEMPOTENCY_KEY_REUSED")

    def test_lists_say_when_there_is_more(self):
        for i in range(3):
            CLUSTER.ctl_json("sku", "put", f"l-sku-{i}")
        out, err = self.expect(OK, "sku", "list", "--limit", "2", "-o", "plain")
        self.assertEqual(len(out.splitlines()), 2)
        self.assertIn("only the first", err)
        _, err = self.expect(OK, "sku", "list", "--all", "-o", "plain")
        self.assertNotIn("only the first", err)

    def test_eligibilities(self):
        e = self.expect
        stock("e-sku", 5)
        e(OK, "sale", "put", "e-1", "--offer", "e-sku=100", *OPEN, "--eligibility-required", "--eligibility-limit", "1")
        e(REFUSED, "order", "place", "e-1", "--user", "e-ann", "--line", "e-sku", says="NOT_ELIGIBLE")
        self.assertFalse(CLUSTER.ctl_json("eligibility", "grant", "e-1", "e-ann")["existed"])
        self.assertTrue(CLUSTER.ctl_json("eligibility", "grant", "e-1", "e-ann")["existed"])
        e(REFUSED, "eligibility", "grant", "e-1", "e-bob", says="ELIGIBILITY_EXHAUSTED")
        e(REFUSED, "eligibility", "grant", "e-none", "e-bob", says="NOT_FOUND")
        self.assertTrue(CLUSTER.ctl_json("eligibility", "get", "e-1", "e-ann")["granted"])
        e(REFUSED, "eligibility", "get", "e-1", "e-nobody", says="eligibility list")
        self.assertEqual([x["user_id"] for x in CLUSTER.ctl_json("eligibility", "list", "--sale", "e-1")], ["e-ann"])
        e(OK, "eligibility", "revoke", "e-1", "e-ann")
        e(REFUSED, "eligibility", "revoke", "e-1", "e-ann", says="NOT_FOUND")
        e(USAGE, "eligibility", "grant", "e-1", "a blank at the end ")
        e(USAGE, "eligibility", "grant", "e-1", "..", says="cannot be used in a URL")
        long = "f:0b8c4e6a-3b7e-4f7e-9d0a-2f7a3c1e5d11:maria.gonzalez-fernandez@example.org"  # of another directory
        short = "sha256:dv_ZxTFb0NRlVoixdloc0pJnE6H1l9VkjZe_6OHtdLQ"
        CLUSTER.ctl_json("eligibility", "grant", "e-1", long)
        for name in (long, short):
            self.assertEqual(CLUSTER.ctl_json("eligibility", "get", "e-1", name)["user_id"], short)
        e(OK, "denylist", "add", long, "--confirm", long)
        e(OK, "denylist", "remove", short, "--confirm", short)

    def test_orders(self):
        e = self.expect
        stock("o-sku", 5)
        CLUSTER.ctl_json("sale", "put", "o-1", "--offer", "o-sku=100,max=3", *OPEN, "--orders-per-user", "2")
        place = ["order", "place", "o-1", "--user"]
        order = CLUSTER.ctl_json(*place, "o-ann", "--line", "o-sku=2", "--idempotency-key", "o-ann-1")
        self.assertEqual((order["status"], order["amount"]), ("pending_payment", 200))
        again = CLUSTER.ctl_json(*place, "o-ann", "--line", "o-sku=2", "--idempotency-key", "o-ann-1")
        self.assertEqual((again["order_id"], again["replayed"]), (order["order_id"], True))
        e(REFUSED, *place, "o-bob", "--line", "o-sku=4", says="QUANTITY_LIMIT")
        e(REFUSED, *place, "o-bob", "--line", "o-sku=2", "--line", "o-sku=2", says="QUANTITY_LIMIT")
        other = CLUSTER.ctl_json(*place, "o-bob", "--line", "o-sku=2")
        e(REFUSED, *place, "o-cat", "--line", "o-sku=2", says="SOLD_OUT")
        e(REFUSED, *place, "o-cat", "--line", "o-sku", "--line", "o-none",
          says="line 2: o-none): The SKU in line 2 does not exist, or")
        e(REFUSED, "sale", "put", "o-1", "--offer", "o-mugg=5", says="There is no SKU o-mugg. Add it first")
        e(USAGE, *place, "o-cat", "--line", "o-sku=0", says="SKU=QUANTITY")
        e(USAGE, *place, "o-cat", "--line", "o-sku=many")
        e(USAGE, *place, "o-cat", *sum([["--line", f"o-{i}"] for i in range(17)], []), says="at most 16")
        self.assertEqual(CLUSTER.ctl_json("order", "get", order["order_id"])["lines"][0]["quantity"], 2)
        self.assertEqual(CLUSTER.ctl_json("order", "get", order["order_id"].lower())["order_id"], order["order_id"])
        e(REFUSED, "order", "get", "0000000000001", says="not found")
        e(USAGE, "order", "get", "abc")
        e(REFUSED, "order", "pay", order["order_id"], "--amount", "199", "--currency", "EUR", says="AMOUNT_MISMATCH")
        e(USAGE, "order", "pay", order["order_id"], "--amount", "200", says="give both --amount and --currency")
        e(REFUSED, "order", "pay", "0000000000001", says="not found")
        paid = CLUSTER.ctl_json("order", "pay", order["order_id"], "--idempotency-key", "o-event")
        self.assertEqual(paid["status"], "paid")
        self.assertTrue(CLUSTER.ctl_json("order", "pay", order["order_id"], "--idempotency-key", "o-event")["replayed"])
        e(REFUSED, "order", "pay", order["order_id"], says="ORDER_NOT_PAYABLE")
        e(REFUSED, "order", "cancel", order["order_id"], says=f"try: holdfastctl order get {order['order_id']}")
        e(REFUSED, "order", "cancel", other["order_id"], "--user", "o-ann", says="FORBIDDEN")
        e(OK, "order", "cancel", other["order_id"], "--user", "o-bob", says="cancelled")
        e(REFUSED, "order", "refund", other["order_id"], says="ORDER_NOT_REFUNDABLE")
        e(OK, "order", "refund", order["order_id"], "--restock", "--reason", "returned", says="refunded")
        self.assertRegex(e(OK, "order", "get", order["order_id"])[0], r"\nREFUNDED +2\.00\n")
        self.assertRegex(e(OK, "order", "list", "--sale", "o-1")[0], r"^ORDER .* REFUNDED  GOODS .*\n(.*\n)*.* - +2\.00 +2\.00 ")
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "o-sku")["available"], 5)
        listed = CLUSTER.ctl_json("order", "list", "--sale", "o-1", "--status", "refunded")
        self.assertEqual([o["order_id"] for o in listed], [order["order_id"]])
        listed = CLUSTER.ctl_json("order", "list", "--sale", "o-1", "--status", "refunded,cancelled")
        self.assertEqual({o["order_id"] for o in listed}, {order["order_id"], other["order_id"]})
        self.assertEqual(CLUSTER.ctl_json("order", "list", "--sale", "o-1", "--user", "o-nobody"), [])

    def test_leases(self):
        e = self.expect
        lease = CLUSTER.ctl_json("lease", "acquire", "l-1", "--owner", "w-1", "--ttl", "10m")
        e(REFUSED, "lease", "acquire", "l-1", "--owner", "w-2", says="LEASE_HELD")
        e(OK, "lease", "renew", "l-1", "--owner", "w-1", "--token", lease["fencing_token"], "--ttl", "10m")
        e(REFUSED, "lease", "renew", "l-1", "--owner", "w-1", "--token", lease["fencing_token"] + 1,
          says="STALE_FENCING_TOKEN")
        self.assertIn("l-1", [x["name"] for x in CLUSTER.ctl_json("lease", "list")])
        e(REFUSED, "lease", "release", "l-1", "--owner", "w-2", "--token", lease["fencing_token"])
        e(OK, "lease", "release", "l-1", "--owner", "w-1", "--token", lease["fencing_token"])
        e(REFUSED, "lease", "release", "l-1", "--owner", "w-1", "--token", lease["fencing_token"])
        self.assertGreater(CLUSTER.ctl_json("lease", "acquire", "l-1", "--owner", "w-2")["fencing_token"], lease["fencing_token"])
        e(USAGE, "lease", "acquire", "l-1", "--owner", "w-2", "--ttl", "0s", says="out of range")

    def test_the_denylist(self):
        e = self.expect
        stock("d-sku", 1)
        CLUSTER.ctl_json("sale", "put", "d-1", "--offer", "d-sku=100", *OPEN)
        e(USAGE, "denylist", "add", "d-mal", says="--confirm d-mal")
        e(REFUSED, "denylist", "add", "d-mal", "--until", "-1h", "--yes", says="--until is in the past")
        e(OK, "denylist", "add", "d-mal", "--until", "+1d", "--reason", "many\taccounts\x1b[31m", "--yes")
        out, _ = e(OK, "denylist", "list")
        self.assertNotIn("\x1b", out)
        self.assertIn("many\\taccounts\\x1b[31m", out)
        e(REFUSED, "order", "place", "d-1", "--user", "d-mal", "--line", "d-sku", says="The user is on the denylist")
        e(OK, "denylist", "remove", "d-mal", "--confirm", "d-mal")
        e(OK, "order", "place", "d-1", "--user", "d-mal", "--line", "d-sku")


if __name__ == "__main__":
    main(lambda: start(1))

#!/usr/bin/env python3
"""Functions of the schema, called as the nodes and holdfastctl do, on rows that are written here: so that each state can
be had without a cluster.

Usage: persister_schema.py [unittest arguments]
"""
import json
import pathlib
import re
import unittest

import harness  # noqa: F401
from private_pg import PrivatePostgres
from skips import require_postgres

SOURCE = pathlib.Path(__file__).resolve().parents[3]
SHARDS = 4
SERVER = PrivatePostgres()


def setUpModule():
    SERVER.__enter__()
    url = SERVER.database("migrated")
    SERVER.load(url, f"CREATE SCHEMA holdfast;\n\\i {SOURCE}/storage/postgres/schema/schema.sql\n".encode())
    SERVER.sql(f"INSERT INTO holdfast.cluster (cluster_id, shards) VALUES (gen_random_uuid(), {SHARDS});"
               f"SELECT holdfast.create_shards(0, {SHARDS - 1})", url)


def tearDownModule():
    SERVER.__exit__()


class Case(unittest.TestCase):
    def setUp(self):
        self.url = SERVER.database(self.id().rpartition(".")[2], "migrated")

    def rows(self, statement):
        return SERVER.sql(statement, self.url).splitlines()

    def event(self, sequence, kind, shard=0, aggregate="x", age="1 day", **payload):
        self.rows(f"""INSERT INTO holdfast.outbox SELECT holdfast.event_id(cluster_id, {sequence}), split_part('{kind}', '.', 1),
            '{aggregate}', '{kind}', '{json.dumps(payload)}', {shard}, {sequence}, {sequence}, now() - interval '{age}'
            FROM holdfast.cluster; UPDATE holdfast.watermark SET sequence = {sequence}, log_index = {sequence}
            WHERE shard = {shard}""")


class Reference(Case):
    def test_every_column_is_described(self):
        """With its real type, however schema.sql creates it."""
        page = (SOURCE / "docs/reference/sql-columns.md").read_text(encoding="utf-8")
        sections = dict(section.split("\n", 1) for section in page.split("\n## ")[1:])
        described = []
        for table, text in sections.items():
            like = re.search(r"It has the columns of \[`(\w+)`", text)
            columns = re.findall(r"^\| `(\w+)` \| `(.+?)`( or null)?", sections[like[1]] if like else text, re.M)
            described += [f"{table}|{name}|{kind}|{'f' if null else 't'}" for name, kind, null in columns]
        self.assertCountEqual(described, self.rows("""
            SELECT relname, attname, replace(atttypid::regtype::text, ' with time zone', 'tz'), attnotnull OR relkind = 'v'
            FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0
            WHERE relnamespace = 'holdfast'::regnamespace AND relkind IN ('r', 'p', 'v') AND NOT relispartition"""))


class Rights(Case):
    def test_who_only_reads(self):
        """With the rights of docs/reference/sql-schema.md: everything but the secrets of webhooks."""
        page = (SOURCE / "docs/reference/sql-schema.md").read_text(encoding="utf-8")
        rights = re.findall(r"^(?:GRANT|REVOKE|ALTER) .*\banalyst\b.*;", page, re.M)
        self.rows("CREATE ROLE analyst LOGIN; " + " ".join(rights))
        tables = self.rows("""SELECT relname FROM pg_class
            WHERE relnamespace = 'holdfast'::regnamespace AND relkind IN ('r', 'p', 'v')""")
        self.assertIn("orders", tables)
        self.url = self.url.replace("user=postgres", "user=analyst")
        self.rows("; ".join(f"SELECT count(*) FROM holdfast.{table}" for table in set(tables) - {"sinks"}))
        for statement, says in (("SELECT secrets FROM holdfast.sinks", "permission denied"),
                                ("DELETE FROM holdfast.orders", "read-only transaction"),
                                ("BEGIN READ WRITE; DELETE FROM holdfast.orders", "permission denied")):
            with self.assertRaisesRegex(AssertionError, says):
                self.rows(statement)


class Moves(Case):
    def test_a_sink_is_removed_meanwhile(self):
        """The shard arrives all the same, with what was noted for the other sinks."""
        self.event(1, "order.placed", shard=3)
        for sink in ("gone", "stays"):
            self.rows(f"SELECT holdfast.add_sink('{sink}', 'http://x/', '{{*}}', '{{}}', true)")
            self.rows(f"INSERT INTO holdfast.undelivered VALUES ('{sink}', 3, 1, 'x', 'dead')")
        self.rows("SELECT holdfast.give_up_shard(3, 'b')")
        self.rows("DELETE FROM holdfast.sinks WHERE name = 'gone'")
        self.rows("SELECT holdfast.take_shard(3, term, sequence, log_index, gone_through) FROM holdfast.moved_shards")
        self.assertEqual(self.rows("SELECT sink, sequence FROM holdfast.delivered WHERE shard = 3"), ["stays|0"])
        self.assertEqual(self.rows("SELECT sink, sequence FROM holdfast.undelivered"), ["stays|1"])
        self.assertEqual(self.rows("SELECT count(*) FROM holdfast.watermark"), [str(SHARDS)])


class Pruning(Case):
    def prune(self):
        while True:
            up_to, more = self.rows("SELECT up_to, more FROM holdfast.prune_outbox(now() - interval '1 hour', 3)")[0].split("|")
            if more == "f":
                return int(up_to)

    def left(self):
        return [int(row) for row in self.rows("SELECT sequence FROM holdfast.outbox ORDER BY sequence")]

    def test_a_connection_is_ahead(self):
        """What the other one has yet to write has lower numbers than what is there."""
        for sequence in (1, 3, 5, 7):
            self.event(sequence, "order.placed", shard=0)
        self.event(9, "order.placed", shard=0, age="0 s")
        self.event(2, "order.placed", shard=1)
        self.rows("UPDATE holdfast.watermark SET sequence = 2 WHERE shard > 0")
        self.assertEqual((self.prune(), self.left()), (2, [3, 5, 7, 9]))
        for sequence in (4, 6, 8):
            self.event(sequence, "order.placed", shard=1)
        self.rows("UPDATE holdfast.watermark SET sequence = 9")
        self.assertEqual((self.prune(), self.left()), (8, [9]))

    def test_events_that_came_late(self):
        """They stayed behind when others were pruned. Until they go, no order can."""
        for sequence in (2, 4, 20):
            self.event(sequence, "order.placed", age="0 s" if sequence == 20 else "1 day")
        self.rows("UPDATE holdfast.watermark SET sequence = 20; UPDATE holdfast.pruned SET outbox_through = 10")
        self.prune()
        self.assertEqual(self.left(), [20])
        self.assertEqual(self.rows("SELECT gone_through >= 10 FROM holdfast.pruned"), ["t"])


class Restored(Case):
    """An order of 2 x 50 EUR; what happened to it until a backup, and after."""

    ORDER = 2 ** 40

    def refund(self, sequence, kind, amount, total, units, units_in_all, **more):
        self.happens(sequence, kind, refunded_now=amount, refunded_amount=total, restocked=True, lines=[
            {"sku": "a", "quantity": 2, "unit_price": 50, "refunded_now": units, "refunded": units_in_all}], **more)
        self.rows(f"""UPDATE holdfast.orders SET refunded_amount = {total}, restocked = true, reason = {
            "'" + more["reason"] + "'" if "reason" in more else "NULL"};
            UPDATE holdfast.order_lines SET refunded = {units_in_all}""")

    def happens(self, sequence, kind, status="paid", **more):
        self.event(sequence, kind, aggregate=self.aggregate, **{
            "status": status, "version": sequence, "currency": "EUR", "pay_by": "2026-11-22T15:15:00Z",
            "lines": [{"sku": "a", "quantity": 2}], **more})
        self.rows(f"""UPDATE holdfast.orders SET status = '{status}', version = {sequence}, changed_index = {sequence};
            UPDATE holdfast.watermark SET sequence = {sequence}, log_index = {sequence}""")

    def setUp(self):
        super().setUp()
        self.rows(f"""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at,
                created_index, changed_index, currency, sale_id, user_id)
            VALUES ({self.ORDER}, 0, 'paid', 1, 100, now(), now(), now(), 1, 1, 'EUR', 's', 'u');
            INSERT INTO holdfast.order_lines (order_id, shard, line, quantity, unit_price, sku)
                VALUES ({self.ORDER}, 0, 1, 2, 50, 'a')""")
        self.aggregate = self.rows(f"SELECT holdfast.order_id_text({self.ORDER})")[0]

    def adopted(self, last):
        """What the order has given back when a cluster that was restored to event `last` has the database."""
        return self.rows(f"""BEGIN;
            SELECT FROM holdfast.adopt((SELECT cluster_id FROM holdfast.cluster), gen_random_uuid(), {last}, {last},
                array_fill(0::bigint, ARRAY[{SHARDS}]));
            SELECT o.status, o.refunded_amount, l.refunded, o.restocked, o.reason
                FROM holdfast.orders o JOIN holdfast.order_lines l ON l.order_id = o.id; ROLLBACK""")[-1]

    def test_refunds(self):
        self.happens(2, "order.paid")
        self.refund(3, "order.partially_refunded", 50, 50, 1, 1, reason="torn")
        self.happens(4, "order.updated")
        self.happens(5, "order.updated")
        self.assertEqual(self.adopted(4), "paid|50|1|t|torn")
        self.refund(6, "order.partially_refunded", 10, 60, 0, 1, reason="late")
        self.refund(7, "order.refunded", 40, 100, 1, 2, status="refunded")
        self.happens(8, "order.updated", status="refunded")
        self.happens(9, "order.updated", status="refunded")
        for last, order in {2: "paid|0|0||", 3: "paid|50|1|t|torn", 4: "paid|50|1|t|torn", 5: "paid|50|1|t|torn",
                            6: "paid|60|1|t|late", 7: "refunded|100|2|t|", 8: "refunded|100|2|t|"}.items():
            self.assertEqual(self.adopted(last), order, last)

    def test_paid_too_late(self):
        """The refund gave back money only: its units were on sale again already."""
        self.happens(2, "order.refund_due", status="refund_due")
        self.refund(3, "order.refunded", 100, 100, 0, 2, status="refunded")
        self.assertEqual(self.adopted(2), "refund_due|0|0||")


class Inserted(Case):
    def test_refunded_at_once(self):
        """By a writer that does not say what came back: the event does, also of a free order."""
        for order, amount in ((1, 100), (2, 0)):
            self.rows(f"""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at,
                    created_index, changed_index, currency, sale_id, user_id)
                VALUES ({order}, 0, 'refunded', 3, {amount}, now(), now(), now(), 1, 1, 'EUR', 's', 'u');
                INSERT INTO holdfast.order_lines (order_id, shard, line, quantity, unit_price, sku)
                    VALUES ({order}, 0, 1, 2, {amount // 2}, 'a')""")
            aggregate = self.rows(f"SELECT holdfast.order_id_text({order})")[0]
            self.event(order, "order.refunded", aggregate=aggregate, amount=amount, currency="EUR",
                       lines=[{"sku": "a", "quantity": 2}])
        self.assertEqual(self.rows("""SELECT o.id, refunded_amount, refunded FROM holdfast.orders o
            JOIN holdfast.order_lines ON order_id = id ORDER BY id"""), ["1|100|2", "2|0|2"])


class Batches(Case):
    """Statements that change many orders. Order n is in the shard n % 64, has two order lines, and was paid by event n."""

    def setUp(self):
        super().setUp()
        self.rows("SELECT holdfast.create_shards(0, 63)")

    def paid(self, first, last):
        numbers = f"FROM generate_series({first}, {last}) n"
        return f"""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at, created_index,
                changed_index, currency, sale_id, user_id, reference, note, replaced_by, refunded_amount)
                SELECT n, n % 64, 'paid', 1, 100, 'epoch', 'epoch', 'epoch', 1, 1, 'EUR', 's', md5(n::text), 'r', 'n', 9, 5
                {numbers};
            INSERT INTO holdfast.order_lines SELECT n, n % 64, l, 2, 25, 'sku-' || l {numbers}, generate_series(1, 2) l;
            INSERT INTO holdfast.payments SELECT n, n % 64, n, 100, 1, now(), 'EUR', 'paid', 'pay-' || n {numbers};
            INSERT INTO holdfast.outbox
                SELECT gen_random_uuid(), 'order', '', 'order.paid', '{{}}', n % 64, 1, n, now() {numbers};"""

    def refunded(self, first, last):
        numbers = f"FROM generate_series({first}::bigint, {last}) n"
        payload = json.dumps({"refunded_now": 95, "currency": "EUR", "lines": [{"sku": "sku-1", "refunded_now": 2}]})
        return f"""SELECT holdfast.change_orders(array_agg(n), array_agg(n::integer % 64),
                array_agg('refunded'::holdfast.order_status), array_agg(2::bigint), array_agg(now()), array_agg(n),
                array_agg(true), array_agg(''::text)) {numbers};
            INSERT INTO holdfast.outbox SELECT gen_random_uuid(), 'order', holdfast.order_id_text(n), 'order.refunded',
                '{payload}', n % 64, 1, 1000000 + n, now() {numbers};
            SELECT holdfast.put_totals(jsonb_agg(jsonb_build_object('id', n, 'shard', n % 64, 'amount', 100,
                'refunded_amount', 100, 'units', ARRAY[2, 2]))) {numbers};"""

    def test_work_does_not_grow_with_the_tables(self):
        """The plans are made for small tables, which then grow. Counts the rows that ten refunds read, and the calls."""
        work = """SELECT sum(pg_stat_get_xact_tuples_returned(oid)), pg_stat_get_xact_function_calls('holdfast.order_id'::regproc)
            FROM pg_class WHERE relnamespace = 'holdfast'::regnamespace;"""
        analyze = "ANALYZE holdfast.orders, holdfast.order_lines, holdfast.payments, holdfast.outbox;"
        for statistics, start in {"none": self.paid(1, 320), "of few rows": self.paid(1, 320) + analyze}.items():
            with self.subTest(statistics=statistics):
                plan = "".join(self.refunded(first, first + 19) for first in range(1, 128, 20))
                rows = self.rows(f"""BEGIN; SET track_functions = 'all'; {start} {plan}
                    {self.paid(321, 6400)} {work} {self.refunded(1001, 1010)} {work} ROLLBACK""")
                before, after = ([int(count) for count in row.split("|")] for row in rows if row)
                self.assertLess(after[0] - before[0], 10 * 30)
                self.assertEqual(after[1] - before[1], 10)

    def test_each_refund_gets_its_payment(self):
        """That is the last accepted one before the refund, if there is any. 550 refunds need two batches."""
        self.rows(f"""{self.paid(1, 600)} DELETE FROM holdfast.payments WHERE order_id = 2;
            INSERT INTO holdfast.payments SELECT n, 1, 1, 100, 1, now(), 'EUR', outcome, outcome
                FROM (VALUES (700, 'refund_due'), (800, 'rejected'), (2000000, 'paid')) AS p(n, outcome);
            {self.refunded(1, 550)} {self.refunded(551, 600)}""")
        payments = ["refund_due", "", *(f"pay-{n}" for n in range(3, 601))]
        self.assertEqual(self.rows("""SELECT order_id, amount, units, payload ->> 'payment'
                FROM holdfast.refunds JOIN holdfast.outbox USING (sequence, shard) ORDER BY sequence"""),
                         [f'{n}|95|[{{"sku": "sku-1", "quantity": 2}}]|{payment}' for n, payment in enumerate(payments, 1)])

    def test_many_shards_need_few_locks(self):
        self.rows(f"UPDATE holdfast.cluster SET shards = 1024; {self.paid(1, 65)}")
        locked = self.rows(f"""{self.refunded(63, 65)} SELECT count(DISTINCT relation) FROM pg_locks
            WHERE pid = pg_backend_pid() AND relation::regclass::text ~ '(outbox|payments)_[0-9]+$'""")
        self.assertEqual(locked, [str(2 * 3)])
        self.assertEqual(self.rows("""SELECT payload ->> 'payment' FROM holdfast.refunds JOIN holdfast.outbox USING (sequence)
            ORDER BY sequence"""), ["pay-63", "pay-64", "pay-65"])

    def shipped(self, first, last):
        """Each order ships two units of its first order line, and then takes one back. The rows are in the reverse order."""
        return f"""SELECT holdfast.put_shipments(jsonb_agg(jsonb_build_object('id', n, 'shard', n % 64, 'skus', ARRAY['sku-1'],
                'sequence', 2 * n + step, 'quantities', ARRAY[2 - 3 * step], 'shipped', ARRAY[2 - step], 'cause', 'ship',
                'log_index', n, 'time_ms', 0) ORDER BY step DESC))
            FROM generate_series({first}, {last}) n, generate_series(0, 1) step;"""

    def test_shipments_do_not_read_whole_tables(self):
        """The plan is made for small tables, which then grow."""
        work = "SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class WHERE relnamespace = 'holdfast'::regnamespace;"
        rows = self.rows(f"""{self.paid(1, 320)} ANALYZE holdfast.order_lines; {self.shipped(1, 128)}
            {self.paid(321, 6400)} {work} {self.shipped(1001, 1010)} {work}""")
        before, after = (int(row) for row in rows if row)
        self.assertLess(after - before, 10 * 5)

    def test_shipments_of_many_shards_need_few_locks(self):
        self.rows(f"UPDATE holdfast.cluster SET shards = 1024; {self.paid(1, 65)}")
        locked = self.rows(f"""{self.shipped(63, 65)} SELECT count(DISTINCT relation) FROM pg_locks
            WHERE pid = pg_backend_pid() AND relation::regclass::text ~ 'order_lines_[0-9]+$'""")
        self.assertEqual(locked, ["3"])
        self.assertEqual(self.rows("SELECT order_id, line, shipped FROM holdfast.order_lines WHERE shipped <> 0 ORDER BY 1"),
                         ["63|1|1", "64|1|1", "65|1|1"])

    def test_triggers_of_the_shop(self):
        """As in release 0.4.0, a row trigger sees the refunds up to its own, and a statement trigger sees all."""
        named = "holdfast.refunds JOIN holdfast.outbox USING (sequence, shard) WHERE payload ? 'payment'"
        self.rows(f"{self.paid(1, 3)} CREATE TABLE seen (refunds bigint)")
        for trigger, counted, expected in (
                ("keep_refund_copy AFTER INSERT ON holdfast.outbox FOR EACH ROW", named, ["1", "2", "3"]),
                ("shop AFTER INSERT ON holdfast.outbox_0002 FOR EACH ROW", named, ["2"]),
                ("accounts AFTER INSERT ON holdfast.outbox FOR EACH STATEMENT", named, ["3"]),
                ("shop AFTER INSERT ON holdfast.refunds FOR EACH ROW", "holdfast.refunds", ["1", "2", "3"])):
            with self.subTest(trigger):
                self.assertEqual(self.rows(f"""BEGIN; CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql
                        AS $$ BEGIN INSERT INTO public.seen SELECT count(*) FROM {counted}; RETURN NULL; END $$;
                    CREATE TRIGGER {trigger} EXECUTE FUNCTION see();
                    {self.refunded(1, 3)} SELECT * FROM seen ORDER BY 1; ROLLBACK"""), expected)

    def test_other_triggers_do_not_prevent_batches(self):
        self.assertEqual(self.rows(f"""SET track_functions = 'all'; {self.paid(1, 10)}
            CREATE TRIGGER shop BEFORE UPDATE ON holdfast.orders
                FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
            {self.refunded(1, 10)} SELECT pg_stat_get_xact_function_calls('holdfast.write_refunds'::regproc)"""), ["1"])

    def test_same_rows_as_with_single_calls(self):
        """With very many shards, nodes call a function for each order."""
        single = """SELECT holdfast.put_refund(1, 1, 0, '{0,1}'), holdfast.put_details(2, 2, 1798761600123, '', 0),
            holdfast.put_details(3, 3, 7, 'new', 8), holdfast.put_texts(3, 3, '{note}', ''),
            holdfast.put_refund(3, 3, 50, '{2,0}'),
            holdfast.put_details(4, 4, 7, 'r', 9), holdfast.put_texts(4, 4, '{note}', 'new');
            UPDATE holdfast.orders SET amount = 110 WHERE id = 5"""
        changes = [{"refunded_amount": 0, "units": [0, 1]},
                   {"pay_by_ms": 1798761600123},
                   {"pay_by_ms": 7, "reference": "new", "replaced_by": 8, "note": "", "refunded_amount": 50, "units": [2, 0]},
                   {"pay_by_ms": 7, "reference": "r", "replaced_by": 9, "note": "new"},
                   {"amount": 110}]
        totals = json.dumps([{"id": n, "shard": n, "amount": 100, **change} for n, change in enumerate(changes, 1)])
        expected, found = (self.rows(f"""BEGIN; {self.paid(1, 6)} {statement};
            SELECT o, l FROM holdfast.orders o JOIN holdfast.order_lines l ON order_id = id ORDER BY id, line; ROLLBACK""")[-12:]
                           for statement in (single, f"SELECT holdfast.put_totals('{totals}')"))
        self.assertEqual(found, expected)


class PaymentParts(Case):
    """What went back of a payment that must be returned, as the persister tells it."""

    def setUp(self):
        super().setUp()
        self.rows("""INSERT INTO holdfast.payments (sequence, shard, order_id, amount, log_index, received_at, currency, outcome,
                                                    payment_id, reason)
                     VALUES (1, 2, 7, 100, 1, now(), 'EUR', 'rejected', 'ch_1', 'AMOUNT_MISMATCH')""")
        self.sequence = 1

    def part(self, total, now, kind="payment.partially_returned"):
        self.sequence += 1
        self.event(self.sequence, kind, 2, "ch_1", payment="ch_1", order="0000000000007", paid_amount=100, paid_currency="EUR",
                   reason="AMOUNT_MISMATCH", reported=1, refunded_amount=total, refunded_now=now,
                   **({} if kind == "payment.partially_returned" else {"returned_by": "anna"}))
        if kind == "payment.partially_returned":
            self.rows(f"SELECT holdfast.return_part({self.sequence}, 2)")
        else:
            self.rows("SELECT holdfast.return_payment(1, 2, 1795359600000, 'anna')")

    def payment(self):
        return self.rows("SELECT outcome, amount, refunded_amount, returned_at IS NOT NULL, returned_by FROM holdfast.payments")

    def test_back_and_again(self):
        self.part(30, 30)
        self.assertEqual(self.payment(), ["rejected|100|30|f|"])
        self.part(100, 70, "payment.returned")
        self.assertEqual(self.payment(), ["rejected|100|100|t|anna"])
        self.part(60, -40)
        self.assertEqual(self.payment(), ["rejected|100|60|f|"])
        self.part(100, 40, "payment.returned")
        self.assertEqual(self.payment(), ["rejected|100|100|t|anna"])
        # A cluster that is restored from a backup of any moment knows what had gone back by then.
        for last, then in ((4, "rejected|100|60|f|"), (3, "rejected|100|100|t|anna"), (2, "rejected|100|30|f|"),
                           (1, "rejected|100|0|f|")):
            self.rows(f"""SELECT FROM holdfast.adopt((SELECT cluster_id FROM holdfast.cluster), gen_random_uuid(), {last}, {last},
                                                     ARRAY[0, 0, 0, 0]::bigint[])""")
            self.assertEqual(self.payment(), [then], last)

    def test_corrected(self):
        """What went back counts for the report that took its place."""
        self.part(30, 30)
        self.rows("SELECT holdfast.return_payment(1, 2, 1795359600000, 'corrected')")
        self.assertEqual(self.payment(), ["rejected|100|0|t|corrected"])

    def test_pruned(self):
        """It was returned and deleted with its order, and comes again: writing goes on, and the sums stay right."""
        self.rows("DELETE FROM holdfast.payments")
        self.part(60, -40)
        self.assertEqual(self.payment(), ["unmatched|100|60|f|"])
        self.part(100, 40, "payment.returned")
        self.assertEqual(self.payment(), ["unmatched|100|100|t|anna"])

    def test_returned_before(self):
        """By nodes of before, which know no such column."""
        self.rows("""ALTER TABLE holdfast.payments DISABLE TRIGGER refund_returned;
                     SELECT holdfast.return_payment(1, 2, 1795359600000, 'anna');
                     ALTER TABLE holdfast.payments ENABLE TRIGGER refund_returned""")
        self.assertEqual(self.payment(), ["rejected|100|0|t|anna"])
        self.rows("CREATE TABLE holdfast.schema_migrations (version integer)")
        self.rows((SOURCE / "storage/postgres/schema/older_rows.sql").read_text(encoding="utf-8"))
        self.assertEqual(self.payment(), ["rejected|100|100|t|anna"])


class Erased(Case):
    TEXT = "12 Mill Lane"

    def aside(self, kind, **content):
        self.rows(f"""INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
            SELECT cluster_id, '{kind}', 1, '{json.dumps(content)}' FROM holdfast.cluster""")

    def where(self):
        """The tables that have the text."""
        tables = self.rows("SELECT name FROM holdfast.shard_tables()")
        return [t for t in tables if self.rows(f"SELECT 1 FROM holdfast.{t} x WHERE x::text LIKE '%{self.TEXT}%' LIMIT 1")]

    def test_what_people_typed(self):
        """Also in the ledger of stock, in other shards than the order's, and in what a restored cluster set aside."""
        home, order, aside = *self.rows("SELECT holdfast.shard('meier', 4), holdfast.order_id_text(7)")[0].split("|"), 8
        aside_text = self.rows(f"SELECT holdfast.order_id_text({aside})")[0]
        elsewhere = (int(home) + 1) % SHARDS
        self.rows(f"""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at,
                created_index, changed_index, currency, sale_id, user_id, reason)
            VALUES (7, {home}, 'refunded', 1, 100, now(), now(), now(), 1, 1, 'EUR', 's', 'meier', '{self.TEXT}');
            INSERT INTO holdfast.stock_changes SELECT 'a', n, {elsewhere}, 'refund', -1, 0, 0, 0, 0, 0, CASE n WHEN 2 THEN 7 END,
                n, now(), 'ctl', CASE n WHEN 2 THEN '{self.TEXT}' ELSE 'torn' END FROM generate_series(2, 3) n;
            INSERT INTO holdfast.payments (sequence, shard, order_id, amount, log_index, received_at, currency, outcome,
                payment_id) VALUES (1, {home}, 7, 100, 1, now(), 'EUR', 'paid', 'bank-1')""")
        self.event(2, "stock.changed", shard=elsewhere, aggregate="a", sku="a", order=order, reason=self.TEXT)
        self.event(3, "stock.changed", shard=elsewhere, aggregate="a", sku="a", reason="torn")
        self.aside("order", id=aside, user_id="meier")
        self.aside("stock_change", order_id=aside, reason=self.TEXT)
        self.aside("event", type="stock.changed", payload={"order": aside_text, "reason": self.TEXT})
        self.aside("payment", order_id=aside, payment_id="bank-2", unreadable=self.TEXT)
        self.aside("event", type="payment.unmatched", payload={"payment": "bank-1", "unreadable": self.TEXT})
        self.assertEqual(sorted(self.where()), ["orders", "outbox", "set_aside", "stock_changes"])
        self.rows("SELECT FROM holdfast.erase_user('meier', (SELECT cluster_id FROM holdfast.cluster), 9)")
        self.assertEqual(self.where(), [])
        self.assertEqual(self.rows("SELECT coalesce(reason, '-') FROM holdfast.stock_changes ORDER BY sequence"), ["-", "torn"])
        self.assertEqual(self.rows("SELECT payload -> 'reason' FROM holdfast.outbox ORDER BY sequence"), ['""', '"torn"'])


if __name__ == "__main__":
    require_postgres()
    unittest.main()

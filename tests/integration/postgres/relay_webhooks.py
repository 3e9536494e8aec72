#!/usr/bin/env python3
"""What holdfast-relay promises about webhooks, with real receivers that fail in every way, and a real PostgreSQL.

    relay_webhooks.py BUILD [NAME …]        only the tests with these names

In every test: each event comes at least once, under the same id, and the first time of each is in order per order.
"""
import random
import re
import signal
import threading
import time

import harness
from clients.webhooks import CUT, HANG, Response
from processes import free_port, wait, wait_until
from relay_stage import SECRET, SHARDS, Certificate, Receiver, run_relay_tests
from timing import attempts, in_time

OTHER_SECRET = "whsec_" + "QUJDREVGR0hJSktMTU5PUFFSU1RVVldY"
FAST = ("--retries", "100ms,100ms,100ms,100ms")
# Retries follow each other quickly at first, and no event is given up while a test waits.
PATIENT = ("--retries", ",".join(["200ms"] * 8 + ["2s"] * 12 + ["10s"] * 12))


def serving_sessions(outbox):
    """The PostgreSQL backends that hold the lock of a sink. A sink that is restarted gets a new one."""
    return set(outbox.sql("SELECT pid FROM pg_locks JOIN pg_database d ON d.oid = database "
                          "WHERE locktype = 'advisory' AND datname = current_database()").split())


def change_sink(outbox, statement):
    """Runs the statement, and waits until the relay has restarted the sink that it changes."""
    before = serving_sessions(outbox)
    outbox.sql(statement)
    wait("the relay has read the change", lambda: serving_sessions(outbox) - before)


def test_events_arrive(outbox):
    everything, paid = Receiver(), Receiver(secrets=())
    outbox.emit(50)  # before the sinks: only who asks for it gets it
    outbox.add_sink("everything", everything.url, everything=True)
    outbox.add_sink("paid", paid.url, secret=None, types="{order.paid,eligibility.*}")
    relay = outbox.relay()
    outbox.emit(2000)
    everything.wait_for(2050)
    outbox.wait_until_noted("everything")
    outbox.wait_until_noted("paid")
    assert len(everything.seen) == 2050, "nothing fails, so nothing comes twice"
    expected = outbox.number("SELECT count(*) FROM holdfast.outbox WHERE type = 'order.paid' AND sequence > 50")
    assert {s.type for s in paid.seen} == {"holdfast.order.paid"} and len(paid.seen) == expected
    assert relay.get("/readyz").status == relay.get("/livez").status == 200 and relay.get("/").status == 404
    assert relay.metric("holdfast_outbox_deliveries_total", sink="everything", result="delivered") == 2050
    wait("the figures say so", lambda: relay.metric("holdfast_outbox_pending", sink="everything") == 0
         and relay.metric("holdfast_outbox_serving", sink="everything") == 1)


def test_one_order_is_refused(outbox):
    """Others go on; its later events wait behind it; then they come in order."""
    broken = threading.Event()
    broken.set()
    receiver = Receiver(behave=lambda _, e: 500 if broken.is_set() and e["order"] == "order-7" else 200)
    outbox.add_sink("points", receiver.url)
    outbox.relay(*PATIENT)
    outbox.emit(400)
    receiver.wait_for(396)
    wait("the rest waits", lambda: outbox.undelivered("points", "waiting") == 3)
    assert outbox.undelivered("points", "retry") == 1
    assert {s.sequence for s in receiver.seen if s.order == "order-7"} == {7}, "only the first was tried"
    broken.clear()
    receiver.wait_for(400)
    outbox.wait_until_noted("points")


def test_dead_events(outbox):
    """The ladder ends; then people decide."""
    refusing = {"order-1", "order-2"}
    receiver = Receiver(behave=lambda _, e: Response(422, {}, b"no \xff such \"thing\"") if e["order"] in refusing else 200)
    outbox.add_sink("points", receiver.url)
    relay = outbox.relay(*FAST)
    outbox.emit(300)
    receiver.wait_for(294)
    wait("two are dead", lambda: outbox.undelivered("points", "dead") == 2)
    row = outbox.sql("SELECT sequence, attempts, error FROM holdfast.undelivered WHERE state = 'dead' ORDER BY 1")
    assert row.splitlines()[0] == '1|5|HTTP 422: no   such "thing"', row
    assert outbox.undelivered("points", "waiting") == 4
    wait("monitoring sees them", lambda: relay.metric("holdfast_outbox_undelivered", sink="points", state="dead") == 2)
    said = [line for line in relay.lines if "gave up on an event" in line]
    assert len(said) == 1, said  # a receiver that refuses everything must not fill the log
    refusing.clear()
    outbox.sql("SELECT holdfast.skip_events('points', '{1}')")   # nobody will ever want it
    outbox.sql("SELECT holdfast.retry_events('points', '{2}')")
    receiver.wait_for(299)
    outbox.wait_until_noted("points")
    assert 1 not in receiver.taken()


def away_for(outbox):
    """How many sinks take no events, as far as the dashboard knows."""
    return outbox.number("SELECT count(*) FROM holdfast.sink_status() WHERE trouble_ms IS NOT NULL AND trouble <> ''")


def test_a_sink_that_is_away(outbox):
    """However it fails: its events wait, no attempt counts, and its neighbour notices nothing."""
    healthy = Receiver()
    how = {"answer": 503}
    away = Receiver(behave=lambda *_: how["answer"])
    outbox.add_sink("healthy", healthy.url)
    outbox.add_sink("away", away.url)
    relay = outbox.relay("--timeout", "2s", *FAST)
    total = 0
    for answer in (503, Response(429, {"Retry-After": "1"}), HANG, CUT, 502, 504):
        how["answer"] = answer
        total += 200
        outbox.emit(200)
        healthy.wait_for(total)  # the other one is away until this has come
        wait(f"{answer} came", lambda: any(s.status == getattr(answer, "status", answer) for s in away.seen))
        wait("monitoring sees it", lambda: relay.metric("holdfast_outbox_away", sink="away") == 1)
        assert outbox.undelivered("away") == 0
        wait("the database tells why", lambda: away_for(outbox) == 1)
        how["answer"] = 200
        away.wait_for(total)
    outbox.wait_until_noted("away")
    wait("it is away no more", lambda: away_for(outbox) == 0)


def test_retry_after_is_honoured(outbox):
    outbox.relay("--in-flight", "1")
    for attempt in attempts():
        with attempt:
            check_retry_after(outbox, f"slow-down-{attempt.number}")


def check_retry_after(outbox, sink):
    arrived, signed = [], []

    def behave(headers, _):
        arrived.append(time.monotonic())
        signed.append(int(headers["webhook-timestamp"]))
        return Response(429, {"Retry-After": "3"}) if len(arrived) == 1 else 200
    receiver = Receiver(behave=behave)
    outbox.add_sink(sink, receiver.url)
    outbox.emit(10)
    receiver.wait_for(10)
    pause_s = arrived[1] - arrived[0]
    assert pause_s > 2.9, pause_s
    assert signed[1] >= signed[0] + 2, f"each request is signed when it is sent: {signed}"
    in_time(pause_s < 6, f"the relay paused for {pause_s:.1f} s")


def test_nobody_is_there_yet(outbox):
    """A port where nobody listens, then somebody does."""
    port = free_port()
    outbox.add_sink("late", f"http://127.0.0.1:{port}/events")
    relay = outbox.relay()
    outbox.emit(100)
    relay.wait_for("sink=late is unavailable, events wait")
    receiver = Receiver(port=port)
    receiver.wait_for(100)
    outbox.wait_until_noted("late")


def test_an_idle_receiver_stops(outbox):
    """Without any event or request, the relay notices that the checkout service starts and stops. It leaves others alone."""
    def away():
        return outbox.sql("SELECT sink FROM holdfast.sink_status() WHERE trouble_ms IS NOT NULL").split()
    other, port = Receiver(port=free_port()), free_port()
    outbox.add_sink("other", other.url)
    outbox.add_sink("checkout", f"http://127.0.0.1:{port}/events/holdfast")
    relay = outbox.relay()
    wait("it is unavailable", lambda: away() == ["checkout"])
    service = Receiver(port=port)
    wait("it is available", lambda: away() == [])
    wait("the check has closed its connection", lambda: {c.fileno() for c in list(service.connections)} == {-1})
    service.close()
    wait("monitoring sees it stop", lambda: relay.metric("holdfast_outbox_away", sink="checkout") == 1)
    assert not service.requests and not other.connections
    service = Receiver(port=port)
    outbox.emit(10)
    service.wait_for(10)


def test_one_event_gets_no_answer(outbox):
    """The receiver hangs at one event and takes all others: it is the event that is refused."""
    stuck = {5}
    receiver = Receiver(behave=lambda _, e: HANG if e["sequence"] in stuck else 200)
    outbox.add_sink("points", receiver.url)
    outbox.relay("--timeout", "2s", *PATIENT)
    outbox.emit(100)
    outbox.emit(100)
    receiver.wait_for(198)

    def refused():
        outbox.emit(1, orders=1000)  # of an order of its own: somebody else is answered meanwhile
        return outbox.undelivered("points", "retry") == 1
    wait("it is refused", refused)
    assert outbox.undelivered("points", "waiting") == 1
    stuck.clear()
    receiver.wait_for(outbox.last)
    outbox.wait_until_noted("points")


def test_one_event_gets_502(outbox):
    """It makes the receiver behind a proxy crash, and all others are taken: it is the event that is refused."""
    crashing = {5}
    receiver = Receiver(behave=lambda _, e: 502 if e["sequence"] in crashing else 200)
    outbox.add_sink("points", receiver.url)
    outbox.relay("--retries", "1h")

    def refused():
        outbox.emit(10, orders=10**6)
        return outbox.undelivered("points", "retry") == 1
    wait("it is refused", refused)
    assert outbox.sql("SELECT sequence, error FROM holdfast.undelivered") == "5|HTTP 502"
    receiver.wait_for(outbox.last - 1)
    crashing.clear()
    outbox.sql("SELECT holdfast.retry_events('points', NULL)")
    receiver.wait_for(outbox.last)
    outbox.wait_until_noted("points")


def test_failing_orders_do_not_block_others(outbox):
    """Three orders get 503. An event that arrives while the relay waits is the next one that it sends."""
    tried = []

    def behave(_, event):
        tried.append(event["sequence"])
        if len(tried) == 3:
            outbox.last += 100  # Other events, which the sink does not want, have used these numbers.
            outbox.emit(1, orders=1000)
        return 503 if event["sequence"] <= 3 else 200
    receiver = Receiver(behave=behave)
    outbox.add_sink("points", receiver.url)
    outbox.emit(3)
    outbox.relay()
    wait("the fourth request", lambda: len(tried) >= 4)
    assert sorted(tried[:4]) == [1, 2, 3, 104], tried
    receiver.wait_for(1)


def test_gone(outbox):
    """410 disables the sink; enabled again it goes on where it was."""
    gone = threading.Event()
    receiver = Receiver(behave=lambda _, e: 410 if gone.is_set() else 200)
    outbox.add_sink("fickle", receiver.url)
    relay = outbox.relay()
    outbox.emit(100)
    receiver.wait_for(100)
    gone.set()
    outbox.emit(100)
    wait("it is disabled", lambda: outbox.sql("SELECT enabled, reason FROM holdfast.sinks") == "f|HTTP 410")
    wait("monitoring sees it", lambda: relay.metric("holdfast_outbox_enabled", sink="fickle") == 0)
    wait("nothing is under way", lambda: not serving_sessions(outbox))
    tries = len(receiver.seen)
    gone.clear()
    outbox.emit(100)
    marker = Receiver()  # to serve it, the relay must read the list of sinks again, and all events
    outbox.add_sink("marker", marker.url, everything=True)
    marker.wait_for(300)
    assert len(receiver.seen) == tries and len(serving_sessions(outbox)) == 1
    outbox.sql("UPDATE holdfast.sinks SET enabled = true, reason = NULL")
    receiver.wait_for(300)


def test_killed_relays(outbox):
    """Two relays; one is killed with -9 in the middle, again and again: the other takes over."""
    chance, victims = random.Random(1), {}  # sequence -> the relay that is killed while it waits for that answer

    def behave(_, event):
        if victim := victims.pop(event["sequence"], None):
            victim.child.kill()
        return 204
    receiver = Receiver(behave=behave)
    outbox.add_sink("points", receiver.url)
    relays = [outbox.relay(), outbox.relay()]
    total = 0
    for _ in range(6):
        serving = wait_until(lambda: next((r for r in relays if r.metric("holdfast_outbox_serving", sink="points") == 1), None))
        assert serving, "no relay takes over"
        victims[total + chance.randint(1, 1000)] = serving
        total += 1000
        outbox.emit(1000)
        wait("the relay is killed", lambda: not serving.running())
        serving.stop(signal.SIGKILL)
        relays.remove(serving)
        relays.append(outbox.relay())
    receiver.wait_for(total)
    outbox.wait_until_noted("points")
    ids = {}
    for s in receiver.seen:
        assert ids.setdefault(s.sequence, s.id) == s.id, "another id for the same event"
    assert len(receiver.seen) > total, "no kill hit anything: events were under way, and come again"


def test_a_relay_that_hangs(outbox):
    """It is stopped, and keeps its connection: PostgreSQL ends that within seconds, and the other relay takes over. When the
    first goes on, both are well."""
    receiver = Receiver()
    outbox.add_sink("points", receiver.url)
    relays = [outbox.relay(), outbox.relay()]
    outbox.emit(100)
    receiver.wait_for(100)
    serving, = (r for r in relays if r.metric("holdfast_outbox_serving", sink="points") == 1)
    other, = (r for r in relays if r is not serving)
    serving.child.send_signal(signal.SIGSTOP)
    outbox.emit(100)
    receiver.wait_for(200)
    assert other.metric("holdfast_outbox_serving", sink="points") == 1
    serving.child.send_signal(signal.SIGCONT)
    serving.wait_for("sink=points PostgreSQL: ")
    outbox.emit(100)
    receiver.wait_for(300)


def test_a_long_answer_keeps_the_sink(outbox):
    """Whoever waits for a receiver is no relay that hangs: PostgreSQL hears of it all the time."""
    receiver = Receiver(behave=lambda _, e: time.sleep(25) or 200 if e["sequence"] == 1 else 200)
    outbox.add_sink("slow", receiver.url)
    relay = outbox.relay("--timeout", "1m", "--in-flight", "1")
    outbox.emit(10)
    receiver.wait_for(10)
    assert len(receiver.seen) == 10 and not [line for line in relay.lines if "PostgreSQL" in line], relay.lines


def test_postgres_restarts(outbox):
    receiver = Receiver()
    outbox.add_sink("points", receiver.url)
    relay = outbox.relay()
    for i in range(3):
        outbox.emit(1000)
        time.sleep(0.1)
        outbox.server.run("crash" if i % 2 else "stop")
        relay.wait_for("PostgreSQL: ")
        outbox.server.run("start")
    receiver.wait_for(3000)
    outbox.wait_until_noted("points")
    wait("it is ready", lambda: relay.get("/readyz").status == 200)


def test_start_without_postgres(outbox):
    outbox.server.run("stop")
    try:
        relay = outbox.relay()
        assert "\nholdfast_relay_ready 0\n" in relay.metrics_text()
    finally:
        outbox.server.run("start")
    wait("it is ready", lambda: "\nholdfast_relay_ready 1\n" in relay.metrics_text())


def test_sinks_come_and_go(outbox):
    """Added, given another secret, disabled and removed while the relay runs."""
    one, two = Receiver(), Receiver()
    relay = outbox.relay()
    outbox.emit(10)
    outbox.add_sink("one", one.url)
    outbox.emit(100)
    one.wait_for(100)
    outbox.add_sink("two", two.url)
    outbox.wait_until_noted("one")
    one.secrets = (OTHER_SECRET, SECRET)
    wait("both are served", lambda: len(serving_sessions(outbox)) == 2)
    change_sink(outbox, f"SELECT holdfast.rotate_secret('one', '{OTHER_SECRET}', false)")
    outbox.emit(100)
    one.wait_for(200)
    two.wait_for(100)
    outbox.wait_until_noted("one")
    one.secrets = (OTHER_SECRET,)
    outbox.sql("UPDATE holdfast.sinks SET rotated_at = now() - interval '24 hours' + interval '2 s' WHERE name = 'one'")
    wait("the old secret has expired", lambda: outbox.number(
        "SELECT cardinality(holdfast.valid_secrets(secrets, rotated_at)) FROM holdfast.sinks WHERE name = 'one'") == 1)
    # In its pass over the list of sinks the relay stops sink one, whose secrets have changed, before it stops sink two.
    outbox.sql("UPDATE holdfast.sinks SET enabled = false WHERE name = 'two'")
    wait("two is not served", lambda: relay.metric("holdfast_outbox_serving", sink="two") == 0)
    outbox.emit(100)
    one.wait_for(300)
    assert len(two.taken()) == 100
    outbox.sql("DELETE FROM holdfast.sinks WHERE name = 'one'")
    wait("one is gone", lambda: relay.metric("holdfast_outbox_serving", sink="one") is None)
    outbox.sql("INSERT INTO holdfast.sinks (name, url, secrets) VALUES ('odd', 'http://h', '{whsec_short}')")
    relay.wait_for("sink=odd cannot be used: a secret must be")


def test_replay(outbox):
    receiver = Receiver()
    outbox.add_sink("points", receiver.url)
    relay = outbox.relay()
    outbox.emit(500)
    receiver.wait_for(500)
    outbox.wait_until_noted("points")
    assert outbox.number("SELECT holdfast.replay('points', 401)") == 100
    relay.wait_for("sink=points cursor was changed in PostgreSQL")
    wait("the last hundred come again", lambda: len(receiver.seen) == 600)
    outbox.wait_until_noted("points")
    assert sorted(s.sequence for s in receiver.seen[500:]) == list(range(401, 501))


def test_imported_shipments_reach_no_sink(outbox):
    """Not even a sink that names them. They are no backlog, and do not hold back pruning."""
    receiver = Receiver()
    outbox.add_sink("points", receiver.url, types="{*,order.*,order.shipment_imported,stock.shipment_imported}")
    outbox.emit(4)
    outbox.sql("""UPDATE holdfast.outbox SET type = ('{order,stock}'::text[])[sequence] || '.shipment_imported'
        WHERE sequence <= 2""")
    assert outbox.number("SELECT events FROM holdfast.sink_status()") == 2
    assert outbox.number("SELECT up_to FROM holdfast.prunable_events('infinity', 100)") == 2
    outbox.relay()
    outbox.wait_until_noted("points")
    assert sorted(s.sequence for s in receiver.seen) == [3, 4]
    assert outbox.number("SELECT holdfast.replay('points', 1)") == 2


def test_a_database_that_cannot_be_written(outbox):
    """As a standby: who could not note what it delivered delivers nothing."""
    receiver = Receiver()
    outbox.add_sink("points", receiver.url)
    outbox.emit(100)
    outbox.server.sql("ALTER DATABASE test_a_database_that_cannot_be_written SET default_transaction_read_only = on")
    relay = outbox.relay()
    relay.wait_for("PostgreSQL: .*read-only transaction")

    def sessions():
        return int(outbox.server.sql("SELECT sessions FROM pg_stat_database WHERE datname LIKE '%cannot_be_written'"))
    before = sessions()
    wait("the relay has tried again several times", lambda: sessions() >= before + 3)
    assert not receiver.seen
    outbox.server.sql("ALTER DATABASE test_a_database_that_cannot_be_written RESET ALL")
    receiver.wait_for(100)
    assert len(receiver.seen) == 100


def test_new_shards(outbox):
    """The sink and the relay were there before the cluster first wrote."""
    receiver = Receiver()
    outbox.sql("DELETE FROM holdfast.watermark")
    outbox.add_sink("points", receiver.url)
    relay = outbox.relay()
    wait("it is served", lambda: relay.metric("holdfast_outbox_serving", sink="points") == 1)
    outbox.sql(f"INSERT INTO holdfast.watermark SELECT s, 0, 0, 0 FROM generate_series(0, {SHARDS - 1}) AS s")
    outbox.emit(100)
    receiver.wait_for(100)
    outbox.wait_until_noted("points")


def test_a_restored_cluster(outbox):
    """It takes the database over as it was at event 200: events come under the same sequences, and are others."""
    receiver = Receiver()
    outbox.add_sink("points", receiver.url)
    relay = outbox.relay()
    outbox.emit(300)
    receiver.wait_for(300)
    outbox.wait_until_noted("points")
    outbox.sql(f"""SELECT holdfast.adopt(cluster_id, gen_random_uuid(), 200, 200, array_fill(100::bigint, ARRAY[{SHARDS}]))
                   FROM holdfast.cluster""")
    outbox.last = 200
    relay.wait_for("sink=points cursor was changed in PostgreSQL")
    outbox.emit(100)
    wait("the new ones came, too", lambda: len({s.id for s in receiver.seen}) == 400)
    outbox.wait_until_noted("points")
    assert not receiver.faults, receiver.faults


def test_rights_as_documented(outbox):
    """A role that may do what docs/reference/sql-schema.md grants it, and no more."""
    grants = re.findall(r"^GRANT .* TO relay;$", (harness.ROOT / "docs/reference/sql-schema.md").read_text(), re.M)
    outbox.sql("CREATE ROLE relay LOGIN; " + " ".join(grants))
    gone = Receiver(behave=lambda *_: 410)
    receiver = Receiver(behave=lambda _, e: 500 if e["order"] == "order-3" and not refused.wait(0) else 200)
    refused = threading.Event()
    outbox.add_sink("gone", gone.url)
    outbox.add_sink("points", receiver.url)
    outbox.url = outbox.url.replace("user=postgres", "user=relay")
    relay = outbox.relay(*PATIENT)
    outbox.url = outbox.url.replace("user=relay", "user=postgres")
    outbox.emit(200)
    wait("one is refused", lambda: outbox.undelivered("points") == 2)
    refused.set()
    receiver.wait_for(200)
    outbox.wait_until_noted("points")
    relay.wait_for("sink=gone answered 410 Gone and is disabled")
    wait("it is disabled", lambda: outbox.sql("SELECT enabled FROM holdfast.sinks WHERE name = 'gone'") == "f")
    outbox.close()
    outbox.sql("DROP OWNED BY relay; DROP ROLE relay")


def test_too_many_refusals(outbox):
    """When `undelivered` is full, the sink gets nothing new; with room it goes on."""
    refusing = threading.Event()
    refusing.set()
    receiver = Receiver(behave=lambda *_: 500 if refusing.is_set() else 200)
    outbox.add_sink("points", receiver.url)
    outbox.relay("--undelivered-max", "100", "--retries", "1h")
    outbox.emit(400)
    wait("all of these are refused or wait", lambda: outbox.undelivered("points") == 400)
    outbox.emit(400)
    for sequence in (1, 2):  # markers: the loop that would fetch new events retries these, one after the other
        outbox.sql(f"SELECT holdfast.retry_events('points', '{{{sequence}}}')")
        wait("the marker is retried", lambda: len(receiver.seen) >= 100 + sequence)
    assert outbox.undelivered("points") == 400 and len(receiver.seen) == 102
    refusing.clear()
    outbox.sql("SELECT holdfast.retry_events('points', NULL)")
    receiver.wait_for(800)
    outbox.wait_until_noted("points")


def test_an_event_that_was_deleted(outbox):
    """Somebody tidied the outbox up too early: the event is dead, and says why."""
    receiver = Receiver(behave=lambda _, e: 500 if e["order"] == "order-3" else 200)
    outbox.add_sink("points", receiver.url)
    outbox.relay("--retries", "1h")
    outbox.emit(10)
    wait("it is refused", lambda: outbox.undelivered("points") == 1)
    outbox.sql("DELETE FROM holdfast.outbox; SELECT holdfast.retry_events('points', NULL)")
    wait("it is dead", lambda: outbox.sql("SELECT state, error FROM holdfast.undelivered") ==
         "dead|the event is gone from the outbox")


def test_certificates_are_verified(outbox):
    with Certificate() as files:
        receiver = Receiver(tls=files)
        outbox.add_sink("points", receiver.url)
        careful = outbox.relay()
        outbox.emit(50)
        careful.wait_for("sink=points is unavailable, events wait error=.*certificate")
        assert not receiver.seen
        careful.stop()
        outbox.relay("--ca-file", files[0])
        receiver.wait_for(50)


def test_credentials(outbox):
    """What the URL holds is sent, and never logged."""
    receiver = Receiver(behave=lambda headers, _: 200 if headers["authorization"] == "Basic YW5uOnMzY3JldA==" else 401)
    outbox.add_sink("points", receiver.url.replace("//", "//ann:s3cret@"))
    relay = outbox.relay("--retries", "1h")
    outbox.emit(50)
    receiver.wait_for(50)
    receiver.close()
    outbox.emit(50)
    relay.wait_for("sink=points is unavailable")
    assert not [line for line in relay.lines if "s3cret" in line]


def test_ends_when_asked(outbox):
    """SIGTERM: what is under way is waited for and noted, so that nothing comes twice."""
    receiver = Receiver(behave=lambda *_: time.sleep(0.02) or 200)
    outbox.add_sink("points", receiver.url)
    outbox.emit(3000)
    while len(receiver.taken()) < 3000:
        relay = outbox.relay()
        before = len(receiver.taken())
        wait("it works", lambda n=before: len(receiver.taken()) > min(n + 300, 2999))
        assert relay.stop() == 0
    receiver.wait_for(3000)
    assert len(receiver.seen) == 3000


if __name__ == "__main__":
    run_relay_tests(globals())

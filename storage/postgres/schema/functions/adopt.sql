-- A cluster that was restored from a backup takes over the database of the cluster that the backup is of
-- (docs/internals/design/backups.md). The database has usually seen more than the backup holds: what came after it is set
-- aside, and everything else is put back to where it was at the backup's log index. adopt does the first part; the triggers
-- rewind_... on holdfast.cluster do theirs when it changes cluster_id.

-- last_sequence, last_index: of the backup. acked: for each shard, what the backup's cluster knew to be
-- here. One transaction; returns how many rows were set aside of each kind. SQLSTATEs: HF004 the database
-- is not that cluster's, HF002 it lacks events that were acknowledged, HF003 the history of a row is gone.
CREATE OR REPLACE FUNCTION holdfast.adopt(old_cluster uuid, new_cluster uuid, last_sequence bigint, last_index bigint,
                                          acked bigint[])
RETURNS TABLE (events bigint, orders bigint, changed_orders bigint, payments bigint, eligibilities bigint)
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
#variable_conflict use_column
DECLARE
    owner   holdfast.cluster%ROWTYPE;
    touched bigint;
    changed text[]; -- only the events of these orders are sorted
BEGIN
    -- Waits for a transaction of a persister that is under way; every later one of the old cluster fails.
    PERFORM FROM holdfast.watermark w ORDER BY w.shard FOR UPDATE;
    SELECT * INTO owner FROM holdfast.cluster FOR UPDATE;
    IF NOT FOUND OR owner.cluster_id <> old_cluster THEN
        RAISE EXCEPTION 'the database belongs to %, the backup is of cluster %',
            coalesce('cluster ' || owner.cluster_id, 'nobody'), old_cluster USING ERRCODE = 'HF004';
    END IF;
    PERFORM FROM holdfast.pruned FOR UPDATE; -- no pruning meanwhile
    IF last_sequence < (SELECT p.gone_through FROM holdfast.pruned p) THEN
        RAISE EXCEPTION 'the backup ends at event %, but the outbox is pruned up to event %: what changed in between is not known any more',
            last_sequence, (SELECT p.gone_through FROM holdfast.pruned p) USING ERRCODE = 'HF003';
    END IF;
    IF EXISTS (SELECT FROM holdfast.moved_shards m WHERE NOT m.done) THEN
        RAISE EXCEPTION 'a shard is on its way to another server: finish its move first' USING ERRCODE = 'HF007';
    END IF;
    IF new_cluster = old_cluster THEN
        RAISE EXCEPTION 'cluster % has it already', new_cluster USING ERRCODE = 'HF004';
    END IF;
    IF owner.shards <> cardinality(acked) THEN
        RAISE EXCEPTION 'the database has % shards, the backup %', owner.shards, cardinality(acked)
            USING ERRCODE = 'HF004';
    END IF;
    SELECT count(*) INTO touched FROM generate_series(0, owner.shards - 1) AS s
        JOIN holdfast.watermark w ON w.shard = s
        WHERE coalesce(w.sequence, 0) < acked[s + 1];
    IF touched > 0 THEN
        RAISE EXCEPTION '% shards lack events that the backup knows to be persisted', touched
            USING ERRCODE = 'HF002';
    END IF;

    -- Orders of before that changed after: back to their last event of before.
    changed := ARRAY(SELECT holdfast.order_id_text(o.id) FROM holdfast.orders o
                     WHERE o.created_index <= last_index AND o.changed_index > last_index);
    CREATE TEMPORARY TABLE rewound ON COMMIT DROP AS
        SELECT o.id, o.shard, e.type, e.payload, e.log_index, e.created_at
        FROM holdfast.orders o
        LEFT JOIN (SELECT DISTINCT ON (x.shard, x.aggregateid) x.*
                   FROM holdfast.events x
                   WHERE x.aggregatetype = 'order' AND x.type LIKE 'order.%' AND x.sequence <= last_sequence
                     AND x.aggregateid = ANY (changed)
                   ORDER BY x.shard, x.aggregateid, x.sequence DESC) e
            ON e.shard = o.shard AND e.aggregateid = holdfast.order_id_text(o.id)
        WHERE o.created_index <= last_index AND o.changed_index > last_index;
    SELECT count(*) INTO touched FROM rewound WHERE type IS NULL;
    IF touched > 0 THEN
        RAISE EXCEPTION '% orders changed after the backup and their earlier events are gone from the outbox',
            touched USING ERRCODE = 'HF003';
    END IF;
    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT old_cluster, 'changed_order', o.shard, to_jsonb(o)
        FROM holdfast.orders o JOIN rewound r ON r.id = o.id AND r.shard = o.shard;
    GET DIAGNOSTICS changed_orders = ROW_COUNT;
    UPDATE holdfast.orders o
        SET status = (r.payload ->> 'status')::holdfast.order_status,
            version = (r.payload ->> 'version')::bigint, changed_at = r.created_at,
            changed_index = r.log_index, amount = coalesce((r.payload ->> 'amount')::bigint, o.amount),
            extras = r.payload -> 'extras', payment_pending = (r.payload ->> 'payment_pending')::boolean,
            extras_version = (r.payload ->> 'extras_version')::bigint,
            exchanges_closed = (r.payload ->> 'exchanges_closed')::boolean,
            goodwill_amount = (r.payload ->> 'goodwill_amount')::bigint, strike_id = (r.payload ->> 'strike_id')::bigint,
            restocked = CASE WHEN r.type <> 'order.exchanged' THEN (r.payload ->> 'restocked')::boolean END,
            reason = CASE WHEN r.type = 'order.refunded' THEN r.payload ->> 'reason' END
        FROM rewound r WHERE r.id = o.id AND r.shard = o.shard;
    DROP TABLE rewound;

    -- Orders of after.
    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT old_cluster, 'order_line', l.shard, to_jsonb(l)
        FROM holdfast.order_lines l JOIN holdfast.orders o ON o.id = l.order_id AND o.shard = l.shard
        WHERE o.created_index > last_index;
    DELETE FROM holdfast.order_lines l USING holdfast.orders o
        WHERE o.id = l.order_id AND o.shard = l.shard AND o.created_index > last_index;
    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT old_cluster, 'order', o.shard, to_jsonb(o) FROM holdfast.orders o
        WHERE o.created_index > last_index;
    GET DIAGNOSTICS orders = ROW_COUNT;
    DELETE FROM holdfast.orders o WHERE o.created_index > last_index;

    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT old_cluster, 'payment', p.shard, to_jsonb(p) FROM holdfast.payments p
        WHERE p.sequence > last_sequence;
    GET DIAGNOSTICS payments = ROW_COUNT;
    DELETE FROM holdfast.payments p WHERE p.sequence > last_sequence;

    -- Eligibilities that changed after: back to their last event of before, or gone.
    CREATE TEMPORARY TABLE rewound ON COMMIT DROP AS
        SELECT g.user_id, g.sale_id, g.shard, e.type, e.sequence, e.log_index, e.created_at
        FROM holdfast.eligibilities g
        LEFT JOIN (SELECT DISTINCT ON (x.shard, x.aggregateid) x.*
                   FROM holdfast.events x
                   WHERE x.aggregatetype = 'eligibility' AND x.sequence <= last_sequence
                   ORDER BY x.shard, x.aggregateid, x.sequence DESC) e
            ON e.shard = g.shard AND e.aggregateid = holdfast.aggregate_part(g.sale_id) || '/' || holdfast.aggregate_part(g.user_id)
        WHERE g.sequence > last_sequence;
    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT old_cluster, 'eligibility', g.shard, to_jsonb(g) FROM holdfast.eligibilities g
        WHERE g.sequence > last_sequence;
    GET DIAGNOSTICS eligibilities = ROW_COUNT;
    DELETE FROM holdfast.eligibilities g USING rewound r
        WHERE r.type IS NULL AND g.user_id = r.user_id AND g.sale_id = r.sale_id AND g.shard = r.shard;
    UPDATE holdfast.eligibilities g
        SET granted = r.type = 'eligibility.granted', sequence = r.sequence, log_index = r.log_index,
            changed_at = r.created_at
        FROM rewound r
        WHERE r.type IS NOT NULL AND g.user_id = r.user_id AND g.sale_id = r.sale_id AND g.shard = r.shard;
    DROP TABLE rewound;

    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT old_cluster, 'event', x.shard, to_jsonb(x) FROM holdfast.outbox x
        WHERE x.sequence > last_sequence;
    GET DIAGNOSTICS events = ROW_COUNT;
    DELETE FROM holdfast.outbox x WHERE x.sequence > last_sequence;

    -- The terms of the new cluster begin where the backup's were: those of later leaders mean nothing to it.
    UPDATE holdfast.watermark w
        SET term = 0, sequence = least(w.sequence, last_sequence), log_index = least(w.log_index, last_index),
            updated_at = now();
    UPDATE holdfast.cluster SET cluster_id = new_cluster;
    RETURN NEXT;
END $$;

-- What came after the backup is gone, and the sequences of then will be other events. Each cursor goes back by one event more
-- than it must, so that a relay that is sending events of before does not find it where it was and moves it over the new ones.
CREATE OR REPLACE FUNCTION holdfast.rewind_sinks() RETURNS trigger
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE holdfast.delivered d SET sequence = least(d.sequence, w.sequence) - 1
        FROM holdfast.watermark w WHERE w.shard = d.shard;
    DELETE FROM holdfast.undelivered u USING holdfast.delivered d
        WHERE d.sink = u.sink AND d.shard = u.shard AND u.sequence > d.sequence;
    RETURN NULL;
END $$;

-- The watermarks say which changes the restored cluster knows.
CREATE OR REPLACE FUNCTION holdfast.rewind_stock_changes() RETURNS trigger
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT OLD.cluster_id, 'stock_change', c.shard, to_jsonb(c)
        FROM holdfast.stock_changes c JOIN holdfast.watermark w ON w.shard = c.shard
        WHERE c.sequence > w.sequence;
    DELETE FROM holdfast.stock_changes c USING holdfast.watermark w
        WHERE w.shard = c.shard AND c.sequence > w.sequence;
    RETURN NULL;
END $$;

-- The same of sales.
CREATE OR REPLACE FUNCTION holdfast.rewind_sale_changes() RETURNS trigger
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)
        SELECT OLD.cluster_id, 'sale_change', c.shard, to_jsonb(c)
        FROM holdfast.sale_changes c JOIN holdfast.watermark w ON w.shard = c.shard
        WHERE c.sequence > w.sequence;
    DELETE FROM holdfast.sale_changes c USING holdfast.watermark w
        WHERE w.shard = c.shard AND c.sequence > w.sequence;
    RETURN NULL;
END $$;

-- Orders that were put back to an earlier event have given back what they had by then. Only events of refunds and exchanges say how
-- much, so the last event of an order is not enough.
CREATE OR REPLACE FUNCTION holdfast.rewind_refunds() RETURNS trigger
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x    record;
    last record;
BEGIN
    -- undone: the first refund or exchange of after the backup. It tells what had been given back before it.
    FOR x IN
        SELECT o.id, o.shard, o.status, a.content AS old, e.sequence, e.payload AS undone
        FROM holdfast.set_aside a
        JOIN holdfast.orders o ON o.id = (a.content ->> 'id')::bigint AND o.shard = a.shard
        LEFT JOIN (SELECT DISTINCT ON (y.shard, y.content ->> 'aggregateid') y.shard,
                       holdfast.order_id(y.content ->> 'aggregateid') AS order_id,
                       (y.content ->> 'sequence')::bigint AS sequence, y.content -> 'payload' AS payload
                   FROM holdfast.set_aside y
                   WHERE y.kind = 'event' AND y.set_aside_at = now()
                     AND y.content ->> 'type' IN ('order.refunded', 'order.partially_refunded', 'order.exchanged')
                   ORDER BY y.shard, y.content ->> 'aggregateid', (y.content ->> 'sequence')::bigint) e
            ON e.shard = a.shard AND e.order_id = (a.content ->> 'id')::bigint
        WHERE a.kind = 'changed_order' AND a.set_aside_at = now()
          AND (a.content ->> 'restocked' IS NOT NULL OR e.payload IS NOT NULL)
    LOOP
        IF x.undone IS NULL THEN
            UPDATE holdfast.orders o SET restocked = (x.old ->> 'restocked')::boolean, reason = x.old ->> 'reason'
                WHERE o.id = x.id AND o.shard = x.shard;
            CONTINUE;
        END IF;
        SELECT r.restocked, r.reason INTO last FROM holdfast.refunds r
            WHERE r.order_id = x.id AND r.sequence < x.sequence ORDER BY r.sequence DESC LIMIT 1;
        UPDATE holdfast.orders o
            SET refunded_amount = coalesce((x.undone ->> 'refunded_amount')::bigint
                                           - (x.undone ->> 'refunded_now')::bigint, 0),
                restocked = last.restocked, reason = last.reason
            WHERE o.id = x.id AND o.shard = x.shard;
        -- An order that waits for its refund has no units: they went back on sale when it expired.
        UPDATE holdfast.order_lines l
            SET refunded = CASE WHEN x.status = 'refunded' THEN l.quantity WHEN x.status = 'paid' THEN
                    coalesce((x.undone -> 'lines' -> (l.line - 1) ->> 'refunded')::integer
                             - (x.undone -> 'lines' -> (l.line - 1) ->> 'refunded_now')::integer, 0)
                ELSE 0 END
            WHERE l.order_id = x.id AND l.shard = x.shard;
    END LOOP;
    RETURN NULL;
END $$;

-- The watermarks say which refunds the restored cluster knows. The events of the others are in holdfast.set_aside.
CREATE OR REPLACE FUNCTION holdfast.rewind_refund_rows() RETURNS trigger
LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM holdfast.refunds r USING holdfast.watermark w
        WHERE w.shard = r.shard AND r.sequence > w.sequence;
    RETURN NULL;
END $$;

-- What went back after the backup, or came again, did not for the restored cluster.
CREATE OR REPLACE FUNCTION holdfast.rewind_returns() RETURNS trigger
LANGUAGE plpgsql AS $$
BEGIN
    -- undone: the first such event of after the backup. It tells what had gone back before it. Only if that was all, which is
    -- rare, the outbox is searched for when, and by whom.
    WITH undone AS (
        SELECT DISTINCT ON (a.shard, a.content -> 'payload' ->> 'reported')
            a.shard, (a.content -> 'payload' ->> 'reported')::bigint AS reported, (a.content ->> 'sequence')::bigint AS sequence,
            (a.content ->> 'created_at')::timestamptz AS created_at,
            coalesce((a.content -> 'payload' ->> 'refunded_amount')::bigint
                     - (a.content -> 'payload' ->> 'refunded_now')::bigint, 0) AS refunded,
            (a.content -> 'payload' ->> 'paid_amount')::bigint AS amount
        FROM holdfast.set_aside a
        WHERE a.kind = 'event' AND a.set_aside_at = now()
          AND a.content ->> 'type' IN ('payment.returned', 'payment.partially_returned')
        ORDER BY a.shard, a.content -> 'payload' ->> 'reported', (a.content ->> 'sequence')::bigint)
    UPDATE holdfast.payments p
        SET refunded_amount = u.refunded, returned_by = last.returned_by,
            returned_at = CASE WHEN u.refunded > 0 AND u.refunded = u.amount THEN coalesce(last.created_at, u.created_at) END
        FROM undone u
        LEFT JOIN LATERAL (SELECT e.created_at, e.payload ->> 'returned_by' AS returned_by
                           FROM holdfast.outbox e
                           WHERE u.refunded > 0 AND u.refunded = u.amount
                             AND e.shard = u.shard AND e.type = 'payment.returned' AND e.sequence < u.sequence
                             AND (e.payload ->> 'reported')::bigint = u.reported
                           ORDER BY e.sequence DESC LIMIT 1) last ON true
        WHERE p.sequence = u.reported AND p.shard = u.shard;
    RETURN NULL;
END $$;

-- Details that changed after the backup are as they were. The outbox has no index by order, so it is read once for all of them.
CREATE OR REPLACE FUNCTION holdfast.rewind_details() RETURNS trigger
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    changed text[] := ARRAY(SELECT DISTINCT a.content ->> 'aggregateid' FROM holdfast.set_aside a
                            WHERE a.kind = 'event' AND a.set_aside_at = now()
                              AND (a.content ->> 'type' = 'order.updated' OR a.content -> 'payload' ? 'replaced_by'));
    e record;
BEGIN
    FOR e IN
        SELECT DISTINCT ON (x.shard, x.aggregateid) x.shard, holdfast.order_id(x.aggregateid) AS order_id, x.payload
        FROM holdfast.events x
        WHERE x.aggregateid = ANY (changed) AND x.aggregatetype = 'order' AND x.type LIKE 'order.%'
        ORDER BY x.shard, x.aggregateid, x.sequence DESC
    LOOP
        UPDATE holdfast.orders o
            SET pay_by = (e.payload ->> 'pay_by')::timestamptz, reference = e.payload ->> 'reference',
                note = e.payload ->> 'note', replaced_by = holdfast.order_id(e.payload ->> 'replaced_by')
            WHERE o.id = e.order_id AND o.shard = e.shard;
    END LOOP;
    RETURN NULL;
END $$;

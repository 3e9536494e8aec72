-- What the persister calls, and what happens when it writes (docs/internals/design/postgresql.md).
--
-- A function that changes many rows is planned once, because planning for all partitions takes milliseconds. Its plan must look up
-- each row by its key, however small the tables were then. PostgreSQL estimates a lookup as if it visited every partition, and
-- would rather read them all. So sequential scans are off, and keys are compared as `key = ANY (ARRAY[value])`: with a plain `=`,
-- it would read a whole index instead.

-- The lowest and the highest of some shards.
CREATE OR REPLACE FUNCTION holdfast.span_of(shards integer[]) RETURNS integer[]
LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN (SELECT ARRAY[min(s), max(s)] FROM unnest(shards) AS s);
END $$;

-- With this condition, a plan for all partitions opens only those of the span. BETWEEN would again let it read a whole index.
CREATE OR REPLACE FUNCTION holdfast.is_within(shard integer, span integer[]) RETURNS boolean
LANGUAGE sql IMMUTABLE AS $$
    SELECT shard = span[1] OR shard > span[1] AND shard <= span[2]
$$;

-- Takes the fence for a term: from then on every writer of an older term is refused. Waits for a transaction of theirs that is
-- under way. shards is not used any more.
CREATE OR REPLACE FUNCTION holdfast.take_fence(new_term bigint, shards integer) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM holdfast.watermark w ORDER BY w.shard FOR UPDATE; -- in one order: no deadlock
    IF EXISTS (SELECT FROM holdfast.watermark w WHERE w.term > new_term) THEN
        RAISE EXCEPTION 'fenced: a leader of a later term than % writes here', new_term
            USING ERRCODE = 'HF001';
    END IF;
    UPDATE holdfast.watermark w SET term = new_term WHERE w.term < new_term;
END $$;

-- Moves watermarks from where the writer knows them to be. The first statement of each of its transactions: it locks the rows, so
-- that the fence of a later leader waits for the end of this transaction, and the transaction fails as a whole when it came too
-- late, or when a shard has left. Finds each row by its key: while somebody has an older transaction open, the table is full of old
-- versions of all rows.
CREATE OR REPLACE FUNCTION holdfast.advance(my_term bigint, my_shards integer[], expected bigint[],
                                            new_sequence bigint, new_log_index bigint) RETURNS void
LANGUAGE plpgsql SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off AS $$
DECLARE
    touched bigint;
BEGIN
    UPDATE holdfast.watermark w
        SET sequence = new_sequence, log_index = new_log_index, updated_at = now()
        FROM unnest(my_shards, expected) AS mine(shard, sequence)
        WHERE w.shard = mine.shard AND w.term = my_term AND w.sequence = mine.sequence
          AND w.sequence < new_sequence;
    GET DIAGNOSTICS touched = ROW_COUNT;
    IF touched <> cardinality(my_shards) THEN
        IF EXISTS (SELECT FROM holdfast.watermark w WHERE w.term > my_term) THEN
            RAISE EXCEPTION 'fenced: term % does not write here any more', my_term USING ERRCODE = 'HF001';
        ELSIF EXISTS (SELECT FROM holdfast.moved_shards m WHERE m.shard = ANY (my_shards)) THEN
            RAISE EXCEPTION 'shards have moved to another server' USING ERRCODE = 'HF006';
        END IF;
        RAISE EXCEPTION 'watermarks are not where term % left them', my_term USING ERRCODE = 'HF002';
    END IF;
END $$;

-- Changes of orders that are already there, one per order, only ever forward. Of an order that is refunded everything is. If a
-- payment is still under way or the strike stays, put_totals says so afterwards. closed has the column exchanges_closed.
CREATE OR REPLACE FUNCTION holdfast.change_orders(
    ids bigint[], shards integer[], statuses holdfast.order_status[], versions bigint[], times timestamptz[],
    indexes bigint[], restocks boolean[], reasons text[], closed boolean[]) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off SET enable_bitmapscan = off AS $$
DECLARE
    span    integer[] := holdfast.span_of(shards);
    touched bigint;
BEGIN
    UPDATE holdfast.orders o
        SET status = c.status, version = c.version, changed_at = c.time, changed_index = c.index, payment_pending = NULL,
            exchanges_closed = c.closed, strike_id = NULL, restocked = coalesce(c.restocked, o.restocked),
            reason = CASE WHEN c.restocked IS NULL THEN o.reason ELSE c.reason END, -- of the last refund
            refunded_amount = CASE WHEN c.status = 'refunded' THEN o.amount ELSE o.refunded_amount END
        FROM unnest(ids, shards, statuses, versions, times, indexes, restocks, reasons, closed)
            AS c(id, shard, status, version, time, index, restocked, reason, closed)
        WHERE o.id = ANY (ARRAY[c.id]) AND o.shard = c.shard AND holdfast.is_within(o.shard, span) AND o.version < c.version;
    GET DIAGNOSTICS touched = ROW_COUNT;
    IF touched <> cardinality(ids) THEN
        RAISE EXCEPTION '% of % orders to change are missing or already newer',
            cardinality(ids) - touched, cardinality(ids) USING ERRCODE = 'HF003';
    END IF;
    IF 'refunded' = ANY (statuses) THEN
        UPDATE holdfast.order_lines l SET refunded = l.quantity
            FROM unnest(ids, shards, statuses) AS c(id, shard, status)
            WHERE c.status = 'refunded' AND l.order_id = ANY (ARRAY[c.id]) AND l.shard = c.shard
              AND holdfast.is_within(l.shard, span);
    END IF;
END $$;

-- For nodes of earlier releases, which close exchanges with put_totals.
CREATE OR REPLACE FUNCTION holdfast.change_orders(
    ids bigint[], shards integer[], statuses holdfast.order_status[], versions bigint[], times timestamptz[],
    indexes bigint[], restocks boolean[], reasons text[]) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM holdfast.change_orders(ids, shards, statuses, versions, times, indexes, restocks, reasons, NULL);
END $$;

-- Of orders that the same transaction has written. totals: an array of objects, whose keys are columns. An absent key stands for
-- NULL, except in three groups, which are either given or left as they are: refunded_amount with the refunded units of each order
-- line; pay_by_ms with reference and replaced_by; and note, which is empty for none.
CREATE OR REPLACE FUNCTION holdfast.put_totals(totals jsonb) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off SET enable_bitmapscan = off AS $$
DECLARE
    span integer[] := holdfast.span_of(ARRAY(SELECT c.shard FROM jsonb_to_recordset(totals) AS c(shard integer)));
BEGIN
    UPDATE holdfast.orders o
        SET amount = c.amount, extras = c.extras, paid_with = c.paid_with, payment_pending = c.payment_pending,
            extras_version = c.extras_version, exchanges_closed = c.exchanges_closed,
            goodwill_amount = c.goodwill_amount, strike_id = c.strike_id,
            refunded_amount = coalesce(c.refunded_amount, CASE WHEN o.status = 'refunded' THEN c.amount ELSE o.refunded_amount END),
            pay_by = coalesce('epoch'::timestamptz + c.pay_by_ms * interval '1 ms', o.pay_by),
            reference = CASE WHEN c.pay_by_ms IS NULL THEN o.reference ELSE c.reference END,
            replaced_by = CASE WHEN c.pay_by_ms IS NULL THEN o.replaced_by ELSE c.replaced_by END,
            note = CASE WHEN c.note IS NULL THEN o.note ELSE nullif(c.note, '') END
        FROM jsonb_to_recordset(totals)
            AS c(id bigint, shard integer, amount bigint, extras jsonb, paid_with bigint, payment_pending boolean,
                 extras_version bigint, exchanges_closed boolean, refunded_amount bigint, pay_by_ms bigint, reference text,
                 replaced_by bigint, note text, goodwill_amount bigint, strike_id bigint)
        WHERE o.id = ANY (ARRAY[c.id]) AND o.shard = c.shard AND holdfast.is_within(o.shard, span)
          AND (c.refunded_amount IS NOT NULL OR c.pay_by_ms IS NOT NULL
               OR (o.amount, o.extras, o.paid_with, o.payment_pending, o.extras_version, o.exchanges_closed,
                   o.goodwill_amount, o.strike_id)
                  IS DISTINCT FROM (c.amount, c.extras, c.paid_with, c.payment_pending, c.extras_version, c.exchanges_closed,
                                    c.goodwill_amount, c.strike_id));
    IF totals @? '$[*].units' THEN
        UPDATE holdfast.order_lines l SET refunded = c.units[l.line]
            FROM jsonb_to_recordset(totals) AS c(id bigint, shard integer, units integer[])
            WHERE c.units IS NOT NULL AND l.order_id = ANY (ARRAY[c.id]) AND l.shard = c.shard AND holdfast.is_within(l.shard, span)
              AND l.refunded <> c.units[l.line];
    END IF;
END $$;

-- Eligibilities as they are now, one per sale and user, only ever forward.
CREATE OR REPLACE FUNCTION holdfast.put_eligibilities(sales text[], users text[], shards integer[], grants boolean[],
                                                      times timestamptz[], indexes bigint[], sequences bigint[])
RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    touched bigint;
BEGIN
    INSERT INTO holdfast.eligibilities AS e
            (shard, granted, sequence, log_index, changed_at, sale_id, user_id)
        SELECT c.shard, c.granted, c.sequence, c.index, c.time, c.sale, c.usr
        FROM unnest(sales, users, shards, grants, times, indexes, sequences)
            AS c(sale, usr, shard, granted, time, index, sequence)
        ON CONFLICT (user_id, sale_id, shard) DO UPDATE
            SET granted = excluded.granted, sequence = excluded.sequence,
                log_index = excluded.log_index, changed_at = excluded.changed_at
            WHERE e.sequence < excluded.sequence;
    GET DIAGNOSTICS touched = ROW_COUNT;
    IF touched <> cardinality(sales) THEN
        RAISE EXCEPTION '% eligibilities are already newer', cardinality(sales) - touched
            USING ERRCODE = 'HF003';
    END IF;
END $$;

-- What an order has given back in all, by line in their order. Nodes that know schema 35 use put_totals instead of this function
-- and the next two.
CREATE OR REPLACE FUNCTION holdfast.put_refund(of_order bigint, of_shard integer, new_amount bigint, units integer[])
RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    UPDATE holdfast.orders o SET refunded_amount = new_amount WHERE o.id = of_order AND o.shard = of_shard;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'order % is missing', holdfast.order_id_text(of_order) USING ERRCODE = 'HF003';
    END IF;
    UPDATE holdfast.order_lines l SET refunded = units[l.line]
        WHERE l.order_id = of_order AND l.shard = of_shard AND l.refunded <> units[l.line];
END $$;

-- Of an order that the same transaction changes. replaced_by_id: 0 for none.
CREATE OR REPLACE FUNCTION holdfast.put_details(of_order bigint, of_shard integer, pay_by_ms bigint, new_reference text,
                                                replaced_by_id bigint)
RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    UPDATE holdfast.orders o
        SET pay_by = 'epoch'::timestamptz + pay_by_ms * interval '1 ms', reference = nullif(new_reference, ''),
            replaced_by = nullif(replaced_by_id, 0)
        WHERE o.id = of_order AND o.shard = of_shard;
END $$;

-- Of an order that the same transaction changes: what people write about it besides the reference. An empty text is none.
CREATE OR REPLACE FUNCTION holdfast.put_texts(of_order bigint, of_shard integer, columns text[], VARIADIC texts text[]) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    FOR i IN 1..cardinality(columns) LOOP
        EXECUTE format('UPDATE holdfast.orders SET %I = nullif($1, $2) WHERE id = $3 AND shard = $4', columns[i])
            USING texts[i], '', of_order, of_shard;
    END LOOP;
END $$;

-- Only nodes of earlier releases call it: others write these columns with the payment's row.
CREATE OR REPLACE FUNCTION holdfast.describe_payment(of_sequence bigint, of_shard integer, paid_ms bigint, event text)
RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    UPDATE holdfast.payments p
        SET paid_at = CASE WHEN paid_ms > 0 THEN to_timestamp(paid_ms / 1000.0) END, event_id = nullif(event, '')
        WHERE p.sequence = of_sequence AND p.shard = of_shard;
END $$;

-- Fills the columns that few payments have. The outbox has the event already, in the same transaction.
CREATE OR REPLACE FUNCTION holdfast.keep_unreadable(of_sequence bigint, of_shard integer) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    UPDATE holdfast.payments p SET unreadable = x.payload ->> 'unreadable', review_reason = x.payload ->> 'review_reason'
        FROM holdfast.outbox x
        WHERE x.sequence = of_sequence AND x.shard = of_shard AND p.sequence = of_sequence AND p.shard = of_shard;
END $$;

-- Whoever says that a payment was returned: all of it went back. Of a report that was corrected nothing did: the new one has it.
CREATE OR REPLACE FUNCTION holdfast.refund_returned() RETURNS trigger
LANGUAGE plpgsql AS $$
BEGIN
    NEW.refunded_amount := CASE WHEN NEW.returned_by = 'corrected' THEN 0 ELSE NEW.amount END;
    RETURN NEW;
END $$;

-- of_sequence: of the event that told of the payment.
CREATE OR REPLACE FUNCTION holdfast.return_payment(of_sequence bigint, of_shard integer, returned_ms bigint, who text)
RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    UPDATE holdfast.payments p
        SET returned_at = to_timestamp(returned_ms / 1000.0), returned_by = nullif(who, '')
        WHERE p.sequence = of_sequence AND p.shard = of_shard AND p.returned_at IS NULL;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'the payment of event % is missing or was returned before', of_sequence
            USING ERRCODE = 'HF003';
    END IF;
END $$;

-- of_sequence: of a payment.partially_returned, which the outbox has already, in the same transaction.
CREATE OR REPLACE FUNCTION holdfast.return_part(of_sequence bigint, of_shard integer) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x holdfast.outbox;
BEGIN
    SELECT * INTO STRICT x FROM holdfast.outbox o WHERE o.sequence = of_sequence AND o.shard = of_shard;
    UPDATE holdfast.payments p
        SET refunded_amount = (x.payload ->> 'refunded_amount')::bigint, returned_at = NULL, returned_by = NULL
        WHERE p.sequence = (x.payload ->> 'reported')::bigint AND p.shard = of_shard;
    IF NOT FOUND THEN -- it was returned, and pruned with its order. holdfast.pruned_payments keeps what was taken and returned then
        INSERT INTO holdfast.payments (sequence, shard, order_id, amount, log_index, received_at, currency, outcome, payment_id,
                                       reason, refunded_amount)
            VALUES ((x.payload ->> 'reported')::bigint, of_shard, holdfast.order_id(x.payload ->> 'order'),
                    (x.payload ->> 'paid_amount')::bigint, x.log_index, x.created_at, x.payload ->> 'paid_currency', 'unmatched',
                    x.aggregateid, 'NOT_FOUND', (x.payload ->> 'refunded_amount')::bigint);
    END IF;
END $$;

-- The outbox has the event already, in the same transaction.
CREATE OR REPLACE FUNCTION holdfast.keep_sale_change(of_sequence bigint, of_shard integer) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    INSERT INTO holdfast.sale_changes
        (sale_id, sequence, shard, version, sku, fields, log_index, changed_at, changed_by)
    SELECT o.aggregateid, o.sequence, o.shard, (o.payload ->> 'version')::bigint, o.payload ->> 'sku',
           o.payload -> 'fields', o.log_index, o.created_at, nullif(o.payload ->> 'by', '')
    FROM holdfast.outbox o WHERE o.sequence = of_sequence AND o.shard = of_shard;
END $$;

-- What an event says of a refund. Events of before refunds in part give everything back. It returns a set of one row and has no
-- settings, so that PostgreSQL inlines it.
CREATE OR REPLACE FUNCTION holdfast.refund_row(x holdfast.outbox) RETURNS SETOF holdfast.refunds
LANGUAGE sql STABLE AS $$
    SELECT holdfast.order_id(x.aggregateid), x.sequence, x.shard,
           coalesce(x.payload ->> 'refunded_now', x.payload ->> 'amount')::bigint, x.payload ->> 'currency',
           (SELECT coalesce(jsonb_agg(jsonb_build_object('sku', l.line -> 'sku', 'quantity', l.quantity) ORDER BY l.at), '[]')
            FROM (SELECT y.line, y.at, coalesce(y.line ->> 'refunded_now', y.line ->> 'quantity')::integer AS quantity
                  FROM jsonb_array_elements(x.payload -> 'lines') WITH ORDINALITY AS y(line, at)) l
            WHERE l.quantity <> 0),
           coalesce((x.payload ->> 'restocked')::boolean, false), x.payload ->> 'reason', x.created_at,
           x.payload ->> 'by', x.log_index, x.payload ? 'goodwill'
$$;

-- Its former name, on which a view of the shop may depend.
CREATE OR REPLACE FUNCTION holdfast.refund_of(x holdfast.outbox) RETURNS holdfast.refunds
LANGUAGE sql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT * FROM holdfast.refund_row(x)
$$;

-- Writes the refunds of those events that are within the span, with the settings of flush_refunds. The nodes keep only a hash of a
-- payment's ID, so the event gets that ID here. Some writers insert an order that is refunded already, and do not say how much it
-- gave back: the event does, in the same transaction and after the order's row.
CREATE OR REPLACE FUNCTION holdfast.write_refunds(sequences bigint[], shards integer[], span integer[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    ids bigint[];
BEGIN
    WITH events AS MATERIALIZED (
        SELECT r.*, x.type
        FROM unnest(sequences, shards) AS c(sequence, shard)
        JOIN holdfast.outbox x ON x.sequence = ANY (ARRAY[c.sequence]) AND x.shard = c.shard AND holdfast.is_within(x.shard, span)
        CROSS JOIN LATERAL holdfast.refund_row(x) r
        WHERE holdfast.is_within(c.shard, span)
    ), kept AS (
        INSERT INTO holdfast.refunds
            SELECT order_id, sequence, shard, amount, currency, units, restocked, reason, refunded_at, refunded_by, log_index,
                   goodwill
            FROM events ON CONFLICT DO NOTHING
    ), paid AS MATERIALIZED (
        SELECT e.sequence, e.shard, p.payment_id FROM events e CROSS JOIN LATERAL (
            SELECT y.payment_id FROM holdfast.payments y
            WHERE y.order_id = e.order_id AND y.shard = e.shard AND holdfast.is_within(y.shard, span)
              AND y.outcome IN ('paid', 'refund_due') AND y.sequence + 0 < e.sequence -- + 0: not by the primary key
            ORDER BY y.sequence + 0 DESC LIMIT 1) p
    ), named AS (
        UPDATE holdfast.outbox x SET payload = x.payload || jsonb_build_object('payment', p.payment_id)
            FROM paid p
            WHERE x.sequence = ANY (ARRAY[p.sequence]) AND x.shard = p.shard AND holdfast.is_within(x.shard, span)
              AND NOT x.payload ? 'payment'
    ), completed AS (
        UPDATE holdfast.orders o SET refunded_amount = o.amount
            FROM events e
            WHERE o.id = ANY (ARRAY[e.order_id]) AND o.shard = e.shard AND holdfast.is_within(o.shard, span)
              AND e.type = 'order.refunded' AND o.status = 'refunded'
              AND (o.refunded_amount <> o.amount OR o.amount = 0) -- of a free one the lines tell
            RETURNING o.id, o.shard
    )
    SELECT array_agg(c.id), array_agg(c.shard) INTO ids, shards FROM completed c;
    IF ids IS NOT NULL THEN
        UPDATE holdfast.order_lines l SET refunded = l.quantity
            FROM unnest(ids, shards) AS c(id, shard)
            WHERE l.order_id = ANY (ARRAY[c.id]) AND l.shard = c.shard AND holdfast.is_within(l.shard, span)
              AND l.refunded <> l.quantity;
    END IF;
END $$;

-- Writes the refunds that keep_refund has listed, and empties the list.
CREATE OR REPLACE FUNCTION holdfast.flush_refunds() RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off SET enable_bitmapscan = off AS $$
DECLARE
    sequences bigint[] := string_to_array(substr(current_setting('holdfast.refund_events', true), 2), ',');
    shards    integer[] := string_to_array(substr(current_setting('holdfast.refund_shards', true), 2), ',');
BEGIN
    PERFORM set_config('holdfast.refund_events', '', true), set_config('holdfast.refund_shards', '', true);
    IF (SELECT c.shards FROM holdfast.cluster c) > 128 THEN -- A plan for all partitions could exhaust the server's locks.
        SET LOCAL plan_cache_mode = force_custom_plan;
        PERFORM holdfast.write_refunds(sequences, shards, ARRAY[s, s]) FROM unnest(shards) AS s GROUP BY s;
    ELSE
        PERFORM holdfast.write_refunds(sequences, shards, holdfast.span_of(shards));
    END IF;
END $$;

-- Whether the shop has a trigger that could notice that refunds are written in batches.
CREATE OR REPLACE FUNCTION holdfast.shop_watches_refunds() RETURNS boolean
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT FROM pg_trigger g
                   WHERE g.tgparentid = 0 AND NOT g.tgisinternal AND g.tgfoid <> 'holdfast.keep_refund'::regproc
                     AND (g.tgrelid = 'holdfast.refunds'::regclass OR pg_partition_root(g.tgrelid) = 'holdfast.outbox'::regclass));
END $$;

-- The event and its refund are one transaction, whatever version of the persister writes it. Each refund event is listed in
-- settings that end with the transaction, because a transition table or a BEFORE trigger would slow down every COPY. The list is
-- flushed at the end of the statement, or when it is too long to be copied for each event, or immediately for the shop's triggers.
CREATE OR REPLACE FUNCTION holdfast.keep_refund() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    earlier text := coalesce(current_setting('holdfast.refund_events', true), '');
    list    text; -- An assignment is cheaper than PERFORM.
    is_due  boolean := earlier <> '';
BEGIN
    IF TG_LEVEL = 'ROW' THEN
        list := set_config('holdfast.refund_events', concat(earlier, ',', NEW.sequence), true);
        list := set_config('holdfast.refund_shards', concat(current_setting('holdfast.refund_shards', true), ',', NEW.shard), true);
        is_due := CASE WHEN earlier = '' THEN holdfast.shop_watches_refunds() ELSE octet_length(earlier) > 4000 END;
    END IF;
    IF is_due THEN
        PERFORM holdfast.flush_refunds();
    END IF;
    RETURN NULL;
END $$;

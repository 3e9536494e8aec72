-- What the persister calls, and what happens when it writes (docs/adr/0006-persister.md).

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
-- payment is still under way, or exchanges are still closed, put_totals says so afterwards.
CREATE OR REPLACE FUNCTION holdfast.change_orders(
    ids bigint[], shards integer[], statuses holdfast.order_status[], versions bigint[], times timestamptz[],
    indexes bigint[], restocks boolean[], reasons text[]) RETURNS void
LANGUAGE plpgsql SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off AS $$
DECLARE
    touched bigint;
BEGIN
    UPDATE holdfast.orders o
        SET status = c.status, version = c.version, changed_at = c.time, changed_index = c.index, payment_pending = NULL,
            exchanges_closed = NULL, restocked = coalesce(c.restocked, o.restocked),
            reason = CASE WHEN c.restocked IS NULL THEN o.reason ELSE c.reason END, -- of the last refund
            refunded_amount = CASE WHEN c.status = 'refunded' THEN o.amount ELSE o.refunded_amount END
        FROM unnest(ids, shards, statuses, versions, times, indexes, restocks, reasons)
            AS c(id, shard, status, version, time, index, restocked, reason)
        WHERE o.id = c.id AND o.shard = c.shard AND o.version < c.version;
    GET DIAGNOSTICS touched = ROW_COUNT;
    IF touched <> cardinality(ids) THEN
        RAISE EXCEPTION '% of % orders to change are missing or already newer',
            cardinality(ids) - touched, cardinality(ids) USING ERRCODE = 'HF003';
    END IF;
    IF 'refunded' = ANY (statuses) THEN
        UPDATE holdfast.order_lines l SET refunded = l.quantity
            FROM unnest(ids, shards, statuses) AS c(id, shard, status)
            WHERE c.status = 'refunded' AND l.order_id = c.id AND l.shard = c.shard;
    END IF;
END $$;

-- Of orders that the same transaction has changed. totals: an array of objects, whose keys are columns.
CREATE OR REPLACE FUNCTION holdfast.put_totals(totals jsonb) RETURNS void
LANGUAGE plpgsql SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off AS $$
BEGIN
    UPDATE holdfast.orders o
        SET amount = c.amount, extras = c.extras, paid_with = c.paid_with, payment_pending = c.payment_pending,
            extras_version = c.extras_version, exchanges_closed = c.exchanges_closed,
            refunded_amount = CASE WHEN o.status = 'refunded' THEN c.amount ELSE o.refunded_amount END
        FROM jsonb_to_recordset(totals)
            AS c(id bigint, shard integer, amount bigint, extras jsonb, paid_with bigint, payment_pending boolean,
                 extras_version bigint, exchanges_closed boolean)
        WHERE o.id = c.id AND o.shard = c.shard
          AND (o.amount, o.extras, o.paid_with, o.payment_pending, o.extras_version, o.exchanges_closed)
              IS DISTINCT FROM (c.amount, c.extras, c.paid_with, c.payment_pending, c.extras_version, c.exchanges_closed);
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

-- What an order has given back in all, by line in their order.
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

-- What an event says of a refund. Events of before refunds in part give everything back.
CREATE OR REPLACE FUNCTION holdfast.refund_of(x holdfast.outbox) RETURNS holdfast.refunds
LANGUAGE sql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT holdfast.order_id(x.aggregateid), x.sequence, x.shard,
           coalesce(x.payload ->> 'refunded_now', x.payload ->> 'amount')::bigint, x.payload ->> 'currency',
           (SELECT coalesce(jsonb_agg(jsonb_build_object('sku', l.line -> 'sku', 'quantity', l.quantity) ORDER BY l.at), '[]')
            FROM (SELECT y.line, y.at, coalesce(y.line ->> 'refunded_now', y.line ->> 'quantity')::integer AS quantity
                  FROM jsonb_array_elements(x.payload -> 'lines') WITH ORDINALITY AS y(line, at)) l
            WHERE l.quantity <> 0),
           coalesce((x.payload ->> 'restocked')::boolean, false), x.payload ->> 'reason', x.created_at,
           x.payload ->> 'by', x.log_index
$$;

-- The event and its refund are one transaction, whatever version of the persister writes it. Some writers insert an order that is
-- refunded already, and do not say how much it gave back: the event does, in the same transaction and after the order's row.
-- The nodes keep only a hash of a payment's ID, so the event gets that ID here. A BEFORE trigger would slow down every COPY.
CREATE OR REPLACE FUNCTION holdfast.keep_refund() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    refunded_order bigint := holdfast.order_id(NEW.aggregateid);
BEGIN
    INSERT INTO holdfast.refunds SELECT (holdfast.refund_of(NEW)).* ON CONFLICT DO NOTHING;
    UPDATE holdfast.outbox x SET payload = x.payload || jsonb_build_object('payment', p.payment_id)
        FROM (SELECT y.payment_id FROM holdfast.payments y
              WHERE y.order_id = refunded_order AND y.shard = NEW.shard AND y.outcome IN ('paid', 'refund_due')
                AND y.sequence < NEW.sequence
              ORDER BY y.sequence DESC LIMIT 1) p
        WHERE x.sequence = NEW.sequence AND x.shard = NEW.shard AND NOT x.payload ? 'payment';
    IF NEW.type = 'order.refunded' THEN
        UPDATE holdfast.orders o SET refunded_amount = o.amount
            WHERE o.id = refunded_order AND o.shard = NEW.shard AND o.status = 'refunded'
              AND (o.refunded_amount <> o.amount OR o.amount = 0); -- of a free one the lines tell
        IF FOUND THEN
            UPDATE holdfast.order_lines l SET refunded = l.quantity
                WHERE l.order_id = refunded_order AND l.shard = NEW.shard AND l.refunded <> l.quantity;
        END IF;
    END IF;
    RETURN NULL;
END $$;

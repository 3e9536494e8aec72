-- The shipped units of order lines, and their ledger holdfast.shipments. The head of write.sql explains the plans.

-- Sets the shipped units of those orders that are within the span, with the settings of put_shipments. Each item of units is the
-- text of an array with one number for each order line.
CREATE OR REPLACE FUNCTION holdfast.write_shipped(ids bigint[], shards integer[], units text[], span integer[]) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE holdfast.order_lines l SET shipped = c.shipped[l.line]
        FROM (SELECT u.id, u.shard, u.shipped::integer[] FROM unnest(ids, shards, units) AS u(id, shard, shipped) OFFSET 0) c
        WHERE l.order_id = ANY (ARRAY[c.id]) AND l.shard = c.shard AND holdfast.is_within(l.shard, span)
          AND l.shipped <> c.shipped[l.line];
END $$;

-- Writes all shipments of a transaction, after the rows of their orders. changes is an array with one object for each event, whose
-- arrays skus and quantities give its rows of the ledger. An event of an order lists all its order lines, and also has their
-- shipped units afterwards.
CREATE OR REPLACE FUNCTION holdfast.put_shipments(changes jsonb) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET enable_seqscan = off SET enable_bitmapscan = off AS $$
DECLARE
    ids    bigint[];
    shards integer[];
    units  text[];
BEGIN
    WITH given AS MATERIALIZED (
        SELECT c.*, 'epoch'::timestamptz + c.time_ms * interval '1 ms' AS changed_at FROM jsonb_to_recordset(changes)
            AS c(id bigint, sequence bigint, shard integer, cause text, log_index bigint, time_ms bigint, changed_by text,
                 skus text[], quantities bigint[], shipped integer[])
    ), kept AS (
        INSERT INTO holdfast.shipments (order_id, sequence, shard, sku, quantity, cause, log_index, changed_at, changed_by)
            SELECT * FROM (SELECT g.id, g.sequence, g.shard, unnest(g.skus), unnest(g.quantities) AS quantity, g.cause,
                                  g.log_index, g.changed_at, g.changed_by FROM given g) line
            WHERE line.quantity <> 0
    )
    SELECT array_agg(n.id), array_agg(n.shard), array_agg(n.shipped::text) INTO ids, shards, units
        FROM (SELECT DISTINCT ON (g.id) g.id, g.shard, g.shipped FROM given g
              WHERE g.id IS NOT NULL ORDER BY g.id, g.sequence DESC) n;
    IF ids IS NULL THEN
        RETURN;
    END IF;
    IF (SELECT c.shards FROM holdfast.cluster c) > 128 THEN -- A plan for all partitions could exhaust the server's locks.
        SET LOCAL plan_cache_mode = force_custom_plan;
        PERFORM holdfast.write_shipped(ids, shards, units, ARRAY[s, s]) FROM unnest(shards) AS s GROUP BY s;
    ELSE
        PERFORM holdfast.write_shipped(ids, shards, units, holdfast.span_of(shards));
    END IF;
END $$;

-- Replaces the rows of pruned orders by one row without an order for each SKU of the shard, which includes the previous such row.
-- The sum of each SKU stays the same.
CREATE OR REPLACE FUNCTION holdfast.fold_shipments(of_shard integer, of_orders bigint[]) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    WITH pruned AS (
        DELETE FROM holdfast.shipments s WHERE s.order_id = ANY (of_orders) RETURNING s.*
    ), earlier AS (
        DELETE FROM holdfast.shipments s
            WHERE s.order_id IS NULL AND s.sku = ANY (ARRAY(SELECT DISTINCT p.sku FROM pruned p)) AND s.shard = of_shard
              AND s.cause = 'ship'
            RETURNING s.*
    )
    INSERT INTO holdfast.shipments (sequence, shard, sku, quantity, cause, log_index, changed_at)
        SELECT max(x.sequence), of_shard, x.sku, sum(x.quantity), 'ship', max(x.log_index), max(x.changed_at)
        FROM (SELECT * FROM pruned UNION ALL SELECT * FROM earlier) x
        GROUP BY x.sku HAVING sum(x.quantity) <> 0;
END $$;

-- Undoes the shipments that a restored cluster does not know (adopt.sql). Their events are in holdfast.set_aside, and the first one
-- of each order tells what had been shipped before it.
CREATE OR REPLACE FUNCTION holdfast.rewind_shipments() RETURNS trigger
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    WITH undone AS (
        SELECT DISTINCT ON (a.content ->> 'aggregateid') a.shard, holdfast.order_id(a.content ->> 'aggregateid') AS order_id,
            a.content -> 'payload' -> 'lines' AS lines
        FROM holdfast.set_aside a
        WHERE a.kind = 'event' AND a.set_aside_at = now() AND a.content ->> 'aggregatetype' = 'order'
          AND a.content -> 'payload' ? 'shipment_cause'
        ORDER BY a.content ->> 'aggregateid', (a.content ->> 'sequence')::bigint)
    UPDATE holdfast.order_lines l
        SET shipped = (u.lines -> (l.line - 1) ->> 'shipped')::integer - (u.lines -> (l.line - 1) ->> 'shipped_now')::integer
        FROM undone u WHERE l.order_id = u.order_id AND l.shard = u.shard;
    DELETE FROM holdfast.shipments s USING holdfast.watermark w
        WHERE w.shard = s.shard AND s.sequence > w.sequence;
    RETURN NULL;
END $$;

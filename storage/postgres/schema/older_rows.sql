-- Rows that earlier releases wrote, after schema.sql. One statement, outside a transaction: it may take a while, so it ends one for
-- each shard, and until its last step locks only rows that do not change any more. What was done already is found done.

DO $$
DECLARE
    before integer := (SELECT coalesce(max(m.version), 0) FROM holdfast.schema_migrations m); -- as in versions.txt
    home   integer;
BEGIN
    IF before < 24 THEN -- refunds, as far as their events are still there
        INSERT INTO holdfast.refunds
            SELECT r.* FROM holdfast.events e, holdfast.refund_row(ROW(e.*)::holdfast.outbox) r
            WHERE e.type IN ('order.refunded', 'order.partially_refunded')
            ON CONFLICT DO NOTHING;
        COMMIT;
    END IF;
    IF before < 30 THEN -- how much went back of orders and payments
        UPDATE holdfast.pruned SET changed_at = changed_at; -- its trigger fills gone_through
        FOR home IN SELECT w.shard FROM holdfast.watermark w ORDER BY w.shard LOOP
            EXECUTE format($u$
                UPDATE holdfast.orders SET refunded_amount = amount
                    WHERE shard = %s AND status = 'refunded' AND refunded_amount <> amount$u$, home);
            EXECUTE format($u$
                UPDATE holdfast.order_lines l SET refunded = l.quantity
                    FROM holdfast.orders o
                    WHERE l.shard = %1$s AND o.shard = %1$s AND o.id = l.order_id AND o.status = 'refunded'
                      AND l.refunded <> l.quantity$u$, home);
            EXECUTE format($u$
                UPDATE holdfast.payments SET refunded_amount = amount
                    WHERE shard = %s AND returned_at IS NOT NULL AND returned_by IS DISTINCT FROM 'corrected'
                      AND refunded_amount <> amount$u$, home);
            COMMIT;
        END LOOP;
    END IF;
    IF before < 32 THEN -- neither readers nor writers wait for this
        FOR home IN SELECT w.shard FROM holdfast.watermark w ORDER BY w.shard LOOP
            PERFORM holdfast.limit_statistics(home);
            COMMIT;
        END LOOP;
    END IF;
    -- After a restore, counts and imports look for the units of lost orders. In schema.sql, this would read the whole ledger while
    -- the orders are locked. Here only the ledger's writers wait.
    CREATE INDEX IF NOT EXISTS stock_changes_held_back ON holdfast.stock_changes (sku, sequence)
        WHERE reason LIKE '% held back for lost orders at %' OR reason LIKE 'lost order %';
END $$;

-- The schema of every database. The comments on tables and columns are published as docs/reference/sql-columns.md.
-- docs/internals/design/postgresql.md tells why it looks like this.
-- Runs in one transaction, in a new database and in one of an earlier release, so each statement leaves alone what is there; a
-- table that is there gets its newer columns from older.sql.
--
-- Money is in minor units of the currency, positions are log indexes, and `sequence` is that of the event.

\ir older.sql

DO $$ BEGIN
    CREATE TYPE holdfast.order_status AS ENUM ('pending_payment', 'paid', 'cancelled', 'expired', 'refund_due', 'refunded');
EXCEPTION WHEN duplicate_object THEN NULL;
END $$;

-- One row that identifies the cluster whose data this is. The first leader that connects writes it.
CREATE TABLE IF NOT EXISTS holdfast.cluster (
    only_row   boolean PRIMARY KEY DEFAULT true CHECK (only_row), -- Always true.
    cluster_id uuid NOT NULL,       -- The cluster's ID.
    shards     integer NOT NULL CHECK (shards BETWEEN 1 AND 1024), -- The number of shards.
    created_at timestamptz NOT NULL DEFAULT now(), -- When the row was written.
    sinks_suspect_since timestamptz -- When this database was found to have lost data, so that sinks may be missing. Null once an
                                    -- operator has checked them.
);

-- One row per shard in this database, which shows how up to date it is. Each transaction writes its events and the watermark
-- together.
CREATE TABLE IF NOT EXISTS holdfast.watermark (
    shard      integer PRIMARY KEY, -- The shard.
    term       bigint NOT NULL,     -- A fencing token: only the leader of this Raft term can advance the watermark.
    sequence   bigint NOT NULL,     -- All events of the shard up to this one are in the tables. An idle shard catches up with the
                                    -- others within two seconds.
    log_index  bigint NOT NULL,     -- The log index of the last event.
    updated_at timestamptz NOT NULL DEFAULT now() -- When the row was last written.
) WITH (fillfactor = 20); -- rewritten in place at every batch: room for HOT updates

-- One row per shard that has moved to another server and must not be created here again.
CREATE TABLE IF NOT EXISTS holdfast.moved_shards (
    shard        integer PRIMARY KEY,            -- The shard.
    term         bigint NOT NULL,                -- The term of its watermark when it left.
    sequence     bigint NOT NULL,                -- The sequence of that watermark.
    log_index    bigint NOT NULL,                -- The log index of that watermark.
    gone_through bigint NOT NULL,                -- As in `pruned`.
    target       text NOT NULL,                  -- The name of the server that it moved to.
    done         boolean NOT NULL DEFAULT false, -- False while the move is in progress and the rows are in tables named
                                                 -- `moving_TABLE_SHARD`.
    moved_at     timestamptz NOT NULL DEFAULT now() -- When the move began.
);

-- ---- Orders ----

-- One row per order, in its current state.
CREATE TABLE IF NOT EXISTS holdfast.orders (
    id              bigint NOT NULL,           -- The order ID. `holdfast.order_id_text` converts it to the form of the API.
    shard           integer NOT NULL,          -- The shard.
    status          holdfast.order_status NOT NULL,
                                               -- `pending_payment`, `paid`, `cancelled`, `expired`, `refund_due` or `refunded`.
    version         bigint NOT NULL,           -- A number that increases with each change.
    amount          bigint NOT NULL,           -- The sum of the order lines and the current extras. It is 0 if `paid_with` is
                                               -- set.
    created_at      timestamptz NOT NULL,      -- When the order was placed.
    pay_by          timestamptz NOT NULL,      -- The payment deadline.
    changed_at      timestamptz NOT NULL,      -- When the order last changed.
    created_index   bigint NOT NULL,           -- The log index of the creation.
    changed_index   bigint NOT NULL,           -- The log index of the last change.
    currency        text NOT NULL,             -- The currency code.
    sale_id         text NOT NULL,             -- The sale.
    user_id         text NOT NULL,             -- The buyer.
    restocked       boolean,                   -- Whether the last refund put the units back on sale.
    reason          text,                      -- The reason for the last refund.
    refunded_amount bigint NOT NULL DEFAULT 0, -- The part of `amount` that has been refunded.
    reference       text,                      -- The shop's own order number.
    from_line       boolean,                   -- True if the order came from the waiting line, otherwise false or null.
    rehearsal       boolean NOT NULL DEFAULT false, -- True if the order was placed in a rehearsal and is not a real purchase.
    replaces        bigint,                    -- The previous order, after a replacement, a partial cancellation or an exchange.
    replaced_by     bigint,                    -- The next order. After several exchanges, the order that has the payment names
                                               -- the newest one.
    note            text,                      -- A note from the shop or the buyer.
    extras          jsonb,                     -- Delivery, tax, fees and discounts as `[{"label", "amount"}]`, or null.
    paid_with       bigint,                    -- The order that has the payment, if an exchange created this one. After a
                                               -- hand-over, it can be in another shard.
    payment_pending boolean,                   -- True while the order is unpaid and a payment is under way, otherwise null.
    extras_version  bigint,                    -- The `version` in which the shop last changed the amounts of the extras.
    exchanges_closed boolean,                  -- True while the buyer cannot exchange the order, otherwise null.
    goodwill_amount bigint,                    -- The total of the refunds that were marked as goodwill, including failed ones, or
                                               -- null.
    strike_id       bigint,                    -- The strike that the order's expiry earned, until a payment removes it, otherwise
                                               -- null.
    PRIMARY KEY (id, shard)
) PARTITION BY LIST (shard);
-- The nodes use these indexes to read the orders of past sales.
CREATE INDEX IF NOT EXISTS orders_user ON holdfast.orders (user_id, id);
-- Partitions that are there get their parts of these from holdfast.build_index, so that nobody waits for all of them.
CREATE INDEX IF NOT EXISTS orders_sale ON ONLY holdfast.orders (sale_id, id);
CREATE INDEX IF NOT EXISTS orders_reference ON ONLY holdfast.orders (reference, id) WHERE reference IS NOT NULL;

-- One row per order line. A SKU appears once per order.
CREATE TABLE IF NOT EXISTS holdfast.order_lines (
    order_id   bigint NOT NULL,            -- The order.
    shard      integer NOT NULL,           -- The shard.
    line       smallint NOT NULL,          -- The position in the order, from 1.
    quantity   integer NOT NULL,           -- The number of units ordered.
    unit_price bigint NOT NULL,            -- The price of one unit, without extras.
    sku        text NOT NULL,              -- The SKU that was ordered. PostgreSQL does not store the parts of a kit.
    refunded   integer NOT NULL DEFAULT 0, -- How many of the units have been refunded or exchanged.
    shipped    integer NOT NULL DEFAULT 0, -- How many of the units that the order still holds have been shipped.
    PRIMARY KEY (order_id, line, shard)
) PARTITION BY LIST (shard);

-- One row per eligibility of a user in a sale, in its current state.
CREATE TABLE IF NOT EXISTS holdfast.eligibilities (
    shard      integer NOT NULL,     -- The shard.
    granted    boolean NOT NULL,     -- Whether the user has the eligibility now.
    sequence   bigint NOT NULL,      -- The event that last changed it.
    log_index  bigint NOT NULL,      -- The log index of the event.
    changed_at timestamptz NOT NULL, -- When it last changed.
    sale_id    text NOT NULL,        -- The sale.
    user_id    text NOT NULL,        -- The buyer.
    PRIMARY KEY (user_id, sale_id, shard)
) PARTITION BY LIST (shard);

-- One row per reported payment that had an effect or must be returned.
CREATE TABLE IF NOT EXISTS holdfast.payments (
    sequence        bigint NOT NULL,           -- The event that recorded this row.
    shard           integer NOT NULL,          -- The shard.
    order_id        bigint,                    -- The order, or null if the report named none.
    amount          bigint NOT NULL,           -- The amount as reported, or 0 if it could not be parsed.
    log_index       bigint NOT NULL,           -- The log index of the event.
    received_at     timestamptz NOT NULL,      -- When the payment was reported.
    currency        text NOT NULL,             -- The currency as reported, or `XXX` if it could not be parsed.
    outcome         text NOT NULL,             -- `paid`, or an outcome whose money must be returned: `refund_due` (too late),
                                               -- `rejected` or `unmatched` (no such order).
    payment_id      text NOT NULL,             -- The platform's ID of the payment, or else the webhook ID. It occurs again when a
                                               -- report is corrected, or repeated after its idempotency window.
    reason          text,                      -- Why the payment was rejected.
    event_id        text,                      -- The webhook ID, if it differs from `payment_id`.
    paid_at         timestamptz,               -- When the buyer paid, if the platform reported it.
    returned_at     timestamptz,               -- When the payment was returned in full. It becomes null again if the refund fails
                                               -- or is reversed.
    returned_by     text,                      -- Who returned it: the name of an API key or credential; `holdfastctl:USER` with
                                               -- the cluster key; `ctl` if `holdfastctl` refunded the order; `platform` for a
                                               -- refund at the payment platform; or `corrected` if another row replaces this
                                               -- report.
    unreadable      text,                      -- The original text of fields that could not be parsed.
    refunded_amount bigint NOT NULL DEFAULT 0, -- How much of a payment to refund has been returned so far. Refunds of a `paid`
                                               -- payment are recorded with its order instead.
    review_reason   text,                      -- Why a payment to refund may have paid its order after all.
    PRIMARY KEY (sequence, shard)
) PARTITION BY LIST (shard);
CREATE INDEX IF NOT EXISTS payments_order ON holdfast.payments (order_id);
CREATE INDEX IF NOT EXISTS payments_payment ON holdfast.payments (payment_id);

-- One row per full or partial refund, written in the same transaction as its order. An exchange has a row only if the new units
-- are cheaper. A refund after an exchange has up to two rows: the money for the first order, and the units for the newest.
CREATE TABLE IF NOT EXISTS holdfast.refunds (
    order_id    bigint NOT NULL,      -- The order.
    sequence    bigint NOT NULL,      -- The event that recorded this row.
    shard       integer NOT NULL,     -- The shard.
    amount      bigint NOT NULL,      -- The amount of this refund. It is 0 if only units came back, and negative for a failed
                                      -- refund or a won dispute.
    currency    text NOT NULL,        -- The currency code.
    units       jsonb NOT NULL,       -- The refunded units as `[{"sku", "quantity"}]`, or `[]` for money only. A negative
                                      -- quantity counts as sold again, because the money came back or as the first step of
                                      -- restocking a refunded order.
    restocked   boolean NOT NULL,     -- Whether the units went back on sale.
    reason      text,                 -- The reason given, or `exchange` for the price difference of an exchange.
    refunded_at timestamptz NOT NULL, -- When the refund was made.
    refunded_by text,                 -- The name of an API key, `ctl` for `holdfastctl`, or `platform` for a refund at the
                                      -- payment platform.
    log_index   bigint NOT NULL,      -- The log index of the event.
    goodwill    boolean NOT NULL DEFAULT false, -- Whether the refund was marked as goodwill.
    PRIMARY KEY (order_id, sequence)
);

-- ---- Histories: who changed what, when ----

-- The stock ledger, with one row per change to the stock of a SKU.
CREATE TABLE IF NOT EXISTS holdfast.stock_changes (
    sku        text NOT NULL,        -- The SKU.
    sequence   bigint NOT NULL,      -- The event that recorded this row.
    shard      integer NOT NULL,     -- The shard.
    kind       text NOT NULL,        -- `adjustment`, `count`, `write_off`, or `refund` for units that were refunded or exchanged
                                     -- and not restocked. A `refund` with a positive `change` reverses that.
    change     bigint NOT NULL,      -- The difference between `received` and that of the SKU's previous row.
    received   bigint NOT NULL,      -- Units received, after the change: available + reserved + sold - missing.
    available  bigint NOT NULL,      -- Units that can be ordered, after the change.
    reserved   bigint NOT NULL,      -- Units in unpaid orders, after the change.
    sold       bigint NOT NULL,      -- Units in paid orders, after the change.
    missing    bigint NOT NULL,      -- Written-off units that are still reserved or sold, after the change.
    order_id   bigint,               -- The order, for the kind `refund`.
    log_index  bigint NOT NULL,      -- The log index of the event.
    changed_at timestamptz NOT NULL, -- When the change was made.
    changed_by text,                 -- Who made the change.
    reason     text,                 -- The reason given.
    PRIMARY KEY (sku, sequence)
);

-- The ledger of shipped units, with one row for each order line whose `shipped` an event changes. The sum for a SKU, with kits
-- counted as their parts, is the SKU's `shipped`.
CREATE TABLE IF NOT EXISTS holdfast.shipments (
    order_id   bigint,               -- The order, or null for a total of pruned orders. Its `cause` is `import` if they were
                                     -- pruned before `order ship --paid-before` counted them, and otherwise `ship`.
    sequence   bigint NOT NULL,      -- The event that recorded this row, or the newest event of a total.
    shard      integer NOT NULL,     -- The shard.
    sku        text NOT NULL,        -- The SKU of the order line, which can be a kit.
    quantity   bigint NOT NULL,      -- The change of `shipped`. It is negative if units no longer count as shipped.
    cause      text NOT NULL,        -- `ship`, `unship`, `import` for a shipment from before the shop reported any, `refund` or
                                     -- `exchange`.
    log_index  bigint NOT NULL,      -- The log index of the event.
    changed_at timestamptz NOT NULL, -- When the change was recorded.
    changed_by text,                 -- The name of an API key, `ctl` for `holdfastctl`, or `platform` for a refund at the payment
                                     -- platform.
    PRIMARY KEY (sku, sequence)
);
CREATE INDEX IF NOT EXISTS shipments_order ON holdfast.shipments (order_id);
CREATE INDEX IF NOT EXISTS shipments_total ON holdfast.shipments (sku) WHERE order_id IS NULL;

-- The history of each sale. A change to several offers has one row per offer, all with the same `version`.
CREATE TABLE IF NOT EXISTS holdfast.sale_changes (
    sale_id    text NOT NULL,        -- The sale.
    sequence   bigint NOT NULL,      -- The event that recorded this row.
    shard      integer NOT NULL,     -- The shard.
    version    bigint NOT NULL,      -- The sale's version after the change.
    sku        text,                 -- The SKU whose offer changed, or null if fields of the sale itself changed.
    fields     jsonb NOT NULL,       -- The values by their names in the HTTP API, such as `{"closes_at": {"old": ..., "new":
                                     -- ...}}`. An absent value is null.
    log_index  bigint NOT NULL,      -- The log index of the event.
    changed_at timestamptz NOT NULL, -- When the change was made.
    changed_by text,                 -- Who made the change.
    PRIMARY KEY (sale_id, sequence)
);
CREATE INDEX IF NOT EXISTS sale_changes_time ON holdfast.sale_changes (changed_at);

-- One row per audit entry: an action by a person, or a denied request. Only the first PostgreSQL server has these rows.
CREATE TABLE IF NOT EXISTS holdfast.audit_log (
    id          bigint PRIMARY KEY,   -- An ID that increases with time.
    number      bigint NOT NULL,      -- A consecutive number. A gap shows how many audit entries were lost.
    happened_at timestamptz NOT NULL, -- The time of the action.
    action      text NOT NULL,        -- The action, such as `stock.adjust`.
    outcome     text NOT NULL,        -- `OK`, or the reason why the action was refused.
    credential  text,                 -- The credential that was used, or null for the cluster key.
    person      text,                 -- The person who acted, if one was named.
    address     text NOT NULL,        -- The network address of the caller.
    about       text,                 -- The object of the action, such as a SKU, a sale or a node.
    order_id    bigint,               -- The affected order.
    user_id     text,                 -- The affected buyer.
    amount      bigint,               -- An amount of money, or a number of units if `currency` is null.
    currency    text,                 -- The currency code.
    reason      text                  -- The reason given, or the title of a SKU or sale.
);
CREATE INDEX IF NOT EXISTS audit_log_time ON holdfast.audit_log (happened_at);

-- The sealed lists of draws, in pages. The entry IDs are anonymous. Only the first PostgreSQL server has these rows.
CREATE TABLE IF NOT EXISTS holdfast.draw_lists (
    seal           text NOT NULL,   -- The SHA-256 hash of the whole list, as the draw shows it.
    entries_before bigint NOT NULL, -- The number of entries on earlier pages.
    sale_id        text NOT NULL,   -- The sale. It has several lists if it was sealed again after a rehearsal or a restore.
    entry_ids      text NOT NULL,   -- 16 hex digits and a line feed for each entry, in ascending order.
    PRIMARY KEY (seal, entries_before)
);

-- ---- Events, and where they go ----

-- One row per event. The first five columns are those that Debezium's outbox event router expects by default.
CREATE TABLE IF NOT EXISTS holdfast.outbox (
    id            uuid NOT NULL,        -- A unique version 8 UUID, `holdfast.event_id(cluster_id, sequence)`. It is the same in
                                        -- every delivery, and sorts in event order only between two restores.
    aggregatetype text NOT NULL,        -- `order`, `payment`, `eligibility`, `sku` or `sale`. A `payment.rejected` event belongs
                                        -- to its order.
    aggregateid   text NOT NULL,        -- That object's ID as text. For an eligibility it is `SALE/USER`. Within each of the two
                                        -- IDs, `holdfast.aggregate_part` writes `/` as `%2F` and `%` as `%25`.
    type          text NOT NULL,        -- The event type, such as `order.placed`.
    payload       jsonb NOT NULL,       -- The fields of the event.
    shard         integer NOT NULL,     -- The shard.
    log_index     bigint NOT NULL,      -- The log index of the event.
    sequence      bigint NOT NULL,      -- The number of the event, without gaps across the cluster. A restore reuses the numbers
                                        -- of lost events, so outside this table, order events by `log_index`, then `sequence`.
    created_at    timestamptz NOT NULL, -- The time of the event.
    PRIMARY KEY (sequence, shard)
) PARTITION BY LIST (shard);

-- One row per destination of events.
CREATE TABLE IF NOT EXISTS holdfast.sinks (
    name       text PRIMARY KEY CHECK (name ~ '^[a-z0-9][a-z0-9-]{0,62}$'), -- The sink's name.
    url        text NOT NULL CHECK (url ~ '^(https?|nats|tls)://'), -- The URL of a webhook or of NATS servers.
    types      text[] NOT NULL DEFAULT '{*}', -- The event types to deliver, such as `order.paid`, `order.*` or `*`.
    secrets    text[] NOT NULL DEFAULT '{}',  -- The secrets that sign webhooks, as `whsec_BASE64`, newest first.
    rotated_at timestamptz,                   -- When the newest secret was added. Older ones expire a day later.
    enabled    boolean NOT NULL DEFAULT true, -- Whether events are delivered.
    reason     text,                          -- Why the sink is disabled.
    created_at timestamptz NOT NULL DEFAULT now() -- When the sink was added.
);
REVOKE ALL ON holdfast.sinks FROM PUBLIC;

-- The cursor of each sink in each shard. A relay advances it only from the value that it read, so it cannot overwrite a replay.
CREATE TABLE IF NOT EXISTS holdfast.delivered (
    sink     text NOT NULL REFERENCES holdfast.sinks ON DELETE CASCADE, -- The sink's name.
    shard    integer NOT NULL, -- The shard.
    sequence bigint NOT NULL,  -- Every event of the shard up to this one was delivered, or is in `undelivered`.
    PRIMARY KEY (sink, shard)
) WITH (fillfactor = 20); -- rewritten in place: room for HOT updates

-- Events that a sink refused, and events that wait for them.
CREATE TABLE IF NOT EXISTS holdfast.undelivered (
    sink            text NOT NULL REFERENCES holdfast.sinks ON DELETE CASCADE, -- The sink's name.
    shard           integer NOT NULL,           -- The shard.
    sequence        bigint NOT NULL,            -- The event.
    aggregateid     text NOT NULL,              -- As in `outbox`.
    state           text NOT NULL CHECK (state IN ('retry', 'waiting', 'dead')),
                                                -- `retry` if it will be sent again, `waiting` if an earlier event of the same
                                                -- object comes first, or `dead` if it has no attempts left.
    attempts        integer NOT NULL DEFAULT 0, -- The number of failed attempts.
    next_attempt_at timestamptz,                -- When the event will be sent again.
    failed_at       timestamptz,                -- When the last attempt failed.
    error           text,                       -- Why it failed.
    PRIMARY KEY (sink, shard, sequence)
);
CREATE INDEX IF NOT EXISTS undelivered_due ON holdfast.undelivered (sink, next_attempt_at) WHERE state = 'retry';
CREATE INDEX IF NOT EXISTS undelivered_aggregate ON holdfast.undelivered (sink, shard, aggregateid, sequence);

-- One row per unavailable sink. It is separate from `sinks`, because relays treat a change there as new settings.
CREATE TABLE IF NOT EXISTS holdfast.sink_troubles (
    sink  text PRIMARY KEY REFERENCES holdfast.sinks ON DELETE CASCADE, -- The sink's name.
    since timestamptz NOT NULL DEFAULT now(), -- When the sink became unavailable.
    error text NOT NULL                       -- The reason that its relay found.
);

-- ---- What is left of rows that went ----

-- One row that records how far the outbox has been pruned.
CREATE TABLE IF NOT EXISTS holdfast.pruned (
    only_row       boolean PRIMARY KEY DEFAULT true CHECK (only_row), -- Always true.
    outbox_through bigint NOT NULL DEFAULT 0, -- The outbox starts after this event, and pruning continues there.
    changed_at     timestamptz NOT NULL DEFAULT now(), -- When the row last changed.
    gone_through   bigint NOT NULL DEFAULT 0  -- Events up to this one may be missing.
);
INSERT INTO holdfast.pruned DEFAULT VALUES ON CONFLICT DO NOTHING;

-- The last pruned event of each order and eligibility. A restore uses it to return the row to its earlier state.
CREATE TABLE IF NOT EXISTS holdfast.last_events (
    LIKE holdfast.outbox,
    PRIMARY KEY (aggregateid, shard)
);

-- A view of `outbox` and `last_events` together, so it always contains the newest event of every order.
CREATE OR REPLACE VIEW holdfast.events AS
    SELECT * FROM holdfast.outbox UNION ALL SELECT * FROM holdfast.last_events;

-- Totals of deleted orders, with which `holdfastctl audit` still accounts for every unit and cent.
CREATE TABLE IF NOT EXISTS holdfast.pruned_orders (
    shard           integer NOT NULL,     -- The shard.
    sale_id         text NOT NULL,        -- The sale.
    currency        text NOT NULL,        -- The currency code.
    status          holdfast.order_status NOT NULL, -- The final status of the orders.
    orders          bigint NOT NULL,      -- The number of orders.
    amount          bigint NOT NULL,      -- The sum of their `amount`.
    refunded_amount bigint NOT NULL,      -- The sum of their `refunded_amount`.
    last_index      bigint NOT NULL,      -- The `created_index` of the newest one.
    last_created_at timestamptz NOT NULL, -- The `created_at` of the newest one.
    PRIMARY KEY (shard, sale_id, currency, status)
);

-- Totals of the order lines of deleted orders.
CREATE TABLE IF NOT EXISTS holdfast.pruned_lines (
    shard    integer NOT NULL,               -- The shard.
    sale_id  text NOT NULL,                  -- The sale.
    sku      text NOT NULL,                  -- The SKU.
    currency text NOT NULL,                  -- The currency code.
    status   holdfast.order_status NOT NULL, -- The final status of the orders.
    quantity bigint NOT NULL,                -- The number of units ordered.
    refunded bigint NOT NULL,                -- How many of them were refunded or exchanged.
    shipped  bigint NOT NULL DEFAULT 0,      -- How many of the remaining units had been shipped when the orders were deleted.
    PRIMARY KEY (shard, sale_id, sku, currency, status)
);

-- Totals of the payments of deleted orders. This money was either returned, or is included in the amounts of `pruned_orders`.
CREATE TABLE IF NOT EXISTS holdfast.pruned_payments (
    shard    integer NOT NULL, -- The shard.
    currency text NOT NULL,    -- The currency code.
    payments bigint NOT NULL,  -- The number of payments.
    taken    bigint NOT NULL,  -- The amount received.
    returned bigint NOT NULL,  -- The amount returned.
    PRIMARY KEY (shard, currency)
);

-- Rows that a restored cluster does not know. `holdfastctl persist adopt` moves them here for you to settle.
CREATE TABLE IF NOT EXISTS holdfast.set_aside (
    set_aside_at timestamptz NOT NULL DEFAULT now(), -- When the row was moved.
    cluster_id   uuid NOT NULL,    -- The cluster that wrote it.
    kind         text NOT NULL,    -- `order`, `changed_order`, `order_line`, `payment`, `eligibility`, `event`, `stock_change` or
                                   -- `sale_change`.
    shard        integer NOT NULL, -- The shard.
    content      jsonb NOT NULL    -- The original row.
);
ALTER TABLE holdfast.set_aside
    DROP CONSTRAINT IF EXISTS set_aside_kind_check,
    ADD CONSTRAINT set_aside_kind_check CHECK (kind IN ('order', 'changed_order', 'order_line', 'payment', 'eligibility', 'event',
                                                        'stock_change', 'sale_change'));

\ir functions/ids.sql
\ir functions/shards.sql
\ir functions/write.sql
\ir functions/shipments.sql
\ir functions/sinks.sql
\ir functions/adopt.sql
\ir functions/prune.sql
\ir functions/erase.sql
\ir functions/move_shard.sql

-- Ours only: people may have triggers of their own.
DO $$
DECLARE
    t record;
BEGIN
    FOR t IN SELECT g.tgname, c.relname FROM pg_trigger g JOIN pg_class c ON c.oid = g.tgrelid JOIN pg_proc p ON p.oid = g.tgfoid
             WHERE c.relnamespace = 'holdfast'::regnamespace AND p.pronamespace = c.relnamespace AND NOT c.relispartition
             ORDER BY c.relname LOOP
        EXECUTE format('DROP TRIGGER %I ON holdfast.%I', t.tgname, t.relname);
    END LOOP;
END $$;
CREATE TRIGGER keep_gone_through BEFORE UPDATE ON holdfast.pruned
    FOR EACH ROW EXECUTE FUNCTION holdfast.keep_gone_through();
CREATE TRIGGER refund_returned BEFORE UPDATE OF returned_at ON holdfast.payments
    FOR EACH ROW WHEN (NEW.returned_at IS NOT NULL) EXECUTE FUNCTION holdfast.refund_returned();
CREATE TRIGGER keep_refund AFTER INSERT ON holdfast.outbox
    FOR EACH ROW WHEN (NEW.type IN ('order.refunded', 'order.partially_refunded')) EXECUTE FUNCTION holdfast.keep_refund();
CREATE TRIGGER keep_refunds AFTER INSERT ON holdfast.outbox
    FOR EACH STATEMENT EXECUTE FUNCTION holdfast.keep_refund();

-- A restored cluster has taken over: functions/adopt.sql. They run in the order of their names.
CREATE TRIGGER rewind_details AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_details();
CREATE TRIGGER rewind_refund_rows AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_refund_rows();
CREATE TRIGGER rewind_refunds AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_refunds();
CREATE TRIGGER rewind_returns AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_returns();
CREATE TRIGGER rewind_sale_changes AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_sale_changes();
CREATE TRIGGER rewind_shipments AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_shipments();
CREATE TRIGGER rewind_sinks AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_sinks();
CREATE TRIGGER rewind_stock_changes AFTER UPDATE OF cluster_id ON holdfast.cluster
    FOR EACH ROW EXECUTE FUNCTION holdfast.rewind_stock_changes();

-- Rights are given for the tables that there are. Whoever writes payments writes the histories, too.
DO $$
DECLARE
    writer text;
BEGIN
    FOR writer IN
        SELECT DISTINCT CASE WHEN g.grantee = 'PUBLIC' THEN g.grantee::text ELSE quote_ident(g.grantee) END
        FROM information_schema.role_table_grants g
        WHERE g.table_schema = 'holdfast' AND g.table_name = 'payments' AND g.privilege_type = 'INSERT'
    LOOP
        EXECUTE format('GRANT SELECT, INSERT, UPDATE ON holdfast.stock_changes, holdfast.sale_changes, holdfast.shipments TO %s',
                       writer);
        EXECUTE format('GRANT SELECT, INSERT ON holdfast.audit_log, holdfast.draw_lists TO %s', writer);
        EXECUTE format('GRANT SELECT ON holdfast.moved_shards, holdfast.refunds TO %s', writer);
    END LOOP;
END $$;

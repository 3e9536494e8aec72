-- The schema of every database. docs/reference/sql-schema.md describes each table; docs/internals/adr/0006-persister.md tells why it looks like this.
-- Runs in one transaction, in a new database and in one of an earlier release, so each statement leaves alone what is there; a
-- table that is there gets its newer columns from older.sql.
--
-- Money is in minor units of the currency, positions are log indexes, and `sequence` is that of the event.

\ir older.sql

DO $$ BEGIN
    CREATE TYPE holdfast.order_status AS ENUM ('pending_payment', 'paid', 'cancelled', 'expired', 'refund_due', 'refunded');
EXCEPTION WHEN duplicate_object THEN NULL;
END $$;

-- Whose rows these are. One row, written by the first persister that comes.
CREATE TABLE IF NOT EXISTS holdfast.cluster (
    only_row   boolean PRIMARY KEY DEFAULT true CHECK (only_row),
    cluster_id uuid NOT NULL,
    shards     integer NOT NULL CHECK (shards BETWEEN 1 AND 1024),
    created_at timestamptz NOT NULL DEFAULT now(),
    -- When this database was found to have lost data. Only PostgreSQL stores the sinks, so nobody can write them again.
    -- NULL once an operator has checked them.
    sinks_suspect_since timestamptz
);

-- Per shard: all its events up to `sequence` are in the tables below, written in the same transactions that moved it. `term` is the
-- fence: only the leader of this term may move it.
CREATE TABLE IF NOT EXISTS holdfast.watermark (
    shard      integer PRIMARY KEY,
    term       bigint NOT NULL,
    sequence   bigint NOT NULL,
    log_index  bigint NOT NULL,
    updated_at timestamptz NOT NULL DEFAULT now()
) WITH (fillfactor = 20); -- rewritten in place at every batch: room for HOT updates

-- Shards that were here and have left: nobody creates them here again.
CREATE TABLE IF NOT EXISTS holdfast.moved_shards (
    shard        integer PRIMARY KEY,
    term         bigint NOT NULL,  -- its watermark when it left
    sequence     bigint NOT NULL,
    log_index    bigint NOT NULL,
    gone_through bigint NOT NULL,  -- as in holdfast.pruned
    target       text NOT NULL,    -- the name of the server that it left for
    done         boolean NOT NULL DEFAULT false, -- it lies there, and nothing of it is left here
    moved_at     timestamptz NOT NULL DEFAULT now()
);

-- ---- Orders ----

CREATE TABLE IF NOT EXISTS holdfast.orders (
    id              bigint NOT NULL,
    shard           integer NOT NULL,
    status          holdfast.order_status NOT NULL,
    version         bigint NOT NULL,
    amount          bigint NOT NULL,
    created_at      timestamptz NOT NULL,
    pay_by          timestamptz NOT NULL,
    changed_at      timestamptz NOT NULL,
    created_index   bigint NOT NULL,
    changed_index   bigint NOT NULL,
    currency        text NOT NULL,
    sale_id         text NOT NULL,
    user_id         text NOT NULL,
    restocked       boolean,         -- of the last refund: did the units go back on sale
    reason          text,            -- of the last refund
    refunded_amount bigint NOT NULL DEFAULT 0, -- of the amount
    reference       text,            -- the shop's own name for the order
    from_line       boolean,         -- an entry of the line of a sale became the order. NULL: as false
    rehearsal       boolean NOT NULL DEFAULT false,
    replaces        bigint,          -- id of the order in whose place this one came
    replaced_by     bigint,          -- id of the one that came in its place
    note            text,            -- what shop or buyer want to say about it
    extras          jsonb,           -- [{"label": ..., "amount": ...}, ...], included in the amount. NULL: none
    paid_with       bigint,          -- of an order that an exchange created: id of the one that has the payment
    payment_pending boolean,         -- it is unpaid, and a payment is under way. NULL: as false
    extras_version  bigint,          -- the version in which the shop last changed the amounts of the extras
    exchanges_closed boolean,        -- its buyer cannot exchange it. NULL: as false
    PRIMARY KEY (id, shard)
) PARTITION BY LIST (shard);
CREATE INDEX IF NOT EXISTS orders_user ON holdfast.orders (user_id, id);
-- Partitions that are there get their parts of these from holdfast.build_index, so that nobody waits for all of them.
CREATE INDEX IF NOT EXISTS orders_sale ON ONLY holdfast.orders (sale_id, id);
CREATE INDEX IF NOT EXISTS orders_reference ON ONLY holdfast.orders (reference, id) WHERE reference IS NOT NULL;

CREATE TABLE IF NOT EXISTS holdfast.order_lines (
    order_id   bigint NOT NULL,
    shard      integer NOT NULL,
    line       smallint NOT NULL,  -- from 1
    quantity   integer NOT NULL,
    unit_price bigint NOT NULL,
    sku        text NOT NULL,
    refunded   integer NOT NULL DEFAULT 0, -- of the quantity
    PRIMARY KEY (order_id, line, shard)
) PARTITION BY LIST (shard);

CREATE TABLE IF NOT EXISTS holdfast.eligibilities (
    shard      integer NOT NULL,
    granted    boolean NOT NULL,
    sequence   bigint NOT NULL,    -- of the event that last changed it
    log_index  bigint NOT NULL,
    changed_at timestamptz NOT NULL,
    sale_id    text NOT NULL,
    user_id    text NOT NULL,
    PRIMARY KEY (user_id, sale_id, shard)
) PARTITION BY LIST (shard);

-- One row for each payment event that had an effect or has to be paid back.
CREATE TABLE IF NOT EXISTS holdfast.payments (
    sequence        bigint NOT NULL,
    shard           integer NOT NULL,
    order_id        bigint,
    amount          bigint NOT NULL,   -- as reported by the payment platform
    log_index       bigint NOT NULL,
    received_at     timestamptz NOT NULL,
    currency        text NOT NULL,
    outcome         text NOT NULL,     -- 'paid', 'refund_due', 'rejected' or 'unmatched'
    payment_id      text NOT NULL,     -- the platform's id of the payment, or of its event
    reason          text,              -- of a rejection
    event_id        text,              -- of the platform's event, if it is not the payment's id
    paid_at         timestamptz,       -- when the money was sent, if the platform said so
    returned_at     timestamptz,
    returned_by     text,              -- 'corrected': it was reported anew, as another row
    unreadable      text,              -- what the platform wrote, if it could not be read (docs/guides/payments.md)
    refunded_amount bigint NOT NULL DEFAULT 0, -- of a payment that must be returned: how much went back
    review_reason   text,              -- why it may have paid its order after all
    PRIMARY KEY (sequence, shard)
) PARTITION BY LIST (shard);
CREATE INDEX IF NOT EXISTS payments_order ON holdfast.payments (order_id);
CREATE INDEX IF NOT EXISTS payments_payment ON holdfast.payments (payment_id);

-- Every single refund of an order.
CREATE TABLE IF NOT EXISTS holdfast.refunds (
    order_id    bigint NOT NULL,
    sequence    bigint NOT NULL,
    shard       integer NOT NULL,
    amount      bigint NOT NULL,     -- given back with this refund
    currency    text NOT NULL,
    units       jsonb NOT NULL,      -- [{"sku": ..., "quantity": ...}, ...]; [] if it was only money; negative: sold again
    restocked   boolean NOT NULL,    -- did the units go back on sale
    reason      text,
    refunded_at timestamptz NOT NULL,
    refunded_by text,                -- an API key's name, ctl for holdfastctl, platform for the payment platform
    log_index   bigint NOT NULL,
    PRIMARY KEY (order_id, sequence)
);

-- ---- Histories: who changed what, when ----

CREATE TABLE IF NOT EXISTS holdfast.stock_changes (
    sku        text NOT NULL,
    sequence   bigint NOT NULL,
    shard      integer NOT NULL,   -- of the event
    kind       text NOT NULL,      -- 'adjustment', 'count', 'write_off' or 'refund'
    change     bigint NOT NULL,    -- of the units received
    received   bigint NOT NULL,    -- right after it: available + reserved + sold - missing
    available  bigint NOT NULL,
    reserved   bigint NOT NULL,
    sold       bigint NOT NULL,
    missing    bigint NOT NULL,    -- units that orders hold, and that were written off
    order_id   bigint,             -- of a refund
    log_index  bigint NOT NULL,
    changed_at timestamptz NOT NULL,
    changed_by text,
    reason     text,
    PRIMARY KEY (sku, sequence)
);

CREATE TABLE IF NOT EXISTS holdfast.sale_changes (
    sale_id    text NOT NULL,
    sequence   bigint NOT NULL,
    shard      integer NOT NULL,   -- of the event
    version    bigint NOT NULL,    -- of the sale, right after it
    sku        text,               -- whose offer changed; null: the sale's own fields
    fields     jsonb NOT NULL,     -- {"closes_at": {"old": ..., "new": ...}, ...}
    log_index  bigint NOT NULL,
    changed_at timestamptz NOT NULL,
    changed_by text,
    PRIMARY KEY (sale_id, sequence)
);
CREATE INDEX IF NOT EXISTS sale_changes_time ON holdfast.sale_changes (changed_at);

-- Who did what to the cluster and its sales, and what was refused (docs/internals/adr/0005-authentication-and-audit.md). On the first server.
CREATE TABLE IF NOT EXISTS holdfast.audit_log (
    id          bigint PRIMARY KEY, -- rises with time
    number      bigint NOT NULL,    -- 1, 2, ...: what is missing was lost before it came here
    happened_at timestamptz NOT NULL,
    action      text NOT NULL,      -- 'stock.adjust' and so on
    outcome     text NOT NULL,      -- 'OK', or why it was refused
    credential  text,               -- that was proved; null: the cluster's key
    person      text,
    address     text NOT NULL,
    about       text,               -- a SKU, a sale, a node and so on
    order_id    bigint,
    user_id     text,               -- a buyer
    amount      bigint,             -- units, or minor units of money
    currency    text,               -- null: units
    reason      text                -- or a title
);
CREATE INDEX IF NOT EXISTS audit_log_time ON holdfast.audit_log (happened_at);

-- ---- Events, and where they go ----

-- The transactional outbox. The first five columns are what Debezium's outbox event router expects by default.
CREATE TABLE IF NOT EXISTS holdfast.outbox (
    id            uuid NOT NULL,   -- holdfast.event_id(cluster_id, sequence): stable and unique
    aggregatetype text NOT NULL,   -- 'order', 'eligibility' and so on
    aggregateid   text NOT NULL,   -- the order id as text, or SALE/USER
    type          text NOT NULL,   -- 'order.placed' and so on
    payload       jsonb NOT NULL,
    shard         integer NOT NULL,
    log_index     bigint NOT NULL,
    sequence      bigint NOT NULL, -- orders the events of the whole cluster
    created_at    timestamptz NOT NULL,
    PRIMARY KEY (sequence, shard)
) PARTITION BY LIST (shard);

CREATE TABLE IF NOT EXISTS holdfast.sinks (
    name       text PRIMARY KEY CHECK (name ~ '^[a-z0-9][a-z0-9-]{0,62}$'),
    url        text NOT NULL CHECK (url ~ '^(https?|nats|tls)://'), -- http: a webhook; nats: JetStream
    types      text[] NOT NULL DEFAULT '{*}', -- which events: 'order.paid', 'order.*', '*'
    secrets    text[] NOT NULL DEFAULT '{}',  -- 'whsec_BASE64', newest first; a webhook is signed with each
    rotated_at timestamptz,                   -- when the newest came; older ones end a day later
    enabled    boolean NOT NULL DEFAULT true,
    reason     text,                          -- why it is disabled
    created_at timestamptz NOT NULL DEFAULT now()
);
REVOKE ALL ON holdfast.sinks FROM PUBLIC;

-- Every event of the shard up to `sequence` was delivered to the sink, or stands in `undelivered`. Moved from exactly where its
-- writer knows it to be, so that a replay cannot be overwritten.
CREATE TABLE IF NOT EXISTS holdfast.delivered (
    sink     text NOT NULL REFERENCES holdfast.sinks ON DELETE CASCADE,
    shard    integer NOT NULL,
    sequence bigint NOT NULL,
    PRIMARY KEY (sink, shard)
) WITH (fillfactor = 20); -- rewritten in place: room for HOT updates

CREATE TABLE IF NOT EXISTS holdfast.undelivered (
    sink            text NOT NULL REFERENCES holdfast.sinks ON DELETE CASCADE,
    shard           integer NOT NULL,
    sequence        bigint NOT NULL,
    aggregateid     text NOT NULL,
    state           text NOT NULL CHECK (state IN (
                        'retry',    -- will be sent again at next_attempt_at
                        'waiting',  -- behind an earlier event of the same aggregate; due when that is gone
                        'dead')),   -- every attempt failed: retried or skipped by hand only
    attempts        integer NOT NULL DEFAULT 0,
    next_attempt_at timestamptz,
    failed_at       timestamptz,   -- the last attempt
    error           text,          -- what came of it
    PRIMARY KEY (sink, shard, sequence)
);
CREATE INDEX IF NOT EXISTS undelivered_due ON holdfast.undelivered (sink, next_attempt_at) WHERE state = 'retry';
CREATE INDEX IF NOT EXISTS undelivered_aggregate ON holdfast.undelivered (sink, shard, aggregateid, sequence);

-- Why a sink takes nothing now, as the relay that serves it found out. Not in holdfast.sinks: a row that changes there means other
-- settings to every relay.
CREATE TABLE IF NOT EXISTS holdfast.sink_troubles (
    sink  text PRIMARY KEY REFERENCES holdfast.sinks ON DELETE CASCADE,
    since timestamptz NOT NULL DEFAULT now(),
    error text NOT NULL
);

-- ---- What is left of rows that went ----

-- How far the outbox is pruned. One row.
CREATE TABLE IF NOT EXISTS holdfast.pruned (
    only_row       boolean PRIMARY KEY DEFAULT true CHECK (only_row),
    outbox_through bigint NOT NULL DEFAULT 0, -- pruning goes on from here
    changed_at     timestamptz NOT NULL DEFAULT now(),
    gone_through   bigint NOT NULL DEFAULT 0  -- events up to this one may be missing
);
INSERT INTO holdfast.pruned DEFAULT VALUES ON CONFLICT DO NOTHING;

-- Of each order and eligibility, the last event that was pruned: a restored cluster needs it to put the row back.
CREATE TABLE IF NOT EXISTS holdfast.last_events (
    LIKE holdfast.outbox,
    PRIMARY KEY (aggregateid, shard)
);

-- All events that are still known.
CREATE OR REPLACE VIEW holdfast.events AS
    SELECT * FROM holdfast.outbox UNION ALL SELECT * FROM holdfast.last_events;

-- Sums of orders that were deleted, by what they were in the end: holdfastctl audit goes on accounting for every unit and cent.
CREATE TABLE IF NOT EXISTS holdfast.pruned_orders (
    shard           integer NOT NULL,
    sale_id         text NOT NULL,
    currency        text NOT NULL,
    status          holdfast.order_status NOT NULL,
    orders          bigint NOT NULL,
    amount          bigint NOT NULL,
    refunded_amount bigint NOT NULL,
    last_index      bigint NOT NULL,      -- of the newest of them: created_index and created_at
    last_created_at timestamptz NOT NULL,
    PRIMARY KEY (shard, sale_id, currency, status)
);

CREATE TABLE IF NOT EXISTS holdfast.pruned_lines (
    shard    integer NOT NULL,
    sale_id  text NOT NULL,
    sku      text NOT NULL,
    currency text NOT NULL,
    status   holdfast.order_status NOT NULL,
    quantity bigint NOT NULL,
    refunded bigint NOT NULL,
    PRIMARY KEY (shard, sale_id, sku, currency, status)
);

-- Of their payments. All of this money was returned, or stands in pruned_orders as that of paid orders.
CREATE TABLE IF NOT EXISTS holdfast.pruned_payments (
    shard    integer NOT NULL,
    currency text NOT NULL,
    payments bigint NOT NULL,
    taken    bigint NOT NULL,
    returned bigint NOT NULL,
    PRIMARY KEY (shard, currency)
);

-- Rows that no cluster stands behind any more, as they were: for people to settle.
CREATE TABLE IF NOT EXISTS holdfast.set_aside (
    set_aside_at timestamptz NOT NULL DEFAULT now(),
    cluster_id   uuid NOT NULL,    -- the cluster that wrote it
    kind         text NOT NULL,
    shard        integer NOT NULL,
    content      jsonb NOT NULL    -- the row
);
ALTER TABLE holdfast.set_aside
    DROP CONSTRAINT IF EXISTS set_aside_kind_check,
    ADD CONSTRAINT set_aside_kind_check CHECK (kind IN ('order', 'changed_order', 'order_line', 'payment', 'eligibility', 'event',
                                                        'stock_change', 'sale_change'));

\ir functions/ids.sql
\ir functions/shards.sql
\ir functions/write.sql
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
        EXECUTE format('GRANT SELECT, INSERT, UPDATE ON holdfast.stock_changes, holdfast.sale_changes TO %s', writer);
        EXECUTE format('GRANT SELECT, INSERT ON holdfast.audit_log TO %s', writer);
        EXECUTE format('GRANT SELECT ON holdfast.moved_shards, holdfast.refunds TO %s', writer);
    END LOOP;
END $$;

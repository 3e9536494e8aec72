-- A shop that keeps its stock in PostgreSQL alone, for carts.py and cart_life.py. Each step is one call of a function, with one
-- commit and one outbox row. There are no foreign keys, and a confirmation does not touch the stock.
CREATE SEQUENCE order_ids CACHE 100;
CREATE TABLE orders (
    id bigint PRIMARY KEY,
    idempotency_key text NOT NULL UNIQUE,
    user_id text NOT NULL,
    status text NOT NULL,
    amount bigint NOT NULL,
    pay_by timestamptz NOT NULL
);
CREATE INDEX ON orders (user_id);
CREATE INDEX ON orders (pay_by) WHERE status = 'pending_payment';
CREATE TABLE order_lines (order_id bigint, sku int, quantity int NOT NULL, unit_price bigint NOT NULL, PRIMARY KEY (order_id, sku));
CREATE TABLE payments (id text PRIMARY KEY, order_id bigint NOT NULL, amount bigint NOT NULL);
CREATE TABLE outbox (id bigint GENERATED ALWAYS AS IDENTITY (CACHE 100) PRIMARY KEY, payload json NOT NULL);

-- A row for each SKU. The free space keeps its updates out of the index.
CREATE TABLE stock (sku int PRIMARY KEY, available bigint NOT NULL CHECK (available >= 0), on_hand bigint NOT NULL)
    WITH (fillfactor = 70);
-- A row for each available unit.
CREATE TABLE units (sku int, number int, PRIMARY KEY (sku, number));

-- Draws a cart and reserves it. Rows are locked in descending order, which avoids deadlocks, and locks the hot SKU 0 last.
CREATE FUNCTION reserve(by_units boolean, skus int, line_count int, hot int, placed bigint DEFAULT nextval('order_ids'))
RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    cart int[] := ARRAY(SELECT DISTINCT CASE WHEN i <= hot THEN 0 ELSE 1 + floor(random() * skus)::int END
                        FROM generate_series(1, line_count) i ORDER BY 1 DESC);
    wanted int;
BEGIN
    INSERT INTO orders (id, idempotency_key, user_id, status, amount, pay_by)
    VALUES (placed, placed, 'u' || (random() * 1000000)::int, 'pending_payment', 1999 * cardinality(cart), now() + '15 minutes');
    INSERT INTO order_lines SELECT placed, unnest(cart), 1, 1999;
    INSERT INTO outbox (payload) VALUES (json_build_object('type', 'order.placed', 'order_id', placed, 'skus', cart));
    FOREACH wanted IN ARRAY cart LOOP
        IF by_units THEN
            DELETE FROM units WHERE ctid = (SELECT ctid FROM units WHERE sku = wanted LIMIT 1 FOR UPDATE SKIP LOCKED);
        ELSE
            UPDATE stock SET available = available - 1 WHERE sku = wanted AND available > 0;
        END IF;
        IF NOT FOUND THEN
            RAISE 'SKU % is sold out', wanted;
        END IF;
    END LOOP;
    RETURN placed;
END $$;

-- The expression keeps the planner from searching all unpaid orders through their index, if its statistics show none.
CREATE FUNCTION confirm(placed bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    total bigint;
BEGIN
    UPDATE orders SET status = 'paid' WHERE id = placed AND status || '' = 'pending_payment' RETURNING amount INTO STRICT total;
    INSERT INTO payments VALUES ('p' || placed, placed, total);
    INSERT INTO outbox (payload) VALUES (json_build_object('type', 'order.paid', 'order_id', placed, 'amount', total));
END $$;

-- Ships the whole order. The order lines are not changed, and there is no ledger of shipments.
CREATE FUNCTION ship(placed bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    line record;
BEGIN
    UPDATE orders SET status = 'shipped' WHERE id = placed AND status = 'paid' RETURNING id INTO STRICT placed;
    FOR line IN SELECT sku, quantity FROM order_lines WHERE order_id = placed ORDER BY sku DESC LOOP
        UPDATE stock SET on_hand = on_hand - line.quantity WHERE sku = line.sku;
    END LOOP;
    INSERT INTO outbox (payload) VALUES (json_build_object('type', 'order.shipped', 'order_id', placed));
END $$;

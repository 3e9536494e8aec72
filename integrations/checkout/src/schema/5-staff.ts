/** Addresses that staff enter, what was shipped, and who did what. */
export default `
    ALTER TABLE checkout.addresses DROP CONSTRAINT addresses_pkey;
    ALTER TABLE checkout.addresses
        ADD id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
        ALTER session_id DROP NOT NULL,
        ADD UNIQUE (session_id),
        -- An address that came from no session names its order and sale itself.
        ADD order_id text,
        ADD sale_id text,
        ADD name_key text,
        ADD place_key text;
    CREATE UNIQUE INDEX ON checkout.addresses (order_id, user_id) WHERE session_id IS NULL;
    CREATE INDEX ON checkout.addresses (place_key);
    CREATE INDEX IF NOT EXISTS sessions_user_id_idx ON checkout.sessions (user_id);

    -- After an exchange, order_id is the order that has the payment.
    CREATE VIEW checkout.deliveries AS
        SELECT a.id, s.order_id, s.sale_id, a.user_id, address, place_key
        FROM checkout.addresses a JOIN checkout.sessions s ON s.id = session_id WHERE state = 'paid'
        UNION ALL
        SELECT id, order_id, sale_id, user_id, address, place_key FROM checkout.addresses WHERE session_id IS NULL;

    -- An order stays shipped when its parcels are erased with its buyer.
    CREATE TABLE checkout.shipments (
        order_id text PRIMARY KEY,
        shipped_at timestamptz NOT NULL DEFAULT now());

    CREATE TABLE checkout.parcels (
        id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
        order_id text NOT NULL,
        user_id text REFERENCES checkout.buyers ON DELETE CASCADE,
        tracking text NOT NULL,
        carrier text NOT NULL,
        UNIQUE (order_id, tracking));
    CREATE INDEX ON checkout.parcels (user_id);

    CREATE TABLE checkout.actions (
        id text PRIMARY KEY,
        done_at timestamptz NOT NULL DEFAULT now(),
        staff text NOT NULL,
        order_id text,
        description text NOT NULL);
    CREATE INDEX ON checkout.actions (order_id);
`

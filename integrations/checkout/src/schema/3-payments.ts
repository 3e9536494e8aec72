/** The buyers who wait for a payment page, and what Stripe has announced about a session. */
export default `
    ALTER TABLE checkout.sessions
        ADD url text,
        ADD announced text CHECK (announced IN ('submitted', 'paid'));

    CREATE TABLE checkout.waits (
        order_id text PRIMARY KEY,
        sale_id text NOT NULL,
        user_id text NOT NULL REFERENCES checkout.buyers ON DELETE CASCADE,
        state text NOT NULL CHECK (state IN ('waiting', 'refused', 'ended')),
        number integer NOT NULL,
        since timestamptz NOT NULL,
        pay_by timestamptz NOT NULL,
        credited boolean NOT NULL);
    CREATE INDEX ON checkout.waits (user_id);
    CREATE INDEX ON checkout.waits (since) WHERE state = 'waiting';
`

/** Buyers, their links, sessions and addresses, and the jobs. */
export default `
    CREATE TABLE checkout.installation (
        id uuid NOT NULL DEFAULT gen_random_uuid(),
        version integer NOT NULL);
    INSERT INTO checkout.installation (version) VALUES (0);

    CREATE TABLE checkout.buyers (
        user_id text PRIMARY KEY,
        email text NOT NULL UNIQUE,
        language text NOT NULL,
        created_at timestamptz NOT NULL DEFAULT now());

    CREATE TABLE checkout.links (
        id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
        email text NOT NULL,
        sale_id text,
        language text NOT NULL,
        mailbox text,
        client text,
        created_at timestamptz NOT NULL DEFAULT now(),
        expires_at timestamptz NOT NULL,
        used boolean NOT NULL DEFAULT false);
    CREATE INDEX ON checkout.links (mailbox, created_at);
    CREATE INDEX ON checkout.links (client, created_at);

    CREATE TABLE checkout.sessions (
        id text PRIMARY KEY,
        order_id text NOT NULL,
        sale_id text NOT NULL,
        user_id text NOT NULL,
        terms jsonb NOT NULL,
        state text NOT NULL DEFAULT 'open' CHECK (state IN ('open', 'pending', 'ended', 'paid', 'to_return')),
        payment_intent text UNIQUE,
        manual_refunds bigint NOT NULL DEFAULT 0,
        as_of timestamptz,
        hold text,
        created_at timestamptz NOT NULL DEFAULT now());
    CREATE INDEX ON checkout.sessions (order_id);
    CREATE INDEX ON checkout.sessions (sale_id);

    CREATE TABLE checkout.addresses (
        session_id text PRIMARY KEY REFERENCES checkout.sessions,
        user_id text NOT NULL REFERENCES checkout.buyers ON DELETE CASCADE,
        address jsonb NOT NULL);
    CREATE INDEX ON checkout.addresses (user_id);

    CREATE TABLE checkout.jobs (
        queue text,
        key text,
        data jsonb NOT NULL DEFAULT '{}',
        priority smallint NOT NULL DEFAULT 0,
        due_at timestamptz DEFAULT now(),
        requests integer NOT NULL DEFAULT 0,
        failures integer NOT NULL DEFAULT 0,
        failing_since timestamptz,
        last_error text,
        PRIMARY KEY (queue, key));
    CREATE INDEX ON checkout.jobs (queue, priority, due_at) WHERE due_at IS NOT NULL;
`

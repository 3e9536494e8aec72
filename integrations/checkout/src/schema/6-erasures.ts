/** Recent erasures, and sessions whose completion was announced without the status of their payment. */
export default `
    CREATE FUNCTION checkout.digest_of(address text) RETURNS bytea STABLE LANGUAGE sql AS $$
        SELECT sha256(convert_to(id || checkout.mailbox_of(address), 'UTF8')) FROM checkout.installation $$;

    CREATE TABLE checkout.erasures (
        digest bytea PRIMARY KEY,
        erased_at timestamptz NOT NULL DEFAULT now());

    ALTER TABLE checkout.sessions
        DROP CONSTRAINT sessions_announced_check,
        ADD CHECK (announced IN ('completed', 'submitted', 'paid'));
`

/** Recent erasures, the manual refunds that were counted, and completions that thin events have announced. */
export default `
    CREATE FUNCTION checkout.digest_of(address text) RETURNS bytea STABLE LANGUAGE sql AS $$
        SELECT sha256(convert_to(id || checkout.mailbox_of(address), 'UTF8')) FROM checkout.installation $$;

    CREATE TABLE checkout.erasures (
        digest bytea PRIMARY KEY,
        erased_at timestamptz NOT NULL DEFAULT now());

    ALTER TABLE checkout.sessions
        ADD manual_entries jsonb,
        DROP CONSTRAINT sessions_announced_check,
        ADD CHECK (announced IN ('completed', 'submitted', 'paid'));
`

/** One buyer for each mailbox, and the limits on sign-in mails. */
export default `
    -- Addresses that differ only in a +tag reach the same mailbox. Gmail also ignores dots, and has two domains.
    CREATE FUNCTION checkout.mailbox_of(address text) RETURNS text IMMUTABLE LANGUAGE sql AS $$
        SELECT CASE WHEN domain IN ('gmail.com', 'googlemail.com') THEN replace(name, '.', '') || '@gmail.com'
                    ELSE name || '@' || domain END
        FROM substring(address, '^.[^+@]*') AS name, split_part(address, '@', 2) AS domain $$;

    -- email is the address that was verified last. If it has ever changed, first_email is the original.
    ALTER TABLE checkout.buyers ADD mailbox text UNIQUE, ADD first_email text;
    -- Where a mailbox has several buyers already, each keeps its address, and new spellings lead to the oldest.
    UPDATE checkout.buyers SET mailbox = checkout.mailbox_of(email) WHERE user_id IN (
        SELECT DISTINCT ON (checkout.mailbox_of(email)) user_id FROM checkout.buyers
        ORDER BY checkout.mailbox_of(email), created_at);

    -- The links of the last hour. The counts stay valid until the caller commits, because they are taken after the locks.
    CREATE FUNCTION checkout.count_links(text, text, OUT of_mailbox bigint, OUT of_client bigint) LANGUAGE plpgsql AS $$
    BEGIN
        PERFORM pg_advisory_xact_lock(hashtextextended('checkout client ' || $2, 0));
        PERFORM pg_advisory_xact_lock(hashtextextended('checkout mailbox ' || $1, 0));
        SELECT count(*) INTO of_mailbox FROM checkout.links WHERE mailbox = $1 AND created_at > now() - interval '1 hour';
        SELECT count(*) INTO of_client FROM checkout.links WHERE client = $2 AND created_at > now() - interval '1 hour';
    END $$;
`

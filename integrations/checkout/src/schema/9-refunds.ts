/** One row for each refund, and what each payment's buyer is owed. The payment job adds the refunds of earlier releases. */
export default `
    CREATE TABLE checkout.refunds (
        session_id text REFERENCES checkout.sessions ON DELETE CASCADE,
        id text,
        position integer NOT NULL,
        state text NOT NULL,
        amount bigint NOT NULL,
        owed bigint NOT NULL CHECK (owed BETWEEN 0 AND amount),
        PRIMARY KEY (session_id, id));

    ALTER TABLE checkout.sessions
        ADD owed bigint NOT NULL DEFAULT 0,
        ADD delayed bigint NOT NULL DEFAULT 0,
        ADD obstacle text,
        ADD call_off_entry text;
    CREATE INDEX ON checkout.sessions (order_id) WHERE owed + delayed > 0;

    UPDATE checkout.jobs SET due_at = now() WHERE queue = 'payment'
        AND key IN (SELECT id FROM checkout.sessions WHERE as_of IS NOT NULL OR hold_causes <> '{}' OR state = 'to_return');
`

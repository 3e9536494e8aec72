/** The causes of a hold, and what disputes had withdrawn at the last report. The payment jobs fill them in. */
export default `
    ALTER TABLE checkout.sessions
        ADD hold_causes text[] NOT NULL DEFAULT '{}',
        ADD released_causes text[] NOT NULL DEFAULT '{}';
    UPDATE checkout.jobs SET due_at = now()
    WHERE queue = 'payment' AND key IN (SELECT id FROM checkout.sessions WHERE hold IS NOT NULL);
`

/** The causes of holds, and the last report of refunds. Earlier releases did not mark their own refunds at Stripe. */
export default `
    ALTER TABLE checkout.sessions
        ADD hold_causes text[] NOT NULL DEFAULT '{}',
        ADD released_causes text[] NOT NULL DEFAULT '{}',
        ADD reported jsonb,
        ADD unmarked_until timestamptz;
    UPDATE checkout.sessions SET unmarked_until = now() WHERE as_of IS NOT NULL;
    UPDATE checkout.jobs SET due_at = now()
    WHERE queue = 'payment' AND key IN (SELECT id FROM checkout.sessions WHERE hold IS NOT NULL);
`

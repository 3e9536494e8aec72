/** The staff page. */
export default `
    CREATE TABLE checkout.parcels (
        id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
        order_id text NOT NULL,
        tracking text NOT NULL,
        carrier text NOT NULL,
        shipped_at timestamptz NOT NULL DEFAULT now());
`

/** The drops whose draw the service makes. Those that were published earlier have no row, so their owners still decide. */
export default `
    CREATE TABLE checkout.automatic_draws (
        sale_id text PRIMARY KEY,
        was_drawn boolean NOT NULL DEFAULT false,
        -- The announced source whose value was seen while entries were open.
        early_source text);
`

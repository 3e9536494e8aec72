/** Refunds and holds. */
export default ``

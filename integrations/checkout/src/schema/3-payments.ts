/** Payments and jobs. */
export default ``

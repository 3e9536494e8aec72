/** The staff page. */
export default ``

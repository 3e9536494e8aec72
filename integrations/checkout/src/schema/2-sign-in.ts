/** Sign-in and mails. */
export default ``

/* stored_text: reads a text that a database without some of its characters holds as "\u0142".
 * storage/postgres/writer/persister_escape.h writes that form.
 *
 * A backslash is stored as it is, so a person can have typed the same. Only what that writer produces is decoded, and only
 * the texts of a database for which stored_text_may_be_escaped holds should be. Pure. */
#ifndef PROTO_STORED_TEXT_H
#define PROTO_STORED_TEXT_H

#include <stdbool.h>
#include <stdint.h>

/* encoding: the database's, as PostgreSQL names it; NULL: unknown. */
bool stored_text_may_be_escaped(const char *encoding);
/* Decodes in place, and returns the new size. A text that is not ASCII was not escaped, and stays. */
uint32_t stored_text_decode(char *text, uint32_t size);
/* Whether two texts are the same, if any character of either may be escaped. */
bool stored_text_equal(const char *a, const char *b);

#endif

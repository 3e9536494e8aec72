/* token_json: the members of a token's header or payload that somebody looks at.
 *
 * Identity providers put much more into tokens, and what is not known must be ignored, whatever it is (RFC 7519 §4,
 * RFC 7515 §4): also a number that no 64 bits hold, or a text that jansson refuses. So the values of all other members
 * are blanked before the text is parsed. */
#ifndef GATEWAY_TOKEN_JSON_H
#define GATEWAY_TOKEN_JSON_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Changes the text. names: of the members that are wanted, ended by NULL. Returns an object, or NULL: it is none.
 * Numbers in it are reals. */
json_t *token_json_load(uint8_t *text, size_t size, const char *const *names);

#endif

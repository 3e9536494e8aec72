/* json_mend: replaces what a JSON parser cannot keep, so that the rest of a body can be read.
 *
 * For bodies that somebody else writes, such as payment events: a buyer's name that was cut in the
 * middle of an emoji, or a number with thirty digits in a field that nobody reads, must not cost the
 * payment. What is replaced:
 *
 *   a number beyond 64 bits, or beyond a double      by a text with its digits
 *   \u0000 and half of a surrogate pair              by U+FFFD, the replacement character
 *   bytes that are not UTF-8, and control characters in a text   by ?
 *   a byte-order mark in front                       by nothing
 *
 * Everything else stays as it is, so what is no JSON still is none. */
#ifndef GATEWAY_JSON_MEND_H
#define GATEWAY_JSON_MEND_H

#include "base/str.h"

/* The mended text, without an end mark. The caller frees ptr. */
struct json_mended {
    char *ptr;
    size_t size;
};
struct json_mended json_mend(struct str body);

#endif

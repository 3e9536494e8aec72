/* words: the sentences of the sale page, in each language. Those that are built in (words/), with the shop's files over them.
 *
 * Each language lies over English, and one of a country (de-CH) over its language: no sentence is ever missing. */
#ifndef GATEWAY_WORDS_H
#define GATEWAY_WORDS_H

#include <jansson.h>

#include "base/str.h"
#include "gateway/http/http_parse.h"
#include "proto/limits.h"

#define LANGUAGES_MAX 64

struct language {
    char tag[LANGUAGE_SIZE_MAX + 1];
    json_t *words;
    char *json, *packed; /* as pages load them; packed: with gzip */
    size_t json_size, packed_size;
};

struct words {
    size_t count;
    struct language languages[LANGUAGES_MAX]; /* the first is English */
};

/* folder: of the shop's files; NULL: there is none. Returns 0, or -1 after logging which file is wrong, and where; then there
 * is nothing to close. */
int words_open(struct words *w, const char *folder);
void words_close(struct words *w);

/* "de-AT" finds de-AT, else de, else another country's German. NULL: none is there. */
const struct language *words_find(const struct words *w, struct str tag);
/* The one that the browser prefers by Accept-Language; NULL: it names none that is there. */
const struct language *words_negotiate(const struct words *w, const struct http_request *r);

#endif

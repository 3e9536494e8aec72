/* words_merge: puts the sentences of a shop's file over those of a language. */
#ifndef GATEWAY_WORDS_MERGE_H
#define GATEWAY_WORDS_MERGE_H

#include <jansson.h>

/* Changes `words`, which keeps its shape: the page finds every sentence that it asks for. path: of the file, for messages.
 * Returns 0, or -1 after logging each sentence that cannot work. A name that the page does not know is a warning: a later
 * release may not need a sentence any more. */
int words_merge(json_t *words, json_t *given, const char *path);

#endif

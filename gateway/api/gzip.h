/* gzip: for answers that are compressed once, and sent to many. */
#ifndef GATEWAY_GZIP_H
#define GATEWAY_GZIP_H

#include "base/str.h"

/* The compressed bytes are the caller's to free. */
char *gzip_bytes(struct str bytes, size_t *size);

#endif

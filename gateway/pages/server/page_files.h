/* page_files: files for browsers, embedded at build time (pack.py).
 *
 * A name with a hash in it (sale-1f2e3d4c.js) never stands for other bytes, so caches keep it for good. */
#ifndef GATEWAY_PAGE_FILES_H
#define GATEWAY_PAGE_FILES_H

#include <stdbool.h>
#include <stddef.h>

struct page_file {
    const char *name, *type;
    bool lasting; /* its name has a hash */
    const unsigned char *bytes, *packed /* with gzip */;
    size_t size, packed_size;
};

extern const struct page_file page_files[];
extern const size_t page_files_count;

#endif

#include "gateway/api/gzip.h"

#define ZLIB_CONST
#include <zlib.h>

#include "base/check.h"

char *gzip_bytes(struct str bytes, size_t *size)
{
    z_stream z = {0};
    CHECK(deflateInit2(&z, 6, Z_DEFLATED, 15 + 16 /* gzip */, 8, Z_DEFAULT_STRATEGY) == Z_OK);
    uLong capacity = deflateBound(&z, bytes.len);
    char *compressed = check_malloc(capacity);
    z.next_in = (const Bytef *)bytes.ptr;
    z.avail_in = bytes.len;
    z.next_out = (Bytef *)compressed;
    z.avail_out = (uInt)capacity;
    CHECK(deflate(&z, Z_FINISH) == Z_STREAM_END);
    *size = z.total_out;
    deflateEnd(&z);
    return compressed;
}

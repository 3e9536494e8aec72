/* Owns: whether a text is host and port as RFC 3986 §3.2 writes them: of Host, and of a target in its
 * absolute form. */
#include <arpa/inet.h>
#include <ctype.h>
#include <netinet/in.h>

#include "gateway/http/http_parse.h"

static bool is_port(struct str s)
{
    for (uint32_t i = 0; i < s.len; i++) {
        if (!isdigit((unsigned char)s.ptr[i])) {
            return false;
        }
    }
    return true;
}

/* An IPv6 address, perhaps with the zone that it is of (RFC 6874). */
static bool is_address(struct str s)
{
    char text[INET6_ADDRSTRLEN];
    struct in6_addr address;
    const char *zone = s.len > 0 ? memchr(s.ptr, '%', s.len) : NULL;
    struct str plain = {s.ptr, zone != NULL ? (uint32_t)(zone - s.ptr) : s.len};
    return str_copy(text, sizeof text, plain) && inet_pton(AF_INET6, text, &address) == 1;
}

static bool is_name(struct str s)
{
    for (uint32_t i = 0; i < s.len; i++) {
        char c = s.ptr[i];
        if (c == '%') {
            if (s.len - i < 3 || !isxdigit((unsigned char)s.ptr[i + 1]) ||
                !isxdigit((unsigned char)s.ptr[i + 2])) {
                return false;
            }
            i += 2;
        } else if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                     c == '.' || (c != '\0' && strchr("-_~!$&'()*+,;=", c) != NULL))) {
            return false;
        }
    }
    return true;
}

bool http_is_authority(struct str s)
{
    if (s.len > 0 && s.ptr[0] == '[') {
        const char *end = memchr(s.ptr, ']', s.len);
        uint32_t size = end != NULL ? (uint32_t)(end - s.ptr) : 0;
        return size > 0 && is_address((struct str){s.ptr + 1, size - 1}) &&
               (size + 1 == s.len || (s.ptr[size + 1] == ':' &&
                                      is_port((struct str){s.ptr + size + 2, s.len - size - 2})));
    }
    const char *colon = s.len > 0 ? memchr(s.ptr, ':', s.len) : NULL;
    uint32_t size = colon != NULL ? (uint32_t)(colon - s.ptr) : s.len;
    return is_name((struct str){s.ptr, size}) &&
           (colon == NULL || is_port((struct str){colon + 1, s.len - size - 1}));
}

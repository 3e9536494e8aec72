/* http_tls: the client side of TLS, without sockets: the caller moves the bytes.
 *
 * The server's certificate must be valid for the host of the URL and come from an authority that the
 * system trusts; OpenSSL's variable SSL_CERT_FILE names another one. Sessions are never resumed, so
 * each connection costs the server a full handshake, as a new visitor does. */
#ifndef TOOLS_BENCH_HTTP_TLS_H
#define TOOLS_BENCH_HTTP_TLS_H

#include <stdbool.h>

#include "base/text.h"

struct http_tls;

enum http_tls_result {
    HTTP_TLS_HANDSHAKING,
    HTTP_TLS_ESTABLISHED,
    HTTP_TLS_FAILED, /* the first failed handshake of a process is explained on stderr */
};

/* Starts a handshake with host, which is a name or an address. Appends its first bytes to `out`. */
struct http_tls *http_tls_create(const char *host, struct text *out);
void http_tls_destroy(struct http_tls *t); /* accepts NULL */

/* Processes bytes from the server. Appends what they contain to `plain`, and what the handshake has
 * to send next to `out`. */
enum http_tls_result http_tls_receive(struct http_tls *t, struct str received, struct text *plain,
                                      struct text *out);

/* Appends the encrypted bytes to `out`; false if the session has ended. */
bool http_tls_send(struct http_tls *t, struct str plain, struct text *out);

#endif

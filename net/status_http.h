/* status_http: what monitoring asks a process over HTTP: /metrics, /livez, /readyz (with ?verbose)
 * and /version. For nodes and relays; a gateway answers these beside its API.
 *
 * What it owns: the listener, with libmicrohttpd, and the form of the answers. What it refuses: to
 * know what is in them (callbacks write it), and to change anything: GET and HEAD only.
 *
 * Failure modes: the port is taken: status_http_open says so by errno and logs nothing. More than
 * STATUS_HTTP_CONNECTIONS_MAX connections, or STATUS_HTTP_ADDRESS_MAX from one address: further ones are closed. */
#ifndef PROTO_STATUS_HTTP_H
#define PROTO_STATUS_HTTP_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/text.h"

#define STATUS_HTTP_CONNECTIONS_MAX  64
#define STATUS_HTTP_ADDRESS_MAX      16    /* so that one caller cannot keep health checks out */
#define STATUS_HTTP_REQUEST_SIZE_MAX 32768 /* a connection's memory for a request: 414 or 431 */
#define STATUS_HTTP_TIMEOUT_S        10    /* for a connection on which nothing happens */

struct status_http_config {
    /* The callbacks are called by this loop; NULL: by a thread of the listener's own. */
    uv_loop_t *loop;
    const char *program; /* "holdfastd", lent */
    const char *host;    /* numeric; lent until status_http_open returns */
    uint16_t port;       /* 0: the kernel chooses */
    /* Prometheus text. */
    void (*write_metrics)(void *ctx, struct text *t);
    /* Why this process is not ready, in words that follow "not ready: "; NULL: it is. Writes a line
     * for each thing that was looked at, for ?verbose: status_http_check. */
    const char *(*check_ready)(void *ctx, struct text *lines);
    void *ctx;
};

struct status_http;
/* NULL: errno says why. */
struct status_http *status_http_open(const struct status_http_config *config);
uint16_t status_http_port(const struct status_http *s);
/* closed, if not NULL, is called when nothing is left: by the loop, or from within. */
void status_http_close(struct status_http *s, void (*closed)(void *ctx), void *ctx);

/* "[+]leader ok" or "[-]leader failed"; returns good. */
bool status_http_check(struct text *lines, bool good, const char *name);

#endif

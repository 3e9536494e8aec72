#include "relay/status.h"

#include <errno.h>
#include <string.h>

#include "base/log.h"
#include "base/metrics.h"
#include "net/link/address.h"

static void write_metrics_cb(void *ctx, struct text *t)
{
    struct relay *r = ctx;
    metrics_family(t, "holdfast_build_info", "gauge",
                   "Always 1; the labels identify the build. Labels: version.");
    metrics_sample_u64(t, "holdfast_build_info", "version=\"" HOLDFAST_VERSION "\"", 1);
    relay_write_metrics(r, t);
    metrics_single(t, "holdfast_relay_ready", "gauge",
                   "1 if the relay has read PostgreSQL within the last ten seconds.",
                   relay_is_ready(r));
    metrics_log(t);
    metrics_process(t);
}

static const char *check_ready_cb(void *ctx, struct text *lines)
{
    return status_http_check(lines, relay_is_ready(ctx), "postgres")
               ? NULL
               : "PostgreSQL has not been read recently";
}

struct status_http *status_open(const char *listen, struct relay *r)
{
    char host[ADDRESS_HOST_SIZE];
    struct status_http_config config = {.program = "holdfast-relay",
                                        .host = host,
                                        .write_metrics = write_metrics_cb,
                                        .check_ready = check_ready_cb,
                                        .ctx = r};
    char why[256];
    if (address_resolve(listen, host, &config.port, why, sizeof why) != 0) {
        log_error("cannot listen: %s", why);
        return NULL;
    }
    struct status_http *s = status_http_open(&config);
    if (s == NULL) {
        log_error("cannot listen at %s: %s", listen, strerror(errno));
        return NULL;
    }
    log_info("listening address=%s port=%u", listen, status_http_port(s));
    return s;
}

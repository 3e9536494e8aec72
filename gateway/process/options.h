/* options: the command line and configuration file of holdfast-gateway, and the values read from them. */
#ifndef GATEWAY_PROCESS_OPTIONS_H
#define GATEWAY_PROCESS_OPTIONS_H

#include "base/config/options.h"
#include "gateway/api/monitor/access_log.h"
#include "gateway/api/secrets.h"

#define BUFFERS_SIZE_MIN (8 << 20) /* of one process: room for the largest requests */

struct given {
    struct option_list limits, trusted_proxies, header_proxies,
        origins[LISTENER_MONITORING] /* by enum listener_kind */;
    const char *client_address, *access_log_format, *trace_file;
    uint64_t trace_one_in;
    const char *listen, *listen_admin, *listen_monitoring, *log_level, *log_format;
    const char *words_dir, *time_zone, *sign_in_url, *forward;
    const char *tls_cert_file, *tls_key_file, *listen_redirect, *acme_dir;
    bool http2;
    uint64_t hsts_ms;
    struct option_list nodes, picture_hosts;
    const char *workers, *sandbox;
    bool reuse_port;
    uint64_t drain_delay_ms, drain_timeout_ms, queue_max, window_frames;
    uint64_t wait_ms, wait_max_ms, requests_max;
    struct http_limits http;
    struct secret_files secret_files;
    struct access_log_config access_log;
    int arguments_count; /* of main, for options_reload */
    char **arguments;
};

extern struct given given;
extern const struct options gateway_options;

/* NULL: the gateway has no such listener. */
const char *options_listen_address(enum listener_kind kind);
/* Whether other gateways may listen at its port. */
bool options_listen_shared(enum listener_kind kind);

#endif

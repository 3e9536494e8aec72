/* Owns: the table of options. */
#include "gateway/process/options.h"

#include "base/failpoint.h"
#include "proto/format.h"

struct given given;

static const struct option table[] = {
    {"listen", 'l', OPTION_TEXT, &given.listen, "127.0.0.1:8080", "ADDR",
     "address of the public listener, for buyers and back ends", 0, 0},
    {"listen-admin", 0, OPTION_TEXT, &given.listen_admin, "127.0.0.1:8081", "ADDR",
     "address of the administration listener, which also serves all public routes", 0, 0},
    {"listen-monitoring", 0, OPTION_TEXT, &given.listen_monitoring, NULL, "ADDR",
     "address of a listener that serves only /metrics, /livez, /readyz and /version", 0, 0},
    {"tls-cert-file", 0, OPTION_TEXT, &given.tls_cert_file, NULL, "FILE",
     "serve HTTPS with the certificate and the intermediate certificates in this PEM file; "
     "reloaded when it changes",
     0, 0, true},
    {"tls-key-file", 0, OPTION_TEXT, &given.tls_key_file, NULL, "FILE",
     "PEM file with the private key of --tls-cert-file; reloaded when it changes", 0, 0, true},
    {"http2", 0, OPTION_FLAG, &given.http2, NULL, NULL,
     "offer HTTP/2 to HTTPS clients, so that a browser needs only one connection", 0, 0, true},
    {"listen-redirect", 0, OPTION_TEXT, &given.listen_redirect, NULL, "ADDR",
     "address of a plain HTTP listener that redirects all requests to HTTPS", 0, 0},
    {"acme-dir", 0, OPTION_TEXT, &given.acme_dir, NULL, "DIR",
     "serve the files in DIR/.well-known/acme-challenge at --listen-redirect, for certbot "
     "--webroot",
     0, 0},
    {"hsts", 0, OPTION_DURATION, &given.hsts_ms, NULL, "TIME",
     "tell browsers to use only HTTPS for this long, such as 365d; 0s makes them forget it", 0,
     3650 * 86400000ull, true},
    {"reuse-port", 0, OPTION_FLAG, &given.reuse_port, NULL, NULL,
     "share the port of --listen with other gateways on this host; all of them need this option", 0,
     0},
    {"workers", 0, OPTION_TEXT, &given.workers, "1", "N",
     "number of processes that serve requests, at most 64; auto means one per CPU", 0, 0},
    {"sandbox", 0, OPTION_TEXT, &given.sandbox, NULL, "DIR",
     "keep the workers out of this directory and most other files; holdfastctl serve sets it", 0,
     0},
    {"nodes", 'n', OPTION_LIST, &given.nodes, "127.0.0.1:7101", "ADDR",
     "address of a node; repeatable; one reachable node is enough", 0, 0},
    {"cluster-key-file", 'k', OPTION_TEXT, &given.secret_files.cluster_key, NULL, "FILE",
     "file with this gateway's credential or the cluster key (mode 0600)", 0, 0, true},
    {"api-keys-file", 0, OPTION_TEXT, &given.secret_files.api_keys, NULL, "FILE",
     "file with one API key per line: name, role and SHA-256 hash of the key", 0, 0, true},
    {"user-token-secret-file", 0, OPTION_TEXT, &given.secret_files.user_secret, NULL, "FILE",
     "file with the secrets that verify HS256 user tokens, one per line", 0, 0, true},
    {"user-token-public-key-file", 0, OPTION_TEXT, &given.secret_files.user_public_key, NULL,
     "FILE", "file with the Ed25519 public key (64 hex digits) that verifies EdDSA user tokens", 0,
     0, true},
    {"user-token-jwks-file", 0, OPTION_TEXT, &given.secret_files.user_jwks, NULL, "FILE",
     "file with an identity provider's public keys (JWK Set) that verify RS256, ES256 and EdDSA "
     "user tokens; reloaded when it changes",
     0, 0, true},
    {"user-token-leeway", 0, OPTION_DURATION, &given.secret_files.leeway_ms, "5s", "TIME",
     "allowed clock skew of the issuer of user tokens", 0, 300000, true},
    {"user-token-issuer", 0, OPTION_TEXT, &given.secret_files.issuer, NULL, "TEXT",
     "accept only user tokens with this iss claim; separate several issuers with commas", 0, 0,
     true},
    {"user-token-audience", 0, OPTION_TEXT, &given.secret_files.audience, NULL, "TEXT",
     "accept only user tokens whose aud claim is or contains this value; if unset, tokens with an "
     "aud claim are refused",
     0, 0, true},
    {"payment-secret-file", 0, OPTION_TEXT, &given.secret_files.payment_secrets, NULL, "FILE",
     "file with the secrets (whsec_…) that verify payment events, one per line", 0, 0, true},
    {"checkout-url", 0, OPTION_TEXT, &given.secret_files.checkout_url, NULL, "URL",
     "URL at which buyers pay, such as https://shop.example/pay?order={token}; {order} and {sale} "
     "are also replaced",
     0, 0, true},
    {"checkout-secret-file", 0, OPTION_TEXT, &given.secret_files.checkout_secret, NULL, "FILE",
     "file with the secret that signs the {token} of --checkout-url (HS256); the shop verifies the "
     "token with it",
     0, 0, true},
    {"sign-in-url", 0, OPTION_TEXT, &given.sign_in_url, NULL, "URL",
     "URL at which visitors of the hosted sale page sign in, such as "
     "https://shop.example/sign-in?sale={sale}",
     0, 0, true},
    {"forward", 0, OPTION_TEXT, &given.forward, NULL, "RULE",
     "pass the requests under a path to another service, such as \"/shop/ http://127.0.0.1:8071\"",
     0, 0, true},
    {"picture-hosts", 0, OPTION_LIST, &given.picture_hosts, NULL, "ORIGIN",
     "origin from which the sale page may load pictures, such as https://cdn.shop.example; "
     "repeatable",
     0, 0, true},
    {"words-dir", 0, OPTION_TEXT, &given.words_dir, NULL, "DIR",
     "directory with your own texts for the sale page, one file per language, such as de.json", 0,
     0, true},
    {"time-zone", 0, OPTION_TEXT, &given.time_zone, NULL, "ZONE",
     "time zone in which link previews show the opening time, such as Europe/Berlin (default: this "
     "host's)",
     0, 0},
    {"wait", 0, OPTION_DURATION, &given.wait_ms, "5s", "TIME",
     "how long a request waits for its outcome, unless the caller specifies a time", 1, 60000},
    {"wait-max", 0, OPTION_DURATION, &given.wait_max_ms, "60s", "TIME",
     "maximum wait that a caller may specify", 1, 600000},
    {"connections-max", 0, OPTION_U64, &given.http.connections_max, "16384", "N",
     "maximum number of open connections, public and administration listeners combined", 1,
     1000000},
    {"requests-max", 0, OPTION_U64, &given.requests_max, "16384", "N",
     "maximum number of concurrent requests; one kind of request, such as orders, can use half of "
     "it",
     1, 1000000},
    {"buffers-max", 0, OPTION_SIZE, &given.http.buffers_max, "64MiB", "SIZE",
     "maximum memory for incomplete requests, request bodies and unread responses of all clients",
     BUFFERS_SIZE_MIN, 1ull << 40},
    {"limit", 0, OPTION_LIST, &given.limits, NULL, "LIMIT",
     "limit for each client, such as \"user POST /v1/orders 1/s burst 5\"; repeatable", 0, 0, true},
    {"trusted-proxies", 0, OPTION_LIST, &given.trusted_proxies, NULL, "NETWORK",
     "network of proxies that are trusted to report the client's address, such as 10.0.0.0/8; "
     "repeatable",
     0, 0, true},
    {"proxy-protocol", 0, OPTION_LIST, &given.header_proxies, NULL, "NETWORK",
     "network of proxies that start each connection to --listen with a PROXY protocol header; "
     "repeatable",
     0, 0, true},
    {"client-address", 0, OPTION_TEXT, &given.client_address, "x-forwarded-for", "FIELD",
     "header in which trusted proxies report the client's address: x-forwarded-for or forwarded", 0,
     0, true},
    {"allow-origin", 0, OPTION_LIST, &given.origins[LISTENER_PUBLIC], NULL, "ORIGIN",
     "origin that may call the public listener from a browser (CORS), such as "
     "https://shop.example; repeatable",
     0, 0, true},
    {"allow-origin-admin", 0, OPTION_LIST, &given.origins[LISTENER_ADMIN], NULL, "ORIGIN",
     "origin that may call the administration listener from a browser (CORS); repeatable", 0, 0,
     true},
    {"pipeline-max", 0, OPTION_U64, &given.http.pipeline_max, "64", "N",
     "maximum number of concurrent requests on one connection", 1, 4096},
    {"queue-max", 0, OPTION_U64, &given.queue_max, "65536", "N",
     "maximum number of commands waiting for the leader's response", 1, 1000000},
    {"window-frames", 0, OPTION_U64, &given.window_frames, "16", "N",
     "maximum number of command frames in flight to the leader", 1, 1024},
    {"head-timeout", 0, OPTION_DURATION, &given.http.head_timeout_ms, "10s", "TIME",
     "timeout for receiving the headers of a request", 1, 600000},
    {"body-timeout", 0, OPTION_DURATION, &given.http.body_timeout_ms, "10s", "TIME",
     "timeout for receiving the body of a request", 1, 600000},
    {"idle-timeout", 0, OPTION_DURATION, &given.http.idle_timeout_ms, "75s", "TIME",
     "how long an idle connection stays open", 1, 86400000},
    {"write-timeout", 0, OPTION_DURATION, &given.http.write_timeout_ms, "10s", "TIME",
     "timeout for a client that has stopped reading its response", 1, 600000},
    {"drain-delay", 0, OPTION_DURATION, &given.drain_delay_ms, "0s", "TIME",
     "after SIGTERM, report \"not ready\" but keep accepting requests for this long", 0, 600000},
    {"drain-timeout", 0, OPTION_DURATION, &given.drain_timeout_ms, "30s", "TIME",
     "maximum time after --drain-delay until the process exits", 1, 3600000},
    {"access-log", 0, OPTION_TEXT, &given.access_log.path, NULL, "FILE",
     "write one line per request to this file; - means standard output", 0, 0},
    {"access-log-format", 0, OPTION_TEXT, &given.access_log_format, "json", "FORMAT",
     "format of the access log: json or text", 0, 0},
    {"access-log-full", 0, OPTION_U64, &given.access_log.full, "1000", "N",
     "log every successful request up to this many per second, and one in 100 above that", 0,
     1000000000},
    {"trace-file", 0, OPTION_TEXT, &given.trace_file, NULL, "FILE",
     "write request traces to this file, as OpenTelemetry JSON lines", 0, 0, true},
    {"trace-one-in", 0, OPTION_U64, &given.trace_one_in, "100", "N",
     "trace one in N requests; 0 traces only those for which a back end asks with a traceparent "
     "header",
     0, 1000000000, true},
    {"log-level", 0, OPTION_TEXT, &given.log_level, "info", "LEVEL",
     "minimum level of log messages: error, warn, info or debug", 0, 0, true},
    {"log-format", 0, OPTION_TEXT, &given.log_format, "text", "FORMAT",
     "format of log messages: text or json", 0, 0},
    FAILPOINT_OPTIONS};

const struct options gateway_options = {
    .program = "holdfast-gateway",
    .summary = "HTTP gateway of a holdfast cluster",
    .examples = "  holdfast-gateway --nodes 10.0.0.1:7101 --nodes 10.0.0.2:7101 \\\n"
                "      --cluster-key-file gateway.credential --api-keys-file api-keys \\\n"
                "      --user-token-secret-file user.secret --payment-secret-file payment.secret\n",
    .table = table,
    .count = ARRAY_COUNT(table),
    .checkable = true,
    .format_newest = FORMAT_NEWEST,
};

const char *options_listen_address(enum listener_kind kind)
{
    const char *addresses[LISTENERS] = {given.listen, given.listen_admin, given.listen_monitoring,
                                        given.listen_redirect};
    return addresses[kind];
}

bool options_listen_shared(enum listener_kind kind)
{
    return given.reuse_port && (kind == LISTENER_PUBLIC || kind == LISTENER_REDIRECT);
}

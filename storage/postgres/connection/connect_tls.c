/* The default for TLS: a server on another host is verified, unless the user has chosen an sslmode. See connect.h.
 *
 * libpq's own default, prefer, verifies nothing and falls back to plain text without a word.
 *
 * Failure modes: libpq has no code for a failure of TLS, so it is recognised by its message. One that is not recognised still
 * prevents the connection, but does not stop a start. */
#include <netinet/in.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/config/host_paths.h"
#include "storage/postgres/connection/connect_attempt.h"

constexpr uint64_t CHECK_ADDRESS_MS = 2000;
constexpr uint64_t CHECK_TOTAL_MS = 5000;

bool tls_is_mode_chosen(const char *url, const PQconninfoOption *options)
{
    PQconninfoOption *given = PQconninfoParse(url, nullptr);
    bool is_in_url = connect_option(given, "sslmode")[0] != '\0';
    PQconninfoFree(given);
    return is_in_url || getenv("PGSSLMODE") != nullptr ||
           strcmp(connect_option(options, "sslmode"), "prefer") != 0;
}

bool tls_is_loopback(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        const struct in_addr *v4 = &((const struct sockaddr_in *)(const void *)address)->sin_addr;
        return ntohl(v4->s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    }
    const struct in6_addr *v6 = &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    return IN6_IS_ADDR_LOOPBACK(v6) ||
           (IN6_IS_ADDR_V4MAPPED(v6) && v6->s6_addr[12] == IN_LOOPBACKNET);
}

static bool has_authorities_at_home(void)
{
    char path[PATH_MAX], memory[4096];
    struct passwd user, *found = nullptr;
    const char *home = getenv("HOME");
    if (home == nullptr || home[0] == '\0') {
        (void)getpwuid_r(geteuid(), &user, memory, sizeof memory, &found);
        home = found != nullptr ? found->pw_dir : "";
    }
    snprintf(path, sizeof path, "%s/.postgresql/root.crt", home);
    return access(path, F_OK) == 0;
}

const char *tls_default_authorities(const PQconninfoOption *options)
{
    if (connect_option(options, "sslrootcert")[0] != '\0' || has_authorities_at_home()) {
        return nullptr;
    }
    const char *file = getenv("SSL_CERT_FILE");
    return file != nullptr ? file : host_paths_ca_file();
}

bool tls_is_cause_of(const char *trouble)
{
    /* The server's own refusals, such as that of a client certificate, come after it was verified. */
    return strstr(trouble, "FATAL:") == nullptr &&
           (strstr(trouble, "does not support SSL") != nullptr ||
            strstr(trouble, "certificate") != nullptr);
}

/* Returns whether the job has found a server that fails the check. The job is gone afterwards. */
static bool await_check(struct connect_job *job, uint64_t deadline_ms,
                        char error[static CONNECT_ERROR_SIZE])
{
    struct pollfd done = {.fd = connect_fd(job), .events = POLLIN};
    PGconn *none;
    while (!connect_finish(job, &none, error)) {
        uint64_t now_ms = clock_monotonic_ms();
        if (now_ms >= deadline_ms) {
            connect_cancel(job);
            return false;
        }
        (void)poll(&done, 1, (int)(deadline_ms - now_ms));
    }
    return error[0] != '\0';
}

bool connect_check_tls(const struct postgres_server *servers, size_t count,
                       char error[static CONNECT_ERROR_SIZE])
{
    struct connect_job *jobs[SERVERS_MAX];
    uint64_t deadline_ms = clock_monotonic_ms() + CHECK_TOTAL_MS;
    for (size_t i = 0; i < count; i++) {
        jobs[i] = connect_start(&(struct connect_config){.url = servers[i].url,
                                                         .application_name = "holdfast check",
                                                         .purpose = CONNECT_CHECK_TLS,
                                                         .timeout_ms = CHECK_ADDRESS_MS});
    }
    bool is_met = true;
    for (size_t i = 0; i < count; i++) {
        if (jobs[i] != nullptr && is_met) {
            is_met = !await_check(jobs[i], deadline_ms, error);
        } else if (jobs[i] != nullptr) {
            connect_cancel(jobs[i]);
        }
    }
    return is_met;
}

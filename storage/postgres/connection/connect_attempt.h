/* connect_attempt: between the files of connect.h: one attempt to find a server, its deadline and
 * its end from outside. */
#ifndef STORAGE_POSTGRES_CONNECT_ATTEMPT_H
#define STORAGE_POSTGRES_CONNECT_ATTEMPT_H

#include <poll.h>

#include "storage/postgres/connection/connect.h"

struct addrinfo;
struct sockaddr;

struct attempt {
    const struct connect_config *config;
    struct connect_job *job; /* NULL: nobody can cancel */
    char *error;             /* CONNECT_ERROR_SIZE: the troubles so far */
    unsigned troubles;       /* of hosts, in error */
    bool has_own_sslmode;    /* the user has chosen one */
    const char *authorities; /* sslrootcert for the default sslmode; NULL: libpq's */
    bool is_unverified;      /* a server has failed the default sslmode */
};

/* The value of an option; "" if it has none, or if options is NULL. */
const char *connect_option(const PQconninfoOption *options, const char *keyword);

/* connect_database, for whoever may cancel it. */
PGconn *connect_run(struct attempt *a);

/* ---- connect_session.c: a server that takes connections ---- */

/* Connects to one address with these keywords, or says why not. */
PGconn *attempt_connect(struct attempt *a, const char *const *keys, const char *const *values,
                        uint64_t timeout_ms, char *trouble, size_t size);

struct server_state {
    bool is_standby, is_read_only;
    bool is_shared; /* the session is others', too, between transactions */
};
/* Asks the server. keys, values: what conn was made with, for a second connection beside it.
 * Returns false with the trouble. */
bool attempt_look(struct attempt *a, PGconn *conn, const char *const *keys,
                  const char *const *values, uint64_t timeout_ms, struct server_state *state,
                  char *trouble, size_t size);

/* ---- connect_tls.c: the default for TLS. options: all that libpq has put together for the URL ---- */

/* A service file's sslmode=prefer looks like libpq's default, so it does not count. */
bool tls_is_mode_chosen(const char *url, const PQconninfoOption *options);
bool tls_is_loopback(const struct sockaddr *address);
/* The host's file of authorities; NULL if the user has one, or the host has none. */
const char *tls_default_authorities(const PQconninfoOption *options);
/* Whether libpq's message says that the server has no TLS, or could not be verified. */
bool tls_is_cause_of(const char *trouble);

/* ---- connect_job.c: the end from outside ---- */

/* Readable when the attempt was cancelled; -1 when it cannot be. */
int job_cancel_fd(const struct connect_job *job);
bool job_is_cancelled(struct connect_job *job);
/* getaddrinfo, which nobody can interrupt: a job that is cancelled meanwhile ends on its own. */
int job_resolve(struct connect_job *job, const char *host, struct addrinfo **addresses);

#endif

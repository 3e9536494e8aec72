/* connect_attempt: between the files of connect.h: one attempt to find a server, its deadline and
 * its end from outside. */
#ifndef STORAGE_POSTGRES_CONNECT_ATTEMPT_H
#define STORAGE_POSTGRES_CONNECT_ATTEMPT_H

#include <poll.h>

#include "storage/postgres/connection/connect.h"

struct addrinfo;

struct attempt {
    const struct connect_config *config;
    struct connect_job *job; /* NULL: nobody can cancel */
    char *error;             /* CONNECT_ERROR_SIZE: the troubles so far */
    unsigned troubles;       /* of hosts, in error */
};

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

/* ---- connect_job.c: the end from outside ---- */

/* Readable when the attempt was cancelled; -1 when it cannot be. */
int job_cancel_fd(const struct connect_job *job);
bool job_is_cancelled(struct connect_job *job);
/* getaddrinfo, which nobody can interrupt: a job that is cancelled meanwhile ends on its own. */
int job_resolve(struct connect_job *job, const char *host, struct addrinfo **addresses);

#endif

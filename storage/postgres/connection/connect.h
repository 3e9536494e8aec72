/* connect: opens connections to PostgreSQL, for everybody who needs one (persister, migrations,
 * relay, holdfastctl).
 *
 * What it owns: the way from a URL, which may name several hosts, to a connection that fits its
 * purpose. What it refuses: to repeat a password, and to know what the connection is for.
 *
 * Happy path: libpq puts URL, service file and environment together → for each host in order: its
 * name is resolved, each of its addresses gets `timeout_ms` → the server says whether it is a
 * standby, and whether the session is one's own → the first that fits is taken.
 *
 * What the URL says wins over what is set here (keepalives, connect_timeout, target_session_attrs),
 * but for client_encoding, which is always UTF8. For an address that is not loopback, the default sslmode is verify-full,
 * and the default authorities are those that the host trusts.
 *
 * Failure modes: no connection, and a line for people that names each host with its trouble and
 * what to do about it. */
#ifndef STORAGE_POSTGRES_CONNECT_H
#define STORAGE_POSTGRES_CONNECT_H

#include <libpq-fe.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storage/postgres/connection/servers.h"

#define CONNECT_TIMEOUT_MS 5000
#define CONNECT_ERROR_SIZE 512

enum connect_purpose {
    CONNECT_READ,    /* any server, but one that can be written where there is a choice */
    CONNECT_WRITE,   /* a server that can be written, in transactions that set what they need */
    CONNECT_SESSION, /* the same, with settings and advisory locks that last: no pooler that gives
                        the session to others between transactions */
    CONNECT_CHECK_TLS, /* only for connect_check_tls: no connection, and an error only if the check fails */
};

struct connect_config {
    const char *url; /* libpq connection string or URI */
    const char *application_name;
    enum connect_purpose purpose;
    uint64_t timeout_ms; /* for each address, name resolution not counted; 0: CONNECT_TIMEOUT_MS */
};

/* Whether libpq can read the URL; nothing is asked of any server. False with a line in error. */
bool connect_url_is_good(const char *url, char error[static CONNECT_ERROR_SIZE]);

/* Whether a password stands in the URL itself; files that it names are none. */
bool connect_url_has_password(const char *url);

/* Refuses a password in a URL that was given as this option, such as "--postgres-url", on the command line. False with a
 * line in error. */
[[nodiscard]] bool connect_url_fits_command_line(const char *url, const char *option,
                                                 char error[static CONNECT_ERROR_SIZE]);

/* Blocks; name resolution takes as long as the system's resolver does. NULL with a line in error.
 * PQfinish is the caller's. Any thread. */
PGconn *connect_database(const struct connect_config *config,
                         char error[static CONNECT_ERROR_SIZE]);

/* For the start of a service, which must not run with a database that it can never use. False, with a line in error, if
 * a server on another host cannot be verified and its URL has no sslmode. A server that is down passes. It blocks for at most
 * five seconds. count: at most SERVERS_MAX. */
[[nodiscard]] bool connect_check_tls(const struct postgres_server *servers, size_t count,
                                     char error[static CONNECT_ERROR_SIZE]);

/* connect_database on a thread of its own, for those who may not block. */
struct connect_job;
/* Copies the config. NULL when there is no thread or no descriptor for it. */
struct connect_job *connect_start(const struct connect_config *config);
/* Readable when connect_finish has something to give. */
int connect_fd(const struct connect_job *job);
/* False: not yet. True: the job is gone, and *conn is the connection, or NULL with the error. */
bool connect_finish(struct connect_job *job, PGconn **conn, char error[static CONNECT_ERROR_SIZE]);
/* Gives the job up, whatever it is doing. Does not wait for name resolution. */
void connect_cancel(struct connect_job *job);

/* Whether the database keeps text in another encoding than UTF8, in which some characters cannot be
 * stored: then a line that names it and the cure. */
bool connect_has_other_encoding(const PGconn *conn, char *line, size_t size);

#endif

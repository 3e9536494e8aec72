/* Finds the files of the host whose place differs between Linux distributions. The libraries in holdfast's archive
 * were built for Debian, and know only its paths. */
#ifndef BASE_HOST_PATHS_H
#define BASE_HOST_PATHS_H

#include <limits.h>

/* Returns the file with the certificate authorities that the host trusts, or NULL if it has none. */
const char *host_paths_ca_file(void);

/* Makes that file the default of OpenSSL, and thus of libnats and libpq, unless SSL_CERT_FILE names another one.
 * It changes the environment, so call it before the first thread starts. */
void host_paths_export_ca_file(void);

/* Returns what to pass to execvp for Python: the system's interpreter, or else the one in PATH. */
const char *host_paths_python(void);

/* Returns what to pass to execvp for a program of PostgreSQL: `name` if PATH has it. Otherwise, it is the newest
 * version in the directories of Debian's and postgresql.org's packages, written to `path`, or `name` if there is none. */
const char *host_paths_postgres(const char *name, char path[static PATH_MAX]);

/* Returns the directory in which glibc looks for time zones. */
const char *host_paths_time_zones(void);

#endif

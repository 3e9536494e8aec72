/* settings: what a reload can change: secrets, the certificate, pages, limits, origins, tracing and the log level. */
#ifndef GATEWAY_PROCESS_SETTINGS_H
#define GATEWAY_PROCESS_SETTINGS_H

#include "gateway/process/options.h"

/* A process holds one set of settings. The functions that load replace it and return true, or log what is wrong and
 * change nothing. A supervisor keeps the set for the workers that it forks. A process that serves moves it into its
 * gateway with the matching settings_use function. */
bool settings_load(void);
/* Also reads the options again. */
bool settings_reload(void);
bool settings_load_certificate(void);
bool settings_load_jwks(void);
/* Loads the JWK Set if its file has changed. It can be called often. */
bool settings_poll_jwks(void);

/* After gateway_start. Returns 0, or -1 after logging that the trace file cannot be opened; the rest is used. */
int settings_use(struct gateway *g);
void settings_use_certificate(struct gateway *g);
void settings_use_jwks(struct gateway *g);

/* These describe the settings that are held, so they come before settings_use. */
const struct link_keys *settings_cluster_keys(void);
const struct api_keys *settings_api_keys(void);
struct tls_server *settings_certificate(void); /* NULL: plain HTTP */

void settings_log_starting(void);
void settings_log_reloaded(void);
void settings_close(void);

/* Whether this user can append to the file; logs why not. what: "access log". */
bool settings_can_write(const char *what, const char *path);
/* --check-config. Returns the exit status. */
int settings_check(void);

#endif

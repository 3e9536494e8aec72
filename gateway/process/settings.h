/* settings: what a reload can change: secrets, the certificate, pages, limits, origins, tracing and the log level. */
#ifndef GATEWAY_PROCESS_SETTINGS_H
#define GATEWAY_PROCESS_SETTINGS_H

#include "gateway/process/options.h"

/* These return 0, or -1 after logging. With g NULL they only validate the options. */
int set_admission(struct gateway *g);
int set_origins(struct gateway *g);
int open_tls(struct tls_server **tls);
bool choose_access_log_format(void);

void set_hsts(struct gateway *g);

/* Reads all settings again and replaces them together, or not at all. */
void settings_reload(struct gateway *g, struct jwks_watch *jwks_watch);
/* --check-config. Returns the exit status. */
int settings_check(void);

#endif

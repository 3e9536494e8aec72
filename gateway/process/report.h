/* report: tells the nodes which keys and secrets this gateway uses, so that holdfastctl can compare the gateways
 * (proto/node/gateway_report.h). */
#ifndef GATEWAY_PROCESS_REPORT_H
#define GATEWAY_PROCESS_REPORT_H

#include "gateway/api/gateway.h"

/* Once, after the options were read, and before workers are started. */
void report_init(void);
/* Compares the file of API keys with these keys and the list of nodes with that of the start, and notes the results on the
 * board. A supervisor calls it for its workers, which may be unable to read the files. is_reloaded: the keys are new. */
void report_watch_files(struct board *b, const struct api_keys *keys, bool is_reloaded);
/* Sends the first report, and begins to watch the files. The gateway has its client. */
void report_start(struct gateway *g);
/* After a reload. */
void report_send(struct gateway *g);
/* Before the client is destroyed. */
void report_stop(void);

#endif

/* gateway_report: the configuration that a gateway runs with, as it tells every node.
 *
 * The report travels in a status request. A node keeps it only as long as the
 * link (server/session/reports.h), and holdfastctl compares the reports (tools/ctl/cluster/differences.c). */
#ifndef PROTO_GATEWAY_REPORT_H
#define PROTO_GATEWAY_REPORT_H

#include "proto/node.pb-c.h"
#include "proto/node/arena.h"

#define GATEWAY_REPORT_SIZE_MAX     (64u << 10) /* a full file of API keys takes 25 KiB */
#define GATEWAY_REPORT_SECRETS_MAX  8
#define GATEWAY_REPORT_CONTACTS_MAX 16
#define API_KEY_ID_DIGITS           12 /* a key's ID is the beginning of its SHA-256 */

/* Returns NULL if the bytes are no valid report. A valid one is within these limits, and has no control characters,
 * because its texts become part of commands that an administrator copies. */
Holdfast__GatewayReport *gateway_report_unpack(struct arena *arena, const uint8_t *data,
                                               size_t size);

#endif

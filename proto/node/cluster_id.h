/* cluster_id: cluster ids as text, 8-4-4-4-12 hexadecimal digits. */
#ifndef PROTO_CLUSTER_ID_H
#define PROTO_CLUSTER_ID_H

#include <stdint.h>

#define CLUSTER_ID_SIZE      16
#define CLUSTER_ID_TEXT_SIZE 37

/* Returns 0, or -1: no such text, or all zero, which means "any" to a link. */
int cluster_id_parse(const char *text, uint8_t id[static CLUSTER_ID_SIZE]);
void cluster_id_format(const uint8_t id[static CLUSTER_ID_SIZE],
                       char out[static CLUSTER_ID_TEXT_SIZE]);

#endif

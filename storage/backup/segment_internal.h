/* The layout of a segment, shared by its writer and its reader. */
#ifndef STORAGE_BACKUP_SEGMENT_INTERNAL_H
#define STORAGE_BACKUP_SEGMENT_INTERNAL_H

#include "base/bytes.h"
#include "base/crc32c.h"
#include "storage/backup/segment.h"

#define SEGMENT_MAGIC          "HFBLOG\r\n"
#define SEGMENT_FORMAT_VERSION 1u
#define SEGMENT_TYPE_END       0x21444e45u /* "END!" */

/* Offsets in the header. */
enum {
    SEGMENT_AT_VERSION = 8,
    SEGMENT_AT_CLUSTER = 12,
    SEGMENT_AT_FIRST = 28,
    SEGMENT_AT_CRC = 36,
    SEGMENT_HEADER_SIZE = 40,
};

/* Offsets in the head of a record. */
enum {
    RECORD_AT_TYPE = 0,
    RECORD_AT_SIZE = 4,
    RECORD_AT_INDEX = 8,
    RECORD_AT_TERM = 16,
    RECORD_AT_PAYLOAD_CRC = 24,
    RECORD_AT_CRC = 28,
    RECORD_HEAD_SIZE = 32,
};

/* The cluster id is included so that a record of another cluster is never accepted. */
static inline uint32_t segment_head_crc(const uint8_t *cluster_id, const uint8_t *head)
{
    return crc32c(crc32c(0, cluster_id, CLUSTER_ID_SIZE), head, RECORD_AT_CRC);
}

static inline bool segment_type_is_known(uint32_t type)
{
    return type == SEGMENT_BATCH || type == SEGMENT_NOOP || type == SEGMENT_CONFIGURATION;
}

/* Reads the cluster id from a segment's header. Returns false if the header is not intact. */
bool segment_read_cluster_id(const char *path, uint8_t cluster_id[static CLUSTER_ID_SIZE]);

#endif

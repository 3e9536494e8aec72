#include "raft/log/wal_inspect.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "raft/log/wal_format.h"

/* As at a start. 0, or -1 with error set. */
static int recover(struct wal_io *io, const uint8_t *cluster_id, uint64_t node_id,
                   struct wal_recovered *out, char *error)
{
    struct wal_core core = {.config = {.node_id = node_id}, .io = io, .file = -1};
    struct wal_listing listing;
    memcpy(core.config.cluster_id, cluster_id, WAL_CLUSTER_ID_SIZE);
    error[0] = '\0';
    int rv = wal_core_read(&core, &listing, out);
    if (rv != 0) {
        memcpy(error, core.error, WAL_ERROR_SIZE);
        wal_recovered_close(out);
    }
    wal_listing_close(&listing);
    wal_core_close(&core);
    return rv;
}

bool wal_inspect_is_missing(const char *directory)
{
    struct wal_io *io = wal_io_posix_open(directory);
    struct wal_listing listing;
    if (io == NULL) {
        return errno == ENOENT;
    }
    bool missing = wal_list(io, &listing) == 0 && listing.segments.count == 0;
    wal_listing_close(&listing);
    wal_io_posix_destroy(io);
    return missing;
}

int wal_inspect_recover(const char *directory, const uint8_t cluster_id[static WAL_CLUSTER_ID_SIZE],
                        uint64_t node_id, struct wal_recovered *out,
                        char error[static WAL_ERROR_SIZE])
{
    struct wal_io *io = wal_io_posix_open(directory);
    if (io == NULL) {
        int rv = errno == ENOENT ? 0 : -1;
        *out = (struct wal_recovered){.fresh = true};
        snprintf(error, WAL_ERROR_SIZE, "%s", strerror(errno));
        return rv;
    }
    int rv = recover(io, cluster_id, node_id, out, error);
    wal_io_posix_destroy(io);
    return rv;
}

/* ---- segment by segment, on behind damage ---- */

struct look {
    struct wal_inspection *out;
    wal_inspect_cb record;
    void *ctx;
};

static void find(struct look *l, enum wal_finding_kind kind, const char *name, uint64_t offset,
                 const char *format, ...) __attribute__((format(printf, 5, 6)));

static void find(struct look *l, enum wal_finding_kind kind, const char *name, uint64_t offset,
                 const char *format, ...)
{
    struct wal_inspection *i = l->out;
    if (i->findings_count == WAL_FINDINGS_MAX) {
        i->findings_left_out++;
        return;
    }
    struct wal_finding *f = &i->findings[i->findings_count++];
    va_list args;
    f->kind = kind;
    f->offset = offset;
    snprintf(f->name, sizeof f->name, "%s", name);
    va_start(args, format);
    vsnprintf(f->text, sizeof f->text, format, args);
    va_end(args);
}

static void look_write(struct look *l, struct wal_inspect_segment *s, const uint8_t *at,
                       uint64_t offset)
{
    const struct wal_write_header *h = (const void *)at;
    const struct record_header *record = (const void *)(at + sizeof *h);
    for (uint32_t i = 0; i < h->count; i++, record = record_next(record)) {
        if (record->type != RECORD_VOTE) {
            s->first_index = s->first_index == 0 || record->index < s->first_index ? record->index
                                                                                   : s->first_index;
            s->last_index = record->index > s->last_index ? record->index : s->last_index;
        }
        if (l->record != NULL) {
            l->record(l->ctx, s, offset + (uint64_t)((const uint8_t *)record - at), record);
        }
    }
    s->writes++;
    s->used_size = offset + wal_round_up(h->size);
}

/* The first block behind `from` that holds a header of this life with a number ≥ sequence; size:
 * none. */
static uint64_t next_write(const uint8_t *data, uint64_t size, uint64_t from, uint64_t salt,
                           uint64_t sequence)
{
    for (uint64_t offset = from; offset < size; offset += WAL_BLOCK_SIZE) {
        const struct wal_write_header *h = (const void *)(data + offset);
        if (wal_write_header_ok(h, salt) && h->sequence >= sequence) {
            return offset;
        }
    }
    return size;
}

static void look_writes(struct look *l, struct wal_inspect_segment *s, const uint8_t *data,
                        uint64_t size, uint64_t salt, bool last)
{
    uint64_t offset = WAL_BLOCK_SIZE;
    s->used_size = offset;
    while (offset < size) {
        const struct wal_write_header *h = (const void *)(data + offset);
        if (wal_write_ok(data + offset, size - offset, salt, s->sequence_end)) {
            look_write(l, s, data + offset, offset);
            s->sequence_end++;
            offset = s->used_size;
            continue;
        }
        if (wal_write_continues(data + offset, size - offset, salt, s->sequence_end)) {
            s->continues = true;
            return;
        }
        uint64_t next = next_write(data, size, offset + WAL_BLOCK_SIZE, salt, s->sequence_end + 1);
        if (next == size) {
            bool ours = wal_write_header_ok(h, salt) && h->sequence == s->sequence_end;
            if (last &&
                !wal_write_may_be_torn(data + offset, size - offset, salt, s->sequence_end)) {
                find(l, WAL_FINDING_DAMAGE, s->name, offset,
                     "the last write, with sequence %llu, is damaged",
                     (unsigned long long)s->sequence_end);
            } else if (last && ours) {
                find(l, WAL_FINDING_TORN, s->name, offset,
                     "the last write, with sequence %llu and %u bytes, is incomplete",
                     (unsigned long long)s->sequence_end, h->size);
            }
            return;
        }
        uint64_t sequence =
            ((const struct wal_write_header *)(const void *)(data + next))->sequence;
        find(l, WAL_FINDING_DAMAGE, s->name, offset,
             "damaged up to offset %llu: the writes with sequence %llu to %llu",
             (unsigned long long)next, (unsigned long long)s->sequence_end,
             (unsigned long long)sequence - 1);
        s->sequence_end = sequence;
        offset = next;
    }
}

static void look_segment(struct look *l, struct wal_io *io, struct wal_inspect_segment *s,
                         const struct wal_inspect_segment *before, bool last)
{
    if (before != NULL && s->number != before->number + 1) {
        char missing[WAL_IO_NAME_SIZE];
        wal_name(missing, WAL_NAME_SEGMENT, before->number + 1);
        find(l, WAL_FINDING_DAMAGE, missing, 0, "is missing, and %llu more up to %s",
             (unsigned long long)(s->number - before->number - 2), s->name);
    }
    uint64_t size = s->size / WAL_BLOCK_SIZE * WAL_BLOCK_SIZE;
    if (size < WAL_SEGMENT_SIZE_MIN || size > WAL_SEGMENT_SIZE_MAX) {
        find(l, WAL_FINDING_DAMAGE, s->name, s->size, "the file size is not valid for a segment");
        return;
    }
    int file = io->open(io, s->name);
    uint8_t *data = aligned_alloc(WAL_BLOCK_SIZE, size);
    CHECK(data != NULL);
    int rv = file < 0 ? file : io->read(io, file, 0, data, size);
    if (file >= 0) {
        io->close(io, file);
    }
    const struct wal_segment_header *h = (const void *)data;
    if (rv < 0) {
        find(l, WAL_FINDING_DAMAGE, s->name, 0, "cannot be read: %s", strerror(-rv));
    } else if (!wal_segment_header_ok(data)) {
        find(l, WAL_FINDING_DAMAGE, s->name, 0,
             "the segment's header is damaged: the rest of the file cannot be checked");
    } else {
        s->header_ok = true;
        s->version = h->version;
        memcpy(s->cluster_id, h->cluster_id, sizeof s->cluster_id);
        s->node_id = h->node_id;
        s->term = h->term;
        s->vote = h->vote;
        s->base_index = h->base_index;
        s->sequence_first = s->sequence_end = h->sequence_first;
        if (h->segment_size != s->size) {
            find(l, WAL_FINDING_DAMAGE, s->name, s->size,
                 "the file ends here and should have %llu bytes",
                 (unsigned long long)h->segment_size);
        }
        if (h->number != s->number) {
            find(l, WAL_FINDING_DAMAGE, s->name, 0, "holds segment %016llx",
                 (unsigned long long)h->number);
        }
        if (wal_segment_header_is_stale(data)) {
            find(l, WAL_FINDING_DAMAGE, s->name, 0,
                 "the segment's header is older than what follows it");
        }
        if (before != NULL && before->header_ok && before->sequence_end != h->sequence_first) {
            find(l, WAL_FINDING_DAMAGE, before->name, before->used_size,
                 "ends with sequence %llu, but %s begins with %llu",
                 (unsigned long long)before->sequence_end - 1, s->name,
                 (unsigned long long)h->sequence_first);
        }
        look_writes(l, s, data, size, h->salt, last);
        if (last && s->continues) {
            char missing[WAL_IO_NAME_SIZE];
            wal_name(missing, WAL_NAME_SEGMENT, s->number + 1);
            find(l, WAL_FINDING_DAMAGE, missing, 0,
                 "is missing: %s indicates that the log continues there", s->name);
        }
    }
    free(data);
}

static void judge(struct wal_inspection *out, struct wal_io *io)
{
    struct wal_recovered recovered;
    static const uint8_t none[WAL_CLUSTER_ID_SIZE];
    const uint8_t *cluster_id = none;
    uint64_t node_id = 0;
    for (size_t i = 0; i < out->segments_count && node_id == 0; i++) {
        if (out->segments[i].header_ok) {
            cluster_id = out->segments[i].cluster_id;
            node_id = out->segments[i].node_id;
        }
    }
    out->ok = recover(io, cluster_id, node_id, &recovered, out->error) == 0;
    if (!out->ok) {
        return;
    }
    out->term = recovered.term;
    out->vote = recovered.vote;
    out->base_index = recovered.base_index;
    out->last_index = recovered.base_index + recovered.count;
    out->last_term =
        recovered.count > 0 ? recovered.entries[recovered.count - 1]->term : recovered.base_term;
    out->torn_bytes = recovered.torn_bytes;
    wal_recovered_close(&recovered);
}

int wal_inspect(const char *directory, wal_inspect_cb record, void *ctx, struct wal_inspection *out)
{
    struct wal_io *io = wal_io_posix_open(directory);
    struct wal_listing listing;
    *out = (struct wal_inspection){0};
    if (io == NULL) {
        log_error("%s: %s", directory, strerror(errno));
        return -1;
    }
    (void)wal_list(io, &listing); /* judge meets the same error */
    struct look l = {.out = out, .record = record, .ctx = ctx};
    out->segments_count = listing.segments.count;
    out->spares_count = listing.spares.count;
    out->segments = calloc(out->segments_count + 1, sizeof *out->segments);
    out->findings = calloc(WAL_FINDINGS_MAX, sizeof *out->findings);
    CHECK(out->segments != NULL && out->findings != NULL);
    for (size_t i = 0; i < out->segments_count; i++) {
        struct wal_inspect_segment *s = &out->segments[i];
        s->number = listing.segments.items[i].number;
        s->size = listing.segments.items[i].size;
        wal_name(s->name, WAL_NAME_SEGMENT, s->number);
        look_segment(&l, io, s, i > 0 ? s - 1 : NULL, i + 1 == out->segments_count);
    }
    judge(out, io);
    wal_listing_close(&listing);
    wal_io_posix_destroy(io);
    return 0;
}

void wal_inspection_close(struct wal_inspection *i)
{
    free(i->segments);
    free(i->findings);
    *i = (struct wal_inspection){0};
}

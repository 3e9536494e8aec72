/* snapshot save|inspect|verify|restore.
 *
 * Only save needs a node (snapshot_download.h). The file is storage/checkpoint/snapshot's, the data
 * directory server/restore's. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/start/restore.h"
#include "storage/checkpoint/snapshot.h"
#include "tools/ctl/cluster/snapshot_download.h"
#include "tools/ctl/core/ctl.h"

/* ---- records ---- */

static json_t *uuid(const uint8_t id[16])
{
    char text[CTL_CLUSTER_SIZE];
    cluster_id_format(id, text);
    return json_string(text);
}

static json_t *digest_text(uint64_t digest)
{
    char text[17];
    snprintf(text, sizeof text, "%016" PRIx64, digest);
    return json_string(text);
}

static json_t *describe(const char *path, const struct snapshot_header *h, uint64_t bytes)
{
    return json_pack("{s:o, s:o, s:I, s:I, s:o, s:o, s:o, s:I, s:I, s:I, s:o, s:I}", "file",
                     ctl_json_text(path), "cluster_id", uuid(h->cluster_id), "index",
                     (json_int_t)h->index, "term", (json_int_t)h->term, "time",
                     ctl_json_time(h->time_ms), "saved_at", ctl_json_time(h->wall_ms), "digest",
                     digest_text(h->digest), "blocks", (json_int_t)h->blocks_count, "bytes",
                     (json_int_t)bytes, "node", (json_int_t)h->node_id, "version",
                     ctl_json_text(h->version), "format", (json_int_t)SNAPSHOT_FORMAT_VERSION);
}

#define HEADER_COLUMNS                                                                             \
    "file, cluster_id=CLUSTER, index, term, time=CLUSTER TIME, saved_at, node=FROM NODE, digest, " \
    "blocks, bytes, version=WRITTEN BY"

/* ---- save ---- */

enum ctl_exit snapshot_save(struct ctl *ctl)
{
    const char *path = ctl_text(ctl, "FILE");
    bool force = ctl_given(ctl, "force");
    struct stat st;
    bool exists = lstat(path, &st) == 0;
    if (strcmp(path, "-") == 0 || (exists && !S_ISREG(st.st_mode) && !S_ISLNK(st.st_mode))) {
        ctl_say("%s: a snapshot can only be saved to a regular file, which appears once it is "
                "completely written",
                path);
        ctl_hint(
            "holdfastctl snapshot save ./shop.snapshot, then copy the file to its destination");
        return CTL_USAGE;
    }
    if (!force && exists) {
        ctl_say("%s: already exists", path);
        ctl_hint("another name, or --force to replace it");
        return CTL_REFUSED;
    }
    struct snapshot_download download = {.ctl = ctl,
                                         .node = ctl_value(ctl, "node")->u64,
                                         .newest = ctl_given(ctl, "newest"),
                                         .shows_progress = isatty(STDERR_FILENO)};
    enum ctl_exit rv = snapshot_download_open(&download);
    if (rv == CTL_OK) {
        rv = snapshot_download_write(&download, path, force);
    }
    if (rv == CTL_OK) {
        ctl_print(ctl, HEADER_COLUMNS, describe(path, &download.header, download.size));
    }
    snapshot_download_close(&download);
    return rv;
}

/* ---- inspect, verify ---- */

enum ctl_exit snapshot_inspect(struct ctl *ctl)
{
    const char *path = ctl_text(ctl, "FILE");
    struct snapshot_reader *reader;
    struct snapshot_header header;
    struct stat st;
    char error[SNAPSHOT_ERROR_SIZE];
    if (snapshot_reader_open(path, &reader, &header, error) < 0) {
        ctl_say("%s", error);
        return CTL_FAILURE;
    }
    snapshot_reader_close(reader);
    if (stat(path, &st) < 0) {
        ctl_say("%s: cannot determine the size of the file", path);
        return CTL_FAILURE;
    }
    ctl_print(ctl, HEADER_COLUMNS, describe(path, &header, (uint64_t)st.st_size));
    return CTL_OK;
}

enum ctl_exit snapshot_verify(struct ctl *ctl)
{
    const char *path = ctl_text(ctl, "FILE");
    struct snapshot_header header;
    struct snapshot_contents c;
    char error[SNAPSHOT_ERROR_SIZE];
    if (snapshot_load(path, &header, &c, NULL, error) < 0) {
        ctl_say("%s", error);
        return CTL_FAILURE;
    }
    json_t *record = describe(path, &header, c.bytes);
    json_t *more =
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b}", "skus", (json_int_t)c.skus,
                  "sales", (json_int_t)c.sales, "users", (json_int_t)c.users, "orders",
                  (json_int_t)c.orders, "orders_pending", (json_int_t)c.orders_pending, "leases",
                  (json_int_t)c.leases, "denials", (json_int_t)c.denials, "events_pending",
                  (json_int_t)c.events_pending, "last_event", (json_int_t)c.last_event, "whole", 1);
    json_object_update(record, more);
    json_decref(more);
    ctl_print(ctl,
              HEADER_COLUMNS ", skus, sales, users, orders, orders_pending=UNPAID, "
                             "events_pending=EVENTS TO PERSIST, whole:verdict",
              record);
    return CTL_OK;
}

/* ---- restore ---- */

enum ctl_exit snapshot_restore(struct ctl *ctl)
{
    const struct ctl_value *members = ctl_value(ctl, "member");
    struct restore_config config = {.snapshot = ctl_text(ctl, "FILE"),
                                    .data_dir = ctl_text(ctl, "data-dir"),
                                    .cluster_id = ctl_text(ctl, "cluster-id"),
                                    .id = ctl_value(ctl, "id")->u64,
                                    .members = members->items,
                                    .members_count = members->items_count,
                                    .first_index = ctl_value(ctl, "first-index")->u64,
                                    .index_gap = ctl_value(ctl, "index-gap")->u64,
                                    .now_ms = clock_wall_ms()};
    struct restore_report report;
    char error[SNAPSHOT_ERROR_SIZE];
    enum restore_result result = restore_run(&config, &report, error);
    if (result == RESTORE_INVALID) {
        return ctl_usage(ctl, "%s", error);
    }
    if (result != RESTORE_OK) {
        ctl_say("%s", error);
        if (result == RESTORE_DAMAGED) {
            ctl_hint("holdfastctl snapshot verify with another snapshot");
        }
        return result == RESTORE_REFUSED ? CTL_REFUSED : CTL_FAILURE;
    }
    ctl_print(ctl,
              "data_dir=DATA DIRECTORY, id=NODE, cluster_id=CLUSTER, from_cluster_id=FROM CLUSTER, "
              "index=FROM INDEX, from_digest, first_index=FIRST NEW INDEX, digest, index_gap",
              json_pack("{s:o, s:I, s:s, s:o, s:I, s:o, s:I, s:o, s:I}", "data_dir",
                        ctl_json_text(config.data_dir), "id", (json_int_t)config.id, "cluster_id",
                        config.cluster_id, "from_cluster_id", uuid(report.header.cluster_id),
                        "index", (json_int_t)report.header.index, "from_digest",
                        digest_text(report.header.digest), "first_index",
                        (json_int_t)report.first_index, "digest", digest_text(report.digest),
                        "index_gap", (json_int_t)report.index_gap));
    if (config.first_index == 0 && config.index_gap == 0 && config.members_count > 1) {
        ctl_say("restore the other members with --index-gap %" PRIu64, report.index_gap);
    }
    ctl_say("the new cluster is on hold: it accepts no orders until 'persist adopt' or 'cluster "
            "resume' has settled its losses");
    ctl_say("credentials that were revoked after this backup was saved are valid again, until "
            "those commands repeat the revocations that PostgreSQL has recorded");
    ctl_hint("repeat any others with holdfastctl credential revoke: "
             "docs/reference/restore-losses.md");
    return CTL_OK;
}

/* node verify|rebuild, log inspect: a data directory without its node. Offline: no cluster is
 * asked. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/clock.h"
#include "raft/log/wal_inspect.h"
#include "server/start/data_dir.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/core/shell.h"

static enum ctl_exit in_use(const char *directory)
{
    ctl_say("%s: the directory is in use by a node or another tool", directory);
    ctl_hint("stop the node (systemctl stop holdfastd, or stop holdfastctl serve), then run the "
             "same command again");
    return CTL_REFUSED;
}

static enum ctl_exit no_directory(const char *directory)
{
    ctl_say("%s: not the data directory of a node", directory);
    ctl_hint("the path in the node's --data-dir option");
    return CTL_FAILURE;
}

/* ---- node verify ---- */

enum ctl_exit node_verify(struct ctl *ctl)
{
    static struct data_dir_report report;
    const char *directory = ctl_text(ctl, "DIR");
    enum data_dir_result result = data_dir_verify(directory, &report);
    if (result == DATA_DIR_IN_USE) {
        return in_use(directory);
    }
    if (result == DATA_DIR_NONE) {
        return no_directory(directory);
    }
    json_t *records = json_array();
    for (int i = 0; i < DATA_DIR_PARTS; i++) {
        json_t *ok = report.states[i] == DATA_DIR_UNKNOWN
                         ? json_null()
                         : json_boolean(report.states[i] == DATA_DIR_WHOLE);
        json_array_append_new(records, json_pack("{s:s, s:o, s:o}", "part",
                                                 data_dir_part_name((enum data_dir_part)i), "ok",
                                                 ok, "detail", ctl_json_text(report.details[i])));
    }
    ctl_print(ctl, "part, ok:verdict=STATE, detail", records);
    if (result == DATA_DIR_OK) {
        return CTL_OK;
    }
    if (result == DATA_DIR_REMOVED) {
        ctl_say("%s: the node was removed from the cluster and cannot start with this directory",
                directory);
        ctl_hint("move the directory away, then add the node again with holdfastctl member add");
        return CTL_FAILURE;
    }
    ctl_say("%s: the node cannot start with this directory", directory);
    ctl_hint("holdfastctl node rebuild %s, but only if the other voters form a healthy majority",
             shell_word(directory));
    return CTL_FAILURE;
}

/* ---- node rebuild ---- */

enum ctl_exit node_rebuild(struct ctl *ctl)
{
    const char *directory = ctl_text(ctl, "DIR");
    char moved_to[4096];
    bool has_identity = false;
    if (data_dir_in_use(directory)) {
        return in_use(directory);
    }
    enum ctl_exit rv = ctl_confirm(
        ctl, directory,
        "the data directory will be moved aside, and the node will copy the data from the other "
        "nodes at its next start. This is safe only if the other voters form a healthy majority");
    if (rv != CTL_OK) {
        return rv;
    }
    switch (
        data_dir_rebuild(directory, clock_wall_ms(), moved_to, sizeof moved_to, &has_identity)) {
    case DATA_DIR_IN_USE:
        return in_use(directory);
    case DATA_DIR_NONE:
        return no_directory(directory);
    case DATA_DIR_REMOVED: /* only verify says so */
    case DATA_DIR_BAD:
        ctl_say("%s: the rebuild did not finish; the files moved so far are in %s", directory,
                moved_to);
        return CTL_FAILURE;
    case DATA_DIR_OK:
        break;
    }
    ctl_print(ctl, "directory, moved_to, identity_kept",
              json_pack("{s:o, s:o, s:b}", "directory", ctl_json_text(directory), "moved_to",
                        ctl_json_text(moved_to), "identity_kept", (int)has_identity));
    ctl_hint(
        has_identity
            ? "start the node; the metric holdfast_refilling is 1 until the node can vote again"
            : "start the node with its own --id and --cluster-id, without --new-cluster");
    return ctl_note(ctl, CTL_OK, AUDIT_NODE_REBUILD, directory, "moved to %s", moved_to);
}

/* ---- log inspect ---- */

struct entries {
    json_t *records;
};

static void add_entry(void *ctx, const struct wal_inspect_segment *segment, uint64_t offset,
                      const struct record_header *record)
{
    static const char *const types[] = {[RECORD_COMMAND] = "commands",
                                        [RECORD_NOOP] = "no-op",
                                        [RECORD_CHANGE] = "configuration",
                                        [RECORD_VOTE] = "vote"};
    struct entries *e = ctx;
    json_t *r = json_pack("{s:s, s:o, s:s, s:o, s:o, s:I}", "segment", segment->name, "offset",
                          ctl_json_u64(offset), "type", types[record->type], "index",
                          ctl_json_u64(record->index), "term", ctl_json_u64(record->term), "size",
                          (json_int_t)record->size);
    if (record->type == RECORD_VOTE) {
        json_object_set_new(r, "vote", ctl_json_u64(record_voted_for(record)));
    }
    json_array_append_new(e->records, r);
}

static json_t *segment_record(const struct wal_inspect_segment *s)
{
    char cluster[CTL_CLUSTER_SIZE];
    json_t *r = json_pack("{s:s, s:o, s:b}", "segment", s->name, "size", ctl_json_u64(s->size),
                          "header", (int)s->header_ok);
    if (s->header_ok) {
        cluster_id_format(s->cluster_id, cluster);
        json_object_update(
            r,
            json_pack("{s:I, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:b}", "version",
                      (json_int_t)s->version, "cluster", cluster, "node", ctl_json_u64(s->node_id),
                      "base_index", ctl_json_u64(s->base_index), "term", ctl_json_u64(s->term),
                      "vote", ctl_json_u64(s->vote), "first_index", ctl_json_u64(s->first_index),
                      "last_index", ctl_json_u64(s->last_index), "writes", ctl_json_u64(s->writes),
                      "first_sequence", ctl_json_u64(s->sequence_first), "used",
                      ctl_json_u64(s->used_size), "continues", (int)s->continues));
    }
    return r;
}

static const char log_columns[] =
    "ok:verdict=LOG, first_index=FIRST ENTRY, last_index=LAST ENTRY, last_term=ITS TERM, term, "
    "vote, torn_bytes=LEFT OUT AT THE END, spares";

static json_t *finding_record(const struct wal_finding *f)
{
    return json_pack("{s:s, s:s, s:o, s:o}", "kind",
                     f->kind == WAL_FINDING_TORN ? "incomplete" : "damage", "file", f->name,
                     "offset", ctl_json_u64(f->offset), "text", ctl_json_text(f->text));
}

static void print(struct ctl *ctl, json_t *log, json_t *segments, json_t *findings, json_t *entries)
{
    if (ctl->output.format == OUTPUT_JSON) {
        json_object_set_new(log, "segments", segments);
        json_object_set_new(log, "findings", findings);
        if (entries != NULL) {
            json_object_set_new(log, "entries", entries);
        }
        ctl_print(ctl, log_columns, log);
        return;
    }
    ctl_print(ctl, log_columns, log);
    fputc('\n', ctl->output.file);
    ctl_print(ctl,
              "segment, size=BYTES, header:verdict, term, vote, first_index=FIRST, "
              "last_index=LAST, writes, used, continues",
              segments);
    if (json_array_size(findings) > 0) {
        fputc('\n', ctl->output.file);
        ctl_print(ctl, "kind=FOUND, file, offset, text=WHAT", findings);
    } else {
        json_decref(findings);
    }
    if (entries != NULL) {
        fputc('\n', ctl->output.file);
        ctl_print(ctl, "segment, offset, type, index, term, size=BYTES", entries);
    }
}

enum ctl_exit log_inspect(struct ctl *ctl)
{
    const char *directory = ctl_text(ctl, "DIR");
    char path[4096];
    struct stat st;
    struct wal_inspection i;
    struct entries entries = {ctl_given(ctl, "entries") ? json_array() : NULL};
    int n = snprintf(path, sizeof path, "%s/log", directory);
    if (n < 0 || (size_t)n >= sizeof path || stat(path, &st) < 0) {
        snprintf(path, sizeof path, "%s", directory);
    }
    if (data_dir_in_use(directory) || data_dir_in_use(path)) { /* both have a file named lock */
        json_decref(entries.records);
        return in_use(directory);
    }
    if (wal_inspect(path, entries.records != NULL ? add_entry : NULL, &entries, &i) < 0) {
        json_decref(entries.records);
        return no_directory(directory);
    }
    json_t *segments = json_array(), *findings = json_array();
    for (size_t k = 0; k < i.segments_count; k++) {
        json_array_append_new(segments, segment_record(&i.segments[k]));
    }
    for (size_t k = 0; k < i.findings_count; k++) {
        json_array_append_new(findings, finding_record(&i.findings[k]));
    }
    json_t *log = json_pack("{s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "ok", (int)i.ok,
                            "first_index", i.ok ? ctl_json_u64(i.base_index + 1) : json_null(),
                            "last_index", i.ok ? ctl_json_u64(i.last_index) : json_null(),
                            "last_term", i.ok ? ctl_json_u64(i.last_term) : json_null(), "term",
                            i.ok ? ctl_json_u64(i.term) : json_null(), "vote",
                            i.ok ? ctl_json_u64(i.vote) : json_null(), "torn_bytes",
                            ctl_json_u64(i.torn_bytes), "spares", ctl_json_u64(i.spares_count),
                            "error", i.ok ? json_null() : ctl_json_text(i.error));
    print(ctl, log, segments, findings, entries.records);
    enum ctl_exit rv = i.ok ? CTL_OK : CTL_FAILURE;
    if (i.findings_left_out > 0) {
        ctl_say("%zu more findings are not listed", i.findings_left_out);
    }
    if (!i.ok) {
        ctl_say("%s/%s", path, i.error);
        ctl_hint("holdfastctl node verify %s", shell_word(directory));
    }
    wal_inspection_close(&i);
    return rv;
}

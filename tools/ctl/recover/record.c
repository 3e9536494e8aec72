/* The record, DIR/recover.json: the decisions of the last recovery and how far it has come. It holds no secret.
 *
 * It stays after the recovery, and becomes part of the exported configuration, so that the next recovery begins above its
 * first index even if nothing else of that cluster is left. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/ctl/recover/recover.h"

#define RECORD_VERSION 1

static const char *const stage_names[] = {[STAGE_BEGUN] = SETUP_RECOVERY_BEGUN,
                                          [STAGE_STARTED] = "started",
                                          [STAGE_FINISHED] = "finished"};

json_t *recover_record_pack(const struct recover_record *record)
{
    return json_pack("{s:i, s:o, s:s, s:s, s:I, s:I, s:I, s:b, s:o, s:I}", "holdfast_recover",
                     RECORD_VERSION, "request", ctl_json_text(record->request), "cluster_id",
                     record->cluster_id, "from_cluster_id", record->from_id, "index",
                     (json_int_t)record->index, "time_ms", (json_int_t)record->time_ms,
                     "first_index", (json_int_t)record->first_index, "has_database",
                     (int)record->has_database, "members", ctl_json_text(record->members),
                     "checkout_ms", (json_int_t)record->checkout_ms);
}

static bool unpack_text(const json_t *object, const char *name, char *to, size_t size)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL && strlen(text) < size && str_copy(to, size, str_from(text));
}

static bool unpack_id(const json_t *object, const char *name, char to[static CTL_CLUSTER_SIZE])
{
    uint8_t id[CLUSTER_ID_SIZE];
    bool good = unpack_text(object, name, to, CTL_CLUSTER_SIZE) && cluster_id_parse(to, id) == 0;
    if (good) {
        cluster_id_format(id, to);
    }
    return good;
}

static int64_t number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

bool recover_record_unpack(struct recover_record *record, const json_t *object, const char *origin)
{
    if (number(object, "holdfast_recover") > RECORD_VERSION) {
        ctl_say("%s was written by a newer release of holdfast", origin);
        ctl_hint("the same release on every host");
        return false;
    }
    *record = (struct recover_record){.index = (uint64_t)number(object, "index"),
                                      .time_ms = number(object, "time_ms"),
                                      .first_index = (uint64_t)number(object, "first_index"),
                                      .checkout_ms = number(object, "checkout_ms"),
                                      .has_database =
                                          json_is_true(json_object_get(object, "has_database"))};
    if (number(object, "holdfast_recover") != RECORD_VERSION || record->index == 0 ||
        record->first_index <= record->index || record->first_index > ORDER_ID_INDEX_MAX ||
        !unpack_text(object, "request", record->request, sizeof record->request) ||
        !unpack_text(object, "members", record->members, sizeof record->members) ||
        !unpack_id(object, "cluster_id", record->cluster_id) ||
        !unpack_id(object, "from_cluster_id", record->from_id)) {
        ctl_say("%s is damaged, or recover did not write it", origin);
        return false;
    }
    return true;
}

bool recover_record_read(struct recovery *r)
{
    const struct setup_path path = files_path(&r->setup, RECOVER_RECORD);
    if (!files_exist(&r->setup, RECOVER_RECORD)) {
        return true;
    }
    struct text wrong = TEXT_INIT;
    json_t *object = ctl_read_json(path.text, &wrong);
    if (object == NULL) {
        ctl_say("cannot read %s: %s", path.text, text_cstring(&wrong));
    }
    bool good = object != NULL && recover_record_unpack(&r->earlier, object, path.text);
    if (good) {
        const char *stage = json_string_value(json_object_get(object, "stage"));
        r->earlier.stage = STAGE_FINISHED;
        for (enum recover_stage s = STAGE_BEGUN; stage != NULL && s < STAGE_FINISHED; s++) {
            r->earlier.stage = strcmp(stage, stage_names[s]) == 0 ? s : r->earlier.stage;
        }
    } else {
        ctl_hint("move that file away to begin a new recovery");
    }
    json_decref(object);
    text_close(&wrong);
    return good;
}

bool recover_record_write(struct recovery *r, enum recover_stage stage)
{
    if (stage < r->record.stage) {
        return true;
    }
    json_t *object = recover_record_pack(&r->record);
    json_object_set_new(object, "stage", json_string(stage_names[stage]));
    char *json = json_dumps(object, JSON_INDENT(2));
    CHECK(json != NULL);
    struct text content = TEXT_INIT;
    text_appendf(&content, "%s\n", json);
    bool good =
        files_write(files_path(&r->setup, RECOVER_RECORD).text, text_cstring(&content), 0644);
    r->record.stage = good ? stage : r->record.stage;
    text_close(&content);
    free(json);
    json_decref(object);
    return good;
}

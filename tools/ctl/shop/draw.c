/* sale draw, and sale verify-draw: the same ranks from what was published, without a cluster.
 *
 * The published list is ids of 16 hex digits, ascending, a line feed behind each; its SHA-256 is the seal. The
 * rank of an entry is the first 8 bytes of SHA-256(value, line feed, sale, line feed, id): docs/guides/waiting-line.md. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

#define ID_LINE       17 /* bytes of an entry in the list */
#define LIST_SIZE_MAX ((size_t)1 << 30)

enum ctl_exit sale_draw_run(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SALE"), *value = ctl_text(ctl, "VALUE");
    enum ctl_exit rv = ctl_confirm(
        ctl, id, "the entries of %s will be ranked by \"%s\"; this cannot be undone", id, value);
    struct command command = {.kind = COMMAND_SALE_DRAW};
    if (rv != CTL_OK) {
        return rv;
    }
    command.sale_draw.sale = str_from(id);
    command.sale_draw.value = str_from(value);
    return ctl_submit_and_print(ctl, &command, "sale_id=SALE, value, log_index",
                                json_pack("{s:s, s:s}", "sale_id", id, "value", value));
}

/* ---- checking ---- */

struct ranked {
    uint64_t rank, id;
};

static int compare_ranked(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    return x->rank != y->rank ? (x->rank > y->rank) - (x->rank < y->rank)
                              : (x->id > y->id) - (x->id < y->id);
}

static uint64_t rank_of(const char *value, const char *sale, const char *id)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state h;
    uint64_t rank = 0;
    crypto_hash_sha256_init(&h);
    crypto_hash_sha256_update(&h, (const uint8_t *)value, strlen(value));
    crypto_hash_sha256_update(&h, (const uint8_t *)"\n", 1);
    crypto_hash_sha256_update(&h, (const uint8_t *)sale, strlen(sale));
    crypto_hash_sha256_update(&h, (const uint8_t *)"\n", 1);
    crypto_hash_sha256_update(&h, (const uint8_t *)id, 16);
    crypto_hash_sha256_final(&h, hash);
    for (int i = 0; i < 8; i++) {
        rank = rank << 8 | hash[i];
    }
    return rank;
}

/* What was published about the draw: GET /v1/sales/{sale}/draw. */
struct published {
    const char *sale, *seal, *value;
};

static bool read_published(const json_t *draw, struct published *p)
{
    *p = (struct published){json_string_value(json_object_get(draw, "sale_id")),
                            json_string_value(json_object_get(draw, "seal")),
                            json_string_value(json_object_get(draw, "value"))};
    return p->sale != NULL && p->seal != NULL;
}

static bool is_list(const char *list, size_t size)
{
    for (size_t i = 0; i < size; i += ID_LINE) {
        if (size - i < ID_LINE || strspn(list + i, "0123456789abcdef") != 16 ||
            list[i + 16] != '\n' || (i > 0 && memcmp(list + i - ID_LINE, list + i, 16) >= 0)) {
            return false;
        }
    }
    return true;
}

static bool is_sealed(const char *list, size_t size, const char *seal)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof hash + 1];
    crypto_hash_sha256(hash, (const uint8_t *)list, size);
    sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
    return strcmp(hex, seal) == 0;
}

/* False after saying so: the list lacks the entry that was asked for. */
static bool has_entry(const struct ctl *ctl, const char *list, size_t size)
{
    const char *only = ctl_text(ctl, "entry");
    size_t at = 0;
    while (only != NULL && at < size && strncasecmp(only, list + at, ID_LINE - 1) != 0) {
        at += ID_LINE;
    }
    bool has = only == NULL || (at < size && strlen(only) == ID_LINE - 1);
    if (!has) {
        ctl_say("the entry %s is not in the sealed list", only);
    }
    return has;
}

static void print_ranks(struct ctl *ctl, const struct published *p, const char *list, size_t count)
{
    const char *only = ctl_text(ctl, "entry");
    uint64_t limit = ctl_given(ctl, "all") ? count : ctl_value(ctl, "limit")->u64;
    struct ranked *ranked = check_calloc(count + 1, sizeof *ranked);
    json_t *records = json_array();
    for (size_t i = 0; i < count; i++) {
        ranked[i].id = strtoull(list + i * ID_LINE, NULL, 16);
        ranked[i].rank = rank_of(p->value, p->sale, list + i * ID_LINE);
    }
    qsort(ranked, count, sizeof *ranked, compare_ranked);
    for (size_t i = 0; i < count && json_array_size(records) < limit; i++) {
        char id[17];
        snprintf(id, sizeof id, "%016" PRIx64, ranked[i].id);
        if (only == NULL || strcasecmp(only, id) == 0) {
            json_array_append_new(
                records, json_pack("{s:I, s:s}", "place", (json_int_t)i + 1, "entry_id", id));
        }
    }
    ctl_print(ctl, "place, entry_id=ENTRY", records);
    free(ranked);
}

static enum ctl_exit check(struct ctl *ctl, const struct published *p, const char *list,
                           size_t size)
{
    if (!is_list(list, size)) {
        ctl_say(
            "invalid entry list: expected one id of 16 hex digits per line, in ascending order");
        return CTL_USAGE;
    }
    if (!is_sealed(list, size, p->seal)) {
        ctl_say("THE LIST IS NOT THE ONE THAT WAS SEALED: its SHA-256 is not %s", p->seal);
        ctl_hint("download all pages of the list and concatenate them in order");
        return CTL_FAILURE;
    }
    ctl_say("the list of %zu entries is the one that was sealed", size / ID_LINE);
    bool has = has_entry(ctl, list, size);
    if (p->value == NULL) {
        ctl_say("the draw has not taken place yet");
    }
    print_ranks(ctl, p, list, p->value != NULL ? size / ID_LINE : 0);
    return has ? CTL_OK : CTL_FAILURE;
}

enum ctl_exit sale_verify_draw(struct ctl *ctl)
{
    const char *draw = ctl_text(ctl, "DRAW");
    const char *entries = ctl_text(ctl, "ENTRIES");
    struct text list = TEXT_INIT, wrong = TEXT_INIT;
    json_t *root = ctl_read_json(draw, &wrong);
    struct published p;
    enum ctl_exit rv = CTL_USAGE;
    if (root == NULL) {
        ctl_say("%s: %s", draw, text_cstring(&wrong));
    } else if (!read_published(root, &p)) {
        ctl_say(
            "%s is not a response of GET /v1/sales/{sale}/draw from after the entries were sealed",
            draw);
    } else if (!ctl_read_text(entries, LIST_SIZE_MAX, &list, &wrong)) {
        ctl_say("%s: %s", entries, text_cstring(&wrong));
    } else {
        rv = check(ctl, &p, text_cstring(&list), list.len);
    }
    text_close(&list);
    text_close(&wrong);
    json_decref(root);
    return rv;
}

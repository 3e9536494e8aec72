/* All SKUs of the cluster, and sku export, which writes them as a file. */
#include "tools/ctl/import/known_skus.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "proto/recovery/withheld.h"
#include "tools/ctl/import/stock_file.h"

void known_skus_clear(struct known_skus *c)
{
    for (size_t i = 0; i < c->count; i++) {
        free(c->skus[i].id);
        free(c->skus[i].title);
        for (size_t p = 0; p < c->skus[i].parts_count; p++) {
            free(c->skus[i].parts[p].sku);
        }
        free(c->skus[i].parts);
    }
    free(c->skus);
    free(c->by_plain);
    *c = (struct known_skus){.count = 0};
}

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct known_sku *)a)->id, ((const struct known_sku *)b)->id);
}

static void copy_parts(struct known_sku *to, const Holdfast__Sku *s)
{
    to->parts_count = s->n_parts < SKU_PARTS_MAX ? s->n_parts : SKU_PARTS_MAX;
    to->parts = to->parts_count > 0 ? check_calloc(to->parts_count, sizeof to->parts[0]) : NULL;
    for (size_t i = 0; i < to->parts_count; i++) {
        to->parts[i] = (struct known_part){check_strdup(s->parts[i]->sku), s->parts[i]->quantity};
    }
}

enum ctl_exit known_skus_read(struct ctl *ctl, uint64_t target, uint64_t min_index,
                              struct known_skus *c)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_SKUS, &list, target, min_index},
        .quiet = target != CLIENT_TARGET_LEADER && target != CTL_TARGET_CHOSEN};
    known_skus_clear(c);
    while (ctl_next_page(ctl, &pages)) {
        c->index = pages.page->index;
        c->skus = check_realloc(c->skus, (c->count + pages.count + 1) * sizeof c->skus[0]);
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Sku *s = pages.items[i];
            struct known_sku *to = &c->skus[c->count++];
            *to = (struct known_sku){.id = check_strdup(s->id),
                                     .title = check_strdup(s->title),
                                     .available = s->available,
                                     .reserved = s->reserved,
                                     .sold = s->sold,
                                     .received = s->received,
                                     .missing = s->missing,
                                     .withheld = withheld_of_sku(s),
                                     .shipped = s->shipped,
                                     .on_hand = s->on_hand,
                                     .to_restock = s->to_restock,
                                     .moved_ms = s->moved_ms,
                                     .has_moved = s->has_moved,
                                     .version = s->version,
                                     .stock_version = s->stock_version,
                                     .index = pages.page->index};
            copy_parts(to, s);
        }
    }
    if (c->count > 0) {
        qsort(c->skus, c->count, sizeof c->skus[0], by_id);
    }
    return pages.rv;
}

const struct known_sku *known_skus_find(const struct known_skus *c, struct str id)
{
    char text[ID_SIZE_MAX + 1];
    struct known_sku wanted = {.id = text};
    if (c->count == 0 || !str_copy(text, sizeof text, id)) {
        return NULL;
    }
    return bsearch(&wanted, c->skus, c->count, sizeof c->skus[0], by_id);
}

const struct known_sku *known_skus_find_located(const struct known_skus *c, struct str id)
{
    char prefix[ID_SIZE_MAX + 1];
    if (id.len >= ID_SIZE_MAX) {
        return NULL;
    }
    snprintf(prefix, sizeof prefix, "%.*s@", (int)id.len, id.ptr);
    size_t low = 0;
    size_t high = c->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(c->skus[middle].id, prefix) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    bool is_found = low < c->count && strncmp(c->skus[low].id, prefix, id.len + 1) == 0;
    return is_found ? &c->skus[low] : NULL;
}

size_t known_skus_expand(const struct known_skus *c, struct str id,
                         struct known_share out[static SKU_PARTS_MAX])
{
    const struct known_sku *s = known_skus_find(c, id);
    if (s == NULL || s->parts_count == 0) {
        out[0] = (struct known_share){s, 1};
        return s != NULL ? 1 : 0;
    }
    size_t count = 0;
    for (const struct known_part *p = s->parts; p < s->parts + s->parts_count; p++) {
        out[count] = (struct known_share){known_skus_find(c, str_from(p->sku)), p->quantity};
        count += out[count].sku != NULL ? 1 : 0;
    }
    return count;
}

void known_skus_add_new(struct known_skus *c, struct known_skus *later)
{
    size_t count = c->count;
    c->skus = check_realloc(c->skus, (count + later->count + 1) * sizeof c->skus[0]);
    for (size_t i = 0; i < later->count; i++) {
        struct known_sku *s = &later->skus[i];
        if (known_skus_find(c, str_from(s->id)) == NULL) {
            c->skus[count++] = (struct known_sku){.id = s->id,
                                                  .title = s->title,
                                                  .parts = s->parts,
                                                  .parts_count = s->parts_count,
                                                  .index = c->index};
            *s = (struct known_sku){.id = NULL};
        }
    }
    c->count = count;
    qsort(c->skus, c->count, sizeof c->skus[0], by_id);
    free(c->by_plain);
    c->by_plain = NULL;
}

static int by_plain(const void *a, const void *b)
{
    return strcmp(((const struct plain_sku *)a)->plain, ((const struct plain_sku *)b)->plain);
}

const struct known_sku *known_skus_find_alike(struct known_skus *c, struct str id)
{
    struct plain_sku wanted;
    if (c->count == 0) {
        return NULL;
    }
    if (c->by_plain == NULL) {
        c->by_plain = check_malloc(c->count * sizeof c->by_plain[0]);
        for (size_t i = 0; i < c->count; i++) {
            c->by_plain[i].sku = &c->skus[i];
            sku_plain(str_from(c->skus[i].id), c->by_plain[i].plain);
        }
        qsort(c->by_plain, c->count, sizeof c->by_plain[0], by_plain);
    }
    sku_plain(id, wanted.plain);
    const struct plain_sku *found =
        bsearch(&wanted, c->by_plain, c->count, sizeof c->by_plain[0], by_plain);
    return found != NULL ? found->sku : NULL;
}

enum ctl_exit sku_export(struct ctl *ctl)
{
    const char *name = ctl_text(ctl, "separator");
    char separator = strcmp(name, "semicolon") == 0 ? ';' : strcmp(name, "tab") == 0 ? '\t' : ',';
    struct known_skus cluster = {.count = 0};
    enum ctl_exit rv = known_skus_read(ctl, CTL_TARGET_CHOSEN, 0, &cluster);
    if (rv == CTL_OK) {
        struct text out = TEXT_INIT;
        char export_id[STOCK_EXPORT_ID_SIZE];
        uint8_t random[8];
        size_t with_parts = 0;
        randombytes_buf(random, sizeof random);
        stock_export_id_make(export_id, (int64_t)time(NULL), random);
        stock_file_write_head(&out, separator);
        for (size_t i = 0; i < cluster.count; i++) {
            const struct known_sku *s = &cluster.skus[i];
            if (s->parts_count == 0) {
                stock_file_write_row(&out, separator, str_from(s->id), str_from(s->title),
                                     s->received, export_id);
            } else {
                with_parts++;
            }
        }
        if (with_parts > 0) {
            ctl_say("skipped %zu %s with parts: the file lists the units of the parts",
                    COUNTED(with_parts, "SKU"));
        }
        fwrite(out.data, 1, out.len, ctl->output.file);
        text_close(&out);
    }
    known_skus_clear(&cluster);
    return rv;
}

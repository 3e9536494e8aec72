/* All SKUs of the cluster, and sku export, which writes them as a file. */
#include "tools/ctl/import/known_skus.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "tools/ctl/import/stock_file.h"

void known_skus_clear(struct known_skus *c)
{
    for (size_t i = 0; i < c->count; i++) {
        free(c->skus[i].id);
        free(c->skus[i].title);
    }
    free(c->skus);
    free(c->by_plain);
    *c = (struct known_skus){.count = 0};
}

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct known_sku *)a)->id, ((const struct known_sku *)b)->id);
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
                                     .version = s->version,
                                     .index = pages.page->index};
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
        randombytes_buf(random, sizeof random);
        stock_export_id_make(export_id, (int64_t)time(NULL), random);
        stock_file_write_head(&out, separator);
        for (size_t i = 0; i < cluster.count; i++) {
            const struct known_sku *s = &cluster.skus[i];
            stock_file_write_row(&out, separator, str_from(s->id), str_from(s->title), s->received,
                                 export_id);
        }
        fwrite(out.data, 1, out.len, ctl->output.file);
        text_close(&out);
    }
    known_skus_clear(&cluster);
    return rv;
}

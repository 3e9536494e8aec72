/* What shops say on the pages of their sales (proto/record/sale_page.h). No rule reads it. Since format 4.
 *
 * The page of the sale in slot n has the records from n × PAGE_PARTS on; slot 0 has what all sales show. Its texts stand one
 * behind the other, each behind its length in two bytes. So a new field needs no table of its own. */
#include "engine/sales/sale_page.h"

#include "base/bytes.h"
#include "engine/sales/sale.h"
#include "engine/state/status.h"
#include "engine/views.h"

#define PAGE_SIZE (PAGE_PARTS * sizeof(struct page_part))
_Static_assert(PAGE_TEXTS_SIZE_MAX + 2 * PAGE_FIELD_COUNT <= PAGE_SIZE, "all texts fit");

static struct sale_page unpack(const struct engine *e, uint32_t sale)
{
    struct sale_page page = {.named = 0};
    const uint8_t *at = (const void *)page_part_at(e, sale * PAGE_PARTS);
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        page.texts[i] = (struct str){(const char *)at + 2, load_u16(at)};
        at += 2 + page.texts[i].len;
    }
    return page;
}

enum result page_set(struct engine *e, const struct command *c, struct reply *r)
{
    const struct sale_page *change = &c->page_set.page;
    uint32_t sale = c->page_set.sale.len > 0 ? sale_find(e, c->page_set.sale) : 0;
    if (c->page_set.sale.len > 0 && sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }

    /* Must succeed from here. */
    const struct sale_page before = unpack(e, sale);
    struct page_part parts[PAGE_PARTS];
    memset(parts, 0, sizeof parts);
    struct writer w = writer_init(parts, sizeof parts);
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        struct str text = (change->named >> i & 1) != 0 ? change->texts[i] : before.texts[i];
        writer_u16(&w, (uint16_t)text.len);
        writer_bytes(&w, text.ptr, text.len);
    }
    CHECK(!w.failed);
    for (uint32_t i = 0; i < PAGE_PARTS; i++) {
        if (memcmp(page_part_at(e, sale * PAGE_PARTS + i), &parts[i], sizeof parts[i]) != 0) {
            *page_part_edit(e, sale * PAGE_PARTS + i) = parts[i];
        }
    }
    return RESULT_OK;
}

bool engine_get_page(const struct engine *e, struct str sale, struct sale_page *out)
{
    uint32_t slot = engine_initialized(e) && sale.len > 0 ? sale_find(e, sale) : 0;
    if (!engine_initialized(e) || (sale.len > 0 && slot == 0)) {
        return false;
    }
    const struct sale_page of_all = unpack(e, 0);
    *out = unpack(e, slot);
    for (int i = 0; slot != 0 && i < PAGE_FIELD_COUNT; i++) {
        if (out->texts[i].len > 0) {
            out->named |= 1u << i;
        }
    }
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        /* The words for one picture are wrong for another. */
        bool other_picture = i == PAGE_PICTURE_TEXT && (out->named >> PAGE_PICTURE_URL & 1) != 0;
        if (out->texts[i].len == 0 && !other_picture) {
            out->texts[i] = of_all.texts[i];
        }
    }
    return true;
}

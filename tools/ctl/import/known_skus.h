/* known_skus: all SKUs of the cluster at once, for import, export, audit and restore. */
#ifndef TOOLS_CTL_KNOWN_SKUS_H
#define TOOLS_CTL_KNOWN_SKUS_H

#include "tools/ctl/core/ctl.h"
#include "tools/ctl/import/sku_alike.h"

struct known_part {
    char *sku;
    int64_t quantity;
};

/* The figures of a SKU with parts repeat those of its parts: leave it out of every sum. */
struct known_sku {
    char *id, *title;
    struct known_part *parts; /* NULL: it has stock of its own */
    size_t parts_count;
    int64_t available, reserved, sold, received, missing;
    int64_t withheld; /* see withheld_of_sku */
    int64_t shipped, on_hand, to_restock, moved_ms;
    bool has_moved; /* nodes of 0.7.0 do not report it */
    uint64_t version, stock_version;
    uint64_t index; /* of the log, that these figures reflect */
};

struct plain_sku {
    const struct known_sku *sku;
    char plain[SKU_PLAIN_SIZE];
};

struct known_skus {
    struct known_sku *skus; /* in order of id */
    size_t count;
    uint64_t index;             /* of the log, that the last page reflects */
    struct plain_sku *by_plain; /* private; NULL until it is needed */
};

/* Reads them anew, page by page, as a target (struct ctl_question) has them that has applied the entry min_index. Any
 * other result than CTL_OK was explained, unless a single node was asked; clear it either way. */
enum ctl_exit known_skus_read(struct ctl *ctl, uint64_t target, uint64_t min_index,
                              struct known_skus *c);
void known_skus_clear(struct known_skus *c);
/* NULL: there is no such SKU. */
const struct known_sku *known_skus_find(const struct known_skus *c, struct str id);
/* The first SKU whose ID is `id`, followed by @ and a location. NULL: there is none. */
const struct known_sku *known_skus_find_located(const struct known_skus *c, struct str id);
/* The stock that one unit of a SKU takes: its parts, or the SKU itself. */
struct known_share {
    const struct known_sku *sku;
    int64_t quantity;
};
/* Returns the number of shares; 0 if there is no such SKU. */
size_t known_skus_expand(const struct known_skus *c, struct str id,
                         struct known_share out[static SKU_PARTS_MAX]);
/* Adds the SKUs of `later` that c lacks, without units, as they were at c->index. `later` can then only be cleared. */
void known_skus_add_new(struct known_skus *c, struct known_skus *later);
/* One that looks like this SKU, and may be meant. */
const struct known_sku *known_skus_find_alike(struct known_skus *c, struct str id);

#endif

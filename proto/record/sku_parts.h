/* sku_parts: the SKUs that one unit of a SKU is made of. Since format 5. */
#ifndef PROTO_SKU_PARTS_H
#define PROTO_SKU_PARTS_H

#include <stdint.h>

#include "base/str.h"
#include "proto/limits.h"

struct sku_part {
    struct str sku;
    uint32_t quantity; /* 1..PART_QUANTITY_MAX */
};

struct sku_parts {
    uint32_t count; /* 0..SKU_PARTS_MAX; 0: the SKU has stock of its own */
    struct sku_part items[SKU_PARTS_MAX];
};

#endif

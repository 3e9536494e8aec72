/* kits: the workload's SKUs that are made of parts. The checks read the parts here, and never ask the engine for them. */
#include "tests/sim/workload/workload.h"

const char *const sim_plain_skus[SIM_PLAIN_SKUS] = {
    "sku0", "sku1", "sku2", "sku3", "sku4", "sku5", "c0",  "c1",  "c2",  "c3",  "c4",  "c5",
    "c6",   "c7",   "c8",   "c9",   "c10",  "c11",  "c12", "c13", "c14", "c15", "c16", "c17"};

/* A pack shares the waiting line of its part. */
const struct sim_kit sim_kits[SIM_KITS] = {
    {"pack0", {2, 0, 0, 0, 0, 0}}, {"kit0", {1, 2, 0, 0, 0, 0}},  {"pack2", {0, 0, 1, 0, 0, 0}},
    {"kit2", {0, 0, 1, 1, 1, 0}},  {"pack4", {0, 0, 0, 0, 3, 0}}, {"kit4", {1, 0, 0, 0, 2, 1}},
};

int sim_plain_sku(struct str sku)
{
    for (int i = 0; i < SIM_PLAIN_SKUS; i++) {
        if (str_equal(sku, str_from(sim_plain_skus[i]))) {
            return i;
        }
    }
    return -1;
}

const struct sim_kit *sim_kit_find(struct str sku)
{
    for (int i = 0; i < SIM_KITS; i++) {
        if (str_equal(sku, str_from(sim_kits[i].name))) {
            return &sim_kits[i];
        }
    }
    return NULL;
}

void sim_kit_put(const struct sim_kit *kit, struct command *c)
{
    struct sku_parts *parts = &c->sku_put.parts;
    parts->count = 0;
    for (int i = 0; kit != NULL && i < SIM_PLAIN_SKUS; i++) {
        if (kit->units[i] > 0) {
            parts->items[parts->count++] =
                (struct sku_part){str_from(sim_plain_skus[i]), kit->units[i]};
        }
    }
}

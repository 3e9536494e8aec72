/* Definitions of sales that between them try every pair of interesting values of any two
 * parameters: what two rules do together shows there. For recording decisions. */
#ifndef TESTS_GOLDEN_SALES_H
#define TESTS_GOLDEN_SALES_H

#include "base/prng.h"
#include "proto/record/sale_definition.h"

#define SALES_SKUS 5 /* "A".. */
extern const char *const sales_skus[SALES_SKUS];

/* format: options of later ones are left alone. */
void sales_begin(uint32_t format);

/* Fills in all but id and version, for a sale defined at now_ms. Units that the first SKU should
 * have at its beginning are written to `units`. */
void sales_define(struct prng *p, int64_t now_ms, struct command_sale *d, int64_t *units);

/* Whether every pair has been in a definition. */
bool sales_complete(void);

#endif

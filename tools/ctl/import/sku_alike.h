/* sku_alike: SKUs that are one product to a person, and two to a program. Spreadsheets and typing change
 * a SKU on its way through a file: 4006381333931 comes back as 4006381333931.0, 00412-S as '00412-S.
 * Taken as they stand they would become new products, whose units nobody has.
 *
 * Pure: texts in, texts out. */
#ifndef TOOLS_CTL_SKU_ALIKE_H
#define TOOLS_CTL_SKU_ALIKE_H

#include "base/str.h"
#include "proto/limits.h"

#define SKU_PLAIN_SIZE (ID_SIZE_MAX + 1)

/* The SKU without what only a program can have added: an apostrophe in front, and decimals of zeros
 * behind a number. A part of `sku`, or all of it. */
struct str sku_without_marks(struct str sku);

/* What the SKU has in common with all that look like it: small letters without accents, plain hyphens and digits, no
 * blanks, no marks, no sign in front; a number without leading zeros and separators of thousands. Equal texts: one may
 * be a slip for the other. */
void sku_plain(struct str sku, char out[static SKU_PLAIN_SIZE]);

#endif

/* sheet_date: texts of which a spreadsheet makes a date, and what it makes of them.
 *
 * A spreadsheet knows the months of its user's language, so all of them count here. */
#ifndef TOOLS_CTL_SHEET_DATE_H
#define TOOLS_CTL_SHEET_DATE_H

#include "base/str.h"

/* Whether a spreadsheet would take the text for a date, a time or the like: 3-4, MAR1, 5 pm. */
bool sheet_date_may_become(struct str text);

/* Whether the text looks like a date that a spreadsheet has written: 3. Apr, Mar-04, 3/4/2026. Texts that people write
 * themselves, such as 3-4 or OKT-12, do not. */
bool sheet_date_is_written(struct str text);

#endif

/* sheet_garbled: texts that were UTF-8 once and were read as Windows-1252 on their way: "MÃ¼ller" was "Müller". Every
 * byte of such a text is in order, so only people see it, and buyers would be the first.
 *
 * Pure: texts in, texts out. */
#ifndef TOOLS_CTL_SHEET_GARBLED_H
#define TOOLS_CTL_SHEET_GARBLED_H

#include "base/text.h"

/* Whether the text seems to be one of these. Then *repaired has what it was. */
bool sheet_garbled(struct str text, struct text *repaired);

/* Those of a file. Zero: none yet. */
struct garbled {
    uint32_t rows, line; /* how many; the first one */
    struct str first;    /* its text, which must live as long */
};
void garbled_note(struct garbled *g, uint32_t line, struct str text);
/* Adds a line that tells of them, if there are any. */
void garbled_tell(const struct garbled *g, struct text *notes);

#endif

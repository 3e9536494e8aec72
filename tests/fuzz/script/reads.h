/* reads: checks what engine/views.h shows of a state. A digest covers the stored records, but not the indexes that reads use. */
#ifndef TESTS_FUZZ_SCRIPT_READS_H
#define TESTS_FUZZ_SCRIPT_READS_H

struct engine;

/* Aborts unless both engines list the same records, whatever the page size; each listed record is found by its name; and each
 * search for orders finds those that a plain filter does. */
void reads_check(const struct engine *engine, const struct engine *loaded);

#endif

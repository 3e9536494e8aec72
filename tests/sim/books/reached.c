/* See reached.h. */
#include "tests/sim/books/reached.h"

#include <inttypes.h>
#include <stdio.h>

const char *sim_reached_name(enum sim_reached what)
{
#define X(name, text) text,
    static const char *const names[] = {SIM_REACHED_TABLE(X)};
#undef X
    return names[what];
}

void sim_reached_print(const uint64_t counts[static SIM_REACHED])
{
    for (unsigned i = 0; i < SIM_REACHED; i++) {
        printf("%s %s %" PRIu64, i == 0 ? "reached:" : ",", sim_reached_name((enum sim_reached)i),
               counts[i]);
    }
    printf("\n");
}

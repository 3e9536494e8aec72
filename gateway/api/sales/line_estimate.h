/* line_estimate: what somebody who waits in a line can expect, honestly: whether units reach them, and how long
 * that may take.
 *
 * Pure. Units that are free go to the first in line at once; those that others have ordered and not paid come
 * back when their time to pay is over, but serve first the orders whose units were written off; sold ones do not.
 * How many will not be paid follows from the sale's orders that have ended. An entry that wants more than all these
 * units is never served, and takes none from the entries behind it. */
#ifndef GATEWAY_LINE_ESTIMATE_H
#define GATEWAY_LINE_ESTIMATE_H

#include <stdbool.h>

#include "proto/node.pb-c.h"

enum line_outlook {
    OUTLOOK_LIKELY,   /* enough units are free */
    OUTLOOK_POSSIBLE, /* if others do not pay, and so many may well not */
    OUTLOOK_UNLIKELY, /* as things stand there is none */
};
const char *line_outlook_name(enum line_outlook o); /* "possible" */

struct line_estimate {
    enum line_outlook outlook;
    uint64_t units_left;     /* free, or ordered and not paid, and not missing */
    uint64_t from_ms, to_ms; /* until the turn; both 0 if it is unlikely */
    bool can_be_passed;      /* smaller entries behind it get units that come back one by one */
};

/* Units of the offer that somebody can have at once, those that may be oversold included. */
uint64_t line_units_free(const Holdfast__Offer *o);

/* Of an entry that waits and has a rank. */
struct line_estimate line_estimate_at(const Holdfast__Sale *s, const Holdfast__Entry *e,
                                      int64_t now_ms);

#endif

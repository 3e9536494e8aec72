/* refusal_note: tells the cluster's audit log what the role of an API key did not allow (403): who asked, and for what.
 * docs/internals/design/security.md
 *
 * Few of them: one a second for each caller, and the same one again only after ten minutes. So a program that goes on
 * asking does not push everything else out of the log. Nobody waits for a note; one that cannot be written is lost. */
#ifndef GATEWAY_REFUSAL_NOTE_H
#define GATEWAY_REFUSAL_NOTE_H

#include <stdint.h>

#include "base/name_limit.h"
#include "base/str.h"
#include "net/shared_lock.h"

#define REFUSAL_NOTES_AT_ONCE 5
#define REFUSAL_NOTES_KNOWN   32 /* the newest, to tell what is the same */

struct exchange;

/* In shared memory. A half-written entry affects one note at most. */
struct refusal_notes {
    struct shared_lock lock;
    struct name_limit callers;
    struct {
        uint64_t what, until_ms;
    } known[REFUSAL_NOTES_KNOWN];
    unsigned next; /* place in known */
};

/* The exchange's caller was refused. segments: of the path, as they were sent. Does nothing if no role was the reason, or
 * if it is a user. */
void refusal_note(const struct exchange *x, const struct str *segments);

#endif

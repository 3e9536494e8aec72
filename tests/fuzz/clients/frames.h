/* frames: writes the frames of an HTTP/2 client, and checks those of the gateway. */
#ifndef TESTS_FUZZ_CLIENTS_FRAMES_H
#define TESTS_FUZZ_CLIENTS_FRAMES_H

#include <nghttp2/nghttp2.h>

#include "base/text.h"

#define FRAMES_PREFACE NGHTTP2_CLIENT_MAGIC "\0\0\0\x04\0\0\0\0\0" /* with empty settings */

void frames_add(struct text *t, uint8_t type, uint8_t flags, uint16_t stream, struct str payload);
/* fields has names and values, each on a line. They stay uncompressed, so that mutations reach them. Only a POST leaves the
 * stream open for a body. */
void frames_add_head(struct text *t, uint16_t stream, const char *method, const char *path,
                     const char *fields);
/* Adds a whole body, which ends the stream. */
void frames_add_body(struct text *t, uint16_t stream, struct str body);

/* Aborts unless these are whole frames, whose header blocks decode, begin with a status, and have no field that HTTP/2 forbids.
 * A connection that is closed during a write may be cut off within a frame. */
void frames_check(const struct text *frames, bool may_be_cut_off);

#endif

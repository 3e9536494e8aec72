/* Owns: notes on their way to the cluster, each in memory of its own until the client is done with it. */
#include "gateway/api/upstream/refusal_note.h"

#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

#include "gateway/api/exchange.h"
#include "gateway/api/request/routes.h"
#include "proto/command/command.h"
#include "proto/record/audit.h"

#define INTERVAL_MS 1000
#define AGAIN_MS    600000 /* until the same refusal is noted again */
#define DEADLINE_MS 5000

struct note {
    struct client_submit submit;
    struct author author;
    uint8_t command[512];
};

static void submit_cb(struct client_submit *submit, enum client_outcome outcome,
                      const struct reply *reply)
{
    (void)outcome;
    (void)reply;
    free(container_of(submit, struct note, submit));
}

/* Method and path. User ids do not belong into logs. */
static struct str describe(const struct exchange *x, const struct str *segments, struct out *o)
{
    const char *method = llhttp_method_name((llhttp_method_t)x->http.request.method);
    out_format(o, "%s ", method);
    for (unsigned i = 0; i < x->route->segments_count; i++) {
        struct str own = x->route->segments[i];
        out_char(o, '/');
        out_str(o, str_equal(own, STR_LITERAL("{user}")) ? own : segments[i]);
    }
    for (size_t i = 0; i < o->size; i++) {
        o->data[i] = o->data[i] >= ' ' && o->data[i] < 0x7F ? o->data[i] : '?';
    }
    return (struct str){o->data, (uint32_t)(o->size < KEY_SIZE_MAX ? o->size : KEY_SIZE_MAX)};
}

/* Whether one may be written now, that says this. */
static bool take_turn(struct refusal_notes *n, const struct exchange *x, struct str about)
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    uint64_t who = XXH3_64bits(x->caller.name, strlen(x->caller.name));
    uint64_t what = XXH3_64bits_withSeed(about.ptr, about.len, who);
    for (size_t i = 0; i < REFUSAL_NOTES_KNOWN; i++) {
        if (n->known[i].what == what && n->known[i].until_ms > now_ms) {
            return false;
        }
    }
    if (!name_limit_take(&n->callers, x->caller.name, REFUSAL_NOTES_AT_ONCE, INTERVAL_MS, now_ms)) {
        return false;
    }
    n->known[n->next].what = what;
    n->known[n->next].until_ms = now_ms + AGAIN_MS;
    n->next = (n->next + 1) % REFUSAL_NOTES_KNOWN;
    return true;
}

static void submit(const struct exchange *x, struct str about)
{
    struct gateway *g = x->gateway;
    struct note *n = check_malloc(sizeof *n);
    char role[16], key[sizeof x->caller.name + sizeof role + 8];
    roles_list((unsigned)x->caller.role, role, sizeof role);
    snprintf(key, sizeof key, "key %s, %s", x->caller.name,
             role); /* also where the log names the gateway alone */
    struct command c = {.kind = COMMAND_NOTE,
                        .note = {.action = AUDIT_HTTP,
                                 .outcome = AUDIT_FORBIDDEN,
                                 .about = about,
                                 .reason = str_from(key)}};
    size_t size = command_encode(&c, n->command, sizeof n->command);
    CHECK(size > 0);
    author_write(&n->author, x);
    if (client_submit(g->client, &n->submit, n->command, size, uv_now(g->http.loop) + DEADLINE_MS,
                      submit_cb) == CLIENT_OK) {
        client_submit_author(&n->submit, &n->author.names);
    } else {
        free(n);
    }
}

void refusal_note(const struct exchange *x, const struct str *segments)
{
    char memory[KEY_SIZE_MAX];
    struct out text;
    if (x->refusal != PROBLEM_FORBIDDEN || x->caller.role == ROLE_USER) {
        return;
    }
    out_init(&text, memory, sizeof memory);
    struct str about = describe(x, segments, &text);
    struct refusal_notes *notes = x->gateway->shared->refusal_notes;
    (void)shared_lock_take(&notes->lock);
    bool has_turn = take_turn(notes, x, about);
    shared_lock_release(&notes->lock);
    if (has_turn) {
        submit(x, about);
    }
    out_close(&text);
}

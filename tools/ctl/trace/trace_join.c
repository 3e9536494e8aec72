#include "tools/ctl/trace/trace_join.h"

#include <stdlib.h>

#include "base/check.h"

#define DEPTH_MAX 8 /* of spans within spans; a ring of them ends here, too */

/* ---- spans by their ids ---- */

/* The place of this span, or a free one. */
static uint32_t *find_place(struct trace_join *j, const uint64_t trace_id[static 2], uint64_t id)
{
    uint64_t hash = (id ^ trace_id[0] ^ trace_id[1]) * 0x9e3779b97f4a7c15;
    for (size_t i = hash >> 32;; i++) {
        uint32_t *place = &j->places[i & (j->places_count - 1)];
        const struct trace_span *span = *place > 0 ? &j->spans.items[*place - 1] : NULL;
        if (span == NULL || (span->id == id && span->trace_id[0] == trace_id[0] &&
                             span->trace_id[1] == trace_id[1])) {
            return place;
        }
    }
}

static void index_spans(struct trace_join *j)
{
    struct trace_spans *s = &j->spans;
    size_t kept = 0;
    while (j->places_count < 2 * s->count) {
        j->places_count = j->places_count > 0 ? 2 * j->places_count : 1024;
    }
    free(j->places);
    j->places = check_calloc(j->places_count, sizeof *j->places);
    for (size_t i = 0; i < s->count; i++) {
        uint32_t *place = find_place(j, s->items[i].trace_id, s->items[i].id);
        if (*place > 0) { /* written twice */
            free(s->items[i].labels);
            continue;
        }
        s->items[kept++] = s->items[i];
        *place = (uint32_t)kept;
    }
    s->count = kept;
}

static struct trace_span *find_root(struct trace_join *j, struct trace_span *span)
{
    for (int depth = 0; span->stage != TRACE_REQUEST && depth < DEPTH_MAX; depth++) {
        uint32_t place = *find_place(j, span->trace_id, span->parent_id);
        if (place == 0) {
            return NULL;
        }
        span = &j->spans.items[place - 1];
    }
    return span->stage == TRACE_REQUEST ? span : NULL;
}

/* ---- requests ---- */

static void measure(struct trace_request *r)
{
    uint64_t *ns = r->ns, last_ns = 0, way_ns = 0;
    for (const struct trace_span *s = r->span; s != NULL; s = s->next) {
        uint64_t took_ns = s->end_ns - s->start_ns;
        r->has[s->stage] = true;
        if (s->stage != TRACE_FOLLOW) {
            ns[s->stage] += took_ns;
        } else if (s->end_ns >= last_ns) {
            ns[s->stage] = took_ns;
            last_ns = s->end_ns;
        }
    }
    if (r->has[TRACE_CLUSTER] && r->has[TRACE_LEAD] && ns[TRACE_LEAD] <= ns[TRACE_CLUSTER]) {
        r->has[TRACE_NETWORK] = true;
        ns[TRACE_NETWORK] = ns[TRACE_CLUSTER] - ns[TRACE_LEAD];
    }
    for (int i = 0; i < TRACE_WAY_LENGTH; i++) {
        way_ns += trace_way[i] != TRACE_OTHER ? ns[trace_way[i]] : 0;
    }
    r->has[TRACE_OTHER] = way_ns < ns[TRACE_REQUEST];
    ns[TRACE_OTHER] = r->has[TRACE_OTHER] ? ns[TRACE_REQUEST] - way_ns : 0;
}

/* Gives the requests of which a span is among the first `old` ones. */
static void take_requests(struct trace_join *j, size_t old)
{
    struct trace_span *items = j->spans.items;
    for (size_t i = 0; i < j->spans.count; i++) {
        items[i].next = NULL;
        items[i].root = find_root(j, &items[i]);
    }
    for (size_t i = j->spans.count; i-- > 0;) {
        struct trace_span *root = items[i].root;
        if (root != NULL && root != &items[i]) {
            items[i].next = root->next;
            root->next = &items[i];
        }
    }
    for (size_t i = 0; i < old; i++) {
        struct trace_span *root = items[i].root;
        if (root != NULL && !root->taken) {
            struct trace_request r = {.span = root};
            measure(&r);
            j->take(j->context, &r);
            root->taken = true;
        }
        j->strays += root == NULL ? 1 : 0;
    }
}

void trace_join_run(struct trace_join *j, bool last)
{
    struct trace_spans *s = &j->spans;
    if (s->count < 2 * TRACE_JOIN_SPANS && !last) {
        return;
    }
    index_spans(j);
    size_t old = last ? s->count : s->count / 2, kept = 0;
    take_requests(j, old);
    for (size_t i = 0; i < s->count; i++) {
        s->items[i].taken = i < old || (s->items[i].root != NULL && s->items[i].root->taken);
    }
    for (size_t i = 0; i < s->count; i++) {
        if (s->items[i].taken) {
            free(s->items[i].labels);
        } else {
            s->items[kept++] = s->items[i];
        }
    }
    s->count = kept;
}

void trace_join_close(struct trace_join *j)
{
    trace_spans_close(&j->spans);
    free(j->places);
    j->places = NULL;
}

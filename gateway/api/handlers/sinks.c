/* Webhooks and other sinks of events: which of them are behind, by how much, and why. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "net/client/sink_health.h"

static void write_sink(struct json_writer *w, const Holdfast__Sink *s)
{
    json_object_begin(w);
    json_put(w, "name", text, str_from(s->name));
    json_put(w, "kind", text, str_from(s->kind));
    json_put(w, "state", text, str_from(sink_health_of(s).state));
    if (s->trouble[0] != '\0') {
        json_put(w, "reason", text, str_from(s->trouble));
    }
    if (s->away) {
        json_put(w, "away_ms", uint, s->away_ms);
    }
    json_put(w, "events_pending", uint, s->pending);
    json_put(w, "lag_ms", uint, s->lag_ms);
    json_put(w, "events_refused", uint, s->retry);
    json_put(w, "events_waiting", uint, s->waiting);
    json_put(w, "events_dead", uint, s->dead);
    json_put(w, "checkout_service", bool, sink_feeds_checkout(s));
    json_object_end(w);
}

static void listed(struct exchange *x, const Holdfast__Response *r)
{
    struct json_writer w = reads_page_begin(x);
    for (size_t i = 0; i < r->sinks->n_items; i++) {
        write_sink(&w, r->sinks->items[i]);
    }
    reads_page_end(x, &w, r);
}

void sinks_list(struct exchange *x)
{
    Holdfast__ListSinks list = HOLDFAST__LIST_SINKS__INIT;
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_SINKS, &list, 0, listed);
}

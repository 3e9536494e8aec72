/* See persister_figures.h. */
#include "storage/postgres/writer/persister_figures.h"

#include <stdio.h>

#include "base/metrics.h"

/* More labels for the server's own: "server=\"b\"" and what comes after. */
static const char *label(const struct persister_figures *f, const char *more, char out[static 96])
{
    if (f->is_only) {
        snprintf(out, 96, "%s", more);
    } else {
        snprintf(out, 96, "server=\"%s\"%s%s", f->status.name, more[0] != '\0' ? "," : "", more);
    }
    return out;
}

static void write_rows(const struct persister_figures *figures, size_t count, struct text *t)
{
    static const char *const tables[COPY_COUNT] = {
        [COPY_ORDERS] = "table=\"orders\"",     [COPY_ORDER_LINES] = "table=\"order_lines\"",
        [COPY_PAYMENTS] = "table=\"payments\"", [COPY_STOCK_CHANGES] = "table=\"stock_changes\"",
        [COPY_OUTBOX] = "table=\"outbox\"",
    };
    char labels[96];
    metrics_family(t, "holdfast_persist_batch_rows_total", "counter",
                   "Rows inserted into PostgreSQL. Labels: server, table.");
    for (size_t i = 0; i < count; i++) {
        for (int k = 0; k < COPY_COUNT; k++) {
            metrics_sample_u64(t, "holdfast_persist_batch_rows_total",
                               label(&figures[i], tables[k], labels), figures[i].rows[k]);
        }
    }
}

enum figure { CONNECTED, FENCED, QUEUE, SHARDS, SEQUENCE, EVENTS, TRANSACTIONS, ERRORS, CONNECTS };

static uint64_t value_of(const struct persister_figures *f, enum figure figure)
{
    const struct persister_status *s = &f->status;
    const uint64_t values[] = {
        [CONNECTED] = s->connected,
        [FENCED] = s->fenced,
        [QUEUE] = s->queue_events,
        [SHARDS] = s->shards,
        [SEQUENCE] = s->persisted_sequence,
        [EVENTS] = s->events_total,
        [TRANSACTIONS] = s->transactions_total,
        [ERRORS] = s->errors_total,
        [CONNECTS] = f->streams,
    };
    return values[figure];
}

void persister_figures_write(const struct persister_figures *figures, size_t count, struct text *t)
{
    static const struct {
        const char *name, *type, *help;
    } families[] = {
        [CONNECTED] =
            {"holdfast_persist_connected", "gauge",
             "1 while this node is connected to PostgreSQL as its writer. Labels: server."},
        [FENCED] = {"holdfast_persist_fenced", "gauge",
                    "1 when a newer leader has taken over writing to PostgreSQL. Labels: server."},
        [QUEUE] = {"holdfast_persist_queue_events", "gauge",
                   "Events handed to the persister and not committed. Labels: server."},
        [SHARDS] = {"holdfast_persist_shards", "gauge",
                    "Shards on the PostgreSQL server, as last seen by the leader. Labels: server."},
        [SEQUENCE] = {"holdfast_persist_sequence", "gauge",
                      "All events up to this sequence are committed. Labels: server."},
        [EVENTS] = {"holdfast_persist_events_total", "counter",
                    "Events committed to PostgreSQL. Labels: server."},
        [TRANSACTIONS] = {"holdfast_persist_transactions_total", "counter",
                          "Transactions committed to PostgreSQL. Labels: server."},
        [ERRORS] = {"holdfast_persist_errors_total", "counter",
                    "Times that writing failed and was started again. Labels: server."},
        [CONNECTS] =
            {"holdfast_persist_connects_total", "counter",
             "Times that this node connected to PostgreSQL and became its writer. Labels: server."},
    };
    char labels[96];
    for (int k = 0; k <= CONNECTS; k++) {
        metrics_family(t, families[k].name, families[k].type, families[k].help);
        for (size_t i = 0; i < count; i++) {
            metrics_sample_u64(t, families[k].name, label(&figures[i], "", labels),
                               value_of(&figures[i], (enum figure)k));
        }
    }
    write_rows(figures, count, t);
    metrics_family(
        t, "holdfast_persist_transaction_duration_seconds", "histogram",
        "Duration of a transaction, from BEGIN to the response to COMMIT. Labels: server.");
    for (size_t i = 0; i < count; i++) {
        metrics_histogram_seconds(t, "holdfast_persist_transaction_duration_seconds",
                                  label(&figures[i], "", labels), &figures[i].duration);
    }
}

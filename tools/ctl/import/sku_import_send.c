/* The commands of an import, many at once. Each step has a key that is the same in every run: see sku_import.c. */
#include <ctype.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "proto/command/capacity.h"
#include "proto/command/command.h"
#include "tools/ctl/import/sku_import.h"

#define FLIGHTS 1024

struct flight { /* a command that waits for its answer */
    struct client_submit req;
    struct import *import;
    struct change *change;
    uint8_t command[512];
};

/* The same step has the same key in every run. */
static void make_key(const struct import *m, const struct change *c, bool put,
                     char key[static CTL_KEY_SIZE + 8])
{
    const char *given = ctl_text(m->ctl, "idempotency-key");
    uint64_t version = c->now != NULL ? c->now->version : 0;
    struct text step = TEXT_INIT;
    if (!put && m->counted_at_ms != 0) {
        text_appendf(&step, "count %" PRIu64 " ", c->stock_version);
    } else if (!put && m->file.adds) {
        text_appendf(&step, "delivery %s %u ", m->delivery,
                     m->deliveries[c->row - m->file.rows].refused);
    } else {
        text_appendf(&step, "%s %u %d ", given != NULL ? given : "", m->attempt, put ? 1 : 0);
    }
    if (put) {
        text_appendf(&step, "%" PRIu64 " %.*s ", version, (int)c->row->title.len,
                     c->row->title.ptr);
    } else if (!m->file.adds) {
        text_appendf(&step, "%" PRId64 " %" PRId64 " ", c->before, c->after);
    }
    text_append_str(&step, c->row->sku);
    uint8_t hash[16];
    crypto_generichash(hash, sizeof hash, (const uint8_t *)step.data, step.len, NULL, 0);
    memcpy(key, "import-", 7);
    sodium_bin2hex(key + 7, 2 * sizeof hash + 1, hash, sizeof hash);
    text_close(&step);
}
_Static_assert(CTL_KEY_SIZE + 8 >= 7 + 2 * 16 + 1, "prefix, hash and NUL");

static void answered(struct client_submit *req, enum client_outcome outcome,
                     const struct reply *reply);

static void stop(struct import *m, enum client_outcome outcome)
{
    if (m->stop) {
        return; /* said once */
    }
    bool refused = outcome == CLIENT_LOW_SPACE;
    m->stop = true;
    m->rv = outcome == CLIENT_UNKNOWN     ? CTL_UNKNOWN
            : outcome == CLIENT_MALFORMED ? CTL_USAGE
            : refused                     ? CTL_REFUSED
                                          : CTL_UNREACHABLE;
    ctl_say("the import was interrupted: %s",
            outcome == CLIENT_UNKNOWN      ? "the request timed out"
            : outcome == CLIENT_LOW_SPACE  ? "the leader's disk is short of space"
            : outcome == CLIENT_QUEUE_FULL ? "the leader's queue is full"
            : outcome == CLIENT_MALFORMED
                ? "a value is outside the limits in docs/reference/limits.md"
                : "no leader responds");
}

static void submit(struct flight *f, bool put)
{
    struct import *m = f->import;
    const struct change *c = f->change;
    char key[CTL_KEY_SIZE + 8];
    struct command command = {.scope = STR_LITERAL(CTL_SCOPE)};
    make_key(m, c, put, key);
    command.key = str_from(key);
    if (put) {
        command.kind = COMMAND_SKU_PUT;
        command.sku_put.sku = c->row->sku;
        command.sku_put.title = c->row->title;
        command.sku_put.expected_version = c->now != NULL ? c->now->version : 0;
    } else if (m->counted_at_ms != 0) {
        command.kind = COMMAND_STOCK_COUNT;
        command.stock_count.sku = c->row->sku;
        command.stock_count.is_on_hand = true;
        command.stock_count.counted = MAX(c->row->counted, 0);
        command.stock_count.unshipped = -1;
        command.stock_count.stock_version = c->stock_version;
        command.stock_count.reason = str_from(ctl_text(m->ctl, "reason"));
        command.stock_count.by = str_from(m->ctl->author);
    } else {
        command.kind = COMMAND_STOCK_ADJUST;
        command.stock_adjust.sku = c->row->sku;
        command.stock_adjust.delta = c->after - c->before;
        command.stock_adjust.reason = str_from(ctl_text(m->ctl, "reason"));
        command.stock_adjust.by = str_from(m->ctl->author);
    }
    size_t size = command_encode(&command, f->command, sizeof f->command);
    uint64_t deadline_ms = uv_now(client_sync_loop(m->ctl->session)) + m->ctl->timeout_ms;
    enum client_outcome outcome = client_submit(client_sync_client(m->ctl->session), &f->req,
                                                f->command, size, deadline_ms, answered);
    if (outcome != CLIENT_OK) {
        stop(m, outcome);
        return;
    }
    m->in_flight++;
}

/* A count of the units on hand needs the stock version, so its new SKUs are created in a pass of their own. */
static bool is_due(const struct import *m, const struct change *c)
{
    if (m->counted_at_ms == 0) {
        return true;
    }
    if (m->is_creating) {
        return c->put;
    }
    return !c->overtaken && c->stock_version != 0 && c->after != c->before;
}

static void start_next(struct flight *f)
{
    struct import *m = f->import;
    while (m->next < m->count && !is_due(m, &m->changes[m->next])) {
        m->next++;
    }
    if (!m->stop && m->next < m->count) {
        f->change = &m->changes[m->next++];
        submit(f, m->counted_at_ms != 0 ? m->is_creating : f->change->put);
    }
}

static const char *explain_capacity(const struct reply *reply)
{
    return reply->detail == LIMIT_IDEMPOTENCY
               ? "the limit idempotency_max has been reached, and each changed row needs a key"
               : "the limit skus_max has been reached";
}

static const char *explain_refusal(const struct reply *reply)
{
    return reply->result == RESULT_INSUFFICIENT_STOCK ? "its units were sold during the import"
           : reply->result == RESULT_STALE_VERSION    ? "its title was changed during the import"
           : reply->result == RESULT_CAPACITY         ? explain_capacity(reply)
           : reply->result == RESULT_BACKLOG_FULL ? "PostgreSQL is too far behind: try again later"
                                                  : "refused";
}

static void refuse_row(struct import *m, const struct change *c, const struct reply *reply)
{
    const char *why = explain_refusal(reply);
    const char *code = result_code((enum result)reply->result);
    if (reply->result == RESULT_INSUFFICIENT_STOCK && m->file.skips_bad_rows) {
        stock_row_fault(&m->file, c->row, "'%.*s': %s (%s)", (int)c->row->sku.len, c->row->sku.ptr,
                        why, code);
        if (c->now != NULL) { /* The warning needs the current figure. */
            m->known.skus[c->now - m->known.skus].available = reply->available;
        }
        return;
    }
    stock_file_fault(&m->file, c->row->line, "'%.*s': %s (%s)", (int)c->row->sku.len,
                     c->row->sku.ptr, why, code);
    m->refused = true;
}

/* The cluster knows the key of a delivery. */
static void note_known_delivery(struct import *m, const struct change *c, enum result result)
{
    struct delivery *d = &m->deliveries[c->row - m->file.rows];
    if (result != RESULT_OK && result != RESULT_IDEMPOTENCY_KEY_REUSED) {
        d->refused++; /* as it was then: the next key asks again */
        return;
    }
    int64_t units = c->after - c->before;
    d->counted = true;
    d->key_reused = result == RESULT_IDEMPOTENCY_KEY_REUSED;
    m->again_rows += c->put ? 0 : 1;
    m->again_added += units > 0 ? units : 0;
    m->again_taken += units < 0 ? -units : 0;
}

/* A key is reused if another import has sent this count with another reason, and has thus moved the shelf. */
static void note_count_on_hand(struct import *m, struct change *c, const struct reply *reply)
{
    if (reply->result == RESULT_OK && m->is_creating) {
        c->is_created = true;
    } else if (reply->result == RESULT_OK) {
        c->is_counted = true;
        c->missing = reply->missing_units;
    } else if (reply->result == RESULT_STALE_VERSION ||
               reply->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        /* A SKU that someone else has created may still be empty. */
        c->overtaken = !m->is_creating;
    } else {
        stock_file_fault(&m->file, c->row->line, "'%.*s': %s (%s)", (int)c->row->sku.len,
                         c->row->sku.ptr,
                         reply->result == RESULT_INSUFFICIENT_STOCK
                             ? "it would have more than 1000000000000 units"
                             : explain_refusal(reply),
                         result_code((enum result)reply->result));
        m->refused = true;
    }
}

static void answered(struct client_submit *req, enum client_outcome outcome,
                     const struct reply *reply)
{
    struct flight *f = container_of(req, struct flight, req);
    struct import *m = f->import;
    bool put = f->command[0] == COMMAND_SKU_PUT;
    m->in_flight--;
    if (outcome != CLIENT_OK) {
        stop(m, outcome);
        return;
    }
    if (m->counted_at_ms != 0) {
        note_count_on_hand(m, f->change, reply);
        start_next(f);
        return;
    }
    /* KEY_REUSED: the same step was done with another reason. */
    bool replayed =
        reply->result == RESULT_IDEMPOTENCY_KEY_REUSED || (reply->flags & REPLY_REPLAYED) != 0;
    m->replayed = m->replayed || replayed;
    if (replayed && !put && m->file.adds) {
        note_known_delivery(m, f->change, (enum result)reply->result);
    } else if (!put && m->file.adds && reply->result == RESULT_OK) {
        m->deliveries[f->change->row - m->file.rows].added = true;
    }
    if (reply->result != RESULT_OK) {
        if (!replayed) {
            refuse_row(m, f->change, reply);
        }
    } else if (put && f->change->after != f->change->before) {
        submit(f, false);
        return;
    } else {
        m->done++;
    }
    start_next(f);
}

void import_send(struct import *m)
{
    uv_loop_t *loop = client_sync_loop(m->ctl->session);
    struct flight *flights = check_calloc(FLIGHTS, sizeof flights[0]);
    uv_update_time(loop);
    m->replayed = false;
    for (size_t i = 0; i < FLIGHTS; i++) {
        flights[i].import = m;
        start_next(&flights[i]);
    }
    while (m->in_flight > 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
    free(flights);
}

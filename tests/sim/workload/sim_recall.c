/* Orders that left memory, as the database of the simulator has them: commands about them, and the
 * recalls that a leader makes of what it reads there (server/group/recalls.c). A recall goes its own way
 * afterwards: late, twice, or through another leader. */
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "tests/sim/sim_machine.h"
#include "tests/sim/sim_rows.h"
#include "tests/sim/workload/workload.h"

#include "base/check.h"

#define EPOCH_2000_MS 946684800000ll
#define TRIES         16

const struct sim_rows *sim_machine_engine_rows;

static const struct sim_row_order *random_row(struct prng *prng)
{
    const struct sim_rows *r = sim_machine_engine_rows;
    for (int i = 0; r != NULL && r->counts[ROW_ORDER] > 0 && i < TRIES; i++) {
        const struct sim_row *row = &r->rows[prng_below(prng, r->count)];
        if (row->table == ROW_ORDER) {
            return &row->order;
        }
    }
    return NULL;
}

uint64_t sim_machine_old_order(struct prng *prng, struct order_view *order)
{
    const struct sim_row_order *o = random_row(prng);
    const struct sim_row *line =
        o != NULL ? sim_rows_find(sim_machine_engine_rows, ROW_LINE, sim_row_line_key(o->id, 1))
                  : NULL;
    if (line == NULL) {
        return 0;
    }
    order->amount = o->amount;
    order->lines_count = 1;
    order->lines[0].sku = str_from(line->line.sku);
    return o->id;
}

static uint8_t status_of(const char *name)
{
    uint8_t status = ORDER_PENDING_PAYMENT;
    while (strcmp(order_status_name((enum order_status)status), name) != 0) {
        CHECK(++status <= ORDER_REFUNDED);
    }
    return status;
}

const struct sim_row_payment *sim_recall_payment(const struct sim_rows *r, uint64_t order)
{
    const struct sim_row_payment *newest = NULL;
    for (size_t i = 0; i < r->count; i++) {
        const struct sim_row_payment *p = &r->rows[i].payment;
        if (r->rows[i].table == ROW_PAYMENT && p->order == order &&
            (strcmp(p->outcome, "paid") == 0 || strcmp(p->outcome, "refund_due") == 0) &&
            (newest == NULL || newest->sequence < p->sequence)) {
            newest = p;
        }
    }
    return newest;
}

static int64_t ms_of(int64_t us)
{
    return us / 1000 + EPOCH_2000_MS;
}

bool sim_machine_recall(struct prng *prng, const struct engine *e, struct command *c)
{
    return sim_recall_row(e, random_row(prng), c);
}

bool sim_recall_row(const struct engine *e, const struct sim_row_order *o, struct command *c)
{
    static struct order_view view;
    const struct sim_rows *r = sim_machine_engine_rows;
    if (o == NULL || engine_get_order(e, o->id, &view) ||
        r->watermarks[o->shard].sequence < engine_events_acked(e, (uint32_t)o->shard)) {
        return false; /* it is in memory, or a fail-over lost what was acknowledged: ARCHIVE_AWAY */
    }
    struct order_view *q = &c->order_recall.order;
    *c = (struct command){.kind = COMMAND_ORDER_RECALL, .scope = STR_LITERAL("sys")};
    q->id = o->id;
    c->order_recall.read_index = engine_index(e);
    q->status = status_of(o->status);
    q->version = o->version;
    q->sale = str_from(o->sale);
    q->user = str_from(o->user);
    q->reference = str_from(o->reference);
    const struct sim_row_payment *payment = sim_recall_payment(r, o->id);
    bool late = payment != NULL && strcmp(payment->outcome, "refund_due") == 0;
    bool consumes = q->status == ORDER_REFUNDED && !late && engine_format(e) >= 5;
    q->payment = str_from(payment != NULL ? payment->payment : "");
    memcpy(q->currency, o->currency, sizeof q->currency);
    q->amount = o->amount;
    q->refunded_amount =
        q->status == ORDER_PAID || q->status == ORDER_REFUND_DUE ? o->refunded_amount : 0;
    q->created_ms = ms_of(o->created);
    q->pay_by_ms = ms_of(o->pay_by);
    q->changed_ms = ms_of(o->changed);
    q->changed_index = o->changed_index;
    q->from_line = o->from_line != 0;
    q->replaces = o->replaces;
    q->replaced_by = o->replaced_by;
    q->rehearsal = o->rehearsal != 0;
    q->paid_with = o->total.paid_with;
    q->extras.count = (uint32_t)o->total.extras_count;
    for (uint32_t i = 0; i < q->extras.count; i++) {
        q->extras.items[i] =
            (struct extra){str_from(o->total.extras[i].label), o->total.extras[i].amount};
    }
    const struct sim_row *line;
    while (q->lines_count < ORDER_LINES_MAX &&
           (line = sim_rows_find(r, ROW_LINE, sim_row_line_key(o->id, q->lines_count + 1u))) !=
               NULL) {
        q->lines[q->lines_count].sku = str_from(line->line.sku);
        q->lines[q->lines_count].quantity = (uint32_t)line->line.quantity;
        q->lines[q->lines_count].refunded =
            q->status == ORDER_PAID ? o->refunded[q->lines_count] : 0;
        q->lines[q->lines_count].consumed = consumes ? o->consumed[q->lines_count] : 0;
        q->lines[q->lines_count++].unit_price = line->line.unit_price;
    }
    return true;
}

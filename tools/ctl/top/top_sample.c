/* What nodes say, once a second, and the rates between two answers: see top.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/records.h"
#include "tools/ctl/cluster/survey.h"
#include "tools/ctl/top/top.h"

#define SEARCH_EACH 10 /* samples: for sales that have opened, for stock and for webhooks */

struct node_before {
    uint64_t id;
    char *metrics;
};

struct sale_before {
    char id[ID_SIZE_MAX + 1];
    uint64_t placed, paid;
    uint64_t recent; /* orders between the last two searches */
};

/* What the leader had counted in all sales. Each node has its own counts, so they can be compared only within a term. */
struct totals_before {
    uint64_t term, placed, paid;
};

/* A search through all open sales. */
struct search {
    json_t *sales;           /* for each ID: [placed, paid] */
    uint64_t at_ms, span_ms; /* the span since the previous search is 0 for the first */
    double placed, paid;     /* the growth in the sales that both have found */
    bool has_catalogue;
};

struct top_sampler {
    struct ctl *ctl;
    uint64_t count, at_ms, before_ms; /* samples; of this one and the one before */
    struct node_before nodes[CTL_NODES_MAX];
    struct sale_before sales[TOP_SALES_MAX];
    size_t sales_count;
    struct totals_before totals;
    struct search search; /* the last one */
    json_int_t running;   /* sales that are open, also those that are not followed */
    bool sales_hidden;    /* our credential does not allow to read them */
    json_t *webhooks;     /* pending, lag_ms; NULL: not known */
    json_t *stock;        /* from top_read_stock; NULL also if no catalogue sale is open */
};

struct top_sampler *top_sampler_open(struct ctl *ctl)
{
    struct top_sampler *s = check_calloc(1, sizeof *s);
    s->ctl = ctl;
    return s;
}

void top_sampler_close(struct top_sampler *s)
{
    for (size_t i = 0; i < CTL_NODES_MAX; i++) {
        free(s->nodes[i].metrics);
    }
    json_decref(s->search.sales);
    json_decref(s->webhooks);
    json_decref(s->stock);
    free(s);
}

/* ---- figures ---- */

static json_t *number_or_null(double value)
{
    return value < 0 ? json_null() : json_integer((json_int_t)(value + 0.5));
}

static json_t *rate(const struct top_sampler *s, double growth)
{
    double seconds = (double)(s->at_ms - s->before_ms) / 1e3;
    return number_or_null(growth < 0 || s->before_ms == 0 || seconds <= 0 ? -1 : growth / seconds);
}

/* Commands that the engine refused, by all reasons, and the commonest. */
static void put_refusals(const struct top_sampler *s, json_t *sample, const char *metrics,
                         const char *before)
{
    static const char prefix[] = "\nholdfast_orders_total{result=\"";
    double sum = before[0] != '\0' ? 0 : -1, most = 0;
    char reason[64] = "";
    for (const char *at = metrics; sum >= 0 && (at = strstr(at, prefix)) != NULL;) {
        char name[160];
        at += sizeof prefix - 1;
        int len = (int)strcspn(at, "\"");
        snprintf(name, sizeof name, "%s%.*s\"}", prefix + 1, len, at);
        double growth = strncmp(at, "OK\"", 3) == 0 ? 0 : top_growth(metrics, before, name);
        sum += growth > 0 ? growth : 0;
        if (growth > most) {
            most = growth;
            snprintf(reason, sizeof reason, "%.*s", len, at);
        }
    }
    json_object_set_new(sample, "refused_per_second", rate(s, sum));
    json_object_set_new(sample, "refused_most", ctl_text_or_null(reason));
}

/* ---- nodes ---- */

static struct node_before *find_before(struct top_sampler *s, uint64_t id)
{
    struct node_before *free_one = NULL;
    for (size_t i = 0; i < CTL_NODES_MAX; i++) {
        if (s->nodes[i].id == id) {
            return &s->nodes[i];
        }
        free_one = free_one == NULL && s->nodes[i].id == 0 ? &s->nodes[i] : free_one;
    }
    free_one = free_one != NULL ? free_one : &s->nodes[0];
    free_one->id = id;
    return free_one;
}

static void put_leader(const struct top_sampler *s, json_t *sample, const char *metrics,
                       const char *before)
{
    static const char commit[] = "holdfast_commit_duration_seconds";
    json_object_set_new(sample, "commit_p50_us",
                        number_or_null(top_quantile_us(metrics, before, commit, 0.5)));
    json_object_set_new(sample, "commit_p99_us",
                        number_or_null(top_quantile_us(metrics, before, commit, 0.99)));
    json_object_set_new(sample, "queue",
                        number_or_null(top_figure(metrics, "holdfast_proposals_pending")));
    put_refusals(s, sample, metrics, before);
}

/* What the metrics of a node add to its record, and those of the leader to the sample. */
static void put_metrics(struct top_sampler *s, json_t *sample, json_t *node, uint64_t id,
                        bool leads)
{
    Holdfast__Response *response = NULL;
    const char *wrong;
    if (ctl_may(s->ctl, CREDENTIAL_READS_CLUSTER) &&
        ctl_ask_quietly(s->ctl, ASK(METRICS, NULL, id, .timeout_ms = ctl_node_patience_ms(s->ctl)),
                        &response, &wrong) == CTL_OK) {
        struct node_before *before = find_before(s, id);
        const char *old = before->metrics != NULL ? before->metrics : "";
        const char *new = response->metrics;
        double sum = top_growth(new, old, "holdfast_append_duration_seconds_sum");
        double count = top_growth(new, old, "holdfast_append_duration_seconds_count");
        json_object_set_new(node, "write_us", number_or_null(count > 0 ? 1e6 * sum / count : -1));
        if (leads) {
            put_leader(s, sample, new, old);
        }
        free(before->metrics);
        before->metrics = check_strdup(new);
    }
    ctl_free(response);
}

static void put_nodes(struct top_sampler *s, json_t *sample, struct survey *survey)
{
    const Holdfast__NodeStatusResult *leader = survey->view.leader;
    json_t *node;
    size_t i;
    json_array_foreach(survey->nodes, i, node)
    {
        const Holdfast__NodeStatusResult *status = survey->view.members[i].status;
        if (status == NULL) {
            continue;
        }
        uint64_t newest = leader != NULL ? leader->last_index : status->last_index;
        uint64_t behind = newest > status->applied_index ? newest - status->applied_index : 0;
        json_object_set_new(node, "behind", ctl_json_u64(behind));
        put_metrics(s, sample, node, status->id, status == leader);
    }
    json_object_set(sample, "members", survey->nodes);
}

/* ---- sales ---- */

static bool sells_less(const struct sale_before *a, const struct sale_before *b)
{
    return a->recent != b->recent ? a->recent < b->recent : a->placed < b->placed;
}

/* Those that have sold most since the last search stay, if there are too many. */
static void choose(const struct top_sampler *s, struct sale_before *chosen, size_t *count,
                   const Holdfast__Sale *sale)
{
    struct sale_purchases now = record_sale_purchases(sale);
    struct sale_before found = {.placed = now.placed, .paid = now.paid};
    uint64_t earlier =
        (uint64_t)json_integer_value(json_array_get(json_object_get(s->search.sales, sale->id), 0));
    found.recent = now.placed > earlier ? now.placed - earlier : 0;
    if (s->count == 1) { /* the previous sample made the last search */
        found.placed -= found.recent;
    }
    (void)str_copy(found.id, sizeof found.id, str_from(sale->id));
    struct sale_before *least = chosen;
    for (size_t i = 0; i < *count; i++) {
        least = sells_less(&chosen[i], least) ? &chosen[i] : least;
    }
    if (*count < TOP_SALES_MAX) {
        chosen[(*count)++] = found;
    } else if (sells_less(least, &found)) {
        *least = found;
    }
}

/* A sale that was already followed keeps its figures of the previous sample. */
static void follow(struct top_sampler *s, struct sale_before *chosen, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < s->sales_count; k++) {
            if (strcmp(s->sales[k].id, chosen[i].id) == 0) {
                chosen[i] = s->sales[k];
            }
        }
    }
    memcpy(s->sales, chosen, count * sizeof *chosen);
    s->sales_count = count;
}

static void search_add(struct search *search, const struct search *previous,
                       const Holdfast__Sale *sale)
{
    struct sale_purchases now = record_sale_purchases(sale);
    const json_t *before = json_object_get(previous->sales, sale->id);
    if (before != NULL) {
        search->placed += (double)now.placed - json_number_value(json_array_get(before, 0));
        search->paid += (double)now.paid - json_number_value(json_array_get(before, 1));
    }
    json_object_set_new(search->sales, sale->id,
                        json_pack("[oo]", ctl_json_u64(now.placed), ctl_json_u64(now.paid)));
}

static void search_sales(struct top_sampler *s, uint64_t target)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.skip_closed = true;
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_SALES, &list, target},
                              .quiet = true};
    struct sale_before chosen[TOP_SALES_MAX];
    size_t count = 0;
    struct search search = {.sales = json_object(), .at_ms = s->at_ms};
    search.span_ms = s->search.sales != NULL ? s->at_ms - s->search.at_ms : 0;
    bool may = ctl_may(s->ctl, CREDENTIAL_READS_SALES);
    while (may && ctl_next_page(s->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Sale *sale = pages.items[i];
            if (sale->phase == SALE_OPEN) {
                choose(s, chosen, &count, sale);
                search_add(&search, &s->search, sale);
                search.has_catalogue = search.has_catalogue || sale->catalogue;
            }
        }
    }
    if (pages.rv == CTL_OK) {
        follow(s, chosen, count);
        s->running = (json_int_t)json_object_size(search.sales);
        json_decref(s->search.sales);
        s->search = search;
    } else {
        json_decref(search.sales);
    }
    s->sales_hidden = !may || pages.status == HOLDFAST__STATUS__STATUS_FORBIDDEN;
}

static json_t *sale_record(const struct top_sampler *s, const Holdfast__Sale *sale,
                           const struct sale_before *before, uint64_t target)
{
    json_t *record = ctl_fields(sale, "id, title, orders_placed, orders_paid, waiting");
    json_object_set_new(record, "closes_at", ctl_json_time(sale->closes_ms));
    top_put_units(s->ctl, target, sale, record);
    double placed = (double)record_sale_purchases(sale).placed - (double)before->placed;
    json_object_set_new(record, "orders_per_second", rate(s, placed));
    return record;
}

static json_int_t integer_of(const json_t *sale, const char *name)
{
    return json_integer_value(json_object_get(sale, name)); /* 0: not known */
}

static bool is_more_active(const json_t *a, const json_t *b)
{
    json_int_t orders_a = integer_of(a, "orders_per_second"),
               orders_b = integer_of(b, "orders_per_second");
    return orders_a != orders_b ? orders_a > orders_b
                                : integer_of(a, "reserved") + integer_of(a, "waiting") >
                                      integer_of(b, "reserved") + integer_of(b, "waiting");
}

void top_put_sale(json_t *sales, json_t *sale)
{
    size_t i = json_array_size(sales);
    while (i > 0 && is_more_active(sale, json_array_get(sales, i - 1))) {
        i--;
    }
    json_array_insert_new(sales, i, sale);
}

/* placed, paid: the growth in the followed sales. Without the leader's counts, it serves if these are all sales, and
 * otherwise the average between the last two searches does. */
static void put_totals(struct top_sampler *s, json_t *sample,
                       const Holdfast__NodeStatusResult *leader, double placed, double paid)
{
    struct totals_before now = {.term = 0};
    if (leader != NULL && leader->ready) {
        now = (struct totals_before){
            .term = leader->term, .placed = leader->orders_placed, .paid = leader->orders_paid};
    }
    if (now.term != 0 && now.term == s->totals.term) {
        placed = (double)now.placed - (double)s->totals.placed;
        paid = (double)now.paid - (double)s->totals.paid;
    } else if (s->running > TOP_SALES_MAX && s->search.span_ms > 0) {
        double share = (double)(s->at_ms - s->before_ms) / (double)s->search.span_ms;
        placed = s->search.placed * share;
        paid = s->search.paid * share;
    }
    s->totals = now;
    json_object_set_new(sample, "orders_per_second",
                        s->sales_hidden ? json_null() : rate(s, placed));
    json_object_set_new(sample, "paid_per_second", s->sales_hidden ? json_null() : rate(s, paid));
}

static void put_sales(struct top_sampler *s, json_t *sample,
                      const Holdfast__NodeStatusResult *leader, uint64_t target)
{
    json_t *sales = json_array();
    double placed = 0, paid = 0;
    size_t kept = 0;
    if (s->count % SEARCH_EACH == 0 || (s->count == 1 && s->running > TOP_SALES_MAX)) {
        search_sales(s, target);
    }
    for (size_t i = 0; i < s->sales_count; i++) {
        struct sale_before *before = &s->sales[i];
        Holdfast__GetSale body = HOLDFAST__GET_SALE__INIT;
        Holdfast__Response *response;
        const char *wrong;
        body.id = before->id;
        enum ctl_exit rv = ctl_ask_quietly(s->ctl, ASK(GET_SALE, &body, target), &response, &wrong);
        const Holdfast__Sale *sale = rv == CTL_OK ? response->sales->items[0] : NULL;
        if (sale != NULL && sale->phase == SALE_OPEN) {
            top_put_sale(sales, sale_record(s, sale, before, target));
            struct sale_purchases now = record_sale_purchases(sale);
            placed += (double)now.placed - (double)before->placed;
            paid += (double)now.paid - (double)before->paid;
            before->placed = now.placed;
            before->paid = now.paid;
        }
        if (sale == NULL || sale->phase == SALE_OPEN) { /* else it is over */
            s->sales[kept++] = *before;
        }
        ctl_free(response);
    }
    s->sales_count = kept;
    put_totals(s, sample, leader, placed, paid);
    json_object_set_new(sample, "sales_running",
                        s->sales_hidden ? json_null() : json_integer(s->running));
    json_object_set_new(sample, "sales", s->sales_hidden ? json_null() : json_incref(sales));
    json_decref(sales);
}

/* ---- webhooks ---- */

/* The node asks PostgreSQL for it, so not each second. */
static void read_webhooks(struct top_sampler *s, uint64_t target)
{
    Holdfast__ListSinks body = HOLDFAST__LIST_SINKS__INIT;
    Holdfast__Response *response = NULL;
    const char *wrong;
    uint64_t pending = 0, lag_ms = 0;
    json_decref(s->webhooks);
    s->webhooks = NULL;
    if (ctl_may(s->ctl, CREDENTIAL_READS_SINKS) &&
        ctl_ask_quietly(s->ctl, ASK(LIST_SINKS, &body, target), &response, &wrong) == CTL_OK) {
        for (size_t i = 0; i < response->sinks->n_items; i++) {
            const Holdfast__Sink *sink = response->sinks->items[i];
            pending += sink->pending + sink->retry + sink->waiting;
            lag_ms = sink->lag_ms > lag_ms ? sink->lag_ms : lag_ms;
        }
        s->webhooks = json_pack("{s:I, s:I}", "webhooks_pending", (json_int_t)pending,
                                "webhooks_lag_ms", (json_int_t)lag_ms);
    }
    ctl_free(response);
}

json_t *top_sample(struct top_sampler *s)
{
    struct survey survey;
    size_t draws_count;
    if (survey_take(s->ctl, &survey) != CTL_OK) {
        survey_close(&survey);
        return NULL;
    }
    s->at_ms = clock_monotonic_ms();
    json_t *sample = survey_summarize(s->ctl, &survey, &draws_count);
    uint64_t target = survey.view.leader != NULL ? survey.view.leader->id : CLIENT_TARGET_ANY;
    put_nodes(s, sample, &survey);
    put_sales(s, sample, survey.view.leader, target);
    if (s->count % SEARCH_EACH == 0) {
        read_webhooks(s, target);
        json_decref(s->stock);
        s->stock = s->search.has_catalogue ? top_read_stock(s->ctl, target) : NULL;
    }
    json_object_set(sample, "stock", s->stock != NULL ? s->stock : json_null());
    if (s->webhooks != NULL) {
        json_object_update(sample, s->webhooks);
    }
    s->before_ms = s->at_ms;
    s->count++;
    survey_close(&survey);
    return sample;
}

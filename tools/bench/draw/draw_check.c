/* What was published of a draw, worked out again with holdfastctl, and the account of the sale.
 *
 * Only what anybody can get goes into the places: no API key is sent for it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/bench/draw/draw.h"

/* ---- what everybody can get ---- */

#define PAGE_PATH_SIZE 256

/* Copies the path of the next page, or "" after the last one. Returns false if the link is bad. */
static bool read_next_path(const struct http_response *r, char next[static PAGE_PATH_SIZE])
{
    static const char link[] = "\r\nLink: <";
    const char *at = memmem(r->bytes.data, r->reply.head_size, link, sizeof link - 1);
    next[0] = '\0';
    if (at == NULL) {
        return true;
    }
    at += sizeof link - 1;
    const char *end = memchr(at, '>', (size_t)(r->reply.body.ptr - at));
    return end != NULL && str_copy(next, PAGE_PATH_SIZE, (struct str){at, (uint32_t)(end - at)});
}

/* Writes all pages from this path on into a file of the folder. */
static int publish(struct draw *d, const char *path, const char *name)
{
    struct text body = TEXT_INIT, request = TEXT_INIT;
    struct http_response r = {0};
    char next[PAGE_PATH_SIZE];
    bool fetched = true;
    CHECK(str_copy(next, sizeof next, str_from(path)));
    while (fetched && next[0] != '\0') {
        text_clear(&request);
        request_write(&request, &(struct request){.method = "GET",
                                                  .path = next,
                                                  .host = http_client_host(d->run.client)});
        http_client_fetch(d->run.client, &request, &r);
        fetched = r.reply.status == 200 && read_next_path(&r, next);
        text_append_str(&body, r.reply.body);
    }
    text_close(&r.bytes);
    char file[PATH_MAX + 32];
    snprintf(file, sizeof file, "%s/%s", d->folder, name);
    FILE *out = fetched ? fopen(file, "we") : NULL;
    bool good = out != NULL && fwrite(text_cstring(&body), 1, body.len, out) == body.len;
    good = out != NULL && fclose(out) == 0 && good;
    if (!good) {
        fprintf(stderr, "cannot download %s to %s\n", path, file);
    }
    text_close(&body);
    text_close(&request);
    return good ? 0 : -1;
}

static int make_folder(struct draw *d)
{
    if (d->options.published != NULL) {
        if (realpath(d->options.published, d->folder) == NULL) {
            perror(d->options.published);
            return -1;
        }
        return 0;
    }
    snprintf(d->folder, sizeof d->folder, "/tmp/holdfast-draw.XXXXXX");
    d->folder_is_ours = mkdtemp(d->folder) != NULL;
    if (!d->folder_is_ours) {
        perror(d->folder);
    }
    return d->folder_is_ours ? 0 : -1;
}

void draw_forget_published(struct draw *d)
{
    static const char *const names[] = {"draw.json", "entries.txt"};
    for (size_t i = 0; d->folder_is_ours && i < ARRAY_COUNT(names); i++) {
        char file[PATH_MAX + 32];
        snprintf(file, sizeof file, "%s/%s", d->folder, names[i]);
        unlink(file);
    }
    if (d->folder_is_ours) {
        rmdir(d->folder);
    }
}

/* ---- places ---- */

static int compare_entries(const void *a, const void *b)
{
    const struct entrant *x = *(struct entrant *const *)a, *y = *(struct entrant *const *)b;
    return (x->entry > y->entry) - (x->entry < y->entry);
}

/* Gives everybody the place that holdfastctl found for their entry. */
static void read_places(struct draw *d, const json_t *places)
{
    uint64_t count = d->options.buyers;
    struct entrant **by_entry = check_calloc(count, sizeof(struct entrant *));
    for (uint64_t i = 0; i < count; i++) {
        by_entry[i] = &d->entrants[i];
    }
    qsort(by_entry, count, sizeof *by_entry, compare_entries);
    size_t i;
    json_t *place;
    json_array_foreach(places, i, place)
    {
        struct entrant one = {.entry = strtoull(json_member_text(place, "entry_id"), NULL, 16)};
        struct entrant *key = &one,
                       **found = bsearch(&key, by_entry, count, sizeof *by_entry, compare_entries);
        if (found != NULL) {
            (*found)->place = (size_t)json_member_int(place, "place");
        } else {
            d->strangers++;
        }
    }
    d->listed = json_array_size(places);
    free(by_entry);
}

int draw_verify(struct draw *d)
{
    char path[128], arguments[2 * PATH_MAX + 128];
    if (make_folder(d) != 0) {
        return -1;
    }
    snprintf(path, sizeof path, "/v1/sales/%s/draw", d->run.catalog.sale);
    int rc = publish(d, path, "draw.json");
    snprintf(path, sizeof path, "/v1/sales/%s/draw/entries", d->run.catalog.sale);
    if (rc != 0 || publish(d, path, "entries.txt") != 0) {
        return -1;
    }
    snprintf(arguments, sizeof arguments,
             "sale verify-draw '%s/draw.json' '%s/entries.txt' --all -o json%s", d->folder,
             d->folder, d->run.report.quiet ? " 2>/dev/null" : "");
    report_tell(&d->run.report,
                "holdfastctl sale verify-draw recomputes the ranks from the published data:");
    json_t *places = cluster_ctl(&d->run.cluster, arguments);
    if (!json_is_array(places)) {
        fprintf(stderr, "holdfastctl sale verify-draw does not confirm this draw\n");
        json_decref(places);
        return -1;
    }
    read_places(d, places);
    json_decref(places);
    return 0;
}

/* ---- the account ---- */

static void print_table(const struct draw *d, const struct catalog_figures *f)
{
    const struct draw_options *o = &d->options;
    const struct report *r = &d->run.report;
    fprintf(r->out, "\n%s: %" PRIu64 " units, drawn among %" PRIu64 " buyers\n",
            d->run.catalog.sale, o->units, o->buyers);
    report_figure(r, "entered", d->entered, "%" PRIu64 " entered twice, which changed nothing",
                  d->again);
    report_figure(r, "got an order", (uint64_t)f->placed, "ranks 1 to %" PRId64, f->placed);
    report_figure(r, "paid", d->paid, "%" PRIu64 " got a unit that others did not pay for",
                  d->moved_up);
    report_figure(r, "expired", (uint64_t)f->expired, "%" PRIu64 " of them were paid too late",
                  d->too_late);
    fprintf(r->out, "  %-34s %8.1f   p99 %.1f ms\n", "entry latency p50, ms",
            report_quantile(&d->latency_enter, 0.5), report_quantile(&d->latency_enter, 0.99));
    report_tally(r, "refused", &d->refused);
}

static int run_checks(const struct draw *d, const struct catalog_figures *f)
{
    const struct draw_options *o = &d->options;
    int64_t buyers = (int64_t)o->buyers, units = (int64_t)o->units;
    int64_t lapsed = units - (int64_t)o->payers + (int64_t)d->too_late;
    const struct report_row rows[] = {
        REPORT_ROW("buyers with a request that failed", d->lost, 0),
        REPORT_ROW("buyers with exactly one entry, even after entering twice",
                   d->entered - d->other_entries, buyers),
        REPORT_ROW("entries in the sealed list = buyers who entered", d->listed, buyers),
        REPORT_ROW("entries in the list that were never acknowledged", d->strangers, 0),
        REPORT_ROW("orders of buyers outside the top ranks", d->out_of_turn, 0),
        REPORT_ROW("orders = units + units that were not paid", f->placed, units + lapsed),
        REPORT_ROW("orders expired = orders not paid", f->expired, lapsed),
        REPORT_ROW("orders paid = units", f->paid, units),
        REPORT_ROW("units sold = stock, none twice", f->sold, units),
        REPORT_ROW("units available or reserved", f->available + f->reserved, 0),
    };
    fprintf(d->run.report.out, "\nchecks, using linearizable reads\n");
    int wrong = report_checks(&d->run.report, rows, ARRAY_COUNT(rows));
    if (d->run.kill_leader) {
        wrong += report_check(&d->run.report, "the leader was killed and another node took over",
                              d->run.killed && d->run.new_leader != d->run.leader, 1);
    }
    return wrong;
}

static void print_json(const struct draw *d, const struct catalog_figures *f, int wrong)
{
    json_t *result = json_pack(
        "{s:s,s:s,s:I,s:I,s:I,s:I,s:I,s:I,s:f,s:f,s:i}", "benchmark", "draw", "sale",
        d->run.catalog.sale, "entered", (json_int_t)d->entered, "orders", (json_int_t)f->placed,
        "paid", (json_int_t)f->paid, "expired", (json_int_t)f->expired, "moved_up",
        (json_int_t)d->moved_up, "retries", (json_int_t)d->run.crowd.retries, "enter_p50_ms",
        report_quantile(&d->latency_enter, 0.5), "enter_p99_ms",
        report_quantile(&d->latency_enter, 0.99), "wrong", wrong);
    report_json(result);
}

int draw_report(struct draw *d)
{
    struct catalog_figures f;
    if (catalog_read(&d->run.target, &d->run.catalog, &f) != 0) {
        return -1;
    }
    print_table(d, &f);
    int wrong = run_checks(d, &f);
    if (d->run.target.json) {
        print_json(d, &f, wrong);
    }
    return wrong;
}

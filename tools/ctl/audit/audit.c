/* The verdicts on the nodes, and the table of all of them: see audit.h. */
#include "tools/ctl/audit/audit.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/check.h"
#include "tools/ctl/audit/digest.h"
#include "tools/ctl/postgres/postgres.h"

#define SKU_ROUNDS 5

void audit_verdict(struct audit *a, const char *check, const char *subject,
                   enum audit_result result, const char *format, ...)
{
    char detail[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(detail, sizeof detail, format, arguments);
    va_end(arguments);
    a->green = a->green && result != AUDIT_WRONG;
    json_t *ok = result == AUDIT_OPEN ? json_null() : json_boolean(result == AUDIT_GOOD);
    json_array_append_new(a->verdicts,
                          json_pack("{s:s, s:s, s:o, s:o}", "check", check, "subject", subject,
                                    "ok", ok, "detail", ctl_json_text(detail)));
}

static void check_digests(struct audit *a, const struct digest_report *report)
{
    for (size_t i = 0; i < report->count; i++) {
        const struct digest_node *n = &report->nodes[i];
        char subject[32];
        snprintf(subject, sizeof subject, "node %" PRIu64, n->member.id);
        if (n->known) {
            audit_verdict(a, "digest", subject, digest_agrees(report, n) ? AUDIT_GOOD : AUDIT_WRONG,
                          "%016" PRIx64 " at index %" PRIu64, n->digest, report->index);
        } else {
            audit_verdict(a, "digest", subject, AUDIT_WRONG, "%s", n->wrong);
        }
    }
}

/* ---- invariants ---- */

struct scan {
    bool is_done;
    enum ctl_exit rv;
    Holdfast__Response *response;
    const char *wrong;
};

/* Returns the leader's ID, or 0 if no leader responds. */
static uint64_t find_leader(struct ctl *ctl)
{
    Holdfast__Response *response;
    const char *wrong;
    enum ctl_exit rv =
        ctl_read_status_quietly(ctl, CLIENT_TARGET_LEADER, ctl->timeout_ms, &response, &wrong);
    uint64_t id = rv == CTL_OK ? response->node_status->id : 0;
    ctl_free(response);
    return id;
}

/* Returns the position of the next member to scan, which is the leader only if no other is left. */
static size_t choose_next_scan(const struct audit *a, const struct scan *scans, uint64_t leader_id)
{
    size_t next = 0;
    for (size_t i = 0; i < a->members_count; i++) {
        if (scans[i].is_done) {
            continue;
        }
        next = i;
        if (a->members[i].id != leader_id) {
            break;
        }
    }
    return next;
}

static void report_scan(struct audit *a, uint64_t id, const struct scan *scan)
{
    char subject[32];
    snprintf(subject, sizeof subject, "node %" PRIu64, id);
    if (scan->rv == CTL_OK) {
        const Holdfast__CheckInvariantsResult *r = scan->response->check_invariants;
        audit_verdict(a, "invariants", subject, r->violations == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                      "%" PRIu64 " violations at index %" PRIu64 "%s%s", r->violations,
                      scan->response->index, r->violations > 0 ? ": " : "", r->first);
    } else {
        audit_verdict(a, "invariants", subject, AUDIT_WRONG, "%s", scan->wrong);
    }
}

/* A leader with much data transfers leadership before its scan. It is scanned last, so that its successor need not do the
 * same. A follower's scan cannot replace the leader's, because each node builds its own indexes. answers: set to whether
 * each member could be asked. */
static void check_invariants(struct audit *a, bool answers[static CTL_NODES_MAX])
{
    struct scan scans[CTL_NODES_MAX] = {{.is_done = false}};
    uint64_t leader_id = 0;
    for (size_t done = 0; done < a->members_count; done++) {
        if (done == 0 || leader_id != 0) { /* without a leader, each lookup would take a timeout */
            leader_id = find_leader(a->ctl);
        }
        size_t next = choose_next_scan(a, scans, leader_id);
        struct scan *scan = &scans[next];
        scan->rv = ctl_ask_quietly(a->ctl, ASK(CHECK_INVARIANTS, NULL, a->members[next].id),
                                   &scan->response, &scan->wrong);
        scan->is_done = true;
    }
    for (size_t i = 0; i < a->members_count; i++) {
        report_scan(a, a->members[i].id, &scans[i]);
        answers[i] = scans[i].rv != CTL_UNREACHABLE;
        ctl_free(scans[i].response);
    }
}

/* ---- conservation ---- */

/* s: NULL when it cannot be read. */
static void check_conservation(struct audit *a, uint64_t id, const struct known_skus *s)
{
    char subject[32];
    int64_t units = 0;
    snprintf(subject, sizeof subject, "node %" PRIu64, id);
    if (s == NULL) {
        audit_verdict(a, "conservation", subject, AUDIT_WRONG, "its SKUs cannot be read");
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        const struct known_sku *k = &s->skus[i];
        if (k->parts_count > 0) {
            continue;
        }
        units += k->received;
        if (k->available + k->reserved + k->sold != k->received + k->missing || k->reserved < 0 ||
            k->sold < 0 || k->missing < 0) {
            audit_verdict(a, "conservation", subject, AUDIT_WRONG,
                          "SKU %s: %" PRId64 " available + %" PRId64 " reserved + %" PRId64
                          " sold is not %" PRId64 " received + %" PRId64 " missing",
                          k->id, k->available, k->reserved, k->sold, k->received, k->missing);
            return;
        }
    }
    audit_verdict(a, "conservation", subject, AUDIT_GOOD, "%zu SKUs, %" PRId64 " units", s->count,
                  units);
}

static bool same_stock(const struct known_skus *x, const struct known_skus *y)
{
    bool same = x->count == y->count;
    for (size_t i = 0; same && i < x->count; i++) {
        const struct known_sku *p = &x->skus[i], *q = &y->skus[i];
        same = strcmp(p->id, q->id) == 0 && p->available == q->available &&
               p->reserved == q->reserved && p->sold == q->sold && p->received == q->received &&
               p->missing == q->missing;
    }
    return same;
}

/* Each page of SKUs has an index of its own. */
static bool same_indexes(const struct known_skus *x, const struct known_skus *y)
{
    bool same = x->index == y->index;
    for (size_t i = 0; same && i < x->count && i < y->count; i++) {
        same = x->skus[i].index == y->skus[i].index;
    }
    return same;
}

/* Equal stock at equal indexes. While commands come the nodes are read at different ones: then
 * again. */
static void check_stock(struct audit *a, const bool answers[static CTL_NODES_MAX])
{
    struct known_skus stocks[CTL_NODES_MAX] = {{.count = 0}};
    bool known[CTL_NODES_MAX] = {false};
    enum audit_result result = AUDIT_OPEN;
    for (int round = 0; round < SKU_ROUNDS && result == AUDIT_OPEN; round++) {
        bool same = true, one_index = true, all = true;
        for (size_t i = 0; i < a->members_count; i++) {
            struct known_skus *s = &stocks[i];
            known[i] =
                answers[i] && known_skus_read(a->ctl, a->members[i].id, a->mark, s) == CTL_OK;
            all = all && known[i];
            same = same && known[i] && same_stock(s, &stocks[0]);
            one_index = one_index && same_indexes(s, &stocks[0]);
        }
        result = same ? AUDIT_GOOD : one_index || !all ? AUDIT_WRONG : AUDIT_OPEN;
        if (result != AUDIT_OPEN || round + 1 == SKU_ROUNDS) {
            for (size_t i = 0; i < a->members_count; i++) {
                check_conservation(a, a->members[i].id, known[i] ? &stocks[i] : NULL);
            }
        }
        for (size_t i = 0; i < a->members_count; i++) {
            known_skus_clear(&stocks[i]);
        }
    }
    audit_verdict(a, "stock equal", "all nodes", result, "%s",
                  result == AUDIT_GOOD ? "the same units of each SKU on every node"
                  : result == AUDIT_WRONG
                      ? "nodes differ at one index, or one does not respond"
                      : "not compared, because the stock keeps changing: see the digest check");
}

/* ---- the command ---- */

static void print(struct audit *a)
{
    ctl_print(a->ctl, "check, subject=OF, ok:verdict=VERDICT, detail", a->verdicts);
    if (a->green) {
        ctl_say("audit: all green");
    } else {
        ctl_say("audit: NOT GREEN");
        ctl_hint(
            "holdfastctl endpoint status, holdfastctl persist status, holdfastctl migrate status");
    }
}

/* With a credential that may not read the stock every node would look wrong. */
static enum ctl_exit check_rights(struct ctl *ctl)
{
    Holdfast__Response *response;
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.limit = 1;
    enum ctl_exit rv = ctl_ask(ctl, ASK(LIST_SKUS, &list), &response);
    ctl_free(response);
    if (rv == CTL_REFUSED) {
        ctl_hint("an admin credential (admin/NAME): the audit needs permission to read everything");
    }
    return rv;
}

/* A restored cluster agrees with itself even if it lacks orders, so the other checks cannot find that. */
static void check_hold(struct audit *a)
{
    Holdfast__Response *response;
    const char *wrong;
    if (ctl_read_status_quietly(a->ctl, CLIENT_TARGET_LEADER, a->ctl->timeout_ms, &response,
                                &wrong) != CTL_OK) {
        return;
    }
    if (response->node_status->two_histories) {
        audit_verdict(a, "restore", "-", AUDIT_WRONG, ADVICE_TWO_HISTORIES);
    }
    if (response->node_status->start_hold) {
        audit_verdict(a, "restore", "-", AUDIT_WRONG, "the cluster is on hold: " ADVICE_START_HOLD);
    }
    if (response->node_status->on_hold_since_ms != 0) {
        audit_verdict(
            a, "restore", "-", AUDIT_WRONG,
            "the cluster is on hold until its losses are settled: holdfastctl cluster resume");
    }
    ctl_free(response);
}

enum ctl_exit audit_run(struct ctl *ctl)
{
    struct ctl_servers servers;
    bool no_postgres = ctl_given(ctl, "no-postgres");
    enum ctl_exit rv = servers_given(ctl, false, &servers);
    if (rv == CTL_OK && ctl_value(ctl, "postgres-url")->explicit && no_postgres) {
        rv = ctl_usage(ctl, "--no-postgres and --postgres-url cannot be used together");
    }
    if (rv != CTL_OK) {
        return rv;
    }
    struct digest_report report;
    struct audit a = {.ctl = ctl, .green = true, .servers = servers};
    rv = check_rights(ctl);
    rv = rv == CTL_OK ? digest_collect(ctl, &report) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    a.verdicts = json_array();
    a.mark = report.index;
    a.members_count = report.count;
    for (size_t i = 0; i < report.count; i++) {
        a.members[i] = report.nodes[i].member;
    }
    bool answers[CTL_NODES_MAX] = {false}; /* who is silent once is not asked again and again */
    check_hold(&a);
    check_digests(&a, &report);
    check_invariants(&a, answers);
    check_stock(&a, answers);
    struct audit_persist persist;
    if (no_postgres) {
        audit_verdict(&a, "PostgreSQL", "-", AUDIT_OPEN, "not looked at (--no-postgres)");
    } else if (a.servers.known.count > 0) {
        rv = audit_postgres(&a);
    } else if ((rv = audit_persist_read(&a, &persist, NULL, 0)) == CTL_OK) {
        /* A cluster that writes to PostgreSQL is not green by not looking there. */
        audit_verdict(&a, "PostgreSQL", "-", persist.configured ? AUDIT_WRONG : AUDIT_OPEN, "%s",
                      persist.configured
                          ? "the nodes write to PostgreSQL: give --postgres-url (or --no-postgres)"
                          : "the nodes have none");
    }
    servers_release(&a.servers);
    if (rv != CTL_OK && rv != CTL_UNREACHABLE) {
        json_decref(a.verdicts);
        return rv;
    }
    a.green = a.green && rv == CTL_OK;
    print(&a); /* also what was found before something could not be reached */
    return rv != CTL_OK ? rv : a.green ? CTL_OK : CTL_FAILURE;
}

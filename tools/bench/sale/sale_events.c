/* The events of the sale, as another system gets them: tools/chaos/deliveries.py is a webhook, registered as anybody would,
 * with holdfastctl; what it got is held against what the buyers were told. */
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "base/file.h"
#include "tools/bench/sale/sale.h"

int sale_events_open(struct sale *s)
{
    char program[PATH_MAX], ctl[CLUSTER_COMMAND_SIZE], python[PATH_MAX], no_cache[] = "-B",
                                                                         said[8] = "";
    snprintf(python, sizeof python, "%s", host_paths_python());
    char *arguments[] = {python, no_cache, program, s->run.catalog.sale, ctl, NULL};
    int ends[2];
    pid_t pid;
    posix_spawn_file_actions_t actions;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0 &&
          posix_spawn_file_actions_init(&actions) == 0 &&
          posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO) == 0 &&
          posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) == 0);
    bool good = file_find(FILE_TOOL("chaos/deliveries.py"), program, sizeof program) &&
                cluster_command(&s->run.cluster, "", ctl, sizeof ctl) == 0 &&
                posix_spawnp(&pid, python, &actions, NULL, arguments, environ) == 0;
    posix_spawn_file_actions_destroy(&actions);
    close(ends[1]);
    s->webhook = fdopen(ends[0], "r");
    CHECK(s->webhook != NULL);
    if (!good || fgets(said, sizeof said, s->webhook) == NULL) {
        fprintf(stderr, "cannot register the webhook; --events requires a cluster with PostgreSQL, "
                        "and Python\n");
        return -1;
    }
    return 0;
}

/* How often it must have happened, by what the buyers were told. */
static uint64_t expected(const struct sale *s, const char *type)
{
    uint64_t late = s->late != NULL ? 1 : 0;
    return strcmp(type, "holdfast.eligibility.granted") == 0 ? tally_get(&s->registered, "OK")
           : strcmp(type, "holdfast.order.placed") == 0      ? s->granted
           : strcmp(type, "holdfast.order.paid") == 0        ? s->paid
           : strcmp(type, "holdfast.order.expired") == 0     ? s->granted - s->paid
                                                             : late; /* refund_due, refunded */
}

int sale_events_check(struct sale *s)
{
    static const char *const types[] = {"holdfast.eligibility.granted", "holdfast.order.placed",
                                        "holdfast.order.paid",          "holdfast.order.expired",
                                        "holdfast.order.refund_due",    "holdfast.order.refunded"};
    uint64_t all = 0;
    int64_t total = 0, missing = 0, real = 0;
    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        all += expected(s, types[i]);
    }
    dprintf(fileno(s->webhook), "%" PRIu64 " %" PRIu64 "\n", all, s->options.limit_ms / 1000);
    json_t *account = json_loadf(s->webhook, JSON_DISABLE_EOF_CHECK, NULL);
    json_t *events = json_object_get(account, "arrived");
    const char *type;
    json_t *count;
    json_object_foreach(events, type, count)
    {
        total += json_integer_value(count);
    }
    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        int64_t told = (int64_t)expected(s, types[i]),
                delivered = json_member_int(events, types[i]);
        missing += delivered < told ? told - delivered : 0;
        real += delivered < told ? delivered : told;
    }
    fprintf(s->run.report.out,
            "\nevents received by the webhook: %" PRId64 ", plus %" PRId64 " duplicates\n", total,
            json_member_int(account, "repeated"));
    const struct report_row rows[] = {
        {"events of the sale that did not arrive", missing, 0},
        {"unexpected or unreadable events", total - real + json_member_int(account, "unreadable"),
         0},
        {"events whose signature is wrong", json_member_int(account, "badly_signed"), 0},
        {"events that came before an earlier one of the same order",
         json_member_int(account, "out_of_order"), 0},
    };
    json_decref(account);
    return report_checks(&s->run.report, rows, ARRAY_COUNT(rows));
}

void sale_events_close(struct sale *s)
{
    if (s->webhook != NULL) {
        shutdown(fileno(s->webhook), SHUT_WR);
        while (fgetc(s->webhook) != EOF) { /* until it is no webhook any more */
        }
        fclose(s->webhook);
    }
}

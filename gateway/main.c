/* holdfast-gateway: HTTP in front of the cluster. This file parses the options; process/ does the rest. */
#include <signal.h>
#include <sodium.h>
#include <stdio.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "gateway/pages/server/pages.h"
#include "gateway/process/sandbox.h"
#include "gateway/process/settings.h"
#include "gateway/process/shares.h"
#include "gateway/process/single.h"
#include "gateway/process/supervisor.h"

int main(int argc, char **argv)
{
    int operands;
    enum log_level level;
    log_start_service();
    given.arguments_count = argc;
    given.arguments = argv;
    switch (options_parse(&gateway_options, argc, argv, &operands)) {
    case OPTIONS_HELP:
        return 0;
    case OPTIONS_INVALID:
        return 2;
    case OPTIONS_OK:
        break;
    }
    if (!options_start_log(&gateway_options, &given.log_format)) {
        return 2;
    }
    int ended = FAILPOINT_START();
    if (ended >= 0) {
        return ended;
    }
    if (operands != argc) {
        log_print(LOG_LEVEL_ERROR,
                  "holdfast-gateway: takes no operands; see holdfast-gateway --help\n");
        return 2;
    }
    if (log_parse_level(given.log_level, &level) != 0) {
        option_refuse(&gateway_options, &given.log_level, given.log_level,
                      "must be error, warn, info or debug");
        return 2;
    }
    unsigned workers = shares_count_workers();
    if (workers == 0) {
        option_refuse(&gateway_options, &given.workers, given.workers,
                      "must be a number from 1 to 64, or auto");
        return 2;
    }
    log_init("holdfast-gateway", level);
    CHECK(sodium_init() >= 0);
    if (pages_set_time_zone(given.time_zone) != 0) {
        return 1;
    }
    if (!sandbox_check()) {
        return 2;
    }
    if (options_check_only()) {
        return settings_check();
    }
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* until there is something to reload */
    if (!settings_load()) {
        return 1;
    }
    shares_prepare(workers);
    settings_log_starting();
    return workers == 1 && given.sandbox == nullptr ? single_run() : supervisor_run(workers);
}

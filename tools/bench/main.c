/* holdfast-bench: puts load on a cluster over HTTP and checks what came of it. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "base/config/options.h"
#include "base/log.h"
#include "proto/format.h"
#include "tools/bench/bench.h"

static const struct {
    const char *name, *summary;
    int (*run)(int argc, char **argv);
} commands[] = {
    {"orders", "measure the rate and latency of single orders", bench_orders},
    {"failover", "kill the leader repeatedly and measure the time to recover", bench_failover},
    {"sale", "simulate a complete flash sale", bench_sale},
    {"draw", "simulate a sale by draw", bench_draw},
    {"rush", "simulate a sale with up to millions of buyers", bench_rush},
};

static void help_print(FILE *out)
{
    fprintf(out, "holdfast-bench: generates HTTP load and verifies the outcome\n\n"
                 "usage: holdfast-bench COMMAND [options]\n\ncommands:\n");
    for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
        fprintf(out, "  %-10s %s\n", commands[i].name, commands[i].summary);
    }
    fprintf(out, "\nholdfast-bench COMMAND --help lists the options of a command.\n"
                 "docs/reference/benchmarks.md explains how to measure.\n");
}

int main(int argc, char **argv)
{
    host_paths_export_ca_file();
    log_init("holdfast-bench", LOG_LEVEL_INFO);
    signal(SIGPIPE, SIG_IGN);
    if (argc < 2) {
        help_print(stderr);
        return 2;
    }
    for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
        if (strcmp(argv[1], commands[i].name) == 0) {
            return commands[i].run(argc - 1, argv + 1);
        }
    }
    if (strcmp(argv[1], "--version") == 0) {
        options_print_version(
            &(struct options){.program = "holdfast-bench", .format_newest = FORMAT_NEWEST});
        return 0;
    }
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "help") == 0) {
        help_print(stdout);
        return 0;
    }
    fprintf(stderr, "holdfast-bench: unknown command '%s'\ntry: holdfast-bench --help\n", argv[1]);
    return 2;
}

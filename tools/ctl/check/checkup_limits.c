/* Whether the node's limits fit the memory and the disk: docs/operations/sizing.md. */
#include <string.h>

#include "base/config/options.h"
#include "base/host_memory.h"
#include "proto/command/footprint.h"
#include "tools/ctl/check/checkup.h"

/* A size or a plain number. The node has accepted it. */
static uint64_t number_of(const struct checkup_program *node, const char *option)
{
    const char *text = checkup_value(node, option);
    uint64_t value = 0;
    (void)option_parse_size(text != NULL ? text : "0", &value);
    return value;
}

static struct footprint read_configured(const struct checkup_program *node)
{
    struct footprint f = {.segment_size = number_of(node, "segment-size"),
                          .checkpoint_size = number_of(node, "checkpoint-size"),
                          .checkpoint_entries = number_of(node, "checkpoint-entries"),
                          .trailing_entries = number_of(node, "trailing-entries"),
                          .catch_up_log_size = number_of(node, "catch-up-log-size"),
                          .low_space = number_of(node, "low-space")};
    for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
        char option[32];
        snprintf(option, sizeof option, "%s", engine_limit_name(l));
        *strchr(option, '_') = '-';
        command_limits_set(&f.limits, l, (uint32_t)number_of(node, option));
    }
    return f;
}

/* Replaces the configured limits by those that the running node has. False: it does not run, or has no cluster yet. */
static bool read_in_force(const struct checkup_program *node, struct command_limits *limits)
{
    Holdfast__Response *response = checkup_ask_own_node(node);
    bool found = false;
    for (size_t i = 0; response != NULL && i < response->node_status->n_limits; i++) {
        const Holdfast__LimitUse *use = response->node_status->limits[i];
        for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
            if (strcmp(use->name, engine_limit_name(l)) == 0) {
                command_limits_set(limits, l,
                                   (uint32_t)(use->room > use->max ? use->room : use->max));
                found = true;
            }
        }
    }
    ctl_free(response);
    return found;
}

static void tell(struct checkup *c, const char *subject, struct footprint_verdict v)
{
    checkup_tell(c, v.cure != NULL ? VERDICT_WARNING : VERDICT_OK, subject, v.cure, "%s", v.detail);
}

void checkup_limits(struct checkup *c, const struct checkup_program *node, uint64_t disk_bytes)
{
    struct footprint f = read_configured(node);
    bool in_force = read_in_force(node, &f.limits);
    uint64_t memory_bytes = host_memory_total("");
    if (disk_bytes > 0) {
        tell(c, "disk", footprint_judge(&f, in_force, RESOURCE_DISK, disk_bytes));
    }
    if (memory_bytes != UINT64_MAX) {
        tell(c, "memory", footprint_judge(&f, in_force, RESOURCE_MEMORY, memory_bytes));
    } else {
        checkup_tell(c, VERDICT_WARNING, "memory", "mount /proc",
                     "the host's memory could not be measured");
    }
}

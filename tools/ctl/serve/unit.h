/* unit: how `serve` runs each service. It follows the units in packaging/systemd, and a test compares the two. */
#ifndef TOOLS_CTL_SERVE_UNIT_H
#define TOOLS_CTL_SERVE_UNIT_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "tools/ctl/core/services.h"
#include "tools/ctl/serve/environment_file.h"

#define UNIT_GROUPS_MAX 256

struct unit_rules {
    int final_statuses[4]; /* RestartPreventExitStatus, and then 0, which is always final */
    unsigned stop_timeout_s;
    bool reloads;         /* on SIGHUP */
    bool binds_low_ports; /* CAP_NET_BIND_SERVICE */
    unsigned open_files;  /* 0: inherited */
    mode_t directory_mode;
    const char *oom_adjust; /* NULL: inherited */
    const char *directory;  /* StateDirectory or LogsDirectory; or NULL */

    /* These have no counterpart in systemd. */
    unsigned stop_stage; /* it is stopped after all services of lower stages have ended */
    bool is_essential;   /* nothing is sold without it, so its final exit ends `serve` */
};

extern const struct unit_rules unit_rules[SERVICES];

struct unit {
    const struct service *service;
    const struct unit_rules *rules;
    char path[PATH_MAX]; /* of the program */
    struct words arguments, environment;
    struct words check_arguments; /* that validate the configuration; empty: unit_load did that */

    bool has_user; /* false: it runs as the current user, and what follows is not set */
    uid_t uid;
    gid_t gid, groups[UNIT_GROUPS_MAX];
    int groups_count;
};

enum unit_result { UNIT_LOADED, UNIT_ABSENT, UNIT_INVALID /* the reason was logged */ };

struct unit_source {
    const char *directory; /* an absolute path */
    bool is_host; /* it is SERVICES_CONFIG_DIR, whose services root runs as their own users */
    const char *log_format;
    bool has_sandbox; /* for a public gateway that gets no user of its own */
};

/* The caller closes the unit whatever the result. */
enum unit_result unit_load(struct unit *u, enum service_kind kind,
                           const struct unit_source *source);
void unit_close(struct unit *u);

/* Creates the unit's directory and gives it to its user. A failure is only a warning, because the root may be read-only
 * and the configuration may not use that directory. */
void unit_prepare_directory(const struct unit *u);

bool unit_is_final_status(const struct unit_rules *rules, int status);

#endif

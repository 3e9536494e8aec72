/* checkup: what `holdfastctl check` looks at, one file a subject. It needs no running node, and changes nothing.
 *
 * Happy path: checkup_programs runs the installed programs with their own --check-config, so that no rule of a
 * configuration is repeated here, and keeps the values that they print → the other subjects look at the host by these
 * values → each tells its verdicts, which are printed at once.
 *
 * Failure modes: what cannot be looked at, for lack of rights or of a tool, is a warning that says so, never ok. */
#ifndef TOOLS_CTL_CHECKUP_H
#define TOOLS_CTL_CHECKUP_H

#include <pwd.h>

#include "tools/ctl/core/ctl.h"

#define CHECKUP_PROGRAMS_MAX 32

enum verdict { VERDICT_OK, VERDICT_WARNING, VERDICT_WRONG };

/* A program as it is configured on this host. */
struct checkup_program {
    const char *name; /* "holdfastd" */
    const char *file; /* its configuration */
    const struct passwd
        *user;           /* that its service runs as; NULL: it is looked at as whoever runs this */
    json_t *values;      /* of its options, as texts */
    const char *service; /* tells two gateways apart: "holdfast-admin" */
};

struct checkup {
    struct ctl *ctl;
    json_t *records;     /* for -o json */
    json_t *known_nodes; /* addresses and credentials that were judged: keys */
    json_t
        *claims; /* the addresses at which the programs will listen, as far as they were judged */
    size_t wrong, warnings;
    struct checkup_program programs[CHECKUP_PROGRAMS_MAX];
    size_t programs_count;
};

/* One verdict. subject: "disk"; cure: what to do, NULL if it is ok; the rest is printf's, one sentence. */
void checkup_tell(struct checkup *c, enum verdict verdict, const char *subject, const char *cure,
                  const char *format, ...) __attribute__((format(printf, 5, 6)));

/* An option's value, NULL: it has none. */
const char *checkup_value(const struct checkup_program *p, const char *option);

/* What it can prove. False: a file cannot be used, or none is named. */
bool checkup_read_keys(const struct checkup_program *p, struct link_keys *keys);

/* "2=10.0.0.2:7001/10.0.0.2:7101" */
struct checkup_member {
    char id[16], raft[CLIENT_ADDRESS_SIZE], node[CLIENT_ADDRESS_SIZE];
};
/* The next of a node's members from *at on, a list with commas. False: there are no more. */
bool checkup_next_member(const char **at, struct checkup_member *m);
/* The member with this id. */
bool checkup_find_member(const struct checkup_program *node, const char *id,
                         struct checkup_member *m);

/* The status of this host's node, for ctl_free. NULL: it does not answer. */
Holdfast__Response *checkup_ask_own_node(const struct checkup_program *node);

/* Runs `look` as a service's user (NULL: as whoever runs this), in a process of its own, and copies what it leaves in
 * result. False: that process failed. */
typedef void (*checkup_look)(const void *question, void *result);
bool checkup_run_as(const struct passwd *user, checkup_look look, const void *question,
                    void *result, size_t size);
/* What the process of a service's user does first. False: it may not. */
bool checkup_become(const struct passwd *user);

/* The services get no HOLDFAST_ or PG variables, so nothing that is tested for them may depend on these. It keeps those
 * that give a password. */
void checkup_clear_environment(void);
/* Connects to a database as a service's user, and appends why that failed. */
bool checkup_try_database(const struct passwd *user, const char *url, uint64_t timeout_ms,
                          struct text *error);
/* Looks for a file that the user cannot read and write, at or below these names of a directory. The list ends with NULL.
 * If there is one, it appends a sentence that names it, and the command that gives the directory to the user. */
bool checkup_find_denied(const struct passwd *user, const char *directory, const char *const *names,
                         struct text *problem, struct text *cure);

/* The subjects. */
void checkup_programs(struct checkup *c); /* fills programs */
/* Returns the size of the data directory's file system, or 0 if it is unknown. */
uint64_t checkup_disk(struct checkup *c, const struct checkup_program *node);
void checkup_limits(struct checkup *c, const struct checkup_program *node, uint64_t disk_bytes);
void checkup_clock(struct checkup *c);
void checkup_ports(struct checkup *c, const struct checkup_program *p);
void checkup_cluster(struct checkup *c); /* with checkup_keys */
void checkup_keys(struct checkup *c);
void checkup_database(struct checkup *c);
void checkup_setup(struct checkup *c);

struct checkup_setup {
    bool uses_systemd;
    char command[512]; /* "holdfastctl setup", with --dir if it needs that */
};
/* False: this user's `holdfastctl setup` did not write the configuration that is checked. */
bool checkup_find_setup(const struct checkup *c, struct checkup_setup *found);

/* Connects to HOST:PORT. Returns a socket whose calls time out after two seconds, or a negated errno. */
int checkup_connect(const char *address);
/* Tries to take a numeric address, without listening there. Returns 0 or an errno. */
int checkup_try_address(const char *host, uint16_t port);
/* Returns 0 if one of the host's addresses belongs to this machine, ENOENT if it has none, or else EADDRNOTAVAIL. */
int checkup_locate_host(const char *name);
/* The process that keeps others from listening at this numeric address. Of several that share it, that of `p`. Returns its
 * id; 0: it cannot be seen. */
int checkup_find_listener(const struct checkup_program *p, const char *host, uint16_t port,
                          char name[static 32]);
/* Whether two sockets at these numeric addresses cannot have the same port. */
bool checkup_hosts_overlap(const char *a, const char *b);
/* Whether this process runs with this configuration: a node has locked its data directory, other programs were started
 * with its file. */
bool checkup_is_process_of(const struct checkup_program *p, int pid);

#endif

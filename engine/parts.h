/* parts: what engine.c and deadline.c need that belongs to no larger subject. */
#ifndef ENGINE_PARTS_H
#define ENGINE_PARTS_H

#include "engine/state/state.h"

enum result lease_acquire(struct engine *e, const struct command *c, struct reply *r);
enum result lease_renew(struct engine *e, const struct command *c, struct reply *r);
enum result lease_release(struct engine *e, const struct command *c, struct reply *r);
enum result format_raise(struct engine *e, const struct command *c, struct reply *r);
enum result database_set(struct engine *e, const struct command *c, struct reply *r);

/* The log index since which the rules of format 2 are in force; 0: they are not. */
uint64_t format_2_since(const struct engine *e);

/* ---- audit_log.c ---- */

/* The command has an author, and was carried out or refused for the first time. */
void audit_log_add(struct engine *e, const struct command *c, const struct reply *r);
enum result author_erase(struct engine *e, const struct command *c, struct reply *r);

/* ---- credentials.c ---- */

enum result credential_revoke(struct engine *e, const struct command *c, struct reply *r);

/* ---- sale_page.c ---- */

enum result page_set(struct engine *e, const struct command *c, struct reply *r);

/* ---- precondition.c ---- */

/* Whether the thing that the command is about is as c->if_version says. False: r->version is what it is. */
bool precondition_holds(struct engine *e, const struct command *c, struct reply *r);

/* ---- lease.c ---- */

struct str lease_name(const struct lease *l);
uint32_t lease_find(const struct engine *e, struct str name); /* it may have expired */
void lease_end(struct engine *e, uint32_t lease);

/* ---- deadline.c ---- */

void deadlines_run(struct engine *e);

/* ---- limits.c ---- */

enum result limits_raise(struct engine *e, const struct command *c, struct reply *r);
void limits_read(const struct root *r, struct command_limits *l);
void limits_write(struct root *r, const struct command_limits *l);
/* Sets e->layout: called before memory is laid out. */
void limits_choose_layout(struct engine *e);
/* The tables heed the limits in the root record from now on. */
void limits_put_in_force(struct engine *e);

#endif

/* losses: what the old cluster did after the backup that a cluster was restored from.
 * docs/internals/design/backups.md
 *
 * `persist adopt` has moved the events of that time to holdfast.set_aside. These files turn them, and the audit entries of
 * that time, into a list. They repeat at once whatever keeps a unit from being sold twice, and whatever takes access
 * away. Everything else gets steps, which a person runs with `cluster apply-losses` (apply.h) or as a shell command.
 *
 *     losses_read → losses_settle_access → losses_read_parts → losses_write_off_uncertain → losses_settle_imports
 *       → losses_settle_orders → losses_settle_entries → losses_list_exchanges → losses_settle_stock → losses_list_changes
 *       → losses_list_strays → losses_link_rows → losses_check_repeated → losses_print
 *
 * Every command that they send or list has an idempotency key that follows from the losses, so all of it can be repeated.
 * Every fact in a row's description or command also has a field: docs/reference/loss-fields.md. */
#ifndef TOOLS_CTL_RESTORE_LOSSES_H
#define TOOLS_CTL_RESTORE_LOSSES_H

#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "proto/recovery/held_back.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/import/known_skus.h"
#include "tools/ctl/postgres/servers.h"

/* The position of the backup. */
struct backup_point {
    int64_t time_ms;
    uint64_t index;     /* 0: only the time is known */
    uint64_t new_index; /* any log index of the restored cluster */
};

/* The sequence numbers of the events that PostgreSQL has. */
struct losses_sequences {
    int64_t complete_through; /* The backup or PostgreSQL has every event up to this one. */
    int64_t *items;           /* of the lost events */
    size_t count, capacity;
};

/* What remains of the backup's data format: losses_origin.c. */
struct losses_origin {
    uint32_t format; /* of the backup, or 0 if it is unknown; the lost history can have raised it */
    /* A SKU with a lower stock version still has the figures of the backup. */
    uint64_t unchanged_below;
    /* An earlier release began to settle the losses in that format, and did not book refunds in advance (losses_booked.c). */
    bool is_half_settled;
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): a command has only one */
struct losses {
    struct ctl *ctl;
    struct backup_point backup;
    struct losses_origin origin;
    bool dry; /* only list */

    /* What losses_read found. The objects keep the order of the events. */
    json_t *orders;        /* order id: the order's events, each a payload with its "type" */
    json_t *returnable;    /* payment id: the last event of a payment that paid no order */
    json_t *stock_changes; /* array of payloads */
    json_t *sale_changes;  /* sale id: array of payloads; empty if it only offers a short SKU */
    json_t *eligibilities; /* aggregate id: the last payload */
    json_t *entries;       /* array of audit entries */
    json_t *payments; /* order id: its payment's id, if that or a refund by the platform is lost */
    json_t *allowances; /* sale id: SKU: the offer's oversell allowance in the backup */
    int64_t last_index; /* of the last lost event; it names these losses in idempotency keys */
    bool any;           /* something was lost that the passing of time does not bring back */
    struct losses_sequences sequences;
    json_t *oversold; /* SKU: the oversold units that an earlier run has stated */

    /* Shipments: losses_shipments.c. */
    bool has_shipments;
    /* Order id: its event order.updated, until the event that takes the units is read. */
    json_t *lowered;
    /* The imported shipments of orders without other lost events, as JSON strings. */
    struct text imports;
    size_t imports_count;
    json_t *pruned_shipped; /* SKU: the units of its lost events stock.shipment_imported */
    json_t *pruned_before;  /* SKU: the same in the backup */
    json_t *written_off;    /* order id: SKU: the units that left the stock with its refunds */
    json_t *written_back;   /* order id: SKU: the units that reversals of its refunds added again */

    /* What rolled-back nodes did: losses_strays.c. */
    json_t *strays; /* array of {payload, index, restored: the cluster has an order with that id} */
    json_t *stray_names;   /* id of an order that they placed: its name in `orders` */
    json_t *stray_changes; /* array of the payloads that are only listed */
    bool has_stray_import; /* these include an imported shipment */

    struct known_skus skus; /* of the restored cluster, for their parts */
    /* SKUs that may have had parts and that the cluster lacks: the audit entry that its row's command repeats, or true. */
    json_t *lost_parts;
    bool needs_parts; /* lost orders name such a SKU, so nothing can be settled yet */
    json_t *absent;   /* order id: true, if the cluster does not have it in its last state */
    json_t
        *restocking; /* order id: true, while the events of a restock after its refund are read */

    /* These name no SKU with parts, except short_skus. */
    json_t *units;     /* SKU: by how much the losses changed its available units */
    json_t *returned;  /* SKU: the units that listed commands take out of restored orders */
    json_t *held_back; /* SKU: the withheld units of lost orders */
    json_t *departed;  /* SKU: the units of lost orders that were shipped or written off */
    /* SKU: "ORDER shipped" or "ORDER released": the units of an earlier restore's lost order. */
    json_t *ends;
    json_t *counted_first; /* SKU: true, if a listed won dispute must find it counted */
    json_t *short_skus;    /* SKU: the units that could not be taken off sale */
    json_t *rows;          /* the list */
    json_t *expected;      /* array of rows, each with an audit entry that its command makes */
};

void losses_init(struct losses *l, struct ctl *ctl, struct backup_point backup, bool dry);
void losses_close(struct losses *l);

/* Reads the losses from connected servers whose databases have been adopted. */
enum ctl_exit losses_read(struct losses *l, struct ctl_servers *s);
/* Repeats the revocations of credentials, the denials and an accepted loss, and lists the removals of API keys and of denials. */
enum ctl_exit losses_settle_access(struct losses *l);
/* Reads which SKUs have parts, and lists the lost ones. Nothing else may follow if l->needs_parts is set. */
enum ctl_exit losses_read_parts(struct losses *l);
/* Repeats the imported shipments of pruned orders, and of orders without other losses. */
enum ctl_exit losses_settle_imports(struct losses *l);
/* Repeats the cancellations, payments and shipments of orders that the backup has, and lists the other losses of orders. */
enum ctl_exit losses_settle_orders(struct losses *l);
/* Removes the entries of waiting lines that lost orders have ended. */
enum ctl_exit losses_settle_entries(struct losses *l);
/* Lists the exchanges of orders that the backup has, and the refunds of exchanged orders. */
enum ctl_exit losses_list_exchanges(struct losses *l);
/* Takes the units of lost orders and of lost stock changes off sale. */
enum ctl_exit losses_settle_stock(struct losses *l);
/* Tells the cluster again which SKUs were counted. is_final: the listed commands have run, and the hold is about to end. */
enum ctl_exit losses_repeat_counts(struct losses *l, bool is_final);
/* Lists the changes to sales and eligibilities, and what only the audit log knows. Repeats revocations of eligibilities. */
enum ctl_exit losses_list_changes(struct losses *l);
/* Lists the other changes of rolled-back nodes, and marks the orders whose ids they used again. */
void losses_list_strays(struct losses *l);
/* Sets the members "cluster_id", "key" and "requires" of all rows, which must be in their final order. */
enum ctl_exit losses_link_rows(struct losses *l);
/* Sets the member "repeated" of the manual rows that have a command. It is null if the audit log cannot tell. */
void losses_check_repeated(struct losses *l);
/* Names the manual rows that have not been repeated, on standard error. */
void losses_say_unrepeated(const struct losses *l);
/* Names the command that applies the list, if any of these rows has steps. */
void losses_hint_apply(const struct losses *l);
/* Prints the list. A table is followed by the commands. */
void losses_print(const struct losses *l);

/* ---- for persist adopt ---- */

/* Stores the data format and the cluster time of the backup from which this cluster was restored. */
void losses_mark_backup(const struct ctl_servers *s, const char *cluster, uint64_t format,
                        int64_t time_ms);
/* Sets l->backup.time_ms to that time, which the cluster knows only during the hold. */
enum ctl_exit losses_read_backup_time(struct losses *l, const struct ctl_servers *s);

/* ---- for backup restore ---- */

/* Notes, before they are rolled forward, that the database lacks the audit entries with ids above `after` up to `last`.
 * c is the server with the audit log. */
enum ctl_exit losses_mark_dump(PGconn *c, uint64_t after, uint64_t last);
/* If these entries show lost changes to webhooks, makes `status` warn, and disables those that were removed or disabled. */
enum ctl_exit losses_settle_webhooks(const struct ctl_servers *s);

/* ---- for these files ---- */

/* Fills l->origin. After the raise of an older backup, it first waits until the leader knows its withheld units. */
enum ctl_exit losses_read_origin(struct losses *l, const struct ctl_servers *s);
/* Whether the old cluster wrote this lost audit entry in this data format or a later one. */
bool losses_was_written_in(const struct losses *l, const json_t *entry, uint32_t format);
/* Whether the audit entry is a lost raise that the restored cluster has repeated by itself. */
bool losses_is_repeated_raise(const json_t *entry);
/* Says why the losses cannot be read. why: NULL for the connection's last error. */
enum ctl_exit losses_fail_read(PGconn *c, const char *why);
/* Files a lost event, which is a payload with its "type". id: of its order, sale or eligibility. */
void losses_take_event(struct losses *l, const char *id, json_t *event);
/* Adds an event stock.changed to l->written_off or l->written_back, if a refund of this order has caused it. */
void losses_take_write_off(struct losses *l, const char *order, const json_t *entry);
/* Files l->strays, after all other events. */
void losses_take_strays(struct losses *l);
/* Selects the ids of the audit entries whose changes to the database were lost when it was rebuilt. */
extern const char losses_after_dump_sql[];
/* Returns a log index between those of the old cluster and those of the restored one. */
uint64_t losses_old_below(const struct losses *l);

/* The shell's word for the id that a lost order has got from its command. */
#define LOSSES_NEW_ID "\"$(echo \"$order_%s\" | cut -f1)\""

enum loss_action {
    LOSS_NONE,      /* nothing is to be done, or another row covers it */
    LOSS_REPLAYED,  /* holdfast repeats it */
    LOSS_HELD_BACK, /* holdfast takes its units off sale */
    LOSS_MANUAL,    /* a person decides */
};

/* Adds a row to the list and returns it. format is its description. */
json_t *losses_add(struct losses *l, const char *kind, const char *id, enum loss_action action,
                   const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Changes the action of a row. */
void losses_set_action(json_t *row, enum loss_action action);
/* Appends to the row's description. */
void losses_describe(json_t *row, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Sets the row's member "change", and adds to its "details" the members of an object in the format of json_pack. */
void losses_set_change(json_t *row, const char *change, const char *format, ...);
/* Adds further members to the row's "details". */
void losses_add_details(json_t *row, const char *format, ...);
/* Adds to the row's "tasks" something that no step does. */
void losses_add_task(json_t *row, const char *task);
/* Says why holdfast could not repeat the change, or lists no command for it. */
void losses_set_obstacle(json_t *row, const char *obstacle);
/* Returns a new step. words: what follows "holdfastctl", separated by spaces and quoted by shell_word. */
json_t *losses_make_step(const char *words);
/* Appends such a step to the row's "steps", "release_steps" or "deferred_steps", and returns it. */
json_t *losses_add_step(json_t *row, const char *member, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends a shell command to the row's member "command" or "release_command", and the same as a step. format is what follows
 * "holdfastctl". */
void losses_add_command(json_t *row, const char *member, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for the member "command", with words that contain amounts. A person may paste the command, so it has decimals. The
 * step has minor units, because the row's key follows from it and must match that in the saved lists of earlier releases. */
void losses_add_command_with_amounts(json_t *row, const char *in_decimals,
                                     const char *in_minor_units);
/* As losses_add_command, for `order VERB` of the row's order, with these options. is_new: a listed exchange creates that order. */
void losses_add_order_command(json_t *row, const char *verb, bool is_new, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Takes the members of an audit entry that the row's command makes: "action" and its subject, which is "order" for orders and
 * otherwise "user" or "about", and any of the others. */
void losses_expect(struct losses *l, json_t *row, json_t *entry);
/* Sets the row's amount and currency. */
void losses_set_money(json_t *row, const json_t *amount, const json_t *currency);

/* Returns the idempotency key of a step about an object. It is valid until the next call. */
const char *losses_key(const struct losses *l, const char *step, const char *id);
/* Sends a command. CTL_OK also if the engine refuses it for good: the reply tells. A dry run sends
 * nothing: it gets the refusal that an earlier run got, or else RESULT_OK. */
enum ctl_exit losses_submit(struct losses *l, struct command *c, struct reply *reply);
/* Gets the refusal that is stored under the command's key, or else RESULT_OK. */
enum ctl_exit losses_read_refusal(struct losses *l, const struct command *c, struct reply *reply);

/* A command that is sent together with others. */
struct losses_command {
    struct command command; /* without a key, there is none */
    char key[KEY_SIZE_MAX + 1];
    struct reply reply;
};

/* Clears the command, and gives it the key of a step about an object. */
struct command *losses_begin_command(const struct losses *l, struct losses_command *c,
                                     const char *step, const char *id);
/* Like losses_submit, for commands that do not depend on each other. */
enum ctl_exit losses_submit_together(struct losses *l, struct losses_command *commands,
                                     size_t count);

enum step_outcome { STEP_UNKNOWN, STEP_DONE, STEP_REFUSED };

/* Asks what the cluster has stored under an idempotency key of this program. */
enum ctl_exit losses_find_step(struct ctl *ctl, const char *key, enum step_outcome *outcome);

/* *response is NULL if the cluster does not have the SKU, sale or order. */
enum ctl_exit losses_find_sku(struct ctl *ctl, const char *id, Holdfast__Response **response);
enum ctl_exit losses_find_sale(struct losses *l, const char *id, Holdfast__Response **response);
enum ctl_exit losses_find_order(struct losses *l, const char *id, Holdfast__Response **response);

/* Whether the units that a refund or an exchange gave back count as a lost delivery. Those of a rehearsal do not: the listed
 * commands write them off, and clearing the rehearsal restocks them. */
bool losses_is_lost_delivery(const json_t *event);
/* Adds the row of a refund. order: whose money it is. After an exchange, the money and the units are in the events of two
 * orders; otherwise both are one event. in_cluster: the cluster has the order as it was before the refund. */
void losses_list_refund(struct losses *l, const char *order, const json_t *money,
                        const json_t *units, bool in_cluster);
/* Adds the row of a payment that paid no order. Its money has to go back, or has gone back since. */
void losses_list_returnable(struct losses *l, const char *id, const json_t *event);
/* Adds the row of an audit entry about a webhook. */
void losses_list_webhook(struct losses *l, const json_t *entry);
/* Repeats the revocation or lists the grant that is the last event of an eligibility. */
enum ctl_exit losses_settle_eligibility(struct losses *l, const char *id, const json_t *event);
/* Returns a new object with the old cluster's last figures of each SKU that has losses, as far as they are known: "missing", and
 * "free", which is negative by the missing and oversold units. */
json_t *losses_follow_figures(const struct losses *l);
/* Prepares the count that gives the SKU as many oversold units as in these figures, which may be NULL. The command has no key if
 * none is needed, and borrows `reason`. */
enum ctl_exit losses_prepare_oversold(struct losses *l, const char *id, const json_t *figures,
                                      struct losses_command *out,
                                      char reason[static REASON_SIZE_MAX + 1]);

/* Whether the listed command of this refund or exchange writes off all of its units, and cancels no missing one. */
bool losses_is_booked(const struct losses *l, const json_t *event);
/* Like losses_key, for that command. */
const char *losses_refund_key(const struct losses *l, const json_t *event, const char *step,
                              const char *id);
/* Adds the event to l->sequences. After the last one, losses_find_first_gap advances complete_through. */
void losses_note_sequence(struct losses *l, const json_t *event);
void losses_find_first_gap(struct losses *l);
/* Returns a new object with the units that a refund or an exchange took out of its order without restocking them. */
json_t *losses_count_unrestocked(const struct losses *l, const json_t *event);
/* Adds factor × the missing units that the order's lost refunds and exchanges have cancelled, if losses_is_booked. */
void losses_count_cancelled(const struct losses *l, json_t *counts, const char *order,
                            int64_t factor);
/* Adds those that follow a gap in the events to l->written_off instead, and lists their SKUs. Call it before orders are settled. */
void losses_write_off_uncertain(struct losses *l);
/* Adds those of all restored orders to l->units. */
void losses_book_cancelled(struct losses *l);

/* Corrects the rows of the newest lost orders whose units could not be taken off sale. */
void losses_mark_short_orders(const struct losses *l, json_t *rows);
/* Repeats or lists the changes that an event order.updated tells. is_unpaid: no lost event has paid or ended the order. */
enum ctl_exit losses_settle_update(struct losses *l, const json_t *event, bool is_unpaid);
/* Adds and returns the row that closes the event's order to its buyer's exchanges, or opens it, as the event has it.
 * is_new: a listed exchange creates the order. */
json_t *losses_list_closing(struct losses *l, const json_t *event, bool is_new);
/* Appends "2 x A, 1 x B", the order lines of an event. */
void losses_write_lines(struct text *t, const json_t *event);
/* Returns a new array of {sku, quantity}: the units that the event of a refund or an exchange takes out of its order. */
json_t *losses_refunded_lines(const json_t *event);
/* Sets the row's member "order" from the order's last event. paid: its event order.paid, or NULL. */
void losses_set_order(json_t *row, const json_t *last, const json_t *paid);

/* Adds factor × the units of an event's order lines to an object of numbers, as units of parts where a SKU has them.
 * member: "quantity" or "refunded_now". */
void losses_count_lines(const struct losses *l, json_t *counts, const json_t *event,
                        const char *member, int64_t factor);
/* The same for the units that a refund covers. In format 1 every refund covers the whole order. */
void losses_count_refunded(const struct losses *l, json_t *counts, const json_t *event,
                           int64_t factor);
/* The same for the units that an exchange passes from its old order to its new one. Only ordered SKUs that both have count, as
 * in an exchange without restocking. given: the event order.exchanged; placed: order.exchange_placed. */
void losses_count_passed_on(const struct losses *l, json_t *counts, const json_t *given,
                            const json_t *placed, int64_t factor);
/* The order line of a SKU in an event, or NULL. */
const json_t *losses_find_line(const json_t *event, const char *sku);
/* Gives the row the command that repeats an audit entry sku.put with parts. Otherwise returns false, and the row says why. */
bool losses_add_kit_command(const struct losses *l, json_t *row, const json_t *entry);
/* Adds each SKU with a part that is in l->short_skus to these, with the number of its units that cover the shortage. */
void losses_add_short_parts(struct losses *l);

/* Lowers the SKU's withheld units by a count that changes nothing. CTL_OK also for a refusal. */
enum ctl_exit losses_end_withholding(struct ctl *ctl, const char *key, const char *id,
                                     const struct held_back_end *end, struct reply *reply);
/* Repeats l->ends. */
enum ctl_exit losses_repeat_ends(struct losses *l);
/* Corrects l->units and fills l->counted_first for units that restored orders took back after a count. */
void losses_count_taken_from_stock(struct losses *l);

/* A refund or exchange changes `shipped` in a separate event order.updated. This makes that event the member "shipment" of the
 * one that caused it. Call it for each event of an order. It returns true for the separate event, which must not be filed. */
bool losses_attach_shipment(struct losses *l, const char *order, json_t *event);
/* Files an event order.shipment_imported, after all other events of orders. */
void losses_take_import(struct losses *l, json_t *event);
/* Repeats those shipments among the events of a restored order that need no listed command first. */
enum ctl_exit losses_replay_shipments(struct losses *l, const json_t *events);
/* Adds the row of one of the other shipments, for which losses_is_listed_shipment is true. */
void losses_list_shipment(struct losses *l, const json_t *event);
bool losses_is_listed_shipment(const json_t *event);
/* Returns a new array of {sku, quantity}: the shipped units that a lost order holds after these events. */
json_t *losses_shipped_lines(const json_t *events);
/* Whether a refund or exchange must be repeated with --shipped. placed: the event order.exchange_placed, or NULL. */
bool losses_took_shipped_first(const json_t *given, const json_t *placed);

/* Returns the events of an array by their sequence numbers, followed by NULL. The caller frees the result. */
const json_t **losses_sort_events(const json_t *events);
/* The last lost event of an order, or NULL. */
const json_t *losses_last_event(const struct losses *l, const char *order);
/* The last lost event of an order that has this type, or NULL. */
const json_t *losses_find_event(const struct losses *l, const char *order, const char *type);
bool losses_is_type(const json_t *event, const char *type);
bool losses_is_refund(const json_t *event);
/* Whether the event ships units, imports their shipment, or marks them as unshipped. */
bool losses_is_shipment(const json_t *event);
/* Whether units that a refund had taken count as sold again. */
bool losses_restores_units(const json_t *event);
bool losses_is_action(const json_t *entry, const char *action);
/* Whether this host's file of API keys has the key that an entry key.remove names. */
bool losses_has_api_key(const json_t *entry);
/* Whether losses_settle_access handles this audit entry. */
bool losses_is_access(const json_t *entry);
/* The order that has the payment, if this event is of an exchanged order or of one that an exchange created; else NULL. */
const char *losses_first_order(const json_t *event);

/* Members of a payload; "" and 0 if they are absent. */
const char *losses_text(const json_t *object, const char *name);
int64_t losses_number(const json_t *object, const char *name);
/* A member that is an object, or an array. It is added if it is absent. */
json_t *losses_object(json_t *object, const char *name);
json_t *losses_array(json_t *object, const char *name);
/* Adds to a member of an object of numbers. */
void losses_count(json_t *counts, const char *name, int64_t number);

#endif

/* sale prune: deletes old entries of the histories of sales.
 *
 * Nothing else needs them: the sales stand in the nodes' memory. The work is done by a function of the schema
 * (storage/postgres/schema/functions/prune.sql), a batch in each transaction. If it was interrupted, the
 * next run goes on from there. */
#include "base/check.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/prune.h"

#define BATCH_CHANGES "10000"

/* On one server. Adds to *changes. */
static enum ctl_exit prune_server(struct ctl *ctl, PGconn *c, const char *moment, bool dry,
                                  json_int_t *changes)
{
    const char *const values[] = {moment, dry ? "true" : "false"};
    json_int_t batch = 0;
    enum ctl_exit rv;
    do {
        json_t *record;
        rv = prune_run(ctl, c,
                       "SELECT holdfast.prune_sale_changes($1, " BATCH_CHANGES ", $2)"
                       " AS changes",
                       values, 2, dry, &record);
        if (rv == CTL_OK) {
            batch = json_integer_value(json_object_get(record, "changes"));
            *changes += batch;
            json_decref(record);
        }
    } while (rv == CTL_OK && !dry && batch > 0);
    return rv;
}

enum ctl_exit sale_prune(struct ctl *ctl)
{
    struct ctl_servers s;
    char moment[PRUNE_MOMENT_SIZE];
    bool dry = ctl_given(ctl, "dry-run");
    json_int_t changes = 0;
    enum ctl_exit rv = prune_begin(
        ctl, "changes", "the change history of sales before that time will be deleted permanently",
        &s, moment);
    if (rv != CTL_OK) {
        return rv;
    }
    for (size_t i = 0; rv == CTL_OK && i < s.known.count; i++) {
        rv = prune_server(ctl, s.connections[i], moment, dry, &changes);
    }
    if (rv == CTL_OK) {
        ctl_print(ctl, "changes, older_than, pruned",
                  json_pack("{s:s, s:I, s:b}", "older_than", moment, "changes", changes, "pruned",
                            (int)!dry));
    }
    servers_release(&s);
    (void)ctl_note(ctl, changes > 0 ? CTL_OK : rv, AUDIT_SALE_PRUNE, "", "%lld changes before %s",
                   (long long)changes, moment);
    return rv;
}

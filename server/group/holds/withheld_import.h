/* withheld_import: after a restored cluster is raised to format 9, the leader copies the withheld units from PostgreSQL's ledger
 * (proto/recovery/held_back.h) into the state (engine/recovery/withheld.h).
 *
 *     flush the queue -> wait until PostgreSQL has all events -> read each shard -> store the SKUs -> mark the import complete
 *
 * Until the last step, stock counts are refused, and holdfastctl does not settle losses. A restored backup is raised while its
 * database still belongs to the old cluster. The reader refuses such a database, so the import never sees lost entries: it ends
 * after the adoption, which removes them. A cluster without a database has nothing to import.
 *
 * Failure modes: leadership is lost, PostgreSQL cannot be read, or a command changes the ledger meanwhile: the import starts
 * again, and overwrites what it has stored. */
#ifndef SERVER_GROUP_WITHHELD_IMPORT_H
#define SERVER_GROUP_WITHHELD_IMPORT_H

#include "server/group/group.h"

struct withheld_import *withheld_import_create(struct group *g);
/* Call it after the archive and the queue are destroyed. */
void withheld_import_destroy(struct withheld_import *w);

void withheld_import_tick(struct withheld_import *w, uint64_t now_ms);

/* Call it before a command that changes the units of lost orders is queued. */
void withheld_import_restart(struct withheld_import *w);

/* A work of the queue is answered. Returns false if it is not that of the import. */
bool withheld_import_answered(struct withheld_import *w, const struct submit_work *work);

#endif

#include "net/client/backup_health.h"

#define SEE_LOG ": see the log of the backup service"

struct backup_health backup_health_of(const struct cluster_view *v)
{
    const Holdfast__BackupState *best = NULL;
    bool is_known = false;
    for (size_t i = 0; i < v->count; i++) {
        const Holdfast__NodeStatusResult *s = v->members[i].status;
        if (s == NULL) {
            continue;
        }
        is_known = is_known || s->ready;
        if (s->backup != NULL && s->backup->restorable &&
            (best == NULL || s->backup->age_ms < best->age_ms)) {
            best = s->backup;
        }
    }
    if (best == NULL) {
        const char *warning = "there is no backup: start the service holdfast-backup";
        return (struct backup_health){is_known ? "none" : "unknown", is_known ? warning : NULL};
    }
    if (best->age_ms > BACKUP_STALE_MS) {
        return (struct backup_health){"stale", "the backup is out of date" SEE_LOG, best};
    }
    if (best->unverified) {
        return (struct backup_health){"unverified",
                                      "the backup has no recent verified snapshot" SEE_LOG, best};
    }
    if (best->lacks_database) {
        return (struct backup_health){"incomplete",
                                      "the backup has no recent dump of PostgreSQL" SEE_LOG, best};
    }
    if (best->gap) {
        return (struct backup_health){
            "gap", "the backup has a gap, so some past moments cannot be restored" SEE_LOG, best};
    }
    return (struct backup_health){"ok", NULL, best};
}

/* services: the processes that a host can run, for `setup`, `serve` and `check`. The units in packaging/systemd say the
 * same. */
#ifndef TOOLS_CTL_SERVICES_H
#define TOOLS_CTL_SERVICES_H

#define SERVICES_CONFIG_DIR "/etc/holdfast"
#define SERVICES_DATA_DIR   "/var/lib/holdfast"
#define SERVICES_BACKUP_DIR "/var/lib/holdfast-backup"

/* The checkout service is installed separately. Its unit, user, role and database have one name. */
#define SERVICES_CHECKOUT     "holdfast-checkout"
#define SERVICES_CHECKOUT_DIR "/etc/holdfast-checkout"
#define SERVICES_CHECKOUT_URL "HOLDFAST_CHECKOUT_POSTGRES_URL" /* a variable in backup.conf */

/* In the order in which they start. */
enum service_kind {
    SERVICE_NODE,
    SERVICE_GATEWAY,
    SERVICE_ADMIN, /* a gateway for staff, with an admin credential */
    SERVICE_RELAY,
    SERVICE_BACKUP, /* its file holds environment variables, not options */
    SERVICES,
};

struct service {
    const char *unit;      /* "holdfast-admin" */
    const char *program;   /* "holdfast-gateway" */
    const char *file;      /* in the configuration directory; without it the service does not run */
    const char *user;      /* that its unit runs as */
    const char *places[3]; /* of the program, for file_find */
};

extern const struct service services[SERVICES];

#endif

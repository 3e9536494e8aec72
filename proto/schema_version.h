/* schema_version: the oldest schema that the programs use. They wait for `holdfastctl migrate up` on an older one, and accept a
 * newer one, because migrations only add. */
#ifndef PROTO_SCHEMA_VERSION_H
#define PROTO_SCHEMA_VERSION_H

constexpr unsigned SCHEMA_SERVED = 37;

/* Returns the database's version, or fails with undefined_table if it has no schema. */
#define SCHEMA_VERSION_SQL "SELECT coalesce(max(version), 0) FROM holdfast.schema_migrations"

/* Returns a row if the table that came with SCHEMA_SERVED is missing. It is for roles that may not read the version. */
#define SCHEMA_IS_OLDER_SQL "SELECT WHERE to_regclass('holdfast.shipments') IS NULL"

#define SCHEMA_NOT_MIGRATED "the database is not migrated: run holdfastctl migrate up"

#endif

/* servers: the PostgreSQL servers that the shards of orders lie in, as nodes and holdfastctl are told
 * (docs/operations/postgresql.md). The first is the one of postgres-url; a file names the others.
 *
 * What it refuses: to know which shards lie where. The databases say so. */
#ifndef STORAGE_POSTGRES_SERVERS_H
#define STORAGE_POSTGRES_SERVERS_H

#include <stddef.h>

#define SERVERS_MAX        16
#define SERVER_NAME_SIZE   32
#define SERVERS_FIRST_NAME "main"

/* The advisory lock that holdfastctl shard move holds on every server, as SQL. */
#define SERVERS_MOVE_LOCK "hashtextextended('holdfast shard move', 0)"

struct postgres_server {
    char name[SERVER_NAME_SIZE];
    const char *url;
};

struct postgres_servers {
    struct postgres_server items[SERVERS_MAX];
    size_t count; /* 0: no PostgreSQL */
    char *text;   /* the file's, where URLs stand */
};

/* first_url: lent as long as the result is used; NULL: there is no server. file: has a line
 * "NAME URL" for each further one; NULL: there are none. Returns 0, or -1 with a line for people that
 * repeats no URL. */
int servers_read(struct postgres_servers *s, const char *first_url, const char *file, char *error,
                 size_t error_size);
void servers_close(struct postgres_servers *s);
/* NULL: there is none of this name. */
const struct postgres_server *servers_find(const struct postgres_servers *s, const char *name);

#endif

/* See servers.h. */
#include "storage/postgres/connection/servers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/config/secret_file.h"
#include "base/file.h"
#include "base/str.h"
#include "storage/postgres/connection/connect.h"

#define FILE_SIZE_MAX 65536
#define BLANKS        " \t\r"

/* The whole file as a string, or NULL with errno set. */
static char *read_file(const char *path)
{
    char *text = check_malloc(FILE_SIZE_MAX + 1);
    if (file_read(path, text, FILE_SIZE_MAX + 1) < 0) {
        free(text); /* keeps errno */
        return NULL;
    }
    return text;
}

static bool is_name(struct str s)
{
    for (uint32_t i = 0; i < s.len; i++) {
        char c = s.ptr[i];
        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c == '-' && i > 0))) {
            return false;
        }
    }
    return s.len > 0 && s.len < SERVER_NAME_SIZE;
}

/* Adds the server of a line, which ends at its '\0'. NULL, or what is wrong. */
static const char *add_line(struct postgres_servers *s, char *line)
{
    line += strspn(line, BLANKS);
    if (line[0] == '\0' || line[0] == '#') {
        return NULL;
    }
    struct postgres_server server = {.name = ""};
    struct str name = {line, (uint32_t)strcspn(line, BLANKS)};
    char *url = line + name.len + strspn(line + name.len, BLANKS);
    for (size_t len = strlen(url); len > 0 && strchr(BLANKS, url[len - 1]) != NULL; len--) {
        url[len - 1] = '\0';
    }
    if (!is_name(name) || url[0] == '\0') {
        return "each line must be NAME URL, with a name of a-z, 0-9 and -, such as: b "
               "postgresql://holdfast@db2/shop";
    }
    str_copy(server.name, sizeof server.name, name);
    server.url = url;
    char why[CONNECT_ERROR_SIZE];
    if (!connect_url_is_good(url, why)) {
        return "its PostgreSQL URL is malformed: use postgresql://USER@HOST:PORT/DATABASE, and "
               "encode special characters as %XX";
    }
    if (servers_find(s, server.name) != NULL) {
        return "another server has this name (" SERVERS_FIRST_NAME
               " is reserved for the server of postgres-url)";
    }
    if (s->count == SERVERS_MAX) {
        return "there are too many servers";
    }
    s->items[s->count++] = server;
    return NULL;
}

int servers_read(struct postgres_servers *s, const char *first_url, const char *file, char *error,
                 size_t error_size)
{
    char why[CONNECT_ERROR_SIZE];
    *s = (struct postgres_servers){.count = 0};
    if (first_url != NULL && !connect_url_is_good(first_url, why)) {
        snprintf(error, error_size, "%s", why);
        return -1;
    }
    if (first_url != NULL) {
        s->items[s->count++] = (struct postgres_server){SERVERS_FIRST_NAME, first_url};
    }
    if (file == NULL) {
        return 0;
    }
    if (first_url == NULL) {
        snprintf(error, error_size, "%s lists additional servers, but postgres-url is not set",
                 file);
        return -1;
    }
    s->text = read_file(file);
    if (s->text == NULL) {
        snprintf(error, error_size, "cannot read %s: %s", file, strerror(errno));
        return -1;
    }
    unsigned number = 1;
    char *first = s->text + str_mark_size(str_from(s->text));
    for (char *line = first, *next; line != NULL; line = next, number++) {
        next = strchr(line, '\n');
        if (next != NULL) {
            *next++ = '\0';
        }
        const char *wrong = add_line(s, line);
        if (wrong != NULL) {
            snprintf(error, error_size, "%s:%u: %s", file, number, wrong);
            servers_close(s);
            return -1;
        }
    }
    bool has_password = false;
    for (size_t i = 1; i < s->count; i++) {
        has_password = has_password || connect_url_has_password(s->items[i].url);
    }
    secret_file_warn(file, has_password ? SECRET_FILE : TRUST_FILE);
    return 0;
}

void servers_close(struct postgres_servers *s)
{
    free(s->text);
    *s = (struct postgres_servers){.count = 0};
}

const struct postgres_server *servers_find(const struct postgres_servers *s, const char *name)
{
    for (size_t i = 0; i < s->count; i++) {
        if (strcmp(s->items[i].name, name) == 0) {
            return &s->items[i];
        }
    }
    return NULL;
}

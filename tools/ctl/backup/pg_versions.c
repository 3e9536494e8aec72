/* See pg_versions.h. All versions are major versions, and 0 stands for an unknown one.
 *
 * pg_restore cannot describe a dump that is too new for it, so this file reads the header of the custom format: "PGDMP",
 * three bytes of the format's version, the sizes of an integer and an offset, the kind of archive, the compression, seven
 * integers for the date, and three strings: the database, the server's version and that of pg_dump. */
#include "tools/ctl/backup/pg_versions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/config/host_paths.h"
#include "base/text.h"
#include "tools/ctl/core/child.h"

#define HEADER_SIZE_MAX        1024
#define MINOR_OFFSET           6
#define INTEGER_SIZE_OFFSET    8
#define COMPRESSION_OFFSET     11
#define COMPRESSION_BYTE_MINOR 15          /* Before this version, the compression is an integer. */
#define INTEGER_SIZE           ((size_t)5) /* a sign, and four bytes with the lowest first */
#define DATE_SIZE              (7 * INTEGER_SIZE)

static long read_dump_version(int fd)
{
    uint8_t header[HEADER_SIZE_MAX] = {0};
    if (pread(fd, header, sizeof header - 1, 0) < 0 ||
        memcmp(header, "PGDMP\1", MINOR_OFFSET) != 0 ||
        header[INTEGER_SIZE_OFFSET] != INTEGER_SIZE - 1) {
        return 0;
    }
    size_t at = COMPRESSION_OFFSET + DATE_SIZE;
    at += header[MINOR_OFFSET] >= COMPRESSION_BYTE_MINOR ? 1 : INTEGER_SIZE;
    for (int skipped = 0; skipped < 2; skipped++) {
        at += INTEGER_SIZE + header[at + 1]; /* Both strings are shorter than 256 bytes. */
    }
    return strtol((const char *)header + at + INTEGER_SIZE, NULL, 10);
}

static long read_program_version(void)
{
    char path[PATH_MAX];
    const char *const arguments[] = {host_paths_postgres("pg_restore", path), "--version", NULL};
    const struct child_options options = {.arguments = arguments};
    struct text output = TEXT_INIT;
    struct text errors = TEXT_INIT;
    long version = 0;
    if (child_run(&options, &output, &errors) == 0) {
        const char *line = text_cstring(&output);
        version = strtol(line + strcspn(line, "0123456789"), NULL, 10);
    }
    text_close(&output);
    text_close(&errors);
    return version;
}

void pg_versions_explain(int dump_fd, const PGconn *server, char error[static BACKUP_ERROR_SIZE])
{
    long dump = read_dump_version(dump_fd);
    long program = read_program_version();
    long target = server != NULL ? PQserverVersion(server) / 10000 : 0;
    size_t used = strlen(error);
    if (program != 0 && program < dump) {
        snprintf(error + used, BACKUP_ERROR_SIZE - used,
                 ". The dump was written by pg_dump %ld, but pg_restore has version %ld: install "
                 "the client programs of PostgreSQL %ld, and put them first in PATH",
                 dump, program, dump);
    } else if (target != 0 && target < program) {
        snprintf(error + used, BACKUP_ERROR_SIZE - used,
                 ". The server has version %ld, but must be at least as new as pg_restore, which "
                 "has version %ld",
                 target, program);
    }
}

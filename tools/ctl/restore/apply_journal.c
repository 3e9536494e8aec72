/* The journal of `cluster apply-losses`: an append-only file with one JSON object on each line. See apply.h.
 *
 * A job's name has its progress, and the ID of a lost order has the ID that the repeated exchange gave it. Later lines replace
 * earlier values. An incomplete last line is the trace of a crash and is dropped; other damage is an error. */
#include <errno.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "tools/ctl/restore/apply.h"

static bool fail(const struct apply_journal *j, const char *action)
{
    ctl_say("cannot %s %s: %s", action, text_cstring(&j->path), strerror(errno));
    ctl_hint("move the list and its journal, if it has one, to a directory that you can write to");
    return false;
}

/* *size: the bytes of the complete lines. */
static bool read_lines(struct apply_journal *j, off_t *size)
{
    char *line = NULL;
    size_t capacity = 0, number = 0;
    bool is_valid = true;
    while (is_valid) {
        ssize_t length = getline(&line, &capacity, j->file);
        if (length <= 0 || line[length - 1] != '\n') {
            break;
        }
        is_valid =
            json_object_update_new(j->values, json_loadb(line, (size_t)length, 0, NULL)) == 0;
        *size += length;
        number++;
    }
    free(line);
    if (!is_valid) {
        ctl_say("line %zu of %s is damaged: nothing was done", number, text_cstring(&j->path));
        ctl_hint("remove that line, and check with --dry-run what would be applied again");
        return false;
    }
    return ferror(j->file) == 0 || fail(j, "read");
}

bool apply_journal_open(struct apply_journal *j, const char *list, const char *cluster,
                        bool read_only)
{
    const char *slash = strrchr(list, '/');
    off_t size = 0;
    *j = (struct apply_journal){.values = json_object()};
    text_appendf(&j->path, "%.*slosses-%s.journal", slash != NULL ? (int)(slash - list) + 1 : 0,
                 list, cluster);
    j->file = fopen(text_cstring(&j->path), read_only ? "re" : "a+e");
    if (j->file == NULL) {
        return (read_only && errno == ENOENT) || fail(j, "open");
    }
    if (read_only) {
        return read_lines(j, &size);
    }
    if (flock(fileno(j->file), LOCK_EX | LOCK_NB) < 0) {
        if (errno != EWOULDBLOCK) {
            return fail(j, "lock");
        }
        ctl_say("another process is applying these losses: nothing was done");
        return false;
    }
    if (!read_lines(j, &size)) {
        return false;
    }
    return (ftruncate(fileno(j->file), size) == 0 && fseeko(j->file, 0, SEEK_END) == 0) ||
           fail(j, "write");
}

bool apply_journal_put(struct apply_journal *j, const char *name, json_t *value)
{
    json_t *line = json_pack("{s:o}", name, value);
    bool is_written = json_dumpf(line, j->file, JSON_COMPACT) == 0 && fputc('\n', j->file) != EOF &&
                      fflush(j->file) == 0 && fsync(fileno(j->file)) == 0;
    if (is_written) {
        json_object_update(j->values, line);
    } else {
        (void)fail(j, "write");
    }
    json_decref(line);
    return is_written;
}

void apply_journal_close(struct apply_journal *j)
{
    if (j->file != NULL) {
        (void)fclose(j->file);
    }
    text_close(&j->path);
    json_decref(j->values);
}

/* key add|list|remove: the gateway's file of API keys, without a step by hand. A key is made here, shown
 * once, and never read back: the file has its SHA-256.
 *
 * Happy path: read the file → add a line, or leave one out → write it in place, so that owner and mode
 * stay → gateways read it again at SIGHUP. key_gateways.c names those that are running.
 *
 * Failure modes: lines that this program does not understand stay as they are, but one of them is enough
 * for a gateway to refuse the whole file at its next reload: each command says so, and fails. Nothing is
 * written unless the whole file was read. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/str.h"
#include "proto/json/api_keys.h"
#include "proto/limits.h"
#include "proto/node/gateway_report.h"
#include "tools/ctl/cluster/key_gateways.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/core/services.h"
#include "tools/ctl/core/shell.h"

#define KEY_LETTERS   40 /* of 32: 200 bits */
#define KEY_ID_SIZE   (API_KEY_ID_DIGITS + 1)
#define GATEWAY_GROUP "holdfast-gateway" /* packaging/sysusers.conf */

/* "shop-backend backend 9f86d081… # comment" */
struct key_line {
    char name[ID_SIZE_MAX + 1], role[16], digest[2 * crypto_hash_sha256_BYTES + 1];
};

static bool parse_key_line(const char *text, struct key_line *line)
{
    text += str_mark_size(str_from(text));
    _Static_assert(ID_SIZE_MAX == 64 && sizeof line->digest == 65, "widths below");
    return sscanf(text, " %64s %15s %64s", line->name, line->role, line->digest) == 3 &&
           line->name[0] != '#' && strlen(line->digest) == sizeof line->digest - 1;
}

/* Reads the file into memory; a missing one is empty. CTL_OK, or explained. */
static enum ctl_exit read_keys(const char *path, struct text *text)
{
    struct text wrong = TEXT_INIT;
    bool absent = access(path, F_OK) != 0 && errno == ENOENT;
    if (!absent && ctl_read_file(path, API_KEYS_FILE_SIZE_MAX, text, &wrong) &&
        memchr(text_cstring(text), '\0', text->len) !=
            NULL) { /* it would end there, and so would the file */
        text_appendf(&wrong, "it is not plain text, or it is UTF-16: save it as UTF-8");
    }
    bool good = wrong.len == 0;
    if (!good) {
        ctl_say("cannot read %s: %s", path, text_cstring(&wrong));
        text_close(text);
    }
    text_close(&wrong);
    return good ? CTL_OK : CTL_FAILURE;
}

/* Returns 0 or an errno. */
static int write_all(int fd, const char *data, size_t size)
{
    while (size > 0) {
        ssize_t n = write(fd, data, size);
        if (n <= 0 && errno != EINTR) {
            return n < 0 ? errno : ENOSPC;
        }
        data += n > 0 ? n : 0;
        size -= n > 0 ? (size_t)n : 0;
    }
    return 0;
}

/* A new file belongs to whoever runs this. The gateway of the package runs as a user of its own, and must be
 * able to read it; only root can see to that. */
static int open_keys(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
    if (fd < 0 && errno == EEXIST) {
        return open(path, O_WRONLY | O_CLOEXEC);
    }
    const struct group *gateway = fd >= 0 ? getgrnam(GATEWAY_GROUP) : NULL; /* it changes errno */
    if (gateway != NULL && geteuid() == 0 &&
        (fchown(fd, (uid_t)-1, gateway->gr_gid) != 0 || fchmod(fd, 0640) != 0)) {
        ctl_say("the gateway cannot read %s: %s", path, strerror(errno));
        ctl_hint("chgrp " GATEWAY_GROUP " %s", shell_word(path));
    }
    return fd;
}

/* In place. When there is no room for a new line, the file is cut back to the size it had: a gateway
 * refuses a file with half a key. */
static enum ctl_exit write_keys(const char *path, const struct text *text, size_t size_before)
{
    int fd = open_keys(path);
    int error = fd < 0 ? errno : write_all(fd, text->data, text->len);
    if (error == 0) {
        error = ftruncate(fd, (off_t)text->len) != 0 || fsync(fd) != 0 ? errno : 0;
    } else if (fd >= 0 && ftruncate(fd, (off_t)size_before) != 0) {
        ctl_say("%s may end with an incomplete key: delete that line", path);
    }
    if (error != 0) {
        ctl_say("cannot write %s: %s", path, strerror(error));
    }
    if (fd >= 0) {
        close(fd);
    }
    return error == 0 ? CTL_OK : CTL_FAILURE;
}

/* The next line of *at with its line feed, and the key in it: one without a name is none. False at the end. */
static bool next_line(const char **at, struct str *raw, struct key_line *key)
{
    char copy[512];
    size_t len = strcspn(*at, "\n");
    len += (*at)[len] == '\n' ? 1 : 0;
    *raw = (struct str){*at, (uint32_t)len};
    *at += len;
    if (!str_copy(copy, sizeof copy, *raw) || !parse_key_line(copy, key)) {
        key->name[0] = '\0';
    }
    return len > 0;
}

static json_t *record_of(const struct key_line *line)
{
    char id[KEY_ID_SIZE];
    (void)str_copy(id, sizeof id, str_from(line->digest));
    return json_pack("{s:s, s:s, s:s, s:s}", "id", id, "name", line->name, "role", line->role,
                     "sha256", line->digest);
}

/* Whether `holdfastctl serve` runs the gateways that read this file: `setup` made its directory, which is not
 * where systemd's units look, or there is no systemd. */
static bool is_served(const char *path)
{
    char directory[PATH_MAX], file[PATH_MAX + 32];
    snprintf(file, sizeof file, "%s", path);
    if (realpath(dirname(file), directory) == NULL) {
        return false;
    }
    struct stat own, units;
    bool has_units = access("/run/systemd/system", F_OK) == 0 && stat(directory, &own) == 0 &&
                     stat(SERVICES_CONFIG_DIR, &units) == 0 && own.st_dev == units.st_dev &&
                     own.st_ino == units.st_ino;
    snprintf(file, sizeof file, "%s/setup.json", directory);
    return !has_units && access(file, F_OK) == 0;
}

/* elsewhere: what to do on the other hosts. */
static void hint_reload(const char *path, const char *elsewhere)
{
    if (demo_hint_reload(path)) {
        return;
    }
    if (is_served(path)) {
        ctl_hint(
            "send SIGHUP to holdfastctl serve; if other hosts run gateways, %s and do the same",
            elsewhere);
    } else if (access(SERVICES_CONFIG_DIR "/gateway.ini", F_OK) == 0 &&
               strcmp(path, SERVICES_CONFIG_DIR "/api-keys") == 0) {
        ctl_hint(
            "systemctl reload holdfast-gateway; if other hosts run gateways, %s and do the same",
            elsewhere);
    } else {
        ctl_hint(
            "reload each gateway that reads %s; if a gateway has its own file, %s and reload it",
            path, elsewhere);
    }
}

/* What a gateway would refuse the file for; NULL: it takes it. */
static const char *find_fault(const char *text)
{
    static struct api_keys keys;
    static char why[160];
    return api_keys_parse(&keys, str_from(text), why, sizeof why) == 0 ? NULL : why;
}

/* Says what a gateway would refuse the file for. Returns CTL_FAILURE then. */
static enum ctl_exit judge(const char *path, const char *text)
{
    const char *why = find_fault(text);
    if (why == NULL) {
        return CTL_OK;
    }
    ctl_say("%s: %s. Gateways reject the whole file: after a reload they keep their previous keys, "
            "and after a restart they fail to start",
            path, why);
    ctl_hint("correct or delete that line, then run holdfastctl key list");
    return CTL_FAILURE;
}

static bool say_if_absent(const char *path)
{
    bool absent = access(path, F_OK) != 0 && errno == ENOENT;
    if (absent) {
        ctl_say("%s does not exist", path);
        ctl_hint("--api-keys-file with the path of the gateway's file, or holdfastctl key add to "
                 "create one");
    }
    return absent;
}

/* ---- commands ---- */

/* The key's caller is named like a credential, "support/anna", so that 'user erase' finds the name. */
static void note_key(struct ctl *ctl, enum audit_action action, const struct key_line *line)
{
    char about[sizeof line->role + sizeof line->name];
    snprintf(about, sizeof about, "%s/%s", line->role, line->name);
    (void)ctl_note(ctl, CTL_OK, action, about, "id %.*s", KEY_ID_SIZE - 1, line->digest);
}

static void make_key(char key[static KEY_LETTERS + 1], struct key_line *line)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    ctl_random_letters(key, KEY_LETTERS);
    crypto_hash_sha256(digest, (const uint8_t *)key, KEY_LETTERS);
    sodium_bin2hex(line->digest, sizeof line->digest, digest, sizeof digest);
}

/* Whether the file can get one more key of this caller. */
static enum ctl_exit check_caller(const char *path, const struct text *file, const char *name,
                                  const char *role)
{
    struct key_line line;
    struct str raw;
    size_t keys = 0;
    for (const char *at = text_cstring(file); next_line(&at, &raw, &line);) {
        keys += line.name[0] != '\0' ? 1 : 0;
        if (strcmp(line.name, name) == 0 && strcmp(line.role, role) != 0) {
            ctl_say("%s already has the role %s, and all keys of a caller must have the same role",
                    name, line.role);
            ctl_hint("holdfastctl key add %s %s, or another name", shell_word(name), line.role);
            return CTL_REFUSED;
        }
    }
    if (keys >= API_KEYS_MAX || file->len + sizeof line + 2 > API_KEYS_FILE_SIZE_MAX) {
        ctl_say("%s is full: a gateway reads at most %d keys and %d bytes", path, API_KEYS_MAX,
                API_KEYS_FILE_SIZE_MAX);
        ctl_hint("holdfastctl key list, then holdfastctl key remove ID for each unused key");
        return CTL_REFUSED;
    }
    return CTL_OK;
}

/* Appends a line. A file that is good stays so. */
static enum ctl_exit append_key(const char *path, struct text *file, const struct key_line *line)
{
    bool good = find_fault(text_cstring(file)) == NULL;
    text_appendf(file, "%s%s %s %s\n",
                 file->len > 0 && file->data[file->len - 1] != '\n' ? "\n" : "", line->name,
                 line->role, line->digest);
    const char *fault = good ? find_fault(text_cstring(file)) : NULL;
    if (fault != NULL) {
        ctl_say("gateways would reject %s with this key: %s; nothing was written", path, fault);
    }
    return fault == NULL ? CTL_OK : CTL_REFUSED;
}

static enum ctl_exit show_key(struct ctl *ctl, const char *path, const struct key_line *line,
                              const char *key)
{
    json_t *record = record_of(line);
    json_object_set_new(record, "key", json_string(key));
    ctl_print(ctl, "name, role, id, key", record);
    if (fflush(ctl->output.file) != 0 || ferror(ctl->output.file) != 0) {
        ctl_say("the key was added to the file, but could not be printed, so nobody can use it");
        ctl_hint("holdfastctl key remove %.*s --yes, then add another one", KEY_ID_SIZE - 1,
                 line->digest);
        return CTL_FAILURE;
    }
    ctl_say("copy the key now: it will not be shown again. A gateway accepts it once it has the "
            "updated file and has been reloaded");
    hint_reload(path, "add the last line of this file there unless it is present,");
    return CTL_OK;
}

enum ctl_exit keys_add(struct ctl *ctl)
{
    const char *path = ctl_text(ctl, "api-keys-file");
    struct key_line line;
    struct text file = TEXT_INIT;
    char key[KEY_LETTERS + 1];
    (void)str_copy(line.name, sizeof line.name, ctl_str(ctl, "NAME"));
    (void)str_copy(line.role, sizeof line.role, ctl_str(ctl, "ROLE"));
    make_key(key, &line);
    enum ctl_exit rv = read_keys(path, &file);
    size_t size = file.len;
    rv = rv == CTL_OK ? check_caller(path, &file, line.name, line.role) : rv;
    rv = rv == CTL_OK ? append_key(path, &file, &line) : rv;
    rv = rv == CTL_OK ? write_keys(path, &file, size) : rv;
    if (rv == CTL_OK) {
        rv = show_key(ctl, path, &line, key);
        note_key(ctl, AUDIT_KEY_ADD, &line);
        key_gateways_name_lacking(ctl, path, line.name, line.role, line.digest);
    }
    rv = rv == CTL_OK ? judge(path, text_cstring(&file)) : rv;
    text_close(&file);
    sodium_memzero(key, sizeof key);
    return rv;
}

enum ctl_exit keys_list(struct ctl *ctl)
{
    struct key_line line;
    struct str raw;
    struct text text = TEXT_INIT;
    const char *path = ctl_text(ctl, "api-keys-file");
    enum ctl_exit rv = read_keys(path, &text);
    if (rv != CTL_OK) {
        return rv;
    }
    (void)say_if_absent(path);
    json_t *records = json_array();
    for (const char *at = text_cstring(&text); next_line(&at, &raw, &line);) {
        if (line.name[0] != '\0') {
            json_array_append_new(records, record_of(&line));
        }
    }
    ctl_print(ctl, "id, name, role", records);
    rv = judge(path, text_cstring(&text));
    text_close(&text);
    return rv;
}

enum ctl_exit keys_remove(struct ctl *ctl)
{
    const char *path = ctl_text(ctl, "api-keys-file");
    const char *id = ctl_text(ctl, "ID");
    struct text before = TEXT_INIT;
    enum ctl_exit rv = ctl_confirm(ctl, id,
                                   "each gateway will refuse the API key %s once it has the "
                                   "updated file and has been reloaded",
                                   id);
    rv = rv == CTL_OK ? read_keys(path, &before) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    struct text after = TEXT_INIT;
    struct key_line line, removed_line;
    struct str raw;
    json_t *removed = NULL;
    size_t size = before.len;
    for (const char *at = text_cstring(&before); next_line(&at, &raw, &line);) {
        bool is_match = line.name[0] != '\0' && strlen(id) >= KEY_ID_SIZE - 1 &&
                        strncasecmp(line.digest, id, strlen(id)) == 0;
        if (is_match && removed == NULL) {
            removed = record_of(&line);
            removed_line = line;
        }
        if (!is_match || strcasecmp(line.digest, removed_line.digest) != 0) {
            text_append_str(&after, raw);
        }
    }
    text_close(&before);
    if (removed == NULL && say_if_absent(path)) {
        rv = CTL_REFUSED;
    } else if (removed == NULL) {
        ctl_say("%s has no key %s", path, id);
        ctl_hint("holdfastctl key list; this command takes a key's ID, not its name. If the key is "
                 "gone here, holdfastctl status names the hosts that still have it");
        rv = CTL_REFUSED;
    } else if ((rv = write_keys(path, &after, size)) == CTL_OK) {
        ctl_print(ctl, "id, name, role", removed);
        hint_reload(path, "remove the key there too");
        note_key(ctl, AUDIT_KEY_REMOVE, &removed_line);
        key_gateways_name_accepting(ctl, path, removed_line.digest);
        rv = judge(path, text_cstring(&after));
    } else {
        json_decref(removed);
    }
    text_close(&after);
    return rv;
}

/* Files with keys. Errors name the file and the cure, never a byte of a key. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/config/file_tape.h"
#include "base/log.h"
#include "base/str.h"
#include "net/link/link.h"

#define KEY_TEXT_SIZE ((size_t)2 * LINK_KEY_SIZE)

/* Who may read it: its owner, and a group when root gave it the file: so do Kubernetes (Secrets with
 * fsGroup) and systemd (credentials), whose programs do not own their files. */
static bool is_private(const struct stat *st)
{
    mode_t allowed = st->st_uid == 0 ? 0740 : 0700;
    return (st->st_mode & 0777 & ~allowed) == 0;
}

/* Of a file with keys: room for what editors add, and to see that there is more. */
#define FILE_SIZE (2 * KEY_TEXT_SIZE + CREDENTIAL_IDENTITY_SIZE + 32)

/* Reads the whole file as text. Returns where it begins, or NULL after logging. */
static const char *read_private(const char *path, char file[static FILE_SIZE])
{
    if (file_tape_is_replaying()) {
        return file_tape_next(file, FILE_SIZE) >= 0 ? file + str_mark_size(str_from(file)) : NULL;
    }
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) != 0) {
        log_error("key %s: %s%s", path, strerror(errno),
                  errno == EACCES ? ": this program's user must own the file, or be in its group"
                                  : "");
        if (fd >= 0) {
            close(fd);
        }
        return NULL;
    }
    ssize_t n = is_private(&st) ? read(fd, file, FILE_SIZE - 1) : -1;
    close(fd);
    if (!is_private(&st)) {
        log_error("key %s: other users can read it (mode %03o): run chmod 600 on it, or 640 if "
                  "root owns it; in Kubernetes, set defaultMode: 0440 and fsGroup",
                  path, (unsigned)(st.st_mode & 0777));
        return NULL;
    }
    file[n > 0 ? n : 0] = '\0';
    file_tape_add(file, strlen(file));
    return file + str_mark_size(str_from(file));
}

/* Takes one line. Returns what is behind it, or NULL when the line is no key. */
static const char *read_line(const char *text, uint8_t key[static LINK_KEY_SIZE])
{
    size_t size = 0, ends;
    if (strspn(text, "0123456789abcdefABCDEF") != KEY_TEXT_SIZE ||
        sodium_hex2bin(key, LINK_KEY_SIZE, text, KEY_TEXT_SIZE, NULL, &size, NULL) != 0) {
        return NULL;
    }
    text += KEY_TEXT_SIZE;
    ends = strspn(text, " \t\r\n");
    return ends > 0 || text[0] == '\0' ? text + ends : NULL;
}

static bool parse_keys(const char *text, uint8_t keys[static LINK_KEYS_SIZE])
{
    memset(keys, 0, LINK_KEYS_SIZE);
    text = read_line(text, keys);
    if (text != NULL && text[0] != '\0') {
        text = read_line(text, keys + LINK_KEY_SIZE);
    }
    return text != NULL && text[0] == '\0';
}

/* "gateway/berlin-1 8a7f03c2 KEY" */
static bool parse_credential(const char *text, struct credential *c)
{
    struct str name = {text, (uint32_t)strcspn(text, " \t\r\n")};
    text += name.len + strspn(text + name.len, " \t");
    struct str root = {text, (uint32_t)strspn(text, "0123456789abcdef")};
    text += root.len + strspn(text + root.len, " \t");
    memset(c, 0, sizeof *c);
    if (!credential_name_is_valid(name) || root.len != CREDENTIAL_ROOT_SIZE - 1 ||
        (text = read_line(text, c->key)) == NULL || text[0] != '\0') {
        memset(c, 0, sizeof *c);
        return false;
    }
    return str_copy(c->name, sizeof c->name, name) && str_copy(c->root, sizeof c->root, root);
}

int link_read_key(const char *path, uint8_t key[static LINK_KEYS_SIZE])
{
    char file[FILE_SIZE];
    const char *text = read_private(path, file);
    if (text == NULL) {
        return -1;
    }
    bool good = parse_keys(text, key);
    sodium_memzero(file, sizeof file);
    if (!good) {
        log_error("key %s: must be %zu hexadecimal digits, saved as plain text; during a key "
                  "rotation, a second key may follow on the next line",
                  path, KEY_TEXT_SIZE);
    }
    return good ? 0 : -1;
}

int link_read_keys(struct link_keys *keys, const char *path)
{
    char file[FILE_SIZE];
    const char *text = read_private(path, file);
    if (text == NULL) {
        return -1;
    }
    memset(keys, 0, sizeof *keys);
    bool good = parse_keys(text, keys->shared);
    if (!good) {
        memset(keys, 0, sizeof *keys);
        good = parse_credential(text, &keys->credential);
    }
    sodium_memzero(file, sizeof file);
    if (!good) {
        log_error("key %s: must be the cluster key (%zu hexadecimal digits; during a key rotation, "
                  "a second key may follow on the next line) or a credential from `holdfastctl "
                  "credential create`",
                  path, KEY_TEXT_SIZE);
    }
    return good ? 0 : -1;
}

int link_read_root(struct link_keys *keys, const char *path, uint64_t node_id)
{
    char name[CREDENTIAL_NAME_SIZE];
    struct credential_roots *roots = &keys->roots;
    _Static_assert(sizeof roots->keys == LINK_KEYS_SIZE, "the same file");
    if (link_read_key(path, roots->keys) != 0) {
        return -1;
    }
    credential_node_name(node_id, name);
    credential_derive(&keys->credential, roots, str_from(name));
    return 0;
}

/* See config_archive.h. */
#include "tools/ctl/backup/config_archive.h"

#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"

#define VERSION       1
#define MAGIC_SIZE    (sizeof CONFIG_MAGIC - 1)
#define COST_OFFSET   (MAGIC_SIZE + 4)
#define SALT_OFFSET   (COST_OFFSET + 8)
#define STREAM_OFFSET (SALT_OFFSET + crypto_pwhash_SALTBYTES)
#define HEADER_SIZE   (STREAM_OFFSET + crypto_secretstream_xchacha20poly1305_HEADERBYTES)
#define TAG_SIZE      crypto_secretstream_xchacha20poly1305_ABYTES
#define KEY_SIZE      crypto_secretstream_xchacha20poly1305_KEYBYTES
#define CHECKSUM_SIZE crypto_generichash_BYTES

/* A file must not make its reader compute for hours or exhaust the memory. */
#define PASSES_MAX     16
#define MEMORY_KIB_MIN 8
#define MEMORY_KIB_MAX (1U << 20)

const char *config_result_text(enum config_result result)
{
    static const char *const texts[] = {
        [CONFIG_OK] = "the file is intact",
        [CONFIG_NOT_AN_EXPORT] = "the file was not written by 'config export', or it is damaged",
        [CONFIG_DAMAGED] = "the file is damaged or truncated",
        [CONFIG_NEWER] = "the file was written by a newer release of holdfastctl",
        [CONFIG_WRONG_PASSPHRASE] = "the passphrase is wrong",
        [CONFIG_INVALID] = "the file contains invalid data",
        [CONFIG_NO_MEMORY] = "there is not enough memory to derive the key from the passphrase",
    };
    return texts[result];
}

/* ---- the list ---- */

bool config_path_is_clean(const char *path)
{
    if (path[0] != '/' || strlen(path) >= PATH_MAX) {
        return false;
    }
    while (*path == '/') {
        size_t len = strcspn(++path, "/");
        if (len > NAME_MAX || (len <= 2 && strspn(path, ".") == len)) {
            return false;
        }
        path += len;
    }
    return true;
}

uint16_t config_mode_mask(enum config_kind kind)
{
    return kind == CONFIG_FILE ? 0777 : 03777;
}

/* Returns the position of the first entry whose path is not less. */
static size_t find_position(const struct config_archive *a, const char *path)
{
    size_t low = 0, high = a->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(a->entries[middle].path, path) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct config_entry *config_archive_find(const struct config_archive *a, const char *path)
{
    size_t at = find_position(a, path);
    return at < a->count && strcmp(a->entries[at].path, path) == 0 ? &a->entries[at] : NULL;
}

struct config_entry *config_archive_add(struct config_archive *a, const char *path)
{
    size_t at = find_position(a, path);
    a->entries = check_realloc(a->entries, (a->count + 1) * sizeof *a->entries);
    memmove(&a->entries[at + 1], &a->entries[at], (a->count++ - at) * sizeof *a->entries);
    a->entries[at] = (struct config_entry){.path = check_strdup(path)};
    return &a->entries[at];
}

void config_archive_remove(struct config_archive *a, size_t position)
{
    struct config_entry *e = &a->entries[position];
    if (e->content.data != NULL) {
        sodium_memzero(e->content.data, e->content.len);
    }
    text_close(&e->content);
    free(e->path);
    memmove(e, e + 1, (--a->count - position) * sizeof *e);
}

void config_archive_close(struct config_archive *a)
{
    while (a->count > 0) {
        config_archive_remove(a, a->count - 1);
    }
    free(a->entries);
    *a = (struct config_archive){.count = 0};
}

/* ---- entries as bytes ---- */

static size_t entry_size(const struct config_entry *e)
{
    return 1 + 2 + 1 + strlen(e->owner) + 1 + strlen(e->group) + 2 + strlen(e->path) + 4 +
           e->content.len;
}

static void write_entry(struct writer *w, const struct config_entry *e)
{
    writer_u8(w, (uint8_t)e->kind);
    writer_u16(w, e->mode);
    writer_str8(w, str_from(e->owner));
    writer_str8(w, str_from(e->group));
    writer_u16(w, (uint16_t)strlen(e->path));
    writer_bytes(w, e->path, strlen(e->path));
    writer_u32(w, (uint32_t)e->content.len);
    writer_bytes(w, e->content.data, e->content.len);
}

/* Returns false unless the next len bytes are a text without NUL that fits. */
static bool read_text(struct reader *r, size_t len, char *to, size_t size)
{
    const char *text = reader_bytes(r, len);
    if (text == NULL || len == 0 || len >= size || memchr(text, '\0', len) != NULL) {
        return false;
    }
    memcpy(to, text, len);
    to[len] = '\0';
    return true;
}

static bool has_parent(const struct config_archive *a, char *path)
{
    char *slash = strrchr(path, '/');
    *slash = '\0';
    const struct config_entry *parent = config_archive_find(a, path);
    *slash = '/';
    return slash == path || (parent != NULL && parent->kind != CONFIG_FILE);
}

static bool read_entry(struct reader *r, struct config_archive *a)
{
    char path[PATH_MAX];
    uint8_t kind = reader_u8(r);
    struct config_entry e = {.kind = (enum config_kind)kind, .mode = reader_u16(r)};
    if (kind < CONFIG_FILE || kind > CONFIG_PARENT || (e.mode & ~config_mode_mask(e.kind)) != 0 ||
        !read_text(r, reader_u8(r), e.owner, sizeof e.owner) ||
        !read_text(r, reader_u8(r), e.group, sizeof e.group) ||
        !read_text(r, reader_u16(r), path, sizeof path)) {
        return false;
    }
    size_t size = reader_u32(r);
    const void *content = reader_bytes(r, size);
    if (content == NULL || (kind != CONFIG_FILE && size > 0) || a->count == CONFIG_ENTRIES_MAX ||
        !config_path_is_clean(path) || find_position(a, path) != a->count || !has_parent(a, path)) {
        return false;
    }
    struct config_entry *added = config_archive_add(a, path);
    e.path = added->path;
    *added = e;
    text_append(&added->content, content, size);
    return true;
}

/* ---- encryption ---- */

static bool derive_key(const uint8_t *header, const char *passphrase, uint8_t key[static KEY_SIZE])
{
    return crypto_pwhash(key, KEY_SIZE, passphrase, strlen(passphrase), header + SALT_OFFSET,
                         load_u32(header + COST_OFFSET),
                         (size_t)load_u32(header + COST_OFFSET + 4) << 10,
                         crypto_pwhash_ALG_ARGON2ID13) == 0;
}

enum config_result config_archive_encrypt(const struct config_archive *a, const char *passphrase,
                                          struct config_cost cost, struct text *out)
{
    size_t size = 0;
    for (size_t i = 0; i < a->count; i++) {
        size += entry_size(&a->entries[i]);
    }
    size_t end = HEADER_SIZE + size + TAG_SIZE;
    uint8_t *file = (uint8_t *)text_reserve(out, end + CHECKSUM_SIZE), key[KEY_SIZE];
    memcpy(file, CONFIG_MAGIC, MAGIC_SIZE);
    store_u32(file + MAGIC_SIZE, VERSION);
    store_u32(file + COST_OFFSET, cost.passes);
    store_u32(file + COST_OFFSET + 4, cost.memory_kib);
    randombytes_buf(file + SALT_OFFSET, crypto_pwhash_SALTBYTES);
    if (!derive_key(file, passphrase, key)) {
        return CONFIG_NO_MEMORY;
    }
    uint8_t *plain = check_malloc(size + 1);
    struct writer w = writer_init(plain, size);
    for (size_t i = 0; i < a->count; i++) {
        write_entry(&w, &a->entries[i]);
    }
    CHECK(!w.failed);
    crypto_secretstream_xchacha20poly1305_state stream;
    crypto_secretstream_xchacha20poly1305_init_push(&stream, file + STREAM_OFFSET, key);
    crypto_secretstream_xchacha20poly1305_push(&stream, file + HEADER_SIZE, NULL, plain, size, file,
                                               HEADER_SIZE,
                                               crypto_secretstream_xchacha20poly1305_TAG_FINAL);
    crypto_generichash(file + end, CHECKSUM_SIZE, file, end, NULL, 0);
    out->len = end + CHECKSUM_SIZE;
    out->data[out->len] = '\0';
    sodium_memzero(&stream, sizeof stream);
    sodium_memzero(key, sizeof key);
    sodium_memzero(plain, size);
    free(plain);
    return CONFIG_OK;
}

enum config_result config_archive_verify(const void *data, size_t size)
{
    const uint8_t *file = data;
    uint8_t checksum[CHECKSUM_SIZE];
    if (size > CONFIG_ARCHIVE_SIZE_MAX ||
        memcmp(file, CONFIG_MAGIC, size < MAGIC_SIZE ? size : MAGIC_SIZE) != 0) {
        return CONFIG_NOT_AN_EXPORT;
    }
    if (size < HEADER_SIZE + TAG_SIZE + CHECKSUM_SIZE) {
        return CONFIG_DAMAGED;
    }
    crypto_generichash(checksum, sizeof checksum, file, size - CHECKSUM_SIZE, NULL, 0);
    if (memcmp(checksum, file + size - CHECKSUM_SIZE, CHECKSUM_SIZE) != 0) {
        return CONFIG_DAMAGED;
    }
    if (load_u32(file + MAGIC_SIZE) != VERSION) {
        return CONFIG_NEWER;
    }
    uint32_t passes = load_u32(file + COST_OFFSET), memory_kib = load_u32(file + COST_OFFSET + 4);
    bool affordable = passes >= 1 && passes <= PASSES_MAX && memory_kib >= MEMORY_KIB_MIN &&
                      memory_kib <= MEMORY_KIB_MAX;
    return affordable ? CONFIG_OK : CONFIG_INVALID;
}

enum config_result config_archive_decrypt(const void *data, size_t size, const char *passphrase,
                                          struct config_archive *a)
{
    const uint8_t *file = data;
    uint8_t key[KEY_SIZE], tag = 0;
    *a = (struct config_archive){.count = 0};
    enum config_result result = config_archive_verify(data, size);
    if (result != CONFIG_OK) {
        return result;
    }
    if (!derive_key(file, passphrase, key)) {
        return CONFIG_NO_MEMORY;
    }
    size_t plain_size = size - HEADER_SIZE - TAG_SIZE - CHECKSUM_SIZE;
    uint8_t *plain = check_malloc(plain_size + 1);
    crypto_secretstream_xchacha20poly1305_state stream;
    if (crypto_secretstream_xchacha20poly1305_init_pull(&stream, file + STREAM_OFFSET, key) != 0 ||
        crypto_secretstream_xchacha20poly1305_pull(&stream, plain, NULL, &tag, file + HEADER_SIZE,
                                                   plain_size + TAG_SIZE, file, HEADER_SIZE) != 0) {
        result = CONFIG_WRONG_PASSPHRASE;
    } else if (tag != crypto_secretstream_xchacha20poly1305_TAG_FINAL) {
        result = CONFIG_INVALID;
    }
    struct reader r = reader_init(plain, plain_size);
    while (result == CONFIG_OK && reader_left(&r) > 0) {
        result = read_entry(&r, a) ? CONFIG_OK : CONFIG_INVALID;
    }
    if (result != CONFIG_OK) {
        config_archive_close(a);
    }
    sodium_memzero(&stream, sizeof stream);
    sodium_memzero(key, sizeof key);
    sodium_memzero(plain, plain_size);
    free(plain);
    return result;
}

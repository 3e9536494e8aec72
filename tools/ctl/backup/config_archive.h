/* config_archive: a host's keys and configuration as a list of files, and the encrypted form of that list.
 *
 *     "holdfast config\n"  u32 version  u32 passes  u32 memory in KiB  salt  secretstream header
 *     one secretstream message with the entries; it also authenticates the line above
 *     BLAKE2b-256 of everything before it
 *
 *     entry: u8 kind  u16 mode  str8 owner  str8 group  u16 size, path  u32 size, content
 *
 * The key is Argon2id of the passphrase. The checksum has no key and protects nothing: it only tells a damaged
 * file from a wrong passphrase. The reader trusts no entry, even after it was authenticated. */
#ifndef TOOLS_CTL_CONFIG_ARCHIVE_H
#define TOOLS_CTL_CONFIG_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text.h"

#define CONFIG_MAGIC            "holdfast config\n"
#define CONFIG_ENTRIES_MAX      4096
#define CONFIG_CONTENT_SIZE_MAX ((size_t)16 << 20) /* total over all files */
#define CONFIG_ARCHIVE_SIZE_MAX ((size_t)40 << 20) /* also with the longest paths and names */
#define CONFIG_NAME_SIZE        256                /* of a user or a group */

/* Storage values. */
enum config_kind {
    CONFIG_FILE = 1,
    CONFIG_DIRECTORY = 2,
    CONFIG_PARENT =
        3, /* a directory above other entries; import creates it only if it is missing */
};

struct config_entry {
    enum config_kind kind;
    uint16_t mode;
    char owner[CONFIG_NAME_SIZE], group[CONFIG_NAME_SIZE]; /* a number if there was no name */
    char *path;
    struct text content;
};

struct config_archive {
    struct config_entry *entries; /* in order of path, so a directory comes before its content */
    size_t count;
};

/* The cost of deriving the key. */
struct config_cost {
    uint32_t passes, memory_kib;
};
#define CONFIG_COST_DEFAULT ((struct config_cost){.passes = 3, .memory_kib = 256 << 10})

enum config_result {
    CONFIG_OK,
    CONFIG_NOT_AN_EXPORT,
    CONFIG_DAMAGED, /* or truncated */
    CONFIG_NEWER,   /* a later release wrote it */
    CONFIG_WRONG_PASSPHRASE,
    CONFIG_INVALID, /* the checksum is right, but config export cannot have written this */
    CONFIG_NO_MEMORY,
};
/* Returns a sentence for the user. */
const char *config_result_text(enum config_result result);

/* Whether the path is absolute, is not "/", and has no empty, "." or ".." component. */
bool config_path_is_clean(const char *path);
/* The mode bits that an entry of this kind keeps. A file is never set-user-ID or set-group-ID. */
uint16_t config_mode_mask(enum config_kind kind);

/* Returns NULL if there is no such entry. */
struct config_entry *config_archive_find(const struct config_archive *a, const char *path);
/* Inserts an empty entry for a new path. The pointer is valid until the next insertion. */
struct config_entry *config_archive_add(struct config_archive *a, const char *path);
/* Wipes and removes one entry. */
void config_archive_remove(struct config_archive *a, size_t position);
/* Wipes and frees the entries. */
void config_archive_close(struct config_archive *a);

/* Appends the encrypted form to *out, which must be empty. Returns CONFIG_OK or CONFIG_NO_MEMORY. */
enum config_result config_archive_encrypt(const struct config_archive *a, const char *passphrase,
                                          struct config_cost cost, struct text *out);
/* Checks all that can be checked without the passphrase. */
enum config_result config_archive_verify(const void *data, size_t size);
/* Verifies and decrypts. *a is empty unless the result is CONFIG_OK. Then every path is clean, and its directory
 * is "/" or an earlier entry. */
enum config_result config_archive_decrypt(const void *data, size_t size, const char *passphrase,
                                          struct config_archive *a);

#endif

/* The checksums of PostgreSQL dumps. NAME.sha256 has the format of sha256sum, and is durable before
 * NAME appears. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "storage/backup/folder.h"

#define HEX_LENGTH     ((size_t)crypto_hash_sha256_BYTES * 2)
#define SIDE_PATH_SIZE (BACKUP_PATH_SIZE + 8)

static int hash_file(const char *path, char hex[static HEX_LENGTH + 1], char *error)
{
    uint8_t buffer[65536];
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return backup_fail(error, "%s: %s", path, strerror(errno));
    }
    crypto_hash_sha256_init(&state);
    ssize_t n;
    while ((n = read(fd, buffer, sizeof buffer)) > 0 || (n < 0 && errno == EINTR)) {
        crypto_hash_sha256_update(&state, buffer, n > 0 ? (size_t)n : 0);
    }
    int result = n < 0 ? backup_fail(error, "%s: %s", path, strerror(errno)) : 0;
    close(fd);
    crypto_hash_sha256_final(&state, hash);
    sodium_bin2hex(hex, HEX_LENGTH + 1, hash, sizeof hash);
    return result;
}

static int write_checksum(const char *path, const char *hex, char *error)
{
    char side[SIDE_PATH_SIZE];
    const char *slash = strrchr(path, '/');
    snprintf(side, sizeof side, "%s" BACKUP_CHECKSUM_SUFFIX, path);
    int fd = open(side, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return backup_fail(error, "%s: %s", side, strerror(errno));
    }
    int result = 0;
    if (dprintf(fd, "%s  %s\n", hex, slash != NULL ? slash + 1 : path) < 0 || fsync(fd) < 0) {
        result = backup_fail(error, "%s: %s", side, strerror(errno));
    }
    close(fd);
    return result;
}

int backup_dump_commit(const char *path, char error[static BACKUP_ERROR_SIZE])
{
    char part[SIDE_PATH_SIZE];
    char copy[BACKUP_PATH_SIZE];
    char hex[HEX_LENGTH + 1];
    snprintf(part, sizeof part, "%s.part", path);
    snprintf(copy, sizeof copy, "%s", path);
    const char *directory = dirname(copy);
    if (hash_file(part, hex, error) < 0) {
        return -1;
    }
    /* An older dump of this name must never be paired with the new checksum. */
    if (file_sync(part) < 0 || (unlink(path) < 0 && errno != ENOENT)) {
        return backup_fail(error, "%s: %s", path, strerror(errno));
    }
    if (write_checksum(path, hex, error) < 0) {
        return -1;
    }
    if (file_sync(directory) < 0 || rename(part, path) < 0 || file_sync(directory) < 0) {
        return backup_fail(error, "%s: %s", path, strerror(errno));
    }
    return 0;
}

int backup_dump_verify(const char *path, char error[static BACKUP_ERROR_SIZE])
{
    char side[SIDE_PATH_SIZE];
    char recorded[SIDE_PATH_SIZE];
    char hex[HEX_LENGTH + 1];
    snprintf(side, sizeof side, "%s" BACKUP_CHECKSUM_SUFFIX, path);
    if (file_read_line(side, recorded, sizeof recorded) < 0) {
        return backup_fail(error, "%s: %s", side, strerror(errno));
    }
    if (hash_file(path, hex, error) < 0) {
        return -1;
    }
    if (strncmp(recorded, hex, HEX_LENGTH) != 0) {
        return backup_fail(error, "%s: damaged: it does not match its recorded checksum", path);
    }
    return 0;
}

int backup_file_remove(const char *path, char error[static BACKUP_ERROR_SIZE])
{
    char side[SIDE_PATH_SIZE];
    snprintf(side, sizeof side, "%s" BACKUP_CHECKSUM_SUFFIX, path);
    if ((unlink(path) < 0 && errno != ENOENT) || (unlink(side) < 0 && errno != ENOENT)) {
        return backup_fail(error, "%s: cannot be removed: %s", path, strerror(errno));
    }
    return 0;
}

#include "storage/backup/folder.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "storage/backup/segment_internal.h"
#include "storage/checkpoint/snapshot.h"

#define INDEX_DIGITS   20
#define NAME_SIZE_MAX  96 /* of a file, with any suffix */
#define FOLDER_LEN_MAX (BACKUP_PATH_SIZE - NAME_SIZE_MAX)

static const struct {
    const char *prefix, *suffix;
} names[BACKUP_KINDS] = {
    [BACKUP_SNAPSHOT] = {"snapshot-", ".snapshot"},
    [BACKUP_SEGMENT] = {"log-", ".log"},
    [BACKUP_DUMP] = {"postgres-", ".dump"},
};

void backup_folder_path(const struct backup_folder *folder, enum backup_kind kind, uint64_t index,
                        const char *server, char path[static BACKUP_PATH_SIZE])
{
    bool is_dump = kind == BACKUP_DUMP;
    int length = snprintf(path, BACKUP_PATH_SIZE, "%s/%s%020llu%s%s%s", folder->path,
                          names[kind].prefix, (unsigned long long)index, is_dump ? "-" : "",
                          is_dump ? server : "", names[kind].suffix);
    CHECK(length < BACKUP_PATH_SIZE);
}

/* Fills in index and server if `name` is that of a file of this kind. */
static bool parse_name(const char *name, enum backup_kind kind, struct backup_file *file)
{
    size_t prefix = strlen(names[kind].prefix);
    size_t suffix = strlen(names[kind].suffix);
    size_t length = strlen(name);
    if (length < prefix + INDEX_DIGITS + suffix || strncmp(name, names[kind].prefix, prefix) != 0 ||
        strcmp(name + length - suffix, names[kind].suffix) != 0 ||
        strspn(name + prefix, "0123456789") != INDEX_DIGITS) {
        return false;
    }
    const char *rest = name + prefix + INDEX_DIGITS;
    size_t rest_length = length - prefix - INDEX_DIGITS - suffix;
    *file = (struct backup_file){.index = strtoull(name + prefix, NULL, 10)};
    if (file->index == 0 || file->index > INT64_MAX) {
        return false;
    }
    if (kind != BACKUP_DUMP) {
        return rest_length == 0;
    }
    if (rest_length < 2 || rest_length > BACKUP_SERVER_SIZE || rest[0] != '-') {
        return false;
    }
    memcpy(file->server, rest + 1, rest_length - 1);
    return true;
}

static int add_file(struct backup_folder *folder, const char *name, char *error)
{
    for (enum backup_kind kind = 0; kind < BACKUP_KINDS; kind++) {
        struct backup_files *files = &folder->files[kind];
        struct backup_file file;
        struct stat st;
        if (!parse_name(name, kind, &file)) {
            continue;
        }
        backup_folder_path(folder, kind, file.index, file.server, file.path);
        if (stat(file.path, &st) < 0) { /* ENOENT: it was pruned just now */
            return errno == ENOENT ? 0 : backup_fail(error, "%s: %s", file.path, strerror(errno));
        }
        file.size = (uint64_t)st.st_size;
        file.modified_ms = (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000;
        files->items = check_realloc(files->items, (files->count + 1) * sizeof file);
        files->items[files->count++] = file;
    }
    return 0;
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

int backup_folder_refresh(struct backup_folder *folder, char error[static BACKUP_ERROR_SIZE])
{
    struct dirent **entries;
    backup_folder_close(folder);
    int count = scandir(folder->path, &entries, NULL, compare_names);
    if (count < 0) {
        return backup_fail(error, "%s: %s", folder->path, strerror(errno));
    }
    int result = 0;
    for (int i = 0; i < count; i++) {
        result = result < 0 ? result : add_file(folder, entries[i]->d_name, error);
        free(entries[i]);
    }
    free((void *)entries);
    return result;
}

void backup_folder_close(struct backup_folder *folder)
{
    for (size_t kind = 0; kind < BACKUP_KINDS; kind++) {
        free(folder->files[kind].items);
        folder->files[kind] = (struct backup_files){0};
    }
}

/* Whether `name` is the checksum file of a server's last dump, and that dump is gone. */
static bool is_lost_dump(const struct backup_folder *folder, const char *name,
                         struct backup_file *dump)
{
    const struct backup_files *dumps = &folder->files[BACKUP_DUMP];
    const char *suffix = strrchr(name, '.');
    char text[BACKUP_PATH_SIZE + 8];
    if (suffix == NULL || strcmp(suffix, BACKUP_CHECKSUM_SUFFIX) != 0) {
        return false;
    }
    snprintf(text, sizeof text, "%.*s", (int)(suffix - name), name);
    if (!parse_name(text, BACKUP_DUMP, dump)) {
        return false;
    }
    for (size_t i = 0; i < dumps->count; i++) {
        if (strcmp(dumps->items[i].server, dump->server) == 0) {
            return false;
        }
    }
    /* A running service writes the checksum before it renames the dump. */
    backup_folder_path(folder, BACKUP_DUMP, dump->index, dump->server, dump->path);
    snprintf(text, sizeof text, "%s.part", dump->path);
    return access(text, F_OK) < 0 && access(dump->path, F_OK) < 0;
}

int backup_folder_check_dumps(const struct backup_folder *folder,
                              char error[static BACKUP_ERROR_SIZE])
{
    struct dirent **entries;
    int count = scandir(folder->path, &entries, NULL, compare_names);
    if (count < 0) {
        return backup_fail(error, "%s: %s", folder->path, strerror(errno));
    }
    int result = 0;
    for (int i = 0; i < count; i++) {
        struct backup_file dump;
        if (is_lost_dump(folder, entries[i]->d_name, &dump)) {
            result = backup_fail(error, "%s: is missing, and the server '%s' has no other dump",
                                 dump.path, dump.server);
        }
        free(entries[i]);
    }
    free((void *)entries);
    return result;
}

int backup_folder_init(struct backup_folder *folder, const char *directory, const char *name,
                       char error[static BACKUP_ERROR_SIZE])
{
    size_t length = strlen(directory);
    *folder = (struct backup_folder){0};
    while (length > 1 && directory[length - 1] == '/') {
        length--;
    }
    if (length == 0 || length + 1 + strlen(name) > FOLDER_LEN_MAX) {
        return backup_fail(error, "'%.200s': the path is empty or too long", directory);
    }
    snprintf(folder->path, sizeof folder->path, "%.*s%s%s", (int)length, directory,
             name[0] != '\0' ? "/" : "", name);
    return 0;
}

static int create_directory(const char *path, char *error)
{
    char parent[BACKUP_PATH_SIZE + 8];
    snprintf(parent, sizeof parent, "%s/..", path);
    if (mkdir(path, 0700) == 0 ? file_sync(parent) < 0 : errno != EEXIST) {
        return backup_fail(error, "%s: %s", path, strerror(errno));
    }
    return 0;
}

int backup_folder_create_named(const char *directory, const char *name,
                               struct backup_folder *folder, char error[static BACKUP_ERROR_SIZE])
{
    if (backup_folder_init(folder, directory, name, error) < 0 ||
        create_directory(directory, error) < 0 || create_directory(folder->path, error) < 0) {
        return -1;
    }
    return backup_folder_refresh(folder, error);
}

int backup_folder_create(const char *directory, const uint8_t cluster_id[static CLUSTER_ID_SIZE],
                         struct backup_folder *folder, char error[static BACKUP_ERROR_SIZE])
{
    char name[CLUSTER_ID_TEXT_SIZE];
    cluster_id_format(cluster_id, name);
    int result = backup_folder_create_named(directory, name, folder, error);
    memcpy(folder->cluster_id, cluster_id, CLUSTER_ID_SIZE);
    return result;
}

/* Takes the cluster id from the folder's name or, if it was copied to another name, from the first
 * intact header. */
static void identify(struct backup_folder *folder)
{
    const char *slash = strrchr(folder->path, '/');
    if (cluster_id_parse(slash != NULL ? slash + 1 : folder->path, folder->cluster_id) == 0) {
        return;
    }
    for (size_t i = 0; i < folder->files[BACKUP_SEGMENT].count; i++) {
        if (segment_read_cluster_id(folder->files[BACKUP_SEGMENT].items[i].path,
                                    folder->cluster_id)) {
            return;
        }
    }
    for (size_t i = 0; i < folder->files[BACKUP_SNAPSHOT].count; i++) {
        char ignored[SNAPSHOT_ERROR_SIZE];
        struct snapshot_reader *reader;
        struct snapshot_header header;
        if (snapshot_reader_open(folder->files[BACKUP_SNAPSHOT].items[i].path, &reader, &header,
                                 ignored) == 0) {
            snapshot_reader_close(reader);
            memcpy(folder->cluster_id, header.cluster_id, CLUSTER_ID_SIZE);
            return;
        }
    }
}

/* Appends the folder to the list if it holds a snapshot or a segment. */
static int add_folder(const char *directory, const char *name, struct backup_folder **folders,
                      size_t *count, char *error)
{
    struct backup_folder folder;
    int result = backup_folder_init(&folder, directory, name, error);
    result = result < 0 ? result : backup_folder_refresh(&folder, error);
    if (result < 0 ||
        folder.files[BACKUP_SNAPSHOT].count + folder.files[BACKUP_SEGMENT].count == 0) {
        backup_folder_close(&folder);
        return result;
    }
    identify(&folder);
    *folders = check_realloc(*folders, (*count + 1) * sizeof folder);
    (*folders)[(*count)++] = folder;
    return 0;
}

static int is_cluster_folder(const struct dirent *entry)
{
    uint8_t id[CLUSTER_ID_SIZE];
    return cluster_id_parse(entry->d_name, id) == 0;
}

int backup_folders_list(const char *directory, struct backup_folder **folders, size_t *count,
                        char error[static BACKUP_ERROR_SIZE])
{
    struct dirent **entries;
    *folders = NULL;
    *count = 0;
    int result = add_folder(directory, "", folders, count, error);
    if (result < 0 || *count > 0) {
        return result;
    }
    int found = scandir(directory, &entries, is_cluster_folder, compare_names);
    if (found < 0) {
        return backup_fail(error, "%s: %s", directory, strerror(errno));
    }
    for (int i = 0; i < found; i++) {
        if (result == 0) {
            result = add_folder(directory, entries[i]->d_name, folders, count, error);
        }
        free(entries[i]);
    }
    free((void *)entries);
    if (result < 0) {
        backup_folders_close(*folders, *count);
        *folders = NULL;
        *count = 0;
    }
    return result;
}

void backup_folders_close(struct backup_folder *folders, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        backup_folder_close(&folders[i]);
    }
    free(folders);
}

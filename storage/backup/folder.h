/* folder: the names and the listing of the files of a continuous backup (storage/README.md).
 *
 * A backup directory has one folder for each cluster id. The folder holds snapshots, segments of
 * the committed log (segment.h) and dumps of PostgreSQL. Files with other names, such as NAME.part
 * and the temporary files of rsync, are ignored.
 *
 * Every function blocks. One that fails returns -1 and one line in `error` that names the file. */
#ifndef STORAGE_BACKUP_FOLDER_H
#define STORAGE_BACKUP_FOLDER_H

#include <stddef.h>
#include <stdint.h>

#include "proto/node/cluster_id.h"
#include "storage/checkpoint/error.h"

#define BACKUP_PATH_SIZE   1024
#define BACKUP_SERVER_SIZE 32
#define BACKUP_ERROR_SIZE  2048

#define BACKUP_CHECKSUM_SUFFIX ".sha256"

enum backup_kind { BACKUP_SNAPSHOT, BACKUP_SEGMENT, BACKUP_DUMP, BACKUP_KINDS };

struct backup_file {
    uint64_t index;                  /* from the name */
    char server[BACKUP_SERVER_SIZE]; /* of a dump, else "" */
    uint64_t size;
    int64_t modified_ms;
    char path[BACKUP_PATH_SIZE];
};

struct backup_files {
    struct backup_file *items; /* sorted by index, then by server */
    size_t count;
};

struct backup_folder {
    char path[BACKUP_PATH_SIZE];
    uint8_t cluster_id[CLUSTER_ID_SIZE];
    struct backup_files files[BACKUP_KINDS];
};

/* Creates DIRECTORY (not its parents) and DIRECTORY/CLUSTER-ID durably with mode 0700, if they do
 * not exist, and lists the folder. */
int backup_folder_create(const char *directory, const uint8_t cluster_id[static CLUSTER_ID_SIZE],
                         struct backup_folder *folder, char error[static BACKUP_ERROR_SIZE]);
/* The same for DIRECTORY/NAME, which belongs to no cluster. */
int backup_folder_create_named(const char *directory, const char *name,
                               struct backup_folder *folder, char error[static BACKUP_ERROR_SIZE]);
/* Initializes an empty listing of DIRECTORY/NAME, or of DIRECTORY if name is "". */
int backup_folder_init(struct backup_folder *folder, const char *directory, const char *name,
                       char error[static BACKUP_ERROR_SIZE]);
/* Lists the folder again. */
int backup_folder_refresh(struct backup_folder *folder, char error[static BACKUP_ERROR_SIZE]);
/* Frees the listing. It may be called after a failure, too. */
void backup_folder_close(struct backup_folder *folder);

/* Lists the folders of all clusters in a backup directory, sorted by path. If the directory itself
 * holds snapshots or segments, it is the only folder. An empty result is not an error. */
int backup_folders_list(const char *directory, struct backup_folder **folders, size_t *count,
                        char error[static BACKUP_ERROR_SIZE]);
void backup_folders_close(struct backup_folder *folders, size_t count);

/* The path of a file in the folder. `server` is used only for BACKUP_DUMP. */
void backup_folder_path(const struct backup_folder *folder, enum backup_kind kind, uint64_t index,
                        const char *server, char path[static BACKUP_PATH_SIZE]);

/* Completes a dump that was written to PATH.part: syncs it, records its checksum in PATH.sha256,
 * and renames it to PATH. */
int backup_dump_commit(const char *path, char error[static BACKUP_ERROR_SIZE]);
/* Compares a dump with its recorded checksum. */
int backup_dump_verify(const char *path, char error[static BACKUP_ERROR_SIZE]);
/* Fails if a server has no dump although the checksum file of one is there: the dump was lost. */
int backup_folder_check_dumps(const struct backup_folder *folder,
                              char error[static BACKUP_ERROR_SIZE]);
/* Removes a file of any kind, and its checksum file if it has one. */
int backup_file_remove(const char *path, char error[static BACKUP_ERROR_SIZE]);

/* Writes the line into `error` and returns -1. */
#define backup_fail(error, ...) error_format(error, BACKUP_ERROR_SIZE, __VA_ARGS__)

#endif

#include "base/config/secret_file.h"

#include <stddef.h>
#include <sys/stat.h>

#include "base/log.h"

void secret_file_warn(const char *path, enum secret_file kind)
{
    struct stat st;
    /* A pipe, such as of a shell's <(…), has nothing to change. */
    if (path == NULL || stat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
        return;
    }
    unsigned mode = st.st_mode & 0777;
    if ((mode & S_IWOTH) != 0) {
        log_warn(
            "%s: every user of this host can change this file (mode %03o): run chmod o-w on it",
            path, mode);
    }
    if (kind == SECRET_FILE && (mode & S_IROTH) != 0) {
        log_warn(
            "%s: every user of this host can read this secret (mode %03o): run chmod 640 on it",
            path, mode);
    }
}

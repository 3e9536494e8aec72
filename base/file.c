#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/file_tape.h"

int file_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return -1;
    }
    int rv = fsync(fd), error = errno;
    close(fd);
    errno = error;
    return rv;
}

void file_hold_standard_streams(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0) { /* the lower ones are open, so open() returns this one */
            int flags = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;
            CHECK(open("/dev/null", flags) == fd);
        }
    }
}

void file_raise_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

bool file_find(const char *const *places, char *to, size_t size)
{
    char self[PATH_MAX];
    ssize_t n = readlink("/proc/self/exe", self, sizeof self - 1);
    self[n > 0 ? n : 0] = '\0';
    const char *folder = dirname(self);
    bool found = false;
    for (size_t i = 0; places[i] != NULL && !found; i++) {
        snprintf(to, size, "%s/%s", folder, places[i]);
        found = access(to, R_OK) == 0;
    }
    return found;
}

ssize_t file_read(const char *path, char *to, size_t size)
{
    if (file_tape_is_replaying()) {
        return file_tape_next(to, size);
    }
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return -1;
    }
    size_t got = fread(to, 1, size, f);
    int wrong = ferror(f) != 0 ? errno : got == size ? EFBIG : 0;
    fclose(f);
    to[wrong == 0 ? got : 0] = '\0';
    if (wrong == 0) {
        file_tape_add(to, got);
    }
    errno = wrong;
    return wrong == 0 ? (ssize_t)got : -1;
}

int file_read_line(const char *path, char *to, size_t size)
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return -1;
    }
    int error = fgets(to, (int)size, f) == NULL ? (ferror(f) ? EIO : ENODATA) : 0;
    int next = error == 0 && strchr(to, '\n') == NULL ? getc(f) : EOF; /* after what fitted */
    if (next != EOF && next != '\r' && next != '\n') {
        error = EMSGSIZE;
    }
    fclose(f);
    to[error == 0 ? strcspn(to, "\r\n") : 0] = '\0';
    errno = error;
    return error == 0 ? 0 : -1;
}

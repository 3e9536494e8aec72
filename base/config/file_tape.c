/* Each entry of a tape is a size_t and that many bytes. */
#include "base/config/file_tape.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

static enum { TAPE_OFF, TAPE_RECORDING, TAPE_REPLAYING } mode;
static int file = -1;
static off_t position;

void file_tape_record(void)
{
    mode = TAPE_RECORDING;
}

void file_tape_replay(int tape)
{
    mode = TAPE_REPLAYING;
    file = tape;
    position = 0;
}

int file_tape_stop(void)
{
    int tape = file;
    mode = TAPE_OFF;
    file = -1;
    return tape;
}

void file_tape_add(const void *content, size_t size)
{
    if (mode != TAPE_RECORDING) {
        return;
    }
    if (file < 0) {
        file = memfd_create("holdfast-tape", MFD_CLOEXEC);
    }
    if (file < 0 || write(file, &size, sizeof size) != sizeof size ||
        write(file, content, size) != (ssize_t)size) {
        int broken = file_tape_stop();
        if (broken >= 0) {
            close(broken);
        }
    }
}

bool file_tape_is_replaying(void)
{
    return mode == TAPE_REPLAYING;
}

ssize_t file_tape_next(char *to, size_t size)
{
    size_t length;
    if (pread(file, &length, sizeof length, position) != sizeof length || length >= size ||
        pread(file, to, length, position + (off_t)sizeof length) != (ssize_t)length) {
        errno = ENODATA;
        return -1;
    }
    position += (off_t)(sizeof length + length);
    to[length] = '\0';
    return (ssize_t)length;
}

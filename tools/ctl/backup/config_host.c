/* The terminal and single files: see config_host.h. */
#include "tools/ctl/backup/config_host.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "base/file.h"

#define PASSPHRASE_SIZE_MIN 12

/* ---- the passphrase ---- */

static struct termios terminal_before;

static void restore_terminal_and_end(int number)
{
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &terminal_before);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

/* Reads a line from the terminal without showing it. Returns false if there is none, or if it is too long. */
static bool ask(const char *prompt, char line[static CONFIG_PASSPHRASE_SIZE])
{
    if (tcgetattr(STDIN_FILENO, &terminal_before) != 0) {
        return false;
    }
    struct termios hidden = terminal_before;
    hidden.c_lflag &= ~(tcflag_t)ECHO;
    sighandler_t on_interrupt = signal(SIGINT, restore_terminal_and_end);
    ssize_t size = -1;
    if (tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) == 0) {
        (void)fputs(prompt, stderr);
        size = read(STDIN_FILENO, line, CONFIG_PASSPHRASE_SIZE);
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &terminal_before);
        (void)fputs("\n", stderr);
    }
    (void)signal(SIGINT, on_interrupt);
    if (size <= 0 || line[size - 1] != '\n') {
        return false;
    }
    line[size - 1] = '\0';
    return true;
}

static bool ask_again(const char *passphrase)
{
    char again[CONFIG_PASSPHRASE_SIZE];
    bool same = ask("Repeat the passphrase: ", again) && strcmp(again, passphrase) == 0;
    sodium_memzero(again, sizeof again);
    return same;
}

enum ctl_exit config_read_passphrase(struct ctl *ctl, bool is_new,
                                     char passphrase[static CONFIG_PASSPHRASE_SIZE])
{
    const char *file = ctl_text(ctl, "passphrase-file");
    if (file != NULL && file_read_line(file, passphrase, CONFIG_PASSPHRASE_SIZE) != 0) {
        return ctl_usage(ctl, "cannot read the passphrase from %s: %s", file, strerror(errno));
    }
    if (file == NULL && (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO))) {
        return ctl_usage(ctl, "there is no terminal to ask for the passphrase: use "
                              "--passphrase-file");
    }
    if (file == NULL && !ask("Passphrase: ", passphrase)) {
        return ctl_usage(ctl, "no passphrase of at most %d bytes was entered",
                         CONFIG_PASSPHRASE_SIZE - 1);
    }
    if (is_new && strlen(passphrase) < PASSPHRASE_SIZE_MIN) {
        return ctl_usage(ctl, "the passphrase must have at least %d characters",
                         PASSPHRASE_SIZE_MIN);
    }
    if (is_new && file == NULL && !ask_again(passphrase)) {
        return ctl_usage(ctl, "the two passphrases differ: nothing was written");
    }
    return CTL_OK;
}

/* ---- files ---- */

int config_read_all(int fd, size_t size_max, struct text *content)
{
    char part[16384];
    ssize_t size;
    while ((size = read(fd, part, sizeof part)) > 0 && content->len + (size_t)size <= size_max) {
        text_append(content, part, (size_t)size);
    }
    int error = size > 0 ? EFBIG : errno;
    sodium_memzero(part, sizeof part);
    errno = error;
    return size == 0 ? 0 : -1;
}

int config_set_attributes(int fd, struct config_attributes attributes)
{
    return fchown(fd, attributes.owner, attributes.group) == 0 ? fchmod(fd, attributes.mode) : -1;
}

static int write_all(int fd, const struct text *content)
{
    for (size_t done = 0; done < content->len;) {
        ssize_t size = write(fd, content->data + done, content->len - done);
        if (size < 0) {
            return -1;
        }
        done += (size_t)size;
    }
    return 0;
}

int config_write_file(int directory, const char *name, const struct text *content,
                      struct config_attributes attributes)
{
    char letters[CONFIG_TEMPORARY_LETTERS + 1], temporary[32];
    ctl_random_letters(letters, sizeof letters - 1);
    (void)snprintf(temporary, sizeof temporary, CONFIG_TEMPORARY_PREFIX "%s", letters);
    int fd = openat(directory, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return -1;
    }
    bool done = write_all(fd, content) == 0 && config_set_attributes(fd, attributes) == 0 &&
                fsync(fd) == 0 && renameat(directory, temporary, directory, name) == 0;
    int error = errno;
    (void)close(fd);
    if (!done) {
        (void)unlinkat(directory, temporary, 0);
        errno = error;
        return -1;
    }
    return fsync(directory);
}

json_t *config_entry_record(const struct config_entry *e, const char *result)
{
    char mode[8];
    (void)snprintf(mode, sizeof mode, "%04o", (unsigned)e->mode);
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:s}", "path", ctl_json_text(e->path), "mode", mode,
                     "owner", ctl_json_text(e->owner), "group", ctl_json_text(e->group), "size",
                     e->kind == CONFIG_FILE ? ctl_json_u64(e->content.len) : json_null(), "result",
                     result);
}

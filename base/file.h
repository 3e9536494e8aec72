/* file: what the C library leaves out about files. */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Makes a file's content, or the names in a directory, durable. Returns 0, or -1 with errno set. */
int file_sync(const char *path);

/* Takes the numbers 0 to 2 where the caller of this process closed them (`holdfastctl status >&-`,
 * some scripts that start services): else the next file or socket gets one, and what is printed
 * goes into it. Reading from them and writing to them fails with EBADF, as if they were closed. */
void file_hold_standard_streams(void);

/* Lets this process open as many files as the system allows it. */
void file_raise_limit(void);

/* The first line of a file, without what ends it: a URL, a key. Returns 0, or -1 with errno set:
 * EMSGSIZE when it does not fit, ENODATA when the file is empty. */
int file_read_line(const char *path, char *to, size_t size);

/* All of a small file, with a '\0' behind it. Returns its size, or -1 with errno set: EFBIG when it does not fit. */
ssize_t file_read(const char *path, char *to, size_t size);

/* Looks for a file that comes with this program. places: paths from the program's folder; the last is NULL. Returns false
 * when it is in none of them; *to is the last one looked at. */
bool file_find(const char *const *places, char *to, size_t size);
/* Where a script of tools/ is, such as "local/demo.py": in a build directory, and installed. For file_find. */
#define FILE_TOOL(name) ((const char *const[]){"../" name, "../share/holdfast/" name, NULL})

#endif

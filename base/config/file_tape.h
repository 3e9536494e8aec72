/* file_tape: lets one process repeat what another has read, whatever has happened to the files since.
 *
 * While a process records, the content of each file that file_read returns is appended to an anonymous file, the tape.
 * A process that replays the tape and runs the same code gets these contents in the same order, and opens no file.
 * Code that reads in another way takes part with file_tape_add and file_tape_next. For one thread. */
#ifndef BASE_FILE_TAPE_H
#define BASE_FILE_TAPE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

void file_tape_record(void);
/* tape: as file_tape_stop returned it in the recording process. Several processes can replay it concurrently. */
void file_tape_replay(int tape);
/* Ends either. Returns the tape, which the caller closes, or -1 if it is empty or could not be written. */
int file_tape_stop(void);

/* Does nothing unless this process records. */
void file_tape_add(const void *content, size_t size);
bool file_tape_is_replaying(void);
/* The next content, followed by '\0'. Returns its size, or -1 with errno set if there is none that fits. */
ssize_t file_tape_next(char *to, size_t size);

#endif

/* shell: words within commands that people copy from a message into their shell. Ids of SKUs, sales and users
 * may have blanks, quotes and whatever else a shell would act on. */
#ifndef TOOLS_CTL_SHELL_H
#define TOOLS_CTL_SHELL_H

#define SHELL_WORDS_MAX 4 /* in one message */

/* The text as one word of a command: as it is if no shell changes it, else in quotes. Valid until the function
 * was called SHELL_WORDS_MAX times more. */
const char *shell_word(const char *text);

#endif

/* command_samples: a full command of each kind, for tests of what is made of commands. */
#ifndef TESTS_COMMAND_SAMPLES_H
#define TESTS_COMMAND_SAMPLES_H

#include "proto/command/command.h"

struct command command_sample(enum command_kind kind);

/* len times c. Stays until eight more are made. */
struct str id_sample(char c, uint32_t len);

#endif

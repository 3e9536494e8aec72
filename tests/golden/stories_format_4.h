/* What lives.c does with what data format 4 brought: one story a subject, like its own. */
#ifndef TESTS_GOLDEN_STORIES_FORMAT_4_H
#define TESTS_GOLDEN_STORIES_FORMAT_4_H

#include "tests/golden/life.h"

#define STORIES_FORMAT_4 4
extern void (*const stories_format_4[STORIES_FORMAT_4])(struct life *l);

#endif

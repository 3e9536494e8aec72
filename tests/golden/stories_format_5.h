/* The stories that lives.c tells in data format 5, one for each subject. */
#ifndef TESTS_GOLDEN_STORIES_FORMAT_5_H
#define TESTS_GOLDEN_STORIES_FORMAT_5_H

#include "tests/golden/life.h"

#define STORIES_FORMAT_5      7
#define STORIES_FORMAT_5_SKUS 2 /* that they create, besides those of sales.h */
extern void (*const stories_format_5[STORIES_FORMAT_5])(struct life *l);

#endif

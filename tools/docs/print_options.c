/* Prints the option table of a daemon for options_page.py.
 *
 * The daemon's own objects are linked with --wrap=options_parse, so its main() passes the table
 * to this file and gets no further. The daemons need no option or exported table for that. */
#include <stdio.h>
#include <stdlib.h>

#include "base/config/options.h"

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

/* One line, with the fields of class Option separated by tabs. */
static void print_option(const struct option *option)
{
    const char letter[] = {option->letter, '\0'};
    char min[OPTION_NUMBER_SIZE] = "";
    char max[OPTION_NUMBER_SIZE] = "";
    if (option->max != 0) {
        option_format_number(option->type, option->min, min);
        option_format_number(option->type, option->max, max);
    }
    printf("%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", option->name, letter, or_empty(option->argument),
           or_empty(option->initial), min, max, option->reloads ? "yes" : "no", option->help);
}

enum options_result __wrap_options_parse(const struct options *o, int argc, char **argv,
                                         int *operands);
enum options_result __wrap_options_parse(const struct options *o, int argc, char **argv,
                                         int *operands)
{
    (void)argc, (void)argv, (void)operands;
    printf("%s\n", o->program);
    for (size_t i = 0; i < o->count; i++) {
        print_option(&o->table[i]);
    }
    exit(0);
}

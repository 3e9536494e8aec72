/* Prints the scalar options of a sale as JSON, from which sale_options.py makes their OpenAPI schemas. It runs during the
 * build, because only the compiler can evaluate the limits in proto/record/sale_option_table.h. */
#include <inttypes.h>
#include <stdio.h>

#include "proto/record/sale_options.h"

static void print_text(const char *text)
{
    putchar('"');
    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '"' || *c == '\\') {
            putchar('\\');
        }
        putchar(*c);
    }
    putchar('"');
}

static void print_option(const struct sale_option *o, const char *type)
{
    printf("{\"name\": \"%s\", \"type\": \"%s\", \"needed\": %d, \"later\": %d, ", o->name, type,
           o->needed, o->later);
    printf("\"min\": %" PRId64 ", \"max\": %" PRId64 ", \"initial\": %" PRId64 ", \"about\": ",
           o->min, o->max, o->initial);
    print_text(o->about != NULL ? o->about : "");
    printf(", \"words\": [");
    for (int64_t i = o->min; o->type == SALE_OPTION_WORD && i <= o->max; i++) {
        printf("%s\"%s\"", i > o->min ? ", " : "", sale_option_word(o, i));
    }
    printf("]}\n");
}

int main(void)
{
    static const char *const types[] = {[SALE_OPTION_TIME] = "time",
                                        [SALE_OPTION_NUMBER] = "number",
                                        [SALE_OPTION_YES] = "flag",
                                        [SALE_OPTION_WORD] = "word"};
    for (size_t i = 0; i < sale_options_count; i++) {
        const struct sale_option *o = &sale_options[i];
        if (types[o->type] != NULL) {
            print_option(o, types[o->type]);
        }
    }
    return fflush(stdout) == 0 && ferror(stdout) == 0 ? 0 : 1;
}

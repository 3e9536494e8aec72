/* Prints docs/reference/cli.md, which is made from the command table. */
#include <stdio.h>

#include "tools/ctl/help/pages.h"

int main(void)
{
    struct text page = TEXT_INIT;
    pages_markdown(&page);
    fputs(text_cstring(&page), stdout);
    text_close(&page);
    return ferror(stdout);
}

/* completion, version. */
#include <stdio.h>

#include "base/check.h"
#include "base/commit.h"
#include "proto/format.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/help/pages.h"

enum ctl_exit completion_print(struct ctl *ctl)
{
    struct text page = TEXT_INIT;
    pages_completion(&page, ctl_text(ctl, "SHELL"));
    fputs(text_cstring(&page), stdout);
    text_close(&page);
    return CTL_OK;
}

enum ctl_exit version_print(struct ctl *ctl)
{
    ctl_print(ctl, "program, version, commit, format_newest",
              json_pack("{s:s, s:s, s:s, s:i}", "program", "holdfastctl", "version",
                        HOLDFAST_VERSION, "commit", program_commit, "format_newest",
                        (int)FORMAT_NEWEST));
    return CTL_OK;
}

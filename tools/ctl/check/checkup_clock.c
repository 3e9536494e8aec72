/* The clock and its time service, as docs/operations/clocks.md asks for them. */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timex.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/check/checkup.h"

#define SUBJECT         "clock"
#define ERROR_US_MAX    500000 /* nodes that are half a second apart suspect each other */
#define SLEW_PPM_MAX    500
#define CHRONY_SLEW     "maxslewrate"
#define CHRONY_FILE_MAX 65536

static void judge_kernel(struct checkup *c)
{
    struct timex t = {.modes = 0}; /* only asks */
    const char *cure =
        "run one time service on this host, such as chrony: docs/operations/clocks.md";
    int state = adjtimex(&t);
    if (state < 0 || state == TIME_ERROR || (t.status & STA_UNSYNC) != 0) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, cure,
                     "the kernel reports that no time service synchronises this host's clock");
    } else if (t.maxerror > ERROR_US_MAX) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "chronyc tracking, chronyc sources",
                     "the clock is synchronised, but may be wrong by %ld ms", t.maxerror / 1000);
    } else {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "synchronised, and wrong by at most %ld ms",
                     t.maxerror / 1000);
    }
}

/* The last maxslewrate of a file; `otherwise` when it has none. */
static double read_slew(const char *path, double otherwise)
{
    struct text text = TEXT_INIT, wrong = TEXT_INIT;
    if (ctl_read_file(path, CHRONY_FILE_MAX, &text, &wrong)) {
        char *copy = check_strdup(text_cstring(&text)), *rest = copy;
        for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
            line += strspn(line, " \t");
            otherwise = strncasecmp(line, CHRONY_SLEW, strlen(CHRONY_SLEW)) == 0
                            ? strtod(line + strlen(CHRONY_SLEW), NULL)
                            : otherwise;
        }
        free(copy);
    }
    text_close(&text);
    text_close(&wrong);
    return otherwise;
}

/* chrony also slews the monotonic clock, by default so fast that nodes take it for a broken one. */
static void judge_chrony(struct checkup *c)
{
    static const char directory[] = "/etc/chrony/conf.d";
    double slew = read_slew("/etc/chrony/chrony.conf", 0);
    DIR *d = opendir(directory);
    for (struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        char path[sizeof directory + sizeof e->d_name + 1];
        snprintf(path, sizeof path, "%s/%s", directory, e->d_name);
        slew = strstr(e->d_name, ".conf") != NULL ? read_slew(path, slew) : slew;
    }
    if (d != NULL) {
        closedir(d);
    }
    if (slew == 0 || slew > SLEW_PPM_MAX) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT,
                     CHRONY_SLEW " 500 in /etc/chrony/chrony.conf, then systemctl restart chrony",
                     "chrony may slew the clock so fast that the nodes treat it as faulty");
    } else {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "chrony changes its pace by at most %.0f ppm",
                     slew);
    }
}

void checkup_clock(struct checkup *c)
{
    judge_kernel(c);
    if (access("/etc/chrony/chrony.conf", R_OK) == 0) {
        judge_chrony(c);
    }
}

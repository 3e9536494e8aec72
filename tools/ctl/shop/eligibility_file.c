/* eligibility grant --file: validates the whole file, and then grants many eligibilities at a time.
 *
 * Granting twice changes nothing, so the commands need no keys, and the cure for any interruption is to run it again. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "tools/ctl/cluster/sinks.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/window.h"
#include "tools/ctl/import/user_file.h"

/* Commands that are sent together. They are one frame, so a busy leader cannot change the order in which users reach a limit. */
#define WINDOW CLIENT_FRAME_COMMANDS_MAX

struct totals {
    size_t granted, existed, refused;
};

static void send_window(struct ctl *ctl, struct command c, const struct user_line *users,
                        struct window_item *grants, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        c.eligibility.user = str_from(users[i].id);
        grants[i].size = command_encode(&c, grants[i].command, sizeof grants[i].command);
    }
    window_send(ctl, grants, count);
}

/* Counts one reply. Without one, it sends the command again by the usual path, which explains a failure. */
static enum ctl_exit count_grant(struct ctl *ctl, struct command c, const struct user_line *user,
                                 struct window_item *g, struct totals *totals)
{
    c.eligibility.user = str_from(user->id);
    if (!g->has_reply) {
        char key[CTL_KEY_SIZE] = "ctl-";
        ctl_random_letters(key + 4, 24);
        c.key = str_from(key);
        enum ctl_exit rv = ctl_submit_quietly(ctl, &c, &g->reply);
        c.key = STR_LITERAL("");
        if (rv != CTL_OK) {
            return rv;
        }
    }
    enum result result = (enum result)g->reply.result;
    if (result == RESULT_OK) {
        ++*((g->reply.flags & REPLY_EXISTED) != 0 ? &totals->existed : &totals->granted);
    } else if (result == RESULT_DENYLISTED || result == RESULT_ELIGIBILITY_EXHAUSTED) {
        ctl_say("line %u: %s was refused: %s", user->line, user->id, result_code(result));
        totals->refused++;
    } else { /* it is not about this user */
        ctl_refused(ctl, &g->reply, &c);
        return result_is_try_again(result) ? CTL_UNREACHABLE : CTL_REFUSED;
    }
    return CTL_OK;
}

static enum ctl_exit grant_all(struct ctl *ctl, const struct command *c, const struct user_file *f)
{
    struct window_item *grants = check_calloc(WINDOW, sizeof *grants);
    struct totals totals = {0};
    /* The first goes alone, so that a wrong sale or credential is refused only once. */
    enum ctl_exit rv = count_grant(ctl, *c, &f->users[0], &grants[0], &totals);
    for (size_t done = 1; rv == CTL_OK && done < f->count; done += WINDOW) {
        size_t count = f->count - done < WINDOW ? f->count - done : WINDOW;
        send_window(ctl, *c, f->users + done, grants, count);
        for (size_t i = 0; rv == CTL_OK && i < count; i++) {
            rv = count_grant(ctl, *c, &f->users[done + i], &grants[i], &totals);
        }
    }
    free(grants);
    if (rv == CTL_OK) {
        ctl_print(ctl, "sale_id=SALE, users, granted, existed=EXISTED BEFORE, refused",
                  json_pack("{s:s, s:I, s:I, s:I, s:I}", "sale_id", ctl_text(ctl, "SALE"), "users",
                            (json_int_t)f->count, "granted", (json_int_t)totals.granted, "existed",
                            (json_int_t)totals.existed, "refused", (json_int_t)totals.refused));
        sinks_warn_if_address(ctl, f->users[f->count - 1].id); /* the first may be a heading */
    } else if (totals.granted + totals.existed > 0) {
        ctl_say("stopped after %zu of %zu users. It is safe to run the command again",
                totals.granted + totals.existed + totals.refused, f->count);
    }
    return rv == CTL_OK && totals.refused > 0 ? CTL_REFUSED : rv;
}

static void report_faults(const char *path, struct user_file *f)
{
    size_t shown = 0;
    for (char *rest = f->faults.data, *line; (line = strsep(&rest, "\n")) != NULL && *line != '\0';
         shown++) {
        ctl_say("%s: %s", path, line);
    }
    if (f->faults_count > shown) {
        ctl_say("%s: %zu more lines are invalid", path, f->faults_count - shown);
    }
    ctl_say("nothing was granted");
}

enum ctl_exit eligibility_grant_file(struct ctl *ctl, struct command *c)
{
    const char *path = ctl_text(ctl, "file");
    struct text data = TEXT_INIT, wrong = TEXT_INIT;
    struct user_file file = {.faults = TEXT_INIT};
    enum ctl_exit rv = CTL_USAGE;
    c->scope = str_from(CTL_SCOPE);
    c->eligibility.sale = ctl_str(ctl, "SALE");
    if (!ctl_read_file(path, USER_FILE_SIZE_MAX, &data, &wrong)) {
        ctl_say("cannot read %s: %s", path, text_cstring(&wrong));
    } else if (!user_file_read(&file, text_cstring(&data), data.len, ctl_text(ctl, "encoding"),
                               ctl_text(ctl, "column"))) {
        (void)text_cstring(&file.faults);
        report_faults(path, &file);
    } else {
        (void)text_cstring(&file.warnings);
        for (char *rest = file.warnings.data; rest != NULL && *rest != '\0';) {
            ctl_say("warning: %s: %s", path, strsep(&rest, "\n"));
        }
        if (file.repeated > 0) {
            ctl_say("%s: lines that repeat an earlier user were skipped: %zu", path, file.repeated);
        }
        rv = grant_all(ctl, c, &file);
    }
    user_file_close(&file);
    text_close(&data);
    text_close(&wrong);
    return rv;
}

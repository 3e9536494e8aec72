/* holdfastctl: controls a holdfast cluster. Parses the command line from the table, runs one
 * handler, exits with what it says. */
#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/environment.h"
#include "base/config/host_paths.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "tools/ctl/core/context.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/help/pages.h"

static size_t terminal_width(void)
{
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

static struct output make_output(const struct ctl *ctl)
{
    const char *format = ctl_text(ctl, "output"), *no_color = getenv("NO_COLOR"),
               *term = getenv("TERM");
    return (struct output){
        .format = strcmp(format, "json") == 0    ? OUTPUT_JSON
                  : strcmp(format, "plain") == 0 ? OUTPUT_PLAIN
                  : strcmp(format, "csv") == 0   ? OUTPUT_CSV
                                                 : OUTPUT_TABLE,
        .color = !ctl_given(ctl, "no-color") && (no_color == NULL || no_color[0] == '\0') &&
                 (term == NULL || strcmp(term, "dumb") != 0) && isatty(STDOUT_FILENO),
        .file = stdout,
        .width = terminal_width()};
}

/* What was printed must have arrived: a full disk is a failure, not a success with half an answer.
 */
static enum ctl_exit flush(enum ctl_exit status)
{
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        if (errno == EPIPE) { /* the reader has seen enough: end as every filter does */
            signal(SIGPIPE, SIG_DFL);
            raise(SIGPIPE);
        }
        ctl_say("cannot write to standard output");
        return status == CTL_OK ? CTL_FAILURE : status;
    }
    return status;
}

/* Only the commands that run as a service have the option log-format. */
static void start_log(const struct ctl *ctl)
{
    const struct ctl_value *given = parse_find(&ctl->arguments, "log-format");
    enum log_format format;
    char warning[ENVIRONMENT_WARNING_SIZE];
    if (given != NULL && given->text != NULL && log_parse_format(given->text, &format)) {
        log_start_service();
        log_set_format(format);
    }
    for (size_t at = 0; environment_next_unknown(&at, warning);) {
        ctl_say("warning: %s", warning);
    }
}

static enum ctl_exit complete(int argc, char **argv)
{
    struct text words = TEXT_INIT;
    pages_complete(&words, argc, argv);
    fputs(text_cstring(&words), stdout);
    text_close(&words);
    return CTL_OK;
}

int main(int argc, char **argv)
{
    check_exit_without_memory("holdfastctl");
    json_set_alloc_funcs(check_malloc, free); /* or records would silently lack members */
    if (getenv(PAGES_COMPLETE) != NULL) {
        return (int)complete(argc, argv);
    }
    host_paths_export_ca_file();
    log_init("holdfastctl", LOG_LEVEL_WARN);
    (void)setlocale(LC_CTYPE,
                    "C.UTF-8"); /* how wide letters are; texts are UTF-8 whatever the user has */
    int ended = FAILPOINT_START();
    if (ended >= 0) {
        return ended;
    }
    signal(SIGPIPE, SIG_IGN); /* a node that goes away is an answer, not the end of us */
    if (sodium_init() < 0) {
        ctl_say("cannot initialize the random number generator");
        return CTL_FAILURE;
    }
    struct ctl ctl = {.resolved = TEXT_INIT};
    struct parse_outcome outcome;
    enum parse_result rv = parse_command_line(argc, argv, NULL, &ctl.arguments, &outcome);
    enum ctl_exit status = rv == PARSE_OK ? context_enter(&ctl) : CTL_OK;
    if (status != CTL_OK) {
        parse_close(&ctl.arguments);
        return (int)status;
    }
    if (rv == PARSE_OK) {
        rv = parse_fill_in(&ctl.arguments, host_config_value, &outcome);
    }
    switch (rv) {
    case PARSE_HELP: {
        struct text page = TEXT_INIT;
        pages_help(&page, text_cstring(&outcome.topic));
        fputs(text_cstring(&page), stdout);
        text_close(&page);
        break;
    }
    case PARSE_INVALID:
        fprintf(stderr, "holdfastctl: %s", text_cstring(&outcome.message));
        status = CTL_USAGE;
        break;
    case PARSE_OK:
        start_log(&ctl);
        ctl.output = make_output(&ctl);
        ctl.timeout_ms = ctl_value(&ctl, "timeout")->u64;
        status = money_convert_options(&ctl);
        status = status == CTL_OK ? ctl.arguments.command->run(&ctl) : status;
        ctl_close(&ctl);
        break;
    }
    parse_close(&ctl.arguments);
    text_close(&outcome.topic);
    text_close(&outcome.message);
    return (int)flush(status);
}

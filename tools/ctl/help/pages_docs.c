/* docs/reference/cli.md, from which packaging/command_pages.py makes the man pages. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/help/pages.h"

static const struct {
    int status;
    const char *name, *meaning;
} exits[] = {
    {0, "ok", "The command succeeded, or the check passed."},
    {1, "failure",
     "A check found a problem, such as a failed audit or an unhealthy node, or a local operation "
     "failed."},
    {2, "usage", "The command line is invalid. Nothing was done."},
    {3, "unreachable", "No node, or no leader, responded in time. Nothing was changed."},
    {4, "refused", "The cluster refused the request. Nothing was changed."},
    {5, "outcome unknown",
     "The request may have been executed. Retry it with the idempotency key that was printed."},
};

/* ---- markdown ---- */

#define TABLE_HEAD "| name | meaning | default | environment |\n|---|---|---|---|\n"

static void md_cell(struct text *t, const char *s)
{
    for (; *s != '\0'; s++) {
        text_appendf(t, *s == '|' ? "\\|" : "%c", *s);
    }
}

static void md_parameter(struct text *t, const struct ctl_parameter *p)
{
    bool operand = p->name[0] >= 'A' && p->name[0] <= 'Z';
    text_appendf(t, "| `");
    if (p->letter != '\0') {
        text_appendf(t, "-%c`, `", p->letter);
    }
    text_appendf(t, "%s%s%s", operand ? "" : "--", p->name, p->argument != NULL ? " " : "");
    md_cell(t, p->argument != NULL ? p->argument : "");
    text_appendf(t, "`%s | ", (p->flags & CTL_REQUIRED) != 0 ? " (required)" : "");
    md_cell(t, p->help);
    if (p->choices != NULL) {
        text_appendf(t, ": ");
        md_cell(t, p->choices);
    }
    text_appendf(t, " | %s%s%s |", p->initial != NULL && p->initial[0] != '\0' ? "`" : "",
                 p->initial != NULL ? p->initial : "",
                 p->initial != NULL && p->initial[0] != '\0' ? "`" : "");
    text_appendf(t, " %s%s%s |\n", p->environment != NULL ? "`" : "",
                 p->environment != NULL ? p->environment : "", p->environment != NULL ? "`" : "");
}

static void md_parameters(struct text *t, const struct ctl_parameter *parameters, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        md_parameter(t, &parameters[i]);
    }
}

static void md_command(struct text *t, const struct ctl_command *c)
{
    text_appendf(t, "### holdfastctl %s\n\n%c%s.\n\n```\n%s```\n\nUsage: `", c->path,
                 c->summary[0] >= 'a' && c->summary[0] <= 'z' ? c->summary[0] - 32 : c->summary[0],
                 c->summary + 1, c->examples);
    pages_usage(t, c);
    text_appendf(t, "`\n\n%s\n\n", c->help);
    if (c->role == CTL_READER || c->role == CTL_WRITER) {
        int shared = c->role == CTL_READER ? CTL_SHARED_READER : CTL_SHARED_WRITER;
        text_appendf(t, "This command also accepts `--%s`.\n\n",
                     ctl_shared_options[shared].items[0].name);
    }
    if (c->severe_with != NULL) {
        text_appendf(t,
                     "With `--%s`, this command asks for confirmation. Outside a terminal, pass "
                     "`--confirm NAME` or `--yes`.\n\n",
                     c->severe_with);
    } else if (c->severe) {
        text_appendf(t, "This command asks for confirmation. Outside a terminal, pass `--confirm "
                        "NAME` or `--yes`.\n\n");
    }
    if (c->operands_count + c->options_count == 0) {
        return;
    }
    text_appendf(t, TABLE_HEAD);
    md_parameters(t, c->operands, c->operands_count);
    md_parameters(t, c->options, c->options_count);
    text_appendf(t, "\n");
}

static const char introduction[] =
    "# holdfastctl\n\n"
    "<!-- Generated from the command table (tools/ctl/core/commands.c) by `ninja -C build "
    "reference`. -->\n\n"
    "The command-line client for a holdfast cluster. This page describes every command, option and "
    "exit status. `holdfastctl COMMAND --help` prints the same description for one command. The "
    "fault injection tool, `holdfast-chaos`, has [its own reference](cli-chaos.md).\n\n"
    "## Connection settings\n\n"
    "Each setting is taken from the first of these sources that defines it:\n\n"
    " 1. Command-line flags.\n"
    " 2. The [context](#holdfastctl-context-add) selected with `--context`.\n"
    " 3. Environment variables.\n"
    " 4. The [current context](#holdfastctl-context-use) or, if no context is in use, "
    "`/etc/holdfast/ctl.ini`.\n"
    " 5. The default value.\n\n"
    "The `[holdfastctl]` section of `ctl.ini` accepts `endpoints`, `cluster-key-file`, "
    "`postgres-servers-file`, and either `postgres-url` or `postgres-url-file`.\n\n"
    "Secrets are never passed on the command line; options name the files that contain them. A "
    "[credential](#holdfastctl-credential-create) has the permissions of its kind, and the cluster "
    "key has all permissions. The roles of API keys apply only to the HTTP API.\n\n"
    "## Output\n\n"
    "Results are written to standard output. Messages are written to standard error and suggest "
    "the next command to try. Control characters in the data are printed as escape sequences. "
    "There are four output formats:\n\n"
    " - `-o table` is for people. A short table that is too wide for the terminal is printed in "
    "several parts.\n"
    " - `-o json` prints complete records. Resources that also exist in the HTTP API have the same "
    "fields as there.\n"
    " - `-o plain` prints the columns of the table without a header, one record per line, "
    "separated by tabs.\n"
    " - `-o csv` prints the table for a spreadsheet, in UTF-8 with commas between the columns. "
    "An apostrophe precedes any text that a spreadsheet would run as a formula or change, such as "
    "`=1+1`, `007` or a long number.\n\n"
    "## Amounts\n\n"
    "Write an amount with a decimal point or comma: `149.00` and `149,00` are 149 EUR. Thousands "
    "separators are not accepted, and three decimal places need a point. A currency without "
    "decimal places, such as JPY, takes whole numbers.\n\n"
    "In a script, a whole number is in the currency's minor unit: `149` is 1.49 EUR. If you type "
    "it at a terminal, it is refused, unless it is 0 or the currency has no decimal places. A "
    "command counts as typed if it prints a table, its input and its messages use a terminal, and "
    "it "
    "begins a foreground job of its own. `sudo`, `ssh -t`, `docker exec -it`, `bash -c`, `exec` "
    "and `source` can make a script's "
    "command look like that, so use decimals there, or `-o json` or `-o plain`.\n\n"
    "Tables and CSV show amounts in the major unit. JSON, including the file of `sale put`, and "
    "`-o plain` always have minor units.\n\n"
    "## Exit status\n\n| status | name | meaning |\n|---|---|---|\n";

static const char options_introduction[] =
    "\n## Options\n\n"
    "Global options can also precede the command, as in `holdfastctl -o json status`.\n\n"
    "An absolute time is written in RFC 3339 format with a time zone: `YYYY-MM-DDT18:00:00+01:00`, "
    "or `YYYY-MM-DDT17:00:00Z` for UTC. A relative time, such as `now`, `+2h` or `-20m`, is based "
    "on the cluster's clock.\n\n";

void pages_markdown(struct text *t)
{
    text_appendf(t, "%s", introduction);
    for (size_t i = 0; i < ARRAY_COUNT(exits); i++) {
        text_appendf(t, "| %d | %s | %s |\n", exits[i].status, exits[i].name, exits[i].meaning);
    }
    text_appendf(t, "%s", options_introduction);
    for (int i = 0; i < CTL_SHARED; i++) {
        text_appendf(t, "%s\n\n" TABLE_HEAD, ctl_shared_options[i].title);
        md_parameters(t, ctl_shared_options[i].items, ctl_shared_options[i].count);
        text_appendf(t, "\n");
    }
    text_appendf(t, "## Commands\n\n| command | purpose |\n|---|---|\n");
    for (size_t i = 0; i < ctl_groups_count; i++) {
        text_appendf(t, "| `%s` | %s |\n", ctl_groups[i].name, ctl_groups[i].summary);
    }
    for (size_t i = 0; ctl_command_at(i) != NULL; i++) {
        const struct ctl_command *c = ctl_command_at(i);
        if (strchr(c->path, ' ') == NULL) {
            text_appendf(t, "| `%s` | %s |\n", c->path, c->summary);
        }
    }
    text_appendf(t, "\n");
    for (size_t i = 0; ctl_command_at(i) != NULL; i++) {
        md_command(t, ctl_command_at(i));
    }
}

/* docs/reference/cli.md, from which packaging/command_pages.py makes the man pages. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/help/pages.h"

static const struct {
    int status;
    const char *name, *meaning;
} exits[] = {
    {0, "ok", "done; for checks: all is well"},
    {1, "failure",
     "done, but a check found a problem (a failed audit, an unhealthy node), or something local "
     "failed"},
    {2, "usage", "the command line is wrong; nothing was done"},
    {3, "unreachable", "no node or no leader answered in time; nothing was changed"},
    {4, "refused", "the cluster refused it; nothing was changed"},
    {5, "outcome unknown",
     "the outcome is unknown: run it again with the idempotency key that was printed"},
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
        text_appendf(t, "It also takes `--%s`.\n\n", ctl_shared_options[shared].items[0].name);
    }
    if (c->severe_with != NULL) {
        text_appendf(t,
                     "With `--%s` it asks for confirmation at a terminal; otherwise that needs "
                     "`--confirm NAME` or `--yes`.\n\n",
                     c->severe_with);
    } else if (c->severe) {
        text_appendf(t, "Asks for confirmation at a terminal; otherwise it needs `--confirm NAME` "
                        "or `--yes`.\n\n");
    }
    if (c->operands_count + c->options_count == 0) {
        return;
    }
    text_appendf(t, TABLE_HEAD);
    md_parameters(t, c->operands, c->operands_count);
    md_parameters(t, c->options, c->options_count);
    text_appendf(t, "\n");
}

void pages_markdown(struct text *t)
{
    text_appendf(
        t,
        "# holdfastctl\n\n"
        "<!-- Written from the command table (tools/ctl/core/commands.c) by `ninja -C build "
        "ctl-docs`. "
        "-->\n\n"
        "The command line of a holdfast cluster. Data go to standard output, messages to standard "
        "error, each with the next command to try. Flags win over the environment, which wins over "
        "the [context](#holdfastctl-context-add) in use or, without one, "
        "`/etc/holdfast/ctl.ini` ([holdfastctl]: endpoints, cluster-key-file, postgres-url or "
        "postgres-url-file, postgres-servers-file), which wins over defaults. Secrets are never "
        "given in flags: an option names the file. The "
        "cluster's key gives every right; roles are those of API keys, for the HTTP API.\n\n"
        "`-o table` is for people: where the terminal is too narrow for it, a short one is printed "
        "in "
        "parts. `-o json` prints whole records, the same fields as the HTTP API "
        "where it has the resource. `-o plain` prints one line a record, the table's columns "
        "between tabs, no heading. Control characters from outside are printed as escapes.\n\n"
        "The fault tool, `holdfast-chaos`, has [a page of its own](cli-chaos.md).\n\n"
        "## Exit status\n\n| status | name | meaning |\n|---|---|---|\n");
    for (size_t i = 0; i < ARRAY_COUNT(exits); i++) {
        text_appendf(t, "| %d | %s | %s |\n", exits[i].status, exits[i].name, exits[i].meaning);
    }
    text_appendf(
        t, "\n## Options\n\nThose of every command can also stand before it: `holdfastctl -o "
           "json status`. Times have a zone: `2026-12-24T18:00:00+01:00`, or `Z` for UTC.\n\n");
    for (int i = 0; i < CTL_SHARED; i++) {
        text_appendf(t, "%s\n\n" TABLE_HEAD, ctl_shared_options[i].title);
        md_parameters(t, ctl_shared_options[i].items, ctl_shared_options[i].count);
        text_appendf(t, "\n");
    }
    text_appendf(t, "## Commands\n\n| commands | about |\n|---|---|\n");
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

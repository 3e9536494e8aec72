/* --help, and what all pages share. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/help/pages.h"

bool pages_in_topic(const struct ctl_command *command, const char *topic)
{
    size_t len = strlen(topic);
    return strncmp(command->path, topic, len) == 0 &&
           (command->path[len] == ' ' || command->path[len] == '\0');
}

void pages_usage(struct text *t, const struct ctl_command *command)
{
    text_appendf(t, "holdfastctl %s", command->path);
    for (size_t i = 0; i < command->operands_count; i++) {
        const struct ctl_parameter *p = &command->operands[i];
        bool required = (p->flags & CTL_REQUIRED) != 0;
        text_appendf(t, " %s%s%s", required ? "" : "[", p->name, required ? "" : "]");
    }
    for (size_t i = 0; i < command->options_count; i++) {
        const struct ctl_parameter *p = &command->options[i];
        if ((p->flags & CTL_REQUIRED) != 0) {
            text_appendf(t, " --%s %s", p->name, p->argument);
        }
    }
    text_appendf(t, " [options]");
}

static void append_examples(struct text *t, const char *examples)
{
    for (const char *line = examples; *line != '\0';) {
        size_t len = strcspn(line, "\n");
        text_appendf(t, "  %.*s\n", (int)len, line);
        line += len + (line[len] == '\n' ? 1 : 0);
    }
}

static void append_parameter(struct text *t, const struct ctl_parameter *p)
{
    char left[96];
    bool operand = p->name[0] >= 'A' && p->name[0] <= 'Z';
    if (operand) {
        snprintf(left, sizeof left, "%s", p->name);
    } else if (p->letter != '\0') {
        snprintf(left, sizeof left, "-%c, --%s%s%s", p->letter, p->name, p->argument ? " " : "",
                 p->argument ? p->argument : "");
    } else {
        snprintf(left, sizeof left, "--%s%s%s", p->name, p->argument ? " " : "",
                 p->argument ? p->argument : "");
    }
    if (strlen(left) > 30) {
        text_appendf(t, "  %s\n  %-30s  %s", left, "", p->help);
    } else {
        text_appendf(t, "  %-30s  %s", left, p->help);
    }
    if (p->choices != NULL) {
        text_appendf(t, " (%s)", p->choices);
    }
    if (p->initial != NULL && p->initial[0] != '\0') {
        text_appendf(t, " [%s]", p->initial);
    }
    if (p->environment != NULL) {
        text_appendf(t, " {%s}", p->environment);
    }
    text_appendf(t, "\n");
}

static void help_command(struct text *t, const struct ctl_command *command)
{
    text_appendf(t, "%s: %s\n\nExamples:\n", command->path, command->summary);
    append_examples(t, command->examples);
    text_appendf(t, "\nUsage:\n  ");
    pages_usage(t, command);
    text_appendf(t, "\n\n%s\n", command->help);
    if (command->severe_with != NULL) {
        text_appendf(t, "\nThe command asks for confirmation only with --%s.\n",
                     command->severe_with);
    }
    if (command->operands_count > 0) {
        text_appendf(t, "\nOperands:\n");
        for (size_t i = 0; i < command->operands_count; i++) {
            append_parameter(t, &command->operands[i]);
        }
    }
    text_appendf(t, "\nOptions ([default], {environment}):\n");
    const struct ctl_parameter *option;
    for (size_t i = 0; (option = ctl_option_at(command, i)) != NULL; i++) {
        append_parameter(t, option);
    }
}

static void help_overview(struct text *t)
{
    text_appendf(t, "holdfastctl: manage a holdfast cluster\n\nExamples:\n"
                    "  holdfastctl demo up\n"
                    "  . .demo/env\n"
                    "  holdfastctl status\n"
                    "  holdfastctl sku put phone-x && holdfastctl sku adjust phone-x +100\n"
                    "  holdfastctl sale put launch --currency EUR --offer phone-x=799.00 --opens "
                    "now --closes +1h\n"
                    "\nUsage:\n  holdfastctl COMMAND [operands] [options]\n\nCommands:\n");
    const char *last = "";
    for (size_t i = 0; ctl_command_at(i) != NULL; i++) {
        const struct ctl_command *c = ctl_command_at(i);
        size_t len = strcspn(c->path, " ");
        if (i > 0 && (strcspn(last, " ") != len || strncmp(c->path, last, len) != 0)) {
            text_appendf(t, "\n"); /* another group */
        }
        last = c->path;
        text_appendf(t, "  %-22s %s\n", c->path, c->summary);
    }
    text_appendf(t, "\nGlobal options ([default], {environment}):\n");
    for (size_t i = 0; i < ctl_shared_options[CTL_SHARED_GLOBAL].count; i++) {
        append_parameter(t, &ctl_shared_options[CTL_SHARED_GLOBAL].items[i]);
    }
    text_appendf(t, "\nExit status: 0 ok, 1 failure, 2 usage, 3 unreachable, 4 refused, 5 outcome "
                    "unknown.\nRun 'holdfastctl COMMAND --help' for details.\n");
}

void pages_help(struct text *t, const char *topic)
{
    const struct ctl_command *command = ctl_find_command(topic);
    if (topic[0] == '\0') {
        help_overview(t);
        return;
    }
    if (command != NULL) {
        help_command(t, command);
        return;
    }
    for (size_t i = 0; i < ctl_groups_count; i++) {
        if (strcmp(ctl_groups[i].name, topic) == 0) {
            text_appendf(t, "%s: %s\n\nCommands:\n", topic, ctl_groups[i].summary);
        }
    }
    for (size_t i = 0; ctl_command_at(i) != NULL; i++) {
        if (pages_in_topic(ctl_command_at(i), topic)) {
            text_appendf(t, "  %-22s %s\n", ctl_command_at(i)->path, ctl_command_at(i)->summary);
        }
    }
    text_appendf(t, "\nRun 'holdfastctl %s COMMAND --help' for details.\n", topic);
}

/* Completion: the shells' scripts ask the program itself, so that they always know what it does. Nothing is asked of a
 * cluster. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/core/context.h"
#include "tools/ctl/help/pages.h"

/* ---- what can stand where the last word is ---- */

static void put_word(struct text *t, const char *word, const char *about)
{
    text_appendf(t, "%s\t%s\n", word, about);
}

static void put_contexts(struct text *t)
{
    json_t *names = context_names(), *name;
    size_t i;
    json_array_foreach(names, i, name)
    {
        put_word(t, json_string_value(name), "a context");
    }
    json_decref(names);
}

static void put_choices(struct text *t, const struct ctl_parameter *p)
{
    if (p->type == CTL_CONTEXT) {
        put_contexts(t);
    }
    for (const char *c = p->choices; c != NULL && *c != '\0'; c += c[0] == '|' ? 1 : 0) {
        size_t len = strcspn(c, "|");
        text_appendf(t, "%.*s\t%s\n", (int)len, c, p->help);
        c += len;
    }
}

/* "--output", "-o" */
static bool is_named(const struct ctl_parameter *p, const char *word)
{
    bool lettered = p->letter != '\0' && word[1] == p->letter && word[2] == '\0';
    return word[0] == '-' && (lettered || (word[1] == '-' && strcmp(word + 2, p->name) == 0));
}

static void put_commands(struct text *t, const char *group)
{
    for (size_t i = 0; ctl_command_at(i) != NULL; i++) {
        const struct ctl_command *c = ctl_command_at(i);
        if (strchr(c->path, ' ') == NULL ? group[0] == '\0' : pages_in_topic(c, group)) {
            put_word(t, c->path + (group[0] != '\0' ? strlen(group) + 1 : 0), c->summary);
        }
    }
}

void pages_complete(struct text *t, int argc, char **argv)
{
    char path[96] = "";
    const struct ctl_command *c = argc > 2 ? ctl_find_command(argv[1]) : NULL;
    if (argc > 3 && c == NULL) {
        snprintf(path, sizeof path, "%s %s", argv[1], argv[2]);
        c = ctl_find_command(path);
    }
    if (argc <= 2) {
        put_word(t, "help", "show help for a command");
        for (size_t i = 0; i < ctl_groups_count; i++) {
            put_word(t, ctl_groups[i].name, ctl_groups[i].summary);
        }
        put_commands(t, "");
    } else if (c == NULL && argc == 3) {
        put_commands(t, argv[1]);
    } else if (c != NULL) {
        const struct ctl_parameter *p;
        for (size_t i = 0; (p = ctl_option_at(c, i)) != NULL; i++) {
            if (is_named(p, argv[argc - 2]) && p->type != CTL_FLAG) {
                put_choices(t, p); /* or a text, or a file: the shell knows files */
                return;
            }
        }
        put_word(t, "--help", "show help for this command");
        for (size_t i = 0; (p = ctl_option_at(c, i)) != NULL; i++) {
            text_appendf(t, "--%s\t%s\n", p->name, p->help);
        }
        for (size_t i = 0; i < c->operands_count; i++) {
            put_choices(t, &c->operands[i]);
        }
    }
}

/* ---- scripts ---- */

void pages_completion(struct text *t, const char *shell)
{
    static const char *const scripts[][2] = {
        {"bash", "_holdfastctl() {\n"
                 "    local IFS=$'\\n'\n"
                 "    COMPREPLY=($(compgen -W \"$(" PAGES_COMPLETE
                 "=1 \"${COMP_WORDS[@]:0:COMP_CWORD+1}\" | cut -f1)\" \\\n"
                 "        -- \"${COMP_WORDS[COMP_CWORD]}\"))\n"
                 "}\n"
                 "complete -o default -F _holdfastctl holdfastctl\n"},
        {"zsh",
         "#compdef holdfastctl\n"
         "local -a found\n"
         "found=(\"${(@f)$(" PAGES_COMPLETE "=1 \"${(@Q)words[1,CURRENT]}\" 2>/dev/null)}\")\n"
         "found=(\"${(@)found//:/\\\\:}\")\n"
         "found=(\"${(@)found/$'\\t'/:}\")\n"
         "if [[ -n $found[1] ]]; then _describe holdfastctl found; else _files; fi\n"},
        {"fish",
         "function __holdfastctl\n"
         "    set -l found (env " PAGES_COMPLETE "=1 (commandline -opc) (commandline -ct))\n"
         "    string join -- \\n $found; or __fish_complete_path (commandline -ct)\n"
         "end\n"
         "complete -c holdfastctl -f -a '(__holdfastctl)'\n"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(scripts); i++) {
        text_appendf(t, "%s", strcmp(scripts[i][0], shell) == 0 ? scripts[i][1] : "");
    }
}

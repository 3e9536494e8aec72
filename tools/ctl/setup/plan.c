/* The plan of `setup` and of `recover`: the steps that are not done yet, and their progress. */
#include <stdio.h>

#include "tools/ctl/setup/setup.h"

json_t *plan_make(struct setup *s, const struct setup_step *steps, size_t count)
{
    json_t *plan = json_array();
    for (size_t i = 0; i < count; i++) {
        struct text description = TEXT_INIT, harmless = TEXT_INIT;
        steps[i].describe(s, &description);
        output_append_harmless(&harmless, text_cstring(&description));
        json_array_append_new(plan, harmless.len > 0 ? json_string(text_cstring(&harmless))
                                                     : json_null());
        text_close(&description);
        text_close(&harmless);
    }
    return plan;
}

size_t plan_print(const struct setup *s, const json_t *plan)
{
    bool is_data = ctl_given(s->ctl, "dry-run");
    json_t *records = json_array();
    for (size_t i = 0; i < json_array_size(plan); i++) {
        const char *description = json_string_value(json_array_get(plan, i));
        size_t number = json_array_size(records) + 1;
        if (description == NULL) {
            continue;
        }
        json_array_append_new(
            records, json_pack("{s:I, s:s}", "step", (json_int_t)number, "action", description));
        if (!is_data) {
            fprintf(stderr, "%s  %zu. %s\n", number == 1 ? "\nPlan:\n" : "", number, description);
        }
    }
    size_t count = json_array_size(records);
    if (is_data) {
        ctl_print(s->ctl, "step, action", json_incref(records));
    }
    json_decref(records);
    return count;
}

bool plan_run(struct setup *s, const struct setup_step *steps, const json_t *plan, size_t count)
{
    files_remove_temporary(s->dir);
    for (size_t i = 0, number = 0; i < json_array_size(plan); i++) {
        const char *description = json_string_value(json_array_get(plan, i));
        if (description == NULL) {
            continue;
        }
        fprintf(stderr, "[%zu/%zu] %s\n", ++number, count, description);
        if (!steps[i].run(s)) {
            ctl_say("%s failed at step %zu. Run it again to continue from there",
                    s->ctl->arguments.command->path, number);
            return false;
        }
    }
    return true;
}

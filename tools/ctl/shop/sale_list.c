/* sale list. A node can only skip closed sales, so the other phases are filtered here. */
#include "tools/ctl/shop/sale_list.h"

#include "proto/json/sale_phases.h"

struct filtered_list {
    Holdfast__List list; /* first, because has_phase gets its address */
    uint32_t phases;
};

static bool has_phase(const void *body, const json_t *record)
{
    const struct filtered_list *f = body;
    struct str phase = str_from(json_string_value(json_object_get(record, "phase")));
    return (f->phases & sale_phases_parse(phase)) != 0;
}

enum ctl_exit sale_list_run(struct ctl *ctl)
{
    if (!ctl_given(ctl, "phase")) {
        return ctl_read(ctl);
    }
    struct filtered_list f = {.list = HOLDFAST__LIST__INIT,
                              .phases = sale_phases_parse(ctl_str(ctl, "phase"))};
    if (f.phases == 0) {
        return ctl_usage(ctl, "--phase must be " SALE_PHASES_TEXT ", or several with commas");
    }
    f.list.skip_closed = !sale_phases_have(f.phases, SALE_CLOSED);
    return ctl_print_list(ctl, &f, has_phase);
}

/* See change_log.h. */
#include "gateway/api/monitor/change_log.h"

#include "base/log.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response_fields.h"

void change_log_answer(const struct exchange *x, int status)
{
    if ((x->caller.role & ROLES_OF_PEOPLE) == 0 || x->route == NULL || route_is_read(x->route) ||
        status >= 300 || x->replayed) {
        return;
    }
    char memory[512], role[16];
    struct out path;
    out_init(&path, memory, sizeof memory);
    response_path(&path, x->route->pattern, x->params, true);
    roles_list((unsigned)x->caller.role, role, sizeof role);
    log_info("changed by=%s role=%s request=\"%s %.*s\" id=%.*s", x->caller.name, role,
             llhttp_method_name((llhttp_method_t)x->route->method), (int)path.size, path.data,
             (int)x->request_id_size, x->request_id);
    out_close(&path);
}

/* Credentials that were revoked. Each can be made again from the root key, so its name is refused for ever. */
#include "engine/credentials.h"

#include "engine/state/status.h"
#include "engine/views.h"

static struct str name_of(const struct revoked *x)
{
    return (struct str){x->name, x->size};
}

enum result credential_revoke(struct engine *e, const struct command *c, struct reply *r)
{
    struct str name = c->credential_revoke.name;
    if (engine_is_revoked(e, name)) {
        r->flags |= REPLY_EXISTED;
        return RESULT_OK;
    }
    if (revoked_used(e) == REVOKED_MAX) {
        return refuse_capacity(r, LIMIT_NONE);
    }

    /* Must succeed from here. */
    uint32_t slot = (uint32_t)++scalars_edit(e, 0)->revoked;
    struct revoked *x = revoked_edit(e, slot);
    *x = (struct revoked){.time_ms = e->root->time_ms, .size = (uint8_t)name.len};
    memcpy(x->name, name.ptr, name.len);
    return RESULT_OK;
}

uint64_t engine_revocations(const struct engine *e)
{
    return engine_initialized(e) ? scalars_at(e, 0)->revoked : 0;
}

bool engine_is_revoked(const struct engine *e, struct str credential)
{
    for (uint32_t slot = (uint32_t)engine_revocations(e); slot > 0; slot--) {
        if (str_equal(name_of(revoked_at(e, slot)), credential)) {
            return true;
        }
    }
    return false;
}

size_t engine_list_revoked(const struct engine *e, uint64_t *cursor, struct revoked_view *out,
                           size_t max)
{
    size_t count = 0;
    uint64_t used = engine_revocations(e);
    for (; *cursor < used && count < max; count++) {
        const struct revoked *x = revoked_at(e, (uint32_t)++ * cursor);
        out[count] = (struct revoked_view){name_of(x), x->time_ms};
    }
    *cursor = *cursor < used ? *cursor : 0;
    return count;
}

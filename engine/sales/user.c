/* Users, and their membership in sales: one record per (sale, user) holds the eligibility and
 * counts what the user has ordered there. */
#include "engine/sales/user.h"

#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "proto/record/shard.h"

uint32_t user_find(const struct engine *e, struct str id, uint64_t hash)
{
    uint32_t slot;
    MAP_FIND(slot, &e->users, hash, str_equal(user_id(e, user_at(e, slot)), id));
    return slot;
}

uint32_t user_add(struct engine *e, struct str id, uint64_t hash)
{
    uint32_t slot = slab_take(e, TABLE_USER);
    struct user *u = user_edit(e, slot);
    u->id_size = (uint8_t)id.len;
    u->shard = (uint16_t)shard_of_user(id, e->root->shards);
    if (id.len <= USER_ID_INLINE) {
        memcpy(u->id, id.ptr, id.len);
    } else {
        u->id_text = text_put(e, id);
    }
    map_insert(&e->users, hash, slot);
    return slot;
}

void user_release(struct engine *e, uint32_t slot)
{
    const struct user *u = user_at(e, slot);
    if (u->members != 0 || u->strikes != 0 || u->denied != 0) {
        return;
    }
    map_remove(&e->users, slot);
    if (u->id_size > USER_ID_INLINE) {
        text_drop(e, u->id_text);
    }
    slab_give(e, TABLE_USER, slot);
}

uint32_t member_find(const struct engine *e, uint32_t sale, uint32_t user)
{
    uint32_t slot;
    MAP_FIND(slot, &e->members, hash_pair(&e->secret, sale, user),
             member_at(e, slot)->sale == sale && member_at(e, slot)->user == user);
    return slot;
}

uint32_t member_look_up(const struct engine *e, struct str sale, struct str user)
{
    uint32_t user_slot = engine_initialized(e) ? user_find(e, user, hash_str(&e->secret, user)) : 0;
    uint32_t sale_slot = user_slot != 0 ? sale_find(e, sale) : 0;
    return sale_slot != 0 ? member_find(e, sale_slot, user_slot) : 0;
}

enum result member_check_room(const struct engine *e, uint32_t user, uint32_t member,
                              struct reply *r)
{
    if (user == 0 && slab_full(e, TABLE_USER)) {
        return refuse_capacity(r, LIMIT_USERS);
    }
    return member == 0 && slab_full(e, TABLE_MEMBER) ? refuse_capacity(r, LIMIT_ELIGIBILITIES)
                                                     : RESULT_OK;
}

bool member_can_count(const struct engine *e, uint32_t member, uint32_t units)
{
    const struct member *m = member_at(e, member);
    return units <= UINT32_MAX - m->units || sale_is_catalogue(e, m->sale);
}

uint32_t member_add(struct engine *e, uint32_t sale, uint32_t *known, struct str id, uint64_t hash)
{
    uint32_t user = *known = *known != 0 ? *known : user_add(e, id, hash);
    uint32_t slot = slab_take(e, TABLE_MEMBER);
    struct member *m = member_edit(e, slot);
    m->sale = sale;
    m->user = user;
    struct user *u = user_edit(e, user);
    m->user_next = u->members;
    u->members = slot;
    if (sale_is_catalogue(e, sale)) {
        m->flags = MEMBER_DETACHED;
    } else {
        struct sale *s = sale_edit(e, sale);
        m->sale_next = s->members;
        s->members = slot;
    }
    map_insert(&e->members, hash_pair(&e->secret, sale, user), slot);
    return slot;
}

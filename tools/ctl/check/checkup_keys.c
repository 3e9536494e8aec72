/* The keys of a host: each file can be used, and all are of one cluster. */
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "tools/ctl/check/checkup.h"

bool checkup_read_keys(const struct checkup_program *p, struct link_keys *keys)
{
    const char *file = checkup_value(p, "cluster-key-file"),
               *root = checkup_value(p, "root-key-file");
    const char *id = checkup_value(p, "id");
    memset(keys, 0, sizeof *keys);
    return (file != NULL || root != NULL) && (file == NULL || link_read_keys(keys, file) == 0) &&
           (root == NULL ||
            link_read_root(keys, root, id != NULL ? strtoull(id, NULL, 10) : 0) == 0);
}

/* Where both have a key of one kind, it must be the same. */
static bool fits(const struct link_keys *a, const struct link_keys *b)
{
    bool both_shared = sodium_is_zero(a->shared, LINK_KEY_SIZE) != 1 &&
                       sodium_is_zero(b->shared, LINK_KEY_SIZE) != 1;
    bool both_derived = a->credential.name[0] != '\0' && b->credential.name[0] != '\0';
    return (!both_shared || sodium_memcmp(a->shared, b->shared, LINK_KEY_SIZE) == 0) &&
           (!both_derived || strcmp(a->credential.root, b->credential.root) == 0);
}

/* of: the file that the first keys are from; NULL: these are the first. */
static void judge(struct checkup *c, const char *file, bool good, const struct link_keys *keys,
                  struct link_keys *first, const char **of)
{
    if (!good) {
        checkup_tell(c, VERDICT_WRONG, "key",
                     access(file, R_OK) != 0 && errno == EACCES
                         ? "sudo holdfastctl check"
                         : "use a key or credential of this cluster, with mode 0600, or 0640 if "
                           "root owns the file",
                     "%s cannot be used", file);
        return;
    }
    bool same = *of == NULL || fits(first, keys);
    checkup_tell(c, same ? VERDICT_OK : VERDICT_WRONG, "key",
                 same ? NULL : "give every program a key of the same cluster",
                 same ? "%s is private" : "%s belongs to a different cluster than %s", file, *of);
    if (*of == NULL) {
        *first = *keys;
        *of = file;
    }
}

void checkup_keys(struct checkup *c)
{
    struct link_keys first = {0}, keys;
    const char *of = NULL;
    for (size_t i = 0; i < c->programs_count; i++) {
        const struct checkup_program *p = &c->programs[i];
        const char *file = checkup_value(p, "root-key-file");
        file = file != NULL ? file : checkup_value(p, "cluster-key-file");
        if (file != NULL && (of == NULL || strcmp(file, of) != 0)) {
            judge(c, file, checkup_read_keys(p, &keys), &keys, &first, &of);
        }
    }
    const char *own = ctl_text(c->ctl, "cluster-key-file");
    if (own != NULL && (of == NULL || strcmp(own, of) != 0)) {
        judge(c, own, link_read_keys(&keys, own) == 0, &keys, &first, &of);
    }
    sodium_memzero(&first, sizeof first);
    sodium_memzero(&keys, sizeof keys);
}

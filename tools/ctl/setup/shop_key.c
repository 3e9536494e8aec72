/* The API key with the role shop that `--shop-system yes` adds, and `--shop-system no` removes.
 *
 * The key is derived from the root key, so hosts that are set up one after the other get the same one without copying a
 * file. Each host adds it only once, so it does not come back after the administrator has removed it there. */
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "tools/ctl/setup/setup.h"

#define CALLER      "shop-system"
#define KEY_PURPOSE "holdfast setup: API key of the shop system"
#define KEY_SIZE    24

bool shop_key_generate(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)f;
    /* A host that joins a cluster has the keys of its bundle, even if they were taken off the other hosts. */
    bool joins = s->hosts_known > 0 && !answers_is_changed(s, "shop-system");
    if (!s->has_shop_key || joins) {
        return true;
    }
    const char *root_key = files_content(s, "root.key");
    if (root_key == NULL) {
        return false;
    }
    crypto_auth_hmacsha256_state state;
    uint8_t key[crypto_auth_hmacsha256_BYTES];
    char hex[2 * KEY_SIZE + 1];
    crypto_auth_hmacsha256_init(&state, (const uint8_t *)root_key, strcspn(root_key, " \r\n"));
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)KEY_PURPOSE, strlen(KEY_PURPOSE));
    crypto_auth_hmacsha256_final(&state, key);
    text_appendf(t, "%s\n", sodium_bin2hex(hex, sizeof hex, key, KEY_SIZE));
    return true;
}

bool shop_key_append_line(struct setup *s, struct text *t)
{
    return !s->has_shop_key || files_append_key_line(s, CALLER " shop", SETUP_SHOP_KEY, t);
}

/* ---- a corrected answer ---- */

bool shop_key_is_changed(const struct setup *s)
{
    bool adds = s->has_shop_system && !s->has_shop_key && repair_has_root_key(s);
    bool removes = !s->has_shop_system && s->has_shop_key;
    return s->progress >= PROGRESS_CONFIGURED && answers_is_changed(s, "shop-system") &&
           (adds || removes) && files_exist(s, "api-keys") &&
           settings_names_file(s, "gateway.ini", "api-keys-file", "api-keys");
}

/* Appends all lines but those that begin with this text. Returns whether there was one. */
static bool append_lines_except(const char *keys, const char *start, struct text *others)
{
    bool is_found = false;
    for (const char *line = keys; *line != '\0';) {
        size_t size = strcspn(line, "\n");
        if (strncmp(line, start, strlen(start)) == 0) {
            is_found = true;
        } else {
            text_appendf(others, "%.*s\n", (int)size, line);
        }
        line += size + (line[size] == '\n' ? 1 : 0);
    }
    return is_found;
}

/* Appends the key's line without its end, where an administrator may have written a comment. A key that is being removed is
 * read from its file if possible, because the root key may have been replaced since. */
static bool append_own_line(struct setup *s, struct text *line)
{
    struct text key = TEXT_INIT, whole = TEXT_INIT;
    bool good = files_exist(s, SETUP_SHOP_KEY) && !s->has_shop_system
                    ? files_read(s, SETUP_SHOP_KEY, &key)
                    : shop_key_generate(s, NULL, &key);
    files_append_line_of_key(CALLER " shop", text_cstring(&key), &whole);
    text_append(line, whole.data, whole.len - 1);
    text_close(&key);
    text_close(&whole);
    return good;
}

/* A key that the caller has already is the administrator's, or came from an interrupted run or from another host. */
static bool add_key(struct setup *s, const char *keys, const char *line)
{
    struct text changed = TEXT_INIT;
    bool good = true;
    if (!append_lines_except(keys, CALLER " shop ", &changed)) {
        text_appendf(&changed, "%s\n", line);
        good = files_generate_again(s, SETUP_SHOP_KEY) &&
               files_rewrite(s, "api-keys", text_cstring(&changed));
    } else if (strstr(keys, line) != NULL) {
        good = files_generate_again(s, SETUP_SHOP_KEY);
    }
    text_close(&changed);
    return good;
}

static bool has_caller(const char *keys)
{
    for (const char *line = keys; line != NULL; line = strchr(line, '\n')) {
        line += strspn(line, " \t\n");
        if (strcspn(line, " \t\n") == strlen(CALLER) &&
            strncmp(line, CALLER, strlen(CALLER)) == 0) {
            return true;
        }
    }
    return false;
}

/* Other keys of the same name may be the administrator's, and stay. */
static bool remove_key(struct setup *s, const char *keys, const char *line)
{
    struct text changed = TEXT_INIT;
    bool good = !append_lines_except(keys, line, &changed) ||
                files_rewrite(s, "api-keys", text_cstring(&changed));
    if (good) {
        (void)unlink(files_path(s, SETUP_SHOP_KEY).text);
    }
    if (good && has_caller(text_cstring(&changed))) {
        ctl_say("warning: %s still has a key named " CALLER ", which setup does not recognize",
                files_path(s, "api-keys").text);
        ctl_hint("if it is no longer needed, find its ID with holdfastctl key list, and run "
                 "holdfastctl key remove ID");
    }
    text_close(&changed);
    return good;
}

bool shop_key_apply(struct setup *s)
{
    struct text keys = TEXT_INIT, line = TEXT_INIT;
    s->has_shop_key = true;
    bool good = files_read(s, "api-keys", &keys) && append_own_line(s, &line);
    if (good && s->has_shop_system) {
        good = add_key(s, text_cstring(&keys), text_cstring(&line));
    } else if (good) {
        good = remove_key(s, text_cstring(&keys), text_cstring(&line));
    }
    text_close(&keys);
    text_close(&line);
    return good;
}

/* Owns: the contents of the report, and the watch over two files.
 *
 * The file of API keys is only compared with the keys in use. A removed key stays valid until a reload succeeds, and the report says
 * that one is due. The list of nodes matters only at a start, so it is no longer reported once it was edited. */
#include "gateway/process/report.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/setup_dir.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "gateway/api/monitor/board.h"
#include "gateway/process/options.h"
#include "net/client/client.h"
#include "proto/node/gateway_report.h"

#define WATCH_MS       500
#define UNIT_NAME_SIZE 64

static uv_timer_t watch_timer;
static struct stat compared;                 /* the version of the file that was compared last */
static uint32_t nodes_digest;                /* at the start */
static bool keys_file_changed, nodes_edited; /* as they were last reported */

/* ---- the file of API keys ---- */

static bool are_same_keys(const struct api_keys *a, const struct api_keys *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        const struct api_key *x = &a->keys[i], *y = &b->keys[i];
        same = memcmp(x->digest, y->digest, sizeof x->digest) == 0 && x->role == y->role &&
               strcmp(x->name, y->name) == 0;
    }
    return same;
}

static bool has_keys_in_use(const struct api_keys *in_use, const char *path)
{
    char why[128];
    char *text = check_malloc(API_KEYS_FILE_SIZE_MAX + 1);
    struct api_keys *keys = check_malloc(sizeof *keys);
    ssize_t size = file_read(path, text, API_KEYS_FILE_SIZE_MAX + 1);
    bool same = size >= 0 &&
                api_keys_parse(keys, (struct str){text, (uint32_t)size}, why, sizeof why) == 0 &&
                are_same_keys(keys, in_use);
    free(keys);
    free(text);
    return same;
}

/* Sets keys_file_changed, unless the file is the version that was compared last. A pipe cannot be read twice. */
static void compare_keys_file(struct board *b, const struct api_keys *in_use)
{
    const char *path = given.secret_files.api_keys;
    struct stat now;
    if (path == NULL || stat(path, &now) != 0) {
        b->keys_file_changed = path != NULL;
        compared = (struct stat){0};
    } else if (now.st_ino != compared.st_ino || now.st_size != compared.st_size ||
               now.st_ctim.tv_sec != compared.st_ctim.tv_sec ||
               now.st_ctim.tv_nsec != compared.st_ctim.tv_nsec) {
        b->keys_file_changed = S_ISREG(now.st_mode) && !has_keys_in_use(in_use, path);
        compared = now;
    }
}

/* ---- the parts of the report ---- */

static char *absolute_path(struct arena *arena, const char *path)
{
    char directory[PATH_MAX], whole[2 * PATH_MAX];
    if (path == NULL || path[0] == '/' || getcwd(directory, sizeof directory) == NULL) {
        return arena_text(arena, str_from(path));
    }
    snprintf(whole, sizeof whole, "%s/%s", directory, path);
    return arena_text(arena, str_from(whole));
}

/* The package's systemd unit that runs this process, by the name of its control group; "" if there is none. */
static char *find_unit(struct arena *arena)
{
    static const char *const prefixes[] = {"/holdfast-gateway", "/holdfast-admin"};
    char groups[4096];
    bool known = file_read("/proc/self/cgroup", groups, sizeof groups) > 0;
    const char *end = known ? strstr(groups, ".service\n") : NULL;
    const char *name = end != NULL ? memrchr(groups, '/', (size_t)(end - groups)) : NULL;
    for (size_t i = 0; name != NULL && i < ARRAY_COUNT(prefixes); i++) {
        struct str unit = {name + 1, (uint32_t)(end - name - 1)};
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0 &&
            str_is_identifier(unit, UNIT_NAME_SIZE)) {
            return arena_text(arena, unit);
        }
    }
    return arena_text(arena, STR_LITERAL(""));
}

static void put_keys(Holdfast__GatewayReport *r, const struct api_keys *keys, struct arena *arena)
{
    r->keys = arena_alloc(arena, (keys->count + 1) * sizeof(void *));
    for (size_t i = 0; i < keys->count; i++) {
        char role[16], id[API_KEY_ID_DIGITS + 1];
        Holdfast__ReportedKey *key = arena_alloc(arena, sizeof *key);
        holdfast__reported_key__init(key);
        roles_list((unsigned)keys->keys[i].role, role, sizeof role);
        sodium_bin2hex(id, sizeof id, keys->keys[i].digest, API_KEY_ID_DIGITS / 2);
        key->name = arena_text(arena, str_from(keys->keys[i].name));
        key->role = arena_text(arena, str_from(role));
        key->id = arena_text(arena, str_from(id));
        r->keys[r->n_keys++] = key;
    }
}

/* The secret is the key of an HMAC, so the result tells less about it than any token that it has signed. */
static uint64_t fingerprint_of(const uint8_t *secret, size_t size)
{
    static const uint8_t label[] = "holdfast gateway report";
    crypto_auth_hmacsha256_state state;
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    uint64_t fingerprint;
    crypto_auth_hmacsha256_init(&state, secret, size);
    crypto_auth_hmacsha256_update(&state, label, sizeof label - 1);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_memzero(&state, sizeof state);
    memcpy(&fingerprint, mac, sizeof fingerprint);
    return fingerprint;
}

static void put_secrets(Holdfast__GatewayReport *r, const struct gateway *g, struct arena *arena)
{
    uint64_t users = 0, payments = 0; /* sums, because the order of a file's lines has no effect */
    for (size_t i = 0; i < secrets_count_user(&g->tokens); i++) {
        users += fingerprint_of(g->tokens.secrets[i].bytes, g->tokens.secrets[i].size);
    }
    for (size_t i = 0; i < g->payment_secrets.count; i++) {
        payments +=
            fingerprint_of(g->payment_secrets.secrets[i].bytes, g->payment_secrets.secrets[i].size);
    }
    const struct secret_files *files = &given.secret_files;
    const struct {
        const char *option, *file;
        uint64_t fingerprint;
    } secrets[] = {
        {"user-token-secret-file", files->user_secret, users},
        {"user-token-public-key-file", files->user_public_key,
         fingerprint_of(g->tokens.public_key, sizeof g->tokens.public_key)},
        {"payment-secret-file", files->payment_secrets, payments},
        {"checkout-secret-file", files->checkout_secret,
         fingerprint_of(g->checkout.secret.bytes, g->checkout.secret.size)},
    };
    r->secrets = arena_alloc(arena, ARRAY_COUNT(secrets) * sizeof(void *));
    for (size_t i = 0; i < ARRAY_COUNT(secrets); i++) {
        if (secrets[i].file != NULL) {
            Holdfast__ReportedSecret *secret = arena_alloc(arena, sizeof *secret);
            holdfast__reported_secret__init(secret);
            secret->option = arena_text(arena, str_from(secrets[i].option));
            secret->file = absolute_path(arena, secrets[i].file);
            secret->fingerprint = secrets[i].fingerprint;
            r->secrets[r->n_secrets++] = secret;
        }
    }
}

static void send_current(const struct gateway *g)
{
    struct arena arena;
    char host[HOST_NAME_MAX + 1] = "", setup_dir[PATH_MAX];
    Holdfast__GatewayReport r = HOLDFAST__GATEWAY_REPORT__INIT;
    keys_file_changed = g->board->keys_file_changed;
    nodes_edited = g->board->nodes_edited;
    arena_init(&arena);
    (void)gethostname(host, sizeof host - 1);
    setup_dir_of(given.secret_files.cluster_key, setup_dir);
    r.host = host;
    r.listen = arena_text(&arena, str_from(given.listen));
    r.pid = (uint32_t)(g->owns_shared ? getpid() : getppid()); /* a worker ignores signals */
    r.unit = find_unit(&arena);
    r.setup_dir = setup_dir;
    r.keys_file = absolute_path(&arena, given.secret_files.api_keys);
    r.keys_file_changed = keys_file_changed;
    put_keys(&r, &g->keys, &arena);
    put_secrets(&r, g, &arena);
    client_set_report(g->client, &r, !nodes_edited);
    arena_close(&arena);
}

/* ---- when it is sent ---- */

static uint32_t digest_nodes_in_file(void)
{
    struct text nodes = TEXT_INIT;
    option_peek_list("nodes", &nodes);
    uint32_t digest = crc32c(0, text_cstring(&nodes), nodes.len);
    text_close(&nodes);
    return digest;
}

void report_watch_files(struct board *b, const struct api_keys *keys, bool is_reloaded)
{
    if (is_reloaded) {
        compared = (struct stat){0};
    }
    compare_keys_file(b, keys);
    b->nodes_edited = digest_nodes_in_file() != nodes_digest;
}

static void watch_cb(uv_timer_t *timer)
{
    struct gateway *g = timer->data;
    if (g->board->is_single) {
        report_watch_files(g->board, &g->keys, false);
    }
    if (g->board->keys_file_changed != keys_file_changed ||
        g->board->nodes_edited != nodes_edited) {
        send_current(g);
    }
}

void report_init(void)
{
    nodes_digest = digest_nodes_in_file();
}

void report_send(struct gateway *g)
{
    if (g->board->is_single) {
        report_watch_files(g->board, &g->keys, true);
    }
    send_current(g);
}

void report_start(struct gateway *g)
{
    report_send(g);
    CHECK(uv_timer_init(g->http.loop, &watch_timer) == 0);
    watch_timer.data = g;
    CHECK(uv_timer_start(&watch_timer, watch_cb, WATCH_MS, WATCH_MS) == 0);
}

void report_stop(void)
{
    uv_timer_stop(&watch_timer);
}

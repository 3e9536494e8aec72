/* The files in DIR: one table gives each its owner, its mode and the way to generate it.
 *
 * A file that exists always wins, and a file that derives from another one is generated from that one's content. An
 * interrupted run therefore continues with the same secrets. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "proto/credential.h"
#include "tools/ctl/setup/setup.h"

#define FILE_SIZE_MAX    (1 << 20)
#define SECRET_SIZE      32
#define API_KEY_LETTERS  40
#define PASSWORD_LETTERS 32
#define SHOP_CREDENTIAL  "shop/host" /* instead of the public gateway's usual one */

/* ---- generating ---- */

static bool generate_hex(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)s, (void)f;
    uint8_t secret[SECRET_SIZE];
    char hex[2 * SECRET_SIZE + 1];
    randombytes_buf(secret, sizeof secret);
    text_appendf(t, "%s\n", sodium_bin2hex(hex, sizeof hex, secret, sizeof secret));
    return true;
}

static bool generate_payment_secret(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)s, (void)f;
    uint8_t secret[SECRET_SIZE];
    char base64[2 * SECRET_SIZE];
    randombytes_buf(secret, sizeof secret);
    text_appendf(t, "whsec_%s\n",
                 sodium_bin2base64(base64, sizeof base64, secret, sizeof secret,
                                   sodium_base64_VARIANT_ORIGINAL));
    return true;
}

/* A cluster that grows keeps the keys that it has, even if they were taken off the host. */
static bool generate_api_key(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)f;
    char key[API_KEY_LETTERS + 1];
    if (s->hosts_known == 0) {
        ctl_random_letters(key, API_KEY_LETTERS);
        text_appendf(t, "%s\n", key);
    }
    return true;
}

void files_append_line_of_key(const char *caller, const char *key, struct text *t)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof digest + 1];
    crypto_hash_sha256(digest, (const uint8_t *)key, strcspn(key, "\n"));
    text_appendf(t, "%s %s\n", caller, sodium_bin2hex(hex, sizeof hex, digest, sizeof digest));
}

bool files_append_key_line(struct setup *s, const char *caller, const char *file, struct text *t)
{
    const char *key = files_content(s, file);
    if (key != NULL) {
        files_append_line_of_key(caller, key, t);
    }
    return key != NULL;
}

static bool generate_api_keys(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)f;
    return files_append_key_line(s, "shop backend", "shop.key", t) &&
           files_append_key_line(s, "admin admin", "admin.key", t) && shop_key_append_line(s, t);
}

/* A revoked name is blocked permanently, so its successors get a letter. A cluster that is down cannot be asked. */
static void avoid_revoked_name(const struct setup *s, char name[static CREDENTIAL_NAME_SIZE])
{
    struct text revoked = TEXT_INIT;
    char line[CREDENTIAL_NAME_SIZE + 2];
    size_t size = strlen(name);
    text_appendf(&revoked, "\n");
    (void)host_run_ctl(
        s, HOST_WORDS("credential", "list", "--all", "-o", "plain", "--timeout", "2s"), &revoked);
    for (int letter = 'b'; letter <= 'z'; letter++) {
        snprintf(line, sizeof line, "\n%s\t", name);
        if (strstr(text_cstring(&revoked), line) == NULL) {
            break;
        }
        snprintf(name + size, CREDENTIAL_NAME_SIZE - size, "%c", letter);
    }
    text_close(&revoked);
}

static bool generate_credential(struct setup *s, const struct setup_file *f, struct text *t)
{
    const char *root_key = files_content(s, "root.key");
    struct credential_roots roots = {{0}};
    struct credential c;
    char name[CREDENTIAL_NAME_SIZE], hex[2 * CREDENTIAL_KEY_SIZE + 1];
    if (root_key == NULL) {
        return false;
    }
    if (strnlen(root_key, sizeof hex) < sizeof hex - 1 ||
        sodium_hex2bin(roots.keys, CREDENTIAL_KEY_SIZE, root_key, sizeof hex - 1, NULL, NULL,
                       NULL) != 0) {
        ctl_say("root.key does not begin with %zu hexadecimal digits", sizeof hex - 1);
        return false;
    }
    bool is_shop = f->service == SERVICE_GATEWAY && s->has_shop_system;
    snprintf(name, sizeof name, "%s-%zu", is_shop ? SHOP_CREDENTIAL : f->credential, s->node_id);
    if (s->progress >= PROGRESS_CONFIGURED) {
        avoid_revoked_name(s, name);
    }
    credential_derive(&c, &roots, str_from(name));
    text_appendf(t, "%s %s %s\n", c.name, c.root,
                 sodium_bin2hex(hex, sizeof hex, c.key, sizeof c.key));
    return true;
}

static bool generate_passfile(struct setup *s, const struct setup_file *f, struct text *t)
{
    if (s->progress >= PROGRESS_CONFIGURED && files_exist(s, f->source)) {
        return files_read(s, f->source, t); /* the server has the password already */
    }
    if (s->database == DATABASE_LOCAL) {
        ctl_random_letters(s->password, PASSWORD_LETTERS);
    }
    if (s->database != DATABASE_NONE) {
        database_append_passfile(s->password, t);
    }
    return true;
}

/* libpq ignores a password file that a group can read, so every service has its own copy. */
static bool copy_passfile(struct setup *s, const struct setup_file *f, struct text *t)
{
    const char *content = files_content(s, f->source);
    text_appendf(t, "%s", content != NULL ? content : "");
    return content != NULL;
}

static bool generate_certificate(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)f;
    return certificate_provide(s, t);
}

static bool copy_self_signed(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)f;
    const char *pem = files_content(s, SETUP_CERTIFICATE);
    if (pem != NULL && s->certificate != CERTIFICATE_FILE) {
        text_appendf(t, "%s", certificate_public_part(pem));
    }
    return pem != NULL;
}

/* For a file that a step of its own writes when it is needed. */
static bool generate_nothing(struct setup *s, const struct setup_file *f, struct text *t)
{
    (void)s, (void)f, (void)t;
    return true;
}

static bool generate_config(struct setup *s, const struct setup_file *f, struct text *t)
{
    config_generate(s, f->name, t);
    return true;
}

/* In the order in which they are written: a file comes after those from which it derives, and a service's configuration
 * comes last, because it lets the unit start. */
const struct setup_file setup_files[] = {
    {"root.key", SERVICE_NODE, ACCESS_SERVICE, true, .generate = generate_hex},
    {"user.secret", SERVICE_GATEWAY, ACCESS_GATEWAYS, true, .generate = generate_hex},
    {"payment.secret", SERVICE_GATEWAY, ACCESS_GATEWAYS, true, .generate = generate_payment_secret},
    {"shop.key", SERVICE_GATEWAY, ACCESS_ROOT, true, .generate = generate_api_key},
    {"admin.key", SERVICE_GATEWAY, ACCESS_ROOT, true, .generate = generate_api_key},
    {SETUP_SHOP_KEY, SERVICE_GATEWAY, ACCESS_ROOT, true, .generate = shop_key_generate},
    {"api-keys", SERVICE_GATEWAY, ACCESS_GATEWAYS, true, .generate = generate_api_keys},
    {SETUP_CERTIFICATE, SERVICE_GATEWAY, ACCESS_GATEWAYS, true, .generate = generate_certificate},
    {SETUP_SELF_SIGNED, SERVICE_GATEWAY, ACCESS_ALL, true, .generate = copy_self_signed},
    {"pgpass", SERVICE_NODE, ACCESS_SERVICE, true, .generate = generate_passfile,
     .source = "relay.pgpass"},
    {"relay.pgpass", SERVICE_RELAY, ACCESS_SERVICE, .generate = copy_passfile, .source = "pgpass"},
    {"backup.pgpass", SERVICE_BACKUP, ACCESS_SERVICE, .generate = copy_passfile,
     .source = "pgpass"},
    {SETUP_POSTGRES_KEY, SERVICE_NODE, ACCESS_ROOT, .generate = generate_nothing},
    {SETUP_POSTGRES_CERTIFICATE, SERVICE_NODE, ACCESS_ALL, true, .generate = generate_nothing},
    {"admin.credential", SERVICE_NODE, ACCESS_ROOT, .generate = generate_credential,
     .credential = "admin/host"},
    {"gateway.credential", SERVICE_GATEWAY, ACCESS_SERVICE, .generate = generate_credential,
     .credential = "gateway/host"},
    {"admin-gateway.credential", SERVICE_ADMIN, ACCESS_SERVICE, .generate = generate_credential,
     .credential = "admin/gateway"},
    {"backup.credential", SERVICE_BACKUP, ACCESS_SERVICE, .generate = generate_credential,
     .credential = "operator/backup"},
    {"ctl.ini", SERVICE_NODE, ACCESS_ALL, .generate = generate_config},
    {"node.ini", SERVICE_NODE, ACCESS_ALL, .generate = generate_config},
    {"gateway.ini", SERVICE_GATEWAY, ACCESS_ALL, .generate = generate_config},
    {"admin.ini", SERVICE_ADMIN, ACCESS_ALL, .generate = generate_config},
    {"relay.ini", SERVICE_RELAY, ACCESS_ALL, .generate = generate_config},
    {"backup.conf", SERVICE_BACKUP, ACCESS_ALL, .generate = generate_config},
};
const size_t setup_files_count = ARRAY_COUNT(setup_files);

static const struct setup_file *find_file(const char *name)
{
    const struct setup_file *f = setup_files;
    while (strcmp(f->name, name) != 0) {
        CHECK(++f < setup_files + setup_files_count);
    }
    return f;
}

static void add_credential(const struct setup *s, const char *prefix, size_t node_id,
                           struct words *names)
{
    char name[CREDENTIAL_NAME_SIZE];
    snprintf(name, sizeof name, "%s-%zu", prefix, node_id);
    avoid_revoked_name(s, name);
    words_add(names, name);
}

bool files_are_credentials_revoked(const struct setup *s, size_t node_id)
{
    char usual[CREDENTIAL_NAME_SIZE], name[CREDENTIAL_NAME_SIZE];
    snprintf(usual, sizeof usual, "%s-%zu", find_file("admin.credential")->credential, node_id);
    memcpy(name, usual, sizeof name);
    avoid_revoked_name(s, name);
    return strcmp(name, usual) != 0;
}

void files_list_credentials(const struct setup *s, size_t node_id, struct words *names)
{
    for (const struct setup_file *f = setup_files; f < setup_files + setup_files_count; f++) {
        if (f->credential != NULL && (f->service != SERVICE_BACKUP || config_has_backup(node_id))) {
            add_credential(s, f->credential, node_id, names);
        }
    }
    add_credential(s, SHOP_CREDENTIAL, node_id, names);
}

/* ---- reading ---- */

struct setup_path files_path(const struct setup *s, const char *name)
{
    struct setup_path path;
    snprintf(path.text, sizeof path.text, "%s/%s", s->dir, name);
    return path;
}

bool files_exist(const struct setup *s, const char *name)
{
    return faccessat(AT_FDCWD, files_path(s, name).text, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

const char *files_find_existing(const struct setup *s)
{
    for (size_t i = setup_files_count; i-- > 0;) {
        if (files_exist(s, setup_files[i].name)) {
            return setup_files[i].name;
        }
    }
    return NULL;
}

bool files_read(const struct setup *s, const char *name, struct text *content)
{
    struct text wrong = TEXT_INIT;
    bool good = ctl_read_file(files_path(s, name).text, FILE_SIZE_MAX, content, &wrong);
    if (!good) {
        ctl_say("cannot read %s: %s", files_path(s, name).text, text_cstring(&wrong));
    }
    text_close(&wrong);
    return good;
}

const char *files_content(struct setup *s, const char *name)
{
    struct text content = TEXT_INIT;
    bool good = true;
    if (s->progress != PROGRESS_NONE && files_exist(s, name)) {
        good = files_read(s, name, &content);
    } else if (json_object_get(s->files, name) != NULL) {
        return json_string_value(json_object_get(s->files, name));
    } else {
        const struct setup_file *f = find_file(name);
        good = f->generate(s, f, &content);
    }
    if (good) {
        json_object_set_new(s->files, name, ctl_json_text(text_cstring(&content)));
    }
    text_close(&content);
    return good ? json_string_value(json_object_get(s->files, name)) : NULL;
}

json_t *files_pack_shared(struct setup *s)
{
    json_t *shared = json_object();
    for (const struct setup_file *f = setup_files; f < setup_files + setup_files_count; f++) {
        const char *content = f->is_shared ? files_content(s, f->name) : "";
        if (content == NULL) {
            json_decref(shared);
            return NULL;
        }
        if (f->is_shared) {
            json_object_set_new(shared, f->name, json_string(content));
        }
    }
    return shared;
}

/* ---- writing ---- */

static bool write_file(const char *path, const char *content, struct config_attributes attributes)
{
    const char *slash = strrchr(path, '/');
    struct setup_path parent = {"."};
    if (slash != NULL) {
        snprintf(parent.text, sizeof parent.text, "%.*s/", (int)(slash - path), path);
    }
    const struct text text = {.data = ctl_lend(content), .len = strlen(content)};
    int directory = open(parent.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool good = directory >= 0 && config_write_file(directory, slash != NULL ? slash + 1 : path,
                                                    &text, attributes) == 0;
    if (!good) {
        ctl_say("cannot write %s: %s", path, strerror(errno));
    }
    if (directory >= 0) {
        close(directory);
    }
    return good;
}

bool files_write(const char *path, const char *content, mode_t mode)
{
    return write_file(path, content, (struct config_attributes){mode, (uid_t)-1, (gid_t)-1});
}

struct config_attributes files_attributes(const struct setup *s, const struct setup_file *f)
{
    const struct passwd *user = host_user(s, services[f->service].user);
    struct config_attributes a = {f->access == ACCESS_ALL ? 0644 : 0600, (uid_t)-1, (gid_t)-1};
    if (user != NULL && f->access == ACCESS_SERVICE) {
        a.owner = user->pw_uid;
    } else if (user != NULL && f->access == ACCESS_GATEWAYS) {
        a.group = user->pw_gid;
        a.mode = 0640;
    }
    return a;
}

bool files_replace(const struct setup *s, const char *name, const char *content)
{
    struct text previous = TEXT_INIT;
    bool is_secret = find_file(name)->access != ACCESS_ALL;
    bool good = true;
    if (is_secret && access(files_path(s, name).text, F_OK) == 0) {
        good = files_read(s, name, &previous) &&
               (strcmp(text_cstring(&previous), content) == 0 || files_keep_copy(s, name));
    }
    text_close(&previous);
    return good &&
           write_file(files_path(s, name).text, content, files_attributes(s, find_file(name)));
}

bool files_generate_again(struct setup *s, const char *name)
{
    const struct setup_file *f = find_file(name);
    struct text content = TEXT_INIT;
    bool good = f->generate(s, f, &content) && files_replace(s, name, text_cstring(&content));
    text_close(&content);
    return good;
}

bool files_rewrite(const struct setup *s, const char *name, const char *content)
{
    struct stat status;
    char *path = realpath(files_path(s, name).text, NULL); /* a symbolic link stays one */
    if (path == NULL || stat(path, &status) != 0) {
        ctl_say("cannot write %s: %s", files_path(s, name).text, strerror(errno));
        free(path);
        return false;
    }
    struct config_attributes a = {status.st_mode & 0777, (uid_t)-1, (gid_t)-1};
    if (geteuid() == 0) {
        a.owner = status.st_uid;
        a.group = status.st_gid;
    }
    bool good = write_file(path, content, a);
    free(path);
    return good;
}

bool files_keep_copy(const struct setup *s, const char *name)
{
    char copy[64];
    unsigned number = 0;
    do {
        snprintf(copy, sizeof copy, "%s.%u", name, ++number);
    } while (files_exist(s, copy));
    struct text content = TEXT_INIT;
    bool good = files_read(s, name, &content) &&
                files_write(files_path(s, copy).text, text_cstring(&content), 0600);
    if (good) {
        ctl_say("the previous %s was saved as %s", name, files_path(s, copy).text);
    }
    text_close(&content);
    return good;
}

bool files_write_missing(struct setup *s)
{
    for (const struct setup_file *f = setup_files; f < setup_files + setup_files_count; f++) {
        if (!config_runs(s, f->service) || files_exist(s, f->name)) {
            continue;
        }
        const char *content = files_content(s, f->name);
        if (content == NULL || (content[0] != '\0' && !files_replace(s, f->name, content))) {
            return false;
        }
    }
    return true;
}

void files_remove_temporary(const char *directory)
{
    const size_t prefix = strlen(CONFIG_TEMPORARY_PREFIX);
    DIR *d = opendir(directory);
    for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        if (strlen(e->d_name) == prefix + CONFIG_TEMPORARY_LETTERS &&
            strncmp(e->d_name, CONFIG_TEMPORARY_PREFIX, prefix) == 0 &&
            strspn(e->d_name + prefix, CTL_RANDOM_LETTERS) == CONFIG_TEMPORARY_LETTERS) {
            (void)unlinkat(dirfd(d), e->d_name, 0);
        }
    }
    if (d != NULL) {
        closedir(d);
    }
}

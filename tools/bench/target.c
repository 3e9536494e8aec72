#include "tools/bench/target.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "proto/format.h"

#define CALL_PATIENCE_MS 20000

int64_t json_member_int(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

const char *json_member_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

void target_options_read(struct target *t, const struct options *own, int argc, char **argv)
{
    const struct option common[] = {
        {"state", 0, OPTION_TEXT, &t->state_path, NULL, "FILE",
         "DIR/demo.json of `holdfastctl demo up`; supplies the URLs, keys and secrets below"},
        {"url", 'u', OPTION_TEXT, &t->url, NULL, "URL",
         "URL of the gateway (default: http://127.0.0.1:8080)"},
        {"admin-url", 0, OPTION_TEXT, &t->admin_url, NULL, "URL",
         "URL of the gateway's administration listener (default: http://127.0.0.1:8081)"},
        {"api-key-file", 0, OPTION_TEXT, &t->api_key_path, NULL, "FILE",
         "file with an API key of the backend role, which may order for any user"},
        {"admin-key-file", 0, OPTION_TEXT, &t->admin_key_path, NULL, "FILE",
         "file with an API key of the admin role, which may add stock and create sales"},
        {"payment-secret-file", 0, OPTION_TEXT, &t->payment_secret_path, NULL, "FILE",
         "file with the secret (whsec_...) that signs payment events"},
        {"timeout", 0, OPTION_DURATION, &t->timeout_ms, "5s", "TIME",
         "time after which a request counts as unanswered", 10, 600000},
        {"json", 0, OPTION_FLAG, &t->json, "false", NULL, "print the result as JSON"},
    };
    struct option table[ARRAY_COUNT(common) + TARGET_OWN_OPTIONS_MAX];
    struct options all = *own;
    CHECK(own->count <= TARGET_OWN_OPTIONS_MAX);
    memcpy(table, common, sizeof common);
    memcpy(table + ARRAY_COUNT(common), own->table, own->count * sizeof table[0]);
    all.table = table;
    all.format_newest = FORMAT_NEWEST;
    all.count = ARRAY_COUNT(common) + own->count;
    int operands;
    enum options_result result = options_parse(&all, argc, argv, &operands);
    if (result != OPTIONS_OK) {
        exit(result == OPTIONS_HELP ? 0 : 2);
    }
    if (operands != argc) {
        fprintf(stderr, "%s: unexpected argument '%s'\n", own->program, argv[operands]);
        exit(2);
    }
}

static int secret_read(const char *path, char *to, size_t size)
{
    if (file_read_line(path, to, size) != 0) {
        fprintf(stderr, "%s: %s\n", path, strerror(errno));
        return -1;
    }
    return 0;
}

/* What the state file says, unless an option said otherwise. */
static int state_read(struct target *t)
{
    json_error_t error;
    t->state = json_load_file(t->state_path, JSON_REJECT_DUPLICATES, &error);
    if (t->state == NULL) {
        fprintf(stderr, "%s: %s\n", t->state_path, error.text);
        return -1;
    }
    const struct {
        const char **value;
        const char *object, *name;
    } members[] = {
        {&t->url, "addresses", "url"},
        {&t->admin_url, "addresses", "admin_url"},
        {&t->api_key_path, "secrets", "backend_key_file"},
        {&t->admin_key_path, "secrets", "admin_key_file"},
        {&t->payment_secret_path, "secrets", "payment_secret_file"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        const char *found = json_string_value(
            json_object_get(json_object_get(t->state, members[i].object), members[i].name));
        if (*members[i].value == NULL) {
            *members[i].value = found; /* lent by t->state */
        }
    }
    return 0;
}

int target_open(struct target *t)
{
    CHECK(sodium_init() >= 0);
    t->loop = uv_default_loop();
    if (t->state_path != NULL && state_read(t) != 0) {
        return -1;
    }
    if (t->url == NULL) {
        t->url = "http://127.0.0.1:8080";
    }
    if (t->admin_url == NULL) {
        t->admin_url = "http://127.0.0.1:8081";
    }
    if ((t->api_key_path != NULL &&
         secret_read(t->api_key_path, t->api_key, sizeof t->api_key) != 0) ||
        (t->admin_key_path != NULL &&
         secret_read(t->admin_key_path, t->admin_key, sizeof t->admin_key) != 0) ||
        (t->payment_secret_path != NULL &&
         webhook_secrets_read(&t->payment_secrets, t->payment_secret_path) != 0)) {
        return -1;
    }
    t->calls = http_client_create(t->loop, t->url, 1, t->timeout_ms);
    if (t->calls == NULL) {
        return -1;
    }
    t->admin = http_client_create(t->loop, t->admin_url, 1, t->timeout_ms);
    return t->admin != NULL ? 0 : -1;
}

void target_close(struct target *t)
{
    if (t->calls != NULL) {
        http_client_destroy(t->calls);
    }
    if (t->admin != NULL) {
        http_client_destroy(t->admin);
    }
    json_decref(t->state);
    sodium_memzero(&t->payment_secrets, sizeof t->payment_secrets);
}

void answer_close(struct answer *a)
{
    json_decref(a->json);
    a->json = NULL;
}

int target_send(struct target *t, enum target_side side, const struct text *request,
                const char *what, struct answer *a)
{
    struct http_client *client = side == TARGET_ADMIN ? t->admin : t->calls;
    struct http_response r = {0};
    uint64_t give_up_ms = clock_monotonic_ms() + CALL_PATIENCE_MS;
    for (unsigned attempts = 0;; attempts++) {
        http_client_fetch(client, request, &r);
        uint64_t backoff_ms = request_backoff_ms(&r.reply, attempts);
        if (verdict_is_final(request_judge(r.failure, &r.reply)) ||
            clock_monotonic_ms() + backoff_ms >= give_up_ms) {
            break;
        }
        clock_sleep_ms(backoff_ms);
    }
    *a = (struct answer){
        .status = r.reply.status,
        .replayed = r.reply.replayed,
        .time_ms = r.reply.time_ms,
        .json = json_loadb(r.reply.body.ptr, r.reply.body.len, JSON_REJECT_DUPLICATES, NULL),
    };
    if (a->status >= 400) {
        str_copy(a->code, sizeof a->code, request_outcome(r.failure, &r.reply));
    }
    text_close(&r.bytes);
    if (r.failure != HTTP_ANSWERED) {
        fprintf(stderr, "%s on %s: %s\n", what, http_client_host(client),
                http_failure_name(r.failure));
        return -1;
    }
    return 0;
}

int target_call(struct target *t, enum target_side side, const char *method, const char *path,
                const char *key, json_t *body, struct answer *a)
{
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL, what[512];
    const char *bearer = side == TARGET_ADMIN ? t->admin_key : t->api_key;
    struct text request = TEXT_INIT;
    request_write(
        &request,
        &(struct request){.method = method,
                          .path = path,
                          .host = http_client_host(side == TARGET_ADMIN ? t->admin : t->calls),
                          .bearer = bearer[0] != '\0' ? bearer : NULL,
                          .key = key,
                          .body = text,
                          /* what we put, we create */
                          .headers = strcmp(method, "PUT") == 0 ? "If-None-Match: *\r\n" : NULL});
    free(text);
    json_decref(body);
    snprintf(what, sizeof what, "%s %s", method, path);
    int rc = target_send(t, side, &request, what, a);
    text_close(&request);
    return rc;
}

int target_expect(struct target *t, enum target_side side, const char *method, const char *path,
                  const char *key, json_t *body, struct answer *a)
{
    struct answer own = {0};
    struct answer *answer = a != NULL ? a : &own;
    if (target_call(t, side, method, path, key, body, answer) != 0) {
        return -1;
    }
    if (answer->status >= 300) {
        char *text = answer->json != NULL ? json_dumps(answer->json, JSON_COMPACT) : NULL;
        fprintf(stderr, "%s %s: status %u %s\n", method, path, answer->status,
                text != NULL ? text : "");
        free(text);
        answer_close(answer);
        return -1;
    }
    if (a == NULL) {
        answer_close(answer);
    }
    return 0;
}

void target_sign(const struct target *t, const char *id, int64_t wall_ms, const char *body,
                 struct text *headers)
{
    char timestamp[24], signature[WEBHOOK_SIGNATURE_TEXT_SIZE];
    snprintf(timestamp, sizeof timestamp, "%lld", (long long)(wall_ms / 1000));
    webhook_sign(&t->payment_secrets, str_from(id), str_from(timestamp), str_from(body), signature);
    text_appendf(headers, "webhook-id: %s\r\nwebhook-timestamp: %s\r\nwebhook-signature: %s\r\n",
                 id, timestamp, signature);
}

/* Webhooks: each event is one POST, CloudEvents 1.0.2 in binary mode, signed as Standard Webhooks
 * says.
 *
 * Happy path: a free request → headers, signed with the time of now → libcurl, which keeps
 * connections → 2xx.
 *
 * Failure modes: outcome_of_status says what a status means; no answer at all is silence. Redirects
 * are not followed: they are answers like 404. Certificates are verified. Of a body no more is read
 * than says what went wrong; then the connection is given up, and the status counts all the same.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/host_paths.h"
#include "base/text.h"
#include "relay/cloudevent.h"
#include "relay/ladder.h"
#include "relay/sink.h"

#define CONNECT_TIMEOUT_MS 5000
#define BODY_READ_SIZE_MAX 65536 /* of an answer: then the connection is closed */
#define BODY_SAID_SIZE_MAX 120   /* of it, in a message */

struct request {
    CURL *easy;
    struct curl_slist *headers;
    uint32_t slot;
    size_t body_size; /* read so far */
    char said[BODY_SAID_SIZE_MAX + 1];
    char error[CURL_ERROR_SIZE];
    struct request *next_free;
};

struct sink_http {
    struct sink sink;
    const char *source;
    struct webhook_secrets secrets;
    CURLM *multi;
    struct text line;
    uint32_t requests_count;
    struct request *free, *requests;
    struct request check; /* only connects */
    bool checking;
};

static size_t body_cb(char *data, size_t size, size_t count, void *ctx)
{
    struct request *r = ctx;
    size_t n = size * count;
    for (size_t i = 0; i < n && r->body_size + i < BODY_SAID_SIZE_MAX; i++) {
        r->said[r->body_size + i] = isprint((unsigned char)data[i]) ? data[i] : ' ';
        r->said[r->body_size + i + 1] = '\0';
    }
    r->body_size += n;
    return r->body_size <= BODY_READ_SIZE_MAX ? n : 0;
}

static void add_header(void *ctx, const char *name, const char *value)
{
    struct sink_http *s = ctx;
    struct request *r = s->free;
    text_clear(&s->line);
    text_appendf(&s->line, "%s: %s", name, value);
    struct curl_slist *headers = curl_slist_append(r->headers, text_cstring(&s->line));
    CHECK(headers != NULL);
    r->headers = headers;
}

static void send_event(struct sink *sink, uint32_t slot, const struct event *e)
{
    struct sink_http *s = container_of(sink, struct sink_http, sink);
    struct request *r = s->free;
    CHECK(r != NULL);
    r->slot = slot;
    r->body_size = 0;
    r->said[0] = r->error[0] = '\0';
    r->headers = NULL;

    char timestamp[24], signature[WEBHOOK_SIGNATURE_TEXT_SIZE];
    snprintf(timestamp, sizeof timestamp, "%lld", (long long)(clock_wall_ms() / 1000));
    cloudevent_headers(e, s->source, add_header, s);
    add_header(s, "webhook-id", e->id.ptr);
    add_header(s, "webhook-timestamp", timestamp);
    if (s->secrets.count > 0) {
        webhook_sign(&s->secrets, e->id, str_from(timestamp), e->payload, signature);
        add_header(s, "webhook-signature", signature);
    }
    s->free = r->next_free;

    curl_easy_setopt(r->easy, CURLOPT_HTTPHEADER, r->headers);
    curl_easy_setopt(r->easy, CURLOPT_POSTFIELDS, e->payload.ptr); /* lent, not copied */
    curl_easy_setopt(r->easy, CURLOPT_POSTFIELDSIZE, (long)e->payload.len);
    CHECK(curl_multi_add_handle(s->multi, r->easy) == CURLM_OK);
}

static void start_check(struct sink *sink)
{
    struct sink_http *s = container_of(sink, struct sink_http, sink);
    if (!s->checking) {
        s->checking = true;
        s->check.error[0] = '\0';
        CHECK(curl_multi_add_handle(s->multi, s->check.easy) == CURLM_OK);
    }
}

static void describe_failure(const struct request *r, CURLcode result, struct answer *a)
{
    snprintf(a->error, sizeof a->error, "%.200s",
             r->error[0] != '\0' ? r->error : curl_easy_strerror(result));
}

static void finish_check(struct sink_http *s, CURLcode result, struct answer *a)
{
    *a = (struct answer){.slot = SINK_CHECK_SLOT};
    if (result != CURLE_OK) {
        describe_failure(&s->check, result, a);
    }
    curl_multi_remove_handle(s->multi, s->check.easy); /* This closes the connection. */
    s->checking = false;
}

static void judge(const struct request *r, CURLcode result, struct answer *a)
{
    long status = 0;
    curl_off_t retry_after_s = 0;
    curl_easy_getinfo(r->easy, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(r->easy, CURLINFO_RETRY_AFTER, &retry_after_s);
    /* An answer of which we did not want to read all is an answer. */
    bool answered = result == CURLE_OK || (result == CURLE_WRITE_ERROR && status > 0);
    *a = (struct answer){.slot = r->slot,
                         .outcome = answered ? outcome_of_status((unsigned)status) : OUTCOME_SILENT,
                         .status = answered ? (unsigned)status : 0};
    if (a->outcome == OUTCOME_DELIVERED) {
        return;
    }
    if (answered) {
        a->retry_after_ms = retry_after_s > 0 ? (uint64_t)retry_after_s * 1000 : 0;
        snprintf(a->error, sizeof a->error, "HTTP %ld%s%s", status, r->said[0] != '\0' ? ": " : "",
                 r->said);
    } else {
        describe_failure(r, result, a);
    }
}

static size_t take_answers(struct sink_http *s, struct answer *answers, size_t max)
{
    size_t count = 0;
    int left;
    CURLMsg *message;
    while (count < max && (message = curl_multi_info_read(s->multi, &left)) != NULL) {
        struct request *r;
        CURLcode result = message->data.result;
        CHECK(message->msg == CURLMSG_DONE);
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &r);
        if (r == &s->check) {
            finish_check(s, result, &answers[count++]);
            continue;
        }
        judge(r, result, &answers[count++]);
        curl_multi_remove_handle(s->multi, r->easy);
        curl_slist_free_all(r->headers);
        r->headers = NULL;
        r->next_free = s->free;
        s->free = r;
    }
    return count;
}

static size_t collect(struct sink *sink, struct answer *answers, size_t max, uint64_t timeout_ms)
{
    struct sink_http *s = container_of(sink, struct sink_http, sink);
    int running;
    CHECK(curl_multi_perform(s->multi, &running) == CURLM_OK);
    size_t count = take_answers(s, answers, max);
    if (count == 0 && timeout_ms > 0) {
        CHECK(curl_multi_poll(s->multi, NULL, 0, (int)timeout_ms, NULL) == CURLM_OK);
        CHECK(curl_multi_perform(s->multi, &running) == CURLM_OK);
        count = take_answers(s, answers, max);
    }
    return count;
}

static void close_sink(struct sink *sink)
{
    struct sink_http *s = container_of(sink, struct sink_http, sink);
    for (uint32_t i = 0; i < s->requests_count; i++) {
        struct request *r = &s->requests[i];
        curl_multi_remove_handle(s->multi, r->easy); /* which may not be there: no matter */
        curl_easy_cleanup(r->easy);
        curl_slist_free_all(r->headers);
    }
    curl_multi_remove_handle(s->multi, s->check.easy);
    curl_easy_cleanup(s->check.easy);
    curl_multi_cleanup(s->multi);
    text_close(&s->line);
    free(s->requests);
    free(s);
}

/* Settings that all events of the sink have in common. */
static CURLcode prepare(struct request *r, const struct sink_config *config)
{
    struct {
        CURLoption option;
        long value;
    } numbers[] = {
        {CURLOPT_NOSIGNAL, 1}, /* threads */
        {CURLOPT_POST, 1},
        {CURLOPT_FOLLOWLOCATION, 0},
        {CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS},
        {CURLOPT_TIMEOUT_MS, (long)config->timeout_ms},
        {CURLOPT_TCP_KEEPALIVE, 1},
    };
    CURLcode rv = CURLE_OK;
    for (size_t i = 0; i < ARRAY_COUNT(numbers) && rv == CURLE_OK; i++) {
        rv = curl_easy_setopt(r->easy, numbers[i].option, numbers[i].value);
    }
    curl_easy_setopt(r->easy, CURLOPT_USERAGENT, "holdfast-relay/" HOLDFAST_VERSION);
    curl_easy_setopt(r->easy, CURLOPT_PRIVATE, r);
    curl_easy_setopt(r->easy, CURLOPT_ERRORBUFFER, r->error);
    curl_easy_setopt(r->easy, CURLOPT_WRITEFUNCTION, body_cb);
    curl_easy_setopt(r->easy, CURLOPT_WRITEDATA, r);
    rv = rv == CURLE_OK ? curl_easy_setopt(r->easy, CURLOPT_PROTOCOLS_STR, "http,https") : rv;
    rv = rv == CURLE_OK ? curl_easy_setopt(r->easy, CURLOPT_URL, config->url) : rv;
    /* One file and no directory: libcurl reads it once, and not for each connection; and who names
     * a file trusts that alone. */
    rv = rv == CURLE_OK ? curl_easy_setopt(r->easy, CURLOPT_CAPATH, NULL) : rv;
    const char *ca_file = config->ca_file != NULL ? config->ca_file : host_paths_ca_file();
    if (rv == CURLE_OK && ca_file != NULL) {
        rv = curl_easy_setopt(r->easy, CURLOPT_CAINFO, ca_file);
    }
    return rv;
}

struct sink *sink_http_open(const struct sink_config *config, char error[static SINK_ERROR_SIZE])
{
    static const struct sink_kind kind = {send_event, collect, close_sink, start_check};
    struct sink_http *s = calloc(1, sizeof *s);
    CHECK(s != NULL && config->in_flight_max > 0);
    *s = (struct sink_http){
        .sink = {&kind},
        .source = config->source,
        .secrets = config->secrets,
        .multi = curl_multi_init(),
        .requests_count = config->in_flight_max,
        .requests = calloc(config->in_flight_max, sizeof *s->requests),
        .check = {.easy = curl_easy_init()},
    };
    CHECK(s->multi != NULL && s->requests != NULL && s->check.easy != NULL);
    curl_multi_setopt(s->multi, CURLMOPT_MAXCONNECTS, (long)config->in_flight_max + 1);
    curl_easy_setopt(s->check.easy, CURLOPT_CONNECT_ONLY, 1L);
    CURLcode rv = prepare(&s->check, config);
    for (uint32_t i = config->in_flight_max; i-- > 0;) {
        struct request *r = &s->requests[i];
        r->easy = curl_easy_init();
        CHECK(r->easy != NULL);
        rv = rv == CURLE_OK ? prepare(r, config) : rv;
        r->next_free = s->free;
        s->free = r;
    }
    if (rv != CURLE_OK) {
        snprintf(error, SINK_ERROR_SIZE, "%s", curl_easy_strerror(rv));
        close_sink(&s->sink);
        return NULL;
    }
    return &s->sink;
}

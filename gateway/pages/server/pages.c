/* Owns: how the pages are served: which language, how long caches keep them, what a browser may do in them.
 *
 * Happy path: /s/launch → the sale, from the copy of a hot one or from a node → the page in the language that the browser
 * prefers → the files that it names. The page is the same for every user, so that caches can keep it; it asks the API for the
 * rest.
 *
 * Failure modes: no node tells of the sale in time, or it is a draft → the page without it, which caches keep for a second.
 * While gateways are upgraded, a page of one release asks a gateway of another for its files. It gets those of that gateway's
 * release, and no cache keeps them. */
#include "gateway/pages/server/pages.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/config/host_paths.h"
#include "base/log.h"
#include "base/text.h"
#include "gateway/api/forward/forward_page.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/route.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/upstream.h"
#include "gateway/pages/server/page_files.h"
#include "gateway/pages/server/sale_html.h"
#include "proto/record/sale_page.h"

/* Nothing from other hosts, no script or style within the page, and nobody puts the page into a frame to have
 * buyers press what they do not see. The sale page adds the hosts of the shop's pictures at the end. */
#define POLICY                                                                                     \
    "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none'; "                 \
    "frame-ancestors 'none'; img-src 'self' data:"

#define CACHE_A_MOMENT "public, max-age=1"
#define CACHE_FOR_GOOD "public, max-age=31536000, immutable"

#define SALE_MS    300   /* so long the page waits for a node: then its script has to */
#define WARNING_MS 60000 /* between two warnings about pictures */

struct pages {
    struct words words;
    struct cors picture_hosts;
    struct text policy;      /* of the sale page */
    const char *sign_in_url; /* NULL: none */
    uint64_t warned_ms;
};

/* ---- what the options say ---- */

/* {sale} cannot be part of the host, so that no link to a page decides where its visitors go. */
static bool validate_sign_in_url(const char *url)
{
    const char *problem = url_origin(str_from(url)).len == 0
                              ? "it must begin with https:// or http:// and a fixed host"
                              : NULL;
    for (const char *c = url; problem == NULL && *c != '\0'; c++) {
        if (strncmp(c, "{sale}", 6) == 0) {
            c += 5;
        } else if (*c == '{' || *c == '}') {
            problem = "the only supported placeholder is {sale}";
        } else if (*c <= ' ' || *c > '~') {
            problem = "it has characters that must be percent-encoded";
        }
    }
    if (problem != NULL) {
        log_error("sign-in-url '%s': %s", url, problem);
    }
    return problem == NULL;
}

struct pages *pages_create(const char *words_dir, const struct option_list *picture_hosts,
                           const char *sign_in_url)
{
    if (sign_in_url != NULL && !validate_sign_in_url(sign_in_url)) {
        return NULL;
    }
    struct pages *p = check_calloc(1, sizeof *p);
    p->sign_in_url = sign_in_url;
    if (cors_set(&p->picture_hosts, picture_hosts) != 0 || words_open(&p->words, words_dir) != 0) {
        free(p);
        return NULL;
    }
    text_append_str(&p->policy, STR_LITERAL(POLICY));
    for (size_t i = 0; i < picture_hosts->count; i++) {
        text_appendf(&p->policy, " %s", picture_hosts->items[i]);
    }
    return p;
}

void pages_destroy(struct pages *p)
{
    if (p != NULL) {
        words_close(&p->words);
        text_close(&p->policy);
        free(p);
    }
}

int pages_set_time_zone(const char *name)
{
    char path[PATH_MAX];
    struct stat st;
    if (name != NULL) {
        const char *zones = host_paths_time_zones();
        snprintf(path, sizeof path, "%s/%s", zones, name);
        if (stat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
            log_error("time-zone: '%s' is not in %s; %s", name, zones,
                      access(zones, F_OK) == 0 ? "use a name such as Europe/Berlin"
                                               : "install tzdata, or name its directory in TZDIR");
            return -1;
        }
        CHECK(setenv("TZ", name, 1) == 0);
    }
    tzset();
    return 0;
}

/* ---- files ---- */

/* Up to where the hash begins: of "sale-1f2e3d4c.js", 5. 0: there is none. */
static size_t stem_size(struct str name)
{
    size_t size = name.len;
    while (size > 0 && name.ptr[size - 1] != '-') {
        size--;
    }
    return size;
}

/* The file, or else the one of this release with another hash. NULL: there is neither. */
static const struct page_file *find(struct str name)
{
    const struct page_file *similar = NULL;
    size_t stem = stem_size(name);
    for (size_t i = 0; i < page_files_count; i++) {
        const struct page_file *f = &page_files[i];
        struct str own = str_from(f->name);
        if (str_equal(own, name)) {
            return f;
        }
        if (f->lasting && stem > 0 && stem_size(own) == stem &&
            memcmp(own.ptr, name.ptr, stem) == 0) {
            similar = f;
        }
    }
    return similar;
}

/* Returns whether the answer is sent with gzip. */
static bool choose_encoding(struct exchange *x)
{
    bool packed = route_accepts_gzip(&x->http.request);
    if (packed) {
        response_field(x, "Content-Encoding", STR_LITERAL("gzip"));
    }
    x->varies_by_encoding = true;
    return packed;
}

static void answer(struct exchange *x, const struct page_file *f, const char *cache)
{
    bool packed = choose_encoding(x);
    out_lend(&x->http.body, packed ? f->packed : f->bytes, packed ? f->packed_size : f->size);
    x->content_type = f->type;
    response_field(x, "Cache-Control", str_from(cache));
    response_send_versioned(x, 1);
}

/* ---- the sale page ---- */

/* Of "/s/launch?from=mail&lang=de", "de". A cache must find the same value for its key, so only the first "?" counts. */
static struct str language_in(struct str target)
{
    const char *query = memchr(target.ptr, '?', target.len), *end = target.ptr + target.len;
    for (const char *c = query; c != NULL && end - c > 6; c++) {
        if ((c == query || *c == '&') && memcmp(c + 1, "lang=", 5) == 0) {
            const char *and = memchr(c + 6, '&', (size_t)(end - c - 6));
            return (struct str){c + 6, (uint32_t)((and != NULL ? and : end) - c - 6)};
        }
    }
    return STR_LITERAL("");
}

/* The one that is named, else the browser's, else the fallback. */
static const struct language *choose_language(struct exchange *x, struct str named,
                                              const struct language *fallback)
{
    const struct words *w = &x->gateway->pages->words;
    const struct language *l = words_find(w, named);
    if (l == NULL) {
        x->varies_by_language = true;
        l = words_negotiate(w, &x->http.request);
    }
    l = l != NULL ? l : fallback;
    response_field(x, "Content-Language", str_from(l->tag));
    return l;
}

/* A browser would show a broken picture, and only its console would say why. */
static void drop_if_forbidden(struct gateway *g, char **url)
{
    static char none[] = "";
    struct pages *p = g->pages;
    struct str origin = url_origin(str_from(*url));
    if ((*url)[0] == '\0' || cors_allows(&p->picture_hosts, origin)) {
        return;
    }
    if (p->warned_ms == 0 || uv_now(g->http.loop) - p->warned_ms >= WARNING_MS) {
        p->warned_ms = uv_now(g->http.loop);
        log_warn("a sale's page is shown without a picture: add %.*s to picture-hosts",
                 (int)origin.len, origin.ptr);
    }
    *url = none;
}

/* sale NULL: it is not known. */
static void answer_sale(struct exchange *x, const Holdfast__Sale *sale)
{
    struct gateway *g = x->gateway;
    const struct page_file *f = find(STR_LITERAL("sale.html"));
    CHECK(f != NULL);
    sale = sale != NULL && !sale_needs_key(sale) ? sale : NULL;
    Holdfast__Page page = *sale_page_of(sale);
    drop_if_forbidden(g, &page.picture_url);
    drop_if_forbidden(g, &page.logo_url);
    struct sale_html h = {.form = {(const char *)f->bytes, (uint32_t)f->size},
                          .words = &g->pages->words,
                          .fallback = words_find(&g->pages->words, str_from(page.language)),
                          .sale = sale,
                          .page = &page,
                          .sign_in_url = g->pages->sign_in_url,
                          .now_ms = client_time_ms(g->client)};
    h.fallback = h.fallback != NULL ? h.fallback : h.words->languages;
    h.language = choose_language(x, language_in(x->http.request.target), h.fallback);
    sale_html_write(&x->http.body, &h);
    x->content_type = f->type;
    response_field(x, "Content-Security-Policy", str_from(text_cstring(&g->pages->policy)));
    response_field(x, "Referrer-Policy", STR_LITERAL("same-origin"));
    response_field(x, "Cache-Control",
                   str_from(sale != NULL ? PAGE_CACHE_CONTROL : CACHE_A_MOMENT));
    response_send_versioned(x, 1);
}

static void got_sale(struct exchange *x, const Holdfast__Response *r)
{
    answer_sale(x, upstream_is_there(r) ? r->sales->items[0] : NULL);
}

static void copy_renewed(struct exchange *x)
{
    const Holdfast__Sale *sale;
    answer_sale(x, hot_sales_peek(x, &sale) ? sale : NULL);
}

void pages_sale(struct exchange *x)
{
    const Holdfast__Sale *sale;
    x->deadline_ms = uv_now(x->gateway->http.loop) + SALE_MS;
    if (hot_sales_await(x, copy_renewed)) {
        return;
    }
    if (hot_sales_peek(x, &sale)) {
        answer_sale(x, sale);
    } else {
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SALE, UPSTREAM_ALL, got_sale);
    }
}

/* Copied, not lent: a reload may replace them while the answer is on its way. */
static void answer_words(struct exchange *x, struct str tag)
{
    const struct language *l = choose_language(x, tag, x->gateway->pages->words.languages);
    bool packed = choose_encoding(x);
    out_bytes(&x->http.body, packed ? l->packed : l->json, packed ? l->packed_size : l->json_size);
    response_field(x, "Cache-Control", STR_LITERAL(PAGE_CACHE_CONTROL));
    response_send_versioned(x, 1);
}

/* ---- other routes ---- */

static struct str notice_text(const struct language *l, const char *name)
{
    json_t *texts = json_object_get(l->words, "notice");
    return str_from(name != NULL ? json_string_value(json_object_get(texts, name)) : "");
}

void pages_write_notice(struct exchange *x, const char *heading, const char *advice,
                        const char *warning)
{
    const struct language *l =
        choose_language(x, STR_LITERAL(""), x->gateway->pages->words.languages);
    struct out *o = &x->http.body;
    html_put(o, "<!doctype html>\n<html lang=\"", str_from(l->tag), "\">\n");
    html_put(o, "<title>", notice_text(l, heading), "</title>\n");
    out_literal(o, "<meta name=\"viewport\" content=\"width=device-width\">\n"
                   "<meta name=\"color-scheme\" content=\"light dark\">\n"
                   "<main style=\"max-width: 32rem; margin: 20vh auto; padding: 1rem; "
                   "font: 1rem/1.5 system-ui, sans-serif\">\n");
    html_put(o, "<h1 style=\"font-size: 1.5rem\">", notice_text(l, heading), "</h1>\n");
    html_put(o, "<p>", notice_text(l, advice), "</p>\n");
    html_put(o, "<p>", notice_text(l, warning), "</p>\n");
    out_literal(o, "</main>\n");
}

void pages_dashboard(struct exchange *x)
{
    const struct page_file *f = find(STR_LITERAL("dashboard.html"));
    CHECK(f != NULL);
    response_field(x, "Content-Security-Policy", STR_LITERAL(POLICY));
    response_field(x, "Referrer-Policy", STR_LITERAL("no-referrer"));
    answer(x, f, "no-cache");
}

void pages_element(struct exchange *x)
{
    const struct page_file *f = find(STR_LITERAL("holdfast-sale.js"));
    CHECK(f != NULL);
    answer(x, f, PAGE_CACHE_CONTROL);
}

/* What the `type` of a problem leads to. */
void pages_problem(struct exchange *x)
{
    char name[ID_SIZE_MAX + sizeof "problem..html"];
    snprintf(name, sizeof name, "problem.%s.html", x->params[0].ptr);
    const struct page_file *f = find(str_from(name));
    if (f == NULL) {
        problem_send(x, PROBLEM_NOT_FOUND, NULL, "There is no such problem type.");
        return;
    }
    response_field(x, "Content-Security-Policy", STR_LITERAL(POLICY));
    answer(x, f, PAGE_CACHE_CONTROL);
}

void pages_file(struct exchange *x)
{
    struct str name = x->params[0];
    if (strncmp(name.ptr, "words-", 6) == 0 && name.len >= 11 &&
        strcmp(name.ptr + name.len - 5, ".json") == 0) {
        answer_words(x, (struct str){name.ptr + 6, name.len - 11});
        return;
    }
    const struct page_file *f = find(name);
    if (f == NULL || !f->lasting) {
        problem_send(x, PROBLEM_NOT_FOUND, NULL, "There is no such file.");
        return;
    }
    answer(x, f, str_equal(str_from(f->name), name) ? CACHE_FOR_GOOD : "no-store");
}

/* Owns: which languages there are, and which one a browser gets.
 *
 * Happy path: the built-in files → those of the shop's folder, by name → each language is written and compressed once.
 *
 * Failure modes: a file cannot be read, is no JSON, or has a sentence that cannot work → nothing is taken. */
#include "gateway/pages/server/words.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/config/file_tape.h"
#include "base/file.h"
#include "base/log.h"
#include "gateway/api/gzip.h"
#include "gateway/pages/server/page_files.h"
#include "gateway/pages/server/words_merge.h"
#include "proto/record/sale_page.h"

#define FILE_SIZE_MAX (256 << 10) /* twenty times what a language has */

/* ---- finding one ---- */

/* Of "de-AT", "de". */
static struct str primary_of(struct str tag)
{
    const char *dash = memchr(tag.ptr, '-', tag.len);
    return (struct str){tag.ptr, dash != NULL ? (uint32_t)(dash - tag.ptr) : tag.len};
}

static bool is_same(struct str a, struct str b)
{
    return a.len == b.len && strncasecmp(a.ptr, b.ptr, a.len) == 0;
}

const struct language *words_find(const struct words *w, struct str tag)
{
    const struct language *best = NULL;
    int best_fit = 0;
    for (const struct language *l = w->languages; l < w->languages + w->count; l++) {
        struct str own = str_from(l->tag);
        int fit = is_same(own, tag)               ? 3
                  : is_same(own, primary_of(tag)) ? 2
                                                  : is_same(primary_of(own), primary_of(tag));
        if (fit > best_fit) {
            best = l;
            best_fit = fit;
        }
    }
    return best;
}

struct language_search {
    const struct words *words;
    const struct language *best;
    unsigned weight; /* in thousandths */
};

/* Of "en-GB;q=0.8", 800. */
static unsigned weight_of(struct str element)
{
    unsigned weight = 0, unit = 1000;
    const char *q = memchr(element.ptr, '=', element.len);
    if (q == NULL) {
        return 1000;
    }
    for (const char *c = q + 1; c < element.ptr + element.len && unit > 0; c++) {
        if (*c >= '0' && *c <= '9') {
            weight += (unsigned)(*c - '0') * unit;
            unit /= 10;
        }
    }
    return weight < 1000 ? weight : 1000;
}

static bool look_at_language(void *ctx, struct str element)
{
    struct language_search *s = ctx;
    const char *end = memchr(element.ptr, ';', element.len);
    struct str tag = {element.ptr, end != NULL ? (uint32_t)(end - element.ptr) : element.len};
    unsigned weight = weight_of(element);
    const struct language *l = weight > s->weight ? words_find(s->words, http_trim(tag)) : NULL;
    if (l != NULL) {
        s->best = l;
        s->weight = weight;
    }
    return s->weight < 1000;
}

const struct language *words_negotiate(const struct words *w, const struct http_request *r)
{
    struct language_search search = {w, NULL, 0};
    http_field_list(r, FIELD_ACCEPT_LANGUAGE, look_at_language, &search);
    return search.best;
}

/* ---- reading them ---- */

/* Of "de.json", "words-de.json" and "pt_br.json", the tag as browsers write it. False: the name is none of these. */
static bool tag_of(const char *name, char tag[static LANGUAGE_SIZE_MAX + 1])
{
    name += strncasecmp(name, "words-", 6) == 0 ? 6 : 0;
    size_t len = strcspn(name, "."), dash = strcspn(name, "-_");
    if (strcasecmp(name + len, ".json") != 0 || len > LANGUAGE_SIZE_MAX) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        bool capital = i == dash + 1 || (i > dash && len - dash == 3);
        int c = (unsigned char)name[i];
        tag[i] = (char)(i == dash ? '-' : capital ? toupper(c) : tolower(c));
    }
    tag[len] = '\0';
    return language_is_tag(str_from(tag));
}

/* The language with exactly this tag; a new one begins as the nearest that there is. NULL: there are too many. */
static struct language *take(struct words *w, const char *tag)
{
    const struct language *near = words_find(w, str_from(tag));
    if (near != NULL && strcmp(near->tag, tag) == 0) {
        return &w->languages[near - w->languages];
    }
    if (w->count == LANGUAGES_MAX) {
        return NULL;
    }
    struct language *l = &w->languages[w->count++];
    *l = (struct language){.words = json_deep_copy((near != NULL ? near : w->languages)->words)};
    CHECK(l->words != NULL && str_copy(l->tag, sizeof l->tag, str_from(tag)));
    CHECK(json_object_set_new(l->words, "name", json_string(tag)) == 0);
    return l;
}

/* NULL after logging. */
static json_t *parse(const char *path, struct str text)
{
    json_error_t error;
    uint32_t mark = str_mark_size(text);
    if (memchr(text.ptr, '\0', text.len) != NULL || !str_is_utf8(text)) {
        log_error("%s: it is not UTF-8; save it as UTF-8", path);
        return NULL;
    }
    json_t *words = json_loadb(text.ptr + mark, text.len - mark, JSON_REJECT_DUPLICATES, &error);
    if (words == NULL) {
        log_error("%s:%d:%d: it is not JSON: %s", path, error.line, error.column, error.text);
    }
    return words;
}

static int add(struct words *w, const char *tag, const char *path, struct str text)
{
    json_t *given = parse(path, text);
    struct language *l = given != NULL ? take(w, tag) : NULL;
    if (given != NULL && l == NULL) {
        log_error("%s: there can be at most %d languages", path, LANGUAGES_MAX);
    }
    int rv = l != NULL ? words_merge(l->words, given, path) : -1;
    json_decref(given);
    return rv;
}

static int add_file(struct words *w, const char *folder, const char *name)
{
    char path[PATH_MAX], tag[LANGUAGE_SIZE_MAX + 1];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    if (!tag_of(name, tag)) {
        log_warn("%s is ignored: a language file must have a name such as de.json or pt-BR.json",
                 path);
        return 0;
    }
    char *text = check_malloc(FILE_SIZE_MAX + 1);
    ssize_t size = file_read(path, text, FILE_SIZE_MAX + 1);
    if (size < 0) {
        log_error("cannot read %s: %s", path,
                  errno == EFBIG ? "a language file can have at most 256 KiB" : strerror(errno));
    }
    int rv = size >= 0 ? add(w, tag, path, (struct str){text, (uint32_t)size}) : -1;
    free(text);
    return rv;
}

static int is_visible(const struct dirent *e)
{
    return e->d_name[0] != '.';
}

/* A language before those of its countries. */
static int by_tag(const struct dirent **a, const struct dirent **b)
{
    char first[LANGUAGE_SIZE_MAX + 1] = "", second[LANGUAGE_SIZE_MAX + 1] = "";
    (void)tag_of((*a)->d_name, first);
    (void)tag_of((*b)->d_name, second);
    int order = strcmp(first, second);
    return order != 0 ? order : strcmp((*a)->d_name, (*b)->d_name);
}

/* On a tape each file follows its name, and an empty name ends the folder. */
static int replay_folder(struct words *w, const char *folder)
{
    char name[NAME_MAX + 1];
    ssize_t size;
    while ((size = file_tape_next(name, sizeof name)) > 0) {
        if (add_file(w, folder, name) != 0) {
            return -1;
        }
    }
    return (int)size;
}

static int add_folder(struct words *w, const char *folder)
{
    if (file_tape_is_replaying()) {
        return replay_folder(w, folder);
    }
    struct dirent **names;
    int count = scandir(folder, &names, is_visible, by_tag), rv = 0;
    if (count < 0) {
        log_error("cannot read words-dir %s: %s", folder, strerror(errno));
        return -1;
    }
    for (int i = 0; i < count; i++) {
        file_tape_add(names[i]->d_name, strlen(names[i]->d_name));
        rv = add_file(w, folder, names[i]->d_name) == 0 ? rv : -1;
        free(names[i]);
    }
    file_tape_add("", 0);
    free(names);
    return rv;
}

/* They are complete: pack.py sees to that, and that English comes first. */
static void add_built_in(struct words *w)
{
    for (const struct page_file *f = page_files; f < page_files + page_files_count; f++) {
        struct language *l = &w->languages[w->count];
        if (tag_of(f->name, l->tag)) {
            l->words = json_loadb((const char *)f->bytes, f->size, 0, NULL);
            CHECK(l->words != NULL);
            w->count++;
        }
    }
}

/* Each names all, for the page's menu. */
static void write_all(struct words *w)
{
    json_t *menu = json_array();
    for (struct language *l = w->languages; l < w->languages + w->count; l++) {
        json_array_append_new(menu, json_pack("[s, O]", l->tag, json_object_get(l->words, "name")));
    }
    for (struct language *l = w->languages; l < w->languages + w->count; l++) {
        json_object_set_new(l->words, "lang", json_string(l->tag));
        json_object_set(l->words, "languages", menu);
        l->json = json_dumps(l->words, JSON_INDENT(1)); /* shops begin their files with it */
        CHECK(l->json != NULL);
        l->json_size = strlen(l->json);
        l->packed = gzip_bytes(str_from(l->json), &l->packed_size);
    }
    json_decref(menu);
}

int words_open(struct words *w, const char *folder)
{
    memset(w, 0, sizeof *w);
    add_built_in(w);
    if (folder != NULL && add_folder(w, folder) != 0) {
        words_close(w);
        return -1;
    }
    write_all(w);
    return 0;
}

void words_close(struct words *w)
{
    for (struct language *l = w->languages; l < w->languages + w->count; l++) {
        json_decref(l->words);
        free(l->json);
        free(l->packed);
    }
    w->count = 0;
}

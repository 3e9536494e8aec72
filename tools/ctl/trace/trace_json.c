#include "tools/ctl/trace/trace_json.h"

static bool fail(struct trace_json *j)
{
    j->wrong = true;
    j->at = j->end;
    return false;
}

/* The next character that is no blank; '\0' at the end. */
static char peek(struct trace_json *j)
{
    while (j->at < j->end &&
           (*j->at == ' ' || *j->at == '\t' || *j->at == '\r' || *j->at == '\n')) {
        j->at++;
    }
    return j->at < j->end ? *j->at : '\0';
}

/* Behind the opening quote; leaves the closing one behind. */
static bool read_quoted(struct trace_json *j, struct str *text)
{
    const char *begin = j->at, *quote = begin;
    while ((quote = memchr(quote, '"', (size_t)(j->end - quote))) != NULL) {
        const char *before = quote;
        while (before > begin && before[-1] == '\\') {
            before--;
        }
        if ((quote - before) % 2 == 0) { /* no backslash belongs to it */
            *text = (struct str){begin, (uint32_t)(quote - begin)};
            j->at = quote + 1;
            return true;
        }
        quote++;
    }
    return fail(j);
}

/* A number, true, false or null. */
static struct str read_word(struct trace_json *j)
{
    const char *begin = j->at;
    while (j->at < j->end &&
           ((*j->at >= '0' && *j->at <= '9') || (*j->at >= 'a' && *j->at <= 'z') || *j->at == '-' ||
            *j->at == '+' || *j->at == '.' || *j->at == 'E')) {
        j->at++;
    }
    struct str word = {begin, (uint32_t)(j->at - begin)};
    if (word.len == 0) {
        fail(j);
    }
    return word;
}

void trace_json_skip(struct trace_json *j)
{
    struct str text;
    size_t depth = 0;
    do {
        char c = peek(j);
        if (c == '"') {
            j->at++;
            read_quoted(j, &text);
        } else if (c == '{' || c == '[') {
            j->at++;
            depth++;
        } else if (depth > 0 && (c == '}' || c == ']')) {
            j->at++;
            depth--;
        } else if (depth > 0 && (c == ',' || c == ':')) {
            j->at++;
        } else {
            read_word(j);
        }
    } while (depth > 0 && !j->wrong);
}

struct str trace_json_text(struct trace_json *j)
{
    struct str text = {"", 0};
    char c = peek(j);
    if (c == '"') {
        j->at++;
        read_quoted(j, &text);
    } else if (c == '-' || (c >= '0' && c <= '9')) {
        text = read_word(j);
    } else {
        trace_json_skip(j);
    }
    return text;
}

bool trace_json_enter(struct trace_json *j, char bracket)
{
    if (peek(j) != bracket) {
        trace_json_skip(j);
        return false;
    }
    j->at++;
    j->begun = true;
    return true;
}

/* Whether something follows before the closing bracket, which is left behind. */
static bool read_comma(struct trace_json *j, char closing)
{
    char c = peek(j);
    bool begun = j->begun;
    j->begun = false;
    if (c == closing) {
        j->at++;
        return false;
    }
    if (!begun && c != ',') {
        return fail(j);
    }
    j->at += begun ? 0 : 1;
    return !j->wrong;
}

bool trace_json_item(struct trace_json *j)
{
    return read_comma(j, ']');
}

bool trace_json_member(struct trace_json *j, struct str *name)
{
    if (!read_comma(j, '}')) {
        return false;
    }
    if (peek(j) != '"') {
        return fail(j);
    }
    j->at++;
    if (!read_quoted(j, name) || peek(j) != ':') {
        return fail(j);
    }
    j->at++;
    return true;
}

bool trace_json_is_over(struct trace_json *j)
{
    return peek(j) == '\0' && j->at == j->end && !j->wrong;
}

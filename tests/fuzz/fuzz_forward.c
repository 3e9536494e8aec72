/* The response of the service behind the option forward, on its way to a client: http_world.h.
 *
 * Input: three bytes (GET or HEAD, size of pieces, size of writes), then the response, in which each
 * '~' stands for 4,000 of them. Asserted: the client gets the service's status and body, the
 * gateway's page, or a response that is visibly incomplete. The head has the form on which HTTP/2
 * relies, no byte follows the response, and nothing is left over. */
#include <llhttp.h>

#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/http_world.h"

#define FILLER_SIZE       4000
#define RESPONSE_SIZE_MAX 100000
#define FIELDS_MAX        64

struct message {
    bool answers_head, is_complete;
    int status;
    struct text body;
    size_t size; /* if it is complete and has framing */
};

static int on_headers_complete(llhttp_t *parser)
{
    struct message *m = parser->data;
    m->status = parser->status_code;
    parser->upgrade = 0;
    return m->answers_head || m->status < 200 || m->status == 204 || m->status == 304;
}

static int on_body(llhttp_t *parser, const char *at, size_t size)
{
    struct message *m = parser->data;
    text_append(&m->body, at, size);
    return 0;
}

static int on_message_complete(llhttp_t *parser)
{
    struct message *m = parser->data;
    m->is_complete = m->status >= 200;
    return m->is_complete ? HPE_PAUSED : 0;
}

static struct message parse(struct str bytes, bool answers_head)
{
    static const llhttp_settings_t settings = {.on_headers_complete = on_headers_complete,
                                               .on_body = on_body,
                                               .on_message_complete = on_message_complete};
    struct message m = {.answers_head = answers_head, .body = TEXT_INIT};
    llhttp_t parser;
    llhttp_init(&parser, HTTP_RESPONSE, &settings);
    parser.data = &m;
    if (llhttp_execute(&parser, bytes.ptr, bytes.len) == HPE_PAUSED) {
        m.size = (size_t)(llhttp_get_error_pos(&parser) - bytes.ptr);
    } else {
        (void)llhttp_finish(&parser);
    }
    return m;
}

static struct str bytes_of(struct text *t)
{
    return (struct str){text_cstring(t), (uint32_t)t->len};
}

static void check_fields(const char *response)
{
    const char *end = strstr(response, "\r\n");
    CHECK(end != NULL);
    for (unsigned count = 1; strncmp(end, "\r\n\r\n", 4) != 0; count++) {
        const char *line = end + 2;
        size_t name_size = strcspn(line, ": \t\r\n");
        end = line + strcspn(line, "\r\n");
        CHECK(name_size > 0 && line[name_size] == ':' && count < FIELDS_MAX);
        CHECK(strncmp(end, "\r\n", 2) == 0);
    }
}

static void compare(struct str from_service, struct str to_client, bool is_head)
{
    struct message sent = parse(from_service, is_head), received = parse(to_client, is_head);
    check_fields(to_client.ptr);
    CHECK(received.is_complete
              ? received.size == to_client.len
              : !sent.is_complete ||
                    from_service.len - sent.body.len > FILLER_SIZE); /* trailers can be too large */
    if (received.is_complete && received.status != 502) {
        CHECK(sent.is_complete && sent.status == received.status);
        CHECK(str_equal(bytes_of(&sent.body), bytes_of(&received.body)));
    }
    text_close(&sent.body);
    text_close(&received.body);
}

struct service {
    struct str rest;
    uint32_t piece_size;
};

static struct str respond(void *ctx)
{
    struct service *s = ctx;
    uint32_t size = s->rest.ptr[0] == '~' ? FILLER_SIZE : s->piece_size;
    struct str piece = {s->rest.ptr, size < s->rest.len ? size : s->rest.len};
    s->rest = (struct str){piece.ptr + piece.len, s->rest.len - piece.len};
    return piece;
}

void fuzz_begin(void)
{
    http_world_begin();
}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct text response = TEXT_INIT, written = TEXT_INIT;
    char filler[FILLER_SIZE];
    if (size < 3) {
        return;
    }
    memset(filler, '~', sizeof filler);
    for (size_t i = 3; i < size && response.len < RESPONSE_SIZE_MAX; i++) {
        if (data[i] == '~') {
            text_append(&response, filler, sizeof filler);
        } else {
            text_append(&response, (const char *)data + i, 1);
        }
    }
    bool is_head = data[0] == 'H';
    const char *request = is_head ? "HEAD /shop/ HTTP/1.1\r\nHost: h\r\n\r\n"
                                  : "GET /shop/ HTTP/1.1\r\nHost: h\r\n\r\n";
    struct service service = {.rest = bytes_of(&response), .piece_size = 1u << data[1] % 16};
    const struct http_world_input in = {
        .end = true, .write_size = (size_t)1 << data[2] % 16, .respond = respond, .ctx = &service};
    http_world_run(&in, request, strlen(request), &written);
    /* The request to the service was written first. */
    const char *request_end = strstr(text_cstring(&written), "\r\n\r\n");
    CHECK(request_end != NULL);
    const char *start = request_end + 4;
    compare(bytes_of(&response),
            (struct str){start, (uint32_t)(written.data + written.len - start)}, is_head);
    text_close(&response);
    text_close(&written);
}

#define OK      "HTTP/1.1 200 OK\r\n"
#define CHUNKED OK "Transfer-Encoding: chunked\r\n\r\n"

void fuzz_seeds(void)
{
    fuzz_seed_text("length", "G0?" OK "Set-Cookie: a=1\r\nEmpty:\r\nContent-Length: 2\r\n\r\nok");
    fuzz_seed_text("head", "H?0" OK "Content-Length: 2\r\n\r\n");
    fuzz_seed_text("parts", "G?8" OK "Content-Length: 32000\r\n\r\n~~~~~~~~");
    fuzz_seed_text("chunks", "G1?" CHUNKED "3e80\r\n~~~~\r\n1;a=b\r\nc\r\n0\r\nA: b\r\n\r\n");
    fuzz_seed_text("truncated", "G??" CHUNKED "ffff\r\n~~~~~");
    fuzz_seed_text("unframed",
                   "G28HTTP/1.0 404 No\r\nConnection: upgrade\r\nUpgrade: a\r\n\r\n~~~~");
    fuzz_seed_text("interim", "G??HTTP/1.1 103 A\r\nLink: a\r\n\r\nHTTP/1.1 304 B\r\n\r\n" OK);
    fuzz_seed_text("folded", "G0?" OK "A: b\r\n c\r\nD: ~~\r\n\r\n");
}

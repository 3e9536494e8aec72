/* See frames.h. */
#include "tests/fuzz/clients/frames.h"

#include "base/check.h"

#define FRAME_HEADER_SIZE 9
#define PAYLOAD_SIZE_MAX  16384

void frames_add(struct text *t, uint8_t type, uint8_t flags, uint16_t stream, struct str payload)
{
    const uint8_t header[FRAME_HEADER_SIZE] = {
        [1] = (uint8_t)(payload.len >> 8), [2] = (uint8_t)payload.len, [3] = type, [4] = flags,
        [7] = (uint8_t)(stream >> 8),      [8] = (uint8_t)stream};
    CHECK(payload.len <= PAYLOAD_SIZE_MAX);
    text_append(t, header, sizeof header);
    text_append_str(t, payload);
}

/* A string literal of HPACK, without Huffman coding: RFC 7541 §5.2. */
static void add_literal(struct text *block, const char *text, size_t size)
{
    size_t rest = size;
    if (rest >= 127) {
        text_append(block, &(uint8_t){127}, 1);
        for (rest -= 127; rest >= 128; rest /= 128) {
            text_append(block, &(uint8_t){(uint8_t)(128 + rest % 128)}, 1);
        }
    }
    text_append(block, &(uint8_t){(uint8_t)rest}, 1);
    text_append(block, text, size);
}

void frames_add_head(struct text *t, uint16_t stream, const char *method, const char *path,
                     const char *fields)
{
    struct text lines = TEXT_INIT, block = TEXT_INIT;
    text_appendf(&lines, ":method\n%s\n:scheme\nhttps\n:authority\nh\n:path\n%s\n%s", method, path,
                 fields);
    bool is_name = true;
    for (const char *line = text_cstring(&lines); *line != '\0'; is_name = !is_name) {
        size_t size = strcspn(line, "\n");
        if (is_name) {
            text_append(&block, &(uint8_t){0}, 1); /* the field is not indexed */
        }
        add_literal(&block, line, size);
        line += size + 1;
    }
    uint8_t end = strcmp(method, "POST") != 0 ? NGHTTP2_FLAG_END_STREAM : 0;
    frames_add(t, NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS | end, stream,
               (struct str){block.data, (uint32_t)block.len});
    text_close(&lines);
    text_close(&block);
}

void frames_add_body(struct text *t, uint16_t stream, struct str body)
{
    while (body.len > PAYLOAD_SIZE_MAX) {
        frames_add(t, NGHTTP2_DATA, 0, stream, (struct str){body.ptr, PAYLOAD_SIZE_MAX});
        body = (struct str){body.ptr + PAYLOAD_SIZE_MAX, body.len - PAYLOAD_SIZE_MAX};
    }
    frames_add(t, NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream, body);
}

static void check_fields(nghttp2_hd_inflater *inflater, const uint8_t *block, size_t size)
{
    int flags = 0;
    for (size_t count = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
        nghttp2_nv field;
        ssize_t taken = nghttp2_hd_inflate_hd2(inflater, &field, &flags, block, size, 1);
        CHECK(taken >= 0);
        block += taken;
        size -= (size_t)taken;
        if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
            struct str name = {(const char *)field.name, (uint32_t)field.namelen};
            CHECK(str_equal(name, STR_LITERAL(":status")) == (count++ == 0));
            CHECK(!str_equal(name, STR_LITERAL("connection")) &&
                  !str_equal(name, STR_LITERAL("transfer-encoding")));
            CHECK(nghttp2_check_header_name(field.name, field.namelen) &&
                  nghttp2_check_header_value_rfc9113(field.value, field.valuelen));
        }
    }
    nghttp2_hd_inflate_end_headers(inflater);
}

void frames_check(const struct text *frames, bool may_be_cut_off)
{
    const uint8_t *at = (const uint8_t *)text_cstring(frames), *end = at + frames->len;
    nghttp2_hd_inflater *inflater;
    CHECK(nghttp2_hd_inflate_new(&inflater) == 0);
    while (end - at >= FRAME_HEADER_SIZE) {
        size_t size = (size_t)at[0] << 16 | (size_t)at[1] << 8 | at[2];
        if (size > (size_t)(end - at) - FRAME_HEADER_SIZE) {
            break;
        }
        if (at[3] == NGHTTP2_HEADERS) {
            CHECK((at[4] & NGHTTP2_FLAG_END_HEADERS) != 0);
            check_fields(inflater, at + FRAME_HEADER_SIZE, size);
        }
        at += FRAME_HEADER_SIZE + size;
    }
    CHECK(at == end || may_be_cut_off);
    nghttp2_hd_inflate_del(inflater);
}

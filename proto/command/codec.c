#include "proto/command/codec.h"

void code_id_or_none(struct codec *c, struct str *s)
{
    bool odd_id = c->odd_id, wrong = c->wrong;
    code_id(c, s);
    if (s->len == 0) {
        c->odd_id = odd_id;
        c->wrong = wrong;
    }
}

void code_key(struct codec *c, struct str *s)
{
    code_str(c, s);
    code_rule(c, str_is_identifier(*s, KEY_SIZE_MAX));
}

void code_key_or_none(struct codec *c, struct str *s)
{
    code_str(c, s);
    code_rule(c, s->len == 0 || str_is_identifier(*s, KEY_SIZE_MAX));
}

void code_reference(struct codec *c, struct str *s)
{
    code_str(c, s);
    code_rule(c, s->len == 0 || str_is_name(*s, REFERENCE_SIZE_MAX));
}

void code_prose(struct codec *c, struct str *s, uint32_t size_max)
{
    code_str(c, s);
    code_rule(c, s->len <= size_max && str_is_utf8(*s));
}

void code_long_prose(struct codec *c, struct str *s, uint32_t size_max)
{
    uint16_t len = c->reading ? 0 : (uint16_t)s->len;
    code_bytes(c, &len, sizeof len);
    code_only_if(c, len <= codec_left(c) && (c->reading || len == s->len));
    len = c->failed ? 0 : len;
    if (c->reading) {
        *s = (struct str){(const char *)c->at, len};
    } else if (len > 0) {
        memcpy(c->at, s->ptr, len);
    }
    c->at += len;
    code_rule(c, s->len <= size_max && str_is_utf8(*s));
}

void code_flag(struct codec *c, bool *v)
{
    uint8_t byte = !c->reading && *v ? 1 : 0;
    code_bytes(c, &byte, sizeof byte);
    code_only_if(c, byte <= 1);
    if (c->reading) {
        *v = byte == 1;
    }
}

void code_time(struct codec *c, int64_t *ms)
{
    code_i64(c, ms, 0, TIME_MS_MAX);
}

void code_currency(struct codec *c, char v[static CURRENCY_SIZE + 1])
{
    code_bytes(c, v, CURRENCY_SIZE);
    if (c->reading) {
        v[CURRENCY_SIZE] = '\0';
    }
    for (int i = 0; i < CURRENCY_SIZE; i++) {
        code_rule(c, v[i] >= 'A' && v[i] <= 'Z');
    }
}

void code_later_prose(struct codec *c, struct str *s, uint32_t size_max)
{
    if (CODE_MORE(c, s->len > 0)) {
        code_prose(c, s, size_max);
        code_only_if(c, s->len > 0);
    } else if (c->reading) {
        *s = (struct str){"", 0};
    }
}

void code_later_time(struct codec *c, int64_t *ms)
{
    if (CODE_MORE(c, *ms != 0)) {
        code_time(c, ms);
        code_only_if(c, *ms != 0);
    } else if (c->reading) {
        *ms = 0;
    }
}

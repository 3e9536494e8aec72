/* Letters that were two: see sheet_garbled.h.
 *
 * Each letter is turned back into the byte that it stands for in Windows-1252. Where these bytes are a letter of
 * UTF-8, two or more letters were one. It can also happen by chance: "2×¼" is a letter of Hebrew. So signs of the
 * scripts that chance writes count only when there are several. */
#include "tools/sheet/sheet_garbled.h"

#include "base/check.h"
#include "base/str.h"

/* What Windows-1252 has at 0x80 to 0x9F; 0: nothing. */
static const uint16_t upper[32] = {0x20AC, 0,      0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021,
                                   0x02C6, 0x2030, 0x0160, 0x2039, 0x0152, 0,      0x017D, 0,
                                   0,      0x2018, 0x2019, 0x201C, 0x201D, 0x2022, 0x2013, 0x2014,
                                   0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, 0,      0x017E, 0x0178};

/* The byte that the letter at `at` stands for, if it is beyond ASCII; 0: none. *size: how long the letter is. */
static uint8_t byte_of(struct str t, uint32_t at, uint32_t *size)
{
    const unsigned char *c = (const unsigned char *)t.ptr + at;
    uint32_t left = t.len - at, letter = 0;
    *size = 1;
    if (left >= 2 && c[0] >= 0xC2 && c[0] < 0xE0) {
        *size = 2;
        letter = (uint32_t)(c[0] & 0x1F) << 6 | (c[1] & 0x3F);
    } else if (left >= 3 && (c[0] & 0xF0) == 0xE0) {
        *size = 3;
        letter = (uint32_t)(c[0] & 0x0F) << 12 | (uint32_t)(c[1] & 0x3F) << 6 | (c[2] & 0x3F);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(upper) && letter > 0xFF; i++) {
        if (upper[i] == letter) {
            return (uint8_t)(0x80 + i);
        }
    }
    return letter >= 0x80 && letter <= 0xFF ? (uint8_t)letter : 0;
}

/* The letter of UTF-8 whose bytes begin at `at`. Returns how many bytes it had; 0: there is none. */
static uint32_t join(struct str t, uint32_t at, char letter[static 4], uint32_t *used)
{
    uint32_t size, wanted;
    uint8_t first = byte_of(t, at, &size);
    wanted = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC2 ? 2 : 0;
    *used = size;
    if (wanted == 0) {
        return 0;
    }
    letter[0] = (char)first;
    for (uint32_t i = 1; i < wanted; i++) {
        if (at + *used >= t.len) {
            return 0;
        }
        letter[i] = (char)byte_of(t, at + *used, &size);
        *used += size;
    }
    return str_is_utf8((struct str){letter, wanted}) ? wanted : 0;
}

/* Letters of Europe, and signs such as dashes. */
static bool is_likely(uint8_t first)
{
    return (first >= 0xC2 && first <= 0xC5) || (first >= 0xCE && first <= 0xD3) || first >= 0xE0;
}

bool sheet_garbled(struct str t, struct text *repaired)
{
    uint32_t likely = 0, others = 0;
    text_clear(repaired);
    for (uint32_t at = 0, used; at < t.len; at += used) {
        char letter[4];
        uint32_t size = (unsigned char)t.ptr[at] < 0x80 ? 0 : join(t, at, letter, &used);
        if (size > 0) {
            text_append(repaired, letter, size);
            likely += is_likely((uint8_t)letter[0]) ? 1 : 0;
            others++;
        } else {
            used = 1;
            text_append(repaired, t.ptr + at, 1);
        }
    }
    return likely > 0 || others > 1;
}

void garbled_note(struct garbled *g, uint32_t line, struct str text)
{
    struct text repaired = TEXT_INIT;
    if (sheet_garbled(text, &repaired) && g->rows++ == 0) {
        g->line = line;
        g->first = text;
    }
    text_close(&repaired);
}

void garbled_tell(const struct garbled *g, struct text *notes)
{
    struct text repaired = TEXT_INIT;
    if (g->rows > 0) {
        (void)sheet_garbled(g->first, &repaired);
        text_appendf(notes, "line %u: '%.*s' should probably be '%s'. ", g->line, (int)g->first.len,
                     g->first.ptr, text_cstring(&repaired));
        text_appendf(notes,
                     "%u titles look as if a program had read UTF-8 as Windows-1252, and buyers "
                     "will see them garbled. Export again and open the file as UTF-8\n",
                     g->rows);
    }
    text_close(&repaired);
}

/* Dates of spreadsheets: see sheet_date.h. */
#include "tools/sheet/sheet_date.h"

#include <ctype.h>
#include <string.h>

#include "base/check.h"

/* Words that make a date, a time, a number or a truth of a text: a spreadsheet knows the months of its user's
 * language. A star stands for any letter beyond ASCII. */
static const char *const date_words[] = {
    " e am pm true false ", /* the months begin after this one */
    " jan feb mar apr may jun jul aug sep sept oct nov dec ",
    " january february march april june july august september october november december ",
    " j*n mrz m*r mai okt dez januar j*nner februar m*rz juni juli oktober dezember ", /* German */
    " janv fev f*v fevr f*vr mars avr avril juin juil juillet aout ao*t d*c ",         /* French */
    " janvier fevrier f*vrier septembre octobre novembre decembre d*cembre ",
    " ene abr ago dic enero febrero marzo abril mayo junio julio agosto ", /* Spanish */
    " septiembre octubre noviembre diciembre ",
    " gen mag giu lug set ott gennaio febbraio aprile maggio giugno luglio ", /* Italian */
    " settembre ottobre dicembre ",
    " out janeiro fevereiro mar*o maio junho julho setembro outubro ", /* Portuguese */
    " novembro dezembro ",
    " mrt mei januari februari maart augustus ", /* Dutch */
    " maj marts des desember augusti ",          /* of Scandinavia */
    " sty lut kwi cze lip sie wrz pa* lis gru ", /* Polish */
};

#define ENGLISH_AND_GERMAN 3 /* the last row of theirs: they begin months with a capital */

/* The row that has the word, which stands between blanks. ARRAY_COUNT(date_words): none. */
static size_t find_word(const char *word)
{
    size_t row = 0;
    while (row < ARRAY_COUNT(date_words) && strstr(date_words[row], word) == NULL) {
        row++;
    }
    return row;
}

bool sheet_date_may_become(struct str t)
{
    char word[16] = " ";
    uint32_t size = 1;
    bool digit = false;
    for (uint32_t i = 0; i < t.len; i++) {
        unsigned char c = (unsigned char)t.ptr[i];
        digit = digit || isdigit(c);
        if (isalpha(c) || c >= 0xC0) { /* the bytes that follow one of these are below */
            if (size == sizeof word - 2) {
                return false;
            }
            word[size++] = (char)(c >= 0xC0 ? '*' : tolower(c));
        } else if (c < 0x80 && !isdigit(c) && strchr(" .,:/+-%", c) == NULL) {
            return false;
        }
    }
    if (size == 1) {
        return digit; /* 3-4 */
    }
    word[size] = ' ';
    word[size + 1] = '\0';
    return find_word(word) < ARRAY_COUNT(date_words) && (digit || word[1] == 't' || word[1] == 'f');
}

/* ---- what a spreadsheet has written ---- */

/* 'M': an English or German month as these are written, Apr; 'm': any in small letters, avr; '?': neither. */
static char shape_of_word(struct str letters)
{
    char word[16] = " ";
    uint32_t size = 1, capitals = 0;
    for (uint32_t i = 0; i < letters.len; i++) {
        unsigned char c = (unsigned char)letters.ptr[i];
        if (size == sizeof word - 2) {
            return '?';
        }
        capitals += isupper(c) ? 1 : 0;
        if (c < 0x80 || c >= 0xC0) {
            word[size++] = (char)(c >= 0xC0 ? '*' : tolower(c));
        }
    }
    word[size] = ' ';
    word[size + 1] = '\0';
    size_t row = find_word(word);
    bool capital = isupper((unsigned char)letters.ptr[0]) && capitals == 1;
    return row == 0 || row == ARRAY_COUNT(date_words) ? '?'
           : capital && row <= ENGLISH_AND_GERMAN     ? 'M'
           : capitals == 0                            ? 'm'
                                                      : '?';
}

bool sheet_date_is_written(struct str text)
{
    /* d: one or two digits, y: four */
    static const char *const shapes[] = {
        "d-M",   "d. M",  "d.M",   "d M",   "d/M",   "d-M-d", "d-M-y", "d. M y", "d M y",
        "M-d",   "M d",   "M-y",   "M y",   "d-m",   "d. m",  "d.m",   "d m",    "d/m",
        "d-m-d", "d-m-y", "d m y", "d/d/y", "d.d.y", "d-d-y", "y-d-d", "d/d/d",
    };
    char shape[8];
    uint32_t size = 0;
    for (uint32_t i = 0, end; i < text.len; i = end) {
        unsigned char c = (unsigned char)text.ptr[i];
        end = i + 1;
        if (size == sizeof shape - 1) {
            return false;
        }
        if (isdigit(c)) {
            while (end < text.len && isdigit((unsigned char)text.ptr[end])) {
                end++;
            }
            c = end - i <= 2 ? 'd' : end - i == 4 ? 'y' : '?';
        } else if (isalpha(c) || c >= 0x80) {
            while (end < text.len && (isalpha((unsigned char)text.ptr[end]) ||
                                      (unsigned char)text.ptr[end] >= 0x80)) {
                end++;
            }
            c = (unsigned char)shape_of_word((struct str){text.ptr + i, end - i});
        }
        shape[size++] = (char)c;
    }
    shape[size] = '\0';
    for (size_t i = 0; i < ARRAY_COUNT(shapes); i++) {
        if (strcmp(shape, shapes[i]) == 0) {
            return true;
        }
    }
    return false;
}

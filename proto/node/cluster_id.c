#include "proto/node/cluster_id.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

int cluster_id_parse(const char *text, uint8_t id[static CLUSTER_ID_SIZE])
{
    static const uint8_t zero[CLUSTER_ID_SIZE];
    size_t digits = 0;
    if (strlen(text) != CLUSTER_ID_TEXT_SIZE - 1) {
        return -1;
    }
    for (size_t i = 0; text[i] != '\0'; i++) {
        bool dash = i == 8 || i == 13 || i == 18 || i == 23;
        if (dash != (text[i] == '-') || (!dash && !isxdigit((unsigned char)text[i]))) {
            return -1;
        }
        if (!dash) {
            int c = tolower((unsigned char)text[i]);
            uint8_t value = (uint8_t)(c <= '9' ? c - '0' : c - 'a' + 10);
            id[digits / 2] = (uint8_t)(digits % 2 == 0 ? value << 4 : id[digits / 2] | value);
            digits++;
        }
    }
    return memcmp(id, zero, sizeof zero) == 0 ? -1 : 0; /* all zero means "any" to a link */
}

void cluster_id_format(const uint8_t id[static CLUSTER_ID_SIZE],
                       char out[static CLUSTER_ID_TEXT_SIZE])
{
    for (size_t i = 0; i < CLUSTER_ID_SIZE; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10) {
            *out++ = '-';
        }
        snprintf(out, 3, "%02x", id[i]);
        out += 2;
    }
}

/* currency: the codes of ISO 4217 and how many decimal places their minor units have. Who takes a
 * currency from a person or a program asks here; the state machine takes any three capital letters,
 * for sales may exist whose code is in no list. */
#ifndef PROTO_CURRENCY_H
#define PROTO_CURRENCY_H

#include "base/str.h"
#include "proto/limits.h"

/* Of a payment whose currency or amount nobody can read: ISO 4217's "no currency". No order has it. */
#define CURRENCY_UNREADABLE "XXX"

/* Three letters in any case become three capital letters. Returns false, and leaves *out alone, for
 * anything else. */
bool currency_normalize(struct str text, char out[static CURRENCY_SIZE + 1]);

/* Whether three capital letters are a code of ISO 4217. */
bool currency_is_known(const char code[static CURRENCY_SIZE]);

/* Decimal places of its minor unit: 2 for EUR, 0 for JPY. -1: the code is unknown, or the list names
 * none (gold, special drawing rights). */
int currency_decimals(const char code[static CURRENCY_SIZE]);

/* An amount in minor units as people write it: "19.99 EUR", "800 JPY". */
#define MONEY_TEXT_SIZE 32
const char *money_format(int64_t amount, const char code[static CURRENCY_SIZE],
                         char out[static MONEY_TEXT_SIZE]);

#endif

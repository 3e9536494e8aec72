/* script_texts: the texts and numbers that generated commands are made of. A zero byte of the script chooses an ordinary
 * value from a small set, so that commands meet. Other bytes choose the longest text that a field allows, slashes,
 * multi-byte characters and the bounds of numbers. Texts stay valid for the life of the process. */
#ifndef TESTS_FUZZ_SCRIPT_TEXTS_H
#define TESTS_FUZZ_SCRIPT_TEXTS_H

#include "tests/fuzz/fuzz.h"

#define SCRIPT_SKUS 18 /* more than the lines of an order */

/* True for one in `count` values of the next byte, and never past the end of the script. */
bool script_one_in(struct reader *in, uint32_t count);
/* Mostly from `low` to `usual`; sometimes `high` or just below it. */
int64_t script_number(struct reader *in, int64_t low, int64_t usual, int64_t high);

struct str script_name(struct reader *in, uint32_t size_max);  /* see str_is_name */
struct str script_prose(struct reader *in, uint32_t size_max); /* any UTF-8, or nothing */
struct str script_name_or_none(struct reader *in, uint32_t size_max);
struct str script_identifier(struct reader *in); /* of a payment, or an idempotency key */
struct str script_credential(struct reader *in);
struct str script_scope(struct reader *in);
struct str script_sale(struct reader *in);
struct str script_sku(struct reader *in);
struct str script_sku_at(uint32_t number); /* below SCRIPT_SKUS */

#endif

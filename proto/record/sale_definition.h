/* sale_definition: the whole of a sale, as the command gives it that puts it. */
#ifndef PROTO_SALE_DEFINITION_H
#define PROTO_SALE_DEFINITION_H

#include "base/str.h"
#include "proto/limits.h"
#include "proto/record/sale_option_table.h"
#include "proto/record/words.h"

typedef struct Holdfast__Sale Holdfast__Sale;

/* Claims that a user's token must have for the user to take part in a sale. */
struct command_claim {
    struct str name;
    uint64_t max_age_ms; /* the claim is a time, and not older; 0: any time, or just true */
};
#define CLAIM_AGE_MS_MIN 1000 /* the clocks of tokens count seconds */

struct command_claims {
    uint8_t count; /* 0..SALE_CLAIMS_MAX */
    struct command_claim items[SALE_CLAIMS_MAX];
};

struct command_offer {
    struct str sku;
    int64_t unit_price;           /* minor units, 0..UNIT_PRICE_MAX */
    uint32_t units_per_order_max; /* 1..QUANTITY_MAX */
    uint32_t oversell_allowance;  /* units below zero that this offer may sell */
};

struct command_sale {
    struct str id, title;
    uint64_t expected_version; /* COMMAND_VERSION_ANY, 0: must not exist, else must match */
    char currency[CURRENCY_SIZE + 1];
    SALE_OPTION_MEMBERS
    struct str draw_source;       /* of a draw: which public value will rank it; else empty */
    bool reopen;                  /* of a closed sale; nothing that is kept */
    struct str by;                /* who changes it; empty: the name in the scope */
    struct command_claims claims; /* each name once */
    uint8_t offers_count;         /* 1..SALE_OFFERS_MAX; 0 in a catalogue */
    struct command_offer offers[SALE_OFFERS_MAX];
};
#define COMMAND_VERSION_ANY UINT64_MAX

/* Whether two sales ask for the same claims. */
bool command_claims_equal(const struct command_claims *a, const struct command_claims *b);

/* The same from what a node tells: what changes only a part of a sale begins with it.
 * expected_version is that of the sale: nobody else's change is lost. Texts borrow from the
 * response. */
void sale_definition_read(const Holdfast__Sale *s, struct command_sale *out);

/* A copy in which two fields are as everybody is shown them:
 * - granted_by: that only the shop grants rights is always said. What users can do anyway is not
 *   (GRANTED_BY_UNNAMED), for it would hold on in a sale that somebody reads, and writes back with members who come
 *   first;
 * - changed_by: the name of an API key, or "holdfastctl"; "" when it is not known. */
Holdfast__Sale sale_shown(const Holdfast__Sale *s);

/* Whether putting one after the other changes nothing. Versions do not count. */
bool sale_definition_equal(const struct command_sale *a, const struct command_sale *b);

#endif

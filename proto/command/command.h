/* Commands: what goes through the log.
 *
 * One encoding from the gateway to the log and into the state machine: the gateway (or CLI) encodes
 * a command once, the leader copies its bytes into a batch, every replica decodes them in place.
 * All integers little-endian; texts carry a one-byte length. The decoder checks every bound and
 * every limit of limits.h, so that a command which decodes is well-formed by itself; whether it may
 * happen is the engine's to say.
 *
 *     command = u8 kind, str8 scope, str8 key, body(kind)
 *             | u8 kind + 128, u32 claims_version, str8 scope, str8 key, body(kind)
 *             | u8 kind + 64, u64 if_version, str8 scope, str8 key, body(kind)
 *             | u8 kind + 192, str8 credential, str8 person, str8 from, u8 mask, what it names, str8 scope, str8 key,
 *               body(kind)
 *
 * In the last form, `from` is empty if the command needs the mask but has no author.
 *
 * Identity of a request: (scope, key). Scope is whose key it is: "u:" user id, "k:" API key name,
 * "pay" for payment events, "sys" for the cluster itself. A command without key (empty) is
 * idempotent by nature: putting the same thing, acknowledging, marking. */
#ifndef PROTO_COMMAND_H
#define PROTO_COMMAND_H

#include "base/str.h"
#include "proto/command/capacity.h"
#include "proto/command/command_kind.h"
#include "proto/limits.h"
#include "proto/record/order_view.h"
#include "proto/record/sale_definition.h"
#include "proto/record/sale_page.h"
#include "proto/record/sku_parts.h"
#include "proto/recovery/hold_reason.h"

#define COMMAND_IF_PRESENT UINT64_MAX
#define COMMAND_IF_ABSENT  (UINT64_MAX - 1)

/* What a change of stock can expect: the version of the SKU's definition, and how many units it has received. People
 * change these two, and the orders of a running sale do not. */
#define COMMAND_IF_STOCK ((uint64_t)1 << 63)
#define COMMAND_IF_UNITS (((uint64_t)1 << 40) - 1)
_Static_assert(STOCK_MAX < COMMAND_IF_UNITS, "each number of units is another one");
static inline uint64_t command_if_stock(uint64_t version, int64_t received)
{
    return COMMAND_IF_STOCK | (version << 41 >> 1) | ((uint64_t)received & COMMAND_IF_UNITS);
}
/* The version alone. */
static inline uint64_t command_if_definition(uint64_t if_version)
{
    return (if_version & COMMAND_IF_STOCK) != 0 ? if_version << 1 >> 41 : if_version;
}

struct command_line {
    struct str sku;
    uint32_t quantity; /* 1..QUANTITY_MAX */
    /* Since format 8, to place, replace or exchange an order of a catalogue sale. */
    bool has_price;
    int64_t unit_price; /* 0..UNIT_PRICE_MAX; 0 without has_price */
};
/* A bit of the encoded quantity: the price follows. */
#define COMMAND_LINE_HAS_PRICE (1u << 31)

/* What the buyer has agreed to pay for an order. */
struct command_price {
    bool agreed;        /* false: whatever it costs */
    int64_t amount_max; /* ≥ 0; if it costs more by now, it is refused */
};

/* An order as PostgreSQL has it. ORDER_NONE: there is no such order, and nothing but its id is told. Its refunds count
 * while it stays paid or refund_due; created_index follows from the id. */
struct command_recall {
    uint64_t read_index; /* it was read after this log entry was applied, and not in memory then */
    struct order_view order;
};

/* The user's paid orders in this sale that were not in memory at read_index, and their units that were not refunded.
 * An order that was exchanged does not count. */
struct command_user_recall {
    struct str sale, user;
    uint64_t read_index;
    uint32_t orders;
    uint64_t units;
};

struct command_ack {
    uint32_t shard;
    uint64_t sequence; /* all events of the shard up to this one are in PostgreSQL */
};

/* On whose behalf it is done: what the node that took the command knows of its sender.
 * docs/internals/design/security.md */
struct command_author {
    struct str credential; /* that the sender proved; empty: it has the cluster's key */
    struct str person;     /* whom the sender names, if it may, or whose credential it is */
    struct str from;       /* an address. Empty: there is no author, and the others are not set */
};
#define AUTHOR_FROM_SIZE_MAX 47
enum { PERSON_STAFF = 1, PERSON_BUYER = 2 };
static inline bool author_is_known(const struct command_author *a)
{
    return a->from.len > 0;
}

/* Optional fields of a request that can decide what it means. */
enum command_field : uint8_t {
    COMMAND_FIELD_RESTOCK = 1,
    COMMAND_FIELD_SHIPPED = 2,
    COMMAND_FIELD_ADDITIONAL = 4, /* of a refund without units; the body has no such field */
};

struct command {
    enum command_kind kind;
    struct str scope, key; /* key empty: idempotent by nature */
    /* Since format 2, of commands by which a user takes part in a sale: the user's token has the claims
     * that the sale has asked for since this version. 0: not checked. It has no part in what makes two
     * commands the same. */
    uint32_t claims_version;
    /* Since format 3, of kinds with KIND_TAKES_CONDITION: the version that the order, SKU or sale must have;
     * command_if_stock for changes of stock; COMMAND_IF_PRESENT, COMMAND_IF_ABSENT for what has no version. Else nothing
     * happens. 0: any. As claims_version it has no part in what makes two commands the same. */
    uint64_t if_version;
    /* Since format 4, and only from nodes: then the audit log gets an entry. Likewise no part of that. */
    struct command_author author;
    /* Since format 9, and only from the leader: it repeats a change that a restore has lost. See hold_is_repeating in engine/recovery/hold.h.
     * This field and the next five are not part of a command's identity, so a retry is recognized across a raise. */
    bool is_repeated;
    /* Likewise, of refunds and exchanges: the restore has booked their effect on the available units in advance. They write off
     * every unit that they do not restock, and cancel no missing one. */
    bool is_booked;
    /* Likewise, of a repeated count: the SKU is oversold by at most `oversold`, and the other units that orders lack are missing. */
    bool states_oversold;
    uint32_t oversold;
    /* Likewise, of adjustments and counts: it is added to the SKU's withheld units if the command succeeds. */
    int64_t withheld_change;
    int64_t departed_change; /* the same for its departed units; only of counts, and not negative */
    /* Since format 10, of refunds and exchanges: the fields that the request left out, as bits of enum command_field. The body
     * has their defaults, and the engine refuses the command if another value would have another effect. Likewise no part of
     * the command's identity. Senders leave it 0 in older formats. */
    uint8_t omitted;
    const uint8_t *body; /* set by decode: the encoded body, for the fingerprint */
    uint32_t body_size;
    uint32_t newer_bits; /* set by decode: fields that only a newer program knows */
    union {
        struct {
            uint8_t cluster_id[16];
            uint8_t hash_seed[16];
            uint32_t shards; /* 1..SHARDS_MAX */
            struct command_limits limits;
        } init;
        struct {
            struct str sku, title;
            uint64_t expected_version;
            /* since format 2 */
            bool sets_low_units; /* false: that number stays */
            int64_t low_units; /* with so many available, or fewer, stock is low; 0: it never is */
            struct sku_parts parts; /* since format 5; none: those of an existing SKU stay */
            bool sets_floor;        /* since format 9; false: the floor stays */
            int64_t floor;          /* carts cannot take `available` below it */
        } sku_put;
        struct {
            struct str sku, reason;
            int64_t delta; /* not 0 */
            struct str by; /* since format 2: who; empty: the name in the scope */
        } stock_adjust;
        struct {
            struct str sku, reason, by;
            int64_t counted;   /* units on the shelf: 0..STOCK_MAX */
            int64_t unshipped; /* sold units among them; -1: all that are sold */
            /* Since format 9: */
            bool is_on_hand;        /* `counted` replaces the SKU's on_hand; `unshipped` is -1 */
            uint64_t stock_version; /* that the SKU must have; 0: any */
        } stock_count;
        struct {
            struct str sku;
            int64_t units; /* with those of earlier imports: 1..STOCK_MAX */
        } shipped_import;
        struct {
            struct str sku, reason, by;
            int64_t units; /* 1..STOCK_MAX: gone, whether orders hold them or not */
        } stock_write_off;
        struct command_sale sale_put;
        struct {
            struct str sale;
            uint64_t expected_version;
            struct str by; /* as of sale_put */
        } sale_control;    /* pause, resume, close; clear, without a version */
        struct {
            struct str sale, user;
            int64_t use_by_ms; /* of a grant, since format 2: to be used until then; 0: no end */
        } eligibility;         /* grant, revoke */
        struct command_order {
            struct str sale, user;
            uint8_t lines_count; /* 1..ORDER_LINES_MAX; a SKU may repeat: it is summed */
            struct command_line lines[ORDER_LINES_MAX];
            ORDER_TEXT_MEMBERS; /* since format 2 */
            /* since format 2, with one line: if it is sold out, the user waits for it in the line */
            bool or_line;
            struct command_price price; /* since format 2; it limits the total */
            struct extras extras;       /* since format 5; not with or_line */
        } order_place;
        struct {
            struct str sale, user;
            struct command_line wish; /* enter only */
        } line;                       /* enter, leave */
        struct {
            struct str sale, value; /* DRAW_TEXT_SIZE_MAX at most */
            struct str by;          /* as of sale_put */
        } sale_draw;
        struct {
            struct str sale;
        } draw_stored;
        struct {
            uint64_t order;
            struct str user;     /* must own the order; empty: not checked (an admin) */
            uint8_t lines_count; /* 0: all of it; else these units, and the rest is a new order */
            struct command_line lines[ORDER_LINES_MAX];
        } order_cancel;
        struct {
            uint64_t order;
            struct str user;     /* as for order_cancel */
            uint8_t lines_count; /* as for order_place */
            struct command_line lines[ORDER_LINES_MAX];
            ORDER_TEXT_MEMBERS;         /* empty: that of the order it replaces */
            struct command_price price; /* it limits the sum of the order lines */
        } order_replace;
        /* Needs a key. In the scope of a user, that user must own the order, and the rules for buyers apply. */
        struct {
            uint64_t order;
            struct str user;       /* who gets the new order; empty: the present owner */
            bool waive_difference; /* dearer units are accepted */
            bool
                restock; /* the units that a paid order gives back go on sale; else they leave the stock */
            uint8_t
                lines_count; /* as for order_place; 0, with a user: the units that the order holds */
            struct command_line lines[ORDER_LINES_MAX];
            struct str by;        /* as of order_refund */
            bool accept_outdated; /* likewise */
            bool shipped_first;   /* likewise */
        } order_exchange;
        struct {
            uint64_t order;
            /* One of them; the other is 0. */
            int64_t pay_by_ms;  /* the new deadline */
            uint64_t extend_ms; /* by how much it is later than the present one; needs a key */
        } order_extend;
        struct {
            uint64_t order;
            struct str reference; /* empty: none any more */
        } order_reference;
        struct {
            uint64_t order;
            uint32_t given;        /* bits by enum order_text: only these change */
            ORDER_TEXT_MEMBERS;    /* empty: none any more */
            bool sets_extras;      /* since format 5 */
            struct extras extras;  /* they replace those of the order */
            bool sets_exchanges;   /* since format 6. The command sets at least one thing */
            bool exchanges_closed; /* the buyer cannot exchange the order */
        } order_describe;
        struct {
            uint64_t order; /* PAYMENT_REPORT: 0 when the platform named none */
            int64_t amount;
            char currency[CURRENCY_SIZE + 1];
            /* PAYMENT_REPORT only; not part of what makes two reports the same */
            int64_t paid_ms; /* when the money was sent; 0: not known */
            /* The ID of the event that reported it, or empty. It equals the key only if that event had no payment ID. */
            struct str event;
            struct str unreadable; /* what the platform wrote and nobody can read; empty: nothing */
            /* Since format 5: the extras that were paid. They replace those of the order if they add up to the amount with
             * its order lines, and are ignored otherwise. */
            bool has_extras;
            struct extras extras;
            /* Since format 6, only with extras: the order's version when the checkout began; 0: not told. */
            uint64_t order_version;
            /* Since format 8: the shop accepts it, whatever the sale's late_payment, and from the next sale's stock. */
            bool accept_late;
            /* Not encoded, but set by the engine: the shop has changed the order's extras since that version. */
            bool is_outdated;
        } payment; /* key: the payment's id, scope "pay" */
        struct {
            uint64_t order;
            struct str payment; /* its id */
            bool failed;        /* false: it is under way */
        } payment_progress;
        struct {
            struct str payment; /* its id */
            struct str by;      /* who says so; empty: not told */
        } payment_returned;
        struct {
            struct str payment; /* its id */
            uint64_t order;     /* that it paid, as reported; 0: not told */
            int64_t amount;     /* of it, that went back until now in all; 0 only with as_of_ms */
            char currency[CURRENCY_SIZE + 1];
            struct str reason;
            int64_t as_of_ms; /* when that was so; 0: not told. Since format 3 */
        } payment_refunded;
        struct {
            uint64_t order;
            bool restock;
            struct str reason;
            /* A part of the order: lines, an amount of money, or since format 6 both. Neither: all that is left. */
            uint8_t lines_count; /* 0..ORDER_LINES_MAX; a SKU may repeat: it is summed */
            struct command_line lines[ORDER_LINES_MAX];
            int64_t amount; /* 0: not given */
            bool no_money;  /* the lines give back an amount of 0 */
            bool goodwill;  /* since format 8, only with an amount and without lines */
            struct str by;  /* who refunds, for the ledger of stock; empty: the scope tells */
            /* Since format 9: units may return to stock although the order may be outdated. */
            bool accept_outdated;
            bool shipped_first; /* since format 9: shipped units go back before unshipped ones */
        } order_refund;
        /* Ship and unship. With lines, they need a key. */
        struct {
            uint64_t order;
            bool is_import; /* ship only: the units left long ago, so no sink gets the event */
            bool accept_outdated; /* as of order_refund */
            uint8_t lines_count;  /* 0: all units that can be; a SKU may repeat: it is summed */
            struct command_line lines[ORDER_LINES_MAX];
        } order_ship;
        struct {
            struct str name, owner;
            uint64_t token;  /* renew, release: the fencing token that was granted */
            uint64_t ttl_ms; /* acquire, renew: 1..DURATION_MS_MAX */
        } lease;
        struct {
            struct str user, reason;
            int64_t until_ms; /* 0: for good */
        } deny;               /* put; remove uses user only */
        struct {
            uint32_t count; /* 1..PERSIST_ACKS_MAX */
            struct command_ack acks[PERSIST_ACKS_MAX];
        } persist_ack;
        struct {
            uint32_t format; /* above FORMAT_INITIAL */
            bool makes_room; /* events-max grows if the raise's own events do not fit */
        } format_raise;
        struct command_limits limits_raise; /* only the capacities; events_max may be 0 */
        struct command_recall order_recall;
        struct command_user_recall user_recall;
        struct {
            bool none;
        } database_set;
        struct {
            uint8_t reason; /* HOLD_REASON_ROLLBACK, or HOLD_REASON_NONE to end the hold */
        } hold_set;
        struct {
            struct str sku; /* empty: all SKUs have been imported */
            int64_t units;  /* the sum of the changes, which can be negative */
            int64_t departed;
        } withheld_import;
        struct {
            uint64_t before_index; /* orders that were placed before this log index; not 0 */
        } orders_prune;
        struct {
            uint64_t before_index; /* the lost events are from before this log index; not 0 */
        } loss_record;
        struct {
            uint8_t action, outcome; /* proto/record/audit.h */
            /* What it was about; empty or 0: nothing of that kind. */
            struct str about, user, reason;
            uint64_t order;
            int64_t amount;
        } note; /* has an author */
        struct {
            struct str name; /* "gateway/berlin-1" */
        } credential_revoke;
        struct {
            struct str person, pseudonym; /* that takes its place */
            uint8_t as;                   /* PERSON_STAFF, PERSON_BUYER */
        } author_erase;
        struct {
            struct str sale;       /* empty: all sales */
            struct sale_page page; /* only the fields that it names change, and at least one */
        } page_set;
    };
};

/* The part of a payment's body, from its beginning, by which a repeated report is recognised: order,
 * amount, currency. PAYMENT_APPLY has nothing else. */
#define PAYMENT_IDENTITY_SIZE (8 + 8 + CURRENCY_SIZE)

/* Encodes into out. Returns the size, or 0 when it does not fit or is not well-formed (the same
 * checks as decode, so that whatever encodes decodes again). */
size_t command_encode(const struct command *c, void *out, size_t size);

/* Decodes; texts and body borrow from data. Returns 0, COMMAND_NEWER when it has a field that only a newer
 * program knows, or -1 when it is not a well-formed command: unknown kind, bad text, value out of range,
 * bytes missing or left over. Pure. */
int command_decode(struct command *c, const void *data, size_t size);
#define COMMAND_NEWER (-2)
/* The same for what command_encode has made in this process: the ids of an order are not checked again. */
void command_decode_own(struct command *c, const void *data, size_t size);
/* Whether command_decode would say COMMAND_NEWER, without its other checks. */
bool command_is_newer(const void *data, size_t size);

/* Whether a node accepts this well-formed command from a client. These rules are stricter than those of command_decode,
 * which must go on accepting whatever a log may already contain. They keep commands out of the log that would crash a
 * replica of release 0.2.0. */
bool command_is_admissible(const struct command *c);

/* The kind of an encoded command, known or not; 0: it is empty. */
uint8_t command_kind_of(const void *data, size_t size);

/* Whether an encoded command has an idempotency key; false if it ends before its key. */
bool command_has_key(const void *data, size_t size);

/* Whether a user's token brought it: not an API key, nor holdfastctl. */
static inline bool command_is_of_user(const struct command *c)
{
    return c->scope.len > 2 && memcmp(c->scope.ptr, "u:", 2) == 0;
}

static inline bool command_changes_lost_units(const struct command *c)
{
    return c->withheld_change != 0 || c->departed_change != 0;
}

static inline bool command_has_recovery_fields(const struct command *c)
{
    return c->is_repeated || c->is_booked || c->states_oversold || command_changes_lost_units(c);
}

/* The user who must own the order that the command changes; empty: anybody may. */
struct str command_owner(const struct command *c);

/* The order that the command changes (0: none), the user whom it is about, and who runs it, where it says so. Of a sale's
 * definition the author is a part. */
uint64_t command_order(const struct command *c);
struct str command_user(const struct command *c);
struct str command_by(const struct command *c);
void command_set_by(struct command *c, struct str by);
/* For the audit log: what it changes besides order and user, why, and by how much; empty or 0: it does not say. */
struct str command_about(const struct command *c);
struct str command_reason(const struct command *c);
int64_t command_number(const struct command *c);

/* The order lines that the command names. Returns their number, which is 0 for most kinds. */
uint32_t command_lines(const struct command *c, const struct command_line **lines);

/* Whether only a catalogue sale accepts these order lines. */
static inline bool command_lines_need_catalogue(const struct command_line *lines, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (i == OFFERED_LINES_MAX || lines[i].has_price) {
            return true;
        }
    }
    return false;
}

/* Whether a stock count has a field of format 9. */
static inline bool command_counts_shelf(const struct command *c)
{
    return c->stock_count.is_on_hand || c->stock_count.stock_version != 0;
}

/* Whether a refund names both its units and its money, which needs format 6. */
static inline bool command_refund_states_both(const struct command *c)
{
    return c->order_refund.lines_count > 0 &&
           (c->order_refund.amount > 0 || c->order_refund.no_money);
}

/* The format (proto/format.h) that must be in force before the command may be proposed: that of its
 * kind, or a later one when it uses a field that came later. Fields that are not used are encoded
 * as before they existed: the fingerprint of a repeated command covers its bytes. */
uint32_t command_format(const struct command *c);
/* Whether command_format is at most the format in force. The leader asks this, which is faster. */
bool command_can_be_proposed(const struct command *c, uint32_t format);
/* The same for the engine, which lets some commands and fields of final formats pass. */
bool command_can_be_applied(const struct command *c, uint32_t format);
/* Whether all ids of a command whose kind is of format 1 are such as format 1 knows. */
bool command_has_plain_ids(const struct command *c);

#endif

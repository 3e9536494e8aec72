/* shop: a catalogue, and the commands that a shop and its warehouse send for it, one at a time. */
#ifndef TESTS_UNIT_ENGINE_WAREHOUSE_SHOP_H
#define TESTS_UNIT_ENGINE_WAREHOUSE_SHOP_H

#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"

/* The SKUs. The kit consists of one cup and two saucers. */
enum { CUP, SAUCER, PARTS, KIT = PARTS, SKUS };

#define SHOP_PAYMENT_TIMEOUT_MS 60
constexpr int64_t SHOP_UNIT_PRICE = 100; /* of every SKU */

/* Units of each SKU. */
struct basket {
    int64_t of[SKUS];
};

/* Where the commands go: a single engine (main.c), or the simulator's cluster. It is initialized, and has no SKUs. */
struct shop_backend {
    const struct engine *engine; /* has applied every command that was sent; may change with each */
    void (*send)(struct shop_backend *b, const struct command *c, struct reply *out);
    /* Also finds an order that has left memory. */
    bool (*read_order)(struct shop_backend *b, uint64_t order, struct order_view *out);
};

struct shop {
    struct shop_backend *backend;
    uint64_t commands;   /* numbers the idempotency keys */
    int64_t reported_ms; /* the time of the platform's last report, which is unique */
};

/* Raises the data format, and creates the SKUs and the catalogue. */
void shop_open(struct shop *s, struct shop_backend *backend, uint32_t format);

struct str shop_sku_id(int sku);
struct sku_view shop_read_sku(const struct shop *s, int sku);
/* Returns the order's status. `held` has the units that it has not given back, and `shipped` those of them that count as shipped.
 * Of a refunded order, they are the units that can come back. */
enum order_status shop_read_order(const struct shop *s, uint64_t order, struct basket *held,
                                  struct basket *shipped);
/* The money of failed refunds that the engine lists as owed to the order's buyer. */
int64_t shop_read_debt(const struct shop *s, uint64_t order);
int64_t basket_parts(struct basket b, int part);
int64_t basket_units(struct basket b);

/* Gives the command a new idempotency key unless it has one, and sends it. */
struct reply shop_send(struct shop *s, struct command *c);

struct reply shop_set_floor(struct shop *s, int part, int64_t floor);
struct reply shop_adjust(struct shop *s, int part, int64_t units);
struct reply shop_write_off(struct shop *s, int part, int64_t units);
struct reply shop_place(struct shop *s, struct basket b);
struct reply shop_replace(struct shop *s, uint64_t order, struct basket b);
struct reply shop_cancel(struct shop *s, uint64_t order);
struct reply shop_pay(struct shop *s, uint64_t order);
/* kind: COMMAND_ORDER_SHIP or COMMAND_ORDER_UNSHIP. */
struct reply shop_ship(struct shop *s, enum command_kind kind, uint64_t order, struct basket b);

/* The optional fields of a refund or an exchange. */
enum shop_field : uint8_t {
    SHOP_RESTOCK = 1,
    SHOP_SHIPPED = 2,
    SHOP_AMOUNT = 4,
    SHOP_LINES = 8, /* only with SHOP_AMOUNT, and for all units of the order */
    SHOP_FIELDS = 15,
};

/* What the shop means, and what it does not say. */
struct return_terms {
    bool restock, shipped_first;
    int64_t amount;  /* of a refund */
    uint8_t omitted; /* enum shop_field: the request has the gateway's default instead */
    uint8_t asked;   /* set by the shop: the fields that it stated after a refusal asked for them */
};
/* If the order is refunded already, it only restocks. */
struct reply shop_refund(struct shop *s, uint64_t order, struct basket b,
                         struct return_terms *terms);
struct reply shop_exchange(struct shop *s, uint64_t order, struct basket b,
                           struct return_terms *terms);
/* Refunds money, and names no units. */
struct reply shop_refund_amount(struct shop *s, uint64_t order, int64_t amount, bool is_goodwill);
/* The payment platform reports how much of the order's payment has gone back in all. The shop passes the reason on only if a
 * refusal asks for it. */
struct reply shop_report_refunded(struct shop *s, uint64_t order, int64_t total,
                                  const char *reason);

#endif

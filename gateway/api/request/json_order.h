/* json_order: the bodies of POST /v1/orders and POST /v1/orders/batch. */
#ifndef GATEWAY_JSON_ORDER_H
#define GATEWAY_JSON_ORDER_H

#include "proto/command/command.h"
#include "proto/json/json_read.h"

/* Reads {"sale_id", "lines", "user_id"?, "reference"?, "note"?, "amount_max"?} without a tree.
 * Texts borrow from body. Returns true only for bodies that json_order_read accepts with the very same values; false
 * says nothing about a body but that json_order_read must look at it (escapes, odd numbers,
 * anything wrong). user, reference empty: not given. */
bool json_order_read_plain(struct str body, struct command_order *out);

#define ORDERS_BATCH_MAX 1000

/* Gets the orders of a batch one by one, because an array would have room for 100 order lines in each. */
struct order_sink {
    struct command command; /* The reader sets its key and order_place. */
    size_t count;           /* of the orders before this one */
    void (*add)(struct order_sink *sink);
};

/* The same for {"orders": [{"key", "user_id", and as above}]}. Both take ORDERS_BATCH_MAX at most. The first gives an
 * order that is not plain to jansson by itself; *root then holds such orders, and is NULL after false. After false, the sink
 * may have got some orders. */
bool json_orders_read_plain(struct str body, json_t **root, struct order_sink *sink);
bool json_orders_read(struct str body, json_t **root, struct order_sink *sink,
                      struct json_fault *fault);

/* The field "key" of an item in a batch. */
void json_read_batch_key(struct json_fields *f, struct str *out);

enum json_lines { LINES_WITHOUT_PRICES, LINES_WITH_PRICES };

/* The field "lines" of an object: [{"sku", "quantity", "unit_price"?}], 1 to ORDER_LINES_MAX. */
void json_read_lines(struct json_fields *f, enum json_lines kind,
                     struct command_line lines[static ORDER_LINES_MAX], uint8_t *count);
/* Likewise, and it may be absent: that stands for the whole order, so an empty array is refused. */
void json_read_lines_or_none(struct json_fields *f, enum json_lines kind,
                             struct command_line lines[static ORDER_LINES_MAX], uint8_t *count);

/* The fields of order_text.h. Returns which are there, null or not: bits by enum order_text. */
uint32_t json_read_order_texts(struct json_fields *f, struct str texts[static ORDER_TEXT_COUNT]);

/* The field "amount_max": what the buyer has agreed to pay. Not there, or null: anything. */
void json_read_price(struct json_fields *f, struct command_price *out);

/* The whole of it, through jansson. *root as json_read_body; texts borrow from it. */
bool json_order_read(struct str body, json_t **root, struct command_order *out,
                     struct json_fault *fault);

#endif

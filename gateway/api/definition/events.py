"""What holdfast sends to webhooks: a schema for each type of event. Written as in schemas.py.

storage/postgres/writer/persister_json.c writes the payloads, and the relay adds `type`.
The descriptions are published as docs/reference/events.md, so every field needs one.
"""
from kinds import FLAG, INT, TEXT, TIME, Fields, Schema, field, list_of, one_of, record, schema_of
from schemas import CHANGED_FIELDS, IS_GOODWILL, ORDER_FIELDS, REVIEW, STOCK_CHANGE_KIND

EVERY: Fields = {
    "occurred_at!": field(TIME, "the time of the event"),
    "log_index!": field(INT, "the position in the cluster's log; order events by this field, then by `sequence`"),
    "sequence!": field(INT, "the number of the event; it has no gaps, so a restore reuses the numbers of lost events"),
}
OF_SALE: Fields = {
    "sale!": field("Id", "the sale"),
    "user!": field("Id", "the buyer"),
    "rehearsal": field(FLAG, "true in a rehearsal, whose orders must not be shipped; absent otherwise"),
}
LINE: Fields = {
    "sku!": field("Id", "the SKU that was ordered"),
    "quantity!": field(INT, "the number of units ordered"),
    "unit_price!": field(INT, "the price of one unit"),
}
ORDER: Fields = {
    "order!": field("OrderId", "the order's id"),
    "status!": field("OrderStatus", "the order's status"),
    "version!": field(INT, "a number that increases with each change of the order"),
    **OF_SALE,
    "lines!": field(list_of(record(LINE)), "the order lines"),
    "amount!": field(INT, "the total, with extras"),
    "currency!": field("Currency", "the currency code"),
    "pay_by!": field(TIME, "the payment deadline"),
    "goods_amount": field(INT, "the sum of the order lines; absent if there are no extras"),
    **ORDER_FIELDS,
}
BY: Fields = {"by": field(TEXT, "an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the "
                          "buyer acted")}
REFUND: Fields = {
    **ORDER,
    "lines!": field(list_of(record({
        **LINE,
        "refunded_now!": field(INT, "the units that this event gives back; negative if they count as sold again"),
        "refunded!": field(INT, "the units given back so far"),
    })), "the order lines"),
    "refunded_now!": field(INT, "the amount of this refund; negative after a withdrawn refund or a won dispute"),
    "refunded_amount!": field(INT, "the total of all refunds of the order"),
    "restocked!": field(FLAG, "whether the units went back on sale"),
    "goodwill": IS_GOODWILL,
    **BY,
    "reason": field(TEXT, "the reason given"),
    "payment": field(TEXT, "for a refund: the id of the order's payment; absent if the order has none of its own. The field "
                           "is added by an `UPDATE` of the outbox row, so logical replication that publishes only inserts "
                           "does not see it"),
}
SHIPPED: Fields = {
    "shipped_now!": field(INT, "the change in the shipped units; negative if they no longer count as shipped"),
    "shipped!": field(INT, "the shipped units that the order holds now"),
}
SHIPMENT: Fields = {
    **ORDER,
    "lines!": field(list_of(record({**LINE, **SHIPPED})), "the order lines"),
    "shipment_cause!": field(TEXT, "`ship` or `unship`"),
    **BY,
}
PAYMENT: Fields = {
    "payment!": field(TEXT, "the payment's id"),
    "paid_amount!": field(INT, "the payment's amount"),
    "paid_currency!": field(TEXT, "the payment's currency"),
    "paid_at": field(TIME, "when the buyer paid, if the platform reported it"),
}
UNREADABLE: Fields = {"unreadable": field(TEXT, "the original text of fields that could not be parsed")}
PAYMENT_TO_RETURN: Fields = {
    **PAYMENT,
    **UNREADABLE,
    "order": field("OrderId", "the order that the platform named, if any"),
    "reason!": field(TEXT, "why the payment has to be returned: LATE, REFUND_FAILED or a refusal code"),
    **REVIEW,
}
REPORTED: Fields = {"reported!": field(INT, "the sequence of the event that recorded the payment")}
RETURNED: Fields = {
    "refunded_now!": field(INT, "the amount that this event returns; negative if a refund was reversed"),
    "refunded_amount!": field(INT, "the amount returned so far"),
}
STOCK: Fields = {
    "sku!": field("Id", "the SKU"),
    "available!": field(INT, "units that can be ordered"),
    "reserved!": field(INT, "units in unpaid orders"),
    "sold!": field(INT, "units in paid orders"),
    "received!": field(INT, "units received: available + reserved + sold - missing"),
    "missing!": field(INT, "the written-off units that are still reserved or sold"),
}

# What several types have in common.
FAMILIES: dict[str, Schema] = {
    "OrderEventFields": record({**ORDER, **EVERY}, "the order immediately after the event"),
    "RefundEventFields": record({**REFUND, **EVERY}, "the order immediately after the event, and what was given back"),
    "ShipmentEventFields": record({**SHIPMENT, **EVERY}, "the order immediately after the event, and its shipped units"),
    "ReturnEventFields": record({**PAYMENT_TO_RETURN, **EVERY}, "a payment that must be refunded"),
    "EligibilityEventFields": record({**OF_SALE, "granted!": field(FLAG, "whether the user now has it"), **EVERY},
                                     "the eligibility of a user in a sale"),
    "StockEventFields": record({**STOCK, **EVERY}, "the stock immediately after the event"),
}


def optional(fields: Fields) -> Fields:
    return {name.rstrip("!"): kind for name, kind in fields.items()}


# For each type: what it means, its family if it has one, and its own fields.
TYPES: dict[str, tuple[str, str, Fields]] = {
    "order.placed": ("An order was placed. With `from_line`, the buyer's turn has come", "Order", {}),
    "order.paid": ("The order was paid. A free order has no payment", "Order", optional(PAYMENT)),
    "order.cancelled": ("The order was cancelled", "Order", BY),
    "order.expired": ("The order was not paid in time", "Order", {}),
    "order.refund_due": ("A payment came too late and must be refunded", "Order", PAYMENT),
    "order.refunded": ("The order was refunded in full", "Refund", {}),
    "order.partially_refunded": ("Part of the order was refunded, or a refund was reversed. The order is then `paid` or "
                                 "`refund_due`", "Refund", {}),
    "order.updated": ("`pay_by`, `reference`, `note`, `extras`, `payment_pending`, `exchanges_closed`, `strike_id` or "
                      "`replaced_by` changed, or a refund or an exchange changed the shipped units. A shipment "
                      "sets `exchanges_closed` without this event. The status stays. Refunded "
                      "units and amounts are absent, so keep those of earlier events", "Order",
                      {**BY,
                       "shipment_cause": field(TEXT, "`refund` or `exchange` if the shipped units changed; absent otherwise"),
                       "lines!": field(list_of(record({**LINE, **optional(SHIPPED)})),
                                       "the order lines; they have the shipped units only with `shipment_cause`")}),
    "order.shipped": ("Units of a paid order were shipped", "Shipment", {}),
    "order.unshipped": ("A shipment was corrected, so its units are on the shelf again", "Shipment", {}),
    "order.exchanged": ("A paid order gave back all its units, but no money, in an exchange or a hand-over. It stays `paid`, "
                        "and `replaced_by` is the new order", "Refund", {}),
    "order.exchange_placed": ("An exchange created this order, which is already paid. It gets neither `order.placed` nor "
                              "`order.paid`", "Order", BY),
    "payment.rejected": ("A payment could not pay its order", "Order",
                         {**PAYMENT, **UNREADABLE, "reason": field(TEXT, "the refusal code"), **REVIEW}),
    "payment.unmatched": ("A payment matched no order", "Return", {}),
    "payment.returned": ("A payment to refund was returned in full. If that took one step, `refunded_*` is absent", "Return",
                         {**REPORTED, **optional(RETURNED), "returned_by": field(TEXT, "who returned the payment")}),
    "payment.partially_returned": ("Part of a payment to refund was returned, or its refund was reversed", "Return",
                                   {**REPORTED, **RETURNED}),
    "eligibility.granted": ("A user gained an eligibility", "Eligibility",
                            {"use_by": field(TIME, "the deadline for ordering; absent if there is none")}),
    "eligibility.revoked": ("A user lost an eligibility", "Eligibility",
                            {"lapsed": field(FLAG, "true if it expired unused; absent otherwise")}),
    "stock.changed": ("A row was added to the stock ledger", "Stock",
                      {"kind!": field(STOCK_CHANGE_KIND, "what caused the change"),
                       "change!": field(INT, "the change in `received`"),
                       "by!": field(TEXT, "who made the change"),
                       "reason!": field(TEXT, "the reason given"),
                       "order": field("OrderId", "the order, for the kind `refund`")}),
    "stock.sold_out": ("A SKU sold out", "Stock", {}),
    "stock.available": ("A sold-out SKU has had available units again for ten seconds", "Stock", {}),
    "stock.low": ("A SKU's available units fell to its low-stock threshold or below", "Stock", {}),
    "sale.changed": ("A sale or one of its offers changed", "",
                     {"sale!": field("Id", "the sale"),
                      "version!": field(INT, "the sale's version after the change"),
                      "sku": field("Id", "the SKU whose offer changed; absent if the sale itself changed"),
                      "fields!": field(CHANGED_FIELDS, "the `old` and `new` value of each changed field; null means no value"),
                      "by!": field(TEXT, "who made the change"), **EVERY}),
    "test": ("Sent by `holdfastctl webhook test`", "",
             {"test!": field(FLAG, "always true"), "occurred_at!": EVERY["occurred_at!"]}),
}


def schema_name(event_type: str) -> str:
    return event_type.title().replace(".", "").replace("_", "") + "Event"


def event_schema(event_type: str) -> Schema:
    about, family, fields = TYPES[event_type]
    own = record({"type!": one_of(event_type), **fields})
    return field({"allOf": [schema_of(family + "EventFields"), own]} if family else own, about)


EVENT_SCHEMAS: dict[str, Schema] = {
    **FAMILIES,
    **{schema_name(event_type): event_schema(event_type) for event_type in TYPES},
    "WebhookEvent": field(
        {"oneOf": [schema_of(schema_name(event_type)) for event_type in TYPES]},
        "The body of a webhook. Later releases may add types and fields: ignore those that you do not know.",
        discriminator={"propertyName": "type",
                       "mapping": {event_type: schema_of(schema_name(event_type))["$ref"] for event_type in TYPES}}),
}

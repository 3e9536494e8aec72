"""Translates the webhook events of Stripe, Adyen and PayPal into holdfast's payment events.

    platforms = Platforms("payments.sqlite")
    body = platforms.stripe(event)       # or platforms.adyen(item), platforms.paypal(event)

Each method returns the body for POST /v1/payments/events. For an event that moves no money, or that belongs to other business
on the same account, the body has a type that holdfast ignores. The platforms report single refunds and disputes, while holdfast
expects their total, so the module stores them in an SQLite file. It neither verifies signatures nor sends anything:
payment_adapter.py shows both.

Read docs/guides/payments.md#limitations-of-the-example-translations before you use it.
"""
from __future__ import annotations

import datetime
import logging
import re
import sqlite3
import threading
from collections.abc import Callable
from decimal import Decimal
from typing import Any, Union

Event = dict[str, Any]
Time = Union[int, str]  # seconds since 1970, or RFC 3339

CAPTURES_BY_HAND = False  # True if your Adyen account uses manual capture
# Adyen's payment methods that have no separate capture, even on such an account. Add those that you offer.
CAPTURED_IMMEDIATELY = {"alipay", "bcmc", "bizum", "blik", "directEbanking", "ebanking_FI", "eps", "ideal", "mbway", "multibanco",
                        "onlineBanking_PL", "paybybank", "paysafecard", "pix", "swish", "trustly", "wechatpayQR", "wechatpayWeb"}

# The decimal places of ISO 4217, which holdfast uses, minus those of the platform.
STRIPE_SHIFT = {"ISK": -2, "MGA": 2, "UGX": -2}
ADYEN_SHIFT = {"CLP": -2, "CVE": 2, "IDR": 2, "ISK": -2}
PAYPAL_SHIFT = {"HUF": 2, "TWD": 2}
MINOR_DIGITS = {"JPY": 0, "HUF": 0, "TWD": 0}  # decimal places of PayPal's amounts, where they are not 2

OTHER_BUSINESS = ""  # stored as the order of a payment that is not for holdfast


def is_order_id(reference: str | None) -> bool:
    """Tells payments for holdfast from other business on the account, by the form of holdfast's order IDs."""
    return re.fullmatch("[0-7][0-9A-HJKMNP-TV-Z]{12}", (reference or "").upper()) is not None


def seconds(time: Time) -> float:
    return time if isinstance(time, int) else datetime.datetime.fromisoformat(time.replace("Z", "+00:00")).timestamp()


class Ledger:
    """Stores the order of each payment, and its moves: the refunds and disputes, in the platform's minor units."""

    def __init__(self, path: str) -> None:
        self.db = sqlite3.connect(path, check_same_thread=False)
        self.db.executescript("""
            CREATE TABLE IF NOT EXISTS payments (id PRIMARY KEY, order_id, paid_at);
            CREATE TABLE IF NOT EXISTS moves (payment, id, at, amount, PRIMARY KEY (payment, id));
            CREATE INDEX IF NOT EXISTS moves_by_id ON moves (id);
            CREATE TABLE IF NOT EXISTS adyen_captures (payment PRIMARY KEY, amount);
            CREATE TABLE IF NOT EXISTS adyen_disputes (payment PRIMARY KEY, latest)""")

    def value(self, query: str, *parameters: object) -> Any:
        """Returns the first column of the first row, or None."""
        row = self.db.execute(query, parameters).fetchone()
        return row and row[0]

    def order(self, payment: str | None) -> str | None:
        return self.value("SELECT order_id FROM payments WHERE id = ?", payment)

    def paid_at(self, payment: str | None) -> Time | None:
        return self.value("SELECT paid_at FROM payments WHERE id = ?", payment)

    def remember(self, payment: str, reference: str | None, paid_at: Time | None) -> None:
        """Stores the order and the time of a payment, each from the first event that has it."""
        self.db.execute("INSERT INTO payments VALUES (?, ?, ?) ON CONFLICT (id) DO UPDATE SET"
                        " order_id = coalesce(nullif(order_id, ?), excluded.order_id),"
                        " paid_at = coalesce(paid_at, excluded.paid_at)",
                        (payment, reference if is_order_id(reference) else OTHER_BUSINESS, paid_at, OTHER_BUSINESS))

    def succeeded(self, payment: str, amount: float, currency: str) -> Event | None:
        """Reports a payment that `remember` has stored."""
        if not self.order(payment):
            logging.warning("payment %s is not reported to holdfast, because it has no order ID", payment)
            return None
        return {"type": "payment.succeeded", "payment_id": payment, "order_id": self.order(payment), "amount": amount,
                "currency": currency, "paid_at": self.paid_at(payment)}

    def move(self, payment: str, move: str, at: float, amount: float) -> None:
        """Stores what a refund or dispute has taken so far: 0 if it failed or was won. The most recent event applies."""
        self.db.execute("INSERT INTO moves VALUES (?, ?, ?, ?) ON CONFLICT (payment, id) DO UPDATE"
                        " SET at = excluded.at, amount = excluded.amount WHERE excluded.at >= at", (payment, move, at, amount))

    def refunded(self, payment: str, currency: str, is_dispute: bool = False) -> Event | None:
        """Reports the total of a payment's moves. holdfast keeps it if the payment itself has not arrived yet."""
        if self.order(payment) == OTHER_BUSINESS:
            return None
        # Negative moves are Stripe's failed refunds. Its total, the move "refunds", already allows for the earlier ones.
        since = self.value("SELECT at FROM moves WHERE payment = ? AND id = 'refunds'", payment)
        total = self.value("SELECT sum(amount) FROM moves WHERE payment = ? AND (amount >= 0 OR at > ?)", payment, since)
        return {"type": "payment.refunded", "payment_id": payment, "order_id": self.order(payment),
                "refunded_amount": max(total or 0, 0), "currency": currency, "reason": "chargeback" if is_dispute else "refund",
                "as_of": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")}


# ---- Stripe ----

def translate_stripe(ledger: Ledger, event: Event) -> Event | None:
    kind, at, thing = event["type"], event["created"], event["data"]["object"]
    if kind in ("charge.succeeded", "charge.captured", "charge.refunded") and thing["captured"]:
        payment = thing["id"]
        ledger.remember(payment, thing["metadata"].get("order_id"), thing["created"])
        if kind != "charge.refunded":
            return ledger.succeeded(payment, thing["amount_captured"], thing["currency"])
        ledger.move(payment, "refunds", at, stripe_refund_total(thing, event.get("api_version")))
    elif kind in ("refund.failed", "refund.updated", "charge.refund.updated") and thing["status"] in ("failed", "canceled"):
        payment = thing["charge"]
        # Several events can describe one failure. The earliest one has its time.
        ledger.db.execute("INSERT INTO moves VALUES (?, ?, ?, ?) ON CONFLICT (payment, id) DO UPDATE"
                          " SET at = min(at, excluded.at)", (payment, thing["id"], at, -thing["amount"]))
    elif kind in ("charge.dispute.funds_withdrawn", "charge.dispute.funds_reinstated"):
        payment = thing["charge"]
        ledger.move(payment, thing["id"], at, thing["amount"] if kind.endswith("withdrawn") else 0)
    else:
        return None
    return ledger.refunded(payment, thing["currency"], kind.startswith("charge.dispute."))


def stripe_refund_total(charge: Event, api_version: str | None) -> int:
    """Before API version 2025-03-31, amount_refunded includes the part of a charge that was never captured."""
    uncaptured = charge["amount"] - charge["amount_captured"]
    included = (api_version or "") < "2025-03-31" and charge["amount_refunded"] >= uncaptured
    return charge["amount_refunded"] - (uncaptured if included else 0)


# ---- Adyen ----

ADYEN_DISPUTE_LOST = ("CHARGEBACK", "SECOND_CHARGEBACK", "PREARBITRATION_LOST", "SCHEME_ARBITRATION_LOST")
ADYEN_DISPUTE_WON = ("CHARGEBACK_REVERSED", "PREARBITRATION_WON", "SCHEME_ARBITRATION_WON")


def translate_adyen(ledger: Ledger, item: Event) -> Event | None:
    if str(item["success"]).lower() != "true":
        return None
    kind, at, amount = item["eventCode"], seconds(item["eventDate"]), item["amount"]["value"]
    payment, move = item.get("originalReference") or item["pspReference"], item["pspReference"]
    paid_when_authorised = not CAPTURES_BY_HAND or item.get("paymentMethod") in CAPTURED_IMMEDIATELY
    if kind == "CANCEL_OR_REFUND":
        kind = "REFUND" if item["additionalData"]["modification.action"] == "refund" else "CANCELLATION"
    if kind in ("AUTHORISATION", "CAPTURE"):
        return adyen_payment(ledger, item, payment, paid_when_authorised)
    if kind in ADYEN_DISPUTE_LOST + ADYEN_DISPUTE_WON:
        payment, move = adyen_dispute(ledger, item)
        ledger.move(payment, move, at, amount if kind in ADYEN_DISPUTE_LOST else 0)
    elif kind == "REFUND" or kind in ("CANCELLATION", "TECHNICAL_CANCEL") and paid_when_authorised:
        ledger.move(payment, move, at, amount)
    elif kind in ("REFUND_FAILED", "REFUNDED_REVERSED"):
        ledger.move(payment, move, at, 0)
    elif kind == "CAPTURE_FAILED" or kind == "EXPIRE" and paid_when_authorised:
        ledger.move(payment, "capture", at, amount)
    else:
        return None
    return ledger.refunded(payment, item["amount"]["currency"], kind in ADYEN_DISPUTE_LOST + ADYEN_DISPUTE_WON)


def adyen_payment(ledger: Ledger, item: Event, payment: str, paid_when_authorised: bool) -> Event | None:
    """Translates AUTHORISATION and CAPTURE, which can arrive in either order. A capture can have a reference of its own."""
    amount, currency = item["amount"]["value"], item["amount"]["currency"]
    if item["eventCode"] == "AUTHORISATION":
        ledger.remember(payment, item["merchantReference"], item["eventDate"])
        if not paid_when_authorised:
            amount = ledger.value("SELECT amount FROM adyen_captures WHERE payment = ?", payment)
        return None if amount is None else ledger.succeeded(payment, amount, currency)
    if ledger.value("SELECT 1 FROM moves WHERE payment = ? AND id = 'capture'", payment):  # the retry of a failed capture
        ledger.move(payment, "capture", seconds(item["eventDate"]), 0)
        return ledger.refunded(payment, currency)
    ledger.remember(payment, item["merchantReference"], None)
    ledger.db.execute("INSERT OR IGNORE INTO adyen_captures VALUES (?, ?)", (payment, amount))
    return ledger.succeeded(payment, amount, currency)


def adyen_dispute(ledger: Ledger, item: Event) -> tuple[str, str]:
    """Returns the payment and the dispute that an event is about.

    By default, the events that follow CHARGEBACK have no originalReference, and their pspReference can be that of the dispute
    or of the payment. If such an event arrives first, it is stored under that reference alone until CHARGEBACK links the two.
    """
    reference = item["pspReference"]
    payment = item.get("originalReference") or ledger.value("SELECT payment FROM moves WHERE id = ? AND payment != id", reference)
    if not payment:
        return reference, ledger.value("SELECT latest FROM adyen_disputes WHERE payment = ?", reference) or reference
    ledger.db.execute("INSERT OR REPLACE INTO adyen_disputes VALUES (?, ?)", (payment, reference))
    unlinked = "FROM moves WHERE payment = id AND id IN (?, ?)"
    for at, amount in ledger.db.execute("SELECT at, amount " + unlinked, (payment, reference)).fetchall():
        ledger.move(payment, reference, at, amount)
    ledger.db.execute("DELETE " + unlinked, (payment, reference))
    return payment, reference


# ---- PayPal ----

PAYPAL_DISPUTE_WON = ("RESOLVED_SELLER_FAVOUR", "RESOLVED_WITH_PAYOUT", "CANCELED_BY_BUYER")


def translate_paypal(ledger: Ledger, event: Event) -> Event | None:
    kind, at, thing = event["event_type"], seconds(event["create_time"]), event["resource"]
    # The link "up" leads from a capture to its authorisation or PayPal's order, and from a refund to its capture.
    parent = next((link["href"].rpartition("/")[2] for link in thing.get("links", ()) if link["rel"] == "up"), None)
    if kind == "PAYMENT.AUTHORIZATION.CREATED":
        ledger.remember(thing["id"], thing.get("custom_id"), thing["create_time"])
    elif kind == "PAYMENT.CAPTURE.COMPLETED":
        ledger.remember(thing["id"], thing.get("custom_id") or ledger.order(parent),
                        ledger.paid_at(parent) or thing["create_time"])
        return ledger.succeeded(thing["id"], paypal_units(thing["amount"]), thing["amount"]["currency_code"])
    elif kind in ("PAYMENT.CAPTURE.REFUNDED", "PAYMENT.CAPTURE.REVERSED", "PAYMENT.REFUND.FAILED"):
        payment = parent or thing["id"]
        ledger.move(payment, "reversal" if kind.endswith("REVERSED") else thing["id"], at,
                    0 if kind.endswith("FAILED") else abs(paypal_units(thing["amount"])))
        return ledger.refunded(payment, thing["amount"]["currency_code"], kind.endswith("REVERSED"))
    elif kind == "CUSTOMER.DISPUTE.RESOLVED" and thing.get("dispute_outcome", {}).get("outcome_code") in PAYPAL_DISPUTE_WON:
        payment = thing["disputed_transactions"][0]["seller_transaction_id"]
        ledger.move(payment, "reversal", at, 0)
        return ledger.refunded(payment, thing["dispute_amount"]["currency_code"], is_dispute=True)
    return None


def paypal_units(amount: dict[str, str]) -> float:
    """Converts PayPal's decimal string to its minor units."""
    return float(Decimal(amount["value"]).scaleb(MINOR_DIGITS.get(amount["currency_code"], 2)))


class Platforms:
    """Translates one event at a time, in one transaction. Threads can share an instance."""

    def __init__(self, path: str) -> None:
        self.lock, self.ledger = threading.Lock(), Ledger(path)

    def stripe(self, event: Event) -> Event:
        """Translates a Stripe event."""
        return self.translate(translate_stripe, event, STRIPE_SHIFT) or {"type": event["type"]}

    def adyen(self, item: Event) -> Event:
        """Translates an Adyen NotificationRequestItem."""
        return self.translate(translate_adyen, item, ADYEN_SHIFT) or {"type": item["eventCode"]}

    def paypal(self, event: Event) -> Event:
        """Translates a PayPal event."""
        return self.translate(translate_paypal, event, PAYPAL_SHIFT) or {"type": event["event_type"]}

    def translate(self, platform: Callable[[Ledger, Event], Event | None], event: Event, shift: dict[str, int]) -> Event | None:
        with self.lock, self.ledger.db:
            body = platform(self.ledger, event)
        if body:
            field = "amount" if "amount" in body else "refunded_amount"
            units = Decimal(str(body[field])).scaleb(shift.get(body["currency"].upper(), 0))
            # A fraction of a minor unit is passed on as text. holdfast then treats it as invalid, and nothing is rounded.
            body[field] = int(units) if units == int(units) else str(units)
        return body

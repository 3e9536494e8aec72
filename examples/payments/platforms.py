"""Translates the webhook events of Stripe, Adyen and PayPal into holdfast's payment events.

    platforms = Platforms("payments.sqlite")
    body = platforms.stripe(event)       # or platforms.adyen(item), platforms.paypal(event)

Each method returns the body for POST /v1/payments/events. The platforms report single refunds and disputes, while holdfast
expects their total, so the module stores them in an SQLite file. It neither verifies signatures nor sends anything:
payment_adapter.py shows both.

Read the known limitations in docs/guides/payments.md, "Stripe, Adyen and PayPal", before you use it.
"""
import datetime
import sqlite3
import threading
from decimal import Decimal
from typing import Any

Event = dict[str, Any]
Time = int | str  # seconds since 1970, or RFC 3339

CAPTURES_BY_HAND = False                       # True if your Adyen account uses manual capture
MINOR_DIGITS = {"JPY": 0, "HUF": 0, "TWD": 0}  # decimal places of PayPal's amounts, where they are not 2


def seconds(time: Time) -> float:
    return time if isinstance(time, int) else datetime.datetime.fromisoformat(time.replace("Z", "+00:00")).timestamp()


def paypal_money(amount: dict[str, str]) -> tuple[int, str]:
    """Converts a PayPal amount to minor units and a currency."""
    digits = MINOR_DIGITS.get(amount["currency_code"], 2)
    return int(Decimal(amount["value"]).scaleb(digits)), amount["currency_code"]


class Platforms:
    def __init__(self, path: str) -> None:
        self.lock = threading.Lock()
        self.db = sqlite3.connect(path, check_same_thread=False, isolation_level=None)
        self.db.execute("CREATE TABLE IF NOT EXISTS payments (id PRIMARY KEY, order_id, paid_at)")
        self.db.execute("CREATE TABLE IF NOT EXISTS moves (payment, id, at, amount, PRIMARY KEY (payment, id))")

    def remember(self, payment: str, order: str | None, paid_at: Time | None) -> tuple[str | None, Time | None]:
        """Stores the order and time of a new payment. Returns those of the payment's first event."""
        with self.lock:
            self.db.execute("INSERT INTO payments VALUES (?, ?, ?) ON CONFLICT DO NOTHING", (payment, order, paid_at))
            return self.db.execute("SELECT order_id, paid_at FROM payments WHERE id = ?", (payment,)).fetchone()

    def succeeded(self, payment: str, order: str | None, amount: int, currency: str, paid_at: Time | None) -> Event:
        order, paid_at = self.remember(payment, order, paid_at)
        return {"type": "payment.succeeded", "payment_id": payment, "order_id": order, "amount": amount,
                "currency": currency, "paid_at": paid_at}

    def refunded(self, payment: str, move: str, at: Time, amount: int, currency: str, less: int = 0) -> Event:
        """Stores one refund or dispute, named by `move`, and reports the total of the payment.

        `amount` is what this refund or dispute has taken so far: 0 if the refund failed or the dispute was won.
        With `less`, only that part of the stored amount failed.
        """
        with self.lock:
            self.db.execute("INSERT INTO moves VALUES (?, ?, ?, ?) ON CONFLICT (payment, id) DO UPDATE SET at = excluded.at,"
                            " amount = CASE WHEN ? > 0 THEN max(0, amount - ?) ELSE excluded.amount END"
                            " WHERE excluded.at > at OR excluded.at = at AND ? = 0",
                            (payment, move, seconds(at), amount, less, less, less))
            total, = self.db.execute("SELECT sum(amount) FROM moves WHERE payment = ?", (payment,)).fetchone()
            order = self.db.execute("SELECT order_id FROM payments WHERE id = ?", (payment,)).fetchone()
            now = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
        return {"type": "payment.refunded", "payment_id": payment, "order_id": order and order[0], "refunded_amount": total,
                "currency": currency, "as_of": now}

    def stripe(self, event: Event) -> Event:
        """Translates a Stripe event."""
        kind, at, thing = event["type"], event["created"], event["data"]["object"]
        if kind == "charge.captured" or kind == "charge.succeeded" and thing["captured"]:
            return self.succeeded(thing["id"], thing["metadata"].get("order_id"), thing["amount_captured"], thing["currency"],
                                  thing["created"])
        if kind == "charge.refunded" and thing["captured"]:
            never_captured = thing["amount"] - thing["amount_captured"]
            return self.refunded(thing["id"], "refunds", at, thing["amount_refunded"] - never_captured, thing["currency"])
        if kind == "refund.failed" or kind == "refund.updated" and thing["status"] == "canceled":
            return self.refunded(thing["charge"], "refunds", at, 0, thing["currency"], less=thing["amount"])
        if kind in ("charge.dispute.funds_withdrawn", "charge.dispute.funds_reinstated"):
            away = thing["amount"] if kind.endswith("withdrawn") else 0
            return self.refunded(thing["charge"], thing["id"], at, away, thing["currency"])
        return {"type": kind}

    def adyen(self, item: Event) -> Event:
        """Translates an Adyen NotificationRequestItem."""
        kind, at, amount, currency = item["eventCode"], item["eventDate"], item["amount"]["value"], item["amount"]["currency"]
        payment = item.get("originalReference") or item["pspReference"]
        if str(item["success"]).lower() != "true":
            return {"type": kind}
        if kind == "CANCEL_OR_REFUND":
            kind = "REFUND" if item["additionalData"]["modification.action"] == "refund" else "CANCELLATION"
        if kind == "AUTHORISATION":
            self.remember(payment, item["merchantReference"], at)
        if kind == "CAPTURE" or kind == "AUTHORISATION" and not CAPTURES_BY_HAND:
            if self.db.execute("SELECT 1 FROM moves WHERE payment = ? AND id = 'capture'", (payment,)).fetchone():
                return self.refunded(payment, "capture", at, 0, currency)  # the retry of a failed capture
            return self.succeeded(payment, item["merchantReference"], amount, currency, None)
        if kind == "CAPTURE_FAILED":
            return self.refunded(payment, "capture", at, amount, currency)
        if kind in ("REFUND", "CHARGEBACK", "SECOND_CHARGEBACK", "PREARBITRATION_LOST") or \
                kind == "CANCELLATION" and not CAPTURES_BY_HAND:  # reported as paid, but it will never be captured
            return self.refunded(payment, item["pspReference"], at, amount, currency)
        if kind in ("REFUND_FAILED", "REFUNDED_REVERSED", "CHARGEBACK_REVERSED", "PREARBITRATION_WON"):
            return self.refunded(payment, item["pspReference"], at, 0, currency)
        return {"type": kind}

    def paypal(self, event: Event) -> Event:
        """Translates a PayPal event."""
        kind, at, thing = event["event_type"], event["create_time"], event["resource"]
        # The link "up" leads from a capture to its authorisation, and from a refund to its capture.
        parent: Any = next((link["href"].rpartition("/")[2] for link in thing.get("links", ()) if link["rel"] == "up"), None)
        if kind == "PAYMENT.AUTHORIZATION.CREATED":
            self.remember(thing["id"], thing.get("custom_id"), thing["create_time"])
        elif kind == "PAYMENT.CAPTURE.COMPLETED":
            authorised = self.db.execute("SELECT paid_at FROM payments WHERE id = ?", (parent,)).fetchone()
            return self.succeeded(thing["id"], thing.get("custom_id"), *paypal_money(thing["amount"]),
                                  authorised[0] if authorised else thing["create_time"])
        elif kind == "PAYMENT.CAPTURE.REFUNDED":
            return self.refunded(parent, thing["id"], at, *paypal_money(thing["amount"]))
        elif kind == "PAYMENT.CAPTURE.REVERSED":
            return self.refunded(parent or thing["id"], "reversal", at, *paypal_money(thing["amount"]))
        elif kind == "CUSTOMER.DISPUTE.RESOLVED" and \
                thing["dispute_outcome"]["outcome_code"] in ("RESOLVED_SELLER_FAVOUR", "RESOLVED_WITH_PAYOUT",
                                                             "CANCELED_BY_BUYER"):
            return self.refunded(thing["disputed_transactions"][0]["seller_transaction_id"], "reversal", at, 0,
                                 thing["dispute_amount"]["currency_code"])
        return {"type": kind}

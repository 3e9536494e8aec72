#!/usr/bin/env python3
"""Receives the webhooks of a fictional payment platform and reports them to holdfast.

    . .demo/env; PLATFORM_SECRET=secret python3 examples/payments/payment_adapter.py PORT

The program listens on PORT of the loopback address. To use it with a real platform, change is_genuine and translate;
platforms.py has the translation for Stripe, Adyen and PayPal. See docs/guides/payments.md.

Environment:
    HOLDFAST_URL                    the gateway
    HOLDFAST_PAYMENT_SECRET_FILE    the secret with which holdfast's payment events are signed
    PLATFORM_SECRET                 the secret with which the platform signs its webhooks
"""
from __future__ import annotations

import base64
import hashlib
import hmac
import json
import os
import sys
import time
import urllib.error
import urllib.request
from decimal import Decimal
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Event = dict[str, Any]

MINOR_DIGITS = {"JPY": 0, "KRW": 0, "KWD": 3}  # decimal places of the currencies that you accept, where they are not 2
with open(os.environ["HOLDFAST_PAYMENT_SECRET_FILE"]) as file:
    SECRET = base64.b64decode(file.readline().strip().removeprefix("whsec_"))


def is_genuine(headers: Message, body: bytes) -> bool:
    """Verifies the platform's signature."""
    expected = hmac.new(os.environ["PLATFORM_SECRET"].encode(), body, hashlib.sha256).hexdigest()
    return hmac.compare_digest(expected, headers.get("X-Platform-Signature", ""))


def translate(event: Event) -> Event:
    """Turns the platform's event into a payment event. Only captured charges and refunds move money."""
    if event["event"] not in ("charge.captured", "charge.refunded"):
        return {"type": event["event"]}
    charge = event["charge"]
    payment = {"payment_id": charge["id"], "order_id": charge.get("reference"), "currency": charge.get("currency")}
    if event["event"] == "charge.refunded":  # the field "refunded" is the total so far
        return {"type": "payment.refunded", "refunded_amount": minor_units(charge.get("refunded"), charge.get("currency")),
                **payment}
    return {"type": "payment.succeeded", "amount": minor_units(charge.get("amount"), charge.get("currency")),
            "paid_at": charge.get("captured_at"), **payment}


def minor_units(amount: Any, currency: Any) -> int | str | None:
    """Converts an amount to minor units. An invalid amount is passed on as text, so that holdfast still lists the payment."""
    try:
        units = Decimal(amount).scaleb(MINOR_DIGITS.get(currency.upper(), 2))
        return int(units) if units == int(units) else str(amount)
    except (ArithmeticError, AttributeError, TypeError, ValueError):
        return amount and str(amount)


def report(event_id: str, payment: Event) -> tuple[int, bytes]:
    """Signs and sends a payment event. Returns the status and body of holdfast's response."""
    body, now = json.dumps(payment).encode(), str(int(time.time()))
    signature = hmac.new(SECRET, f"{event_id}.{now}.".encode() + body, hashlib.sha256).digest()
    request = urllib.request.Request(os.environ["HOLDFAST_URL"] + "/v1/payments/events", body, {
        "Content-Type": "application/json", "webhook-id": event_id, "webhook-timestamp": now,
        "webhook-signature": "v1," + base64.b64encode(signature).decode()})
    try:
        with urllib.request.urlopen(request, timeout=20) as answer:
            return answer.status, answer.read()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read()
    except OSError as error:  # holdfast is unreachable: 503 makes the platform retry
        return 503, str(error).encode()


class Adapter(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = 401, b"wrong signature"
        if is_genuine(self.headers, body):
            event = json.loads(body, parse_float=Decimal)  # 19.99 is not exact in binary
            status, answer = report(event["id"], translate(event))
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Adapter).serve_forever()

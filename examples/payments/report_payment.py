#!/usr/bin/env python3
"""Reports one successful payment to holdfast, as a payment platform would, and prints the response.

    . .demo/env; python3 examples/payments/report_payment.py PAYMENT_ID ORDER_ID AMOUNT CURRENCY

AMOUNT is in minor units: 1900 for 19.00 EUR. The exit status is 0 only if the payment paid the order.
The function `report` in payment_adapter.py signs and sends the event.
"""
import argparse
import json
import sys

from payment_adapter import report


def main() -> int:
    parser = argparse.ArgumentParser(description="Reports one successful payment to holdfast.")
    parser.add_argument("payment_id", help="the platform's id for this payment; a retry uses the same id")
    parser.add_argument("order_id")
    parser.add_argument("amount", type=int, help="in minor units: 1900 for 19.00 EUR")
    parser.add_argument("currency", help="such as EUR")
    payment = vars(parser.parse_args())
    status, response = report(payment["payment_id"], {"type": "payment.succeeded", **payment})
    print(response.decode())
    return 0 if status == 200 and json.loads(response)["outcome"] == "paid" else 1


if __name__ == "__main__":
    sys.exit(main())

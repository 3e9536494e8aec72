#!/usr/bin/env python3
"""A gateway without buyers, such as the one for administration, counts the orders that other gateways place.

    cluster_orders.py BUILD
"""

import harness
from cluster import Cluster

ORDERS = 7


def main():
    with Cluster(harness.build(), nodes=1, gateway_options=["--workers", "2"]) as c:
        stage = c.stage
        stage.wait_ready()
        c.shop("drop", "A", ORDERS)
        idle = stage.ports
        c.start_gateway()
        stage.wait_ready()
        statuses = [stage.place("drop", f"u{n}", f"k{n}").status for n in (0, *range(ORDERS + 1))]
        assert statuses[:-1] == [201] * (ORDERS + 1) and statuses[-1] == 409, statuses  # a retry and a refusal do not count
        stage.ports = idle

        def counted():
            orders = stage.expect(200, "GET", "/v1/cluster", who="admin", listener="admin").json["orders"]
            return orders if sum(orders["cluster_placed"]) >= ORDERS else None
        orders = c.wait("the orders of the other gateway", counted)
        assert sum(orders["cluster_placed"]) == ORDERS and sum(orders["placed"]) == 0, orders


if __name__ == "__main__":
    main()

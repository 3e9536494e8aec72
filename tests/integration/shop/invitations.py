#!/usr/bin/env python3
"""Members first, then everybody: who can get the right to order, over HTTP and with holdfastctl.

Usage: invitations.py BUILD
"""
import json
import pathlib
import time

import harness
from clients.times import at
from cluster import Cluster

SOON_S = 3600


def change(c: Cluster, sale: str, **fields: object) -> None:
    c.stage.expect(200, "PATCH", f"/v1/sales/{sale}", fields, who="admin", listener="admin")


def granted_by(c: Cluster, sale: str) -> str | None:
    """What a buyer's page is told; None: nothing, for users can ask."""
    return c.stage.expect(200, "GET", f"/v1/sales/{sale}/me", who="user:ann").json["sale"].get("eligibility_granted_by")


def put_back(c: Cluster, sale: str, *, who: str | None = "admin", **fields: object) -> bool:
    """What a program reads, changes and writes. Whether that was a change."""
    read = c.stage.expect(200, "GET", f"/v1/sales/{sale}?consistency=strong", who=who, listener="admin" if who else "public")
    put = c.stage.expect(200, "PUT", f"/v1/sales/{sale}", {**read.json, **fields}, who="admin", listener="admin",
                         headers={"If-Match": read.headers["etag"]})
    return put.json["version"] != read.json["version"]


def ask(c: Cluster, sale: str, user: str) -> tuple[int, str | None]:
    answer = c.stage.call("POST", f"/v1/sales/{sale}/eligibilities", who="user:" + user)
    return answer.status, (answer.json or {}).get("code")


def order(c: Cluster, sale: str, user: str) -> tuple[int, str | None]:
    answer = c.stage.call("POST", "/v1/orders", {"sale_id": sale, "lines": [{"sku": "A", "quantity": 1}]}, who="user:" + user,
                          key=f"{sale}-{user}-{time.monotonic_ns()}")
    return answer.status, (answer.json or {}).get("code")


def state(c: Cluster, sale: str, user: str) -> tuple[str, str | None]:
    answer = c.stage.expect(200, "GET", f"/v1/sales/{sale}/me?consistency=strong", who="user:" + user).json
    return answer["state"], answer.get("until")


def members_first(c: Cluster) -> None:
    opens = at(SOON_S)
    c.stage.put_sale("members", ["A"], eligibility_required=True, open_to_all_at=opens, draft=True)
    assert ask(c, "members", "eve") == (404, "NOT_FOUND")
    c.stage.expect(201, "POST", "/v1/sales/members/eligibilities", {"user_id": "ann"}, who="backend")  # in the draft
    change(c, "members", draft=False)
    assert granted_by(c, "members") == "shop"
    refused = c.stage.call("POST", "/v1/sales/members/eligibilities", who="user:eve")
    assert (refused.status, refused.code, refused.json["eligibility_granted_by"]) == (403, "NOT_ELIGIBLE", "shop"), refused.body
    assert "open_to_all_at" in refused.json["detail"], refused.body
    assert state(c, "members", "eve") == ("soon", opens)  # and no right is offered
    assert order(c, "members", "eve") == (403, "NOT_ELIGIBLE")
    assert ask(c, "members", "ann") == (200, None)
    assert state(c, "members", "ann")[0] == "open"
    assert order(c, "members", "ann") == (201, None)
    change(c, "members", open_to_all_at=at(-1))
    refused = c.stage.call("POST", "/v1/sales/members/eligibilities", who="user:eve")  # who needs none gets none
    assert refused.code == "NOT_ELIGIBLE" and "everyone can order" in refused.json["detail"], refused.body
    assert order(c, "members", "eve") == (201, None)


def what_is_named(c: Cluster) -> None:
    """Who grants follows from open_to_all_at until somebody names it; what GET tells can be put back."""
    s = c.stage
    s.put_sale("own", ["A"], eligibility_required=True)
    assert granted_by(c, "own") is None and ask(c, "own", "bob") == (201, None)
    assert not put_back(c, "own") and not put_back(c, "own", who=None)
    assert put_back(c, "own", who=None, open_to_all_at=at(SOON_S))
    assert granted_by(c, "own") == "shop" and ask(c, "own", "eve") == (403, "NOT_ELIGIBLE")
    change(c, "own", eligibility_granted_by="users")
    assert granted_by(c, "own") == "users" and ask(c, "own", "eve") == (201, None)
    assert not put_back(c, "own") and granted_by(c, "own") == "users"
    change(c, "own", eligibility_granted_by=None)
    assert granted_by(c, "own") == "shop"
    change(c, "own", open_to_all_at=None)  # so nobody is let in who was not
    assert state(c, "own", "dan") == ("exhausted", None) and ask(c, "own", "dan") == (403, "NOT_ELIGIBLE")
    assert not put_back(c, "own") and granted_by(c, "own") == "shop"
    wrong = s.call("PATCH", "/v1/sales/own", {"eligibility_granted_by": "me"}, who="admin", listener="admin")
    assert (wrong.status, wrong.json["field"]) == (400, "/eligibility_granted_by"), wrong.body


def what_is_meant(c: Cluster) -> None:
    """A sale that opens to all later has members first, whoever forgets to say that they need a right."""
    c.stage.put_sale("meant", ["A"], open_to_all_at=at(SOON_S))
    c.stage.put_sale("later", ["A"])
    assert order(c, "later", "eve") == (201, None)
    change(c, "later", open_to_all_at=at(SOON_S))
    c.ctl("sale", "put", "typed", "--currency", "EUR", "--offer", "A=1", "--opens", "now", "--closes", "+1h", "--open-to-all",
          "+30m")
    pathlib.Path(c.path("sale.json")).write_text(json.dumps({
        "offers": [{"sku": "A", "unit_price": 1}], "currency": "EUR", "opens_at": "2020-01-01T00:00:00Z",
        "closes_at": "2120-01-01T00:00:00Z", "open_to_all_at": at(SOON_S)}), encoding="utf-8")
    c.ctl("sale", "put", "filed", "--file", c.path("sale.json"))
    for who in (None, "admin"):  # which read that nobody needs a right
        c.stage.put_sale(f"read-by-{who}", ["A"])
        assert put_back(c, f"read-by-{who}", who=who, open_to_all_at=at(SOON_S))
    for sale in ("meant", "later", "typed", "filed", "read-by-None", "read-by-admin"):
        assert order(c, sale, "bob") == (403, "NOT_ELIGIBLE"), sale
        change(c, sale, open_to_all_at=None, eligibility_required=False)
        assert order(c, sale, "bob") == (201, None), sale


def on_the_command_line(c: Cluster) -> None:
    def get() -> str:
        return c.ctl_json("sale", "get", "cli")["eligibility_granted_by"]

    c.ctl("sale", "put", "cli", "--currency", "EUR", "--offer", "A=1", "--opens", "now", "--closes", "+1h",
          "--eligibility-required", "--eligibility-granted-by", "shop")
    assert get() == "shop" and ask(c, "cli", "eve") == (403, "NOT_ELIGIBLE")
    c.ctl("eligibility", "grant", "cli", "ann")
    assert order(c, "cli", "ann") == (201, None)
    c.ctl("sale", "put", "cli", "--reset", "eligibility-granted-by")
    assert get() is None and ask(c, "cli", "eve") == (201, None)
    c.ctl("sale", "put", "cli", "--open-to-all", "+30m")
    assert get() == "shop" and ask(c, "cli", "dan") == (403, "NOT_ELIGIBLE")
    c.ctl("sale", "put", "cli", "--reset", "open-to-all")
    assert get() == "shop" and ask(c, "cli", "dan") == (403, "NOT_ELIGIBLE")


def main() -> None:
    with Cluster(harness.build(), nodes=1) as c:
        c.stage.put_sku("A", 100)
        members_first(c)
        what_is_named(c)
        what_is_meant(c)
        on_the_command_line(c)
    print("only whom the shop invites comes first")


if __name__ == "__main__":
    main()

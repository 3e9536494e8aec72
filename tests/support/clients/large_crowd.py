"""Enough waiting buyers that a gateway lets each page read its status only every five minutes."""
from clients.times import unix_time
from gateway_harness import Stage

LARGE_CROWD = 6100  # 6,000, and some more because users can share a hash
BATCH = 10


def interval_ms(status: dict) -> int:
    """The part of the wait that follows from the size of the crowd, without the random delay."""
    return round((unix_time(status["watch"]["until"]) - unix_time(status["time"])) * 1000)


def refresh_ms(status: dict) -> int:
    """How long the gateway lets the page with this status wait."""
    return interval_ms(status) + int(status["watch"]["delay_ms"])


def gather_crowd(stage: Stage) -> None:
    """The gateway then counts the crowd for at least five minutes. More buyers come if it begins a new count meanwhile."""
    if stage.call("GET", "/v1/sales/crowd").status == 404:
        stage.put_sku("crowd", 0)
        stage.put_sale("crowd", ["crowd"])
    with stage.connect("public") as wire:
        for first in range(0, 2 * LARGE_CROWD, BATCH):
            users = [stage.authorization(f"user:crowd-{first + number}") for number in range(BATCH)]
            wire.send(b"".join(stage.request_bytes("GET", "/v1/sales/crowd/me", None, user) for user in users))
            answers = [wire.read() for _ in users]
            if first >= LARGE_CROWD and interval_ms(answers[-1].json) >= 300000:
                return
    raise AssertionError(f"the gateway does not treat the crowd as large: {answers[-1].body!r}")

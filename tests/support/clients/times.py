"""Times in the form of the API: 2026-11-22T20:00:00.000Z."""
import datetime
import time


def timestamp(unix_time_s: float) -> str:
    moment = datetime.datetime.fromtimestamp(unix_time_s, datetime.timezone.utc)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def at(seconds: float) -> str:
    """So many seconds from now."""
    return timestamp(time.time() + seconds)


def unix_time(text: str) -> float:
    return datetime.datetime.fromisoformat(text).timestamp()

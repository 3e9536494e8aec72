"""What Chromium does for a buyer who opens the sale page with an empty cache, waits for minutes, and orders.

tests/bench/whole_path.py sends this, and tests/integration/https/buyer_connections.py compares it with the browser.
"""
import re
import urllib.parse

CONNECT, RESUME = "connect", "resume"  # a new connection with a full handshake, or with a resumed one
ORDER = "/v1/orders"
POLLS = 3  # of the public sale in 150 s; two to four, depending on the moment at which the page reads its status again


def files_of(html: str, sale: str) -> list[str]:
    return [urllib.parse.urljoin(f"/s/{sale}", link) for link in re.findall(r'(?:href|src)="(\.\./pages/[^"]+)"', html)]


def steps(sale: str, files: list[str], http2: bool) -> list[str]:
    """Connections and paths. Chromium opens two connections before it knows whether one is enough."""
    page, view, me = f"/s/{sale}", f"/v1/sales/{sale}", f"/v1/sales/{sale}/me"
    first, second, *others = files
    arrival = ([CONNECT, CONNECT, page, *files] if http2 else
               [CONNECT, page, CONNECT, first, RESUME, second, RESUME, *others])
    return [*arrival, me, RESUME, *[view] * POLLS, me, ORDER, me]

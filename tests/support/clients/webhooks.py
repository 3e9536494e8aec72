"""An HTTP server that receives webhooks, keeps them, and answers as the test says.

    with WebhookServer(lambda request: 500 if request.path == "/bad" else 204) as server:
        cluster.ctl("webhook", "add", "shop", server.url + "/good")
        wait("an event", lambda: server.requests)
"""
import base64
import contextlib
import hmac
import http.server
import socket
import ssl
import sys
import threading
import traceback
from collections.abc import Callable, Sequence
from email.message import Message
from typing import NamedTuple

HANG = "hang"  # The server never answers.
CUT = "cut"    # The server closes the connection without an answer.


def sign(secret: str, identifier: str, timestamp: str, body: bytes) -> str:
    """The signature for the header webhook-signature. The secret has the form whsec_…."""
    key = base64.b64decode(secret.removeprefix("whsec_"))
    return "v1," + base64.b64encode(hmac.digest(key, f"{identifier}.{timestamp}.".encode() + body, "sha256")).decode()


class Request(NamedTuple):
    path: str
    headers: Message
    body: bytes

    def signature_by(self, secret: str) -> str:
        return sign(secret, self.headers["webhook-id"], self.headers["webhook-timestamp"], self.body)

    def signatures(self) -> list[str]:
        return self.headers.get("webhook-signature", "").split()


class Response(NamedTuple):
    status: int
    headers: dict[str, str] = {}
    body: bytes = b""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "WebhookServer"

    def setup(self) -> None:
        super().setup()
        self.server.connections.add(self.connection)

    def do_POST(self) -> None:
        request = Request(self.path, self.headers, self.rfile.read(int(self.headers["content-length"])))
        self.server.requests.append(request)
        response = self.server.respond(request)
        if response == HANG:
            self.server.closing.wait()
        if isinstance(response, str):
            self.close_connection = True
            return
        if isinstance(response, int):
            response = Response(response)
        self.send_response(response.status)
        for name, value in response.headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(response.body)))
        self.end_headers()
        self.wfile.write(response.body)

    def log_message(self, *_: object) -> None:
        pass


class WebhookServer(http.server.ThreadingHTTPServer):
    """Serves from its creation until close(). respond(request) returns a status, a Response, HANG or CUT.

    tls: the files of a certificate for localhost and of its key."""
    request_queue_size = 128

    def __init__(self, respond: Callable[[Request], int | Response | str] = lambda request: 204, address: str = "127.0.0.1",
                 port: int = 0, tls: Sequence[str] | None = None) -> None:
        super().__init__((address, port), Handler)
        self.respond = respond
        self.requests: list[Request] = []
        self.connections: set[socket.socket] = set()
        self.closing = threading.Event()
        self.url = f"http://{address}:{self.server_port}"
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            # The connection's own thread does the handshake.
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
            self.url = f"https://localhost:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, request: object, client_address: object) -> None:
        """Tests kill relays, so a broken connection is not worth a traceback."""
        if not isinstance(sys.exc_info()[1], OSError):
            traceback.print_exc()

    def close(self) -> None:
        """Cuts off all clients, as if the server had been killed."""
        self.closing.set()
        self.shutdown()
        self.server_close()
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def __exit__(self, *_: object) -> None:
        self.close()

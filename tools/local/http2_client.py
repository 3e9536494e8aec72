"""An HTTP/2 client that shows every stream. It needs the package python3-h2, so import it only where it is used."""
from __future__ import annotations

import dataclasses
import socket
import ssl
from collections.abc import Iterable
from typing import Any

import h2.config
import h2.connection
import h2.events

from gateway_harness import Answer
from processes import PATIENCE_S


@dataclasses.dataclass
class Stream:
    fields: dict[str, str] = dataclasses.field(default_factory=dict)
    body: bytes = b""
    has_ended: bool = False
    was_continued: bool = False  # by status 100
    reset: int | None = None     # the error code


class Http2:
    """One connection. It sends any field, also an invalid one, and checks everything that it receives."""

    def __init__(self, port: int, tls: ssl.SSLContext, source: str = "127.0.0.1", timeout_s: float = PATIENCE_S) -> None:
        """tls: it must offer h2."""
        plain = socket.create_connection(("127.0.0.1", port), timeout_s, (source, 0))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = tls.wrap_socket(plain, server_hostname="127.0.0.1")
        if self.socket.selected_alpn_protocol() != "h2":
            self.close()
            raise ConnectionError("the gateway does not offer HTTP/2")
        self.session = h2.connection.H2Connection(h2.config.H2Configuration(
            header_encoding="latin-1", validate_outbound_headers=False, normalize_outbound_headers=False))
        self.streams: dict[int, Stream] = {}
        self.opens_windows = True
        self.goaway: int | None = None  # the error code
        self.session.initiate_connection()
        self.flush()

    def __enter__(self) -> "Http2":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.socket.close()

    def flush(self) -> None:
        self.socket.sendall(self.session.data_to_send())

    def begin(self, method: str, path: str, fields: Iterable[tuple[str, str]] = (), has_body: bool = False) -> int:
        """Queues the head of a request, and returns its stream."""
        number: int = self.session.get_next_available_stream_id()
        head = [(":method", method), (":scheme", "https"), (":authority", "localhost"), (":path", path), *fields]
        self.session.send_headers(number, [(name.lower().encode(), value.encode("latin-1")) for name, value in head],
                                  end_stream=not has_body)
        self.streams[number] = Stream()
        return number

    def send_body(self, number: int, body: bytes) -> None:
        """Sends the rest of a request as the windows allow, unless the stream is reset meanwhile."""
        while self.streams[number].reset is None:
            size = min(len(body), self.session.local_flow_control_window(number), self.session.max_outbound_frame_size)
            if body and size == 0:
                self.receive()
                continue
            self.session.send_data(number, body[:size], end_stream=size == len(body))
            self.flush()
            body = body[size:]
            if not body:
                return

    def start(self, method: str, path: str, fields: Iterable[tuple[str, str]] = (), body: bytes | None = None) -> int:
        number = self.begin(method, path, fields, has_body=body is not None)
        if body is not None:
            self.send_body(number, body)
        self.flush()
        return number

    def receive(self) -> None:
        """Waits for more frames."""
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionError("the gateway closed the connection")
        for event in self.session.receive_data(data):
            self._take(event)
        if self.goaway is None:
            self.flush()

    def _take(self, event: Any) -> None:
        # With isinstance, mypy would use the annotations of newer h2 releases, in which every field can be None.
        kind = type(event)
        if kind is h2.events.ConnectionTerminated:
            self.goaway = event.error_code
        elif kind is h2.events.InformationalResponseReceived:
            self.streams[event.stream_id].was_continued = True
        elif kind is h2.events.ResponseReceived:
            self.streams[event.stream_id].fields = dict(event.headers)
        elif kind is h2.events.DataReceived:
            self.streams[event.stream_id].body += event.data
            if self.opens_windows:
                self.session.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif kind is h2.events.StreamEnded:
            self.streams[event.stream_id].has_ended = True
        elif kind is h2.events.StreamReset:
            self.streams[event.stream_id].reset = event.error_code

    def answer(self, number: int) -> Answer:
        """Waits for the whole response."""
        stream = self.streams[number]
        while not stream.has_ended:
            if stream.reset is not None:
                raise ConnectionResetError(f"the gateway reset the stream with code {stream.reset}")
            self.receive()
        fields = {name: value for name, value in stream.fields.items() if name != ":status"}
        return Answer(int(stream.fields[":status"]), fields, stream.body)

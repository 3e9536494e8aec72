"""The connection of a Caller to a gateway with --http2."""
from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from gateway_harness import Stage


class Http2Connection:
    """Like http.client's connections, it has `sock` once it is connected. Every failure is an OSError."""

    def __init__(self, port: int, stage: "Stage", timeout_s: float) -> None:
        self.port, self.stage, self.timeout_s = port, stage, timeout_s
        self.sock: object = None

    def connect(self) -> None:
        from http2_client import Http2  # only this needs python3-h2
        self.client = Http2(self.port, self.stage.http2_context(), timeout_s=self.timeout_s)
        self.sock = self.client.socket

    def close(self) -> None:
        if self.sock is not None:
            self.client.close()

    def ask(self, method: str, path: str, body: bytes | None, fields: dict[str, str]) -> tuple[int, dict[str, str], bytes]:
        import h2.exceptions
        try:
            answer = self.client.answer(self.client.start(method, path, fields.items(), body))
        except h2.exceptions.ProtocolError as error:  # the library accepts no frame after a GOAWAY
            raise ConnectionError(error) from error
        self.client.streams.clear()
        return answer.status, answer.headers, answer.body

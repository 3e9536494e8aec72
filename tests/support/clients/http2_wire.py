"""Sends requests that are written as HTTP/1.1 over HTTP/2, so that one table of cases serves both protocols."""
from gateway_harness import Answer
from http2_client import Http2


class Http2Wire(Http2):
    """It has the methods of a Wire for one whole request at a time."""

    def send(self, request: bytes) -> None:
        head, _, body = request.partition(b"\r\n\r\n")
        first, *lines = head.decode("latin-1").split("\r\n")
        method, path = first.removesuffix(" HTTP/1.1").split(" ", 1)
        fields = [(name, value.strip()) for name, _, value in (line.partition(":") for line in lines)]
        self.latest = self.start(method, path, fields, body or None)

    def read(self, head_only: bool = False) -> Answer:
        answer = self.answer(self.latest)
        assert not (head_only and answer.body), "the response to HEAD has a body"
        return answer

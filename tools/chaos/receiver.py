#!/usr/bin/env python3
"""Whom the relays of a stand deliver to: writes down every event that comes, then answers as it is told.

    receiver.py PORT SECRET ANSWER EVENTS

SECRET    a file with the webhook's secret as JSON
ANSWER    a file with 200, 500, 503, "hang" (no answer until it says something else) or "cut" (the connection ends), as
          JSON; read for each event
EVENTS    a file that gets a line of JSON for each event, in the order in which they came, before they are answered:
          id, type, subject, sequence, time, body as sent, answer; wrong: what is wrong with its signature or form

A process of its own, so that those who ask a busy cluster and this do not wait for each other. It is killed and
started again by faults: a line is one write, so what was answered is in the file. What it refuses: to judge. Whether
all came, and in order, says check/outbox.py.
"""
import asyncio
import base64
import hashlib
import hmac
import json
import os
import pathlib
import sys
import time

AGE_S = 300  # a signature may be so old, as receivers are told to take it
LOOK_S = 0.05


def key_of(secret):
    return base64.b64decode(secret.strip().removeprefix("whsec_"))


class Receiver:
    def __init__(self, secret, answer, events):
        self.key = key_of(json.loads(pathlib.Path(secret).read_text()))
        self.answer_path = answer
        self.events = os.open(events, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC, 0o644)

    def answer(self):
        with open(self.answer_path, encoding="utf-8") as f:
            return json.load(f)

    def wrong(self, headers, body):
        """What a receiver that follows docs/guides/events.md would refuse, or None."""
        name, sent = headers.get("webhook-id", ""), headers.get("webhook-timestamp", "")
        mac = hmac.new(self.key, f"{name}.{sent}.".encode() + body, hashlib.sha256).digest()
        if "v1," + base64.b64encode(mac).decode() not in headers.get("webhook-signature", "").split():
            return "its signature is wrong"
        if abs(time.time() - int(sent)) > AGE_S:
            return f"it was signed at {sent}, now it is {time.time():.0f}"
        return None if name == headers.get("ce-id") else f"ce-id is {headers.get('ce-id')}"

    def note(self, headers, body, answer):
        line = {"id": headers.get("webhook-id"), "type": headers.get("ce-type"), "subject": headers.get("ce-subject"),
                "sequence": headers.get("ce-sequence"), "time": headers.get("ce-time"),
                "body": body.decode("utf-8", "replace"), "answer": answer}
        if wrong := self.wrong(headers, body):
            line["wrong"] = wrong
        os.write(self.events, (json.dumps(line, separators=(",", ":")) + "\n").encode())

    async def connection(self, reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")[1:-2]
                headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in head)}
                body = await reader.readexactly(int(headers["content-length"]))
                answer = self.answer()
                self.note(headers, body, answer)
                while answer == "hang" and self.answer() == answer:
                    await asyncio.sleep(LOOK_S)
                if not isinstance(answer, int):
                    break
                writer.write(f"HTTP/1.1 {answer} told so\r\nContent-Length: 0\r\n\r\n".encode())
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            pass  # a relay that ended
        finally:
            writer.transport.abort()


async def main(port, *files):
    receiver = Receiver(*files)
    server = await asyncio.start_server(receiver.connection, "127.0.0.1", int(port), backlog=128)
    print("listening", file=sys.stderr, flush=True)
    async with server:
        await server.serve_forever()


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))

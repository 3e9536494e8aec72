"""A private nats-server with JetStream, and as much of its protocol as a test needs to see what is stored there."""
import json
import pathlib
import re
import signal
import socket
import ssl
import sys
import tempfile

from processes import PATIENCE_S, Process, free_port
from skips import require_program

PROXY = str(pathlib.Path(__file__).parents[2] / "tools/chaos/proxy.py")


class Nats:
    """One connection; requests one after the other."""

    def __init__(self, port, token="", tls=False, user=""):
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        while self.socket.recv(1) != b"\n":  # INFO
            pass
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            self.socket = context.wrap_socket(self.socket)
        self.file = self.socket.makefile("rb")
        words = {"verbose": False, "headers": True, "no_responders": True, "auth_token": token,
                 "user": user, "pass": user}
        self.socket.sendall(f"CONNECT {json.dumps(words)}\r\nSUB _ANSWER 1\r\nPING\r\n".encode())
        while self.file.readline() != b"PONG\r\n":
            pass

    def request(self, subject, body=b""):
        """(headers as text, body) of the answer."""
        self.socket.sendall(f"PUB {subject} _ANSWER {len(body)}\r\n".encode() + body + b"\r\n")
        while True:
            words = self.file.readline().split()
            assert words, "the server ended the connection"
            if words[0] == b"PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] in (b"MSG", b"HMSG"):
                size, head = int(words[-1]), int(words[-2]) if words[0] == b"HMSG" else 0
                data = self.file.read(size + 2)[:size]
                return data[:head].decode(), data[head:]

    def api(self, call, /, **words):
        answer = json.loads(self.request(f"$JS.API.{call}", json.dumps(words).encode())[1])
        assert "error" not in answer, answer
        return answer

    def close(self):
        self.socket.close()


class NatsServer:
    """tls: files of a certificate and its key. users: their names, which are their passwords, too, and what each may do, as
    the server's configuration has it; "admin", who may do everything, is there then."""

    def __init__(self, token="", tls=(), users=None):
        self.token, self.tls, self.user = token, tls, "admin" if users else ""
        self.proxy = None
        program = require_program("nats-server")
        self.dir = tempfile.TemporaryDirectory(prefix="holdfast-nats.")  # pylint: disable=consider-using-with
        self.port = free_port()
        self.url = f"nats://127.0.0.1:{self.port}"
        self.argv = [program, "-a", "127.0.0.1", "-p", str(self.port)]
        self.argv += ["--auth", token] if token else []
        self.argv += ["-c", self.write_rights(users)] if users else ["-js", "-sd", self.dir.name]
        self.argv += ["--tls", "--tlscert", tls[0], "--tlskey", tls[1]] if tls else []
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def write_rights(self, users):
        path = pathlib.Path(self.dir.name, "users.conf")
        rights = {"admin": {"publish": ">", "subscribe": ">"}, **users}
        users = [{"user": name, "password": name, "permissions": may} for name, may in rights.items()]
        path.write_text(json.dumps({"jetstream": {"store_dir": self.dir.name}, "authorization": {"users": users}}),
                        encoding="ascii")
        return str(path)

    def change_rights(self, users):
        """While it runs: connections stay."""
        self.write_rights(users)
        self.process.child.send_signal(signal.SIGHUP)
        self.process.wait_for("Reloaded server configuration")

    def start(self):
        self.process = Process("nats-server", self.argv)
        self.process.wait_for("Server is ready")

    def from_afar(self, delay_ms):
        """The URL by which its answers come so much later."""
        control, port = pathlib.Path(self.dir.name, "proxy.json"), free_port()
        control.write_text(json.dumps({"generation": 1, "rules": [{"from": 1, "to": 0, "delay_ms": delay_ms}]}),
                           encoding="ascii")
        self.proxy = Process("proxy", [sys.executable, PROXY, "1", str(control),
                                       f"127.0.0.1:{port}=127.0.0.1:{self.port}=clients"])
        self.proxy.wait_for("listening")
        return f"nats://127.0.0.1:{port}"

    def client(self):
        return Nats(self.port, self.token, bool(self.tls), self.user)

    def make_stream(self, name="events", **config):
        client = self.client()
        client.api(f"STREAM.CREATE.{name}", name=name, **{"subjects": ["holdfast.>"], "storage": "file", **config})
        client.close()

    def messages(self, name="events"):
        """(subject, headers, body) of all that the stream holds, in its order."""
        client = self.client()
        client.socket.sendall(b"SUB _ALL 2\r\n")
        state = client.api(f"STREAM.INFO.{name}")["state"]
        found = []
        for sequence in range(state["first_seq"], state["last_seq"] + 1):
            head, body = client.request(f"$JS.API.DIRECT.GET.{name}", json.dumps({"seq": sequence}).encode())
            headers = dict(re.findall(r"^([\w-]+): *(.*?)\r$", head, re.MULTILINE))
            found.append((headers["Nats-Subject"], headers, body))
        client.close()
        return found

    def count(self, name="events"):
        client = self.client()
        messages = client.api(f"STREAM.INFO.{name}")["state"]["messages"]
        client.close()
        return messages

    def close(self):
        self.process.stop()
        if self.proxy:
            self.proxy.stop()
        self.dir.cleanup()

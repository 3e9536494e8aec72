"""A gateway in front of one node, callers of every kind, and an HTTP client that sees every byte.

Standard library only.
"""
import base64
import contextlib
import gzip
import hashlib
import hmac
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import struct
import tempfile
import time
import uuid

import programs
from certificates import Authority
from holdfastctl import Holdfastctl
from link_keys import LinkKeys
from processes import PATIENCE_S, Process, free_port, wait_until


class Answer:
    def __init__(self, status, headers, body):
        self.status = status
        self.headers = headers  # lower-case name -> value
        self.body = body
        self.json = None
        if "json" in headers.get("content-type", "") and body:
            packed = headers.get("content-encoding") == "gzip"
            self.json = json.loads(gzip.decompress(body) if packed else body)

    @property
    def code(self):
        return self.json.get("code") if isinstance(self.json, dict) else None


class Wire:
    """One connection. Reads answers strictly; a byte that should not be there is an error."""

    def __init__(self, port, source="127.0.0.1", host="127.0.0.1", tls=None):
        """source: any address of 127.0.0.0/8, to be another client; "" for another host. tls: an SSLContext."""
        self.socket = socket.create_connection((host, port), PATIENCE_S, (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket, server_hostname=host)
        self.buffer = b""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def send(self, data):
        self.socket.sendall(data)

    def end(self):
        socket.socket.shutdown(self.socket, socket.SHUT_WR)  # an SSLSocket's own method would stop decrypting

    def close(self):
        self.socket.close()

    def _more(self):
        data = self.socket.recv(65536)
        if not data:
            raise EOFError("the gateway closed the connection")
        self.buffer += data

    def read(self, head_only=False):
        while b"\r\n\r\n" not in self.buffer:
            self._more()
        head, self.buffer = self.buffer.split(b"\r\n\r\n", 1)
        lines = head.decode("latin-1").split("\r\n")
        found = re.fullmatch(r"HTTP/1\.1 (\d{3}) [ -~]+", lines[0])
        assert found, f"status line {lines[0]!r}"
        headers = {}
        for line in lines[1:]:
            name, colon, value = line.partition(": ")
            assert colon and re.fullmatch(r"[A-Za-z-]+", name), f"header line {line!r}"
            assert name.lower() not in headers or name == "Link", f"{name} is there twice"
            headers[name.lower()] = value
        status = int(found[1])
        if status == 100:
            return self.read(head_only)
        size = 0 if head_only or status in (204, 304) else int(headers["content-length"])
        while len(self.buffer) < size:
            self._more()
        body, self.buffer = self.buffer[:size], self.buffer[size:]
        return Answer(status, headers, body)

    def at_end(self):
        """Waits until the gateway closes; returns what came before that."""
        left = self.buffer
        try:
            while True:
                data = self.socket.recv(65536)
                if not data:
                    return left
                left += data
        except ConnectionResetError:
            return left


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


# Of nodes: several on one host cannot all have the default port. Versions without that listener pass over it.
NODE_ENVIRONMENT = {"HOLDFAST_LISTEN_HTTP": "127.0.0.1:0"}


class Stage(Holdfastctl):
    """Node, gateway, secrets."""
    https_workers = False  # every stage serves HTTPS with two workers; see tests/support/clusters/gateway.py

    def __init__(self, gateway, node, options=(), folder=None, secrets=None, cluster_key=False):
        """folder: where secrets and data are, kept at the end; None: a new one, removed at the end. secrets: what
        secrets() said of a stage in that folder, to be it again. cluster_key: the old cluster key instead of credentials."""
        super().__init__(gateway and programs.path(pathlib.Path(gateway).resolve().parents[1], "holdfastctl"))
        self.keep_folder = folder is not None
        self.folder = folder or tempfile.mkdtemp(prefix="holdfast-gateway-")
        if secrets is not None:
            cluster_key = os.path.exists(LinkKeys.in_folder(self.folder, cluster_key=True).node_file)
        self.link_keys = LinkKeys.in_folder(self.folder, cluster_key)
        if secrets is not None:
            self.keys, self.user_secret, self.cluster_id = secrets["keys"], secrets["user"], secrets["cluster_id"]
            self.payment_secret = bytes.fromhex(secrets["payment"])
        else:
            self.keys = {role: f"{role}-key-{uuid.uuid4().hex}" for role in
                         ("admin", "backend", "viewer", "payments", "support", "finance", "manager", "warehouse",
                          "operator", "shop")}
            self.keys["backend2"] = f"backend2-key-{uuid.uuid4().hex}"
            self.user_secret = os.urandom(24).hex()
            self.payment_secret = os.urandom(32)
            self.cluster_id = str(uuid.uuid4())
            self.write_secrets()
        self.options = options
        self.gateway_path = gateway
        self.node_path = node
        self.node_port = free_port()
        self.raft_port = free_port()
        self.processes = []
        self.node = self.gateway = None
        self.authority = self.tls = None
        if self.https_workers:
            self.options = [*self.options, "--workers", "2"]
            self.use_https()

    def __enter__(self):
        """Starts nothing. At the end, a process that crashed or complained is an AssertionError."""
        return self

    def __exit__(self, *_):
        wrong = self.close()
        if wrong:
            raise AssertionError("\n".join(wrong))

    def use_https(self):
        """Gateways that start from now on serve HTTPS, and connect() uses it."""
        self.authority = Authority(self.path("authority"))
        if not os.path.exists(self.path("tls.pem")):
            self.authority.issue(self.path("tls.pem"), self.path("tls.key"))
        self.options = [*self.options, "--tls-cert-file", self.path("tls.pem"), "--tls-key-file", self.path("tls.key")]
        self.tls = self.authority.client_context()
        self.tls.set_ecdh_curve("prime256v1")  # the host may prefer a group that costs a further round trip

    def http2_context(self):
        """For http2_client.Http2."""
        context = self.authority.client_context()
        context.set_alpn_protocols(["h2"])
        return context

    def secrets(self):
        """All that another process needs to be this stage: JSON."""
        return {"keys": self.keys, "user": self.user_secret, "payment": self.payment_secret.hex(),
                "cluster_id": self.cluster_id}

    def path(self, name):
        return os.path.join(self.folder, name)

    def _write(self, name, text):
        programs.write_private(self.path(name), text)

    def write_secrets(self):
        self.link_keys.create()
        for name, text in {"api-keys": programs.api_keys_text(self.keys).rstrip(),
                           "user.secret": self.user_secret, "payment.secret": programs.webhook_secret(self.payment_secret)}.items():
            self._write(name, text + "\n")

    def start_node(self):
        if os.path.basename(self.node_path) == "fake_node":
            argv = [self.node_path, self.link_keys.node_file, str(self.node_port)]
        else:
            argv = [*programs.node_argv(self.node_path, 1, self.path("node"), self.cluster_id, self.link_keys.node_options(),
                                        [f"1=127.0.0.1:{self.raft_port}/127.0.0.1:{self.node_port}"]), "--new-cluster"]
        self.node = Process("node", argv, environment=NODE_ENVIRONMENT)
        self.processes.append(self.node)

    def gateway_argv(self, nodes, listen="127.0.0.1:0", listen_admin="127.0.0.1:0", number=1):
        """nodes: addresses. number: which gateway of the cluster it is; each has its own credential."""
        files = [self.link_keys.gateway(number), *map(self.path, ("api-keys", "user.secret", "payment.secret"))]
        return [*programs.gateway_argv(self.gateway_path, listen, listen_admin, nodes, *files), *self.options]

    def start_gateway(self, *options, nodes=None, environment=None):
        self.gateway = Process("gateway", [*self.gateway_argv(nodes or [f"127.0.0.1:{self.node_port}"]), *options],
                               environment=environment)
        self.processes.append(self.gateway)
        self.ports = {kind: int(self.gateway.wait_for(rf"listening kind={kind} .*port=(\d+)")[1])
                      for kind in ("public", "admin")}
        return self.gateway

    def start(self):
        self.start_node()
        self.start_gateway()
        self.wait_ready()

    def wait_ready(self):
        if not wait_until(lambda: self.call("GET", "/readyz").status == 200, every_s=0.02):
            raise AssertionError(f"never ready: {self.call('GET', '/readyz?verbose').body}\n" +
                                 "\n".join(self.node.lines[-20:]))

    def close(self):
        """Ends all; returns what is wrong with how they ended."""
        wrong = []
        for p in reversed(self.processes):
            running = p.child.poll() is None
            code = p.stop()
            if running and code != 0 and not (code == -signal.SIGTERM and
                                              os.path.basename(self.node_path) == "fake_node"):
                wrong.append(f"{p.name} ended with {code}")
            wrong += [f"{p.name}: {line}" for line in p.complaints()]
            if wrong:
                wrong += p.lines[-15:]
        if not self.keep_folder:
            shutil.rmtree(self.folder, ignore_errors=True)
        return wrong

    # ---- callers ----

    def ctl_environment(self):
        """For the node of start_node(). The stage of a Cluster has none: use the cluster's ctl."""
        return {"HOLDFAST_ENDPOINTS": f"127.0.0.1:{self.node_port}", "HOLDFAST_CLUSTER_KEY_FILE": self.link_keys.admin(),
                **super().ctl_environment()}

    def user_token(self, user, **changes):
        claims = {"sub": user, "exp": int(time.time()) + 3600}
        header = changes.pop("header", {"alg": "HS256", "typ": "JWT"})
        secret = changes.pop("secret", self.user_secret)
        claims.update(changes)
        signed = base64url(json.dumps(header).encode()) + "." + base64url(json.dumps(claims).encode())
        mac = hmac.new(secret.encode(), signed.encode(), hashlib.sha256).digest()
        return signed + "." + base64url(mac)

    def authorization(self, who):
        """admin | backend | … | user:NAME | expired:NAME | early:NAME | forged:NAME | none:NAME | nobody."""
        if who in (None, "nobody"):
            return {}
        kind, _, name = who.partition(":")
        now = int(time.time())
        users = {"user": {}, "expired": {"exp": now - 60}, "early": {"nbf": now + 600}, "forged": {"secret": "x" * 48},
                 "none": {"header": {"alg": "none"}}}
        token = self.user_token(name, **users[kind]) if kind in users else self.keys[who]
        if kind == "none":
            token = token.rsplit(".", 1)[0] + "."  # without a signature
        return {"Authorization": "Bearer " + token}

    def signature(self, event, body, offset=0, **changes):
        timestamp = str(int(time.time()) + offset)
        secret = changes.get("secret", self.payment_secret)
        mac = hmac.new(secret, f"{event}.{timestamp}.".encode() + body, hashlib.sha256).digest()
        return {"webhook-id": event, "webhook-timestamp": timestamp,
                "webhook-signature": "v1," + base64.b64encode(mac).decode()}

    # ---- calls ----

    def url(self, listener):
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.ports[listener]}"

    def connect(self, listener, source="127.0.0.1"):
        return Wire(self.ports[listener], source, tls=self.tls)

    def request_bytes(self, method, path, body=None, headers=None):
        lines = [f"{method} {path} HTTP/1.1", "Host: localhost"]
        names = {n.lower() for n in (headers or {})}
        for name, value in (headers or {}).items():
            if value is not None:
                lines.append(f"{name}: {value}")
        if body is not None:
            if "content-type" not in names:
                lines.append("Content-Type: application/json")
            if "content-length" not in names and "transfer-encoding" not in names:
                lines.append(f"Content-Length: {len(body)}")
        return "\r\n".join(lines).encode("latin-1") + b"\r\n\r\n" + (body or b"")

    def call(self, method, path, body=None, who=None, key=None, headers=None, listener="public", reset=False, wire=None):
        """reset: end the connection with a reset, so that its port is free at once instead of after a minute.
        wire: a connection of connect() to use instead of a new one; it stays open."""
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
        all_headers = dict(self.authorization(who))
        if key is not None:
            all_headers["Idempotency-Key"] = f'"{key}"'
        all_headers.update(headers or {})
        with contextlib.nullcontext(wire) if wire else self.connect(listener) as wire:
            if reset:
                wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            wire.send(self.request_bytes(method, path, body, all_headers))
            return wire.read(head_only=method == "HEAD")

    def expect(self, status, *args, **kwargs):
        answer = self.call(*args, **kwargs)
        assert answer.status == status, f"{args}: {answer.status} {answer.body!r}, expected {status}"
        return answer

    def metrics_text(self):
        return self.expect(200, "GET", "/metrics", listener="admin").body.decode()

    def items(self, path):
        """All of a list, page after page, by strong reads."""
        path += ("&" if "?" in path else "?") + "consistency=strong&limit=500"
        found, cursor = [], ""
        while cursor is not None:
            more = f"&cursor={cursor}" if cursor else ""
            page = self.expect(200, "GET", path + more, who="backend", listener="admin").json
            found += page["items"]
            cursor = page.get("next_cursor")
        return found

    # ---- a shop ----

    def put_sku(self, sku, units):
        self.expect(201, "PUT", f"/v1/skus/{sku}", {"title": sku}, who="admin", listener="admin",
                    headers={"If-None-Match": "*"})
        if units:
            self.expect(201, "POST", f"/v1/skus/{sku}/adjustments", {"delta": units}, who="admin",
                        key=f"stock-{sku}", listener="admin")

    def put_sale(self, sale, skus, **changes):
        body = {"title": sale, "currency": "EUR", "opens_at": "2020-01-01T00:00:00Z",
                "closes_at": "2120-01-01T00:00:00Z", "orders_per_user_max": 100,
                "offers": [{"sku": s, "unit_price": 250} for s in skus]}
        body.update(changes)
        return self.expect(201, "PUT", f"/v1/sales/{sale}", body, who="admin", listener="admin",
                           headers={"If-None-Match": "*"})

    def place(self, sale, user, key, sku="A", quantity=1, reset=False, wire=None):
        return self.call("POST", "/v1/orders", {"sale_id": sale, "user_id": user,
                                                "lines": [{"sku": sku, "quantity": quantity}]},
                         who="backend", key=key, reset=reset, wire=wire)

    def pay(self, order, event, amount, currency="EUR", **fields):
        body = json.dumps({"type": "payment.succeeded", "order_id": order, "amount": amount,
                           "currency": currency, **fields}).encode()
        return self.call("POST", "/v1/payments/events", body, headers=self.signature(event, body))

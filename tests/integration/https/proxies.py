"""Behind a real HAProxy, Caddy or nginx, one visitor's bad requests do not fail the orders that are under way.

    proxies.py BUILD [NAME …]        only the cases with these names, such as caddy-uploads
"""
import contextlib
import functools
import pathlib
import socket
import struct

import harness
import programs
from clients.metrics import metric
from clients.web import fetch
from clusters.signals import frozen
from gateway_harness import Stage, Wire
from processes import Process, free_port, wait

BUILD = harness.build()
STRANGER = "127.0.0.2"
BUYERS = 10

HAPROXY = """global
  maxconn 500
  nbthread 1
  tune.bufsize %(buffer)d
  tune.http.maxhdr 3000
listen shop
  mode http
  timeout connect 30s
  timeout client 5m
  timeout server 5m
  retries 0
  option forwardfor
  option abortonclose
  http-reuse %(reuse)s
  bind 127.0.0.1:%(port)d
  server gateway 127.0.0.1:%(gateway)d ssl ca-file %(authority)s alpn h2
"""
CADDY = """{
  admin off
  auto_https off
}
http://:%(port)d {
  bind 127.0.0.1
  reverse_proxy https://127.0.0.1:%(gateway)d {
    transport http {
      tls_trusted_ca_certs %(authority)s
    }
  }
}
"""
NGINX = """daemon off; master_process off; pid pid; error_log stderr;
events {}
http {
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  client_max_body_size 5m;
  large_client_header_buffers 4 128k;
  upstream gateway { server 127.0.0.1:%(gateway)d max_fails=0; keepalive 16; }
  server {
    listen 127.0.0.1:%(port)d;
    location / {
      proxy_pass https://gateway;
      proxy_http_version 1.1;
      proxy_request_buffering off;
      proxy_set_header Connection "";
      proxy_set_header X-Forwarded-For $remote_addr;
    }
  }
}
"""


class Proxy:
    """It retries no order, so that a lost connection shows."""

    def __init__(self, stack, stage, name):
        self.stack, self.stage, self.port = stack, stage, free_port()
        file = stage.path("proxy.conf")
        text, argv = {
            "haproxy": (HAPROXY, ["haproxy", "-db", "-f", file]),
            "caddy": (CADDY, ["caddy", "run", "--adapter", "caddyfile", "--config", file]),
            "nginx": (NGINX, ["nginx", "-e", "stderr", "-p", stage.folder, "-c", file]),
        }[name.removesuffix("_sharing")]
        reuse, buffer = ("always", 65536) if name == "haproxy_sharing" else ("safe", 16384)
        pathlib.Path(file).write_text(text % {"port": self.port, "gateway": stage.ports["public"], "reuse": reuse,
                                              "buffer": buffer, "authority": stage.authority.file})
        process = Process(name, argv, environment={"XDG_CONFIG_HOME": stage.folder, "XDG_DATA_HOME": stage.folder})
        stack.callback(process.child.kill)
        wait("the proxy answers", self.is_live)

    def is_live(self):
        with contextlib.suppress(OSError):
            return status_of(self.send("GET", "/livez")) == 200

    def send(self, method, path, body=None, headers=None, source=STRANGER):
        wire = self.stack.enter_context(Wire(self.port, source))
        with contextlib.suppress(ConnectionError):  # a refusal need not wait for the rest
            wire.send(self.stage.request_bytes(method, path, body, headers))
        return wire

    def order(self, number):
        return self.send("POST", "/v1/orders", b'{"sale_id": "S", "lines": [{"sku": "A", "quantity": 1}]}',
                         {**self.stage.authorization(f"user:{number}"), "Idempotency-Key": "k"}, f"127.0.1.{number + 1}")


def status_of(wire):
    return int(wire.socket.recv(12, socket.MSG_WAITALL).split()[1])


def in_flight(stage):
    return metric(stage, "holdfast_http_requests_in_flight") - 1


def headers(proxy):
    """The proxy refuses some of them itself."""
    cookies = [f"c{number}=1" for number in range(2000)]
    for fields in ({"X-Pad": "~" * 70000}, {"X-Pad": "~" * 12000}, {"Cookie": "; ".join(cookies)},
                   {"Cookie": "\r\nCookie: ".join(cookies)}, {"X-Control": "a\x01b"}):
        for _ in range(5):
            with contextlib.suppress(ConnectionResetError):
                assert status_of(proxy.send("GET", "/livez", None, fields)) in (400, 431, 500, 502)


def uploads(proxy):
    for _ in range(20):
        proxy.send("POST", "/shop/upload", bytes(4_000_000), {"Content-Length": 4_000_001})
    wait("uploads are refused", lambda: metric(proxy.stage, 'holdfast_shed_total{reason="buffers"}') > 0)


def resets(proxy):
    for _ in range(20):
        wires = [proxy.send("POST", "/shop/upload", b"x", {"Content-Length": 2}) for _ in range(50)]
        wait("the requests have arrived", lambda: in_flight(proxy.stage) == BUYERS + 50, every_s=0.01)
        for wire in wires:
            wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            wire.close()
        wait("they are cancelled", lambda: in_flight(proxy.stage) == BUYERS, every_s=0.01)


def unread(proxy):
    """The responses are more than the kernel buffers."""
    for _ in range(8):
        wire = proxy.send("GET", "/openapi.json")
        wire.send(proxy.stage.request_bytes("GET", "/openapi.json") * 50)
    for _ in range(50):
        fetch(f"http://127.0.0.1:{proxy.port}/openapi.json", status=200)


def check(name, disturb):
    options = ["--http2", "--trusted-proxies", "127.0.0.1", "--wait", "60s", "--body-timeout", "10m", "--write-timeout", "10m",
               "--forward", f"/shop/ http://127.0.0.1:{free_port()}"]
    with contextlib.ExitStack() as stack:
        stage = stack.enter_context(Stage(programs.path(BUILD, "holdfast-gateway"), programs.path(BUILD, "holdfastd"), options))
        stage.use_https()
        stage.start()
        stage.put_sku("A", 100)
        stage.put_sale("S", ["A"])
        proxy = Proxy(stack, stage, name)
        with frozen(stage.node.pid):
            orders = [proxy.order(number) for number in range(BUYERS)]
            wait("the orders are under way", lambda: in_flight(stage) == BUYERS)
            if name in ("caddy", "haproxy_sharing"):
                assert metric(stage, "holdfast_http_connections") < BUYERS, "the orders share no connection"
            disturb(proxy)
        statuses = [status_of(wire) for wire in orders]
        assert statuses == [201] * BUYERS, statuses
        assert status_of(proxy.order(BUYERS)) == 201


# A visitor who does not read stalls a shared connection within HAProxy, which is why gateways.md advises against sharing.
DISTURBANCES = {
    "haproxy": (headers, uploads, unread),
    "haproxy_sharing": (headers, uploads, resets),
    "caddy": (headers, uploads, resets, unread),
    "nginx": (headers, uploads, unread),
}
CASES = {f"{name}-{disturb.__name__}": functools.partial(check, name, disturb)
         for name, disturbances in DISTURBANCES.items() for disturb in disturbances}

if __name__ == "__main__":
    harness.run_cases(CASES)

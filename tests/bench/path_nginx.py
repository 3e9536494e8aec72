"""nginx in whole_path.py: the baselines N and T, and a copy of a visit's answers."""
import contextlib
import dataclasses
import http.client
import pathlib
import re
import ssl
import urllib.parse
from collections.abc import Iterator, Sequence

import peers
from path_load import Request, Server

NOT_COPIED = {"server", "date", "content-length", "content-type", "connection"}
CONFIGURATION = """daemon off; worker_processes {workers}; worker_rlimit_nofile 8192; pid {d}/pid; error_log {d}/error; {modules}
""" + peers.HTTP + """{http}
server {{ listen 127.0.0.1:{port} reuseport backlog=4096 {tls}; {server} }} }}
"""
# What the gateway negotiates with the same client: TLS 1.3, X25519, AES-128-GCM, and tickets instead of a session cache.
TLS = """ssl http2; ssl_certificate {chain}; ssl_certificate_key {key}; ssl_protocols TLSv1.2 TLSv1.3;
ssl_ecdh_curve X25519:P-256; ssl_prefer_server_ciphers on;
ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384;
ssl_session_cache off; ssl_session_tickets on; ssl_conf_command NumTickets 1"""


@dataclasses.dataclass(frozen=True)
class Certificate:
    chain: str
    key: str
    authority: str

    def connect(self, url: str) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(urllib.parse.urlsplit(url).netloc, timeout=20,
                                           context=ssl.create_default_context(cafile=self.authority))

    def negotiated(self, url: str) -> str:
        with contextlib.closing(self.connect(url)) as connection:
            connection.connect()
            return f"{connection.sock.version()} {connection.sock.cipher()[0]}"


@contextlib.contextmanager
def server(tls: Certificate | None, locations: str, http_block: str = "", modules: str = "",
           workers: int = 1) -> Iterator[Server]:
    with peers.nginx_server(CONFIGURATION, "https" if tls else "http", workers=workers, modules=modules, http=http_block,
                            tls=TLS.format(chain=tls.chain, key=tls.key) if tls else "", server=locations) as url:
        yield Server(str(url), {"nginx": url.pid})


def constant(tls: Certificate | None) -> contextlib.AbstractContextManager[Server]:
    return server(tls, """location / { return 201 '{"order_id":"0J00000000000","status":"pending_payment"}'; }""")


def send(connection: http.client.HTTPSConnection, request: Request, token: str) -> tuple[http.client.HTTPResponse, bytes]:
    headers = {name: re.sub("@+", token, value).replace("#", "0") for name, value in request.headers.items()}
    connection.request(request.method, request.path, request.body or None,
                       {**headers, "Content-Type": "application/json"} if request.body else headers)
    answer = connection.getresponse()
    return answer, answer.read()


def quoted(text: str) -> str:
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"


def location(path: str, answer: http.client.HTTPResponse, body: bytes, file: pathlib.Path) -> str:
    """Compressed bodies come from a file that nginx keeps open, and the others from its configuration."""
    headers = "".join(f"add_header {name} {quoted(value)} always;" for name, value in answer.getheaders()
                      if name.lower() not in NOT_COPIED)
    if answer.getheader("Content-Encoding") or len(body) > 3000:
        file.write_bytes(body)
        content = f"alias {file}; etag off;"
    else:
        content = f"return {answer.status} {quoted(body.decode())};"
    return f"location = {path} {{ types {{ }} default_type {quoted(answer.headers['Content-Type'])}; {headers} {content} }}\n"


@contextlib.contextmanager
def copy_of(url: str, tls: Certificate, visit: Sequence[Request], token: str) -> Iterator[Server]:
    """Answers the requests of a visit with the bytes that the server at the URL sends."""
    with peers.folder() as files:
        with contextlib.closing(tls.connect(url)) as connection:
            locations = [location(request.path, *send(connection, request, token), files / str(number))
                         for number, request in enumerate({request.path: request for request in visit}.values())]
        with server(tls, "".join(locations), "open_file_cache max=100; server_tokens off;") as copy:
            yield copy

"""nginx with the packaged cache rules, in front of one gateway, over plain HTTP."""
import contextlib
import pathlib
import socket
import tempfile
from collections.abc import Iterator

from processes import Process, free_port, wait

RULES = pathlib.Path(__file__).resolve().parents[3] / "packaging/examples/nginx/cache-rules.conf"
LOGGED_HEADERS = ("Accept-Encoding", "Accept-Language", "Authorization", "Origin", "Holdfast-First-Try",
                  "Access-Control-Request-Headers")
CONFIGURATION = """daemon off; master_process off; pid pid; error_log stderr warn;
events {{ worker_connections 4096; }}
http {{
    log_format requests "$request_method|$request_uri|{headers}";
    access_log {log};
    keepalive_requests 100000000; keepalive_timeout 1h;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    proxy_cache_path cache keys_zone=holdfast_cache:1m;
    upstream holdfast {{ server 127.0.0.1:{gateway_port}; keepalive 128; keepalive_timeout 30s; }}
    server {{
        listen 127.0.0.1:{port} backlog=4096;
        proxy_http_version 1.1;
        proxy_set_header Connection "";
        proxy_set_header Host $http_host;
        add_header X-Cache $upstream_cache_status;
        include "{rules}";
        location / {{ proxy_pass http://holdfast; }}
    }}
}}
"""


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def cache_before(gateway_port: int, log: pathlib.Path | None = None) -> Iterator[int]:
    """Yields the port of the cache. The log gets the method, path and LOGGED_HEADERS of each request."""
    port = free_port()
    headers = "|".join("$http_" + name.lower().replace("-", "_") for name in LOGGED_HEADERS)
    configuration = CONFIGURATION.format(port=port, gateway_port=gateway_port, rules=RULES, headers=headers,
                                         log=f'"{log}" requests' if log else "off")
    with tempfile.TemporaryDirectory(prefix="holdfast-cache-") as folder:
        pathlib.Path(folder, "nginx.conf").write_text(configuration)
        nginx = Process("nginx", ["nginx", "-p", folder, "-c", "nginx.conf"])
        try:
            wait("nginx listens", lambda: is_listening(port))
            yield port
        finally:
            nginx.stop()

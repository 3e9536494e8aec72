"""The peers that holdfast is measured against: each is started privately on a free loopback port in a
directory of its own, loaded, and stopped. measure.py uses them; alone: peers.py NAME [SECONDS].

    redis     Redis + Lua in one script: check, one per user, deduct, append to a stream;
              append-only file synced every second
    etcd      three members, one transaction per order over the JSON gateway; no stock counter at all
    postgres  hot-row UPDATE and INSERT in one transaction, synced

Each result has the rate, and in "us" the processor time of one answer: microseconds of each process.
"""
import base64
import contextlib
import dataclasses
import json
import os
import pathlib
import pwd
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "tools/local"))
from processes import free_port  # noqa: E402


def free_ports(count):
    return [free_port() for _ in range(count)]


@contextlib.contextmanager
def folder():
    path = tempfile.mkdtemp(prefix="holdfast-bench.", dir="/var/tmp")
    os.chmod(path, 0o755)
    try:
        yield pathlib.Path(path)
    finally:
        shutil.rmtree(path, ignore_errors=True)


@contextlib.contextmanager
def running(*command, **options):
    process = subprocess.Popen([str(c) for c in command], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                               stdin=subprocess.DEVNULL, **options)
    try:
        yield process
    finally:
        process.terminate()
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def wait_port(port):
    for _ in range(200):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 1):
            return
        time.sleep(0.05)
    raise RuntimeError(f"nothing listens at port {port}")


def used_ticks(pid: int) -> tuple[int, int]:
    """Of a process with all its threads, those of io_uring too; and of its children that have ended."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii", errors="replace").rpartition(")")[2].split()
    return int(fields[11]) + int(fields[12]), int(fields[13]) + int(fields[14])


def used_s(pid: int) -> float:
    """Processor time of a process and of all that it has started."""
    while True:
        own, ended = used_ticks(pid)
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a child ended meanwhile: count again
            children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()
            living = sum(used_s(int(child)) for child in children)
            if used_ticks(pid)[1] == ended:
                return (own + ended) / os.sysconf("SC_CLK_TCK") + living


def with_cost(pids: dict[str, int], run: Callable[[], dict[str, Any]]) -> dict[str, Any]:
    """What run returns, which has "requests", and in "us" the microseconds that each of the processes needed for one."""
    before = {name: used_s(pid) for name, pid in pids.items()}
    result = run()
    return {**result, "us": {name: (used_s(pid) - before[name]) * 1e6 / result["requests"] for name, pid in pids.items()}}


def output(*command, **options):
    return subprocess.run([str(c) for c in command], check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def wrk_result(text: str) -> dict[str, Any]:
    """What result.lua prints."""
    found = re.search(r"^RESULT (.*)$", text, re.M)
    assert found is not None, text
    return dict(json.loads(found[1]))


def require_success(failed: int, requests: int) -> None:
    """A figure of refusals, as from a full cluster, would mislead. A system that is too busy may refuse a few requests."""
    if failed > requests / 100:
        raise SystemExit(f"WRONG: {failed} of {requests} requests did not get the expected response")


def require_orders(answers: dict[str, int]) -> None:
    """answers: the number of responses with each code, as holdfast-bench reports them."""
    requests = sum(answers.values())
    require_success(requests - answers.get("OK", 0), requests)


def wrk(url, connections, seconds, script, environment=None):
    while True:  # a busy machine may need longer for the first answer
        text = output("wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s", script, url,
                      env={**os.environ, **(environment or {})}, timeout=seconds + 60)
        result = wrk_result(text)
        if result["rate"] > 0 or seconds > 60:
            return result
        seconds *= 2


HTTP = """events {{ worker_connections 4096; }}
http {{ access_log off; keepalive_requests 100000000; default_type application/json;
client_body_temp_path {d}/b; proxy_temp_path {d}/p; fastcgi_temp_path {d}/f; uwsgi_temp_path {d}/u; scgi_temp_path {d}/s;
"""
NGINX = "daemon off; worker_processes 1; pid {d}/pid; error_log {d}/error;\n" + HTTP + """
server {{ listen 127.0.0.1:{port} reuseport; location / {{
return 201 '{{"order_id":"0J00000000000","status":"pending_payment"}}'; }} }} }}
"""


class Address(str):
    """A URL that knows the process behind it."""
    def __new__(cls, url, pid):
        address = super().__new__(cls, url)
        address.pid = pid
        return address


@contextlib.contextmanager
def nginx_server(config=NGINX, scheme="http", **values):
    with folder() as d:
        (port,) = free_ports(1)
        (d / "nginx.conf").write_text(config.format(d=d, port=port, **values))
        with running("nginx", "-c", d / "nginx.conf") as server:
            wait_port(port)
            yield Address(f"{scheme}://127.0.0.1:{port}", server.pid)


LUA = """if tonumber(redis.call('GET',KEYS[1]) or 0)<=0 then return -1 end
if redis.call('SADD',KEYS[2],ARGV[1])==0 then return -2 end
redis.call('DECR',KEYS[1])
return redis.call('XADD',KEYS[3],'MAXLEN','~',100000,'*','user',ARGV[1],'sku',ARGV[2],'qty','1')"""


@dataclasses.dataclass
class Redis:
    """Has the script of an order."""
    port: int
    pid: int
    script: str = ""

    def ask(self, *words: str) -> str:
        return output("redis-cli", "-p", self.port, *words).strip()


@contextlib.contextmanager
def redis_server(script: str = LUA) -> Iterator[Redis]:
    with folder() as d:
        (port,) = free_ports(1)
        with running("redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", d, "--appendonly", "yes",
                     "--appendfsync", "everysec", "--save", "") as server:
            wait_port(port)
            found = Redis(port, server.pid)
            found.script = found.ask("script", "load", script)
            yield found


def redis(seconds: int, connections: int = 128) -> dict[str, Any]:
    with redis_server() as server:
        server.ask("set", "stock", str(10**9))

        def run() -> dict[str, Any]:
            requests = 18000 * seconds
            text = output("redis-benchmark", "-p", server.port, "-n", requests, "-c", connections, "-r", 1000000000,
                          "--csv", "EVALSHA", server.script, 3, "stock", "buyers", "orders", "u__rand_int__", "sku")
            row = text.strip().splitlines()[-1].replace('"', "").split(",")
            return {"requests": requests, "rate": float(row[-7]), "p50_ms": float(row[-4]), "p99_ms": float(row[-2])}

        return with_cost({"Redis": server.pid}, run)


ETCD_LUA = """wrk.method="POST"; wrk.headers["Content-Type"]="application/json"
local n, keys = 0, {}
for line in io.lines(os.getenv("KEYS")) do keys[#keys+1] = line end
request = function() n = n + 1; local k = keys[n % #keys + 1]
return wrk.format(nil, "/v3/kv/txn", nil, '{"compare":[{"key":"'..k..'","target":"CREATE","result":"GREATER","create_revision":"-1"}],"success":[{"requestPut":{"key":"'..k..'","value":"eyJzYWxlIjoiczEifQ=="}}]}') end
"""


def etcd(seconds, connections=128):
    with folder() as d, contextlib.ExitStack() as stack:
        ports = free_ports(6)
        clients = [f"http://127.0.0.1:{p}" for p in ports[:3]]
        peers = [f"http://127.0.0.1:{p}" for p in ports[3:]]
        cluster = ",".join(f"n{i}={url}" for i, url in enumerate(peers))
        members = {}
        for i in range(3):
            members[clients[i]] = stack.enter_context(running(
                "etcd", "--name", f"n{i}", "--data-dir", d / str(i), "--listen-client-urls", clients[i],
                "--advertise-client-urls", clients[i], "--listen-peer-urls", peers[i],
                "--initial-advertise-peer-urls", peers[i], "--initial-cluster", cluster,
                "--initial-cluster-state", "new", "--log-level", "error")).pid
        for port in ports[:3]:
            wait_port(port)
        time.sleep(4)
        status = output("etcdctl", "--endpoints=" + ",".join(clients), "endpoint", "status", "-w", "simple",
                        env={**os.environ, "ETCDCTL_API": "3"})
        leader = next(line.split(", ")[0] for line in status.splitlines() if line.split(", ")[4] == "true")
        script = d / "etcd.lua"
        script.write_text(f'dofile("{HERE}/result.lua")\n' + ETCD_LUA)
        run = str(time.time_ns())
        (d / "keys").write_text("\n".join(base64.b64encode(f"order/{run}/{i:06}".encode()).decode()
                                          for i in range(200000)))
        followers = {f"follower {url}": pid for url, pid in members.items() if url != leader}
        result = with_cost({"leader": members[leader], **followers},
                           lambda: wrk(leader, connections, seconds, script, {"KEYS": str(d / "keys")}))
        require_success(result["refused"], result["requests"])
        result["us"]["followers"] = sum(result["us"].pop(name) for name in followers)
        return result


ORDER_SQL = """\\set u random(1,1000000000)
WITH d AS (UPDATE stock SET available=available-1 WHERE sku=1 AND available>0 RETURNING sku)
INSERT INTO orders(user_id,sku,qty,status) SELECT :u,1,1,'pending' FROM d;
"""


# More clients only wait for the hot row: with 32 there are fewer orders, and each costs twice as much.
def postgres(seconds, connections=8):
    binaries = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))[-1]
    options = {"cwd": "/"}
    with folder() as d:
        if os.getuid() == 0:
            user = pwd.getpwnam("postgres")
            os.chown(d, user.pw_uid, user.pw_gid)
            options |= {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}
        output(binaries / "initdb", "-D", d / "data", "-A", "trust", "-U", "postgres", **options)
        settings = f"-k {d} -c listen_addresses= -c shared_buffers=512MB -c max_wal_size=4GB"
        control = [binaries / "pg_ctl", "-D", d / "data", "-s", "-w"]
        subprocess.run([str(c) for c in [*control, "-l", d / "log", "-o", settings, "start"]], check=True,
                       stdout=subprocess.DEVNULL, **options)
        try:
            access = ["-h", d, "-U", "postgres"]
            output("psql", "-q", *access, "-c",
                   f"create table stock(sku int primary key, available bigint); insert into stock values(1,{10**9});"
                   "create table orders(id bigserial primary key, user_id bigint, sku int, qty int, status text,"
                   "created timestamptz default now())", **options)
            (d / "order.sql").write_text(ORDER_SQL)
            command = [binaries / "pgbench", "-n", *access, "-f", d / "order.sql", "-c", connections, "-j", 1, "-M", "prepared"]

            def run():
                rate, longer = None, seconds
                while rate is None:  # a busy machine may need longer for the first transaction
                    text = output(*command, "-T", longer, "postgres", **options)
                    rate, longer = re.search(r"tps = ([\d.]+)", text), 2 * longer
                return {"requests": int(re.search(r"actually processed: (\d+)", text).group(1)), "rate": float(rate.group(1)),
                        "mean_ms": float(re.search(r"latency average = ([\d.]+)", text).group(1))}

            return with_cost({"PostgreSQL": int((d / "data/postmaster.pid").read_text().split()[0])}, run)
        finally:
            subprocess.run([str(c) for c in [*control, "-m", "immediate", "stop"]], check=False, **options)


PEERS = {"redis": redis, "etcd": etcd, "postgres": postgres}

if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in PEERS:
        sys.exit(f"{__doc__}\nusage: peers.py {'|'.join(PEERS)} [SECONDS]")
    print(json.dumps(PEERS[sys.argv[1]](int(sys.argv[2]) if len(sys.argv) > 2 else 8)))

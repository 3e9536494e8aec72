#!/usr/bin/env python3
"""holdfastctl demo: a whole cluster on one machine, under one directory.

    DIR/demo.json    the state: ports, paths, and every process by id and start time
    DIR/env          the same for a shell: . DIR/env; unsets what this cluster does not have
    DIR/secrets/     root key, credentials, API keys, token and webhook secrets; mode 0700
    DIR/log/         one log a process
    DIR/node-N/      data of a node
    DIR/backup/      the continuous backup
    DIR/postgres/    the private PostgreSQL (elsewhere when its user cannot reach DIR: see demo.json); DIR/postgres-b/ the
                     second one
    DIR/lock         held while something is started or stopped here

tools/ctl/cluster/demo.c runs this with a request as JSON in HOLDFAST_DEMO, and prints what comes as JSON on standard output. The
exit status is that of holdfastctl.

What it owns: exactly these files, and the processes in demo.json. What it refuses: to touch a service or a process it did
not start, a fixed port, a directory that has something else in it.

Happy path of up: lock → state and secrets, made once → PostgreSQL, its database and schema → nodes → relay → gateways →
wait until a leader takes commands and the gateways say they are ready → backup → shop. Every step looks first whether it is
done, so that up may be run again after anything.

Failure modes: a process that ends, or a cluster that is not ready in time: the tail of the log that matters is shown,
what this run started is stopped, data stay. A shop that never started is forgotten (demo_shop.py).
"""
from __future__ import annotations

import json
import os
import pathlib
import shlex
import signal
import socket
import subprocess
import sys
import time
import typing

import demo_gateways
import demo_move
import demo_postgres
import demo_shop
import programs
from demo_files import FAILURE, OK, POLL_S, REFUSED, SECOND, Directory, Failed, clean_environment, hint, say
from link_keys import needs_cluster_key
from processes import Child, Group, start_time

GRACE_S = 15  # to end by itself
# In the order in which they depend on each other, so that the last orders still reach the last webhook. PostgreSQL's word
# for "end now, properly" is SIGINT.
STAGES = (("shop", signal.SIGTERM), ("gateway", signal.SIGTERM), ("backup", signal.SIGTERM), ("node-", signal.SIGTERM),
          ("relay", signal.SIGTERM), ("postgres", signal.SIGINT))


class Demo(Directory):
    def __init__(self, request: dict[str, typing.Any]) -> None:
        super().__init__(request["options"], request["typed"])
        self.holdfastctl = os.readlink(f"/proc/{os.getppid()}/exe")  # which started us
        self.started: list[str] = []  # by this run
        self.deadline = 0.0
        self.exit_status = OK

    def read_state(self) -> None:
        super().read_state()
        if demo_move.original_state(self):
            self.state["processes"] = {}

    # ---- processes ----

    def ctl(self, *words: str) -> typing.Any:
        """What holdfastctl says of this cluster; None when it said nothing in JSON."""
        done = subprocess.run([self.holdfastctl, *words, "-o", "json"], env=self.environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        try:
            return json.loads(done.stdout)
        except ValueError:
            return None

    def must(self, *words: str) -> None:
        """The same of a command that changes something; Failed with its words and status."""
        done = subprocess.run([self.holdfastctl, *words], env=self.environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.stderr.write(done.stderr)
            raise Failed("", status=done.returncode)

    def child(self, name: str) -> Child:
        row = self.state["processes"].get(name, {"pid": 0, "start": None})
        return Child(row["pid"], row["start"])

    def is_up(self, name: str) -> bool:
        return self.child(name).poll() is None

    def log(self, name: str) -> str:
        return self.path(f"log/{name}.log")

    def start(self, name: str, argv: list[str], environment: dict[str, str] | None = None) -> None:
        """Unless it runs. It begins when it is recorded: if this program dies before, nobody would find it."""
        if self.is_up(name):
            return
        with open(self.log(name), "ab") as log:
            gate = subprocess.Popen(["/bin/sh", "-c", 'read -r go && exec "$@" </dev/null', "sh", *argv], cwd="/",
                                    stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True,
                                    env=environment or clean_environment())
        assert gate.stdin is not None
        with gate.stdin as go:  # closed without a word: it never begins
            self.state["processes"][name] = {"pid": gate.pid, "start": start_time(gate.pid), "log": self.log(name)}
            self.save()
            go.write(b"go\n")
        self.started.append(name)

    def stop(self, names: typing.Iterable[str]) -> int:
        """Returns how many ran."""
        stopped, killed = 0, 0
        for prefix, number in STAGES:
            children = [c for c in (self.child(name) for name in names if name.startswith(prefix)) if c.poll() is None]
            if prefix == "shop":  # it may be a script that has started a server; it leads its process group
                children = [Group(child.pid, child.started) for child in children]
            for child in children:
                child.send_signal(number)
            give_up = time.monotonic() + GRACE_S
            for child in children:
                try:
                    child.wait(max(0, give_up - time.monotonic()))
                except subprocess.TimeoutExpired:
                    child.kill()
                    child.wait(5)
                    killed += 1
            stopped += len(children)
        if killed:
            say(f"{killed} processes did not exit within {GRACE_S} s and were killed")
        return stopped

    def wanted(self) -> list[str]:
        """Names of all processes that it has when it is up."""
        databases = self.databases()
        names = [*(databases if self.state["postgres"]["mode"] == "private" else []),
                 *(f"node-{n['id']}" for n in self.state["nodes"]), *["relay", "relay-b"][:len(databases)],
                 *demo_gateways.names(self), *["backup"] * self.state.get("backup", False)]
        return names + ["shop"] * demo_shop.has_process(self)

    def program(self, name: str) -> str:
        """In --bin, beside holdfastctl, where the build puts it, where it is installed."""
        beside = pathlib.Path(self.holdfastctl).parent
        given = pathlib.Path(self.state.get("bin", beside))
        places = [given / name, given / programs.BUILT[name], beside / "../.." / programs.BUILT[name],
                  pathlib.Path("/usr/local/bin", name), pathlib.Path("/usr/bin", name)]
        for place in places:
            if os.access(place, os.X_OK):
                return str(place.resolve())
        raise Failed(f"{name} was not found; looked in "
                     f"{', '.join(map(str, places))}", "ninja -C build, or holdfastctl demo up --bin DIR")

    def choose_keys(self) -> None:
        """Changes to the cluster key if --node-config requires it."""
        if self.link_keys().cluster_key or not needs_cluster_key(self.node_settings()):
            return
        if any(self.is_up(f"node-{n['id']}") for n in self.state["nodes"]):
            say("the demo keeps its root key until all of its nodes are stopped")
            return
        users = ["shop", "backup", *demo_gateways.names(self)]  # the nodes will no longer accept their credentials
        self.stop(users)
        for name in users:
            self.state["processes"].pop(name, None)
        self.create_cluster_key()

    def start_nodes(self) -> None:
        s, program = self.state, self.program("holdfastd")
        members = [f"{n['id']}=127.0.0.1:{n['raft_port']}/127.0.0.1:{n['node_port']}" for n in s["nodes"]]
        more = [f"--config={s['node-config']}"] if "node-config" in s else []
        if not s.get("created"):
            more.append("--new-cluster")  # never again: a node that lost its data must refill
        if self.databases():  # in a file: it may have a password
            more.append(f"--postgres-url-file={s['secrets']['postgres_url_file']}")
        if SECOND in s:
            more.append(f"--postgres-servers-file={s[SECOND]['servers_file']}")
        for n in s["nodes"]:
            argv = programs.node_argv(program, n["id"], self.path(f"node-{n['id']}"), s["cluster_id"],
                                      self.link_keys().node_options(), members)
            self.start(f"node-{n['id']}", [*argv, f"--listen-http=127.0.0.1:{n['http_port']}", *more])

    def start_relays(self) -> None:
        files = [self.text("secrets", "postgres_url_file"), self.text(SECOND, "url_file")]
        for name, file, _ in zip(("relay", "relay-b"), files, self.databases()):
            self.start(name, [self.program("holdfast-relay"), f"--listen=127.0.0.1:{self.port(name)}",
                              f"--postgres-url-file={file}", "--timeout=10s"])  # less than GRACE_S

    def start_backup(self) -> None:
        """It keeps little, because a load test writes gigabytes of log."""
        if self.state.get("backup"):
            self.start("backup", [self.holdfastctl, "backup", "run", self.path("backup"), "--keep=1h",
                                  "--cluster-key-file", self.link_keys().credential("operator/backup"),
                                  *["--no-postgres"] * (not self.databases())],
                       {**self.environment(), "PATH": demo_postgres.client_path(self)})

    # ---- readiness ----

    def wait_from_now(self) -> None:
        self.deadline = time.monotonic() + self.options["wait"] / 1000

    def pause(self, name: str, why: str) -> None:
        """A moment; Failed when a process has ended, or (name, why) when the time is over. The shop begins last."""
        dead = next((n for n in self.state["processes"] if (n != "shop" or name == n) and not self.is_up(n)), None)
        if dead is not None:
            raise Failed(f"{dead} has exited", log=self.log(dead))
        if time.monotonic() > self.deadline:
            raise Failed(f"{name} {why}", log=self.log(name))
        time.sleep(POLL_S)

    def wait_ready(self) -> None:
        """Until the cluster takes commands, its events reach PostgreSQL, and gateways and relays are ready."""
        while True:
            nodes = self.ctl("endpoint", "status", "--timeout", "1s") or [{"id": 1}]
            silent = next((n["id"] for n in nodes if not (n.get("ready") and n["leader_id"])), None)
            if silent is None:
                break
            self.pause(f"node-{silent}", "did not become ready in time")
        while self.databases() and not (self.ctl("persist", "status", "--timeout", "1s") or {}).get("connected"):
            self.pause("node-1", "is running, but the cluster cannot connect to PostgreSQL")
        self.wait_http_ready([n for n in self.wanted() if n.startswith(("gateway", "relay"))])

    def wait_http_ready(self, names: list[str]) -> None:
        """A gateway's administration listener accepts plain HTTP from this host, also if it has a certificate."""
        for name in names:
            while not is_ready(self.state[name].get("admin_port", self.state[name]["port"])):
                self.pause(name, "did not become ready in time")

    def settle(self) -> None:
        """What is said once to a cluster that is ready."""
        if not self.databases():
            known = self.ctl("cluster", "database") or {}
            if known and known["database"] != "none":
                self.must("cluster", "database", "none", "--yes")  # else it stops selling when the queue of events is full
        elif SECOND in self.state and not self.state[SECOND].get("shared"):
            shards = len(self.ctl("shard", "list"))
            self.must("shard", "move", f"{shards // 2}-{shards - 1}", "--to", "b")
            self.state[SECOND]["shared"] = True
        self.state["created"] = True
        self.save()

    # ---- commands ----

    def check_same(self) -> None:
        """What was asked for must be what is there: a cluster's size and database are not changed by up."""
        postgres = self.state["postgres"]
        other = next((name for name, same in {
            "nodes": self.options["nodes"] == len(self.state["nodes"]), "no-postgres": postgres["mode"] == "none",
            "no-backup": not self.state.get("backup"),
            "postgres-url": self.options.get("postgres-url") == postgres["url"],
            "postgres-servers": (self.options["postgres-servers"] == 2) == (SECOND in self.state),
        }.items() if name in self.typed and not same), None)
        if other:
            raise Failed(f"the cluster in {self.dir} was created with a different --{other}",
                         f"holdfastctl demo down --wipe --dir {shlex.quote(self.dir)}, or another --dir", REFUSED)

    def up(self) -> dict[str, typing.Any]:
        self.become_owner()
        shop = demo_shop.parse(self.options["shop"]) if "shop" in self.options else None
        demo_postgres.check_installed(self)
        self.open(create=True)
        self.check_same()
        demo_move.follow(self)
        demo_gateways.choose(self)
        was_running = [name for name in self.state["processes"] if self.is_up(name)]
        demo_shop.choose(self, shop or self.state.get("shop"))
        self.wait_from_now()
        already = all(map(self.is_up, self.wanted()))
        # Those that an earlier start has left behind would count as ended while this one waits for PostgreSQL.
        self.state["processes"] = {name: of for name, of in self.state["processes"].items() if self.is_up(name)}
        try:
            if not already:
                self.choose_keys()
                self.write_secrets()
                demo_postgres.up(self)
                self.wait_from_now()  # new databases can take a minute
                self.start_nodes()
                self.start_relays()
                demo_gateways.start(self)
                self.write_env()
            self.wait_ready()
            self.settle()
            self.start_backup()
            demo_shop.start(self)
        except (Failed, OSError) as e:
            (e if isinstance(e, Failed) else Failed(str(e))).tell()
            if self.started:
                self.stop(self.started)
                say(f"the processes that this command started were stopped again; data and logs are in {self.dir}")
            demo_shop.forget_if_never_started(self, was_running)
            raise Failed("", status=e.status if isinstance(e, Failed) else FAILURE) from None
        say("the demo is already running" if already else "the demo is running")
        if self.link_keys().cluster_key:
            say("this demo uses the old cluster key, and links that use it are not encrypted; the default is credentials")
        hint(f". {shlex.quote(self.path('env'))}, then: holdfastctl status")
        return {"dir": self.dir, **{key: self.state["addresses"].get(key) for key in ("url", "admin_url", "urls", "endpoints")},
                "postgres_url": self.text("postgres", "url") or None, "env": self.path("env"),
                "monitoring": self.text("addresses", "monitoring"), "already_up": already, "secrets": self.state["secrets"],
                "shop_url": self.text("addresses", "shop_url") or None}

    def down(self) -> dict[str, typing.Any]:
        self.open()
        stopped = self.stop(self.state["processes"])
        if "wipe" not in self.options:
            self.become_owner()
        self.state["processes"] = {}
        self.save()
        if "wipe" in self.options:
            self.wipe()
        return {"dir": self.dir, "stopped": stopped, "wiped": "wipe" in self.options}

    def wipe(self) -> None:
        """Removes everything that the demo made, and the directory if nothing else is in it."""
        own = ["postgres", SECOND, "backup", "log", "secrets", "env", "env.new", "demo.json.new",
               *(f"node-{n['id']}" for n in self.state["nodes"])]
        databases = [] if demo_move.original_state(self) else self.databases()
        outside = filter(None, (self.text(name, "outside") for name in databases))
        # The state goes last: until then another wipe can go on from here.
        for paths in ([*map(self.path, own), *outside], [self.path("demo.json"), self.path("lock")]):
            done = subprocess.run(["rm", "-rf", "--one-file-system", "--", *paths], capture_output=True, text=True, check=False)
            if done.returncode != 0:
                raise Failed(f"cannot remove everything: {done.stderr.strip()}")
        if not os.listdir(self.dir):
            os.rmdir(self.dir)

    def status(self) -> list[dict[str, typing.Any]]:
        self.open()
        s = self.state
        nodes = {f"node-{n['id']}": n for n in s["nodes"]}
        relays = {name: f"127.0.0.1:{s[name]['port']}" for name in ("relay", "relay-b") if name in s}
        gateways = {name: s[name] for name in demo_gateways.names(self)}
        monitoring = {**{name: f"127.0.0.1:{g['admin_port']}" for name, g in gateways.items()}, **relays,
                      **{name: f"127.0.0.1:{n['http_port']}" for name, n in nodes.items() if "http_port" in n}}
        addresses = {**{name: demo_gateways.url(self, name) for name in gateways},
                     "shop": self.text("addresses", "shop_url"), **relays,
                     **{name: f"127.0.0.1:{n['node_port']}" for name, n in nodes.items()}}
        rows = [{"name": name, "pid": p["pid"], "alive": self.is_up(name), "address": addresses.get(name, ""), "log": p["log"],
                 "monitoring": monitoring.get(name, "")} for name, p in s["processes"].items()]
        if not all(map(self.is_up, self.wanted())):
            say("some of the demo's processes are not running" if rows else "the demo is stopped")
            hint(f"holdfastctl demo up --dir {shlex.quote(self.dir)}")
            self.exit_status = FAILURE
        return rows

    def reload(self) -> None:
        """Says how its gateways read the file of API keys again."""
        self.read_state()
        running = [str(self.child(name).pid) for name in demo_gateways.names(self) if self.is_up(name)]
        hint(f"kill -HUP {' '.join(running)}" if running else f"holdfastctl demo up --dir {shlex.quote(self.dir)}")


def is_ready(port: int) -> bool:
    try:
        with socket.create_connection(("127.0.0.1", port), 1) as s:
            s.sendall(b"GET /readyz HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n")
            return s.recv(12, socket.MSG_WAITALL) == b"HTTP/1.1 200"
    except OSError:
        return False


def main() -> int:
    request = json.loads(os.environ["HOLDFAST_DEMO"])
    demo = Demo(request)
    try:
        answer = {"up": demo.up, "down": demo.down, "status": demo.status, "reload": demo.reload}[request["command"]]()
        print(json.dumps(answer))
        return demo.exit_status
    except OSError as e:
        say(f"{e.filename}: {e.strerror}" if e.filename else str(e))
        return FAILURE
    except Failed as e:
        e.tell()
        return e.status


if __name__ == "__main__":
    sys.exit(main())

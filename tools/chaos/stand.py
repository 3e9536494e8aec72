"""A whole holdfast to break: nodes, gateways, a private PostgreSQL with a standby that is behind, relays and whom they
deliver to, the network between them. It lives in a directory, so that one command starts it, another hurts it, a third
takes it down.

    with Stand(build, nodes=3, gateways=2, postgres=True) as stand:   # up; down on the way out, whatever happened
        fault = faults.make(stand, "pause").inject("leader")
        fault.heal()
        stand.wait_ready()

    stand = Stand(build, "/tmp/mine", nodes=3, keep=True).up()        # holdfast-chaos up
    stand = Stand.open("/tmp/mine")                                   # holdfast-chaos inject, heal, status
    Stand.open("/tmp/mine").down()                                    # holdfast-chaos down

What it owns: the directory, every process, mount, loop device and network namespace made for it, and the list of
faults that are active. What it refuses: a directory that holds anything; processes that are not its own: they are
found by pid and start time, and at the end by the mark in their environment.

Happy path: Stand → up → inject, heal → down. Failure modes: whoever is killed in between leaves a directory from which
leftovers.sweep() ends and removes everything; every up() does so for the stands of this user whose maker is gone.
SIGINT, SIGTERM and SIGHUP end a `with` as an exception does; a second one does not disturb the cleaning up.

Files: token, stand.json (how it was made), parts/NAME.json (pid, start time), active/ID.json (faults), net/, clock/,
io/ (what proxies and preloaded libraries are told), receiver-*.json (the same for the receiver of events), logs/NAME.log,
logs/events.jsonl (what it got), node-N/, pg/, disks/, NAME.stderr (a pipe to its log), pg-NAME/ (its sockets of PostgreSQL).
"""
import contextlib
import json
import os
import pathlib
import random
import signal
import sys
import time
import uuid

import failpoints
import faults
import leftovers
import programs
from cluster import Cluster, Node
from disks import Disk
from faults import needs
from gateway_harness import NODE_ENVIRONMENT
from link_keys import needs_cluster_key
from links import Links, Namespaces
from postgres import Postgres
from processes import PATIENCE_S, Child, Found, Process, children, complaints, free_port, is_stopped, start_time, wait_until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/faults"))
from faultclock import FaultClock  # noqa: E402
from faultio import Faults  # noqa: E402

DIRECTORY_MAX = 60  # characters: names of Unix sockets in it end at 107
NODE_OPTIONS = ["--segment-size", "1MiB", "--checkpoint-interval", "2s", "--checkpoint-entries", "2000",
                "--trailing-entries", "512", "--low-space", "32MiB",
                "--shards", "16"]  # each is five partitions that PostgreSQL makes before the first row
# An event that is refused must come again within a run, and still come after some minutes of refusals.
RELAY_OPTIONS = ["--timeout", "2s", "--retries", ",".join(["1s"] * 8 + ["5s"] * 24)]
DISK_MIB = 1024  # sparse
LEADER_S = 5  # to wait for one that is to be hurt
RECEIVER = pathlib.Path(__file__).resolve().parent / "receiver.py"
PG_PROXY = RECEIVER.with_name("pg_proxy.py")
NOT_RESTARTED = (0, 2, 74, 76)  # exit statuses after which holdfastd.service leaves a node down
ENDS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Interrupted(BaseException):
    """A signal told us to end."""


def on_signals():
    """From now on a signal to end raises Interrupted in the main thread. {signal: what it did before}"""
    def interrupt(number, _frame):
        raise Interrupted(f"signal {signal.Signals(number).name}")
    return {number: signal.signal(number, interrupt) for number in ENDS}


class Part:
    """A process of a stand, by its name: n1, g1, proxy-n1. It may have been started by another command."""

    def __init__(self, stand, name):
        self.stand, self.name, self._process = stand, name, None

    @property
    def process(self):
        """As Process, or None when it was never started."""
        row = self.stand.read(f"parts/{self.name}.json")
        if row is None:
            return None
        mine = self._process
        if mine is None or (mine.pid, mine.started) != (row["pid"], row["started"]):
            self._process = Found(self.name, row["pid"], row["started"], self.log())
        return self._process

    def log(self):
        return os.path.join(self.stand.logs, f"{self.name}.log")

    def spawn(self, argv, environment=None):
        assert not self.running(), f"{self.name} runs already"
        for attached in (self.stand.pg_proxies, self.stand.collectors):
            if self.name in attached:
                argv = attached[self.name].redirect(argv)
        process = Process(self.name, argv, log=self.log(),
                          environment={**(environment or {}), leftovers.MARK: self.stand.token})
        self._process = process
        self.stand.write(f"parts/{self.name}.json", {"pid": process.pid, "started": process.started})
        return process

    def wait_listening(self, pattern: str) -> None:
        """Waits for this line, unless its log is stuck."""
        collector = self.stand.collectors.get(self.name)
        if collector is None or not collector.paused():
            self.process.wait_for(pattern)

    def running(self):
        process = self.process
        return process is not None and process.running()

    def paused(self):
        return self.running() and is_stopped(self.process.pid)

    def signal(self, number):
        if self.process is not None:
            self.process.child.send_signal(number)

    def kill(self):
        if self.process is not None:
            self.process.stop(signal.SIGKILL)

    def pause(self):
        """Returns when it stands still."""
        self.signal(signal.SIGSTOP)
        wait_until(lambda: not self.running() or is_stopped(self.process.pid), 10)

    def resume(self):
        self.signal(signal.SIGCONT)

    def stop(self):
        """SIGTERM; the exit status (256: not our child). Whoever does not end is killed, and its log says so."""
        if self.process is None:
            return 0
        code = self.process.stop()
        if self.process.hung:
            with open(self.log(), "a", encoding="utf-8") as f:
                f.write(f"check failed: {self.name} did not end within {PATIENCE_S} s of SIGTERM\n")
                f.writelines(line + "\n" for line in self.process.hung)
        return code

    def complaints(self):
        """Of all its lives."""
        try:
            return complaints(pathlib.Path(self.log()).read_text(encoding="utf-8", errors="replace").splitlines())
        except FileNotFoundError:
            return []


class StandNode(Part, Node):
    """process, status() … as a Node's; start() again as often as wanted. dir: its data directory; disk: its own file
    system, or None. direct: its address for clients past the proxy."""

    def __init__(self, stand, number):
        Part.__init__(self, stand, f"n{number}")
        self.cluster, self.id, self.options, self.environment = stand, number, [], dict(NODE_ENVIRONMENT)
        self.raft, self.address, self.raft_listen, self.direct = stand.once(
            self.name, lambda: stand.links.addresses(number))
        self.disk, self.dir = None, stand.path(f"node-{number}")
        if stand.own_disks:
            self.disk = Disk(stand.path(f"disks/n{number}.img"), self.dir, stand.disk_mib)
            self.dir = os.path.join(self.dir, "data")

    def status(self, known=None):
        """As it says itself; None when it does not answer within 2 s."""
        return self.cluster.statuses("--endpoints", self.direct).get(self.id) if self.running() else None

    def needs_operator(self) -> bool:
        """Whether it has exited, and systemd would not restart it."""
        return self.process.child.poll() in NOT_RESTARTED

    def start(self, *options, members=None, environment=None):
        """The same as a Node's; waits for nothing."""
        if self.disk is not None:
            self.disk.mount()
        if self.stand.failpoints:
            options = (*options, "--failpoint-socket", self.stand.failpoint_socket(self.name))
        argv = self.argv("--listen-raft", self.raft_listen, "--listen-node", self.direct, *options, members=members)
        self.spawn([*self.stand.links.prefix(self.name), *argv],
                   {**self.stand.preload(self.id), **self.environment, **(environment or {})})
        return self


class Gateway(Part):
    """A gateway; its ports stay the same when it starts again."""

    def __init__(self, stand, number):
        super().__init__(stand, f"g{number}")
        self.id, self.ports = number, stand.once(self.name, lambda: {"public": free_port(), "admin": free_port()})

    def start(self):
        """Returns when it listens."""
        listen = self.stand.links.listen_address()
        argv = self.stand.stage.gateway_argv([n.address for n in self.stand.nodes],
                                             *(f"{listen}:{self.ports[kind]}" for kind in ("public", "admin")), number=self.id)
        if self.stand.failpoints:
            argv += ["--failpoint-socket", self.stand.failpoint_socket(self.name)]
        self.spawn([*self.stand.links.prefix(self.name), *argv])
        for kind in ("public", "admin"):
            self.wait_listening(rf"listening kind={kind} ")
        return self

    def url(self, kind="public"):
        return f"{'https' if self.stand.stage.tls else 'http'}://127.0.0.1:{self.ports[kind]}"

    def workers(self):
        """The oldest first. A gateway of one process has none."""
        return [Child(pid, start_time(pid)) for pid in children(self.process.pid)] if self.running() else []

    def signal(self, number):
        """The gateway cannot pass SIGSTOP, SIGCONT and SIGKILL on to its workers, so they get them from here."""
        workers = self.workers() if number in (signal.SIGSTOP, signal.SIGCONT, signal.SIGKILL) else []
        super().signal(number)
        for worker in workers:
            worker.send_signal(number)
        for worker in workers if number == signal.SIGKILL else []:
            worker.wait(PATIENCE_S)  # it has the gateway's ports until then

    def stop(self):
        self.resume()
        return super().stop()


class Proxy(Part):
    """What comes to a node comes through this."""

    def __init__(self, stand, node):
        super().__init__(stand, f"proxy-{node.name}")
        self.node = node

    def start(self):
        """wait() returns when it listens."""
        self.spawn(self.stand.links.proxy_argv(self.node))

    def wait(self):
        self.process.wait_for("listening")


class PgProxy(Part):
    """One process reaches PostgreSQL through this."""

    def __init__(self, stand, client):
        super().__init__(stand, f"pg-{client.name}")
        self.folder = stand.path(self.name)

    def start(self):
        servers = [str(server.dir) for server in self.stand.postgres.servers.values()]
        self.spawn([sys.executable, str(PG_PROXY), self.folder, *servers]).wait_for("listening")

    def redirect(self, argv):
        postgres = self.stand.postgres
        return [postgres.url_in(self.folder) if word == postgres.url else word for word in argv]


class Collector(Part):
    """Copies the standard error of one process from a pipe to its log, except for empty lines. It outlives restarts."""

    def __init__(self, stand, source):
        super().__init__(stand, f"collector-{source.name}")
        self.source, self.pipe = source, stand.path(f"{source.name}.stderr")

    def log(self):
        return self.source.log()

    def start(self):
        os.mkfifo(self.pipe, 0o600)
        self.spawn(["sh", "-c", 'exec grep --text --line-buffered . <>"$0" >&2', self.pipe])

    def redirect(self, argv):
        return ["sh", "-c", 'exec "$@" 2>"$0"', self.pipe, *argv]


class Relay(Part):
    """A relay of events; its port stays the same when it starts again."""

    def __init__(self, stand, number):
        super().__init__(stand, f"r{number}")
        self.port = stand.once(self.name, free_port)

    def start(self):
        """Returns when it runs; PostgreSQL may be away."""
        argv = [str(programs.path(self.stand.build, "holdfast-relay")), "--postgres-url", self.stand.postgres.url,
                "--listen", f"{self.stand.links.listen_address()}:{self.port}", *RELAY_OPTIONS]
        self.spawn([*self.stand.links.prefix(self.name), *argv])
        self.wait_listening("listening address=")
        return self


class Receiver(Part):
    """Whom the relays deliver to (receiver.py), and what it got: events, a file."""
    SINK = "chaos"

    def __init__(self, stand):
        super().__init__(stand, "receiver")
        self.port, self.events = stand.once(self.name, free_port), os.path.join(stand.logs, "events.jsonl")

    def register(self):
        """Once, in an empty database: it gets every event there will be."""
        url = f"http://127.0.0.1:{self.port}/events"
        done = self.stand.ctl("webhook", "add", self.SINK, url, "--from-start", "-o", "json",
                              "--postgres-url", self.stand.postgres.url)
        self.stand.write("receiver-secret.json", json.loads(done.stdout)["secret"])
        self.tell()

    def start(self):
        """Returns when it listens."""
        files = [self.stand.path(f"receiver-{name}.json") for name in ("secret", "answer")]
        self.spawn([*self.stand.links.prefix(self.name), sys.executable, str(RECEIVER), str(self.port), *files,
                    self.events])
        self.process.wait_for("listening")
        return self

    def tell(self, answer=200):
        """What it answers from now on: receiver.py."""
        self.stand.write("receiver-answer.json", answer)


def _choose(better, asked, plain, need):
    """asked; for "auto" the better one where there is what it needs."""
    reason = needs.missing([need], None) if asked in ("auto", better) else None
    if reason and asked != "auto":
        raise faults.LeftOut(f"{need}: {reason}")
    return plain if reason else better if asked == "auto" else asked


class Stand(Cluster):
    ctl_timeout_s = 60

    def __init__(self, build, directory=None, *, nodes=3, gateways=1, postgres=False, standby=False, relays=0,
                 network="proxy", own_disks=False, disk_mib=DISK_MIB, preload=True, seed=0, keep=False, logs=None,
                 node_options=(), gateway_options=(), https=False, log_pipes=False, pg_proxies=False, _chosen=None):
        """Nothing is started yet.

        build       the build directory, or a prefix (programs.py)
        directory   new or empty, a short path; None: one of its own in leftovers.home()
        network     "proxy"; "namespaces" (root: packets can be lost as well; the process that is up() or open()
                    enters the stand's network until down()); "auto": namespaces where they can be had
        own_disks   each node on a file system of its own (root); "auto": where that can be had
        standby     PostgreSQL has one
        relays      of events, to a receiver of the stand's own; they need PostgreSQL
        https       the gateways have a certificate of stage.authority
        log_pipes   nodes, gateways and relays log to pipes, which can be blocked
        pg_proxies  each node and relay has its own route to PostgreSQL, which can be cut
        preload     nodes run with a disk and clocks that are wrong on demand
        seed        of every choice that is made here: which node "any" is
        keep        it outlives this process (holdfast-chaos up)
        logs        where logs go (default: DIRECTORY/logs)
        """
        self.chosen = _chosen or {}  # by name: what is decided once, for all commands
        self.token = self.once("token", lambda: uuid.uuid4().hex[:8])
        self.directory = pathlib.Path(directory or leftovers.home() / self.token).resolve()
        self.network_kind = _choose("namespaces", network, "proxy", "namespaces")
        self.own_disks = _choose(True, own_disks, False, "own-disk")
        self.build = pathlib.Path(build).resolve()
        self.has_libraries = programs.has_libraries(self.build)
        self.preloaded = preload and self.has_libraries
        self.keep, self.disk_mib, self.random = keep, disk_mib, random.Random(seed)
        self.logs = str(logs or self.directory / "logs")
        if _chosen is None:
            self._make_directory()
        cluster_key = _chosen is None and needs_cluster_key(map(str, [*node_options, *gateway_options]))
        super().__init__(build, nodes=0, folder=str(self.directory), gateway=False, gateway_options=gateway_options,
                         secrets=self.chosen.get("secrets"), cluster_key=cluster_key, https=https)
        self.once("secrets", self.stage.secrets)
        self.links = (Namespaces if self.network_kind == "namespaces" else Links)(self)
        self.nodes = [StandNode(self, i + 1) for i in range(nodes)]
        self.proxies = [Proxy(self, n) for n in self.nodes]
        self.gateways = [Gateway(self, i + 1) for i in range(gateways)]
        self.postgres = Postgres(self, standby) if postgres else None
        self.relays = [Relay(self, i + 1) for i in range(relays)]
        self.receiver = Receiver(self) if self.relays else None
        self.collectors = {p.name: Collector(self, p) for p in [*self.nodes, *self.gateways, *self.relays] if log_pipes}
        self.pg_proxies = {p.name: PgProxy(self, p) for p in [*self.nodes, *self.relays] if pg_proxies and postgres}
        self.node_options = [*NODE_OPTIONS, *node_options, *(["--postgres-url", self.postgres.url] if postgres else [])]
        self.stage.ports = self.gateways[0].ports if self.gateways else {}
        self.failpoints = self.once("failpoints", lambda: bool(failpoints.of_program(self.holdfastd)))
        self._handlers = {}
        if _chosen is None:
            self.write("stand.json", {  # arguments of this function, for open()
                "build": str(self.build), "nodes": nodes, "gateways": gateways, "postgres": postgres, "standby": standby,
                "relays": relays, "network": self.network_kind, "own_disks": self.own_disks, "disk_mib": disk_mib,
                "preload": self.preloaded, "keep": keep, "logs": self.logs, "node_options": list(node_options),
                "gateway_options": list(gateway_options), "https": https, "log_pipes": log_pipes, "pg_proxies": pg_proxies,
                "_chosen": self.chosen})

    def once(self, name, choose):
        """What was chosen under this name when the stand was made."""
        if name not in self.chosen:
            self.chosen[name] = choose()
        return self.chosen[name]

    def _make_directory(self):
        if len(str(self.directory)) > DIRECTORY_MAX:
            raise ValueError(f"the path {self.directory} is too long for the Unix sockets in it; the limit is {DIRECTORY_MAX} "
                             "bytes")
        self.directory.mkdir(mode=0o711, parents=True, exist_ok=True)
        if any(self.directory.iterdir()):
            raise ValueError(f"{self.directory} is not empty")
        leftovers.register(self.directory, self.token, self.keep)
        (self.directory / "token").write_text(self.token)
        for name in ("parts", "active", "net", "clock", "io", "disks", "pg"):
            (self.directory / name).mkdir(mode=0o711)
        os.makedirs(self.logs, exist_ok=True)

    @classmethod
    def open(cls, directory):
        """The stand that another command made. FileNotFoundError when there is none."""
        directory = pathlib.Path(directory).resolve()
        stand = cls(directory=directory, seed=time.time_ns(), **json.loads((directory / "stand.json").read_text()))
        stand.links.enter()
        return stand

    # ---- files ----

    def read(self, name):
        try:
            return json.loads((self.directory / name).read_text())
        except FileNotFoundError:
            return None

    def write(self, name, value):
        programs.write_private(self.directory / name, json.dumps(value))

    def failpoint_socket(self, name):
        return self.path(f"{name}.failpoints")

    def library(self, name):
        return str(programs.path(self.build, f"lib{name}.so"))

    def preload(self, number):
        """Environment of a node: a disk and clocks that do as io/ and clock/ say."""
        if not self.preloaded:
            return {}
        disk, clock = self.disk_control(number), self.clock_control(number)
        return {**disk.environment, **clock.environment,
                "LD_PRELOAD": f"{disk.environment['LD_PRELOAD']}:{clock.environment['LD_PRELOAD']}"}

    def disk_control(self, number):
        return Faults(self.library("faultio"), self.path("io"), f"n{number}", keep=True)

    def clock_control(self, number):
        return FaultClock(self.library("faultclock"), self.path("clock"), f"n{number}", keep=True)

    # ---- up and down ----

    def up(self):
        """Everything runs and is ready when this returns; otherwise it is taken down, and the error raised."""
        for directory, done in leftovers.sweep_abandoned():
            print(f"holdfast-chaos: removed the leftovers in {directory}: {done}", file=sys.stderr)
        self._catch_signals()
        try:
            self.links.make()
            front = self.links.front_argv()
            if front is not None:
                self.helper("front").spawn(front)
            self.links.enter()
            for node in self.nodes:
                if node.disk is not None:
                    node.disk.make()
            self.apply()
            for part in [*self.proxies, *self.collectors.values(), *self.pg_proxies.values()]:
                part.start()
            if self.postgres is not None:
                self.postgres.make()
            if self.receiver is not None:
                self.receiver.register()
                self.receiver.start()
            for proxy in self.proxies:
                proxy.wait()
            for node in self.nodes:
                node.start("--new-cluster")
            for part in [*self.gateways, *self.relays]:
                part.start()
            self.wait_ready()
        except BaseException:
            self.down()
            raise
        return self

    def raise_to_newest_format(self):
        """A new cluster begins in the newest released data format, but a run must test all rules of the build."""
        newest = json.loads(self.ctl("version", "-o", "json").stdout)["format_newest"]
        self.raise_format(newest)

    def down(self):
        """Ends and removes all. Complaints of sanitizers and failed checks: a list of lines."""
        wrong = []
        with self._undisturbed():
            if self.directory.exists():
                for collector in self.collectors.values():
                    collector.resume()
                for part in [*self.relays, *self.gateways, *self.nodes]:
                    # Politely first: an end that fails says something, and what was never asked says nothing.
                    part.signal(signal.SIGCONT)
                    part.signal(signal.SIGTERM)
                wrong = self._end()
                self.links.leave()
                leftovers.sweep(self.directory)
        return wrong

    def _end(self, patience_s=5):
        frozen = any(f.kind in ("stuck-disk", "disk-stall") for f in self.active())
        end = time.monotonic() + (0 if frozen else patience_s)
        wrong = []
        for part in [*self.relays, *self.gateways, *self.nodes]:
            if part.process is None:
                continue
            if wait_until(lambda p=part: not p.running(), end - time.monotonic()):
                part.process.reader.join(5)
            wrong += [f"{part.name}: {line}" for line in part.complaints()]
        return wrong

    def release(self):
        """This process has nothing more to do with it: signals are its own again. For a stand that is kept."""
        assert self.keep
        self.links.leave()
        self._restore_signals()

    def close(self):
        return self.down()

    def __enter__(self):
        return self.up()

    def __exit__(self, kind, value, trace):
        if kind is not None and not issubclass(kind, Interrupted):
            for part in self.programs():
                if part.process is not None:
                    print(f"--- {part.name} ---", *part.process.lines[-15:], sep="\n", file=sys.stderr, flush=True)
        wrong = self.down()
        if kind is None and wrong:
            raise AssertionError("\n".join(wrong))

    def _catch_signals(self):
        try:
            self._handlers.update(on_signals())
        except ValueError:
            pass  # not the main thread: whoever owns it takes care

    @contextlib.contextmanager
    def _undisturbed(self):
        for number in self._handlers:
            signal.signal(number, signal.SIG_IGN)
        try:
            yield
        finally:
            self._restore_signals()

    def _restore_signals(self):
        while self._handlers:
            number, handler = self._handlers.popitem()
            signal.signal(number, handler)

    # ---- parts and targets ----

    def programs(self):
        """All that must run while no fault is on it, but for PostgreSQL."""
        return [*self.nodes, *self.gateways, *self.relays, *([self.receiver] if self.receiver else [])]

    def parts(self, names):
        """programs() and PostgreSQL by name."""
        known = {p.name: p for p in [*self.programs(), *([self.postgres] if self.postgres else [])]}
        return [known[name] for name in names]

    def helper(self, name):
        """A process that a fault needs for as long as it lasts."""
        return Part(self, name)

    def resolve(self, target, allowed):
        """Names of what a target means now. ValueError when it means nothing here."""
        pattern = {"n": "nID", "g": "gID", "r": "rID"}.get(target[:1]) if target[1:].isdigit() else target
        if pattern not in allowed:
            raise ValueError(f"this fault does not support the target {target!r}; its targets are: {', '.join(allowed)}")
        nodes = [n for n in self.nodes if n.running()] or self.nodes
        half = len(self.nodes) // 2
        if target == "pg":
            names = ["pg"] if self.postgres else []
        elif target in ("gateway", "relay"):
            pool = self.gateways if target == "gateway" else self.relays
            names = [self.random.choice(pool).name] if pool else []
        elif target == "receiver" or target[1:].isdigit():
            names = [p.name for p in self.programs() if p.name == target]
        elif target in ("leader", "follower"):
            leader = self.wait_leader()
            names = [leader.name] if target == "leader" else \
                [self.random.choice([n for n in nodes if n is not leader]).name] if len(nodes) > 1 else []
        else:
            count = {"any": 1, "majority": half + 1, "minority": half, "all": len(self.nodes),
                     "network": len(self.nodes)}[target]
            pool = nodes if count <= len(nodes) else self.nodes
            names = sorted(n.name for n in self.random.sample(pool, count))
        if not names:
            raise ValueError(f"this cluster has no {target!r}")
        return names

    def wait_leader(self):
        """ValueError when nobody leads soon: with a majority away nobody will, and whoever waits does not bring it back."""
        try:
            return self.wait("a leader", self.leader, LEADER_S)
        except AssertionError:
            raise ValueError(f"no leader was elected within {LEADER_S} s") from None

    def endpoints(self):
        """Past the proxies."""
        return [n.direct for n in self.nodes if n.running() and not n.paused()] or [n.direct for n in self.nodes]

    def statuses(self, *arguments):
        """{node id: row of holdfastctl endpoint status} of those that answer; within seconds, whatever is broken."""
        done = self.ctl("endpoint", "status", "-o", "json", "--timeout", "2s", *arguments, status=None)
        try:
            return {r["id"]: r for r in json.loads(done.stdout) if r["reachable"]}
        except (ValueError, KeyError):
            return {}

    def leader(self):
        """The node that leads and is ready, of the newest term anybody says; or None."""
        rows = [r for r in self.statuses().values() if r["role"] == "leader" and r["ready"]]
        return self.node(max(rows, key=lambda r: r["term"])["id"]) if rows else None

    def wait_ready(self, nodes=None, patience=PATIENCE_S):
        """As a Cluster's, with one question for all. Others may go on writing: what the leader had at the first look
        is what all must have."""
        wanted, had = [n.id for n in nodes or self.nodes if nodes or n.running()], []

        def ready():
            rows = self.statuses()
            had.extend(r["applied_index"] for r in rows.values() if r["role"] == "leader" and r["ready"])
            return had and any(r["role"] == "leader" and r["ready"] for r in rows.values()) and \
                all(n in rows and rows[n]["ready"] and rows[n]["applied_index"] >= had[0] for n in wanted)
        self.wait("there is a leader, and all nodes have caught up", ready, patience)

    # ---- faults ----

    def active(self):
        """Faults that are injected and not healed, by whichever command, in the order of injection."""
        rows = [self.read(f"active/{p.name}") for p in sorted((self.directory / "active").glob("*.json"))]
        return [faults.Fault.from_json(self, row) for row in rows if row]

    def remember(self, fault):
        if fault.id is None:
            fault.id = f"{time.monotonic_ns():020d}"
        self.write(f"active/{fault.id}.json", fault.to_json())

    def forget(self, fault):
        (self.directory / f"active/{fault.id}.json").unlink(missing_ok=True)
        fault.id = None

    def heal_all(self):
        """The last one first; then whatever does not run is started. Returns the faults."""
        healed = self.active()[::-1]
        for fault in healed:
            fault.heal()
        for part in self.programs():
            if not part.running():
                part.start()
        return healed

    def apply(self, but=None):
        """Makes what proxies, packet filters, disks, clocks and the receiver are told be the sum of all active faults (but:
        without this one)."""
        active = [f for f in self.active() if but is None or f.id != but.id]
        self.links.apply([rule for f in active for rule in f.data.get("links", [])])
        if self.receiver is not None:
            self.receiver.tell(*[f.data["answer"] for f in active if "answer" in f.data][-1:])
        for node in self.nodes if self.preloaded else []:
            rules = [r for f in active for r in f.data.get("disk", {}).get(node.name, [])]
            self._tell(f"io/n{node.id}.applied", rules, lambda: self.disk_control(node.id).set(*rules))
            words = {"wall": 0, "wall_ppm": 0, "monotonic_ppm": 0}
            for f in active:
                for word, value in f.data.get("clock", {}).get(node.name, {}).items():
                    words[word] += value
            self._tell(f"clock/n{node.id}.applied", words, lambda: self.clock_control(node.id).set(**words))

    def _tell(self, applied, value, do):
        """Unless it was told the same before."""
        if self.read(applied) != value:
            do()
            self.write(applied, value)

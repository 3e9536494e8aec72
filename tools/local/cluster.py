"""A cluster of real holdfastd processes with a gateway in front, each node with its own options and
environment, and a load that knows what was acknowledged. Standard library only.

    with Cluster(bin_dir, nodes=3) as c:          # bin_dir: the build directory
        c.shop("S", "A", units=100000)            # a sale S of SKU A, open now
        with Load(c, "S", "A", threads=4) as load:
            c.node(2).kill()                      # SIGKILL
            c.node(2).start(); c.wait_ready()
        load.check()                              # every acknowledged order is there, once; no unit twice

Each node's stderr is kept (node.process.lines, node.process.wait_for(pattern)). On the way out everything is
stopped, and whatever a sanitizer or a failed check wrote is an error.
"""
import json
import pathlib
import signal
import threading
import time
import uuid

import gateway_harness
import programs
from holdfastctl import Holdfastctl
from processes import PATIENCE_S, Process, free_port, wait


class Node:
    """A member. Stopped until start()."""

    def __init__(self, cluster, number):
        self.cluster = cluster
        self.id = number
        self.options = []
        self.environment = dict(gateway_harness.NODE_ENVIRONMENT)
        self.raft = f"127.0.0.1:{free_port()}"
        self.address = f"127.0.0.1:{free_port()}"
        self.dir = cluster.path(f"node-{number}")
        self.process = None

    def member(self):
        return f"{self.id}={self.raft}/{self.address}"

    def start(self, *options, members=None, environment=None):
        """members: whom it is told of (default: all of the cluster)."""
        argv = self.argv(*options, members=members)
        self.process = Process(f"node {self.id}", argv, environment={**self.environment, **(environment or {})})
        self.cluster.processes.append(self.process)
        return self

    def argv(self, *options, members=None):
        argv = programs.node_argv(self.cluster.holdfastd, self.id, self.dir, self.cluster.id,
                                  self.cluster.link_keys.node_options(), [node.member() for node in members or self.cluster.nodes])
        return argv + [*self.cluster.node_options, *self.options, *options]

    def running(self):
        return self.process is not None and self.process.child.poll() is None

    def signal(self, number):
        self.process.child.send_signal(number)

    def kill(self):
        self.process.stop(signal.SIGKILL)

    def stop(self):
        """SIGTERM; returns the exit status."""
        return self.process.stop()

    def status(self, known=None):
        """holdfastctl endpoint status of this node, or None when it does not answer.

        The program also asks all other members. known: a dict that keeps their rows for calls that follow immediately."""
        known = {} if known is None else known
        if row := known.get((self.id, self.address)):
            return row
        done = self.cluster.ctl("endpoint", "status", "-o", "json", "--endpoints", self.address, status=None)
        try:
            rows = [r for r in json.loads(done.stdout) if r["reachable"]]
        except ValueError:
            return None
        known.update({(r["id"], r["address"]): r for r in rows if r["role"] != "spare"})  # A list of members may be old.
        return next((r for r in rows if r["id"] == self.id), None)

    def metrics_text(self):
        return self.cluster.ctl("node", "metrics", self.id).stdout


class Cluster(Holdfastctl):
    def __init__(self, build, nodes=3, node_options=(), gateway=True, gateway_options=(), folder=None, secrets=None,
                 cluster_key=False, https=False, shop_key=False, holdfastd=None):
        """folder, secrets, cluster_key: as Stage's. https: the gateway has a certificate of stage.authority.
        shop_key: there is an API key with the role shop.
        holdfastd: another program for the nodes than that of the build."""
        build = pathlib.Path(build).resolve()
        super().__init__(programs.path(build, "holdfastctl"))
        self.holdfastd = holdfastd or programs.path(build, "holdfastd")
        # Secrets and HTTP calls are those of the gateway's own tests.
        self.stage = gateway_harness.Stage(str(programs.path(build, "holdfast-gateway")), str(self.holdfastd), gateway_options,
                                           folder, secrets, cluster_key)
        if secrets is None and not shop_key:
            del self.stage.keys["shop"]
            self.stage.write_secrets()
        if https:
            self.stage.use_https()
        self.link_keys = self.stage.link_keys
        self.id = self.stage.cluster_id
        self.processes = self.stage.processes
        self.node_options = list(node_options)
        self.nodes = []
        for _ in range(nodes):
            self.add_node()
        self.with_gateway = gateway

    def path(self, name):
        return self.stage.path(name)

    def add_node(self):
        """One more, not started and unknown to the others."""
        node = Node(self, len(self.nodes) + 1)
        self.nodes.append(node)
        return node

    def node(self, number):
        return self.nodes[number - 1]

    def start_all(self, *node_options):
        for node in self.nodes:
            node.start(*node_options)
        if self.with_gateway:
            self.start_gateway()
        self.wait_ready()

    def __enter__(self):
        try:
            self.start_all("--new-cluster")
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, kind, value, trace):
        if kind is not None:
            for p in self.processes:
                print(f"--- {p.name} ---", *p.lines[-25:], sep="\n", flush=True)
        wrong = self.close()
        if kind is None and wrong:
            raise AssertionError("\n".join(wrong))

    def close(self):
        wrong = []
        for p in reversed(self.processes):
            p.stop(signal.SIGTERM if p.child.poll() is None else signal.SIGKILL)
            wrong += [f"{p.name}: {line}" for line in p.complaints()]
        self.stage.processes = []
        self.stage.close()
        return wrong

    def start_gateway(self, nodes=None):
        self.stage.start_gateway(nodes=[n.address for n in nodes or self.nodes])

    def start_backup(self, directory, *options, environment=None):
        """holdfastctl backup run with an operator credential; returns its Process."""
        argv = [self.holdfastctl, "backup", "run", directory, "--endpoints", ",".join(self.endpoints()),
                "--cluster-key-file", self.link_keys.credential("operator/backup"), *options]
        process = Process("backup", list(map(str, argv)), environment=environment)
        self.processes.append(process)
        return process

    def ctl_environment(self):
        return {"HOLDFAST_ENDPOINTS": ",".join(self.endpoints()), "HOLDFAST_CLUSTER_KEY_FILE": self.link_keys.admin(),
                **super().ctl_environment()}

    def endpoints(self):
        """Where holdfastctl asks."""
        return [n.address for n in self.nodes if n.process is not None]

    def leader(self):
        """The node that leads and is ready, or None."""
        return self.leader_status()[0]

    def leader_status(self, known=None):
        known = {} if known is None else known
        for node in self.nodes:
            status = node.status(known) if node.running() else None
            if status and status["role"] == "leader" and status["ready"]:
                return node, status
        return None, None

    def wait(self, what, condition, patience=PATIENCE_S):
        """processes.wait with longer pauses, because a condition here usually starts a program."""
        return wait(what, condition, patience, every_s=0.1)

    def wait_ready(self, nodes=None):
        """Until there is a ready leader and every running node (or these) has applied what it has."""
        wanted = nodes or [n for n in self.nodes if n.running()]

        def ready():  # with few questions: each starts a program
            known = {}
            leader, first = self.leader_status(known)
            if leader is None:
                return False

            def follows(status):
                return status and status["ready"] and status["applied_index"] >= first["applied_index"]
            # A known row may be older than the leader's, and under load it is then always behind.
            return all(follows(known.get((n.id, n.address))) or follows(n.status()) for n in wanted if n is not leader)
        self.wait("there is a leader, and all nodes have caught up", ready)

    def digests(self):
        """{node id: digest} at one log index; they must be equal."""
        return {row["id"]: row["digest"] for row in self.ctl_json("endpoint", "hash")}

    def check_digests(self):
        digests = self.digests()
        assert len(set(digests.values())) == 1, digests

    def restore(self, snapshot, index_gap=None):
        """Fills the data directory of every node from the snapshot, for a cluster with this id. It starts nothing."""
        members = [word for node in self.nodes for word in ("--member", node.member())]
        gap = [] if index_gap is None else ["--index-gap", index_gap]
        for node in self.nodes:
            restored = self.ctl_json("snapshot", "restore", snapshot, "--data-dir", node.dir, "--id", node.id,
                                     "--cluster-id", self.id, *members, *gap)
            if "index_gap" in restored:  # Release 0.7.0 has none.
                gap = ["--index-gap", restored["index_gap"]]

    def raise_format(self, to=10):
        """Puts a data format in force that is not released yet, and restarts nothing."""
        self.ctl("cluster", "format", "raise", "--to", to, "--yes")

    def shop(self, sale, sku, units, **changes):
        """A SKU and a sale of it, open now. changes: fields of the sale."""
        self.stage.put_sku(sku, units)
        self.stage.put_sale(sale, [sku], orders_per_user_max=1000000, **changes)


class Load:
    """Threads that place orders through the gateway and ask again, with the same key, until they have an answer."""
    patience_s = PATIENCE_S
    no_answer = (OSError, ValueError, EOFError)

    def __init__(self, cluster, sale, sku, threads=4, pause_s=0.01):
        self.cluster, self.sale, self.sku, self.pause_s = cluster, sale, sku, pause_s
        self.stopping = threading.Event()
        self.lock = threading.Lock()
        self.placed = {}      # key -> order id, acknowledged
        self.refused = {}     # problem code -> count
        self.retries = 0
        self.failed = []       # what ended a thread
        self.latencies_s = []  # from the first attempt to the acknowledgement
        self.times = []        # of acknowledgements, monotonic
        self.threads = [threading.Thread(target=self._run, args=(i,), daemon=True) for i in range(threads)]

    def start(self):
        for t in self.threads:
            t.start()

    def __enter__(self):
        self.start()
        self.wait_for(1)
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.stopping.set()
        for t in self.threads:
            t.join(2 * self.patience_s)
            assert not t.is_alive(), "a caller never got an answer"
        assert not self.failed, self.failed[0]

    def wait_for(self, count):
        """Until so many more orders are acknowledged."""
        target = len(self.times) + count
        self.cluster.wait(f"{count} more orders acknowledged", lambda: len(self.times) >= target or self.failed)
        assert not self.failed, self.failed[0]

    def ask(self, send):
        """Calls send until it returns a final answer."""
        end = time.monotonic() + self.patience_s
        while True:
            try:
                answer = send()
                if answer.status in (200, 201) or (400 <= answer.status < 500 and answer.status != 429):
                    return answer
            except self.no_answer:
                answer = None
            with self.lock:
                self.retries += 1
            assert time.monotonic() < end, f"no answer: {answer and (answer.status, answer.body)}"
            time.sleep(0.05)

    def order(self, number, key):
        """One step of the thread with this number. Returns the answer."""
        begun = time.monotonic()
        answer = self.ask(lambda: self.cluster.stage.place(self.sale, f"user-{number}", key, self.sku, reset=True))
        with self.lock:
            if answer.status < 400:
                self.placed[key] = answer.json["order_id"]
                self.latencies_s.append(time.monotonic() - begun)
                self.times.append(time.monotonic())
            else:
                code = (answer.json or {}).get("code", str(answer.status))
                self.refused[code] = self.refused.get(code, 0) + 1
        return answer

    def _run(self, number):
        try:
            while not self.stopping.is_set():
                self.order(number, uuid.uuid4().hex)
                time.sleep(self.pause_s)
        except Exception as error:  # stop and wait_for report it
            self.failed.append(f"caller {number}: {error!r}")

    def longest_gap_s(self):
        """Between two acknowledgements: how long nobody was served."""
        times = sorted(self.times)
        return max((b - a for a, b in zip(times, times[1:])), default=0)

    def check(self):
        """Every acknowledged order is listed, once; nothing else is; the stock agrees."""
        listed = [o["order_id"] for o in self.cluster.stage.items(f"/v1/orders?sale_id={self.sale}")]
        lost = set(self.placed.values()) - set(listed)
        assert not lost, f"{len(lost)} acknowledged orders are lost: {sorted(lost)[:5]}"
        assert len(set(self.placed.values())) == len(self.placed), "two keys got one order"
        assert len(listed) == len(set(listed)) == len(self.placed), \
            f"{len(listed)} orders listed, {len(self.placed)} acknowledged"
        sku = self.cluster.stage.expect(200, "GET", f"/v1/skus/{self.sku}?consistency=strong", who="backend").json
        assert sku["available"] + sku["reserved"] + sku["sold"] == sku["received"], sku
        assert sku["reserved"] + sku["sold"] == len(listed), sku
        assert len(set(self.cluster.digests().values())) == 1, self.cluster.digests()

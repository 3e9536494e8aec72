"""Opens the recordings of record.py with the current programs."""
import contextlib
import datetime
import json
import os
import pathlib
import shutil
import tarfile
import tempfile
import time
import uuid

import harness  # noqa: F401
import programs
from cluster import Cluster
from faultclock import FaultClock
from holdfastctl import Holdfastctl

HERE = pathlib.Path(__file__).resolve().parent
LATER_S = 2 * 3600  # Every payment deadline has passed by then, but no order has left memory.


class Recording:
    """One folder formatN-COMMIT. Inside `with`, `files` is a directory with the contents of its files.tar.xz."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder).resolve()
        facts = json.loads((self.folder / "recording.json").read_text())
        self.name, self.format, self.orders, self.stages = self.folder.name, facts["format"], facts["orders"], facts["stages"]
        self.recorded_at = datetime.datetime.fromisoformat(facts["recorded_at"])
        self.losses = self.folder / "losses.json"

    def __enter__(self):
        self.files = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-recording-"))
        with tarfile.open(self.folder / "files.tar.xz") as tar:
            tar.extractall(self.files)
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.files)

    def database(self, server, stage):
        """Returns the URL of a new database with the schema and the rows of that stage."""
        url = server.database(uuid.uuid4().hex)
        server.load(url, (self.files / f"{stage}.sql").read_bytes())
        return url

    def clock(self, build, folder):
        """A clock that shows LATER_S after the recording, whatever the date is."""
        clock = FaultClock(build / "tests/faults/libfaultclock.so", folder)
        clock.set(wall=int((self.recorded_at.timestamp() + LATER_S - time.time()) * 1000))
        return clock


class RecordedCluster(Cluster):
    """A cluster whose only node has the data directory of a stage. Without a stage, it is a new cluster that awaits a restore."""

    def __init__(self, build, recording, url, stage=None, nodes=1, clock_build=None):
        """clock_build: the build that has libfaultclock, if `build` lacks it."""
        super().__init__(build, nodes=nodes, node_options=["--postgres-url", url, "--shards", "2"])
        self.variables["HOLDFAST_POSTGRES_URL"] = self.url = url
        self.clock = recording.clock(clock_build or build, self.path(""))
        self.variables.update(self.clock.environment)
        for node in self.nodes:
            node.environment.update(self.clock.environment)
        if stage:
            self.id = recording.stages[stage]["cluster_id"]
            shutil.copytree(recording.files / stage, self.node(1).dir)

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.push(self)
            self.start_all()
            stack.pop_all()
        return self

    def shell_environment(self):
        return {**self.ctl_environment(), "PATH": f"{self.holdfastctl.parent}:{os.environ['PATH']}"}

    def recover(self, recording):
        """Runs `holdfastctl recover` on the continuous backup, in an installation of the old cluster. It starts nothing."""
        node, folder = self.node(1), pathlib.Path(self.path("installation"))
        folder.mkdir()
        programs.write_private(folder / "node.ini", f"""[holdfastd]
id = 1
data-dir = {node.dir}
cluster-id = {recording.stages["backup"]["cluster_id"]}
root-key-file = {self.link_keys.node_file}
member = {node.member()}
listen-http = off
postgres-url = "{self.url}"
""")
        programs.write_private(folder / "ctl.ini", f"""[holdfastctl]
endpoints = {node.address}
cluster-key-file = {self.link_keys.admin()}
postgres-url = "{self.url}"
""")
        Holdfastctl(self.holdfastctl, **self.clock.environment).ctl(
            "recover", recording.files / "backup", "--dir", folder, "--yes", cwd=folder)
        self.id = json.loads((folder / "recover.json").read_text())["cluster_id"]

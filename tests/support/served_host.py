"""A configuration directory with all five services on free ports, and `holdfastctl serve` running on it."""
import contextlib
import os
import re
import subprocess
import threading
import urllib.request
import uuid

import programs
from holdfastctl import Holdfastctl
from link_keys import LinkKeys
from processes import free_port, start_time, wait_until

NODE, GATEWAY, ADMIN, RELAY, BACKUP = SERVICES = (
    "holdfastd", "holdfast-gateway", "holdfast-admin", "holdfast-relay", "holdfast-backup")
FILES = dict(zip(SERVICES, ("node.ini", "gateway.ini", "admin.ini", "relay.ini", "backup.conf")))
SMALL_NODE = {"users-max": 20000, "eligibilities-max": 20000, "orders-max": 20000, "idempotency-max": 50000,
              "segment-size": "8MiB", "shards": 8}
PATIENCE_S = 60


class Host:
    """The files are in `folder`, which the services see as `inside`. The relay's database does not exist."""

    def __init__(self, build, folder, services=SERVICES, inside=None):
        self.program = str(programs.path(build, "holdfastctl"))
        self.folder, self.inside = folder, inside or folder
        self.keys = LinkKeys.in_folder(str(folder))
        self.keys.create()
        self.endpoint = f"127.0.0.1:{free_port()}"
        self.backup = self.inside / "the backup"
        programs.write_whole(folder / "api-keys", programs.api_keys_text({"backend": "key"}))
        self.settings = {
            NODE: {"id": 1, "data-dir": self.inside / "data", "cluster-id": uuid.uuid4(), "new-cluster": "true",
                   "root-key-file": self.inside / "root.key", "member": f"1=127.0.0.1:{free_port()}/{self.endpoint}",
                   "listen-http": f"127.0.0.1:{free_port()}", **SMALL_NODE},
            GATEWAY: self.gateway_settings("gateway/public"),
            ADMIN: self.gateway_settings("admin/staff"),
            RELAY: {"listen": f"127.0.0.1:{free_port()}", "postgres-url": f"postgresql:///shop?host={self.inside}"},
            BACKUP: {"DIRECTORY": f'"{self.backup}"', "HOLDFAST_ENDPOINTS": self.endpoint,
                     "HOLDFAST_CLUSTER_KEY_FILE": self.credential("operator/backup"), "OPTIONS": "--keep 7d --no-postgres"}}
        for service in services:
            self.write(service)

    def credential(self, name):
        return self.inside / os.path.basename(self.keys.credential(name))

    def gateway_settings(self, credential):
        return {"listen": f"127.0.0.1:{free_port()}", "listen-admin": f"127.0.0.1:{free_port()}", "nodes": self.endpoint,
                "cluster-key-file": self.credential(credential), "api-keys-file": self.inside / "api-keys"}

    def write(self, service, **changes):
        self.settings[service].update({name if name.isupper() else name.replace("_", "-"): v for name, v in changes.items()})
        programs.write_whole(self.folder / FILES[service], "".join(f"{k} = {v}\n" for k, v in self.settings[service].items()))

    def ctl(self, *words):
        return Holdfastctl(self.program).ctl_json(*words, "--endpoints", self.endpoint, "--cluster-key-file", self.keys.admin(),
                                                  "--timeout", "60s")

    def get(self, service, path="/readyz"):
        """Whether the gateway answers with 200."""
        try:
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f"http://{self.settings[service]['listen']}{path}", timeout=PATIENCE_S):
                return True
        except OSError:
            return False

    def wait_ready(self, service=GATEWAY):
        assert wait_until(lambda: self.get(service), PATIENCE_S, 0.03), f"{service} is not ready"

    def serve(self, *options, **how):
        return Serve([self.program, "serve", str(self.folder), *options], **how)


class Serve(contextlib.AbstractContextManager):
    def __init__(self, argv, environment=None, log=subprocess.PIPE):
        self.process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stderr=log, env={**os.environ, **(environment or {})})
        self.lines = []
        self.reader = None
        if log == subprocess.PIPE:
            self.read(self.process.stderr)

    def read(self, file):
        def run():
            with file:
                for line in file:
                    self.lines.append(line.decode(errors="surrogateescape"))
        self.reader = threading.Thread(target=run, daemon=True)
        self.reader.start()

    def __exit__(self, failure, *_):
        self.process.kill()
        self.finish()
        if failure:
            print("".join(line[:400] for line in self.lines[-100:]))

    def find(self, pattern):
        return re.findall(pattern, "".join(self.lines), re.MULTILINE)

    def wait_for(self, pattern, count=1):
        assert wait_until(lambda: len(self.find(pattern)) >= count, PATIENCE_S), f"no {pattern!r} in the log"
        return self.find(pattern)

    def pid(self, service, start=1):
        return int(self.wait_for(rf"started {service} pid=(\d+)", start)[start - 1])

    def finish(self, number=None):
        """Sends the signal, if any. Returns the exit status when the whole log has been read."""
        if number:
            self.process.send_signal(number)
        status = self.process.wait(2 * PATIENCE_S)
        if self.reader:
            self.reader.join(PATIENCE_S)
        return status


def wait_gone(pids):
    assert wait_until(lambda: not any(map(start_time, pids)), PATIENCE_S), "a process is left"

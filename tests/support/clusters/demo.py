"""A cluster of `holdfastctl demo up`, for tests and benchmarks. It also works with the programs of earlier releases."""
import json
import os
import pathlib
import shlex
import subprocess
from typing import Any, Self

from holdfastctl import OK, Holdfastctl
from private_pg import psql


class Demo(Holdfastctl):
    """ctl() runs as in a shell that has read the file `env`. A with block starts the cluster, and removes it afterwards."""
    ctl_timeout_s = 300

    def __init__(self, program: str | pathlib.Path, directory: str | pathlib.Path, *options: object) -> None:
        super().__init__(program)
        self.dir, self.options = str(directory), options
        self.cli = Holdfastctl(program)  # It does not know the cluster.

    def __enter__(self) -> Self:
        try:
            return self.up()
        except BaseException as error:
            self.__exit__(type(error))
            raise

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        if failure and not issubclass(failure, SystemExit):
            for log in sorted(pathlib.Path(self.dir).glob("log/*.log")):
                print(f"--- {log.name} ---", *log.read_text(errors="replace").splitlines()[-25:], sep="\n", flush=True)
        if os.path.exists(f"{self.dir}/demo.json"):
            self.down()

    def demo(self, action: str, *options: object, **how: Any) -> subprocess.CompletedProcess[str]:
        """`holdfastctl demo ACTION` for this directory."""
        return self.cli.ctl("demo", action, "--dir", self.dir, *options, **{"timeout": self.ctl_timeout_s, **how})

    def up(self) -> Self:
        self.info = json.loads(self.demo("up", *self.options, "-o", "json", "--wait", "120s").stdout)
        return self

    def down(self) -> None:
        self.demo("down", "--wipe", "--yes")

    def processes(self, status: int = OK) -> Any:
        """The rows of `demo status`."""
        return json.loads(self.demo("status", "-o", "json", status=status).stdout)

    def state(self) -> Any:
        return json.loads(pathlib.Path(self.dir, "demo.json").read_text(encoding="utf-8"))

    def pid(self, name: str) -> int:
        return int(self.state()["processes"][name]["pid"])

    def environment(self) -> dict[str, str]:
        words = shlex.split(pathlib.Path(self.dir, "env").read_text(encoding="utf-8"), comments=True)
        return dict(word.split("=", 1) for word in words if "=" in word)

    def ctl_environment(self) -> dict[str, str]:
        return {**self.cli.ctl_environment(), **self.environment()}

    def sql(self, statement: str) -> str:
        return str(psql(self.ctl_environment()["HOLDFAST_POSTGRES_URL"], statement, timeout=self.ctl_timeout_s))

    def leader(self) -> int:
        return int([node["id"] for node in self.ctl_json("member", "list") if node["leader"]][0])

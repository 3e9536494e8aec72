#!/usr/bin/env python3
"""Checks that holdfastctl gives programs what release 0.7.0 gave them: JSON, `-o plain` and exit statuses.

    cli.py BUILD                    runs cli_script.py once with the programs in BUILD, and compares with each cli-COMMIT/
    cli.py --record COMMIT BUILD    writes output.jsonl and commands.txt in cli-COMMIT/; BUILD is that of the release

An object may have new members, and a row of `-o plain` may have new columns at its end. Any other difference fails,
unless DIFFERENCES in cli_script.py lists it.
A recording has a placeholder such as `<number>` wherever cli_script.py declares that a value varies.

The test starts its nodes itself, with a root key and credentials, so that it does not depend on the defaults of the demo.
"""
import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "tools/local"), str(HERE.parent / "support")]

import cli_script  # noqa: E402
import programs  # noqa: E402
from private_pg import PrivatePostgres  # noqa: E402
from processes import PATIENCE_S, Process, free_port, wait_until  # noqa: E402

FORMATS = ("json", "plain")
INPUTS = HERE / "cli-28541482"
STOCK_BETTER_S = 10  # engine/sales/stock_report.c
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{3})?Z"
FIXED_TIME = r"(?:2020|21\d\d|9999)-01-01T00:00:00(?:\.000)?Z"  # those that the script names, and the end of a catalogue
ORDER_ID = r"\b0[0-9A-Z]{12}\b"
NUMBER = r"-?\d+(?:\.\d+)?"
PLACEHOLDERS = {"<time>": TIME, "<order>": ORDER_ID, "<digits>": NUMBER, "<export>": r"x\d+-\w+", "<text>": ".*"}  # in strings


class Receiver(http.server.BaseHTTPRequestHandler):
    """A webhook that answers with the status in its path."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(int(self.path[1:]))
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Run:
    """One cluster, on which the script runs in one output format."""

    def __init__(self, build: pathlib.Path, folder: pathlib.Path, postgres: PrivatePostgres, receiver: str) -> None:
        self.build, self.folder, self.postgres = build, folder, postgres
        self.url = postgres.database(folder.name)
        self.processes: list[Process] = []
        self.names = {"dir": str(folder), "inputs": str(INPUTS), "build": str(build), "receiver": receiver,
                      "closed": f"127.0.0.1:{free_port()}", **cli_script.NAMES}
        self.numbers: dict[str, str] = {}  # names that only commands use, because the digits could occur in any output
        self.names.update({f"{kind}{n}": f"127.0.0.1:{free_port()}" for kind in ("raft", "node") for n in range(1, 5)})
        files = {**cli_script.FILES, "servers": f"second {postgres.database(folder.name + '2')}\n"}
        for name, text in files.items():
            (folder / name).parent.mkdir(exist_ok=True)
            programs.write_private(folder / name, text)
        self.environment = {
            **{k: v for k, v in os.environ.items() if not k.startswith(("HOLDFAST_", "PG", "XDG_"))},
            "HOME": str(folder), "HOLDFAST_ENDPOINTS": self.names["node1"], "HOLDFAST_TIMEOUT": f"{PATIENCE_S}s",
            "HOLDFAST_CLUSTER_KEY_FILE": str(folder / "ann.credential"), "HOLDFAST_POSTGRES_URL": self.url,
            "HOLDFAST_POSTGRES_SERVERS_FILE": str(folder / "servers")}

    def fill(self, text: str) -> str:
        return re.sub(r"\$(\w+)", lambda found: (self.names | self.numbers)[found[1]], text)

    def hide(self, text: str) -> str:
        for name, value in sorted(self.names.items(), key=lambda item: -len(item[1])):
            text = text.replace(value, "$" + name)
        return text

    def ctl(self, *arguments: str) -> subprocess.CompletedProcess:
        environment = self.environment
        if arguments[0] in ("context", "demo", "recover"):  # The variables would override the context, or their own settings.
            environment = {k: v for k, v in environment.items() if not k.startswith("HOLDFAST_")}
        return subprocess.run([programs.path(self.build, "holdfastctl"), *arguments], env=environment, text=True, cwd=self.folder,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=3 * PATIENCE_S, check=False)

    def wait(self, command: str, condition: Callable[[list], object]) -> None:
        """Repeats a command until its JSON output meets the condition."""
        done = None

        def met() -> object:
            nonlocal done
            done = self.ctl(*command.split(), "-o", "json")
            return done.returncode == 0 and condition(json.loads(done.stdout))
        assert wait_until(met, every_s=0.03), f"waited in vain for: {done}"

    def spawn(self, program: str, *arguments: str) -> Process:
        # `env -i`: the HOLDFAST_* variables of the test setup would change the limits that commands print.
        kept = [f"{k}={v}" for k, v in self.environment.items() if not k.startswith("HOLDFAST_")]
        self.processes.append(Process(program, ["env", "-i", *kept, str(programs.path(self.build, program)), *arguments]))
        return self.processes[-1]

    def start(self, node: str, timeout: str = "10s", cluster: str = cli_script.NAMES["cluster"]) -> None:
        """A long election timeout keeps the leader in place on a busy machine.

        A new node waits for several timeouts before it may vote, so it joins with a short one and is then restarted.
        """
        members = ", ".join(f"{n}=$raft{n}/$node{n}" for n in sorted({"1", node}))
        path = self.folder / f"node{node}.ini"
        settings = cli_script.NODE.format(id=node, cluster=cluster, members=members, url=self.url, timeout=timeout)
        programs.write_private(path, self.fill(settings))
        self.spawn("holdfastd", "--config", str(path))

    def replace_databases(self) -> None:
        """Gives later nodes and commands empty databases, and forgets the orders, whose IDs a new cluster uses again."""
        self.names = {name: value for name, value in self.names.items() if not re.search(ORDER_ID, value)}
        self.url = self.environment["HOLDFAST_POSTGRES_URL"] = self.postgres.database(self.folder.name + "3")
        (self.folder / "servers").write_text(f"second {self.postgres.database(self.folder.name + '4')}\n")

    def install(self) -> None:
        """Makes the configuration of node 1 an installation in $dir/lost, as `recover --dir` expects it. Its data is lost."""
        (self.folder / "lost").mkdir()
        settings = (self.folder / "node1.ini").read_text().replace("election-timeout = 10s", "election-timeout = 100ms")
        shutil.rmtree(re.search(r"^data-dir = (.*)", settings, re.MULTILINE)[1])
        programs.write_private(self.folder / "lost/node.ini", settings)
        programs.write_private(self.folder / "lost/ctl.ini", self.fill(cli_script.CTL.format(url=self.url)))

    def start_recovered(self) -> None:
        """Starts the node in $dir/lost. The cluster id that `recover` chose is `$recovered` from now on."""
        self.names["recovered"] = json.loads((self.folder / "lost/recover.json").read_text())["cluster_id"]
        self.spawn("holdfastd", "--config", str(self.folder / "lost/node.ini"), "--election-timeout", "10s")

    def copy(self, source: str, target: str) -> None:
        """Replaces a directory with a copy of another."""
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target)

    def restart(self, node: str) -> None:
        """Restarts the node that was started last."""
        self.processes.pop().stop()
        self.start(node)

    def stop(self) -> None:
        while self.processes:
            process = self.processes.pop()
            process.stop()
            assert not process.complaints(), process.lines

    def ready(self) -> None:
        self.wait("endpoint status", lambda nodes: any(n["role"] == "leader" and n["ready"] for n in nodes))

    def settle(self) -> None:
        """Waits until every node is ready and PostgreSQL has every event."""
        self.wait("endpoint status", lambda nodes: any(n["role"] == "leader" for n in nodes) and all(
            n["ready"] and n["events_pending"] == 0 for n in nodes))
        self.wait("persist status", lambda status: status["connected"])

    def expire(self, order: str) -> None:
        """Waits until an order has expired."""
        self.wait(f"order get {order}", lambda found: found["status"] == "expired")

    def audited(self, user: str) -> None:
        """Waits until PostgreSQL has an audit entry about a user. The leader copies these separately from the events."""
        query = f"SELECT 1 FROM holdfast.audit_log WHERE '{user}' IN (about, user_id)"
        assert wait_until(lambda: self.postgres.sql(query, self.url)), f"no audit entry about {user}"

    def save_losses(self, path: str) -> None:
        """Saves the list of losses, and names its keys, which differ between runs: `$row1`, `$row2`, ... and one `$deferred`."""
        done = self.ctl("cluster", "resume", "--dry-run", "-o", "json")
        assert done.returncode == 0, done
        pathlib.Path(path).write_text(done.stdout)
        for n, row in enumerate(json.loads(done.stdout), 1):
            self.names["deferred" if row["deferred_steps"] else f"row{n}"] = row["key"]

    def read_stock_version(self, sku: str) -> None:
        """The SKU's current stock version is `$stock_version` from now on."""
        self.numbers["stock_version"] = str(json.loads(self.ctl("sku", "get", sku, "-o", "json").stdout)["stock_version"])

    def signal(self, name: str) -> None:
        """Sends a signal to the node that was started last."""
        self.processes[-1].child.send_signal(signal.Signals[name])

    def deliver(self) -> None:
        """Runs a relay until one sink has received its event and the other has refused it."""
        relay = self.spawn("holdfast-relay", "--postgres-url", self.url, "--listen", "127.0.0.1:0", "--retries", "1h")
        # The last `stock.available` must not come later, when no relay runs. It is made by the first batch after its delay.
        time.sleep(STOCK_BETTER_S)
        index = json.loads(self.ctl("endpoint", "status", "-o", "json").stdout)[0]["applied_index"]
        self.wait("endpoint status", lambda nodes: nodes[0]["applied_index"] > index + 1)
        newest = json.loads(self.ctl("persist", "status", "-o", "json").stdout)["events_total"]
        self.wait("outbox list", lambda sinks: [(s["retry"], s["delivered_to"]) for s in sinks] == [(1, newest), (0, newest)])
        relay.stop()

    def back_up(self) -> None:
        """Runs the backup service until its folder can be restored."""
        service = self.spawn("holdfastctl", "backup", "run", self.fill("$dir/continuous"), "--no-postgres", *self.fill(
            "--endpoints $node1 --cluster-key-file $dir/ann.credential").split())
        self.wait(self.fill("backup verify $dir/continuous"), bool)
        service.stop()

    def command(self, line: str, remarks: list[str], output: str) -> dict:
        arguments = [*map(self.fill, shlex.split(line)), "-o", output]
        done = self.ctl(*arguments)
        for key, _, value in (remark.partition("=") for remark in remarks):
            if key == "until" and done.returncode != int(value):
                done = wait_until(lambda: (again := self.ctl(*arguments)).returncode == int(value) and again) or done
            elif key == "":
                self.names[value] = re.search(ORDER_ID, done.stdout)[0]
        text = self.hide(done.stdout)
        if output == "json" and text.startswith(("{", "[")):
            return {"exit": done.returncode, "out": json.loads(text), "stderr": done.stderr}
        return {"exit": done.returncode, "out": [row.split("\t") for row in text.splitlines()], "stderr": done.stderr}

    def play(self, release: str, output: str) -> list[dict]:
        results = []
        try:
            for line, remarks in steps(release):
                if line.startswith("!"):
                    action, *arguments = self.fill(line).split()[1:]
                    getattr(self, action)(*arguments)
                else:
                    results.append(self.command(line, remarks, output))
        except BaseException:
            print(f"-o {output}: stopped at `{line}`, after {results[-1:]}", *(p.lines[-15:] for p in self.processes), sep="\n")
            raise
        finally:
            if (self.folder / "demo/demo.json").exists():
                self.ctl("demo", "down", "--dir", str(self.folder / "demo"))
            self.stop()
        return results


def steps(release: str) -> Iterator[tuple[str, list[str]]]:
    for text in filter(None, cli_script.SCRIPTS[release].splitlines()):
        line, _, remarks = text.partition(" # ")
        yield line, remarks.split()


def commands(release: str) -> list[tuple[str, list[str]]]:
    return [step for step in steps(release) if not step[0].startswith("!")]


def play(build: pathlib.Path, release: str) -> dict[str, list[dict]]:
    """Returns the result of each command, by output format."""
    with contextlib.ExitStack() as stack:
        postgres = stack.enter_context(PrivatePostgres())
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hf-cli-"))).resolve()
        receiver = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver))
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        stack.callback(receiver.shutdown)
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        runs = {}
        for output in FORMATS:
            (folder / output).mkdir()
            run = Run(build, folder / output, postgres, f"127.0.0.1:{receiver.server_port}")
            runs[output] = pool.submit(run.play, release, output)
        return {output: run.result() for output, run in runs.items()}


def command_of(line: str, names: Iterable[str]) -> str:
    """Returns the longest of the names with which the command line begins, or ""."""
    return max((name for name in names if f"{line} ".startswith(name + " ")), key=len, default="")


def mask(value: object, name: str, varying: set[str]) -> object:
    """Replaces what varies by placeholders. name: the member or column that holds the value."""
    if isinstance(value, dict):
        prose = {"title"} if "code" in value else set()  # of a problem; a SKU's title is data
        return {key: mask(member, key, varying | prose) for key, member in value.items()}
    if isinstance(value, list):
        return "<list>" if "*" + name in varying else [mask(item, name, varying) for item in value]
    if "?" + name in varying or (value is None and name in varying):
        return "<any>"
    if isinstance(value, bool):
        return "<boolean>" if name in varying else value
    if isinstance(value, (int, float)):
        return "<number>" if name in varying or "numbers" in varying else value
    if value is None:
        return None
    if name.isdigit() and re.fullmatch(r"-?\d{1,12}", value) and (name in varying or "numbers" in varying):
        return "<digits>"
    masked = re.sub(TIME, lambda found: found[0] if re.fullmatch(FIXED_TIME, found[0]) else "<time>", value)
    masked = re.sub(PLACEHOLDERS["<export>"], "<export>", re.sub(ORDER_ID, "<order>", masked))
    return "<text>" if name in varying and masked != "<time>" else masked


def recording(line: str, remarks: list[str], output: str, result: dict) -> dict:
    varying = {*cli_script.VARYING_MEMBERS, *cli_script.VARYING.get(command_of(line, cli_script.VARYING), "").split()}
    out = result["out"]
    if output == "json":
        out = mask(out, "", varying)
    else:
        out = [[mask(cell, str(n), varying) for n, cell in enumerate(row, 1)] for row in out]
    if "rows=first" in remarks:
        out = out[:1]
    return {"exit": result["exit"], "out": distinct(out) if "rows=any" in remarks else out}


def distinct(value: object) -> object:
    """Drops repeated records from lists."""
    if isinstance(value, dict):
        return {key: distinct(member) for key, member in value.items()}
    if isinstance(value, list):
        return [item for i, item in enumerate(value) if not isinstance(item, (dict, list)) or item not in value[:i]]
    return value


def matches(old: object, new: object) -> bool:
    """Compares a recorded value that is neither an object nor a list."""
    if old == "<any>":
        return True
    if old == "<list>":
        return isinstance(new, list)
    if old in ("<number>", "<boolean>"):
        return type(new) in ((int, float) if old == "<number>" else (bool,))
    if isinstance(old, str) and isinstance(new, str):
        pattern = "".join(PLACEHOLDERS.get(part) or re.escape(part) for part in re.split(r"(<[a-z]+>)", old))
        return re.fullmatch(pattern, new, re.DOTALL) is not None
    return type(old) is type(new) and old == new


def is_former_name(key: str, record: dict) -> bool:
    """Whether a recorded member only repeated another one, under a name that the manual did not show."""
    name = cli_script.FORMER_NAMES.get(key)
    return name in record and record[name] == record[key]


def differences(old: object, new: object, where: str, any_rows: bool) -> Iterator[str]:
    """Yields each difference that could break a program. where: the output format, then the path to the value."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, member in old.items():
            if key in new:
                yield from differences(member, new[key], f"{where}/{key}", any_rows)
            elif not is_former_name(key, old):
                yield f"{where}/{key} is missing"
    elif isinstance(old, list) and isinstance(new, list):
        columns = where.startswith("plain/")
        if any_rows and not columns:
            for row in old:
                candidates = [list(differences(row, other, f"{where}/*", any_rows)) for other in new]
                yield from min(candidates, key=len, default=[f"{where} is empty"])
        elif len(new) == len(old) or (columns and len(new) > len(old)):
            for n, (a, b) in enumerate(zip(old, new), 1):
                yield from differences(a, b, f"{where}/{n}", any_rows)
        else:
            yield f"{where} is {new!r}, was {old!r}"
    elif not matches(old, new):
        yield f"{where} is {new!r}, was {old!r}"


def uncovered(folder: pathlib.Path, golden: list[dict]) -> Iterator[str]:
    """Yields a fault for each command of the release that has neither recorded data nor a reason in NOT_PINNED."""
    released = (folder / "commands.txt").read_text().splitlines()
    pinned = {command_of(step["command"], released) for step in golden
              if step["json"]["out"] and step["plain"]["out"]}
    for name in released:
        if (name in pinned) == (name in cli_script.NOT_PINNED):
            yield f"`{name}` must either print data in the recording or be listed in NOT_PINNED"


def compare(release: str, played: dict[str, list[dict]]) -> Iterator[str]:
    """Yields each difference from the recording of a release, whose commands are the first of those that were played."""
    folder = HERE / f"cli-{release}"
    golden = [json.loads(line) for line in (folder / "output.jsonl").read_text().splitlines()]
    if [step["command"] for step in golden] != [line for line, _ in commands(release)]:
        yield "cli_script.py differs from the recording: record it again with a build of the release (README.md)"
        return
    yield from uncovered(folder, golden)
    for output, results in played.items():
        for step, (line, remarks), result in zip(golden, commands(release), results[:len(golden)], strict=True):
            old = step[output]
            if result["exit"] != old["exit"]:
                yield f"{line}: {output}: exit status {result['exit']}, was {old['exit']}\n{result['stderr']}"
            else:
                any_rows = "rows=any" in remarks or "rows=first" in remarks
                yield from (f"{line}: {fault}" for fault in differences(old["out"], result["out"], output, any_rows))


def check(build: pathlib.Path) -> int:
    releases = list(cli_script.SCRIPTS)
    played = play(build, releases[-1])
    faults = [f"{release}: {fault}" for release in releases for fault in compare(release, played)
              if fault not in cli_script.DIFFERENCES]
    print("\n".join(faults) or f"{len(commands(releases[-1]))} commands print what they printed in {' and '.join(releases)}")
    return 1 if faults else 0


def record(build: pathlib.Path, release: str) -> None:
    folder = HERE / f"cli-{release}"
    folder.mkdir(exist_ok=True)
    usage = subprocess.run([programs.path(build, "holdfastctl"), "--help"], capture_output=True, text=True, check=True).stdout
    names = re.findall(r"^  (\w\S*(?: \S+)?)  ", usage.partition("\nCommands:\n")[2], re.MULTILINE)
    (folder / "commands.txt").write_text("".join(name + "\n" for name in names))
    results = play(build, release)
    golden = [{"command": line, **{output: recording(line, remarks, output, results[output][i]) for output in FORMATS}}
              for i, (line, remarks) in enumerate(commands(release))]
    (folder / "output.jsonl").write_text("".join(json.dumps(step) + "\n" for step in golden))


def main() -> int:
    build = pathlib.Path(sys.argv[-1]).resolve()
    if sys.argv[1] == "--record":
        record(build, sys.argv[2])
        return 0
    return check(build)


if __name__ == "__main__":
    sys.exit(main())

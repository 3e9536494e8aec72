"""One run: a plan is carried out, and a directory is left from which everything else works.

    result = Conductor(plan, out, build, progress).run()
    result.status        # of commands.py: OK, VIOLATION, ENVIRONMENT, UNKNOWN
    result.failed        # names of the checkers that found something

What it owns: the order of things. run.json first (so that whatever happens can be replayed), then the cluster, the
workload, the faults at their times, the heal, the settling, the end of all processes, checkers, report. What it
refuses: to leave anything behind: whatever breaks, also Ctrl-C, the faults are healed and
the cluster is taken down, and what was written is checked and reported.

Faults are injected and healed one after the other by the main thread; a slow one delays the next, and the history has
the true times. A fault that cannot be done at its moment (a role nobody has) is left out, and the report says so.
"""
import contextlib
import dataclasses
import datetime
import json
import os
import pathlib
import platform
import shutil
import subprocess
import threading
import time
import traceback

import check
import collect
import commands
import faults
import history
import programs
import report
import workload
from plan import Plan
from faults import needs
from stand import Interrupted, Stand
from waits import Waits

AFTER_HEAL_S = 2.0    # the workload goes on so long after the last heal
SETTLE_S = 60.0
READY_S = 60.0
REVIVE_S = 5.0        # somebody may end while all are waited for
AFTERMATH_S = 15.0    # so long after a heal an end may still be the fault's
WAITED_MS = 100       # for a processor, in a second: less says nothing
FORMAT = 1
NEED_THE_END = ("run", "liveness")  # checkers that ask whether all was healed and answered: not of an interrupted run


@dataclasses.dataclass
class Result:
    status: int
    failed: list
    directory: pathlib.Path
    why: str = ""
    verdict: dict = None
    counts: dict = dataclasses.field(default_factory=dict)
    faults: int = 0
    left_out: list = dataclasses.field(default_factory=list)
    seconds: float = 0.0
    waited_s: float = 0.0      # for a processor: how much the machine had to do besides
    interrupted: bool = False  # what would come after it is not wanted either

    @property
    def word(self):
        return {commands.OK: "good", commands.VIOLATION: "VIOLATION", commands.ENVIRONMENT: "could not run",
                commands.UNKNOWN: "no verdict"}[self.status]


class Conductor:
    def __init__(self, plan, out, build, progress, keep=False, command="", left_out=()):
        self.plan, self.out, self.build, self.progress, self.keep = plan, pathlib.Path(out), build, progress, keep
        self.command = command
        self.stand = self.load = self.history = None
        self.problems = []      # what the run itself found
        self.left_out = list(left_out)  # texts: what was asked for and not done, and why
        self.injected = []      # [fault, event], active
        self.healed = {}        # name of a part -> when it was last a victim
        self.unattended = set()  # names of the nodes that must get over their last fault without an operator
        self.split = False      # a rollback may have lost what was acknowledged
        self.tried = []         # events of the schedule whose turn has come
        self.count = 0
        self.phase, self.phase_begun, self.phases = "setup", time.monotonic(), {}
        self.leader = None
        self.waited_s = 0.0
        self.begun = time.monotonic()
        self.load_begun = None
        self.stopping = threading.Event()
        self.interrupted = False

    def enter(self, phase):
        now = time.monotonic()
        self.phases[self.phase] = round(now - self.phase_begun, 1)
        self.phase, self.phase_begun = phase, now
        self.show()

    # ---- the whole ----

    def run(self):
        existed = self.out.exists()
        self.out.mkdir(parents=True, exist_ok=True)
        self.why = ""
        try:
            self.set_up()
        except needs.Unmet as e:
            return self.refuse(e, existed)
        except Interrupted:
            self.interrupted = True
        except Exception as e:  # whatever it is, the cluster never served: nothing to check
            self.why = f"{type(e).__name__}: {e}"
            (self.out / "setup-failed.txt").write_text(traceback.format_exc())
        watcher = None
        try:
            if not self.why and not self.interrupted:
                watcher = threading.Thread(target=self.watch, daemon=True)
                watcher.start()
                self.hurt()
        except Interrupted:
            self.interrupted = True
        except Exception:
            self.problem("the run broke: " + traceback.format_exc())  # check/liveness.py looks for " broke: ".
        self.end(watcher)
        return self.judge()

    def refuse(self, unmet: needs.Unmet, existed: bool) -> Result:
        """Nothing has run, so the directory is left as it was, for the next attempt."""
        if self.stand is not None:
            self.stand.down()
            shutil.rmtree(self.out / "nodes")
        if not existed:
            self.out.rmdir()
        return Result(commands.ENVIRONMENT, [], self.out, f"{unmet}; try: {unmet.hint}", left_out=self.left_out)

    def set_up(self):
        plan = self.plan
        self.show()
        needs.require_programs(plan)
        self.stand = make_stand(plan, self.build, (self.out / "nodes").resolve())
        kinds, missing = faults.available(self.stand)
        wanted = {e.kind for e in plan.schedule}
        gone = [f"{k}: {missing.get(k, 'unknown fault kind')}" for k in sorted(wanted - set(kinds))]
        self.left_out += gone
        self.schedule = [e for e in plan.schedule if e.kind in kinds]
        self.require_libraries()
        for text in gone:
            self.progress.say(f"left out: {text}")
        if wanted and not self.schedule:
            raise needs.Unmet("none of its faults is available on this machine: " + "; ".join(gone), "holdfast-chaos kinds")
        self.write_run()
        self.bring_up()
        self.stand.raise_to_newest_format()
        self.history = history.Writer(self.out / "history.jsonl")
        self.load = self.make_load()
        self.load.prepare()

    def require_libraries(self) -> None:
        """A missing package can be installed, so it is no reason to leave faults out and still report a good run."""
        if self.stand.has_libraries:
            return
        needing = {e.kind for e in self.plan.schedule
                   if e.kind in faults.KINDS and faults.make(self.stand, e.kind, **e.parameters).needs_libraries()}
        if needing:
            raise needs.Unmet(needs.describe_lack(needing), needs.INSTALL_LIBRARIES)

    def make_load(self):
        options = workload.Options(kind=self.plan.workload, seed=self.plan.seed, **self.plan.workload_options)
        return workload.Workload(self.stand, options, self.history)

    def bring_up(self):
        """Once more when it fails: a port can be gone between choosing and using it. Nothing is recorded yet."""
        for left in (1, 0):
            try:
                self.stand.up()
                return
            except (AssertionError, OSError) as e:
                if not left:
                    raise
                self.progress.say(f"the cluster did not start ({str(e).splitlines()[0]}); retrying")
                shutil.rmtree(self.out / "nodes", ignore_errors=True)
                self.stand = make_stand(self.plan, self.build, (self.out / "nodes").resolve())

    def hurt(self):
        self.load_begun = time.monotonic()
        self.load.start()
        self.enter("faults")
        actions = sorted([(e.at_s, 1, i, e) for i, e in enumerate(self.schedule)] +
                         [(e.at_s + e.for_s, 0, i, e) for i, e in enumerate(self.schedule) if e.for_s is not None],
                         key=lambda a: a[:3])
        delay_s = 0.0
        for at_s, begins, _, event in actions:
            if max(at_s, self.elapsed() - delay_s) > self.plan.time_s:  # a slow fault may have taken the time of those after it
                break
            self.wait_until(at_s + delay_s)
            self.guarded("revive", self.revive)
            self.inject(event) if begins else self.heal(event)
            if faults.KINDS[event.kind].delays:
                delay_s = self.elapsed() - at_s
            if self.interrupted:
                raise Interrupted
        self.wait_until(self.plan.time_s + delay_s)

    def end(self, watcher):
        """Heal, settle, collect, take down. Nothing of this may be skipped because something else failed."""
        if self.load_begun is not None:
            for event in self.schedule:
                if not any(event is tried for tried in self.tried):
                    self.leave_out(f"{event.text()}: the run ended before its turn")
            self.guarded("heal", self.heal_all)
            if not self.interrupted:
                self.guarded("ready after the heal", self.mend)
                self.guarded("serve after the heal", lambda: self.wait_until(self.elapsed() + AFTER_HEAL_S))
            self.guarded("settle", self.settle)
            if not self.interrupted:
                self.guarded("collect", self.collect)
        self.stopping.set()
        if watcher is not None:
            watcher.join(30)
        self.enter("down")
        if self.stand is not None:
            self.guarded("take down", self.take_down)
        if self.history is not None:
            self.history.close()

    def judge(self):
        result = Result(commands.ENVIRONMENT, [], self.out, self.why, faults=self.count, left_out=self.left_out,
                        seconds=time.monotonic() - self.begun, waited_s=self.waited_s, interrupted=self.interrupted)
        if self.load is not None:
            result.counts = self.load.counts()
        if self.why:
            self.ended("could not run: " + self.why)
            return result
        self.ended("interrupted" if self.interrupted else "finished")
        if self.history is None:
            result.status, result.why = commands.UNKNOWN, "interrupted before the cluster had started"
            return result
        self.enter("check")
        result.verdict = judge_directory(self.out, self.problems)
        result.failed = [c["checker"] for c in result.verdict["checkers"] if c["ok"] is False
                         and not (self.interrupted and c["checker"] in NEED_THE_END)]
        result.status, result.why = self.word(result)
        try:
            report.write(self.out)
        except Exception as e:
            self.progress.say(f"no report: {type(e).__name__}: {e}")
        result.seconds = time.monotonic() - self.begun
        return result

    def word(self, result):
        """(status, why) of a run that has a verdict."""
        if result.failed:
            return commands.VIOLATION, f"{', '.join(result.failed)} failed"
        if self.interrupted:
            return commands.UNKNOWN, "interrupted"
        if not result.verdict["ok"]:
            return commands.UNKNOWN, "; ".join(n for c in result.verdict["checkers"] if c["ok"] is None for n in c["notes"])
        return commands.OK, ""

    # ---- faults ----

    def inject(self, event):
        fault = faults.make(self.stand, event.kind, **event.parameters)
        entry = (fault, event)
        self.tried.append(event)

        def before(_):
            """Victims are known, nothing is done."""
            for other, _ in self.injected:
                if clash(fault, other):
                    raise faults.LeftOut(f"{other.describe()} is active")
            self.injected.append(entry)
            self.record(fault, "start")
        try:
            fault.inject(event.target, before)
            self.count += 1
        except (faults.LeftOut, ValueError) as e:
            self.leave_out(f"{event.text()}: {e}")
        except Exception as e:  # inject() has healed what it had begun
            self.problem(f"{event.text()}: could not be injected: {type(e).__name__}: {e}")
        if fault.id is None and entry in self.injected:
            self.injected.remove(entry)
            self.record(fault, "end", left_out=True)

    def leave_out(self, text: str) -> None:
        self.left_out.append(text)
        self.note(f"left out: {text}")
        self.progress.say(f"left out: {text}")

    def record(self, fault, phase, **more):
        line = {**fault.event(phase), **more}
        line.pop("ev")
        self.history.fault(line.pop("kind"), line.pop("target"), line.pop("phase"), **line)

    def heal(self, event=None):
        """The fault of this event; or all, the last one first."""
        for entry in [x for x in reversed(self.injected) if event is None or x[1] is event]:
            self.guarded(f"heal {entry[0].describe()}", lambda e=entry: self.heal_one(e))

    def heal_one(self, entry):
        fault = entry[0]
        if fault.splits_history():
            self.split = self.load.may_hold = True
            self.note(f"{fault.describe()} leaves no intact majority", split=True)
        try:
            fault.heal()
        finally:
            self.injected.remove(entry)
            self.record(fault, "end")
            self.healed.update({name: time.monotonic() for name in fault.victims})
            self.unattended.difference_update(fault.victims)
            if fault.unattended:
                self.unattended.update(fault.victims)
        if fault.alone:  # the others have what it lost: nobody else may be hurt before it has it again
            self.mend()

    def heal_all(self):
        self.enter("heal")
        self.note("heal", phase="heal")
        self.heal()

    def revive(self):
        """Starts who ended though no fault is on it, as a supervisor would. A disk that failed ends a node a moment
        after the fault was healed; any other end is a finding."""
        held = {name for fault, _ in self.injected for name in fault.victims}
        for part in self.stand.programs():
            if part.name in held or part.running():
                continue
            status, since = part.process.child.returncode, time.monotonic() - self.healed.get(part.name, -AFTERMATH_S)
            self.note(f"{part.name} exited with status {status} and was restarted")
            if since >= AFTERMATH_S:
                self.problem(f"{part.name} exited unexpectedly with status {status}")
            elif part.name in self.unattended and part.needs_operator():
                self.problem(f"{part.name} exited with status {status}, after which only an operator restarts it")
            part.start()

    def mend(self):
        """Until all nodes are ready."""
        end = time.monotonic() + READY_S
        while True:
            self.revive()
            try:
                return self.stand.wait_ready(self.stand.nodes, REVIVE_S)
            except AssertionError:
                if time.monotonic() > end:
                    raise

    # ---- the end ----

    def settle(self):
        self.enter("settle")
        self.load.stop()
        left = self.load.settle(5.0 if self.interrupted else SETTLE_S)
        for text in self.load.broken:
            self.problem(text)
        if left and not self.interrupted and not self.load.on_hold:
            self.problem(f"{left} calls have no answer {SETTLE_S:g} s after everything was healed")

    def collect(self):
        self.enter("collect")
        url = self.stand.postgres.url if self.stand.postgres is not None else None
        if self.split:
            collect.write_split(self.stand, self.out, url)
        else:
            collect.write(self.stand, self.out, url, self.stand.receiver)

    def take_down(self):
        if self.keep:
            for node in self.stand.nodes:
                node.stop()
                shutil.copytree(node.dir, self.out / "data" / node.name, dirs_exist_ok=True)
        for line in self.stand.down():
            self.problem(line)

    def guarded(self, what, do):
        """One step of the end. Ctrl-C shortens what follows; an error is the run's finding."""
        try:
            do()
        except Interrupted:
            self.interrupted = True
        except Exception as e:
            self.problem(f"{what}: {type(e).__name__}: {e}")

    def problem(self, text):
        self.problems.append(text)
        self.progress.say(text.splitlines()[0] if text else "")
        if self.history is not None:
            self.note("problem: " + text)

    # ---- what is shown and written ----

    def elapsed(self):
        return 0.0 if self.load_begun is None else time.monotonic() - self.load_begun

    def wait_until(self, at_s):
        while True:
            left = at_s - self.elapsed()
            self.show()
            if self.unattended:  # Such a node may exit only after the heal.
                self.revive()
            if left <= 0:
                return
            time.sleep(min(left, 0.1))

    def show(self):
        now = time.monotonic()
        rate, open_ = None, 0
        if self.load is not None and self.load_begun is not None:
            counts = self.load.counts()
            open_ = counts.get("open", 0)
            last = getattr(self, "_last", (self.load_begun, 0, 0.0))
            rate = last[2]
            if now - last[0] >= 1:
                rate = (counts["ok"] - last[1]) / (now - last[0])
                self._last = (now, counts["ok"], rate)
        self.progress.show(self.phase, self.elapsed() if self.load_begun else now - self.begun,
                           [f.describe() for f, _ in self.injected], rate, open_, self.leader)

    def watch(self):
        """Once a second, into the history: who leads, when it changes; how long the machine kept the cluster waiting,
        when that is worth a word."""
        waits = Waits(self.stand)
        while not self.stopping.wait(1.0):
            if (waited_ms := waits.look()) >= WAITED_MS:
                self.waited_s += waited_ms / 1000
                self.note(f"waited {waited_ms} ms for CPU time", waited_ms=waited_ms)
            try:
                node = self.stand.leader()
            except Exception:
                node = None
            name = f"n{node.id}" if node else None
            if name != self.leader:
                self.leader = name
                self.note(f"leader {name or 'nobody'}", leader=node.id if node else 0)
            if any(fault.kind == "pg-cut" for fault, _ in list(self.injected)):
                self.note_persisted()

    def note_persisted(self) -> None:
        """For check/takeover.py. Another fault may have stopped PostgreSQL itself."""
        with contextlib.suppress(OSError, subprocess.TimeoutExpired):
            newest = int(collect.psql(self.stand.postgres.url, "SELECT coalesce(max(sequence), 0) FROM holdfast.watermark", 5))
            self.note(f"PostgreSQL has event {newest}", persisted=newest)

    def note(self, text, **fields):
        if self.history is not None:
            try:
                self.history.note(text, **fields)
            except ValueError:
                pass  # closed

    def write_run(self):
        plan = self.plan
        value = {"format": FORMAT, "scenario": plan.name, "title": plan.title, "workload": plan.workload,
                 "seed": plan.seed, "nodes": plan.nodes, "command": self.command,
                 "started": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds"),
                 "replay": f"holdfast-chaos replay {self.out}", "plan": plan.to_json(),
                 "schedule": [e.text() for e in plan.schedule], "left_out": self.left_out,
                 "versions": versions(self.build), "machine": machine(),
                 "options": {"build": str(self.build)}, "ended": None}
        write_json(self.out / "run.json", value)

    def ended(self, how):
        path = self.out / "run.json"
        value = json.loads(path.read_text()) if path.exists() else {"format": FORMAT, "plan": self.plan.to_json()}
        value.update(ended=how, faults_injected=self.count, problems=self.problems, left_out=self.left_out,
                     phases_s=self.phases, seconds=round(time.monotonic() - self.begun, 1))
        write_json(path, value)


# ---- faults that meet ----

def clash(a, b):
    """Whether two faults would undo each other: they share a victim, and are of one family, or one of them ends
    the process that the other holds on to. Faults of the network, of clocks and of logs go with everything."""
    if not set(a.victims) & set(b.victims):
        return False
    families = [type(f).__module__.rpartition(".")[2] for f in (a, b)]
    return families[0] == families[1] or not set(families) & {"network", "clock", "logs"}


# ---- a run's directory ----

class NotARun(Exception):
    """This directory holds no run; the text says what is missing."""


def read_run(directory):
    """run.json of a run, with its plan as Plan."""
    path = pathlib.Path(directory) / "run.json"
    try:
        value = json.loads(path.read_text())
        value["plan"] = Plan.from_json(value["plan"])
        return value
    except OSError as e:
        raise NotARun(f"{directory} is not a run: no run.json ({e.strerror})") from None
    except (ValueError, KeyError, TypeError) as e:
        raise NotARun(f"{directory} is not a run: run.json: {e}") from None


def judge_directory(out, problems=()):
    """All checkers, and what the run itself saw (kept in run.json); verdict.json as a dict."""
    verdict = check.run(out).as_dict()
    run = json.loads((out / "run.json").read_text())
    own = {"checker": "run", "ok": not problems, "looked_at": 1, "seconds": 0.0,
           "problems": list(problems)[:50], "problems_count": len(problems), "notes": []}
    if not problems and run.get("schedule") and run.get("faults_injected") == 0:
        own.update(ok=None, notes=["none of its faults was injected"])
    verdict["checkers"].insert(0, own)
    if verdict["ok"] is not False and not own["ok"]:
        verdict["ok"] = own["ok"]
    verdict["failed"] = [c["checker"] for c in verdict["checkers"] if c["ok"] is False]
    write_json(out / "verdict.json", verdict)
    return verdict


def write_json(path, value):
    programs.write_whole(path, json.dumps(value, indent=1) + "\n")


def make_stand(plan, build, logs):
    """Not up yet; with what the kinds of the schedule need, as far as this machine has it."""
    wanted = {need for e in plan.schedule if e.kind in faults.KINDS for need in faults.KINDS[e.kind].needs}

    def have(need):
        return need in wanted and needs.missing([need], None) is None
    # Where it can be had, a network of its own: nobody else's connection can take the port of a node that is down.
    return Stand(build, nodes=plan.nodes, gateways=plan.gateways, postgres=plan.postgres, standby=have("standby"),
                 relays=plan.relays if plan.postgres else 0, network=plan.network, own_disks=have("own-disk"),
                 seed=plan.seed, logs=logs, node_options=plan.node_options, gateway_options=plan.gateway_options,
                 https=plan.https, log_pipes=have("log-pipes"), pg_proxies=have("pg-proxies"))


def versions(build):
    out = {"python": platform.python_version(), "kernel": platform.release()}
    for name, program in (("holdfastd", "holdfastd"), ("gateway", "holdfast-gateway"), ("relay", "holdfast-relay")):
        try:
            out[name] = subprocess.run([str(programs.path(build, program)), "--version"], capture_output=True, text=True,
                                       timeout=20).stdout.strip()
        except OSError as e:
            out[name] = f"not available: {e.strerror}"
    try:
        out["commit"] = subprocess.run(["git", "-C", str(pathlib.Path(__file__).parent), "describe", "--always", "--dirty"],
                                       capture_output=True, text=True, timeout=20).stdout.strip()
    except OSError:
        pass
    return out


def machine():
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") // (1 << 20)
    return f"{os.cpu_count()} CPUs, {memory} MiB, {platform.system()} {platform.release()}, " \
           f"{'root' if os.geteuid() == 0 else 'not root'}"

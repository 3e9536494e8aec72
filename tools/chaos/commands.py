"""The one description of every command of holdfast-chaos: parsing, --help and docs come from here.

`holdfast-chaos pages --check` (a test) compares docs/reference/cli-chaos.md with this table.
"""
import dataclasses

OK, VIOLATION, USAGE, ENVIRONMENT, REFUSED, UNKNOWN = range(6)
EXITS = (
    (OK, "ok", "The command succeeded. For run, replay, matrix, soak and check, all checkers passed."),
    (VIOLATION, "violation", "A checker found a violation. The output names it, and the run directory is kept."),
    (USAGE, "usage", "The command line or a scenario file is invalid, or a directory contains no run. Nothing was done."),
    (ENVIRONMENT, "environment", "The programs are not built, PostgreSQL is missing, a fault needs the missing package "
     "holdfast-faults, the cluster did not start, or DIR contains no cluster."),
    (REFUSED, "refused", "The target or the current state does not allow the operation. Nothing was changed."),
    (UNKNOWN, "no verdict", "The run was interrupted, or a checker could not run. The files written so far are kept."),
)


@dataclasses.dataclass
class Parameter:
    """name "NODE" is an operand, "--nodes" an option. argument: None for a flag."""
    name: str
    help: str
    argument: str = None
    default: str = None
    kind: str = "text"     # text | int | count (from 1) | duration | flag | dir
    many: bool = False     # an operand that may be repeated, or left out
    choices: tuple = ()


@dataclasses.dataclass
class Command:
    name: str
    summary: str
    help: str
    examples: str
    parameters: tuple = ()

    @property
    def operands(self):
        return [p for p in self.parameters if not p.name.startswith("-")]

    @property
    def options(self):
        return [p for p in self.parameters if p.name.startswith("-")]

    def usage(self):
        words = [self.name]
        for p in self.operands:
            words.append(f"[{p.name} …]" if p.many else p.name)
        return " ".join(words + ["[options]"])


GLOBAL = (
    Parameter("--build", "location of the programs: a build directory, or a prefix such as /usr", "DIR",
              "a build of this checkout, otherwise the installed programs", "dir"),
    Parameter("--output", "output format", "FORMAT", "table", choices=("table", "json")),
    Parameter("--quiet", "do not print progress to standard error", kind="flag"),
    Parameter("--help", "print help and exit", kind="flag"),
)

DIR = Parameter("--dir", "cluster directory; use a short path (default: a per-user directory in /tmp)",
                "DIR", None, "dir")
OUT = Parameter("--out", "directory to create for the results; must not contain another run", "DIR", None, "dir")
SEED = Parameter("--seed", "random seed for the faults, the clients and the target `any`", "N", "1", "int")
TIME = Parameter("--time", "how long the workload runs", "TIME", None, "duration")
RUN = Parameter("DIR", "run directory", kind="dir")
JOBS = Parameter("--jobs", "number of parallel runs, each with its own cluster, network and disks", "N", "1", "count")


def rate(default):
    return Parameter("--rate", "calls per second in each run, summed over all clients", "N", default, "count")


COMMANDS = (
    Command("up", "Start a cluster for manual experiments",
            "Starts nodes and a gateway. If PostgreSQL is installed, it also starts a private server, a relay\n"
            "and a receiver for the relay's events. All processes run on this machine on their own ports,\n"
            "connected through a network in which faults can be injected.\n"
            "\n"
            "The command returns when the cluster accepts orders. A background process, the keeper, stays\n"
            "running to serve `inject`, `heal`, `status` and `down`.",
            "holdfast-chaos up --nodes 3\nholdfast-chaos up --nodes 5 --no-postgres --dir /tmp/five\n",
            (DIR, Parameter("--nodes", "number of nodes", "N", "3", "count"),
             Parameter("--gateways", "number of gateways", "N", "1", "count"),
             Parameter("--no-postgres", "run without PostgreSQL", kind="flag"),
             Parameter("--node-option", "option to pass to every node; repeatable", "OPTION", many=True))),
    Command("down", "Stop the cluster, heal all faults and delete its data",
            "Stops the cluster that `up` started and removes its data, network namespaces, mounts and frozen\n"
            "file systems. This also works after the keeper process was killed, because the cluster's\n"
            "processes are identified by process id and start time.",
            "holdfast-chaos down\n", (DIR,)),
    Command("status", "Show the processes, the leader and the active faults",
            "Shows the state of the cluster that `up` started. The exit status is 3 if DIR contains no\n"
            "cluster.",
            "holdfast-chaos status\nholdfast-chaos status --output json\n", (DIR,)),
    Command("inject", "Inject a fault into the running cluster",
            "Injects a fault into the cluster that `up` started. The fault lasts until you run `heal`, or for\n"
            "the time given with --for. Run `kinds` to list the fault kinds with their targets and\n"
            "parameters.\n"
            "\n"
            "If the target is a role (leader, follower, any, majority or all), it is resolved when the fault\n"
            "is injected. The output names the selected target.",
            "holdfast-chaos inject pause leader\nholdfast-chaos inject partition n1 shape=isolate\n"
            "holdfast-chaos inject kill any --for 3s\n",
            (Parameter("KIND", "fault kind"),
             Parameter("TARGET", "leader, follower, any, majority, all, pg, gateway, relay, receiver, n1, n2, …"),
             Parameter("PARAMETER", "fault parameter, as NAME=VALUE", many=True), DIR,
             Parameter("--for", "wait for this time, then heal the fault", "TIME", None, "duration"))),
    Command("heal", "End one fault or all faults",
            "Ends a fault. Pass the same KIND and TARGET as for `inject`, or the target that `inject`\n"
            "reported. `heal all` ends all faults.",
            "holdfast-chaos heal pause leader\nholdfast-chaos heal all\n",
            (Parameter("KIND", "fault kind, or all"), Parameter("TARGET", "target of the fault", many=True), DIR)),
    Command("kinds", "List the fault kinds and their availability on this machine",
            "Lists each fault kind with its targets, parameters, defaults and requirements. If a kind is not\n"
            "available on this machine, the output gives the reason.",
            "holdfast-chaos kinds\nholdfast-chaos kinds partition\n",
            (Parameter("KIND", "show only this kind", many=True),)),
    Command("scenarios", "List the built-in scenarios, or print one",
            "A scenario is a text file that defines a workload and a schedule of faults. To write your own,\n"
            "copy a built-in scenario. The format is described in tools/chaos/README.md.",
            "holdfast-chaos scenarios\nholdfast-chaos scenarios leader-killed-in-the-rush\n",
            (Parameter("NAME", "print this scenario", many=True),)),
    Command("run", "Run a scenario and check the result",
            "Starts a new cluster and runs the workload while injecting and healing the faults of the\n"
            "scenario. It then heals all remaining faults, waits until every call has an outcome and the\n"
            "database has all rows, and runs the checkers.\n"
            "\n"
            "The run directory contains run.json, history.jsonl, verdict.json, report.md, timeline.svg and\n"
            "nodes/*.log. The file run.json is written first and records the seed, the versions and the\n"
            "complete fault schedule.\n"
            "\n"
            "The scenario all-nodes-lost is a restore drill. It destroys all nodes during a rush, restores\n"
            "the cluster from a backup, and checks that no known order is missing or sold again. Seeds 1 to\n"
            "4 run it with and without the archived log, and with and without PostgreSQL.\n"
            "\n"
            "Press Ctrl-C to end the run early. The tool then heals all faults, stops the cluster, and checks\n"
            "and reports the results so far.",
            "holdfast-chaos run leader-killed-in-the-rush --seed 7 --out /tmp/run-7\n"
            "holdfast-chaos run my.scenario --workload payments --time 1m\n"
            "holdfast-chaos run all-nodes-lost --seed 3\n",
            (Parameter("SCENARIO", "name of a built-in scenario, or a scenario file"), SEED, OUT, TIME,
             Parameter("--workload", "use this workload instead of the scenario's", "NAME"),
             Parameter("--keep", "keep the nodes' data directories in the run directory", kind="flag"))),
    Command("matrix", "Run every workload against every fault",
            "Runs each combination of a workload and a fault in a new cluster, and stores its results in\n"
            "OUT/WORKLOAD+FAULT. Faults that are not available on this machine are reported as left out.\n"
            "\n"
            "The summaries OUT/matrix.md and OUT/matrix.json are updated after each combination. If the\n"
            "command is interrupted, use --resume to run the remaining combinations.",
            "holdfast-chaos matrix --time 20s --out /tmp/matrix\nholdfast-chaos matrix --time 10s --sample 12 --seed 3\n"
            "holdfast-chaos matrix --only 'payments+*'\nholdfast-chaos matrix --list\n",
            (Parameter("--time", "how long each workload runs", "TIME", "20s", "duration"),
             Parameter("--sample", "run only N combinations, chosen by the seed and spread evenly over "
                       "workloads and faults", "N", None, "count"),
             SEED,
             Parameter("--only", "run only combinations that match WORKLOAD+FAULT (× or x can replace +); "
                       "* and ? are wildcards; repeatable", "PATTERN", many=True),
             Parameter("--list", "list the combinations without running them", kind="flag"),
             Parameter("--resume", "skip combinations that have a verdict in OUT", kind="flag"), JOBS, rate("400"), OUT)),
    Command("soak", "Run a long test with all workloads and faults",
            "Runs a series of rounds, each with a new cluster and the next seed. A round that passes keeps\n"
            "only its report; a round that fails keeps all its files. The summaries are OUT/soak.md and\n"
            "OUT/soak.json.\n"
            "\n"
            "The kinds rollback, pg-rollback, pg-cut, disk-stall, stuck-log and throttle are injected only\n"
            "if --kinds names them.",
            "holdfast-chaos soak --minutes 60 --out /tmp/soak\nholdfast-chaos soak --hours 24 --round 30m --stop\n",
            (Parameter("--hours", "total workload time over all rounds, in hours", "H"),
             Parameter("--minutes", "total workload time over all rounds, in minutes", "M"),
             Parameter("--round", "workload time of one round", "TIME", "5m", "duration"),
             SEED, Parameter("--kinds", "inject only these fault kinds, separated by commas", "KINDS"),
             Parameter("--workload", "workload to run", "NAME", "mixed"),
             Parameter("--stop", "stop after the first failed round", kind="flag"),
             Parameter("--resume", "continue in OUT after the last seed that has a verdict", kind="flag"),
             JOBS, rate("200"), OUT)),
    Command("check", "Check the history of a run again",
            "Runs the checkers on the files of a run, writes verdict.json and prints the result of each\n"
            "checker.",
            "holdfast-chaos check /tmp/run-7\n", (RUN,)),
    Command("report", "Regenerate the report of a run",
            "Writes report.md, report.json, timeline.svg and timeline.html to the run directory.",
            "holdfast-chaos report /tmp/run-7\n", (RUN,)),
    Command("shrink", "Reduce a failing run to a smaller scenario",
            "Repeats a failing run with a simpler fault schedule: faults are removed, shortened or moved\n"
            "earlier. A change is kept if the same checker still fails. The result is written to\n"
            "DIR/shrunk.scenario, and each attempt is stored in DIR/shrink/.\n"
            "\n"
            "A cluster is not deterministic, so a failure may not occur in every run. Use --attempts to run\n"
            "each candidate schedule several times.",
            "holdfast-chaos shrink /tmp/run-7\nholdfast-chaos shrink /tmp/run-7 --attempts 3 --runs 40\n",
            (RUN, Parameter("--runs", "maximum number of runs", "N", "30", "count"),
             Parameter("--attempts", "how many times to run a candidate before discarding it", "N", "1", "count"))),
    Command("replay", "Repeat a run with the same fault schedule",
            "Repeats a run in a new cluster with the current programs. The seed, workload, faults and targets\n"
            "are the same, and the faults are scheduled at the same millisecond. The result can still differ,\n"
            "because the timing of the machine varies.",
            "holdfast-chaos replay /tmp/run-7 --out /tmp/run-7-again\n",
            (RUN, OUT, Parameter("--times", "number of runs; results go to OUT/1, OUT/2, …", "N", "1", "count"))),
    Command("failpoints", "List the failpoints of a node and their hit counts",
            "Lists the failpoints of a process in the cluster that `up` started. The programs must be built\n"
            "with -Dfailpoints=true.\n"
            "\n"
            "To activate a failpoint, run `holdfast-chaos inject failpoint n1 name=NAME action=abort`.",
            "holdfast-chaos failpoints n1\n", (Parameter("NODE", "process name, such as n1 or g1, or leader"), DIR)),
    Command("pages", "Generate docs/reference/cli-chaos.md",
            "Generates the reference page from the same command table as --help. With --check, the command\n"
            "only compares the page with the table and exits with status 1 if they differ.",
            "holdfast-chaos pages\nholdfast-chaos pages --check\n",
            (Parameter("--check", "compare the page instead of writing it", kind="flag"),)),
)


def find(name):
    return next((c for c in COMMANDS if c.name == name), None)

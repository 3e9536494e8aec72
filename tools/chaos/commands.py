"""The one description of every command of holdfast-chaos: parsing, --help and docs come from here.

`holdfast-chaos pages --check` (a test) compares docs/reference/cli-chaos.md with this table.
"""
import dataclasses

OK, VIOLATION, USAGE, ENVIRONMENT, REFUSED, UNKNOWN = range(6)
EXITS = (
    (OK, "ok", "done; for run, replay, matrix, soak and check: all checkers passed"),
    (VIOLATION, "violation", "a checker found something; it is named, and the run's directory is kept"),
    (USAGE, "usage", "the command line or a scenario file is wrong, or a directory is not a run; nothing was done"),
    (ENVIRONMENT, "environment", "this machine cannot do it: programs not built, PostgreSQL missing, a cluster that "
     "does not come up, no cluster in DIR"),
    (REFUSED, "refused", "the target or the state does not allow it; nothing was changed"),
    (UNKNOWN, "no verdict", "interrupted, or a checker could not run: everything written until then is kept"),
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
    Parameter("--build", "directory of the programs: a build directory, or a prefix such as /usr", "DIR",
              "a build of this checkout, otherwise the installed programs", "dir"),
    Parameter("--output", "table for people, json for programs", "FORMAT", "table", choices=("table", "json")),
    Parameter("--quiet", "no progress on standard error", kind="flag"),
    Parameter("--help", "print help and exit", kind="flag"),
)

DIR = Parameter("--dir", "directory of the cluster of `up`, a short path (default: one for this user, below /tmp)", "DIR",
                None, "dir")
OUT = Parameter("--out", "directory for the results; it is created, and must not hold another run", "DIR", None, "dir")
SEED = Parameter("--seed", "seed of everything random: the nemesis, the clients, the choice of `any`", "N", "1", "int")
TIME = Parameter("--time", "how long the workload runs", "TIME", None, "duration")
RUN = Parameter("DIR", "directory of a run", kind="dir")
JOBS = Parameter("--jobs", "runs at the same time, each with its own cluster, network and disks", "N", "1", "count")


def rate(default):
    return Parameter("--rate", "calls a second of each run, by all clients together", "N", default, "count")


COMMANDS = (
    Command("up", "Start a cluster to experiment with",
            "Starts nodes, a gateway and, if it is installed, a private PostgreSQL with a relay and a receiver of its\n"
            "events. All use 127.0.0.1 and their own ports, behind proxies that faults can use. A keeper process\n"
            "stays and answers inject, heal, status and down. The command ends when the cluster accepts orders.",
            "holdfast-chaos up --nodes 3\nholdfast-chaos up --nodes 5 --no-postgres --dir /tmp/five\n",
            (DIR, Parameter("--nodes", "the number of nodes", "N", "3", "count"),
             Parameter("--gateways", "the number of gateways", "N", "1", "count"),
             Parameter("--no-postgres", "without a database", kind="flag"),
             Parameter("--node-option", "option of every node; may be repeated", "OPTION", many=True))),
    Command("down", "Stop the cluster, heal everything, remove its data",
            "Also works after the keeper was killed: its processes are found by process id and start time, and its\n"
            "network namespaces, mounts and frozen file systems are removed.",
            "holdfast-chaos down\n", (DIR,)),
    Command("status", "Show processes, leader, and active faults",
            "Exit status 3 when there is no cluster in DIR.",
            "holdfast-chaos status\nholdfast-chaos status --output json\n", (DIR,)),
    Command("inject", "Start a fault in the cluster of up",
            "`kinds` lists kinds, targets and parameters. A role (leader, follower, any, majority, all) is resolved\n"
            "now; the answer names the target. The fault lasts until `heal`, or for TIME.",
            "holdfast-chaos inject pause leader\nholdfast-chaos inject partition n1 mode=isolate\n"
            "holdfast-chaos inject kill any --for 3s\n",
            (Parameter("KIND", "the kind of fault"), Parameter("TARGET", "the target: leader, follower, any, majority, all, "
                                                          "pg, gateway, relay, receiver, n1, n2, …"),
             Parameter("PARAMETER", "NAME=VALUE", many=True), DIR,
             Parameter("--for", "heal after this time, and wait for it", "TIME", None, "duration"))),
    Command("heal", "End a fault, or all",
            "KIND and TARGET are those of inject, or the target that inject reported; `all` heals everything.",
            "holdfast-chaos heal pause leader\nholdfast-chaos heal all\n",
            (Parameter("KIND", "as injected, or all"), Parameter("TARGET", "as injected", many=True), DIR)),
    Command("kinds", "List the kinds of faults, and which of them this machine can do",
            "Shows targets, parameters with their defaults, and requirements of each kind, or why it is not available.",
            "holdfast-chaos kinds\nholdfast-chaos kinds partition\n",
            (Parameter("KIND", "show only this kind", many=True),)),
    Command("scenarios", "List the scenarios that come with the tool, or show one",
            "A scenario is a text file; tools/chaos/README.md describes the format. Copy one to write your own.",
            "holdfast-chaos scenarios\nholdfast-chaos scenarios leader-killed-in-the-rush\n",
            (Parameter("NAME", "show this scenario", many=True),)),
    Command("run", "Run a scenario: cluster, workload, faults, checkers, report",
            "Starts a new cluster, runs the workload, and injects and heals the faults of the scenario. Then it heals\n"
            "all, waits until every call has an outcome and the database has all rows, checks, and writes a directory:\n"
            "run.json (written first: seed, versions, the whole schedule), history.jsonl, verdict.json, report.md,\n"
            "timeline.svg, nodes/*.log. Interrupt (Ctrl-C) ends it early: everything is healed and stopped, and the\n"
            "results so far are checked and reported.",
            "holdfast-chaos run leader-killed-in-the-rush --seed 7 --out /tmp/run-7\n"
            "holdfast-chaos run my.scenario --workload payments --time 1m\n",
            (Parameter("SCENARIO", "a name that `scenarios` lists, or a file"), SEED, OUT, TIME,
             Parameter("--workload", "use this workload instead of the scenario's", "NAME"),
             Parameter("--keep", "keep the nodes' data directories in the run's directory", kind="flag"))),
    Command("matrix", "Run every workload against every fault",
            "Each combination gets a new cluster and its own directory, OUT/WORKLOAD+FAULT. OUT/matrix.md and\n"
            "matrix.json are the summary; they are written after each combination, so that an interrupted matrix has\n"
            "one, and --resume runs the missing ones. Faults that this machine cannot do are listed as left out.",
            "holdfast-chaos matrix --time 20s --out /tmp/matrix\nholdfast-chaos matrix --time 10s --sample 12 --seed 3\n"
            "holdfast-chaos matrix --only 'payments+*'\nholdfast-chaos matrix --list\n",
            (Parameter("--time", "how long each workload runs", "TIME", "20s", "duration"),
             Parameter("--sample", "run only this many, chosen by the seed, with all workloads and faults as evenly "
                       "as possible", "N", None, "count"),
             SEED, Parameter("--only", "WORKLOAD+FAULT (or ×, or x), with * and ?; may be repeated", "PATTERN", many=True),
             Parameter("--list", "print the combinations and run none", kind="flag"),
             Parameter("--resume", "skip combinations that have a verdict in OUT", kind="flag"), JOBS, rate("400"), OUT)),
    Command("soak", "Run for hours: all workloads, all faults, seed after seed",
            "Runs rounds of --round each, with a new cluster and the next seed. Good rounds keep only their report, bad\n"
            "ones everything. OUT/soak.md and soak.json are the summary. With --stop it ends at the first bad round.",
            "holdfast-chaos soak --minutes 60 --out /tmp/soak\nholdfast-chaos soak --hours 24 --round 30m --stop\n",
            (Parameter("--hours", "how long the workloads run, all rounds together", "H"),
             Parameter("--minutes", "the same in minutes", "M"),
             Parameter("--round", "how long the workload of one round runs", "TIME", "5m", "duration"),
             SEED, Parameter("--kinds", "only these kinds of faults, separated by commas", "KINDS"),
             Parameter("--workload", "only this workload", "NAME", "mixed"),
             Parameter("--stop", "end after the first bad round", kind="flag"),
             Parameter("--resume", "continue in OUT, with the seeds after those that have a verdict", kind="flag"),
             JOBS, rate("200"), OUT)),
    Command("check", "Check the history of a run again",
            "Runs the checkers on the files of the run, writes verdict.json, and prints the result of each checker.",
            "holdfast-chaos check /tmp/run-7\n", (RUN,)),
    Command("report", "Write the report of a run again",
            "Writes report.md, report.json, timeline.svg and timeline.html.", "holdfast-chaos report /tmp/run-7\n", (RUN,)),
    Command("shrink", "Make a failing run smaller",
            "Removes faults, shortens them, and starts and ends them earlier, as long as the same checker fails.\n"
            "DIR/shrunk.scenario is the result, DIR/shrink/ has each attempt. A cluster is not deterministic: with\n"
            "--attempts each candidate gets several chances to fail.",
            "holdfast-chaos shrink /tmp/run-7\nholdfast-chaos shrink /tmp/run-7 --attempts 3 --runs 40\n",
            (RUN, Parameter("--runs", "the most runs", "N", "30", "count"),
             Parameter("--attempts", "runs of a candidate before it is dropped", "N", "1", "count"))),
    Command("replay", "Run the schedule of a run again",
            "Runs the same plan to the millisecond in a new cluster, with the current programs: same seed, workload,\n"
            "faults and targets. The result can differ, because the timing of the machine differs.",
            "holdfast-chaos replay /tmp/run-7 --out /tmp/run-7-again\n",
            (RUN, OUT, Parameter("--times", "the number of runs, into OUT-1, OUT-2, …", "N", "1", "count"))),
    Command("failpoints", "List the failpoints of a node, with hit counts",
            "For the cluster of up, whose programs must be built with -Dfailpoints=true. To set one:\n"
            "holdfast-chaos inject failpoint n1 name=NAME action=abort",
            "holdfast-chaos failpoints n1\n", (Parameter("NODE", "n1, g1, … or leader"), DIR)),
    Command("pages", "Write docs/reference/cli-chaos.md",
            "It comes from the same table as --help. With --check: only compares; exit status 1 when it differs.",
            "holdfast-chaos pages\nholdfast-chaos pages --check\n",
            (Parameter("--check", "compare only", kind="flag"),)),
)


def find(name):
    return next((c for c in COMMANDS if c.name == name), None)

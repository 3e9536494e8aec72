"""The stages of tools/test: what each one builds, and which tests it then runs.

The suite of a Meson test decides its stage. The stages sanitizers, threads and fuzz have no tests of their own: they repeat
tests of other stages in a build with instrumentation. The file name of a test in integrations/ decides its stage.
tools/setup lists the Debian packages of each stage.
"""
import dataclasses
import os

CORES = len(os.sched_getaffinity(0))
UNITS = CORES + 1  # Some unit tests wait for timers.
# A cluster test waits most of the time, so more of them than cores can run together.
CLUSTERS = min(2 * CORES, 8)
# The tests of features wait three fifths of their time, and depend less on deadlines than those of faults.
FEATURES = min(2 * CORES + 1, 8)


@dataclasses.dataclass(frozen=True)
class Build:
    folder: str
    compiler: str
    options: tuple[str, ...]
    targets: tuple[str, ...] = ()  # Empty means what the chosen stages need (targets.py).
    linker: str = "bfd"  # mold takes a fifth of the time, but that of Debian 13 cannot read GCC 16's linker scripts.
    before: tuple[str, ...] = ()  # A command that provides what Meson needs.


@dataclasses.dataclass(frozen=True)
class Run:
    """One call of `meson test`."""
    suites: tuple[str, ...] = ()
    names: tuple[str, ...] = ()  # They start in this order, so name the longest first.
    options: tuple[str, ...] = ()
    jobs: int = CORES
    # glibc fills allocated and freed memory with a pattern, which exposes reads of uninitialised memory. That would cost
    # cluster tests a fifth of their time, most of it in PostgreSQL and Python; ASan and valgrind check whole nodes.
    perturb: bool = False
    untimed: bool = False  # The verdicts do not depend on real time, so the tests may run in the background.
    early: bool = False  # It starts as soon as its own programs exist, and the background builds the rest meanwhile.


@dataclasses.dataclass(frozen=True)
class Node:
    """The part of a stage that needs Node.js."""
    checks: tuple[tuple[str, ...], ...] = ()  # Commands that count as one test each.
    packages: tuple[str, ...] = ()  # The folders whose test files it runs.
    ending: str = ".test.ts"  # That of their names: see ending_of in node.py.
    jobs: int = min(CORES + 1, CLUSTERS)  # These tests wait less than other cluster tests.


@dataclasses.dataclass(frozen=True)
class Stage:
    build: Build
    runs: tuple[Run, ...]
    # Further builds and commands that come before the tests, so that no test starts a compiler.
    further_builds: tuple[Build, ...] = ()
    prepare: tuple[tuple[str, ...], ...] = ()
    node: Node | None = None
    alone: bool = False  # Its load needs the whole machine, so it waits for the background.
    # Programs find each other, so no test can list all that it starts. The build therefore includes all that is installed.
    whole_product: bool = True


CLANG = "clang-22"
# Line numbers are enough for backtraces and reports, and compile much faster than full debug information.
LINES_ONLY = "-Dc_args=-g1"
# With the prefix and the linker of a package, because one test packs this build.
GCC = Build("build-test", "gcc", ("--prefix=/usr", LINES_ONLY))
SANITIZED = ("-Db_lundef=false", "-Doptimization=1", LINES_ONLY)
ASAN = Build("build-asan", CLANG, ("-Db_sanitize=address,undefined", *SANITIZED), linker="mold")
# With sanitizers, gcc warns of cases that cannot happen.
TSAN = Build("build-tsan", "gcc", ("-Db_sanitize=thread", "-Dwerror=false", *SANITIZED))
FAILPOINTS = Build(GCC.folder + "-failpoints", "gcc", ("-Dfailpoints=true", LINES_ONLY), targets=(
    "server/holdfastd", "gateway/holdfast-gateway", "relay/holdfast-relay", "tools/ctl/holdfastctl"))
FUZZ = Build("build-fuzz", CLANG, ("-Dfuzz=true",), targets=("fuzz",), linker="mold")
ARM64 = Build("build-arm64", CLANG, ("--cross-file=build-arm64-sysroot/cross.ini", "-Ddebug=false", "-Doptimization=2"),
              targets=("all",), before=("tests/arm64/sysroot", "build-arm64-sysroot"))
EMULATED = ("--wrapper=python3 ../tests/arm64/emulate.py run", "--timeout-multiplier=20", "--no-suite=once")
GOLDEN = ("golden-cli", "golden-data", "golden-database", "golden-programs")

PREVIOUS_RELEASE = ("tests/support/earlier_build.py", GCC.folder)
PACKAGES = ("integrations/client", "integrations/checkout")
WORKSPACE = (("integrations/install",), ("npm", "--prefix", "integrations", "run", "build"))
TIMED_DRILL = ("timeout", "--foreground", "--verbose", "30m", "node", "integrations/checkout/dist/test/drill.slow.test.js")


def clusters(suite: str) -> Run:
    return Run((suite,), jobs=CLUSTERS)


QUICK = Stage(GCC, (Run(("unit", "table"), perturb=True), Run(names=("sim chain seeds from 1",), perturb=True)),
              whole_product=False)

STAGES = {
    "default": Stage(GCC, (
        Run(("main",), jobs=FEATURES, early=True), Run(("unit",), jobs=UNITS, perturb=True),
        Run(("table", "tidy", "sim"), perturb=True, untimed=True))),
    "cluster": Stage(GCC, (Run(("cluster",), jobs=FEATURES),)),
    "sanitizers": Stage(ASAN, (
        Run(("unit", "table"), options=("--setup", "asan", "--no-suite", "once"), jobs=UNITS),
        Run(names=("relay-nats-cases", "relay-refused", "gateway_behaviour-cases", "gateway_behaviour", "relay-crashes",
                   "gateway_http2", "gateway_tls", "gateway_http2_shared", "cluster-smoke", "gateway_http-https-workers",
                   "gateway_certificates", "relay-nats", "gateway_http"),
            options=("--setup", "asan"), jobs=CLUSTERS))),
    "upgrade": Stage(GCC, (clusters("upgrade"),), prepare=(PREVIOUS_RELEASE,)),
    "lint": Stage(GCC, (Run(("lint",), untimed=True),), whole_product=False, node=Node(),
                  prepare=(("tests/tidy/javascript/install", GCC.folder + "/javascript-tools"),)),
    "faults": Stage(GCC, (Run(("sim-long", "fuzz-smoke"), perturb=True, untimed=True), clusters("faults")),
                    further_builds=(FAILPOINTS,)),
    "integrations": Stage(GCC, (), prepare=WORKSPACE,
                          node=Node((("npm", "--prefix", "integrations", "run", "lint"),), PACKAGES)),
    "release": Stage(GCC, (Run(("release-untimed",), perturb=True, untimed=True), clusters("release")),
                     prepare=(PREVIOUS_RELEASE, *WORKSPACE),
                     node=Node(packages=PACKAGES, ending=".release.test.ts")),
    "drop": Stage(GCC, (Run(("drop",)),), prepare=WORKSPACE, node=Node(packages=PACKAGES, ending=".slow.test.ts", jobs=1),
                  alone=True),
    "vendure": Stage(GCC, (), prepare=(*WORKSPACE, ("integrations/install", "vendure")),
                     node=Node((("npm", "--prefix", "integrations/vendure", "test"),))),
    "browser": Stage(GCC, (Run(("browser",)),), prepare=(PREVIOUS_RELEASE,)),
    "https": Stage(GCC, (Run(("https",)),), node=Node()),
    "chaos": Stage(GCC, (clusters("chaos"),), further_builds=(FAILPOINTS,)),
    "package": Stage(GCC, (Run(("package",)),)),
    "containers": Stage(GCC, (Run(("containers",)),), whole_product=False, node=Node(),
                        prepare=(*WORKSPACE, ("tests/support/container/images.py", GCC.folder))),
    "docker": Stage(GCC, (Run(("docker",)),), whole_product=False, node=Node(),
                    prepare=(*WORKSPACE, ("tests/support/container/images.py", GCC.folder),
                             ("tests/support/container/guest/disks.py", GCC.folder))),
    "bench": Stage(GCC, (Run(("bench",)),), alone=True),
    "drill": Stage(GCC, (), prepare=WORKSPACE, node=Node((TIMED_DRILL,)), alone=True),
    "valgrind": Stage(GCC, (Run(("valgrind",)),)),
    "threads": Stage(TSAN, (Run(("threads",), options=("--setup", "tsan")),), whole_product=False),
    "fuzz": Stage(FUZZ, (Run(("fuzz-smoke",)),)),
    "arm64": Stage(ARM64, (Run(("unit", "table", "arm64"), options=EMULATED), Run(names=GOLDEN, options=EMULATED)),
                   further_builds=(GCC,),
                   prepare=(("tests/arm64/emulate.py", "mirror", ARM64.folder, "build-arm64-sysroot/cross.ini"),)),
    "planted": Stage(GCC, (Run(("planted",)),), whole_product=False),
}

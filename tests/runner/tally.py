"""Counts what passed, failed and was skipped, from the logs of `meson test`."""
import json
import pathlib
import re

# A test that left out a part: our own convention, cmocka's report and unittest's.
PARTLY_SKIPPED = re.compile(r"SKIPPED: (.+)$|^\[  SKIPPED \] (\w+)$|^OK \((skipped=\d+)", re.MULTILINE)
# The one skip that CI accepts: the layout of C files is defined by clang-format 14, which Debian 13 does not have.
ACCEPTED_SKIP = "clang-format-14 is not installed"
# qemu-user lacks kernel features that no package can add, so this stage always skips some tests.
EMULATED_STAGE = "arm64"


class Tally:
    def __init__(self, skips_fail: bool) -> None:
        self.skips_fail = skips_fail
        self.passed: list[str] = []  # Two threads append to these lists.
        self.failed: list[str] = []
        self.skipped: list[str] = []

    def count(self, name: str, good: bool) -> bool:
        (self.passed if good else self.failed).append(name)
        return good

    def skip(self, name: str, reasons: list[str]) -> None:
        text = f"{name}: {'; '.join(dict.fromkeys(reasons))}"
        if self.skips_fail and reasons != [ACCEPTED_SKIP] and not name.startswith(f"{EMULATED_STAGE}: "):
            self.failed.append(f"{text} (SKIPS_FAIL is set)")
        else:
            self.skipped.append(text)

    def read_log(self, stage: str, log: pathlib.Path, meson_succeeded: bool) -> None:
        """A run that executed no test, or that Meson did not complete, is a failure."""
        tests = [json.loads(line) for line in log.read_text(encoding="utf-8").splitlines()] if log.exists() else []
        failed_before = len(self.failed)
        for test in tests:
            name = f"{stage}: {test['name'].rpartition(' / ')[2]}"
            output = f"{test.get('stdout') or ''}\n{test.get('stderr') or ''}"
            reasons = ["".join(groups) for groups in PARTLY_SKIPPED.findall(output)]
            good = test["result"] in ("OK", "EXPECTEDFAIL")
            if test["result"] == "SKIP" or (good and reasons):
                self.skip(name, reasons or output.strip().splitlines()[-1:] or ["no reason given"])
            else:
                self.count(name, good)
        if not tests or (not meson_succeeded and len(self.failed) == failed_before):
            self.failed.append(f"{stage}: meson test did not run to its end")

    def report(self) -> str:
        total = f"{len(self.passed)} passed, {len(self.failed)} failed"
        if self.skipped:
            total += f", {len(self.skipped)} skipped"
        return "\n".join([*(f"skipped: {s}" for s in self.skipped), *(f"FAILED: {f}" for f in self.failed), total])

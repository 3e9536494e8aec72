#!/usr/bin/env python3
"""Runs the commands of README.md and docs/start.md as they are written, and compares the output that the pages show.

    tutorial.py BUILD [NAME ...]

A code block marked `sh` holds commands, and a `text` or `json` block directly after it holds their output. Each page runs
in one shell on a terminal. Both use the same cluster, as they do for a reader who follows the README and then the tutorial.

Only the commands in INSTALLATION are left out. The cluster that ./tools/demo would leave running is started from BUILD,
without the simulated sales; sale_kill.py covers the one in which the leader is killed.
"""
import contextlib
import dataclasses
import json
import os
import re
import subprocess

import harness
from demo_cluster import ENVIRONMENT, demo

BUILD = harness.build()
README, TUTORIAL = harness.ROOT / "README.md", harness.ROOT / "docs/start.md"
INSTALLATION = {"./tools/demo", "./tools/test", "./tools/package", "sudo apt install ./holdfast_*.deb",
                "sudo holdfastctl setup"}
WORDS_MAX = 2000
OMITTED = "…"
END_OF_STEP = "@end-of-step@"
ORDER_ID = re.compile(r"\b[0-9][0-9A-Z]{12}\b")
TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")
PORT = re.compile(r"(?<=127\.0\.0\.1:)\d+")
STYLE = re.compile(r"\x1b\[[\d;]*m|\x1b\]8;;.*?\x1b\\")  # Colours and hyperlinks of a terminal.


@dataclasses.dataclass
class Step:
    commands: str
    output: str | None = None
    output_is_json: bool = False


def read_steps(page):
    steps = []
    for language, text in re.findall(r"^```(\w*)\n(.*?)^```$", page.read_text(), re.MULTILINE | re.DOTALL):
        if language == "sh":
            steps.append(Step(text))
        else:
            assert language in ("text", "json") and steps[-1].output is None, f"{page}: neither commands nor output:\n{text}"
            steps[-1].output, steps[-1].output_is_json = text, language == "json"
    return steps


def without_installation(commands):
    return "".join(line for line in commands.splitlines(True) if line.partition("#")[0].strip() not in INSTALLATION)


def run_on_terminal(script, folder):
    """Returns what a reader would see. The shell gets none of the cluster's variables: the page must load them."""
    environment = {name: value for name, value in ENVIRONMENT.items()
                   if not name.startswith("HOLDFAST_") and not name.lower().endswith("_proxy")}
    ours, theirs = os.openpty()
    with subprocess.Popen(["bash", "-euo", "pipefail", "-c", script], cwd=folder, stdin=subprocess.DEVNULL, stdout=theirs,
                          stderr=theirs, env={**environment, "PYTHONDONTWRITEBYTECODE": "1"}) as shell:
        os.close(theirs)
        printed = b""
        with contextlib.suppress(OSError):  # A terminal reports its end as EIO.
            while chunk := os.read(ours, 65536):
                printed += chunk
    os.close(ours)
    text = STYLE.sub("", printed.decode()).replace("\r", "")
    assert shell.returncode == 0, f"a command failed with status {shell.returncode}:\n{text}"
    return text


def normalise(text, is_json, orders):
    """Replaces what differs between runs. Order ids are numbered in `orders`, so that a second order does not pass."""
    text = json.dumps(json.loads(text), indent=1) if is_json else text
    text = ORDER_ID.sub(lambda found: orders.setdefault(found[0], f"ORDER-{len(orders) + 1}"), text)
    return [line.rstrip() for line in PORT.sub("PORT", TIME.sub("TIME", text)).splitlines()]


def matches(shown, printed):
    pattern = "".join(r"(?:.*\n)*" if line == OMITTED else re.escape(line) + r"\n" for line in shown)
    return re.fullmatch(pattern, "".join(line + "\n" for line in printed)) is not None


def follow(page, folder):
    steps = [step for step in read_steps(page) if without_installation(step.commands)]
    assert any(step.output for step in steps), f"{page} shows no output"
    script = ""
    for step in steps:
        # The status is tested because `set -e` ignores a failure on the left of &&.
        script += without_installation(step.commands) + f"[ $? = 0 ]\nprintf {END_OF_STEP}\n"
        if step.output and step.output.startswith("http://"):  # The reader opens this address now.
            script += f"curl -fsS -o /dev/null $({step.commands})\n"
    shown_orders, printed_orders = {}, {}
    for step, printed in zip(steps, run_on_terminal(script, folder).split(END_OF_STEP)[:-1], strict=True):
        if step.output is not None:
            assert matches(normalise(step.output, step.output_is_json, shown_orders),
                           normalise(printed, step.output_is_json, printed_orders)), \
                f"{page}:\n{step.commands}\nshows:\n{step.output}\nbut printed:\n{printed}"


def test_commands():
    with demo("--shop", harness.ROOT / "examples/shop/shop.py") as folder:
        for name, target in {".demo": "demo", "build-demo": BUILD, "examples": harness.ROOT / "examples"}.items():
            os.symlink(target, os.path.join(folder, name))
        follow(README, folder)
        follow(TUTORIAL, folder)


def test_output_of_the_demo():
    """The script is not run here, so the lines that the tutorial quotes from it are looked up in its source."""
    source = (harness.ROOT / "tools/demo").read_text()
    step, = (step for step in read_steps(TUTORIAL) if step.commands == "./tools/demo\n")
    for line in step.output.splitlines():
        assert line == OMITTED or re.sub(r"\(\d+ s\)|http://\S+", "", line) in source, line


def test_length():
    """A new user reads the whole README, and the tutorial up to the paid order."""
    until_paid, found, _ = TUTORIAL.read_text().partition("The order is paid")
    words = len((README.read_text() + until_paid).split())
    assert found and words < WORDS_MAX, words


def test_figures():
    """Every number in the README's section on performance is one of the benchmarks page."""
    def numbers(text):
        return set(re.findall(r"\d+(?:[.,–]\d+)*", text))
    section = README.read_text().split("\n## Performance\n")[1].split("\n## ")[0]
    unknown = numbers(section) - numbers((harness.ROOT / "docs/reference/benchmarks.md").read_text())
    assert not unknown, unknown


def test_picture():
    assert (harness.ROOT / re.search(r'<img src="([^"]+)"', README.read_text())[1]).is_file()


if __name__ == "__main__":
    harness.run_tests(globals())

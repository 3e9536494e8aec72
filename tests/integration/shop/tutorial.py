#!/usr/bin/env python3
"""Runs the commands of README.md and docs/start.md as they are written, and compares the output that the pages show.

    tutorial.py BUILD [NAME ...]

A code block marked `sh` holds commands, and a `text` or `json` block directly after it holds their output. Each page runs
in one shell on a terminal. Both use the same cluster, as they do for a reader who follows the README and then the tutorial.
The guides to carts and drops then run on that cluster too, and so do the first examples of guides that no other test reads.

Only the commands in INSTALLATION are left out. The cluster that ./tools/demo would leave running is started from BUILD,
without the simulated sales; sale_kill.py covers the one in which the leader is killed.
"""
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import tempfile

import harness
from demo_cluster import DEMO, ENVIRONMENT, ctl, demo

BUILD = harness.build()
README, TUTORIAL = harness.ROOT / "README.md", harness.ROOT / "docs/start.md"
GUIDES = harness.ROOT / "docs/guides"
CI_HEADING = "## Run holdfast in your automated tests"
INSTALLATION = {"./tools/demo", "./integrations/demo", "./tools/test", "./tools/package", "sudo apt install ./holdfast_*.deb",
                "sudo holdfastctl setup"}
ENTER_DEMO = ". .demo/env; PATH=$PWD/build-demo/tools/ctl:$PATH\n"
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


def read_steps(markdown):
    steps = []
    for language, text in re.findall(r"^```(\w*)\n(.*?)^```$", markdown, re.MULTILINE | re.DOTALL):
        if language == "sh":
            steps.append(Step(text))
        else:
            assert language in ("text", "json") and steps[-1].output is None, f"neither commands nor output:\n{text}"
            steps[-1].output, steps[-1].output_is_json = text, language == "json"
    return steps


def save_programs(markdown, folder):
    """Saves each Python block under the name in its first line, as the reader does. Returns the page without them."""
    program = re.compile(r"^```python\n(# (\S+) .*?)^```$", re.MULTILINE | re.DOTALL)
    for text, name in program.findall(markdown):
        pathlib.Path(folder, name).write_text(text)
    return program.sub("", markdown)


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


def follow(page, steps, folder):
    steps = [step for step in steps if without_installation(step.commands)]
    assert any(step.output for step in steps), f"{page} shows no output"
    run_steps(page, steps, folder)


def run_steps(page, steps, folder, script=""):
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


def first_section(guide):
    return (harness.ROOT / "docs/guides" / guide).read_text().split("\n## ")[1]


def follow_guide(guide, folder, order=None):
    """Runs the guide's first section in the shell of a reader of the tutorial. `order` replaces the order id of the page."""
    section = first_section(guide)
    steps = read_steps(ORDER_ID.sub(order, section) if order else section)
    assert steps, f"{guide} does not begin with an example"
    run_steps(guide, steps, folder, ENTER_DEMO)


def follow_carts_and_drops(folder, shell):
    """`shell` is the tutorial's block that loads the cluster's addresses and defines `post` and `field`."""
    sections = {
        "catalogue.md": (GUIDES / "catalogue.md").read_text(),
        "ordering.md": save_programs((GUIDES / "ordering.md").read_text(), folder),
        "shop-system.md": (GUIDES / "shop-system.md").read_text().partition(CI_HEADING)[0],
        "warehouse.md": (GUIDES / "warehouse.md").read_text().partition("## Two warehouses")[2].partition("\n## ")[0],
    }
    for guide, markdown in sections.items():
        steps = read_steps(markdown)
        assert any(step.output for step in steps), f"{guide} shows no output"
        run_steps(guide, steps, folder, shell)


def follow_guides(folder):
    follow_guide("warehouse.md", folder)
    follow_guide("sale-page.md", folder)
    assert len(ctl("sale", "get", "pulli")["offers"]) == 3

    paid, = ctl("order", "list", "--sale", "mug-sale", "--user", "bob")
    assert ctl("sku", "get", "mug")["available"] == 0
    follow_guide("support.md", folder, paid["order_id"])
    assert ctl("sku", "get", "mug")["available"] == 1

    for guide in ("token-claims.md", "waiting-line.md"):
        follow_guide(guide, folder)
    sale = DEMO.expect(200, "GET", "/v1/sales/launch?consistency=strong", who="admin", listener="admin").json
    assert sale["token_claims"] == [{"name": "captcha_at", "max_age_ms": 600000}], sale
    assert (sale["allocation"], sale["line_payment_timeout_ms"]) == ("line", 4 * 3600000), sale


def check_checkout_settings(folder):
    """The gateway accepts the secret and the settings of the guide. Only the secret's folder and owner differ here."""
    page = (harness.ROOT / "docs/guides/sale-page.md").read_text()
    section = page.partition("### 1. Configure the checkout URL")[2].partition("\n### ")[0]
    section = section.replace("/etc/holdfast", folder).replace(" -o holdfast-gateway", "")
    blocks = dict(re.findall(r"^```(\w+)\n(.*?)^```$", section, re.MULTILINE | re.DOTALL))
    pathlib.Path(folder, "checkout.ini").write_text(blocks["ini"])
    check = "build-demo/gateway/holdfast-gateway --config checkout.ini --check-config"
    run_on_terminal(ENTER_DEMO + blocks["sh"] + check, folder)


def test_commands():
    with demo("--shop", harness.ROOT / "examples/shop/shop.py") as folder:
        for name, target in {".demo": "demo", "build-demo": BUILD, "examples": harness.ROOT / "examples"}.items():
            os.symlink(target, os.path.join(folder, name))
        follow(README, read_steps(README.read_text()), folder)
        *steps, stop = read_steps(TUTORIAL.read_text())
        follow(TUTORIAL, steps, folder)
        shell, = (step.commands for step in steps if "post() {" in step.commands)
        follow_carts_and_drops(folder, shell)
        follow_guides(folder)
        check_checkout_settings(folder)
        run_steps(TUTORIAL, [stop], folder, ENTER_DEMO)


def test_script_for_a_shops_tests():
    """The shop's tests can order with the new key, their exit status is kept, and the cluster is deleted."""
    section = (GUIDES / "shop-system.md").read_text().partition(CI_HEADING)[2]
    step, = read_steps(section)
    cart = json.dumps({"sale_id": "shop", "user_id": "ann", "lines": [{"sku": "mug", "quantity": 1}]})
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "ci").write_text(step.commands)
        tests = pathlib.Path(folder, "run-your-tests")
        tests.write_text(f"""#!/bin/sh -e
            curl -fsS "$HOLDFAST_URL/v1/orders" -H "Authorization: Bearer $SHOP_KEY" -H 'Idempotency-Key: 1' --json '{cart}'
            exit 42
            """)
        tests.chmod(0o755)
        printed = run_on_terminal(f'TMPDIR=$PWD PATH="{BUILD}/tools/ctl:$PATH" sh ci || echo "status $?"', folder)
        assert "pending_payment" in printed and printed.endswith("status 42\n"), printed
        assert not list(pathlib.Path(folder).glob("*/holdfast/*")), printed


def test_output_of_the_demo():
    """The script is not run here, so the lines that the tutorial quotes from it are looked up in its source."""
    source = (harness.ROOT / "tools/demo").read_text()
    step, = (step for step in read_steps(TUTORIAL.read_text()) if step.commands == "./tools/demo\n")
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
    pictures = re.findall(r'<img src="([^"]+)"', README.read_text())
    assert pictures and all((harness.ROOT / picture).is_file() for picture in pictures)


if __name__ == "__main__":
    harness.run_tests(globals())

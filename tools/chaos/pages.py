"""Help and docs/reference/cli-chaos.md, both from commands.COMMANDS."""
import pathlib
import textwrap

import commands

ROOT = pathlib.Path(__file__).resolve().parents[2]
MARKDOWN = ROOT / "docs/reference/cli-chaos.md"
SUMMARY = "inject faults into a local holdfast cluster and verify its behaviour"


def _name(p):
    return f"{p.name} {p.argument}" if p.argument else p.name


def _help_text(p):
    text = p.help
    if p.choices:
        text += ": " + ", ".join(p.choices)
    return text + (f" (default {p.default})" if p.default else "")


def _table(parameters):
    width = max((len(_name(p)) for p in parameters), default=0)
    lines = []
    for p in parameters:
        first, *rest = textwrap.wrap(_help_text(p), 96 - width)
        lines.append(f"  {_name(p):{width}}  {first}")
        lines += [" " * (width + 4) + more for more in rest]
    return "\n".join(lines) + "\n"


def help(topic=""):
    """What --help prints. topic: "" for the overview, else a command."""
    if not topic:
        width = max(len(c.name) for c in commands.COMMANDS)
        return (f"holdfast-chaos: {SUMMARY}\n\nExamples:\n"
                "  holdfast-chaos run leader-killed-in-the-rush --seed 7 --out /tmp/run-7\n"
                "  holdfast-chaos matrix --time 10s --sample 12\n"
                "  holdfast-chaos up && holdfast-chaos inject pause leader && holdfast-chaos down\n\nCommands:\n"
                + "".join(f"  {c.name:{width}}  {c.summary}\n" for c in commands.COMMANDS)
                + "\nGlobal options:\n" + _table(commands.GLOBAL)
                + "\nExit status: " + "; ".join(f"{n} {name}" for n, name, _ in commands.EXITS)
                + "\nRun 'holdfast-chaos COMMAND --help' for details.\n")
    c = commands.find(topic)
    text = f"{c.summary}.\n\nExamples:\n" + textwrap.indent(c.examples, "  ")
    text += f"\nUsage: holdfast-chaos {c.usage()}\n\n{c.help}\n"
    if c.parameters:
        text += "\n" + _table(c.operands + c.options)
    return text + "\nGlobal options:\n" + _table(commands.GLOBAL)


def _cell(text):
    return text.replace("|", "\\|")


def _rows(parameters):
    lines = ["| name | meaning | default |", "|---|---|---|"]
    for p in parameters:
        meaning = p.help + (": " + ", ".join(p.choices) if p.choices else "")
        lines.append(f"| `{_cell(_name(p))}` | {_cell(meaning)} | {'`' + _cell(p.default) + '`' if p.default else ''} |")
    return "\n".join(lines) + "\n\n"


def markdown():
    text = ("# holdfast-chaos\n\n<!-- Generated from tools/chaos/commands.py by `tools/chaos/holdfast-chaos pages`. -->\n\n"
            f"A tool to {SUMMARY}. This page describes every command, option and exit status. "
            "[tools/chaos/README.md](../../tools/chaos/README.md) explains faults, scenario files and reports.\n\n"
            "The package `holdfast` installs the tool as `holdfast-chaos`. Most disk faults and all clock faults also need "
            "the package `holdfast-faults`. Without it, a run that includes such a fault fails with status 3. "
            "In a source checkout, run `tools/chaos/holdfast-chaos`. "
            "Results are written to standard output; progress and messages are written to standard error. "
            "Durations have a unit, as in `200ms`, `3s`, `5m` or `1h`.\n\n"
            "## Exit status\n\n| status | name | meaning |\n|---|---|---|\n")
    text += "".join(f"| {n} | {name} | {meaning} |\n" for n, name, meaning in commands.EXITS)
    text += "\n## Global options\n\n" + _rows(commands.GLOBAL) + "## Commands\n\n"
    for c in commands.COMMANDS:
        text += f"### holdfast-chaos {c.name}\n\n{c.summary}.\n\n```\n{c.examples}```\n\nUsage: `{c.usage()}`\n\n{c.help}\n\n"
        if c.parameters:
            text += _rows(c.operands + c.options)
    return text.rstrip("\n") + "\n"

#!/usr/bin/env python3
"""Writes a man page from what a program says about itself: man.py PROGRAM > PROGRAM.1

`PROGRAM --help` begins with "NAME: SUMMARY"; `PROGRAM COMMAND --help` adds a section for each command that it lists.
"""
import pathlib
import re
import subprocess
import sys


def help_of(program: str, *words: str) -> str:
    return subprocess.run([program, *words, "--help"], check=True, capture_output=True, text=True).stdout


def roff(text: str) -> str:
    escaped = text.replace("\\", "\\e").replace("-", "\\-")
    return re.sub(r"^(?=[.'])", r"\\&", escaped, flags=re.MULTILINE)


def section(heading: str, text: str) -> str:
    return f".SH {heading}\n.nf\n{roff(text.strip(chr(10)))}\n.fi\n"


def find_commands(text: str) -> list[str]:
    listing = text.partition("\ncommands:\n")[2].partition("\n\n")[0]
    return [line.split()[0] for line in listing.splitlines()]


def page(program: str) -> str:
    first, _, rest = help_of(program).partition("\n")
    name, _, summary = first.partition(": ")
    assert name == pathlib.Path(program).name and summary, f"{program} --help begins with {first!r}"
    commands = find_commands(rest)
    text = (f".TH {roff(name.upper())} 1 \"\" holdfast holdfast\n.SH NAME\n{roff(name)} \\- {roff(summary)}\n"
            f".SH SYNOPSIS\n.B {roff(name)}\n" + (".I COMMAND\n" if commands else "") + "[options]\n")
    text += section("DESCRIPTION", rest)
    for command in commands:
        text += section(f"\"{roff(name)} {command}\"", help_of(program, command))
    return text + ".SH SEE ALSO\n.BR holdfastctl (1),\n/usr/share/doc/holdfast/README.md\n"


if __name__ == "__main__":
    sys.stdout.write(page(sys.argv[1]))

#!/usr/bin/env python3
"""Writes man pages from pages about command lines: command_pages.py DIRECTORY docs/reference/cli.md...

One is about each program. Where the section "Commands" begins with a table of groups, each group has one, too.
"""
import pathlib
import re
import sys

from man import roff


def plain(markdown: str) -> str:
    return roff(re.sub(r"\[([^]]+)\]\([^)]*\)", r"\1", markdown).replace("`", ""))


def table(block: str) -> str:
    """An entry a row: the first cell is its name, the others are its text."""
    heading, _, *rows = [[cell.strip().replace("\\|", ", ") for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
                         for line in block.split("\n")]
    text = ""
    for name, meaning, *more in rows:
        notes = [f": {cell}" if word == "meaning" else f" ({word} {cell})" for word, cell in zip(heading[2:], more) if cell]
        text += f".TP\n\\fB{plain(name)}\\fR\n{plain(meaning + ''.join(notes))}\n"
    return text


def body(markdown: str) -> str:
    """Headings, paragraphs, tables and examples."""
    text = ""
    for number, part in enumerate(re.split(r"^```\n(.*?)^```$", markdown, flags=re.DOTALL | re.MULTILINE)):
        if number % 2 == 1:
            text += f".PP\n.nf\n{roff(part)}.fi\n"
            continue
        for block in part.strip("\n").split("\n\n"):
            if block.startswith("#"):
                level, _, title = block.partition(" ")
                text += f".SH {roff(title.upper())}\n" if level == "##" else f".SS {roff(title)}\n"
            elif block.startswith("| "):
                text += table(block)
            elif block and not block.startswith("<!--"):
                text += f".PP\n{plain(block)}\n"
    return text


def page(name: str, summary: str, text: str, see_also: str) -> str:
    return (f".TH {roff(name.upper())} 1 \"\" holdfast holdfast\n.SH NAME\n{roff(name)} \\- {roff(summary)}\n"
            f"{text}.SH SEE ALSO\n{see_also}/usr/share/doc/holdfast/README.md\n")


def pages(markdown: str) -> dict[str, str]:
    head, *commands = re.split(r"^(?=### )", markdown, flags=re.MULTILINE)
    title, head = head.split("\n", 1)
    program = title.removeprefix("# ")
    groups = re.findall(r"^\| `([a-z-]+)` \| (.*) \|$", head.partition("## Commands")[2], flags=re.MULTILINE)
    first = re.search(r"^(?:A|The) .*?\.", head, flags=re.MULTILINE)
    assert first, f"the page of {program} begins with a sentence about it"
    summary = first[0][0].lower() + first[0][1:-1]
    made = {program: page(program, summary, ".SH DESCRIPTION\n" + body(head + ("" if groups else "".join(commands))),
                          "".join(f".BR {roff(program)}\\-{roff(group)} (1),\n" for group, _ in groups))}
    for group, about in groups:
        its = [c for c in commands if re.match(rf"### {program} {group}\b(?!-)", c)]
        made[f"{program}-{group}"] = page(f"{program}-{group}", about, ".SH COMMANDS\n" + body("".join(its)),
                                          f".BR {roff(program)} (1): global options and exit statuses\n.br\n")
    return made


if __name__ == "__main__":
    directory = pathlib.Path(sys.argv[1])
    directory.mkdir(exist_ok=True)
    for markdown in sys.argv[2:]:
        for name, text in pages(pathlib.Path(markdown).read_text(encoding="utf-8")).items():
            path = directory / f"{name}.1"
            path.unlink(missing_ok=True)  # so that the directory is newer than what it is made from
            path.write_text(text, encoding="utf-8")

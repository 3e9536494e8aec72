#!/usr/bin/env python3
"""Checks what can go stale in the manual: paths, commands, flags, counts, dates in examples, exposed secrets, and
what it says about data formats.

Usage: manual.py ROOT     Prints each finding as path:line: what; exits 1 if there is one.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

from architecture import anchors
from source_files import source_files

# These hold what earlier releases wrote, or made-up trees for the tests of these checks. The text of the SQL functions is
# compared with that in every database, so their comments name ADRs by the path that they had when they were released.
FROZEN = re.compile(r"tests/(golden/(migrations/|format\d|programs_script)|fuzz/corpus/|tidy/test_)|CHANGELOG\.md|"
                    r"storage/postgres/schema/functions/")
# A page named in a message, a unit, a comment or the OpenAPI document. Packages install docs/ in /usr/share/doc/holdfast.
PAGE = re.compile(r"(?:(?<![\w/.-])docs|/usr/share/doc/holdfast)/([\w/-]+\.md)(?:#([\w-]+))?")
# A message can end with a heading instead of an anchor.
PAGE_AND_HEADING = re.compile(r'(docs/[\w/-]+\.md), ([A-Z][\w\' ]*)[")]')
SOURCE_FILE = re.compile(r"(?<![\w/.$-])((?:base|proto|net|engine|raft|storage|server|gateway|relay|tools|tests|"
                         r"examples|packaging|integrations)/[a-z0-9_/-]+\.(?:c|h|py|js|ts|sql|md|proto))(?![\w.]\w|\w)")
GENERATED = {"proto/refusals.h", "proto/refusals.c", "gateway/api/definition/route_handlers.h"}
COMPILED = re.compile(r"/dist/(.*)\.js$")
COMMAND = re.compile(r"(?<![\w/-])holdfastctl ((?:(?!holdfastctl)[^`|;&#)\n])*)")
OPTION = re.compile(r"(?<![\w-])--[a-z][a-z-]*")
COUNTS = {"planted bugs": "tests/planted/*/*.patch", "fuzz targets": "tests/fuzz/fuzz_*.c"}
# A sale whose example has a fixed date stops working on that day.
FIXED_DATE = re.compile(r"--(opens|closes|until|pay-by|[a-z-]*draw[a-z-]*)[ =]['\"]?20\d\d-")
# A redirection creates a file that every user can read, unless the umask was set.
SECRET_OUTPUT = re.compile(r"\s> ?\S*(secret|password|pgpass|\.(key|pem|credential|tar|dump)\b)", re.IGNORECASE)
# Also matches "formats before 6" and "[data format](upgrade.md) 6", but not the anchor "#payments-from-format-1".
NUMBERED_FORMAT = re.compile(r"\bformats?(\]\([^)]*\))? ((before|after|from|to|up to|raise --to) )?\d+\b", re.IGNORECASE)
PAGES_ABOUT_FORMATS = ("docs/reference/compatibility.md", "docs/operations/upgrade.md", "docs/operations/upgrade-notes.md",
                       "docs/internals/design/engine.md")

Line = tuple[str, str]  # The place as path:line, and the text.


def lines_of(root: pathlib.Path, files: list[pathlib.Path]) -> Iterator[Line]:
    for path in files:
        if not FROZEN.match(path.as_posix()):
            for number, line in enumerate((root / path).read_text(errors="replace").splitlines(), 1):
                yield f"{path}:{number}", line


def named_pages(root: pathlib.Path, lines: list[Line]) -> Iterator[str]:
    for place, line in lines:
        for name, anchor in PAGE.findall(line):
            page = root / "docs" / name
            if not page.exists():
                yield f"{place}: there is no page docs/{name}"
            elif anchor and anchor not in anchors(page):
                yield f"{place}: docs/{name} has no heading #{anchor}"


def printed_headings(root: pathlib.Path, files: list[pathlib.Path]) -> Iterator[str]:
    for path in (path for path in files if path.suffix == ".c"):
        source = re.sub(r'"\n *"', "", (root / path).read_text(errors="replace"))  # joins the parts of a long literal
        for page, heading in PAGE_AND_HEADING.findall(source):
            if not (root / page).exists() or f"# {heading}\n" not in (root / page).read_text():
                yield f"{path}:1: {page} has no heading {heading}"


def named_sources(files: list[pathlib.Path], lines: list[Line]) -> Iterator[str]:
    """Ignores what builds have left on the disk, so that a clean clone gets the same result."""
    known = GENERATED | {path.as_posix() for path in files}
    for place, line in lines:
        for name in SOURCE_FILE.findall(line):
            if COMPILED.sub(r"/\1.ts", name) not in known:
                yield f"{place}: there is no file {name}"


def options_by_command(reference: str) -> dict[str, set[str]]:
    """From the generated reference of holdfastctl. The options that every command takes have the key ""."""
    general, *sections = re.split(r"^#+ (?=`?holdfastctl )", reference, flags=re.MULTILINE)
    found = {"": set(OPTION.findall(general))}
    for section in sections:
        found[section.partition("\n")[0].strip("`").removeprefix("holdfastctl ")] = set(OPTION.findall(section))
    return found


def commands(root: pathlib.Path, lines: list[Line]) -> Iterator[str]:
    """Checks commands in code spans and code blocks. A sentence may also start with the name of the program."""
    known = options_by_command((root / "docs/reference/cli.md").read_text())
    in_block = False
    for place, line in lines:
        in_block ^= line.lstrip().startswith("```")
        for code in [line] if in_block or line.startswith("    ") else line.split("`")[1::2]:
            for typed in COMMAND.findall(code):
                words = re.match(r"(?:[a-z][a-z-]*(?: |$))*", typed)[0].split()
                names = [" ".join(words[:count]) for count in range(len(words), 0, -1)]
                name = next((name for name in names if name in known), None)
                if name is not None:
                    for option in sorted(set(OPTION.findall(typed)) - known[name] - known[""]):
                        yield f"{place}: holdfastctl {name} has no option {option}"
                elif words and words[0] != "help" and not any(command.startswith(names[0] + " ") for command in known):
                    yield f"{place}: there is no command holdfastctl {names[0]}"


def counts(root: pathlib.Path, lines: list[Line]) -> Iterator[str]:
    for what, pattern in COUNTS.items():
        real = len(list(root.glob(pattern)))
        for place, line in lines:
            for stated in re.findall(rf"(\d+) {what}", line):
                if int(stated) != real:
                    yield f"{place}: there are {real} {what}, not {stated}"


def fixed_dates(lines: list[Line]) -> Iterator[str]:
    return (f"{place}: this example has a date that will pass" for place, line in lines if FIXED_DATE.search(line))


def exposed_secrets(lines: list[Line]) -> Iterator[str]:
    is_exposed = False
    for place, line in lines:
        if line.lstrip().startswith("```"):
            is_exposed = line.strip() in ("```", "```sh")
        is_exposed = is_exposed and "umask 077" not in line
        if is_exposed and SECRET_OUTPUT.search(line):
            yield f"{place}: every user can read this file; pipe into install -m 600 /dev/stdin FILE"


def numbered_formats(lines: list[Line]) -> Iterator[str]:
    """The manual describes a new cluster, whose reader need not know which format introduced a rule."""
    for place, line in lines:
        is_checked = place.startswith(("docs/", "README.md")) and not place.startswith(PAGES_ABOUT_FORMATS)
        if is_checked and NUMBERED_FORMAT.search(line):
            yield f"{place}: this names a data format by number; move the difference to docs/operations/upgrade-notes.md"


def main() -> int:
    root = pathlib.Path(sys.argv[1]).resolve()
    files = source_files(root)
    pages = list(lines_of(root, [path for path in files if path.suffix == ".md"]))
    findings = [*named_pages(root, list(lines_of(root, files))), *named_sources(files, pages), *commands(root, pages),
                *counts(root, pages), *fixed_dates(pages), *exposed_secrets(pages),
                *printed_headings(root, files), *numbered_formats(pages)]
    print("\n".join(findings) or f"{len(files)} files, no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())

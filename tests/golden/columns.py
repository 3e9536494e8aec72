#!/usr/bin/env python3
"""Programs read `-o plain` by the place of its columns: a new column comes last.

    columns.py              each table of columns.txt begins a table of holdfastctl
    columns.py --list       prints the tables that there are, for columns.txt

cli.py compares what is printed; this also covers commands that it does not run.
"""
import pathlib
import re
import sys

HERE = pathlib.Path(__file__).resolve().parent
# "id=ORDER, sale, amount:money=PRICE": names, how they are shown, titles. The pieces of a text, and macros, are put together.
TEXT = re.compile(r'"(?:[^"\\\n]|\\.)*"(?:\s*\\?\s*"(?:[^"\\\n]|\\.)*")*')
COLUMN = re.compile(r"(\w+)(?::\w+)?(?:=.*)?")


def tables() -> list[tuple[str, list[str]]]:
    """(source file, names of its columns) of each text that can be a list of columns."""
    found = []
    for path in sorted((HERE.parents[1] / "tools/ctl").rglob("*.c")):
        source = path.read_text()
        for macro, text in re.findall(r'#define ([A-Z_]+)\s+\\?\s*(".*?")\n(?!\s*")', source, re.DOTALL):
            source = re.sub(rf'(?<!#define )\b{macro}\b', lambda _, text=text: text.replace("\\\n", "\n"), source)
        for pieces in TEXT.findall(source):
            words = re.split(r", (?=[a-z])", "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', pieces)))
            columns = [COLUMN.fullmatch(word) for word in words]
            if all(columns):
                found.append((path.stem, [column[1] for column in columns if column]))
    return found


def main() -> int:
    present = tables()
    if sys.argv[1:] == ["--list"]:
        print("\n".join(f"{name}: {' '.join(columns)}" for name, columns in present if columns))
        return 0
    wrong = []
    for line in (HERE / "columns.txt").read_text().splitlines():
        name, _, columns = line.partition(": ")
        if not any(now[:len(columns.split())] == columns.split() for _, now in present):
            wrong.append(f"no table begins with these columns any more ({name}): {columns}")
    print("\n".join(wrong) or f"{len(present)} tables")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

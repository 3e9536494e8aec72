"""Prints sql-columns.md from the comments in schema.sql: sql_columns_page.py SCHEMA.sql

The comment directly above a table or view describes it. A column's comment follows it, on the same line or below. Both are
required. tests/integration/postgres/persister_schema.py compares the page with PostgreSQL's catalog.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

from markup import print_page, sentence, table

INTRODUCTION = """# SQL tables and columns

These are the tables and views of the schema `holdfast`. Amounts are in minor units of the currency, a sequence is the number of \
an event, and a log index is a position in the cluster's replicated log. [SQL schema](sql-schema.md) has example queries, \
functions, privileges and the table of [migrations](sql-schema.md#migrations)."""

RELATION = re.compile(r"((?:^-- .*\n)*)^CREATE [A-Z ]*(?:TABLE|VIEW)[A-Z ]* holdfast\.(\w+).*\n((?: .*\n)+)(.*)", re.MULTILINE)
COLUMN = re.compile(r"^    ([a-z]\w*) +([\w.\[\]]+)(.*?)((?:--.*)?\n(?: +--.*\n)*)", re.MULTILINE)


def description(name: str, comment: str) -> str:
    text = " ".join(re.findall(r"-- (.+)", comment))
    if not text:
        sys.exit(f"schema.sql: {name} has no comment that describes it")
    return sentence(text)


def column_rows(relation: str, body: str) -> Iterator[list[str]]:
    for name, kind, constraints, comment in COLUMN.findall(body):
        required = "NOT NULL" in constraints or "PRIMARY KEY" in constraints
        yield [f"`{name}`", f"`{kind}`" if required else f"`{kind}` or null", description(f"{relation}.{name}", comment)]


def blocks(schema: str) -> Iterator[str]:
    yield INTRODUCTION
    for comment, name, body, ending in sorted(RELATION.findall(schema), key=lambda relation: relation[1]):
        about = description(name, comment)
        if like := re.search(r"(?:LIKE|SELECT \* FROM) holdfast\.(\w+)", body):
            about += f" It has the columns of [`{like[1]}`](#{like[1]})."
        if key := re.search(r"PRIMARY KEY \((.+?)\)|(\w+) +\w+ PRIMARY KEY", body):
            about += f" The primary key is `({key[1] or key[2]})`."
        if indexes := re.findall(rf"CREATE INDEX .* holdfast\.{name} (.+);", schema):
            about += " It is indexed on " + ", ".join(f"`{index}`" for index in indexes) + "."
        if "PARTITION BY LIST (shard)" in ending:
            about += f" It has one partition per shard, such as `{name}_0007`."
        yield f"## {name}"
        yield about
        if not like:
            yield table(["Column", "Type", "Description"], column_rows(name, body))


if __name__ == "__main__":
    print_page("tools/docs/sql_columns_page.py", blocks(pathlib.Path(sys.argv[1]).read_text(encoding="utf-8")))

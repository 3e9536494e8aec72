"""Writes refusals.py as C: write_refusals.py REFUSALS_H REFUSALS_C."""
import json
import pathlib
import sys
from collections.abc import Iterator

from refusals import PROBLEMS, Problem, Says

PUT = {"integer": "number", "string": "text", "date-time": "time", "order_id": "order"}
REFUSALS = sorted((p for p in PROBLEMS if p.result), key=lambda p: p.result)


def result_of(p: Problem) -> str:
    return f"RESULT_{p.result_name or p.code}"


def header() -> Iterator[str]:
    yield "/* From proto/problem/refusals.py. */\n#ifndef PROTO_REFUSALS_H\n#define PROTO_REFUSALS_H\n"
    yield "/* What the engine answers. Wire and storage values. */\nenum result {\n    RESULT_OK = 0,"
    yield from (f"    {result_of(p)} = {p.result}, /* {p.title} */" for p in REFUSALS)
    yield f"}};\n#define RESULT_MAX {REFUSALS[-1].result}\n\nenum problem {{\n    PROBLEM_NONE,"
    yield from (f"    PROBLEM_{p.code}," for p in PROBLEMS)
    yield "    PROBLEM_COUNT,\n};\n\n#endif"


def says(says: Says, ctl: str, indent: str) -> Iterator[str]:
    yield f"{indent}return (struct problem_says){{"
    for name, text in (("detail", f"{says.text} {says.http}".strip()), ("text", says.text), ("next", says.ctl or ctl)):
        yield f"{indent}    .{name} = {json.dumps(text) if text else 'NULL'},"
    yield f"{indent}}};"


def source() -> Iterator[str]:
    yield ('/* From proto/problem/refusals.py. */\n#include "proto/command/capacity.h"\n'
           '#include "proto/problem/problem.h"\n#include "proto/record/words.h"\n')
    yield "const struct problem_info problem_table[PROBLEM_COUNT] = {"
    for p in PROBLEMS:
        yield f"    [PROBLEM_{p.code}] = {{{p.status}, {str(p.try_again).lower()}, {json.dumps(p.code)}, " \
              f"{json.dumps(p.slug)}, {json.dumps(p.title)}}},"
    yield "};\n\nconst enum problem problem_of_results[RESULT_MAX + 1] = {"
    yield from (f"    [{result_of(p)}] = PROBLEM_{p.code}," for p in REFUSALS)
    yield "};\n\nvoid problem_put_fields(struct problem_fields *f, const struct reply *r)\n{\n    switch (r->result) {"
    for p in REFUSALS:
        fields = [f for f in p.fields if f.value]
        if fields:
            yield f"    case {result_of(p)}:"
            for f in fields:
                put = f'problem_put_{PUT[f.type]}(f, "{f.name}", {f.value});'
                yield f"        if ({f.when}) {{\n            {put}\n        }}" if f.when else f"        {put}"
            yield "        break;"
    yield "    }\n}\n\nstruct problem_says problem_says_of(const struct reply *r)\n{\n    switch (r->result) {"
    for p in REFUSALS:
        yield f"    case {result_of(p)}:"
        for when, case in p.cases.items():
            yield f"        if ({when}) {{"
            yield from says(case, p.says.ctl, " " * 12)
            yield "        }"
        yield from says(p.says, "", " " * 8)
    yield "    }\n    return (struct problem_says){.detail = NULL};\n}"


def write(path: str, lines: Iterator[str]) -> None:
    """Leaves a file alone that is so already: much includes the header."""
    text, file = "\n".join(lines) + "\n", pathlib.Path(path)
    if not file.exists() or file.read_text(encoding="ascii") != text:
        file.write_text(text, encoding="ascii")


write(sys.argv[1], header())
write(sys.argv[2], source())

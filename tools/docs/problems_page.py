"""Prints problems.md from proto/problem/refusals.py, within the general text of proto/problem/problems.md.in.

    problems_page.py REFUSALS.py PROBLEMS.md.in

It fails if a problem lacks its cause or solution, or if a field has no description.
"""
import pathlib
import runpy
import string
import sys
from collections.abc import Iterator

from markup import print_page, sentence, table

TYPES = {"integer": "integer", "string": "string", "date-time": "time", "order_id": "order ID"}


def blocks(definition: str) -> Iterator[str]:
    for problem in runpy.run_path(definition)["PROBLEMS"]:
        if not all([problem.cause, problem.solution, *(field.about for field in problem.fields)]):
            sys.exit(f"{problem.code} needs a cause, a solution and a description of each field")
        yield f"## {problem.slug}"
        yield f"{problem.status} `{problem.code}`. {problem.title}."
        yield f"**Cause:** {problem.cause}"
        yield f"**Solution:** {problem.solution}"
        if problem.fields:
            yield table(["Field", "Type", "Description"],
                        [[f"`{field.name}`", TYPES[field.type], sentence(field.about)] for field in problem.fields])


if __name__ == "__main__":
    template = string.Template(pathlib.Path(sys.argv[2]).read_text(encoding="utf-8").rstrip())
    print_page("tools/docs/problems_page.py", [template.substitute(problems="\n\n".join(blocks(sys.argv[1])))])

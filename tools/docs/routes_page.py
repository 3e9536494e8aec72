"""Prints routes.md from gateway/api/definition.

    routes_page.py SALE_OPTIONS.jsonl

It fails if a route names a problem that does not exist, or if a field has no description.
"""
import importlib
import inspect
import os
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

from markup import print_page, sentence, table
from schema_tables import Schema, SchemaTables

ROOT = pathlib.Path(__file__).resolve().parents[2]
INTRODUCTION = """# Routes

This page describes every route of `holdfast-gateway`. The [HTTP API reference](http-api.md) has the rules that they share.

- **Callers** are [roles of API keys](http-api.md#authentication), or `user` for a user token, which gives access only to \
that user's data.
- **Problems** are those of the route itself, in the order in which they are checked. Any request can also fail the \
[general checks](problems.md#order-of-checks), or get [429, 503 or 504](problems.md#when-to-retry).
- A request field is optional unless it is marked as required. A response field is present unless it is marked as optional.
- A route that does not list `Idempotency-Key` ignores it. `HEAD` works wherever `GET` does, and `OPTIONS` lists the methods \
of a path.
- The examples use the variables that `. .demo/env` sets for the cluster of `./tools/demo`."""
# Parameters that many routes take, and the section of http-api.md that explains each.
COMMON_PARAMETERS = {
    "consistency": "read-consistency",
    "min_index": "read-consistency",
    "limit": "pagination",
    "cursor": "pagination",
    "Idempotency-Key": "idempotency",
    "If-Match": "conditional-requests",
    "If-None-Match": "conditional-requests",
}


def load_definition(sale_options: str) -> Any:
    """Imports write_api.py as the build runs it."""
    os.environ["SALE_OPTIONS"] = sale_options
    sys.path += [str(ROOT / "gateway/api/definition"), str(ROOT / "proto/problem")]
    return importlib.import_module("write_api")


def heading_link(heading: str) -> str:
    anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
    return f"[{heading}](#{anchor})"


def unwrap(text: str) -> str:
    """Puts each paragraph and list item on one line."""
    return re.sub(r"(?<=\S)\n(?!\n|- |\d\. ) *", " ", inspect.cleandoc(text))


class RoutesPage:
    def __init__(self, api: Any) -> None:
        self.api = api
        self.routes = {route.name: route for route in api.ROUTES}
        self.parameters = api.parameters()
        self.slugs = {problem.code: problem.slug for problem in api.PROBLEMS}
        bodies = [name for route in api.ROUTES for names in {route.body, *api.answers_of(route).values()}
                  for name in names.split("|") if name]
        self.tables = SchemaTables(api.all_schemas(), bodies)

    def listeners(self, route: Any) -> str:
        if route.name in self.api.MONITORING:
            return "public, administration, monitoring" if route in self.api.ON_BOTH else "administration, monitoring"
        if route.public_for:
            return "administration; public only for " + " and ".join(f"`{role}`" for role in route.public_for.split())
        return "public, administration" if route in self.api.ON_BOTH else "administration"

    def callers(self, route: Any) -> str:
        roles = self.api.roles_of(route)
        if roles == ["anyone"]:
            return "anyone with a payment secret" if "BODY_RAW" in route.flags else "anyone"
        if "anyone" in roles:
            return "anyone, except " + " and ".join(f"`{role}`" for role in self.api.ROLES if role not in roles) + " keys"
        return ", ".join(f"`{role}`" for role in roles)

    def overview(self, route: Any, parameters: list[Schema]) -> Iterator[str]:
        yield f"- **Listeners:** {self.listeners(route)}"
        yield f"- **Callers:** {self.callers(route)}"
        path = [f"`{p['name']}` is {p['description']}" for p in parameters if p["in"] == "path"]
        if path:
            yield f"- **Path:** {', '.join(path)}"
        for place, label in (("query", "Query"), ("header", "Headers")):
            links = [f"[`{p['name']}`](http-api.md#{COMMON_PARAMETERS[p['name']]})" + (" (required)" if "required" in p else "")
                     for p in parameters if p["in"] == place and p["name"] in COMMON_PARAMETERS]
            if links:
                yield f"- **{label}:** {', '.join(links)}"

    def responses(self, route: Any) -> Iterator[str]:
        statuses_by_body: dict[str, list[str]] = {}
        for status, body in self.api.answers_of(route).items():
            meaning = f" ({route.says[status]})" if status in route.says else ""
            if status != 304:
                statuses_by_body.setdefault(body, []).append(f"{status}{meaning}")
        for body, statuses in statuses_by_body.items():
            lead = f"**Response:** {' or '.join(statuses)}"
            if body:
                yield from self.tables.body(f"{lead} with", body.split("|"))
            elif route.media == "application/json":
                yield f"{lead} without a body."
            else:
                yield f"{lead} as {' or '.join(f'`{media}`' for media in route.media.split())}."

    def link_problems(self, text: str) -> str:
        return re.sub(r"\b[A-Z_]{4,}\b", lambda code: f"[`{code[0]}`](problems.md#{self.slugs[code[0]]})", text)

    def route_blocks(self, route: Any, doc: Any) -> Iterator[str]:
        """The subsections of a description come last, so that the fields are not under one of their headings."""
        about, *subsections = re.split(r"\n\n(?=#### )", unwrap(doc.about))
        names = self.api.parameters_of(route) + (["IfNoneMatch"] if route.etag else [])
        parameters = [self.parameters[name] for name in names]
        yield f"### {route.summary}"
        yield f"`{route.target}`"
        yield "\n".join(self.overview(route, parameters))
        yield about
        yield inspect.cleandoc(doc.example)
        rows = [self.tables.row(p["name"], p["schema"] | {"description": p["description"]},
                                p["in"] + (", required" if "required" in p else ""))
                for p in parameters if p["in"] != "path" and p["name"] not in COMMON_PARAMETERS]
        if rows:
            yield table(["Parameter", "Type", "Description"], rows)
        if route.body not in ("", "Empty"):
            yield from self.tables.body("**Request body:**", [route.body])
        yield from self.responses(route)
        if doc.problems:
            yield f"**Problems:** {self.link_problems(doc.problems)}."
        yield from subsections

    def blocks(self) -> Iterator[str]:
        sections = importlib.import_module("route_docs").SECTIONS
        yield INTRODUCTION
        yield "Sections: " + ", ".join(map(heading_link, [*sections, "Objects", "Response headers"])) + "."
        for title, docs in sections.items():
            routes = [self.routes[name] for name in docs]
            yield f"## {title}"
            yield table(["Route", "Purpose"], [[f"`{route.target}`", heading_link(route.summary)] for route in routes])
            for route in routes:
                yield from self.route_blocks(route, docs[route.name])
        yield "## Objects"
        yield from self.tables.shared_objects()
        yield "## Response headers"
        yield table(["Header", "Description"],
                    [[f"`{name.rstrip('!')}`", sentence(header["description"])] for name, header in self.api.HEADERS.items()])


if __name__ == "__main__":
    page = RoutesPage(load_definition(sys.argv[1]))
    print_page("tools/docs/routes_page.py", [block.replace("](routes.md#", "](#") for block in page.blocks() if block])

"""Writes the gateway's table of routes in C and openapi.json, of the modules beside it and the table of refusals.

    write_api.py VERSION FOLDER        writes route_handlers.h, routes.c, openapi.json and openapi.c there
"""
import hashlib
import inspect
import json
import pathlib
import posixpath
import re
import sys

from events import EVENT_SCHEMAS
from kinds import INT, TEXT, TIME, Kind, Schema, field, list_of, record, schema_of
from parameters import HEADER_PARAMETERS, HEADERS, PARAMETERS
from refusals import PROBLEMS, Problem
from route_docs import DOCS
from routes import MONITORING, ON_BOTH, ROUTES, Route
from schemas import SCHEMAS

ROLES = ["user", "viewer", "payments", "backend", "shop", "support", "finance", "manager", "warehouse", "operator", "admin"]
STATUS = {200: "success", 201: "created", 202: "accepted", 204: "success, without a body", 304: "not modified"}
OF_PROBLEMS = ["Retry-After", "RateLimit", "RateLimit-Policy", "WWW-Authenticate", "Allow"]
SIGNATURE = ["WebhookId", "WebhookTimestamp", "WebhookSignature"]
SERVERS = [{"url": "http://127.0.0.1:8080", "description": "public"},
           {"url": "http://127.0.0.1:8081", "description": "administration"},
           {"url": "/", "description": "the listener that served this document, over HTTP or HTTPS"}]
FIELD_TYPES = {"order_id": schema_of("OrderId"), "date-time": TIME, "integer": INT, "string": TEXT}

HEAD = "/* Made from gateway/api/definition/routes.py. */\n"


def roles_of(route: Route) -> list[str]:
    who = [*route.who.split(), "admin", *(["shop"] if "backend" in route.who.split() else [])]
    return ["anyone"] if route.who == "anyone" else [role for role in ["anyone", *ROLES] if role in who]


def answers_of(route: Route) -> dict[int, str]:
    answers = {200: route.answers} if isinstance(route.answers, str) else route.answers
    return {**answers, 304: ""} if route.etag else answers


def needs_body(route: Route) -> bool:
    schema = SCHEMAS[route.body]
    return "required" in schema or "minProperties" in schema or "oneOf" in schema


def can_create(route: Route) -> bool:
    return route.method == "PUT" and 201 in answers_of(route)


def has_version(route: Route) -> bool:
    return route.subject in ("SKU", "STOCK", "SALE", "ORDER")


# ---- openapi.json ----

def refer(kind: str, name: str) -> Schema:
    return {"$ref": f"#/components/{kind}/{name}"}


def described(name: str, kind: Kind, place: str = "") -> Schema:
    """A header, or a parameter at that place: its description stands beside its schema."""
    schema = schema_of(kind)
    return {
        **({"name": name.rstrip("!"), "in": place} if place else {}),
        **({"style": "form", "explode": False} if schema.get("type") == "array" else {}),
        **({"description": schema["description"]} if "description" in schema else {}),
        **({"required": True} if name.endswith("!") else {}),
        "schema": {keyword: value for keyword, value in schema.items() if keyword != "description"},
    }


def component_of(name: str, place: str) -> str:
    """A query parameter can have the name of a path parameter."""
    return name + "_filter" if place == "query" and name + "!" in PARAMETERS["path"] else name


def parameters() -> dict[str, Schema]:
    found = {component_of(name.rstrip("!"), place): described(name, kind, place)
             for place, fields in PARAMETERS.items() for name, kind in fields.items()}
    for component, fields in HEADER_PARAMETERS.items():
        found |= {component: described(name, kind, "header") for name, kind in fields.items()}
    return found


def parameters_of(route: Route) -> list[str]:
    names = re.findall(r"{(\w+)}", route.path) + [component_of(name, "query") for name in route.query.split()]
    if "BODY_RAW" in route.flags:
        names += SIGNATURE
    if route.key:
        names.append("IdempotencyKey" if route.key == "needed" else "IdempotencyKeyOptional")
    if route.may_wait:
        names += ["Prefer", *(["FirstTry"] if route.handler == "orders_place" else [])]
    if route.subject:
        names.append("IfMatch" if has_version(route) else "IfExists")
    if can_create(route):
        names.append("IfNoneMatch")
    return names


def headers_of(route: Route, status: int) -> list[str]:
    names = ["X-Request-Id"]
    if route.path.startswith("/v1/") and route.media != "text/event-stream":
        names.append("Holdfast-Log-Index")
    if route.etag or "BY_FIELD" in route.flags:
        names.append("ETag")
    if route.key:
        names.append("Idempotency-Replayed")
    if route.method == "POST" and status in (201, 202):
        names.append("Location")
    if route.may_wait and status == 201:
        names.append("Holdfast-Order-Status")
    if "cursor" in route.query:
        names.append("Link")
    return names


def response(about: str, headers: list[str], content: dict[str, Schema]) -> Schema:
    return {"description": about, "headers": {name: refer("headers", name) for name in headers},
            **({"content": {media: {"schema": schema} for media, schema in content.items()}} if content else {})}


def answer(route: Route, status: int, name: str) -> Schema:
    kinds = [schema_of(kind) for kind in name.split("|")] if name else [TEXT]
    schema = kinds[0] if len(kinds) == 1 else {"anyOf": kinds}
    has_content = name or (status == 200 and route.media != "application/json")
    return response(route.says.get(status, STATUS[status]), headers_of(route, status),
                    {media: schema for media in route.media.split()} if has_content else {})


def operation(route: Route) -> Schema:
    found: Schema = {
        "operationId": route.name,
        "summary": route.summary,
        **({"description": inspect.cleandoc(DOCS[route.name].about)} if DOCS[route.name].about else {}),
        "x-roles": roles_of(route),
        "x-listeners": ["public", "admin"] if route in ON_BOTH else ["admin", "public"] if route.public_for else ["admin"],
        **({"x-public-roles": route.public_for.split()} if route.public_for else {}),
        **({} if route in ON_BOTH else {"servers": SERVERS[1:] + (SERVERS[:1] if route.public_for else [])}),
        **({"security": []} if "anyone" in route.who.split() else {}),
        "parameters": [refer("parameters", name) for name in parameters_of(route)],
    }
    if route.body:
        medias = ["application/merge-patch+json"] * (route.method == "PATCH") + ["application/json"]
        found["requestBody"] = {"required": needs_body(route),
                                "content": {media: {"schema": schema_of(route.body)} for media in medias}}
    found["responses"] = {str(status): answer(route, status, name) for status, name in answers_of(route).items()}
    found["responses"]["default"] = refer("responses", "Problem")
    return found


def webhook() -> Schema:
    return {
        "operationId": "receiveEvent",
        "summary": "An event that holdfast sends to your webhook, signed per Standard Webhooks",
        "description": "See docs/guides/events.md. A repeated event has the same webhook-id.",
        "security": [],
        "parameters": [refer("parameters", name) for name in SIGNATURE],
        "requestBody": {"required": True, "content": {"application/json": {"schema": schema_of("WebhookEvent")}}},
        "responses": {"2XX": {"description": "the event is delivered"}},
    }


def problem_name(problem: Problem) -> str:
    return "Problem" + problem.code.title().replace("_", "")


def problem_schema(problem: Problem) -> Schema:
    """Of one type. All have the members of Problem."""
    own = {"type": {"const": "/problems/" + problem.slug}, "status": {"const": problem.status}, "code": {"const": problem.code}}
    more = {f.name: field(FIELD_TYPES[f.type], f.about) for f in problem.fields}
    return {"description": problem.title, "allOf": [schema_of("Problem"), {"type": "object", "properties": {**own, **more}}]}


def all_schemas() -> dict[str, Schema]:
    pages = {name for route in ROUTES for names in answers_of(route).values() for name in names.split("|")
             if name.endswith("Page")}
    kinds = {problem.code: schema_of(problem_name(problem))["$ref"] for problem in PROBLEMS}
    problem = record({"type!": TEXT, "title!": TEXT, "status!": INT, "code!": TEXT,
                      "detail": TEXT, "field": TEXT, "retry_after_ms": INT,
                      "retry_same_key": {"const": True, "description": "the gateway refused a first try without looking up "
                                         "the Idempotency-Key; use the same key for the next attempt"}},
                     "RFC 9457. Each `code` has its own schema; see docs/reference/problems.md. Later releases may add codes: "
                     "handle those according to `status`.",
                     discriminator={"propertyName": "code", "mapping": kinds})
    return {
        **{page: record({"items!": list_of(page.removesuffix("Page")), "next_cursor": field(TEXT, "absent on the last page")})
           for page in sorted(pages)},
        **SCHEMAS,
        **EVENT_SCHEMAS,
        "Problem": problem,
        **{problem_name(p): problem_schema(p) for p in PROBLEMS},
    }


def openapi(version: str) -> Schema:
    paths: dict[str, Schema] = {}
    for route in ROUTES:
        paths.setdefault(route.path, {})[route.method.lower()] = operation(route)
    return {
        "openapi": "3.1.0",
        "info": {"title": "holdfast", "version": version, "summary": "Inventory engine for flash sales",
                 "description": "Reference: docs/reference/http-api.md, docs/reference/routes.md and docs/reference/problems.md.",
                 "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"}},
        "servers": SERVERS,
        "security": [{"bearer": []}],
        "paths": paths,
        "webhooks": {"event": {"post": webhook()}},
        "components": {
            "securitySchemes": {"bearer": {"type": "http", "scheme": "bearer",
                                           "description": "an API key or a user token (JWT)"}},
            "parameters": parameters(),
            "headers": {name.rstrip("!"): described(name, kind) for name, kind in HEADERS.items()},
            "responses": {"Problem": response("an error: docs/reference/problems.md",
                                              ["X-Request-Id", "Holdfast-Log-Index", *OF_PROBLEMS],
                                              {"application/problem+json": schema_of("Problem")})},
            "schemas": all_schemas(),
        },
    }


def links_as_paths(text: str) -> str:
    """Descriptions link to the manual, which the gateway does not serve. In openapi.json they name the page instead."""
    return re.sub(r"\[([^][\n]+)\]\(([\w./-]+\.md)(?:#[\w-]+)?\)",
                  lambda link: f"{link[1]} ({posixpath.normpath('docs/reference/' + link[2])})", text)


# ---- C ----

def function_of(route: Route) -> str:
    name = route.handler.split()[0]
    return {"LIST": "reads_pass_page", "GET": "reads_pass_one"}.get(name.split("_")[0], name)


def flags_of(route: Route) -> list[str]:
    flags = route.flags.split()
    if route.method == "GET":
        flags.append("READ")
    if route.body:
        flags.append("BODY" if needs_body(route) else "BODY_OPTIONAL")
    if route.key:
        flags.append("KEY" if route.key == "needed" else "KEY_OPTIONAL")
    if can_create(route) and has_version(route):
        flags.append("IF_MATCH")
    return flags


def c_entry(route: Route) -> str:
    roles = ["anyone", *ROLES] if route.who == "anyone" else roles_of(route)
    query = "".join(name + " " for name in route.query.split())
    segments = route.path.split("/")[1:]
    members = {
        "method": "HTTP_" + route.method,
        "pattern": f'"{route.path}"',
        "segments": "{" + ", ".join(f'{{"{segment}", {len(segment)}}}' for segment in segments) + "}",
        "segments_count": str(len(segments)),
        "listeners": ("ON_PUBLIC | ON_ADMIN" if route in ON_BOTH else "ON_ADMIN") +
                     (" | ON_MONITORING" if route.name in MONITORING else ""),
        "roles": " | ".join("ROLE_" + role.upper() for role in roles),
        "public_roles": " | ".join("ROLE_" + role.upper() for role in route.public_for.split()) or "0",
        "flags": " | ".join("ROUTE_" + flag for flag in flags_of(route)) or "0",
        "subject": "ABOUT_" + (route.subject or "PLACE"),
        "query": f'"{query}"',
        "media": f'"{route.media}"',
        "handle": function_of(route),
        "asks": "HOLDFAST__REQUEST__BODY_" + (route.handler.split()[-1] if route.handler[-1].isupper() else "_NOT_SET"),
    }
    return "    {" + ",\n     ".join(f".{name} = {value}" for name, value in members.items()) + "},\n"


def c_embedding(description: str) -> str:
    """ccache does not track embedded files, so the hash makes the source change whenever the description does."""
    return (f'/* {hashlib.sha256(description.encode()).hexdigest()} */\n#include "gateway/api/openapi.h"\n\n'
            'const unsigned char openapi_json[] = {\n#embed "openapi.json"\n};\n'
            "const size_t openapi_json_size = sizeof openapi_json;\n")


def main() -> None:
    version, folder = sys.argv[1], pathlib.Path(sys.argv[2])
    description = links_as_paths(json.dumps(openapi(version), indent=1, ensure_ascii=False)) + "\n"
    files = {
        "route_handlers.h": HEAD + "struct exchange;\n" +
        "".join(f"void {name}(struct exchange *x);\n" for name in sorted(set(map(function_of, ROUTES)))),
        "routes.c": HEAD + '#include "gateway/api/handlers/handlers.h"\n#include "gateway/api/request/routes.h"\n\n' +
        "const struct route routes[] = {\n" + "".join(map(c_entry, ROUTES)) +
        "};\nconst size_t routes_count = ARRAY_COUNT(routes);\n",
        "openapi.json": description,
        "openapi.c": c_embedding(description),
    }
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()

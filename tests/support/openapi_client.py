"""A typed client in Python, made from openapi.json alone: what a shop's engineers do with a generator of their own.

    source = openapi_client.generate(openapi)     # a module: a type for each schema, a method for each operation
    client = openapi_client.load(source).Client(openapi, send)

Every body that is sent and every answer is validated against its schema (python3-jsonschema). An answer that is a problem
is raised, as the schema of its type has it.
"""
import re
import types
from collections.abc import Iterator
from typing import Any

TYPES = {"string": "str", "integer": "int", "boolean": "bool", "number": "float", "null": "None"}

HEAD = '''"""Made from openapi.json."""
from __future__ import annotations
from collections.abc import Callable, Mapping
from typing import Any, Literal, NamedTuple, Required, TypedDict, Union
from urllib.parse import quote, urlencode
import json
import jsonschema

Send = Callable[[str, str, str, Mapping[str, str], "bytes | None"], "tuple[int, Mapping[str, str], bytes]"]


class Refused(Exception):
    """The answer is a problem."""

    def __init__(self, problem: Problem) -> None:
        super().__init__(problem["code"])
        self.problem = problem


class Operation(NamedTuple):
    method: str
    path: str
    listener: str
    body: str | None  # its schema
    answers: dict[str, Any]


class Base:
    def __init__(self, openapi: dict[str, Any], send: Send) -> None:
        """send(listener, method, target, headers, body) -> status, headers (lower case), body"""
        self.description, self.send = openapi, send
        self.called: set[str] = set()
        self.headers: Mapping[str, str] = {}  # of the last answer

    def validate(self, schema: Any, value: Any) -> None:
        jsonschema.Draft202012Validator({**schema, "components": self.description["components"]}).validate(value)

    def refuse(self, raw: bytes) -> None:
        problem = json.loads(raw)
        kinds = self.description["components"]["schemas"]["Problem"]["discriminator"]["mapping"]
        self.validate({"$ref": kinds[problem["code"]]}, problem)
        raise Refused(problem)

    def call(self, operation: Operation, path: dict[str, str], query: dict[str, Any], headers: dict[str, str | None],
             body: Any = None) -> Any:
        self.called.add(operation.method + " " + operation.path)
        target = operation.path.format(**{name: quote(value, safe="") for name, value in path.items()})
        given = {name: value for name, value in query.items() if value is not None}
        sent = {name: value for name, value in headers.items() if value is not None}
        data = None
        if operation.body is not None and body is not None:
            self.validate({"$ref": operation.body}, body)
            data = json.dumps(body).encode()
            sent["Content-Type"] = "application/json"
        status, self.headers, raw = self.send(operation.listener, operation.method,
                                              target + ("?" + urlencode(given) if given else ""), sent, data)
        if status >= 400:
            self.refuse(raw)
        answer = operation.answers[str(status)]
        for name, header in answer.get("headers", {}).items():
            assert not header.get("required") or name.lower() in self.headers, f"{target}: no {name}"
        content = answer.get("content", {})
        if not content:
            assert not raw, f"{target}: {status} has no body"
            return None
        kind = self.headers["content-type"].partition(";")[0]
        value = json.loads(raw) if kind == "application/json" else raw.decode()
        self.validate(content[kind]["schema"], value)
        return value


'''


def snake(name: str) -> str:
    return re.sub(r"\W+", "_", re.sub(r"(?<=[a-z])([A-Z])", r"_\1", name)).lower().strip("_")


def merged(openapi: dict[str, Any], schema: dict[str, Any]) -> dict[str, Any]:
    """Without allOf."""
    found: dict[str, Any] = {"type": "object", "properties": {}, "required": []}
    for part in schema["allOf"]:
        if "$ref" in part:
            part = openapi["components"]["schemas"][part["$ref"].rsplit("/", 1)[1]]
        found["properties"].update(part.get("properties", {}))
        found["required"] += part.get("required", [])
    return found


def type_of(schema: dict[str, Any]) -> str:
    if "$ref" in schema:
        return str(schema["$ref"].rsplit("/", 1)[1])
    for choice in ("oneOf", "anyOf"):
        if choice in schema and "type" not in schema:
            return "Union[" + ", ".join(type_of(s) for s in schema[choice]) + "]"
    if "const" in schema:
        return f"Literal[{schema['const']!r}]"
    if "enum" in schema:
        return "Literal[" + ", ".join(map(repr, schema["enum"])) + "]"
    kind = schema.get("type")
    if isinstance(kind, list):
        return "Union[" + ", ".join(type_of({**schema, "type": one}) for one in kind) + "]"
    if kind == "array":
        return f"list[{type_of(schema.get('items', {}))}]"
    if kind == "object":
        return "dict[str, Any]"
    return TYPES[kind] if kind else "Any"


def write_schema(openapi: dict[str, Any], name: str, schema: dict[str, Any]) -> Iterator[str]:
    if "allOf" in schema:
        schema = merged(openapi, schema)
    if not schema.get("properties"):
        yield f"{name} = {type_of(schema)}"
        return
    yield f"{name} = TypedDict({name!r}, {{"
    for member, value in schema["properties"].items():
        kind = type_of(value)
        yield f"    {member!r}: {repr(f'Required[{kind}]' if member in schema.get('required', []) else kind)},"
    yield "}, total=False)"


def in_order(schemas: dict[str, Any]) -> Iterator[str]:
    """Names that are mere aliases first: what refers to them is evaluated at once. So is a union, which comes last."""
    return iter(sorted(schemas, key=lambda name: ("oneOf" in schemas[name],
                                                  "properties" in schemas[name] or "allOf" in schemas[name])))


def resolve(openapi: dict[str, Any], value: dict[str, Any]) -> dict[str, Any]:
    while "$ref" in value:
        _, _, kind, name = value["$ref"].split("/")
        value = openapi["components"][kind][name]
    return value


def answer_type(answers: dict[str, Any]) -> str:
    kinds = {type_of(content["schema"]) for status, answer in answers.items() if status < "4"
             for content in answer.get("content", {}).values()}
    if any(status < "4" and not answer.get("content") for status, answer in answers.items()):
        kinds.add("None")
    return "Union[" + ", ".join(sorted(kinds)) + "]"


def write_operation(openapi: dict[str, Any], path: str, method: str, operation: dict[str, Any]) -> Iterator[str]:
    answers = {status: resolve(openapi, answer) for status, answer in operation["responses"].items() if status != "default"}
    body = operation.get("requestBody")
    listener = operation["x-listeners"][0]
    required, optional = ["self"], []
    places: dict[str, list[str]] = {"path": [], "query": [], "header": []}
    if body:
        body_type = type_of(body["content"]["application/json"]["schema"])
        (required if body.get("required") else optional).append(
            f"body: {body_type}" + ("" if body.get("required") else " | None = None"))
    for parameter in (resolve(openapi, p) for p in operation.get("parameters", [])):
        name = snake(parameter["name"]) + ("_" if parameter["name"] == "from" else "")
        kind = type_of(parameter["schema"])
        places[parameter["in"]].append(f"{parameter['name']!r}: {name}")
        if parameter.get("required"):
            required.append(f"{name}: {kind}")
        else:
            optional.append(f"{name}: {kind} | None = None")
    described = {status: {k: v for k, v in answer.items() if k in ("headers", "content")} for status, answer in answers.items()}
    schema = body["content"]["application/json"]["schema"]["$ref"] if body else None
    yield f"    def {snake(operation['operationId'])}({', '.join(required + (['*'] if optional else []) + optional)}) " \
          f"-> {answer_type(answers)}:"
    yield f"        \"\"\"{operation['summary']}\"\"\""
    yield f"        answer: {answer_type(answers)} = self.call(Operation({method.upper()!r}, {path!r}, {listener!r}, {schema!r},"
    yield f"                                   {described!r}),"
    yield "                         " + ", ".join("{" + ", ".join(places[p]) + "}" for p in ("path", "query", "header")) + \
          (", body)" if body else ")")
    yield "        return answer"


def generate(openapi: dict[str, Any]) -> str:
    lines = []
    schemas = openapi["components"]["schemas"]
    for name in in_order(schemas):
        lines += write_schema(openapi, name, schemas[name])
    lines += ["", "", "class Client(Base):"]
    for path, operations in openapi["paths"].items():
        for method, operation in operations.items():
            if "text/event-stream" not in str(operation["responses"]):  # it has no end
                lines += [*write_operation(openapi, path, method, operation), ""]
    return HEAD + "\n".join(lines).rstrip() + "\n"


def load(source: str) -> types.ModuleType:
    module = types.ModuleType("generated")
    exec(compile(source, "generated.py", "exec"), module.__dict__)  # pylint: disable=exec-used
    return module

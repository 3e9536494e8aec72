"""Describes the JSON schemas of the API as tables for routes.md.

An object that only one route uses is described at that route. Every other object gets a section, to which its users link.
"""
import collections
import json
import re
import sys
from collections.abc import Iterator
from typing import Any

from markup import sentence, table

Schema = dict[str, Any]

# Types that other pages explain.
LINKED_TYPES = {
    "Id": "[ID](http-api.md#ids)",
    "UserName": "[user ID](http-api.md#ids)",
    "OrderId": "[order ID](http-api.md#ids)",
    "Currency": "[currency](http-api.md#currencies)",
    "Problem": "[problem](problems.md#error-format)",
}
# Objects that repeat fields of another object. They only name those fields.
VARIANTS = {
    "Sale": "SalePut",
    "SalePatch": "SalePut",
    "Offer": "OfferPut",
    "OneOfferPut": "OfferPut",
    "OneOfferPatch": "OfferPut",
    "OfferWritten": "OfferPut",
    "PageContentPatch": "PageContent",
}
# Objects that have the same fields in requests and responses.
ALIASES = {"ExtraPut": "Extra", "TokenClaimPut": "TokenClaim"}
# Nested objects that repeat fields: where those are described, and the schema that has them.
NESTED_VARIANTS = {
    "orders": ("[a single order](#place-an-order)", "OrderPost"),
    "data": ("the payment", "PaymentEvent"),
}


def name_of(schema: Schema) -> str:
    name: str = schema.get("$ref", "").rpartition("/")[2]
    return ALIASES.get(name, name)


def object_link(name: str) -> str:
    return f"[{name}](#{name.lower()}-object)"


def without_default(schema: Schema) -> str:
    """The description without the default that kinds.py appends to it."""
    about: str = schema.get("description", "")
    return about.removesuffix("; default: " + json.dumps(schema.get("x-default")))


def prose(text: str) -> str:
    """A sentence in which routes, field names, problem codes and event types are code."""
    pieces = re.split(r"(`[^`]*`|\]\([^)]*\))", text)
    pieces[::2] = [re.sub(r"\b([A-Z]+ /[\w/{}-]+|\w+_\w+|[a-z]+\.[a-z]+)", r"`\1`", piece) for piece in pieces[::2]]
    return sentence("".join(pieces))


def constraints(schema: Schema) -> Iterator[str]:
    if "const" in schema:
        yield f"Always `{json.dumps(schema['const'])}`."
    if "enum" in schema:
        yield "One of " + ", ".join(f"`{value}`" for value in schema["enum"] if value) + "."
    for low, high, unit in (("minimum", "maximum", ""), ("minItems", "maxItems", " items"), ("minLength", "maxLength", " bytes")):
        if high in schema and f"{schema[high]}{unit}" in without_default(schema):
            continue
        if low in schema and high in schema:
            yield f"From {schema[low]:,} to {schema[high]:,}{unit}."
        elif high in schema:
            yield f"At most {schema[high]:,}{unit}."
        elif low in schema and not unit:
            yield f"At least {schema[low]}."
    if "x-default" in schema and "default" not in without_default(schema):
        yield f"Default: `{json.dumps(schema['x-default'])}`."


class SchemaTables:
    def __init__(self, schemas: dict[str, Schema], bodies: list[str]) -> None:
        """`bodies` has the name of a schema once for each route that takes or returns it."""
        self.schemas = schemas
        self.shared = {name for name, uses in collections.Counter(bodies).items() if uses > 1 and self.is_object(name)}
        self.shared |= set(VARIANTS.values())
        pending = [*bodies, *self.shared]
        while pending:
            used = re.findall(r'"#/components/schemas/(\w+)"', json.dumps(schemas[pending.pop()]))
            found = {ALIASES.get(name, name) for name in used if self.is_object(name)} - self.shared
            self.shared |= found
            pending += found

    def is_object(self, name: str) -> bool:
        return name not in LINKED_TYPES and bool(self.schemas[name].get("properties"))

    def type_of(self, schema: Schema) -> str:
        if name := name_of(schema):
            return object_link(name) if self.is_object(name) else LINKED_TYPES.get(name, "string")
        if "items" in schema:
            return "array of " + self.type_of(schema["items"])
        if "const" in schema:
            return "boolean" if schema["const"] is True else "string"
        types = [schema["type"]] if isinstance(schema["type"], str) else schema["type"]
        return " or ".join(types).replace("string", "time" if schema.get("format") == "date-time" else "string")

    def resolve(self, schema: Schema) -> Schema:
        """Adds what a named string type, or the alternative to null, says about a field."""
        if "anyOf" in schema:
            value = self.resolve(schema["anyOf"][0])
            return value | {"description": f"{value['description']}; {schema['description']}"}
        name = name_of(schema)
        return self.schemas[name] | schema if name and name not in LINKED_TYPES and not self.is_object(name) else schema

    def row(self, name: str, member: Schema, remark: str) -> list[str]:
        schema = self.resolve(member)
        about, _, meanings = without_default(schema).partition("\n\n")
        if not about:
            sys.exit(f"the field {name} has no description")
        for value in schema.get("enum", []):
            about = re.sub(rf"(^|; ){value}:", rf"\1`{value}`:", about)
        details = ["The values are listed below."] if meanings else constraints(schema)
        return [f"`{name}`", self.type_of(schema) + (f", {remark}" if remark else ""), " ".join([prose(about), *details])]

    def rows(self, record: Schema, omitted: list[str], prefix: str = "") -> Iterator[list[str]]:
        """Requests mark their required fields, and responses their optional ones."""
        remarks = {True: "required"} if "additionalProperties" in record else {False: "optional"}
        for name, member in record.get("properties", {}).items():
            if name in omitted or member.get("readOnly"):
                continue
            row = self.row(prefix + name, member, remarks.get(name in record.get("required", []), ""))
            nested = member.get("items", member)
            place, original = NESTED_VARIANTS.get(name, ("", ""))
            repeated = self.repeated_fields(nested, original)
            if repeated:
                row[-1] += f" The fields of {place} apply here too."
            yield row
            yield from self.rows(nested, repeated, prefix + name + ("[]." if "items" in member else "."))

    def repeated_fields(self, record: Schema, original: str) -> list[str]:
        members = self.schemas[original]["properties"] if original else {}
        described = {name: without_default(member) for name, member in members.items() if not member.get("readOnly")}
        return [name for name, member in record.get("properties", {}).items()
                if described.get(name) == without_default(member) and not member.get("readOnly")]

    def fields(self, name: str) -> Iterator[str]:
        record = self.schemas[name]
        repeated = self.repeated_fields(record, VARIANTS.get(name, ""))
        yield prose(record.get("description", ""))
        if rows := list(self.rows(record, repeated)):
            yield table(["Field", "Type", "Description"], rows)
        if repeated:
            names = ", ".join(f"`{field}`" for field in repeated)
            yield f"It {'also has' if rows else 'has'} these fields of {object_link(VARIANTS[name])}: {names}."
        for field, member in record.get("properties", {}).items():
            if meanings := member.get("description", "").partition("\n\n")[2]:
                yield f"The values of `{field}` are:"
                yield meanings

    def body(self, lead: str, alternatives: list[str]) -> Iterator[str]:
        """Describes the body of a request or response, in a sentence that begins with `lead`."""
        alternatives = [name_of(choice) for choice in self.schemas[alternatives[0]].get("oneOf", [])] or alternatives
        members = self.schemas[alternatives[0]].get("properties", {})
        if "next_cursor" in members:
            yield f"{lead} a [page](http-api.md#pagination) of {self.type_of(members['items']['items'])} objects."
        elif self.shared.issuperset(alternatives):
            yield f"{lead} {' or '.join(map(object_link, alternatives))}."
        else:
            yield f"{lead} a JSON object."
            for name in alternatives:
                yield from self.fields(name)

    def shared_objects(self) -> Iterator[str]:
        for name in sorted(self.shared):
            yield f"### {name} object"
            yield from self.fields(name)

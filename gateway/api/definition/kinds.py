"""The words in which schemas.py and parameters.py say what a field is."""
import json
from typing import Any

Schema = dict[str, Any]
Kind = str | Schema
Fields = dict[str, Kind]

TEXT: Schema = {"type": "string"}
INT: Schema = {"type": "integer", "format": "int64"}
FLAG: Schema = {"type": "boolean"}
TIME: Schema = {"type": "string", "format": "date-time"}

# The descriptions of fields that mean the same in every object. A field's own description takes precedence.
COMMON_DESCRIPTIONS = {
    "created_at": "when the order was placed",
    "currency": "the currency of the amounts",
    "order_id": "the order",
    "pay_by": "the payment deadline",
    "payment_id": "the payment's ID at the payment platform",
    "problem": "the error, if the request was refused",
    "quantity": "the number of units",
    "sale_id": "the sale",
    "sku": "the SKU",
    "user_id": "the user",
}


def schema_of(kind: Kind) -> Schema:
    return {"$ref": f"#/components/schemas/{kind}"} if isinstance(kind, str) else kind


def field(kind: Kind, about: str = "", **keywords: Any) -> Schema:
    return {**schema_of(kind), **keywords, **({"description": about} if about else {})}


def one_of(*words: str) -> Schema:
    return {"type": "string", "enum": list(words)}


def choice(about: str, meanings: dict[str, str]) -> Schema:
    """One of several words. The description lists them with their meanings."""
    return field(one_of(*meanings), about + "\n\n" + "\n".join(f"- `{word}`: {meaning}" for word, meaning in meanings.items()))


def list_of(kind: Kind) -> Schema:
    return {"type": "array", "items": schema_of(kind)}


def record(fields: Fields, about: str = "", **keywords: Any) -> Schema:
    required = [name[:-1] for name in fields if name.endswith("!")]
    properties = {name.rstrip("!"): schema_of(kind) for name, kind in fields.items()}
    for name, schema in properties.items():
        if name in COMMON_DESCRIPTIONS and "description" not in schema:
            properties[name] = field(schema, COMMON_DESCRIPTIONS[name])
    return field({"type": "object", "properties": properties}, about, **({"required": required} if required else {}), **keywords)


def default_in_words(kind: Kind) -> Schema:
    """Generators take a field with the keyword `default` for one that is always there, and make it required."""
    schema = dict(schema_of(kind))
    if "default" not in schema:
        return schema
    schema["x-default"] = schema.pop("default")
    words = "default: " + json.dumps(schema["x-default"])
    return field(schema, schema["description"] + "; " + words if "description" in schema else words)


def body(fields: Fields, about: str = "", answer: Fields | None = None, **keywords: Any) -> Schema:
    """What a request may hold. Other fields of `answer` are ignored, so that what GET gives can be sent back."""
    names = [name.rstrip("!") for name in fields]
    ignored = {name.rstrip("!"): field(kind, readOnly=True) for name, kind in (answer or {}).items()
               if name.rstrip("!") not in names}
    given: Fields = {name: default_in_words(kind) for name, kind in fields.items()}
    return record({**given, **ignored}, about, additionalProperties=False, **keywords)


def patch(fields: Fields, answer: Fields, about: str = "") -> Schema:
    """A merge patch: each field may be left out, and null resets one that need not be given otherwise."""
    changed: Fields = {}
    for name, kind in fields.items():
        value = {keyword: v for keyword, v in schema_of(kind).items() if keyword != "default"}
        if not name.endswith("!") and "type" in value:
            value["type"] = [value["type"], "null"]
        if not name.endswith("!") and "enum" in value:
            value["enum"] = [*value["enum"], None]
        changed[name.rstrip("!")] = value
    return body(changed, "a JSON merge patch (RFC 7396): omitted fields are unchanged, and `null` resets an optional field to "
                "its default" + about, answer)


def shown(settings: Fields, but: tuple[str, ...] = ()) -> Fields:
    """Settings in an answer. One with a default is always there, but for those that not everybody sees."""
    always = {name for name, kind in settings.items() if name.endswith("!") or "default" in schema_of(kind)}
    return {name.rstrip("!") + ("!" if name in always and name not in but else ""):
            {keyword: v for keyword, v in schema_of(kind).items()
             if keyword in ("$ref", "type", "format", "enum", "items", "description")}
            for name, kind in settings.items()}

"""Makes the page that a problem's `type` links to from its section of docs/reference/problems.md.

The heading of such a section is the type, in lower case. Sections with other headings get no page.
"""
import html
import pathlib
import re

PAGE = """<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>{code}</title>
<link rel="stylesheet" href="../pages/@{{problem.css}}">
</head>
<body>
<h1>{code}</h1>
{body}
</body>
</html>
"""


def link(found: re.Match[str]) -> str:
    """To another problem, or only the text: the gateway has no other page of the manual."""
    text, target = found[1], found[2]
    return f'<a href="{target[1:]}">{text}</a>' if target.startswith("#") else text


def inline(text: str) -> str:
    text = html.escape(text, quote=False)
    text = re.sub(r"`([^`]+)`", r"<code>\1</code>", text)
    text = re.sub(r"\*\*([^*]+)\*\*", r"<strong>\1</strong>", text)
    return re.sub(r"\[([^\]]+)\]\(([^)]+)\)", link, text)


def pages(manual: pathlib.Path) -> dict[str, str]:
    """The page of each type, by its name: "sold-out"."""
    made = {}
    for section in manual.read_text(encoding="utf-8").split("\n## ")[1:]:
        name, _, text = section.partition("\n")
        if not name.islower():
            continue
        parts = [" ".join(paragraph.split()) for paragraph in text.strip().split("\n\n")]
        found = re.match(r"\d{3} `([A-Z_]+)`\.", parts[0])
        assert found and len(parts) > 1, f"{manual}: {name} must begin with its status and code, then Cause"
        parts[0] = f"HTTP status {parts[0][:3]}{parts[0][found.end() - 1:]}"
        made[name] = PAGE.format(code=found[1], body="\n".join(f"<p>{inline(part.strip())}</p>" for part in parts))
    return made

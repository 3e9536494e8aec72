"""Makes the page that a problem's `type` links to from its definition in proto/problem/refusals.py."""
import html
import pathlib
import re
import runpy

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


def inline(text: str) -> str:
    text = html.escape(text, quote=False)
    text = re.sub(r"`([^`]+)`", r"<code>\1</code>", text)
    return re.sub(r"\[([^\]]+)\]\([^)]+\)", r"\1", text)  # The gateway does not serve the manual, so links become text.


def pages(definition: pathlib.Path) -> dict[str, str]:
    """The page of each type, by its name: "sold-out"."""
    made = {}
    for problem in runpy.run_path(str(definition))["PROBLEMS"]:
        text = f"HTTP status {problem.status}.\n\nCause: {problem.cause}\n\nSolution: {problem.solution}"
        body = [f"<p>{inline(paragraph)}</p>" for paragraph in text.split("\n\n")]
        if problem.fields:
            items = [f"<li><code>{field.name}</code>: {inline(field.about)}</li>" for field in problem.fields]
            body += ["<p>Fields:</p>", "<ul>", *items, "</ul>"]
        made[problem.slug] = PAGE.format(code=problem.code, body="\n".join(body))
    return made

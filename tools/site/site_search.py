"""MkDocs hooks that write what theme/search.js needs: the text of every section, and the library Lunr.

The text is written as a script, because a page that is opened from the disk cannot fetch JSON.
"""
import html
import json
import pathlib
import re
import shutil
from collections.abc import Iterator
from typing import Any

from mkdocs.structure.files import Files
from mkdocs.structure.pages import Page

HEADING = re.compile(r'<h\d id="([^"]*)">(.*?)<a class="headerlink".*?</h\d>')
# Most readers want to do something, so instructions rank above the reference, the design and the history.
WEIGHTS = {"reference": 0.8, "internals": 0.5, "CHANGELOG.md": 0.3, "README.md": 0.3}


def plain_text(markup: str) -> str:
    """Each paragraph, list item and table row becomes one line."""
    markup = re.sub(r"</t[dh]>\s*<t[dh][^>]*>", " · ", markup)
    return re.sub(r"\s*\n\s*", "\n", html.unescape(re.sub(r"<[^>]*>", "", markup))).strip()


def sections_of(page: Page) -> Iterator[dict[str, object]]:
    parts = HEADING.split(page.content or "")
    weight = WEIGHTS.get(page.file.src_uri.partition("/")[0], 1)
    for anchor, heading, body in zip(parts[1::3], parts[2::3], parts[3::3]):
        yield {"url": f"{page.url}#{anchor}", "page": plain_text(parts[2]), "heading": plain_text(heading),
               "text": plain_text(body), "weight": weight}


def on_env(_: object, config: Any, files: Files) -> None:
    """MkDocs calls this when it has rendered the Markdown of all pages."""
    site = pathlib.Path(config["site_dir"])
    site.mkdir(parents=True, exist_ok=True)
    sections = [section for file in files.documentation_pages() if file.page for section in sections_of(file.page)]
    (site / "sections.js").write_text(f"const SECTIONS = {json.dumps(sections)};\n", encoding="ascii")
    shutil.copyfile("/usr/share/javascript/lunr/lunr.min.js", site / "lunr.js")
    shutil.copyfile("/usr/share/doc/libjs-lunr/copyright", site / "lunr.copyright")

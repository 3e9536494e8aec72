"""MkDocs hooks that write what theme/search.js needs: the text of every section, and Lunr for its stemmer.

The text is written as a script, because a page that is opened from the disk cannot fetch JSON.
"""
import configparser
import html
import json
import pathlib
import re
import shutil
from collections.abc import Iterator
from typing import Any

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import Files
from mkdocs.structure.pages import Page

KEYWORDS = pathlib.Path(__file__).with_name("keywords.ini")
HEADING = re.compile(r'<h\d id="([^"]*)">(.*?)<a class="headerlink".*?</h\d>')
# Most readers want to do something, so instructions rank above the reference, the design and the history.
# A section with keywords answers a reader's question, so it has the full weight wherever it is.
WEIGHTS = {"reference": 0.75, "internals": 0.5, "CHANGELOG.md": 0.3, "README.md": 0.3}


def plain_text(markup: str) -> str:
    """Each paragraph, list item and table row becomes one line."""
    markup = re.sub(r"</t[dh]>\s*<t[dh][^>]*>", " · ", markup)
    return re.sub(r"\s*\n\s*", "\n", html.unescape(re.sub(r"<[^>]*>", "", markup))).strip()


def read_keywords() -> dict[str, list[str]]:
    """The phrases of each section, by a name such as guides/kits.md#limits."""
    pages = configparser.ConfigParser(interpolation=None)
    pages.read_string(KEYWORDS.read_text(encoding="utf-8"), str(KEYWORDS))
    return {f"{page}.md#{anchor}": re.split(r",\s*", phrases)
            for page in pages.sections() for anchor, phrases in pages[page].items()}


def sections_of(page: Page, keywords: dict[str, list[str]]) -> Iterator[dict[str, object]]:
    """Removes the entries that it uses from `keywords`."""
    parts = HEADING.split(page.content or "")
    weight = WEIGHTS.get(page.file.src_uri.partition("/")[0], 0.85)
    for anchor, heading, body in zip(parts[1::3], parts[2::3], parts[3::3]):
        phrases = keywords.pop(f"{page.file.src_uri}#{anchor}", [])
        yield {"url": f"{page.url}#{anchor}", "page": plain_text(parts[2]), "heading": plain_text(heading),
               "keywords": phrases, "text": plain_text(body), "weight": 1 if phrases else weight}


def on_env(_: object, config: Any, files: Files) -> None:
    """MkDocs calls this when it has rendered the Markdown of all pages."""
    site = pathlib.Path(config["site_dir"])
    site.mkdir(parents=True, exist_ok=True)
    keywords = read_keywords()
    sections = [section for file in files.documentation_pages() if file.page for section in sections_of(file.page, keywords)]
    if keywords:
        raise PluginError(f"{KEYWORDS} names sections that do not exist: {', '.join(keywords)}")
    (site / "sections.js").write_text(f"const SECTIONS = {json.dumps(sections)};\n", encoding="ascii")
    shutil.copyfile("/usr/share/javascript/lunr/lunr.min.js", site / "lunr.js")
    shutil.copyfile("/usr/share/doc/libjs-lunr/copyright", site / "lunr.copyright")

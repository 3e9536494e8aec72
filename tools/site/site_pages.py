"""MkDocs hooks that make a site of pages which are written for a repository browser."""
import itertools
import pathlib
import posixpath
import re
from typing import Any

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = pathlib.Path(__file__).resolve().parents[2]
INDEX, CHANGELOG = "README.md", "CHANGELOG.md"
PAGE_LINK = re.compile(r"\[([^\]]+)\]\((?:\.\./)?([\w/-]+\.md)\)")
UPWARD_LINK = re.compile(r"\[([^\]]+)\]\((\.\./[^)#]*)(#[^)]*)?\)")


def sections() -> dict[str, list[tuple[str, str]]]:
    """The title and the path of each page that the index lists, by heading."""
    parts = (ROOT / "docs" / INDEX).read_text(encoding="utf-8").split("\n## ")[1:]
    return {part.partition("\n")[0]: PAGE_LINK.findall(part) for part in parts}


def anchor_of(heading: str, separator: str) -> str:
    """The anchor that repository browsers give a heading."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", separator)


def on_config(config: Any) -> None:
    config["nav"] = [INDEX]
    config["nav"] += [{heading: [{title: path} for title, path in pages]} for heading, pages in sections().items()]
    config["mdx_configs"]["toc"]["slugify"] = anchor_of


def on_files(files: Files, config: Any) -> None:
    files.append(File(CHANGELOG, str(ROOT), config["site_dir"], use_directory_urls=False))
    listed = {INDEX, *(path for pages in sections().values() for _, path in pages)}
    missing = [file.src_uri for file in files.documentation_pages() if file.src_uri not in listed]
    if missing:
        raise PluginError(f"docs/{INDEX} does not list {', '.join(missing)}")


def on_page_markdown(markdown: str, page: Page, **_: Any) -> str:
    """The site has the changelog but not the source tree, so a link to a source file becomes its path."""
    def adapt(link: re.Match[str]) -> str:
        text, target, anchor = link.groups("")
        path = posixpath.normpath(posixpath.join("docs", posixpath.dirname(page.file.src_uri), target))
        if path.startswith("docs/"):
            return link[0]
        if path == CHANGELOG:
            return f"[{text}]({target.removeprefix('../')}{anchor})"
        return f"`{path}`" if path.endswith(text.strip("`/")) else f"{text} (`{path}`)"

    if page.file.src_uri == CHANGELOG:
        return markdown.replace("](docs/", "](")
    return UPWARD_LINK.sub(adapt, markdown)


def label_cells(table: re.Match[str]) -> str:
    """Gives each cell the heading of its column, because a phone shows the cells of a row below each other."""
    headings = re.findall(r"<th\b[^>]*>(.*?)</th>", table[0])
    labels = itertools.cycle(re.sub(r'<[^>]*>|"', "", heading) for heading in headings)
    return re.sub(r"<td\b", lambda _: f'<td data-label="{next(labels)}"', table[0])


def on_page_content(html: str, **_: Any) -> str:
    """Lets the keyboard scroll wide blocks, and removes the escape that a | needs in the code of a table cell."""
    html = re.sub(r"<td.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)
    html = re.sub(r"<table>.*?</table>", label_cells, html, flags=re.DOTALL)
    return re.sub(r"<(pre|table)>", r'<\1 tabindex="0">', html)

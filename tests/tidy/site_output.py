#!/usr/bin/env python3
"""Builds the manual's site, and finds dead links, files from other hosts, and Markdown that MkDocs did not render.

Usage: site_output.py [SITE]     Prints each finding; exits 1 if there is one. SITE is a site that is already built.
"""
import html.parser
import pathlib
import re
import subprocess
import sys
import tempfile
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Any other tag is a <placeholder>, which a browser would hide.
TAGS = set("html head meta title link script body header form input main nav details summary h1 h2 h3 h4 p a img ol ul li "
           "pre code em strong br blockquote table thead tbody tr th td".split())
MARKDOWN = re.compile(r"`|\]\(|\*\*|\n *(?:[-*|]|\d+\.) ")


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors, self.links, self.findings, self.open = {""}, [], [], set()
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        self.open.add(tag)
        self.anchors.add(attributes.get("id"))
        self.links += [(tag, attributes[name]) for name in ("href", "src", "action") if name in attributes]
        if tag not in TAGS or attributes.get("class") == "language-mermaid":
            self.findings.append(f"not rendered: {self.get_starttag_text()}")

    def handle_endtag(self, tag):
        self.open.discard(tag)

    def handle_data(self, data):
        # A fenced block inside a list item becomes a code span of several lines.
        if "pre" not in self.open and ("\n" in data if "code" in self.open else MARKDOWN.search(data)):
            self.findings.append(f"not rendered: {data[:80]!r}")


def findings_in(site):
    pages = {path: Page(path) for path in sorted(site.rglob("*.html"))}
    if site / "index.html" not in pages:
        yield "index.html: missing"
    for path, page in pages.items():
        for tag, link in page.links:
            url = urllib.parse.urlsplit(link)
            target = (path.parent / url.path).resolve() if url.path else path
            if url.netloc:
                if tag != "a":
                    page.findings.append(f"needs the network: {link}")
            elif not target.is_relative_to(site):
                page.findings.append(f"leaves the site: {link}")
            elif not target.is_file() or target in pages and url.fragment not in pages[target].anchors:
                page.findings.append(f"dead link: {link}")
        yield from (f"{path.relative_to(site)}: {finding}" for finding in page.findings)


def check_that_faults_are_found(site):
    faults = ['<a href="b.html">', '<a href="#b">', '<img src="https://example.com/a.png">', "<sale>", "<p>List:\n- a</p>",
              "<code>sh\nls</code>", f'<a href="{ROOT}/README.md">']
    assert list(findings_in(site)) == ["index.html: missing"]
    (site / "index.html").write_text('<a id="a" href="index.html#a"></a><pre><code>\n- a</code></pre>' + "".join(faults))
    assert len(list(findings_in(site))) == len(faults)


def main():
    with tempfile.TemporaryDirectory() as folder:
        site = pathlib.Path(folder).resolve()
        check_that_faults_are_found(site)
        if len(sys.argv) > 1:
            site = pathlib.Path(sys.argv[1]).resolve()
        else:
            subprocess.run(["/usr/bin/mkdocs", "build", "-f", ROOT / "tools/site/mkdocs.yml", "-d", site], check=True)
        findings = list(findings_in(site))
    print("\n".join(findings) or "no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())

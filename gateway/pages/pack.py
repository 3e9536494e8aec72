"""Packs the pages for the gateway: pack.py ESBUILD ZOPFLI FOLDER OUTPUT.

Joins the modules of the element to one file and makes all sources small, both by esbuild; gives each file a name with
its hash, and writes all of them as C (page_files.h), plain and with gzip. What buyers load is made smallest by zopfli.
Comments go, but for those that state a licence.

In a source, `@{draw.js}` stands for the full name of that file, and SALE_CSS for the element's style sheet.
"""
import gzip
import hashlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile

import problems

TYPES = {".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".html": "text/html; charset=utf-8",
         ".json": "application/json"}

# Names that only the modules of the element use for their parts: they get short ones. None is the name of a state or a
# text, a field of an answer, or kept in the browser.
OWN_NAMES = """
    alone asked beat begin buyer came changeLanguage device dismiss doubt due emit end failed filled
    giveUp hasFailed indexNeeded intent kept knowsHow largest leads listening loud mark money needToken note
    notedIn off offer offered overlaps press range reject rejected said span speak speakFirst spoken stateNow
    stoodStill suffices takeFailure takeSale takeState ticked took waits wake wantedIn
""".split()


def compress(zopfli: str, files: dict[str, bytes]) -> dict[str, bytes]:
    """With gzip. Its headers have no time: each build gives the same."""
    with tempfile.TemporaryDirectory() as folder:
        paths = {name: pathlib.Path(folder, name) for name in files}
        for name, path in paths.items():
            path.write_bytes(files[name])
        subprocess.run([zopfli, *paths.values()], check=True)
        return {name: pathlib.Path(f"{path}.gz").read_bytes() for name, path in paths.items()}


def shape(words: object, place: str = "") -> set[str]:
    """The place of each sentence, and each name that is filled in there. Of the forms for numbers, all have "other"."""
    if isinstance(words, str):
        return {place, *(place + name for name in re.findall(r"\{\w+\}", words))}
    assert isinstance(words, (dict, list)), place
    parts = words.items() if isinstance(words, dict) else enumerate(words)
    return {found for key, part in parts if key not in ("one", "many") for found in shape(part, f"{place}/{key}")}


class Sources:
    def __init__(self, esbuild: str, folder: str) -> None:
        self.esbuild = esbuild
        self.folder = pathlib.Path(folder)

    def read(self, name: str) -> str:
        return (self.folder / name).read_text(encoding="utf-8")

    def small(self, name: str, *options: str) -> str:
        """A script or a style sheet without what only people need."""
        command = [self.esbuild, "--minify", "--charset=utf8", "--log-level=warning", "--log-limit=0", *options, name]
        if name.endswith(".js"):
            command.append("--target=es2022")
        return subprocess.run(command, cwd=self.folder, stdout=subprocess.PIPE, check=True, encoding="utf-8").stdout.strip()

    def element(self) -> str:
        return self.small("sale/element.js", "--bundle", "--format=esm", "--external:./@*",
                          f"--mangle-props=^({'|'.join(OWN_NAMES)})$",
                          f"--define:SALE_CSS={json.dumps(self.small('sale/sale.css'))}")

    def languages(self) -> dict[str, str]:
        """English first. Each has all its sentences, with the same names to fill in."""
        found = {path.stem: json.loads(path.read_bytes()) for path in sorted((self.folder / "sale/words").glob("*.json"))}
        for language, words in found.items():
            if different := shape(words) ^ shape(found["en"]):
                sys.exit(f"sale/words/{language}.json differs from English in: {', '.join(sorted(different))}")
        return {language: json.dumps(found[language], ensure_ascii=False, separators=(",", ":")) for language in ("en", *found)}

    def html(self, name: str) -> str:
        """Without indentation."""
        return re.sub(r"^\s+", "", self.read(name), flags=re.MULTILINE)


class Pack:
    def __init__(self) -> None:
        self.files: dict[str, tuple[bool, str]] = {}  # name -> whether it has a hash, text
        self.names: dict[str, str] = {}               # "sale.js" -> "sale-1f2e3d4c.js"

    def add(self, name: str, text: str, lasting: bool = True) -> None:
        text = re.sub(r"@\{([\w.-]+)\}", lambda m: self.names[m[1]], text)
        stem, dot, ending = name.rpartition(".")
        full = f"{stem}-{hashlib.sha256(text.encode()).hexdigest()[:8]}{dot}{ending}" if lasting else name
        self.names[name] = full
        self.files[full] = (lasting, text)

    def write(self, zopfli: str, target: str) -> None:
        plain = {name: text.encode() for name, (_, text) in self.files.items()}
        packed = {name: gzip.compress(data, mtime=0) for name, data in plain.items()}
        packed |= compress(zopfli, {name: data for name, data in plain.items() if self.files[name][0]})
        with open(target, "w", encoding="ascii") as f:
            f.write('#include "gateway/pages/server/page_files.h"\n')
            rows = []
            for i, (name, (lasting, _)) in enumerate(self.files.items()):
                for array, data in ((f"plain{i}", plain[name]), (f"packed{i}", packed[name])):
                    f.write(f"\nstatic const unsigned char {array}[] = {{{','.join(map(str, data))}}};\n")
                kind = TYPES["." + name.rpartition(".")[2]]
                rows.append(f'    {{"{name}", "{kind}", {str(lasting).lower()}, plain{i}, packed{i}, '
                            f"sizeof plain{i}, sizeof packed{i}}},\n")
            f.write(f"\nconst struct page_file page_files[] = {{\n{''.join(rows)}}};\n")
            f.write("const size_t page_files_count = sizeof page_files / sizeof page_files[0];\n")


def main() -> None:
    esbuild, zopfli, folder, target = sys.argv[1:]
    sources, pack = Sources(esbuild, folder), Pack()
    for language, words in sources.languages().items():
        pack.add(f"words-{language}.json", words, lasting=False)
    for name in ("draw.js", "calendar.js"):
        pack.add(name, sources.small(f"sale/{name}"))
    pack.add("sale.js", sources.element())
    pack.add("dashboard.js", sources.small("dashboard/dashboard.js", "--bundle", "--format=esm"))
    for name in ("page.js", "page.css"):
        pack.add(name, sources.small(f"sale/{name}"))
    for name in ("dashboard.css", "stock.css"):
        pack.add(name, sources.small(f"dashboard/{name}"))
    pack.add("holdfast-sale.js", sources.small("sale/holdfast-sale.js"), lasting=False)
    pack.add("dashboard.html", sources.html("dashboard/dashboard.html"), lasting=False)
    pack.add("sale.html", sources.html("sale/sale.html"), lasting=False)
    pack.add("problem.css", sources.small("problem.css"))
    for name, page in problems.pages(sources.folder / "../../proto/problem/refusals.py").items():
        pack.add(f"problem.{name}.html", page, lasting=False)
    pack.write(zopfli, target)


if __name__ == "__main__":
    main()

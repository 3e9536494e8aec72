#!/usr/bin/env python3
"""Checks the structure, nothing else: include directions, a README in each folder, links that resolve, and that no
merge was left half done.

Usage: architecture.py ROOT     Prints each finding as path:line: what; exits 1 if there is one.
"""
import collections
import functools
import pathlib
import re
import sys

from source_files import source_files

# Who may include whom: docs/internals/architecture.md, "Layers". A folder may always include itself.
MAY_INCLUDE = {
    "base": set(),
    "proto": {"base"},
    "net": {"base", "proto"},
    "engine": {"base", "proto"},
    "raft": {"base", "proto", "net"},
    "storage": {"base", "proto", "engine"},
    "server": {"base", "proto", "net", "engine", "raft", "storage"},
    "gateway": {"base", "proto", "net"},
    "relay": {"base", "proto", "net"},
    "tools": {"base", "proto", "net"},
}
# The doors beside the rule, all for what the CLI does without a node: migrations; a snapshot's file; a data
# directory from one; looking at a data directory; trying a webhook;
# and one way for all to connect to PostgreSQL.
EXCEPTIONS = {("relay", "storage/postgres/connection/connect.h"), ("tools", "storage/postgres/connection/connect.h"),
              ("tools", "storage/postgres/schema/migrate.h"), ("tools", "storage/postgres/connection/servers.h"),
              ("tools", "storage/checkpoint/snapshot.h"), ("tools", "server/start/restore.h"), ("tools", "server/start/data_dir.h"),
              ("tools", "storage/backup/folder.h"), ("tools", "storage/backup/segment.h"), ("tools", "server/start/replay.h"),
              ("tools", "storage/backup/log.h"), ("tools", "server/start/replay_database.h"),
              ("tools", "raft/log/wal_inspect.h"), ("tools", "raft/record.h"), ("tools", "relay/probe.h")}
# Within a folder: a subfolder named here may include of its own folder only these subfolders, and what is below them.
MAY_INCLUDE_INSIDE = {
    "gateway/tls": {"gateway/tls"},
    "gateway/http": {"gateway/http", "gateway/tls"},
    "gateway/admission": {"gateway/admission", "gateway/http"},
    "gateway/auth": {"gateway/auth", "gateway/http"},
    "gateway/api": {"gateway/admission", "gateway/api", "gateway/auth", "gateway/http", "gateway/tls"},
    "gateway/pages": {"gateway/api", "gateway/http", "gateway/pages"},
    "gateway/process": {"gateway/admission", "gateway/api", "gateway/auth", "gateway/http", "gateway/pages",
                        "gateway/process", "gateway/tls"},
    "server/group": {"server/group"},
    "storage/backup": {"storage/backup", "storage/checkpoint"},
    "storage/checkpoint": {"storage/checkpoint"},
    "storage/postgres": {"storage/postgres"},
}
# Raft library types stay inside raft/ (and the simulator that stands in for its effectors).
LIBRARY_HEADERS = {
    "raft.h": {"raft", "tests"},
    "lmdb.h": {"storage", "tests"},
    "libpq-fe.h": {"storage", "relay", "tools", "tests"},
    "curl/curl.h": {"relay"},
    "nats/nats.h": {"relay"},
    "microhttpd.h": {"net"},
    "llhttp.h": {"gateway", "tools", "tests"},
    "openssl/ssl.h": {"gateway", "net", "tools", "tests"},
    "uv.h": {"net", "raft", "storage", "server", "gateway", "tools", "tests"},
}
FOLDER_SOURCES_MAX = 40
INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^">]+)[">]')
HALF_MERGED = re.compile(r"<{7} |>{7} ")
LINK = re.compile(r"\[[^\]]*\]\(([^)\s]+)\)")


def includes_inside(path, header):
    """False when a subfolder of MAY_INCLUDE_INSIDE includes what it may not of its own folder."""
    if path.parts[0] != header.split("/")[0]:
        return True
    allowed = next((MAY_INCLUDE_INSIDE[up.as_posix()] for up in path.parents if up.as_posix() in MAY_INCLUDE_INSIDE), None)
    return allowed is None or any(header.startswith(folder + "/") for folder in allowed)


def includes(root, files):
    for path in files:
        top = path.parts[0]
        if path.suffix not in (".c", ".h") or (top not in MAY_INCLUDE and top != "tests"):
            continue
        for number, line in enumerate((root / path).read_text(errors="replace").splitlines(), 1):
            found = INCLUDE.match(line)
            if not found:
                continue
            quote, header = found.groups()
            name = header.split("/")[-1]
            allowed = LIBRARY_HEADERS.get(header)
            if quote == "<" and allowed is not None and top not in allowed:
                yield f"{path}:{number}: <{header}> may not be included from {top}/"
            if quote == '"' and top in MAY_INCLUDE:
                folder = header.split("/")[0]
                if folder in MAY_INCLUDE and folder != top and folder not in MAY_INCLUDE[top] \
                        and (top, header) not in EXCEPTIONS:
                    yield f"{path}:{number}: {top}/ may not include {header}"
                if not includes_inside(path, header):
                    yield f"{path}:{number}: {path.parent}/ may not include {header}"
            if name in ("uv.h", "fixture.h") and quote == '"':
                yield f"{path}:{number}: a header named {name} shadows the library's"


def prefetches(root, files):
    """A compiler may leave them out elsewhere: base/prefetch.h says why."""
    for path in files:
        if path.suffix in (".c", ".h") and path != pathlib.Path("base/prefetch.h"):
            for number, line in enumerate((root / path).read_text(errors="replace").splitlines(), 1):
                if "__builtin_prefetch" in line:
                    yield f"{path}:{number}: use base/prefetch.h"


def readmes(root, files):
    folders = {p.parent for p in files if p.suffix in (".c", ".h", ".py", ".sql", ".sh")}
    for folder in sorted(folders):
        # A subfolder of tests/unit and the like is described by the nearest README above it.
        if not any((root / up / "README.md").exists() for up in [folder, *folder.parents][:-1]):
            yield f"{folder}: no README.md here or above"
    for top in sorted({p.parts[0] for p in files if len(p.parts) > 1 and not p.parts[0].startswith(".")}):
        if not (root / top / "README.md").exists():
            yield f"{top}: no README.md"


def folder_sizes(files):
    sources = collections.Counter(p.parent for p in files if p.suffix in (".c", ".h", ".py", ".js", ".ts"))
    for folder, count in sorted(sources.items()):
        if count > FOLDER_SOURCES_MAX:
            yield f"{folder}: {count} source files; split it so that no folder has more than {FOLDER_SOURCES_MAX}"


@functools.cache
def anchors(page):
    """What links can name behind # in a page: its headings, as hosts of repositories write them."""
    text = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)
    names = re.findall(r'(?:name|id)="([^"]+)"', text)
    headings = collections.Counter()  # those with one name are numbered
    for heading in re.findall(r"^#+ +(.*)", text, re.MULTILINE):
        plain = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).strip().lower()
        name = re.sub(r"[^\w\- ]", "", plain).replace(" ", "-")
        names.append(f"{name}-{headings[name]}" if headings[name] else name)
        headings[name] += 1
    return names


def links(root, files):
    for path in files:
        if path.suffix != ".md":
            continue
        for number, line in enumerate((root / path).read_text().splitlines(), 1):
            for target in LINK.findall(line):
                if re.match(r"[a-z]+:", target):
                    continue
                to, _, anchor = target.partition("#")
                page = root / path.parent / to if to else root / path
                if not page.exists() or (anchor and page.suffix == ".md" and anchor not in anchors(page)):
                    yield f"{path}:{number}: link to {target} leads nowhere"


def half_merged(root, files):
    for path in files:
        for number, line in enumerate((root / path).read_text(errors="replace").splitlines(), 1):
            if HALF_MERGED.match(line):
                yield f"{path}:{number}: a merge was left half done"


def named_functions(root, files):
    """docs/internals/order-path.md walks through the code by function names: each must be defined somewhere."""
    path = pathlib.Path("docs/internals/order-path.md")
    if path not in files:
        return
    code = "\n".join((root / p).read_text() for p in files
                     if p.suffix == ".c" and p.parts[0] in MAY_INCLUDE)
    definitions = "\n".join(re.findall(r"^[a-z].*", code, re.MULTILINE))
    known = {"raft_step", *re.findall(r"(?<=.)\b(\w+)\(", definitions)}  # The first is libraft's.
    for number, line in enumerate((root / path).read_text().splitlines(), 1):
        for name in re.findall(r"`([a-z][a-z0-9_]*)`", line):
            if name not in known:
                yield f"{path}:{number}: no function {name} is defined"
        for name in re.findall(r"\b((?:%s)/[a-z_/]+\.c)\b" % "|".join(MAY_INCLUDE), line):
            if not (root / name).exists():
                yield f"{path}:{number}: no file {name}"


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    files = source_files(root)
    findings = [*includes(root, files), *readmes(root, files), *links(root, files),
                *named_functions(root, files), *half_merged(root, files), *prefetches(root, files), *folder_sizes(files)]
    print("\n".join(findings) or f"{len(files)} files, no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())

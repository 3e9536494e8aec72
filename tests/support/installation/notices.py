"""Checks that a package, an image or an archive has the notices of what it contains.

What is expected is written down here, independently of packaging/notices.py, which derives it from the build.
"""
import pathlib
import posixpath
import re
import subprocess
import tarfile

LICENCES = pathlib.Path("/usr/share/common-licenses")
# A source package, and words of its notice. Debian 12 has llhttp in the source package node-undici.
IN_PROGRAMS = {"raft": "LGPL-3 with linking exception", "(node-undici|llhttp)": "Fedor Indutny", "xxhash": "Yann Collet",
               "liburing": "Jens Axboe", "glibc": "GNU C Library"}


def check_sources(text, expected):
    for source, words in expected.items():
        notice = re.search(rf"^={{80}}\n{source} \d\S*\n={{80}}\n(?P<text>.*?)^={{80}}$", text, re.MULTILINE | re.DOTALL)
        assert notice and words in notice["text"], f"the notice of {source} is missing"


def check_programs(text, copied=()):
    """text: the file `copyright` that comes with the programs. copied: names of Debian's files that come with them."""
    check_sources(text, IN_PROGRAMS)
    index = text.partition("=" * 80)[0]
    assert re.search(r"^raft 0\.22\.1-\S+: .*libraft\.a", index, re.MULTILINE), index
    for name in copied:
        source = re.search(rf"^(\S+) \d\S*:.* {re.escape(name)}(,|$)", index, re.MULTILINE)
        assert source, f"the notices do not name {name}:\n{index}"
        check_sources(text, {re.escape(source[1]): "opyright"})
    for name in ("Apache-2.0", "GPL-2", "GPL-3", "LGPL-2.1", "LGPL-3"):
        # The ends differ between Debian's releases, in the address of the Free Software Foundation.
        assert (LICENCES / name).read_text()[2000:7000] in text, f"the text of {name} is missing"


def read_from_package(package):
    path = f"./usr/share/doc/{package.name.partition('_')[0]}/copyright"
    files = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])
    return subprocess.check_output(["tar", "-xO", path], input=files).decode()


def check_debian_packages(package):
    """holdfast, and holdfast-faults if it is in the same folder."""
    check_programs(read_from_package(package), ["lunr.min.js"])
    for faults in package.parent.glob("holdfast-faults_*.deb"):
        check_sources(read_from_package(faults), {source: IN_PROGRAMS[source] for source in ("liburing", "glibc")})


def check_npm_package(tarball):
    """The package and each one that it bundles has its terms in its own folder. A few have them in their README."""
    packages, licensed = set(), set()
    with tarfile.open(tarball) as archive:
        for member in archive:
            folder, name = posixpath.split(member.name)
            if re.fullmatch(r"package(/node_modules/(@[^/]+/)?[^/]+)*", folder) and member.isfile():
                packages.add(folder)
                if re.match("(un)?licen[cs]e|copying", name.lower()):
                    licensed.add(folder)
                elif name == "README.md" and b"Permission is hereby granted" in archive.extractfile(member).read():
                    licensed.add(folder)
    assert packages and packages == licensed, f"{tarball} has no licence for {sorted(packages - licensed)}"

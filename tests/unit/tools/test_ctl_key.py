#!/usr/bin/env python3
"""The gateway's file of API keys stays such that a gateway reads it: on a full disk, and when it has as many keys as a
gateway takes. What a gateway refuses is named. Usage: test_ctl_key.py HOLDFASTCTL"""
import os
import resource
import subprocess
import sys
import tempfile

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
from own_mounts import unshare_mounts  # noqa: E402

with tempfile.TemporaryDirectory() as directory:
    path = os.path.join(directory, "api-keys")

    def add(name, room=None):
        limit = resource.RLIM_INFINITY if room is None else os.path.getsize(path) + room
        # Python ignores SIGXFSZ, and so does the child: writing beyond the limit fails half-way.
        return subprocess.run([sys.argv[1], "key", "add", name, "backend", "--api-keys-file", path],
                              capture_output=True, text=True, restore_signals=False,
                              preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (limit, limit)))

    assert add("shop").returncode == 0
    before = open(path, encoding="utf-8").read()
    full = add("other-shop", room=20)
    assert full.returncode == 1 and "cannot write" in full.stderr and "File too large" in full.stderr, full
    assert open(path, encoding="utf-8").read() == before
    assert add("other-shop").returncode == 0
    assert open(path, encoding="utf-8").read().startswith(before)

    with open(path, "w", encoding="utf-8") as file:
        file.writelines(f"caller-{i} backend {i:064x}\n" for i in range(255))
    assert add("the-last").returncode == 0
    full = add("one-more")
    assert full.returncode == 4 and "at most 256 keys" in full.stderr, full
    assert len(open(path, encoding="utf-8").readlines()) == 256

    def keys(*arguments):
        return subprocess.run([sys.argv[1], "key", *arguments, "--api-keys-file", path], capture_output=True, text=True)

    digest = "ab" * 32
    for fault, why in ((f"bob manger {digest}", "line 2: the role must be admin"),
                       ("bob admin 1234", "line 2: the third word is not a SHA-256"),
                       (f"shop admin {digest}", "line 2: an earlier line gives this name a different role"),
                       (f"bob admin {'cd' * 32}", "line 2: this key is given twice")):
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"shop backend {'cd' * 32}\n{fault}\n")
        listed = keys("list")
        assert listed.returncode == 1 and why in listed.stderr and "shop" in listed.stdout, listed
        added = keys("add", "anna", "viewer")
        assert added.returncode == 1 and why in added.stderr and "anna" in added.stdout, added
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"# of the shop\nshop backend {digest}   # since May\n\n")
    assert keys("list").returncode == 0

    # Whatever hides a caller's role from this program, a file that gateways take stays such.
    for text, says in ((f"\ufeffshop backend {digest}\n", "shop already has the role backend"),
                       (f"shop backend {digest}  # {'x' * 500}\n", "an earlier line gives this name a different role")):
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        refused = keys("add", "shop", "support")
        assert refused.returncode == 4 and says in refused.stderr and not refused.stdout, refused
        assert open(path, encoding="utf-8").read() == text
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"\ufeffshop backend {digest}\n")
    listed = keys("list")
    assert listed.returncode == 0 and "shop" in listed.stdout, listed
    assert keys("remove", digest[:12], "--yes").returncode == 0

    # As an editor saved it: the text goes on behind its first NUL, and none of its keys may be lost.
    with open(path, "w", encoding="utf-16") as file:
        file.write(f"shop backend {digest}\n")
    before = open(path, "rb").read()
    for refused in (keys("add", "anna", "viewer"), keys("list"), keys("remove", digest[:12], "--yes")):
        assert refused.returncode == 1 and "UTF-16: save it as UTF-8" in refused.stderr and not refused.stdout, refused
    assert open(path, "rb").read() == before
    os.remove(path)
    assert keys("add", "shop", "backend").returncode == 0

    # A new file that root makes can be read by the gateway of the package, which has a group of its own.
    groups, fresh = os.path.join(directory, "group"), os.path.join(directory, "fresh")
    with open(groups, "w", encoding="utf-8") as file:
        file.write("root:x:0:\nholdfast-gateway:x:54321:\n")
    mounted = ["unshare", *unshare_mounts(), "sh", "-c", 'mount --bind "$0" /etc/group && exec "$@"', groups]
    if os.geteuid() == 0 and subprocess.run([*mounted, "true"], capture_output=True).returncode == 0:
        assert subprocess.run([*mounted, sys.argv[1], "key", "add", "shop", "backend", "--api-keys-file", fresh],
                              capture_output=True, umask=0o077).returncode == 0
        made = os.stat(fresh)
        assert (made.st_gid, made.st_mode & 0o777) == (54321, 0o640), made
    else:
        print("SKIPPED: the group of a new key file: a mount namespace needs root")

    # A key that nobody saw is no key.
    with open("/dev/full", "w", encoding="utf-8") as full_disk:
        unseen = subprocess.run([sys.argv[1], "key", "add", "anna", "viewer", "--api-keys-file", path], stdout=full_disk,
                                stderr=subprocess.PIPE, text=True)
    assert unseen.returncode == 1 and "nobody can use it" in unseen.stderr, unseen
    assert "anna" in keys("list").stdout
    command = unseen.stderr.split("holdfastctl key ")[1].split(",")[0].split()
    assert keys(*command).returncode == 0 and "anna" not in keys("list").stdout

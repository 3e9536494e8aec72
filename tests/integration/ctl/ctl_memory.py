"""holdfastctl with little memory: it refuses a file by its size, and running out of memory is a message and an exit status.

    ctl_memory.py BUILD [NAME …]
"""
import pathlib
import resource
import subprocess
import tempfile

import harness

BUILD = harness.build()
MIB = 1 << 20
OUT_OF_MEMORY = "holdfastctl: out of memory\n"


def ctl(limit, *arguments, **streams):
    """Runs it with so many bytes of address space."""
    return subprocess.run([BUILD / "tools/ctl/holdfastctl", *arguments], capture_output=True, text=True, check=False,
                          preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (limit, limit)), **streams)


def least_limit():
    """The address space with which the program and its libraries start, and a MiB to spare."""
    return MIB + next(limit for limit in range(8 * MIB, 256 * MIB, MIB) if ctl(limit, "version").returncode == 0)


def test_sizes_are_checked_before_reading():
    limit = least_limit() + 4 * MIB
    with tempfile.TemporaryDirectory() as folder:
        large, draw = pathlib.Path(folder, "large"), pathlib.Path(folder, "draw.json")
        with large.open("wb") as file:
            file.truncate(1024 * MIB + 1)
        draw.write_text('{"sale_id": "s", "seal": "' + "0" * 64 + '", "value": "1"}')
        for arguments, size in ((("sku", "import", large), "64 MiB"), (("sku", "import", "-"), "64 MiB"),
                                (("sale", "verify-draw", large, draw), "1 MiB"),
                                (("sale", "verify-draw", draw, large), "1024 MiB")):
            with large.open("rb") as file:
                done = ctl(limit, *arguments, stdin=file)
            assert done.returncode == 2 and f"larger than {size}" in done.stderr, done


def test_a_stream_is_read_up_to_the_limit():
    done = ctl(least_limit() + 80 * MIB, "sku", "import", "/dev/zero")
    assert done.returncode == 2 and "larger than 64 MiB" in done.stderr, done
    for arguments in (("sku", "import", "/dev/zero"), ("trace", "/dev/zero")):
        done = ctl(least_limit() + 4 * MIB, *arguments)
        assert (done.returncode, done.stderr) == (1, OUT_OF_MEMORY), done


def test_every_limit_gives_the_result_or_the_message():
    """The limit rises until the command works, so memory runs out in our own code and in libraries."""
    least = least_limit()
    with tempfile.TemporaryDirectory() as folder:
        stock, tree = pathlib.Path(folder, "stock.csv"), pathlib.Path(folder, "tree.json")
        stock.write_text("sku,stock\n" + "".join(f"S{i},1\n" for i in range(10000)) + "last,many\n")
        tree.write_text('{"offers": [' + "{}," * 30000 + "{}]}")
        for arguments in (("sku", "import", stock), ("sale", "verify-draw", tree, stock)):
            expected = ctl(resource.RLIM_INFINITY, *arguments)
            for limit in range(least, least + 256 * MIB, MIB // 2):
                done = ctl(limit, *arguments)
                if (done.returncode, done.stderr) != (1, OUT_OF_MEMORY):
                    break
            assert limit > least and (done.returncode, done.stderr) == (expected.returncode, expected.stderr), done


if __name__ == "__main__":
    harness.run_tests(globals())

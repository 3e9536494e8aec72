"""How a test gets a mount namespace of its own, also within a chroot."""
import pathlib


def unshare_mounts() -> list[str]:
    """The words for unshare(1). Within a chroot "/" is no mount point, so unshare cannot make its mounts private: they
    stay as they are, which is private already where the chroot has a mount namespace."""
    points = [line.split()[4] for line in pathlib.Path("/proc/self/mountinfo").read_text(encoding="utf-8").splitlines()]
    return ["--mount"] if "/" in points else ["--mount", "--propagation", "unchanged"]

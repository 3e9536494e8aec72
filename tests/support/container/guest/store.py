"""Writes images into /var/lib/docker as Docker's driver overlay2 keeps them, each as one layer.

`docker load` would hash and unpack them under emulation. The layers get made-up digests, so `docker save` cannot export them.
"""
import hashlib
import json
import pathlib
import subprocess


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def write_files(folder: pathlib.Path, files: dict[str, str]) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")


def add_image(store: pathlib.Path, unpacked: pathlib.Path) -> str:
    """Returns the image's ID."""
    layer = digest(unpacked.name)
    link = layer[:26].upper()
    write_files(store / "overlay2" / layer, {"link": link})
    subprocess.run(["cp", "--archive", "--link", unpacked / "root", store / "overlay2" / layer / "diff"], check=True)
    (store / "overlay2/l" / link).symlink_to(f"../{layer}/diff")
    write_files(store / "image/overlay2/layerdb/sha256" / layer, {"cache-id": layer, "diff": f"sha256:{layer}", "size": "0"})
    image = json.dumps({"architecture": "amd64", "os": "linux", "created": "2000-01-01T00:00:00Z",
                        "config": json.loads((unpacked / "config.json").read_text(encoding="utf-8")),
                        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer}"]}})
    write_files(store / "image/overlay2/imagedb/content/sha256", {digest(image): image})
    return f"sha256:{digest(image)}"


def write(store: pathlib.Path, images: dict[str, pathlib.Path]) -> None:
    """images: for each NAME:TAG, the folder into which images.py has unpacked it."""
    (store / "overlay2/l").mkdir(parents=True)
    repositories = {name.split(":")[0]: {name: add_image(store, unpacked)} for name, unpacked in images.items()}
    write_files(store / "image/overlay2", {"repositories.json": json.dumps({"Repositories": repositories})})

"""The base of the stories of docs/operations/containers.md, which run both with the stand-in and in Docker.

A story is a sequence of methods check_…. They keep their state in files, so that a new process can continue after a reboot.
"""
import pathlib
import shutil
import time

from container.compose import Compose
from container.guest.docker import Project
from container.reader import Reader
from container.runtime import Machine, Runnable

TOP = pathlib.Path(__file__).resolve().parents[3]
PAGE = TOP / "docs/operations/containers.md"
EXAMPLE = "integrations/checkout/checkout.example.toml"


def replace_in(file: pathlib.Path, old: str, new: str) -> None:
    text = file.read_text(encoding="utf-8")
    assert old in text, f"{file} lacks {old}"
    file.write_text(text.replace(old, new), encoding="utf-8")


def stand_in(machine: Machine) -> tuple[Compose, Reader]:
    """In a copy of the folder, because a reader edits the compose file and writes secrets beside it."""
    folder = machine.folder / "sources/packaging/container"
    shutil.copytree(TOP / "packaging/container", folder, ignore=shutil.ignore_patterns("secrets"))
    (folder.parents[1] / EXAMPLE).parent.mkdir(parents=True)
    shutil.copy(TOP / EXAMPLE, folder.parents[1] / EXAMPLE)
    compose = Compose(machine, folder)
    return compose, Reader(PAGE, machine.folder / "home", {"docker": compose.docker})


def run_steps(story: object, steps: list[str]) -> None:
    for step in steps:
        begun = time.monotonic()
        getattr(story, f"check_{step}")()
        print(f"ok {step} ({time.monotonic() - begun:.0f} s)", flush=True)


def steps_of(story: type) -> list[str]:
    return [name.removeprefix("check_") for name in vars(story) if name.startswith("check_")]


class Story:
    def __init__(self, compose: Compose | Project, reader: Reader) -> None:
        self.compose, self.reader, self.folder = compose, reader, compose.folder

    def holdfast(self) -> Runnable:
        return self.compose.containers["holdfast"]

    def do(self, script: str) -> str:
        return self.reader.do(script, self.folder)

    def follow(self, heading: str) -> str:
        return self.reader.follow(heading, self.folder)

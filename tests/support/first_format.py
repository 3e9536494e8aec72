"""Clusters in data format 1, as an upgrade finds them: a new one of the real holdfastd is in the newest released format.
tests/first_format/meson.build makes the program."""
import os
import pathlib


def folder(build: str | os.PathLike[str]) -> pathlib.Path:
    """For `demo up --bin`."""
    return pathlib.Path(build) / "tests/first_format"


def program(build: str | os.PathLike[str]) -> pathlib.Path:
    """holdfastd: for cluster.holdfastd before the cluster starts, or a stage's node_path."""
    return folder(build) / "holdfastd"

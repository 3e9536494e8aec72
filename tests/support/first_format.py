"""Clusters in data format 1, 5, 7 or 8: a new one of the real holdfastd is in the newest released format.
tests/first_format/meson.build makes the programs."""
import os
import pathlib

FOLDERS = {1: "tests/first_format", 5: "tests/first_format/5", 7: "tests/first_format/7", 8: "tests/first_format/8"}


def folder(build: str | os.PathLike[str], data_format: int = 1) -> pathlib.Path:
    """For `demo up --bin`."""
    return pathlib.Path(build) / FOLDERS[data_format]


def program(build: str | os.PathLike[str], data_format: int = 1) -> pathlib.Path:
    """holdfastd: for cluster.holdfastd before the cluster starts, or a stage's node_path."""
    return folder(build, data_format) / "holdfastd"

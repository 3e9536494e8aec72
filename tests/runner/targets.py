"""Finds the targets of a configured build that stages need, so that nothing else is compiled."""
import json
import os
import pathlib
from collections.abc import Iterable
from typing import Any

from stages import Build, Run, Stage


def introspect(build: Build, what: str) -> Any:
    return json.loads(pathlib.Path(build.folder, f"meson-info/intro-{what}.json").read_text(encoding="utf-8"))


def selects(run: Run, test: dict[str, Any]) -> bool:
    return test["name"] in run.names or any(suite.partition(":")[2] in run.suites for suite in test["suite"])


def of_stage(stage: Stage) -> set[str]:
    """Meson's dependencies of a test are its program, the targets among its arguments, and those in `depends`."""
    needed = {target for test in introspect(stage.build, "tests") if any(selects(run, test) for run in stage.runs)
              for target in test["depends"]}
    return {os.path.relpath(target["filename"][0], stage.build.folder) for target in introspect(stage.build, "targets")
            if target["id"] in needed or (stage.whole_product and target["installed"])}


def of_build(build: Build, stages: Iterable[Stage]) -> set[str]:
    if build.targets:
        return set(build.targets)
    found = set()
    for stage in stages:
        if build == stage.build:
            found |= of_stage(stage)
        elif build in stage.further_builds:  # Meson does not know what the tests of another build use.
            found |= {os.path.relpath(target["filename"][0], build.folder) for target in introspect(build, "targets")
                      if target["build_by_default"]}
    return found

#!/usr/bin/env python3
"""Programs of release 0.6.0 and today's programs refuse each other, and name the step to take.

Usage: refused_release.py BUILD [TEST...]
"""
import harness
import programs
from cluster import Cluster
from earlier_build import PREVIOUS_RELEASE, build_of
from holdfastctl import FAILURE, REFUSED, UNREACHABLE

BUILD = harness.build()
OLD = build_of("23f6113c", BUILD)


def test_old_nodes():
    with Cluster(OLD, gateway=False) as c:
        c.ctl("sku", "put", "A")
        c.ctl("sku", "adjust", "A", 5)
        c.holdfastctl = programs.path(BUILD, "holdfastctl")
        step = "runs release 0.6.0 or earlier: stop all nodes"
        c.ctl("sku", "adjust", "A", 1, "--timeout", "2s", status=UNREACHABLE, says=step)
        assert c.ctl("status", "--timeout", "2s", status=None, says=step).returncode in (FAILURE, UNREACHABLE)

        c.holdfastd = programs.path(BUILD, "holdfastd")
        c.node(1).stop()
        c.node(1).start().process.wait_for("runs release 0.6.0 or earlier. Stop all nodes")
        for node in c.nodes:
            node.stop()
        c.start_all()
        assert c.ctl_json("cluster", "format")["format"] == 9
        assert c.ctl_json("sku", "get", "A")["on_hand"] == 5


def test_previous_release_on_older_data():
    """Its followers would pass commands on to its leader."""
    with Cluster(OLD, gateway=False) as c:
        c.ctl("sku", "put", "A")
        for node in c.nodes:
            node.stop()
        previous = build_of(PREVIOUS_RELEASE, BUILD)
        c.holdfastd, c.holdfastctl = (programs.path(previous, name) for name in ("holdfastd", "holdfastctl"))
        c.start_all()
        c.holdfastctl = programs.path(BUILD, "holdfastctl")
        c.ctl("sku", "adjust", "A", 1, "--timeout", "4s", status=UNREACHABLE, says="runs release 0.7.0 on data in format 8")


def test_old_tool():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        c.holdfastctl = programs.path(OLD, "holdfastctl")
        for command in ("sku", "put", "A"), ("sku", "list"):
            c.ctl(*command, status=REFUSED, says="is from release 0.6.0 or earlier")
        c.node(1).process.wait_for("is from release 0.6.0 or earlier, and is refused: upgrade it")
        c.holdfastctl = programs.path(BUILD, "holdfastctl")
        assert c.ctl_json("sku", "list") == []


if __name__ == "__main__":
    harness.run_tests(globals())

#!/usr/bin/env python3
"""Programs of release 0.6.0 and today's programs refuse each other, and name the step to take.

Usage: refused_release.py BUILD [TEST...]
"""
import harness
import programs
from cluster import Cluster
from clusters.earlier import replace_gateway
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
        c.ctl("snapshot", "save", c.path("snapshot"), "--timeout", "2s", status=UNREACHABLE, says=step)
        c.ctl("snapshot", "save", c.path("snapshot"), "--node", 1, "--timeout", "4s", says="no leader runs this release")
        c.ctl("cluster", "format", "raise", "--to", 9, "--yes", "--timeout", "2s", status=UNREACHABLE, says=step)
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
            c.ctl(*command, status=REFUSED, says="too old for the cluster's data format")
        c.node(1).process.wait_for("is too old for this cluster, and is refused: upgrade it")
        c.holdfastctl = programs.path(BUILD, "holdfastctl")
        assert c.ctl_json("sku", "list") == []


def test_old_gateway():
    """It can serve nothing, so neither its readiness check nor the cluster's status may pass."""
    with Cluster(BUILD, nodes=1) as c:
        replace_gateway(c, OLD)
        step = "the program at 127.0.0.1 is too old for this cluster, and is refused: upgrade it"
        c.wait("the status names the gateway", lambda: step in c.ctl("status", status=None).stderr)
        c.ctl("status", status=FAILURE)
        assert c.stage.call("GET", "/readyz").status == 503
        replace_gateway(c, BUILD)
        c.stage.wait_ready()
        c.ctl("status")


def test_a_node_without_data_is_not_outdated():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        c.add_node().start().process.wait_for("belongs to a cluster without this node")
        c.ctl("status", "--endpoints", c.node(1).address)


if __name__ == "__main__":
    harness.run_tests(globals())

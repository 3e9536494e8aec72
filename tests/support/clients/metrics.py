"""Reads Prometheus metrics. A source is a Stage (its gateway), a Node, a Relay or anything else with metrics_text().

A sample's name includes its labels as they are printed: metric(stage, 'holdfast_orders_total{result="OK"}').
"""
import re
from typing import Protocol


class Source(Protocol):
    def metrics_text(self) -> str:
        ...


def parse_metrics(text: str) -> dict[str, float]:
    return {name: float(value) for name, value in re.findall(r"^([^#\n].*) (\S+)$", text, re.MULTILINE)}


def metrics(source: Source) -> dict[str, float]:
    return parse_metrics(source.metrics_text())


def metric(source: Source, name: str) -> float:
    """The sample must exist. For one that may not, use metrics(source).get(name)."""
    samples = metrics(source)
    assert name in samples, f"there is no metric {name}"
    return samples[name]

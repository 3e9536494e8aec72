"""The workloads that have state of their own. ../workload.py runs them, and sends and records their calls."""

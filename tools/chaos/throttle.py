"""Lets processes run for only a part of every 100 ms, until it is killed. The fault throttle then resumes them.

    throttle.py PERCENT PID...

Signals go through descriptors, so they never reach another process that reuses a pid.
"""
import contextlib
import os
import signal
import sys
import time

sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "../local"))
import pidfd  # noqa: E402

PERIOD_S = 0.1  # the default period of a control group's CPU limit


def main(percent: int, *pids: int) -> None:
    descriptors = []
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            descriptors.append(pidfd.open_process(pid))
    print("throttling", file=sys.stderr, flush=True)
    while True:
        for number, share in ((signal.SIGSTOP, 100 - percent), (signal.SIGCONT, percent)):
            for descriptor in descriptors:
                with contextlib.suppress(ProcessLookupError):
                    pidfd.send_signal(descriptor, number)
            time.sleep(PERIOD_S * share / 100)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))

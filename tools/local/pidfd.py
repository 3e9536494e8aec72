"""File descriptors of processes, which stay valid when a process ID is reused.

A Python that was built for old kernels, as conda's is, lacks os.pidfd_open and signal.pidfd_send_signal.
"""
import os
import signal

SYS_PIDFD_SEND_SIGNAL, SYS_PIDFD_OPEN = 424, 434  # on x86-64 and arm64


def _syscall(*numbers: int) -> int:
    import ctypes  # Another Python may have been built without this module.
    result = int(ctypes.CDLL(None, use_errno=True).syscall(*map(ctypes.c_long, numbers)))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def open_process(pid: int) -> int:
    return os.pidfd_open(pid) if hasattr(os, "pidfd_open") else _syscall(SYS_PIDFD_OPEN, pid, 0)


def send_signal(fd: int, number: int) -> None:
    if hasattr(signal, "pidfd_send_signal"):
        signal.pidfd_send_signal(fd, number)
    else:
        _syscall(SYS_PIDFD_SEND_SIGNAL, fd, number, 0, 0)

#!/usr/bin/env python3
"""Runs a command that cannot create IPv6 sockets, as on a kernel that was started with ipv6.disable=1.

    without_ipv6.py COMMAND [ARGUMENT...]
"""
import ctypes
import errno
import os
import platform
import socket
import sys

from without_io_uring import (ALLOW, JUMP_IF_EQUAL, LOAD, PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP, RETURN, SECCOMP_MODE_FILTER,
                              Instruction, Program, prctl)

SOCKET_CALLS = {"x86_64": 41, "aarch64": 198}
NUMBER, FIRST_ARGUMENT = 0, 16  # offsets in struct seccomp_data
RETURN_ERRNO = 0x00050000


def main():
    instructions = (Instruction * 6)(
        (LOAD, 0, 0, NUMBER), (JUMP_IF_EQUAL, 0, 3, SOCKET_CALLS[platform.machine()]),
        (LOAD, 0, 0, FIRST_ARGUMENT), (JUMP_IF_EQUAL, 0, 1, socket.AF_INET6),
        (RETURN, 0, 0, RETURN_ERRNO | errno.EAFNOSUPPORT), (RETURN, 0, 0, ALLOW))
    prctl(PR_SET_NO_NEW_PRIVS, ctypes.c_ulong(1))
    prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), ctypes.byref(Program(6, instructions)))
    os.execvp(sys.argv[1], sys.argv[1:])


if __name__ == "__main__":
    main()

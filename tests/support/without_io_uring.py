#!/usr/bin/env python3
"""Runs a command to which the kernel refuses io_uring, as most containers' profiles do.

    without_io_uring.py COMMAND [ARGUMENT...]
"""
import ctypes
import os
import sys

PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS = 22, 38
SECCOMP_MODE_FILTER = 2
IO_URING_SETUP = 425  # on every architecture
# A program of the kernel's packet filter (seccomp(2)): load the number of the system call; if it is that one,
# answer EPERM, else allow it.
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
ERRNO_EPERM, ALLOW = 0x00050001, 0x7FFF0000


class Instruction(ctypes.Structure):
    _fields_ = [("code", ctypes.c_uint16), ("if_true", ctypes.c_uint8), ("if_false", ctypes.c_uint8),
                ("k", ctypes.c_uint32)]


class Program(ctypes.Structure):
    _fields_ = [("length", ctypes.c_uint16), ("instructions", ctypes.POINTER(Instruction))]


def prctl(option, *arguments):
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(option, *arguments, *[ctypes.c_ulong(0)] * (4 - len(arguments))) != 0:
        sys.exit(f"without_io_uring: prctl {option}: {os.strerror(ctypes.get_errno())}")


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    instructions = (Instruction * 4)((LOAD, 0, 0, 0), (JUMP_IF_EQUAL, 0, 1, IO_URING_SETUP), (RETURN, 0, 0, ERRNO_EPERM),
                                     (RETURN, 0, 0, ALLOW))
    prctl(PR_SET_NO_NEW_PRIVS, ctypes.c_ulong(1))
    prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), ctypes.byref(Program(4, instructions)))
    os.execvp(sys.argv[1], sys.argv[1:])


if __name__ == "__main__":
    main()

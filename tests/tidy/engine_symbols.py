#!/usr/bin/env python3
"""What the engine's objects may import: nothing that could ask for time, chance, files or threads.

Usage: engine_symbols.py LIBENGINE_A      Prints each other symbol; exits 1 if there is one.
"""
import re
import subprocess
import sys

ALLOWED = {
    # memory and bytes
    "memcpy", "memset", "memcmp", "bcmp", "memmove", "strlen",
    # laying out the state (engine_create, memory.c)
    "mmap", "mmap64", "munmap", "madvise", "calloc", "free", "pages_populate", "pages_warm", "pages_expect",
    # bugs end the process, and so does a system without room for the state
    "check_failed", "host_memory_refused",
    # the text of what engine_check found
    "vsnprintf",
    # proto/ and base/: pure as well
    "command_can_be_applied", "command_about", "command_by", "command_decode", "command_number", "command_order",
    "command_owner", "command_reason", "command_user", "command_limits_get", "command_limits_raise", "batch_open", "batch_next",
    "command_lines", "result_code", "result_is_try_again", "order_status_name", "payment_review_code",
    "crypto_hash_sha256", "crypto_hash_sha256_init", "crypto_hash_sha256_update", "crypto_hash_sha256_final",
    "str_utf8_prefix", "order_id_make", "order_id_index", "order_id_shard", "shard_of_user",
    "order_id_format", "audit_action_name", "person_of_credential", "person_of_subject", "restore_key_has_prefix",
}
# What compilers add: stack protector, checked copies, position-independent code, sanitizers, division of 128 bits.
COMPILER = re.compile(r"^(__stack_chk_fail|__(mem|vsnprintf|str)\w*_chk|_GLOBAL_OFFSET_TABLE_|__(asan|ubsan|tsan|sanitizer|gcov)_\w+"
                      r"|__llvm\w*|__divti3)$")


def main():
    out = subprocess.run(["nm", "-A", sys.argv[1]], capture_output=True, text=True, check=True).stdout
    defined, wanted = set(), {}
    for line in out.splitlines():
        place, _, rest = line.rpartition(":")
        fields = rest.split()
        kind, name = fields[-2], fields[-1]
        if kind == "U":
            wanted.setdefault(name, place.split(":")[-1])
        else:
            defined.add(name)
    bad = sorted(n for n in wanted if n not in defined and n not in ALLOWED and not COMPILER.match(n))
    for name in bad:
        print(f"{wanted[name]}: imports {name}")
    print(f"{len(wanted)} symbols, {len(bad)} not allowed")
    return 1 if bad or not defined else 0


if __name__ == "__main__":
    sys.exit(main())

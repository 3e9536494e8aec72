#!/usr/bin/env python3
"""What is packed does not depend on the compiler's files: test_standalone.py ROOT PROGRAM...

The compiler is $CC, or else gcc. PROGRAM: the programs of this build that a server runs.
"""
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT, *PROGRAMS = map(pathlib.Path, sys.argv[1:])


class Standalone(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.program = self.folder / "program"

    def link(self, *options):
        subprocess.run([*shlex.split(os.environ.get("CC", "gcc")), "-x", "c", "-", "-o", self.program, *options],
                       input=b"int main(void) { return 0; }", check=True)

    def detach(self, status):
        done = subprocess.run([sys.executable, "-B", ROOT / "packaging/standalone.py", self.folder], capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr

    def dynamic_section(self, file):
        return subprocess.check_output(["readelf", "--dynamic", file], text=True)

    def test_the_programs_need_nothing_of_the_compiler(self):
        copies = [shutil.copy(program, self.folder) for program in PROGRAMS]
        self.detach(0)
        for copy in copies:
            self.assertNotRegex(self.dynamic_section(copy), "RPATH|RUNPATH|libgcc|libatomic")

    def test_the_folder_of_the_compiler_is_removed(self):
        for tags in "--enable-new-dtags", "--disable-new-dtags":
            self.link(f"-Wl,{tags},-rpath,/opt/compiler/lib")
            self.assertIn("/opt/compiler", self.dynamic_section(self.program))
            self.detach(0)
            self.assertNotIn("/opt/compiler", self.dynamic_section(self.program))
            subprocess.run([self.program], check=True)

    def test_a_library_of_the_compiler_is_refused(self):
        self.link("-Wl,--no-as-needed", "-lgcc_s")
        self.assertIn("program needs libgcc_s.so.1", self.detach(1))


unittest.main(argv=sys.argv[:1])

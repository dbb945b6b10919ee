#!/usr/bin/env python3
"""check_float.py: core computes with integers only.

Usage: check_float.py [TREE]. No floating type or constant in the text of
core and its doors; and gcc, told to keep to general registers, compiles it.
(clang accepts that option and the float too, so gcc it must be.)
"""

import platform
import re
import shutil
import subprocess
import tempfile

import tree

FLOAT = re.compile(r"\b(float|double|_Complex|__fp16|_Float\w*|__float128)\b"
                   r"|(?<![\w.])(\d+\.\d*|\.\d+)([eE][-+]?\d+)?[fFlL]?"
                   r"|(?<![\w.])\d+[eE][-+]?\d+")


def compile_integers(root, path):
    """What gcc says against a file without floating registers, or ""."""
    command = ["gcc", "-std=c11", "-ffreestanding", "-O0",
               "-mgeneral-regs-only", f"-I{root}/include", "-w", "-c",
               str(path), "-o", "/dev/null"]
    done = subprocess.run(command, capture_output=True, text=True)
    return done.stderr.strip() if done.returncode else ""


def compile_one(root):
    """The same of all core as one file, which takes a third of the time."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([root / "tools/amalgamate.py", folder], check=True,
                       stdout=subprocess.DEVNULL)
        return compile_integers(root, f"{folder}/qres.c")


def main():
    root = tree.root_argument()
    report = tree.Report(root)
    sources = tree.files(root / "core", ".c", ".h")
    for path in sources + sorted((root / "include").glob("*/*.h")):
        code = tree.bare(tree.text(path))
        for number, line in enumerate(code.splitlines(), 1):
            found = FLOAT.search(line)
            if found:
                report.fault(path, number, f"{found.group()} in core")
    if shutil.which("gcc") and platform.machine() == "x86_64" and \
            compile_one(root):
        for path in sources:
            complaint = path.suffix == ".c" and compile_integers(root, path)
            if complaint:
                report.fault(path, 0, complaint)
    report.end("float")


main()

#!/usr/bin/env python3
"""test_planted.py: each checker finds the fault planted for it.

A row copies the tree, plants one fault, runs one checker on the copy and
wants it to fail with the given words. One TAP row a fault.
"""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
# Two rooms are enough of core, and fast.
COPIED = ("core/base", "core/bits", "include", "tools", "docs", "firmware")
UNRELATED = {
    "headers.py": ("include/**/*.h", "core/*/*.h"),
    "format.sh": ("**/*.[ch]",),
    "python.sh": ("**/*.py",),
    "stack.py": ("core/*/*.c",),
}

TOP = """/*
 * {name}: a planted fault.
 *
 * Room: base. Spec: spec/arithmetic.md 1.
 */
"""


def add(inner, body, top=TOP):
    """A new file with a proper first comment."""
    def plant(root):
        path = root / inner
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(top.format(name=path.name) + body)
    return plant


def edit(inner, old, new):
    """One edit of a file that exists."""
    def plant(root):
        path = root / inner
        content = path.read_text()
        if not re.search(old, content):
            raise SystemExit(f"cannot plant in {inner}: no {old}")
        path.write_text(re.sub(old, new, content, count=1))
    return plant


def both(*plants):
    """Plants that together make one fault."""
    def plant(root):
        for each in plants:
            each(root)
    return plant


def lines(count, body="    x++;\n"):
    return ("int qres_planted_count(int x) {\n" + body * count +
            "    return x;\n}\n")


NESTED = ("int qres_planted_nest(int x) {\n" +
          "".join("    " * n + "if (x) {\n" for n in range(1, 6)) +
          "    x++;\n" + "    }\n" * 5 + "    return x;\n}\n")
SEVEN = ("int qres_planted_seven(int a, int b, int c, int d,\n"
         "                       int e, int f, int g) {\n    return a;\n}\n")

# Name of the row, checker, fault, words of the finding.
ROWS = [
    ("an upward include", "layers.py",
     add("core/base/planted.c", '#include "qres/bits.h"\n'),
     "base may not use bits"),
    ("a door that points up", "layers.py",
     edit("include/qres/base.h", "#include <stddef.h>",
          '#include "qres/bits.h"'), "base may not use bits"),
    ("another room's inner header", "layers.py",
     add("core/base/planted.c", '#include "other.h"\n'),
     "not a header of base"),
    ("an internal header in a public one", "layers.py",
     both(add("include/internal/planted.h", ""),
          edit("include/qres/base.h", "#include <stddef.h>",
               '#include "internal/planted.h"')), "is not installed"),
    ("an internal header of a higher module", "layers.py",
     both(add("include/internal/planted.h", "", "/* Module: bits */"),
          add("core/base/planted.c", '#include "internal/planted.h"\n')),
     "base may not use bits"),
    ("a C library call in an internal header", "symbols.py",
     both(add("include/internal/planted.h",
              "int rand(void);\nstatic inline int draw(void) { return rand(); }\n"),
          add("core/base/planted.c", '#include "internal/planted.h"\n'
              "int qres_planted(void) { return draw(); }\n")),
     "rand is undefined"),
    ("libc in core", "layers.py",
     add("core/base/planted.c", "#include <stdio.h>\n"),
     "<stdio.h> is not freestanding"),
    ("a room outside the table", "layers.py",
     add("core/attic/planted.c", ""), "attic is not in tools/layers.txt"),
    ("a clock in the simulator", "layers.py",
     add("sim/planted.c", "#include <time.h>\n"), "sim may not use time.h"),
    ("a host room's inner header in another", "layers.py",
     add("host/base/io/planted.c", '#include "elsewhere.h"\n'),
     "belongs to another room"),
    ("a private header in a higher module", "layers.py",
     both(add("host/base/io/io_private.h", ""),
          add("host/base/json/planted.c", '#include "io_private.h"\n')),
     "is private to its module"),
    ("a private header in a binding", "layers.py",
     both(add("host/base/io/hidden.h", "", "/* Private to this module. */"),
          add("bindings/duckdb/planted.c", '#include "../io/hidden.h"\n')),
     "is private"),
    ("a private header in its module's interface", "layers.py",
     both(add("host/base/io/hidden.h", "", "/* Private to this module. */"),
          add("host/base/io/fault.h", '#include "hidden.h"\n')),
     "is private"),
    ("a module without an interface", "layers.py",
     add("host/base/json/planted.c", ""),
     "json: the module has no interface header"),
    ("a call to a higher part of the module", "layers.py",
     both(add("host/base/io/threads.c", "void planted_run(void) {\n}\n"),
          add("host/base/io/planted.c", "void f(void) { planted_run(); }\n")),
     "io may not use planted_run of io.threads"),
    ("a call to an unlisted part of another module", "layers.py",
     both(add("host/base/io/threads.c", "void planted_run(void) {\n}\n"),
          add("host/base/json/planted.c", "void f(void) { planted_run(); }\n")),
     "json may not use planted_run of io.threads"),
    ("a header that only another part may use", "layers.py",
     both(add("host/base/os/base_os.h", ""),
          add("host/store/archive/planted.c", '#include "base_os.h"\n')),
     "belongs to another room"),
    ("a part that names a missing source", "layers.py",
     add("host/base/io/threads.c", "void planted_run(void) {\n}\n"),
     "no source matches pipeline of io.threads"),
    ("a new caller of settled code", "layers.py",
     both(add("core/gene/vm.c", "void qres_planted_run(void) {\n}\n"),
          add("host/base/io/planted.c", "void f(void) { qres_planted_run(); }\n")),
     "may not use qres_planted_run of the settled product Genes"),
    ("a source without a product", "layers.py", add("host/attic/planted.c", ""),
     "planted.c: expected one product in tools/products.txt, found none"),
    ("a source in two products", "layers.py",
     edit("tools/products.txt", "host/text/", "core/"),
     "found Codec and base and Files"),
    ("a table of products that is out of date", "layers.py",
     edit("tools/products.txt", "Files:", "Tables:"), "run tools/products.py"),
    ("a client of the file library that goes past it", "layers.py",
     both(add("host/file/read/planted.h", ""),
          add("apps/qres/planted.c",
              '#include "reading.h"\n#include "planted.h"\n')),
     "is behind qres-files.h"),
    ("a system header in the library", "layers.py",
     add("host/base/io/planted.c", "#include <sys/uio.h>\n"),
     "<sys/uio.h> is not portable"),
    ("a test for Windows in a binding", "layers.py",
     add("bindings/duckdb/planted.c", "#ifdef _WIN32\n#endif\n"),
     "_WIN32 is not portable"),
    ("fopen in a file command", "layers.py",
     add("apps/qres/planted.c", 'void *f(void) { return fopen("a", "r"); }\n'),
     "fopen is not portable"),
    ("a function too long", "limits.py",
     add("core/base/planted.c", lines(68)), "71 lines"),
    ("a file too long", "limits.py",
     add("core/base/planted.c", "int x;\n" * 996), "1001 lines, limit 1000"),
    ("seven parameters", "limits.py",
     add("core/base/planted.c", SEVEN), "7 parameters"),
    ("five blocks deep", "limits.py",
     add("core/base/planted.c", NESTED), "nests 5 deep"),
    ("a line of 81 columns", "limits.py",
     add("core/base/planted.c", "/*" + "-" * 77 + "*/\n"), "81 columns"),
    ("a file name used twice", "tree.py",
     add("core/bits/result.c", ""), "name also used by"),
    ("no first comment", "tree.py",
     add("core/base/planted.c", "int x;\n", top=""), "must begin with"),
    ("a comment with another file's name", "tree.py",
     edit("core/base/result.c", "result.c", "wide.c"), "must begin with"),
    ("a comment without the room", "tree.py",
     edit("core/base/result.c", "Room", "Rome"), "must say `Module: base`"),
    ("a comment without the spec", "tree.py",
     edit("core/base/result.c", "Spec", "Spic"), "must say `Spec"),
    ("unfinished work", "tree.py",
     add("core/base/planted.c", "/* TO" "DO */\n"), "holds 'TO" "DO'"),
    ("a path of one machine", "tree.py",
     add("core/base/planted.c", "/* /ho" "me/me */\n"), "holds '/ho" "me/m'"),
    ("a path beside the repository", "tree.py",
     add("core/base/planted.c", "/* ../sha" "red */\n"), "holds '../sha" "red'"),
    ("a link that leads nowhere", "links.py",
     add("docs/planted.md", "See [there](nowhere.md).\n", top=""),
     "planted.md:1: no nowhere.md"),
    ("a heading that is not there", "links.py",
     add("docs/planted.md", "\n[See](DESIGN.md#planted).\n", top=""),
     "no heading #planted in DESIGN.md"),
    ("a name of no file", "links.py",
     add("docs/planted.md", "See `tools/nowhere.py`.\n", top=""),
     "no tools/nowhere.py"),
    ("a name of no source", "links.py",
     add("docs/planted.md", "See `nowhere.c`.\n", top=""),
     "no nowhere.c in any source"),
    ("a name of no function", "links.py",
     add("docs/planted.md", "Call `qres_no" "where(x)`.\n", top=""),
     "no qres_no" "where in any source"),
    ("the type float", "float.py",
     add("core/base/planted.c", "float x;\n"), "float in core"),
    ("a floating constant", "float.py",
     add("core/base/planted.c", "int x = 1.5;\n"), "1.5 in core"),
    ("a float behind a macro", "float.py",
     add("core/base/planted.c", "#define A(x, y) x##y\n"
         "A(flo, at) q(int x) {\n    return x;\n}\n"), "SSE"),
    ("a header that needs another", "headers.py",
     add("core/base/planted.h", "uint8_t x;\n"), "not alone in c11"),
    ("a header that C++ refuses", "headers.py",
     edit("include/qres/base.h", "QRES_API const char \\*qres_result_name",
          "extern int class;\nQRES_API const char *qres_result_name"),
     "not alone in c++11"),
    ("a header without a guard", "headers.py",
     add("core/base/planted.h", "struct x { int y; };\n"), "redefinition"),
    ("an external without the prefix", "symbols.py",
     add("core/base/planted.c", "int planted(void) {\n    return 1;\n}\n"),
     "planted does not begin with qres_"),
    ("a call out of core", "symbols.py",
     add("core/base/planted.c", "void *malloc(__SIZE_TYPE__);\n"
         "void *qres_planted(void) {\n    return malloc(1);\n}\n"),
     "malloc is undefined and not in tools/undefined.txt"),
    ("a number that 32 bits do not hold", "matrix",
     add("core/base/planted.c", "#include \"qres/base.h\"\n"
         "size_t qres_planted(uint64_t x);\n"
         "size_t qres_planted(uint64_t x) {\n    return x;\n}\n"),
     "may change value"),
    ("a call that only a small CPU makes", "matrix",
     add("core/base/planted.c", "int qres_planted(unsigned x);\n"
         "int qres_planted(unsigned x) {\n"
         "    return __builtin_popcount(x);\n}\n"),
     "__popcountsi2 not in tools/undefined.txt"),
    ("an export outside the doors", "symbols.py",
     add("core/base/planted.c", "#define QRES_API\nQRES_API int qres_x;\n"),
     "planted.c uses QRES_API"),
    ("an exported name without the prefix", "symbols.py",
     edit("include/qres/base.h", "uint32_t qres_base_version",
          "uint32_t base_version"), "base_version in a door"),
    ("an error code without its line", "reference",
     edit("include/qres/base.h", "is malformed", "is not well formed"),
     "not ok 1 - errors.md"),
    ("a type that grew", "sizes.py",
     edit("include/qres/base.h", "uint64_t low;", "uint64_t low, lower;"),
     "is: qres_u128"),
    ("a frame above the limit", "stack.py",
     add("core/base/planted.c", "int qres_planted(int x) {\n"
         "    volatile char a[300];\n    a[x] = 1;\n    return a[0];\n}\n"),
     "qres_planted: frame of"),
    ("an array of variable length", "stack.py",
     add("core/base/planted.c", "int qres_planted(int x) {\n"
         "    volatile char a[x];\n    a[1] = 1;\n    return a[0];\n}\n"),
     "dynamic"),
    ("an unformatted file", "format.sh",
     add("core/base/planted.c", "int x ;\n"), "planted.c:6"),
    ("an uninitialised read", "cppcheck.sh",
     add("core/base/planted.c",
         "int qres_planted(void) {\n    int x;\n    return x;\n}\n"),
     "uninitvar"),
    ("a package line of two groups", "packages.sh",
     edit("tools/packages.txt", r"\Z", "demo test gcc extra\n"),
     "groups package"),
    ("a package of an unknown group", "packages.sh",
     edit("tools/packages.txt", r"\Z", "lint,linters extra\n"),
     "unknown group linters"),
    ("a word that splits", "shell.sh",
     add("tools/planted.sh", "rm -r $1/x\n", top="#!/bin/sh\n"),
     "SC2086"),
    ("an unused import in a new test", "python.sh",
     add("tests/planted.py", "import os\n", top=""),
     "tests/planted.py:1:8: F401"),
    ("a new function without types", "python.sh",
     add("tools/planted.py", "def planted(x):\n    return x\n", top=""),
     "tools/planted.py:1: error: Function is missing a type annotation"),
    ("a quotient by zero", "tidy",
     add("core/base/planted.c", "int qres_planted(int x);\n"
         "int qres_planted(int x) {\n    int y = 0;\n    return x / y;\n}\n"),
     "core.DivideZero"),
    ("a reserved name, by one of its checks", "tidy quick",
     add("core/base/planted.c", "int qres_planted(int _Planted);\n"
         "int qres_planted(int _Planted) {\n    return _Planted;\n}\n"),
     "bugprone-reserved-identifier"),
    ("a signed shift", "shifts.sh",
     add("core/base/planted.c", "int qres_planted(int x);\n"
         "int qres_planted(int x) {\n    return x >> 3;\n}\n"),
     "planted.c:8"),
    ("a sum of bytes, shifted as int", "shifts.sh",
     add("core/base/planted.c", "int qres_planted(unsigned char x);\n"
         "int qres_planted(unsigned char x) {\n    return (x - 1) >> 3;\n"
         "}\n"), "planted.c:8"),
    ("a purpose of two hashes", "contexts.py",
     add("core/base/planted.c", 'const char *qres_planted(int x);\n'
         'const char *qres_planted(int x) {\n'
         '    return x ? "qres/1/x" : "qres/1/x";\n}\n'),
     "planted.c:8: \"qres/1/x\" is that of planted.c:8"),
    ("a field before released ones", "inventory",
     edit("include/qres/base.h", "uint64_t high;", "uint64_t top, high;"),
     "gone or changed: field qres/base.h qres_u128 0 uint64_t high"),
    ("a result code with another number", "inventory",
     edit("include/qres/base.h", "QRES_E_LATE, -12", "QRES_E_LATE, -13"),
     "gone or changed: value QRES_E_LATE -12"),
    ("another size under the same SONAME", "inventory",
     edit("tools/sizes.txt", r"(qres_u128 +\| +)16", r"\g<1>24"),
     "qres_u128 | 16 | 16"),
    ("a function that takes more", "inventory",
     edit("include/qres/base.h", r"uint32_t qres_square_root64\(",
          "uint32_t qres_square_root64(int rounds, "),
     "gone or changed: function qres/base.h uint32_t qres_square_root64"),
]


def remove_unrelated(checker, root):
    """Leaves the slow checkers only the files that contain their faults."""
    for pattern in UNRELATED.get(checker, ()):
        for path in list(root.glob(pattern)):
            if path.stem not in ("planted", "base"):
                path.unlink()


def run(checker, root):
    """Runs a checker on the copy; exit code and all it printed."""
    if checker.startswith("tidy"):
        (root / "compile_commands.json").write_text(
            '[{"directory": "%s", "file": "core/base/planted.c", "command": '
            '"cc -std=c11 -Iinclude -c core/base/planted.c"}]' % root)
        command = [root / "tools/check_tidy.sh", root, *checker.split()[1:]]
    elif checker == "matrix":
        subprocess.run([root / "tools/amalgamate.py", root / "one"],
                       check=True, stdout=subprocess.DEVNULL)
        command = [root / "tools/matrix.py", "--build", root / "built",
                   "--single-file", root / "one/qres.c", "core",
                   "cortex-m3-Os"]
    elif checker == "reference":
        command = [sys.executable, root / "tools/reference/make_reference.py",
                   root, "--check", "errors"]
    elif checker == "inventory":
        command = [root / "tests/compat/inventory.py", "check"]
    else:
        remove_unrelated(checker, root)
        command = [root / "tools" / f"check_{checker}", root]
        if checker == "symbols.py":
            command.append("x86-64")
    done = subprocess.run(command, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def copy_tree(target):
    for folder in COPIED:
        if (ROOT / folder).exists():
            shutil.copytree(ROOT / folder, target / folder,
                            ignore=shutil.ignore_patterns("__pycache__"))
    for header in target.glob("include/internal/*.h"):  # their modules are absent
        header.unlink()
    (target / "tests/compat").mkdir(parents=True)
    (target / "bindings/python").mkdir(parents=True)
    for name in (".clang-format", ".clang-tidy", "LICENSE",
                 "bindings/python/pyproject.toml", "core/CMakeLists.txt",
                 "tests/compat/inventory_manual.py",
                 "tests/compat/inventory_sources.py",
                 "tests/compat/inventory.py",
                 "tests/compat/inventory.txt"):
        shutil.copy(ROOT / name, target / name)


def main():
    print(f"1..{len(ROWS)}")
    failures = 0
    for number, (name, checker, plant, words) in enumerate(ROWS, 1):
        with tempfile.TemporaryDirectory() as folder:
            copy_tree(Path(folder))
            plant(Path(folder))
            code, output = run(checker, Path(folder))
        if code == 77:
            print(f"ok {number} - {name} # SKIP no tool")
            continue
        found = code != 0 and words in output
        failures += not found
        print(f"{'ok' if found else 'not ok'} {number} - {name}")
        if not found:
            print(f"# exit code {code}:", *output.splitlines()[:9], sep="\n# ")
    sys.exit(1 if failures else 0)


main()

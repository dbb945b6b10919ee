"""test_macos.py: the programs, libraries and Python package build for macOS.

Usage: test_macos.py [CASE...]. Zig provides clang, the macOS headers and the symbol
list of libSystem. Nothing that is built here is run.
"""

import re
import shutil
import struct
import sys
from functools import partial
from pathlib import Path

import ziglang
from cross_builds import build_extension, build_tree, run, run_cases

ZIG = Path(ziglang.__file__).with_name("zig")
MACH_O_MAGIC = 0xFEEDFACF
CPU_TYPES = {"aarch64": 0x0100000C, "x86_64": 0x01000007}
TOOLS = {"CMAKE_AR": "llvm-ar-14", "CMAKE_RANLIB": "llvm-ranlib-14",
         "CMAKE_INSTALL_NAME_TOOL": "llvm-install-name-tool-14"}
# The headers of these libraries are the same on Linux and macOS.
OPTIONAL = {"z": "zlib.h zconf.h", "sodium": "sodium.h sodium", "uv": "uv.h uv",
            "inih": "ini.h", "http_parser": "http_parser.h", "wslay": "wslay",
            "md": "sha1.h", "mosquitto": "mosquitto.h mqtt_protocol.h"}


def make_compiler(work, cpu):
    # Zig's default x86 model disables CRC32 even in functions that target SSE4.2.
    model = {"aarch64": "apple_m1", "x86_64": "nehalem"}[cpu]
    compiler = work / "cc"
    compiler.write_text(
        f'#!/bin/sh\nexport ZIG_GLOBAL_CACHE_DIR="{work}/cache"\n'
        f'export ZIG_LOCAL_CACHE_DIR="{work}/cache"\n'
        f'exec "{ZIG}" cc -target {cpu}-macos.11.0 -mcpu={model} '
        '-fno-sanitize=undefined "$@"\n')
    compiler.chmod(0o755)
    return compiler


def make_runtime(compiler):
    """__builtin_cpu_supports reads a variable of clang's runtime that Zig's lacks."""
    source = compiler.with_name("cpu_model.c")
    source.write_text("unsigned __cpu_model[4];\n")
    run(compiler, "-fvisibility=hidden", "-c", source, "-o", source.with_suffix(".o"))
    return source.with_suffix(".o")


def check_binary(path, cpu):
    assert path.exists(), f"{path.name} was not built"
    header = struct.unpack_from("<II", path.read_bytes())
    assert header == (MACH_O_MAGIC, CPU_TYPES[cpu]), (path, header)


def build_for_macos(work, cpu, **variables):
    compiler = make_compiler(work, cpu)
    build_tree(work, CMAKE_SYSTEM_NAME="Darwin", CMAKE_SYSTEM_VERSION="20.1.0",
               CMAKE_SYSTEM_PROCESSOR=cpu, CMAKE_C_COMPILER=compiler,
               CMAKE_C_STANDARD_LIBRARIES=make_runtime(compiler),
               QRES_WERROR="ON", **variables,
               **{name: shutil.which(tool) for name, tool in TOOLS.items()})
    # A direct call would not flush the drive's cache.
    imports = run("llvm-nm-14", "-uA", *work.glob("**/*.dir/**/*.c.o"))
    callers = re.findall(r"(?m)(\w+\.c)\.o:.* _f(?:data)?sync$", imports)
    assert set(callers) == {"platform_posix.c"}, callers


def links_and_installs(cpu, work):
    # CMake enables run paths by the output of sw_vers, which only a Mac has.
    run_paths = work / "run_paths.cmake"
    run_paths.write_text('set(CMAKE_SHARED_LIBRARY_RUNTIME_C_FLAG "-Wl,-rpath,")\n')
    build_for_macos(work, cpu, CMAKE_BUILD_WITH_INSTALL_RPATH="ON",
                    CMAKE_PROJECT_INCLUDE=run_paths)
    prefix = work / "prefix"
    run("cmake", "--install", work, "--prefix", prefix)
    for name in "bin/qres", "lib/libqres.dylib", "lib/libqres-files.dylib":
        check_binary(prefix / name, cpu)
    commands = run("llvm-objdump-14", "-p", prefix / "lib/libqres-files.dylib")
    assert "path @loader_path " in commands and "@rpath/libqres." in commands, commands


def compiles_with_optional_libraries(work):
    """The libraries are empty archives, so their symbols remain unresolved."""
    root = work / "root/usr"
    (root / "include").mkdir(parents=True)
    (root / "lib").mkdir()
    for library, headers in OPTIONAL.items():
        run(TOOLS["CMAKE_AR"], "rc", root / f"lib/lib{library}.a")
        for header in headers.split():
            (root / "include" / header).symlink_to(Path("/usr/include", header))
    flags = "-Wl,-undefined,dynamic_lookup"
    build_for_macos(work, "aarch64", **{f"CMAKE_{kind}_LINKER_FLAGS": flags
                                        for kind in ("EXE", "SHARED", "MODULE")})
    for name in "qres", "qresd", "qres-sim":
        check_binary(work / name, "aarch64")


def python_links(cpu, work):
    compiler = make_compiler(work, cpu)
    flags = f"-shared -Wl,-undefined,dynamic_lookup {make_runtime(compiler)}"
    extension = build_extension(work, compiler, flags)
    check_binary(extension, cpu)
    symbols = run("llvm-nm-14", "-m", extension)
    assert ") external _PyInit__native" in symbols, symbols
    # Only the interpreter's symbols may be left to the loader.
    unresolved = [name for name in re.findall(r"\(undefined\) .*external (.*)", symbols)
                  if not name.endswith("(from libSystem)")]
    assert {name.lstrip("_")[:2] for name in unresolved} == {"Py"}, unresolved


CASES = {"optional-libraries": compiles_with_optional_libraries,
         **{f"cmake-{cpu}": partial(links_and_installs, cpu) for cpu in CPU_TYPES},
         **{f"python-{cpu}": partial(python_links, cpu) for cpu in CPU_TYPES}}
sys.exit(run_cases(CASES, TOOLS.values()))

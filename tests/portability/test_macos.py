"""test_macos.py: the programs and libraries build for macOS.

Usage: test_macos.py [CASE...]. Zig provides clang, the macOS headers and the symbol
list of libSystem. Nothing that is built here is run.
"""

import re
import shutil
import struct
import sys
from functools import partial
from pathlib import Path

from cross_builds import ROOT, build_tree, run, run_cases

sys.path.append(str(ROOT / "packaging"))
from zig_toolchain import make_toolchain  # noqa: E402

MACH_O_MAGIC = 0xFEEDFACF
CPU_TYPES = {"aarch64": 0x0100000C, "x86_64": 0x01000007}
TOOLS = ("llvm-ar-14", "llvm-nm-14", "llvm-objdump-14")
INCLUDE = Path("/usr/include")
# The headers of these libraries are the same on Linux and macOS.
LIBRARIES = ("brotlicommon brotlidec brotlienc bz2 http_parser inih lz4 lzma md "
             "pcre2-8 sodium uv wslay zstd")
HEADERS = ("brotli bzlib.h curl http_parser.h ini.h lz4.h lz4hc.h lzma lzma.h "
           "mosquitto.h mqtt_protocol.h openssl pcre2.h sha1.h sodium sodium.h uv uv.h "
           "wslay zstd.h zstd_errors.h")


def check_binary(path, cpu):
    assert path.exists(), f"{path.name} was not built"
    header = struct.unpack_from("<II", path.read_bytes())
    assert header == (MACH_O_MAGIC, CPU_TYPES[cpu]), (path, header)


def sources_of(work, unit):
    if unit.parent.name != "Unity":
        return [unit.name]
    return re.findall(r'#include ".*/(.*)"', (work / "Unity" / unit.name).read_text())


def build_for_macos(work, cpu, **variables):
    build_tree(work, CMAKE_TOOLCHAIN_FILE=make_toolchain(work, f"{cpu}-macos.11.0"),
               QRES_WERROR="ON", **variables)
    # A direct call would not flush the drive's cache.
    imports = run("llvm-nm-14", "-uA", *work.glob("**/*.dir/**/*.c.o"))
    units = re.findall(r"(?m)^(.*)\.o:.* _f(?:data)?sync$", imports)
    callers = {source for unit in units for source in sources_of(work, Path(unit))}
    assert callers == {"platform_posix.c"}, callers


def links_and_installs(cpu, work):
    build_for_macos(work, cpu, QRES_FILE_TOOLS_ONLY="ON")
    prefix = work / "prefix"
    run("cmake", "--install", work, "--prefix", prefix)
    for name in "bin/qres", "lib/libqres.dylib", "lib/libqres-files.dylib":
        check_binary(prefix / name, cpu)
    commands = run("llvm-objdump-14", "-p", prefix / "lib/libqres-files.dylib")
    assert "path @loader_path " in commands and "@rpath/libqres." in commands, commands


def compiles_everything(work):
    """The libraries are empty archives, so their symbols remain unresolved."""
    root = work / "root/usr"
    (root / "include").mkdir(parents=True)
    (root / "lib").mkdir()
    for library in LIBRARIES.split():
        run("llvm-ar-14", "rc", root / f"lib/lib{library}.a")
    for name in HEADERS.split():  # curl and a part of OpenSSL are per architecture
        for path in (*INCLUDE.glob(name), *INCLUDE.glob(f"x86_64-linux-gnu/{name}")):
            copy = partial(shutil.copytree, dirs_exist_ok=True)
            (copy if path.is_dir() else shutil.copy)(path, root / "include" / name)
    flags = "-Wl,-undefined,dynamic_lookup"
    build_for_macos(work, "aarch64", **{f"CMAKE_{kind}_LINKER_FLAGS": flags
                                        for kind in ("EXE", "SHARED", "MODULE")})
    for name in "qres", "qresd", "qres-peers", "qres-sim":
        check_binary(work / name, "aarch64")


CASES = {"everything": compiles_everything,
         **{f"cmake-{cpu}": partial(links_and_installs, cpu) for cpu in CPU_TYPES}}
sys.exit(run_cases(CASES, TOOLS))

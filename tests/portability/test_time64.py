"""test_time64.py: builds for 32-bit Arm handle dates after January 2038.

Usage: test_time64.py [CASE...]. The command runs under QEMU.
"""

import os
import re
import sys
import time
from datetime import datetime, timezone

from cross_builds import ROOT, build_tree, run, run_cases

sys.path.insert(0, str(ROOT / "tests/support"))
from debian_packages import unpack  # noqa: E402

TARGET = "arm-linux-gnueabihf"
LATE_S = int(datetime(2044, 3, 1, tzinfo=timezone.utc).timestamp())
CLOCK = f"{int(time.time())},{LATE_S + 300 * 86400},1"  # after the last row
# glibc has replacements for these, such as __fstat64_time64.
NARROW = re.compile(r"[fl]?stat(at)?(64)?|(mk)?time|(gm|local)time(_r)?|gettimeofday"
                    r"|clock_gettime|futimens|nanosleep|pthread_cond_timedwait")


def check_imports(*paths):
    imports = set(re.findall(r" U (\w+)", run(f"{TARGET}-nm", "-Du", *paths)))
    narrow = sorted(filter(NARROW.fullmatch, imports))
    assert not narrow and "__fstat64_time64" in imports, narrow


def build_file_tools(work, source, **variables):
    """Returns the directory of zlib."""
    usr = unpack(work / "root", ["zlib1g", "zlib1g-dev"], architecture="armhf")
    library, = work.glob(f"root/**/{TARGET}/libz.so.1")
    build_tree(work, source, CMAKE_SYSTEM_NAME="Linux", QRES_FILE_TOOLS_ONLY="ON",
               CMAKE_C_COMPILER=f"{TARGET}-gcc", ZLIB_INCLUDE_DIR=usr / "include",
               ZLIB_LIBRARY=library, **variables)
    return library.parent


def command(work):
    def qres(*words):
        return run("qemu-arm-static", "-L", f"/usr/{TARGET}", "-E",
                   f"LD_LIBRARY_PATH={zlib}", work / "qres", *words,
                   cwd=work, env=dict(os.environ, QRES_CLOCK=CLOCK))

    zlib = build_file_tools(work, ROOT, CMAKE_SYSTEM_PROCESSOR="arm")
    text = (ROOT / "samples/stations.csv").read_text().replace("\n2016-", "\n2044-")
    (work / "late.csv").write_text(text)
    os.utime(work / "late.csv", (LATE_S, LATE_S))
    qres("compress", "late.csv")
    qres("decompress", "late.qres", "-o", "restored.csv")
    assert (work / "restored.csv").read_text() == text
    assert (work / "restored.csv").stat().st_mtime == LATE_S
    forecast = qres("forecast", "late.qres", "--hours", 1, "--json")
    assert '"time": "2044-07-01T00:00:00"' in forecast, forecast
    check_imports(work / "qres", *work.glob("*.so"), *work.glob("core/*.so"))


def python(work):
    build_file_tools(work, ROOT / "bindings/python", Python_EXECUTABLE=sys.executable)
    check_imports(work / "_native.abi3.so")


def public_headers(_):
    """Programs with a 32-bit time_t can use the same libraries."""
    varying = r"\b(time_t|off_t|struct (timespec|timeval|stat))\b"
    for header in ROOT.glob("include/**/*.h"):
        assert not re.search(varying, header.read_text()), header


sys.exit(run_cases({"command": command, "python": python, "headers": public_headers},
                   (f"{TARGET}-gcc", "qemu-arm-static")))

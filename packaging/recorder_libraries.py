"""recorder_libraries.py: Debian's libraries for the wheels that contain qresd.

They are linked statically, because each shared library slows every qres command.
`auditwheel repair` would also replace the programs with Python scripts.
"""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))

from debian_packages import Missing, unpack

GLIBC_MINOR = 34  # required by the libraries of Debian 12
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# For each package, its archives.
BUNDLED = {
    "libbrotli-dev": ("libbrotlicommon.a", "libbrotlidec.a", "libbrotlienc.a"),
    "libbz2-dev": ("libbz2.a",),
    "libhttp-parser-dev": ("libhttp_parser.a",),
    "liblz4-dev": ("liblz4.a",),
    "liblzma-dev": ("liblzma.a",),
    "libmd-dev": ("libmd.a",),
    "libpcre2-dev": ("libpcre2-8.a",),
    "libsodium-dev": ("libsodium.a",),
    "libuv1-dev": ("libuv_a.a",),
    "libwslay-dev": (),  # see build_wslay
    "libzstd-dev": ("libzstd.a",),
}
# Every qresd loads these from the system, at their first use.
HEADERS_ONLY = ("libcurl4-openssl-dev", "libmosquitto-dev", "libssl-dev")
LICENCES = {f"{package.removesuffix('-dev')} (the wheels with the recorder)":
            Path("/usr/share/doc", package, "copyright") for package in BUNDLED}


def complete_libuv(toolchain: Path, archive: Path) -> None:
    """Gives the archive its usual name, and the object of libuv_runtime.c."""
    source = Path(__file__).with_name("libuv_runtime.c")
    member = toolchain / "libuv_runtime.o"
    subprocess.run([toolchain / "cc", "-O2", "-c", source, "-o", member], check=True)
    subprocess.run([toolchain / "ar", "rs", archive, member], check=True)
    archive.replace(archive.with_name("libuv.a"))


def build_wslay(toolchain: Path, source: Path, prefix: Path) -> None:
    """Debian has no archive of it."""
    subprocess.run([toolchain / "cc", "-O2", "-fPIC", "-DHAVE_ARPA_INET_H",
                    f"-I{prefix / 'include'}", "-c", *sorted(source.glob("lib/*.c"))],
                   cwd=source, check=True)
    subprocess.run([toolchain / "ar", "rcs", prefix / "lib/libwslay.a",
                    *sorted(source.glob("*.o"))], check=True)


def add_libraries(toolchain: Path, cpu: str) -> None:
    """Fills a toolchain's root."""
    prefix, multiarch = toolchain / "root/usr", f"{cpu}-linux-gnu"
    with tempfile.TemporaryDirectory() as work:  # a cache would miss security updates
        try:
            usr = unpack(Path(work, "root"), [*BUNDLED, *HEADERS_ONLY],
                         architecture=ARCHITECTURES[cpu])
            sources = unpack(Path(work, "sources"), ["wslay"], suite="bookworm",
                             source=True)
        except Missing as error:
            sys.exit(f"cannot download {error}; check the package sources of apt")
        for headers in usr / "include", usr / "include" / multiarch:
            shutil.copytree(headers, prefix / "include", dirs_exist_ok=True)
        for names in BUNDLED.values():
            for name in names:
                shutil.copy(usr / "lib" / multiarch / name, prefix / "lib")
        complete_libuv(toolchain, prefix / "lib/libuv_a.a")
        build_wslay(toolchain, sources / "src/wslay", prefix)

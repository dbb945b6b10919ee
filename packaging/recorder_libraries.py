"""recorder_libraries.py: Debian's libraries for the wheels that contain qresd.

They are linked statically where possible. `auditwheel repair` would replace the
programs with Python scripts that start them, which slows every qres command.
"""

import shutil
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))

from debian_packages import Missing, unpack

GLIBC_MINOR = 34  # required by the libraries of Debian 12
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# For each package, its files. CMake finds a shared library without its version.
BUNDLED = {
    "libbrotli-dev": ("libbrotlicommon.a", "libbrotlidec.a", "libbrotlienc.a"),
    "libbz2-dev": ("libbz2.a",),
    "libhttp-parser-dev": ("libhttp_parser.a",),
    "liblz4-dev": ("liblz4.a",),
    "liblzma-dev": ("liblzma.a",),
    "libmd-dev": ("libmd.a",),
    "libpcre2-dev": ("libpcre2-8.a",),
    "libsodium-dev": ("libsodium.a",),
    # Its archive makes the linker copy `environ`. Zig does not know the aliases of
    # that symbol in glibc, so the copy would stay NULL.
    "libuv1-dev": ("libuv.so.1",),
    "libwslay-dev": ("libwslay.so.1",),  # it has no archive
    "libzstd-dev": ("libzstd.a",),
}
SHARED = ("libuv1", "libwslay1")  # the packages with the two .so.1 files
# Every qresd loads these from the system, at their first use.
HEADERS_ONLY = ("libcurl4-openssl-dev", "libmosquitto-dev", "libssl-dev")
LICENCES = {f"{package.removesuffix('-dev')} (the wheels with the recorder)":
            Path("/usr/share/doc", package, "copyright") for package in BUNDLED}


def add_libraries(prefix: Path, cpu: str) -> list[Path]:
    """Fills a toolchain's prefix. Returns the shared libraries for the wheel."""
    multiarch = f"{cpu}-linux-gnu"
    with tempfile.TemporaryDirectory() as work:  # a cache would miss security updates
        try:
            usr = unpack(Path(work, "root"), [*BUNDLED, *SHARED, *HEADERS_ONLY],
                         architecture=ARCHITECTURES[cpu])
        except Missing as error:
            sys.exit(f"cannot download {error}; check the package sources of apt")
        for headers in usr / "include", usr / "include" / multiarch:
            shutil.copytree(headers, prefix / "include", dirs_exist_ok=True)
        files = [name for names in BUNDLED.values() for name in names]
        for name in files:
            for copy in {name, name.removesuffix(".1")}:
                shutil.copy(usr / "lib" / multiarch / name, prefix / "lib" / copy)
    return [prefix / "lib" / name for name in files if ".so" in name]

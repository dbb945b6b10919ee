"""recorder_libraries.py: Debian's libraries for the wheel that contains qresd.

They are linked statically where possible. `auditwheel repair` would replace the
programs with Python scripts that start them, which slows every qres command.
"""

import shutil
import subprocess
from pathlib import Path

GLIBC_MINOR = 34  # required by the libraries of Debian 12
MULTIARCH = "x86_64-linux-gnu"
# For each package, its file and the name under which CMake looks for it.
BUNDLED = {
    "libhttp-parser-dev": ("libhttp_parser.a", "libhttp_parser.a"),
    "libmd-dev": ("libmd.a", "libmd.a"),
    "libpcre2-dev": ("libpcre2-8.a", "libpcre2-8.a"),
    "libsodium-dev": ("libsodium.a", "libsodium.a"),
    # Its archive makes the linker copy `environ`. Zig does not know the aliases of
    # that symbol in glibc, so the copy would stay NULL.
    "libuv1-dev": ("libuv.so.1", "libuv.so"),
    "libwslay-dev": ("libwslay.so.1", "libwslay.so"),  # it has no archive
}
# Every qresd loads these from the system, at their first use.
HEADERS_ONLY = ("libcurl4-openssl-dev", "libmosquitto-dev", "libssl-dev")
LICENCES = {f"{package.removesuffix('-dev')} (the wheel with the recorder)":
            Path("/usr/share/doc", package, "copyright") for package in BUNDLED}


def add_libraries(prefix: Path) -> list[Path]:
    """Fills a toolchain's prefix. Returns the shared libraries for the wheel."""
    files = subprocess.check_output(["dpkg", "-L", *BUNDLED, *HEADERS_ONLY], text=True)
    for path in files.splitlines():
        if path.startswith("/usr/include/") and path.endswith(".h"):
            copy = prefix / path.removeprefix("/usr/").replace(f"{MULTIARCH}/", "")
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(path, copy)
    for names in BUNDLED.values():
        for name in names:
            shutil.copy2(Path("/usr/lib", MULTIARCH, names[0]), prefix / "lib" / name)
    return [prefix / "lib" / name for name, _ in BUNDLED.values() if ".so" in name]

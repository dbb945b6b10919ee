"""wine.py: a private Wine installation for the duration of a test."""

import ctypes
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

IDLE_LIMIT_S = 600  # ends the server of a test that was killed
ADDR_NO_RANDOMIZE = 0x0040000  # personality(2)


def disable_address_randomisation() -> None:
    """Applies to all programs that this process starts.

    Debian's Wine has no preloader to reserve 0x7ffe0000, where Windows keeps its
    shared user data. About one randomised heap in 8,000 covers that address, and
    Wine then exits with status 1 before the program starts.
    """
    personality = ctypes.CDLL(None).personality
    if personality(personality(-1) | ADDR_NO_RANDOMIZE) == -1:
        print("# address randomisation stays on, so Wine may fail to start at times")


def on_termination(number: int, _frame: object) -> None:
    """timeout(1) sends a second signal, which must not interrupt the cleanup."""
    signal.signal(number, lambda *_: None)
    sys.exit(1)


@contextmanager
def session() -> Iterator[dict[str, str]]:
    """Yields the environment for `wine`, and finally ends all of its processes."""
    if shutil.which("wine") is None:
        print("wine not found; ./check windows installs it")
        sys.exit(77)
    signal.signal(signal.SIGTERM, on_termination)
    disable_address_randomisation()
    with tempfile.TemporaryDirectory() as top:
        Path(top, "prefix").mkdir()
        environment = {
            **{k: v for k, v in os.environ.items() if not k.startswith("WINE")},
            "WINEPREFIX": f"{top}/prefix",
            "WINEDEBUG": "-all",
            # No downloads, menu entries or debugger that waits after a crash.
            "WINEDLLOVERRIDES": "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=",
            "DISPLAY": "",
            "LC_ALL": "C.UTF-8",  # the encoding of file names
            "TMPDIR": top,  # for the server's socket
        }

        def run(*command: str, check: bool = True) -> None:
            # Wine's services would keep an inherited pipe open.
            null = subprocess.DEVNULL
            subprocess.run(
                command,
                env=environment,
                check=check,
                stdin=null,
                stdout=null,
                stderr=null,
            )

        try:
            run("wineserver", f"-p{IDLE_LIMIT_S}")
            run("wine", "wineboot", "--init")
            yield environment
        finally:
            run("wineserver", "--kill", check=False)
            run("wineserver", "--wait", check=False)


def install_command(program: Path, environment: dict[str, str]) -> Path:
    """Copies a program away from all DLLs, and returns a script that runs it."""
    directory = Path(environment["WINEPREFIX"], "drive_c", "Program Files", "QRES")
    directory.mkdir(exist_ok=True)
    copy = shutil.copy(program, directory)
    script = directory / program.stem
    script.write_text(
        "#!/bin/sh\n"
        f"export LC_ALL=C.UTF-8 TMPDIR={shlex.quote(environment['TMPDIR'])}\n"
        f'exec wine {shlex.quote(copy)} "$@"\n'
    )
    script.chmod(0o755)
    return script

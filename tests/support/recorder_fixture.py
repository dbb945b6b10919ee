"""recorder_fixture.py: starts, observes and stops qresd in tests.

    with Recorder(build, directory) as recorder:
        recorder.start("--stdin", "x", "--http", "0").write("a\\n1\\n")
        wait_until(lambda: recorder.stream_status().get("rows_safe"), "a synced row")
        assert recorder.request("GET", "/health").status == 200
        recorder.stop()
"""

from __future__ import annotations

import http.client
import json
import os
import re
import resource
import runpy
import select
import shutil
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Self, TypeVar

# The only time limit of the recorder tests. It detects hangs, and must hold in a
# sanitizer build on a slow, loaded machine.
HANG_LIMIT_S = 300

T = TypeVar("T")

_ROOT = Path(__file__).resolve().parents[2]
_STATE_PAGE = runpy.run_path(str(_ROOT / "tools/reference/state_page.py"))
STATE_TABLE = _STATE_PAGE["read_entries"](_ROOT)
_own_paths: set[str] = set()  # that the test itself has created


def _note_own_path(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "open" and arguments[2] & os.O_CREAT:
        _own_paths.add(str(arguments[0]))
    elif event in ("os.rename", "os.link", "os.symlink"):
        _own_paths.add(str(arguments[1]))


sys.addaudithook(_note_own_path)


def unlisted_files(state: Path) -> list[str]:
    """The files that programs have created although state_table.c lacks them."""
    found = []
    for directory, inner, names in os.walk(state):
        inner[:] = [name for name in inner if f"{directory}/{name}" not in _own_paths]
        below = f"{directory}/"[len(str(state)) + 1 :]
        starts = ("*", below[:3])
        entries = [entry for entry in STATE_TABLE if entry.path.startswith(starts)]
        found += [
            below + name
            for name in names
            if f"{directory}/{name}" not in _own_paths
            and not any(entry.matches(below + name) for entry in entries)
        ]
    return found


def wait_until(
    condition: Callable[[], T | None],
    what: str | Callable[[], object] = "a condition",
    limit_s: float = HANG_LIMIT_S,
) -> T:
    """Returns the first true value of `condition`.

    `what` describes it in the failure; a function is called only then. The pause
    grows with the time waited and with the cost of the condition, so that polling
    leaves the processor to the programs under test.
    """
    start = time.monotonic()
    while True:
        before = time.monotonic()
        if found := condition():
            return found
        now = time.monotonic()
        if before - start > limit_s:
            description = what() if callable(what) else what
            raise AssertionError(f"timed out waiting for {description}")
        pause_s = max(0.005, min((now - start) / 5, 0.1))
        time.sleep(max(pause_s, min(4 * (now - before), 0.5)))


def preload_variables(*libraries: str | Path) -> dict[str, str]:
    """The environment variables that preload libraries, also in a sanitizer build."""
    return {
        "LD_PRELOAD": ":".join(str(library) for library in libraries if library),
        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "")
        + ":verify_asan_link_order=0",
    }


def copy_live_directory(source: Path, target: Path, *omitted: str) -> None:
    """Copies what a running recorder writes, without the files that it removes."""

    def copy_file(path: str, copy: str) -> None:
        with suppress(FileNotFoundError):
            shutil.copy2(path, copy)

    ignore = shutil.ignore_patterns(*omitted)
    shutil.copytree(
        source, target, ignore=ignore, copy_function=copy_file, dirs_exist_ok=True
    )


class Process(subprocess.Popen):
    """A process with UTF-8 pipes whose standard error is collected in `log`.

    A log file would be subject to the file size limits that tests set, and an unread
    pipe would block the process.
    """

    def __init__(self, command: Sequence[str | Path], **options: Any) -> None:
        self._log = bytearray()
        self._log_lock = threading.Lock()
        self._log_pipe, writer = os.pipe()
        os.set_blocking(self._log_pipe, False)
        self._log_reader = threading.Thread(target=self._collect_log, daemon=True)
        self._log_reader.start()
        try:
            super().__init__(command, stderr=writer, encoding="utf-8", **options)
        finally:
            os.close(writer)

    def _read_log(self) -> bool:
        """Returns False at the end of the pipe. Requires the lock."""
        with suppress(BlockingIOError):
            while self._log_pipe >= 0 and (data := os.read(self._log_pipe, 65536)):
                self._log += data
            return False
        return True

    def _collect_log(self) -> None:
        poller = select.poll()
        poller.register(self._log_pipe, select.POLLIN)
        while self._log_pipe >= 0:
            poller.poll()
            with self._log_lock:
                if not self._read_log():
                    os.close(self._log_pipe)
                    self._log_pipe = -1

    @property
    def log(self) -> str:
        """Everything that the process has written to standard error so far."""
        with self._log_lock:
            self._read_log()
            return self._log.decode(errors="replace")

    def wait_for_log(self, pattern: str, start: int = 0) -> re.Match[str]:
        """Waits for a regular expression in the log, from the offset `start` on."""

        def search() -> re.Match[str] | None:
            is_complete = not self._log_reader.is_alive()
            found = re.compile(pattern).search(self.log, start)
            assert found or not is_complete, f"exited without {pattern!r}:\n{self.log}"
            return found

        return wait_until(search, lambda: f"{pattern!r} in the log:\n{self.log}")

    def write(self, text: str) -> None:
        self.stdin.write(text)
        self.stdin.flush()

    def finish(self, text: str = "") -> int:
        """Ends the input with `text`, waits for the exit and returns its status.

        Child processes that share the log have then ended too. `output` is the
        standard output, if that is a pipe.
        """
        if self.poll() is not None and self.stdin is not None:
            with suppress(BrokenPipeError):
                self.stdin.close()
        if self.stdin is not None and self.stdin.closed:
            self.stdin = None
        if self.stdout is not None and self.stdout.closed:
            self.stdout = None
        data = text if self.stdin is not None else None
        self.output = self.communicate(data, HANG_LIMIT_S)[0] or ""
        self._log_reader.join(HANG_LIMIT_S)
        assert not self._log_reader.is_alive(), f"a child process hangs:\n{self.log}"
        return self.returncode

    def stop(self) -> None:
        """Sends SIGTERM and requires a successful exit."""
        self.terminate()
        assert self.finish() == 0, f"exit status {self.returncode}:\n{self.log}"


class Response:
    """A complete HTTP response. Header names are case-insensitive."""

    def __init__(self, response: http.client.HTTPResponse) -> None:
        self.body = response.read()
        self.status = response.status
        self.headers = response.headers
        self.type = response.headers.get("Content-Type", "").split(";")[0]

    @property
    def text(self) -> str:
        return self.body.decode()

    def json(self) -> Any:
        return json.loads(self.body)


def send_request(
    port: int,
    method: str,
    path: str,
    body: Any = None,
    headers: Mapping[str, str] | None = None,
) -> http.client.HTTPConnection:
    """Sends a request to a loopback port, without waiting for the response."""
    # The server must be able to report its own timeout first.
    connection = http.client.HTTPConnection("127.0.0.1", port, 2 * HANG_LIMIT_S)
    try:
        connection.request(method, path, body, headers or {})
    except BaseException:
        connection.close()
        raise
    return connection


def read_response(connection: http.client.HTTPConnection) -> Response:
    with closing(connection):
        return Response(connection.getresponse())


def read_statuses(state: Path) -> list[dict[str, Any]]:
    """What `qres node status --json` prints, without the cost of a process."""
    try:
        directory = os.open(state / "run", os.O_RDONLY)
    except (FileNotFoundError, NotADirectoryError):
        return []
    statuses = []
    try:
        for name in filter(str.isdigit, os.listdir(directory)):
            # A recorder may be starting, or may have been killed.
            with (
                socket.socket(socket.AF_UNIX) as client,
                suppress(ConnectionError, FileNotFoundError, BlockingIOError),
            ):
                client.settimeout(HANG_LIMIT_S)
                # The full path may exceed the size of a socket address.
                client.connect(f"/proc/self/fd/{directory}/{name}")
                with client.makefile("rb") as file:
                    text = file.read()
                if text.rstrip().endswith(b"}"):
                    statuses.append(json.loads(text))
    finally:
        os.close(directory)
    return statuses


class Recorder:
    """A state directory in the working directory `folder`, and its qresd processes.

    The methods apply to `process`, the one started last. Leaving the `with` block
    kills all that still run, and fails if the state directory has an unlisted file.
    """

    def __init__(
        self,
        build: Path,
        folder: str | Path,
        state: str = "state",
        environment: Mapping[str, str] = os.environ,
    ) -> None:
        self.build = build
        self.folder = Path(folder).absolute()
        self.state = self.folder / state
        self.environment = environment
        self.started: list[subprocess.Popen[Any]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.started:
            process.kill()
            process.wait()
        if sys.exc_info()[0] is None and self.started:
            unlisted = unlisted_files(self.state)
            assert not unlisted, f"add these files to state_table.c: {unlisted}"

    def start(
        self,
        *arguments: str | Path,
        program: str | Path = "qresd",
        stdin: Any = subprocess.PIPE,
        file_size_limit: int | None = None,
        new_session: bool = False,
        **variables: str,
    ) -> Process:
        """Starts `program` of the build, with additional environment variables."""
        self.process = Process(
            [self.build / program, "--state", self.state, *arguments],
            stdin=stdin,
            stdout=subprocess.PIPE,
            cwd=self.folder,
            env={**self.environment, **variables},
            start_new_session=new_session,
        )
        self.started.append(self.process)
        self._port: int | None = None
        if file_size_limit is not None:
            limits = (file_size_limit, resource.RLIM_INFINITY)
            resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, limits)
        return self.process

    def stop(self) -> None:
        self.process.stop()

    def kill(self) -> None:
        self.process.kill()
        self.process.finish()

    @property
    def log(self) -> str:
        return self.process.log

    def wait_for_log(self, pattern: str, start: int = 0) -> re.Match[str]:
        return self.process.wait_for_log(pattern, start)

    def status(self) -> dict[str, Any]:
        """The status of a running recorder, or {} if none responds."""
        return next(iter(read_statuses(self.state)), {})

    def stream_status(self) -> dict[str, Any]:
        """The status of its first stream, or {}."""
        return next(iter(self.status().get("streams", ())), {})

    def qres(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        """Runs qres in the working directory. The caller checks the exit status."""
        return subprocess.run(
            [self.build / "qres", *arguments],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            timeout=HANG_LIMIT_S,
        )

    def query(self, *arguments: str) -> list[str]:
        """The lines that `qres query` prints; none until the stream exists."""
        done = self.qres("query", "--state", self.state, *arguments)
        if "no such stream" in done.stderr:
            return []
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    def wait_for_http(self) -> int:
        """Waits until the process listens, and returns its port."""
        if self._port is None:
            # Release 0.3 logs "answers at".
            pattern = r"(?:listening on|answers at) https?://\S*:(\d+)\s"
            self._port = int(self.wait_for_log(pattern)[1])
        return self._port

    @property
    def port(self) -> int:
        return self.wait_for_http()

    def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        return read_response(send_request(self.port, method, path, body, headers))

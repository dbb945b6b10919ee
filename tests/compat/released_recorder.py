"""released_recorder.py: runs qresd on state directories that a release wrote.

Recorders listen on loopback only and are always stopped.
"""

import http.client
import json
import os
import re
import socket
import subprocess
import sys
import time
from contextlib import closing, contextmanager, suppress
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import join_keys
from free_ports import free_ports

STORED = Path(__file__).resolve().parent / "released/0.3/stored"
WRITTEN_S = 1461110400  # 2016-04-20, the clock of the recorders that wrote STORED
TIMEOUT_S = 120


def clock(now_s):
    """The environment of a program whose clock starts at `now_s`."""
    return {**os.environ, "QRES_CLOCK": f"{int(time.time())},{now_s},1"}


def run(*words, **options):
    return subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL,
                          capture_output=True, timeout=TIMEOUT_S, **options)


def parse_settings(text):
    """The (section, key, value) triples in the output of --show."""
    section, found = "", set()
    for line in text.decode().splitlines():
        line = line.split(";")[0].strip()
        if line.startswith("["):
            section = line
        elif "=" in line:
            found.add((section, *(part.strip() for part in line.split("=", 1))))
    return found


class Recorder:
    """A qresd process in the directory `work`, with `work`/state as its state."""

    def __init__(self, build, work, words, now_s):
        self.build = build
        self.state = work / "state"
        self.log = work / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [build / "qresd", "--state", self.state, *map(str, words)],
                stdin=subprocess.PIPE, stderr=log, bufsize=0, cwd=work,
                env=clock(now_s))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        try:
            self.process.wait(TIMEOUT_S)
        finally:
            self.process.kill()
            self.process.stdin.close()

    def wait_for(self, find):
        """The first true result of `find`."""
        end = time.monotonic() + TIMEOUT_S
        while True:
            with suppress(LookupError):
                if found := find():
                    return found
            assert self.process.poll() is None, self.log.read_text()
            assert time.monotonic() < end, self.log.read_text()
            time.sleep(0.05)

    def report(self, action="status"):
        done = run(self.build / "qres", "node", action, "--json", "--state", self.state)
        return json.loads(done.stdout)

    def status(self, is_ready):
        """The status, once `is_ready` accepts it."""
        return self.wait_for(lambda: is_ready(found := self.report()[0]) and found)

    def request(self, path, method="GET", body=None, headers=None):
        """The HTTP status and body. Requires `--http 0`."""
        port = self.wait_for(
            lambda: re.findall(r"http://127\.0\.0\.1:(\d+)", self.log.read_text())[0])
        with closing(http.client.HTTPConnection(
                "127.0.0.1", int(port), timeout=TIMEOUT_S)) as connection:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.read()


def restore_member(name, state, contact_port):
    """Copies a stored member into `state` with new keys; returns its join file."""
    join, swarm = join_keys.rekey(
        (STORED / f"member/{name}.blank").read_bytes(), contact_port)
    serial = int.from_bytes(join[320:328], "little")
    directory = state / f"swarm/{int.from_bytes(swarm[:4], 'little'):08x}-{serial}"
    directory.mkdir(parents=True)
    files = {state / f"{name}.join": join}
    for file in (STORED / "member" / name).iterdir():
        data = bytearray(file.read_bytes())
        # A budget names its swarm and the time at which it was written. With
        # any other time it counts as a restored backup.
        if file.name == "budget":
            data[8:16] = swarm[:8]
            data[48:56] = int(time.time()).to_bytes(8, "little")
            data = join_keys.with_checksum(data)
        files[directory / file.name] = data
    for path, data in files.items():
        path.write_bytes(data)
        path.chmod(0o600)
    return state / f"{name}.join"


@contextmanager
def members(work, *names):
    """The options of qresd for stored members, whose contact never answers."""
    with socket.socket(type=socket.SOCK_DGRAM) as contact:
        contact.bind(("127.0.0.1", 0))
        words = ["--listen", f"127.0.0.1:{free_ports(1, width=2)[0]}"]
        for name in names:
            words += ["--join",
                      restore_member(name, work / "state", contact.getsockname()[1])]
        yield words

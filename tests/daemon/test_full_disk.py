#!/usr/bin/env python3
"""test_full_disk.py: deletions on a real file system without free space.

Usage: test_full_disk.py BUILD [CASE...]. Prints TAP. The test runs in a mount
namespace of its own, so its small file systems disappear with it.
"""

import os
import random
import shutil
import subprocess
import sys
from contextlib import contextmanager, suppress

from harness import NAMES, run_program, stamp, tap, temporary_node
from influx_recorder import Influx
from influxql_command import QUIET, T0, result, values
from test_influxql_databases import cells, send, write

MOUNT = ["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs"]
UNSHARE = ["unshare", "-m" if os.getuid() == 0 else "-rm"]
NOISE = random.Random(1)


@contextmanager
def small_disk():
    with temporary_node() as node:
        node.state.mkdir()
        subprocess.run([*MOUNT, node.state], check=True)
        try:
            yield node
        finally:
            subprocess.run(["umount", "-l", node.state], check=True)


def fill(node):
    with open(node.state / "filler", "ab", buffering=0) as file, suppress(OSError):
        while True:
            file.write(bytes(1 << 16))


def stored_size(node):
    """Without the history of alerts, in which the full disk has its own rows."""
    files = node.state.glob("archive/[!@]*/**/*.qres")
    return sum(path.stat().st_size for path in files)


def noise(key, first, end):
    return [f"{key} v={NOISE.random()} {T0 + 300 * i}" for i in range(first, end)]


def each_statement_frees_space(node):
    server = Influx(node, *QUIET)
    for key in ("m,id=a", "m,id=b", "o,id=a"):
        write(server, noise(key, 0, 5000), "db=d")
    server.stop()
    server = Influx(node, *QUIET)
    write(server, noise("m,id=a", 5000, 5050), "db=d")
    for text, counts in (
        (f"DELETE FROM m WHERE time < {T0 + 300 * 2000}s", [6050, 5000]),
        ("DROP SERIES FROM m WHERE id = 'b'", [3050, 5000]),
        ("DROP MEASUREMENT m", [5000]),
        ("DROP DATABASE d", []),
    ):
        fill(node)
        reply = send(server, text, db="d").text
        assert "error" not in reply and "messages" not in reply, reply
        assert cells(server, "SELECT count(v) FROM /./") == counts
    assert stored_size(node) == 0
    write(server, noise("m,id=a", 0, 1), "db=d")
    node.crash(server.process)


def a_stopped_recorder_leaves_a_reserve(node):
    rows = (f"{stamp(T0 + i)},{NOISE.random()}\n" for i in range(9000))
    assert node.record("time,v\n" + "".join(rows), *QUIET) == 0
    fill(node)
    assert result(node.state, f"DELETE WHERE time < {T0 + 7200}s") == {
        "statement_id": 0
    }
    assert values(node.state, "SELECT count(v) FROM x") == [[1800]]
    assert shutil.disk_usage(node.state).free > 0
    (node.state / "filler").unlink()
    assert run_program("qres", "check", "--state", node.state).returncode == 0


def a_missing_reserve_has_a_remedy(node):
    server = Influx(node, *QUIET)
    write(server, noise("m,id=a", 0, 50), "db=d")
    server.stop()
    shutil.rmtree(node.state / "deletes")  # as an older release leaves it
    spare = node.state / "spare"
    spare.write_bytes(bytes(2 << 20))
    fill(node)
    server = Influx(node, *QUIET)
    fill(node)
    for text in ("DELETE FROM m", "DROP DATABASE d"):
        assert "free a few megabytes" in send(server, text, db="d").text
    spare.unlink()
    cells(server, "DROP DATABASE d")
    assert stored_size(node) == 0
    node.crash(server.process)


def waiting_rows_do_not_take_the_reserve(node):
    def feed(first, end, note=""):
        rows = (f"{stamp(T0 + i)},{i},a{note}\n" for i in range(first, end))
        process.write("".join(rows))

    process = node.start("--stdin", "x", *QUIET)
    process.write("time,v,note\n")
    feed(0, 100)
    node.wait_for(lambda: node.has_safe("x", 100))
    fill(node)
    feed(100, 2100, "a" * 1000)
    node.hear(process, "No space left")
    assert result(node.state, f"DELETE WHERE time < {T0 + 50}s") == {"statement_id": 0}
    (node.state / "filler").unlink()
    assert node.end(process) == 0
    assert values(node.state, "SELECT v FROM x") == [[i] for i in range(50, 2100)]


def past_alerts_wait_for_space(node):
    server = Influx(node, *QUIET, "--rule", "hot: m:v > 5")
    write(server, [f"m,id={i} v=9" for i in range(1200)], "db=d")
    fill(node)
    server.ask("POST", "/write?db=d", "\n".join(f"m,id={i} v=1" for i in range(1200)))

    def ask(path=""):
        return server.ask("GET", f"/api/v1/alerts{path}").json()

    node.wait_for(lambda: not ask()["writes"])
    assert not [each for each in ask("?active=yes")["alerts"] if each["kind"] == "rule"]
    (node.state / "filler").unlink()
    text = """SELECT count(id) FROM "@alerts" WHERE kind = 'rule'"""
    node.wait_for(lambda: values(node.state, text) == [[1200]])
    server.stop()


if __name__ == "__main__":
    if "QRES_TEST_HAS_MOUNTS" not in os.environ:
        with tap.temporary_directory() as probe:
            if not shutil.which("unshare") or subprocess.call(
                [*UNSHARE, *MOUNT, probe]
            ):
                print("1..1\nok 1 # SKIP not applicable: cannot mount a file system")
                sys.exit(0)
        os.environ["QRES_TEST_HAS_MOUNTS"] = "1"
        os.execvp("unshare", [*UNSHARE, sys.executable, "-B", *sys.argv])
    CASES = [
        each_statement_frees_space,
        a_stopped_recorder_leaves_a_reserve,
        a_missing_reserve_has_a_remedy,
        waiting_rows_do_not_take_the_reserve,
        past_alerts_wait_for_space,
    ]
    sys.exit(tap.run(CASES, NAMES, fixture=small_disk, parallel=3))

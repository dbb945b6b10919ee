#!/usr/bin/env python3
"""test_locks.py: writers of a file wait for each other, also on an SMB share.

Usage: test_locks.py BUILD [CASE...]. Prints TAP.
"""

import contextlib
import fcntl
import os
import signal
import subprocess
import sys
from pathlib import Path

from harness import (
    BUILD,
    HANG_LIMIT_S,
    NOON,
    main,
    named_library,
    preload_variables,
    run_program,
    stamp,
    wait_until,
)
from influx_recorder import Influx, segments

HEAD = "time,v\n"
# The locks of release 0.7, which cover the whole file.
RELEASED_LOCKS = (("a.qres", fcntl.lockf), ("a.qres-tail", fcntl.flock))
WRITERS = ("append a.qres new.csv", "merge a.qres new.csv", "merge new.csv -fo a.qres")


def rows(numbers, value="{}"):
    return "".join(f"{stamp(NOON + 60 * i)},{value.format(i)}\n" for i in numbers)


class Disk:
    """A directory with a.qres and new.csv, on a local disk or an imitated share."""

    def __init__(self, node, is_share):
        self.root = node.state.parent / ("share" if is_share else "local")
        self.refusal = self.root / "refused"
        self.environment = dict(os.environ, QRES_LOCK_WAIT=str(HANG_LIMIT_S))
        if is_share:
            self.environment |= preload_variables(named_library("mandatory_locks"))
            self.environment["REFUSED_IO"] = str(self.refusal)
        self.root.mkdir()
        self.store("a", range(10))
        (self.root / "new.csv").write_text(HEAD + rows([20]))

    def run(self, line, status=0, text=None, **variables):
        done = run_program("qres", *line.split(), cwd=self.root, input=text,
                           env=self.environment | variables)
        assert done.returncode == status, done
        return done

    def start(self, line, **options):
        return subprocess.Popen([BUILD / "qres", *line.split()], cwd=self.root,
                                env=self.environment, stderr=subprocess.PIPE, text=True,
                                **options)

    def store(self, name, numbers):
        self.run(f"compress - -fo {name}.qres", text=HEAD + rows(numbers))

    def read(self, name="a.qres"):
        return self.run(f"cat {name}").stdout.removeprefix(HEAD)

    def hold(self, name, lock):
        """Closing the result releases the lock."""
        file = (self.root / name).open("a+b")
        try:
            lock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            file.close()
            raise
        return file


def on_both_disks(case):
    def run_twice(node):
        for is_share in (False, True):
            disk = Disk(node, is_share)
            case(disk)
            assert not disk.refusal.exists(), "a lock covered bytes that are used"
    run_twice.__name__ = case.__name__
    return run_twice


def finish(process, text=None):
    said = process.communicate(text, timeout=HANG_LIMIT_S)[1]
    assert process.returncode == 0, (process.args, said)


def await_lock_attempt(process, path):
    """Returns when the process has opened the file for writing."""
    def is_open():
        assert process.poll() is None, process.stderr.read()
        with contextlib.suppress(FileNotFoundError):
            return any(link.samefile(path) and link.lstat().st_mode & 0o200
                       for link in Path(f"/proc/{process.pid}/fd").iterdir())
    wait_until(is_open, f"the opening of {path}")


@on_both_disks
def twenty_writers_lose_no_row(disk):
    forms = ("append a.qres {}", "merge a.qres {}", "append a.qres {} --add-columns",
             "merge a.qres {} --update", "append a.qres {}", "merge a.qres")
    expected, lines = [*range(10)], []
    for i in range(20):
        form, numbers = forms[i % len(forms)], range(10 * i + 10, 10 * i + 20)
        (disk.root / f"{i}.csv").write_text(HEAD + rows(numbers))
        expected += numbers if "{}" in form else []
        lines.append(form.format(f"{i}.csv"))
    for writer in [disk.start(line) for line in lines]:
        finish(writer)
    assert sorted(disk.read().splitlines()) == rows(expected).splitlines()
    assert not (disk.root / "a.qres-tail").exists()


def a_waiting_writer_follows_a_replaced_file(node):
    disk = Disk(node, False)
    for name, lock in RELEASED_LOCKS:
        for line in WRITERS[:2]:
            disk.store("a", range(10))
            disk.store("b", range(5))
            with disk.hold(name, lock):
                writer = disk.start(line)
                await_lock_attempt(writer, disk.root / name)
                (disk.root / "b.qres").replace(disk.root / "a.qres")
                if name == "a.qres-tail":
                    (disk.root / name).unlink()
            finish(writer)
            assert disk.read() == rows([*range(5), 20]), (name, line)


def an_append_yields_to_a_log_that_appears_while_it_waits(node):
    """The log's writer requires the file's lock, so keeping it would be a deadlock."""
    disk = Disk(node, False)
    with disk.hold(*RELEASED_LOCKS[0]) as file:
        writer = disk.start(WRITERS[0])
        await_lock_attempt(writer, disk.root / "a.qres")
        with disk.hold(*RELEASED_LOCKS[1]):
            file.close()
            await_lock_attempt(writer, disk.root / "a.qres-tail")
            disk.hold(*RELEASED_LOCKS[0]).close()
            assert disk.read() == rows(range(10))
    finish(writer)
    assert disk.read() == rows([*range(10), 20])


def the_wait_ends_at_the_limit_or_with_an_interrupt(node):
    disk = Disk(node, False)
    for name, lock in RELEASED_LOCKS:
        with disk.hold(name, lock):
            for line, limit in zip(WRITERS, ("0.05", "0", "0.01")):
                said = disk.run(line, 3, QRES_LOCK_WAIT=limit).stderr
                assert "a.qres: file is locked" in said, said
                assert f" {limit} s;" in said and "QRES_LOCK_WAIT" in said, said
            writer = disk.start(WRITERS[1], preexec_fn=lambda: signal.signal(
                signal.SIGINT, signal.SIG_DFL))
            await_lock_attempt(writer, disk.root / name)
            writer.send_signal(signal.SIGINT)
            writer.communicate(timeout=HANG_LIMIT_S)
            assert writer.returncode == -signal.SIGINT
    assert disk.read() == rows(range(10))


@on_both_disks
def a_writer_excludes_writers_of_both_releases_but_no_reader(disk):
    # On a share, the flock of release 0.7 is a lock of all bytes.
    log_lock = fcntl.lockf if disk.root.name == "share" else fcntl.flock
    append = disk.start("append a.qres -", stdin=subprocess.PIPE)
    append.stdin.write(HEAD + rows(range(21, 3000)))  # more than a pipe holds
    append.stdin.flush()
    merge = disk.start(WRITERS[1])
    await_lock_attempt(merge, disk.root / "a.qres")
    for name, lock in (("a.qres", fcntl.lockf), ("a.qres-tail", log_lock)):
        with contextlib.suppress(BlockingIOError), disk.hold(name, lock):
            raise AssertionError(f"{name} is not locked")
    assert disk.read() == rows(range(10))
    finish(append, "")
    finish(merge)
    assert disk.read() == rows([*range(10), *range(21, 3000), 20])


@on_both_disks
def corrections_can_be_made_and_undone(disk):
    (disk.root / "d").mkdir()
    disk.store("d/a", range(5))
    disk.store("d/b", range(5, 10))
    (disk.root / "fix.csv").write_text(HEAD + rows([4, 5], "-{}"))
    for target in ("a.qres", "d"):
        disk.run(f"merge {target} fix.csv --update --keep-previous")
        assert disk.read(target) == (rows(range(4)) + rows([4, 5], "-{}")
                                     + rows(range(6, 10)))
        disk.run(f"merge {target} --undo")
        assert disk.read(target) == rows(range(10))


def logged_rows_on_a_share_are_read_and_recovered(node):
    disk = Disk(node, True)
    recorder = node.start("--stdin", "x", "--sync", "10ms",
                          preload=named_library("mandatory_locks"))
    for count in range(1, 4):
        recorder.write(HEAD * (count == 1) + rows([count]))
        node.wait_for(lambda count=count: node.has_safe("x", count))
    log, = node.state.glob("archive/x/*-tail")
    day = str(log).removesuffix("-tail")
    assert disk.read(day) == rows(range(1, 4))
    assert "locked" in disk.run(f"append {day} new.csv", 3, QRES_LOCK_WAIT="0").stderr
    node.crash(recorder)
    disk.run(f"append {day} new.csv")
    assert disk.read(day) == rows([1, 2, 3, 20])
    assert not disk.refusal.exists()


def a_recorder_on_a_share_is_queried_backed_up_and_changed(node):
    disk = Disk(node, True)
    server = Influx(node, "--stdin", "x", "--sync", "10ms",
                    REFUSED_IO=str(disk.refusal),
                    preload=named_library("mandatory_locks"))
    server.process.write(HEAD + rows(range(5)))
    padded = "".join(f'big s="{"x" * 50000}" {NOON + i}\n' for i in range(45))
    for text in (f"m v=1 {NOON}\nm v=2 {NOON + 1}", padded, f"m v=4 {NOON + 2}"):
        assert server.write(text).status == 204
    node.wait_for(lambda: segments(node, "m") and node.has_safe("x", 5))

    def run(line, *words):
        done = run_program("qres", *line.split(), *words, cwd=disk.root,
                           env=disk.environment)
        assert done.returncode == 0, done
        return done.stdout

    own = f"--state {node.state}"
    run(f"query {own} --influxql", f"DELETE FROM m, x WHERE time = {NOON}s")
    node.wait_for(lambda: "DELETE" in server.process.log)
    run(f"backup {own} copy")
    run(f"check {own}")
    for state in (own, "--state copy"):
        assert run(f"query {state} x") == HEAD + rows(range(1, 5))
        assert run(f"query {state} --influxql", "SELECT sum(v) FROM m").endswith(",6\n")
    answer = server.ask("GET", "/query?q=SELECT+sum(v)+FROM+m").json()
    assert answer["results"][0]["series"][0]["values"][0][1] == 6, answer
    server.stop()
    assert not disk.refusal.exists(), "a lock covered bytes that are used"


CASES = (
    twenty_writers_lose_no_row,
    a_waiting_writer_follows_a_replaced_file,
    an_append_yields_to_a_log_that_appears_while_it_waits,
    the_wait_ends_at_the_limit_or_with_an_interrupt,
    a_writer_excludes_writers_of_both_releases_but_no_reader,
    corrections_can_be_made_and_undone,
    logged_rows_on_a_share_are_read_and_recovered,
    a_recorder_on_a_share_is_queried_backed_up_and_changed,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

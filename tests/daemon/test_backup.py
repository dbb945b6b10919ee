#!/usr/bin/env python3
"""test_backup.py: qres backup and qres restore, and the owner of a state directory.

Usage: test_backup.py BUILD STRIDE [CASE...]. Prints TAP. STRIDE 1 tries every
fault at every call, and takes more backups under load.
"""

import fcntl
import itertools
import os
import re
import resource
import shutil
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from command_faults import sweep
from harness import (
    COUNT,
    DAY_S,
    INSTANT_SYNC,
    NOON,
    Node,
    clock,
    compile_library,
    main,
    preload_variables,
    run_program,
    stamp,
    tap,
    wait_until,
)
from influx_recorder import T0, Influx, segments

STRIDE = COUNT or 9
USER = 4321
GUARD = "999999999.wal"
DELETE_FIRST = f"DELETE WHERE time = {T0}s"

# Like FAT, it has no links and no modes.
PLAIN_DISK = """
#include <errno.h>
int link(void) { return errno = EPERM, -1; }
int linkat(void) { return errno = EPERM, -1; }
int fchmod(void) { return errno = EPERM, -1; }
int futimens(void) { return errno = EPERM, -1; }
"""

# Reads of the segments fail.
UNREADABLE_SEGMENTS = """
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>
ssize_t pread64(int fd, void *out, size_t size, off64_t at) {
    char link[40], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/m/series/"))
        return errno = ETIMEDOUT, -1;
    return preadv64(fd, &(struct iovec){out, size}, 1, at);
}
"""


def qres(command, state, *words, status=0, preload=None, **options):
    variables = preload_variables(preload or compile_library(INSTANT_SYNC))
    done = run_program(
        "qres", command, "--state", state, *words, env=os.environ | variables, **options
    )
    assert done.returncode == status, (done.returncode, done.stdout, done.stderr)
    return done


def back_up(node, *words, **options):
    return qres("backup", node.state, node.folder / "backup", *words, **options).stderr


def restore(folder, *words, **options):
    """Restores folder/backup, and returns the new state directory."""
    state = folder / "restored" / "state"
    shutil.rmtree(state.parent, ignore_errors=True)
    qres("restore", state, folder / "backup", *words, **options)
    return state


def values(state, stream):
    done = qres("query", state, stream)
    assert not done.stderr, done.stderr
    return sorted(int(row.split(",")[-1]) for row in done.stdout.splitlines()[1:])


def contents(state):
    return values(state, "m"), values(state, "t")


def files(root):
    return {
        str(path.relative_to(root)): path.read_bytes()
        for path in root.rglob("*")
        if path.is_file()
    }


def write_series(server, numbers):
    text = "".join(
        f"m,id=d{i % 2} v={i}i {T0 + i % 3 * 400 * DAY_S + i}\n" for i in numbers
    )
    assert server.write(text).status == 204


def write_table(server, numbers):
    text = "time,v\n" + "".join(f"{stamp(T0 + i)},{i}\n" for i in numbers)
    response = server.write(
        text, "/api/v1/streams/t/samples", {"Content-Type": "text/csv"}
    )
    assert response.status in (200, 202), response.text
    return response.status == 200


def record(node, first, crashes=False):
    server = Influx(node, "--post", "t", preload=compile_library(INSTANT_SYNC))
    write_series(server, range(first, first + 60))
    write_table(server, range(first, first + 57))
    write_table(server, range(first + 57, first + 60))
    (node.crash if crashes else node.shut_down)(server.process)


def tend(state):
    done = run_program("qresd", "--state", state, "--tend")
    assert done.returncode == 0, done.stderr


def flip_byte(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 0x55
    path.write_bytes(data)


def limit_open_files():
    resource.setrlimit(resource.RLIMIT_NOFILE, (24, 24))


def contains_acknowledged_rows_under_load(node):
    """A fast clock causes checkpoints and merges during each slow backup."""
    follows = ["--key", "k=id"]
    for name in "fk":
        (node.folder / name).write_text("time,id,v\n")
        follows[:0] = ["--follow", f"{name}={node.folder / name}"]
    server = Influx(
        node,
        "--post",
        "t",
        *follows,
        "--watch-days",
        "0",
        QRES_CLOCK=clock(NOON, 7200),
    )
    acknowledged = dict.fromkeys("mutf", 0)
    stops = threading.Event()

    def write_until_stopped():
        for first in itertools.count(0, 100):
            numbers = range(first, first + 100)
            write_series(server, numbers)
            # Rows without a timestamp never merge, so a duplicate would show.
            assert server.write("".join(f"u v={i}i\n" for i in numbers)).status == 204
            is_safe = write_table(server, numbers)
            for name in "fk":
                with (node.folder / name).open("a") as file:
                    file.writelines(
                        f"{stamp(T0 + i // 50 % 3 * 400 * DAY_S + i)},a,{i}\n"
                        for i in numbers
                    )
            acknowledged.update(dict.fromkeys("muf" + "t" * is_safe, numbers.stop))
            if stops.wait(0.02):
                return

    copies = []
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write_until_stopped)
        try:
            wait_until(
                lambda: writer.done() or (acknowledged["t"] and segments(node, "k"))
            )
            for number in range(16 if STRIDE == 1 else 2):
                before = dict(acknowledged)
                back_up(node, preload=node.slow_disk(15 * (number % 4 == 0)))
                copy = restore(node.folder).parent.rename(node.folder / str(number))
                copies.append((copy, before))
        finally:
            stops.set()
            writer.result()
    server.stop()
    tap.comment(f"{len(copies)} backups during {acknowledged['m']} rows per stream")
    for folder, before in copies:
        with Node(folder) as copy:
            check_resumption(copy, follows, before, acknowledged["f"])


def check_resumption(node, follows, acknowledged, line_count):
    qres("check", node.state)
    found = {name: values(node.state, name) for name in "mut"}
    for name, numbers in found.items():
        assert numbers[: acknowledged[name]] == list(range(acknowledged[name])), name
        assert len(set(numbers)) == len(numbers), name
    process = node.start(
        *follows, "--watch-days", "0", preload=compile_library(INSTANT_SYNC)
    )
    last = f",{line_count - 1}"
    node.wait_for(
        lambda: (
            node.status()
            and all(
                any(row.endswith(last) for row in node.query(name)) for name in "fk"
            )
        )
    )
    node.shut_down(process)
    for name in "fk":
        assert values(node.state, name) == list(range(line_count)), name
    assert found == {name: values(node.state, name) for name in "mut"}


def updates_incrementally(node):
    backup = node.folder / "backup"
    record(node, 0)
    record(node, 60, crashes=True)
    back_up(node, preexec_fn=limit_open_files)
    assert contents(backup) == (list(range(120)),) * 2
    (backup / "notes").write_text("of the operator")
    tend(node.state)
    back_up(node)
    assert "copied 0 of" in back_up(node)
    qres("query", node.state, "--influxql", DELETE_FIRST)  # keeps the file names
    back_up(node)
    assert contents(backup) == (list(range(1, 120)),) * 2
    stored = files(node.state / "archive").items()
    assert files(backup / "archive") == {
        name: data for name, data in stored if not re.search(r"\.lock$|/\.", name)
    }
    assert list(files(backup / "wal")) == [GUARD] and (backup / "notes").exists()


def keeps_modes_and_times_on_any_disk(node):
    record(node, 0)
    (node.state / "archive").rename(node.folder / "elsewhere")
    (node.state / "archive").symlink_to(node.folder / "elsewhere")
    (node.state / "swarm").mkdir(0o700)
    for name, mode in (("key", 0o600), ("two\nlines", 0o640)):
        (node.state / "swarm" / name).touch(mode)
        os.utime(node.state / "swarm" / name, (T0, T0))
    plain = compile_library(PLAIN_DISK + INSTANT_SYNC)
    back_up(node, preload=plain)
    assert "copied 0 of" in back_up(node, preload=plain)
    state = restore(node.folder)
    assert contents(state) == contents(node.state)
    shutil.rmtree(state / "manifest")  # written by the restore, not copied
    for name in files(state):
        copy, original = (state / name).stat(), (node.state / name).stat()
        assert copy.st_mode == original.st_mode, name
        assert copy.st_mtime == int(original.st_mtime), name
    assert len(files(state / "swarm")) == 2


def refuses_wrong_directories(node):
    backup, other = node.folder / "backup", node.folder / "other"
    record(node, 0)
    back_up(node)
    (other / "archive").mkdir(parents=True)
    before = files(node.folder)
    for command, state, target, message in (
        ("backup", node.state, other, "not a backup"),
        ("backup", backup, node.state, "not a backup"),
        ("backup", node.state, node.state / "copy", "inside each other"),
        ("backup", node.state, node.state, "inside each other"),
        ("backup", node.state, node.folder / "unmounted/copy", "cannot create"),
        ("backup", other, backup, "another state directory"),
        ("backup", other / "archive", backup, "not a recorder's"),
        ("backup", other / "missing", backup, "cannot open"),
        ("restore", node.state, backup, "not an empty directory"),
        ("restore", node.folder / "new", other, "not a directory that"),
    ):
        said = qres(command, state, target, "--force", status=3).stderr
        assert message in said, said
    with (backup / "qres-backup/lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "in use" in back_up(node, status=3)
        restore(node.folder, status=3)
        assert "in use" in run_program("qresd", "--state", backup, "--tend").stderr
    qres("query", backup, "--influxql", DELETE_FIRST, status=3)
    assert files(node.folder) == before
    qres("backup", restore(node.folder), backup)
    assert (
        run_program(
            "qresd", "--state", backup, "--stdin", "x", input="a\n1\n"
        ).returncode
        == 0
    )
    assert "used by a recorder" in back_up(node, status=3)


def keeps_the_good_copy(node):
    record(node, 0)
    qres("query", node.state, "--influxql", DELETE_FIRST)
    record(node, 60, crashes=True)
    back_up(node)
    good = node.state.rename(node.folder / "good")
    before = files(node.folder / "backup")
    day = node.state / "archive/t/2023-11-14.qres"

    def damage_and_repair():
        flip_byte(segments(node, "m")[0])
        run_program("qres", "check", "--state", node.state, "--repair")

    for harm in (
        lambda: flip_byte(segments(node, "m")[0]),
        lambda: os.truncate(segments(node, "m")[0], 0),
        lambda: segments(node, "m")[0].unlink(),
        damage_and_repair,
        lambda: flip_byte(node.state / "deletes/m"),
        lambda: [path.unlink() for path in day.parent.glob("2*")],
        lambda: flip_byte(day),
        lambda: os.truncate(day, 40),
        lambda: shutil.rmtree(node.state / "archive/m/series"),
        lambda: shutil.rmtree(node.state / "archive/t"),
    ):
        shutil.rmtree(node.state, ignore_errors=True)
        shutil.copytree(good, node.state, ignore=shutil.ignore_patterns("run"))
        harm()
        assert "not updated" in back_up(node, status=1)
        assert files(node.folder / "backup") == before
    back_up(node, "--force")
    back_up(node)
    assert not (node.folder / "backup/archive/t").exists()
    flip_byte(segments(node, "m")[0])
    assert "copied" in qres("backup", node.state, node.folder / "new", status=1).stderr


def keeps_a_backup_that_is_newer_than_the_source(node):
    def next_second():
        second = int(time.time() + 0.05)  # file times lag by a tick
        wait_until(lambda: time.time() > second + 1.05, "the next second")

    def record_now(*numbers):
        server = Influx(node, "--post", "t", preload=compile_library(INSTANT_SYNC))
        for i in numbers:
            late_s = int(time.time()) - 5 * 3600
            assert server.write(f"m,id=d{i} v={i}i {late_s}\n").status == 204
            server.write(
                f"v\n{i}\n", "/api/v1/streams/t/samples", {"Content-Type": "text/csv"}
            )
        node.shut_down(server.process)

    older, same, newer, saved = (
        node.folder / name for name in ("older", "same", "backup", "saved")
    )
    record_now(0)
    qres("backup", node.state, older)
    shutil.copytree(node.state, saved, ignore=shutil.ignore_patterns("run"))
    next_second()
    qres("backup", node.state, same)
    record_now(1, 2)
    next_second()
    back_up(node)
    before = files(newer)
    next_second()
    for go_back in (
        lambda: shutil.copytree(saved, node.state),
        lambda: shutil.copytree(older, node.state),
        lambda: qres("restore", node.state, older),
    ):
        shutil.rmtree(node.state)
        go_back()
        record_now(3, 4, 5)
        said = back_up(node, status=1)
        assert re.findall(r"archive/(.): .* at least 2 of", said) == ["m", "t"], said
    # A backup without such rows is updated, and the other one stays protected.
    qres("backup", node.state, same)
    next_second()
    (node.state / "backup-id").chmod(0o600)  # like another copy
    qres("backup", node.state, same)
    assert back_up(node, status=1) == said
    assert files(newer) == before
    advice = re.search("`(qres restore .*)`", said)[1]
    assert run_program(*advice.split()).returncode == 0
    back_up(node)
    assert contents(newer) == (list(range(6)),) * 2
    # Moving a directory that knows the backup does not make a delete suspect.
    qres("query", node.state, "--influxql", "DELETE FROM m")
    next_second()
    qres("backup", shutil.copytree(node.state, node.folder / "moved"), newer)


def read_errors_cost_no_other_data(node):
    record(node, 0)
    back_up(node)
    failing = compile_library(UNREADABLE_SEGMENTS)
    before = contents(node.state)
    qres("check", node.state, "--repair", status=3, preload=failing)
    assert contents(node.state) == before
    restore(node.folder, status=1, preload=failing)
    state = restore(node.folder, "--force", preload=failing)
    assert values(state, "t") == list(range(60))
    assert segments(node, "m")[0].name in qres("check", state, status=1).stdout


def finds_damage_in_the_backup(node):
    record(node, 0)
    back_up(node)
    first, second, *_ = node.folder.glob("backup/archive/m/series/*.qres")
    modified = first.stat().st_mtime
    flip_byte(first)
    os.utime(first, (modified, modified))
    second.unlink()
    assert (
        "incomplete" in qres("query", restore(node.folder, status=1), status=3).stderr
    )
    assert values(restore(node.folder, "--force"), "t") == list(range(60))
    assert second.name in back_up(node)
    restore(node.folder, status=1)
    assert first.name in back_up(node, "--verify")
    assert contents(restore(node.folder)) == contents(node.state)
    flip_byte(node.folder / "backup/qres-backup/list")
    assert "list of files is damaged" in back_up(node, status=4)
    restore(node.folder, status=4)
    tend(node.folder / "backup")
    assert contents(node.folder / "backup") == contents(node.state)


def check_interrupted_backups(node, earlier, stride):
    latest = contents(node.state)
    for run in sweep(
        node.folder, "backup", "--state", "state", "backup", stride=stride
    ):
        backup, state = run.root / "backup", run.root / "restored"
        assert run.status in (0, 3, -9), run
        done = run_program("qres", "restore", "--state", state, backup)
        found = contents(state) if done.returncode == 0 else None
        assert done.returncode in (0, 3), (run, done.stderr)
        assert found == latest or (run.status != 0 and found == earlier), run
        if (backup / "qres-backup").exists():  # a plain copy is as good
            copy = shutil.copytree(backup, run.root / "copy")
            done = run_program("qresd", "--state", copy, "--trust-clock")
            assert (contents(copy) if done.returncode == 0 else None) == found, run
        qres("backup", run.root / "state", backup)
        assert contents(backup) == latest, run


def survives_faults_in_a_first_backup(node):
    record(node, 0, crashes=True)
    check_interrupted_backups(node, None, 2 * STRIDE - 1)


def survives_faults_in_an_update(node):
    record(node, 0)
    record(node, 60, crashes=True)
    back_up(node)
    earlier = contents(node.state)
    tend(node.state)
    record(node, 120, crashes=True)
    check_interrupted_backups(node, earlier, STRIDE)


def survives_faults_in_a_restore(node):
    record(node, 0, crashes=True)
    back_up(node)
    expected = contents(node.state)
    shutil.rmtree(node.state)
    for run in sweep(
        node.folder, "restore", "--state", "state", "backup", stride=2 * STRIDE - 1
    ):
        state = run.root / "state"
        if run.status != 0 and (
            not any(state.glob("*"))
            or run_program("qresd", "--state", state, "--trust-clock").returncode != 0
        ):
            qres("restore", state, run.root / "backup")
        assert contents(state) == expected, run


def root_keeps_the_owner(node):
    """The parent is first closed to the owner, as with systemd's DynamicUser."""

    def owners(root):
        return {path.lstat().st_uid for path in (root, *root.rglob("*"))}

    for first, mode in ((0, 0o700), (60, 0o755)):
        node.folder.chmod(mode)
        record(node, first, crashes=True)
        try:
            for path in (node.state, *node.state.rglob("*")):
                os.chown(path, USER, USER)
        except OSError as error:
            raise tap.Skip("requires root") from error
        tend(node.state)
        assert list(files(node.state / "wal")) == [GUARD]
        for text in (
            "SELECT * INTO copy FROM m GROUP BY *",
            f"DELETE FROM copy WHERE time = {T0}s",
        ):
            qres("query", node.state, "--influxql", text)
        qres("check", node.state, "--repair")
        back_up(node)
        assert owners(node.state) == owners(restore(node.folder)) == {USER}
        assert contents(node.state) == (list(range(first + 60)),) * 2


CASES = (
    contains_acknowledged_rows_under_load,
    survives_faults_in_an_update,
    survives_faults_in_a_first_backup,
    survives_faults_in_a_restore,
    updates_incrementally,
    keeps_modes_and_times_on_any_disk,
    refuses_wrong_directories,
    keeps_the_good_copy,
    keeps_a_backup_that_is_newer_than_the_source,
    finds_damage_in_the_backup,
    read_errors_cost_no_other_data,
    root_keeps_the_owner,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

#!/usr/bin/env python3
"""test_state_files.py: lost and ruined state files are reported, not backed up.

Usage: test_state_files.py BUILD [STRIDE] [CASE...]. Prints TAP.
"""

import fcntl
import os
import random
import shutil
import sys

from command_faults import sweep
from forward_peers import Mock, Site, forward
from harness import DAY_S, Node, clock, main, run_program, stamp, trust_clock
from influx_recorder import Influx, imitate_release_0_5
from influxql_command import QUIET, T0, command, values
from recorder_fixture import STATE_TABLE
from test_backup import back_up, files, restore
from test_check import STRIDE, check, count, health, spoil, write

GUARD = "wal/999999999.wal"
TAIL = "archive/x/2025-06-01.qres-tail"
TABLE = "time,v\n" + "".join(f"{stamp(T0 + i)},{i}\n" for i in range(900))
HARMS = {
    "removed": os.unlink,
    "emptied": lambda path: os.truncate(path, 0),
    "truncated": lambda path: os.truncate(path, path.stat().st_size - 3),
    "garbage": lambda path: path.write_text("garbage\n"),
    "zeros": lambda path: path.write_bytes(bytes(path.stat().st_size)),
}


def reported(state):
    return {name for _, name in check(state)}


def harm_in_turn(node, name, **more_harms):
    """Yields after each harm to a file, so that the caller can run a recorder."""
    assert check(node.state) == []
    back_up(node)
    before = files(node.folder / "backup")
    good = node.state
    for label, harm in (HARMS | more_harms).items():
        node.state = node.folder / label
        shutil.copytree(good, node.state, ignore=shutil.ignore_patterns("run"))
        path = node.state / name
        harm(path)
        assert reported(node.state) == {path.name}, label
        assert name in back_up(node, status=1), label
        yield
        assert reported(node.state) == {path.name}, label
        assert name in back_up(node, status=1), label
        assert files(node.folder / "backup") == before, label
        assert check(node.state, "--repair", "--accept-loss") == [], label
        assert check(node.state) == [], label
    node.state = restore(node.folder)
    assert check(node.state) == []
    (node.state / name).unlink()
    assert name in back_up(node, status=1)


def run_on(node, day, *words, text=""):
    if node.state.exists():
        trust_clock(node, T0 + day * DAY_S + 7200)
    process = node.start(*words, *QUIET, QRES_CLOCK=clock(T0 + day * DAY_S + 7200))
    assert node.end(process, text) == 0, node.said


def retain_rollup(node):
    limits = ("--stdin", "x", "--keep-days", "2", "--keep-hours-days", "3650")
    text = "".join(f"m,z=a v={i} {T0 + i}000000000\n" for i in range(90))
    run_on(node, 0, *limits, text=text)
    run_on(node, 5, *limits, "--tend")
    run_on(node, 5, *limits)
    (rollup,) = node.state.glob("rollups/m/*.rollup")
    assert not list(node.state.glob("archive/m/series/*.qres"))
    assert count(node.state) == (90, "")
    return rollup


def leave_tail(node, time_s=T0):
    """Of its three rows, two have passed through the log."""
    words = ("--stdin", "x", "--sync", "10ms", *QUIET)
    process = node.start(*words, QRES_CLOCK=clock(time_s))
    for i in range(3):
        process.write("time,v\n" * (i == 0) + f"{stamp(time_s + i)},700{i}\n")
        node.wait_for(lambda i=i: node.has_safe("x", i + 1))
    node.shut_down(process)
    (tail,) = node.state.glob("archive/x/*-tail")
    assert tail.read_text().endswith("7002\n")


def lost_rollup(node):
    rollup = retain_rollup(node)
    for _ in harm_in_turn(node, f"rollups/m/{rollup.name}"):
        rows, warning = count(node.state)
        assert rows == 90 or rollup.name in warning, (rows, warning)
        run_on(node, 5, "--tend")
    values(node.state, "DROP MEASUREMENT m")
    assert check(node.state) == []


def lose_day_file(node):
    """Each run begins its tail with a header row, as for a new file."""
    run_on(node, 0, "--stdin", "x", text=TABLE)
    leave_tail(node, T0 + 7200)
    back_up(node)
    day = node.state / TAIL.removesuffix("-tail")
    day.unlink()
    assert reported(node.state) == {day.name}
    return day


def lost_day_file_beside_a_tail(node):
    day = lose_day_file(node)
    assert day.name in back_up(node, status=1)
    run_on(node, 0, "--stdin", "x", text=TABLE)
    assert day.exists() and check(node.state) == [("lost", day.name)]
    assert day.name in back_up(node, status=1)
    assert check(node.state, "--repair", "--accept-loss") == []


def resuming_a_file_hides_no_lost_day(node):
    """After a crash, the recorder opens the tail to count its rows."""
    words = ("--follow", "x=log", "--sync", "10ms", *QUIET)
    run_on(node, 0, "--stdin", "x", text=TABLE)
    day = node.state / TAIL.removesuffix("-tail")
    for number in range(2):
        with (node.folder / "log").open("a") as file:
            file.write("time,v\n" * (number == 0) + f"{stamp(T0 + 7200 + number)},1\n")
        process = node.start(*words, QRES_CLOCK=clock(T0 + 7200))
        node.wait_for(lambda: node.has_safe("x", 1))
        node.crash(process)
        if number == 0:
            day.unlink()
        assert reported(node.state) == {day.name}, number


def a_deletion_hides_no_lost_day(node):
    day = lose_day_file(node)
    values(node.state, f"DELETE FROM x WHERE time = {T0 + 7200}s")
    assert check(node.state) == [("lost", day.name)]


def lost_log(node):
    server = Influx(node, *QUIET)
    write(server, 0, 10)
    node.crash(server.process)
    for _ in harm_in_turn(node, "wal/0.wal"):
        assert "wal/0.wal" in count(node.state)[1]
        server = Influx(node, *QUIET)
        write(server, 10, 11)
        node.wait_for(lambda server=server: health(server))
        server.stop()


def lost_tail(node):
    leave_tail(node)
    for _ in harm_in_turn(node, TAIL, changed=lambda path: spoil(path, 0.99)):
        assert TAIL in count(node.state, "SELECT count(v) FROM x")[1]
        run_on(node, 0, "--stdin", "x", text=f"time,v\n{stamp(T0 + 9)},1\n")


def lost_read_position(node):
    def follow(number):
        with (node.folder / "log").open("a") as file:
            file.write("time,v\n" * (number == 0) + f"{stamp(T0 + number)},{number}\n")
        process = node.start("--follow", "x=log", "--sync", "10ms", *QUIET)
        node.wait_for(lambda: node.stream_status().get("rows_safe"))
        node.shut_down(process)

    follow(0)
    # An editor's copy must not get a witness, whose name would mean a loss.
    shutil.copy(node.state / "follow/x", node.state / "follow/x~")
    assert node.end(node.start("--tend")) == 0
    for number, _ in enumerate(harm_in_turn(node, "follow/x"), 1):
        follow(number)


def rollups_of_earlier_releases_are_tracked(node):
    rollup = retain_rollup(node)
    shutil.rmtree(node.state / "manifest")
    run_on(node, 5, "--tend")
    kept = rollup.parent.rename(node.folder / "kept")
    assert check(node.state) == [("missing", rollup.name)]
    kept.rename(rollup.parent)
    assert check(node.state) == []


def refused_until_forced(node, name):
    before = files(node.folder / "backup")
    for _ in range(2):
        assert name in back_up(node, status=1)
    assert files(node.folder / "backup") == before
    back_up(node, "--force")
    back_up(node)


def the_first_start_tracks_rollups(node):
    rollup = retain_rollup(node)
    shutil.rmtree(node.state / "manifest")
    run_on(node, 5, "--stdin", "x")
    back_up(node)
    rollup.unlink()
    refused_until_forced(node, rollup.name)


def rollups_lost_before_the_first_start(node):
    rollup = retain_rollup(node)
    shutil.rmtree(node.state / "manifest")
    back_up(node)
    shutil.rmtree(node.state / "rollups")
    refused_until_forced(node, rollup.name)


def a_restore_tracks_segments_and_day_files(node):
    text = "".join(f"m,z=a v=1 {T0 - i * 400 * DAY_S}000000000\n" for i in range(2))
    run_on(node, 0, "--stdin", "y", text=text)
    run_on(node, 0, "--stdin", "x", text=TABLE)
    back_up(node)
    for pattern in ("m/series/*.qres", "x/*.qres"):
        node.state = restore(node.folder)
        lost = min(node.state.glob("archive/" + pattern))
        lost.unlink()
        assert lost.name in back_up(node, status=1)
    node.state = restore(node.folder)
    values(node.state, "DROP MEASUREMENT m; DROP MEASUREMENT x")
    back_up(node)


def files_lost_with_the_manifests(node):
    rollup = retain_rollup(node)
    back_up(node)
    shutil.rmtree(node.state / "manifest")
    back_up(node)  # this update discards nothing
    server = Influx(node, *QUIET)
    write(server, 0, 10)
    node.crash(server.process)
    back_up(node)
    for lost in (node.state / "wal/0.wal", rollup):
        shutil.rmtree(node.state / "manifest")
        lost.unlink()
        run_on(node, 5, "--stdin", "x")
        refused_until_forced(node, lost.name)


def other_programs_may_compress_a_tail(node):
    """Putting the manifests back imitates a release that does not know them."""
    leave_tail(node)
    kept = shutil.copytree(node.state / "manifest", node.folder / "kept")
    more = node.folder / "more.csv"
    more.write_text(f"time,v\n{stamp(T0 + 5)},1\n")
    directory = node.state / "archive/x"
    run_program("qres", "append", "2025-06-01.qres", more, cwd=directory, check=True)
    assert check(node.state) == []
    shutil.copytree(kept, node.state / "manifest", dirs_exist_ok=True)
    assert check(node.state) == []
    run_on(node, 0, "--stdin", "x", text=f"time,v\n{stamp(T0 + 9)},1\n")
    assert check(node.state) == [] and len(node.query("x")) == 1 + 5


def interrupted_removals_are_no_loss(node):
    prepared = node.folder / "prepared"
    node.state = prepared / "state"
    retain_rollup(node)
    leave_tail(node, T0 + 6 * DAY_S)
    assert node.end(node.start("--trust-clock")) == 0
    limits = ("--stdin", "x", "--keep-days", "2", "--keep-hours-days", "9", *QUIET)
    for program, *words in (
        ("qresd", "--tend", *limits),
        ("qres", "query", "--influxql", "DELETE WHERE time < '2025-07-01'"),
    ):
        words += ["--state", "state"]
        for run in sweep(prepared, *words, stride=STRIDE, program=program):
            assert check(run.root / "state") == [], run
    assert node.record("", "--keep-days", "2") == 0
    assert node.end(node.start("--tend", *limits)) == 0
    left = [*node.state.glob("rollups/m/*"), *node.state.glob("archive/x/2*")]
    assert not left, left
    assert check(node.state) == []


def garbage_is_noticed_in_every_durable_kind(node):
    unread = ("qres-backup/", "damage/files/", "forward/*/rejected.lp*", GUARD)
    unread += ("manifest/id", "qres-previous/")
    rows = "20250601-20250601_0-9"
    examples = {
        "wal/*.wal": "wal/0.wal",
        "archive/*/series/*.qres": f"archive/x/series/{rows}_20250601.qres",
        "archive/*/*.qres": "archive/x/2025-06-02.qres",
        "archive/*/*.qres-tail": TAIL,
        "rollups/*/*_0.rollup": f"rollups/x/{rows}_00000000_0.rollup",
        "rollups/*/*.rollup": f"rollups/x/{rows}_00000000_20250601.rollup",
    }
    names = {
        examples.get(entry.path, entry.path).replace("*", "x").replace("[01]", "0"):
        entry
        for entry in STATE_TABLE
        if entry.is_checked or (entry.sync == "ALWAYS" and entry.path not in unread)
    }
    for name in names:
        (node.state / name).parent.mkdir(parents=True, exist_ok=True)
        (node.state / name).write_bytes(random.Random(1).randbytes(9000))
    done = run_program("qres", "check", "--state", node.state)
    assert [name for name in names if f" {name}: " not in done.stdout] == [], done
    run_program("qres", "check", "--state", node.state, "--repair")
    for name, entry in names.items():
        if entry.removal:
            assert not (node.state / name).exists(), name
            assert (node.state / "damage/files" / name).exists(), name
    assert (node.state / "swarm/x/budget").exists()


def zero_bytes_in_forwarded_names_are_no_damage(node):
    site = Site(node, "north", *forward(Mock().url)).start()
    site.put(f'm\0n v="ERR" {T0}\nm\0n w=1 {T0}')
    site.wait(sent=1, backlog=0)
    site.stop()
    node.state = site.node.state
    (held,) = node.state.glob("forward/*/held.lp")
    for path in (held, held.with_name("types.lp")):
        assert path.read_bytes().startswith(b"m\0n"), path.read_bytes()
    assert check(node.state) == []
    held.write_bytes(b"gar\0bage\n" + held.read_bytes())
    assert reported(node.state) == {held.name}
    held.write_bytes(b"")
    assert check(node.state) == []


def repair_flipped_bit(state, path, offset):
    """Returns the bytes before the damage and after the repair."""
    good = path.read_bytes()
    assert check(state) == []
    path.write_bytes(good[:offset] + bytes([good[offset] ^ 1]) + good[offset + 1 :])
    assert check(state) == [("damaged", path.name)]
    assert check(state, "--repair") == [("lost", path.name)]
    assert check(state, "--accept-loss") == []
    return good, path.read_bytes()


def forwarding_keeps_its_intact_records(node):
    central = Site(node, "central").start()
    site = Site(node, "north", *forward(central.url)).start()
    site.put(f"m v=1 {T0}\nn v=1 {T0}")
    site.wait(sent=2, backlog=0)
    site.stop()
    central.stop()
    (cursor,) = site.node.state.glob("forward/*/cursor")
    header, _, *others = cursor.read_bytes().splitlines(keepends=True)
    cursor.write_bytes(cursor.read_bytes() + others[0][:-5])  # a torn append
    _, kept = repair_flipped_bit(site.node.state, cursor, len(header) + 12)
    assert kept == header + b"".join(others)
    state = central.node.state
    good, kept = repair_flipped_bit(state, state / "forward/receipts", 20)
    assert len(good) > 40 and kept == good[:8] + good[40:]


def edited_client_ids_are_no_damage(node):
    """The recorder reads the first line, which may be any printable UTF-8."""
    path = node.state / "mqtt/client-id"
    assert node.record("v\n1\n") == 0
    path.parent.mkdir()
    for text in ("Küche-温度\n", "hut\n\n", "hut\r\nthe earlier ID\r\n", "hut"):
        path.write_bytes(text.encode())
        assert check(node.state) == [], text
    for content in (b"", b"\nhut\n", b"h\1t\n", b"h\xfct\n"):
        path.write_bytes(content)
        assert reported(node.state) == {path.name}, content


def unfinished_positions_are_no_damage(node):
    """Releases 0.3 and 0.4 leave follow/STREAM~ after a crash or on a full disk."""
    assert node.record("v\n1\n") == 0
    (node.state / "follow").mkdir()
    (node.state / "follow/x~").touch()
    assert check(node.state) == []
    back_up(node)


def fixture_rejects_an_unlisted_file(node):
    try:
        with Node(node.folder) as inner:
            assert inner.record("v\n1\n") == 0
            inner.qres("query", "--state", "state", "x", "-o", "state/archive/x/new")
    except AssertionError as error:
        assert "['archive/x/new']" in str(error), error
    else:
        raise AssertionError("the file was accepted")


def guard_stays_and_stops_older_releases(node):
    guard = node.state / GUARD
    assert node.record(f"m,z=a v=1 {T0}000000000\n", *QUIET) == 0
    current = b"QRESWAL\4" + bytes(12) + bytes.fromhex("29b3be56")
    assert guard.read_bytes() == current
    back_up(node)
    assert (restore(node.folder) / GUARD).read_bytes() == current
    guard.unlink()
    assert count(node.state) == (1, "") and check(node.state) == []
    assert not guard.exists()
    values(node.state, "DELETE FROM m WHERE time < 0")
    assert guard.read_bytes() == current
    for old in b"garbage", b"QRESWAL\3" + bytes(12) + bytes.fromhex("121a80c4"):
        guard.write_bytes(old)
        run_on(node, 0, "--tend")
        assert guard.read_bytes() == current

    guard.write_bytes(b"QRESWAL\5" + bytes(12) + bytes.fromhex("4c8b6c66"))
    before = files(node.state)
    assert node.record("") == 3 and "newer version" in node.said, node.said
    assert "newer version" in command(node.state, "DROP MEASUREMENT m").stderr
    assert "newer version" in node.qres("check", "--state", "state", "--repair").stderr
    assert files(node.state) == before


def has_old_defaults(node):
    process = node.start("--show", "--stdin", "x", "--exec", "true", "--keep-size=1G")
    assert node.end(process) == 0, node.said
    is_old = "exec-retry = no" in node.printed
    assert ("eviction-order = arrival" in node.printed) == is_old, node.printed
    return is_old


def the_choice_of_defaults_lasts(node):
    (node.state / "archive/lost+found").mkdir(parents=True)
    assert node.record(f"m,z=a v=1 {T0}\n", *QUIET) == 0
    assert not has_old_defaults(node)
    original = node.state
    for kept in GUARD, "deletes/.reserve", "defaults-0.6":
        node.state = shutil.copytree(original, node.folder / kept.replace("/", ""))
        imitate_release_0_5(node.state)
        shutil.copy(original / kept, node.state / kept)
        assert not has_old_defaults(node), kept
    imitate_release_0_5(original)
    first_uses = (
        lambda: node.record("", *QUIET),
        lambda: run_on(node, 0, "--tend"),
        lambda: values(node.state, "DELETE FROM m WHERE time < 0"),
    )
    for number, use in enumerate(first_uses):
        node.state = shutil.copytree(original, node.folder / str(number))
        use()
        assert (node.state / GUARD).exists() and has_old_defaults(node), number
    assert node.qres("check", "--state", node.state, "--repair").returncode == 0
    back_up(node)
    node.state = restore(node.folder)
    assert node.record("", *QUIET) == 0 and has_old_defaults(node)


def an_interrupted_first_start_keeps_the_defaults(node):
    assert node.record(f"m,z=a v=1 {T0}\n", *QUIET) == 0
    imitate_release_0_5(node.state)
    original = shutil.copytree(node.state, node.folder / "original")
    library = node.note_synced()
    assert node.end(node.start("--stdin", "x", *QUIET, preload=library)) == 0
    last = next(i for i, call in enumerate(node.disk.calls(), 1) if "/wal" in call)
    for number in range(1, last + 6):
        for event in "kill", "power", "error":
            shutil.rmtree(node.state)
            shutil.copytree(original, node.state)
            node.disk.settle()
            node.disk.plan(**{"fail" if event == "error" else "crash": number})
            node.end(node.start("--stdin", "x", *QUIET, preload=library))
            if event == "power":
                node.disk.cut_power()
            node.disk.plan()
            assert has_old_defaults(node), (number, event)


def commands_do_not_disable_an_older_recorder(node):
    """A locked log without a guard imitates that recorder."""
    server = Influx(node, *QUIET)
    write(server, 0, 10)
    node.crash(server.process)
    (node.state / GUARD).unlink()
    with (node.state / "wal/0.wal").open() as log:
        fcntl.flock(log, fcntl.LOCK_EX)
        done = command(node.state, "DROP MEASUREMENT m")
        assert done.returncode != 0 and "restart qresd" in done.stderr, done
        assert count(node.state) == (10, "") and not (node.state / GUARD).exists()
    values(node.state, "DROP MEASUREMENT m")
    assert (node.state / GUARD).exists()


CASES = (
    interrupted_removals_are_no_loss,
    the_choice_of_defaults_lasts,
    an_interrupted_first_start_keeps_the_defaults,
    lost_rollup,
    lost_log,
    lost_tail,
    lost_day_file_beside_a_tail,
    resuming_a_file_hides_no_lost_day,
    a_deletion_hides_no_lost_day,
    lost_read_position,
    rollups_of_earlier_releases_are_tracked,
    the_first_start_tracks_rollups,
    rollups_lost_before_the_first_start,
    a_restore_tracks_segments_and_day_files,
    files_lost_with_the_manifests,
    other_programs_may_compress_a_tail,
    garbage_is_noticed_in_every_durable_kind,
    zero_bytes_in_forwarded_names_are_no_damage,
    forwarding_keeps_its_intact_records,
    edited_client_ids_are_no_damage,
    unfinished_positions_are_no_damage,
    fixture_rejects_an_unlisted_file,
    guard_stays_and_stops_older_releases,
    commands_do_not_disable_an_older_recorder,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

#!/usr/bin/env python3
"""failing_writes.py: each write, sync and rename fails in turn.

Usage: failing_writes.py QRES LIBRARY_CLIENT STORE_CLIENT [all|some]

A scenario runs once to count its calls, then once for each call that can fail.
Its files are checked afterwards, and again after a power failure has discarded
all that was not synced. Success means that every row is present exactly once,
and failure that the old content is. The calls fail with EIO, ENOSPC and EROFS
in rotation; `all` tries each error for each call, also with the failed pages
evicted and with directories that survive the power failure. `some` fails only
every fourth call, for slow builds. Prints TAP.
"""

import errno
import itertools
import shutil
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
from faulty_disk import FaultyDisk, build_library  # noqa: E402

QRES, CLIENT, STORE = (str(Path(word).resolve()) for word in sys.argv[1:4])
ERRORS = (errno.EIO, errno.ENOSPC, errno.EROFS)
OLD = 40  # rows in the old file
LOGGED = 5  # more rows in its write-ahead log


def run(folder, words, env=None):
    return subprocess.run([str(word) for word in words], cwd=folder, env=env,
                          text=True, capture_output=True, check=False)


def csv_of(ids):
    return "id,value\n" + "".join(f"{i},{i * 7919 % 10007 / 100}\n" for i in ids)


def read_ids(folder):
    """The ids in x.qres and its log; None if neither has anything."""
    log = folder / "x.qres-tail"
    if not (folder / "x.qres").exists() and not (log.exists() and log.stat().st_size):
        return None
    done = run(folder, [CLIENT, "read", "x.qres", 0, 0, 0, 0])
    assert done.returncode == 0, f"cannot read: {done.stderr}"
    return list(map(int, done.stdout.split()))


def brief(ids):
    return ids if ids is None else f"{len(ids)} rows, ending in {ids[-3:]}"


# ---- initial states ---------------------------------------------------------


def nothing(_):
    pass


def old_file(folder):
    assert run(folder, [CLIENT, "replace", "x.qres", "edge", 0, 0, OLD]).stdout


def old_file_with_log(folder):
    old_file(folder)
    head = f"qres tail 1 r 0 {0:020} {0:016} {0:08}".ljust(63) + "\n"
    rows = csv_of(range(OLD, OLD + LOGGED)).partition("\n")[2]
    (folder / "x.qres-tail").write_text(head + rows)
    assert read_ids(folder) == list(range(OLD + LOGGED))


def old_store(kind, folder):
    assert run(folder, [STORE, kind, "store", "older", "old"]).returncode == 0


# ---- expectations -----------------------------------------------------------


def all_or_nothing(old, new, folder, done):
    wanted = new if done.returncode == 0 else old
    wanted = wanted if wanted is None else list(wanted)
    found = read_ids(folder)
    assert found == wanted, f"{brief(found)} instead of {brief(wanted)}"


def acknowledged(first, end, folder, done):
    """The client's rows up to its last acknowledgment, and no others."""
    last = int([first, *done.stdout.split()][-1])
    assert done.returncode != 0 or last == end
    found = read_ids(folder) or []
    assert found == list(range(last)), f"{brief(found)} instead of {last}"


def last_saved(kind, old, folder, done):
    wanted = [old, *done.stdout.split()][-1]
    with tempfile.TemporaryDirectory() as copy:  # opening a store changes it
        shutil.copytree(folder, copy, dirs_exist_ok=True)
        found = run(copy, [STORE, kind, "store"]).stdout.split()
    assert found == [wanted], f"{found} instead of {wanted}"


def list_scenarios(inputs):
    """Name, initial state, command and expectation."""
    new, more = range(1000, 1030), range(OLD + LOGGED, 9000)
    (inputs / "new.csv").write_text(csv_of(new))
    (inputs / "more.csv").write_text(csv_of(more))
    compress = [QRES, "compress", "-q", "-f", inputs / "new.csv", "-o", "x.qres"]
    # Small row groups make the output long enough for several writes.
    append = [QRES, "append", "-q", "--group", 2, "x.qres", inputs / "more.csv"]
    writers = {"compress": compress,
               "qres_compress_file": [CLIENT, "compress", inputs / "new.csv", "x.qres"],
               "QRES_REPLACE": [CLIENT, "replace", "x.qres", "edge", 0, 1000, 30]}
    starts = {"no file": (nothing, None), "a file": (old_file, range(OLD)),
              "a file with a log": (old_file_with_log, range(OLD + LOGGED))}
    for start, (prepare, old) in starts.items():
        for name, words in writers.items():
            yield (f"{name} over {start}", prepare, words,
                   partial(all_or_nothing, old, new))
        first = len(old or ())
        if old:
            yield (f"append to {start}", prepare, append,
                   partial(all_or_nothing, old, [*old, *more]))
        for retries in (0, 1):
            yield (f"QRES_APPEND to {start}, {retries} retries", prepare,
                   [CLIENT, "append", "x.qres", "edge", retries, first, 3, 4, 5, 6],
                   partial(acknowledged, first, first + 18))
    yield ("QRES_REPLACE, 1 retry", old_file,
           [CLIENT, "replace", "x.qres", "edge", 1, 1000, 30],
           partial(all_or_nothing, range(OLD), new))
    yield ("QRES_APPEND of a full row group", old_file,
           [CLIENT, "append", "x.qres", "fast", 1, OLD, 3, 16384, 2, 1],
           partial(acknowledged, OLD, OLD + 16390))
    for kind in ("store", "journal"):
        yield (f"new {kind}", nothing, [STORE, kind, "store", "a"],
               partial(last_saved, kind, "-"))
        yield (f"old {kind}", partial(old_store, kind),
               [STORE, kind, "store", "a", "old", "b"],
               partial(last_saved, kind, "old"))


# ---- the sweep --------------------------------------------------------------


def attempt(library, start, words, expect, plan, keep_names=False):
    """Returns the calls that the command made."""
    with tempfile.TemporaryDirectory() as scratch:
        shutil.copytree(start, Path(scratch, "disk"))
        disk = FaultyDisk(library, Path(scratch, "disk"))
        disk.plan(**plan)
        done = run(disk.root, words, disk.env())
        calls = disk.calls()
        moment = "before"
        try:
            assert done.returncode in ((0, 3) if plan else (0,)), done.returncode
            expect(disk.root, done)
            left = [path.name for path in disk.root.glob(".*")]
            assert not left, f"temporary files remain: {left}"
            moment = "after"
            disk.cut_power(keep_names)
            expect(disk.root, done)
        except AssertionError as error:
            call = calls[plan["fail"] - 1] if plan else "no call"
            raise AssertionError(f"{plan}, {call} failed, {done.stderr.strip()!r}; "
                                 f"{moment} the power failure: {error}") from None
    return calls


def sweep(library, prepare, words, expect):
    with tempfile.TemporaryDirectory() as start:
        prepare(Path(start))
        count = len(attempt(library, start, words, expect, {}))
        assert count >= 2, "the calls are not intercepted"
        step = 4 if sys.argv[4:] == ["some"] else 1
        for call in range(min(step, count), count + 1, step):
            variants = (itertools.product(ERRORS, (False, True), (False, True))
                        if sys.argv[4:] == ["all"] else
                        [(ERRORS[call % len(ERRORS)], False, False)])
            for error, evict, keep_names in variants:
                attempt(library, start, words, expect,
                        {"fail": call, "error": error, "evict": evict}, keep_names)
    return count


def main():
    number = failed = 0
    with tempfile.TemporaryDirectory() as scratch:
        library = build_library(scratch)
        for number, (name, *scenario) in enumerate(list_scenarios(Path(scratch)), 1):
            try:
                print(f"ok {number} - {name}: {sweep(library, *scenario)} calls",
                      flush=True)
            except AssertionError as error:
                failed += 1
                print(f"# {error}\nnot ok {number} - {name}", flush=True)
    print(f"1..{number}")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())

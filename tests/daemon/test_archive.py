#!/usr/bin/env python3
"""test_archive.py: series, history, snapshots and compaction of a directory.

Usage: test_archive.py BUILD [STRIDE] [CASE...]. Prints TAP.
"""

import json
import os
import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from command_faults import sweep
from harness import NAMES, run_program, tap
from test_merge import (
    HEAD,
    STRIDE,
    kept_versions,
    merge,
    qres,
    records,
    refused,
    rows,
    stamp,
    store,
    text,
    write_log,
)

DAY_S = 86400
WAITING = {"env": os.environ | {"QRES_LOCK_WAIT": "600"}}


def put(root, name, content):
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).write_text(content)


def day(number):
    return range(24 * number, 24 * number + 24)


def span(first, end):
    return f"--from {stamp(first)} --to {stamp(end)}"


def archive(root, days=3):
    for number in range(days):
        put(root, f"in/{number:02}.csv", HEAD + rows(day(number)))
    qres(root, "compress -q -r in -o arc")


def table(root, path="arc"):
    done = qres(root, f"cat --jsonl {path}")
    assert not done.stderr, done
    return [json.loads(line) for line in done.stdout.splitlines()]


def files(root, path="arc"):
    return {one.relative_to(root): one.read_bytes()
            for one in (root / path).rglob("*.qres")}


def history(root, path):
    return json.loads(qres(root, f"merge {path} --history --json").stdout)


def days_later(count):
    now = int(time.time())
    return {"env": os.environ | {"QRES_CLOCK": f"{now},{now + count * DAY_S},1"}}


# ---- series -----------------------------------------------------------------

def a_replacement_keeps_other_sensors(root):
    """By any name and type, also if the sensors share no timestamp."""
    for name, (own, other), shift in (("sensor", "ab", 0), ("kind", "ab", 100),
                                      ("node_id", "12", 100), ("depth", "15", 0),
                                      ("sensor", ("007", "7"), 0)):
        head, form = f"time,{name},v\n", "{t},%s,{h}.5\n"
        others = rows(range(shift, shift + 24), form % other)
        store(root, "a", head + rows(range(24), form % own) + others)
        put(root, "b.csv", head + rows(range(24), "{t}," + own + ",0.25\n"))
        refused(root, f"merge a.qres b.csv --replace {span(0, 200)}", 2,
                f"keep them with --key '{name}'")
        for words in "", span(0, 200):
            merge(root, f"a.qres b.csv --replace --key {name} {words}")
            assert text(root).count("0.25") == 24 and len(records(root)) == 48, name
            assert set(others.splitlines()) < set(text(root).splitlines()), name
        assert merge(root, f"a.qres --delete --where {name}={own}")["rows"] == 24
        assert text(root) == head + others, name


def an_update_keeps_the_sensor_of_a_row(root):
    head = "time,sensor,status,v\n"
    store(root, "a", head + rows(range(24), "{t},a,ok,{h}.5\n"))
    for new in rows([3], "{t},b,ok,1.5\n"), rows([3, 30], "{t},b,ok,1.5\n") + rows(
            [4], "{t},a,ok,1.5\n"):
        put(root, "b.csv", head + new)
        refused(root, "merge a.qres b.csv --update", 2, "--key 'sensor'")
    assert merge(root, "a.qres b.csv --key sensor")["rows"] == 26
    put(root, "b.csv", head + rows([5], "{t},a,faulty,1.5\n"))
    assert merge(root, "a.qres b.csv --update")["deleted_rows"] == 1
    put(root, "b.csv", head + rows([6], "{t},c,ok,1.5\n"))
    assert merge(root, "a.qres b.csv --key time")["rows"] == 26


def sites_in_plain_directories_are_series(root):
    for site, rain, days in ("north", 1, 3), ("south", 2, 2):
        for number in range(days):
            put(root, f"in/{site}/{number}.csv", HEAD + "".join(
                f"{stamp(hour)},{rain * (hour % 24 > 19)}\n" for hour in day(number)))
    qres(root, "compress -q -r in -o arc")
    assert merge(root, "arc --unique")["rows"] == 120
    refused(root, "merge arc --unique -o all.qres", 2, "another sensor")
    for number in 0, 2:  # on the last day, only one site has rows
        put(root, "fix.csv", HEAD + rows(day(number)))
        for action in "--replace", "--update", "--unique":
            refused(root, f"merge arc fix.csv {action}", 2, "name the subdirectory")
    assert merge(root, "arc/north fix.csv --replace")["deleted_rows"] == 24


def consecutive_exports_may_repeat_their_edges(root):
    put(root, "fix.csv", HEAD + rows(range(20, 30), "{t},0.25\n"))
    for form in "{t},{h}.50\n", "{t},1.75\n":
        store(root, "d/a", HEAD + rows(range(26)))
        store(root, "d/b", HEAD + rows(range(24, 50), form))
        if "1.75" in form:
            refused(root, "merge d fix.csv --replace", 2, "their rows differ")
            refused(root, "merge d fix.csv --update", 2, "their rows differ")
        else:
            assert merge(root, "d fix.csv --update")["deleted_rows"] == 12
            assert merge(root, "d fix.csv --replace")["rows"] == 50


def a_deletion_selects_partitions_and_listed_files(root):
    for site in "ns":
        for number in range(3):
            store(root, f"d/site={site}/{number}", "time,id,v\n" + rows(
                day(number), "{t},1,{h}\n{t},2,{h}\n"))
    before = table(root, "d")
    report = merge(root, f"d --delete --where site=s --where id=2.0 {span(12, 36)}")
    assert (report["deleted_rows"], report["changed_files"]) == (24, 2), report
    assert table(root, "d") == [
        row for row in before if (row["site"], row["id"]) != ("s", 2)
        or not 12 <= row["v"] < 36]
    assert merge(root, "d/site=n/0.qres --delete --where site=s")["deleted_rows"] == 0
    for words, said in (("--where ids=1 --delete", "unknown column"),
                        ("--where id --delete", "COLUMN=VALUE"),
                        ("--where id=1 --unique", "--delete"),
                        ("--delete --key id", "--where")):
        refused(root, f"merge d {words}", 2, said)
    listed = "d/site=n/0.qres d/site=n/1.qres"
    assert merge(root, f"{listed} --delete {span(12, 60)}")["deleted_rows"] == 72
    assert len(table(root, "d")) == len(before) - 96
    merge(root, "d --undo")
    assert len(table(root, "d")) == len(before) - 24


# ---- history ----------------------------------------------------------------

def changes_are_undone_in_order(root):
    archive(root)
    (root / "arc/00.qres").chmod(0o640)
    inode, states = (root / "arc/00.qres").stat().st_ino, []
    put(root, "fix.csv", HEAD + rows([44], "{t},99.5\n"))
    put(root, "new.csv", HEAD + rows([80]))
    for line in (f"arc --delete {span(12, 36)}", "arc fix.csv --update",
                 f"arc/02.qres --delete --from {stamp(60)}", "arc/02.qres new.csv"):
        states.append(files(root))
        assert merge(root, line)["keeps_previous"], line
    for line in (f"arc --delete {span(12, 36)}", "arc fix.csv --update",
                 "arc fix.csv --replace", "arc/01.qres fix.csv --update --time time",
                 "arc --unique"):
        assert merge(root, line)["changed_files"] == 0, line
    changes = history(root, "arc")
    assert [(one["action"], one["files"], one["removed_rows"], one["added_rows"])
            for one in changes] == [("merge", 1, 0, 1), ("delete", 1, 12, 0),
                                    ("update", 1, 1, 1), ("delete", 2, 24, 0)]
    assert changes[-1]["first_removed"] == stamp(12), changes
    assert sum(one["bytes"] for one in changes) == sum(
        one.stat().st_size for one in kept_versions(root))
    assert inode in {one.stat().st_ino for one in kept_versions(root)}
    refused(root, "merge arc/00.qres --undo", 4, "only 1 of the 2 files")
    refused(root, "merge arc --undo --dry-run", 0, "(merge) in 1 file")
    while states:
        merge(root, "arc --undo")
        assert files(root) == states.pop()
    refused(root, "merge arc --undo", 2, "nothing to undo")
    assert not list(root.rglob(".qres-undo"))
    assert (root / "arc/00.qres").stat().st_mode & 0o777 == 0o640


def a_repack_keeps_the_way_back(root):
    store(root, "a", HEAD + rows(range(48)))
    old = (root / "a.qres").read_bytes()
    merge(root, f"a.qres --delete --to {stamp(6)}")
    assert not merge(root, "a.qres --group 7")["keeps_previous"]
    merge(root, "a.qres --undo")
    assert (root / "a.qres").read_bytes() == old
    assert merge(root, "a.qres --group 7 --keep-previous")["keeps_previous"]
    merge(root, "a.qres --undo")
    assert (root / "a.qres").read_bytes() == old


def an_undo_loses_no_newer_rows(root):
    store(root, "a", HEAD + rows(range(48)))
    merge(root, f"a.qres --delete --to {stamp(6)}")
    write_log(root / "a.qres-tail", range(48, 50))
    refused(root, "merge a.qres --undo", 4, "lose newer rows")
    qres(root, "append a.qres -", input=rows([50]).encode())
    refused(root, "merge a.qres --undo --force", 4, "lose newer rows")
    merge(root, f"a.qres {kept_versions(root)[0]} --unique --sort")
    assert text(root) == HEAD + rows(range(51))


def an_undo_doubles_no_rows(root):
    archive(root)
    for path, form, is_old in (("arc", "{t},0.25\n", False),
                               ("arc", "{t},{h}.50\n", True),
                               ("arc/01.qres", "{t},{h}.50\n", False)):
        merge(root, f"{path} --delete {span(24, 48)}")
        store(root, "arc/later", HEAD + rows(day(3)))
        put(root, "again.csv", HEAD + rows(day(1), form))
        if is_old:
            os.utime(root / "again.csv", (0, 0))
        qres(root, "compress again.csv -o arc/again.qres")
        refused(root, f"merge {path} --undo", 4, "would double rows")
        (root / "arc/again.qres").unlink()
        merge(root, f"{path} --undo")
        assert len(table(root)) == 96


def the_undo_of_one_site_does_not_block_another(root):
    for site in "ns":
        store(root, f"d/{site}/a",
              HEAD + rows(day(0), "{t},{h}." + str(ord(site)) + "\n"))
    before = files(root, "d")
    for site in "ns":
        merge(root, f"d/{site} --delete {span(0, 24)}")
    for _ in "ns":
        merge(root, "d --undo")
    assert files(root, "d") == before


def changes_expire_after_seven_days(root):
    archive(root)

    def delete(hour, later):
        qres(root, f"merge arc --delete {span(hour, hour + 1)}", **days_later(later))
        return [one.get("first_removed") for one in history(root, "arc")]

    delete(1, 0)
    [kept] = kept_versions(root)
    kept.rename(kept.with_name("-".join(kept.name.split("-")[:4])))  # as in 0.7
    delete(25, 0)
    assert delete(49, 6) == [stamp(49), stamp(25), None]
    assert delete(49, 8) == delete(49, 99) == [stamp(49), None]
    assert delete(50, 99) == [stamp(50), None]
    assert delete(51, 0) == [stamp(51), stamp(50), None]  # the clock was set back
    before = files(root)
    assert "erased 3" in merge(root, "arc --discard-previous")["said"]
    assert files(root) == before and not list(root.rglob(".qres-undo"))


def a_corrected_file_stays_up_to_date(root):
    for output, options in (("-o arc", ""), ("", ""), ("-o arc", "--max-error 2")):
        shutil.rmtree(root / "arc", ignore_errors=True)
        shutil.rmtree(root / "in", ignore_errors=True)
        for number in range(3):
            put(root, f"in/{number}.csv", HEAD + rows(day(number)))
        path, daily = "arc" if output else "in", f"compress -r in {output} {options}"
        qres(root, daily)
        merge(root, f"{path} --delete {span(40, 50)} --discard-previous")
        merge(root, f"{path}/1.qres --group 5")
        before = files(root, path)
        assert qres(root, daily).stderr.count(b"up to date") >= 3
        qres(root, f"{daily} -f")
        assert files(root, path) == before and len(table(root, path)) == 62
        put(root, "in/2.csv", HEAD + rows(range(47, 80)))
        refused(root, f"{daily} -f", 3, "its input has changed since")


def hours(root, path):
    return [int(row["v"]) for row in table(root, path)]


def a_grown_source_brings_no_removed_row_back(root):
    whole = HEAD + rows(range(24, 60))
    edge = len(HEAD + rows(day(1)))
    for case, (compacts, size) in enumerate(
            (compacts, size) for compacts in (False, True)
            for size in (edge, edge - 1, edge + 7, edge + 22)):
        path = f"in{case}"
        target = f"{path}/0--1.qres" if compacts else f"{path}/1.qres"
        put(root, f"{path}/0.csv", HEAD + rows(day(0)))
        put(root, f"{path}/1.csv", whole[:size])
        qres(root, f"compress -r {path}")
        merge(root, f"{path} --delete {span(20, 30)}")
        if compacts:
            merge(root, f"{path} --compact")
        for end in 50, 60:
            put(root, f"{path}/1.csv", HEAD + rows(range(24, end)))
            refused(root, f"cat {path}", 4, "1.csv")
            refused(root, f"compress -r -f {path}", 3, "has grown since")
            for _ in range(2):
                qres(root, f"append {target} {path}/1.csv")
                qres(root, f"compress -r {path}")
                assert hours(root, path) == [*range(20), *range(30, end)], (case, end)
        assert len(history(root, path)) == 1 + compacts


def the_daily_compression_keeps_appended_rows(root):
    archive(root)
    put(root, "more.csv", HEAD + rows(day(3)))
    qres(root, "append arc/02.qres more.csv")
    for line in "--dry-run", "--compact":
        merge(root, f"arc --compact {line}")
        for words in "", "-f":
            qres(root, f"compress -r in -o arc {words}")
            assert hours(root, "arc") == list(range(96))


def a_part_of_a_change_is_undone_on_request(root):
    archive(root)
    merge(root, f"arc --delete {span(20, 30)}")
    put(root, "more.csv", HEAD + rows([80]))
    qres(root, "append arc/01.qres more.csv")
    refused(root, "merge arc --undo --force", 4, "would lose newer rows")
    refused(root, "merge arc/00.qres --undo", 4, "only this part with --force")
    merge(root, "arc/00.qres --undo --force")
    assert len(table(root)) == 72 - 6 + 1
    (root / "arc/01.qres").rename(root / "arc/one.qres")
    refused(root, "merge arc --undo --force", 4, "removed or renamed")


def corrections_as_spreadsheets_save_them(root):
    archive(root)
    put(root, "fix.csv", HEAD + f"{stamp(5)},0.25\n,\n\n")
    assert merge(root, "arc fix.csv --update")["deleted_rows"] == 1
    put(root, "fix.csv", f"TIME,V,\n{stamp(6)},0.75,\n")
    assert merge(root, "arc fix.csv --update")["deleted_rows"] == 1
    assert table(root)[5:7] == [{"time": stamp(5), "v": 0.25},
                                {"time": stamp(6), "v": 0.75}]
    refused(root, "merge arc --delete --where v=1.5 --where v=2.5", 2, "one value at")


# ---- compaction -------------------------------------------------------------

def compaction_keeps_the_rows_and_can_be_undone(root):
    archive(root, 12)
    before, old = table(root), files(root)
    refused(root, "merge arc --compact --dry-run", 0, "no longer be restored singly")
    assert b"restored singly" in b" ".join(qres(root, "merge --help").stdout.split())
    merge(root, "arc --compact")
    assert [one.name for one in files(root)] == ["00--11.qres"]
    assert merge(root, "arc --compact")["changed_files"] == 0
    for words in "", "-f":
        qres(root, f"compress -r in -o arc {words}")
        assert table(root) == before and len(files(root)) == 1
    put(root, "in/12.csv", HEAD + rows(day(12)))
    qres(root, "compress -r in -o arc")
    merge(root, "arc --compact")
    merge(root, f"arc --delete {span(0, 24)}")
    qres(root, "compress -r in -o arc")
    assert [one.name for one in files(root)] == ["00--12.qres"]
    assert text(root, "arc/00--12") == HEAD + rows(range(24, 13 * 24))
    put(root, "in/05.csv", HEAD + rows(day(5), "{t},0.25\n"))
    refused(root, "compress -r in -o arc -f", 3, "joined it into 00--12.qres")
    for _ in range(3):
        merge(root, "arc --undo")
    (root / "arc/12.qres").unlink()
    assert files(root) == old


def compaction_leaves_other_sensors_and_dialects(root):
    for number in range(4):
        for sensor in "ab":
            store(root, f"d/twins/{number}{sensor}", HEAD + rows(day(number)))
        store(root, f"d/mixed/{number}", HEAD + rows(day(number)) if number < 2 else
              "time;v\n" + rows(day(number), "{t};{h},5\n"))
        store(root, f"d/gains/{number}",
              f"# gain={number}\n" + HEAD + rows(day(number)))
        store(root, f"d/order/{(9 + number) % 11}", HEAD + rows(day(number)))
    for path in root.glob("d/twins/*.csv"):
        path.unlink()
    before = sorted(map(str, table(root, "d")))
    merge(root, "d --compact")
    assert sorted(str(one) for one in files(root, "d") if "--" in one.name) == [
        "d/mixed/0--1.qres", "d/mixed/2--3.qres", "d/order/9--1.qres"]
    assert sorted(map(str, table(root, "d"))) == before
    # The texts beside the joined files do not return either.
    merge(root, f"d --delete {span(0, 24)}")
    qres(root, "compress -r d")
    assert len(table(root, "d")) == len(before) * 3 // 4
    refused(root, "merge d/order/9--1.qres --compact", 2, "not a directory")
    refused(root, "merge d --compact --unique", 2, "no other change")


def compacted_files_are_not_made_again(root):
    for number in range(3):
        put(root, f"in/{number}.csv", HEAD + rows(day(number)))
    qres(root, "compress -r in")
    merge(root, "in --compact")
    qres(root, "compress -f in/0.csv in/1.csv")
    (root / "in/0--2.qres").rename(root / "in/june.qres")
    qres(root, "compress -r in")
    assert hours(root, "in") == list(range(72))
    put(root, "in/1.csv", HEAD + rows(day(1), "{t},0.25\n"))
    refused(root, "cat in", 4, "has changed since it was compacted")


def faults_leave_all_or_none_of_a_compaction(root):
    archive(root)
    before = table(root)
    for line in "merge arc --compact", "merge arc --undo":
        old = files(root)
        runs = sweep(root, *line.split(), stride=STRIDE)
        new = files(next(runs).root)
        for run in runs:
            done = run_program("qres", "cat", "--jsonl", "arc", cwd=run.root)
            assert "interrupted" in done.stderr or table(run.root) == before, run
            done = run_program("qres", "cat", "--jsonl", "--partial", "arc",
                               cwd=run.root)
            assert done.stdout.count("\n") <= len(before), run
            qres(run.root, "merge arc --delete --to 2000-01-01")
            assert files(run.root) in ([new] if run.status == 0 else [old, new]), run
        qres(root, line)


# ---- concurrent readers and writers -----------------------------------------

def readers_see_all_of_a_change_or_none(root):
    for site in range(30):
        store(root, f"d/site={site}/x", HEAD + rows(range(9)))
        store(root, f"d/site={site}/y", HEAD + rows(range(9, 18)))
    for path in root.glob("d/*/*.csv"):
        path.unlink()
    put(root, "fix.csv", "site," + HEAD + "".join(
        f"{site},{stamp(1)},0.25\n" for site in range(20, 40)))
    lines = [f"--delete {span(3, 12)}", "--undo", "fix.csv --update", "--undo",
             "--compact", "--undo"] * (1 if STRIDE > 1 else 9)
    seen = set()
    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(lambda: [qres(root, f"merge d {line}", **WAITING)
                                      for line in lines])
        while not writer.done():
            done = run_program("qres", "cat", "d", cwd=root, **WAITING)
            assert done.returncode == 0 or "open" in done.stderr, done
            if done.returncode == 0:
                seen.add((done.stdout.count("\n") - 1, done.stdout.count("0.25")))
        writer.result()
    assert seen and seen <= {(540, 0), (270, 0), (550, 20)}, seen


def merges_of_a_directory_wait_for_each_other(root):
    archive(root)
    lines = [f"merge arc --delete {span(hour, hour + 1)}" for hour in range(0, 72, 9)]
    lines += [f"merge arc/01.qres --delete {span(hour, hour + 1)}" for hour in (25, 26)]
    with ThreadPoolExecutor(len(lines)) as pool:
        list(pool.map(lambda line: qres(root, line, **WAITING), lines))
    assert len(table(root)) == 62 and len(history(root, "arc")) == 10
    for _ in lines:
        merge(root, "arc --undo")
    assert len(table(root)) == 72


CASES = (
    a_replacement_keeps_other_sensors,
    an_update_keeps_the_sensor_of_a_row,
    sites_in_plain_directories_are_series,
    consecutive_exports_may_repeat_their_edges,
    a_deletion_selects_partitions_and_listed_files,
    changes_are_undone_in_order,
    a_repack_keeps_the_way_back,
    an_undo_loses_no_newer_rows,
    an_undo_doubles_no_rows,
    the_undo_of_one_site_does_not_block_another,
    changes_expire_after_seven_days,
    a_corrected_file_stays_up_to_date,
    a_grown_source_brings_no_removed_row_back,
    the_daily_compression_keeps_appended_rows,
    a_part_of_a_change_is_undone_on_request,
    corrections_as_spreadsheets_save_them,
    compaction_keeps_the_rows_and_can_be_undone,
    compaction_leaves_other_sensors_and_dialects,
    compacted_files_are_not_made_again,
    faults_leave_all_or_none_of_a_compaction,
    readers_see_all_of_a_change_or_none,
    merges_of_a_directory_wait_for_each_other,
)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=tap.temporary_directory))

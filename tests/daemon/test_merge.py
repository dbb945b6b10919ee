#!/usr/bin/env python3
"""test_merge.py: qres merge and append --add-columns.

Usage: test_merge.py BUILD [STRIDE] [CASE...]. Prints TAP.
"""

import fcntl
import json
import os
import random
import shutil
import sys
import time
from collections import Counter

from command_faults import sweep
from harness import COUNT, NAMES, ROOT, run_program, tap

os.environ["QRES_LOCK_WAIT"] = "0"  # test_locks.py covers the wait

STRIDE = COUNT or 3
HEAD = "time,v\n"
TYPED = ROOT / "tests/compat/released/0.4/stored/python/widened.qres"


def qres(root, line, status=0, **options):
    done = run_program("qres", *line.split(), cwd=root, text=False, **options)
    assert done.returncode == status, done
    return done


def merge(root, line):
    done = qres(root, f"merge --json {line}")
    return json.loads(done.stdout) | {"said": done.stderr.decode()}


def text(root, name="a", encoding="utf-8"):
    return qres(root, f"decompress {name}.qres -o -").stdout.decode(encoding)


def records(root, name="a"):
    done = run_program("qres", "cat", "--jsonl", f"{name}.qres", cwd=root)
    return [json.loads(line) for line in done.stdout.splitlines()]


def store(root, name, content, options="", encoding="utf-8"):
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / f"{name}.csv").write_bytes(content.encode(encoding))
    qres(root, f"compress -f {name}.csv {options}")


def stamp(hour):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(1748736000 + 3600 * hour))


def rows(hours, form="{t},{h}.50\n"):
    return "".join(form.format(t=stamp(hour), h=hour) for hour in hours)


def refused(root, line, status, words, **options):
    def files():
        return {path: path.read_bytes() for path in root.rglob("*") if path.is_file()}
    before = files()
    said = qres(root, line, status, **options).stderr.decode()
    assert words in said, said
    assert files() == before, line


def a_repack_that_enlarges_names_the_remedy(root):
    store(root, "a", (ROOT / "samples/jena.csv").read_text(), "--level best")
    assert b"--level best" in qres(root, "merge a.qres").stderr
    assert b"--level best" not in qres(root, "merge a.qres").stderr


def repacking_gives_the_size_of_one_write(root):
    head, *lines = (ROOT / "samples/jena.csv").read_text().splitlines(True)
    store(root, "once", head + "".join(lines))
    store(root, "a", head + "".join(lines[:400]))
    for first in range(400, len(lines), 400):
        qres(root, "append a.qres -", input="".join(lines[first:first + 400]).encode())
    (root / "a.qres").chmod(0o640)
    (root / "link.qres").symlink_to("a.qres")
    report = merge(root, "link.qres --sort --unique")
    assert report["keeps_text"] and not report["said"], report
    assert (root / "a.qres").read_bytes() == (root / "once.qres").read_bytes()
    assert (root / "a.qres").stat().st_mode & 0o777 == 0o640


FORMATS = (
    ("Station Köln\r\ntime;v\r\n;°C\r\n", "{t};{h},5\r\n", "cp1252"),
    ("\ufefftime\tv\n", "{t}\t{h}.5\n", "utf-16-le"),
    ("time,v\r", "{t},{h}.5\r", "utf-8"),
    ("time,v,note\n", '{t},{h}.5,"a,\n""b"""\n', "utf-8"),
    ("               time       v\n", "{t} {h:5}.5\n", "utf-8"),
    ("", '{{"time": "{t}", "v": {h}.5, "id": "007"}}\n', "utf-8"),
)


def rows_keep_their_syntax_and_encoding(root):
    for head, form, encoding in FORMATS:
        store(root, "a", head + rows(range(30, 60), form), "--group 7", encoding)
        store(root, "b", head + rows(range(40), form), "", encoding)
        report = merge(root, "a.qres b.qres b.csv --sort --unique")
        assert text(root, "a", encoding) == head + rows(range(60), form), form
        assert report["duplicate_rows"] == 50 and not report["keeps_text"], report
        assert "no longer restores" in report["said"], report
        before = records(root)
        store(root, "c", "time,w\n" + rows(range(60, 64), "{t},{h}\n"))
        assert merge(root, "a.qres c.qres")["added_columns"] == 1, form
        assert records(root)[:60] == [row | {"w": None} for row in before], form


def rows_that_depend_on_earlier_ones_are_normalised(root):
    for content in (
            HEAD + rows(range(30, 60)) + "v,time\n" + rows(range(30), "{h}.50,{t}\n"),
            json.dumps([{"time": stamp(-i), "v": i} for i in range(60)], indent=1)):
        store(root, "a", content)
        before = records(root)
        assert merge(root, "a.qres")["keeps_text"] and text(root) == content
        merge(root, "a.qres --sort")
        assert len(before) == 60
        assert records(root) == sorted(before, key=lambda row: row["time"])


def random_edits_match_a_model(root):
    for seed in range(12 if STRIDE > 1 else 200):
        rng = random.Random(seed)
        parts = [[(rng.randrange(low, low + size), rng.randrange(2))
                  for _ in range(2 * size)]
                 for low, size in ((0, 200), (rng.randrange(90), 20), (150, 9))]
        is_swapped = rng.random() < 0.5
        for name, part in zip("abc", parts):
            form = "{1},{0}\n" if is_swapped and name == "b" else "{0},{1}\n"
            store(root, name, form.format("time", "v") + "".join(
                form.format(stamp(hour), v) for hour, v in part), "--group 64")
        span = f"--from {stamp(40)} --to {stamp(155)}"
        words = ("", f"--delete {span}", f"--replace {span}", "--replace")[seed % 4]
        spans = [(40, 154)] if span in words else [
            (min(part)[0], max(part)[0]) for part in parts[1:] if words]
        expected = [row for i, part in enumerate(parts) for row in part
                    if i and "delete" not in words
                    or not any(low <= row[0] <= high for low, high in spans)]
        words += rng.choice(("", " --sort")) + rng.choice(("", " --unique"))
        if "unique" in words:
            expected = list(dict.fromkeys(expected))
        if "sort" in words or "replace" in words:
            expected.sort(key=lambda row: row[0])
        line = f"-f a.qres b.qres c.csv --group 50 {words}"
        stored, new = (Counter(hour for part in some for hour, _ in part)
                       for some in (parts[:1], parts[1:]))
        if seed % 4 == 3 and any(low <= hour <= high for hour in stored - new
                                 for low, high in spans):
            refused(root, f"merge {line}", 2, "--from")
            continue
        merge(root, line)
        assert text(root) == HEAD + "".join(
            f"{stamp(hour)},{v}\n" for hour, v in expected), (seed, words)


def malformed_rows_survive(root):
    wide = f"{stamp(99)},1,2"
    odd = f"logger restarted\n{wide}\n,7\n"
    content = HEAD + rows(range(40, 80)) + odd + rows(range(40))[:-1]
    store(root, "a", content)
    assert merge(root, "a.qres")["keeps_text"] and text(root) == content
    report = merge(root, f"a.qres --sort --delete --to {stamp(5)} -o s.qres")
    assert text(root, "s") == HEAD + rows(range(5, 80)) + odd
    assert "kept 3 rows without a valid timestamp" in report["said"], report
    store(root, "b", "time,w,v\n" + rows([80], "{t},1,2\n"))
    merge(root, "a.qres b.csv --unique -o m.qres")
    qres(root, "append a.qres b.csv --add-columns")
    form = "{t},{h}.50,\n"
    assert text(root) == text(root, "m") == (
        "time,v,w\n" + rows(range(40, 80), form) + f'logger restarted\n"{wide}"\n,7,\n'
        + rows(range(40), form) + f"{stamp(80)},2,1\n"), text(root)


def settings_survive(root):
    draw = random.Random(1)  # regular values are smaller without a bound
    lines = [f"01/02/2025 00:{i:02},{draw.uniform(0, 27):.3f},{i}" for i in range(60)]
    store(root, "a", "at,v,n\n" + "\n".join(lines).replace(" ", "_") + "\n",
          "--max-error v=0.1 --column-types n=text --time-format %m/%d/%Y_%H:%M")
    store(root, "b", "w,at,v\n1,01/02/2025_01:00,0.123\n")
    before = records(root)
    merge(root, "a.qres b.csv")
    merge(root, "a.qres --delete --to 2025-01-02T00:10")
    *kept, last = records(root)
    assert kept == [row | {"w": None} for row in before[10:]] and kept[0]["n"] == "10"
    assert last["v"] == 0.123
    assert b'"bound": 0.1000' in qres(root, "info --json a.qres").stdout
    qres(root, "verify a.qres")


def an_empty_table_stays_usable(root):
    store(root, "a", HEAD + rows(range(9)), "--column-types v=text")
    assert merge(root, "a.qres --delete --from 2000-01-01")["rows"] == 0
    merge(root, "a.qres --sort")
    assert text(root) == HEAD
    merge(root, "a.qres a.csv --replace")
    assert text(root) == HEAD + rows(range(9)) and records(root)[0]["v"] == "0.50"


def join_accepts_qres_files(root):
    store(root, "a", HEAD + rows(range(9)))
    store(root, "b", HEAD + rows(range(9, 20)))
    qres(root, "compress a.qres b.csv --join --source f -o c.qres")
    assert text(root, "c") == ("time,v,f\n" + rows(range(9), "{t},{h}.50,a.qres\n")
                               + rows(range(9, 20), "{t},{h}.50,b.csv\n"))


def errors_change_nothing(root):
    store(root, "a", HEAD + rows(range(500)), "--group 100")
    store(root, "b", "x,y\n1,2\n3,4\n")
    store(root, "dates", "day,v\n01/02/2025,1\n01/02/2025,2\n")
    data = bytearray((root / "a.qres").read_bytes())
    (root / "cut.qres").write_bytes(data[:len(data) // 2])
    data[len(data) // 2] ^= 1
    (root / "bad.qres").write_bytes(data)
    for line, status, words in (
            ("a.qres --delete", 2, "requires a time range"),
            ("a.qres --from 2025-06-02", 2, "whether to delete"),
            ("a.qres --delete --from 2025-06-02 --to 2025-06-02", 2, "is empty"),
            ("a.qres --delete --to soon", 2, "invalid --to"),
            ("a.qres --replace", 2, "requires new rows"),
            ("a.qres ./a.qres", 2, "only once"),
            ("a.qres -", 2, "pipe"),
            ("a.csv", 2, "in place"),
            ("a.qres a.csv -fo a.csv", 2, "in place"),
            ("a.qres -o b.qres", 3, "exists"),
            ("a.qres none.csv", 3, "none.csv"),
            ("a.qres b.csv", 4, "no columns in common"),
            ("b.qres --sort", 2, "timestamp column"),
            ("dates.qres --sort", 2, "--time-format"),
            ("cut.qres", 4, "truncated"),
            ("a.qres cut.qres", 4, "cut.qres"),
            ("bad.qres", 4, "bad.qres"),
            ("a.qres bad.qres", 4, "bad.qres")):
        refused(root, f"merge {line}", status, words)
    refused(root, "merge a.qres a.csv", 3, "temporary",
            env=os.environ | {"TMPDIR": str(root / "none")})


def new_rows_take_the_formats_of_the_target(root):
    store(root, "comma", "time;v;w\n" + rows([9], "{t};1,5;2\n"))
    for line in ("merge a.qres comma.csv", "append a.qres comma.csv --add-columns"):
        store(root, "a", HEAD + rows(range(9)))
        qres(root, line)
        assert records(root)[-1] == {"time": stamp(9), "v": 1.5, "w": 2}, line
    store(root, "dmy", "day,v\n13/02/2025,1\n14/02/2025,2\n")
    store(root, "mdy", "day,v\n02/15/2025,1\n02/16/2025,2\n")
    merge(root, "dmy.qres mdy.qres")
    assert text(root, "dmy").endswith("14/02/2025,2\n15/02/2025,1\n16/02/2025,2\n")


def likely_mistakes_delete_nothing(root):
    for unit, bound in ((1, "--from 2026"), (1, "--from 20260101"),
                        (1000, "--from 1750000003")):
        store(root, "a", HEAD + "".join(f"{(1750000000 + i) * unit},{i}\n"
                                        for i in range(9)))
        refused(root, f"merge a.qres --delete {bound}", 2, "Unix time")
    assert merge(root, "a.qres --delete --from 1750000003000")["rows"] == 3
    store(root, "a", HEAD + rows(range(200)))
    store(root, "b", HEAD + "2000-01-01T00:00:00,0\n" + rows(range(190, 200)))
    refused(root, "merge a.qres b.csv --replace", 2, "no new row replaces")
    assert merge(root, f"a.qres b.csv --replace --from {stamp(9)}")["rows"] == 20
    for content, words in ((HEAD, "no new row"),
                           ("Zeit,v\n" + rows(range(9)), "lack the timestamp column")):
        (root / "b.csv").write_text(content)
        refused(root, f"merge a.qres b.csv --replace --from {stamp(0)}", 4, words)


def a_deletion_is_named_and_can_be_tried(root):
    store(root, "a", "v,at\n" + rows(range(9), "{h},{t}+02:00\n"))
    line = f"a.qres --delete --from {stamp(2)} --to {stamp(5)}"
    refused(root, f"merge {line} -q --dry-run", 0,
            f'deleted 3 rows by "at", from {stamp(2)}+02:00 through {stamp(4)}+02:00')
    refused(root, f"merge {line} --dry-run -o b.qres", 0, "dry run")
    refused(root, f"merge {line} --dry-run -o a.qres", 3, "exists")
    tried, done = merge(root, f"{line} --dry-run"), merge(root, line)
    assert tried | {"dry_run": False, "keeps_previous": True,
                    "said": done["said"]} == done, (tried, done)
    assert (done["time_column"], done["last_deleted"]) == ("at", f"{stamp(4)}+02:00")
    store(root, "a", HEAD + rows(range(3)))
    write_log(root / "a.qres-tail", range(3, 9))
    refused(root, f"merge {line} --dry-run", 0, "deleted 3 rows")


def doubtful_zones_delete_nothing(root):
    store(root, "a", HEAD + rows(range(10, 13), "{t}+02:00,{h}\n"))
    store(root, "b", HEAD + rows([10], "{t},99\n"))
    for line in ("a.qres b.csv --replace", "a.qres b.qres --update",
                 "b.qres a.csv --replace", f"b.qres --delete --to {stamp(13)}+02:00"):
        refused(root, f"merge {line}", 2, "UTC offset")
    merge(root, f"a.qres --delete --to {stamp(11)}")
    refused(root, "merge a.qres b.csv --sort", 2, "UTC offset")
    merge(root, "-f a.qres b.csv")
    assert {row["v"] for row in records(root)} == {11, 12, 99}


def rows_keep_their_times_or_are_refused(root):
    seconds, milliseconds = (
        [f"{(1750000000 + 60 * i) * unit},{i}\n" for i in range(20)]
        for unit in (1, 1000))
    store(root, "d/s", HEAD + "".join(seconds))
    store(root, "d/ms", HEAD + "".join(milliseconds))
    store(root, "days", HEAD + "20250613,1\n20250614,2\n20250615,3\n")
    midnights = [f"{1749772800 + 86400 * i},{i + 1}\n" for i in range(3)]
    for line, expected in (("merge -f d", milliseconds * 2),
                           ("merge -f d/s.qres d/ms.csv", seconds * 2),
                           ("merge -f d/ms.qres d/s.csv --replace", milliseconds),
                           ("compress -f --join d/s.csv d/ms.csv", seconds * 2),
                           ("merge -f d/s.qres days.csv", seconds + midnights)):
        qres(root, f"{line} -o j.qres")
        assert text(root, "j") == HEAD + "".join(expected), line
    for lines in (seconds + milliseconds[:2], seconds + milliseconds):
        store(root, "m", HEAD + "".join(lines), "--group 20" * (len(lines) < 40))
        refused(root, "merge m.qres --delete --to 2020-01-01", 2, "mix units")
    report = merge(root, "m.qres --delete --to 2020-01-01 --time-format %3s")
    assert report["rows"] == 20
    store(root, "a", HEAD + "06/11/2025 10:00,1\n06/13/2025 10:00,2\n")
    merge(root, "a.qres --delete --from 2025-06-12")
    assert merge(root, "a.qres --delete --to 2025-06-12")["rows"] == 0


def doubtful_columns_delete_nothing(root):
    content = "sent,end,v\n" + "".join(
        f"{stamp(hour)},{stamp(hour + 4)},1\n" for hour in range(9))
    store(root, "a", content)
    store(root, "b", content, "--time end")
    store(root, "c", content, "--time sent")
    for inputs in ("a.qres", "-f c.qres b.qres"):
        refused(root, f"merge {inputs} --delete --to {stamp(5)}", 2, " --time")
    assert 'instead of "end"' in merge(root, "-f c.qres b.qres")["said"]
    assert merge(root, f"a.qres --delete --to {stamp(5)} --time end")["rows"] == 8
    content = "sent,time,v\n" + "".join(
        f"{stamp(99 + i)},{stamp(i * 7 % 12)},1\n" for i in range(12))
    store(root, "b", content)
    refused(root, f"merge b.qres --delete --to {stamp(5)}", 2, '"sent" or "time"')
    store(root, "a", "sent,time,v\n" + rows(range(20), stamp(50) + ",{t},0\n"))
    assert merge(root, "a.qres b.csv --update")["deleted_rows"] == 12
    store(root, "a", "iso_time,timestamp\n" + "".join(
        f"{stamp(i)}Z,{1748736000 + 3600 * i}\n" for i in range(9)))
    assert merge(root, f"a.qres --delete --to {stamp(5)}")["rows"] == 4


def timed_rows(head, *hours):
    return head + "".join(",".join(map(stamp, row)) + ",1\n" for row in hours)


def any_rival_requires_a_choice(root):
    """Also the end of an interval, and a rival that would select the same rows."""
    for names, delays in (("start,end", (0, 4)), ("end,start", (4, 0)),
                          ("Valid From (UTC),Valid To (UTC)", (0, 4)),
                          ("t0,t1", (0, 4)), ("sent,seen,stored", (0, 2, 1)),
                          ("contract_start,contract_end,read_at", (0, 4, 2))):
        head = names + ",v\n"
        hours = [[start + delay for delay in delays] for start in range(0, 16, 4)]
        store(root, "a", timed_rows(head, *hours))
        for words in f"--delete --to {stamp(3)}", "a.csv --update", "a.csv --replace":
            refused(root, f"merge a.qres {words}", 2, "as in --time '")
        merge(root, f"a.qres --delete --to {stamp(3)} --time {delays.index(0)}")
        # The choice is stored.
        assert merge(root, f"a.qres --delete --to {stamp(7)}")["deleted_rows"] == 1
        assert text(root) == timed_rows(head, *hours[2:])


def an_update_replaces_only_its_rows(root):
    for head, form, encoding in FORMATS:
        fixed = form.replace("5\r", "7\r").replace(".5", ".7")
        store(root, "a", head + rows(range(96), form), "--group 40", encoding)
        store(root, "b", head + rows([92, 96, 1] * 3, fixed), "", encoding)
        report = merge(root, "a.qres b.qres --update" + " --key id" * ("id" in form))
        assert report["deleted_rows"] == 2, report
        assert text(root, "a", encoding) == head + "".join(
            rows([hour], fixed if hour in (1, 92, 96) else form) for hour in range(97))
    refused(root, "merge a.qres b.csv --replace", 2, "keep such rows with --update")


def an_update_tells_sensors_apart(root):
    store(root, "a", "time,site,n,v\n" + rows(
        range(4), "{t},x,1,0\n{t},x,10,0\n{t},y,1,0\n{t},x,,0\n"))
    store(root, "b", "n,site,time,v\n" + rows([1, 2], '1.0,"x",{t},5\n'))
    store(root, "c", "time,site,n,v\n" + rows(
        [2], "{t},x,1,6\n{t},x,NA,7\n{t},z,1,8\n"))
    store(root, "d", HEAD + rows([1, 2]) + ",1\n")
    for line, status, words in (
            ("b.csv --replace", 2, "--key 'site'"),
            ("b.csv c.csv --key site,n", 2, "two new rows differ"),
            ("b.csv --update", 2, "both row 5 and row 6"),
            ("b.csv --key n", 2, "both row 5 and row 7"),
            ("b.csv --key sight", 2, "unknown column"),
            ("b.csv --update --replace", 2, "cannot be combined"),
            ("d.csv --key n", 4, "lacks the key"),
            ("d.csv --update", 4, "no valid timestamp"),
            ("--update", 2, "requires new rows")):
        refused(root, f"merge a.qres {line}", status, words)
    merge(root, "a.qres b.csv --key site,n")
    said = merge(root, "a.qres c.csv --key site,time,n --sort --unique")["said"]
    assert "added 1 row" in said, said
    assert "".join(str(row["v"]) for row in records(root)) == "00005000600780000"
    pair = [{"time": stamp(1), "site": site, "v": 0} for site in ("Köln", "Bonn")]
    store(root, "a", "".join(json.dumps(row) + "\n" for row in pair))
    store(root, "b", json.dumps(pair[0] | {"v": 1}, ensure_ascii=False) + "\n")
    merge(root, "a.qres b.qres --key site")
    assert [row["v"] for row in records(root)] == [1, 0]


def a_merge_removes_the_files_of_killed_ones(root):
    store(root, "a", HEAD + rows(range(9)))
    foreign = {".a.qres.backup", ".b.qres.qtmp-123456"}
    for name in foreign:
        (root / name).touch()
    found = 0
    for run in sweep(root, "merge", "a.qres", stride=STRIDE):
        if {path.name for path in run.root.glob(".*")} != foreign:
            found += 1
            merge(run.root, "a.qres")
            assert {path.name for path in run.root.glob(".*")} == foreign, run
    assert found


def the_only_copy_keeps_its_notes(root):
    day = "# gain=1\n" + HEAD + "s,degC\n" + rows(range(30))
    array = [{"time": stamp(i), "v": i} for i in range(30)]
    for content in (json.dumps({"site": "mill", "rows": array}),
                    day + day.replace("gain=1", "gain=2")):
        store(root, "a", content)
        refused(root, "merge a.qres --sort", 4, "would lose")
        assert merge(root, "a.qres --sort -fo c.qres")["rows"] in (30, 60)
    store(root, "b", "time,w\n" + rows(range(30, 35)))
    refused(root, "append a.qres b.csv --add-columns", 4, "would lose")
    store(root, "a", day + day)
    assert merge(root, "a.qres --unique")["rows"] == 30


def join_tells_rows_from_headers_in_tiny_files(root):
    one, two = rows([1]), rows([2])
    for first, second, expected in (
            (one, f"{HEAD}---,---\n{two}{HEAD}{two}",
             f"{one}{HEAD}{two}{two}"),
            (one, f"{HEAD}s,degC\n{two}" * 2, f"{one}{HEAD}s,degC\n{two}{two}"),
            ("time,v,w\n" + rows([1], "{t},1,2\n"), "time,v,w\n" + two[:-1],
             f"time,v,w\n{stamp(1)},1,2\n{two[:-1]},\n")):
        (root / "a.csv").write_bytes(first.encode())
        (root / "b.csv").write_bytes(second.encode())
        qres(root, "compress a.csv b.csv --join -fo a.qres")
        assert text(root) == expected, text(root)


def other_writers_are_excluded(root):
    store(root, "a", HEAD + rows(range(9)))
    for name, lock in (("a.qres", fcntl.lockf), ("a.qres-tail", fcntl.flock)):
        with (root / name).open("ab") as held:
            lock(held, fcntl.LOCK_EX)
            for line in ("merge a.qres", "merge a.csv -fo a.qres"):
                assert b"locked" in qres(root, line, 3).stderr


def directories_keep_their_partition_keys(root):
    for i, keys in enumerate(("site=NA/month=01/n=1", "site=a%2C%22b/month=02/n=-2",
                              "site=b/month=NULL/n=3", "site=z/day=2025-06-01")):
        store(root, f"h/{keys}/p", HEAD + rows(range(9 * i, 9 * i + 9)), "--group 4")
    store(root, "h/site=zz/own", "time,v,site\n" + rows(range(40, 44), "{t},1.5,own\n"))
    expected = list(map(json.loads, qres(root, "cat --jsonl h").stdout.splitlines()))
    listed = " ".join(sorted(str(one) for one in root.rglob("*.qres")))
    assert len(expected) == 40 and expected[9]["site"] == 'a,"b'
    for inputs in ("h", "h/**/*.csv --sort", listed, "h h/site=z"):
        merge(root, f"{inputs} -fo a.qres")
        assert records(root) == expected, (inputs, records(root))
    store(root, "new/site=c/p", HEAD + rows(range(9)))
    refused(root, "merge a.qres new --replace", 2, "partition keys")
    merge(root, "a.qres new")
    assert records(root)[-1]["site"] == "c" and records(root)[:40] == expected
    assert merge(root, "new --partitions none -o b.qres")["columns"] == 2
    assert merge(root, "-f new/site=c/p.qres b.qres")["columns"] == 2
    refused(root, "merge h", 2, "--output")
    refused(root, "merge h b.qres --replace -o c.qres", 2, "one file")
    refused(root, "merge a.qres none/*", 3, "no matching files")


def an_output_among_its_inputs_is_not_merged_by_accident(root):
    for i in range(3):
        store(root, f"logs/{i}", HEAD + rows(range(9 * i, 9 * i + 9)))
    assert "twice" not in merge(root, "logs -o a.qres")["said"]
    refused(root, "merge a.qres logs", 4, "repeat stored ones")
    refused(root, "merge logs -o logs/all.qres", 2, "twice")
    refused(root, "merge logs/0.qres logs/1.qres logs/2.qres --unique", 2, "repeat the")
    merge(root, "logs -fo logs/all.qres")
    refused(root, "merge logs -fo logs/all.qres", 2, "also among")
    refused(root, "merge logs/all.qres logs --unique", 2, "twice")
    assert merge(root, "-f logs/all.qres logs --unique")["duplicate_rows"] == 27
    merge(root, f"a.qres logs/*.csv --replace --from {stamp(0)}")
    assert text(root) == text(root, "logs/all") == HEAD + rows(range(27))


def write_log(path, hours):
    path.write_text(f"qres tail 1 r 0 {0:020} {0:016} {0:08}".ljust(63) + "\n"
                    + rows(hours))


def a_stream_gives_its_daily_files_and_logs(root):
    store(root, "archive/s/2025-06-01", HEAD + rows(range(24)))
    store(root, "archive/s/2025-06-02", HEAD + rows(range(24, 30)))
    store(root, "archive/s/series/20250602-20250602_0-9_20250602",
          HEAD + rows(range(9)))
    write_log(root / "archive/s/2025-06-02.qres-tail", range(30, 35))
    refused(root, "merge archive/s -o a.qres", 4, "rows with tags")
    merge(root, "archive/s/*.qres -o a.qres")
    assert text(root) == HEAD + rows(range(35))


def a_partial_correction_is_refused(root):
    store(root, "a", "time,w,v\n" + rows(range(9), "{t},1,2\n"))
    store(root, "b", HEAD + rows(range(3, 6)))
    refused(root, "merge a.qres b.csv --replace", 4, 'b.csv: lacks the column "w"')
    assert "lacks" not in merge(root, "a.qres a.csv --replace")["said"]


def a_partial_update_erases_nothing(root):
    store(root, "a", "time,w,v\n" + rows(range(9), "{t},1,2\n"))
    store(root, "b", HEAD + rows([3]))
    store(root, "misspelt", "time,ww,v\n" + rows([3], "{t},5,2\n"))
    for name in ("b.csv", "misspelt.csv"):
        refused(root, f"merge -q a.qres {name} --update", 4,
                f'{name}: lacks the column "w"')
    refused(root, "merge a.qres b.csv --update -o c.qres", 4, "lacks the column")
    store(root, "later", HEAD + rows([9]))
    merge(root, "a.qres later.csv --update")
    assert [row.get("w") for row in records(root)] == [1] * 9 + [None]


def inputs_without_rows_are_joined(root):
    for head, form in ((HEAD, "{t},1\n"), ("time\n", "{t}\n"),
                       ("time;v\nUTC;m/s\n", "{t};1,5\n")):
        store(root, "a", content := head + rows(range(9), form))
        qres(root, "merge a.qres --delete --from 2025-01-01 -f -o none.qres")
        qres(root, "compress --join none.qres a.csv -f -o b.qres")
        for empty in (head.splitlines(True)[0], ""):
            qres(root, "append --join a.qres -", input=empty.encode())
        assert text(root) == text(root, "b") == content


def an_append_reports_new_row_times(root):
    store(root, "a", "time,seen\n" + rows(range(9), "{t},01/02/2026 0{h}:00\n"))
    for option, changes in (("time", False), ("seen", True), ("seen", False)):
        said = qres(root, f"append -qf a.qres a.csv --time {option}").stderr.decode()
        assert ('take their time from "seen"' in said) == bool(said) == changes, said
    store(root, "a", HEAD + "01/02/2026,1\n")
    done = qres(root, "append -qf a.qres a.csv --time-format %m/%d/%Y")
    assert b'instead of "time" (%d/%m/%Y)' in done.stderr, done


def an_append_converts_another_delimiter(root):
    for count in (1, 50):
        hours = range(9, 9 + count)
        for head, form in (("time;v\n", "{t};{h},5\n"), ("", '"{t}";{h},5\n'),
                           ("time\tv\n", "{t}\t{h},5\n")):
            store(root, "a", HEAD + rows(range(9)))
            qres(root, "append a.qres -", input=(head + rows(hours, form)).encode())
            assert records(root)[9:] == [{"time": stamp(h), "v": h + 0.5}
                                         for h in hours]
        store(root, "a", HEAD + rows(range(9)))
        refused(root, "append a.qres -", 4, "delimited by",
                input=("Zeit;Wert\n" + rows(hours, "{t};{h},5\n")).encode())
    qres(root, "append a.qres -", input=rows([9], "{t},a;b;c\n").encode())
    qres(root, "append -f a.qres - --header none", input=b"a|b,1\n")
    assert len(records(root)) == 11


def store_typed(root):
    """Makes a.qres a typed table with timestamps and the empty column note."""
    shutil.copyfile(TYPED, root / "a.qres")
    (root / "a.csv").write_text("time,v,note\n" + rows(range(20), "{t},{h},\n"))
    merge(root, "a.qres a.csv")
    for name, head, form in (("b", "time,v,w\n", "{t},0,1\n"),
                             ("c", "time,note\n", "{t},ok\n"),
                             ("d", "time,note,w\n", "{t},ok,1\n")):
        (root / f"{name}.csv").write_text(head + rows(range(18, 22), form))


def a_rewriting_append_continues_an_interrupted_one(root):
    store_typed(root)
    store(root, "t", HEAD + rows(range(9)))
    for name, line in (("a", "d.csv --add-columns"), ("t", "d.csv --add-columns"),
                       ("a", "- --join")):
        whole = (root / f"{name}.qres").read_bytes()
        (root / "cut.qres").write_bytes(whole)
        qres(root, "append cut.qres - --join", input=(HEAD + rows([30, 31])).encode())
        os.truncate(root / "cut.qres", len(whole) + 9)
        done = qres(root, f"append --json cut.qres {line}",
                    input=(root / "c.csv").read_bytes())
        assert json.loads(done.stdout)["dropped_bytes"] == 9, line
        notes = [row["note"] for row in records(root, "cut")]
        assert notes == [None] * len(records(root, name)) + ["ok"] * 4, line


def faults_leave_the_old_or_the_new_typed_file(root):
    store_typed(root)
    old = (root / "a.qres").read_bytes()
    (root / "e.csv").write_text(
        ",".join(["time", *records(root)[0].keys() - {"time"}]) + "\n"
        + rows(range(18, 22), "{t}" + "," * (len(records(root)[0]) - 1) + "\n"))
    lines = (("append a.qres d.csv --add-columns", "had no values"),
             ("merge a.qres e.csv --replace --unique", "replaced 2 rows"),
             ("append a.qres b.csv --add-columns", "add 1 column"),
             ("append a.qres c.csv --join", "had no values"),
             (f"merge a.qres --delete --to {stamp(5)}", "deleted 5 rows"),
             (f"merge {TYPED} [ab].csv -fo a.qres", "added 3 columns"))
    for line, words in lines[:2] if STRIDE > 1 else lines:
        runs = sweep(root, *line.split(), stride=STRIDE)
        first = next(runs)
        new = (first.root / "a.qres").read_bytes()
        assert first.status == 0 and words in first.errors and new != old, first
        for run in runs:
            allowed = {0: [new], -9: [old, new]}.get(run.status, [old])
            assert (run.root / "a.qres").read_bytes() in allowed, run


def faults_leave_the_old_or_the_new_table(root):
    store(root, "a", HEAD + rows(range(20)))
    (root / "b.csv").write_text("time,v,w\n" + rows(range(18, 22), "{t},0,1\n"))
    write_log(root / "a.qres-tail", range(20, 25))
    old = text(root)
    assert old == HEAD + rows(range(25))
    for line, count in (("merge a.qres b.csv --replace", 25),
                        ("append a.qres b.csv --add-columns", 29)):
        runs = sweep(root, *line.split(), stride=STRIDE)
        new = text(next(runs).root)
        assert new.startswith("time,v,w\n") and new.count("\n") == 1 + count, new
        for run in runs:
            allowed = {0: [new], -9: [old, new]}.get(run.status, [old])
            assert text(run.root) in allowed, run


def kept_versions(root):
    return sorted(path for path in root.rglob(".qres-undo/*/*"))


def a_replaced_row_needs_a_successor(root):
    store(root, "a", HEAD + rows(range(2000)))
    for hours in ([-200_000, *range(900, 1900)], [600, *range(900, 1900)],
                  [*range(900, 1900), 2100], [3, 45], range(0, 2000, 2),
                  [*range(500), *range(501, 999)]):
        (root / "b.csv").write_text(HEAD + rows(hours))
        refused(root, "merge a.qres b.csv --replace", 2, "no new row replaces")
    said = qres(root, "merge a.qres b.csv --replace", 2).stderr.decode()
    merge(root, "a.qres b.csv --replace " + said[said.index("--from"):].split(" (")[0])
    assert text(root) == HEAD + rows([*range(500), *range(501, 2000)])
    assert merge(root, "a.qres b.csv --replace")["changed_files"] == 0


def new_rows_do_not_override_each_other(root):
    store(root, "a", "time,sensor,v\n" + rows([0], "{t},a,1\n{t},b,2\n"))
    (root / "b.csv").write_text(
        "time,sensor,v\n" + rows(range(1, 6), "{t},a,1\n{t},b,2\n"))
    refused(root, "merge a.qres b.csv --update", 2, "apart with --key 'sensor'")
    assert merge(root, "a.qres b.csv --key sensor")["rows"] == 12


def make_awkward_lines(draw, form):
    lines = rows(range(5000), form).splitlines(True)
    for _ in range(draw.randrange(3)):
        at = draw.choice([1499, 1500, 4999, draw.randrange(5000)])
        lines[at] = draw.choice([lines[at - 700], lines[at - 1], "\n", "oops\n",
                                 form.format(t="", h=1), form.format(t="?", h=1)])
    return lines


def copied_row_groups_give_the_same_table(root):
    forms = (("time,id,v\n", "{t},{h},{h}.5\n"),
             ("time;id;v\r\n", "{t}Z;{h};{h},5\r\n"),
             ("time,id,v\n", '{t},{h},"a\t{h}"\n'),
             ("", '{{"time": "{t}", "id": {h}, "v": 1.5}}\n'))
    copies = 0
    for seed in range(48 // STRIDE):
        draw = random.Random(seed)
        head, form = forms[seed % len(forms)]
        lines, cut = make_awkward_lines(draw, form), draw.choice([3000, 5000])
        store(root, "a", head + "".join(lines[:cut]).rstrip(), "--group 1500")
        qres(root, "append -f a.qres - --group 1500",
             input="".join(lines[cut:]).encode())
        first = draw.choice([0, 1490, 2990, 4000, 4995])
        (root / "b.csv").write_text(head + rows(
            range(first, first + 12), form.replace("{h}", "7")), newline="")
        action = draw.choice([
            "b.csv --update", "b.csv --replace", "b.csv --update --sort", "--unique",
            f"--delete --from {stamp(first)} --to {stamp(first + 1600)}"])
        # Without a range, one new row may not replace two of its time.
        if action.endswith("--replace") and len({*lines}) < len(lines):
            action += f" --from {stamp(first)} --to {stamp(first + 12)}"
        whole = merge(root, f"a.qres {action} --level archive -fo whole.qres")
        before = (root / "a.qres").read_bytes()
        report = merge(root, f"a.qres {action}")
        for key in ("rows", "deleted_rows", "duplicate_rows", "last_deleted"):
            assert report.get(key) == whole.get(key), (seed, key)
        assert text(root).rstrip() == text(root, "whole").rstrip(), seed
        assert records(root) == records(root, "whole"), seed
        qres(root, "verify a.qres")
        copies += json.loads(qres(root, "info --json a.qres").stdout)[0]["groups"] > 1
        assert report["bytes"] < len(before) + 999, seed
    assert copies > 18 // STRIDE, copies


def late_rows_are_sorted_into_full_row_groups(root):
    lines = [f"{1_750_000_000 + i // 2},{i}\n" for i in range(2 * 65536 + 9)]
    for late in [lines[-3], lines[-8]], ["1750040000,7\n"], [lines[5]]:
        store(root, "a", "time,v\n" + "".join(lines + late))
        merge(root, "a.qres --sort --unique")
        unique = sorted(dict.fromkeys(lines + late), key=lambda line: line[:10])
        assert text(root) == "time,v\n" + "".join(unique), late
        qres(root, "verify a.qres")


def store_plant(root):
    for site in "ns":
        for day in (0, 1):
            store(root, f"plant/site={site}/{day}",
                  HEAD + rows(range(24 * day, 24 * day + 24)))
    for path in root.glob("plant/*/*.csv"):
        path.unlink()
    (root / "fix.csv").write_text("site,time,v\n" + rows([23, 24], "s,{t},0.25\n"))


def plant(root):
    return sorted(qres(root, "cat plant").stdout.decode().splitlines()[1:])


def a_key_of_the_path_is_not_stored(root):
    store_plant(root)
    for line in ("merge plant/site=n/0.qres fix.csv --update",
                 "merge plant/site=n fix.csv --replace",
                 "append plant/site=n/1.qres fix.csv --add-columns"):
        refused(root, line, 4, "has rows with site=s")
    merge(root, "plant/site=s/0.qres fix.csv --update")
    qres(root, "append plant/site=s/1.qres fix.csv --add-columns")
    assert text(root, "plant/site=s/0") == HEAD + rows(range(23)) + rows(
        [23, 24], "{t},0.25\n")
    assert sum(line.endswith(",s") for line in plant(root)) == 51


def a_directory_changes_only_the_affected_files(root):
    store_plant(root)
    other = (root / "plant/site=n/0.qres").stat()
    report = merge(root, "plant fix.csv --replace")
    assert report["changed_files"] == report["deleted_rows"] == 2, report
    assert (root / "plant/site=n/0.qres").stat().st_ino == other.st_ino
    # Readers of every release skip hidden directories, and users' scripts these names.
    assert [path.suffix for path in kept_versions(root)] == ["", ""]
    (root / "b.csv").write_text(HEAD + rows([3]))
    refused(root, "merge plant b.csv --update", 4, 'lacks the column "site"')
    refused(root, "merge plant plant/site=n/0.qres --update", 2, "twice")
    (root / "plant/site=n/late.csv").write_text(HEAD + rows([99]))
    refused(root, f"merge plant --delete --from {stamp(40)}", 2, "qres compress")
    report = merge(root, f"plant --delete --to {stamp(1)} --discard-previous")
    assert report["rows"] == 95, report
    assert not list(root.rglob(".qres-undo"))


def calendar_keys_are_checked_against_the_rows(root):
    for month, hours in (("06", [0, 48]), ("07", [720, 800])):
        store(root, f"d/month={month}/a", HEAD + rows(hours))
        (root / f"d/month={month}/a.csv").unlink()
    (root / "b.csv").write_text(HEAD + rows([48, 719, 1500], "{t},0.25\n"))
    assert merge(root, "d b.csv --update")["deleted_rows"] == 1
    assert text(root, "d/month=08/part-0") == HEAD + rows([1500], "{t},0.25\n")
    assert text(root, "d/month=06/a").count("0.25") == 2
    qres(root, "append d/month=06/a.qres -", input=rows([8760]).encode())
    refused(root, "merge d b.csv --update", 4, 'lacks the column "month"')
    store(root, "site=b/c", HEAD + rows([48]))
    refused(root, "merge d/month=07 site=b/c.qres --replace", 2, 'key "site"')


def a_row_may_not_contradict_the_calendar(root):
    store(root, "d/month=06/a", HEAD + rows([0, 48]))
    (root / "b.csv").write_text("month," + HEAD + rows([720], "6,{t},1\n"))
    refused(root, "merge d b.csv --update", 4, "timestamp gives 07")
    store(root, "d/month=06/a", HEAD + rows([0, 720]))  # by the ends of intervals
    (root / "b.csv").write_text("month," + HEAD + rows([720], "7,{t},1\n"))
    refused(root, "merge d b.csv --update", 2, "covers their time")


def a_stored_column_with_other_values_is_not_the_key(root):
    store(root, "d/site=n/a", "site," + HEAD + rows([3], "North,{t},1\n"))
    (root / "b.csv").write_text("site," + HEAD + rows([3], "North,{t},2\n"))
    refused(root, "merge d b.csv --update", 4, "gives no partition")
    assert merge(root, "d/site=n b.csv --update")["deleted_rows"] == 1
    store(root, "e/date=2025-06-01/a", "date,v\n" + rows([0, 1]))
    (root / "b.csv").write_text("date,v\n" + rows([25]))
    merge(root, "e b.csv --update")
    assert text(root, "e/date=2025-06-02/part-0") == "date,v\n" + rows([25])


def a_deletion_from_another_table_is_refused(root):
    store(root, "d/a", HEAD + rows(range(9)))
    store(root, "d/stations", "installed,height\n" + rows([1, 2]))
    refused(root, f"merge d --delete --to {stamp(5)}", 4, "stations.qres: lacks the")


def parts_of_a_directory_do_not_receive_each_other(root):
    store_plant(root)
    for options in (f"--delete --to {stamp(6)}", "--unique", "--update"):
        refused(root, f"merge plant/site=n plant/site=s {options}", 2, "contains them")


def files_of_two_sensors_are_not_made_unique_silently(root):
    store(root, "d/north", HEAD + rows(range(9)))
    store(root, "d/south", HEAD + rows(range(5, 12)))
    assert merge(root, "d --unique")["duplicate_rows"] == 4  # consecutive exports
    store(root, "d/south", HEAD + rows([5]) + rows([6], "{t},0.25\n"))
    refused(root, "merge d --unique", 2, "other sensors")
    store(root, "d/south", HEAD + rows(range(9)))
    refused(root, "merge d --unique", 2, "south.qres: other files repeat all its rows")
    (root / "fix.csv").write_text(HEAD + rows(range(9), "{t},0.25\n"))
    refused(root, "merge d fix.csv --replace", 2, "another sensor")


def a_locked_file_of_a_directory_is_named(root):
    store(root, "d/a", HEAD + rows(range(9)))
    (root / "fix.csv").write_text(HEAD + rows([3], "{t},0.25\n"))
    with (root / "d/a.qres").open("ab") as held:
        fcntl.lockf(held, fcntl.LOCK_EX)
        said = qres(root, "merge d fix.csv --update", 3).stderr
    assert b"d/a.qres: file is locked" in said, said


def a_join_keeps_an_unfinished_line(root):
    head, form = "time,v,w\n", "{t},{h}.5,1\n"
    for end in f"{stamp(9)},2", f'{stamp(9)},"2"', stamp(9)[:7]:
        store(root, "a", head + rows(range(9), form) + end)
        store(root, "b", head + rows(range(10, 19), form))
        qres(root, "compress --join a.csv b.csv -fo c.qres")
        assert "# " + end.replace('"', '""') in text(root, "c"), text(root, "c")
        assert records(root, "c") == records(root, "a") + records(root, "b")
        assert len(records(root, "c")) == 18


def a_merge_keeps_notes_and_an_unfinished_line(root):
    head, form = "time,v,w\n", "{t},{h}.5,1\n"
    store(root, "b", "time,x\n" + rows([30]))
    for end in f"{stamp(20)},2", f'{stamp(20)},"2', "Total,5,1":
        for words in "--sort", f"--delete --to {stamp(1)}", "b.csv":
            store(root, "a", head + rows(range(9, 20), form) + "# gain=2\n"
                  + rows(range(9), form) + end)
            merge(root, f"a.qres {words}")
            assert "# gain=2\n" in text(root), text(root)
            assert end in text(root).replace('""', '"'), text(root)
            assert len(records(root)) == 20 - ("delete" in words) + ("b." in words)


def a_key_chooses_among_parallel_files(root):
    head = "time,pump,v\n"
    for pump in "ab":
        store(root, f"d/{pump}", head + rows(range(9), "{t}," + pump + ",{h}\n"))
        (root / f"d/{pump}.csv").unlink()
    (root / "fix.csv").write_text(head + rows([3], "{t},a,0.25\n"))
    assert merge(root, "d fix.csv --key pump")["warnings"] == []
    assert "0.25" in text(root, "d/a") and "0.25" not in text(root, "d/b")
    (root / "fix.csv").write_text(head + rows([9], "{t},a,0.25\n"))
    refused(root, "merge d fix.csv --update", 2, "or add --key 'pump'")
    merge(root, "d fix.csv --key pump")
    assert text(root, "d/a").count("0.25") == 2 and "0.25" not in text(root, "d/b")
    (root / "fix.csv").write_text(head + rows([9], "{t},c,0.25\n"))
    refused(root, "merge d fix.csv --key pump", 2, "another sensor")


def a_merge_without_a_change_keeps_the_text(root):
    content = (HEAD + rows(range(5000))).rstrip()
    store(root, "a", content, "--group 2400")
    assert merge(root, "a.qres --unique")["keeps_text"] and text(root) == content
    store(root, "b", HEAD + rows([3]))
    merge(root, "a.qres b.qres --unique -fo b.qres")
    assert text(root, "b").rstrip() == content


def the_state_of_a_recorder_is_refused(root):
    run_program("qresd", "--state", "state", "--stdin", "m", cwd=root,
                input=HEAD + rows(range(48)))
    for path in ("state", "state/archive/m", "."):
        refused(root, f"merge {path} --delete --to {stamp(5)}", 2, "recorder's state")


def faults_leave_the_old_or_the_new_directory(root):
    store_plant(root)
    with (root / "fix.csv").open("a") as file:
        file.write(rows([5], "w,{t},1.5\n"))
    for line in ("merge plant fix.csv --update", "merge plant --undo"):
        old = plant(root)
        runs = sweep(root, *line.split(), stride=STRIDE)
        new = plant(next(runs).root)
        assert new != old
        for run in runs:
            is_open = b"interrupted" in qres(run.root, "cat --partial plant").stderr
            for reader in ("cat plant", "verify -r plant") if is_open else ():
                assert b"interrupted" in qres(run.root, reader, 4).stderr, run
            allowed = {0: [new], -9: [old, new]}.get(run.status, [old])
            assert is_open or plant(run.root) in allowed, run
            qres(run.root, "merge plant --delete --to 2000-01-01")
            assert not qres(run.root, "cat plant").stderr, run
            assert plant(run.root) in ([old, new] if is_open else allowed), run
            assert bool(kept_versions(run.root)) == (len(plant(run.root)) == 97), run
        qres(root, line)


CASES = (
    a_repack_that_enlarges_names_the_remedy,
    repacking_gives_the_size_of_one_write,
    rows_keep_their_syntax_and_encoding,
    rows_that_depend_on_earlier_ones_are_normalised,
    random_edits_match_a_model,
    malformed_rows_survive,
    settings_survive,
    an_empty_table_stays_usable,
    join_accepts_qres_files,
    errors_change_nothing,
    new_rows_take_the_formats_of_the_target,
    likely_mistakes_delete_nothing,
    a_deletion_is_named_and_can_be_tried,
    doubtful_zones_delete_nothing,
    rows_keep_their_times_or_are_refused,
    doubtful_columns_delete_nothing,
    any_rival_requires_a_choice,
    an_update_replaces_only_its_rows,
    an_update_tells_sensors_apart,
    a_merge_removes_the_files_of_killed_ones,
    the_only_copy_keeps_its_notes,
    join_tells_rows_from_headers_in_tiny_files,
    other_writers_are_excluded,
    directories_keep_their_partition_keys,
    an_output_among_its_inputs_is_not_merged_by_accident,
    a_stream_gives_its_daily_files_and_logs,
    a_partial_correction_is_refused,
    a_partial_update_erases_nothing,
    inputs_without_rows_are_joined,
    an_append_reports_new_row_times,
    an_append_converts_another_delimiter,
    a_rewriting_append_continues_an_interrupted_one,
    faults_leave_the_old_or_the_new_typed_file,
    faults_leave_the_old_or_the_new_table,
    a_replaced_row_needs_a_successor,
    new_rows_do_not_override_each_other,
    copied_row_groups_give_the_same_table,
    late_rows_are_sorted_into_full_row_groups,
    a_key_of_the_path_is_not_stored,
    a_directory_changes_only_the_affected_files,
    calendar_keys_are_checked_against_the_rows,
    a_row_may_not_contradict_the_calendar,
    a_stored_column_with_other_values_is_not_the_key,
    a_deletion_from_another_table_is_refused,
    parts_of_a_directory_do_not_receive_each_other,
    files_of_two_sensors_are_not_made_unique_silently,
    a_locked_file_of_a_directory_is_named,
    a_join_keeps_an_unfinished_line,
    a_merge_keeps_notes_and_an_unfinished_line,
    a_key_chooses_among_parallel_files,
    a_merge_without_a_change_keeps_the_text,
    the_state_of_a_recorder_is_refused,
    faults_leave_the_old_or_the_new_directory,
)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=tap.temporary_directory))

#!/usr/bin/env python3
"""test_query_table.py: a query returns one table in time order.

Usage: test_query_table.py BUILD [CASE...]. Prints TAP.
"""

import ast
import json
import math
import os
import random
import resource
import struct
import subprocess
import sys
import time

from harness import BUILD, DAY_S, main, run_at, run_program

START = 1740700800  # 2025-02-28, so that two days cross a month


def iso(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def run(node, *words, command="query", **variables):
    return run_program("qres", command, "--state", node.state, *words, text=False,
                       env=dict(os.environ, **variables))


def put_day(node, name, lines, *words, stream="x"):
    """Stores a day file as given, as an earlier release may have left it."""
    path = node.state / "archive" / stream / f"{name}.qres"
    path.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(
        [BUILD / "qres", "compress", "-q", "--level", "fast", *words, "-", "-o", path],
        input="\n".join([*lines, ""]).encode(),
        check=True,
    )


def objects(node, *words):
    return [json.loads(line) for line in node.query(*words, "--jsonl")]


def array(node, *words):
    """The fields of a structured array, and its rows."""
    done = run(node, *words, "--npy")
    assert done.returncode == 0, done
    (size,) = struct.unpack_from("<I", done.stdout, 8)
    header = ast.literal_eval(done.stdout[12 : 12 + size].decode())
    codes = {"<M8[ns]": "q", "<i8": "q", "<u8": "Q", "<f8": "d", "|b1": "?"}
    layout = "<" + "".join(codes[kind] for _, kind in header["descr"])
    rows = [
        tuple(None if math.isnan(cell) else cell for cell in row)
        for row in struct.iter_unpack(layout, done.stdout[12 + size :])
    ]
    assert header["shape"] == (len(rows),), header
    return header["descr"], rows


def assert_refused(node, reason, *words, **more):
    done = run(node, *words, **more)
    assert done.returncode != 0 and done.stdout == b"", done
    assert reason in done.stderr.decode(), done


def columns_are_matched_by_name(node):
    put_day(
        node,
        "2025-02-28",
        ["t,a,b", f"{iso(START + 9)},21.50,x", f"{iso(START + 1)},2.00,y"],
    )
    put_day(
        node,
        "2025-02-28.2",
        ["time,c,a", f"{iso(START + 1)},7,3.5", f'{iso(START + 5)},8,"4.5"'],
    )
    assert node.query("x") == [
        "time,a,b,c",
        f"{iso(START + 1)},2.00,y,",
        f"{iso(START + 1)},3.5,,7",
        f'{iso(START + 5)},"4.5",,8',
        f"{iso(START + 9)},21.50,x,",
    ]
    assert objects(node, "x")[1] == {
        "time": iso(START + 1),
        "a": 3.5,
        "b": None,
        "c": 7,
    }
    assert node.query("x", "--columns", "c,b") == ["c,b", ",y", "7,", "8,", ",x"]
    assert node.query("x", "--where", "a=4.5", "--columns", "c") == ["c", "8"]
    assert node.query("x", "--where", "b=", "--where", "c=7", "--columns", "1") == [
        "a",
        "3.5",
    ]
    assert array(node, "x") == (
        [("time", "<M8[ns]"), ("a", "<f8"), ("c", "<f8")],
        [
            ((START + at) * 10**9, a, c)
            for at, a, c in ((1, 2, None), (1, 3.5, 7), (5, 4.5, 8), (9, 21.5, None))
        ],
    )


def first_column_is_the_timestamp(node):
    put_day(
        node,
        "2025-02-28",
        [
            "time,id,time",
            *(f"{iso(START + 9)},{i},{iso(START - 86400 * (9 - i))}" for i in range(5)),
        ],
    )
    assert node.query("x", "--from", "2025-02-28")[:2] == [
        "time,id,time_2",
        f"{iso(START + 9)},0,2025-02-19T00:00:00Z",
    ]
    assert node.query("x", "--to", "2025-02-28") == ["time,id,time_2"]


def each_timestamp_is_parsed_on_its_own(node):
    at = START + 4 * 86400 + 36000  # the 4th of March, 10:00
    times = [
        "2025-03-04T10:00:00Z",
        "2025-03-04 10:00:01",
        f"{at + 2}",
        f"{at + 3}500",
        "2025-03-04T12:00:04+02:00",
        "04.03.2025 10:00:05",
        "03/04/2025 10:00:06",
        "???2025-03-04T10:00:07Z",
        "soon",
        "2025-03-04T10:00:08.25Z",
    ]
    order = [9, 4, 0, 7, 8, 2, 6, 1, 5, 3]
    put_day(node, "2025-03-04", ["time,n", *(f"{times[i]},{i}" for i in order)])
    assert node.query("x")[1:] == [f"{text},{i}" for i, text in enumerate(times)]
    for i in range(7):
        assert node.query(
            "x", "--from", iso(at + i), "--to", f"{at + i + 1}000", "--columns", "n"
        ) == ["n", str(i)]
    assert b"left out 1 row(s) without" in run(node, "x", "--to", iso(at + 1)).stderr
    assert b"left out 1 row(s) without" in run(node, "x", "--to", iso(at - 1)).stderr
    assert run(node, "x", "--from", iso(at + 7)).stderr == b""


def time_zone_applies_to_local_timestamps(node):
    """The hour from 02:00 occurs twice."""
    clock = ["01:50", "02:10", "02:50", "02:10", "02:50", "03:10"]
    lines = ["time,n", *(f"2025-10-26 {text}:00,{i}" for i, text in enumerate(clock))]
    put_day(node, "2025-10-25", lines[:2])
    put_day(node, "2025-10-26", lines[:1] + lines[2:])
    (node.state / "archive/x/time-zone").write_text("Europe/Berlin\n")
    assert node.query("x") == lines
    assert node.query("x", "--from", "2025-10-26T01:00Z")[1:] == lines[4:]
    assert node.query("x", "--from", "2025-10-26T02:30", "--columns", "n")[1:] == [
        "2",
        "4",
        "5",
    ]
    now = int(time.time())
    local = [iso(now + 9 * 3600 - age)[:-1] for age in (7200, 4000)]
    put_day(
        node, iso(now)[:10], ["time,n", *(f"{text},1" for text in local)], stream="y"
    )
    (node.state / "archive/y/time-zone").write_text("+09:00\n")
    assert [len(node.query("y", "--last", span)) for span in ("1h", "100m")] == [1, 2]
    (node.state / "archive/y/time-zone").write_text("Nowhere/Land\n")
    assert_refused(node, "time-zone file", "y")


def cells_become_json_values(node):
    put_day(
        node,
        "2025-02-28",
        [
            "time,power,on,note",
            f'{iso(START)}, 27.31 W,true,"a,""b"""',
            f"{iso(START + 1)}, [N/A],false,[none]",
            f'{iso(START + 2)},28 W,,"true"',
        ],
    )
    assert [list(row.values())[1:] for row in objects(node, "x")] == [
        [27.31, True, 'a,"b"'],
        [None, False, "[none]"],
        [28, None, "true"],
    ]


def stored_numbers_equal_their_text(node):
    """The row groups differ in whether their stored numbers can be used."""
    rows = [[START + i, i / 4, i] for i in range(500)]
    rows[110][1] = None
    rows[210][1] = 1e-30
    rows[310], rows[320] = rows[320], rows[310]
    rows[410][2] = 2**53 + 1
    lines = [f"{iso(t)},{'NA' if a is None else a},{b}" for t, a, b in rows]
    lines[50] += ",surplus"
    put_day(node, "2025-02-28", ["time,a,b", *lines], "--group", "100")
    for first in (0, 150):
        query = f"SELECT a, b FROM x WHERE time >= {START + first}s"
        (result,) = json.loads(run(node, "--json", "--influxql", query).stdout)[
            "results"
        ]
        assert result["series"][0]["values"] == [
            [iso(t), a, b] for t, a, b in sorted(rows)[first:]
        ]
        query = query.replace("a, b", "sum(a), count(b)")
        total = sum(a or 0 for _, a, _ in rows[first:])
        assert node.query("--influxql", query)[1].endswith(f",{total},{500 - first}")


def late_rows_are_sorted_beyond_the_memory_budget(node):
    """Ordered rows need no temporary file, and 10 MB of shuffled ones do."""
    rows = [
        (START + i // 2, f"{iso(START + i // 2)},{i},{'z' * 200}") for i in range(40000)
    ]
    missing = {"TMPDIR": str(node.folder / "none")}
    put_day(
        node,
        "2025-02-28",
        ["time,n,note", *(line for _, line in rows)],
        "--group",
        "4096",
        stream="ordered",
    )
    done = run(node, "ordered", **missing)
    assert done.stdout.decode().splitlines()[1:] == [line for _, line in rows], (
        done.stderr
    )
    assert node.query(
        "ordered",
        "--from",
        iso(START + 8191),
        "--to",
        iso(START + 8193),
        "--columns",
        "n",
    ) == ["n", *map(str, range(16382, 16386))]
    random.Random(1).shuffle(rows)
    for name, part in (("2025-02-28", rows[:30000]), ("2025-03-01", rows[30000:])):
        put_day(
            node, name, ["time,n,note", *(line for _, line in part)], "--group", "4096"
        )
    rows.sort(key=lambda row: row[0])
    assert node.query("x")[1:] == [line for _, line in rows]
    assert_refused(node, "set TMPDIR", "x", **missing)
    full = run_program(
        "qres", "query", "--state", node.state, "x", restore_signals=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20,) * 2))
    assert full.returncode == 3 and "set TMPDIR" in full.stderr, full.stderr


def series_have_typed_values(node):
    lines = [
        'm,b=2,a=x\\ y f=0.1,i=-9223372036854775807i,on=true,s="a,\\"b" 1740700800250',
        'm,a=z f=1e15,u=18446744073709551615u,on=false,s="" 1740700800000',
        'm,a=z f="off",i=1i,on=true 1740700801000',
    ]
    assert node.record("\n".join([*lines, ""])) == 0
    assert node.query("m") == [
        "time,a,b,f,i,on,s,u",
        '2025-02-28T00:00:00.000Z,z,,1000000000000000,,false,"",18446744073709551615',
        '2025-02-28T00:00:00.250Z,x y,2,0.1,-9223372036854775807,true,"a,""b",',
        "2025-02-28T00:00:01.000Z,z,,off,1,true,,",
    ]
    assert objects(node, "m")[1] == {
        "time": "2025-02-28T00:00:00.250Z",
        "a": "x y",
        "b": "2",
        "f": 0.1,
        "i": -9223372036854775807,
        "on": True,
        "s": 'a,"b',
        "u": None,
    }
    assert array(node, "m", "--where", "a=z", "--columns", "time,a,f,on") == (
        [("time", "<M8[ns]"), ("f", "<f8"), ("on", "|b1")],
        [(START * 10**9, 1e15, False), ((START + 1) * 10**9, None, True)],
    )
    assert node.query("m", "--where", "b=", "--columns", "a,i") == ["a,i", "z,1"]
    assert (
        b"latest row is from 2025-02-28T00:00:01Z"
        in run(node, "m", "--last", "1h").stderr
    )
    assert_refused(node, '"f" is a field', "m", "--where", "f=1")
    assert_refused(node, 'unknown tag "c"', "m", "--where", "c=1")
    assert_refused(node, "expected TAG=VALUE", "m", "--where", "=1")
    assert_refused(node, "at most 16", "m", *["--where", "a=z"] * 17)


def names_are_unique_and_valid(node):
    subprocess.run(
        [BUILD / "qresd", "--state", node.state, "--stdin", "x"],
        check=True,
        input=b"K\xc3\xbcche,time=t,v=\xff v=1,time=2,v_2=3,\xfe=4,\xfd=5 1740700800\n",
        capture_output=True,
    )
    assert "Küche" in node.query()
    (row,) = objects(node, "Küche")
    assert row == {
        "time": iso(START),
        "time_2": "t",
        "v": "\ufffd",
        "v_3": 1,
        "time_3": 2,
        "v_2": 3,
        "\ufffd": 4,
        "\ufffd_2": 5,
    }, row
    assert node.query("K%C3%BCche", "--where", "time=t", "--columns", "v_3") == [
        "v_3",
        "1",
    ]
    assert_refused(node, "no such stream", "../archive/x")


def table_rows_and_measurements_merge(node):
    """Across a month, from two checkpoints, with plain rows first among equals."""
    put_day(node, "2025-02-28", ["time,device,v", f"{iso(START + 3600)},d1,0.50"])
    rows = [
        (START + 3600 * hour, name, f"d{device}", hour * 10 + device)
        for hour in range(48)
        for name in ("cpu", "mem")
        for device in (1, 0)
    ]
    for part in (rows[100:], rows[:100]):
        assert (
            node.record(
                "".join(
                    f"{name},device={device} v={value}i {at}\n"
                    for at, name, device, value in part
                )
            )
            == 0
        )
    lines = [f"{iso(at)},{name},{device},{value}" for at, name, device, value in rows]
    assert node.query("x") == [
        "time,measurement,device,v",
        *lines[:4],
        f"{iso(START + 3600)},,d1,0.50",
        *lines[4:],
    ]
    assert node.query(
        "x",
        "--where",
        "measurement=mem",
        "--where",
        "device=d1",
        "--from",
        "2025-02-28T23:00",
        "--to",
        "2025-03-01T01:00",
    )[1:] == [lines[94], lines[98]]
    hours = node.query(
        "cpu.hours", "--where", "device=d0", "--from", "2025-03-01T23:00"
    )
    assert (
        hours[0]
        == "time,column,decimals,readings,sum,last,first_s,last_s,change_s,same_s"
    )
    assert [line.split(",")[:5] for line in hours[1:]] == [
        ["2025-03-01T23:00:00Z", "v{device=d0}", "0", "1", "470"]
    ], hours
    assert_refused(node, 'unknown tag "room"', "cpu.hours", "--where", "room=a")
    report = json.loads(
        run(
            node, "cpu", "--column", "v{device=d0}", "--json", command="forecast"
        ).stdout
    )
    assert (report["column"], report["last_value"]) == ("v{device=d0}", 470), report
    assert_refused(
        node, "such as 'v{device=d1}'", "cpu", "--column", "v", command="forecast"
    )


def plain_rows_continue_as_sparse_series(node):
    assert (
        node.record(
            "".join(f"m,d=a f{i}={i} {START + 1 + i // 10}\n" for i in range(2000))
        )
        == 0
    )
    put_day(node, "2025-02-28", ["time,f7", f"{iso(START)},1.50"], stream="m")
    names, *rows = (line.split(",") for line in node.query("m"))
    assert len(names) == len(set(names)) == 2002 and len(rows) == 201
    for i, row in enumerate(rows[1:]):
        assert {
            name: cell for name, cell in zip(names[2:], row[2:], strict=True) if cell
        } == {f"f{k}": str(k) for k in range(10 * i, 10 * i + 10)}
    assert node.query("m", "--columns", "d,f7") == ["d,f7", ",1.50", "a,7"]
    assert node.query("m", "--where", "f7=7", "--columns", "f8") == ["f8", "8"]


def compaction_keeps_the_order_of_fields_and_rows(node):
    """The devices report in another order on the second day."""
    first = START - 9 * DAY_S
    for at, names in ((first, "cab"), (first + DAY_S, "bac")):
        run_at(node, at, "".join(f"m,d={name} {name}=1 {at}\n" for name in names))
    rows = [f"{iso(at)},{cells}" for cells in ("b,,,1", "a,,1,", "c,1,,")]
    for segments in (2, 1):
        assert len(list(node.state.glob("archive/m/series/*.qres"))) == segments
        assert node.query("m", "--from", iso(at)) == ["time,d,c,a,b", *rows]
        run_at(node, START, "", "--tend")


def row_groups_do_not_affect_the_order_of_rows(node):
    """Rows without a time begin a group after a late row, and one is malformed."""
    times = [START + 10 * i for i in range(400)]
    times[199] = times[200] = START + 1000
    times[120] = START + 15
    lines = [f"{iso(at)},{i}" for i, at in enumerate(times)]
    lines[200] = "soon,200"
    for name, extra in (("x", ""), ("y", ",surplus")):
        lines[120] += extra
        for group in ("50", "400"):
            stream = name + group
            put_day(node, "2025-02-28", ["time,n", *lines], "--group", group,
                    stream=stream)
            for end in (START + 1010, START + DAY_S):
                order = sorted(range(400), key=times.__getitem__)
                expected = [str(i) for i in order if times[i] < end]
                select = f"SELECT n FROM {stream} WHERE time < {end}s"
                for words in ((stream, "--to", iso(end)), ("--influxql", select)):
                    found = [row.split(",")[1] for row in node.query(*words)[1:]]
                    assert found == expected, (words, found)


def begin_blocked_export(node, *words):
    """The pipe fills within the first file, and six more days follow."""
    put_day(node, "2025-02-28",
            ["time,a,b", *(f"{iso(START + i)},0,{'z' * 900}" for i in range(3000))])
    for at in range(START + DAY_S, START + 7 * DAY_S, DAY_S):
        put_day(node, iso(at)[:10], ["time,a,b", f"{iso(at)},1,2"])
    export = subprocess.Popen(
        [BUILD / "qres", "query", "--state", node.state, "x", *words],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
    assert export.stdout.read(4) == b"time"
    return export


def deletion_during_an_export_keeps_other_rows(node):
    lines = [f"{iso(START + i)},3,4" for i in (*range(50), *range(5000, 5100))]
    put_day(node, "2025-02-28.2", ["time,a,b", *lines], "--group", "50")
    with begin_blocked_export(node, "--from", iso(START + 60)) as export:
        node.query("--influxql", f"DELETE FROM x WHERE time < {START + 30}s")
        rows = export.communicate()[0].decode().splitlines()
    assert export.returncode == 0
    assert [row for row in rows if row.endswith(",3,4")] == lines[50:]


def export_reports_days_replaced_with_other_columns(node):
    with begin_blocked_export(node) as export:
        for day, names in (("2025-03-01", "b,a"), ("2025-03-02", "c")):
            (node.state / f"archive/x/{day}.qres").unlink()
            put_day(node, day, [f"time,{names}", f"{day}T00:00:00Z,{names}"])
        rows, errors = export.communicate()
    assert export.returncode == 3 and b"columns changed" in errors, errors
    assert b",b,a" not in rows and b"2025-03-02" not in rows


def measurements_with_day_files_need_few_descriptors(node):
    names = [f"m{i}" for i in range(12)]
    run_at(node, START, "".join(f"{name} v=1 {START}\n" for name in names))
    for name in names:
        for at in range(START, START + 4 * DAY_S, DAY_S):
            put_day(node, iso(at)[:10], ["time,v", f"{iso(at)},2"], stream=name)
    (listing,) = node.state.glob("archive/*/measurements")
    done = run_program(
        "qres", "query", "--state", node.state, listing.parent.name,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (40, 40)))
    assert done.returncode == 0 and done.stdout.count("\n") == 1 + 12 * 5, done


if __name__ == "__main__":
    sys.exit(
        main(
            (
                late_rows_are_sorted_beyond_the_memory_budget,
                columns_are_matched_by_name,
                first_column_is_the_timestamp,
                each_timestamp_is_parsed_on_its_own,
                time_zone_applies_to_local_timestamps,
                cells_become_json_values,
                stored_numbers_equal_their_text,
                series_have_typed_values,
                compaction_keeps_the_order_of_fields_and_rows,
                row_groups_do_not_affect_the_order_of_rows,
                deletion_during_an_export_keeps_other_rows,
                export_reports_days_replaced_with_other_columns,
                measurements_with_day_files_need_few_descriptors,
                names_are_unique_and_valid,
                table_rows_and_measurements_merge,
                plain_rows_continue_as_sparse_series,
            )
        )
    )

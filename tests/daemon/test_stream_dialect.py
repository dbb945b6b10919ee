#!/usr/bin/env python3
"""test_stream_dialect.py: each source reads a table like a file, whatever its key.

Usage: test_stream_dialect.py BUILD [CASE...]. Prints TAP.
"""

import json
import sys
import time
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

from harness import main, run_program

# isort: split
from query_output import json_lines, objects, qres

BERLIN = ZoneInfo("Europe/Berlin")
START = datetime(2025, 6, 13, 10, tzinfo=UTC)
TIMES = [START + timedelta(minutes=i) for i in range(40)]
STAMPS = [f"{each:%FT%TZ}" for each in TIMES]


def read(node, stream, *columns):
    """The instant of each row and the values of the columns, in ascending order."""
    names = ", ".join(f'"{name}"' for name in columns)
    text = qres("query", "--state", node.state, "--json", "--influxql",
                f'SELECT {names} FROM "{stream}"')
    rows = json.loads(text)["results"][0]["series"][0]["values"]
    return sorted((datetime.fromisoformat(stamp), *cells) for stamp, *cells in rows)


def read_text(node, stream):
    text = qres("query", "--state", node.state, f"{stream}.text", "--jsonl")
    return [row["line"] for row in objects(text)]


def pipe(node, stream, data, *words, **options):
    data = data.encode() if isinstance(data, str) else data
    done = run_program("qresd", "--state", node.state, "--stdin", stream, *words,
                       input=data, text=False, **options)
    return done.returncode, done.stderr.decode()


def post(node, stream, data, kind="text/csv"):
    return node.request("POST", f"/api/v1/streams/{stream}/samples", data,
                        {"Content-Type": kind})


def record_everywhere(node, inputs, *settings):
    """Pipes, follows and posts each input, with and without the key `id`.

    Returns the streams of each input.
    """
    streams = {name: [f"{name}_{source}{key}" for source in "sfp" for key in ("", "k")]
               for name in inputs}

    def options(stream):
        key = ["--key", f"{stream}=id"] if stream.endswith("k") else []
        return key + [word.format(stream) for word in settings]

    words = ["--http", "0"]
    for name, data in inputs.items():
        (node.folder / name).write_bytes(data)
        for stream in streams[name][:2]:
            assert pipe(node, stream, data, *options(stream))[0] == 0, stream
        for stream in streams[name][2:4]:
            words += ["--follow", f"{stream}={name}", *options(stream)]
        for stream in streams[name][4:]:
            words += ["--post", stream, *options(stream)]
    process = node.start(*words)
    for name, data in inputs.items():
        for stream in streams[name][4:]:
            answer = post(node, stream, data)
            assert answer.status == 200, (stream, answer.text)
    node.wait_for(lambda: all(each["rows_safe"] for each in node.status()["streams"]))
    node.shut_down(process)
    return streams


def table(header, *rows, times=STAMPS):
    return "".join(f"{line}\n" for line in (
        header, *(row.format(stamp) for row, stamp in zip(rows, times, strict=False))))


def check_tables(node, cases):
    """A case has the input, and the expected values of some columns."""
    inputs = {name: data.encode() if isinstance(data, str) else data
              for name, (data, _) in cases.items()}
    for name, streams in record_everywhere(node, inputs).items():
        columns = cases[name][1]
        expected = list(zip(TIMES, *columns.values(), strict=False))
        for stream in streams:
            found = read(node, stream, *columns)
            assert found == expected, (stream, found)


def numbers(node):
    check_tables(node, {
        "thousands": (table("time;id;p;t", "{};a;1.013;21,5", "{};a;998;21,6",
                            "{};a;1.013,5;21,6"), {"p": [1013, 998, 1013.5]}),
        "late_proof": (table("time;id;p", *["{};a;1.250"] * 30, "{};a;1.000,5"),
                       {"p": [1250] * 30 + [1000.5]}),
        "points": (table("time;id;p", "{};a;1.250", "{};a;0.125"),
                   {"p": [1.25, 0.125]}),
        "grouped": (table("time\tid\tp", "{}\ta\t1,250", "{}\ta\t1,250.5"),
                    {"p": [1250, 1250.5]}),
        "quoted": (table("time,id,p", '{},a,"1,250"', "{},a,0.5"), {"p": [1250, 0.5]}),
        "units": (table("time;id;p", "{};a;21,5 W", "{};a;22 W"), {"p": [21.5, 22]}),
        "versions": (table("time;id;v;t", "{};a;1.250;2,5", "{};a;1.2.3;2,5"),
                     {"v": [1.25, "1.2.3"]}),
        "regions": (table("time,id,c,t", "{},a,DE,1", "{},a,NA,2"),
                    {"c": ["DE", "NA"]}),
    })


def codes_stay_text(node):
    codes = [f"{i:X}" for i in range(0x3D8, 0x3F0)]
    text = table("time,id,c", *(f"{{}},a,{code}" for code in codes))
    for stream in record_everywhere(node, {"codes": text.encode()})["codes"]:
        rows = objects(qres("query", "--state", node.state, stream, "--jsonl"))
        assert [row["c"] for row in rows] == codes, stream


def names_and_short_rows(node):
    check_tables(node, {
        "short_first": (table("time,id,a,b", "{},a,1", "{},a,2", "{},a,3,4"),
                        {"a": [1, 2, 3], "b": [None, None, 4]}),
        "short_later": (table("time;id;a;b", "{};a;1;2", "{};a;3", "{};a;5",
                              "{};a;7;8"),
                        {"a": [1, 3, 5, 7], "b": [2, None, None, 8]}),
        "repeated": (table("time,id,t,t,t_2", "{},a,1,2,3"),
                     {"t": [1], "t_3": [2], "t_2": [3]}),
        "footers": (table("time,id,t", "{},a,1", "{},a,2") + ",,\nTotal,,3\n(2 rows)\n",
                    {"t": [1, 2]}),
        "unnamed": (table("time,id,,t", "{},a,1,2"), {"c2": [1], "t": [2]}),
    })


def encodings(node):
    text = table("time;id;t °C;ort", "{};ä;21,5;Köln", "{};ä;21,6;Düren")
    columns = {"t °C": [21.5, 21.6], "ort": ["Köln", "Düren"]}
    check_tables(node, {
        "little": (f"\ufeff{text}".encode("utf-16-le"), columns),
        "big": (f"\ufeff{text}".replace("\n", "\r\n").encode("utf-16-be"), columns),
        "western": (text.encode("cp1252"), columns),
    })


def a_followed_file_in_utf16_survives_restarts(node):
    text = "\ufeff" + table("time,id,n,note", *(f"{{}},a,{i},é😀" for i in range(9)))
    data = text.encode("utf-16-le")
    row = len(text.splitlines(keepends=True)[1].encode("utf-16-le"))
    for left, count, stop in ((6 * row - 7, 3, node.shut_down),
                              (3 * row - 1, 6, node.crash), (0, 9, node.shut_down)):
        with open(node.folder / "x", "ab") as file:
            file.write(data[file.tell():len(data) - left])
        process = node.start("--follow", "x=x")
        node.wait_for(lambda count=count: len(node.query("x")) > count)
        stop(process)
    assert read(node, "x", "n", "note") == [(TIMES[i], i, "é😀") for i in range(9)]


def row_times(node):
    def export(name, form, **others):
        return [{"id": "ab"[i % 2], "state": i, name: form(each), **others}
                for i, each in enumerate(TIMES[:4])]

    def as_table(rows):
        return "".join(",".join(map(str, cells)) + "\n"
                       for cells in (rows[0], *(row.values() for row in rows)))

    iso = "{:%FT%T}.000Z".format
    exports = {"changed": export("last_changed", iso),
               "unix": export("last_updated_ts", lambda each: int(each.timestamp())),
               "any": export("seen", iso, installed="2020-01-01 00:00:00"),
               "created": export("created_at", iso)}
    check_tables(node, {f"{name}_{kind}": (write(rows), {"state": range(4)})
                        for name, rows in exports.items()
                        for kind, write in (("csv", as_table), ("json", json_lines))})
    # One object could not show its timestamp, but the stream remembers it.
    process = node.start("--http", "0", "--post", "any_json_pk",
                         "--key", "any_json_pk=id", "--post", "array")
    last = {"id": "a", "state": 4, "seen": iso(TIMES[4])}
    post(node, "any_json_pk", json.dumps(last), "application/json")
    array = json.dumps([*exports["any"], last], indent=1)
    post(node, "array", array, "application/json")
    node.shut_down(process)
    for stream in "any_json_pk", "array":
        assert read(node, stream, "state") == list(zip(TIMES, range(5), strict=False))


def long_arrays(node):
    times = [START + timedelta(seconds=i) for i in range(3000)]
    rows = [{"id": "a,}", "n": i, "taken": f"{each:%FT%TZ}"}
            for i, each in enumerate(times)]
    forms = {"line": json.dumps(rows), "indented": json.dumps(rows, indent=2),
             "elements": "[" + ",\n".join(map(json.dumps, rows)) + "]"}
    expected = list(zip(times, range(3000), strict=True))
    for name, text in forms.items():
        assert pipe(node, name, text)[0] == 0
        assert read(node, name, "n") == expected, name
        for end, stop in ((70000, node.shut_down), (140000, node.crash),
                          (None, node.shut_down)):
            with open(node.folder / name, "a") as file:
                file.write(f"{text}\n"[file.tell():end])
            process = node.start("--follow", f"{name}_f={name}")
            node.wait_for(lambda: node.stream_status().get("rows_safe"))
            stop(process)
        assert read(node, f"{name}_f", "n") == expected, name


def the_repeated_hour(node):
    def rows(minutes, order):
        times = [datetime(2025, 10, 25, 22, tzinfo=UTC) + timedelta(minutes=each)
                 for each in range(0, 300, minutes)]
        return sorted(((each, name, 10 * i + (name == "b"))
                       for i, each in enumerate(times) for name in "ab"), key=order)

    cases = {f"{name}{minutes}": rows(minutes, order) for minutes in (10, 30, 60)
             for name, order in (("time", lambda row: row),
                                 ("device", lambda row: (row[1], row[0])),
                                 ("newest", lambda row: -row[2]))}
    inputs = {name: table("time,id,kwh", *(
        f"{each.astimezone(BERLIN):%F %T},{device},{value}"
        for each, device, value in case), times=case).encode()
        for name, case in cases.items()}
    recorded = record_everywhere(node, inputs, "--time-zone", "{}=Europe/Berlin")
    for name, streams in recorded.items():
        for stream in streams:
            expected = sorted((row[0], row[2]) for row in cases[name])
            assert read(node, stream, "kwh") == expected, stream


def later_rows_decide_the_order_of_dates(node):
    """The first day is longer than one read."""
    rows = [(datetime(2025, 3, 4, 22, tzinfo=UTC) + timedelta(seconds=2 * i), i)
            for i in range(3700)]
    inputs = {
        "mdy": "id,time,n\n" + "".join(f"a,{t:%m/%d/%Y %T},{i}\n" for t, i in rows),
        "dmy": "id,Date,Time,n\n" + "".join(f"a,{t:%d/%m/%Y,%T},{i}\n"
                                            for t, i in rows),
        "json": json_lines({"id": "a", "time": f"{t:%m/%d/%Y %T}", "n": i}
                           for t, i in rows)}
    encoded = {name: text.encode() for name, text in inputs.items()}
    for streams in record_everywhere(node, encoded).values():
        for stream in streams:
            assert read(node, stream, "n") == rows, stream


def two_readings_are_refused_until_one_is_known(node):
    for name, open_text, proof, setting, expected in (
        ("d", "time,id,v\n03/04/2025 09:10,a,1\n", "time,id,v\n11/24/2020 09:10,a,0\n",
         "--date-order={}=mdy", (datetime(2025, 3, 4, 9, 10, tzinfo=UTC), 1)),
        ("j", '{"time":"03/04/2025 9:10 AM","id":"a","v":1}\n',
         '{"time":"24/11/2020 9:10 AM","id":"a","v":0}\n',
         "--date-order={}=dmy", (datetime(2025, 4, 3, 9, 10, tzinfo=UTC), 1)),
        ("m", f"time;id;v\n{STAMPS[1]};a;1.250\n",
         f"time;id;v\n{STAMPS[0]};a;1.000,5\n",
         "--decimal-mark={}=comma", (TIMES[1], 1250)),
    ):
        remedy = "set " + setting[2:].split("=")[0]
        for stream, key in (name, ()), (f"{name}k", ("--key", f"{name}k=id")):
            status, log = pipe(node, stream, open_text, *key)
            assert status == 3 and remedy in log, (stream, status, log)
            assert read_text(node, stream) == open_text.splitlines()[-1:]
            process = node.start("--http", "0", "--post", stream, *key)
            answer = post(node, stream, open_text)
            assert answer.status == 400 and remedy in answer.text, (stream, answer.text)
            assert post(node, stream, proof).status == 200
            node.crash(process)
            assert pipe(node, stream, open_text, *key)[0] == 0
            assert read(node, stream, "v")[1:] == [expected], stream
        assert pipe(node, f"{name}s", open_text, setting.format(f"{name}s"))[0] == 0
        assert read(node, f"{name}s", "v") == [expected]


def a_refusal_raises_an_alert(node):
    (node.folder / "x").write_text("time;v\n2025-06-13 10:00;1.250\n")
    process = node.start("--follow", "x=x", "--http", "0")
    node.wait_for(lambda: "limit:ambiguous-rows" in node.request("GET", "/health").text)
    node.shut_down(process)
    assert read_text(node, "x") == ["2025-06-13 10:00;1.250"]


def a_damaged_timestamp_does_not_change_the_time(node):
    first = table("id,taken,v", *["a,{},1"] * 39) + "a,2025-06-31,9\n"
    for text in first, f"id,taken,v\na,{STAMPS[39]},1\n":
        assert pipe(node, "x", text, "--key=x=id")[0] == 0
    assert read(node, "x", "v")[:40] == [(each, 1) for each in TIMES]


def a_stream_without_a_dialect_keeps_its_points(node):
    """Releases up to 0.7 began their streams without that file."""
    assert pipe(node, "x", table("time;v", "{};0.125"))[0] == 0
    (node.state / "archive/x/dialect").unlink()
    assert pipe(node, "x", f"time;v\n{STAMPS[1]};1.250\n")[0] == 0
    assert read(node, "x", "v") == [(TIMES[0], 0.125), (TIMES[1], 1.25)]


def the_present_shows_the_zone(node):
    now = datetime.now(UTC).replace(microsecond=0)
    earlier = now - timedelta(hours=9)
    chicago = ZoneInfo("America/Chicago")
    for name, zone, key in (("local", chicago, False), ("tagged", chicago, True),
                            ("utc", UTC, False), ("utc_tagged", UTC, True)):
        words = ["--key", f"{name}=id"] if key else []
        # The second run, on a machine in another zone, uses the stored choice.
        for each, machine in (now, "America/Chicago"), (earlier, "Asia/Tokyo"):
            row = {"Time": f"{each.astimezone(zone):%FT%T}", "id": "a", "v": 1}
            process = node.start("--stdin", name, *words, TZ=machine)
            assert node.end(process, json_lines([row])) == 0
            assert each == earlier or len(node.query(name, "--last", "1h")) == 2, name
        assert read(node, name, "v") == [(earlier, 1), (now, 1)], name


def the_newest_row_of_a_backlog_shows_the_zone(node):
    """The first row in UTC is the present time of Chicago."""
    now = datetime.now(UTC).replace(microsecond=0)
    chicago = ZoneInfo("America/Chicago")
    times = [now + now.astimezone(chicago).utcoffset(), now]
    for name, zone in ("utc", UTC), ("local", chicago):
        rows = [{"time": f"{each.astimezone(zone):%F %T}", "id": "a", "v": 1}
                for each in times]
        csv = "time,id,v\n" + "".join(f"{row['time']},a,1\n" for row in rows)
        for kind, text in ("c", csv), ("j", json_lines(rows)), ("a", json.dumps(rows)):
            stream = name + kind
            process = node.start("--stdin", stream, "--key", f"{stream}=id",
                                 TZ="America/Chicago")
            assert node.end(process, text + "\n") == 0
            assert read(node, stream, "v") == [(each, 1) for each in times], stream


def a_clock_that_is_not_set_decides_nothing(node):
    now = datetime.now(UTC).replace(microsecond=0)
    process = node.start("--http", "0", "--post", "x", TZ="Asia/Tokyo")
    for stamp in "2000-01-01T00:00:05", f"{now + timedelta(hours=9):%FT%T}":
        post(node, "x", json.dumps({"Time": stamp, "v": 1}), "application/json")
    node.shut_down(process)
    assert read(node, "x", "v")[-1] == (now, 1)


def a_restart_continues_the_repeated_hour(node):
    for stream, key in ("x", ()), ("y", ("--key=y=id",)):
        for clocks in ("02:30", "02:45", "02:00"), ("02:15",), ("02:55",):
            text = "time,id,v\n" + "".join(f"2025-10-26 {at},a,1\n" for at in clocks)
            zone = f"--time-zone={stream}=Europe/Berlin"
            assert pipe(node, stream, text, zone, *key)[0] == 0
        assert [f"{row[0]:%H:%M}" for row in read(node, stream, "v")] == [
            "00:30", "00:45", "01:00", "01:15", "01:55"], stream


def a_decimal_comma_does_not_prove_thousands(node):
    for cell, status in ("3,3", 0), ("3.301", 3):
        assert pipe(node, "x", table("time;v", "{};" + cell))[0] == status
    assert read(node, "x", "v") == [(TIMES[0], 3.3)]


def a_late_row_decides_the_mark(node):
    rows = [f"{START + timedelta(seconds=i):%FT%TZ};a;1.100\n" for i in range(5000)]
    text = "sep=;\ntime;id;v\n" + "".join(rows) + f"{TIMES[0]:%F}T23:00Z;a;1.100,5\n"
    for stream in record_everywhere(node, {"late": text.encode()})["late"]:
        values = [row[1] for row in read(node, stream, "v")]
        assert values == [1100] * 5000 + [1100.5], stream


def line_protocol_without_a_precision(node):
    process = node.start("--http", "0", "--influx", "yes")
    now = int(time.time())
    lines = [f"c v={digits} {(now + digits) * 10**digits}" for digits in (0, 3, 6, 9)]
    lines.append("c v=-1 5000")
    assert node.request("POST", "/write", "\n".join(lines)).status == 204
    assert node.request("POST", "/write?precision=ns", f"c v=-2 {10**9}").status == 204
    node.shut_down(process)
    assert [(row[0].timestamp(), row[1]) for row in read(node, "c", "v")] == [
        (5e-6, -1), (1, -2), *((now + digits, digits) for digits in (0, 3, 6, 9))]


def a_period_completes_a_stored_date(node):
    """Release 0.6 dated such rows by the date alone."""
    def days(*numbers):
        return "date,period,kwh\n" + "".join(
            f"2025-06-0{day},{period},1\n"
            for day in numbers for period in range(1, 49))

    assert pipe(node, "x", "date,period,kwh\n2025-06-02,1,1\n")[0] == 0
    assert node.query("x")[0] == "date,period,kwh"
    assert pipe(node, "x", days(3, 4))[0] == 0
    rows = node.query("x", "--columns", "period", "--from", "2025-06-03T06:00",
                      "--to", "2025-06-03T07:00")
    assert rows == ["period", "13", "14"], rows


def a_title_of_numbers_is_not_a_row(node):
    for name, title, cells in (("a", "81234,2025,1000,0", (2, 2, 2)),
                               ("b", "36,0.0054,-0.0774,Solar panel\n3585,56",
                                (5, 54, 54))):
        rows = [f"1,{i}" + ",0.5" * cells[i % 3] for i in range(90)]
        assert pipe(node, name, "\n".join([title, *rows, ""]))[0] == 0
        assert [row[1] for row in read(node, name, "c2")] == list(range(90)), name
        assert read_text(node, name) == title.split("\n")


def parts_store_their_dialect(node):
    (node.folder / "p").write_text("time;v\n03/04/2025 09:10;1,5\n")
    process = node.start("--follow", "x/p=p", "--date-order", "x/p=mdy")
    node.wait_for(lambda: node.query("x"))
    node.shut_down(process)
    assert read(node, "x", "p.v") == [(datetime(2025, 3, 4, 9, 10, tzinfo=UTC), 1.5)]
    assert node.qres("check", "--state", node.state).returncode == 0


CASES = (
    numbers,
    codes_stay_text,
    names_and_short_rows,
    encodings,
    a_followed_file_in_utf16_survives_restarts,
    row_times,
    long_arrays,
    the_repeated_hour,
    later_rows_decide_the_order_of_dates,
    two_readings_are_refused_until_one_is_known,
    a_refusal_raises_an_alert,
    a_damaged_timestamp_does_not_change_the_time,
    a_stream_without_a_dialect_keeps_its_points,
    the_present_shows_the_zone,
    the_newest_row_of_a_backlog_shows_the_zone,
    a_clock_that_is_not_set_decides_nothing,
    a_restart_continues_the_repeated_hour,
    a_decimal_comma_does_not_prove_thousands,
    a_late_row_decides_the_mark,
    line_protocol_without_a_precision,
    a_period_completes_a_stored_date,
    a_title_of_numbers_is_not_a_row,
    parts_store_their_dialect,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

#!/usr/bin/env python3
"""test_table_reading.py: every source finds the header and row times of a file.

Usage: test_table_reading.py BUILD [CASE...]. Prints TAP.
"""

import os
import socket
import sys
import tty

from harness import free_ports, main

# isort: split
from entry_tables import TABLES, TEMPS, Table
from influxql_command import result, values
from query_output import objects, qres

ARRIVAL = "using the time of arrival"
STORED = "'{}' was stored as a row"
COMBINED = TABLES["date_and_time"]
ALIGNED = {
    "underlined": "% Latitude: 51.5\n% Longitude: 7.25\n"
                  "time  depth  temp\n----  -----  ----",
    "listed": "* Serial = 12\n# name 0 = time: UTC\n# name 1 = depth: m\n"
              "# name 2 = temp: Celsius\n*END*",
    "unnamed": "[Channel 1]\nRange = 10 m\n[Channel 2]\nRange = 50 C\n[Data]\n10",
}


def read(node, stream, *words):
    return objects(qres("query", "--state", node.state, stream, "--jsonl", *words))


def check(node, stream, column="temp"):
    """The range includes rows from before and after a restart."""
    rows = read(node, stream)
    assert [row.get(column) for row in rows] == TEMPS, (stream, rows)
    assert all(None not in row.values() for row in rows), (stream, rows)
    found = read(node, stream, "--from", "2025-06-13T21:00", "--to", "2025-06-14T04:00")
    assert found == rows[1:8], (stream, rows)


def await_rows(node, count):
    def have_all():
        streams = node.status().get("streams", ())
        return streams and all(each["rows_safe"] >= count for each in streams)

    node.wait_for(have_all)


def follow_all(node, end, *options):
    for name, table in TABLES.items():
        with open(node.folder / name, "a") as file:
            file.write(table.text(0, end)[file.tell():])
    return node.start(*(word.format(name) for name in TABLES for word in options))


def follow_across_restarts(node, column, *options):
    for start, end, stop in ((0, 1, node.crash), (1, 5, node.shut_down),
                             (5, 10, node.shut_down)):
        process = follow_all(node, end, *options)
        await_rows(node, end - start)
        stop(process)
        assert ARRIVAL not in node.said, node.said
    for name in TABLES:
        check(node, name, column)


def followed_files(node):
    follow_across_restarts(node, "temp", "--follow", "{0}={0}")


def followed_files_with_a_key(node):
    follow_across_restarts(node, "temp", "--follow", "{0}={0}", "--key", "{0}=id")


def parts(node):
    follow_across_restarts(node, "p.temp", "--follow", "{0}/p={0}")


def headers_wait_for_their_first_row(node):
    process = follow_all(node, 0, "--follow", "{0}={0}")
    (node.folder / "clock").write_text("kitchen,21\n")  # a row after a timeout
    other = node.start("--follow", "clock=clock")
    node.wait_for(lambda: node.query("clock"))
    node.shut_down(other)
    node.shut_down(process)
    assert not list(node.state.glob("archive/*.text/*"))
    process = follow_all(node, 10, "--follow", "{0}={0}")
    await_rows(node, 10)
    node.shut_down(process)
    check(node, "toa5")
    check(node, "settings")
    assert not node.query("plain.text")


def replay_keeps_settings_that_became_rows(node):
    """Releases up to 0.5 stored them too. Counting them as text would skip a row."""
    path = node.folder / "x"
    path.write_text("Serial,1234\n")
    process = node.start("--follow", "x=x")
    await_rows(node, 1)
    node.crash(process)
    with path.open("a") as file:
        file.write(COMBINED.text())
    process = node.start("--follow", "x=x")
    node.wait_for(lambda: str(TEMPS[-1]) in "".join(node.query("x")))
    node.shut_down(process)
    assert [row["temp"] for row in read(node, "x")] == [*TEMPS, None]
    assert STORED.format("Serial,1234") in node.said, node.said


def post_all(node, *options):
    words = [w.format(name) for name in TABLES for w in ("--post", "{}", *options)]
    for requests in ((0, 1), (1, 5)), ((5, 6), (6, 10)):
        process = node.start("--http", "0", *words)
        for name, table in TABLES.items():
            for start, end in requests:
                answer = node.request("POST", f"/api/v1/streams/{name}/samples",
                                      table.text(start, end),
                                      {"Content-Type": "text/csv"})
                assert answer.json().get("rows") == end - start, (name, answer.text)
        node.shut_down(process)
    for name in TABLES:
        check(node, name)


def requests(node):
    post_all(node)


def requests_with_a_key(node):
    post_all(node, "--key", "{}=id")


def datagrams_and_serial_lines(node):
    device, port = os.openpty()
    tty.setraw(port)
    number, = free_ports(1)
    process = node.start("--udp", f"x={number}", "--follow", f"y={os.ttyname(port)}")
    node.wait_for(node.status)
    os.write(device, b"\n")  # the first line after opening may be a fragment
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for line in TABLES["toa5"].lines():
            sender.sendto(line.encode(), ("127.0.0.1", number))
    for line in COMBINED.lines():
        os.write(device, line.encode())
    await_rows(node, 10)
    node.shut_down(process)
    os.close(device)
    os.close(port)
    check(node, "x")
    check(node, "y")


def existing_streams_keep_their_time(node):
    """With arrival-time, the columns are those that releases up to 0.5 stored."""
    for form, key in (("lower_case", False), ("any_name", False), ("compact", False),
                      ("date_parts", False), ("any_name", True)):
        table, name = TABLES[form], f"{form}{key}"
        words = ["--stdin", name, *(["--key", f"{name}=id"] if key else [])]
        process = node.start(*words, "--arrival-time", name)
        assert node.end(process, table.text(0, 5)) == 0
        assert ARRIVAL not in node.said
        header = node.query(name)[0]
        assert node.end(node.start(*words), table.text(5)) == 0
        assert node.said.count(ARRIVAL) == 1, node.said
        rows = node.query(name, "--from", "2025-07-01")
        assert (rows[0], len(rows)) == (header, 11), rows


def dates_no_longer_merge_tagged_rows(node):
    """Releases up to 0.5 chose the column Date alone."""
    assert node.record(COMBINED.text(4, 5), "--key", "x=id", "--time", "x=Date") == 0
    assert node.record(COMBINED.text(), "--key", "x=id") == 0
    check(node, "x")


def the_rows_check_their_times(node):
    days = ("2024-10-26", "2024-10-27", "2024-10-28")
    hours = [f"{day},{hour},1" for day in days
             for hour in range(1, 25 + day.endswith("7"))]
    assert node.record("\n".join(["Fecha,Hora,v", *hours, ""])) == 0
    rows = node.query("x", "--from", "2024-10-28 01:00", "--to", "2024-10-28 06:00")
    assert rows[1:] == [f"2024-10-28T0{hour}:00:00,2024-10-28,{hour},1"
                        for hour in range(1, 6)], rows


def a_reading_outlasts_a_restart(node):
    for day, first, last in ((1, 1, 48), (2, 1, 10), (2, 11, 48)):
        rows = [f"2025-06-0{day},{period},A,1" for period in range(first, last + 1)]
        text = "\n".join(["date,period,site,kwh", *rows, ""])
        assert node.record(text, "--key", "x=site") == 0
    rows = node.query("x", "--from", "2025-06-02")[1:]
    assert len(rows) == 48 and rows[1].startswith("2025-06-02T00:30"), rows


def the_row_time_has_two_names(node):
    """Release 0.5 stored these tables with an added column `time`."""
    early, late = "2025-06-13 10:00:00", "2025-06-13 11:00:00"
    assert node.record(f"id,measured,v\n7,{early},3\n8,{late},4\n") == 0
    for _ in range(2):  # maintenance adds rollups
        assert node.query("x", "--columns", "time,v") == [
            "time,v", "2025-06-13T10:00:00.000Z,3", "2025-06-13T11:00:00.000Z,4"]
        assert read(node, "x", "--columns", "v,time,measured")[1] == {
            "v": 4, "time": "2025-06-13T11:00:00.000Z", "measured": late}
        assert node.query("x")[0] == "measured,id,v"
        for text, expected in (
            ("measured, v FROM x", [[early, 3], [late, 4]]),
            ("measured FROM x ORDER BY time DESC LIMIT 1", [[late]]),
            ("count(measured), sum(v) FROM x", [[2, 7]]),
            ("last(measured) FROM x", [[late]]),
            (f"v FROM x WHERE measured = '{late}'", [[4]]),
            ("*, measured FROM x LIMIT 1", [[7, 3, early]]),
        ):
            assert values(node.state, "SELECT " + text) == expected, text
        found = result(node.state, "SELECT * FROM x")["series"][0]
        assert found["columns"] == ["time", "id", "v"], found
        node.tend("x")
    process = node.start("--stdin", "y", "--time", "y=measured")
    assert node.end(process, f"measured,time\n{early},5\n") == 0
    assert read(node, "y", "--columns", "time") == [{"time": 5}]


def concatenated_files(node):
    table = TABLES["toa5"]
    assert node.record(table.text(0, 5) + table.text(5)) == 0
    check(node, "x")


def the_setting_names_several_columns(node):
    for name, words in ("x", ()), ("y", ("--key", "y=id")):
        for setting in ("--arrival-time", name), ("--time", f"{name}=Date,Time"):
            process = node.start("--stdin", name, *words, *setting)
            assert node.end(process, COMBINED.text()) == 0
        assert [row["temp"] for row in read(node, name, "--to", "2025-07-01")] == TEMPS


def combined_times_are_in_the_zone_of_the_stream(node):
    assert node.record(COMBINED.text(), "--time-zone", "x=+02:00") == 0
    assert "reading the timestamps from 'Date,Time'" in node.said
    assert len(read(node, "x", "--to", "2025-06-13T20:00Z")) == 2


def doubtful_times_merge_no_rows(node):
    for name, cell in ("last_seen", "2025-06-13 10:00:00"), ("day", "2025-06-13"):
        process = node.start("--stdin", name, "--key", f"{name}=id")
        assert node.end(process, f"id,{name},temp\na,{cell},1\na,{cell},2\n") == 0
        assert ARRIVAL in node.said
        assert [row["temp"] for row in read(node, name)] == [1, 2]


def another_table_does_not_change_the_time(node):
    for text in COMBINED.text(0, 5), "a,b\n1,2\n":
        assert node.record(text, "--arrival-time", "x") == 0
    assert node.record(COMBINED.text(5)) == 0
    assert len(read(node, "x", "--from", "2025-07-01")) == 11


def stored_settings_do_not_hide_the_header(node):
    for text in ("Range,0,50\n", TABLES["plain"].text(0, 5),
                 TABLES["settings"].text(5)):
        assert node.record(text) == 0
    assert [row["temp"] for row in read(node, "x")] == [*TEMPS, None]


def a_damaged_date_does_not_change_the_time(node):
    damaged = COMBINED.text(0, 5).replace("\n", "\n2025-00-00,10:00:00,a,1\n", 1)
    for name, words in ("x", ()), ("y", ("--key", "y=id")):
        for text in damaged, COMBINED.text(5):
            assert node.end(node.start("--stdin", name, *words), text) == 0
        assert [row["temp"] for row in read(node, name, "--to", "2025-07-01")] == TEMPS


def daily_rows_ignore_other_times_of_day(node):
    for day in 13, 14:
        assert node.record(f"Date,sunrise,id,temp\n2025-06-{day},05:12,a,1\n",
                           "--key", "x=id") == 0
    assert [row["time"][8:16] for row in read(node, "x")] == ["13T00:00", "14T00:00"]


def acknowledged_rows_are_not_held(node):
    process = node.start("--http", "0", "--post", "x")
    answer = node.request("POST", "/api/v1/streams/x/samples",
                          "room,temp\nkitchen,21\nroom,temp\n",
                          {"Content-Type": "text/csv"})
    assert answer.json().get("rows") == 1, answer.text
    node.crash(process)
    assert [row["temp"] for row in read(node, "x")] == [21]


def a_slow_preamble_is_stored_as_text(node):
    process = node.start("--stdin", "x")
    for count, text in enumerate(("Logger ready\n", "Serial,12\ntime,id,temp\n"), 2):
        process.stdin.write(text)
        process.stdin.flush()
        node.wait_for(lambda count=count: len(node.query("x.text")) == count)
    assert node.end(process, "".join(TABLES["plain"].lines()[1:])) == 0
    check(node, "x")
    assert len(node.query("x.text")) == 3


def preambles_of_aligned_text(node):
    for start, end, stop in (0, 1, node.crash), (1, 10, node.shut_down):
        for name, head in ALIGNED.items():
            with open(node.folder / name, "a") as file:
                file.write(Table(head, "%FT%T  2.5  @").text(0, end)[file.tell():])
        process = node.start(*(f"--follow={name}={name}" for name in ALIGNED))
        await_rows(node, end - start)
        stop(process)
    for name in ALIGNED:
        check(node, name, "c2" if name == "unnamed" else "temp")


def a_request_with_a_stray_line_is_refused(node):
    process = node.start("--http", "0", "--post", "y")
    answer = node.request("POST", "/api/v1/streams/y/samples",
                          "a,b,c\n1,2,3\n4,5,6,7\n6,7,8\n",
                          {"Content-Type": "text/csv"})
    assert 'found "4,5,6,7"' in answer.json()["message"], answer.text
    node.shut_down(process)


def a_slow_numeric_title_is_reported(node):
    process = node.start("--stdin", "x")
    process.write("81234,2025,1000,0\n")
    await_rows(node, 1)
    assert node.end(process, "".join(f"1,{i},0,12\n" for i in range(40))) == 0
    assert STORED.format("81234,2025,1000,0") in node.said, node.said


def interrupted_preambles(node):
    """The row of `settings` shows that the other files have timed out too."""
    wide = Table('Plot\n"Date Time, local","Pressure, kPa","Level, m",temp',
                 "%F %T,1,2,@")
    files = {"rdb": (TABLES["rdb"], 1), "wide": (wide, 2),
             "settings": (TABLES["settings"], 2)}
    words = [f"--follow={name}={name}" for name in files]
    for name, (table, count) in files.items():
        (node.folder / name).write_text("".join(table.lines()[:count]))
    process = node.start(*words)
    node.wait_for(lambda: node.query("settings"))
    node.shut_down(process)
    for name, (table, count) in files.items():
        with open(node.folder / name, "a") as file:
            file.writelines(table.lines()[count:])
    process = node.start(*words)
    await_rows(node, 10)
    node.shut_down(process)
    assert STORED.format("Serial,1234") in node.said, node.said
    check(node, "rdb")
    check(node, "wide")


def readings_are_not_taken_for_settings(node):
    for name, text in (("x", "north,1,2\nsouth,2,3\n2025-06-13,1,2\n2025-06-14,1,2\n"),
                       ("y", "[boot]\nT = 21\nT = 22\n1,2\n3,4\n")):
        assert node.end(node.start("--stdin", name), text) == 0
        assert len(read(node, name)) == 4


CASES = (
    followed_files,
    followed_files_with_a_key,
    parts,
    headers_wait_for_their_first_row,
    replay_keeps_settings_that_became_rows,
    requests,
    requests_with_a_key,
    datagrams_and_serial_lines,
    existing_streams_keep_their_time,
    dates_no_longer_merge_tagged_rows,
    the_rows_check_their_times,
    a_reading_outlasts_a_restart,
    the_row_time_has_two_names,
    concatenated_files,
    the_setting_names_several_columns,
    combined_times_are_in_the_zone_of_the_stream,
    doubtful_times_merge_no_rows,
    another_table_does_not_change_the_time,
    stored_settings_do_not_hide_the_header,
    a_damaged_date_does_not_change_the_time,
    daily_rows_ignore_other_times_of_day,
    acknowledged_rows_are_not_held,
    a_slow_preamble_is_stored_as_text,
    preambles_of_aligned_text,
    a_request_with_a_stray_line_is_refused,
    a_slow_numeric_title_is_reported,
    interrupted_preambles,
    readings_are_not_taken_for_settings,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

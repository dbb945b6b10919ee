#!/usr/bin/env python3
"""test_input_formats.py: qresd reads what qres compress reads, also in old streams.

Usage: test_input_formats.py BUILD [CASE...]. Prints TAP.

state_0_3.json has the files that qresd 0.3 wrote for the first three rows of each
input in RELEASED: from standard input in `piped`, from a file in `followed`, and
as the part `p` in `parts`. It is frozen.
"""

import json
import re
import signal
import struct
import sys
from pathlib import Path

from harness import main
from query_output import json_lines, objects, qres, stored_rows

STATE_0_3 = Path(__file__).resolve().parent / "state_0_3.json"


def table(head, row, count=6, ending="\n"):
    rows = [row.replace("T", f"2026-01-02T03:04:{i:02}Z").replace("N", str(i + 1))
            for i in range(count)]
    return "".join(line + ending for line in [*head, *rows])


DELIMITED = {
    "digit_name": (["time,pm25,10m_wind"], "T,N,2.5"),
    "heights": (["time,10m,20m"], "T,N,2.5"),
    "channels": (["time,101,102"], "T,N,7"),
    "pipe": (["time|a|b"], "T|N|x,y"),
    "pipe_name": (["time|sensor 1"], "T|N"),
    "semicolon": (["time;a;b"], "T;N,5;-0,25"),
    "tab": (["time\ta\tb"], "T\tN\t"),
    "semicolon_in_cell": (["time,a,b"], "T,N,x;y"),
    "blanks": (["time  a  b"], "T  N  2.5"),
    "quoted_names": (['"time","a, b","c ""d"""'], "T,N,2"),
    "quoted_newline": (["time,note,a"], 'T,"x\n1,2,y",N'),
    "inch_mark": (["time,size,a"], 'T,5" pipe,N'),
    "bom": (["\ufefftime,a"], "T,N"),
    "bom_before_value": (["\ufeffa,b"], "N,2"),
    "units": (["time,a,b", "s,degC,%"], "T,N,2"),
    "worded_units": (["time,a,b", "UTC,Deg C,%RH"], "T,N,2"),
    "date_pattern": (["time,p,q", "yyyy-mm-dd,kW,kvar"], "T,N,2"),
    "title": (["Logger export", "time,a", "# calibrated"], "T,N"),
    "comment_mark": (["# a,b"], "N,2"),
}
INPUTS = {name: table(*form) for name, form in DELIMITED.items()} | {
    "cr": table(["time;a"], "T;N,5", ending="\r"),
    "crlf": table(["time,note,a"], 'T,"x\r\ny",N', ending="\r\n"),
    "nulls": table(["a,b"], "N,2") + "nan,nan\n7,2\n",
    "nested": table([], '{"time":"T","AM":{"t":N,"x":{"h":2}},"l":[1,2]}'),
}
RELEASED = {name: DELIMITED[name] for name in (
    "digit_name", "channels", "pipe", "bom", "bom_before_value", "units",
    "comment_mark", "semicolon")} | {
    "escaped_key": ([], '{"time":"T","K\\u00fcche":N}')}
RELEASED["pipe"] = (["a|b"], "N|2")
# What their header rows name, after the timestamp.
RIGHT_NAMES = dict.fromkeys(RELEASED, ("a", "b")) | {
    "digit_name": ("pm25", "10m_wind"), "channels": ("101", "102"), "bom": ("a",),
    "escaped_key": ("Küche",)}
CONSTANT_COLUMNS = "b", "c3", "102", "10m_wind", "%"


def recorded(node, stream):
    return objects(qres("query", "--state", node.state, stream, "--jsonl"))


def write_inputs(node, inputs, suffix=""):
    """Returns the options that follow them."""
    words = []
    for name, text in inputs.items():
        (node.folder / name).write_bytes(text.encode())
        words += ["--follow", f"{name}{suffix}={node.folder / name}"]
    return words


def await_streams(node, process, streams):
    for stream in streams:
        node.hear(process, f"{stream}: detected ")
    node.shut_down(process)


def same_table_as_compress(node):
    await_streams(node, node.start(*write_inputs(node, INPUTS)), INPUTS)
    for name in INPUTS:
        packed = node.folder / f"{name}.qres"
        qres("compress", node.folder / name, "-o", packed)
        wanted = objects(qres("cat", "--jsonl", packed))
        found = recorded(node, name)
        for row in found if "time" not in wanted[0] else []:
            del row["time"]  # of arrival
        for row in wanted if name == "nested" else []:
            row["l.0"], row["l.1"] = 1, 2  # qres compress keeps an array as one cell
            del row["l"]
        assert [list(row.items()) for row in found] == [
            list(row.items()) for row in wanted], (name, found, wanted)


def json_escapes_are_decoded(node):
    row = {"time": "2026-01-02T03:04:05Z", "Küche": 1, "s": '"a\n\t\\😀"'}
    assert node.record(json.dumps(row) + "\n") == 0
    assert recorded(node, "x") == [row]


def string_rows(first, count):
    return [{"time": f"2026-01-02T{i // 60 % 24:02}:{i % 60:02}:00Z",
             "v": i * i % 1009, "id": str(i % 7), "state": ("NA", "", None)[i % 3]}
            for i in range(first, first + count)]


def json_strings_survive_restarts_and_compaction(node):
    rows = []
    for count in (3, 600, 600, 600, 600, 600):  # three stay in the write-ahead log
        added = string_rows(len(rows), count)
        rows += added
        assert node.record(json_lines(added)) == 0
        assert sorted(recorded(node, "x"), key=str) == sorted(rows, key=str)
    before = recorded(node, "x")
    path, = (node.state / "archive/x").glob("*.qres")
    assert path.read_bytes()[6:8] == b"\1\2", "quoted strings need format 1.2"
    assert node.tend("x") == ["x: compacted 2026-01-02 from"]
    assert recorded(node, "x") == before
    path, = (node.state / "archive/x").iterdir()
    assert path.read_bytes()[6:8] == b"\1\5", "compaction writes pipeline pages"
    assert node.tend("x") == [], "a compacted file is not compacted again"


def numeric_columns_accept_json_strings(node):
    """Release 0.3 stored the string "21.5" as a number; such a stream continues."""
    log = node.state / "archive/x/2026-01-01.qres-tail"
    log.parent.mkdir(parents=True)
    log.write_text(f"qres tail 1 t 0 {0:020} {0:016} {0:08} \n"
                   "time,temp\n2026-01-01T00:00:00Z,21.5\n")
    assert node.record('{"time":"2026-01-02T00:00:00Z","battery":3}\n') == 0
    for day in (3, 4):
        row = {"time": f"2026-01-0{day}T00:00:00Z", "temp": "22.5", "id": "7"}
        assert node.record(json_lines([row])) == 0
        assert recorded(node, "x")[-1] == row | {"temp": 22.5, "battery": None}


def rows_go_to_a_file_that_keeps_their_types(node):
    rows = [{"time": f"2026-01-02T0{hour}:00:00Z", "v": 1.5, "id": value}
            for hour, value in enumerate((None, "12", "1,5", "x"))]
    for row in rows:
        assert node.record(json_lines([row])) == 0
        assert recorded(node, "x")[-1] == row
    assert node.record('time,v,id\n2026-01-02T09:00:00Z,"2.5",\n') == 0
    assert sorted(row["v"] for row in recorded(node, "x")) == [1.5] * 4 + [2.5]
    plain = (node.state / "archive/x/2026-01-02.qres").read_bytes()
    assert plain[6:8] < b"\1\2", "release 0.3 can read a file without such strings"


def strings_that_spell_numbers_are_analysed(node):
    rows = [{"time": f"2026-01-02T03:04:{i:02}Z", "temp": f"2{i}.5", "count": str(i)}
            for i in range(9)]
    assert node.record(json_lines(rows)) == 0
    assert recorded(node, "x") == rows
    assert [row[1] for row in stored_rows(node, "x.hours")[1:]] == ["temp", "count"]
    qres("query", "--state", node.state, "x", "-o", node.folder / "x.npy")
    array = (node.folder / "x.npy").read_bytes()
    assert b"('temp', '<f8'), ('count', '<i8')" in array
    assert array.endswith(struct.pack("<dq", 28.5, 8))
    (node.folder / "x.jsonl").write_text(json_lines(rows))
    assert "temp, count" in qres("watch", node.folder / "x.jsonl")


def parts_keep_their_own_types(node):
    inputs = {"j": table([], '{"time":"T","id":"N"}'), "c": table(["time,v"], 'T,"N"')}
    words = [word.replace("j=", "x/j=").replace("c=", "x/c=")
             for word in write_inputs(node, inputs)]
    process = node.start(*words)
    node.wait_for(lambda: len(node.query("x")) == 7)
    node.shut_down(process)
    assert [(row["j.id"], row["c.v"]) for row in recorded(node, "x")] == [
        (str(i), i) for i in range(1, 7)]


def json_string_may_be_the_timestamp(node):
    assert node.record('{"ts":"1767323045","v":1}\n') == 0
    assert stored_rows(node, "x") == [["time", "v"], ["1767323045", "1"]]
    assert qres("query", "--state", node.state, "x", "--from", "2026-01-02",
                "--to", "2026-01-03") == "time,v\n1767323045,1\n"


def first_row_needs_no_second(node):
    inputs = {"plain": "1,2\n", "unit": "kitchen,21C\n", "quote": '1,"x\n2,y\n'}
    process = node.start(*write_inputs(node, inputs))
    node.wait_for(lambda: [len(node.query(name)) for name in inputs] == [2, 2, 3])
    node.shut_down(process)


def rows_of_several_lines_survive_kills(node):
    """Rows are counted, not lines; and a units row does not replace the names."""
    head, row = ["time|note|10m_wind", "s|-|m/s"], 'T|"x\ny"|N'
    for count in (2, 4, 6, 8):
        words = write_inputs(node, {"x": table(head, row, count)})
        words += write_inputs(node, {"y": table(head, row, count)}, "/p")
        process = node.start(*words)
        node.wait_for(lambda n=count: all(
            f",{n}" in "".join(node.query(stream)[-1:]) for stream in "xy"))
        process.send_signal(signal.SIGKILL)
        node.end(process)
    for stream, part in ("x", ""), ("y", "p."):
        rows = stored_rows(node, stream)
        assert rows[0] == ["time", f"{part}note", f"{part}10m_wind"], rows
        assert [row[1:] for row in rows[1:]] == [
            ["x\ny", str(i + 1)] for i in range(8)], rows


def restore_released(node, kind):
    for name, text in json.loads(STATE_0_3.read_text())[kind].items():
        (node.state / name).parent.mkdir(parents=True, exist_ok=True)
        (node.state / name).write_bytes(text.encode())
    return {name: filled_rows(node, name) for name in RELEASED}


def filled_rows(node, stream):
    return [{name: value for name, value in row.items() if value is not None}
            for row in recorded(node, stream)]


def numbered_rows(node, stream):
    """The rows with their N, in its order. A stored header row has none."""
    found = [(int(match[1]), row) for row in filled_rows(node, stream)
             for name, value in row.items()
             if name.removeprefix("p.") not in CONSTANT_COLUMNS
             and (match := re.fullmatch(r"(\d)([.|]\d)?", str(value)))]
    return sorted(found, key=lambda pair: pair[0])


def later_rows(form, first, last, with_head):
    """The rows from N = `first` to `last`."""
    head = form[0] if with_head else []
    rows = table([], form[1], last).splitlines(keepends=True)[first - 1:]
    return table(head, "", 0) + "".join(rows)


def check_continued(node, before, count, prefix=""):
    """Each N is stored once, and the last row has the names of its header row."""
    for name, old in before.items():
        rows, numbered = filled_rows(node, name), numbered_rows(node, name)
        assert len(rows) == len(old) + count - 3, (name, rows)
        assert all(list(row.values()) in [list(each.values()) for each in rows]
                   for row in old), (name, rows)
        assert [number for number, _ in numbered] == list(range(1, count + 1)), rows
        assert set(list(numbered[-1][1])[1:]) == {
            prefix + each for each in RIGHT_NAMES[name]}, (name, rows)


def piped_streams_of_0_3_get_the_right_names(node):
    before = restore_released(node, "piped")
    for name, form in RELEASED.items():
        assert node.end(node.start("--stdin", name), later_rows(form, 4, 6, True)) == 0
        is_reported = name not in ("bom", "semicolon", "escaped_key")
        assert ("column names changed" in node.said) == is_reported, name
    check_continued(node, before, 6)


def rewind_positions(node):
    """Release 0.3 may leave the position at the start for a file's first hour."""
    for path in (node.state / "follow").iterdir():
        place, _, *counts = path.read_text().splitlines()
        inode, _, _, *head = place.split()
        path.write_text("".join(f"{line}\n" for line in [
            " ".join([inode, "0", "0", *head]), "",
            *(f"{line.split()[0]} 0 0" for line in counts)]))


def continue_files(node, kind, suffix, is_rewound=False):
    """Two more rows follow, and after a restart two below a repeated header."""
    before = restore_released(node, kind)
    if is_rewound:
        rewind_positions(node)
    inputs = {name: table(*form, 5) for name, form in RELEASED.items()}
    for count in 5, 7:
        process = node.start(*write_inputs(node, inputs, suffix))
        for name in RELEASED:
            node.wait_for(lambda name=name, count=count:
                          numbered_rows(node, name)[-1][0] == count)
        node.shut_down(process)
        for name, form in RELEASED.items():
            inputs[name] += later_rows(form, 6, 7, True)
    prefix = "p." if suffix else ""
    check_continued(node, before, 7, prefix)
    if not is_rewound:  # without a header row, the numbers keep their columns
        assert numbered_rows(node, "digit_name")[4][1][f"{prefix}c2"] == 5


def followed_files_of_0_3_continue(node):
    continue_files(node, "followed", "")


def followed_files_of_0_3_are_replayed(node):
    continue_files(node, "followed", "", is_rewound=True)


def parts_of_0_3_continue(node):
    continue_files(node, "parts", "/p")


def parts_of_0_3_are_replayed(node):
    continue_files(node, "parts", "/p", is_rewound=True)


def a_row_saved_as_one_cell_is_split(node):
    """Releases 0.4 to 0.7 saved this state for the stream of release 0.3."""
    restore_released(node, "followed")
    position = node.state / "follow/pipe"
    position.write_text(position.read_text().replace("a|b", "a|b\x1f2 32 32 1 3|2"))
    process = node.start(*write_inputs(node, {"pipe": table(*RELEASED["pipe"], 4)}))
    node.wait_for(lambda: len(numbered_rows(node, "pipe")) == 4)
    node.shut_down(process)
    assert list(numbered_rows(node, "pipe")[3][1].items())[1:] == [("a", 4), ("b", 2)]


def a_replayed_header_after_numbered_columns_is_no_row(node):
    for text, count in ("1,20\n", 1), ("1,20\npm25,10m_wind\n2,2\n3,2\n", 3):
        process = node.start(*write_inputs(node, {"x": text}))
        node.wait_for(lambda count=count: len(node.query("x")) == count + 1)
        node.shut_down(process)
    # As after a crash: the position is below the first row, and two more are stored.
    position = node.state / "follow/x"
    inode = position.read_text().split()[0]
    position.write_text(f"{inode} 5 0 0 0\n\x1f2 44 0 0 1,20\n- 0 2\n- 0 0\n")
    process = node.start(*write_inputs(node, {"x": text + "4,2\n"}))
    node.wait_for(lambda: numbered_rows(node, "x")[-1][0] == 4)
    node.shut_down(process)
    assert [number for number, _ in numbered_rows(node, "x")] == [1, 2, 3, 4]


def numbered_columns_stay_after_a_restart(node):
    text = "0,1,2\n"  # the clock is not set yet
    for number in 2, 3:
        text += f"2026-01-02T03:04:0{number}Z,{number},2\n"
        process = node.start(*write_inputs(node, {"y": text}))
        node.wait_for(lambda number=number: len(node.query("y")) == number + 1)
        node.shut_down(process)
    assert [row["c2"] for row in recorded(node, "y")] == [1, 2, 3]
    for rows in "kitchen,21C\n", "hall,20C\nhall,20\n":  # like a header and a row
        assert node.record(rows) == 0
    assert node.rows() == ["c1,c2", "kitchen,21C", "hall,20C", "hall,20"]


def a_column_that_becomes_the_time_is_still_stored(node):
    for name, head, row in (("x", ["v,seen"], "N,T"), ("y", [], '{"v":N,"seen":"T"}')):
        for setting in ("--arrival-time", name), ("--time", f"{name}=seen"):
            process = node.start("--stdin", name, *setting)
            assert node.end(process, table(head, row, 2)) == 0
        assert [list(each) for each in filled_rows(node, name)] == [
            ["time", "v", "seen"]] * 4


def other_names_are_reported(node):
    assert node.record("a,b\n1,2\n") == 0
    assert node.record("a,b\n3,4\n") == 0
    assert "column names" not in node.said
    assert node.record("a,c\n5,6\n") == 0
    assert "column names changed from 'time,a,b' to 'time,a,c'" in node.said


CASES = (
    same_table_as_compress,
    json_escapes_are_decoded,
    json_strings_survive_restarts_and_compaction,
    numeric_columns_accept_json_strings,
    rows_go_to_a_file_that_keeps_their_types,
    strings_that_spell_numbers_are_analysed,
    parts_keep_their_own_types,
    json_string_may_be_the_timestamp,
    first_row_needs_no_second,
    rows_of_several_lines_survive_kills,
    piped_streams_of_0_3_get_the_right_names,
    followed_files_of_0_3_continue,
    followed_files_of_0_3_are_replayed,
    parts_of_0_3_continue,
    parts_of_0_3_are_replayed,
    a_row_saved_as_one_cell_is_split,
    a_replayed_header_after_numbered_columns_is_no_row,
    numbered_columns_stay_after_a_restart,
    a_column_that_becomes_the_time_is_still_stored,
    other_names_are_reported,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

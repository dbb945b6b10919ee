#!/usr/bin/env python3
"""test_device_input.py: qresd records the output of devices and system tools.

Usage: test_device_input.py BUILD [KILLS] [CASE...]. Prints TAP. The inputs have the
formats of the programs that they name, and invented values.
"""

import json
import random
import socket
import sys
import time

from harness import KILLS, clock, free_ports, main
from query_output import json_lines, objects, qres, stored_rows

HOUR = ("--from", "2025-06-01T10:00:00Z", "--to", "2025-06-01T11:00:00Z")
HOUR_S = 1748772000


def record(node, text, *options, stream="x"):
    process = node.start("--stdin", stream, "--watch-days", "0", *options)
    assert node.end(process, text) == 0, node.said


def values(node, stream="x", *options):
    """The rows without their timestamps and nulls."""
    rows = objects(qres("query", "--state", node.state, stream, "--jsonl", *options))
    return [{name: value for name, value in list(row.items())[1:] if value is not None}
            for row in rows]


def same_rows(found, expected):
    """For rows that share a time of arrival, and so have no order between tables."""
    def sort(rows):
        return sorted(json.dumps(row, sort_keys=True) for row in rows)
    assert sort(found) == sort(expected), (found[:20], expected[:20])


def texts(node, stream="x"):
    name = f"{stream}.text"
    return [row[1] for row in stored_rows(node, name)[1:]] if node.query(name) else []


def day_files(node, stream="x"):
    return {path.name.removesuffix("-tail")
            for path in (node.state / "archive" / stream).glob("*.qres*")}


# ---- timestamps -------------------------------------------------------------


def timestamp_is_found_by_name(node):
    inputs = {
        "second": '{"id":"a","time":"2025-06-01T10:00:15.250+00:00","v":1}\n',
        "received": '{"id":"a","received_at":"2025-06-01T10:00:11.412345678Z","v":1}\n',
        "pairs": f"id=a ts={HOUR_S} v=1\n",
        "column": "id,timestamp,v\na,2025-06-01 10:00:00,1\n"}
    for name, text in inputs.items():
        record(node, text, stream=name)
        assert values(node, name, *HOUR) == [{"id": "a", "v": 1}], name
        assert [file[:10] for file in day_files(node, name)] == ["2025-06-01"], name


def time_setting_selects_the_timestamp(node):
    line = '{"time":"2020-01-01T00:00:00Z","seen":"2025-06-01T10:00:00Z","v":1}\n'
    record(node, line, "--time", "x=seen")
    assert values(node, "x", *HOUR) == [{"time.2": "2020-01-01T00:00:00Z", "v": 1}]


def arrival_time_replaces_every_timestamp(node):
    inputs = {
        "json": '{"time":"2025-06-01T10:00:00Z","id":"a","v":%d}\n',
        "keyed": '{"time":"2025-06-01T10:00:00Z","id":"a","v":%d}\n',
        "topic": 'z/trv {"time":"2025-06-01T10:00:00Z","v":%d}\n',
        "pairs": f"ts={HOUR_S} v=%d\n",
        "csv": "2025-06-01T10:00:00Z,%d\n",
        "keyed-csv": "2025-06-01T10:00:00Z,a,%d\n",
        "influx": f"influx,id=a v=%d {HOUR_S}\n"}
    headers = {"csv": "time,v\n", "keyed-csv": "time,id,v\n"}
    for name, line in inputs.items():
        key = ("--key", f"{name}=id") if "keyed" in name else ()
        text = headers.get(name, "") + line % 1 + line % 2
        record(node, text, "--arrival-time", name, *key, stream=name)
        assert [row["v"] for row in values(node, name)] == [1, 2], name
        assert values(node, name, *HOUR) == [], name


def send_datagrams(port, rows):
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for time_s, name, value in rows:
            text = json.dumps({"time": time_s, "id": name, "v": value}) + "\n"
            sender.sendto(text.encode(), ("127.0.0.1", port))


def readings_of_one_tick_stay_and_retries_do_not(node):
    (port,) = free_ports(1)
    node.start("--udp", f"u={port}", "--key", "u=id")
    node.wait_for(node.status)
    rows = [(HOUR_S, "a", 0), (HOUR_S, "a", 1), (HOUR_S + 1, "a", 2)]
    send_datagrams(port, rows * 2)
    node.wait_for(lambda: node.has_safe("u", 6))
    assert [row["v"] for row in values(node, "u", *HOUR)] == [0, 1, 2]
    assert len(values(node, "u")) == 3


def stopped_clock_yields_the_time_of_arrival(node):
    """A late retry of the other device proves nothing about its clock."""
    (port,) = free_ports(1)
    process = node.start("--udp", f"u={port}", "--key", "u=id", "--watch-days", "0",
                         QRES_CLOCK=clock(HOUR_S + 86400, 100))
    node.wait_for(node.status)
    send_datagrams(port, [(HOUR_S, "a", 1), (HOUR_S, "b", 5)])
    node.wait_for(lambda: node.has_safe("u", 2))
    time.sleep(0.7)  # over a minute on its clock
    send_datagrams(port, [(HOUR_S, "b", 5), (HOUR_S, "a", 2), (HOUR_S, "a", 1)])
    node.hear(process, "id=a has sent new values")
    node.wait_for(lambda: node.has_safe("u", 5))
    assert [row["v"] for row in values(node, "u", *HOUR)] == [1, 5]
    assert [row["v"] for row in values(node, "u")] == [1, 5, 2, 1]


def each_timestamp_has_its_own_format(node):
    record(node, "time,v\n2025-06-01T10:00:00Z,1\n2025-06-01 10:00:04,2\n"
           f"{HOUR_S + 5},3\n{HOUR_S + 6}000,4\n")
    assert values(node, "x", *HOUR) == [{"v": v} for v in (1, 2, 3, 4)]
    assert day_files(node) == {"2025-06-01.qres"}


def hourly(*dates, header="time,temp\n"):
    return header + "".join(f"{date} {hour:02}:00,{hour}.5\n"
                            for date in dates for hour in range(24))


def rows_of_day(node, stream, day, next_day):
    return len(values(node, stream, "--from", day, "--to", next_day))


def date_order_follows_from_the_rows(node):
    for stream, text in (
            ("us", hourly("06/01/2025", "06/02/2025", "06/03/2025")),
            ("eu", hourly("01/06/2025", "02/06/2025")),
            ("late", hourly("06/02/2025", "09/13/2025")),
            ("dots", hourly("25.06.01", "25.06.02")),
            ("named", hourly("06/02/2025", header="Date (MM/DD/YYYY),temp\n"))):
        record(node, text, stream=stream)
        assert rows_of_day(node, stream, "2025-06-02", "2025-06-03") == 24, stream
        assert "date-order" not in node.said, node.said
    today = time.gmtime()
    record(node, hourly(time.strftime("%m/%d/%Y", today)), stream="live")
    assert day_files(node, "live") == {time.strftime("%Y-%m-%d.qres", today)}


def ambiguous_dates_are_refused_or_configured(node):
    assert node.record(hourly("06/02/2005")) == 3
    assert "'06/02/2005 00:00' is unknown; set date-order" in node.said, node.said
    assert len(texts(node)) == 24
    record(node, hourly("06/02/2005"), "--date-order", "y=mdy", stream="y")
    assert rows_of_day(node, "y", "2005-06-02", "2005-06-03") == 24
    record(node, hourly("13/06/2005", "06/14/2005"), stream="z")
    assert rows_of_day(node, "z", "2005-06-13", "2005-06-15") == 48


def first_row_may_lack_its_timestamp(node):
    record(node, "time,v\n,1\n2025-06-01T10:00:00Z,2\n2025-06-01T10:00:01Z,3\n")
    assert values(node, "x", *HOUR) == [{"v": 2}, {"v": 3}]
    assert values(node)[2:] == [{"v": 1}]


def zero_bytes_are_skipped(node):
    record(node, "time,v\n2025-06-01T10:00:00Z,1\n" + "\0" * 70000 +
           "2025-06-01T10:00:09Z,2\n2025-06-01T10:0\0\0\0\0\0"
           "2025-06-01T10:00:10Z,3\n")
    assert values(node, "x", *HOUR) == [{"v": v} for v in (1, 2, 3)]
    assert texts(node) == ["2025-06-01T10:0"]


def zero_bytes_may_end_the_header_row(node):
    record(node, "time,v" + "\0" * 512 + "2025-06-01T10:00:00Z,1\n")
    assert values(node, "x", *HOUR) == [{"v": 1}]


def graphite_has_timestamps(node):
    record(node, f"gate.load 0.5 {HOUR_S}\ngate.used 40 {HOUR_S}\n"
           f"gate.load 0.75 {HOUR_S + 10}\n", "--by-name", "x")
    assert values(node, "x", *HOUR) == [{"gate.load": 0.5, "gate.used": 40},
                                        {"gate.load": 0.75}]


def time_zone_applies_to_both_kinds_of_row(node):
    """Local midnight has passed, so the day differs as well."""
    line = '{"Time":"2025-06-02T00:30:00","v":1}\n'
    for name, text in ("table", line), ("series", f"tele/plug {line}"):
        record(node, text, "--time-zone", f"{name}=+14:00", stream=name)
        assert [row["v"] for row in values(node, name, *HOUR)] == [1], name
    assert day_files(node, "table") == {"2025-06-01.qres"}


# ---- banners and changing shapes ----------------------------------------------

BANNER = "Linux 6.1.0 (gate) \t06/01/25 \t_aarch64_\t(4 CPU)"


def half_line_is_text(node):
    for name, half in ("point", ".5,1013"), ("digit", "3.2,40"):
        record(node, f"{half}\n21.1,1013.2,40\n21.2,1013.3,41\n", stream=name)
        assert values(node, name) == [{"c1": 21.1, "c2": 1013.2, "c3": 40},
                                      {"c1": 21.2, "c2": 1013.3, "c3": 41}]
        assert texts(node, name) == [half]
    record(node, "1.5 hum=40\ntemp=21.6 hum=41\n")
    assert values(node) == [{"temp": 21.6, "hum": 41}]


def logger_adds_a_value(node):
    record(node, "1,2\n3,4\n5,6,7\n8,9,10\n")
    assert [list(row.values()) for row in values(node)] == [
        [1, 2], [3, 4], [5, 6, 7], [8, 9, 10]]
    assert texts(node) == []


def sar_has_a_header_with_a_time(node):
    average = "Average:        all      4.15     94.00"
    record(node, f"{BANNER}\n\n10:00:00        CPU     %user     %idle\n"
           "10:00:10        all      4.10     94.50\n"
           f"10:00:20        all      4.20     93.50\n{average}\n")
    assert values(node) == [
        {"time_of_day": "10:00:10", "CPU": "all", "%user": 4.1, "%idle": 94.5},
        {"time_of_day": "10:00:20", "CPU": "all", "%user": 4.2, "%idle": 93.5}]
    assert texts(node) == [BANNER, average]


def iostat_alternates_two_tables(node):
    record(node, f"{BANNER}\n\n" + "".join(
        f"avg-cpu:  %user   %idle\n          {i}.50   90.25\n\n"
        f"Device            r/s     rkB/s  %util\nsda   {i}.25   7.50   0.75\n\n\n"
        for i in range(20)))
    same_rows(values(node), [row for i in range(20) for row in (
        {"%user": i + 0.5, "%idle": 90.25},
        {"Device": "sda", "r/s": i + 0.25, "rkB/s": 7.5, "%util": 0.75})])
    assert texts(node) == [BANNER]


def ping_has_pairs_after_words(node):
    prose = ["PING 192.0.2.1 (192.0.2.1) 56(84) bytes of data.",
             "--- 192.0.2.1 ping statistics ---",
             "2 packets transmitted, 2 received, 0% packet loss, time 1001ms",
             "rtt min/avg/max/mdev = 0.410/0.415/0.420/0.005 ms"]
    replies = [f"64 bytes from 192.0.2.1: icmp_seq={i} ttl=64 time=0.4{i} ms"
               for i in (1, 2)]
    record(node, "\n".join([prose[0], *replies, "", *prose[1:], ""]))
    assert values(node) == [
        {"icmp_seq": i, "ttl": 64, "time_ms": time_ms,
         "message": "64 bytes from 192.0.2.1:"}
        for i, time_ms in ((1, 0.41), (2, 0.42))]
    assert texts(node) == prose


def message_between_objects_is_text(node):
    record(node, '{"v":1}\nreconnected after 5 s\n{"v":2}\n')
    assert values(node) == [{"v": 1}, {"v": 2}]
    assert texts(node) == ["reconnected after 5 s"]


# ---- device messages ----------------------------------------------------------


def topics_identify_devices(node):
    sentence = "porch/debug [D][sensor]: sends 21.4 with 1 decimal"
    record(node, 'home/bridge/info {"channels":[11,15]}\n'
           'tele/plug/SENSOR {"Time":"2025-06-01T10:00:00","ENERGY":{"Power":[12,7]}}\n'
           'zigbee/Cold Room {"temperature":4.31,"update":{"state":null}}\n'
           'zigbee/door {"contact":true}\n'
           f"porch/temp 21.4\nporch/temp nan\nporch/relay ON\n{sentence}\n",
           "--by-name", "x")
    same_rows(values(node), [
        {"topic": "home/bridge/info", "channels.0": 11, "channels.1": 15},
        {"topic": "tele/plug/SENSOR", "ENERGY.Power.0": 12, "ENERGY.Power.1": 7},
        {"topic": "zigbee/Cold Room", "temperature": 4.31},
        {"topic": "zigbee/door", "contact": True},
        {"porch/temp": 21.4}, {"porch/relay": "ON"}])
    assert len(values(node, "x", *HOUR)) == 1
    assert texts(node) == [sentence]


def states_and_arrays_are_values(node):
    record(node, '{"contact":true}\n{"Power":[12,7],"rx":[{"rssi":-91}]}\n')
    same_rows(values(node), [{"contact": True},
                             {"Power.0": 12, "Power.1": 7, "rx.0.rssi": -91}])


def json_may_span_lines(node):
    rows = [{"temp": 21.5, "air": {"hum": [40, 41]}},
            {"temp": 22.5, "air": {"hum": [42, 43]}}]
    record(node, '{\n  "temp": 9,\n' +
           "".join(json.dumps(row, indent=2) + "\n" for row in rows))
    assert values(node) == [{"temp": 21.5, "air.hum.0": 40, "air.hum.1": 41},
                            {"temp": 22.5, "air.hum.0": 42, "air.hum.1": 43}]
    assert texts(node) == ['{\n  "temp": 9,']
    record(node, f"{json.dumps(rows, indent=2)}\n[\n  1,\n  2\n]\n", stream="array")
    assert values(node, "array") == values(node)
    assert texts(node, "array") == ["[\n  1,\n  2\n]"]


def line_protocol_feeds_measurements(node):
    record(node, f"cpu,host=gate idle=97.5,user=1.5 {HOUR_S}000000000\n"
           "cpu,host=gate idle=\n1,2\nt=1 h=2\n"
           f"mem,host=gate used=123i {HOUR_S + 1}000\n")
    assert values(node, "x", *HOUR) == [
        {"measurement": "cpu", "host": "gate", "idle": 97.5, "user": 1.5},
        {"measurement": "mem", "host": "gate", "used": 123}]
    assert values(node)[2:] == [{"t": 1, "h": 2}]
    assert values(node, "mem") == [{"host": "gate", "used": 123}]
    assert texts(node) == ["cpu,host=gate idle=", "1,2"]
    assert "rejected a row" in node.said, node.said


def line_protocol_waits_for_a_slow_disk(node):
    """More than the buffers hold."""
    text = "".join(f'm{i % 3},d=a v={i}i,s="{"x" * 500}" {HOUR_S + i}\n'
                   for i in range(6000))
    process = node.start("--stdin", "x", "--watch-days", "0",
                         preload=node.slow_disk(20))
    assert node.end(process, text) == 0, node.said
    assert [row["v"] for row in values(node)] == list(range(6000))


def statsd_arrives_in_datagrams(node):
    port, = free_ports(1)
    process = node.start("--udp", f"x=127.0.0.1:{port}")
    node.wait_for(node.stream_status)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for datagram in b"hits:1|c\nhits:1|c", b"temp:21.5|g|#room:hall", b"temp:x|g":
            sender.sendto(datagram, ("127.0.0.1", port))
    node.shut_down(process)
    same_rows(values(node), [{"metric_type": "counter", "hits": 1}] * 2 + [
        {"metric_type": "gauge", "room": "hall", "temp": 21.5}])
    assert texts(node) == ["temp:x|g"]


# ---- many devices -------------------------------------------------------------


def key_makes_a_series_of_each_device(node):
    rows = [(0, 12, 10), (0, 12, 10), (5, 77, 200), (3600, 12, 11)]
    forms = {"json": '{{"time":{},"id":{},"temp":{}}}\n',
             "pairs": "time={} id={} temp={}\n", "csv": "{},{},{}\n"}
    for name, form in forms.items():
        text = "".join(form.format(HOUR_S + at, *rest) for at, *rest in rows)
        record(node, "time,id,temp\n" * (name == "csv") + text, "--key", f"{name}=id",
               stream=name)
        assert values(node, name) == [
            {"id": str(device), "temp": temp} for _, device, temp in rows[1:]], name
        assert values(node, name, "--where", "id=77") == [{"id": "77", "temp": 200}]
        assert {row[1] for row in stored_rows(node, f"{name}.hours")[1:]} == {
            "temp{id=12}", "temp{id=77}"}
        assert day_files(node, name) == set()


def changing_names_start_few_files(node):
    forms = {"json": '{{"dev{0}":{0}}}\n', "named": "dev{0} {0}\n",
             "csv": "dev{0},unit\n{0},V\n"}
    for name, form in forms.items():
        count = 10000 if name == "named" else 300
        record(node, "".join(form.format(i) for i in range(count)),
               *["--by-name", name] * (name == "named"), stream=name)
        assert sorted((field, value) for row in values(node, name)
                      for field, value in row.items() if field != "unit") == sorted(
            (f"dev{i}", i) for i in range(count)), name
        assert texts(node, name) == []
        files = day_files(node, name)
        assert len(files) <= 8, files
        record(node, form.format(count), *["--by-name", name] * (name == "named"),
               stream=name)
        assert day_files(node, name) == files, "a restart allows no further file"


def columns_are_matched_by_name(node):
    for name, inputs in {"json": ('{"a":1,"b":2}\n', '{"b":4,"a":3}\n'),
                         "csv": ("a,b\n1,2\n", "b,a\n4,3\n"),
                         "named": ("a 1\nb 2\n", "b 4\na 3\n")}.items():
        for text in inputs:
            record(node, text, *["--by-name", name] * (name == "named"), stream=name)
        assert values(node, name) == [{"a": 1, "b": 2}, {"a": 3, "b": 4}], name
        assert len(day_files(node, name)) == 1, name


# ---- followed files -----------------------------------------------------------


def follow_with_kills(node, make_lines, *options):
    """Appends make_lines(0), make_lines(1) and so on: one row each, with its `n`."""
    rng = random.Random(3)
    log = node.folder / "log"
    log.write_text("")
    words = ("--follow", f"x={log}", "--sync", "100ms", "--watch-days", "0", *options)
    preload = node.slow_disk(5)
    count = 0
    for _ in range(KILLS // 4):
        process = node.start(*words, preload=preload)
        node.wait_for(node.stream_status)
        end = time.monotonic() + rng.uniform(0.2, 1.2)
        while time.monotonic() < end:
            with log.open("a") as file:
                file.write("".join(make_lines(count + i) for i in range(7)))
            count += 7
            time.sleep(0.02)
        process.kill()
        process.finish()
    with log.open("a") as file:
        # Text in a followed file is held until the next line, so end with a row.
        if "could not be read" in make_lines(count):
            file.write(make_lines(count))
            count += 1
        file.write(make_lines(count))
    process = node.start(*words)
    node.wait_for(lambda: node.query("x") and
                  any(row["n"] == count for row in values(node)))
    node.shut_down(process)
    assert sorted(row["n"] for row in values(node)) == list(range(count + 1))
    return count + 1


def mixed_rows_survive_kills(node):
    forms = ['{{"n":{0}}}\n', 'room/a {{"n":{0}}}\n',
             '{{\n "n": {0},\n "k{1}": 1\n}}\n',
             'room/b {{"n":{0}}}\nline {0} could not be read\n', "n={0} v=2\n"]
    count = follow_with_kills(node, lambda n: forms[n % 5].format(n, n % 40))
    assert texts(node) == [f"line {n} could not be read" for n in range(3, count, 5)]


def alternating_days_survive_kills(node):
    follow_with_kills(node, lambda n: "time,n\n" * (n == 0) +
                      f"{HOUR_S + n + n % 2 * 86400},{n}\n")
    assert day_files(node) == {"2025-06-01.qres", "2025-06-02.qres"}


def series_limit_does_not_disturb_a_replay(node):
    follow_with_kills(node, lambda n: json_lines([{"id": n % 9, "n": n}]),
                      "--key", "x=id", "--max-series", "4")
    assert texts(node) == []


def series_limit_keeps_piped_lines_as_text(node):
    record(node, "id=a v=1\nid=b v=2\nid=a v=3\n", "--key", "x=id", "--max-series", "1")
    assert [row["v"] for row in values(node)] == [1, 3]
    assert texts(node) == ["id=b v=2"]
    assert "max-series" in node.said, node.said


CASES = (
    mixed_rows_survive_kills,
    alternating_days_survive_kills,
    series_limit_does_not_disturb_a_replay,
    changing_names_start_few_files,
    line_protocol_waits_for_a_slow_disk,
    timestamp_is_found_by_name,
    time_setting_selects_the_timestamp,
    arrival_time_replaces_every_timestamp,
    readings_of_one_tick_stay_and_retries_do_not,
    stopped_clock_yields_the_time_of_arrival,
    each_timestamp_has_its_own_format,
    date_order_follows_from_the_rows,
    ambiguous_dates_are_refused_or_configured,
    first_row_may_lack_its_timestamp,
    zero_bytes_are_skipped,
    zero_bytes_may_end_the_header_row,
    graphite_has_timestamps,
    time_zone_applies_to_both_kinds_of_row,
    half_line_is_text,
    logger_adds_a_value,
    sar_has_a_header_with_a_time,
    iostat_alternates_two_tables,
    ping_has_pairs_after_words,
    message_between_objects_is_text,
    topics_identify_devices,
    states_and_arrays_are_values,
    json_may_span_lines,
    line_protocol_feeds_measurements,
    statsd_arrives_in_datagrams,
    key_makes_a_series_of_each_device,
    columns_are_matched_by_name,
    series_limit_keeps_piped_lines_as_text,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

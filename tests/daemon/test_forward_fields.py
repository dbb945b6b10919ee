#!/usr/bin/env python3
"""test_forward_fields.py: text, words and type conflicts on the way to a target.

Usage: test_forward_fields.py BUILD [CASE...]. Prints TAP.
"""

import json
import random
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import quote

from forward_peers import (
    ACCEPT,
    T0,
    Mock,
    Site,
    forward,
    launch,
    lines,
    secret_file,
    select,
)
from harness import BUILD, DAY_S, Node, main, stamp
from mqtt_peers import Broker
from reference_databases import InfluxDB, VictoriaMetrics

Reply = tuple[int, bytes, dict[str, str]]
INJECTION = "x\nother,site=south v=99\ny"


def start_database(node: Node, kind: Any) -> tuple[Any, str]:
    server = kind(node.folder / kind.name, BUILD)
    launch(node, server)
    if kind is InfluxDB:
        select(server, "CREATE DATABASE plant")
    return server, f"http://127.0.0.1:{server.port}/write?db=plant"


def export(node: Node, server: Any, count: int) -> list[tuple[Any, ...]]:
    """Waits for so many samples: name, labels, time in seconds and value."""

    def read() -> list[tuple[Any, ...]]:
        server.request("GET", "/internal/force_flush")
        text = server.request("GET", "/api/v1/export?match[]=" + quote('{db="plant"}'))
        samples = []
        for series in map(json.loads, text.splitlines()):
            labels = series["metric"]
            name, _ = labels.pop("__name__"), labels.pop("db")
            for time_ms, value in zip(series["timestamps"], series["values"]):
                samples.append((name, sorted(labels.items()), time_ms / 1000, value))
        return sorted(samples)

    node.wait_for(lambda: len(read()) >= count)
    return read()


def follow_oven(node: Node, url: str, words: dict[int, str]) -> Site:
    path = node.folder / "oven.csv"
    rows = (f"{stamp(T0 + i)},{words.get(i, i + 0.5)},{i}\n" for i in range(200))
    path.write_text("time,temp,hum\n" + "".join(rows))
    return Site(node, "north", "--follow", f"oven={path}", *forward(url)).start()


def words_in_a_column_cost_only_themselves(node: Node) -> None:
    server, url = start_database(node, InfluxDB)
    north = follow_oven(node, url, {0: "ERR", 100: "kaputt"})
    north.wait(sent=200, backlog=0)
    assert select(server, "SELECT temp, hum FROM oven") == [
        [T0 + i, None if i in (0, 100) else i + 0.5, i] for i in range(200)
    ]
    north.wait(omitted=2, rejected=0, kind="influxdb")
    assert north.metric(f'qres_forward_omitted_values_total{{target="{url}"}}') == 2
    north.hear("field temp of oven: field type conflict")
    assert f'oven,site=north temp="ERR" {T0}000000000\n' in north.rejected_text()


def first_word_alone_decides_no_type(node: Node) -> None:
    """Each message is a batch. The last word is the first value of its shard."""
    server, url = start_database(node, InfluxDB)
    with Broker(node.folder) as broker:
        source = ("--mqtt", broker.url, "--topic", "m=m/+device")
        north = Site(node, "north", *forward(url)).start(*source)
        north.hear("subscribed to")
        broker.publish([("m/a", "error"), ("m/a", '{"temp":"kaputt","hum":1}')])
        north.wait(sent=1, backlog=0)
        north.stop()
        assert "text values not yet sent" in north.node.said, north.node.said
        north.start(*source).hear("subscribed to")
        broker.publish([(f"m/{i}", str(i)) for i in range(20)])
        broker.publish([("m/b", '{"temp":2}')])
        north.wait(backlog=0, sent=21)
        north.stop()
    assert select(server, "SELECT count(value), sum(value), sum(temp) FROM m") == [
        [0, 20, 190, 2]
    ]
    assert north.start().rejected_text().count("m,device=a,site=north ") == 2
    north.put(f'm,device=a value="kaputt",hum=2 {T0 - 30 * DAY_S}')
    north.wait(sent=1, omitted=1, held=0)
    north.put(f"m,device=b value=10 {T0 - 30 * DAY_S + 1}")
    north.wait(sent=2, omitted=1, rejected=0)
    assert select(server, "SELECT sum(value), sum(hum) FROM m") == [[0, 200, 3]]


def unknown_first_word_waits_for_numbers(node: Node) -> None:
    """Each day is a queue. The words of `door` are sent before the exit."""
    server, url = start_database(node, InfluxDB)
    monday = T0 - (T0 + 3 * DAY_S) % (7 * DAY_S) - 7 * DAY_S  # a shard begins
    days = [monday + i * DAY_S for i in range(3)]
    cells = zip(days, ("kaputt,open", "1,open", "2,shut"))
    text = "time,v,door\n" + "".join(f"{stamp(day)},{row}\n" for day, row in cells)
    assert node.record(text) == 0
    assert node.record("", *forward(url)) == 0
    assert select(server, "SELECT v, door FROM x") == [
        [days[0], None, "open"],
        [days[1], 1, "open"],
        [days[2], 2, "shut"],
    ]


def text_fields_keep_their_text(node: Node) -> None:
    server, url = start_database(node, InfluxDB)
    north = Site(node, "north", *forward(url)).start()
    north.put(f'm,id=a status="error",result="error",late="n/a",msg="{INJECTION}" {T0}')
    north.wait(sent=1, held=2)
    assert select(server, "SELECT status, msg FROM m") == [[T0, "error", INJECTION]]
    north.stop()
    north.start()
    north.put(f'm,id=a result="ok",msg=404,v=1 {T0 + 1}\nm,id=a msg="x" {T0 + 2}')
    north.wait(sent=2, held=1, omitted=1)
    assert select(server, "SELECT result FROM m") == [[T0, "error"], [T0 + 1, "ok"]]
    north.stop()
    now = int(time.time())
    north.start(QRES_CLOCK=f"{now},{now + DAY_S + 60},1")
    node.wait_for(lambda: select(server, "SELECT late FROM m") == [[T0, "n/a"]])
    north.wait(held=0, omitted=0)
    assert select(server, "SHOW MEASUREMENTS") == [["m"]]


def conflict_at_the_target_costs_one_field(node: Node) -> None:
    server, url = start_database(node, InfluxDB)
    server.request("POST", "/write?db=plant&precision=s", f'm v="ERR" {T0}'.encode())
    north = Site(node, "north", *forward(url)).start()
    north.put(
        "".join(f"m,id={i % 3} a=1,v={i},z=2 {T0 + i}\n" for i in range(3000))
        + f"m,id=0 a=1i,big=18446744073709551615u,z=2 {T0 + 3000}"
    )
    north.wait(sent=3001, rejected=0, omitted=3002, backlog=0)
    assert select(server, "SELECT count(a), count(z) FROM m") == [[0, 3000, 3001]]
    assert north.rejected_text().count(",site=north v=") == 3000


def victoriametrics_gets_no_invented_value(node: Node) -> None:
    server, url = start_database(node, VictoriaMetrics)
    north = follow_oven(node, url, {0: "ERR", 1: "ON", 2: "false", 3: "12abc"})
    north.put(f'js p=12.5,msg="two\nlines" {T0}\njs p=13,msg="{INJECTION}" {T0 + 1}')
    north.put(f'js msg="alone" {T0}\njs f"g=7,p=14,on=t {T0 + 2}')
    north.wait(backlog=0)
    site = [("site", "north")]
    assert export(node, server, 400) == [
        ("js_on", site, T0 + 2, 1),
        *(("js_p", site, T0 + i, value) for i, value in enumerate((12.5, 13, 14))),
        *(("oven_hum", site, T0 + i, i) for i in range(200)),
        *(("oven_temp", site, T0 + i, i + 0.5) for i in range(4, 200)),
    ]
    north.wait(sent=203, omitted=8, rejected=0, kind="victoriametrics")
    north.hear("warning: omitted")


def random_text_creates_no_other_series(node: Node) -> None:
    """Row i has the reading n=i, and hostile text in one other place."""
    generator = random.Random(60)
    pieces = [*'\n\r\t\\\\",= #\'', "#!~#", "a", "ü", " v=9 ", "\nx v=9\n", "__name__"]
    influxdb, influxdb_url = start_database(node, InfluxDB)
    metrics, metrics_url = start_database(node, VictoriaMetrics)
    central = Site(node, "central").start()
    targets = (influxdb_url, metrics_url, central.url)
    north = Site(node, "north", "--post", "m", "--key", "m=id")
    north.start(*(word for url in targets for word in forward(url)))
    rows = []
    for i in range(600):
        text = "".join(generator.choices(pieces, k=generator.randint(1, 4)))
        extra = ({"id": f"<{text}"}, {text: 0.5}, {"msg": text})[i % 3]
        rows.append({"time": T0 + i, "id": "a", **extra, "n": i})
    body, headers = json.dumps(rows).encode(), {"Content-Type": "application/json"}
    response = north.ask("POST", "/api/v1/streams/m/samples", body, headers)
    assert response.status < 300, response.text
    sent = []
    for index in range(3):
        node.wait_for(lambda index=index: north.target(index)["sent"])
        target = north.wait(index, backlog=0)
        assert target["sent"] + target["rejected"] == 600 and target["sent"] > 400
        sent.append(target["sent"])
    assert central.table() == [row | {"site": "north"} for row in north.table()]

    def check(time_s: int, tags: dict[str, str], fields: dict[str, Any]) -> None:
        row = rows[time_s - T0]
        assert tags == {"id": row["id"], "site": "north"}, (row, tags)
        assert fields.items() <= row.items(), (row, fields)

    query = quote("SELECT * FROM /.*/ GROUP BY *")
    reply = influxdb.request("GET", f"/query?db=plant&epoch=s&q={query}")
    count = 0
    for series in json.loads(reply)["results"][0]["series"]:
        assert series["name"] == "m"
        for values in series["values"]:
            fields = {k: v for k, v in zip(series["columns"], values) if v is not None}
            assert fields.get("msg") == rows[values[0] - T0].get("msg")
            check(values[0], series["tags"], fields)
            count += "n" in fields
    assert count == sent[0]
    node.wait_for(
        lambda: [name for name, *_ in export(node, metrics, 1)].count("m_n") == sent[1]
    )
    for name, labels, time_s, value in export(node, metrics, 1):
        check(int(time_s), dict(labels), {name.removeprefix("m_"): value})


def setting_names_a_target_without_headers(node: Node) -> None:
    mocks = [Mock() for _ in range(3)]
    north = Site(node, "north").start(
        *forward(mocks[0].url),
        *forward(mocks[1].url, "--forward-kind", "influxdb"),
        *forward(mocks[2].url, "--forward-kind", "victoriametrics"),
    )
    north.put(f'm v=1,state="ON",msg="a\nb",note="c\rd" {T0}')
    for index, kind in enumerate(("generic", "influxdb", "victoriametrics")):
        north.wait(index, sent=1, kind=kind, omitted=(2, 0, 3)[index])
    assert ["|".join(mock.lines) for mock in mocks] == [
        f"m,site=north {fields} {T0}000000000"
        for fields in ('v=1,state="ON"', 'v=1,state="ON",msg="a|b",note="c|d"', "v=1")
    ]
    north.hear(f"cannot detect which database {mocks[0].url} is")


def refuse(is_bad: Callable[[bytes], bool], text: bytes) -> Mock:
    """Like InfluxDB 3, it also refuses an empty body."""

    def answer(body: bytes) -> Reply:
        if not body:
            return 400, b"incoming write was empty", {}
        return (400, text, {}) if is_bad(body) else ACCEPT

    return Mock(answer)


def refused_row_is_set_aside_whatever_the_reply(node: Node) -> None:
    replies = b"parsing failed for write_lp endpoint", b"incoming write was empty", b""
    mocks = [refuse(lambda body: b"77i" in body, text) for text in replies]
    north = Site(node, "north", *(word for m in mocks for word in forward(m.url)))
    north.start().put(lines(77, 150))
    for index in range(len(mocks)):
        north.wait(index, sent=72, rejected=1, backlog=0)
    north.put(lines(177, 178))
    for index, mock in enumerate(mocks):
        north.wait(index, sent=72, rejected=2, backlog=0, failures=0)
        assert len(set(mock.lines)) == len(mock.lines) == 72
    assert north.rejected_text().count("77i") == 2


def refused_batch_does_not_block_later_rows(node: Node) -> None:
    mock = refuse(lambda body: b"bad" in body, b"no")
    answer = mock.answer
    mock.answer = lambda body: (413, b"", {}) if body.count(b"\n") > 8 else answer(body)
    north = Site(node, "north", *forward(mock.url)).start()
    north.put(lines(0, 20, "m,id=bad"))
    north.wait(problem="status 400", backlog=20, rejected=0)
    north.put(lines(20, 21))
    north.wait(sent=1, rejected=20, backlog=0)


def unknown_target_gets_the_other_fields(node: Node) -> None:
    text = b"invalid column type for column 'v', expected string, got float"
    mock = refuse(lambda body: b"v=" in body, text)
    north = Site(node, "north", *forward(mock.url)).start()
    north.put("".join(f"m n={i}i,v=1 {T0 + i}\n" for i in range(5)) + lines(5, 6))
    north.wait(sent=6, omitted=5, rejected=0, backlog=0)
    assert sorted(line.split()[1] for line in mock.lines) == [
        f"n={i}i" for i in range(6)
    ]


def recorder_gets_every_value(node: Node) -> None:
    central = Site(node, "central").start()
    north = follow_oven(node, central.url, {0: "ERR"})
    north.wait(sent=200)
    north.kill()
    north.start().put(f'm,id=a temp="ERR",msg="{INJECTION}" {T0}\nm,id=b temp=1 {T0}')
    node.wait_for(lambda: len(central.table()) == 2)
    north.wait(backlog=0, omitted=0, held=0, kind="qresd")
    assert central.table() == [row | {"site": "north"} for row in north.table()]
    assert [row["temp"] for row in central.table("oven")][:2] == ["ERR", "1.5"]
    assert not Path(north.target()["directory"], "rejected.lp").exists()


def expired_rows_are_refused_in_bulk(node: Node) -> None:
    """InfluxDB 1.12 quotes a series, and names the database after the count."""

    def answer(body: bytes) -> Reply:
        count = body.count(b"type=old")
        text = (
            f"partial write: dropped {count} points outside retention policy: "
            f"m,type=old dropped={count} for database: plant for retention policy: week"
        )
        return (422, json.dumps({"message": text}).encode(), {}) if count else ACCEPT

    mock = Mock(answer)
    north = Site(node, "north", *forward(mock.url)).start()
    north.put("".join(f"m,type=old a=1,b=2,c=3,d=4 {T0 + i}\n" for i in range(200)))
    north.wait(rejected=200, backlog=0)
    assert len(mock.requests) <= 4, len(mock.requests)


def influxdb_3_is_identified_by_ping(node: Node) -> None:
    mock = Mock()
    mock.pages["/proxy/ping", "Token secret"] = {"x-influxdb-build": "Core"}
    path = "/proxy/api/v2/write?bucket=plant"
    login = ("--forward-credentials-file", secret_file(node, text="secret"))
    north = Site(node, "north", *forward(mock.url + path, *login)).start()
    north.put(f'm v=1,note="a\nb" {T0}')
    assert north.wait(sent=1)["kind"] == "influxdb"
    node.wait_for(lambda: 'note="a\nb"' in "\n".join(mock.lines))
    assert all(request[0].startswith(path) for request in mock.requests)


CASES = (
    words_in_a_column_cost_only_themselves,
    first_word_alone_decides_no_type,
    unknown_first_word_waits_for_numbers,
    text_fields_keep_their_text,
    conflict_at_the_target_costs_one_field,
    victoriametrics_gets_no_invented_value,
    random_text_creates_no_other_series,
    setting_names_a_target_without_headers,
    refused_row_is_set_aside_whatever_the_reply,
    refused_batch_does_not_block_later_rows,
    unknown_target_gets_the_other_fields,
    recorder_gets_every_value,
    expired_rows_are_refused_in_bulk,
    influxdb_3_is_identified_by_ping,
)

if __name__ == "__main__":
    if not (shutil.which("influxd") and shutil.which("victoria-metrics")):
        print("SKIPPED: requires influxd and victoria-metrics")
        sys.exit(77)
    sys.exit(main(CASES))

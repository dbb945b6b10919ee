#!/usr/bin/env python3
"""make_seeds.py: writes the seeds of the fuzz corpora.

Usage: make_seeds.py QRES. Takes the golden vectors of this tree and what the
command QRES makes of a few small tables. Files that a fuzzer found stay.
"""

import gzip
import statistics
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
CORPUS = ROOT / "tests/fuzz/corpus"
GOLDEN = ROOT / "tests/golden/1.0"
LANES = "../1.1/lanes.txt"
CURVES = "../1.1/curves.txt"
STORMS = "../1.1/storms.txt"
TYPES = ["i8", "i16", "i32", "i64", "u8", "u16", "u32", "u64", "f32", "f64"]
CSV = {
    "plain": "t,v\n2024-01-01 00:00:00,1.50\n2024-01-01 00:10:00,1.75\n"
             "2024-01-01 00:20:00,\n2024-01-01 00:30:00,2.25\n",
    "words": "id;state;note\n1;ok;\"a, b\"\n2;off;hm\n+3;ok;1e-5\n007;ok;-0\n",
    "nudge": "x\n0.202\n0.20199999999999999\n1.398\n1e300\n-inf\n",
    "odd": "\ufeff# c\r\na,b\r\n1,2\r\n3\r\n\r\n\"x\"\"y\",4\r\n5,6",
    "times": "10/03/2004 18:00\t1e-05\n10/03/2004 18:30\t2E+05\n"
             "10/03/2004 19:00\tNA\n",
    "text": "the quick brown fox\njumps over\nthe lazy dog\n",
}


def put(target, name, content):
    folder = CORPUS / target
    folder.mkdir(parents=True, exist_ok=True)
    (folder / f"seed-{name}").write_bytes(content)


def part(content):
    return len(content).to_bytes(2, "little") + content


def examples(name):
    """The blocks of a golden file as (title, {key: value})."""
    for block in (GOLDEN / name).read_text().split("\n\n"):
        lines = [l for l in block.splitlines() if l and l[0] != "#"]
        if lines:
            yield lines[0], dict((l.split(" ", 1) + [""])[:2]
                                 for l in lines[1:])


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, count):
        self.at += count
        return self.data[self.at - count:self.at]

    def varint(self):
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value


def chunks(data):
    reader = Reader(data)
    reader.take(8)
    while reader.at < len(data):
        kind = reader.take(1)[0]
        yield kind, reader.take(reader.varint())
        reader.take(4)


def seed_pages(name, prefix, step):
    """Every `step`-th page of a golden file."""
    for number, (_, page) in enumerate(examples(name)):
        if (number % step or "cells" not in page
                or not prefix and "level" not in page):
            continue
        fields = dict(f.split("=") for f in page["column"].split())
        kind = TYPES.index(fields["type"])
        head = bytes([kind])
        if kind >= 8:
            decimal = fields["base"] == "decimal"
            head += bytes([decimal | ("narrow" in fields) << 1
                           | int(fields.get("places", 0)) << 2])
        values = [int(v) for v in fields.get("alphabet", "").split(",") if v]
        gaps = [b - a - 1 for a, b in zip(values, values[1:])] + [0]
        if values and (max(gaps) > 255 or abs(values[0]) > 32767):
            continue
        head += bytes([len(values)])
        if values:
            head += (values[0] & 65535).to_bytes(2, "little") + bytes(gaps)
        count = len(page["cells"].split())
        put("page", f"{prefix}{number}", head + (count - 1).to_bytes(2, "little")
            + bytes.fromhex(page["bytes"]))
        if kind == 3 and page.get("level") == "0":
            put("untap", number, b"\0" + bytes.fromhex(page["bytes"]))


def seed_files(prefix, files):
    for number, (name, data) in enumerate(files):
        put("decoder", f"{prefix}{number}", b"\x01" + data)
        put("restore", f"{prefix}{number}", b"\x01" + data)
        put("chunk", f"{prefix}{number}", b"\x80" + data[8:])
        for kind, payload in chunks(data):
            if kind == 1:
                columns = Reader(payload)
                columns.varint()
                columns = columns.varint()
                put("schema", f"{prefix}{number}", payload)
            elif kind == 2:
                put("group", f"{prefix}{number}",
                    (columns - 1).to_bytes(2, "little") + payload)
            elif kind == 3:
                put("chunk", f"{prefix}{number}-index", b"\x01" + payload)


def read_table(data):
    """Dialect, shapes, rows and the side data by key."""
    shapes, side, rows = [], {}, 0
    for kind, payload in chunks(data):
        reader = Reader(payload)
        if kind == 1:
            reader.varint()
            count = reader.varint()
            dialect = reader.take(reader.varint())[1:]
            for _ in range(count - 1):
                head = reader.take(1)[0]
                if head & 16:
                    reader.take(reader.varint())
                shapes.append(reader.take(reader.varint()) if head & 32
                              else b"")
                reader.take(1 if head & 64 else 0)
                if head & 128:
                    front = reader.take(1)[0]
                    reader.take(1 if front & 3 == 1 else 0)
        elif kind == 2:
            reader.varint()
            rows = reader.varint()
            pages = [reader.take(size) for size in
                     [reader.varint() for _ in range(count)]]
            reader = Reader(pages[-1])
            while reader.at < len(pages[-1]):
                key = reader.varint()
                side[key] = reader.take(reader.varint())
            for i, shape in enumerate(shapes):
                if shape[0] == 0xA9:
                    side[2 * i + 1] = pages[i]
    return dialect, shapes, rows, side


def seed_tables(files):
    for name, data in files:
        dialect, shapes, rows, side = read_table(data)
        group = part(dialect) + b"\0" + bytes([rows - 1])
        group += part(side.get(0, b""))
        for i, shape in enumerate(shapes):
            put("shape", f"{name}-{i}", b"\0" + part(shape)
                + bytes(range(24)) * 3)
            group += part(shape) + b"\x01"
            group += part(side.get(2 * i + 1, b""))
            group += part(side.get(2 * i + 2, b"")) + bytes(8)
        put("table", name, group)
        put("shape", f"{name}-dialect", b"\x01" + dialect)


def seed_encoder():
    samples = b"".join((1000 + i * i % 37).to_bytes(4, "little")
                       for i in range(60))
    for kind in range(10):
        put("encoder", f"type-{kind}",
            bytes([1, 20, 0, kind % 2, kind, 0x80 | (kind + 3) % 10])
            + part(b"name") + samples)
        put("untap", f"tap-{kind}", bytes([1, kind]) + samples)
    curve = b"".join((i % 90 * (90 - i % 90) + i % 7).to_bytes(4, "little")
                     for i in range(600))
    put("encoder", "lanes", bytes([0, 88, 1, 128, 2]) + curve)
    put("encoder", "many", bytes([5, 0, 1, 1, 0, 1, 2, 3, 8, 9]) + samples)


def seed_small():
    for kind in range(5):
        put("bits", kind, bytes([kind, 3]) + bytes(range(1, 200, 7)) * 2)
    for name, text in CSV.items():
        put("csv", name, b"\0" + text.encode())
        put("csv", name + "-pieces", b"\x43\x05" + text.encode())
    for name, shape in ("flat", "(7,)"), ("rows", "(3, 2)"), ("none", "()"):
        text = (f"{{'descr': '<f4', 'fortran_order': False, 'shape': {shape},"
                " }").encode().ljust(117) + b"\n"
        head = b"\x93NUMPY\x01\0" + len(text).to_bytes(2, "little") + text
        put("npy", name, head)
        if name != "none":
            put("shape", f"array-{name}",
                b"\x02\x02\x08" + bytes([name == "flat", 1, 7]) + head)


def seed_weights():
    """Blocks and updates of the golden vectors."""
    number = 0
    for line in (GOLDEN / "neuron.txt").read_text().splitlines():
        key, _, value = line.partition(" ")
        if key in ("gene", "bfp"):
            put("weights", f"{key}-{number}", bytes.fromhex(value))
        elif key == "bytes":
            put("weights", f"update-{number}", bytes.fromhex(value)[-18:])
        number += key in ("gene", "bfp", "bytes")


def series(start):
    """24 numbers with mean 0 and variance 1."""
    walk = [(start + i) * (start + i) % 61 + 3 * i for i in range(24)]
    mean, deviation = statistics.mean(walk), statistics.stdev(walk)
    return [float(f"{(k - mean) / deviation:.8g}") for k in walk]


def seed_packets():
    """Links and packets of the format's examples, rows of every type."""
    text = (ROOT / "spec/format.md").read_text()
    for number, block in enumerate(text.split("```example\npackets ")[1:]):
        lines = [line.split(" ", 1) for line in
                 block[:block.index("```")].splitlines()[1:]]
        content = b"".join(part(bytes.fromhex(value)) for key, value in lines
                           if key in ("link", "packet"))
        put("packet", number, b"\0" + content)
    rows = b"".join((1000 + i * i % 37).to_bytes(4, "little")
                    for i in range(200))
    for kind in range(10):
        put("packet", f"rows-{kind}",
            bytes([1, 2, 0, kind % 2, 20, kind + 10 * (kind % 3), 5, 3, 9,
                   kind, 0, 7, 12, 3, 1, 4, 2]) + rows)
    # Three columns, of which the second has series of 24 rows.
    content = bytes([1, 2, 0, 1, 49, 0, 0, 2, 5, 38, 23, 8, 0, 2, 5, 0, 0, 2,
                     5, 0])
    for first in range(0, 192, 48):
        content += b"\x2f" + b"".join(
            b"\7" + struct.pack("<f", value) + b"\7"
            for start in (first, first + 24) for value in series(start))
    put("packet", "series", content)


def seed_genes():
    """Genes, and bodies of programs with samples behind them."""
    counts = {}
    for title, keys in examples("genes.txt"):
        kind = title.split()[0]
        counts[kind] = counts.get(kind, 0) + 1
        if kind in ("gene", "program") and counts[kind] <= 12:
            put("gene", f"{kind}-{counts[kind]}",
                b"\0" + bytes.fromhex(keys["bytes"]) if kind == "gene" else
                b"\1" + part(bytes.fromhex(keys["body"])) + b"\3walk" * 20)
    # 4 inputs, 2 hidden, 2 codes of 5 bits; every deviation is 1.
    layers = b"".join(bytes(2 * to) + bytes(range(1, to * of + 1))
                      for of, to in ((4, 2), (2, 2), (2, 2), (2, 4)))
    body = (bytes([4, 2, 2, 5, 3, 3, 3, 3])
            + b"\7\0\0\0\1\0\0\0\3" * 4 + layers)
    for size in (2, 3, 12):
        put("gene", f"vector-{size}", b"\2" + part(body) + bytes(size))


def seed_swarms():
    """Policies, certificates and slots; three bytes each for a window."""
    storm = next(line for line in
                 (GOLDEN / STORMS).read_text().splitlines()
                 if line.startswith("slot 1 QRES_OK 01306"))
    put("swarm", "slot-storm",
        bytes([1, 34, 3]) + bytes.fromhex(storm.split()[3]))
    dimension = counts = 0
    for line in (GOLDEN / "swarm.txt").read_text().splitlines():
        kind, _, rest = line.partition(" ")
        if kind == "policy":
            dimension = bytes.fromhex(rest)[100]
            put("swarm", f"policy-{dimension}", b"\0" + bytes.fromhex(rest))
            counts = 0
        elif kind == "certificate" and counts == 0:
            put("swarm", f"certificate-{dimension}",
                b"\0" + bytes.fromhex(rest))
        elif kind == "slot":
            if counts % 25 == 0:
                put("swarm", f"slot-{dimension}-{counts}",
                    bytes([1, dimension - 1, 1])
                    + bytes.fromhex(rest.split()[2]))
            counts += 1
    for step in (3, 7, 50):
        put("swarm", f"window-{step}",
            b"\2" + bytes(i * step % 251 for i in range(600)))


def seed_streams():
    """Frames of golden streams to a receiver; rows and asks to a sender."""
    golden = (GOLDEN / "streams.txt").read_text().split("\nstream ")[1:]
    for number, stream in enumerate(golden):
        lines = [line.split() for line in stream.splitlines()[1:]]
        content = b"".join(part(bytes.fromhex(words[1])) for words in lines
                           if words and words[0] in ("link", "frame"))
        put("stream", number, b"\0" + content[:6000])
    rows = b"".join(bytes([choice]) + bytes(range(i, i + 6)) if choice & 8
                    else bytes([choice, i]) if choice & 16
                    else bytes([choice]) for i, choice in
                    enumerate([8, 0, 0, 24, 0, 16, 8, 0, 0, 0, 0, 8] * 9))
    ask = b"\7" + part(bytes([6, 3, 0, 1, 9, 9, 0, 0]))
    key = b"\7" + part(bytes([6, 0, 1, 4, 0, 0, 0, 0]))
    for columns in range(4):
        head = bytes([1, 7 * columns, columns, 20, columns]) + bytes(
            [columns + i for i in range(3 * columns + 3)])
        put("stream", f"rows-{columns}", head + rows + ask + rows + key + rows)


def seed_stores():
    """Golden slots with and without sums that are set right."""
    for number, (title, keys) in enumerate(examples("stores.txt")):
        if title.startswith("store"):
            slots = b"".join(part(bytes.fromhex(keys.get(key, "")))
                             for key in ("slot0", "slot1"))
            blobs = b"".join(bytes([255, i]) + part(b"gene" * i)
                             for i in range(1, 6))
            put("store", number, bytes([15 * (number % 2)]) + slots + blobs)


def seed_links():
    """Acts of fuzz_link.c."""
    say = {pair: bytes([0, pair[0] | pair[1] << 2])
           for pair in [(0, 1), (1, 0), (2, 0), (2, 1), (0, 2)]}
    wait = bytes([1, 3])  # one way
    long = bytes([1, 250])
    link = say[0, 1] + 4 * wait + say[1, 0] + wait
    change = bytes([2, 0, 60, 0, 1])
    put("link", "talk", link + say[0, 1] + say[1, 0] + long)
    put("link", "both", say[0, 1] + say[1, 0] + long + link)
    put("link", "changed", (say[0, 1] + change + wait) * 2 + wait + change
        + wait + change + long)
    put("link", "copies", say[0, 1] + (bytes([4, 0, 9, 4, 0, 3]) + wait) * 5
        + long)
    put("link", "restart", link + bytes([6, 0]) + say[0, 1] + 2 * wait
        + bytes([6, 1]) + say[1, 0] + long)
    put("link", "liar", bytes([7, 40, 4]) + say[2, 0] + long + say[0, 2] + long
        + bytes([7, 40, 4]) + say[2, 1] + long)
    for kind, size in enumerate([258, 258, 226, 74], 0x11):
        put("link", f"kind-{kind}", link + bytes([5, 0, 1])
            + part(bytes([kind, 7]) + bytes(size - 2)) + long)


def seed_census():
    """Questions of its own and of others, with answers to both."""
    def hear(act, kind, body=b""):
        return bytes([act, 1]) + part(bytes([kind, 0]) + b"\7" * 8 + body)

    def answer(serial, regime, certificate=b""):
        return (struct.pack("<QBB", serial, regime | 4 * bool(certificate), 0)
                + bytes(42) + b"\1" + bytes([serial]) * 63 + certificate)

    wait = bytes([0, 20, 0])
    ask = b"\2"
    first = b"\1\0" + bytes(64) + struct.pack("<3Q", 2, 0, 9) + bytes(32) + b"\1" * 64
    put("census", "own", ask + hear(5, 0x83, answer(2, 0, first)) + ask * 2
        + wait * 9 + hear(5, 0x83, answer(2, 2) + answer(3, 1)) + ask)
    put("census", "others", hear(4, 0x82) + wait + hear(4, 0x81) + b"\3"
        + hear(6, 0x83, (answer(2, 0, first) + answer(3, 1)) * 3) + wait + b"\3" + wait
        + b"\0\0\x40" + hear(6, 0x83, answer(4, 0)) + b"\3")
    put("census", "set-back", ask + hear(4, 0x81) + b"\1\0\x10" + hear(4, 0x81)
        + hear(5, 0x83, answer(2, 0, first)) + ask + wait)


def seed_difference():
    """Unchanged, raw and quick blocks, and a saved state."""
    def block(body):
        return struct.pack("<I", len(body)) + body

    constant = bytes([0, 1, 0, 6, 0, 0])  # a quick page in which all cells are 3
    put("difference", "blocks", bytes([2, 1, 200, 40, 3]) + block(b"")
        + block(bytes(range(8))) + block(constant) * 2 + block(bytes(range(6))))
    put("difference", "saved", block(b"state") + block(b"model") + block(b""))


def seed_transfers():
    """A download with a loss, requests to a source, and refusals."""
    def hear(body):
        return b"\0" + part(body)

    def piece(index, size=244):
        return hear(struct.pack("<BHHIHB", 0x87, 1, 0, 600, index, 0) + bytes(size))

    def mark(size):
        return hear(struct.pack("<BHHI", 0x88, 1, 1, size))

    def request(kind, bitmap):
        return hear(struct.pack("<BHHB32xHQ", 0x86, 9, 9, kind, 0, bitmap))

    wait, set_back, move = b"\1\0\2", b"\2\0\2", b"\3"
    put("transfers", "download", piece(0) + piece(2, 112) + wait * 3 + mark(600)
        + set_back + wait + move + b"\2" + move + b"\0" + piece(0) + piece(1))
    put("transfers", "source", request(0, 0) + request(1, 1) + request(0, 0xf0f5)
        + request(0, 2 ** 64 - 1) * 12)
    put("transfers", "refused", piece(3) + piece(0, 9) + mark(600) + mark(601))


def seed_estimate():
    """A transfer of three pages, one that changes model, and requests."""
    def hear(body):
        return b"\2\0" + part(body)

    def page(index, digest=1):
        head = b"\x85" + bytes([7] * 8 + [index] + [digest] * 8)
        codes = b"\0\x38" * (36 if index < 2 else 6)
        return hear(head + struct.pack("<QB", 3, 5) + codes)

    wait = b"\0\0\1"
    put("estimate", "transfer", wait + page(0) + wait + page(1) + page(2) + wait)
    put("estimate", "changed", wait + page(0) + page(1, 2) + wait * 2 + page(0, 2))
    put("estimate", "requests", b"\1" + b"".join(
        hear(b"\x84" + bytes([7] * 8 + [index])) for index in range(4)))


def seed_masking():
    """Messages that their sender changes."""
    for stage, name in [(0, "keys"), (2, "upload")]:
        put("masking", name, bytes([stage, 1 + stage, 1, 1, 75, 0, 1, 200, 0,
                                    7, 0]))


def seed_proofs():
    """Changes to a proof, and a file."""
    put("proof", "changes", bytes([1, 1, 2, 0, 1, 3, 5, 40, 0, 0]))
    put("proof", "text", b'{"format": "qres-proof", "version": 1, "sender": '
        b'"node-01", "round": 7, "values": 1, "bound_squared": 1, "parent": "'
        + b"07" * 32 + b'", "commitment": "' + b"02" * 32 + b'", "proof": "'
        + b"04" * 320 + b'"}')


def seed_recorder():
    """What programs print, and settings."""
    for name, text in CSV.items():
        put("lines", name, b"\7" + text.encode())
    put("lines", "blanks", b"\3procs --mem--\n r  b\n 1  2\n r  b\n3 4\nbye\n")
    put("settings", "whole", b"# all\nkeep-days = 9\nkeep-size = 2G\n"
        b"exec = a b\nstate = c\n[stream x]\nstdin = yes\n[stream y]\n"
        b"udp = 5140\n[stream z]\nfollow = /d\n")
    put("settings", "predictor", b"predictor = x:v=a.gene\n  m:v{d=a}=b.so\n"
        b"[stream x]\nudp = 5140\n")
    put("settings", "targets", b"ntfy = https://a.test/b/c?d\nntfy-ca-file = e\n"
        b"webhook = http://[::1]:8\nsmtp = smtp://localhost\nemail = a@b, c@d\n")
    put("message", "rule", b"0t{d=a}\trule r is firing: t{d=a} is above =?5 since "
        b"2026-12-20T10:00:00Z (value \xff\n.)")
    put("message", "incident", b"2{d=a}\tincident on device {d=a} since "
        b"2026-12-20 10:00 UTC: t (kW): stuck at 1.5 for 9000 s; also h")
    put("settings", "wrong", b"kep-days = 9\n[stream a/b]\nudp = 1\n[x\n=\n")


def seed_http():
    """Actions of fuzz_http.c: a connection, a kind and its arguments."""
    def send(data, client=0):
        return bytes([client, 0]) + part(data)

    def fill(size, client=0):
        return bytes([client, 1]) + size.to_bytes(2, "little")

    def request(line, *headers, body=b""):
        return "\r\n".join((f"{line} HTTP/1.1", "Host: localhost", *headers, "", "")
                           ).encode() + body

    def chunked(body):
        return request("POST /x", token, "Transfer-Encoding: chunked",
                       "Content-Encoding: gzip", "Expect: 100-continue",
                       body=b"%x;a=b\r\n%s\r\n0\r\nA: b\r\n\r\n" % (len(body), body))

    token = "Authorization: Bearer 0123456789abcdef"
    read = bytes([0, 2])
    put("http", "get", send(request("GET /health", token, "Accept-Encoding: br, gzip")
                            + request("HEAD /stream", token)
                            + request("GET /stream", token)) + b"\1" * 9)
    put("http", "words", send(request("GET //a/./%2e%2e/write?a=+%2&&p=0123456789abcdef"))
        + send(request("GET http://a/b?" + "a&" * 33, token)) + send(b"GET /") + fill(9000))
    put("http", "strangers", b"".join(send(request("GET /write", line)) + read for line in (
        "Origin: http://site.example", "Authorization: Basic OmFiY2Q=",
        "Authorization: Token a:0123456789abcdef", "Host: a.local", "Empty:")))
    put("http", "post", send(request("POST /x", token, "Content-Type: Text/CSV; a",
                                     "Upgrade: h2c", "Content-Length: 60000"))
        + fill(60000) + read + send(b"\r\n" + request("POST /wait", token)) + bytes([0, 3]))
    put("http", "gzip", send(chunked(gzip.compress(b"a\n1\n", mtime=0) * 2))
        + send(chunked(gzip.compress(bytes(400000), mtime=0))))
    put("http", "crowd", b"".join(
        send(request("POST /x", token, "Content-Length: 290000"), i) for i in range(6))
        + b"".join(fill(60000, i) for i in range(4)) * 5)
    put("http", "length", b"".join(
        send(request("POST /x", token, f"Content-Length: {size}"), i) + fill(9, i)
        for i, size in enumerate(("-1", "9" * 20, "300001", "0"))))
    put("http", "events", send(request(
        "GET /events", token, "Upgrade: websocket", "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: " + "A" * 22 + "==")) + bytes([0, 5, 100]) + read * 20
        + send(b"\x89\x81\0\0\0\0a\x81\x81\0\0\0\0a") + send(b"\x88\x80\0\0\0\0"))


def seed_model_requests():
    for name, body in {
        "plain": b'{"weights":[0.5,-1,1e-9],"error":0.02}',
        "spaced": b' { "error" : null ,\r\n "weights" : [ ] }\n',
        "change": b'{"change":[0.5,-1],"initial":"' + b"0aF9" * 16 + b'"}',
        "parent": b'{"change":[0.5,-1],"parent":"' + b"0aF9" * 16 + b'"}',
        "report": b'{"change":[1],"loss":-2.5,"examples":600}',
        "evaluation": b'{"evaluation":true,"abstain":false,"metrics":{"f1":0.5}}',
        "binary": struct.pack("<I2s2d", 2, b"{}", 0.5, -1),
        "long": b'{"weights":[1,2,3,4,5,6,7,8,9]}',
        "not-finite": b'{"weights":[1e999,NaN,-Infinity]}',
        "nested": b'{"weights":[[1,2],{"a":"]"}],"loss":true}',
        "truncated": b'{"weights":[1,2',
    }.items():
        put("model_request", name, body)


def seed_model_history():
    header = struct.pack("<4sBBH4Iq2d32x", b"QRH1", 1, 0, 2, 3, 9, 8, 5, 10**9, 0.5, 2)
    put("model_history", "entry", header + struct.pack("<5i4x", 1, 2, -7, 0, 7))
    extension = struct.pack("<HBBHHIId4I24sd24sd3d4x", 1, 1, 1, 1, 1, 6, 11, 0.25,
                            1, 2, 3, 1, b"f1", 0.5, b"top", 1, -7, 0, 7)
    put("model_history", "extended", b"QRH2" + header[4:] + extension)
    put("model_history", "submission", struct.pack("<4s4I36x", b"QRO1", 1, 9, 8, 5))


def seed_committees():
    run, inject, alter, partition, restart, submit, throttle, replace, clock = range(9)
    to_vote, to_end = bytes([submit, 7, run, 79]), bytes([run, 49])
    bodies = {
        "query": bytes([0, 2, 0, 0, 0, 1, 5, 0, 0, 0]),
        "status": bytes(26),
        "push": bytes(40),
        "ack": bytes([245, 0]),
        "get": bytes([3, 2, 0, 0, 0, 0, 0]),
        "piece": bytes([1, 0, 0, 0, 0, 0, 0, 60, 0]) + bytes(60),
        "vote": bytes(64),
    }
    for kind, (name, body) in enumerate(bodies.items(), 1):
        put("committee", name,
            bytes([alter, kind, 18, 1, 9]) + to_vote + bytes([inject, 1])
            + part(bytes([kind]) + bytes(8) + body) + to_end + to_vote + to_end)
    put("committee", "restarts",
        (to_vote + to_end) * 4 + to_vote
        + bytes([partition, 3, run, 3, restart, 0, 0, 6, 1, 0, 0, restart, 2,
                 partition, 0]) + to_end + to_vote)
    step = to_vote + to_end
    chained = {3: bytes(4 + 240), 4: bytes(4) + bytes([2]) + bytes(7),
               5: bytes([0, 1]) + bytes(7), 7: bytes([1, 0, 0, 0]) * 2}
    scripts = {
        "chained": bytes([submit, 7, run, 20]) + b"".join(
            bytes([inject, 1]) + part(bytes([kind]) + bytes(11) + body)
            for kind, body in chained.items()) + step * 2,
        "slow": bytes([throttle, 1]) + step * 4
        + bytes([submit, 7] + [throttle, 2, run, 32] * 4) * 4,
        "replaced": step * 3 + bytes([replace, 1]) + step * 4,
        "clock": bytes([clock, 3]) + step * 5 + bytes([clock, 0]) + step * 2,
    }
    for name, script in scripts.items():  # the parity of the size selects the policy
        for content in script, script + bytes([run]):
            policy = "untrusting" if len(content) % 2 else "trusting"
            put("committee", f"{name}-{policy}", content)
    roll = b"".join(struct.pack("<IB", number, 5) for number in (1, 2, 3))
    masked = {
        "states": bytes([8]) + bytes(11) + roll,
        "invitation": bytes([8]) + bytes(10) + bytes([8]) + roll + bytes(218),
        "offer": bytes([3]) + bytes(10) + bytes([130]) + bytes(109),
    }
    for name, datagram in masked.items():
        put("committee", f"masked-{name}",
            bytes([submit, 0, submit, 12, run, 3, inject, 1]) + part(datagram)
            + bytes([run, 125, alter, 8, 40, 1, 3, submit, 12, run, 127, restart, 4]) + step * 2)


def main():
    golden = [(name, bytes.fromhex(file["bytes"]))
              for name, file in examples("files.txt")]
    coded = []
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder)
        for name, text in CSV.items():
            (path / f"{name}.csv").write_text(text, newline="")
            subprocess.run([sys.argv[1], "compress", "-q", "--group", "16",
                            str(path / f"{name}.csv")], check=True)
            coded.append((name, (path / f"{name}.qres").read_bytes()))
    seed_pages("pages.txt", "", 7)
    seed_pages(LANES, "lanes-", 5)
    seed_pages(CURVES, "curve-", 3)
    seed_files("golden-", golden)
    seed_files("lanes-", [(name, bytes.fromhex(file["bytes"]))
                          for name, file in examples(LANES)
                          if name.startswith("file")])
    seed_files("table-", coded)
    seed_tables(coded)
    seed_encoder()
    seed_small()
    seed_weights()
    seed_packets()
    seed_swarms()
    seed_committees()
    seed_genes()
    seed_streams()
    seed_stores()
    seed_recorder()
    seed_links()
    seed_census()
    seed_difference()
    seed_transfers()
    seed_estimate()
    seed_masking()
    seed_proofs()
    seed_http()
    seed_model_requests()
    seed_model_history()


if __name__ == "__main__":
    main()

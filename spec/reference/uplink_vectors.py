#!/usr/bin/env python3
"""uplink_vectors.py: writes or compares tests/golden/1.2/uplink.txt.

Usage: uplink_vectors.py [--check] [--split] [FILE]. Each scenario records the calls
of an application and the frames that the reference sender returns for them. With
--split, the file is tests/golden/1.4/uplink_split.txt.
"""

import random
import sys
from collections.abc import Callable, Iterator, Sequence

import golden
import uplink

keep: Callable[..., int] = golden.keep

LIMIT = 2**31 - 1
LEGEND = """\
# Uplink frames (spec/uplink.md); written by spec/reference/uplink_vectors.py.
#
# Input:
#   limits COLUMNS RING ROOM PARITY   the QRES_UPLINK_* macros of the sender
#   boot WAIT SCHEMA     starts a sender, with a payload size of 255
#   device NAME          also wraps the frames of this boot
#   room BYTES           sets the payload size for the following polls
#   row VALUE...         adds a row and polls; -2147483648 is a missing value
#   repeat COUNT         repeats the last `row` line COUNT times
#   hurry                hurries and polls
#   count                reads the number of dropped rows
# Output:
#   data HEX FIRST COUNT AGE   contains COUNT rows from row FIRST of this boot
#   parity HEX
#   datagram HEX, line TEXT    the envelopes of the frame before
#   dropped COUNT
"""
SPLIT_LEGEND = """\
# Split uplink frames (spec/uplink.md 2.2); written by spec/reference/uplink_vectors.py.
#
# The lines are those of tests/golden/1.2/uplink.txt, with QRES_UPLINK_SPLIT, and:
#   packet HEX           what is sent. A line for the frame follows if it is complete
#   report COUNT         the dropped rows that the message of the next frame states
"""

# Columns, ring, room and parity. Each sender fits in the RAM of an ATmega328P.
DEFAULT = (8, 512, 51, 1)
MEDIUM = (4, 200, 125, 1)
LARGE = (4, 700, 242, 0)
SMALL = (1, 10, 16, 1)

# Payload sizes, each with a number of rows.
ROOMS = ((11, 8), (242, 200), (53, 20), (0, 20), (125, 30), (11, 8))
WEATHER = "temp/100=2160,22,10,-262,-45 hum/2=110,18,8,300,100,0,-150 light*10 volt/100"


class Scenario:
    def __init__(self, title: str, limits: Sequence[int], wait: int, text: str) -> None:
        self.random = random.Random(title)
        self.sender = uplink.Sender(text, wait, room=limits[2], ring=limits[1])
        self.values = [column.prior[0] for column in self.sender.schema.columns]
        self.rows: list[uplink.Row] = []
        self.room, self.device = 255, ""
        self.lines = ["", f"# {title}", "limits " + " ".join(map(str, limits))]
        self.lines.append(f"boot {wait} {text}")

    def record(self, frames: list[bytes]) -> None:
        for frame in frames:
            if uplink.is_schema_frame(frame):
                continue  # the file is older than they are
            if self.sender.schema.is_parity(frame):
                self.lines.append(f"parity {frame.hex()}")
            else:
                content = uplink.decode(self.sender.schema, frame)
                count = len(content.rows)
                first = len(self.rows) - content.age - count
                assert content.rows == self.rows[first : first + count]
                self.lines.append(f"data {frame.hex()} {first} {count} {content.age}")
            if self.device:
                self.lines.append(f"datagram {uplink.wrap(self.device, frame).hex()}")
                self.lines.append(f"line {uplink.wrap_line(self.device, frame)[:-1]}")

    def set_room(self, room: int) -> None:
        self.room = room
        self.lines.append(f"room {room}")

    def send(self, row: uplink.Row, repeats: int = 0) -> None:
        values = [uplink.MISSING if value is None else value for value in row]
        self.lines.append("row " + " ".join(map(str, values)))
        for index in range(1 + repeats):
            if index == 1:
                self.lines.append(f"repeat {repeats}")
            self.rows.append(row)
            self.record(self.sender.send(row, self.room))

    def walk(self, count: int, noise: int, missing: float = 0) -> None:
        """Sends a random walk whose columns share a part of each step."""
        for _ in range(count):
            shared = self.random.randint(-noise, noise)
            self.values = [
                value + (-1) ** i * shared + self.random.randint(-noise, noise) // 2
                for i, value in enumerate(self.values)
            ]
            self.send(
                [None if self.random.random() < missing else v for v in self.values]
            )

    def hurry(self) -> None:
        self.lines.append("hurry")
        self.record(self.sender.finish(self.room))

    def finish(self) -> list[str]:
        self.hurry()
        return [*self.lines, "count", f"dropped {min(self.sender.dropped, 65535)}"]


class SplitScenario(Scenario):
    def __init__(self, title: str, limits: Sequence[int], wait: int, text: str) -> None:
        super().__init__(title, limits, wait, text)
        columns, ring, room, _ = limits
        self.sender = uplink.SplittingSender(text, wait, room, ring, columns)
        self.joiner = uplink.Joiner()

    def record(self, frames: list[bytes]) -> None:
        for packet in frames:
            self.lines.append(f"packet {packet.hex()}")
            if not uplink.is_piece(packet):
                super().record([packet])
            elif joined := self.joiner.put(packet, 0):
                if joined.dropped is not None:
                    self.lines.append(f"report {joined.dropped}")
                super().record([joined.frame])


def models() -> Iterator[Scenario]:
    scenario = Scenario("no prior, no parity", DEFAULT, 100, "60s a b/10 c*5")
    scenario.walk(60, 20)
    yield scenario

    scenario = Scenario(
        "priors and cross-column weights", DEFAULT, 15, f"60s {WEATHER}"
    )
    for noise in (1, 4, 300, 2):
        scenario.walk(20, noise)
    yield scenario

    scenario = Scenario("missing values", DEFAULT, 15, f"10m+2 {WEATHER}")
    for missing in (0.1, 0.6, 1, 0.05):
        scenario.walk(15, 6, missing)
    yield scenario

    text = f"1.5ms a={LIMIT},56,56,1000000,-1000000 b=-{LIMIT},0,0,-999999,7,0,1000000"
    scenario = Scenario("extreme values and priors", MEDIUM, 7, f"{text} c=0,55,55")
    values = [LIMIT, -LIMIT, None, 0, -1, 32767, 32768, -32769, 65536, 2**24, 2**30]
    for _ in range(50):
        scenario.send(scenario.random.choices(values, k=3))
    yield scenario

    text = " ".join(f"c{i}={i},{7 * i},{3 * i},0,0,{i // 2},512" for i in range(1, 8))
    scenario = Scenario("eight columns", DEFAULT, 15, f"1h+4 c0 {text}")
    scenario.walk(30, 40, 0.03)
    yield scenario

    scenario = Scenario("repeated values", DEFAULT, 40, "1s a=0,30,20,500 b=0,56,56")
    for repeats in (1, 0, 2, 14, 0, 3, 30):
        scenario.walk(1, 900, 0.1)
        scenario.send(scenario.values, repeats)
    yield scenario

    scenario = Scenario("255 rows in a frame", LARGE, 65535, "1s level=7,6,0")
    scenario.set_room(0)
    scenario.send([7], 299)
    scenario.set_room(242)
    scenario.send([8])
    yield scenario


def links() -> Iterator[Scenario]:
    for limits, timing in ((LARGE, "60s"), (MEDIUM, "60s+2")):
        title = f"payload sizes from 11 to {limits[2]}"
        scenario = Scenario(title, limits, 200, f"{timing} {WEATHER}")
        for room, count in ROOMS:
            scenario.set_room(room)
            scenario.walk(count, 12 if room == 11 else 200)
        yield scenario

    scenario = Scenario("rows that do not fit", DEFAULT, 3, "60s+1 a=0,10 b=0,10")
    for room in (11, 51, 11):
        scenario.set_room(room)
        for row in ([1, 2], [LIMIT, -LIMIT], [3, 1], [2, 2], [0, 1], [4, 4]):
            scenario.send(row)
    yield scenario

    for group in range(1, 9):
        wraps = group in (1, 2, 7)
        title = f"parity group {group}" + ", sequence wrap, marked frames" * wraps
        scenario = Scenario(title, DEFAULT, 0, f"5m+{group} x=500,16")
        scenario.walk((256 * group // (group + 1) + 8) if wraps else 10 * group, 30)
        yield scenario

    scenario = Scenario("more than 65,536 rows", SMALL, 2, "1s+3 x=5,6,6")
    scenario.set_room(0)
    scenario.send([5], 70_000)
    scenario.set_room(16)
    scenario.walk(20, 1)
    yield scenario

    scenario = Scenario("envelopes", DEFAULT, 4, "30s+2 temp/10=215,14 hum")
    scenario.device = "barn-7/east~!"
    scenario.lines.append(f"device {scenario.device}")
    scenario.walk(12, 5)
    scenario.hurry()
    scenario.walk(3, 5)
    yield scenario


def splits() -> Iterator[Scenario]:
    limits = (4, 100, 16, 1)
    scenario = SplitScenario("no prior", limits, 5, "60s+3:split t/100 h/100 p")
    scenario.set_room(11)
    scenario.send([2150, 4800, 101325], 40)
    yield scenario

    text = "1s+2:split:silence:1m a=0,0 b=0,0 c=0,0 d=0,0"
    title = "the largest row, and a counter that wraps"
    scenario = SplitScenario(title, limits, 0, text)
    for room in (5, 6, 7, 8, 9, 16, 5):
        scenario.set_room(room)
        scenario.send([LIMIT, -LIMIT, LIMIT, -LIMIT])
        scenario.send([0, 1, None, 0])
    yield scenario

    scenario = SplitScenario("rows that fit, and reports", limits, 1, "5m+3:split x y")
    for room, count in ((8, 12), (0, 48), (16, 40), (0, 70), (11, 270)):
        scenario.set_room(room)
        scenario.send([room, 7], count)
    yield scenario


def text(legend: str, scenarios: list[Scenario]) -> str:
    return legend + "".join(f"{line}\n" for s in scenarios for line in s.finish())


if __name__ == "__main__":
    arguments = [argument for argument in sys.argv[1:] if argument != "--split"]
    if "--split" in sys.argv:
        name, vectors = "1.4/uplink_split.txt", text(SPLIT_LEGEND, [*splits()])
    else:
        name, vectors = "1.2/uplink.txt", text(LEGEND, [*models(), *links()])
    sys.exit(keep(golden.FOLDER.parent / name, vectors, arguments))

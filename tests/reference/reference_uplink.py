#!/usr/bin/env python3
"""reference_uplink.py: the C sender and decoder against the reference.

Usage: reference_uplink.py DRIVER DRIVER_WITHOUT_SPLITTING [SEEDS]
"""

import itertools
import random
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "spec/reference"))
import uplink

LIMIT = 2**31 - 1
PERIODS_PER_PACKET = 24


def draw_schema(rng):
    entries = [rng.choice(["60s", "1.5ms", "2h"]) + rng.choice(["", "+1", "+3", "+7"])]
    for index in range(rng.choice([1, 1, 2, 4, 4, 9, 32])):
        weight = rng.choice([1500, 10**6])
        prior = [
            rng.choice([0, 2000, -LIMIT, LIMIT]),
            rng.randint(0, 56),
            rng.randint(0, rng.choice([20, 56])),
            rng.randint(-weight, weight),
            rng.randint(-500, 500),
            rng.randrange(index or 1),
            rng.randint(-weight, weight),
        ][: rng.choice([0, 0, 1, 3, 5, 7 if index else 4])]
        numbers = "=" + ",".join(map(str, prior)) if prior else ""
        entries.append(f"c-{index}" + rng.choice(["", "/100", "*3/10"]) + numbers)
    return " ".join(entries)


def draw_row(rng, row, noise, held):
    def draw(value):
        if rng.random() < 0.01:
            return rng.choice([None, None, LIMIT, -LIMIT, 0])
        step = 0 if rng.random() < held else round(rng.gauss(0, noise))
        return max(-LIMIT, min(LIMIT, (value or 0) + step))

    return [draw(value) for value in row]


def describe(schema, frame):
    try:
        content = uplink.decode(schema, frame)
    except uplink.Invalid:
        return "invalid"
    values = [uplink.MISSING if v is None else v for row in content.rows for v in row]
    return " ".join(
        map(str, [content.number, content.number_bits, content.age, *values])
    )


def damage(rng, frame):
    at = rng.randrange(len(frame))
    return rng.choice(
        [
            frame[:at],
            frame[:254] + bytes([rng.choice([0, 1])]),
            frame[:at] + bytes([frame[at] ^ 1 << rng.randrange(8)]) + frame[at + 1 :],
            frame[:2] + bytes([rng.choice([0, 254, 255])] * at)[:250],
        ]
    )


def script(seed):
    """Yields commands for the driver with the reference's answers."""
    rng = random.Random(seed)
    text, wait = draw_schema(rng), rng.choice([0, 3, 15, 1000])
    sender = uplink.Sender(text, wait, room=255)
    schema, rows = sender.schema, []
    row, noise = [0] * len(schema.columns), rng.choice([0, 0.4, 5, 300, 1e9])
    held = rng.choice([0, 0.3, 0.9])
    rooms = rng.choice([[51], [11], [255], [0, 4, 5, 11, 53, 53, 242]])
    chance = rng.choice([0.004, 0.05, 0.2]) if wait > 3 else 1
    yield f"s {wait} {text}", None
    for _ in range(1200 // max(len(row), 2)):
        rows.append(row := draw_row(rng, row, noise, held))
        sender.add(row)
        yield (
            "a " + " ".join(str(uplink.MISSING if v is None else v) for v in row),
            None,
        )
        if rng.random() < 0.003:
            sender.hurry()
            yield "h", None
        frame = rng.random() < chance
        while frame:
            room = rng.choice(rooms)
            frame = sender.poll(room)
            assert len(frame) <= room
            yield f"p {room}", f"{frame.hex()} {sender.dropped}"
            if frame and frame != schema.frame() and not schema.is_parity(frame):
                content = uplink.decode(schema, frame)
                end = len(rows) - content.age
                first = end - len(content.rows)
                assert content.rows == rows[first:end]
                assert content.number == first % 2**content.number_bits
            for sent in (frame, damage(rng, frame)) if frame else ():
                yield f"d {sent.hex()}", describe(schema, sent)
    frame = rng.randbytes(rng.randint(1, 255))
    line = uplink.wrap_line("node-7", frame).rstrip()
    yield f"w {frame.hex()}", f"{uplink.wrap('node-7', frame).hex()} {line}"


def split_script(seed):
    """The same for a splitting sender, which may stop between any two pieces."""
    rng = random.Random(seed)
    timing, *entries = draw_schema(rng).split(" ")
    timing += ":split" if seed % 4 == 0 else ""
    text = " ".join([timing, *entries[: rng.choice([3, 23])]])
    wait = rng.choice([0, 3, 15, 1000])
    sender = uplink.SplittingSender(text, wait, room=255, columns=32)
    schema, joiner, rows, received = sender.schema, uplink.Joiner(), [], 0
    row, noise = [0] * len(schema.columns), rng.choice([0.4, 5, 300, 1e9])
    rooms = rng.choice([[5], [11], [51], [0, 4, 5, 6, 7, 8, 11, 53, 242]])
    chance = rng.choice([0.02, 0.2, 1])
    yield f"s {wait} {text}", None
    for left in reversed(range(300 // max(len(row), 2))):
        rows.append(row := draw_row(rng, row, noise, 0))
        sender.add(row)
        yield (
            "a " + " ".join(str(uplink.MISSING if v is None else v) for v in row),
            None,
        )
        if not left:
            sender.hurry()
            yield "h", None
        frame = rng.random() < chance or not left
        while frame:
            room = rng.choice(rooms) if left else max(rooms)
            frame = packet = sender.poll(room)
            assert len(packet) <= room
            yield f"p {room}", f"{packet.hex()} {sender.dropped}"
            joined = uplink.Joined(packet, None, len(rows))
            if uplink.is_piece(packet):
                joined = joiner.put(packet, len(rows))
            whole = joined.frame if joined else b""
            if whole and whole[0] and not schema.is_parity(whole):
                content = uplink.decode(schema, whole)
                end = joined.arrival - content.age
                first = end - len(content.rows)
                assert content.rows == rows[first:end]
                assert joined.dropped in (None, first - received)
                received += len(content.rows)
                yield f"d {whole.hex()}", describe(schema, whole)
    assert received + sender.dropped == len(rows)


def overload_script():
    """A nearly saturated link catches up after an outage, despite the reports."""
    rng, text = random.Random(1), "60s+3:split a b"
    sender = uplink.SplittingSender(text, 255, room=255, columns=32)
    row, dropped = [500, 500], []
    yield f"s 255 {text}", None
    for number in range(4000):
        sender.add(row := [value + rng.randint(-9, 9) for value in row])
        yield f"a {row[0]} {row[1]}", None
        dropped.append(sender.dropped)
        if number % PERIODS_PER_PACKET == 0 and not 300 < number < 700:
            yield "p 51", f"{sender.poll(51).hex()} {sender.dropped}"
    assert 0 < dropped[3000] == dropped[-1], dropped[::100]


def largest_rows_script():
    """Saturated values, which can exhaust the coder's precision in every column."""
    for count, reaches in ((23, range(12)), (29, range(12, 20))):
        for reach, value in itertools.product(reaches, (LIMIT, -LIMIT)):
            text = "1s+1:split" + "".join(f" c{i}=0,{reach}" for i in range(count))
            sender = uplink.SplittingSender(text, 0, room=255, columns=32)
            yield f"s 0 {text}", None
            yield "a" + f" {value}" * count, None
            room = 51 if reach else 5
            for packet in sender.send([value] * count, room):
                yield f"p {room}", f"{packet.hex()} 0"


def main():
    failures = 0
    splitting, unsplit = sys.argv[1:3]
    seeds = range(int(sys.argv[3]) if sys.argv[3:] else 40)
    scripts = [(unsplit, seed, script(seed)) for seed in seeds]
    scripts += [(splitting, seed, split_script(seed)) for seed in seeds[::2]]
    scripts += [(splitting, 0, one()) for one in (overload_script, largest_rows_script)]
    for driver, seed, generator in scripts:
        steps = list(generator)
        answers = subprocess.run(
            [driver],
            input="".join(f"{command}\n" for command, _ in steps),
            capture_output=True,
            text=True,
            check=True,
        ).stdout.splitlines()
        expected = [(command, answer) for command, answer in steps if answer]
        for (command, wanted), got in zip(expected, answers, strict=True):
            if wanted != got:
                print(f"seed {seed}, {steps[0][0]}: {command}\n{wanted}\n{got}")
                failures += 1
                break
    return failures != 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""test_uplink_plan.py: the firmware that `qres uplink plan` prints keeps its promises.

Usage: test_uplink_plan.py QRES CC. Prints TAP.
"""

import csv
import itertools
import json
import math
import random
import re
import subprocess
import sys
import tempfile
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path

from uplink_cases import run_cases

ROOT = Path(__file__).resolve().parents[2]
JENA = ROOT / "samples/jena.csv"
WEATHER = "--columns 1,2,5,12 --trials 1 --payload 11"
MISSING = -(2**31)
START = datetime(2026, 1, 1)

# Reads "ROOM PAUSE VALUE..." per period. A packet occupies the radio for PAUSE periods.
SENSOR = """
#include <stdio.h>
%s
int main(void) {
    int32_t row[32];
    uint8_t packet[QRES_UPLINK_ROOM];
    char line[600];
    int offered, pause, free_at = 0;

    for (int now = 0; scanf("%%d %%d", &offered, &pause) == 2; now++) {
        for (int i = 0; i < %d; i++) {
            if (scanf("%%d", &row[i]) != 1) return 1;
        }
        qres_uplink_add(&up, row);
        for (;;) {
            uint16_t size, room = now < free_at ? 0 : offered;

            %s
            if (size == 0) break;
            qres_uplink_wrap_line(line, "a", packet, size);
            printf("%%d %%s", now, line);
            free_at = now + pause;
        }
    }
    return 0;
}
"""


def run(*words, text=None, status=0):
    done = subprocess.run(
        words, input=text, capture_output=True, text=True, check=False
    )
    assert status in (None, done.returncode), (words, done.stderr)
    return done


def uplink(action, options, *words, **more):
    return run(sys.argv[1], "uplink", action, *options.split(), *words, **more)


def as_table(rows):
    lines = [[f"c{i}" for i in range(len(rows[0]))], *rows]
    return "".join(",".join(map(str, line)) + "\n" for line in lines)


class Firmware:
    """Built from the lines of a plan, unchanged."""

    def __init__(self, directory, options, table=None, can_split=True):
        words = options, JENA if table is None else "-"
        report = uplink("plan", *words, text=table).stdout
        self.plan = json.loads(uplink("plan", *words, "--json", text=table).stdout)
        self.width = len(self.plan["columns"])
        lines = report.split("\n\n")[0].split("\n", 1)[1]
        printed = re.search(r"size = qres_uplink_poll.*", report)
        poll = printed[0] if printed else "size = qres_uplink_poll(&up, packet, room);"
        if not can_split:
            lines = f"#define QRES_UPLINK_SPLIT 0\n{lines}"
        self.path = Path(directory, "sensor")
        run(
            sys.argv[2],
            "-xc",
            "-",
            "-Werror",
            f"-I{ROOT}/include",
            "-o",
            self.path,
            text=SENSOR % (lines, self.width, poll),
        )

    def send(self, rows, radios):
        """Returns the period and the hexadecimal text of each packet."""
        text = "".join(
            " ".join(map(str, [*radio, *row])) + "\n"
            for row, radio in zip(rows, radios)
        )
        lines = run(self.path, text=text).stdout.splitlines()
        return [(int(line.split()[0]), line.split()[2]) for line in lines]

    def time_of(self, index):
        return f"{START + timedelta(seconds=index * self.plan['period_s']):%FT%TZ}"

    def check_arrival(self, rows, room):
        """Further rows push out the last ones, as in a sensor that runs on."""
        sent = rows + [rows[-1]] * (self.plan["wait"] + 1)
        lines = [
            f"{self.time_of(now)} a {packet}\n"
            for now, packet in self.send(sent, itertools.repeat((room, 0)))
        ]
        done = uplink("decode", "--schema", self.plan["schema"], text="".join(lines))
        steps = [column["step"] for column in self.plan["columns"]]
        found = [
            [
                time,
                [
                    round(float(cell) / step) if cell else MISSING
                    for cell, step in zip(cells, steps)
                ],
            ]
            for time, _, *cells in csv.reader(done.stdout.splitlines()[1:])
        ]
        assert found[: len(rows)] == [[self.time_of(i), r] for i, r in enumerate(rows)]
        assert "0 lost" in done.stderr and "boots: 1" in done.stderr, done.stderr

    def longest_silence(self, rows, radios):
        """The periods between the last packets of two data frames."""
        group, ends, message = self.plan["parity"], [], b""
        for now, text in self.send(rows, radios):
            frame = bytes.fromhex(text)[:-2]
            if frame[0] == 0 and len(frame) != 5:
                message = (b"" if frame[1] & 128 else message) + frame[2:]
                if not frame[1] & 64:
                    continue
                frame = message[2:] if message[2] else message[7:]
            if frame[0] != 0 and (not group or frame[1] % (group + 1) != group):
                ends.append(now)
        return max(later - earlier for earlier, later in zip(ends, ends[1:]))


def weather(width=4):
    """The sample, then a deep low with a storm, a heatwave and a failed sensor."""
    with JENA.open() as lines:
        rows = [
            [round(100 * float(cells[i])) for i in (1, 2, 5, 12)]
            for cells in list(csv.reader(lines))[1:]
        ]
    rows += [[p - 6000, t + 3500, h - 5000, 3 * v] for p, t, h, v in rows[:500]]
    rows += [[MISSING, t, 2**31 - 1, -v] for _, t, _, v in rows[:20]]
    return [row[:width] for row in rows]


def every_row_arrives(options, room, directory):
    firmware = Firmware(directory, options)
    firmware.check_arrival(weather(firmware.width), room)


def three_values_without_a_prior_arrive(directory):
    rows = [[2150 + i % 7, 4800, 101325 - i] for i in range(600)]
    table = as_table([[t / 100, h / 100, p] for t, h, p in rows])
    given = "--trials 1 --payload 11 --schema"
    schema = "60s+3 t/100 h/100 p"
    assert "are split" in uplink("plan", given, schema, "-", text=table).stderr
    send = partial(uplink, "send", "- --payload 11 --schema", text=table)
    done = uplink("decode", "--schema", schema, text=send(schema).stdout)
    assert [
        [round(100 * float(t)), round(100 * float(h)), int(p)]
        for _, _, t, h, p in csv.reader(done.stdout.splitlines()[1:])
    ] == rows
    assert "boots: 1" in done.stderr


def the_widest_rows_arrive(directory):
    rows = [[i] * 32 for i in [0] * 50 + [2**31 - 1, -2_000_000_000]]
    options = "--period 1h --trials 1 --payload 11 --parity 2"
    Firmware(directory, options, as_table(rows[:50])).check_arrival(rows, 11)


def firmware_that_does_not_split_sends_the_rows_that_fit(directory):
    firmware = Firmware(directory, "--columns 1,2 --trials 1", can_split=False)
    assert ":split:silence:" in firmware.plan["schema"]
    firmware.check_arrival(weather(2), 51)


def the_silence_holds_and_is_tight(options, rates, directory):
    """`rates` has the payload size and the airtime of each data rate."""
    generator = random.Random(1)
    sample = [[2150 + generator.randrange(9), 4800, 101325] for _ in range(100)]
    firmware = Firmware(directory, f"{options} --trials 1", as_table(sample))
    period = firmware.plan["period_s"]
    rows, radios = [], []
    for _ in range(100):
        calm = generator.choice([sample[0], [2154, 4800, 101325], [MISSING] * 3])
        rows += [calm] * generator.randrange(300)
        rows += [
            [
                generator.choice([-1, 1]) * generator.randrange(2**30, 2**31)
                for _ in calm
            ]
            for _ in range(generator.randrange(4))
        ]
        room, airtime = generator.choice(rates)
        radios += [(room, math.ceil(100 * airtime / period))] * (
            len(rows) - len(radios)
        )
    stated = firmware.plan["silence_s"] / period
    longest = firmware.longest_silence(rows, radios)
    assert 0.6 * stated <= longest <= stated, (longest, firmware.plan["schema"])


def the_stated_ranges_fit_and_little_more(options, _):
    plan = json.loads(uplink("plan", f"{options} --json", JENA).stdout)
    fit, generator = plan["slowest_fit"], random.Random(2)
    boxes = [each["together"] for each in fit["ranges"]]
    centres = [(low + high) / 2 for low, high in boxes]
    send = partial(
        uplink, "send", f"- --payload {fit['payload']} --schema", plan["schema"]
    )
    corners = [[generator.choice(box) for box in boxes] for _ in range(2000)]
    rows = corners + [[generator.uniform(*box) for box in boxes] for _ in range(2000)]
    rows += [
        [*centres[:i], value, *centres[i + 1 :]]
        for i, each in enumerate(fit["ranges"])
        for value in each["alone"]
    ]
    rows = [row for row in rows for _ in range(generator.randint(1, 3))]

    def count_split(table):
        packets = re.findall(r" (\w+)\w{4}$", send(text=as_table(table)).stdout, re.M)
        return sum(re.match("00[89a-f]", packet) is not None and len(packet) != 10
                   for packet in packets)

    # The coder rarely loses precision (spec/uplink.md 5.5).
    assert count_split(rows) <= len(rows) / 1000, count_split(rows)
    wider = [[3 * value - 2 * c for value, c in zip(row, centres)] for row in corners]
    assert count_split(wider) > 0


def thin_margins_are_reported_when_quiet(_):
    def warning(options):
        done = uplink("plan", f"-q --trials 1 {options}", JENA)
        assert done.stdout == ""
        return done.stderr

    assert "are split" in (text := warning(WEATHER))
    assert "takes 2 packets, so 19 % of such rows are lost" in text
    assert warning("--columns 1,2,5,12") == ""
    assert "cannot keep up at SF12" in warning(f"{WEATHER} --period 1m --region eu868")


def the_region_decides_and_options_override(_):
    def schema(options):
        words = f"--columns 1,2,5 --parity 3 --trials 1 --json {options}"
        return json.loads(uplink("plan", words, JENA).stdout)["schema"].split(" ", 1)

    timing, columns = schema("--payload 242 --region us915 --wait 5")
    assert timing.startswith("10m+3:split:silence:")
    assert schema("--region none --wait 5")[0] == "10m+3:split:silence:1h"
    assert schema("--payload 242 --wait 5")[1] == columns
    assert (
        "31 days" in uplink("plan", "--columns 1 --period 1d --loss 0 -q", JENA).stderr
    )


def forbidden_data_rates_are_refused(_):
    def plan(options, status=0):
        words = f"--columns 1 --loss 0 --learn 2700 --json --region {options}"
        return uplink("plan", words, JENA, status=status)

    for options, message in (
        ("us915 --sf 10 --payload 242", "at most 11 bytes at SF10"),
        ("us915 --sf 12 --payload 11", "forbids SF12"),
        ("eu868 --sf 12 --payload 222", "at most 51 bytes at SF12"),
        ("kr920 --sf 9 --payload 116", "at most 115 bytes at SF9"),
        ("any --payload 243", "at most 242 bytes"),
    ):
        assert message in plan(options, 2).stderr, options
    for options, factor in (
        ("us915 --payload 11", 10), ("us915 --payload 12", 9),
        ("us915 --payload 126", 7), ("eu868 --payload 11", 12),
        ("eu868 --payload 52", 9), ("eu868 --payload 222", 8),
        ("as923 --payload 115", 10), ("none --payload 255 --sf 12", 12),
    ):
        assert json.loads(plan(options).stdout)["spreading_factor"] == factor, options


def send_keeps_the_stated_silence(_):
    send = partial(
        uplink, "send", "- -q --schema", "1m:silence:10m x", text=as_table([[1]] * 100)
    )
    assert (len(send().stdout.splitlines()), send().stderr) == (10, "")
    assert send("--wait", "9").stderr == ""
    assert "silent for 11m" in send("--wait", "10").stderr
    assert "use --wait 9" in send("--wait", "255").stderr
    assert send("--wait", "255", "--ring", "14").stderr == ""
    done = uplink(
        "plan", "-q --loss 0 --region eu868 --period 1s --columns 1 --json", JENA
    )
    assert done.stderr.count("warning") == 1 and "cannot keep up at SF12" in done.stderr
    schema = re.sub(r":silence:\S+", ":silence:1m", json.loads(done.stdout)["schema"])
    assert (
        "check --region" in uplink("plan", "-q --loss 0 --schema", schema, JENA).stderr
    )


def an_overloaded_radio_is_reported(directory):
    """The planner and `send` predict what the firmware drops."""
    options = "--columns 1,2,5,12 --period 10s --loss 0 --region"
    plan = partial(uplink, "plan", f"-q {options}")
    assert plan("us915", JENA, "--period", "1m").stderr == ""
    assert "can impose" in plan("eu868", JENA, "--payload", "115").stderr
    planned = re.search(r"allows 864 s.* drops (\S+) %", plan("eu868", JENA).stderr)
    firmware = Firmware(directory, f"{options} eu868")
    schema, rows = firmware.plan["schema"], weather()[:2700]
    assert ":split" in schema
    lines = [
        f"{firmware.time_of(now)} a {packet}\n"
        for now, packet in firmware.send(rows, itertools.repeat((51, 28)))
    ]
    arrived = uplink("decode", "--schema", schema, text="".join(lines), status=None)
    table = as_table([[value / 100 for value in row] for row in rows])
    sent = uplink("send", "- --region eu868 --schema", schema, text=table, status=1)
    for share in (
        1 - arrived.stdout.count("\n") / len(rows),
        int(re.search(r"SF12: (\d+)", sent.stderr)[1]) / len(rows),
    ):
        assert abs(share - float(planned[1]) / 100) < 0.06, (share, planned)


def short_frames_among_long_ones_keep_their_times(_):
    """Their row numbers wrap within the rows of a few long frames."""
    generator = random.Random(3)
    rows = [
        [x * (i % 700 < 80) for x in (i, *(generator.randrange(10**6) for _ in "ab"))]
        for i in range(14000)
    ]
    times = [f"{START + timedelta(minutes=i):%FT%TZ}" for i in range(len(rows))]
    table = "time,c0,c1,c2\n" + "".join(
        f"{time},{a},{b},{c}\n" for time, (a, b, c) in zip(times, rows)
    )
    for seed in 5, 14, 26, 31, 33:
        options = f"- --loss 0.4 --burst 4 --seed {seed} --schema"
        frames = uplink("send", options, "1m c0 c1 c2", text=table).stdout
        done = uplink("decode", "--schema", "1m c0 c1 c2", text=frames, status=None)
        found = list(csv.reader(done.stdout.splitlines()[1:]))
        assert len(found) > len(rows) / 4
        for time, _, index, *_ in found:
            assert index == "0" or time == times[int(index)], seed


def a_silence_has_one_unit(_):
    for text in "1h30m", "90":
        done = uplink("plan", "--schema", f"1m:silence:{text} x", JENA, status=2)
        assert "one number with a unit" in done.stderr


def cases():
    slow, small, fast = (51, 2.794), (11, 0.371), (51, 0.119)
    for options, room in [
        (WEATHER, 11),
        ("--columns 1,2,5,12 --trials 1 --payload 242", 11),
        (f"{WEATHER} --bound 1,0.5,3,inf --ring 80", 11),
    ]:
        yield f"every row arrives: {options}", partial(every_row_arrives, options, room)
    for options, rates in [
        ("--period 60s --region none --bound 50", [(51, 0)]),
        ("--period 60s --region none --payload 11", [(11, 0)]),
        ("--period 60s --region eu868 --wait 0 --parity 1", [slow, fast]),
        ("--period 10m --region as923 --wait 0 --parity 1", [small, fast]),
        ("--period 10m --region US915 --wait 2 --parity 1", [(11, 0), (51, 0)]),
        ("--period 60s --wait 60 --bound 50 --parity 3", [slow, small, fast]),
        ("--period 10s --wait 5 --parity 1", [slow, small, fast]),
    ]:
        yield (
            f"silence: {options}",
            partial(the_silence_holds_and_is_tight, options, rates),
        )
    for options in (
        WEATHER,
        "--columns 2,5,1 --loss 0",
        "--payload 24 --region none --loss 0",
    ):
        yield (
            f"ranges: {options}",
            partial(the_stated_ranges_fit_and_little_more, options),
        )
    for case in (
        three_values_without_a_prior_arrive,
        the_widest_rows_arrive,
        firmware_that_does_not_split_sends_the_rows_that_fit,
        thin_margins_are_reported_when_quiet,
        forbidden_data_rates_are_refused,
        send_keeps_the_stated_silence,
        the_region_decides_and_options_override,
        an_overloaded_radio_is_reported,
        short_frames_among_long_ones_keep_their_times,
        a_silence_has_one_unit,
    ):
        yield case.__name__.replace("_", " "), case


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work:
        sys.exit(run_cases({name: partial(case, work) for name, case in cases()}))

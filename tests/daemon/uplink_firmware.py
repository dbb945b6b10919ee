"""uplink_firmware.py: devices that run under QEMU, and their lossy link."""

import math
import sys
import time
from dataclasses import dataclass
from typing import NamedTuple

from harness import ROOT
from uplink_devices import Frame

sys.path.insert(0, str(ROOT / "tools"))
sys.path.insert(0, str(ROOT / "spec/reference"))

import uplink
from uplink_targets import CortexM, weather_rows

CPU = CortexM("cortex-m0")
SOURCE = weather_rows()
PERIOD_S = 600 * 1.03  # the devices' clocks are slow
DELAY_MAX = 40  # periods
START_S = int(time.time()) - 40 * 86400

# Column n is the row's index in SOURCE. The update adds the last column.
OLD = "10m+3 n=0,30,4,1024 temp/100 hum/100=8000,30,22 pressure/100=99000,30,16"
NEW = "10m+2 n=0,30,4,1024 temp/100=0,28,18,400 hum/100 pressure/100=99000 wind/100"


def build_firmware(directory):
    source = ROOT / "tests/uplink/scripted_sensor.c"
    # Each packet is a frame here. test_host_uplink_links.c loses pieces.
    limits = "QRES_UPLINK_ROOM=115", "QRES_UPLINK_SPLIT=0"
    return CPU.build(source, directory / "firmware", *limits)


def reading(index, schema):
    """The humidity sensor sometimes returns nothing."""
    row = [index, *SOURCE[index]][: schema.count(" ")]
    row[2] = None if index % 97 < 2 else row[2]
    return row


class Boot(NamedTuple):
    schema: str
    phases: list[tuple[int, int]]  # payload sizes, each with a number of rows
    lost_frames: int = 0  # at its start


def plan_boots(rng):
    return [
        Boot(
            OLD,
            [
                (51, rng.randint(200, 300)),
                (0, 30),
                (115, 100),
                (24, rng.randint(30, 60)),
            ],
        ),
        Boot(OLD, [(51, rng.randint(16, 20))]),  # ends before its first parity frame,
        Boot(OLD, [(51, rng.randint(16, 40))]),  # and the next one is short too
        Boot(OLD, [(51, rng.randint(150, 350))], lost_frames=rng.randint(1, 3)),
        Boot(
            NEW,
            [(51, rng.randint(100, 200)), (115, 100)],
            lost_frames=rng.randint(0, 2),
        ),
        Boot(NEW, [(51, rng.randint(200, 300))], lost_frames=6),  # all marked frames
    ]


@dataclass(eq=False)
class Sent:
    """A frame, with the truth about it."""

    data: bytes
    time_s: float
    boot: int
    rows: range  # indices in SOURCE; empty for parity
    copies: int = 0  # that arrive
    is_late: bool = False


class Device:
    """`restamps`: a late frame gets the time at which it finally arrives."""

    def __init__(self, name, is_ttn, restamps):
        self.name, self.is_ttn, self.restamps = name, is_ttn, restamps
        self.sent = []
        self.truth = {}  # by index in SOURCE: time, boot and values
        self.first_rows = []  # of each boot

    def live(self, firmware, rng):
        """Returns the times of delivery, each with a topic and an event."""
        time_s, index, messages = START_S + rng.uniform(0, 600), rng.randrange(900), []
        for number, boot in enumerate(plan_boots(rng)):
            count = sum(rows for _, rows in boot.phases)
            self.first_rows.append(index)
            for i in range(count):
                values = reading(index + i, boot.schema)
                self.truth[index + i] = (time_s + i * PERIOD_S, number, values)
            frames = list(self.run(firmware, boot, index, time_s))
            self.sent += frames
            time_s += (count - 1 + rng.choice([0.02, 0.5, 1, 3.3])) * PERIOD_S
            # With a new time, a late frame of a short boot could be of the next.
            limit_s = time_s if self.restamps and count < 100 else math.inf
            for frame in frames[boot.lost_frames :]:
                messages += self.transmit(frame, limit_s, rng)
            index += count
        return messages

    def run(self, firmware, boot, first, start_s):
        """Starts QEMU and yields the frames. Rows still buffered are lost."""
        lines, index = [f"boot 15 {boot.schema}"], first
        for room, count in boot.phases:
            lines.append(f"room {room}")
            for i in range(index, index + count):
                row = [
                    uplink.MISSING if v is None else v for v in reading(i, boot.schema)
                ]
                lines.append("row " + " ".join(map(str, row)))
            index += count
        output = CPU.run(firmware, "\n".join([*lines, "count", ""]).encode())
        *frames, last = map(str.split, output.splitlines())
        assert last == ["dropped", "0"], last
        schema = uplink.Schema(boot.schema)
        for _, text, sampled in frames:
            data = bytes.fromhex(text)
            has_rows = not schema.is_parity(data) and data != schema.frame()
            count = len(uplink.decode(schema, data).rows) if has_rows else 0
            time_s = start_s + (int(sampled) - 1) * PERIOD_S
            boot_number = len(self.first_rows) - 1
            yield Sent(data, time_s, boot_number, range(first, first + count))
            first += count

    def transmit(self, frame, limit_s, rng):
        """Loses 10 %, delays 8 % and duplicates 10 %."""
        if rng.random() < 0.1:
            return
        heard_s = frame.time_s + rng.uniform(0.5, 2) + (0 if frame.rows else 2)
        frame.is_late = rng.random() < 0.08
        delay_s = min(rng.uniform(5, DELAY_MAX) * PERIOD_S, limit_s - frame.time_s)
        delays = [delay_s * frame.is_late]
        if rng.random() < 0.1:
            delays.append(
                delays[0] + rng.choice([0.2, rng.uniform(1, DELAY_MAX) * PERIOD_S])
            )
        frame.copies = len(delays)
        for delay_s in delays:
            event = Frame(self.name, frame.data, heard_s + delay_s * self.restamps)
            if self.is_ttn:
                topic, payload = f"v3/farm@ttn/devices/{self.name}/up", event.ttn()
            else:
                topic = f"application/17/device/{self.name}/event/up"
                payload = event.chirpstack()
            yield heard_s + delay_s, topic, payload

#!/usr/bin/env python3
"""test_predictive_firmware.py: firmware under QEMU exchanges frames with qresd.

Usage: test_predictive_firmware.py BUILD. Prints TAP; exit status 77 without the
cross compiler or QEMU.
"""

import os
import random
import re
import select
import shutil
import struct
import subprocess
import sys

from harness import BUILD, HANG_LIMIT_S, ROOT, main
from predictive_peers import Receiver, check_rows, qres, udp_socket

READINGS = 400
BOUNDS = {"c0": 12, "c1": 0}


def readings():
    table = (ROOT / "examples/firmware_logger/adc_table.h").read_text().split("{")[1]
    values = [int(word) for word in re.findall(r"-?\d+", table)]
    return [{"c0": values[i], "c1": 3300 - i // 64} for i in range(READINGS)]


def take(fifo, firmware, size):
    """Returns None once the firmware has ended."""
    data = b""
    while len(data) < size:
        if select.select([fifo], [], [], 0.1)[0]:
            data += os.read(fifo, size - len(data))
        elif firmware.poll() is not None:
            return None
    return data


def relay(recorder, firmware, radio_out, radio_in):
    """Loses a fifth of the datagrams in both directions, except the first few."""
    draws, count, requests, has_sent = random.Random(5), 0, 0, False
    with udp_socket() as gateway:
        while (head := take(radio_out, firmware, 2)) is not None:
            datagram = take(radio_out, firmware, struct.unpack("<H", head)[0])
            if datagram:
                count += 1
                if count <= 4 or draws.random() >= 0.2:
                    gateway.sendto(datagram, recorder.address)
                    has_sent = True
                continue
            if has_sent:  # the answer shows that the recorder has read its socket
                recorder.report()
            has_sent = False
            while select.select([gateway], [], [], 0)[0]:
                request = gateway.recv(99)
                if count <= 4 or draws.random() >= 0.2:
                    requests += 1
                    os.write(radio_in, struct.pack("<H", len(request)) + request)
            os.write(radio_in, b"\0\0")
    return requests


def boot(node, recorder):
    fifos = [os.open(node.folder / name, os.O_RDWR)
             for name in ("radio.out", "radio.in")]
    firmware = subprocess.Popen(
        [ROOT / "examples/run_on_board.sh",
         ROOT / "examples/firmware_sender/stream_firmware.c"], cwd=node.folder,
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
        env=dict(os.environ, QRES_BUILD=str(BUILD)))
    try:
        requests = relay(recorder, firmware, *fifos)
    finally:
        for fifo in fifos:  # the firmware exits when its radio fails
            os.close(fifo)
    assert firmware.wait(HANG_LIMIT_S) == 0 and requests > 5


def firmware_is_recorded_across_a_reboot(node):
    source = readings()
    (node.folder / "raw").write_bytes(
        b"".join(struct.pack("<hh", *row.values()) for row in source))
    qres(node, "stream", "link", "raw", "--type", "i16le", "--channels", "2",
         "--bound", "12,0", "-o", "sensor.link")
    os.mkfifo(node.folder / "radio.out")
    os.mkfifo(node.folder / "radio.in")
    recorder = Receiver(node, "sensor.link")
    boot(node, recorder)
    check_rows(recorder.wait_for_rows(READINGS, "probe-1"), source, BOUNDS)
    assert recorder.device("probe-1")["rows_lost"] == 0
    recorder.kill()
    recorder.start()
    boot(node, recorder)  # with the same epoch, which the recorder must raise
    lost = recorder.device("probe-1")["rows_lost"]
    recorder.stop()
    assert 1 <= lost <= 10
    check_rows(recorder.rows(), source + source[lost:], BOUNDS)


if __name__ == "__main__":
    if not all(map(shutil.which, ("arm-none-eabi-gcc", "qemu-system-arm"))):
        print("skipped: requires arm-none-eabi-gcc and qemu-system-arm")
        sys.exit(77)
    sys.exit(main((firmware_is_recorded_across_a_reboot,)))

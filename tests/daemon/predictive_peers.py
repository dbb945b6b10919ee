"""predictive_peers.py: frames, a lossy proxy and checks for predictive streams."""

import json
import os
import random
import select
import socket
import struct
import subprocess
import threading
import time

from harness import (
    BUILD,
    HANG_LIMIT_S,
    compile_library,
    free_ports,
    preload_variables,
    run_program,
)

COLD, DIGEST, ASK = 0, 5, 6


def qres(node, *words):
    done = run_program("qres", *map(str, words), cwd=node.folder)
    assert done.returncode == 0, done.stderr
    return done.stdout


# ---- the wire format --------------------------------------------------------


def crc16(seed, data):
    crc = seed ^ 0xffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (crc & 1) * 0x8408
    return crc ^ 0xffff


def seal(seed, data):
    return data + struct.pack("<H", crc16(seed, data))


def wrap(device, frame):
    return seal(0, device.encode() + b"\0" + frame)


def read_varint(data, at):
    end = next(i for i in range(at, len(data)) if data[i] < 128) + 1
    return sum((byte & 127) << 7 * i for i, byte in enumerate(data[at:end])), end


def read_stream(path):
    """The digest of the link in a link or stream file, and the file's frames."""
    data = path.read_bytes()
    size, at = read_varint(data, 9)
    digest, at, frames = crc16(0, data[at:at + size]), at + size + 4, []
    while at < len(data):
        size = struct.unpack_from("<H", data, at)[0]
        frames.append(data[at + 2:at + 2 + size])
        at += 2 + size
    return digest, frames


def udp_socket():
    own = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    own.bind(("127.0.0.1", 0))
    return own


# ---- the recorder -----------------------------------------------------------


class Receiver:
    """qresd with the predictive stream x."""

    def __init__(self, node, link, *options, **variables):
        self.node, self.port = node, free_ports(1)[0]
        self.address = ("127.0.0.1", self.port)
        self.words = ("--udp", f"x={self.port}", "--link", f"x={link}",
                      "--watch-days", "0", "--sync", "50ms", *options)
        self.start(**variables)

    def start(self, **variables):
        self.process = self.node.start(*self.words, **variables)
        self.node.wait_for(
            lambda: self.process.poll() is not None or self.node.stream_status())
        assert self.process.poll() is None, self.process.log

    def stop(self):
        self.node.shut_down(self.process)

    def kill(self):
        self.node.crash(self.process)

    def report(self):
        return self.node.stream_status().get("predictive", {})

    def device(self, name="127.0.0.1"):
        return next((device for device in self.report().get("devices", [])
                     if device["device"] == name), {})

    def rows(self, device=None):
        found = [json.loads(line) for line in self.node.query("x", "--jsonl")]
        return [row for row in found if device in (None, row["device"])]

    def wait_for_rows(self, count, device=None):
        self.node.wait_for(lambda: len(self.rows(device)) >= count)
        return self.rows(device)

    def feed(self, sender, datagrams):
        """Sends in batches that the socket's buffer holds."""
        def handled():
            report = self.report()
            return sum(device["bytes"] for device in report["devices"])

        for first in range(0, len(datagrams), 100):
            batch = datagrams[first:first + 100]
            goal = handled() + sum(map(len, batch))
            for datagram in batch:
                sender.sendto(datagram, self.address)
            self.node.wait_for(lambda goal=goal: handled() >= goal)


def check_rows(found, source, bounds):
    """Each value is exact or within its stated bound, which is at most `bounds`."""
    assert len(found) == len(source), (len(found), len(source))
    for row, original in zip(found, source):
        for name, value in original.items():
            status = row[f"{name}.status"]
            if value is None:
                assert row[name] is None and status is None, row
            elif status == "exact":
                assert row[name] == value, (row, original)
            else:
                bound = float(status.removeprefix("within "))
                assert 0 < bound <= bounds[name], row
                assert abs(row[name] - value) <= bound + 1e-9, (row, original)
    times = [row["time"] for row in found]
    assert times == sorted(set(times))


# ---- the network ------------------------------------------------------------


# The sender ends after a second without a request. While the file "keep" exists,
# each of its beats waits for one, however long the proxy is delayed.
PATIENT_POLL = """
#include <poll.h>
#include <unistd.h>

int poll(struct pollfd *fds, nfds_t count, int ms) {
    struct timespec wait = {ms / 1000, ms % 1000 * 1000000L};
    int ready;

    do {
        ready = ppoll(fds, count, ms < 0 ? NULL : &wait, NULL);
    } while (ready == 0 && ms > 80 && access("keep", F_OK) == 0);
    return ready;
}
"""


class Sender:
    """`qres stream send` behind a proxy that drops, repeats and reorders.

    The first frame always passes, because it cannot be requested again. Frames from
    number `gate` on are dropped. The proxy keeps the sender lingering until the
    block ends, so a slow recorder loses nothing.
    """

    def __init__(self, recorder, table, link, *options, loss=0.0, gate=None, name=""):
        self.address, self.loss, self.gate = recorder.address, loss, gate
        self.link = recorder.node.folder / link
        self.skip = len(name) + 1 if name else 0
        self.draws = random.Random(f"{table}{name}")
        self.near, self.far = udp_socket(), udp_socket()
        self.peer = self.keepalive = self.delayed = None
        self.dropped = self.requests = 0
        self.is_kept = True
        folder = recorder.node.folder
        self.keep = folder / "keep"
        self.keep.touch()
        self.process = subprocess.Popen(
            [BUILD / "qres", "stream", "send", table, "-f", "--link", link, "--udp",
             f"127.0.0.1:{self.near.getsockname()[1]}", *options,
             *(("--device", name) if name else ())], cwd=folder,
            env=os.environ | preload_variables(compile_library(PATIENT_POLL)))
        self.thread = threading.Thread(target=self.relay)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.is_kept = False
        self.keep.unlink(missing_ok=True)
        if kind is not None:
            self.process.kill()
        self.thread.join(HANG_LIMIT_S)
        self.process.kill()
        self.near.close()
        self.far.close()
        assert kind is not None or self.process.wait() == 0

    def forward(self, datagram):
        frame = datagram[self.skip:]
        if self.keepalive is None:
            epoch = read_varint(frame, 3 if frame[0] & 16 else 2)[0] // 2
            varint = bytes(epoch >> 7 * i & 127 | 128 * (i < 4) for i in range(5))
            self.keepalive = seal(read_stream(self.link)[0],
                                  bytes([ASK, 0, 2]) + varint + b"\0\0")
            self.far.sendto(datagram, self.address)
            return
        draw = self.draws.random() if frame else 1
        if draw < self.loss or (frame and self.gate and frame[1] >= self.gate):
            self.dropped += 1
        elif draw < 1.5 * self.loss and self.delayed is None:
            self.delayed = datagram
        else:
            repeated = [datagram] if draw < 1.75 * self.loss else []
            for each in [datagram, *filter(None, [self.delayed]), *repeated]:
                self.far.sendto(each, self.address)
            self.delayed = None

    def relay(self):
        kept_at = 0.0
        while True:
            has_ended = self.process.poll() is not None
            ready = select.select([self.near, self.far], [], [], 0.02)[0]
            if has_ended and not ready:
                return
            if self.near in ready:
                datagram, self.peer = self.near.recvfrom(2048)
                self.forward(datagram)
            if self.far in ready:
                request = self.far.recv(2048)
                self.requests += 1
                if self.draws.random() >= self.loss:
                    self.near.sendto(request, self.peer)
            if self.is_kept and self.keepalive and time.monotonic() > kept_at + 0.05:
                kept_at = time.monotonic()
                self.near.sendto(self.keepalive, self.peer)

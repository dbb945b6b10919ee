"""site_0_4.py: recorders and peers for the data that release 0.4 stored.

All of them listen on loopback only.
"""

import gzip
import http.server
import json
import math
import os
import re
import shutil
import socket
import sys
import tarfile
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import recorder_fixture
from free_ports import free_ports
from recorder_fixture import HANG_LIMIT_S, wait_until

STORED = Path(__file__).resolve().parent / "released/0.4/stored"
WRITTEN_S = 1772539200  # 2026-03-03T12:00Z, the clock of the recorders that wrote it
DAY_S = 86400
SAMPLES = "/api/v1/streams/{}/samples"


def load(name, stored=STORED):
    """A stored file as text, or as a value if it is JSON."""
    data = (stored / name).read_bytes()
    text = (gzip.decompress(data) if name.endswith(".gz") else data).decode()
    return json.loads(text) if ".json" in name else text


def unpack(path, directory):
    with tarfile.open(path) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(directory)


def assert_same(found, expected, path="result"):
    """Reports the first difference. New keys and rounding of floats are allowed."""
    if isinstance(expected, dict) and isinstance(found, dict):
        for key, value in expected.items():
            assert key in found, f"{path} lacks {key}"
            assert_same(found[key], value, f"{path}.{key}")
    elif isinstance(expected, list) and isinstance(found, list):
        for index, pair in enumerate(zip(found, expected, strict=False)):
            assert_same(*pair, f"{path}[{index}]")
        assert len(found) == len(expected), (
            f"{path}: expected {len(expected)} items, found {len(found)}")
    elif float in (types := {type(found), type(expected)}) and types <= {int, float}:
        assert math.isclose(found, expected, rel_tol=1e-12), (
            f"{path}: expected {expected}, found {found}")
    else:
        assert found == expected, (
            f"{path}: expected {expected!r:.200}, found {found!r:.200}")


class Site(recorder_fixture.Recorder):
    """A recorder with a chosen clock and an HTTP server, whose events are kept."""

    def __init__(self, build, folder, state="state"):
        super().__init__(build, folder, state, {
            name: value for name, value in os.environ.items()
            if not name.lower().endswith("_proxy")})
        self.event_file = self.folder / f"{state}.events"

    def restore(self, name):
        shutil.copytree(STORED / name, self.state)

    def set_clock(self, now_s, speed=1):
        self.environment["QRES_CLOCK"] = f"{int(time.time())},{now_s},{speed}"

    def serve(self, *words, **variables):
        self.event_file.touch()
        self.start("--http", "0", "--exec",
                   f"""sh -c 'echo "$1 $2" >>{self.event_file.name}' sh""",
                   *map(str, words), **variables)
        self.wait_for_http()

    def events(self):
        """`KIND STREAM` of each event but `anomaly`. Complete after `stop`."""
        return sorted(line for line in self.event_file.read_text().splitlines()
                      if not line.startswith("anomaly "))

    def until(self, condition, what):
        """Like `wait_until`, but fails at once if the recorder exits."""
        def check():
            assert self.process.poll() is None, self.log
            return condition()

        return wait_until(check, lambda: f"{what}:\n{self.log}")

    def get(self, path):
        response = self.request("GET", path)
        assert response.status == 200, (path, response.status, response.text)
        return response.json()

    def post(self, path, body, content_type="text/plain"):
        response = self.request("POST", path,
                                body.encode() if isinstance(body, str) else body,
                                {"Content-Type": content_type})
        assert response.status in (200, 204), (path, response.status, response.text)
        return response

    def stream(self, name):
        streams = self.get("/api/v1/streams")["streams"]
        return {stream["name"]: stream for stream in streams}[name]

    def alerts(self, query=""):
        """Kind, stream, series and start of each alert."""
        return sorted([each["kind"], each["stream"], each["series"],
                       each["start_ms"] // 1000]
                      for each in self.get(f"/api/v1/alerts{query}")["alerts"])


# ---- the crashed recorder in recorder/state.tar.gz --------------------------


class Target(http.server.ThreadingHTTPServer):
    """A forwarding target. It responds with `status`, and keeps accepted lines."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status = self.server.status
            if self.headers.get("Content-Encoding") == "gzip":
                body = gzip.decompress(body)
            if status == 204:
                self.server.lines.extend(body.decode().splitlines())
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.status, self.lines = 503, []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A recorder that stops resets its connections."""

    def values(self):
        """Measurement, tags, time, field and value, independent of any batching."""
        found = []
        for line in list(self.lines):
            key, fields, time_ns = re.fullmatch(
                r"((?:[^ \\]|\\.)+) (.+) (\d+)", line).groups()
            measurement, *tags = re.findall(r"(?:[^,\\]|\\.)+", key)
            found += ([measurement, ",".join(sorted(tags)), int(time_ns), field,
                       normalize_value(value)] for field, value in re.findall(
                           r'([^,=]+)=("(?:[^"\\]|\\.)*"|[^,]+)', fields))
        return sorted(found)


def normalize_value(text):
    if text.endswith(('"', "i", "u")):
        return text
    return text[0].lower() if text[0].isalpha() else repr(float(text))


class Plant(Site):
    """The recorder of the archive, with the settings that it had."""

    SETTINGS = ("--influx", "yes", "--keep-days", "30", "--keep-hours-days", "400",
                "--follow", "oven=oven.csv", "--post", "pump", "--key", "pump=id",
                "--post", "field", "--uplinks", "field",
                "--schema", "60s+3 temp/100 hum")
    # The stored cursor belongs to this URL. A Target is its proxy, so the name is
    # never resolved.
    URL = "http://central.invalid/write?db=plant"

    def __init__(self, build, folder, archive=STORED / "recorder/state.tar.gz"):
        super().__init__(build, folder)
        self.more = load("recorder/more.json")
        unpack(archive, folder)

    def resume(self, target, now_s):
        self.set_clock(now_s)
        self.serve(*self.SETTINGS, "--forward", self.URL, "--forward-interval", "200ms",
                   http_proxy=f"http://127.0.0.1:{target.server_port}")

    def forwarding(self):
        return self.get("/api/status")["forward"]["targets"][0]

    def relay(self, batch):
        """Repeats the requests of a 0.4 sender."""
        for body in self.more[batch]:
            self.post("/write", bytes.fromhex(body), "application/vnd.qres.forward")

    def feed(self):
        """Sends the next hour of input to every source."""
        self.post("/write", self.more["lines"])
        if "pump" in self.more:
            self.post(SAMPLES.format("pump"), self.more["pump"], "application/x-ndjson")
        self.post(SAMPLES.format("field"), self.more["field"])
        with (self.folder / "oven.csv").open("a") as file:
            file.write(self.more["oven"])
        last = self.more["oven"].splitlines()[-1]
        self.until(lambda: last in self.query("oven", "--from", last.split(",")[0]),
                   "the rows of the followed file")


# ---- predictive streams -----------------------------------------------------


class Receiver(Site):
    """A recorder of the predictive stream `weather`, and its sender's socket."""

    def __init__(self, build, folder, links=STORED / "predictive/links"):
        super().__init__(build, folder)
        self.links = links
        self.address = ("127.0.0.1", free_ports(1)[0])
        self.sender = socket.socket(type=socket.SOCK_DGRAM)
        self.sender.bind(("127.0.0.1", 0))
        self.sender.settimeout(HANG_LIMIT_S)

    def __exit__(self, *_):
        self.sender.close()
        super().__exit__()

    def listen(self, now_s):
        self.set_clock(now_s)
        self.serve("--udp", f"weather={self.address[1]}", "--time", "weather=time",
                   "--link", f"weather={self.links}", "--watch-days", 0)

    def devices(self):
        return {device["device"]: device
                for device in self.stream("weather")["predictive"]["devices"]}

    def count_bytes(self):
        return sum(device["bytes"] for device in self.devices().values())

    def send(self, datagrams):
        """Sends hexadecimal datagrams, in batches that fit the socket's buffer."""
        for first in range(0, len(datagrams), 50):
            batch = [bytes.fromhex(each) for each in datagrams[first:first + 50]]
            goal = self.count_bytes() + sum(map(len, batch))
            for datagram in batch:
                self.sender.sendto(datagram, self.address)
            self.until(lambda goal=goal: (
                self.count_bytes() >= goal
                or self.stream("weather")["predictive"]["datagrams_rejected"]),
                "the datagrams")
            assert self.count_bytes() >= goal, f"a datagram was rejected:\n{self.log}"

"""influx_recorder.py: a recorder that receives line protocol, and its stored rows."""

import csv
import re

from harness import (
    clock,
    read_response,
    run_program,
    send_request,
    trust_clock,
    wait_until,
)

T0 = 1700000000
TOKEN = "a-token-for-this-test"


class Influx:
    """A recorder with the InfluxDB routes."""

    def __init__(self, node, *options, **start):
        self.node = node
        self.process = node.start("--http", "0", "--influx", "yes", *options, **start)
        node.heard = ""
        self.port = node.wait_for_http()

    def ask(self, method, path, body=None, headers=None):
        return read_response(send_request(self.port, method, path, body, headers))

    def write(self, text, path="/write?precision=s", headers=None):
        """Retries after 503, which a busy machine can cause."""

        def attempt():
            response = self.ask("POST", path, text.encode(), headers)
            return response.status != 503 and response

        return wait_until(attempt, "a response other than 503")

    def metric(self, name):
        text = self.ask("GET", "/metrics").text
        return int(re.search(rf"^{re.escape(name)} (\d+)$", text, re.MULTILINE)[1])

    def stop(self):
        self.node.shut_down(self.process)


def table(node, stream, *options):
    done = run_program("qres", "query", "--state", node.state, *options, "--", stream)
    if "no such stream" in done.stderr:
        return []
    assert done.returncode == 0, done.stderr
    return list(csv.DictReader(done.stdout.splitlines(keepends=True)))


def column(node, stream, name):
    return [row[name] for row in table(node, stream)]


def run_at(node, time_s, text, *options):
    """Writes line protocol with a trusted clock at time_s. Retention runs once."""
    if node.state.exists():
        trust_clock(node, time_s)
    server = Influx(node, *options, QRES_CLOCK=clock(time_s))
    assert not text or server.write(text).status == 204
    server.stop()


def segments(node, stream):
    return sorted((node.state / "archive" / stream / "series").glob("*.qres"))


def rollups(node):
    return sorted(node.state.glob("rollups/*/*.rollup"))


def imitate_release_0_5(state):
    """Removes the files by which later releases recognise their directories."""
    for name in "defaults-0.6", "wal/999999999.wal", "deletes/.reserve":
        (state / name).unlink(missing_ok=True)

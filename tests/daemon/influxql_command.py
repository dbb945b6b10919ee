"""influxql_command.py: runs `qres query --influxql`."""

import json

from harness import run_program

T0 = 1748736000  # 2025-06-01T00:00:00Z
QUIET = ("--watch-days", "0", "--anomaly-sensitivity", "off")


def command(state, text, *options):
    return run_program("qres", "query", "--state", state, "--influxql", text, *options)


def result(state, text):
    done = command(state, text, "--json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["results"][0]


def values(state, text):
    """The rows of all series, without their times."""
    series = result(state, text).get("series", [])
    return [row[1:] for each in series for row in each["values"]]

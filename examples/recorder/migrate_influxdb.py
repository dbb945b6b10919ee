#!/usr/bin/env python3
"""migrate_influxdb.py: moves an InfluxDB 1.x installation to a QRES recorder.

See "Migrate from InfluxDB" in the manual. Each step may be repeated, and none changes
InfluxDB. These environment variables name the two servers:

    INFLUX_URL, and INFLUX_USERNAME and INFLUX_PASSWORD if it requires them
    RECORDER_URL, and RECORDER_TOKEN if it requires one

The exit code is 1 if anything was rejected or differs.
"""

import argparse
import base64
import gzip
import json
import os
import re
import sys
import time
from collections.abc import Iterator
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import Request, urlopen

STATISTICS = "_internal"  # InfluxDB's database about itself
BATCH_SIZE = 1 << 20
RETRY_DELAYS_S = (1, 2, 4, 8, 16, 32)
TIMEOUT_S = 900
# An exported line has one field. These match lines that end within a string.
INSIDE_STRING = rb'[^"\\]*(?:\\.[^"\\]*)*'
OPENS_STRING = re.compile(
    rb'(?:[^ ]|(?<=\\) )+(?<!\\) (?:[^=]|(?<=\\)=)+(?<!\\)="' + INSIDE_STRING
)
CONTEXTS = {b"# CONTEXT-DATABASE": "db", b"# CONTEXT-RETENTION-POLICY": "rp"}


class Rejected(Exception):
    """A server refused one request; others may succeed."""


class Server:
    def __init__(self, url_variable: str, password_variable: str) -> None:
        self.url_variable = url_variable
        self.headers = {}
        if password := os.environ.get(password_variable):
            login = f"{os.environ.get('INFLUX_USERNAME', 'qres')}:{password}".encode()
            self.headers["Authorization"] = "Basic " + base64.b64encode(login).decode()

    def post(self, path: str, body: bytes) -> bytes:
        url = os.environ.get(self.url_variable, "").rstrip("/")
        if not url.startswith(("http://", "https://")):
            sys.exit(
                f"set {self.url_variable} to the server's URL, as in http://HOST:PORT"
            )
        for delay_s in (0, *RETRY_DELAYS_S):
            time.sleep(delay_s)
            try:
                request = Request(url + path, body, self.headers)
                with urlopen(request, timeout=TIMEOUT_S) as response:
                    return bytes(response.read())
            except HTTPError as error:
                problem = f"{url}: {error.read().decode(errors='replace').strip()}"
                if error.code == 400:
                    raise Rejected(problem) from None
                if error.code < 500:
                    sys.exit(problem)
            except (OSError, HTTPException) as error:
                problem = f"{url}: {error}"
            print(problem, file=sys.stderr)
        sys.exit(f"{url} keeps failing; correct the cause and repeat this step")

    def query(self, text: str, database: str = "") -> list[dict[str, Any]]:
        """The rows, with the name of their series under the empty key."""
        form = urlencode({"q": text, "db": database, "chunked": "true"})
        rows = []
        for chunk in self.post("/query", form.encode()).splitlines():
            for result in json.loads(chunk)["results"]:
                if "error" in result:
                    raise Rejected(f"{text}: {result['error']}")
                for series in result.get("series", ()):
                    rows += [
                        {"": series.get("name"), **dict(zip(series["columns"], row))}
                        for row in series.get("values", ())
                    ]
        return rows


OLD = Server("INFLUX_URL", "INFLUX_PASSWORD")
NEW = Server("RECORDER_URL", "RECORDER_TOKEN")


def quote(name: str) -> str:
    return '"' + re.sub(r'["\\]', r"\\\g<0>", name) + '"'


def read_policies() -> Iterator[tuple[str, list[dict[str, Any]]]]:
    for name in (row["name"] for row in OLD.query("SHOW DATABASES")):
        if name != STATISTICS:
            yield name, OLD.query(f"SHOW RETENTION POLICIES ON {quote(name)}")


def execute(statement: str, database: str = "") -> Iterator[str]:
    print(statement)
    try:
        NEW.query(statement, database)
    except Rejected as error:
        yield str(error)


# Each step yields its problems.


def copy_databases() -> Iterator[str]:
    for database, policies in read_policies():
        yield from execute(f"CREATE DATABASE {quote(database)}")
        on = f"ON {quote(database)}"
        existing = {row["name"] for row in NEW.query(f"SHOW RETENTION POLICIES {on}")}
        for policy in policies:
            yield from execute(
                ("ALTER" if policy["name"] in existing else "CREATE")
                + f" RETENTION POLICY {quote(policy['name'])} {on}"
                + f" DURATION {policy['duration']} REPLICATION 1"
                + f" SHARD DURATION {policy['shardGroupDuration']}"
                + (" DEFAULT" if policy["default"] else "")
            )


def copy_queries() -> Iterator[str]:
    for row in OLD.query("SHOW CONTINUOUS QUERIES"):
        if row[""] != STATISTICS:
            yield from execute(row["query"], row[""])


def read_batches(lines: Iterator[bytes]) -> Iterator[tuple[dict[str, str], bytes]]:
    """The parameters and body of each write. No point spans two of them."""
    context: dict[str, str] = {}
    batch = bytearray()
    is_in_string = False
    for line in lines:
        if is_in_string:
            is_in_string = bool(re.fullmatch(INSIDE_STRING, line))
            batch += line
            continue
        if batch and (line.startswith(b"#") or len(batch) >= BATCH_SIZE):
            yield context, bytes(batch)
            batch.clear()
        if line.startswith(b"#"):
            name, _, value = line.partition(b":")
            if name in CONTEXTS:
                context[CONTEXTS[name]] = value.decode().strip()
        elif context:  # the statements before the first one lack the durations
            is_in_string = b'="' in line and bool(OPENS_STRING.fullmatch(line))
            batch += line
    if not context:
        sys.exit("the file names no database; check -datadir and -waldir of the export")
    if batch and not batch.endswith(b"\n"):  # its timestamp may lack digits
        sys.exit("the file is truncated; repeat the export")
    yield context, bytes(batch)


def import_points(file: str) -> Iterator[str]:
    with open(file, "rb") as raw:
        lines = gzip.GzipFile(fileobj=raw) if raw.peek(2)[:2] == b"\x1f\x8b" else raw
        for context, batch in read_batches(iter(lines)):
            if batch and context.get("db") != STATISTICS:
                try:
                    NEW.post("/write?" + urlencode(context), batch)
                except Rejected as error:
                    yield f"{'.'.join(context.values())}: {error}"


def count_values(server: Server, query: str, database: str) -> dict[str, int]:
    return {
        column.removeprefix("count_"): count
        for row in server.query(query, database)
        for column, count in row.items()
        if column.startswith("count_") and count
    }


def compare_counts(before: str) -> Iterator[str]:
    for database, policies in read_policies():
        names = [row["name"] for row in OLD.query("SHOW MEASUREMENTS", database)]
        for policy in policies:
            duration_s = sum(
                int(number) * {"h": 3600, "m": 60, "s": 1}[unit]
                for number, unit in re.findall(r"(\d+)([hms])", policy["duration"])
            )
            for name in names:
                source = f"{quote(policy['name'])}.{quote(name)}"
                query = f"SELECT count(*) FROM {source} WHERE time < '{before}'"
                if duration_s:  # the servers delete expired points at different times
                    query += f" AND time > {int(time.time()) - duration_s + 60}s"
                label = f"{database}.{policy['name']}.{name}"
                try:
                    old, new = (count_values(s, query, database) for s in (OLD, NEW))
                except Rejected as error:
                    yield f"{label}: {error}"
                    continue
                if old and old == new:
                    print(f"{label}: {sum(old.values())} values")
                for field in sorted(old | new):
                    if old.get(field) != new.get(field):
                        yield (
                            f"{label}: {field} has {old.get(field, 0)} values in "
                            f"InfluxDB and {new.get(field, 0)} in the recorder"
                        )


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    steps = parser.add_subparsers(required=True, metavar="STEP")
    step = steps.add_parser("databases", help="copy databases and retention policies")
    step.set_defaults(run=copy_databases)
    step = steps.add_parser("import", help="write the points of an export")
    step.add_argument("file", help="from influx_inspect export, compressed or not")
    step.set_defaults(run=import_points)
    step = steps.add_parser("compare", help="compare the counts of each measurement")
    step.add_argument("before", help="end of the period, as in 2026-12-20T10:00:00Z")
    step.set_defaults(run=compare_counts)
    step = steps.add_parser("queries", help="copy continuous queries")
    step.set_defaults(run=copy_queries)
    arguments = vars(parser.parse_args())
    problem_count = 0
    try:
        for problem in arguments.pop("run")(**arguments):
            problem_count += 1
            print(problem, file=sys.stderr)
    except (Rejected, OSError, EOFError) as error:
        sys.exit(str(error))
    print(f"problems: {problem_count}")
    return int(problem_count != 0)


if __name__ == "__main__":
    sys.exit(main())

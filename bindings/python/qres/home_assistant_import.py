"""home_assistant_import.py: the command `python -m qres import-home-assistant`.

It keeps no record of its own. An entity's rows are sent oldest first, and compared with
the timestamps that the recorder has. A row with the same timestamp is skipped. A stored
row with any other timestamp is a live one, and the import stops before it.

The integration's filters are not in the database, so only the entities and attributes
that the recorder already has are known to be permitted.
"""

from __future__ import annotations

import json
import math
import os
import re
import shlex
import sqlite3
import sys
import time
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from fnmatch import fnmatchcase
from functools import lru_cache, partial
from typing import Any, NamedTuple
from urllib.parse import urlencode

from .errors import DataError, SwarmConnectionError, UsageError
from .home_assistant_database import NO_VALUE, Database, Entity
from .home_assistant_rows import (
    UNIT,
    Series,
    Shape,
    field_names,
    find_conversion,
    find_shapes,
    format_state,
    quote,
    to_nanoseconds,
)
from .recorder_http import RecorderHttp, read_refusal

SECOND = 10**9
EARLIEST, NEVER = -9 * 10**18, 9 * 10**18
PAGE_ROWS = 20000
BODY_SIZE = 1 << 20
HOURS, SUMS = "hourly statistics", "hourly sums of meters"
SUM_FIELD = "meter_sum"  # the dashboard computes bars from it
PRESENT, LIVE = "already in the recorder", "from the time of the recorder's own rows"


class Recorder:
    def __init__(self, url: str, token: str | None) -> None:
        self._http = RecorderHttp(url, token, route="")
        self.database = ""

    def call(self, path: str, body: bytes | None = None, **values: str
             ) -> tuple[int, bytes]:
        """Returns a success, or the refusal of a write's content."""
        status, content = self._http.request(f"{path}?{urlencode(values)}", body, None)
        if status < 300 or (body and status in (400, 413)):
            return status, content
        problem = f"{self._http.url}: {read_refusal(content)[1] or f'status {status}'}"
        # Home Assistant's own port also answers 401, but not with JSON.
        if status in (401, 403) and content.startswith(b"{"):
            raise UsageError(f"{problem}; the import reads and writes, so it requires "
                             "the full token, in --token-file or $QRES_TOKEN")
        raise SwarmConnectionError(f"{problem}; expected a recorder with influx = yes")

    def get(self, path: str, key: str, **values: str) -> Any:
        try:
            return json.loads(self.call(path, None, **values)[1])[key]
        except (json.JSONDecodeError, UnicodeError, LookupError, TypeError):
            raise SwarmConnectionError(
                f"{self._http.url}: the server is not a QRES recorder") from None

    def query(self, statement: str) -> list[dict[str, Any]]:
        result = self.get("/query", "results", q=statement, db=self.database,
                          epoch="ns")[0]
        if "error" in result:
            raise SwarmConnectionError(
                f"{self._http.url}: {statement}: {result['error']}")
        return [table for table in result.get("series", []) if "values" in table]

    def rows(self, statement: str) -> list[list[Any]]:
        return [row for table in self.query(statement) for row in table["values"]]

    def fields(self) -> dict[str, set[tuple[str, str]]]:
        """The names and types of each measurement's fields."""
        return {table["name"]: {(name, kind) for name, kind in table["values"]}
                for table in self.query("SHOW FIELD KEYS")}

    def list_entities(self) -> dict[str, list[Series]]:
        found = defaultdict(list)
        for (key,) in self.rows("SHOW SERIES WHERE entity_id != ''"):
            name, *pairs = re.findall(r"(?:\\.|[^\\,])+", key)
            tags = {unescape(tag): unescape(value) for tag, value
                    in (re.split(r"(?<!\\)=", pair, maxsplit=1) for pair in pairs)}
            entity = tags["entity_id"]
            if "domain" in tags:
                found[entity if ":" in entity else f"{tags['domain']}.{entity}"].append(
                    Series(unescape(name), tags))
        return found

    def times(self, series: Series, condition: str) -> list[int]:
        return [row[0] for row in self.rows(
            f'SELECT "value"::field, "state"::field {select(series)}{condition}')]

    def sums(self, series: Series) -> Iterator[list[Any]]:
        """The time and value of each stored sum."""
        last = EARLIEST
        while page := self.rows(f"SELECT {SUM_FIELD}::field {select(series)}"
                                f"time > {last} LIMIT {PAGE_ROWS}"):
            yield from page
            last = page[-1][0]

    def used_fields(self, series: Series) -> set[str]:
        """The fields that have a value in some row of the series."""
        return {name[len("count_"):] for table in self.query(
                    f"SELECT count(*) {select(series)}time > {EARLIEST}")
                for name, count in zip(table["columns"][1:], table["values"][0][1:])
                if count}

    def last_before(self, all_series: list[Series], end: int) -> int:
        return max((found for series in all_series for found in self.times(
            series, f"time < {end} ORDER BY time DESC LIMIT 1")), default=EARLIEST)


def select(series: Series) -> str:
    """The clauses FROM and WHERE, to which the caller adds a last condition."""
    return f"FROM {quote(series.measurement)} WHERE " + "".join(
        f"{quote(key)}::tag = '" + re.sub(r"(['\\])", r"\\\1", value) + "' AND "
        for key, value in series.tags.items())


def is_statestream(fields: set[tuple[str, str]]) -> bool:
    """The integration has friendly_name_str, and puts numeric states into `value`."""
    return ("friendly_name", "string") in fields or (
        ("state", "float") in fields and ("value", "float") not in fields)


def unescape(text: str) -> str:
    return re.sub(r"\\([ ,=])", r"\1", text)


class StoredTimes:
    """The timestamps of one entity in the recorder, read in pages."""

    def __init__(self, recorder: Recorder, series: list[Series]) -> None:
        self._recorder, self.series = recorder, series
        self._start = self._end = NEVER
        self._times = [NEVER]

    def first_from(self, start: int) -> int:
        if not self._start <= start <= self._end:
            pages = [self._recorder.times(series, f"time >= {start} LIMIT {PAGE_ROWS}")
                     for series in self.series]
            self._start = start
            self._end = min((page[-1] for page in pages if len(page) == PAGE_ROWS),
                            default=NEVER)
            self._times = sorted(found for page in pages for found in page) + [NEVER]
        return self._times[bisect_left(self._times, start)]


class Frame(NamedTuple):
    """The text around the value of an entity's statistics, and its conversion."""

    head: str
    tail: str
    conversion: tuple[float, float] | None

    def convert(self, value: float) -> float:
        if self.conversion is None:
            return value
        factor, offset = self.conversion
        return float(f"{value * factor + offset:.15g}")


class Import:
    def __init__(self, source: Database, recorder: Recorder, quiet: bool,
                 say: Callable[[str], None]) -> None:
        self.source, self.recorder, self.say = source, recorder, say
        self.stored: dict[str, list[Series]] = {}
        self.sent: Counter[str] = Counter()
        self.skipped: Counter[tuple[str, str]] = Counter()
        self.unjoined: dict[str, list[str]] = defaultdict(list)
        self.changed: set[str] = set()
        self.is_filtered = False
        self.omitted: dict[str, set[str]] = defaultdict(set)
        self.again = "again"  # how to repeat the command
        self._live_fields: dict[str, set[str]] = {}
        self.refused = 0
        self._lines: list[str] = []
        self._size, self._size_max = 0, BODY_SIZE
        self._total = 0 if quiet else source.count_rows()
        self._shown_at = time.monotonic()

    # ---- the recorder ----

    def choose_database(self, name: str | None, configured: set[str]) -> None:
        found, foreign = {}, set(configured)
        # A query in a database that does not exist would read all the others.
        for (database,) in self.recorder.rows("SHOW DATABASES") or [[""]]:
            self.recorder.database = database
            foreign |= {stream for stream, fields in self.recorder.fields().items()
                        if is_statestream(fields)}
            entities = {}
            for entity, all_series in self.recorder.list_entities().items():
                if own := [s for s in all_series if s.measurement not in foreign]:
                    entities[entity] = own
            if entities:
                found[database or "home_assistant"] = entities
        if name is None and len(found) > 1:
            raise UsageError("several databases have entities: "
                             f"{', '.join(found)}; choose one with --database")
        self.recorder.database = name or next(iter(found), "home_assistant")
        self.stored = found.get(self.recorder.database, {})
        if not self.stored:
            self.say("qres: warning: the InfluxDB integration has not written to the "
                     f"database {self.recorder.database}; the history joins its rows "
                     "only if it will use that database and the default measurements "
                     "and tags; it includes what the integration will exclude")
        for stream in sorted(foreign) if not self.stored else ():
            if self.recorder.rows(f"SHOW TAG VALUES FROM {quote(stream)} WITH KEY = "
                                  "entity_id LIMIT 1"):
                self.say(f"qres: warning: the history cannot join the stream {stream}, "
                         "and is stored beside it with a measurement for each unit")

    def prepare(self, name: str | None, takes_all: bool) -> None:
        settings = self.recorder.get("/api/config", "settings")
        self.choose_database(name, {stream["name"] for stream in settings["streams"]})
        if not takes_all:
            self.is_filtered = any(":" not in entity for entity in self.stored)
            if not self.is_filtered:  # the next run takes these rows for live ones
                self.again = "again with --all"
        self._size_max = min(BODY_SIZE, settings["max-body"] // 4)  # of characters
        self.write([])  # a token that only reads fails now
        if days := settings["keep-days"]:
            self.say(f"qres: warning: with keep-days = {days}, the recorder deletes "
                     f"the imported history in {days} days; raise or remove it")
        if settings["keep-size"]:
            self.say("qres: warning: the imported history is deleted first when the "
                     "archive exceeds keep-size; check that it fits")
        for policy, duration, *_, is_default in self.recorder.rows(
                f"SHOW RETENTION POLICIES ON {quote(self.recorder.database)}"):
            if is_default and duration != "0s":
                self.say(f"qres: warning: the retention policy {policy} deletes the "
                         f"imported history in {duration}; raise its duration")

    def find_shapes(self, entities: list[Entity]) -> dict[str, Shape]:
        live = {name: found[0] if len(found) == 1 else max(
                    found, key=lambda one: self.recorder.last_before([one], NEVER))
                for name, found in self.stored.items() if ":" not in name}
        # The integration adds the unit as a field unless it is the measurement.
        named = {name for name, fields in self.recorder.fields().items()
                 if (f"{UNIT}_str", "string") in fields}
        members = defaultdict(set)
        for entity in entities:
            if (series := live.get(entity.name)) and UNIT not in series.tags:
                members[series.measurement].add(
                    entity.attributes.get(UNIT) if entity.name != series.measurement
                    else None)
        units = {str(entity.attributes.get(UNIT)) for entity in entities}
        units |= {name for name, own in members.items() if all(own)}
        return find_shapes(entities, live, units - named)

    def write(self, lines: list[str]) -> None:
        status, content = self.recorder.call(
            "/write", "".join(lines).encode(errors="replace"),
            db=self.recorder.database, history="yes")
        if status >= 400:
            reason = read_refusal(content)[1] or f"status {status}"
            if status == 413 and len(lines) > 1:  # a proxy has a lower limit
                self._size_max = self._size_max // 2
                self.write(lines[:len(lines) // 2])
                self.write(lines[len(lines) // 2:])
                return
            point = re.fullmatch(r"partial write: point (\d+): (.*) dropped=(\d+)",
                                 reason, re.DOTALL)
            if not self.refused:
                line = lines[int(point[1]) - 1 if point else 0]
                self.say(f"qres: the recorder refused a row: "
                         f"{point[2] if point else reason}: {line[:100].strip()}")
            self.refused += int(point[3]) if point else len(lines)

    def flush(self) -> None:
        if self._lines:
            self.write(self._lines)
        self._lines, self._size = [], 0

    def send(self, entity: Entity, kind: str, lines: Iterator[str]) -> None:
        count = 0
        for line in lines:
            if self._size + len(line) > self._size_max:
                self.flush()
            self._lines.append(line)
            self._size += len(line)
            count += 1
            if count % 4096 == 0:
                self.show_progress(count)
        self.sent[kind] += count
        if count:
            self.changed.add(entity.name)
        self.show_progress(0)

    def show_progress(self, unrecorded: int) -> None:
        interval_s = 1 if sys.stderr.isatty() else 10
        if self._total and time.monotonic() - self._shown_at >= interval_s:
            self._shown_at = time.monotonic()
            done = sum(self.sent.values()) + sum(self.skipped.values()) + unrecorded
            print(f"{min(100 * done // self._total, 99)} % of {self._total} rows",
                  end="\r" if interval_s == 1 else "\n", file=sys.stderr, flush=True)

    # ---- one entity ----

    def is_sent(self, entity: Entity, attribute: str) -> bool:
        """Whether the integration is known to send this attribute."""
        if not self.is_filtered or ":" in entity.name:
            return True
        if entity.name not in self._live_fields:
            self._live_fields[entity.name] = {
                name for series in self.stored[entity.name]
                for name in self.recorder.used_fields(series)}
        if field_names(attribute) & self._live_fields[entity.name]:
            return True
        self.omitted["attributes"].add(attribute)
        return False

    def state_lines(self, entity: Entity, shape: Shape, stored: StoredTimes,
                    start: int) -> Iterator[str]:
        @lru_cache(maxsize=256)
        def frame(attributes: int | None, taken: tuple[str, ...]) -> tuple[str, str]:
            return shape.format(entity, self.source.attributes(attributes), taken,
                                partial(self.is_sent, entity))

        following = stored.first_from(start)
        previous = None
        for page in self.source.states(entity):
            for seconds, _, state, attributes in page:
                at = to_nanoseconds(seconds)
                fields, taken = ("", ()) if state in NO_VALUE else format_state(state)
                if not fields:
                    self.skipped["states", "unavailable, unknown or not finite"] += 1
                    continue
                if at == previous:
                    self.skipped["states", "at the time of another state"] += 1
                elif at == following:
                    self.skipped["states", PRESENT] += 1
                    following = stored.first_from(at + 1)
                # A live row can be slightly later than its state.
                elif at > following - SECOND // 1000 and (
                        at > following or not self.source.has_state(entity, following)):
                    self.skipped["states", LIVE] += 1
                else:
                    head, tail = frame(attributes, taken)
                    yield f"{head}{fields}{tail}{at}\n"
                previous = at

    def statistics_frame(self, entity: Entity, shape: Shape) -> Frame:
        unit, target = entity.statistics_unit or "", entity.attributes.get(UNIT) or ""
        conversion = find_conversion(unit, str(target)) if unit != target else None
        attributes = {key: value for key, value in entity.attributes.items()
                      if key == UNIT or key in shape.tag_attributes
                      or (key == "device_class" and shape.naming != UNIT)
                      or (key == "friendly_name" and entity.states_id is None)}
        if conversion and entity.attributes.get("device_class") == "temperature_delta":
            conversion = conversion[0], 0.0
        if ":" in entity.name:
            self.unjoined["external statistics have no live series"].append(entity.name)
        elif unit != target and conversion is None:
            self.unjoined["statistics in another unit than the states are in that "
                          "unit's measurement"].append(f"{entity.name} ({unit})")
            attributes[UNIT], shape = unit, shape._replace(naming=UNIT, name="")
        return Frame(*shape.format(entity, attributes, ("value",),
                                   partial(self.is_sent, entity)), conversion)

    def sum_lines(self, entity: Entity, frame: Frame) -> Iterator[str]:
        """All hours, also those with states, whose resets the sum accounts for.

        A correction in Home Assistant changes all later sums, which are then replaced.
        """
        stored = {at: value for series in self.stored.get(entity.name, [])
                  for at, value in self.recorder.sums(series)}
        for page in self.source.sums(entity):
            for seconds, _, total in page:
                at = (int(seconds) + 3599) * SECOND
                if total is None or not math.isfinite(total):
                    self.skipped[SUMS, "without a value"] += 1
                elif (value := frame.convert(total)) == stored.get(at):
                    self.skipped[SUMS, PRESENT] += 1
                else:
                    yield f"{frame.head}{SUM_FIELD}={value!r} {at}\n"

    def statistics_lines(self, entity: Entity, frame: Frame, stored: StoredTimes,
                         end: int, resume: int) -> Iterator[str]:
        """Hours that end by `end`. Those after `resume` follow the stored rows."""
        def format_hour(value: float, at: int) -> str:
            return f"{frame.head}value={frame.convert(value)!r}{frame.tail}{at}\n"

        # A mean holds from the start of its hour, and a meter is read at the end.
        offset = 3599 * SECOND if entity.has_sum else 0
        following = stored.first_from(EARLIEST)
        before = None  # the previous value, if the recorder has no row of its hour
        for page in self.source.statistics(entity):
            for seconds, _, value in page:
                start = int(seconds) * SECOND
                at = start + offset
                if start + 3600 * SECOND > end:
                    self.skipped[HOURS, "from the time of the states"] += 1
                elif value is None or not math.isfinite(value):
                    self.skipped[HOURS, "without a value"] += 1
                elif at == following:
                    self.skipped[HOURS, PRESENT] += 1
                    following = stored.first_from(at + 1)
                elif following >= start + 3600 * SECOND or start > resume:
                    yield format_hour(value, at)
                else:
                    # A change between two hours without rows reveals an outage.
                    first = stored.first_from(start)
                    is_empty = first >= start + 3600 * SECOND
                    is_change = before is not None and not math.isclose(value, before)
                    if is_empty and is_change:
                        yield format_hour(value, at)
                    else:
                        self.skipped[HOURS, PRESENT if first == at else LIVE] += 1
                    before = value if is_empty or first == at else None

    def add_entity(self, entity: Entity, shape: Shape) -> None:
        stored = StoredTimes(self.recorder, self.stored.get(entity.name, []))
        oldest = self.source.oldest_state(entity)
        start = end = resume = NEVER
        if oldest is not None:
            start = end = to_nanoseconds(oldest)
            # The integration's `precision` may have truncated the time of that state.
            for step in (SECOND, SECOND // 1000):
                if stored.first_from(end - end % step) == end - end % step:
                    start = end - end % step
            # If the recorder's rows end earlier, the states in between are purged.
            if stored.first_from(start) > end + SECOND // 1000:
                resume = self.recorder.last_before(stored.series, start)
        if entity.statistics_id is not None:
            frame = self.statistics_frame(entity, shape)
            self.send(entity, HOURS,
                      self.statistics_lines(entity, frame, stored, end, resume))
            if entity.has_sum:
                self.send(entity, SUMS, self.sum_lines(entity, frame))
        self.send(entity, "states", self.state_lines(entity, shape, stored, start))

    def summarise(self, quiet: bool) -> None:
        if not quiet:
            self.say(f"{'sent' if self.refused else 'imported'} {self.sent['states']} "
                     f"states and {self.sent[HOURS]} {HOURS} of "
                     f"{len(self.changed)} entities to the database "
                     f"{self.recorder.database}")
            if self.sent[SUMS]:
                self.say(f"also sent {self.sent[SUMS]} {SUMS}")
            for (kind, reason), count in sorted(self.skipped.items()):
                self.say(f"skipped {count} {kind}: {reason}")
        for kind, omitted in sorted(self.omitted.items()):
            self.say(f"qres: omitted the {kind} that the integration has not sent; "
                     f"--all imports them: {', '.join(sorted(omitted))}")
        for reason, names in self.unjoined.items():
            more = f" and {len(names) - 5} more" * (len(names) > 5)
            self.say(f"qres: warning: {reason}: {', '.join(names[:5])}{more}")
        if self.refused:
            self.say(f"qres: the recorder refused {self.refused} of the rows; remove "
                     f"the cause and run the command {self.again} to add them")


def is_exposed(path: str, status: os.stat_result) -> bool:
    """The recorder's rule for secret files; see spec/recorder.md 9.3."""
    if sys.platform == "win32":
        return False
    if os.path.normpath(path).startswith("/run/secrets/"):
        return bool(status.st_mode & 0o022)
    is_lent = status.st_uid != os.geteuid() or (status.st_uid == 0 < status.st_gid)
    return bool(status.st_mode & (0o027 if is_lent else 0o077))


def read_token_file(path: str) -> str:
    with open(path, "rb") as file:
        if is_exposed(path, os.fstat(file.fileno())):
            raise UsageError(f"{path}: other users can access this secret file; "
                             f"run `chmod 600 {shlex.quote(path)}`")
        return file.read().decode("utf-8-sig", "replace")


def import_history(source: str, url: str, database: str | None, token_file: str | None,
                   exclude: list[str], takes_all: bool, quiet: bool,
                   say: Callable[[str], None]) -> bool:
    """Returns whether the recorder accepted every row."""
    token_file = token_file or os.environ.get("QRES_TOKEN_FILE")
    recorder = Recorder(url, read_token_file(token_file) if token_file
                        else os.environ.get("QRES_TOKEN") or None)
    again = "again"
    try:
        with ExitStack() as stack:
            file = Database(source, stack, lambda text: say(f"qres: warning: {text}"))
            job = Import(file, recorder, quiet, say)
            entities = file.entities()
            job.prepare(database, takes_all)
            again = job.again
            shapes = job.find_shapes(entities)
            # Each checkpoint of the recorder then writes few streams.
            entities.sort(key=lambda e: shapes[e.name].measurement(e, e.attributes))
            for entity in entities:
                if any(fnmatchcase(entity.name, pattern) for pattern in exclude):
                    job.skipped["entities", "excluded"] += 1
                elif job.is_filtered and not (entity.name in job.stored
                                              or ":" in entity.name):
                    job.omitted["entities"].add(entity.name)
                else:
                    job.add_entity(entity, shapes[entity.name])
            job.flush()
    except sqlite3.Error as error:
        raise DataError(f"{source}: {error}; use a backup, or a copy made while Home "
                        "Assistant is stopped") from None
    except (SwarmConnectionError, TimeoutError) as error:
        raise SwarmConnectionError(
            f"{error}; running the command {again} continues the import") from None
    job.summarise(quiet)
    return not job.refused

"""home_assistant_database.py: reads home-assistant_v2.db without changing it."""

from __future__ import annotations

import errno
import json
import os
import re
import shutil
import sqlite3
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .errors import DataError, UsageError

# From 38, entity IDs are in states_meta and all times are numbers. The migrations up
# to 53 change no column that is read here, except has_mean, which is avoided.
SCHEMA_MIN, SCHEMA_MAX = 38, 53
PAGE_ROWS = 5000  # a long read would keep Home Assistant from emptying its -wal file
NO_VALUE = ("unknown", "unavailable", "", None)
HAS_VALUE = "state NOT IN ('unknown', 'unavailable', '')"


@dataclass
class Entity:
    name: str  # DOMAIN.ID, or SOURCE:ID for an external statistic
    states_id: int | None = None
    statistics_id: int | None = None
    statistics_unit: str | None = None
    has_sum: bool = False
    attributes: dict[str, Any] = field(default_factory=dict)  # of the newest state

    @property
    def tags(self) -> dict[str, str]:
        if ":" in self.name:  # the whole name, so that it is no entity's ID
            return {"domain": self.name.partition(":")[0], "entity_id": self.name}
        domain, _, entity_id = self.name.partition(".")
        return {"domain": domain, "entity_id": entity_id}


def parse_attributes(text: str | None) -> dict[str, Any]:
    """Like Home Assistant, treats damaged attributes as none."""
    try:
        attributes = json.loads(text or "{}")
    except ValueError:
        return {}
    return attributes if isinstance(attributes, dict) else {}


class Database:
    def __init__(self, path: str, stack: ExitStack,
                 warn: Callable[[str], None]) -> None:
        # The URL itself may contain a password.
        if url := re.match(r"([a-z][a-z0-9+]+)://", path):
            raise UsageError(
                f"{url[1]}://...: expected the SQLite file home-assistant_v2.db, not a "
                "URL; the history in MariaDB, MySQL or PostgreSQL cannot be imported")
        file = Path(path).resolve()
        with open(path, "rb") as start:
            if start.read(16) != b"SQLite format 3\0":
                raise DataError(f"{path}: not an SQLite database; expected "
                                "home-assistant_v2.db, unpacked from any backup")
        self._path, self._stamp = path, None
        log = Path(f"{file}-wal")
        has_log = log.exists()
        # SQLite would create a missing -wal or -shm file, or fail where it cannot.
        if has_log and os.path.exists(f"{file}-shm"):
            mode = "mode=ro&readonly_shm=1"
        elif not has_log or log.stat().st_size == 0:
            mode, self._stamp = "immutable=1", os.stat(path).st_mtime_ns
        else:
            copy = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "copy"
            for suffix in ("-wal", ""):
                shutil.copyfile(f"{file}{suffix}", f"{copy}{suffix}")
            file, mode = copy, "mode=ro"
        self._connection = sqlite3.connect(f"{file.as_uri()}?{mode}", timeout=60,
                                           uri=True)
        stack.callback(self._connection.close)
        self._connection.text_factory = lambda text: text.decode(errors="replace")
        self._check_schema()
        if not has_log and self.read(
                "SELECT 1 FROM recorder_runs WHERE end IS NULL AND "
                "run_id = (SELECT max(run_id) FROM recorder_runs)"):
            warn(f"{path} was copied while Home Assistant ran, and its newest states "
                 "may be in the missing -wal file; a later import adds them")

    def read(self, sql: str, *values: Any) -> list[Any]:
        rows = self._connection.execute(sql, values).fetchall()
        if self._stamp not in (None, os.stat(self._path).st_mtime_ns):
            raise OSError(errno.EBUSY, "the file changed during the import; run the "
                          "command again", self._path)
        return rows

    def _check_schema(self) -> None:
        if not self.read("SELECT 1 FROM sqlite_master WHERE name = 'schema_changes'"):
            raise DataError(f"{self._path}: not a database of Home Assistant: it has "
                            "no table schema_changes")
        version = self.read("SELECT (SELECT schema_version FROM schema_changes "
                            "ORDER BY change_id DESC LIMIT 1)")[0][0]
        if version not in range(SCHEMA_MIN, SCHEMA_MAX + 1):
            is_newer = isinstance(version, int) and version > SCHEMA_MAX
            raise DataError(
                f"{self._path}: unknown schema version {version}: expected "
                f"{SCHEMA_MIN} to {SCHEMA_MAX}; update "
                + ("QRES, or use an older backup" if is_newer else "Home Assistant"))
        if self.read("SELECT 1 FROM states WHERE metadata_id IS NULL LIMIT 1"):
            raise DataError(f"{self._path}: Home Assistant has not finished migrating "
                            "this database; update it, let it run, and try again")

    def entities(self) -> list[Entity]:
        found = {name: Entity(name, number) for number, name in self.read(
            "SELECT metadata_id, entity_id FROM states_meta WHERE entity_id NOT NULL")}
        for entity in found.values():
            for (text,) in self.read(
                    "SELECT shared_attrs FROM states LEFT JOIN state_attributes USING "
                    f"(attributes_id) WHERE metadata_id = ? AND {HAS_VALUE} "
                    "ORDER BY last_updated_ts DESC LIMIT 1", entity.states_id):
                entity.attributes = parse_attributes(text)
        for number, name, unit, has_sum, title in self.read(
                "SELECT id, statistic_id, unit_of_measurement, has_sum, name "
                "FROM statistics_meta WHERE statistic_id NOT NULL"):
            entity = found.setdefault(name, Entity(name))
            entity.statistics_id, entity.statistics_unit = number, unit
            entity.has_sum = bool(has_sum)
            entity.attributes = entity.attributes or {
                key: value for key, value
                in (("unit_of_measurement", unit), ("friendly_name", title)) if value}
        return list(found.values())

    def count_rows(self) -> int:
        """A meter's hour counts twice, for its reading and its sum."""
        meters = ("statistics WHERE metadata_id IN "
                  "(SELECT id FROM statistics_meta WHERE has_sum)")
        return sum(self.read(f"SELECT count(*) FROM {rows}")[0][0]
                   for rows in ("states", "statistics", meters))

    def oldest_state(self, entity: Entity) -> float | None:
        """The time of the oldest state that has a value."""
        rows = self.read("SELECT last_updated_ts FROM states WHERE metadata_id = ? AND "
                         f"last_updated_ts NOT NULL AND {HAS_VALUE} "
                         "ORDER BY last_updated_ts LIMIT 1", entity.states_id)
        return rows[0][0] if rows else None

    def has_state(self, entity: Entity, time_ns: int) -> bool:
        return bool(self.read(
            "SELECT 1 FROM states WHERE metadata_id = ?1 AND last_updated_ts "
            "BETWEEN ?2 - 6e-7 AND ?2 + 6e-7", entity.states_id, time_ns / 10**9))

    def _pages(self, columns: str, table: str, time: str, key: str,
               number: int | None) -> Iterator[list[Any]]:
        last = (float("-inf"), 0)
        while rows := self.read(
                f"SELECT {time}, {key}, {columns} FROM {table} WHERE metadata_id = ?1 "
                f"AND {time} >= ?2 AND ({time} > ?2 OR {key} > ?3) "
                f"ORDER BY {time}, {key} LIMIT {PAGE_ROWS}", number, *last):
            yield rows
            last = rows[-1][:2]

    def states(self, entity: Entity) -> Iterator[list[Any]]:
        """Pages of (time, row ID, state, attributes ID), oldest first."""
        return self._pages("state, attributes_id", "states", "last_updated_ts",
                           "state_id", entity.states_id)

    def attributes(self, number: int | None) -> dict[str, Any]:
        return parse_attributes(self.read(
            "SELECT (SELECT shared_attrs FROM state_attributes "
            "WHERE attributes_id = ?)", number)[0][0])

    def statistics(self, entity: Entity) -> Iterator[list[Any]]:
        """Pages of (start of the hour, row ID, value), oldest first."""
        # A meter's `state` is its reading, and continues in the live series. The
        # `state` of an external statistic is optional and has no fixed meaning.
        total = "sum" if ":" in entity.name else "state"
        if entity.has_sum and entity.states_id is None and not self.read(
                "SELECT 1 FROM statistics WHERE metadata_id = ? AND state NOT NULL "
                "LIMIT 1", entity.statistics_id):
            total = "sum"
        value = total if entity.has_sum else "mean"
        return self._pages(value, "statistics", "start_ts", "id", entity.statistics_id)

    def sums(self, entity: Entity) -> Iterator[list[Any]]:
        """The same for a meter's sum, whose change is the use in that hour."""
        return self._pages("sum", "statistics", "start_ts", "id", entity.statistics_id)

"""flower_records.py: remembers the configurations of a Flower app, to report changes.

A record is a JSON object with the effective run configuration in "config". That of
`qres swarm create` is the ZIP comment of initial.npz, which is outside the model's
digest and reaches every member. It adds "members", and "overrides" from --run-config.
That of a member's last training is a file, and adds the "rounds" of each start().
"""

from __future__ import annotations

import json
import zipfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .errors import notify

Record = dict[str, Any]

COMMENT_MAX = 65535  # bytes


def parse_record(text: bytes, *keys: str) -> Record:
    """The result is empty for other text, such as the comment of another tool."""
    try:
        record = json.loads(text)
        return {key: record[key] for key in ("config", *keys)}
    except (ValueError, KeyError, TypeError):
        return {}


def write_creation(archive: zipfile.ZipFile, record: Record) -> None:
    text = json.dumps(record).encode()
    if len(text) <= COMMENT_MAX:
        archive.comment = text
    else:
        notify("the run configuration is too large to be saved with the initial "
               "weights; repeat --run-config in every run")


def read_creation(path: str | Path) -> Record:
    try:
        with zipfile.ZipFile(path) as archive:
            return parse_record(archive.comment, "members", "overrides")
    except (OSError, zipfile.BadZipFile):  # load_weights() explains it
        return {}


def describe_changes(old: Mapping[str, Any], new: Mapping[str, Any]) -> str:
    def show(config: Mapping[str, Any], key: str) -> str:
        return json.dumps(config[key]) if key in config else "unset"

    return ", ".join(f"{key}={show(new, key)} (was {show(old, key)})"
                     for key in sorted(old.keys() | new.keys())
                     if old.get(key) != new.get(key)
                     and show(old, key) != show(new, key))


class TrainingRecord:
    """The configuration with which a member last trained."""

    def __init__(self, path: Path, config: Mapping[str, Any]) -> None:
        self._path = path
        self._config = dict(config)
        self._saved = path.read_bytes() if path.exists() else b""
        self._earlier = parse_record(self._saved, "rounds")
        self.rounds: list[int] = []  # of each start() so far

    @property
    def expects_start(self) -> bool:
        return len(self.rounds) < len(self._earlier.get("rounds", ()))

    def describe_changes(self) -> str:
        """Omits the keys that changed as the number of rounds did."""
        if not self._earlier:
            return ""
        old = self._earlier["config"]
        counts = list(zip(self._earlier["rounds"], self.rounds))
        return describe_changes(old, {
            key: old[key] if (old.get(key), value) in counts else value
            for key, value in self._config.items()})

    def save(self) -> None:
        text = json.dumps({"config": self._config, "rounds": self.rounds}).encode()
        if text != self._saved:
            staged = self._path.with_suffix(".tmp")
            staged.write_bytes(text)
            staged.replace(self._path)
            self._saved = text

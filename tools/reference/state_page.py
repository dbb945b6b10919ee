"""state_page.py: the files of a state directory, from state_table.c."""

import re
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

SYNCED = {"ALWAYS": "Yes", "NAME": "Its name", "NEVER": "No"}
INTRODUCTION = """# State directory

These are all files that the recorder creates in its state directory. The first
matching row applies. `*` stands for part of a name, usually a stream, and `**/` for any
directory. A power cut can lose the latest changes to a file that is not
[synced](../concepts/durability.md).

A [backup](../guides/backup.md) also copies files that are not listed.
[`qres check`](../guides/recovery.md#check-a-recorder) verifies the files marked in the
last column, which also names those that `--repair` removes if it can keep no part.

| Path | Contents | Synced | Backed up | Checked |
|---|---|---|---|---|
"""


class Entry(NamedTuple):
    path: str
    sync: str
    phase: str
    is_checked: bool
    contents: str
    removal: str

    def matches(self, path: str) -> bool:
        """Whether it describes a path below the state directory."""
        names, patterns = path.split("/"), self.path.rstrip("/").split("/")
        if patterns[0] == "**":
            return fnmatchcase(names[-1], patterns[1])
        if self.path.endswith("/"):
            names = names[: len(patterns)]
        return len(names) == len(patterns) and all(map(fnmatchcase, names, patterns))


def read_entries(root: Path) -> list[Entry]:
    source = (root / "host/replica/backup/state_table.c").read_text("utf-8")
    source = re.sub(r'"\n +"', "", source)
    rows = re.findall(r'\{"(\S+)", SYNC_(\w+), COPY_(\w+),(.*?)\},\n', source, re.S)
    assert len(rows) == source.count(".contents ="), "an entry has another layout"
    entries = []
    for path, sync, phase, rest in rows:
        texts = dict(re.findall(r'\.(\w+) = "([^"]*)"', rest))
        entries.append(Entry(path, sync, phase, "_kind" in rest, texts["contents"],
                             texts.get("removal", "")))
    return entries


def pages(root: Path, _build: Path) -> dict[str, str]:
    text = INTRODUCTION
    for entry in read_entries(root):
        copied = "No" if entry.phase == "NEVER" else "Yes"
        checked = "Yes" if entry.is_checked else "No"
        if entry.removal:
            checked += f". After removal, {entry.removal}"
        cells = (f"`{entry.path}`", entry.contents, SYNCED[entry.sync], copied, checked)
        text += f"| {' | '.join(cells)} |\n"
    return {"state-directory.md": text}

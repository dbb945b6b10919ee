"""home_replay.py: replays the log of a home through qresd, as if it were live."""

import re
import sys
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote

from home_data import Entity

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))

from stepped_recorder import SteppedRecorder

# QRES_TEXT names series by their tags, as the last argument does in release 0.5.
PROGRAM = """sh -c 'printf "%s\\n" "$1 $2 ${QRES_TEXT:-$3}" >>events' sh"""


class Event(NamedTuple):
    time_s: int  # at which the program received it
    kind: str
    stream: str
    text: str

    def concerns(self, entity: Entity) -> bool:
        if entity.name in self.text or re.search(rf"\b{entity.id}\b", self.text):
            return True
        return self.stream == entity.measurement and "entity_id=" not in self.text


@dataclass(frozen=True)
class Replay:
    build: Path
    restart_s: int
    check_hours: int = 1  # between runs of the hourly maintenance
    options: Sequence[str] = ()
    folder: Path | None = None  # for the state and the log, if they are to be kept
    table: str = ""  # a stream that follows the lines as a CSV file instead

    def run(self, lines: Iterable[tuple[int, str]],
            times: Sequence[int]) -> list[Event]:
        """Stops the clock at each of the times, and writes the lines that are due."""
        waiting = list(lines)[::-1]
        events: list[Event] = []
        arguments = ["--exec", PROGRAM, "--notify", "all", *self.options]
        if self.table:
            arguments += ["--follow", f"{self.table}=table.csv"]
        with (
            tempfile.TemporaryDirectory(dir="/dev/shm") as scratch,
            SteppedRecorder(self.build, self.folder or scratch, times[0],
                            self.check_hours) as recorder,
            (recorder.folder / "events").open("a+", errors="replace") as calls,
        ):
            processes = [recorder.start(*arguments)]
            for now_s in times:
                if now_s > self.restart_s and len(processes) == 1:
                    recorder.stop()
                    processes.append(recorder.start(*arguments))
                recorder.advance(now_s)
                body = ""
                while waiting and waiting[-1][0] <= now_s:
                    body += waiting.pop()[1]
                if self.table:
                    with (recorder.folder / "table.csv").open("a") as file:
                        file.write(body)
                    recorder.advance(now_s + 1)
                elif body:
                    recorder.write(body)
                for call in calls.readlines():
                    kind, stream, text = call.rstrip().split(" ", 2)
                    events.append(Event(now_s, kind, unquote(stream), text))
            recorder.stop()
            (recorder.folder / "log").write_text("".join(p.log for p in processes))
        return events

"""home_replay.py: replays the log of a home through qresd, as if it were live."""

import json
import sys
import tempfile
import threading
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import unquote

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))

from stepped_recorder import SteppedRecorder

# QRES_TEXT names series by their tags, as the last argument does in release 0.5.
PROGRAM = """sh -c 'printf "%s\\n" "$1 $2 ${QRES_TEXT:-$3}" >>events' sh"""


class Event(NamedTuple):
    time_s: int  # at which the program received it
    kind: str
    stream: str
    text: str


class Message(NamedTuple):
    """What a person receives."""

    time_s: int
    post: dict[str, Any]

    @property
    def text(self) -> str:
        return f"{self.post['title']}\n{self.post['message']}"

    def list_alerts(self) -> list[dict[str, Any]]:
        """Its new and escalated alerts, but no reminders, ends or final states."""
        return [part for part in self.post["alerts"] if part["excursions"] or (
            part["kind"] == "incident" and not part["repeat"] + part["is_flapping"])]


class Receiver(BaseHTTPRequestHandler):
    server: "Phone"

    def do_POST(self) -> None:
        size = int(self.headers["Content-Length"])
        self.server.posts.append(json.loads(self.rfile.read(size)))
        self.send_response(204)
        self.end_headers()

    def log_message(self, format: str, *arguments: object) -> None:
        pass


class Phone(HTTPServer):
    """A grouping webhook, which receives the same messages as ntfy and their parts."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Receiver)
        self.posts: list[dict[str, Any]] = []  # complete whenever the recorder is idle
        self.options = ["--webhook", f"http://127.0.0.1:{self.server_port}/",
                        "--webhook-group", "yes"]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


@dataclass(frozen=True)
class Replay:
    build: Path
    restart_s: int
    check_hours: int = 1  # between runs of the hourly maintenance
    options: Sequence[str] = ()
    folder: Path | None = None  # for the state and the log, if they are to be kept
    table: str = ""  # a stream that follows the lines as a CSV file instead
    messages: list[Message] = field(default_factory=list)  # of the last run

    def run(self, lines: Iterable[tuple[int, str]],
            times: Sequence[int]) -> list[Event]:
        """Stops the clock at each of the times, and writes the lines that are due.

        Returns the events that a program with `notify = all` receives.
        """
        self.messages.clear()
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
            Phone() as phone,
        ):
            arguments += phone.options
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
                while phone.posts:
                    self.messages.append(Message(now_s, phone.posts.pop(0)))
                for call in calls.readlines():
                    kind, stream, text = call.rstrip().split(" ", 2)
                    events.append(Event(now_s, kind, unquote(stream), text))
            recorder.stop()
            (recorder.folder / "log").write_text("".join(p.log for p in processes))
        return events

#!/usr/bin/env python3
"""story.py: runs eight recorders through seven simulated weeks and reports their events.

Usage: story.py BUILD FOLDER [--day SECONDS] [--days N]

Eight qresd processes on this machine form a swarm. Six record the temperatures in
stations.csv and two the ozone in ozone.csv; a simulated day takes a second or less. The
script injects three faults, which it prints in brackets: a drifting sensor, a crash and a
cloned node. Everything else comes from the logs and status of the recorders, so killing
one of them changes the output.
"""

from __future__ import annotations

import argparse
import contextlib
import csv
import datetime
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import textwrap
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

SAMPLES = Path(__file__).resolve().parent
sys.path.insert(0, str(SAMPLES.parent / "tests" / "support"))

from free_ports import free_ports

START = datetime.datetime(2016, 4, 15, tzinfo=datetime.UTC)
HOUR = datetime.timedelta(hours=1)
DAY = datetime.timedelta(days=1)
AHEAD = 36 * HOUR  # sensors are that early, as this machine may be busy

DRIFTS, DRIFT_DAY = "Dongsi", 16
DIES, DEATH_DAY = "Shunyi", 24
COPIED, COPY_STANDS_AT, COPY_DAY = "Tiantan", "Dingling", 27

# What logs say of a node, or of all, and how they take it back.
SAYINGS = {
    "model": (r"node \d+ joined swarm sky; the global model aggregates .*", None),
    "wrong": ((r"hill: node (?P<node>\d+): column temp has been faulty since [^;]*; "
               r"reads (?P<off>\S+) too (?P<way>\w+)"),
              r"hill: node (?P<node>\d+): column temp is no longer faulty"),
    "silent": ((r"hill: node (?P<node>\d+) has been offline since [^;]*"
               r"(?:; estimate for temp (?P<expected>\S+) \+/- (?P<bound>\S+))?"),
               r"hill: node (?P<node>\d+) is no longer offline"),
    "double": (r"node (?P<node>\d+) is banned: it signed conflicting model updates .*",
               None),
}
# What they say of themselves.
OWN = {r"air: anomaly detected in column (\w+)": "{} detects an anomaly in its {} column.",
       r"air: anomaly ended; .*": "{} reports that the anomaly has ended."}


@dataclass
class Machine:
    """A process of qresd, with a sensor, a state folder and a log of its own."""

    number: int
    name: str
    quantity: str
    readings: dict[str, str]  # by hour
    folder: Path
    port: int  # and the next one, for its second swarm
    process: subprocess.Popen[bytes] | None = None
    started: datetime.datetime = START
    log_read: int = 0  # bytes
    drifts_since: datetime.datetime | None = None
    end: str = ""  # when it died

    @property
    def log(self) -> Path:
        return self.folder / f"{self.name}.log"

    def read(self, hour: datetime.datetime) -> None:
        """Its sensor says a line, if it has one."""
        text = self.readings.get(f"{hour:%Y-%m-%dT%H:%M}")
        if not text or not self.process or not self.process.stdin:
            return
        if self.drifts_since:  # by half a degree a day
            text = f"{float(text) + (hour - self.drifts_since) / DAY / 2:.1f}"
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(f"{hour:%Y-%m-%dT%H:%M}Z,{text}\n".encode())

    def news(self) -> Iterator[tuple[datetime.datetime, str]]:
        """New lines of its log, with their times."""
        with self.log.open("rb") as file:
            file.seek(self.log_read)
            text = file.read()
        text = text[:text.rfind(b"\n") + 1]
        self.log_read += len(text)
        for moment, words in re.findall(r"qresd: (\S+Z) (.*)\n", text.decode()):
            yield datetime.datetime.fromisoformat(moment), words


@dataclass
class Rumour:
    """What some say of one."""

    of: Machine
    since: datetime.datetime
    words: re.Match[str]
    by: set[str] = field(default_factory=set)
    is_told: bool = False


def read_table(name: str) -> dict[str, dict[str, str]]:
    """Columns by name, their cells by time."""
    with (SAMPLES / name).open() as file:
        rows = list(csv.DictReader(file))
    return {column: {row["time"]: row[column] for row in rows}
            for column in rows[0] if column != "time"}


class Story:
    """Machines, what is done to them, and what they say."""

    def __init__(self, build: Path, folder: Path, day_s: float) -> None:
        self.build = build.resolve()
        self.folder = folder.resolve()
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        self.speed = round(86400 / day_s)
        self.real_s = int(time.time()) + 2  # all have started then
        self.environment = {**os.environ, "QRES_CLOCK":
                            f"{self.real_s},{int(START.timestamp())},{self.speed}"}
        stations, ozone = read_table("stations.csv"), read_table("ozone.csv")
        columns = [*((name, "temp", cells) for name, cells in stations.items()),
                   *((name, "ozone", cells) for name, cells in ozone.items())]
        ports = free_ports(len(columns) + 1, width=2)
        self.machines = [Machine(number, *column, self.folder, ports[number])
                         for number, column in enumerate(columns, 1)]
        self.copy = Machine(0, "copy", "ozone", ozone[COPY_STANDS_AT], self.folder,
                            ports[0])
        self.hour = START  # that sensors say next
        self.rumours: dict[tuple[str, int], Rumour] = {}
        self.deeds = [(DRIFT_DAY, self.let_drift), (DEATH_DAY, self.kill),
                      (COPY_DAY, self.copy_card)]

    def now(self) -> datetime.datetime:
        return START + max(0, time.time() - self.real_s) * self.speed * DAY / 86400

    def tell(self, text: str) -> None:
        day = self.now()
        print(textwrap.fill(text, 80, initial_indent=f"{day.day:2} {day:%B}".ljust(10),
                            subsequent_indent=" " * 10), flush=True)

    # ---- machines --------------------------------------------------------

    def begin(self, *words: str) -> subprocess.Popen[str]:
        return subprocess.Popen([self.build / "qres", *words], cwd=self.folder,
                                env=self.environment, stdout=subprocess.PIPE, text=True)

    def qres(self, *words: str) -> str:
        process = self.begin(*words)
        text = process.communicate()[0]
        if process.returncode != 0:
            raise subprocess.CalledProcessError(process.returncode, process.args)
        return text

    def found_swarm(self, name: str, offset: int, *words: str) -> None:
        contacts = ",".join(f"127.0.0.1:{each.port + offset}"
                            for each in self.machines[:2])
        self.qres("swarm", "init", name, "--round", "86400", "--contacts", contacts,
                  *words)

    def start(self, machine: Machine, *cards: str) -> None:
        machine.started = self.now()
        joins = [word for card in cards for word in ("--join", card)]
        with machine.log.open("a") as log:
            machine.process = subprocess.Popen(
                [self.build / "qresd", "--stdin", "air", "--state", machine.name,
                 "--watch-days", "0", "--listen", f"127.0.0.1:{machine.port}", *joins],
                cwd=self.folder, env=self.environment, stdin=subprocess.PIPE,
                stderr=log, bufsize=0, start_new_session=True)  # Ctrl-C is not theirs
        assert machine.process.stdin is not None
        machine.process.stdin.write(f"time,{machine.quantity}\n".encode())

    def alive(self) -> list[Machine]:
        return [each for each in self.machines if not each.end]

    def look_for_dead(self) -> None:
        for machine in self.alive():
            if machine.process and machine.process.poll() is not None:
                machine.end = f"{self.now():%-d %B}"
                self.tell(f"({machine.name} has crashed.)")

    # ---- what is done to them --------------------------------------------

    def named(self, name: str) -> Machine:
        return next(each for each in self.machines if each.name == name)

    def let_drift(self) -> None:
        self.named(DRIFTS).drifts_since = self.hour
        self.tell(f"({DRIFTS}'s thermometer starts to drift by 0.5 degrees per day.)")

    def kill(self) -> None:
        process = self.named(DIES).process
        if process:
            process.send_signal(signal.SIGKILL)
            process.wait()

    def copy_card(self) -> None:
        """Whoever hears itself is silent, so both have to begin at the same time."""
        machine = self.named(COPIED)
        card = f"sky/node-{machine.number:02}.join"
        is_first = self.copy.process is None
        if machine.end:
            return
        for each in (machine, self.copy):
            if each.process:
                each.process.terminate()
                each.process.wait()
        if is_first:
            shutil.copy(self.folder / card, self.folder / "copy.join")
            shutil.copytree(self.folder / machine.name, self.folder / self.copy.name)
        self.start(machine, card)
        self.start(self.copy, "copy.join")
        self.tell(f"({COPIED}'s memory card is cloned. After a power cut, two nodes "
                  f"start with the identity of {COPIED}.)" if is_first else
                  "(After another power cut, both nodes restart.)")
        self.deeds.append(((self.now() - START) // DAY + 7, self.copy_card))

    # ---- what they say ---------------------------------------------------

    def listen(self) -> None:
        """Reads the logs, and tells once what several say of one."""
        for machine in self.machines:
            for moment, words in machine.news():
                for pattern, sentence in OWN.items():
                    if found := re.fullmatch(pattern, words):
                        self.tell(sentence.format(machine.name, *found.groups()))
                for kind, (said, taken_back) in SAYINGS.items():
                    if found := re.fullmatch(said, words):
                        self.hear(machine, kind, moment, found)
                    elif (taken_back and (found := re.fullmatch(taken_back, words)) and
                          (rumour := self.rumours.get((kind, int(found["node"]))))):
                        rumour.by.discard(machine.name)
        for (kind, number), rumour in list(self.rumours.items()):
            if not rumour.by:
                del self.rumours[kind, number]
                if rumour.is_told:
                    self.tell(f"Its neighbours report: {rumour.of.name} has recovered.")
            elif not rumour.is_told and self.is_known(kind, rumour):
                rumour.is_told = True
                self.tell(self.sentence(kind, rumour))

    def hear(self, machine: Machine, kind: str, moment: datetime.datetime,
             words: re.Match[str]) -> None:
        number = 0 if kind == "model" else int(words["node"])
        of = self.machines[number - 1]
        if kind == "model" or machine is not of:
            self.rumours.setdefault((kind, number), Rumour(of, moment, words)).by.add(
                machine.name)

    def is_known(self, kind: str, rumour: Rumour) -> bool:
        """All who can know it say so, or had two days to find out."""
        if kind == "silent" and self.now() < rumour.since + DAY:
            return False  # a day's word may be late
        can_know = {each.name for each in self.alive()
                    if kind in ("model", "double") or each.quantity == "temp"}
        if kind != "model":
            can_know -= {rumour.of.name}
        return rumour.by >= can_know or self.now() > rumour.since + 2 * DAY

    def sentence(self, kind: str, rumour: Rumour) -> str:
        name, words, count = rumour.of.name, rumour.words, len(rumour.by)
        others = f"{count} nodes report" if count > 1 else "One node reports"
        if kind == "model":
            digests = [each["node"]["model"] or "none"
                       for each in self.ask_all().values()]
            return (f"{len(digests)} nodes share a global model, with the digest "
                    f"{' and '.join({d[:8] for d in digests})}. This built-in "
                    "model does not affect their compression or fault detection.")
        if kind == "wrong":
            text = (f"{others}: {name} reads {float(words['off']):.1f} degrees too "
                    f"{words['way']}.")
            if rumour.of.drifts_since:
                hours = (rumour.since - rumour.of.drifts_since) // HOUR
                text += f" Detection took {hours} simulated hours."
            return text
        if kind == "silent":
            return f"{others}: {name} is offline." + (
                f" Its estimated temperature is {float(words['expected']):.1f} +/- "
                f"{float(words['bound']):.1f} degrees." if words["expected"] else "")
        self.deeds.clear()
        return f"{others}: {name} signed two conflicting updates and is banned."

    def ask_all(self) -> dict[str, dict[str, Any]]:
        """What the machines answer, if possible all in one round."""
        answers: dict[str, dict[str, Any]] = {}
        for _ in range(5):
            asked = {each.name: self.begin("node", "status", "--json", "--state", each.name)
                     for each in self.alive()}
            for name, process in asked.items():
                if found := json.loads(process.communicate()[0] or "[]"):
                    answers[name] = found[0]
            if len({each["node"]["round"] for each in answers.values()}) == 1:
                break
        return answers

    # ---- what is left ----------------------------------------------------

    def compare_estimates(self, machine: Machine) -> None:
        """What neighbours say that a dead machine would have read, and what was so."""
        column = f"node-{machine.number:02}"
        witness = next(each.name for each in self.alive() if each.quantity == "temp")
        rows = csv.DictReader(self.qres("query", "hill", "--state", witness).splitlines())
        misses = [abs(float(row[column]) - float(truth)) for row in rows
                  if row[f"{column}.status"] == "estimated"
                  and (truth := machine.readings.get(row["time"][:16]))]
        if misses:
            print(textwrap.fill(
                f"{machine.name} is offline, but {witness} has imputed {len(misses)} hours "
                "of its temperature from the other stations. The mean absolute error is "
                f"{sum(misses) / len(misses):.1f} degrees, measured against the real "
                "readings, which no node received.", 80))

    def sum_up(self) -> None:
        answers = self.ask_all()
        self.look_for_dead()
        print()
        for machine in self.machines:
            if machine.end and machine.quantity == "temp":
                self.compare_estimates(machine)
        print("\nnode            CSV      .qres     ratio     sent/day   model")
        for machine in self.machines:
            table = self.folder / f"{machine.name}.csv"
            self.qres("query", "air", "--state", machine.name, "-o", table.name)
            self.qres("compress", "--quiet", "-f", table.name)
            text, packed = (table.with_suffix(suffix).stat().st_size
                            for suffix in (".csv", ".qres"))
            line = f"{machine.name:<10}{text:7,} B{packed:9,} B{text / packed:9.1f}x"
            if answer := answers.get(machine.name):
                sent = sum(answer[part]["sent_bytes"]
                           for part in ("node", "neighbourhood") if part in answer)
                line += f"{sent / ((self.now() - machine.started) / DAY):11,.0f} B   "
                line += ("banned" if ("double", machine.number) in self.rumours
                         else (answer["node"]["model"] or "none")[:8])
            else:
                line += f"{'':16}" + (f"crashed on {machine.end}" if machine.end
                                      else "no answer")
            print(line)

    # ---- all of it -------------------------------------------------------

    def run(self, days: int) -> None:
        self.found_swarm("sky", 0, "--nodes", "8", "--kinds", "6,2")
        self.found_swarm("hill", 1, "--nodes", "6", "--neighbours", "temp")
        for machine in self.machines:
            swarms = ("sky", "hill") if machine.quantity == "temp" else ("sky",)
            self.start(machine, *(f"{swarm}/node-{machine.number:02}.join"
                                  for swarm in swarms))
        self.tell("Eight nodes start. Six measure temperature and two measure ozone in and "
                  "around Beijing. To crash one yourself, use kill -9 with its process "
                  "ID: " + ", ".join(
                      f"{each.process.pid} ({each.name})" for each in self.machines
                      if each.process) + ".")
        with contextlib.suppress(KeyboardInterrupt):  # which ends it early
            self.go_on(START + days * DAY)
        self.sum_up()

    def go_on(self, until: datetime.datetime) -> None:
        while self.now() < until:
            while self.hour < self.now() + AHEAD:
                for machine in [*self.alive(), self.copy]:
                    machine.read(self.hour)
                self.hour += HOUR
            self.look_for_dead()
            self.listen()
            if self.deeds and self.now() > START + self.deeds[0][0] * DAY:
                self.deeds.pop(0)[1]()
            time.sleep(0.02)

    def stop(self) -> None:
        running = [each.process for each in [*self.machines, self.copy] if each.process]
        for process in running:
            process.terminate()
        for process in running:
            process.wait()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--day", type=float, default=0.6, help="seconds per simulated day")
    parser.add_argument("--days", type=int, default=50)
    words = parser.parse_args()
    story = Story(words.build, words.folder, words.day)
    try:
        story.run(words.days)
    finally:
        story.stop()


if __name__ == "__main__":
    main()

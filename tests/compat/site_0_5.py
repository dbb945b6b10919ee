"""site_0_5.py: recorders for the data that release 0.5 stored."""

import json
import sys
from pathlib import Path
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import site_0_4
from preload_library import INSTANT_SYNC, NORMAL_PRIORITY, compile_library
from recorder_fixture import preload_variables

STORED = Path(__file__).resolve().parent / "released/0.5/stored"
WRITTEN_S = 1780488600  # 2026-06-03T12:10Z, the clock of the recorders that wrote it
FORM = "application/x-www-form-urlencoded"


def load(name):
    return site_0_4.load(name, STORED)


class DatabaseSite(site_0_4.Plant):
    """A recorder with InfluxDB databases, whose state is in `archive`."""

    def __init__(self, build, folder, archive):
        super().__init__(build, folder, archive)
        self.environment |= preload_variables(
            compile_library(INSTANT_SYNC + NORMAL_PRIORITY))

    def run(self, *words):
        """The output of a qres command, which must succeed."""
        done = self.qres(*words)
        assert done.returncode == 0, done
        return done.stdout

    def tend(self):
        self.start("--http", "0", *self.SETTINGS, "--tend")
        assert self.process.finish() == 0, self.log

    def write(self, lines, **parameters):
        self.post("/write?" + urlencode(parameters), lines)

    def execute(self, statements, database="house", state=None):
        """The series of each statement: over HTTP, or from the directory `state`."""
        if state:
            text = self.run("query", "--state", state, "--database", database, "--json",
                            "--influxql", statements)
        else:
            form = urlencode({"db": database, "q": statements})
            text = self.post("/query", form, FORM).text
        results = json.loads(text)["results"]
        assert not any("error" in result for result in results), results
        return [result.get("series", []) for result in results]

    def values(self, source, database="house", state=None):
        """Measurement, tags, time, field and value, independent of the columns."""
        found = []
        query = f"SELECT * FROM {source} GROUP BY *"
        for series in self.execute(query, database, state)[0]:
            tags = ",".join(f"{key}={value}" for key, value
                            in sorted(series.get("tags", {}).items()) if value)
            found += ([series["name"], tags, time, field, value]
                      for time, *row in series["values"]
                      for field, value in zip(series["columns"][1:], row, strict=True)
                      if value is not None)
        return sorted(found)


class House(DatabaseSite):
    """The recorder of recorder/state.tar.xz, with the settings that it had."""

    SETTINGS = ("--influx", "yes", "--follow", "oven=oven.csv", "--post", "field",
                "--uplinks", "field", "--schema", "60s+3 temp/100 hum",
                "--notify", "incidents",
                "--rule", "warm: freezer:temp{id=f1} > -15 for 10m clear -17",
                "--rule", "open: door:state = open",
                "--rule", "low: tank:level < 20 for 15m")

    def __init__(self, build, folder, archive=STORED / "recorder/state.tar.xz"):
        super().__init__(build, folder, archive)
        self.more = load("recorder/more.json")
        self.set_clock(WRITTEN_S)

    def unpack_backups(self):
        """Creates the directories `full`, `incremental` and `interrupted`."""
        site_0_4.unpack(STORED / "recorder/backups.tar.xz", self.folder)

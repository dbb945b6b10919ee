"""features_0_6.py: cases for the reminders of 0.6, and for states that it continued.

freeze_0_6.py describes how the stored data were written.
"""

import random
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import archive_0_5
from site_0_4 import DAY_S, Target, assert_same, unpack
from site_0_5 import DatabaseSite, House
from site_0_6 import STORED, WRITTEN_S, load, write_hook
from stepped_recorder import SteppedRecorder

RULE = ("--rule", "warm: freezer:temp > -15", "--notify", "rules")
REMINDERS = ("--notify-repeat", "1h")


def freezer(device, temp, time_s):
    return f"freezer,id={device} temp={temp} {int(time_s) * 10**9}\n"


class HookedRecorder(SteppedRecorder):
    """Has the rule `warm`, and a program that always exits with `status`."""

    def __init__(self, build, folder, now_s, status):
        super().__init__(build, folder, now_s)
        (self.folder / "calls").touch()
        write_hook(self.folder, 'echo "$QRES_NOTIFICATION_ID $1 $QRES_SERIES '
                   f'$QRES_REPEAT $QRES_ATTEMPT" >>calls; exit {status}')

    def start(self, *words):
        return super().start(*RULE, "--exec", "./hook", *words)

    def run_until(self, end_s, step_s=100):
        while self.now_s < end_s:
            self.advance(self.now_s + step_s)

    def calls(self, device=""):
        """The identifier, kind, series, repeat count and attempt of each call."""
        lines = (self.folder / "calls").read_text().splitlines()
        return [line.split() for line in lines if f"id={device}" in line]


def reminders(build, work):
    """They keep their identifier, count and schedule, and spare marked alerts."""
    unpack(STORED / "reminders/state.tar.xz", work)
    last = load("reminders/calls.json")[-1]
    with HookedRecorder(build, work, WRITTEN_S + 1800, 0) as recorder:
        recorder.start(*REMINDERS)
        recorder.run_until(WRITTEN_S + 3300, 300)
        assert_same(recorder.calls(), [], "early calls")
        recorder.run_until(WRITTEN_S + 3900)
        recorder.stop()
        assert_same(recorder.calls(), [[*last[:3], "2", "1"]], "calls")


# ---- states of release 0.5, continued by 0.6 --------------------------------

METER = STORED / "upgraded/meter.tar.xz"
IMPORTED_S = WRITTEN_S - WRITTEN_S % DAY_S - 3 * DAY_S
HISTORY = range(IMPORTED_S - 200 * DAY_S, IMPORTED_S, 3600)
LIVE = range(IMPORTED_S + DAY_S, IMPORTED_S + DAY_S + 3000, 10)


def watts(time_s):
    return int(random.Random(time_s).random() * 10**6)


def list_written():
    """The times and values of each measurement. `daily` has the sums of `power`."""
    def stamp(time_s):
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time_s))

    power = [[stamp(time_s), watts(time_s)] for time_s in (*HISTORY, *LIVE)]
    daily = [[power[first][0], sum(value for _, value in power[first:first + 24])]
             for first in range(0, len(HISTORY), 24)]
    return {"power": power, "daily": daily}


def list_stored(site):
    return {name: [value[2::2] for value in site.values(name, state="state")]
            for name in ("power", "daily")}


def shrink(site):
    """Runs a recorder whose keep-size is 80 % of the archive."""
    size = sum(path.stat().st_size for path in site.state.rglob("*")
               if path.suffix in (".qres", ".rollup"))
    site.set_clock(WRITTEN_S + 300)
    site.start("--stdin", "unused", "--keep-size", str(size * 4 // 5))
    assert site.process.finish() == 0, site.log


def continued_size_limit(build, work):
    """keep-size deletes by timestamp as in 0.6, and not by arrival as in 0.5."""
    written = list_written()
    with DatabaseSite(build, work, METER) as site:
        assert_same(list_stored(site), written, "before")
        shrink(site)
        kept = list_stored(site)
        assert 100 < len(kept["daily"]) < 200, len(kept["daily"])
        first_day = kept["daily"][0][0]
        assert_same(kept, {name: [row for row in rows if row[0] >= first_day]
                           for name, rows in written.items()}, "after")
        site.run("check", "--state", "state")


def continued_retries(build, work):
    """A failing program gets eight attempts as in 0.6, and not one as in 0.5."""
    unpack(METER, work)
    with HookedRecorder(build, work, WRITTEN_S + 300, 1) as recorder:
        # The second start must behave like the first.
        recorder.start()
        recorder.stop()
        recorder.start()
        recorder.write(freezer("new", -5, recorder.now_s), "/write?db=house")
        recorder.run_until(WRITTEN_S + 2400)
        for device, last in load("upgraded/calls.json").items():
            assert_same(recorder.calls(device),
                        [[*last[:4], str(attempt)] for attempt in range(3, 9)], device)
        assert_same([int(call[4]) for call in recorder.calls("new")],
                    list(range(1, 9)), "new")
        recorder.stop()


def continued_state(build, work):
    """The expected results are those of release 0.5 for the same input."""
    archive = STORED / "upgraded/house.tar.xz"
    with Target() as target, House(build, work, archive) as house:
        house.resume(target, WRITTEN_S + 7200)
        archive_0_5.expect("later alerts", archive_0_5.list_rule_alerts(house))
        archive_0_5.expect("pins", house.get("/api/v1/pins")["pins"])
        house.until(lambda: house.values("hourly WHERE time = '2026-06-03T12:00:00Z'"),
                    "the missed run of the continuous query")
        archive_0_5.check_contents(house, "after")
        house.stop()
        assert_same(archive_0_5.list_rule_events(house), [], "repeated events")


CASES = (reminders, continued_size_limit, continued_retries, continued_state)

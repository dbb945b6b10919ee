"""outages_0_7.py: cases for the offline alerts and the grouped outage of release 0.7.

freeze_0_7.py describes how the stored data were written. The cases state what must
continue, however a release detects and stores silence: an alert keeps its identifier
and start, is not sent again, and ends with a notification when its device returns.
"""

import math

from site_0_4 import assert_same, unpack
from site_0_6 import write_hook
from site_0_7 import STORED, WRITTEN_S, load
from stepped_recorder import SteppedRecorder

RESUMED_S = WRITTEN_S + 120
ROOMS = tuple(f"room,id={name}" for name in ("hall", "office", "attic", "cellar"))
HOUSE = (*ROOMS, "boiler")
HUB = tuple(f"zigbee,id=z{number}" for number in range(1, 5))
WIRED = ("meter,id=mains", "zigbee,id=z0")
ALERT_KEYS = ("id", "stream", "series", "start_ms", "acknowledged_ms")


class Watcher(SteppedRecorder):
    """Has a program that is told of incidents and of each finding."""

    def __init__(self, build, folder, now_s):
        super().__init__(build, folder, now_s)
        (self.folder / "calls").touch()
        write_hook(self.folder, 'echo "$1 $2 $QRES_SERIES $QRES_ALERT_ID" >>calls')

    def start(self, *words):
        return super().start("--exec", "./hook", "--notify", "all", *words)

    def live(self, minutes, devices):
        """Each device sends one reading a minute."""
        for _ in range(minutes):
            self.advance(self.now_s + 60)
            now_s = int(self.now_s)
            self.write("".join(
                f"{device} value={20 + math.sin(now_s / 900 + len(device)):.2f} "
                f"{now_s * 10**9}\n" for device in devices))

    def active(self):
        """The active offline alerts and incidents."""
        listing = self.request("GET", "/api/v1/alerts?active=yes").json()

        def select(entries, keys):
            return sorted(({key: each.get(key) for key in keys} for each in entries),
                          key=lambda each: each["id"])

        return {"alerts": select((each for each in listing["alerts"]
                                  if each["kind"] == "silent"), ALERT_KEYS),
                "incidents": select((each for each in listing["incidents"]
                                     if "silent" in each["kinds"]),
                                    ("id", "stream", "device", "start_ms",
                                     "acknowledged_ms"))}

    def take_calls(self):
        """Kind, stream, series and alert identifier of the new calls about outages."""
        path = self.folder / "calls"
        calls = [line.split(" ") for line in path.read_text().splitlines()]
        path.write_text("")
        return sorted(call for call in calls
                      if call[0] in ("silent", "back", "incident", "resolved"))


def list_ends(calls):
    """The calls that end those of the stored run."""
    ends = {"silent": "back", "incident": "resolved"}
    return sorted([ends[kind], *rest] for kind, *rest in calls)


def check_continued(recorder, stored, devices):
    """The stored alerts stay active and quiet, also across a further restart."""
    for _ in range(2):
        recorder.start()
        assert_same(recorder.active(), stored["active"], "at the start")
        recorder.live(20, devices)
        assert_same(recorder.active(), stored["active"], "later")
        recorder.stop()
        assert_same(recorder.take_calls(), [], "repeated calls")


def check_ended(recorder, calls):
    assert_same(recorder.active(), {"alerts": [], "incidents": []}, "after the return")
    recorder.stop()
    assert_same(recorder.take_calls(), list_ends(calls), "ends")


def offline_alerts(build, work):
    """Two devices and a stream stopped at different times. One is acknowledged."""
    unpack(STORED / "offline/state.tar.xz", work)
    stored = load("offline/alerts.json")
    with Watcher(build, work, RESUMED_S) as recorder:
        check_continued(recorder, stored, ROOMS[:2])
        recorder.start()
        recorder.live(20, HOUSE)
        check_ended(recorder, stored["calls"])


def grouped_outage(build, work):
    """Four devices stopped together, and their return is one incident's end."""
    unpack(STORED / "outage/state.tar.xz", work)
    stored = load("outage/alerts.json")
    with Watcher(build, work, RESUMED_S) as recorder:
        check_continued(recorder, stored, WIRED)
        recorder.start()
        recorder.live(20, WIRED + HUB)
        check_ended(recorder, stored["calls"])


def partial_return(build, work):
    """A device that does not return with its group gets a notification of its own."""
    unpack(STORED / "outage/state.tar.xz", work)
    stored = load("outage/alerts.json")
    (sent,) = (call for call in stored["calls"] if call[0] == "incident")
    absent = "{id=z4}"
    assert sent[2] != absent
    with Watcher(build, work, RESUMED_S) as recorder:
        recorder.start()
        recorder.live(20, WIRED + HUB[:3])
        assert_same(recorder.active()["alerts"],
                    [each for each in stored["active"]["alerts"]
                     if each["series"] == absent], "alerts")
        recorder.stop()
        assert_same([call[:3] for call in recorder.take_calls() if call[0] != "back"],
                    [["incident", "zigbee", absent], ["resolved", *sent[1:3]]], "calls")


CASES = (offline_alerts, grouped_outage, partial_return)

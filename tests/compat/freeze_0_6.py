#!/usr/bin/env python3
"""freeze_0_6.py: records how qres and qresd 0.6 wrote parts of released/0.6/stored.

Usage: freeze_0_6.py BUILD SOURCE OUT OLD-BUILD [PART...], with the build and the source
tree of commit b95d9aa7, and the build of d1d267f2 (0.5). Each part becomes a directory
in OUT. Never replace the stored directories: later files prove nothing about released
ones.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

import archive_0_5
import features_0_6
from features_0_6 import HISTORY, LIVE, REMINDERS, RULE, HookedRecorder, freezer, watts
from freeze_0_4 import BUILD, OUT, qres, save
from freeze_0_5 import files, pack
from site_0_4 import DAY_S, Site, Target, assert_same, unpack
from site_0_5 import DatabaseSite, House
from site_0_6 import STORED, WRITTEN_S, wait_for_delivery, write_hook
from test_released_queue import Broker, deliver, mail_server, start

OLD_BUILD = Path(sys.argv[4]).resolve()


def subdirectory(work):
    return Path(tempfile.mkdtemp(dir=work))


def settings(_, out):
    save(out / "shown.ini", subprocess.check_output(
        [BUILD / "qresd", "--config", "added.ini", "--show"],
        cwd=STORED / "settings", text=True))


def reminders(work, out):
    """Of four alerts, only `active` is due for reminders. It gets one at WRITTEN_S."""
    with HookedRecorder(BUILD, work, WRITTEN_S - 3600, 0) as recorder:
        recorder.start(*REMINDERS)
        for device in "active", "acknowledged", "silenced", "ended":
            recorder.write(freezer(device, -5, recorder.now_s))
        recorder.run_until(WRITTEN_S - 3500)
        recorder.write(freezer("ended", -20, recorder.now_s))
        alerts = {each["series"]: each["id"] for each
                  in recorder.request("GET", "/api/v1/alerts").json()["alerts"]}
        for series, action in (("temp{id=acknowledged}", "acknowledge"),
                               ("temp{id=silenced}", "silence?for=1d")):
            path = f"/api/v1/alerts/{alerts[series]}/{action}"
            assert recorder.request("POST", path, "").status == 204
        recorder.run_until(WRITTEN_S + 200)
        recorder.kill()
    assert_same([call[1:] for call in recorder.calls()[5:]],
                [["firing", "temp{id=active}", "1", "1"]])
    pack(recorder, out / "state.tar.xz")
    save(out / "calls.json", recorder.calls())


def queue(work, out):
    """Two alerts are delivered. Then the broker and the mail server stop."""
    with Site(BUILD, work) as site:
        with Broker(work) as broker, mail_server() as mailbox:
            for device, age_s, mails in ("reminded", 3700, 2), ("delivered", 600, 4):
                start(site, WRITTEN_S - age_s, broker, mailbox)
                site.post("/write", freezer(device, -5, WRITTEN_S - age_s))
                wait_for_delivery(site)
                site.stop()
                assert len(mailbox.envelopes) == mails
        start(site, WRITTEN_S, broker, mailbox)
        for name, temp, age_s in ("brief", -5, 20), ("brief", -20, 10), ("new", -5, 0):
            site.post("/write", freezer(name, temp, WRITTEN_S - age_s))
        site.until(lambda: sum(
            line.startswith("qres_notifications_queued") and line.endswith(" 4")
            for line in site.request("GET", "/metrics").text.splitlines()) == 3,
            "four notifications for each target")
        site.kill()
    pack(site, out / "state.tar.xz")
    events = deliver(out / "state.tar.xz", subdirectory(work))
    assert_same([[event["series"], event["kind"], event["repeat"]] for event in events],
                [["temp{id=brief}", "firing", 0], ["temp{id=brief}", "recovered", 0],
                 ["temp{id=new}", "firing", 0], ["temp{id=reminded}", "firing", 1]])
    save(out / "waiting.json", events)


def continue_house(work, out):
    """0.6 gives the crashed recorder of 0.5 its next input, and is killed too."""
    with Target() as target, House(BUILD, work) as house:
        house.resume(target, WRITTEN_S + 300)
        house.execute("CREATE DATABASE trial; CREATE RETENTION POLICY brief ON house "
                      "DURATION 30d REPLICATION 1")
        archive_0_5.check_forwarded(house, target)
        house.feed()
        for database, lines in house.more["databases"].items():
            house.write(lines, db=database)
        house.until(lambda: len(archive_0_5.list_rule_events(house)) >= 2, "the events")
        wait_for_delivery(house)
        house.kill()
    pack(house, out / "house.tar.xz", "oven.csv")


def record_meter(work):
    """0.5 imports 200 days, sums them a day later, and runs a failing program once."""
    def record(now_s, lines):
        site.set_clock(now_s)
        site.start("--influx", "yes", "--http", "0", *RULE[:2], "--exec", "./hook",
                   "--notify", "incidents")
        site.post("/write?db=house", lines)
        if "freezer" in lines:
            site.until((work / "calls").exists, "the program")
        site.stop()

    def power(times):
        return "".join(f"power,id=m w={watts(at)} {at * 10**9}\n" for at in times)

    write_hook(work, 'echo "$1" >>calls; exit 1')
    with Site(OLD_BUILD, work) as site:
        record(HISTORY.stop + 3600, power(HISTORY))
        record(LIVE.stop, power(LIVE))
        qres(site, "query", "--state", "state", "--database", "house", "--influxql",
             f"SELECT sum(w) INTO daily FROM power WHERE time >= {HISTORY.start}s "
             f"AND time < {HISTORY.stop}s GROUP BY time(1d), *")
        record(LIVE.stop + DAY_S, freezer("old", -5, LIVE.stop + DAY_S))
        assert site.start("--influx", "yes", "--http", "0", "--tend").finish() == 0
    assert (work / "calls").read_text().split().count("firing") == 1
    pack(site, work / "old.tar.xz")
    # This state distinguishes the releases: 0.5 deletes the import, but no sum.
    with DatabaseSite(OLD_BUILD, subdirectory(work), work / "old.tar.xz") as site:
        features_0_6.shrink(site)
        kept = features_0_6.list_stored(site)
        assert len(kept["daily"]) == 200 and len(kept["power"]) < len(HISTORY)
    return work / "old.tar.xz"


def upgraded(work, out):
    """On the meter, 0.6 is killed after two failed attempts of the program."""
    continue_house(subdirectory(work), out)
    unpack(record_meter(subdirectory(work)), work)
    with HookedRecorder(BUILD, work, WRITTEN_S, 1) as recorder:
        recorder.start()
        recorder.write(freezer("waiting", -5, WRITTEN_S), "/write?db=house")
        recorder.run_until(WRITTEN_S + 20, 1)
        recorder.kill()
    # 0.6 also raises the event of the rule that was firing at the upgrade.
    for device in "old", "waiting":
        assert_same([call[4] for call in recorder.calls(device)], ["1", "2"])
    pack(recorder, out / "meter.tar.xz")
    save(out / "calls.json",
         {device: recorder.calls(device)[-1] for device in ("old", "waiting")})


def main():
    for part in files, settings, reminders, queue, upgraded:
        if part.__name__ in sys.argv[5:] or not sys.argv[5:]:
            (OUT / part.__name__).mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory() as work:
                part(Path(work), OUT / part.__name__)


if __name__ == "__main__":
    main()

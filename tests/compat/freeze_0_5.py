#!/usr/bin/env python3
"""freeze_0_5.py: records how qres and qresd 0.5 wrote parts of released/0.5/stored.

Usage: freeze_0_5.py BUILD SOURCE OUT [PART...], with the build and the source tree of
commit d1d267f2. Each part becomes a directory in OUT. Never replace the stored
directories: later files prove nothing about released ones.
"""

import math
import random
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import time
from contextlib import suppress
from pathlib import Path

import features_0_5
import site_0_4
from archive_0_5 import CONTINUED_S, check_rows_of_0_4, write_valve
from freeze_0_4 import BUILD, OUT, SOURCE, qres, save
from join_keys import with_checksum
from site_0_4 import DAY_S, Receiver, Site, Target
from site_0_5 import STORED, WRITTEN_S, DatabaseSite
from swarms_0_5 import (
    BUDGETS,
    MODEL,
    STEP_S,
    Policy,
    SteppedSwarm,
    export_model,
    make_changes,
    pass_step,
    train,
)


def pack(site, path, *names):
    """An archive keeps modification times and names that Windows does not allow."""
    def anonymize(entry):
        entry.uname = entry.gname = ""
        return None if entry.name == "state/run" else entry

    with tarfile.open(path, "w:xz") as archive:
        for name in "state", *names:
            archive.add(site.folder / name, name, filter=anonymize)


def files(work, out):
    """A prior, and a file that requires it."""
    site, fleet = Site(BUILD, work), SOURCE / "samples/fleet.csv"
    qres(site, "train", fleet, "-o", out / "fleet.qprior")
    qres(site, "compress", fleet, "--prior", out / "fleet.qprior",
         "-o", out / "fleet.csv-prior.qres")


def settings(_, out):
    save(out / "shown.ini", subprocess.check_output(
        [BUILD / "qresd", "--config", "added.ini", "--show"],
        cwd=STORED / "settings", text=True))


def upgraded(work, out):
    """0.5 continues the crashed recorder of 0.4, and later separates its databases."""
    archive = site_0_4.STORED / "recorder/state.tar.gz"
    with Target() as target, DatabaseSite(BUILD, work, archive) as site:
        site.resume(target, CONTINUED_S - 600)
        site.relay("new batch")
        site.feed()
        write_valve(site, "house", 1)
        site.stop()
        site.tend()
        site.resume(target, CONTINUED_S)
        write_valve(site, "garage", 2)
        site.kill()
        pack(site, out / "continued.tar.xz", "oven.csv")

        site.SETTINGS += ("--separate-databases", "yes")
        site.resume(target, CONTINUED_S + 100)
        write_valve(site, "house", 3)
        write_valve(site, "garage", 4)
        site.stop()
        site.resume(target, CONTINUED_S + 200)
        write_valve(site, "house", 5)
        write_valve(site, "garage", 6)
        site.kill()
        pack(site, out / "separated.tar.xz", "oven.csv")
        check_rows_of_0_4(site)


def alerts(work, out):
    """One sensor is stuck and one offline. Elsewhere, 20 rules fire at once."""
    with Site(BUILD, work) as site:
        site.set_clock(WRITTEN_S - 20 * features_0_5.INTERVAL_S, speed=600)
        site.serve(*features_0_5.DETECTORS)
        for device in "offline", "healthy":
            features_0_5.write_air(site, device, range(-1200, -19))
        features_0_5.write_air(site, "stuck", range(-1200, -200))
        features_0_5.write_air(site, "stuck", range(-200, -19), features_0_5.STUCK)
        for row in range(-19, 1):
            time.sleep(0.95)
            features_0_5.write_air(site, "stuck", [row], features_0_5.STUCK)
            features_0_5.write_air(site, "healthy", [row])
        incident = features_0_5.list_active(site)["incidents"][0]
        site.post(f"/api/v1/alerts/{incident['id']}/acknowledge", "")
        active = features_0_5.list_active(site)
        site.stop()
        assert features_0_5.list_fault_events(site) == [
            "incident", "incident", "silent", "still"], site.log
        pack(site, out / "incidents.tar.xz")
        save(out / "active.json", active)

    (work / "queue").mkdir()
    with Site(BUILD, work / "queue") as site:
        site.set_clock(WRITTEN_S)
        site.event_file.touch()
        hook = 'echo "$1 $2" >>state.events; sleep 5'  # further events must wait
        site.start("--http", "0", "--exec", f"sh -c '{hook}' sh", *features_0_5.RULES)
        site.post("/write?precision=s", "".join(
            f"{oven} temp=300 {WRITTEN_S}\n" for oven in features_0_5.OVENS))
        time.sleep(3)
        site.kill()
        queued = {f"firing {oven}" for oven in features_0_5.OVENS} - set(site.events())
        assert 0 < len(queued) < len(features_0_5.OVENS), queued
        pack(site, out / "queue.tar.xz")
        save(out / "queued.json", sorted(queued))


def predictive(work, out):
    """Two senders, one of them one-way, in a storm that stays within the bounds."""
    draws = random.Random(5)
    source = [(WRITTEN_S - DAY_S + 60 * i, round(
        20 + math.sin(i / 200) + draws.gauss(0, 0.4 if 1000 <= i < 1100 else 0.01), 2))
        for i in range(1200)]
    save(work / "in.csv",
         "time,temp\n" + "".join(f"{at},{temp:.2f}\n" for at, temp in source))
    (out / "links").mkdir()
    senders = {"roof": ["--bound", "0,3"],
               "shed": ["--bound", "0,1", "--one-way", "--wait", 3, "--heartbeat", 240]}
    datagrams = []
    with Receiver(BUILD, work, out / "links") as site:
        send = "stream", "send", "in.csv", "--view", "f64"
        qres(site, *send, *senders["roof"], "-o", out / "storm.qst")
        for device, options in senders.items():
            process = subprocess.Popen(
                [BUILD / "qres", *send, "--pace", "2", "--device", device,
                 "--link", out / f"links/{device}.link",
                 "--udp", f"127.0.0.1:{site.sender.getsockname()[1]}",
                 *map(str, options)], cwd=work)
            datagrams += iter(lambda: site.sender.recv(2048).hex(), "")
            assert process.wait() == 0
            site.sender.settimeout(0.1)
            with suppress(TimeoutError):  # the end is announced several times
                while True:
                    site.sender.recv(2048)
            site.sender.settimeout(60)
        site.listen(WRITTEN_S)
        site.send(datagrams)
        assert "storm" in [alert[0] for alert in site.alerts()], site.log
        site.stop()
        rows = site.query("weather")
    for device, bound in ("roof", 3), ("shed", 1):
        values = [float(row.split(",")[2]) for row in rows if f",{device}," in row]
        for value, (_, exact) in zip(values, source, strict=True):
            assert abs(value - exact) <= bound + 1e-9, (device, value, exact)
    save(out / "streams.json.gz", {"datagrams": datagrams, "rows": rows})


# ---- committee swarms -------------------------------------------------------


class NewSwarm(SteppedSwarm):
    """A swarm that is created at WRITTEN_S, and stored in `out`."""

    def __init__(self, work, out, nodes, *options):
        super().__init__(BUILD, work / out.name, nodes, "--faults=1",
                         f"--round={STEP_S}", *options)
        self.out, self.answers = out, {}
        self.environment["QRES_CLOCK"] = (
            f"{self.start_us // 10**6},{self.origin_s},{self.speed}")

    def create(self, _, directory, nodes, *options):
        self.environment["QRES_CLOCK"] = f"{int(time.time())},{WRITTEN_S},1"
        self.qres("swarm", "init", "fleet", f"--nodes={nodes}", *options)
        join = (directory / "fleet/node-01.join").read_bytes()
        self.origin_s = struct.unpack_from("<Q", join, 112)[0] // 10**6
        if self.directory.name == "projected":
            self.qres("swarm", "add", "fleet")
        return "", Policy(*struct.unpack_from("<QI4H", join, 120))

    def note_budgets(self, name, numbers):
        keys = "epsilon", "delta", "spent_epsilon", "releases", "releases_left"
        self.answers[name] = {
            number: {key: self.node(number)["privacy"][key] for key in keys}
            for number in numbers}

    def freeze(self):
        """Copies the files of the idle members, as a crash would leave them."""
        pass_step(self)  # models are saved periodically
        model, policy = self.get(1, MODEL), self.get(1, f"{MODEL}/policy")
        del model["digest"]  # it depends on the swarm ID
        for key in "step", "current", "sent_bytes":
            policy.pop(key, None)
        self.answers |= {"members": len(self.members), "model": model, "policy": policy,
                         "killed_s": self.origin_s + int(self.now_s)}
        shutil.copytree(self.directory / "fleet", self.out / "fleet",
                        ignore=shutil.ignore_patterns("*.join", "*.key"))
        for number in self.members:
            join = (self.directory / f"fleet/node-{number:02}.join").read_bytes()
            (self.out / f"fleet/node-{number:02}.blank").write_bytes(
                with_checksum(join[:8] + bytes(32) + join[40:]))
            shutil.copytree(next(self.directory.glob(f"state{number}/swarm/*")),
                            self.out / f"member{number}")
        for path in filter(Path.is_file, self.out.rglob("*")):
            for join in self.directory.glob("fleet/*.join"):
                assert join.read_bytes()[8:40] not in path.read_bytes(), path

    def __exit__(self, kind, *rest):
        super().__exit__(kind, *rest)
        if kind is None:
            save(self.out / "answers.json", self.answers)


def swarms(work, out):
    """Each is stored after training, and then takes the step that its case repeats."""
    with NewSwarm(work, out / "projected", 4, "--coefficients=16", "--bits=8",
                  f"--model={STORED}/python/weights.npz") as swarm:
        swarm.reserve_ports(1)
        for number in range(1, 6):
            swarm.start(number)
        swarm.advance(0.98 * STEP_S)
        for seed in 1, 2:
            train(swarm, make_changes(swarm.members, 16, seed))
        swarm.freeze()
        shutil.copy(export_model(swarm, 1), swarm.out)
        model = train(swarm, make_changes(swarm.members, 16, 3))
        swarm.answers["next coefficients"] = model["coefficients"]

    with NewSwarm(work, out / "private", 4, "--vector=4") as swarm:
        for number in swarm.numbers:
            swarm.start(number, *BUDGETS.get(number, ()))
        swarm.advance(0.98 * STEP_S)
        train(swarm, make_changes(swarm.numbers, 4, 1))
        swarm.note_budgets("budgets", BUDGETS)
        swarm.freeze()
        train(swarm, make_changes((1, 3, 4), 4, 2))
        swarm.note_budgets("next budgets", BUDGETS)

    with NewSwarm(work, out / "masked", 5, "--vector=2", "--epsilon=8",
                  "--releases=2") as swarm:
        for number in swarm.numbers:
            swarm.start(number, "--privacy", "8")
        swarm.advance(0.98 * STEP_S)
        train(swarm, make_changes(swarm.numbers, 2, 1))
        swarm.note_budgets("budgets", swarm.numbers)
        swarm.freeze()
        train(swarm, make_changes(swarm.numbers, 2, 2))
        swarm.note_budgets("next budgets", swarm.numbers)


def main():
    for part in files, settings, upgraded, alerts, predictive, swarms:
        if part.__name__ in sys.argv[4:] or not sys.argv[4:]:
            (OUT / part.__name__).mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory() as work:
                part(Path(work), OUT / part.__name__)


if __name__ == "__main__":
    main()

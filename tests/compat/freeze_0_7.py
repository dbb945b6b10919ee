#!/usr/bin/env python3
"""freeze_0_7.py: records how qres and qresd 0.7 wrote parts of released/0.7/stored.

Usage: freeze_0_7.py BUILD SOURCE OUT [PART...], with the build and the source tree of
commit 297780466. Each part becomes a directory in OUT. Requires NumPy and Mosquitto.
Never replace the stored directories: later files prove nothing about released ones.
"""

import sys
import tarfile
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
from committee_keys import update_trailer
from features_0_4 import write_private
from freeze_0_4 import BUILD, OUT, save
from freeze_0_5 import files, pack
from join_keys import blake3, rekey, with_checksum
from outages_0_7 import HOUSE, HUB, ROOMS, WIRED, Watcher
from site_0_4 import HANG_LIMIT_S, assert_same, free_ports
from site_0_7 import WRITTEN_S
from swarms_0_6 import (
    BLANK_PORT,
    MODEL,
    RecorderGroup,
    complete_join_file,
    public_secret,
)
from swarms_0_7 import ExtendedSwarm
from test_released_entities import HUB as ENTITY_HUB
from test_released_entities import STATES, Broker, Subscriber, publish

BOOT_ID = b"00000000-0000-4000-8000-000000000007"
HISTORY_KEYS = ("applied_steps", "digest", "contributors", "loss", "metrics")
POLICY_KEYS = ("bits", "fraction_bits", "weights", "coefficients", "projection", "seed",
               "initial", "gain", "momentum", "norm", "step_seconds", "early_steps",
               "deadline_seconds", "extended", "weighted", "masked")


def crash(recorder, out, counts, **more):
    """`counts` are those of the active alerts and of the incidents that were sent."""
    active = recorder.active()
    recorder.kill()
    calls = recorder.take_calls()
    assert_same([len(active["alerts"]), sum(call[0] == "incident" for call in calls)],
                counts)
    assert abs(recorder.now_s - WRITTEN_S) < 60, recorder.now_s
    pack(recorder, out / "state.tar.xz")
    save(out / "alerts.json", {"active": active, "calls": calls, **more})


def offline(work, out):
    """After two hours, the cellar, the attic and the boiler stop, 40 minutes apart."""
    with Watcher(BUILD, work, WRITTEN_S - 4 * 3600) as recorder:
        recorder.start()
        recorder.live(120, HOUSE)
        recorder.live(40, (*ROOMS[:3], "boiler"))
        (cellar,) = recorder.active()["incidents"]
        path = f"/api/v1/alerts/{cellar['id']}/acknowledge"
        assert recorder.request("POST", path, "").status == 204
        recorder.live(40, (*ROOMS[:2], "boiler"))
        recorder.live(40, ROOMS[:2])
        crash(recorder, out, [3, 3])


def outage(work, out):
    """After two hours, four devices of a hub stop, while two others continue."""
    with Watcher(BUILD, work, WRITTEN_S - 160 * 60) as recorder:
        recorder.start()
        recorder.live(120, WIRED + HUB)
        recorder.live(40, WIRED)
        crash(recorder, out, [4, 1])


def entities(work, out):
    """A freezer fails, then a hub of three, and a tank two minutes before the crash."""
    with (Broker(work) as broker,
          Subscriber(work, WRITTEN_S - 52 * 60, broker) as recorder):
        recorder.start()
        publish(broker, STATES)
        recorder.wait(10)
        for names in ("sensor.freezer",), ENTITY_HUB:
            publish(broker, dict.fromkeys(names, "unavailable"))
            recorder.wait(20)
        recorder.advance(int(recorder.now_s) + 1)
        pending_ms = int(recorder.now_s) * 1000
        publish(broker, {"sensor.tank": "unavailable"})
        recorder.wait(2)
        crash(recorder, out, [4, 2], pending_ms=pending_ms)


class NewSwarm(ExtendedSwarm):
    """The swarm `rounded`: 4 bits, and otherwise the defaults of `swarm create`."""

    def __init__(self, work, out):
        RecorderGroup.__init__(self, BUILD, work)
        self.name, self.initial = "rounded", out / "initial.npz"
        self.made = {"history keys": HISTORY_KEYS}
        self.numbers, self.udp, self.http = range(1, 4), free_ports(3), {}
        self.environment["QRES_CLOCK"] = f"{int(time.time())},{WRITTEN_S},1"
        self.qres("swarm", "create", "rounded", "--members=3", "--bits=4",
                  "--model", self.initial)
        (out / "rounded").mkdir()
        for number in self.numbers:
            join = (work / f"rounded/node-{number:02}.join").read_bytes()
            join = rekey(join, BLANK_PORT, blake3(b"public test key of the authority"),
                         public_secret(join))[0]
            blank = with_checksum(join[:8] + bytes(32) + join[40:])
            (out / f"rounded/node-{number:02}.blank").write_bytes(blank)
            write_private(work / f"rounded-{number}.join",
                          complete_join_file(blank, self.udp[0]))

    def pack(self, path):
        def anonymize(entry):
            entry.uname = entry.gname = ""
            return None if entry.name.endswith("/run") else entry

        for file in self.directory.glob("rounded-*/swarm/*/submission"):
            old = file.read_bytes()
            file.write_bytes(update_trailer(old, old[:56] + BOOT_ID + old[92:]))
        with tarfile.open(path, "w:xz") as archive:
            for name in (f"rounded-{number}" for number in self.numbers):
                archive.add(self.directory / name, name, filter=anonymize)


def four_bits(work, out):
    """Three members train 100 weights for four steps. Member N has the weight N."""
    def change(number, step):
        return {name: np.sin(np.arange(array.size) * number + step).reshape(array.shape)
                / 4 + number / 8 for name, array in model.items()}

    def add(weights, changes):
        return {name: weights[name] + changes[name] for name in weights}

    def mean(step, numbers):
        return {name: np.average([change(n, step)[name] for n in numbers], 0, numbers)
                for name in model}

    def submit(number, step):
        np.savez(work / f"{number}.npz", **add(model, change(number, step)))
        swarm.qres("swarm", "average", f"{number}.npz", "--model", swarm.initial,
                   "--base=global.npz", "--force", "-o", f"new-{number}.npz",
                   f"--examples={10 * number}", f"--loss={number / step}",
                   f"--metric=accuracy={number / 4}", swarm.url(number),
                   f"--timeout={HANG_LIMIT_S}")

    model = {"w": np.arange(96).reshape(4, 24) / 7, "b": np.zeros(4)}
    # A change is below 0.625, so its 15 levels are under 0.1 apart.
    tolerance, answers = 0.1, {}
    for path in out / "initial.npz", work / "global.npz":
        np.savez(path, **model)
    with ThreadPoolExecutor(3) as pool, NewSwarm(work, out) as swarm:
        began = time.monotonic()
        for number in swarm.numbers:
            swarm.start(number)
        for step in range(1, 5):
            for number in swarm.numbers:  # the step then waits for each of them
                swarm.request(number, f"{MODEL}/trainer?state=working", "")
            list(pool.map(submit, swarm.numbers, [step] * 3))
            models = swarm.wait_for_models(step)
            assert_same(models[0]["contributors"], [1, 2, 3])
            (work / "global.npz").unlink()
            answers[f"model {step}"] = swarm.export_bits(swarm.url(1))
            exact = add(model, mean(step, [1, 2, 3]))
            model = dict(np.load(work / "global.npz"))
            error = max(abs(model[name] - exact[name]).max() for name in model)
            assert 0.001 < error < tolerance, error
        policy = swarm.get(1, f"{MODEL}/policy")
        assert_same(policy, {"bits": 4, "extended": True})
        answers = {"model 2": answers["model 2"], "model 4": answers["model 4"],
                   "digests": [each["digest"] for each in models],
                   "history": swarm.history(swarm.url(1)),
                   "policy": {key: policy[key] for key in POLICY_KEYS}}
        time.sleep(3)  # for the members to save their newest model
        for number in swarm.numbers:
            swarm.kill(number)
    swarm.pack(out / "rounded/states.tar.xz")
    for number in 1, 2:
        np.savez(out / f"rounded/trained-{number}.npz", **add(model, change(number, 5)))
    fifth = add(model, mean(5, [1, 2]))
    save(out / "answers.json", {f"rounded {key}": answers[key] for key in answers})
    save(out / "made.json", {"rounded": {
        "ports": swarm.udp, "killed": int(WRITTEN_S + time.monotonic() - began),
        "history keys": HISTORY_KEYS, "continue": [1, 2], "examples": [1, 2],
        "tolerance": tolerance,
        "model 5": {name: fifth[name].ravel().tolist() for name in fifth}}})


def main():
    for part in files, offline, outage, entities, four_bits:
        if part.__name__ in sys.argv[4:] or not sys.argv[4:]:
            (OUT / part.__name__).mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory() as work:
                part(Path(work), OUT / part.__name__)


if __name__ == "__main__":
    main()

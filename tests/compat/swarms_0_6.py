"""swarms_0_6.py: cases for the model histories and private releases of release 0.6.

The members' secrets are hashes of public words, and protect nothing. The members had
them from their first start, so their stored signatures are tested unchanged.
"""

import json
import re
import shutil
import struct
import sys
import time
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "daemon"))

from committee_keys import LOOPBACK, update_copy, update_trailer
from features_0_4 import write_private
from join_keys import blake3
from recorder_group import RecorderGroup
from site_0_4 import HANG_LIMIT_S, free_ports, load, unpack, wait_until
from site_0_6 import STORED, expect
from swarms_0_5 import assert_close
from vector_swarm import MODEL, Swarm

BLANK_PORT = 25000  # of the contact in the stored join files
WEIGHTS = STORED / "python/weights.npz"
SUMS = STORED / "swarms/sums/initial.npz"


def address(port):
    return LOOPBACK + struct.pack(">H", port)


def public_secret(join):
    return blake3(b"public test key of member " + join[320:328])


def complete_join_file(blank, port):
    """Inserts the secret and the contact's port (spec/join_file.md)."""
    if blank[4] == 4:  # it wraps another version
        inner = complete_join_file(blank[12:-4], port)
        return update_trailer(blank, blank[:12] + inner + blank[-4:])
    rest = blank[40:].replace(address(BLANK_PORT), address(port))
    rest = rest.replace(b"localhost:%d" % BLANK_PORT, b"localhost:%d" % port)
    return update_trailer(blank, blank[:8] + public_secret(blank) + rest)


class CreatedSwarm(Swarm):
    """The swarm in swarms/NAME, five minutes after its members were killed."""

    def __init__(self, build, work, name, stored=STORED / "swarms"):
        RecorderGroup.__init__(self, build, work)
        self.skip_syncs()
        self.name, self.made = name, load("made.json", stored)[name]
        self.numbers = range(1, len(self.made["ports"]) + 1)
        self.udp, self.http = free_ports(len(self.numbers)), {}
        now_s = self.made["killed"] + 300
        self.environment["QRES_CLOCK"] = f"{int(time.time())},{now_s},1"
        unpack(stored / f"{name}/states.tar.xz", work)
        for number in self.numbers:
            blank = (stored / f"{name}/node-{number:02}.blank").read_bytes()
            write_private(work / f"{name}-{number}.join",
                          complete_join_file(blank, self.udp[0]))
        for path in work.glob(f"{name}-*/swarm/*/model.[01]"):
            if copy := path.read_bytes():
                path.write_bytes(update_copy(copy, self.replace_ports))
        # With a time other than that of its file, a budget counts as a restored backup.
        for path in work.glob(f"{name}-*/swarm/*/budget"):
            old, now = path.read_bytes(), struct.pack("<Q", int(time.time()))
            path.write_bytes(update_trailer(old, old[:48] + now + old[56:]))

    def replace_ports(self, data):
        moved = {address(old): address(new)
                 for old, new in zip(self.made["ports"], self.udp, strict=True)}
        return re.sub(b"|".join(map(re.escape, moved)), lambda old: moved[old[0]], data)

    def arguments(self, number):
        state = f"{self.name}-{number}"
        return ["--state", state, "--join", f"./{state}.join",
                "--listen", f"127.0.0.1:{self.udp[number - 1]}"]

    def url(self, number):
        return f"--url=http://127.0.0.1:{self.http[number]}"

    def history(self, source):
        keys = "applied_steps", "digest", "contributors", "loss"
        report = json.loads(self.qres("swarm", "history", "--json", source))
        return [[model[key] for key in keys] for model in report["models"]]

    def export(self, initial, *source):
        self.qres("swarm", "model", "--model", initial, "-o", "global.npz", *source)
        return read_floats(self.directory / "global.npz")

    def wait_for_models(self, steps):
        """Each member's model. All must be the same, and have `steps` applied steps."""
        wait_until(lambda: all(
            self.request(number, MODEL)[1].get("applied_steps", 0) >= steps
            for number in self.numbers), lambda: self.log(1))
        models = [self.get(number, MODEL) for number in self.numbers]
        assert {(model["applied_steps"], model["digest"]) for model in models} == {
            (steps, models[0]["digest"])}, models
        return models


def read_floats(path):
    """The values of each array of an .npz file."""
    arrays = {}
    with zipfile.ZipFile(path) as archive:
        for name in archive.namelist():
            header, _, data = archive.read(name)[10:].partition(b"\n")
            kind = "<f" if b"<f4" in header else "<d"
            arrays[name[:-4]] = [value for value, in struct.iter_unpack(kind, data)]
    return arrays


def stopped_members(build, work):
    """They list their history, and export an earlier model with its statistics."""
    with CreatedSwarm(build, work, "trial") as swarm:
        for number in swarm.numbers:
            expect("history", swarm.history(f"--state=trial-{number}"))
            swarm.qres("check", f"--state=trial-{number}")
        expect("model 3", swarm.export(WEIGHTS, "--state=trial-2", "--applied-steps=3"))


def created_swarm(build, work):
    """After a reboot, the members keep their six models and train the seventh."""
    def average(number):
        # The first change after a power failure may be dropped as a possible retry.
        for _ in range(2):
            swarm.qres("swarm", "average", STORED / "swarms/trial/trained.npz",
                       "--model", WEIGHTS, "--base=global.npz", "--force", "-o",
                       f"{number}.npz", swarm.url(number), f"--timeout={HANG_LIMIT_S}")
            model = read_floats(work / f"{number}.npz")
            if model["fc.bias"] != base["fc.bias"]:
                break
        return [round(value, 3) for value in model["fc.weight"] + model["fc.bias"]]

    with ThreadPoolExecutor(2) as pool, CreatedSwarm(build, work, "trial") as swarm:
        for number in swarm.numbers:
            swarm.start(number)
        expect("digests", [swarm.get(n, MODEL)["digest"] for n in swarm.numbers])
        expect("history", swarm.history(swarm.url(3)))
        expect("model 6", base := swarm.export(WEIGHTS, swarm.url(1)))
        # A step requires two changes, so neither can be too late for it.
        expect("model 7", list(pool.map(average, (1, 2))))
        swarm.wait_for_models(7)


def private_sums(build, work):
    """The step uses the stored releases, also that of a member that lost its state."""
    with CreatedSwarm(build, work, "sums") as swarm:
        shutil.rmtree(work / "sums-4")
        for number in swarm.numbers:
            swarm.start(number)
        expect("budgets", [swarm.node(number)["privacy"] for number in swarm.numbers])
        assert [model["members"] for model in swarm.wait_for_models(1)] == [4] * 4
        # Rounding moves a value by about 0.1, and one member's new noise by about 1.5.
        sums = swarm.export(SUMS, swarm.url(1))["arr_0"]
        assert_close(sums, swarm.made["model"], 0.4)
        expect("budgets", [swarm.node(number)["privacy"] for number in swarm.numbers])


CASES = (stopped_members,)
SLOW_CASES = (created_swarm, private_sums)

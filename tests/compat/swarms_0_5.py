"""swarms_0_5.py: cases for the committee swarms and privacy budgets of release 0.5.

freeze_0_5.py describes how they were written. The cases advance the members' clock, so
neither the date nor the load of the machine affects them.
"""

import json
import struct
import sys
import zipfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "daemon"))

from committee_keys import CommitteeKeys
from site_0_4 import assert_same
from site_0_5 import STORED, load
from stepped_swarm import Policy, SteppedSwarm
from vector_swarm import MODEL

STEP_S = 3600
# Member 1 has spent one of two releases, and member 2 its only one.
BUDGETS = {1: ("--privacy", "8", "--privacy-releases", "2"),
           2: ("--privacy", "2", "--privacy-releases", "1")}


class StoredSwarm(SteppedSwarm):
    """The swarm in swarms/NAME, `steps` steps after its members were killed."""

    def __init__(self, build, work, name, steps=1):
        self.stored = STORED / "swarms" / name
        self.answers = load(f"swarms/{name}/answers.json")
        super().__init__(build, work / "s", self.answers["members"])
        now_s = self.answers["killed_s"] + steps * STEP_S
        self.environment["QRES_CLOCK"] = (
            f"{self.start_us // 10**6},{now_s},{self.speed}")

    def create(self, _, directory, *__):
        keys = CommitteeKeys(self.stored, self.udp)
        keys.restore(directory)
        return "", Policy(*struct.unpack_from("<QI4H", keys.joins[1], 120))

    def resume(self, number, *options):
        """Starts a member, which must have the stored model and policy."""
        self.start(number, *options)
        assert_same(self.get(number, MODEL), self.answers["model"], "model")
        assert_same(self.get(number, f"{MODEL}/policy"), self.answers["policy"],
                    "policy")

    def check_budgets(self, key):
        for number, budget in self.answers[key].items():
            assert_same(self.node(int(number))["privacy"], budget, f"{key}.{number}")


def assert_close(found, expected, tolerance):
    assert all(abs(a - b) <= tolerance for a, b in zip(found, expected, strict=True)), (
        found, expected)


def submit(swarm, number, change):
    """Returns the HTTP status: 504 if the change is pending, 409 if it is refused."""
    initial = swarm.get(number, f"{MODEL}/policy")["initial"]
    body = json.dumps({"change": change, "initial": initial, "error": 0.25})
    status = swarm.request(number, f"{MODEL}?timeout=0", body)[0]
    # A repeated change first collects the result of the earlier submission.
    if status == 200:
        status = swarm.request(number, f"{MODEL}?timeout=0", body)[0]
    return status


def pass_step(swarm):
    swarm.settle(swarm.controls)  # requests may have set timers
    swarm.advance(swarm.now_s + swarm.round_s)


def train(swarm, changes):
    """Returns the next step's model, which all members must have."""
    before = swarm.request(min(changes), MODEL)[1].get("step", -1)
    for number, change in changes.items():
        assert submit(swarm, number, change) == 504, swarm.log(number)
    pass_step(swarm)
    model, *others = (swarm.get(number, MODEL) for number in swarm.members)
    assert model["step"] > before and model["contributors"] == sorted(changes), model
    assert all(other["digest"] == model["digest"] for other in others), (model, others)
    return model


def make_changes(numbers, count, seed):
    return {number: [((i + seed) % 5 - 2 + number / 8) / 32 for i in range(count)]
            for number in numbers}


def export_model(swarm, number):
    """The path of an .npz file with the weights of the member's model."""
    swarm.qres("swarm", "model", "--model", str(STORED / "python/weights.npz"),
               "--url", f"http://127.0.0.1:{swarm.http[number]}", "-o", "global.npz")
    return swarm.directory / "global.npz"


def read_arrays(path):
    """The bytes of each array of an .npz file, without its header."""
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name).partition(b"\n")[2]
                for name in archive.namelist()}


def committee_model(build, work):
    """The model, its projection and its momentum survive, and a new node can join."""
    with StoredSwarm(build, work, "projected") as swarm:
        for number in swarm.numbers:
            swarm.resume(number)
        assert read_arrays(export_model(swarm, 1)) == read_arrays(
            swarm.stored / "global.npz")
        # Only the records of the authority show that number 5 was issued.
        (swarm.directory / "fleet/node-05.join").unlink()
        swarm.qres("swarm", "add", "fleet")
        swarm.reserve_ports(1)
        swarm.start(6)
        pass_step(swarm)
        assert_same(swarm.get(6, MODEL), swarm.answers["model"], "fetched model")
        model = train(swarm, make_changes(swarm.numbers, 16, 3))
        # The tolerance is for rounding. The momentum alone adds up to 80,000 units.
        assert_close(model["coefficients"], swarm.answers["next coefficients"], 5000)


def stopped_member(build, work):
    """A join file supplies the training policy, which the state lacks."""
    with StoredSwarm(build, work, "projected") as swarm:
        words = ("swarm", "model", "--state", "state1", "-o", "global.npz",
                 "--model", str(STORED / "python/weights.npz"))
        assert "add --join" in swarm.run("qres", *words).stderr
        swarm.qres(*words, "--join", "fleet/node-02.join")
        assert read_arrays(swarm.directory / "global.npz") == read_arrays(
            swarm.stored / "global.npz")


def committee_votes(build, work):
    """Members that have lost their model do not vote again in its step."""
    with StoredSwarm(build, work, "projected", steps=-2) as swarm:
        for path in swarm.directory.glob("state*/swarm/*/model.*"):
            path.unlink()
        for number, change in make_changes(swarm.numbers, 16, 4).items():
            swarm.start(number)
            assert submit(swarm, number, change) == 504
        pass_step(swarm)
        for number in swarm.numbers:
            assert swarm.request(number, MODEL)[0] == 404


def privacy_budgets(build, work):
    """A spent budget stays spent, and a partly spent one allows only its remainder."""
    with StoredSwarm(build, work, "private") as swarm:
        for number in swarm.numbers:
            swarm.resume(number, *BUDGETS.get(number, ()))
        swarm.check_budgets("budgets")
        assert submit(swarm, 2, [0.5] * 4) == 409
        pass_step(swarm)
        train(swarm, make_changes((1, 3, 4), 4, 2))
        swarm.check_budgets("next budgets")
        assert submit(swarm, 1, [0.5] * 4) == 409


def shared_noise(build, work):
    """A masked swarm keeps its roster, and takes the last step of its budget."""
    with StoredSwarm(build, work, "masked") as swarm:
        for number in swarm.numbers:
            swarm.resume(number, "--privacy", "8")
        swarm.check_budgets("budgets")
        pass_step(swarm)
        train(swarm, make_changes(swarm.numbers, 2, 2))
        swarm.check_budgets("next budgets")
        for number in swarm.numbers:
            assert submit(swarm, number, [0.5] * 2) == 409


CASES = (committee_model, stopped_member, committee_votes, privacy_budgets,
         shared_noise)

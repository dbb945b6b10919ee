"""swarms_0_7.py: cases for the exact, masked and 4-bit swarms of release 0.7.

Each has three members, which were killed after four steps. Their keys are derived
from public words, as swarms_0_6.py describes.
"""

import json
from concurrent.futures import ThreadPoolExecutor

from site_0_4 import HANG_LIMIT_S, assert_same
from site_0_7 import ANSWERS, STORED, load
from swarms_0_5 import assert_close
from swarms_0_6 import MODEL, CreatedSwarm, read_floats

DIRECTORIES = {"exact": STORED / "swarms", "masked": STORED / "swarms",
               "rounded": STORED / "four_bits"}


class ExtendedSwarm(CreatedSwarm):
    def __init__(self, build, work, name):
        self.stored = DIRECTORIES[name]
        super().__init__(build, work, name, self.stored)
        self.initial = self.stored / "initial.npz"
        self.answers = load("four_bits/answers.json") if name == "rounded" else ANSWERS

    def expect(self, key, found):
        assert_same(found, self.answers[f"{self.name} {key}"], f"{self.name} {key}")

    def history(self, source):
        report = json.loads(self.qres("swarm", "history", "--json", source))
        return [{key: model.get(key) for key in self.made["history keys"]}
                for model in report["models"]]

    def export_bits(self, *source):
        """Writes global.npz, and returns its weights in hexadecimal."""
        return {name: [value.hex() for value in values]
                for name, values in self.export(self.initial, *source).items()}

    def average(self, number):
        """Submits the member's stored weights, and returns the next model."""
        base = read_floats(self.directory / "global.npz")
        # The first change after a power failure may be dropped as a possible retry.
        for _ in range(2):
            self.qres("swarm", "average",
                      self.stored / f"{self.name}/trained-{number}.npz",
                      "--model", self.initial, "--base=global.npz", "--force",
                      f"--examples={10 * self.made['examples'][number - 1]}",
                      "-o", f"{number}.npz", self.url(number),
                      f"--timeout={HANG_LIMIT_S}")
            if (model := read_floats(self.directory / f"{number}.npz")) != base:
                break
        return model

    def resume(self):
        """Starts the members, which must have their four models and train the fifth."""
        for number in self.numbers:
            self.start(number)
        self.expect("digests", [self.get(n, MODEL)["digest"] for n in self.numbers])
        self.expect("history", self.history(self.url(3)))
        self.expect("model 4", self.export_bits(self.url(1)))
        # The step requires all these changes, so none can be too late for it.
        with ThreadPoolExecutor(len(self.numbers)) as pool:
            models = list(pool.map(self.average, self.made["continue"]))
        for model in models:
            assert model == models[0], models
        for name, expected in self.made["model 5"].items():
            assert_close(models[0][name], expected, self.made["tolerance"])
        self.wait_for_models(5)


def stopped_members(build, work):
    """They list their history, with metrics, and export an earlier model exactly."""
    for name in DIRECTORIES:
        (work / name).mkdir()
        with ExtendedSwarm(build, work / name, name) as swarm:
            for number in swarm.numbers:
                swarm.expect("history", swarm.history(f"--state={name}-{number}"))
                swarm.qres("check", f"--state={name}-{number}")
            swarm.expect("model 2",
                         swarm.export_bits(f"--state={name}-2", "--applied-steps=2"))


def exact_swarm(build, work):
    """The fifth step is the weighted mean in binary64."""
    with ExtendedSwarm(build, work, "exact") as swarm:
        swarm.resume()


def masked_swarm(build, work):
    """Members keep the weight of their first step (spec/masked_groups.md 5)."""
    with ExtendedSwarm(build, work, "masked") as swarm:
        swarm.resume()


def four_bit_swarm(build, work):
    """The signed policy still applies, whatever the defaults of new swarms are."""
    with ExtendedSwarm(build, work, "rounded") as swarm:
        swarm.resume()
        for number in swarm.numbers:
            swarm.expect("policy", swarm.get(number, f"{MODEL}/policy"))


CASES = (stopped_members,)
SLOW_CASES = (exact_swarm, masked_swarm, four_bit_swarm)

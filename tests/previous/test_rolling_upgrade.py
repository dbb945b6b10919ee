#!/usr/bin/env python3
"""test_rolling_upgrade.py: a swarm of the previous release is upgraded while it runs.

Usage: test_rolling_upgrade.py BUILD [CASE...]. Prints TAP. The previous release
creates each swarm, whose members are then replaced one at a time. It is built from
git, unless QRES_PREVIOUS_BUILD names a directory with its programs.
"""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "daemon"))

import numpy as np
from harness import BUILD, NAMES, swarm_directory, tap
from release_tree import RELEASE, extract
from stepped_swarm import SteppedSwarm
from vector_swarm import MODEL, Swarm, calm_readings, post_rows, wait_until

MEMBERS = 4
GOSSIP_MEMBERS = 5  # the fewest that form a model
WEIGHTS = 200
CHANGES = np.array([[(i % 5 - 2 + member / 4) / 32 for i in range(WEIGHTS)]
                    for member in range(MEMBERS)], "float32")
STEPS_MAX = 8  # until all members have a model that counts every change
# The options of `swarm create`, and the largest error of a step's mean.
POLICIES = {
    "exact": ((), 1e-6),
    "4_bits": (("--bits=4",), 0.01),
    "masked": (("--masked",), 0.01),
    "untrusted": (("--untrusted",), 0.01),
    "microcontrollers": (("--microcontrollers",), 0.01),
}


class CreatedSwarm(SteppedSwarm):
    creation = ("create", "fleet", "--members")

    def pass_step(self):
        self.settle(self.controls)  # requests may have set timers
        self.advance(self.now_s + self.round_s)

    def call(self, number, action, *words):
        """Runs the `qres swarm` of the member's own release."""
        qres = Path(self.members[number].args[0]).with_name("qres")
        return self.run(qres, "swarm", action, *words, "--model=fleet/initial.npz",
                        f"--url=http://127.0.0.1:{self.http[number]}", "--force",
                        "-o", "model.npz")

    def export(self, number):
        done = self.call(number, "model")
        assert done.returncode == 0, done.stderr
        return np.load(self.directory / "model.npz")["w"]

    def submit(self, number, base, change):
        """Leaves the change pending, because time stands still meanwhile."""
        np.savez(self.directory / "base.npz", w=base)
        np.savez(self.directory / "trained.npz", w=base + change)
        for _ in range(2):  # the first call can collect the previous step's result
            done = self.call(number, "average", "trained.npz", "--base=base.npz",
                             "--timeout=0")
            if done.returncode != 0:
                break
        assert done.returncode == 1, done

    def train_all(self, base):
        """Submits a change on each member. Returns the digest of the next model."""
        before = self.get(1, f"{MODEL}/policy")["applied_steps"]
        for number in self.numbers:
            self.submit(number, base, CHANGES[number - 1])
        for _ in range(STEPS_MAX):
            self.pass_step()
            model, *others = (self.request(n, MODEL)[1] for n in self.numbers)
            if model.get("applied_steps", 0) > before and all(
                    other.get("digest") == model["digest"] for other in others):
                assert model["applied_steps"] == before + 1, model
                assert model["contributors"] == [*self.numbers], model
                return model["digest"]
        raise AssertionError(f"no common model after {STEPS_MAX} steps: {self.log(1)}")


def build_release(tree):
    """Without optimisation, because compiling takes longer than the cases."""
    extract(RELEASE, tree)
    for words in (["-S", ".", "-B", "build", "-GNinja", "-DBUILD_TESTING=OFF",
                   "-DQRES_JOIN_SOURCES=ON", "-DQRES_CCACHE=ON",
                   "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-w"],
                  ["--build", "build", "-t", "qresd", "qres"]):
        done = subprocess.run(["cmake", *words], cwd=tree, capture_output=True,
                              text=True)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr
    return tree / "build"


def training_continues(old, options, tolerance, directory):
    """After each upgrade, the model is kept, and the next step adds the mean change."""
    initial, weights = directory.with_name("initial.npz"), np.zeros(WEIGHTS, "float32")
    np.savez(initial, w=weights)
    with CreatedSwarm(old, directory, MEMBERS, f"--model={initial}", "--round", "3600",
                      *options, contacts=MEMBERS) as swarm:
        for number in swarm.numbers:
            swarm.start(number, qresd=old / "qresd")
        swarm.advance(0.98 * swarm.round_s)
        digest = swarm.train_all(weights)
        swarm.build = BUILD
        for number in swarm.numbers:
            weights = swarm.export(number)
            swarm.pass_step()
            swarm.kill(number)
            swarm.start(number)
            assert swarm.get(number, MODEL)["digest"] == digest
            swarm.pass_step()
            digest = swarm.train_all(weights)
            np.testing.assert_allclose(swarm.export(number) - weights,
                                       CHANGES.mean(axis=0), atol=tolerance)


def gossip_averages_continue(old, directory):
    with Swarm(old, directory, GOSSIP_MEMBERS, "--vector", str(WEIGHTS),
               "--aggregation", "mean", "--no-freshness", speed=4) as swarm:
        def average(offset):
            model = swarm.average({n: [offset + n] * WEIGHTS for n in swarm.numbers})
            mean = offset + (GOSSIP_MEMBERS + 1) / 2
            assert model["weights"] == [mean] * WEIGHTS, model
            return model

        swarm.build = BUILD
        for number in swarm.numbers:
            swarm.start(number, qresd=old / "qresd")
        model = average(0)
        for number in swarm.numbers:
            swarm.stop(number)
            swarm.start(number)
            assert swarm.get(number, MODEL)["weights"] == model["weights"]
            model = average(number)


def stream_learners_agree(old, directory):
    """After each upgrade, all members reach a new model with an update of each."""
    with Swarm(old, directory, GOSSIP_MEMBERS, speed=2) as swarm:
        digests = set()

        def start(number, qresd=None):
            swarm.start(number, "--post", "x", qresd=qresd)
            post_rows(swarm, number, calm_readings(number, 500))

        def find_new_digest():
            nodes = [swarm.node(number) for number in swarm.numbers]
            assert not any(node["banned"] for node in nodes), nodes
            return (len({(node["round"], node["model"]) for node in nodes}) == 1
                    and all(node["authors"] == GOSSIP_MEMBERS for node in nodes)
                    and nodes[0]["model"] not in digests and nodes[0]["model"])

        swarm.build = BUILD
        for number in swarm.numbers:
            start(number, old / "qresd")
        for number in swarm.numbers:
            digests.add(wait_until(find_new_digest, "equal digests"))
            swarm.stop(number)
            start(number)
        wait_until(find_new_digest, "equal digests")


def main():
    with tap.temporary_directory() as tree:
        given = os.environ.get("QRES_PREVIOUS_BUILD")
        old = Path(given).resolve() if given else build_release(tree)
        cases = [(name, partial(training_continues, old, *policy))
                 for name, policy in POLICIES.items()]
        cases += [(case.__name__, partial(case, old))
                  for case in (gossip_averages_continue, stream_learners_agree)]
        return tap.run(cases, NAMES, fixture=swarm_directory)


if __name__ == "__main__":
    sys.exit(main())

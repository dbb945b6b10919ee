#!/usr/bin/env python3
"""test_swarm_create.py: recorders keep the promises that `swarm create` prints.

Usage: test_swarm_create.py BUILD [long | CASE...]. Prints TAP.
"""

import hashlib
import json
import random
import struct
import sys
import time
from contextlib import contextmanager

import numpy as np
from committee_swarm import POLICY, CommitteeSwarm
from harness import BUILD, NAMES, swarm_directory, tap
from scripted_recorder import BINARY
from stepped_swarm import DAY_S, UNITS_BYTES, SteppedSwarm
from test_operations import install
from vector_swarm import MODEL

STEPS_MAX = 24  # to recover, while silent seats are tried in every fourth step


def pack_model(values):
    """Returns the model of spec/exact_steps.md 2 for one array of float32."""
    layout = b"qres arrays 1Tf\4\1" + struct.pack("<Q", len(values))
    return (hashlib.blake2b(layout, digest_size=32).digest()
            + struct.pack("<6I", 0, 0, len(values), 0, 0, 0)
            + np.asarray(values, "<f4").tobytes())


def submit_model(swarm, number, policy):
    """Submits incompressible weights that depend on the member's newest model."""
    parent = swarm.request(number, MODEL)[1].get("digest")
    draws = np.random.default_rng(int(parent or "0", 16))
    signs = draws.choice([-1, 1], policy["weights"])
    head = json.dumps({"initial": policy["initial"], "parent": parent or "0" * 64})
    body = (struct.pack("<I", len(head)) + head.encode()
            + pack_model(signs * 2 ** draws.uniform(-100, 10, policy["weights"]))
            + (b"" if parent else pack_model(0 * signs)))
    return swarm.request(number, f"{MODEL}?timeout=0", body, **{"Content-Type": BINARY})


class CreatedSwarm(SteppedSwarm):
    creation = ("create", "fleet", "--members")

    def train_once(self, numbers):
        """Submits on these members, and returns the model that all of them reach."""
        policy = self.get(numbers[0], POLICY)
        first = round(self.now_s / self.round_s)
        draws = random.Random(first)
        change = [
            draws.randrange(-99, 99) / 1000 for _ in range(policy["coefficients"])
        ]
        body = json.dumps({"change": change, "initial": policy["initial"]})
        for _ in range(STEPS_MAX):
            for number in numbers:
                if policy["projection"] == "arrays":
                    submit_model(self, number, policy)
                else:
                    self.request(number, f"{MODEL}?timeout=0", body)
            self.settle(self.controls)
            self.advance(self.now_s + self.round_s)
            model, *others = (self.request(number, MODEL)[1] for number in numbers)
            if (
                model.get("step", -1) >= first
                and model["contributors"] == [*numbers]
                and all(other.get("digest") == model["digest"] for other in others)
            ):
                return model
        return None


class RealTimeSwarm(CommitteeSwarm):
    creation = CreatedSwarm.creation

    def train_once(self, numbers):
        before = max((self.model(n) or {"step": -1})["step"] for n in numbers)
        for number in numbers:
            status, answer = submit_model(self, number, self.policy(number))
            assert status in (200, 504), answer
        return self.common_model(numbers, before)


def save_model(directory, weights):
    np.savez(directory.parent / "w.npz", w=np.zeros(weights, "float32"))
    return "--model", str(directory.parent / "w.npz")


@contextmanager
def running(directory, members, *options, weights=3, started=None, contacts=1):
    if "--daily-bytes" not in options:
        options += ("--round", "600")
    with CreatedSwarm(
        BUILD,
        directory,
        members,
        *save_model(directory, weights),
        *options,
        contacts=contacts,
    ) as swarm:
        for number in started or swarm.numbers:
            swarm.start(number)
        swarm.advance(0.98 * swarm.round_s)
        yield swarm


def two_members_train_grow_and_are_replaced(directory):
    with running(directory, 2) as swarm:
        swarm.reserve_ports(2)
        before = swarm.train_once([1, 2])
        swarm.kill(2)
        assert "node 3, no aggregator seat" in swarm.qres("swarm", "add", "fleet")
        swarm.start(3)
        assert not swarm.train_once([1, 3])
        assert "node 4" in swarm.qres("swarm", "replace", "fleet/node-02.join")
        swarm.qres("cert", "revoke", "fleet", "2")
        assert install(swarm, 1, "revoked", of=2).returncode == 0
        swarm.qres("cert", "renew", "fleet")
        assert install(swarm, 1).returncode == 0
        swarm.start(4)
        assert swarm.train_once([1, 3, 4])["applied_steps"] > before["applied_steps"]


def always_on_members_train_without_the_others(directory):
    for seats, *options in [("1",), ("3",), ("4", "--untrusted")]:
        online = [*range(1, max(2, int(seats)) + 1)]
        with running(
            directory.with_name(seats),
            16,
            "--always-on",
            seats,
            *options,
            started=online,
        ) as swarm:
            steps = [swarm.train_once(online)["step"] for _ in range(8)]
            assert steps[-1] - steps[0] == 7, steps
            swarm.start(16)
            assert swarm.train_once([*online, 16])
            swarm.kill(16)
            if seats != "1":
                swarm.kill(online.pop())
            assert swarm.train_once(online)


def the_only_always_on_member_is_replaced(directory):
    with running(directory, 3, "--always-on=1") as swarm:
        before = swarm.train_once([1, 2, 3])
        swarm.kill(1)
        swarm.udp.append(swarm.udp[0])
        swarm.reserve_ports(0)
        swarm.qres("swarm", "replace", "fleet/node-01.join")
        swarm.start(4)
        swarm.advance(swarm.now_s + 8 * swarm.round_s)
        assert swarm.get(4, MODEL)["digest"] == before["digest"]
        assert swarm.train_once([2, 3, 4])["applied_steps"] > before["applied_steps"]


def other_members_need_no_open_port(directory):
    for seats, *options in [(1,), (4, "--untrusted")]:
        with RealTimeSwarm(
            BUILD,
            directory.with_name(str(seats)),
            7,
            *options,
            *save_model(directory, 1),
            f"--always-on={seats}",
        ) as swarm:
            swarm.network.faults = swarm.network.faults._replace(reachable=seats)
            swarm.start_all()
            model = swarm.train_once([5, 6, 7])
            assert min(model["contributors"]) > seats, model


def separated_groups_meet_at_their_contacts(directory):
    """All addresses change. Only member 2 knows of member 3, which starts last."""
    for options in [(), ("--untrusted",)]:
        with running(directory.with_name(str(len(options))), 4, *options) as swarm:
            assert swarm.train_once(swarm.numbers)
            for number in swarm.numbers:
                swarm.kill(number)
            swarm.reserve_ports(4)
            swarm.udp = swarm.udp[4:] + swarm.udp[:4]
            swarm.reserve_ports(0)
            for number, known in {1: [1], 2: [1, 3], 4: [3], 3: [4]}.items():
                contacts = ",".join(f"127.0.0.1:{swarm.udp[n - 1]}" for n in known)
                swarm.start(number, "--contacts", contacts)
                swarm.advance(swarm.now_s + 8 * swarm.round_s)
            assert swarm.train_once(swarm.numbers)


def short_steps_work_after_years(directory):
    with RealTimeSwarm(
        BUILD, directory, 2, *save_model(directory, 1), "--round", "0.2"
    ) as swarm:
        for applied, years in enumerate((0, 1, 19), 1):
            now = int(time.time())
            swarm.environment["QRES_CLOCK"] = f"{now},{now + years * 365 * DAY_S},1"
            swarm.start_all()
            model = swarm.train_once([1, 2])
            assert model["step"] >= years * 365 * DAY_S * 5, model
            assert model["applied_steps"] == applied, model
            swarm.stop_all()


def masked_groups_grow_and_are_replaced(directory):
    with running(directory, 3, "--masked", "--always-on=1") as swarm:
        swarm.reserve_ports(5)
        assert swarm.train_once([1, 2, 3])
        swarm.qres("swarm", "add", "fleet", "--nodes=3")
        for number in 4, 5, 6:
            swarm.start(number)
        assert swarm.train_once([1, 2, 3, 4, 5, 6])
        for old, new in (5, 7), (7, 8):
            swarm.kill(old)
            assert swarm.train_once([1, 2, 3])
            swarm.qres("swarm", "replace", f"fleet/node-{old:02}.join")
            swarm.start(new)
            assert swarm.train_once([1, 2, 3, 4, 6, new])
            (directory / "fleet/.ledger").unlink()


def check_traffic(directory, members, seats, weights, budget, *options):
    """Covers one epoch, in which all links get new keys. A budget of 0 is none."""
    with running(
        directory,
        members,
        f"--always-on={seats}",
        *(("--daily-bytes", str(budget)) if budget else ()),
        *options,
        weights=weights,
    ) as swarm:
        swarm.train_once(swarm.numbers)
        start_s = swarm.now_s
        for _ in range(64):
            assert swarm.train_once(swarm.numbers)
        assert not any("stalled" in swarm.log(number) for number in swarm.numbers)
        sent = swarm.bytes_sent(start_s, swarm.now_s)
        steps = (swarm.now_s - start_s) / swarm.round_s
        mean = sum(sent[number + 1] for number in range(seats)) / seats / steps
        ratios = [mean / swarm.printed("about % per step", UNITS_BYTES)]
        if seats < members:
            ratios += [sent[members] / steps / swarm.printed("others %", UNITS_BYTES)]
        # Even these models compress a little, which the estimate leaves out.
        least = 0.8 if "lossless compression" in swarm.report else 0.85
        assert all(least < ratio < 1.1 for ratio in ratios), ratios
        if not budget:
            return
        span_s = max(DAY_S, seats * swarm.round_s)
        assert span_s < swarm.now_s
        peak = max(
            max(swarm.bytes_sent(at, at + span_s).values())
            for at in np.arange(0, swarm.now_s, swarm.round_s)
        )
        used = peak * DAY_S / span_s / budget
        tap.comment(
            f"{members} members, {seats} always on, {weights} weights {options}: "
            f"{np.round(ratios, 2)} of the estimate, {used:.2f} of the budget"
        )
        assert round(steps) <= 66 and 0.5 < used <= 1, steps


def trusting_traffic_is_as_printed(directory):
    check_traffic(directory, 4, 3, 3000, 250_000)


def untrusting_traffic_is_as_printed(directory):
    check_traffic(directory, 5, 4, 3000, 8000, "--untrusted")


def exact_traffic_is_as_printed(directory):
    check_traffic(directory, 4, 3, 3000, 0)
    check_traffic(directory.with_name("untrusted"), 5, 4, 3000, 0, "--untrusted")


def masked_traffic_is_as_printed(directory):
    check_traffic(directory, 4, 3, 600, 400_000, "--masked")


def traffic_of_other_swarms_is_as_printed(directory):
    for index, case in enumerate(
        [
            (2, 2, 20, 8000),
            (16, 16, 3000, 8000),
            (8, 1, 3000, 1_000_000),
            (4, 4, 20000, 1_500_000),
            (4, 4, 20000, 2_500_000, "--untrusted"),
            (12, 12, 3000, 1_000_000, "--untrusted"),
            (3, 3, 3, 8000, "--masked"),
            (11, 11, 3, 200_000, "--masked", "--group=6"),
            (10, 2, 3000, 1_000_000, "--masked"),
            (6, 6, 20000, 8_000_000, "--masked"),
        ]
    ):
        check_traffic(directory.with_name(str(index)), *case)


CASES = [
    two_members_train_grow_and_are_replaced,
    always_on_members_train_without_the_others,
    the_only_always_on_member_is_replaced,
    other_members_need_no_open_port,
    separated_groups_meet_at_their_contacts,
    short_steps_work_after_years,
    masked_groups_grow_and_are_replaced,
    exact_traffic_is_as_printed,
    masked_traffic_is_as_printed,
    trusting_traffic_is_as_printed,
    untrusting_traffic_is_as_printed,
]

if __name__ == "__main__":
    cases = [traffic_of_other_swarms_is_as_printed] if "long" in NAMES else CASES
    names = [name for name in NAMES if name != "long"]
    sys.exit(tap.run(cases, names, fixture=swarm_directory))

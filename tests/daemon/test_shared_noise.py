#!/usr/bin/env python3
"""test_shared_noise.py: five recorders share the noise of their secure sums.

Usage: test_shared_noise.py BUILD. Prints TAP. Instead of waiting for a round,
a test restarts the recorders with a clock that is just before it.
"""

from __future__ import annotations

import math
import struct
import sys
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import count
from pathlib import Path

from harness import BUILD, NAMES, tap, wait_until
from vector_swarm import MODEL, Swarm, calm_readings, post_rows

SPEED = 8
ROUND_S = 400  # each step of a round waits for a quarter of this
PERIOD = 216  # rounds from one sum to the next, with --days 1


class LateRound(Exception):
    """A stalled machine made a node miss a round; the case starts again."""


class Group(Swarm):
    def __init__(self, directory: Path, lead_s: float, *roster: str) -> None:
        self.created = int(time.time())
        self.lead_s = lead_s
        super().__init__(BUILD, directory, 5, speed=1)
        self.skip_syncs()
        self.run("qres", "swarm", "roster", "fleet", *roster, check=True)

    def restart(self, at_s: int, options: dict[int, tuple[str, ...]],
                faulty: int = 0) -> None:
        """Kills all nodes, and starts these shortly before a time of the swarm."""
        for number in list(self.members):
            self.kill(number)
        now = math.ceil(time.time() + self.lead_s)
        self.environment["QRES_CLOCK"] = f"{now},{self.created + at_s},{SPEED}"
        self.environment["QRES_FAULTY"] = "5"  # crashes instead of sending UNMASK

        def start(number: int) -> None:
            try:
                self.start(number, "--post", "x", "--masked", "yes", *options[number],
                           qresd=BUILD / "qresd_faulty" if number == faulty else None)
                post_rows(self, number, calm_readings(number, 1100))
            except (AssertionError, OSError):
                if number != faulty:
                    raise
                raise LateRound from None  # it crashed while it was being set up

        with ThreadPoolExecutor(5) as pool:
            list(pool.map(start, options))
        if at_s != 0 and time.time() > now and self.lead_s < 10:
            raise LateRound  # faster than waiting for the next round

    def budget(self, number: int) -> tuple[int, bytes]:
        """The number of charged updates, and the update that the file contains."""
        for path in self.directory.glob(f"state{number}/swarm/*/budget"):
            data = path.read_bytes()
            return struct.unpack_from("<Q", data, 32)[0], data[56:-4]
        return 0, b""

    def require_punctual(self, numbers: Iterable[int]) -> None:
        for number in numbers:
            masked = self.node(number)["masked"]
            if any(masked["void"].values()) or masked["updates"] not in (0, 5):
                raise LateRound

    def status(self, number: int) -> str:
        return self.run("qres", "node", "status", "--state", f"state{number}").stdout


def check_first_sum(group: Group) -> list[int]:
    def find_sums() -> list[list[int]] | None:
        sums = [group.node(number)["masked"]["sum"] for number in group.numbers]
        group.require_punctual(group.numbers)
        return sums if all(sums) else None

    total, *others = wait_until(find_sums, "the sum")
    assert all(other == total for other in others), (total, others)
    # Five shares of 0.085 each: without them, the sum is no longer than 5 * 2^-12.
    # More noise could make the mean unstable, and nodes would then shrink it.
    assert math.hypot(*total) > 0.025 * 65536, total
    return total


def each_share_enters_one_sum(directory: Path, lead_s: float) -> None:
    """Node 1 has a larger budget than the roster, and the others have none."""
    nodes = {1: ("--privacy", "8"), 2: (), 3: (), 4: (), 5: ()}
    with Group(directory, lead_s, "--round", str(ROUND_S), "--epsilon", "0.01",
               "--releases", "2", "--bound", str(2**-12), "--days", "1") as group:
        group.restart(ROUND_S, nodes)
        total = check_first_sum(group)
        for number in group.numbers:
            node = group.node(number)
            privacy = node["privacy"]
            assert (privacy["releases"], privacy["releases_left"]) == (1, 1), privacy
            assert privacy["epsilon"] == 0.01, privacy
            assert 0.006 < privacy["spent_epsilon"] < 0.008, privacy
            assert privacy["shared_noise"] == {"takes_part": True, "honest_min": 2,
                                               "colluders_max": 2}, privacy
            assert node["masked"]["own"] is None, node
            assert group.budget(number) == (1, bytes(32))
        assert "each sum must contain 2 honest nodes" in group.status(2)

        # After a crash, the nodes publish the mean and skip the period's other rounds.
        later = group.node(1)["round"] // ROUND_S + 1
        group.restart(later * ROUND_S, nodes)
        wait_until(lambda: group.node(1)["round"] > later * ROUND_S + SPEED, "a round")
        model = wait_until(lambda: group.request(1, MODEL)[1].get("weights"), "a model")
        mean = [value / 5 / 65536 for value in total]
        assert math.dist(model, mean) < 0.0005, (model, mean)
        for number in group.numbers:
            masked = group.node(number)["masked"]
            assert masked["sent_bytes"] == masked["aggregator_bytes"] == 0, masked
            assert group.budget(number)[0] == 1

        # In the next period, a node that crashes after its UPLOAD has paid for it.
        group.restart(PERIOD * ROUND_S, nodes, faulty=5)

        def has_crashed() -> bool:
            group.require_punctual(range(1, 5))
            return group.members[5].poll() is not None

        wait_until(has_crashed, "the crash")
        assert group.budget(5) == (2, bytes(32))

        # Without the roster it draws a new update, and the two sums still count.
        group.kill(5)
        group.start(5, "--post", "x", "--privacy", "8", "--masked", "no")
        post_rows(group, 5, calm_readings(5, 1100))
        wait_until(lambda: group.node(5)["privacy"]["speaks"], "a noised update")
        assert group.budget(5)[0] == 3


def a_round_below_the_minimum_is_aborted(directory: Path, lead_s: float) -> None:
    """Four of five are required, but node 4 has a stricter budget and 5 is offline."""
    with Group(directory, lead_s, "--round", "16", "--epsilon", "8") as group:
        group.restart(0, {1: (), 2: (), 3: (), 4: ("--privacy", "7.9")})
        line = ("too few nodes took part to guarantee the noise of 2 honest nodes "
                "(at least 4 of 5 are required); no privacy budget was spent")
        wait_until(lambda: all(line in group.log(number) for number in (1, 2, 3)),
                   "an aborted round")
        for number in range(1, 5):
            assert group.node(number)["masked"]["sum"] is None
            assert group.budget(number)[0] == 0
        assert "exceeds this node's (epsilon 7.9" in group.log(4), group.log(4)
        assert not group.node(4)["privacy"]["shared_noise"]["takes_part"]
        assert "shared noise: not taking part" in group.status(4)

        # A running node adopts a roster that it can afford.
        group.run("qres", "swarm", "roster", "fleet", "--round", "16",
                  "--epsilon", "7.9", check=True)
        wait_until(lambda: group.node(4)["privacy"]["shared_noise"]["takes_part"],
                   "the new roster")

        # One without noise ends the updates, also of nodes without their own budget.
        group.run("qres", "swarm", "roster", "fleet", "--round", "16",
                  "--epsilon", "off", check=True)
        wait_until(lambda: "its roster adds no noise" in group.log(1), "that roster")
        later = group.node(1)["round"] + 2 * ROUND_S
        wait_until(lambda: group.node(1)["round"] > later, "two further rounds")
        assert group.node(1)["masked"]["own"] is None
        assert group.node(1)["privacy"]["speaks"] is False


def useless_settings_are_reported_first(directory: Path, lead_s: float) -> None:
    """The warning precedes the first reading, and its suggestion removes it."""
    with Group(directory, lead_s) as group:
        group.start(1, "--post", "x", "--preset", "high-security",
                    "--token-always", "no", "--http-read-only", "no")
        privacy = group.node(1)["privacy"]
        warning = privacy["warning"]
        assert privacy["releases"] == 0, privacy
        assert "epsilon 4, the noise makes the global model useless" in warning
        assert f"warning: {warning}" in group.log(1), group.log(1)
        assert f"warning: {warning}" in group.status(1)
        group.stop(1)

        epsilon = warning.split("`privacy = ")[1].split("`")[0]
        group.start(1, "--post", "x", "--masked", "yes", "--privacy", epsilon)
        assert group.node(1)["privacy"]["warning"] is None
        group.stop(1)

        command = warning.split("`")[1].replace("DIR", "fleet").split()
        assert not group.run(*command, check=True).stderr
        group.start(1, "--post", "x", "--masked", "yes")
        assert group.node(1)["privacy"]["warning"] is None
        assert "warning" not in group.log(1), group.log(1)


def retry_late_rounds(case) -> None:
    for attempt in count():
        try:
            with tap.temporary_directory() as directory:
                return case(directory / "swarm", 1.5 * 2**attempt)
        except LateRound:
            assert attempt < 4, "rounds keep failing"
            tap.comment("a node missed a round; starting again")


CASES = (each_share_enters_one_sum, a_round_below_the_minimum_is_aborted,
         useless_settings_are_reported_first)

if __name__ == "__main__":
    cases = [(case.__name__, partial(retry_late_rounds, case)) for case in CASES]
    sys.exit(tap.run(cases, NAMES))

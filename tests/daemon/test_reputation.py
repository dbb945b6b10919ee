#!/usr/bin/env python3
"""test_reputation.py: reputation in swarms of qresd processes with default settings.

Usage: test_reputation.py BUILD [long]. Prints TAP. With `long`, 15 honest nodes face
50 Sybils, and the test waits until the Sybils' updates have left the global model.

The clock advances only while all nodes are idle, so all limits count rounds. With a
free clock the result would depend on the machine: if the nodes with exact updates start
and receive their readings four or more rounds apart, they never distrust each other.
"""

from __future__ import annotations

import csv
import math
import random
import sys
from pathlib import Path

from harness import BUILD, NAMES, swarm_directory, tap
from stepped_swarm import SteppedSwarm
from vector_swarm import MODEL

IS_LONG = sys.argv[2:] == ["long"]
ROWS = 2000
EXACT, NOISED = range(1, 9), range(9, 12)

with (Path(__file__).resolve().parents[2] / "samples/jena.csv").open() as table:
    WEATHER = [[float(cell) for cell in column[1:]]
               for column in list(zip(*csv.reader(table)))[1:]]
PRESSURE, TEMPERATURE, HUMIDITY, WIND_DIRECTION = (WEATHER[i] for i in (0, 1, 4, 13))


def create(directory, nodes, *options, period="1"):
    return SteppedSwarm(BUILD, directory, nodes, "--round", period, *options,
                        contacts=2)


def scores(swarm, number):
    return {each["author"]: each
            for each in swarm.get(number, "/api/v1/reputation")["reputation"]}


def distrusted(swarm, number):
    return {author for author, each in scores(swarm, number).items()
            if not each["trusted"]}


def peers(swarm, number):
    return {peer["serial"] for peer in swarm.node(number)["peers"] if peer["linked"]}


def bans_sybils_within_four_rounds(directory):
    """The Sybils are the majority and publish before any honest node can judge."""
    honest_count, sybil_count, period = (15, 50, "2") if IS_LONG else (5, 11, "1")
    with create(directory, honest_count + sybil_count, "--publishers", "all",
                period=period) as swarm:
        honest = set(swarm.numbers[:honest_count])
        sybils = set(swarm.numbers[honest_count:])
        for number in swarm.numbers:
            swarm.start(number, "--post", "x",
                        qresd=BUILD / "qresd_sybil" if number in sybils else None)
        for number in sybils:
            swarm.post_rows(number, TEMPERATURE[:300])
        swarm.advance_until(
            lambda: all(swarm.node(number)["authors"] == sybil_count for number in
            honest),
            "a model of the Sybils")
        assert min(swarm.get(1, MODEL)["weights"]) > 0.5
        assert not any(scores(swarm, number) for number in honest)

        for number in honest:
            swarm.post_rows(number, TEMPERATURE[20 * number:][:300])
        first = swarm.node(1)["round"]
        swarm.advance_until(
            lambda: all(distrusted(swarm, n) == sybils for n in honest),
            "the bans")
        rounds = swarm.node(1)["round"] - first
        print(f"# {honest_count} nodes banned {sybil_count} Sybils in {rounds} rounds")
        assert rounds <= 4, rounds
        swarm.advance_until(
            lambda: not any(peers(swarm, number) & sybils for number in honest),
            "the end of all links to Sybils")
        assert set(swarm.node(1)["distrusted"]) == sybils
        assert swarm.metric(1, "qres_distrusted_nodes") == sybil_count
        status = swarm.run("qres", "node", "status", "--state", "state1", check=True)
        assert "  distrusted for harmful updates: " in status.stdout, status
        assert any("is distrusted" in swarm.log(number) for number in honest)
        swarm.advance_until(
            lambda: all(set(scores(swarm, number)) >= honest - {number} for number in
            honest),
            "ratings of the honest nodes")
        assert all(distrusted(swarm, number) == sybils for number in honest)
        if IS_LONG:
            cut_off = swarm.node(1)["round"]
            swarm.advance_until(
                lambda: swarm.node(1)["round"] >= cut_off + 32,
                "half a window")
            swarm.advance_until(
                lambda: all(swarm.get(number, MODEL)["contributors"] == sorted(honest)
                for number in honest),
                "a model of the honest nodes")
            print(f"# clean model {swarm.node(1)['round'] - cut_off} rounds later")


def unlike_sensors():
    draws = random.Random(1)
    return [PRESSURE[:ROWS], TEMPERATURE[:ROWS], HUMIDITY[:ROWS], WIND_DIRECTION[:ROWS],
            [10 * (t % 5) for t in range(ROWS)],  # a machine cycle
            [300 * math.sin(t * 0.6) for t in range(ROWS)],  # a vibration
            [draws.gauss(0, 5) for _ in range(ROWS)],
            [t + draws.random() / 10 for t in range(ROWS)]]  # a meter


def start_unlike_sensors(swarm):
    """Starts eight nodes with exact updates and three with very noisy ones."""
    for number, readings in enumerate(unlike_sensors(), 1):
        swarm.start(number, "--post", "x")
        swarm.post_rows(number, readings)
    for number in NOISED:
        swarm.start(number, "--post", "x", "--privacy", "1")
        swarm.post_rows(number, TEMPERATURE[:ROWS])


def trusts_unlike_sensors_and_noised_updates(directory):
    with create(directory, NOISED[-1]) as swarm:
        start_unlike_sensors(swarm)
        for number in EXACT:
            swarm.advance_until(
                lambda number=number: sum(each["words"] >= 10 for each in scores(swarm,
                number).values()) == NOISED[-1] - 1,
                "ten ratings of every peer")
            assert all(each["points"] == min(50 + 2 * each["words"], 100) / 100
                       for each in scores(swarm, number).values())


def distrusts_them_if_declared_alike(directory):
    """The control: these weights do harm on other nodes."""
    with create(directory, NOISED[-1], "--kinds", str(NOISED[-1])) as swarm:
        start_unlike_sensors(swarm)
        for authors in EXACT, NOISED:
            swarm.advance_until(
                lambda authors=authors: any(distrusted(swarm, number) & set(authors) for
                number in EXACT),
                "distrust")


def kinds_none_rates_nobody(directory):
    with create(directory, 5, "--kinds", "none") as swarm:
        for number in swarm.numbers:
            swarm.start(number, "--post", "x")
            swarm.post_rows(number, TEMPERATURE[20 * number:][:300])
        swarm.advance_until(
            lambda: all(swarm.node(number)["authors"] == 5 for number in swarm.numbers),
            "a global model")
        assert not any(scores(swarm, number) for number in swarm.numbers)


def main():
    cases = [bans_sybils_within_four_rounds]
    if not IS_LONG:
        cases += [trusts_unlike_sensors_and_noised_updates,
                  distrusts_them_if_declared_alike, kinds_none_rates_nobody]
    return tap.run(cases, [] if IS_LONG else NAMES, fixture=swarm_directory)


if __name__ == "__main__":
    sys.exit(main())

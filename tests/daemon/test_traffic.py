#!/usr/bin/env python3
"""test_traffic.py: recorders send what `qres swarm init` predicts, and keep its budget.

Usage: test_traffic.py BUILD [sweep|committees [INDEX...]]. Prints TAP. `sweep` compares
the predictions with many swarms and with qres-sim, `committees` with committee swarms.
"""

import math
import re
import statistics
import subprocess
import sys
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from harness import BUILD, NAMES, tap
from stepped_swarm import DAY_S, UNITS_BYTES, UNITS_S, SteppedSwarm

SCENARIO = Path(__file__).resolve().parents[2] / "sim/scenarios/calm-day.ini"


@contextmanager
def running(nodes, options):
    with (tap.temporary_directory() as directory,
          SteppedSwarm(BUILD, Path(directory) / "s", nodes, *options.split()) as swarm):
        swarm.start_all()
        swarm.feed(200)
        yield swarm


def models(swarm):
    """The digests of the nodes' global models for this round; None: it has none."""
    return {swarm.get(number, "/api/v1/rounds")["rounds"][0]["model"]
            for number in swarm.numbers}


def agrees(swarm):
    found = models(swarm)
    return len(found) == 1 and None not in found


def reach_first_model(swarm):
    """Advances to the printed time. The model of a round exists from its start."""
    swarm.advance(swarm.printed("within %", UNITS_S) + swarm.round_s / 100)


def measure(swarm, spans, span_s=DAY_S, each_round=None):
    """The mean and the highest bytes per node and day in the next `spans`."""
    rates = []
    for _ in range(spans):
        begin = swarm.now_s
        parts = math.ceil(span_s / swarm.round_s) if each_round else 2
        for part in range(parts):
            if each_round:
                each_round()
            else:
                swarm.feed(48)
            swarm.advance(begin + span_s * (part + 1) / parts)
        rates += [sent * DAY_S / span_s
                  for sent in swarm.bytes_sent(begin, begin + span_s).values()]
    return statistics.mean(rates), max(rates)


def keeps_a_budget_of_8000_bytes():
    with running(6, "--daily-bytes 8000") as swarm:
        assert models(swarm) == {None}
        reach_first_model(swarm)
        assert agrees(swarm), models(swarm)
        first = models(swarm)
        mean, peak = measure(swarm, 5)
        print(f"# mean {mean:.0f}, highest {peak:.0f} bytes per node and day")
        assert peak <= 8000, peak
        assert 0.6 < mean / swarm.printed("about %", UNITS_BYTES) < 1.4, mean
        assert not models(swarm) & {None, *first}


def polls_the_swarm_only_on_request():
    with running(5, "--daily-bytes 8000") as swarm:
        swarm.advance(600)
        before = len(swarm.sent)
        for path in ("/metrics", "/api/v1/rounds", "/api/v1/reputation"):
            swarm.get(1, path)
        swarm.settle(swarm.numbers)
        assert len(swarm.sent) == before
        swarm.get(1, "/metrics?fleet=yes")
        swarm.settle(swarm.numbers)
        assert len(swarm.sent) > before


def one_publisher_per_round_keeps_a_model():
    """Three windows: updates of the first have expired long before the end."""
    with running(5, "--publishers 1 --round 3600") as swarm:
        for rounds in range(100, 281, 30):
            swarm.advance((rounds + 0.9) * swarm.round_s)
            assert agrees(swarm), (rounds, models(swarm))


def calm_day_has_a_policy_from_init():
    keys = dict(re.findall(r"^(\w+) = (\w+)", SCENARIO.read_text(), re.MULTILINE))
    with tap.temporary_directory() as directory:
        policy = SteppedSwarm.create(BUILD, Path(directory), int(keys["nodes"]),
                                     "--daily-bytes", "8000")[1]
    assert policy.round_us == int(keys["period"]) * 3600 * 10**6, policy
    names = ("nodes", "speakers", "history", "authors", "ripening")
    assert policy[1:] == tuple(int(keys[name]) for name in names), policy


def simulate(swarm, first, last):
    """Bytes per node and day between those rounds, in qres-sim with the same policy."""
    policy = swarm.policy
    keys = {"swarm.period": f"{swarm.round_s:.0f} s",
            "swarm.speakers": policy.publishers,
            "swarm.history": policy.history, "swarm.ripening": policy.ripening,
            "swarm.learns": "no", "sensors.stream": "none", "links.loss": "0 %",
            "check.bytes_from": f"{first * swarm.round_s:.0f} s"}
    output = subprocess.run(
        [BUILD / "qres-sim", "run", "calm-day", "--nodes", str(len(swarm.numbers)),
         "--time", f"{last} rounds",
         *(f"--set={key}={value}" for key, value in keys.items())],
        capture_output=True, text=True, check=False).stdout
    return int(re.search(r"a node sends (\d+)", output)[1])


def submit(swarm, length, is_first=False):
    """Waits for a round without shards: new weights would interrupt the old ones."""
    shards = math.ceil(length / 179)
    now = swarm.get(1, "/api/v1/rounds")["rounds"][0]["round"]
    if not is_first and now % (shards + swarm.policy.ripening) < shards:
        return
    for number in swarm.numbers:
        swarm.post(number, [(number + swarm.now_s % 7) / 100] * length, timeout=0)
    swarm.settle(swarm.numbers)


def matches_the_prediction(nodes, options, days):
    """Short rounds are measured for `days` times 100 rounds, and scaled to a day."""
    vector = re.search(r"--vector (\d+)", options)
    with running(nodes, options) as swarm:
        each_round = partial(submit, swarm, int(vector[1])) if vector else None
        if vector:
            each_round(is_first=True)
        reach_first_model(swarm)
        if vector:
            for number in swarm.numbers:
                swarm.get(number, "/api/v1/model")
        elif "--neighbours" not in options:
            assert agrees(swarm)
        first = round(swarm.now_s / swarm.round_s)
        mean, peak = measure(swarm, days, min(DAY_S, 100 * swarm.round_s), each_round)
        about, most = (swarm.printed(f"{words} %", UNITS_BYTES)
                       for words in ("about", "at most"))
        simulated = (math.nan if vector or "--neighbours" in options else
                     simulate(swarm, first, round(swarm.now_s / swarm.round_s)))
        print(f"# {nodes} nodes, {options}: mean {mean:.0f} ({mean / about:.2f} of the "
              f"prediction, qres-sim {simulated / about:.2f}), highest {peak:.0f} "
              f"({peak / most:.2f})", flush=True)
        assert 0.6 < mean / about < 1.4
        assert peak <= 1.05 * most  # which is rounded to two digits
        budget = re.search(r"--daily-bytes (\d+)(M?)", options)
        assert not budget or peak <= int(budget[1]) << (20 if budget[2] else 0)


def measure_steps(swarm, length, count):
    """The bytes of each node in each step. Every step must include every node."""
    steps = []
    for step in range(count):
        begin = swarm.now_s
        found = swarm.train({number: [(number + step) / 1000] * length
                             for number in swarm.numbers})
        assert found[0].get("contributors") == list(swarm.numbers), (step, found[0])
        assert found[0]["step"] == step + 1 and found == found[:1] * len(found), step
        steps.append(swarm.bytes_sent(begin, swarm.now_s))
    return steps


def highest_daily_mean(swarm, steps):
    """Of any node over any rotation."""
    seats = swarm.policy.fleet
    most = max(sum(step[number] for step in steps[first:first + seats])
               for first in range(len(steps) - seats + 1) for number in swarm.numbers)
    return most * DAY_S / (seats * swarm.round_s)


def committee_keeps_8000_bytes(nodes, length, options, count):
    """The keys of all links are renewed in step 64."""
    words = f"--daily-bytes 8000 --vector {length} {options}".split()
    with (tap.temporary_directory() as directory,
          SteppedSwarm(BUILD, Path(directory) / "s", nodes, *words) as swarm):
        for number in swarm.numbers:
            swarm.start(number)
        swarm.advance(0.98 * swarm.round_s)
        steps = measure_steps(swarm, length, count)
    mean = statistics.mean(sent for step in steps for sent in step.values())
    busiest = max(max(step.values()) for step in steps)
    daily = highest_daily_mean(swarm, steps)
    ratios = [value / swarm.printed(pattern, UNITS_BYTES) for value, pattern in
              ((mean, "mean %,"), (busiest, "busiest step %"), (daily, "most % as"))]
    print(f"# steps of {swarm.round_s / 3600:g} h: mean {mean:.0f} bytes, busiest "
          f"{busiest}, highest daily mean {daily:.0f}; relative to the predictions:",
          *(f"{ratio:.2f}" for ratio in ratios), flush=True)
    assert daily <= 8000
    assert 0.85 < ratios[0] < 1.15
    assert max(ratios[1:]) <= 1.05  # predictions are rounded to two digits


def committee_of_8_keeps_its_budget():
    committee_keeps_8000_bytes(8, 174, "", 16)


def committee_of_16_keeps_its_budget():
    """Its datagrams equal those of --model with 512 coefficients."""
    committee_keeps_8000_bytes(16, 512, "--bits 4", 16)


def masked_committee_keeps_its_budget():
    committee_keeps_8000_bytes(5, 2, "--masked", 5)


def add_predicts_the_traffic_of_seats():
    with (tap.temporary_directory() as directory,
          SteppedSwarm(BUILD, Path(directory) / "s", 4, "--vector", "174",
                       "--daily-bytes", "8000") as swarm):
        swarm.report = swarm.run("qres", "swarm", "add", "fleet", "--nodes", "6").stderr
        swarm.reserve_ports(6)
        swarm.numbers = range(1, 11)
        for number in swarm.numbers:
            swarm.start(number)
        swarm.advance(0.98 * swarm.round_s)
        daily = highest_daily_mean(swarm, measure_steps(swarm, 174, 4))
    predicted = swarm.printed("up to % per day", UNITS_BYTES)
    print(f"# {daily:.0f} bytes per day, predicted at most {predicted:.0f}")
    assert 8000 < daily <= predicted < 2 * daily


COMMITTEES = [
    (8, 174, "", 80), (16, 512, "--bits 4", 80), (64, 512, "--bits 4", 70),
    (4, 9, "", 72), (16, 2048, "--bits 4", 16), (16, 32, "--epsilon 8", 16),
    (11, 2, "--masked --group 9 --faults 1", 22), (9, 2, "--masked --audit 25", 27),
]
SWEEP = [
    (5, "--daily-bytes 8000", 32), (8, "--daily-bytes 8000", 32),
    (16, "--daily-bytes 8000", 20), (64, "--daily-bytes 8000", 14),
    (200, "--daily-bytes 8000", 8), (8, "--daily-bytes 8000 --network wifi", 14),
    (8, "--daily-bytes 50000", 6), (64, "--daily-bytes 50000", 5),
    (8, "--daily-bytes 1M", 2), (32, "--daily-bytes 1M", 1),
    (8, "--round 5", 1), (24, "--round 300", 1), (8, "--round 5 --network bad", 1),
    (8, "--round 14400", 12), (8, "--vector 52", 1), (5, "--vector 1000", 1),
    (8, "--vector 240 --daily-bytes 20000", 12), (8, "--neighbours value", 4),
    (3, "--neighbours value", 4), (8, "--neighbours value --daily-bytes 8000", 14),
    (8, "--round 300", 3),
]


def main():
    if NAMES[:1] == ["committees"]:
        chosen = [COMMITTEES[int(index)] for index in NAMES[1:]] or COMMITTEES
        return tap.run([("{} nodes, {} values {}".format(*case[:3]),
                         partial(committee_keeps_8000_bytes, *case))
                        for case in chosen], [])
    if sys.argv[2:3] == ["sweep"]:
        chosen = [SWEEP[int(index)] for index in sys.argv[3:]] or SWEEP
        cases = {f"{case[0]} nodes, {case[1]}": partial(matches_the_prediction, *case)
                 for case in chosen}
    else:
        cases = {case.__name__: case for case in (
            keeps_a_budget_of_8000_bytes, polls_the_swarm_only_on_request,
            one_publisher_per_round_keeps_a_model, calm_day_has_a_policy_from_init,
            committee_of_8_keeps_its_budget, committee_of_16_keeps_its_budget,
            masked_committee_keeps_its_budget, add_predicts_the_traffic_of_seats)}
    return tap.run(cases.items(), [] if NAMES[:1] == ["sweep"] else NAMES)


if __name__ == "__main__":
    sys.exit(main())

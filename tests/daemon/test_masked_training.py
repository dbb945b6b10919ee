#!/usr/bin/env python3
"""test_masked_training.py: secure aggregation of a client's changes in qresd.

usage: test_masked_training.py BUILD [CASE...]
"""

from __future__ import annotations

import itertools
import json
import math
import select
import sys
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from statistics import fmean
from typing import Any

from committee_swarm import CommitteeSwarm
from masked_swarm import MaskedSwarm
from vector_swarm import MODEL, receive

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from recorder_fixture import wait_until

BUILD = Path(sys.argv[1]).resolve()
OPTIONS = "--vector", "2", "--faults", "1", "--momentum", "0", "--bound", "1"
Changes = dict[int, list[float]]


@contextmanager
def running_swarm(*options: str) -> Iterator[MaskedSwarm]:
    """Six members, of which a sum requires five, with steps of two days."""
    with tap.temporary_directory() as parent, MaskedSwarm(
            BUILD, parent / "swarm", 6, *OPTIONS, "--round", "172800",
            *options) as swarm:
        swarm.connect()
        yield swarm


def make_changes(swarm: MaskedSwarm, numbers: Iterable[int]) -> Changes:
    """They differ over time, and some exceed the bound."""
    drift = 0.5 - swarm.now_s / swarm.round_s / 30
    return {n: [n * n / 20, drift] for n in numbers}


def post(swarm: MaskedSwarm, changes: Changes) -> list[HTTPConnection]:
    return [swarm.send(n, MODEL, json.dumps({"change": change, "error": 0.25}))
            for n, change in changes.items()]


def read_weights(swarm: MaskedSwarm) -> Any:
    return swarm.request(min(swarm.members), MODEL)[1].get("weights", [0, 0])


def read_answer(request: HTTPConnection) -> tuple[int, Any]:
    """All members are idle, so a response that has not arrived never will."""
    assert select.select([request.sock], [], [], 10)[0], "the client is still waiting"
    return receive(request)


def expect_model(requests: list[HTTPConnection]) -> Any:
    answers = [read_answer(request) for request in requests]
    assert all(answer == (200, answers[0][1]) for answer in answers), answers
    assert answers[0][1]["certified"] and answers[0][1]["error"] is None, answers
    return answers[0][1]


def expect_refusal(requests: list[HTTPConnection], code: str) -> None:
    for status, answer in map(read_answer, requests):
        assert status == 409 and answer["code"] == code, answer


def expect_mean(model: Any, before: list[float], changes: Changes) -> None:
    """The tolerance is that of two roundings to 8 bits."""
    for i, weight in enumerate(model["weights"]):
        mean = fmean(c[i] / max(1, math.hypot(*c)) for c in changes.values())
        assert abs(weight - before[i] - mean) < 0.01, (model, before, mean)


def train(swarm: MaskedSwarm) -> Changes:
    before, changes = read_weights(swarm), make_changes(swarm, swarm.members)
    requests = post(swarm, changes)
    swarm.finish_step()
    expect_mean(expect_model(requests), before, changes)
    return changes


def abort_after_upload(swarm: MaskedSwarm) -> tuple[list[HTTPConnection], list[int]]:
    """Returns the requests of the four members that upload, and the other members."""
    step = swarm.step + 1
    idle, victim = [n for n in swarm.numbers if n != swarm.aggregator(step)][-2:]
    requests = post(swarm, make_changes(swarm, set(swarm.numbers) - {idle, victim}))
    lost, = post(swarm, make_changes(swarm, [victim]))
    swarm.advance_to(step + 3 / 32)  # the aggregator still waits for the idle member
    swarm.kill(victim)
    lost.close()
    swarm.advance_to(step + 1 / 2)
    swarm.connect()
    return requests, [idle, victim]


def adds_the_mean_of_the_clipped_changes(swarm: MaskedSwarm) -> None:
    train(swarm)
    for number in swarm.numbers:
        masked = swarm.node(number)["masked"]
        assert (masked["done"], masked["updates"], masked["own"]) == (1, 6, None)
    with closing(swarm.send(1, "/metrics")) as request:
        metrics = request.getresponse().read()
    assert b"\nqres_model_submissions" in metrics
    assert b"\nqres_model_vanished" not in metrics


def uses_no_change_twice_even_after_a_restart(swarm: MaskedSwarm) -> None:
    changes = train(swarm)
    before = read_weights(swarm)
    swarm.kill(3)
    swarm.connect()
    requests = post(swarm, {1: changes[1]})  # so that two clients wait on this member
    requests += post(swarm, changes)
    swarm.settle(changes)
    requests.pop().close()  # this client returns after the refusal
    swarm.finish_step()
    expect_refusal(requests + post(swarm, {6: changes[6]}), "consumed")
    assert read_weights(swarm) == before


def uses_no_weights_twice_with_another_model(swarm: MaskedSwarm) -> None:
    bodies = {n: json.dumps({"weights": [n / 8, -0.25]}) for n in swarm.numbers}
    requests = [swarm.send(n, MODEL, body) for n, body in bodies.items()]
    swarm.finish_step()
    expect_model(requests)
    swarm.kill(3)
    swarm.connect()
    requests = [swarm.send(n, MODEL, body) for n, body in bodies.items()]
    swarm.finish_step()
    expect_refusal(requests, "consumed")


def an_uncertified_mean_expires(swarm: MaskedSwarm) -> None:
    """Two members keep the mean: too few to certify it, and a sum requires one."""
    before, step = read_weights(swarm), swarm.step + 1
    requests = post(swarm, make_changes(swarm, swarm.numbers))
    swarm.advance_to(step + 1 / 2)
    for number in 6, 5, 4, 3:
        swarm.kill(number)
        requests.pop().close()
    swarm.advance_to(step + 1 + 1 / 32)
    assert not select.select([request.sock for request in requests], [], [], 0)[0]
    swarm.advance_to(step + 1 + 3 / 32)
    expect_refusal(requests, "consumed")
    swarm.connect()
    swarm.finish_step()
    assert read_weights(swarm) == before
    train(swarm)


def keeps_changes_until_enough_members_submit(swarm: MaskedSwarm) -> None:
    before, early = read_weights(swarm), make_changes(swarm, [1, 2, 3, 4])
    requests = post(swarm, early)
    swarm.finish_step()
    assert read_weights(swarm) == before  # four would suffice for the committee
    status, answer = swarm.request(1, f"{MODEL}?timeout=0",
                                   json.dumps({"change": early[1]}))
    assert status == 504 and "too few members" in str(answer), answer
    swarm.advance_to(swarm.step + 1 + 1 / 32)
    late = make_changes(swarm, [5, 6])
    requests += post(swarm, late)
    swarm.finish_step()
    expect_mean(expect_model(requests), before, early | late)


def an_abort_consumes_the_uploaded_changes(swarm: MaskedSwarm) -> None:
    expect_refusal(abort_after_upload(swarm)[0], "consumed")
    train(swarm)


def a_dead_aggregator_costs_one_cheap_step(swarm: MaskedSwarm) -> None:
    start_s = swarm.now_s
    train(swarm)
    usual = swarm.bytes_sent(start_s, swarm.now_s).total()
    swarm.kill(swarm.aggregator(swarm.step + 1))
    before, changes = read_weights(swarm), make_changes(swarm, swarm.members)
    requests, start_s = post(swarm, changes), swarm.now_s
    swarm.finish_step()
    wasted = swarm.bytes_sent(start_s, swarm.now_s).total()
    print(f"# {wasted} bytes without the aggregator, {usual} in a normal step")
    assert wasted < usual
    swarm.finish_step()
    expect_mean(expect_model(requests), before, changes)
    swarm.connect()


def added_members_form_two_groups(swarm: MaskedSwarm) -> None:
    swarm.qres("swarm", "add", "fleet", "--nodes", "5")
    swarm.qres("swarm", "roster", "fleet", "--group", "9", "--bound", "1")
    swarm.numbers = range(1, 12)
    swarm.reserve_ports(5)
    swarm.connect()
    for _ in range(6):  # every member aggregates
        train(swarm)
    sizes = sorted(swarm.node(n)["masked"]["updates"] for n in swarm.numbers)
    assert sizes == [5] * 5 + [6] * 6, sizes


def with_noise_an_abort_is_charged_and_retried(swarm: MaskedSwarm) -> None:
    requests, others = abort_after_upload(swarm)
    requests += post(swarm, make_changes(swarm, others))
    swarm.finish_step()
    expect_model(requests)
    for n in swarm.numbers:
        assert swarm.node(n)["privacy"]["releases"] == (1 if n in others else 2)


def three_charged_aborts_end_the_wait(swarm: MaskedSwarm) -> None:
    steps = range(swarm.step + 1, swarm.step + 4)
    aggregators = set(map(swarm.aggregator, steps))
    idle, victim = sorted(set(swarm.numbers) - aggregators)[-2:]
    changes = make_changes(swarm, set(swarm.numbers) - {idle, victim})
    requests = post(swarm, changes)
    for step in steps:
        with closing(post(swarm, make_changes(swarm, [victim]))[0]):
            swarm.advance_to(step + 3 / 32)
            swarm.kill(victim)
        swarm.advance_to(step + 1 / 2)
        swarm.connect()
    expect_refusal(requests, "aborted")
    assert [swarm.node(n)["privacy"]["releases"] for n in changes] == [3] * 4


def a_late_upload_is_not_charged(swarm: MaskedSwarm) -> None:
    step = swarm.step + 1
    idle, late = [n for n in swarm.numbers if n != swarm.aggregator(step)][-2:]
    changes = make_changes(swarm, set(swarm.numbers) - {idle})
    before = {n: swarm.node(n)["privacy"]["releases"] for n in changes}
    requests = post(swarm, changes)
    swarm.advance_to(step + 3 / 32)
    with swarm.suspended(late):
        swarm.advance_to(step + 10 / 32)
    swarm.finish_step()
    for n, request in zip(changes, requests):
        request.close()
        assert swarm.node(n)["privacy"]["releases"] == before[n] + (n != late)
        warning = f"round {step}: this node's update was ready too late"
        assert (warning in swarm.log(n)) == (n == late), swarm.log(n)
    swarm.settle(changes)


def removing_the_noise_discards_pending_changes(swarm: MaskedSwarm) -> None:
    for number in swarm.numbers:
        swarm.kill(number)
        swarm.start(number, "--privacy", "off")
    swarm.finish_step()
    swarm.finish_step()
    requests = post(swarm, make_changes(swarm, swarm.numbers))
    swarm.qres("swarm", "roster", "fleet", "--epsilon", "off", "--bound", "1")
    swarm.finish_step()
    expect_refusal(requests, "privacy")
    train(swarm)


def the_end_of_the_budget_ends_the_wait(swarm: MaskedSwarm) -> None:
    expect_refusal(abort_after_upload(swarm)[0], "privacy")


def a_new_unit_discards_pending_changes(swarm: MaskedSwarm) -> None:
    requests = post(swarm, make_changes(swarm, swarm.numbers))
    swarm.settle(swarm.numbers)
    swarm.qres("swarm", "roster", "fleet", "--epsilon", "20", "--privacy-blocks", "50")
    swarm.finish_step()
    expect_refusal(requests, "privacy")


def sums_blocks_with_shared_noise(swarm: MaskedSwarm) -> None:
    body = json.dumps({"change": [60, -80], "privacy_unit": "block"})
    requests = [swarm.send(n, MODEL, body) for n in swarm.numbers]
    swarm.finish_step()
    assert math.dist(expect_model(requests)["weights"], [30, -40]) < 1.5
    privacy = swarm.node(1)["privacy"]
    assert 19.99 < privacy["block"]["spent_epsilon"] <= 20, privacy
    # The loss per block is 4.8, and h is 2.
    assert privacy["spent_epsilon"] > 4.7 * 2 * 50**2, privacy


def audited_members_supply_their_proofs(swarm: MaskedSwarm) -> None:
    for _ in range(2):
        train(swarm)
    masked = swarm.node(1)["masked"]
    assert (masked["proofs"], masked["owing"]) == ("on demand", []), masked


def sums_at_30_percent_loss() -> None:
    """A round may be lost, so it submits until there is a model."""
    with tap.temporary_directory() as parent, CommitteeSwarm(
            BUILD, parent / "swarm", 7, *OPTIONS, "--masked", "--round", "8",
            loss=0.3) as swarm:
        swarm.start_all()
        attempts = itertools.count(1)

        def submit() -> Any:
            change = [0.5, next(attempts) % 1000 / 2000]
            for number in swarm.numbers:
                swarm.submit(number, change, timeout=0)
            return swarm.model(1)

        model = wait_until(submit, "a model")
        print(f"# certified in step {model['step']}")
        steps = model["weights"][0] / 0.5
        assert round(steps) >= 1 and abs(steps / round(steps) - 1) < 0.02, model


CASES: list[tap.Case | tap.Chain] = [
    tap.Chain(running_swarm, [
        adds_the_mean_of_the_clipped_changes, uses_no_change_twice_even_after_a_restart,
        uses_no_weights_twice_with_another_model, an_uncertified_mean_expires,
        keeps_changes_until_enough_members_submit,
        an_abort_consumes_the_uploaded_changes,
        a_dead_aggregator_costs_one_cheap_step, added_members_form_two_groups]),
    tap.Chain(partial(running_swarm, "--epsilon", "8", "--releases", "2"),
              [with_noise_an_abort_is_charged_and_retried]),
    tap.Chain(partial(running_swarm, "--epsilon", "8", "--releases", "1"),
              [the_end_of_the_budget_ends_the_wait]),
    tap.Chain(partial(running_swarm, "--epsilon", "8"), [
        three_charged_aborts_end_the_wait, a_late_upload_is_not_charged,
        removing_the_noise_discards_pending_changes]),
    tap.Chain(partial(running_swarm, "--epsilon", "8"),
              [a_new_unit_discards_pending_changes, sums_blocks_with_shared_noise]),
    tap.Chain(partial(running_swarm, "--audit", "100"),
              [audited_members_supply_their_proofs]),
    sums_at_30_percent_loss,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, sys.argv[2:]))

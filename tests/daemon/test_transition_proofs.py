#!/usr/bin/env python3
"""test_transition_proofs.py: parent models and reputation between real recorders.

usage: test_transition_proofs.py BUILD [loss | CASE...]
"""

from __future__ import annotations

import json
import sys
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from statistics import fmean

from masked_swarm import MaskedSwarm
from test_masked_training import (
    BUILD,
    OPTIONS,
    expect_mean,
    expect_model,
    expect_refusal,
    make_changes,
    read_weights,
    running_swarm,
    train,
)
from vector_swarm import MODEL

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap

NO_MODEL = "0" * 64


def scores(swarm, number):
    """Points out of 100, by node."""
    entries = swarm.get(number, "/api/v1/reputation")["reputation"]
    return {entry["author"]: round(100 * entry["points"]) for entry in entries}


def digest(swarm, number):
    return swarm.request(number, MODEL)[1].get("digest", NO_MODEL)


def others(swarm, number):
    return [n for n in swarm.numbers if n != number]


def expect_no_blame(swarm, numbers):
    """No member of `numbers` has ever blamed another one."""
    for number in numbers:
        for entry in swarm.get(number, "/api/v1/reputation")["reputation"]:
            if entry["author"] in numbers:
                expected = min(1, 0.5 + 0.02 * entry["words"])
                assert abs(entry["points"] - expected) < 1e-9, entry
                assert entry["invalid_proofs"] == 0, entry
                assert f"node {entry['author']} violated" not in swarm.log(number)


def restart(swarm, number, fault="", *options):
    """Kills the process, so only what it has saved survives."""
    swarm.kill(number)
    swarm.environment["QRES_FAULTY"] = fault
    swarm.start(number, *options, qresd=BUILD / "qresd_faulty" if fault else None)


def corrupt(swarm, fault):
    """Returns the faulty member, which aggregates none of the next five steps."""
    number = swarm.aggregator(swarm.step + 1)
    # All restart, because the roster is random: a member that keeps stale links to
    # both contacts may not find the next aggregator in time.
    for each in swarm.numbers:
        restart(swarm, each, fault if each == number else "")
    swarm.finish_step()
    return number


def run_step(swarm):
    """Every member submits, and none waits for the result."""
    changes = make_changes(swarm, swarm.members)
    for number, change in changes.items():
        body = json.dumps({"change": change, "parent": digest(swarm, number)})
        assert swarm.request(number, f"{MODEL}?timeout=0", body)[0] == 504
    swarm.finish_step()
    return changes


def expect_sum_without(swarm, faulty):
    before, changes = read_weights(swarm), run_step(swarm)
    del changes[faulty]
    for number in changes:
        assert swarm.node(number)["masked"]["updates"] == 5
        expect_mean(swarm.get(number, MODEL), before, changes)


def valid_proofs_earn_two_points_per_step(swarm):
    for points in 52, 54:
        parent = digest(swarm, 1)
        train(swarm)
        for n in swarm.numbers:
            assert swarm.node(n)["masked"]["parent"] == parent
            assert scores(swarm, n) == dict.fromkeys(others(swarm, n), points)
    assert parent != NO_MODEL


def the_recorder_refuses_an_old_or_unknown_parent(swarm):
    for parent in swarm.node(1)["masked"]["parent"], NO_MODEL, "ab" * 32:
        request = swarm.send(1, MODEL, json.dumps({"change": [1, 0], "parent": parent}))
        swarm.finish_step()
        expect_refusal([request], "parent")
    status, answer = swarm.request(1, MODEL, '{"change":[1,0],"parent":"ab"}')
    assert status == 400 and "64 hexadecimal digits" in answer["message"], answer


def a_change_that_misses_its_step_is_returned(swarm):
    """A client that names no parent gets the code that it already handles."""
    changes = make_changes(swarm, [1, 2, 3, 4, 5])
    requests = [swarm.send(n, MODEL, json.dumps({"change": change}))
                for n, change in changes.items()]
    swarm.advance_to(swarm.step + 1.25)
    late = swarm.send(6, MODEL, '{"change":[0.5,0.25]}')
    swarm.finish_step()
    expect_model(requests)
    expect_refusal([late], "consumed")


def a_member_that_is_behind_catches_up(swarm):
    behind = swarm.aggregator(swarm.step)
    old = digest(swarm, behind)
    swarm.kill(behind)
    train(swarm)
    swarm.advance_to(swarm.step + 1.001)
    swarm.start(behind)
    request = swarm.send(behind, MODEL, json.dumps({"change": [1, 0], "parent": old}))
    swarm.finish_step()
    expect_refusal([request], "parent")
    train(swarm)
    expect_no_blame(swarm, swarm.numbers)


def a_forged_parent_stays_out_of_the_sum(swarm):
    forger = corrupt(swarm, "parent")
    before = {n: scores(swarm, n).get(forger) for n in others(swarm, forger)}
    expect_sum_without(swarm, forger)
    log = swarm.log(swarm.aggregator(swarm.step))
    assert f"node {forger} does not use this node's parent model" in log, log
    assert before == {n: scores(swarm, n).get(forger) for n in before}
    expect_no_blame(swarm, swarm.numbers)
    restart(swarm, forger)


def an_aggregator_cannot_frame_its_group(swarm):
    framer = corrupt(swarm, "frame")
    for _ in range(2):  # the second turn replays the first
        swarm.advance_to(swarm.step + 5.99)
        assert swarm.aggregator(swarm.step + 1) == framer
        run_step(swarm)
    for number in others(swarm, framer):
        assert swarm.node(number)["masked"]["void"]["few updates"] == 2
    expect_no_blame(swarm, swarm.numbers)
    restart(swarm, framer)


def three_invalid_proofs_end_trust_for_64_rounds(swarm):
    cheat = corrupt(swarm, "proof")
    honest = others(swarm, cheat)
    for points in 35, 20, 5:
        expect_sum_without(swarm, cheat)
        for number in honest:
            assert scores(swarm, number)[cheat] == points
            assert swarm.node(number)["distrusted"] == [cheat] * (points == 5)
    last = swarm.step
    assert (f"node {cheat} signed an invalid proof in secure aggregation round {last}; "
            "its reputation is now 0.05, so it is distrusted") in swarm.log(honest[0])
    for number in swarm.numbers:  # from here on, its proofs are valid
        restart(swarm, number)
    swarm.finish_step()
    expect_sum_without(swarm, cheat)
    model = digest(swarm, honest[0])
    run_step(swarm)
    assert swarm.aggregator(swarm.step) == cheat and digest(swarm, honest[0]) == model
    for number in honest:
        entries = swarm.get(number, "/api/v1/reputation")["reputation"]
        assert [(e["author"], e["points"], e["invalid_proofs"])
                for e in entries if not e["trusted"]] == [(cheat, 0.05, 3)]
    expect_no_blame(swarm, honest)
    swarm.advance_to(last + 64.99)
    assert swarm.node(honest[0])["distrusted"] == [cheat]
    swarm.advance_to(last + 72.99)
    train(swarm)
    assert scores(swarm, honest[0])[cheat] == 22


def a_wrong_verdict_convinces_nobody(swarm):
    """With a forged parent, the aggregator rejects every honest upload."""
    cheat = corrupt(swarm, "proof")
    swarm.advance_to(swarm.step + 5.99)
    run_step(swarm)
    assert set(scores(swarm, cheat).values()) == {35}
    expect_no_blame(swarm, others(swarm, cheat))


def a_late_audit_proof_keeps_its_parent(swarm):
    late = corrupt(swarm, "withhold")
    witness = others(swarm, late)[0]
    run_step(swarm)
    assert swarm.node(witness)["masked"]["owing"] == [late]
    for number in swarm.numbers:
        restart(swarm, number)
    swarm.finish_step()
    train(swarm)
    assert all(swarm.node(n)["masked"]["owing"] == [] for n in swarm.numbers)
    expect_no_blame(swarm, swarm.numbers)


def an_invalid_audit_proof_counts_once_and_expires(swarm):
    cheat = corrupt(swarm, "proof")
    run_step(swarm)
    expect_sum_without(swarm, cheat)  # the proof is sent and forwarded again
    assert {scores(swarm, n)[cheat] for n in others(swarm, cheat)} == {35}
    witness = others(swarm, cheat)[0]
    assert "signed an invalid proof for an earlier round" in swarm.log(witness)
    restart(swarm, cheat)
    swarm.advance_to(swarm.step + 63.99)
    assert swarm.node(witness)["masked"]["owing"] == [cheat]
    train(swarm)


PRIVATE = "--post", "x", "--privacy", "8"


@contextmanager
def built_in_swarm():
    with tap.temporary_directory() as parent, MaskedSwarm(
            BUILD, parent / "swarm", 6, "--round", "10") as swarm:
        swarm.qres("swarm", "roster", "fleet", "--round", "100")
        swarm.round_s = 100
        for number in swarm.numbers:
            swarm.start(number, *PRIVATE)
        swarm.feed(1200)
        swarm.advance_until(
            lambda: all(swarm.node(n)["masked"]["done"] >= 2 for n in swarm.numbers),
            "two sums", 10)
        swarm.finish_step()
        yield swarm


def private_built_in_members_bind_and_rate(swarm):
    parent, = {swarm.node(n)["masked"]["parent"] for n in swarm.numbers}
    assert parent not in (None, NO_MODEL)
    assert min(scores(swarm, 1).values()) > 50
    for fault, series in ("parent", [None]), ("proof", [35, 20, 5]):
        cheat = swarm.aggregator(swarm.step + 1)
        honest = others(swarm, cheat)
        restart(swarm, cheat, fault, *PRIVATE)
        swarm.finish_step()
        start = scores(swarm, honest[0]).get(cheat)
        for points in series:
            swarm.finish_step()
            masked = swarm.node(honest[0])["masked"]
            assert (masked["round"], masked["updates"]) == (swarm.step, 5), masked
            assert scores(swarm, honest[0])[cheat] == (points or start)
        restart(swarm, cheat, "", *PRIVATE)
    restart(swarm, honest[0], "", *PRIVATE)
    assert all(swarm.node(n)["distrusted"] == [cheat] for n in honest)
    expect_no_blame(swarm, honest)


def no_points_are_lost_in_100_steps_at_30_percent_loss():
    with tap.temporary_directory() as parent, MaskedSwarm(
            BUILD, parent / "swarm", 6, *OPTIONS, "--round", "172800") as swarm:
        for number in swarm.numbers:
            swarm.environment["STEPPED_LOSS"] = f"30,{number}"
            swarm.start(number)
        swarm.finish_step()
        models = set()
        for _ in range(100):
            run_step(swarm)
            models.add(digest(swarm, 1))
        loss = fmean(p["loss"] for n in swarm.numbers for p in swarm.node(n)["peers"])
        print(f"# {len(models)} models in 100 steps at a measured loss of {loss:.0%}")
        assert len(models) >= 50 and loss > 0.2
        expect_no_blame(swarm, swarm.numbers)
        for n in swarm.numbers:
            assert scores(swarm, n) == dict.fromkeys(others(swarm, n), 100)


CASES = [
    tap.Chain(running_swarm, [
        valid_proofs_earn_two_points_per_step,
        the_recorder_refuses_an_old_or_unknown_parent,
        a_change_that_misses_its_step_is_returned, a_member_that_is_behind_catches_up,
        a_forged_parent_stays_out_of_the_sum, an_aggregator_cannot_frame_its_group,
        three_invalid_proofs_end_trust_for_64_rounds]),
    tap.Chain(running_swarm, [a_wrong_verdict_convinces_nobody]),
    tap.Chain(partial(running_swarm, "--audit", "100"), [
        valid_proofs_earn_two_points_per_step, a_late_audit_proof_keeps_its_parent,
        an_invalid_audit_proof_counts_once_and_expires]),
    tap.Chain(built_in_swarm, [private_built_in_members_bind_and_rate]),
]

if __name__ == "__main__":
    if sys.argv[2:] == ["loss"]:
        sys.exit(tap.run([no_points_are_lost_in_100_steps_at_30_percent_loss]))
    sys.exit(tap.run(CASES, sys.argv[2:]))

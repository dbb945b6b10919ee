#!/usr/bin/env python3
"""test_group_alerts.py: recorders report masked groups that do not train.

Usage: test_group_alerts.py BUILD [long | CASE...]. Prints TAP.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from harness import BUILD, NAMES, swarm_directory, tap, wait_until
from preload_library import named_library
from test_committee_stalls import check
from test_left_out import HOOK, WEIGHTS, alerts, prepare_hook, train
from test_operations import install
from test_swarm_create import CreatedSwarm, RealTimeSwarm, save_model
from vector_swarm import MODEL

CLAIM = ("Masks protect against one curious member, not a malicious one, and are not "
         "differential privacy.")


class Scripts:
    """Members that repeat each change until it has an outcome, and then train again."""

    def __init__(self, swarm: Any) -> None:
        self.swarm = swarm
        self.active = set(swarm.numbers)
        self.fields: dict[int, dict[str, Any]] = {}  # replace those of a submission
        self.bodies: dict[int, str | bytes] = {}
        self.answers: dict[int, tuple[int, Any]] = {}  # the latest outcomes
        self.draws = random.Random(1)

    def post(self, number: int) -> bool:
        """Returns whether the submission has an outcome."""
        answer = self.swarm.request(number, f"{MODEL}?timeout=0", self.bodies[number])
        if answer[0] != 504:
            self.answers[number] = answer
        return bool(answer[0] != 504)

    def submit(self) -> None:
        for number in sorted(self.active):
            if number not in self.bodies or self.post(number):
                change = [self.draws.uniform(-1, 1) for _ in range(WEIGHTS)]
                self.bodies[number] = train(
                    self.swarm, number,
                    **{"change": change, **self.fields.get(number, {})})
                self.post(number)

    def run_until(self, condition: Callable[[], object], what: str) -> None:
        def step() -> object:
            self.submit()
            return condition()

        getattr(self.swarm, "advance_until", wait_until)(step, what)

    def committee(self, number: int) -> Any:
        return self.swarm.node(number)["committee"]

    def expect_stall(self, numbers: Iterable[int], cause: str, *members: int) -> None:
        stalls: dict[int, Any] = {}

        def are_named() -> bool:
            stalls.update({n: self.committee(n)["stall"] or {} for n in numbers})
            return all((stall.get("cause"), stall.get("members")) == (cause, [*members])
                       for stall in stalls.values())

        try:
            self.run_until(are_named, cause)
        except AssertionError as error:
            raise AssertionError(f"{error}; the last stalls: {stalls}") from error

    def expect_warning(self, number: int, cause: str, member: int) -> None:
        self.run_until(lambda: [(cause, member)] == [
            (each["cause"], each["member"])
            for each in self.committee(number)["left_out"]], cause)

    def expect_expiry(self, number: int, text: str) -> None:
        self.answers.pop(number, None)
        self.run_until(lambda: text in str(self.answers.get(number)), text)
        status, answer = self.answers[number]
        assert (status, answer["code"]) == (409, "consumed"), answer

    def expect_training(self) -> None:
        def is_well(number: int) -> bool:
            committee = self.committee(number)
            return (self.answers.get(number, [0])[0] == 200
                    and not committee["stall"] and not committee["left_out"])

        self.answers.clear()
        self.run_until(lambda: all(map(is_well, self.active)), "training")


def options(directory: Path, round_s: int, *more: str) -> list[str]:
    return [*save_model(directory, WEIGHTS), "--masked", "--group", "3",
            "--round", str(round_s), *more]


def one_group_names_its_absent_member(directory: Path) -> None:
    words = options(directory, 60, "--always-on=1", "--deadline=300")
    with CreatedSwarm(BUILD, directory, 3, *words) as swarm:
        scripts = Scripts(swarm)
        scripts.active = {1, 2}
        swarm.start(1)
        swarm.start(2, "--masked", "yes")
        scripts.expect_stall((1, 2), "mate_silent", 3)
        assert check(swarm, 2).returncode == 1
        for text in "node 3 is silent", "masked in the group of nodes 1, 2, 3", CLAIM:
            assert text in swarm.qres("node", "status", "--state", "state2")
        assert "node 3 is silent" in str(
            swarm.request(2, f"{MODEL}?timeout=0", scripts.bodies[2]))
        assert 'cause="mate_silent",members="3"} 1' in swarm.get(2, "/metrics")
        assert alerts(swarm, 2, "stalled") == [(2, False)]
        swarm.start(3)
        scripts.expect_stall((1, 2), "mate_idle", 3)
        scripts.active.add(3)
        scripts.expect_training()
        assert alerts(swarm, 2, "stalled") == [(2, True)]

        scripts.active.remove(3)
        swarm.request(3, f"{MODEL}/trainer?state=supervised", "")
        scripts.expect_stall((1, 2), "mate_late", 3)
        swarm.kill(3)
        swarm.qres("cert", "revoke", "fleet", "3")
        assert install(swarm, 1, "revoked", of=3).returncode == 0
        scripts.expect_stall([1], "mate_revoked", 3)
        swarm.reserve_ports(1)
        swarm.qres("swarm", "replace", "fleet/node-03.join")
        swarm.start(4)
        scripts.active.add(4)
        scripts.expect_training()
        assert scripts.committee(2)["group"]["members"] == [1, 2, 4]


def answers_give_the_reason_and_warn_about_weights(directory: Path) -> None:
    with CreatedSwarm(BUILD, directory, 3, *options(directory, 60)) as swarm:
        scripts = Scripts(swarm)
        scripts.fields = {n: {"examples": e} for n, e in {1: 900, 2: 99, 3: 99}.items()}
        for number in swarm.numbers:
            swarm.start(number)
        scripts.expect_training()
        scripts.expect_training()
        assert "can nearly read" in scripts.answers[1][1]["notice"]
        assert "warning: another member of this node's group" in check(swarm, 1).stdout
        assert scripts.committee(2)["group"] == {
            "members": [1, 2, 3], "weight": 99, "faults": 0, "warnings": []}
        scripts.fields.update({2: {"examples": 124}, 3: {"examples": 123}})
        scripts.run_until(lambda: "a quarter" in str(scripts.answers[2]), "the notice")
        assert "warning: `examples` differs" in check(swarm, 2).stdout
        assert not scripts.committee(3)["group"]["warnings"]

        scripts.fields[3] = {"change": [0] * WEIGHTS}
        scripts.expect_expiry(3, "zero after weighting, and would hide nothing")
        scripts.expect_expiry(1, "node 3 is withholding")
        scripts.fields[3] = {"change": None, "abstain": True}
        scripts.expect_expiry(1, "node 3 is abstaining")
        scripts.expect_stall((1, 2), "mate_abstains", 3)
        del scripts.fields[3]
        scripts.expect_training()


def other_groups_name_only_the_absent_member(directory: Path) -> None:
    with CreatedSwarm(BUILD, directory, 6,
                      *options(directory, 60, "--always-on=1")) as swarm:
        scripts = Scripts(swarm)
        for number in swarm.numbers:
            swarm.start(number)
        scripts.expect_training()
        *waiting, absent = sorted({*swarm.numbers}
                                  - {*scripts.committee(1)["group"]["members"]})
        swarm.kill(absent)
        scripts.active.remove(absent)
        scripts.expect_expiry(waiting[0], f"node {absent} is silent")
        scripts.expect_stall(waiting, "mate_silent", absent)
        scripts.expect_warning(1, "mate_silent", absent)
        swarm.start(absent)
        scripts.expect_warning(1, "mate_idle", absent)
        scripts.active.add(absent)
        scripts.expect_training()
        assert {node for node, _ in alerts(swarm, 1, "left-out")} == {absent}
        assert not any("uplink" in swarm.log(number) for number in swarm.numbers)


def members_with_outdated_changes_name_the_absent_one(directory: Path) -> None:
    """Steps do not wait for their group, so these members are never ready."""
    with CreatedSwarm(BUILD, directory, 6,
                      *options(directory, 60, "--always-on=1")) as swarm:
        scripts = Scripts(swarm)
        swarm.start(1)
        scripts.active = {*scripts.committee(1)["group"]["members"]}
        *slow, absent = sorted({*swarm.numbers} - scripts.active)
        for number in {*swarm.numbers} - {1, absent}:
            swarm.start(number)
        scripts.expect_training()
        for number in slow:
            swarm.request(number, f"{MODEL}/trainer?state=supervised", "")

        def is_named() -> bool:
            body = train(swarm, 1, [1] * WEIGHTS, parent="0" * 64)
            if scripts.answers.pop(1, None):  # once for each model
                for number in slow:
                    answers[number] = swarm.request(number, f"{MODEL}?timeout=0", body)
            return all((scripts.committee(number)["stall"] or {}).get("members")
                       == [absent] for number in slow)

        answers: dict[int, Any] = {}
        scripts.run_until(is_named, "the stall")
        assert f"node {absent} is silent" in str(answers[slow[0]]), answers


def a_replaced_member_that_still_runs_is_told_so(directory: Path) -> None:
    with CreatedSwarm(BUILD, directory, 3,
                      *options(directory, 60, "--always-on=1")) as swarm:
        scripts = Scripts(swarm)
        for number in swarm.numbers:
            swarm.start(number)
        scripts.expect_training()
        swarm.reserve_ports(1)
        swarm.qres("swarm", "replace", "fleet/node-03.join")
        swarm.start(4)
        scripts.active.add(4)
        scripts.expect_stall([3], "replaced", 4)
        assert "node 4 is the replacement of this node" in check(swarm, 3).stdout
        scripts.active.remove(3)
        scripts.expect_training()
        assert scripts.committee(1)["group"]["faults"] == 0


def a_corrupt_upload_gives_one_event(directory: Path) -> None:
    with RealTimeSwarm(BUILD, directory, 3, *options(directory, 4, "--always-on=1"),
                       speed=10) as swarm:
        events = prepare_hook(directory)
        scripts = Scripts(swarm)
        swarm.start(1, *HOOK)
        swarm.start(2)
        swarm.preloads.append(named_library("damaged_upload"))
        (directory / "wrong-key").touch()  # early, to show that it spares the links
        swarm.start(3)
        scripts.expect_stall((1, 2, 3), "group_fault", 1, 2, 3)
        scripts.run_until(lambda: "group-fault fleet" in events(), "the event")
        # A step that a member misses prolongs the stall, but has no sum to check.
        scripts.run_until(lambda: swarm.metric(
            1, "qres_training_group_faults_total") >= 5, "five faults")
        assert swarm.log(1).count("spoiled the sum of the group of node 1") == 1
        assert "warning: a wrong key or a corrupt upload" in check(swarm, 1).stdout

        # The others have masked their changes, so this model allows no new one.
        del scripts.bodies[3]
        scripts.expect_expiry(2, "has already masked other changes")
        (directory / "wrong-key").unlink()
        scripts.expect_training()
        wait_until(lambda: "resumed fleet" in events(), "the end")
        assert "stalled fleet" in events()


def a_restored_member_counts_no_change_twice(directory: Path) -> None:
    with CreatedSwarm(BUILD, directory, 6,
                      *options(directory, 60, "--always-on=1")) as swarm:
        scripts = Scripts(swarm)
        swarm.start(1)
        lost, *mates = sorted({*swarm.numbers}
                              - {*scripts.committee(1)["group"]["members"]})
        swarm.preloads.append(named_library("damaged_upload"))
        swarm.start(mates[0])
        swarm.preloads.pop()
        for number in {*swarm.numbers} - {1, mates[0]}:
            swarm.start(number)
        scripts.expect_training()
        (directory / "wrong-signature").touch()
        scripts.expect_expiry(lost, f"node {mates[0]} is ready, but the upload")
        scripts.expect_stall([lost], "mate_upload", mates[0])
        scripts.expect_warning(1, "mate_upload", mates[0])
        assert f"a corrupt upload came from node {mates[0]}" in swarm.log(1)

        # It crashes after it has masked a change that the step does not count.
        record = sorted((directory / f"state{lost}").glob("swarm/*/spoken.*"))
        scripts.expect_expiry(lost, "has expired")
        before = [path.read_bytes() for path in record]
        while [path.read_bytes() for path in record] == before:
            swarm.settle(swarm.controls)
            swarm.advance(swarm.now_s + 1)
        swarm.kill(lost)
        swarm.advance(swarm.now_s + swarm.round_s)
        (directory / "wrong-signature").unlink()
        swarm.qres("backup", "--state", f"state{lost}", "copy")
        (directory / f"state{lost}").rename(directory / "old")
        swarm.qres("restore", "--state", f"state{lost}", "copy")
        swarm.start(lost)
        scripts.answers.clear()
        scripts.run_until(lambda: lost in scripts.answers, "the outcome")
        assert scripts.answers[lost][0] == 409, scripts.answers[lost]
        assert "has expired" in str(scripts.answers[lost]), scripts.answers[lost]
        scripts.expect_training()


def slow_training_raises_no_alarm(directory: Path) -> None:
    with CreatedSwarm(BUILD, directory, 3, *options(directory, 20)) as swarm:
        scripts = Scripts(swarm)
        for number in swarm.numbers:
            swarm.start(number)
        swarm.request(3, f"{MODEL}/trainer?state=supervised", "")
        for _ in range(3):
            scripts.active = {1, 2}
            end_s = swarm.now_s + 400
            scripts.run_until(lambda end_s=end_s: swarm.now_s > end_s, "the training")
            assert "node 3 is still training" in swarm.node(1)["vector"]["waiting"]
            scripts.bodies.pop(3, None)
            scripts.active = {3}
            scripts.submit()
            swarm.advance_until(lambda: scripts.post(3), "a model")
            assert scripts.answers[3][0] == 200
        assert not any("stalled" in swarm.log(number) for number in swarm.numbers)


def loss_raises_no_alarm_but_a_bad_uplink_does(directory: Path) -> None:
    with RealTimeSwarm(BUILD, directory, 6, *options(directory, 4, "--always-on=2"),
                       speed=10, loss=0.1) as swarm:
        scripts = Scripts(swarm)
        swarm.start_all()
        for steps in range(10, 61, 10):
            scripts.run_until(lambda steps=steps: swarm.metric(
                1, "qres_model_applied_steps") >= steps, "models")
        for number in swarm.numbers:
            assert not alerts(swarm, number, "stalled"), swarm.log(number)
            assert not alerts(swarm, number, "left-out"), swarm.log(number)
        mates = {*scripts.committee(6)["group"]["members"]} - {6}
        swarm.network.size_max[5] = 576
        scripts.expect_stall(mates, "mate_upload", 6)
        scripts.expect_stall([6], "left_out", 6)
        scripts.expect_warning(min({1, 2} - mates), "mate_upload", 6)
        swarm.network.size_max.clear()
        scripts.expect_training()


def private_members_train_under_the_strictest_preset(directory: Path) -> None:
    with CreatedSwarm(BUILD, directory, 3, *options(directory, 60)) as swarm:
        scripts = Scripts(swarm)
        refused = swarm.run("qresd", *swarm.arguments(1), "--masked", "yes",
                            "--proofs-always", "yes", "--http", "127.0.0.1:0")
        assert refused.returncode != 0 and "have no proofs" in refused.stderr, refused
        swarm.start(1, "--preset", "high-security", "--token-always", "no",
                    "--http-read-only", "no")
        swarm.start(2, "--privacy", "8")
        swarm.start(3)
        scripts.expect_training()
        for number in 1, 2:
            status = swarm.qres("node", "status", "--state", f"state{number}")
            assert "privacy budget" in status and CLAIM in status, status


CASES = [
    one_group_names_its_absent_member,
    answers_give_the_reason_and_warn_about_weights,
    other_groups_name_only_the_absent_member,
    members_with_outdated_changes_name_the_absent_one,
    a_replaced_member_that_still_runs_is_told_so,
    a_corrupt_upload_gives_one_event,
]
LONG_CASES = [
    a_restored_member_counts_no_change_twice,
    slow_training_raises_no_alarm,
    loss_raises_no_alarm_but_a_bad_uplink_does,
    private_members_train_under_the_strictest_preset,
]

if __name__ == "__main__":
    if NAMES[:1] == ["long"]:
        sys.exit(tap.run(LONG_CASES, NAMES[1:], fixture=swarm_directory, parallel=2))
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory, parallel=2))

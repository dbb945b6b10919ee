#!/usr/bin/env python3
"""test_committee_privacy.py: `qresd --privacy` in a committee swarm.

Usage: test_committee_privacy.py BUILD [CASE...]. Prints TAP.

Three of four members run, so a result includes all three or does not exist. Two
submit zeros without noise, so the plain mean shows exactly what the third sent.
"""

from __future__ import annotations

import json
import math
import statistics
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "spec/reference"))

from committee_swarm import CommitteeSwarm
from harness import (
    BUILD,
    CONTROLLED_DISK,
    NAMES,
    compile_library,
    swarm_directory,
    tap,
    wait_until,
)
from store import crc32c
from vector_swarm import MODEL

COUNT = 512
OPTIONS = "--vector", str(COUNT), "--faults", "1", "--aggregation", "mean"
ZEROS = [0.0] * COUNT
HUGE = [1e30] * COUNT  # far above the swarm's norm limit
BLOCKS = "--privacy", "1", "--privacy-blocks", "50"


def publish(swarm, change):
    """Returns the update of member 1, as its peers received it."""
    before = swarm.model(2) or {"weights": ZEROS}
    assert swarm.submit(1, change, 0.25, timeout=0)[0] == 504
    model = swarm.step({2: ZEROS, 3: ZEROS})
    assert swarm.submit(1, change, 0.25) == (200, model)  # a retry is free
    assert model["error"] is None, model
    return [3 * (new - old) for new, old in zip(model["weights"], before["weights"])]


def expect_refusal(swarm, text):
    status, answer = swarm.submit(1, [1.0] * swarm.policy(1)["coefficients"])
    assert status == 409 and text in str(answer), answer


def peers_receive_the_full_noise(directory):
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS) as swarm:
        swarm.start(1, "--privacy", "8")
        swarm.start_all(numbers=(2, 3))
        first, second = publish(swarm, HUGE), publish(swarm, ZEROS)
        # 0.25 sqrt(4 / 2 rho), with rho = 1.052. Limits are 7 standard errors.
        assert abs(statistics.stdev(first + second) / 0.345 - 1) < 0.16
        assert abs(statistics.correlation(first, second)) < 0.31, "reused noise"
        privacy = swarm.node(1)["privacy"]
        assert (privacy["releases"], privacy["releases_left"]) == (2, 2), privacy
        assert "too small for epsilon 8" in privacy["warning"], privacy


def clips_and_stops_when_the_budget_is_spent(directory):
    terms = "--privacy", "1000", "--privacy-releases", "1", "--privacy-bound", "2"
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS) as swarm:
        swarm.start(1, *terms)
        swarm.start_all(numbers=(2, 3))
        length = sum(publish(swarm, HUGE)) / math.sqrt(COUNT)
        assert abs(length - 2) < 0.35, length  # the noise is 0.05
        expect_refusal(swarm, "budget is spent")
        swarm.kill(1)
        swarm.start(1, *terms)
        expect_refusal(swarm, "budget is spent")

        # The member still aggregates, and follows the model.
        swarm.start_all(numbers=(4,))
        model = swarm.step(dict.fromkeys((2, 3, 4), ZEROS))
        assert model["contributors"] == [2, 3, 4], model
        wait_until(lambda: swarm.model(1) == model, "the model")


def sends_nothing_before_the_charge_is_durable(directory):
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS) as swarm:
        swarm.start_all(numbers=(2, 3, 4))
        swarm.preloads[-1] = compile_library(CONTROLLED_DISK)
        swarm.start_all("--privacy", "8", numbers=(1,))
        (directory / "slow").touch()
        assert swarm.submit(1, HUGE, timeout=0)[0] == 504
        for _ in range(2):
            model = swarm.step(dict.fromkeys((2, 3, 4), ZEROS))
            assert model["contributors"] == [2, 3, 4], model
        (directory / "slow").unlink()
        assert swarm.step({2: ZEROS, 3: ZEROS})["contributors"] == [1, 2, 3]
        assert swarm.node(1)["privacy"]["releases"] == 1


def backdate(budget):
    body = bytearray(budget.read_bytes()[:-4])
    body[48:56] = (int(budget.stat().st_ctime) - 600).to_bytes(8, "little")
    budget.write_bytes(body + crc32c(body).to_bytes(4, "little"))


def restored_budget_counts_as_spent(directory):
    terms = "--privacy", "8", "--privacy-releases", "1000"
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS, "--round", "3600") as swarm:
        swarm.start(1, *terms)
        assert swarm.submit(1, HUGE, timeout=0)[0] == 504
        wait_until(lambda: swarm.node(1)["privacy"]["releases"] == 1, "the charge")
        swarm.stop(1)
        budget = next(directory.glob("state1/swarm/*/budget"))
        assert not any(budget.read_bytes()[56:-4]), "the file contains an update"
        backdate(budget)
        swarm.start(1, *terms)
        expect_refusal(swarm, "budget is spent")


def backup_before_the_first_update_is_charged(directory):
    """Covers gossip, a committee and shared noise."""
    for options in (), OPTIONS, ("--vector", "3", "--epsilon", "8"):
        place = directory.with_name(f"swarm{len(options)}")
        with CommitteeSwarm(BUILD, place, 5, *options, "--round", "60") as swarm:
            swarm.start(1, "--privacy", "8")
            left = swarm.node(1)["privacy"]["releases_left"]
            assert "starting a new privacy budget" in swarm.log(1), swarm.log(1)
            swarm.stop(1)
            swarm.qres("backup", "--state", "state1", "backup")
            (place / "state1").rename(place / "lost")
            swarm.qres("restore", "--state", "state1", "backup")
            backdate(next(place.glob("state1/swarm/*/budget")))
            swarm.start(1, "--privacy", "8")
            assert swarm.node(1)["privacy"]["releases_left"] < left
            assert "has never published" in swarm.log(1), swarm.log(1)


def unused_budget_can_change_its_unit(directory):
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS) as swarm:
        for unit in (), ("--privacy-blocks", "1"), ():
            swarm.start(1, "--privacy", "8", *unit)
            assert swarm.node(1)["privacy"]["releases_left"] == (1 if unit else 4)
            swarm.stop(1)


def refuses_a_roster_with_too_little_noise(directory):
    with CommitteeSwarm(BUILD, directory, 5, "--vector", "3", "--masked",
                        "--round", "60") as swarm:
        for epsilon, reason in ("off", "adds no noise"), ("9", "exceeds this node's"):
            swarm.qres("swarm", "roster", "fleet", "--epsilon", epsilon)
            swarm.start(1, "--privacy", "8")
            expect_refusal(swarm, "does not satisfy its `privacy`")
            assert reason in swarm.log(1), swarm.log(1)
            swarm.stop(1)
        swarm.qres("swarm", "roster", "fleet", "--epsilon", "8")
        swarm.start(1, "--privacy", "8")
        assert swarm.submit(1, [1, 2, 3], timeout=0)[0] == 504
        assert swarm.node(1)["privacy"]["releases_left"] == 30


def refuses_too_many_coefficients(directory):
    with CommitteeSwarm(BUILD, directory, 4, "--vector", "513",
                        "--faults", "1") as swarm:
        done = swarm.run("qresd", *swarm.arguments(1), "--privacy", "8")
        assert done.returncode != 0 and "at most 512 coefficients" in done.stderr, done


def submit_sum(swarm, number, values, key="change", unit="block"):
    return swarm.request(number, f"{MODEL}?timeout=0",
                         json.dumps({key: values, "privacy_unit": unit}))


def expect_no_start(swarm, text, *options):
    done = swarm.run("qresd", *swarm.arguments(1), *options)
    assert done.returncode != 0 and text in done.stderr, done


def releases_one_sum_with_the_noise_of_a_block(directory):
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS) as swarm:
        swarm.start(1, *BLOCKS)
        swarm.start_all(numbers=(2, 3))
        expect_refusal(swarm, "does not protect ordinary training")
        assert submit_sum(swarm, 2, ZEROS)[0] == 409  # it would add no noise
        assert submit_sum(swarm, 1, ZEROS, key="weights")[0] == 400
        assert submit_sum(swarm, 1, ZEROS, unit="day")[0] == 400
        assert submit_sum(swarm, 1, HUGE)[0] == 504
        model = swarm.step({2: ZEROS, 3: ZEROS})
        sent = [3 * weight for weight in model["weights"]]
        # Limits are 6 standard errors.
        assert abs(statistics.stdev(sent) / 4.53 - 1) < 0.19
        assert abs(sum(sent) / math.sqrt(COUNT) - 50) < 28
        privacy = swarm.node(1)["privacy"]
        assert privacy["releases_left"] == 0, privacy
        for key in "epsilon", "spent_epsilon":
            assert 116 < privacy[key] < 118, privacy
            assert 0.999 < privacy["block"][key] <= 1, privacy
        assert "epsilon 1 per block (117 per member)" in swarm.log(1), swarm.log(1)
        status = str(swarm.qres("node", "status", "--state", "state1"))
        assert "1.00 of 1 per block and 116." in status, status
        settings = swarm.request(1, "/api/config")[1]["settings"]["privacy"]
        assert settings["epsilon"] == privacy["epsilon"], settings
        swarm.kill(1)
        for other in BLOCKS[:2], (*BLOCKS[:3], "51"):
            expect_no_start(swarm, "privacy-blocks 50, which cannot change", *other)
        swarm.start(1, *BLOCKS)
        assert swarm.node(1)["privacy"] == privacy


def a_retry_does_not_depend_on_the_sum(directory):
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS) as swarm:
        swarm.start(1, *BLOCKS, "--privacy-releases", "2")
        swarm.start_all(numbers=(2, 3))
        assert submit_sum(swarm, 1, ZEROS)[0] == 504
        wait_until(lambda: swarm.node(1)["privacy"]["releases"] == 1, "the charge")
        assert submit_sum(swarm, 1, HUGE)[0] == 504
        swarm.step({2: ZEROS, 3: ZEROS})
        assert swarm.node(1)["privacy"]["releases"] == 1


def refuses_blocks_outside_the_proof(directory):
    with CommitteeSwarm(BUILD, directory, 4, *OPTIONS, "--norm", "50") as swarm:
        expect_no_start(swarm, "norm limit of 50", *BLOCKS[:3], "51")
        expect_no_start(swarm, "expected an integer", *BLOCKS[:3], "1.5")
        expect_no_start(swarm, "remove privacy-bound", *BLOCKS, "--privacy-bound", "1")
        for preset in (), ("--preset", "production"):
            expect_no_start(swarm, "requires --privacy", *BLOCKS[2:], *preset)
        swarm.qres("swarm", "init", "builtin", "--nodes", "5",
                   "--contacts", "127.0.0.1:7300")
        done = swarm.run("qres", "swarm", "roster", "builtin", "--epsilon", *BLOCKS[1:])
        assert done.returncode != 0 and "swarm for class sums" in done.stderr, done
        swarm.start(1, *BLOCKS[:2])
        assert submit_sum(swarm, 1, ZEROS)[0] == 409
        assert swarm.submit(1, HUGE, timeout=0)[0] == 504
        wait_until(lambda: swarm.node(1)["privacy"]["releases"] == 1, "the charge")
        swarm.stop(1)
        expect_no_start(swarm, "cannot continue per block", *BLOCKS)


def a_roster_cannot_change_the_unit(directory):
    with CommitteeSwarm(BUILD, directory, 5, "--vector", "3", "--round", "60",
                        "--epsilon", *BLOCKS[1:]) as swarm:
        assert "epsilon 1 per block" in str(swarm.qres("swarm", "roster", "fleet"))
        for option in "--epsilon", "--bound":
            done = swarm.run("qres", "swarm", "roster", "fleet", option, "2")
            assert done.returncode != 0 and "--privacy-blocks" in done.stderr, done
        fewer = *BLOCKS[:3], "9"
        for terms, status in (BLOCKS[:2], 409), (fewer, 409), (BLOCKS, 504):
            swarm.start(1, *terms)
            assert submit_sum(swarm, 1, [1, 2, 3])[0] == status, terms
            settings = swarm.request(1, "/api/config")[1]["settings"]["privacy"]
            assert settings["epsilon"] == swarm.node(1)["privacy"]["epsilon"], terms
            swarm.stop(1)


def corrupt_masking_state_adds_no_releases(directory):
    with CommitteeSwarm(BUILD, directory, 5, "--vector", "3", "--round", "60",
                        "--epsilon", "8", "--releases", "2") as swarm:
        swarm.start(1, "--privacy", "8")
        swarm.stop(1)
        (next(directory.glob("state1/swarm/*/")) / "masked").write_text("corrupt")
        for left in 2, 0:
            swarm.start(1, "--privacy", "8")
            privacy = swarm.node(1)["privacy"]
            assert (privacy["releases_left"], privacy["speaks"]) == (left, False)
            expect_refusal(swarm, "not running")
            swarm.stop(1)
            (directory / "fleet/masked.roster").unlink(missing_ok=True)


def noise_of_a_member_ends_only_on_request(directory):
    with CommitteeSwarm(BUILD, directory, 4, "--vector", "3", "--round", "60",
                        "--faults", "1", "--momentum", "0") as swarm:
        swarm.start(1, "--privacy", "8")
        swarm.stop(1)
        done = swarm.run("qresd", "--state", "state1", "--join", "fleet/node-01.join")
        assert done.returncode == 3 and "`privacy = off`" in done.stderr, done
        swarm.start(1, "--privacy", "off")
        assert swarm.node(1)["privacy"] is None


def noise_of_a_roster_ends_only_on_request(directory):
    with CommitteeSwarm(BUILD, directory, 5, "--vector", "3", "--round", "60",
                        "--epsilon", "8", speed=30) as swarm:
        swarm.start(1)
        swarm.qres("swarm", "roster", "fleet", "--epsilon", "off")
        wait_until(lambda: "its roster adds no noise" in swarm.log(1), "the new roster")
        assert submit_sum(swarm, 1, [1, 2, 3])[0] == 409
        assert swarm.request(1, "/api/swarm/stop", "")[0] == 202
        status, refusal = swarm.request(1, "/api/swarm/start", "")
        assert (status, refusal["code"]) == (409, "privacy"), refusal
        assert "--epsilon E" in refusal["message"], refusal
        swarm.stop(1)
        swarm.start(1, "--privacy", "off")
        assert swarm.node(1)["privacy"] is None


CASES = [peers_receive_the_full_noise, clips_and_stops_when_the_budget_is_spent,
         sends_nothing_before_the_charge_is_durable, restored_budget_counts_as_spent,
         refuses_a_roster_with_too_little_noise, refuses_too_many_coefficients,
         releases_one_sum_with_the_noise_of_a_block, a_retry_does_not_depend_on_the_sum,
         refuses_blocks_outside_the_proof, a_roster_cannot_change_the_unit,
         backup_before_the_first_update_is_charged, unused_budget_can_change_its_unit,
         corrupt_masking_state_adds_no_releases,
         noise_of_a_member_ends_only_on_request, noise_of_a_roster_ends_only_on_request]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory, parallel=6))

#!/usr/bin/env python3
"""test_committee_stalls.py: recorders report stalled training, and resume it.

Usage: test_committee_stalls.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import shutil
import sys

from committee_swarm import CommitteeSwarm
from harness import BUILD, NAMES, compile_library, swarm_directory, tap, wait_until
from test_committee import CHANGE, QUORUM, SMALL, ask, assert_close, step
from test_model_extended import finish, post
from test_wrong_clock import SHIFTED_CLOCK
from training_swarm import TrainingSwarm

YEAR_S = 365 * 86400


def open_swarm(directory):
    """A step lasts one real second."""
    return CommitteeSwarm(BUILD, directory, 4, *SMALL, "--round", "4", speed=4)


def shift_clocks(swarm, seconds):
    (swarm.directory / "next").write_text(str(seconds // 4))
    (swarm.directory / "next").replace(swarm.directory / "shift")


def wait_for_stall(swarm, number, cause, members):
    def read():
        return ask(swarm, number, "/api/status")[1]["node"]["committee"]["stall"]

    def find():
        stall = read() or {}
        return (stall.get("cause"), stall.get("members")) == (cause, members) and stall

    return wait_until(find, lambda: str(read()))


def stall_ends(swarm):
    alerts = ask(swarm, 1, "/api/v1/alerts")[1]["alerts"]
    return [each["end_ms"] for each in alerts if each["kind"] == "stalled"]


def check(swarm, number):
    return swarm.run("qres", "node", "status", "--check", "--state", f"state{number}")


def names_missing_members_everywhere(directory):
    with open_swarm(directory) as swarm:
        events = directory / "events"
        events.touch()
        (directory / "hook").write_text('echo "$@" >>events\n')
        swarm.start(1, "--exec", "/bin/sh hook")
        swarm.start_all(numbers=[2])
        assert swarm.metric(1, "qres_training_stalled") == 0
        swarm.submit(1, CHANGE, timeout=0)
        wait_for_stall(swarm, 1, "unreachable", [3, 4])
        text = "3, 4 are unreachable"
        failed = check(swarm, 1)
        assert failed.returncode == 1 and text in failed.stdout, failed
        assert text in swarm.submit(1, CHANGE, timeout=0)[1]["message"]
        assert "  stalled: " in swarm.qres("node", "status", "--state", "state1")
        wait_until(lambda: text in swarm.log(1), "the log line")
        wait_until(lambda: "stalled fleet" in events.read_text(), "the event")
        assert swarm.metric(1, "qres_training_stalled") == 1
        assert stall_ends(swarm) == [None]
        labels = 'swarm="fleet",cause="unreachable",members="3,4"'
        series = f"qres_training_stall_info{{{labels}}} 1"
        wait_until(lambda: series in swarm.get(1, "/metrics"), series)

        swarm.start_all(numbers=[3])
        wait_for_stall(swarm, 1, "not_submitting", [2, 3])
        step(swarm, (2, 3))
        wait_until(lambda: "resumed fleet" in events.read_text(), "the event")
        assert stall_ends(swarm)[0] is not None
        wait_until(lambda: check(swarm, 1).returncode == 0, "a healthy node")
        assert swarm.metric(1, "qres_model_applied_steps") == 1


def names_abstentions_that_block_an_untrusted_step(directory):
    with TrainingSwarm(BUILD, directory, 4, "create", "--untrusted", "--bits",
                       "64") as swarm:
        swarm.connect(swarm.numbers)
        requests = dict.fromkeys(swarm.numbers, {"abstain": True})
        requests[1] = {"change": [400] * 3}
        text = ("only 1 of the required 3 members have a change, and abstentions do "
                "not count; nodes 2, 3, 4 are abstaining")
        for number, request in requests.items():
            post(swarm, number, **request)
        swarm.pass_steps(12)
        for number, request in requests.items():
            status, answer = post(swarm, number, **request)
            assert status == 504 and text in answer["message"], answer
            stall = swarm.node(number)["committee"]["stall"]
            assert (stall["cause"], stall["members"]) == ("few_changes", [2, 3, 4])
        requests |= {2: {"change": [1] * 3}, 3: {"change": [1] * 3}}
        model = finish(swarm, requests)[1]
        assert model["contributors"] == [1, 2, 3], model
        assert max(map(abs, model["exact_coefficients"])) < 2, model


def names_a_clock_that_is_one_step_ahead(directory):
    with open_swarm(directory) as swarm:
        swarm.start_all(numbers=(1, 2))
        swarm.preloads.append(compile_library(SHIFTED_CLOCK))
        swarm.start_all(numbers=[3])
        shift_clocks(swarm, 4)
        for number in QUORUM:
            swarm.submit(number, CHANGE, timeout=0)
        assert wait_for_stall(swarm, 1, "peer_clock", [3])["ahead_s"] > 0
        assert wait_for_stall(swarm, 3, "clock", [1, 2])["ahead_s"] > 0
        wait_until(lambda: "clock_skew" in check(swarm, 3).stdout, "the state")
        shift_clocks(swarm, 0)
        swarm.common_model(QUORUM)
        wait_until(lambda: check(swarm, 3).returncode == 0, "a healthy node")


def does_not_repeat_a_change_after_a_clock_correction(directory):
    with open_swarm(directory) as swarm:
        swarm.start_all(numbers=QUORUM)
        shift_clocks(swarm, 3600)
        swarm.preloads.append(compile_library(SHIFTED_CLOCK))
        swarm.start_all(numbers=[4])
        swarm.submit(4, CHANGE, timeout=0)
        record, = swarm.directory.glob("state4/swarm/*/submission")
        accepted = record.read_bytes()
        shift_clocks(swarm, 0)
        wait_until(lambda: record.read_bytes() != accepted, "the corrected step")
        swarm.kill(4)
        step(swarm)
        step(swarm)
        swarm.start_all(numbers=[4])
        assert swarm.submit(4, CHANGE)[1]["consumed"]


def continues_a_model_from_the_future(directory):
    with open_swarm(directory) as swarm:
        shift_clocks(swarm, YEAR_S)
        swarm.preloads.append(compile_library(SHIFTED_CLOCK))
        swarm.start_all(numbers=QUORUM)
        assert step(swarm)["step"] >= YEAR_S // 4
        shift_clocks(swarm, 0)
        wait_until(lambda: "from a future step" in swarm.log(1), "the log line")
        assert step(swarm)["applied_steps"] == 2
        swarm.stop_all()
        swarm.start_all()  # node 4 joins
        swarm.common_model(swarm.numbers)
        assert_close(step(swarm, (2, 3, 4))["weights"], [3 * each for each in CHANGE])
        assert swarm.node(4)["committee"]["skipped_steps"] >= YEAR_S // 4
        wait_until(lambda: check(swarm, 4).returncode == 0, "a healthy node")


def reports_a_join_file_on_two_machines(directory):
    with open_swarm(directory) as swarm:
        shutil.copy(directory / "fleet/node-03.join", directory / "fleet/node-04.join")
        text = "node 3 alternates between"
        swarm.start_all(numbers=QUORUM)
        step(swarm)
        swarm.kill(3)
        swarm.start_all(numbers=[4])  # node 3 has only moved
        step(swarm, (1, 2, 4))
        assert text not in swarm.log(1)
        swarm.start_all(numbers=[3])

        def is_reported():
            for number in 3, 4:
                swarm.submit(number, CHANGE, timeout=0)
            return text in swarm.log(1)

        wait_until(is_reported, "the log line")


CASES = [
    reports_a_join_file_on_two_machines,
    names_missing_members_everywhere,
    names_abstentions_that_block_an_untrusted_step,
    names_a_clock_that_is_one_step_ahead,
    does_not_repeat_a_change_after_a_clock_correction,
    continues_a_model_from_the_future,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory, parallel=3))

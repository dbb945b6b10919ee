#!/usr/bin/env python3
"""test_left_out.py: recorders name members that are left out or at their budget.

Usage: test_left_out.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import random
import socket
import sys

import numpy as np
from exact_bodies import make_body, read_parent
from harness import BUILD, NAMES, swarm_directory, tap, wait_until
from stepped_swarm import DAY_S
from test_committee import ask
from test_committee_stalls import check
from test_swarm_create import CreatedSwarm, RealTimeSwarm, save_model
from vector_swarm import MODEL

WEIGHTS = 400
HOOK = "--exec", "/bin/sh hook"


def prepare_hook(directory):
    (directory / "hook").write_text('echo "$@" >>events\n')
    (directory / "events").touch()
    return (directory / "events").read_text


def train(swarm, number, change, **fields):
    """Returns a submission that is based on the member's newest model."""
    parent = read_parent(swarm, number, np.zeros(WEIGHTS, np.float32))
    return make_body(swarm, number, parent, change, **fields)


def submit(swarm, numbers):
    """Each member repeats its change until it has an outcome, like a script."""
    bodies = vars(swarm).setdefault("bodies", {})
    for number in numbers:
        if number in bodies and swarm.request(
                number, f"{MODEL}?timeout=0", bodies[number])[0] == 504:
            continue
        bodies[number] = train(swarm, number,
                               [random.uniform(-1, 1) for _ in range(WEIGHTS)])
        swarm.request(number, f"{MODEL}?timeout=0", bodies[number])


def train_until(swarm, numbers, condition, what):
    """For a stepped swarm."""
    swarm.advance_until(lambda: submit(swarm, numbers) or condition(), what)


def alerts(swarm, number, kind):
    """The node of each alert, and whether it has ended."""
    return [(each["node"], each["end_ms"] is not None)
            for each in ask(swarm, number, "/api/v1/alerts")[1]["alerts"]
            if each["kind"] == kind]


def names_a_bad_uplink(directory):
    model = save_model(directory, WEIGHTS)
    with RealTimeSwarm(BUILD, directory, 3, *model, "--round", "4", speed=10) as swarm:
        events = prepare_hook(directory)
        swarm.start_all(*HOOK)

        def train_until(condition, what):
            wait_until(lambda: submit(swarm, swarm.numbers) or condition(), what)

        train_until(lambda: swarm.metric(1, "qres_model_applied_steps") > 3, "models")
        assert swarm.metric(3, "qres_training_over_budget") is None
        swarm.network.size_max[2] = 576
        text = "the models leave out node 3: its changes do not reach"
        train_until(lambda: text in swarm.log(1) and "this node: its" in events(), text)
        other, own = check(swarm, 1), check(swarm, 3)
        assert other.returncode == 0 and f"  warning: {text}" in other.stdout, other
        assert own.returncode == 1 and "leave out this node" in own.stdout, own
        assert text in swarm.qres("node", "status", "--state", "state1")
        labels = 'swarm="fleet",cause="left_out",member="3"'
        assert f"qres_training_left_out_info{{{labels}}} 1" in swarm.get(1, "/metrics")
        assert 'cause="left_out",members="3"} 1' in swarm.get(3, "/metrics")
        assert alerts(swarm, 1, "left-out") == [(3, False)]

        swarm.network.size_max.clear()
        train_until(lambda: alerts(swarm, 1, "left-out") == [(3, True)], "the end")
        for kind in "left-out", "left-out-ended", "resumed":
            train_until(lambda kind=kind: f"{kind} fleet" in events(), kind)
        assert not alerts(swarm, 3, "left-out")


def names_a_hung_script_that_removes_the_quorum(directory):
    model = save_model(directory, WEIGHTS)
    with CreatedSwarm(BUILD, directory, 2, *model, "--round", "10") as swarm:
        swarm.start(1)
        swarm.start(2)
        train_until(swarm, (1, 2),
                    lambda: swarm.metric(2, "qres_model_applied_steps") >= 4, "models")
        hung_s = swarm.now_s

        def is_named():
            swarm.request(2, f"{MODEL}/trainer?state=working", "")
            return all("stalled" in swarm.log(number) for number in (1, 2))

        train_until(swarm, [1], is_named, "the stall")
        assert swarm.now_s - hung_s < 300
        assert "node 2 is still training after the deadline" in check(swarm, 1).stdout
        assert "other members wait for this node" in check(swarm, 2).stdout
        train_until(swarm, (1, 2), lambda: all(
            "has ended" in swarm.log(number) for number in (1, 2)), "the end")


def ends_a_warning_after_a_restart(directory):
    model = save_model(directory, WEIGHTS)
    with CreatedSwarm(BUILD, directory, 3, *model, "--round", "60") as swarm:
        for number in swarm.numbers:
            swarm.start(number)
        train_until(swarm, swarm.numbers,
                    lambda: swarm.metric(3, "qres_model_applied_steps"), "a model")
        swarm.kill(3)
        with socket.socket(type=socket.SOCK_DGRAM) as holder:
            holder.bind(("127.0.0.1", swarm.udp[2]))  # so that no other test takes it
            train_until(swarm, (1, 2), lambda: "node 3: it is always on but unreachable"
                        in swarm.log(1), "the warning")
            journal = directory / "state1/alerts/journal"
            swarm.advance_until(lambda: journal.exists() and journal.stat().st_size,
                                "the journal")
        swarm.kill(1)
        swarm.start(1)
        swarm.start(3)
        assert alerts(swarm, 1, "left-out") == [(3, False)]
        swarm.advance(swarm.now_s + 65 * swarm.round_s)
        assert alerts(swarm, 1, "left-out") == [(3, True)]


def keeps_and_reports_the_budget(directory):
    """Early steps would send many times the budget."""
    options = (*save_model(directory, WEIGHTS), "--bits", "4", "--daily-bytes", "200K",
               "--early-steps")
    with CreatedSwarm(BUILD, directory, 2, *options) as swarm:
        swarm.start(1)
        swarm.start(2)
        train_until(swarm, (1, 2),
                    lambda: swarm.metric(1, "qres_model_applied_steps") >= 8, "models")
        assert "budget" not in swarm.log(1) + swarm.log(2)
        assert swarm.metric(1, "qres_training_budget_bytes") == 204800
        start_s = swarm.now_s
        while swarm.now_s < start_s + DAY_S / 4:
            submit(swarm, (1, 2))
            swarm.settle(swarm.controls)
            swarm.advance(swarm.now_s + swarm.round_s / 12)
        sent = swarm.bytes_sent(start_s, swarm.now_s)
        assert 204800 / 5 < max(sent.values()) < 204800 / 4 + 20000, sent
        node = max(sent, key=sent.get)
        text = f"node {node} is sending faster than its traffic budget of 0.2048 MB"
        status = check(swarm, node)
        assert status.returncode == 0 and f"  note: {text}" in status.stdout, status
        assert "so steps follow the clock" in swarm.log(node)
        assert swarm.metric(node, "qres_training_over_budget") == 0
        assert not alerts(swarm, node, "over-budget"), swarm.log(node)

        def is_alerting():
            for _ in range(4):  # handshakes are traffic that makes no step
                swarm.kill(3 - node)
                swarm.start(3 - node)
                swarm.advance(swarm.now_s + swarm.round_s / 12)
            return "check its link for loss" in swarm.log(node)

        swarm.advance_until(is_alerting, "the alert")
        text = f"warning: node {node} is sending faster than its traffic budget"
        assert text in check(swarm, node).stdout
        assert swarm.metric(node, "qres_training_over_budget") == 1
        assert alerts(swarm, node, "over-budget") == [(node, False)], swarm.log(node)
        swarm.advance_until(lambda: "within its traffic" in swarm.log(node), "the end")
        assert alerts(swarm, node, "over-budget") == [(node, True)]


CASES = [
    names_a_bad_uplink,
    names_a_hung_script_that_removes_the_quorum,
    ends_a_warning_after_a_restart,
    keeps_and_reports_the_budget,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory, parallel=2))

#!/usr/bin/env python3
"""test_model_submissions.py: retries, abandoned changes, losses and examples.

Usage: test_model_submissions.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import re
import sys
import warnings
from contextlib import closing

import swarm_package
from harness import BUILD, NAMES, free_ports, swarm_directory, tap
from swarm_package import raises
from vector_swarm import MODEL, receive

swarm_package.prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402
from training_swarm import (  # noqa: E402
    DEFAULT,
    RELEASED,
    TRUSTING,
    UNTRUSTING,
    TrainingSwarm,
)

OTHERS = 1, 2, 3


def swarms(directory, *policies):
    directory.mkdir()
    for index, policy in enumerate(policies):
        yield TrainingSwarm(BUILD, directory / str(index), 4, *policy)


def times_listed(swarm, number):
    return sum(number in model["contributors"] for model in swarm.history(1))


def start_client(swarm, number):
    client = qres.Swarm(swarm.url(number), timeout=0)
    client.start({"w": np.zeros(3)})
    return client


def run_average(swarm, number, *options, base="initial.npz"):
    np.savez(swarm.directory / "trained.npz", w=np.ones(3))
    return swarm.run("qres", "swarm", "average", "trained.npz", "--model",
                     "initial.npz", "--base", base, "-o", "out.npz", "--force",
                     "--timeout", "0", "--url", swarm.url(number), *options)


def notices_of(call, *arguments, **keywords):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", qres.Notice)
        call(*arguments, **keywords)
    return " ".join(str(each.message) for each in caught)


def a_retry_after_a_crash_counts_once(directory):
    for swarm in swarms(directory, RELEASED, TRUSTING, DEFAULT):
        with swarm:
            swarm.connect(swarm.numbers)
            for count, moment in enumerate((0, 0.3, 0.7, 1.1), 1):
                swarm.pass_steps(1 - swarm.now_s / swarm.round_s % 1)
                for number in 2, 3, 4:
                    assert swarm.submit(number, count)[0] == 504
                swarm.pass_steps(moment)
                swarm.kill(4)
                swarm.pass_steps(count % 2)
                swarm.start(4)
                swarm.apply((2, 3, 4), count)
                swarm.apply(OTHERS)
                assert times_listed(swarm, 4) == count, moment


def a_retry_after_a_power_failure_counts_once(directory):
    def fail_power(synced):
        swarm.kill(4)
        record.write_bytes(synced[:56] + b"the identifier of an earlier boot...")
        swarm.connect([4])

    for swarm in swarms(directory, RELEASED, TRUSTING, DEFAULT):
        with swarm:
            swarm.connect(swarm.numbers)
            record, = swarm.directory.glob("state4/swarm/*/submission")
            synced = record.read_bytes()
            swarm.submit(4, 1)
            swarm.apply(OTHERS)
            fail_power(synced)
            swarm.terminate(4)  # a clean stop does not remove the doubt
            swarm.connect([4])
            assert re.search("may already have|was counted before",
                             str(swarm.submit(4, 1)))
            swarm.apply(OTHERS)
            assert times_listed(swarm, 4) == 1
            model = swarm.apply(swarm.numbers, 2)
            assert times_listed(swarm, 4) == 2

            # The newest model cannot include a change that was trained from it.
            fail_power(synced)
            assert swarm.submit(4, 3, parent=model["digest"])[0] == 504
            assert swarm.apply((2, 3))["contributors"] == [2, 3, 4]
            swarm.terminate(4)
            assert record.stat().st_size == 56


def a_retry_after_a_restart_returns_the_model(directory):
    with TrainingSwarm(BUILD, directory, 4, *RELEASED) as swarm:
        swarm.connect(swarm.numbers)
        assert run_average(swarm, 4).returncode == 1
        for _ in range(3):
            model = swarm.apply(OTHERS)
        swarm.terminate(4)
        swarm.connect([4])
        done = run_average(swarm, 4)
        assert done.returncode == 0 and model["digest"] in done.stderr, done
        swarm.apply(OTHERS)
        assert times_listed(swarm, 4) == 1

        # Also after its result, the same command is a retry.
        swarm.pass_steps(4)
        swarm.kill(4)
        swarm.connect([4])
        assert run_average(swarm, 4).returncode == 0
        swarm.apply(OTHERS)
        assert times_listed(swarm, 4) == 1


def a_parent_identifies_a_retry_after_a_lost_response(directory):
    with TrainingSwarm(BUILD, directory, 4, *RELEASED) as swarm:
        swarm.connect(swarm.numbers)
        swarm.submit(4, 1, parent="0" * 64)
        model = swarm.apply(OTHERS)
        for _ in range(2):
            assert swarm.submit(4, 1, parent="0" * 64) == (200, model)
        assert swarm.submit(4, 1, parent=model["digest"])[0] == 504


def clients_continue_after_an_unknown_outcome(directory):
    port, = free_ports(1)

    def miss_models():
        swarm.kill(4)
        models = [swarm.apply(OTHERS, 1) for _ in range(2)]
        swarm.start(4, port=port)
        swarm.pass_steps(2)
        return models[-1]

    for swarm in swarms(directory, RELEASED, TRUSTING, DEFAULT):
        with swarm:
            swarm.connect(swarm.numbers)
            run_average(swarm, 4)
            miss_models()
            done = run_average(swarm, 4)
            assert done.returncode == 0 and "may already have" in done.stderr, done
            weights = np.load(swarm.directory / "out.npz")["w"]
            # The projection gives the others' changes random signs. If member 4 sent
            # its change of +1 before the crash, that is a quarter of one step.
            share = times_listed(swarm, 4) / 4
            assert share <= 1 / 4
            assert np.allclose(abs(weights - share), 2 - share, atol=0.3), weights

            client, trained = start_client(swarm, 4), {"w": np.ones(3)}
            raises(TimeoutError, "", client.average, trained)
            model = miss_models()
            assert swarm.metric(4, "qres_model_gaps_total") == 1
            assert "may already have" in notices_of(client.average, trained)
            assert client.last.digest == model["digest"]


def abandon(swarm, number, value):
    request = swarm.send(number, f"{MODEL}?timeout=0.01", swarm.body(number, value))
    swarm.pass_steps(10)
    assert receive(request)[0] == 504


def a_change_submitted_without_waiting_stays_an_hour(directory):
    with TrainingSwarm(BUILD, directory, 4, *RELEASED) as swarm:
        swarm.connect(swarm.numbers)
        swarm.submit(4, 1)
        swarm.pass_steps(12)
        assert swarm.apply(OTHERS)["contributors"] == [1, 2, 3, 4]
        client = start_client(swarm, 4)
        raises(TimeoutError, "", client.average, {"w": np.ones(3)})
        swarm.qres("swarm", "model", "--model", "initial.npz", "-o", "base.npz",
                   "--url", swarm.url(3))
        assert run_average(swarm, 3, base="base.npz").returncode == 1
        swarm.kill(1)
        swarm.kill(2)
        swarm.pass_steps(3600 / swarm.round_s + 10)
        assert "withdrew" in swarm.log(3) and "withdrew" in swarm.log(4)


def the_change_of_a_killed_client_expires(directory):
    with TrainingSwarm(BUILD, directory, 4, *DEFAULT) as swarm:
        swarm.connect(swarm.numbers)
        with closing(swarm.send(4, f"{MODEL}?timeout=1e6", swarm.body(4, 50))):
            swarm.pass_steps(1)
        swarm.pass_steps(10)
        assert swarm.apply(OTHERS)["contributors"] == [1, 2, 3]


def only_abandoned_changes_expire(directory):
    for swarm in swarms(directory, RELEASED, TRUSTING, DEFAULT):
        with swarm:
            swarm.connect(swarm.numbers)
            waiting = swarm.send(1, f"{MODEL}?timeout=1e6", swarm.body(1, 0))
            abandon(swarm, 4, 50)
            assert "withdrew" in swarm.log(4) and "withdrew" not in swarm.log(1)
            model = swarm.apply((2, 3))
            assert receive(waiting) == (200, model) and 4 not in model["contributors"]
            assert not start_client(swarm, 2).last.weights.any()
            swarm.pass_steps(1)
            status, answer = swarm.submit(4, 50)
            if swarm.ask(4, "/policy")[1]["paced"]:
                assert (status, answer["code"]) == (409, "consumed"), answer
                assert "expired" in answer["message"]
            else:  # a refusal would end the training loops of release 0.5
                assert status == 200 and "expired" in answer.pop("notice"), answer
                assert answer == {**model, "consumed": True}

            # Unless the model has moved on, a late retry resumes the change.
            abandon(swarm, 4, 1)
            assert swarm.apply((2, 3, 4), 1)["contributors"] == [2, 3, 4]


def start_withdraws_unless_a_client_waits(directory):
    with TrainingSwarm(BUILD, directory, 4, *DEFAULT) as swarm:
        swarm.connect(swarm.numbers)
        waiting = swarm.send(1, f"{MODEL}?timeout=1e6", swarm.body(1, 0))
        swarm.submit(4, 50)
        swarm.pass_steps(1)
        assert swarm.ask(1, "/start", "{}")[0] == 200
        start_client(swarm, 4)
        swarm.pass_steps(1)
        model = swarm.apply((2, 3))
        assert receive(waiting) == (200, model) and model["contributors"] == [1, 2, 3]


def loss_and_examples_count_or_cause_a_notice(directory):
    expected = (4.5, ""), (3, "examples is ignored"), (None, "loss and examples")
    for swarm, (loss, notice) in zip(swarms(directory, DEFAULT, UNTRUSTING, RELEASED),
                                     expected):
        with swarm:
            swarm.connect(swarm.numbers)
            client, trained = start_client(swarm, 1), {"w": np.ones(3)}
            report = {"loss": np.float32(6), "examples": np.int64(5)}
            options = "--loss", "3", "--examples", "1"
            raises(TimeoutError, "", client.average, trained, **report)
            run_average(swarm, 2, *options)
            swarm.submit(3, 0, error=1.5, examples=2)
            swarm.pass_steps(3)
            notices = notices_of(client.average, trained, **report)
            assert notice in notices and bool(notices) == bool(notice), notices
            assert (client.last.loss, client.last.applied_steps) == (loss, 1)
            assert notice in run_average(swarm, 2, *options).stderr
            assert "notice" in swarm.submit(3, 0)[1]
            if not notice:
                assert np.allclose(client.last.weights, 6 / 8, atol=0.02)


def invalid_reports_are_refused(directory):
    with TrainingSwarm(BUILD, directory, 4, *DEFAULT) as swarm:
        swarm.connect((1, 2))
        client = start_client(swarm, 1)
        for name, values in (("loss", (float("nan"), 1e39, "x", [1, 2])),
                             ("examples", (0, -1, 1.5, 2**32, True))):
            for value in values:
                status, answer = swarm.submit(1, 0, **{name: value})
                assert status == 400 and name in answer["message"], answer
                if (name, value) != ("examples", 0):  # Python then abstains
                    raises(ValueError, name, client.average, {"w": np.ones(3)},
                           **{name: value})
                assert run_average(swarm, 1, f"--{name}={value}").returncode == 2


CASES = [
    a_retry_after_a_crash_counts_once,
    a_retry_after_a_power_failure_counts_once,
    a_retry_after_a_restart_returns_the_model,
    a_parent_identifies_a_retry_after_a_lost_response,
    clients_continue_after_an_unknown_outcome,
    a_change_submitted_without_waiting_stays_an_hour,
    the_change_of_a_killed_client_expires,
    only_abandoned_changes_expire,
    start_withdraws_unless_a_client_waits,
    loss_and_examples_count_or_cause_a_notice,
    invalid_reports_are_refused,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory))

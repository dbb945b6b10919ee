#!/usr/bin/env python3
"""test_training_notices.py: how the client handles harmful rounding and waits.

Usage: test_training_notices.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import subprocess
import sys
from contextlib import ExitStack
from unittest import mock

from harness import HANG_LIMIT_S, NAMES, free_ports, tap
from swarm_package import raises
from trial_runs import Trial, temporary_trial

# isort: split
import numpy as np
import qres


def count_rounding_notices(trial: Trial, training: str) -> int:
    """The odd weights of the members' optima are much smaller than the even ones."""
    np.savez(trial.directory / "initial.npz", w=np.zeros(3000))
    trial.create(2)
    trial.run(trial.script(f"""
        plain = np.random.default_rng(member).normal(size=3000)
        scales = np.resize([1, 1e-3], 3000)
        swarm = qres.Swarm()
        w = swarm.join()["w"]
        for step in swarm.steps(5):
            w = swarm.average(dict(w={training}))["w"]
    """))
    return (trial.errors + "".join(trial.lines)).count("standardise the features")


def unscaled_features_warn_each_member_once(trial: Trial) -> None:
    assert count_rounding_notices(trial, "plain * scales") == 2


def scaled_features_do_not_warn(trial: Trial) -> None:
    assert count_rounding_notices(trial, "plain") == 0


def small_gradients_do_not_warn(trial: Trial) -> None:
    assert count_rounding_notices(trial, "w + 0.5 * scales * (plain - w)") == 0


def waiting_member_names_the_idle_one(trial: Trial) -> None:
    trial.create(2)
    trial.start(trial.script("""
        qres.swarm_client.RESTART_S = 0  # shortens the default timeout
        swarm = qres.Swarm()
        model = swarm.join()
        if member == 1:
            await_file("resume")
        swarm.average({"w": model["w"] + 1})
    """))
    trial.await_message("idle after start()")
    trial.await_message("node 2 is still training")
    (trial.directory / "resume").touch()
    trial.finish()


def start_waits_for_a_recorder_that_is_starting(trial: Trial) -> None:
    addresses = [f"127.0.0.1:{port}" for port in free_ports(2)]
    trial.create(2, "--contacts", ",".join(addresses), "--round", "1")
    swarm, initial = qres.Swarm(addresses[0]), {"w": np.zeros(4)}
    raises(ConnectionError, "refused", swarm.start, initial, 0.3)

    def launch(_seconds: float) -> None:
        first_pause.stop()
        for number, address in enumerate(addresses, 1):
            stack.callback(stack.enter_context(subprocess.Popen(
                ["qresd", "--join", f"trial/node-0{number}.join", "--state",
                 str(number), "--listen", address, "--http", address],
                cwd=trial.directory, env=trial.environment,
                stderr=subprocess.DEVNULL)).terminate)

    with ExitStack() as stack:
        first_pause = mock.patch("time.sleep", launch)
        first_pause.start()
        stack.callback(first_pause.stop)
        assert list(swarm.start(initial, HANG_LIMIT_S)["w"]) == [0] * 4


CASES = (unscaled_features_warn_each_member_once, scaled_features_do_not_warn,
         small_gradients_do_not_warn, waiting_member_names_the_idle_one,
         start_waits_for_a_recorder_that_is_starting)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

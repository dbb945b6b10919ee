#!/usr/bin/env python3
"""test_training_notices.py: how the client handles waits.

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


CASES = waiting_member_names_the_idle_one, start_waits_for_a_recorder_that_is_starting

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

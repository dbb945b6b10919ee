#!/usr/bin/env python3
"""test_training_notices.py: how the client handles harmful rounding and waits.

Usage: test_training_notices.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import shutil
import subprocess
import sys
import textwrap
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


def fit_beside_fedavg(trial: Trial, shape: tuple, script: str, *options: str) -> float:
    """Returns the ratio of the errors. `script` defines `data` and `fit`."""
    shutil.rmtree(trial.directory / "trial", ignore_errors=True)
    np.savez(trial.directory / "initial.npz", w=np.zeros(shape))
    trial.create(2, *options)
    trial.run(trial.script(textwrap.dedent(script) + textwrap.dedent("""
        swarm = qres.Swarm()
        w = exact = swarm.join()["w"]
        for step in swarm.steps(4):
            w = swarm.average({"w": fit(w, *data[member])})["w"]
            exact = np.mean([fit(exact, *each) for each in data], 0)
        x, y = data[0]
        print(abs(x @ w.T - y).mean() / abs(x @ exact.T - y).mean())
    """)))
    return float(trial.lines[0].split()[1])


def slope_below_the_resolution_warns(trial: Trial) -> None:
    script = """
        def read(random):
            load, seconds = random.uniform(0, 10, 2000), 3600.0 * np.arange(2000)
            return (np.c_[load, 1.79e9 + seconds, np.ones(2000)],
                    20 + load / 2 + 2e-7 * seconds + random.normal(0, 0.1, 2000))

        def fit(w, x, y):
            slopes = np.linalg.lstsq((x - x.mean(0))[:, :2], y - y.mean(), None)[0]
            return np.r_[slopes, y.mean() - x.mean(0)[:2] @ slopes]

        data = [read(np.random.default_rng(seed)) for seed in range(2)]
    """
    assert fit_beside_fedavg(trial, (3,), script, "--bits", "24") > 1000
    assert trial.errors.count("resolution of 1e-06 cannot hold") == 2
    assert trial.errors.count("`qres swarm create --bits 64`") == 2
    assert abs(fit_beside_fedavg(trial, (3,), script) - 1) < 1e-6
    assert "Notice" not in trial.errors


def forecast_in_raw_units_warns_only_if_ruined(trial: Trial) -> None:
    script = """
        def read(random):
            level = np.convolve(random.normal(size=1000), 0.95**np.arange(100), "valid")
            rows = np.lib.stride_tricks.sliding_window_view(20 + level, 130)
            seconds = np.arange(len(rows)) % 288 * 300
            return np.c_[rows[:, :30], seconds, np.ones(len(rows))], rows[:, 30:]

        def fit(w, x, y):
            damped = x.T @ x + np.diag((x * x).sum(0)) / 1000
            return w + np.linalg.solve(damped, x.T @ (y - x @ w.T)).T

        data = [read(np.random.default_rng(seed)) for seed in range(2)]
    """
    assert fit_beside_fedavg(trial, (100, 32), script, "--bits", "4") > 1.1
    assert "rounding of changes to 4 bits" in trial.errors
    for bits, tolerance in ("24", 0.01), ("64", 1e-6):
        ratio = fit_beside_fedavg(trial, (100, 32), script, "--bits", bits)
        assert abs(ratio - 1) < tolerance and "Notice" not in trial.errors, ratio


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
         small_gradients_do_not_warn, slope_below_the_resolution_warns,
         forecast_in_raw_units_warns_only_if_ruined, waiting_member_names_the_idle_one,
         start_waits_for_a_recorder_that_is_starting)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

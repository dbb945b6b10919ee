#!/usr/bin/env python3
"""test_masked_scripts.py: what scripts and their user see of masked groups.

Usage: test_masked_scripts.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import sys

from harness import NAMES, tap
from trial_runs import Trial, temporary_trial

# isort: split
import numpy as np

ABSTENTION = "this member abstains, so the step also leaves out the other members"
OMISSION = "continuing from the current global model"


def count_by_member(trial: Trial, text: str, members: int) -> list[int]:
    return [sum(line.startswith(f"[{i}]") and text in line and "notify(" not in line
                for line in trial.errors.splitlines()) for i in range(members)]


def group_that_never_counts_fails_the_run(trial: Trial) -> None:
    """The groups are members 0, 2, 4 and members 1, 3, 5."""
    trial.create(6, "--masked", "--group", "3")
    trial.run(trial.script("""
        swarm = qres.Swarm()
        w = swarm.join()["w"]
        for step in swarm.steps(3):
            w = swarm.average({"w": w + 1 + member}, examples=10 * (member != 1),
                              metrics={"m": member})["w"]
        policy, last = swarm.policy(), swarm.last
        assert policy.masked and policy.group == tuple(range(1 + member % 2, 7, 2))
        assert (policy.group_id, policy.founding_groups) == (1 + member % 2, 2)
        result = swarm.evaluate({"m": member}, examples=1)
        print(w.round(4)[0], last.contributors,
              *(round(each.metrics["m"], 12) for each in (last, result)))
    """), status=1)
    assert trial.lines == [f"[{i}] 9.0 (1, 3, 5) 2.0 2.5" for i in range(6)]
    assert count_by_member(trial, ABSTENTION, 6) == [0, 1, 0, 0, 0, 0]
    assert count_by_member(trial, OMISSION, 6) == [0, 0, 0, 1, 0, 1]
    assert "step 3: 3 of 6 members, 3 abstained" in trial.errors
    assert "included a change of members 1, 3, 5;" in trial.errors
    assert (trial.directory / "trial/model.npz").exists()


def omitted_change_is_not_submitted_again(trial: Trial) -> None:
    """Member 1 repeats its request, as after a lost response."""
    trial.create(3, "--masked")
    command = trial.script("""
        from qres.model_api import ChangeConsumed

        swarm = qres.Swarm()
        w, submit = swarm.join()["w"], swarm._api.submit

        def submit_twice(*request):
            try:
                return submit(*request)
            except ChangeConsumed:
                return submit(*request)

        swarm._api.submit = submit_twice
        for step in swarm.steps(int(sys.argv[1])):
            has_data = member != 0 or step > 2
            w = swarm.average({"w": w + step}, examples=int(has_data))["w"]
        print(w.round(4)[0])
    """)
    trial.run([*command, "1"], status=1)
    assert "nothing was trained: all groups" in trial.errors
    assert not (trial.directory / "trial/model.npz").exists()
    trial.run([*command, "3"])
    assert trial.lines == [f"[{i}] 3.0" for i in range(3)], trial.lines
    assert "1 of 2 steps left the model unchanged" in trial.errors


def repeated_command_counts_its_change_once(trial: Trial) -> None:
    """A member repeats its command, with the same or other weights and bases."""
    trial.create(3, "--masked")
    trial.run(trial.script("""
        base, trained, out = (f"{name}{member}.npz" for name in ("base", "new", "out"))

        def call(*words):
            return subprocess.run(["qres", "swarm", *words, "--force", "--model",
                                   os.environ["QRES_INITIAL"]]).returncode == 0

        def average(output, change=None):
            if change is not None:
                np.savez(trained, w=np.load(base)["w"] + change + member)
                time.sleep(0.05)  # file times are coarse
            return call("average", trained, "--base", base, "-o", output)

        assert call("model", "-o", base)
        assert average(out, 1) and average(out) and average(out)
        assert average(out, 100) and not average(out, 200)
        assert call("model", "-o", base)
        assert average(base, 1) and not average(base)
        print(np.load(base)["w"].round(4)[0])
    """))
    assert trial.lines == [f"[{i}] 4.0" for i in range(3)], trial.lines
    for text in ("unless it was counted before", "--base must contain the current",
                 "is older than --base"):
        assert count_by_member(trial, text, 3) == [1, 1, 1], text


def only_changes_beyond_the_range_are_refused(trial: Trial) -> None:
    """The default range is 2^20, and the resolution 2^-42."""
    np.savez(trial.directory / "initial.npz", w=np.zeros(3))
    trial.create(3, "--masked")
    trial.run(trial.script("""
        swarm = qres.Swarm()
        swarm.join()
        try:
            swarm.average({"w": np.array([0, 0, 2.0**20])})
        except qres.UsageError as refusal:
            print(refusal)
        trained = np.array([7 * 2**-20, -300, 1e6])
        assert abs(swarm.average({"w": trained})["w"] - trained).max() <= 2**-41
    """))
    assert len(trial.lines) == 3, trial.lines
    assert all("larger --range" in line for line in trial.lines)
    assert "Notice" not in trial.errors and "--bits" not in "".join(trial.lines)


CASES = (group_that_never_counts_fails_the_run, omitted_change_is_not_submitted_again,
         repeated_command_counts_its_change_once,
         only_changes_beyond_the_range_are_refused)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

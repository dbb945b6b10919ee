#!/usr/bin/env python3
"""test_training_guide.py: runs the scripts and commands of the training guide.

Usage: test_training_guide.py BUILD [CASE...]. Prints TAP. The case
pytorch_network_learns runs only if it is named.
"""

from __future__ import annotations

import json
import re
import shlex
import sys
import textwrap

from harness import NAMES, tap
from swarm_package import ROOT, find_python
from trial_runs import Trial, temporary_trial

GUIDE = (ROOT / "docs/guides/train-your-own-model.md").read_text()
FLOWER_GUIDE = (ROOT / "docs/guides/run-a-flower-app.md").read_text()
FLOWER_CLIENT = """
import numpy as np

def initial_weights():
    return [np.zeros(3)]

class MyClient:
    def __init__(self, member):
        self.member = member

    def fit(self, parameters, config):
        return [parameters[0] + config["epochs"] * self.member], 10, {}

    def evaluate(self, parameters, config):
        return 0.0, 10, {"mean": round(parameters[0].mean())}
"""


def read_section(title: str, guide: str = GUIDE) -> str:
    return guide.split(f"# {title}\n")[1].split("\n## ")[0]


def follow(trial: Trial, section: str, python: str = sys.executable) -> str:
    """Saves the section's script, runs its commands and returns the last output."""
    for name, script in re.findall(r"(?s)\*(\w+\.py)\*.*?```python\n(.*?)```", section):
        (trial.directory / name).write_text(script)
    for line in re.findall(r"(?s)```sh\n(.*?)```", section)[0].splitlines():
        done = trial.call(*(python if word == "python" else word
                            for word in shlex.split(line, comments=True)))
        assert done.returncode == 0, (line, done.stderr)
    return done.stdout


def list_models(trial: Trial, swarm: str) -> list[dict]:
    done = trial.call("qres", "swarm", "history", "--json",
                      "--state", f"{swarm}/run/node-01")
    return json.loads(done.stdout)["models"]


def first_model_is_trained_and_exported(trial: Trial) -> None:
    import numpy as np

    follow(trial, read_section("Train your own model"))
    last = list_models(trial, "trial")[-1]
    assert last["applied_steps"] == 20 and last["loss"] < 0.01, last
    follow(trial, re.sub(r"--applied-steps \d+", "--applied-steps 1",
                         read_section("Export an earlier model")))
    final, earlier = (
        abs(np.load(trial.directory / name)["w"] - np.linspace(-1, 1, 20)).mean()
        for name in ("trial/model.npz", "earlier.npz"))
    assert final < 0.05 < earlier < 0.5, (final, earlier)


def model_is_evaluated(trial: Trial) -> None:
    """The section's block replaces the last line of the first script's loop."""
    block = read_section("Evaluate the model").split("```")[1].removeprefix("python\n")
    own = "x_test, y_test, accuracy = x, y, lambda *_: member / 4\n"
    section = re.sub(r"    model = swarm.average.*\n",
                     textwrap.indent(own + block, "    "),
                     read_section("Train your own model"))
    output = follow(trial, section.replace("steps(20)", "steps(2)"))
    assert output.count("{'accuracy': 0.375}") == 8, output


def flower_client_is_averaged(trial: Trial) -> None:
    (trial.directory / "my_client.py").write_text(FLOWER_CLIENT)
    output = follow(trial, read_section("Use a Flower client", FLOWER_GUIDE))
    assert output.count("{'mean': 30.0}") == 4, output


def shell_loop_reports_a_failed_program(trial: Trial) -> None:
    import numpy as np

    loop = re.findall(r"(?s)```sh\n(.*?)```", read_section("Use another language"))[0]
    for member in "01":
        (directory := trial.directory / member).mkdir()
        np.savez(directory / "initial.npz", w=np.zeros(3))
        np.savez(directory / "result.npz", w=np.ones(3))
        (directory / "train").write_text(  # It succeeds only once.
            '#!/bin/sh\ncp result.npz "$2" && rm result.npz\n')
        (directory / "train").chmod(0o755)
    trial.call("qres", "swarm", "create", "t", "--members=2", "--model=0/initial.npz")
    done = trial.call("qres", "swarm", "run", "t", "--", "sh", "-c",
                      f"cd $QRES_MEMBER\n{loop}")
    assert done.returncode == 1, done.stderr
    assert (np.load(trial.directory / "t/model.npz")["w"] == 1).all()


def masks_are_described_in_the_same_words(trial: Trial) -> None:
    import numpy as np

    sentence = ("Masks reveal the sum of the other members' changes, and only noise "
                "protects a member from what that sum shows.")
    np.savez(trial.directory / "initial.npz", w=np.zeros(3))
    done = trial.call("qres", "swarm", "create", "t", "--members=5", "--masked",
                      "--model=initial.npz")
    assert sentence in done.stdout, done
    for page in "README.md", "docs/reference/claims.md", "docs/guides/swarm-privacy.md":
        prose = re.sub(r"(?s)```.*?```", "", (ROOT / page).read_text())
        assert sentence in " ".join(prose.split()), page


def pytorch_network_learns(trial: Trial) -> None:
    follow(trial, read_section("Use PyTorch"), find_python("torch"))
    losses = [model["loss"] for model in list_models(trial, "net")]
    assert len(losses) == 20 and min(losses[10:]) < losses[0] / 2, losses


CASES = (first_model_is_trained_and_exported, model_is_evaluated,
         flower_client_is_averaged, shell_loop_reports_a_failed_program,
         masks_are_described_in_the_same_words)

if __name__ == "__main__":
    cases = (*CASES, pytorch_network_learns) if NAMES else CASES
    sys.exit(tap.run(cases, NAMES, fixture=temporary_trial))

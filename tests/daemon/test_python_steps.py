#!/usr/bin/env python3
"""test_python_steps.py: scripts abstain, evaluate and outlast outages.

Usage: test_python_steps.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import re
import subprocess
import sys
from contextlib import ExitStack

from harness import HANG_LIMIT_S, NAMES, free_ports, tap, wait_until
from trial_runs import Trial, temporary_trial

# Without `qres swarm run`, steps do not wait for a script that has not joined.
JOIN = """
    swarm = qres.Swarm()
    model = swarm.join()
    open(f"joined-{member}", "w").close()
    for other in range(int(os.environ["QRES_MEMBERS"])):
        await_file(f"joined-{other}")
"""
SAMPLING = JOIN + """
    assert swarm.evaluate({"w": model["w"][0]}).metrics == {"w": 0}
    for step in swarm.steps(4):
        if step == 4:
            model = swarm.abstain(model)
            assert (swarm.last.members, swarm.last.abstained) == (0, (1, 2, 3))
            continue
        examples = 0 if member == step - 1 else 1 + member
        model = swarm.average({"w": model["w"] + 60 * member}, examples=examples,
                              loss=member, metrics={"size": 1e-30 * member})
        assert swarm.last.abstained == (step,) and swarm.last.members == 2
        if step == 1:
            assert swarm.last.contributors == (2, 3), swarm.last
            assert np.isclose(swarm.last.metrics["size"], 1.6e-30, 1e-15, 0)
            time.sleep(1.5 * (member == 2))
            result = swarm.evaluate(loss=member, examples=2 * member)
            assert result == swarm.last.evaluation and result.contributors == (2, 3)
    time.sleep(1.5 * (member == 2))
    result = swarm.evaluate({"accuracy": member / 4}, examples=1 + member // 2)
    history = swarm.history()
    assert history[-1].evaluation == result and history[0].abstained == (1,)
    assert [each.applied_steps for each in history] == [1, 2, 3, 4]
    print(model["w"][0], result.members, result.metrics)
"""
SAMPLED = f"{96 + 90 + 40}.0 3 {{'accuracy': 0.3125}}"


class Machines(ExitStack):
    """Recorders and scripts that no `qres swarm run` supervises."""

    def __init__(self, trial: Trial, count: int) -> None:
        super().__init__()
        self.trial = trial
        self.addresses = [f"127.0.0.1:{port}" for port in free_ports(count)]
        trial.create(count, "--contacts", ",".join(self.addresses), "--round", "0.25")
        self.recorders = [self.start_recorder(member) for member in range(count)]

    def start(self, member: int, name: str, command: list[str]) -> subprocess.Popen:
        with open(self.trial.directory / f"{name}-{member}", "w") as log:
            process = self.enter_context(subprocess.Popen(
                command, cwd=self.trial.directory, stdout=log, stderr=log, env={
                    **self.trial.environment, "QRES_MEMBER": str(member),
                    "QRES_MEMBERS": str(len(self.addresses)),
                    "QRES_SWARM_URL": self.addresses[member],
                    "QRES_INITIAL": "trial/initial.npz"}))
        self.callback(process.kill)
        return process

    def start_recorder(self, member: int) -> subprocess.Popen:
        address = self.addresses[member]
        return self.start(member, "recorder", [
            "qresd", "--join", f"trial/node-0{member + 1}.join", "--state",
            f"state-{member}", "--listen", address, "--http", address])

    def start_scripts(self, text: str) -> None:
        for path in self.trial.directory.glob("joined-*"):
            path.unlink()
        command = self.trial.script(text)
        self.scripts = [self.start(member, "script", command)
                        for member in range(len(self.addresses))]

    def output(self, member: int) -> str:
        return (self.trial.directory / f"script-{member}").read_text()

    def await_output(self, member: int, text: str) -> None:
        wait_until(lambda: text in self.output(member)
                   or self.scripts[member].poll() is not None, text)
        assert text in self.output(member), self.output(member)

    def finish_one(self, member: int) -> str:
        """Returns the last line of a script."""
        assert self.scripts[member].wait(HANG_LIMIT_S) == 0, self.output(member)
        return self.output(member).splitlines()[-1]

    def finish(self) -> list[str]:
        return [self.finish_one(member) for member in range(len(self.scripts))]

    def has_failed(self, member: int) -> bool:
        check = subprocess.run(
            ["qres", "node", "status", "--check", "--state", f"state-{member}"],
            cwd=self.trial.directory, env=self.trial.environment, text=True,
            capture_output=True, check=False)
        return check.returncode == 1 and "script has died" in check.stdout


def members_abstain_and_evaluate_under_swarm_run(trial: Trial) -> None:
    trial.create(3)
    trial.run(trial.script(SAMPLING))
    assert trial.lines == [f"[{i}] {SAMPLED}" for i in range(3)]
    assert "Notice" not in trial.errors


def members_abstain_and_evaluate_by_themselves(trial: Trial) -> None:
    with Machines(trial, 3) as machines:
        machines.start_scripts(SAMPLING)
        assert machines.finish() == [SAMPLED] * 3


LONE_EVALUATOR = JOIN + """
    qres.swarm_client.RESTART_S = 0  # shortens the default timeout
    results = []
    for step in swarm.steps(2):
        model = swarm.average({"w": model["w"] + 1})
        if member == 0:
            results.append(swarm.evaluate(loss=step))
    print(model["w"][0], [each and each.loss for each in results])
"""


def lone_evaluator_ends_with_the_others(trial: Trial) -> None:
    with Machines(trial, 3) as machines:
        machines.start_scripts(LONE_EVALUATOR)
        assert machines.finish() == ["2.0 [1.0, None]", "2.0 []", "2.0 []"]
        assert "call evaluate() on every member" in machines.output(0)


def lone_evaluator_ends_under_swarm_run(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script(LONE_EVALUATOR))
    assert trial.lines == ["[0] 2.0 [1.0, None]", "[1] 2.0 []"]


def lone_evaluator_outlasts_the_other_recorders(trial: Trial) -> None:
    with Machines(trial, 2) as machines:
        machines.start_scripts(JOIN + """
    qres.swarm_client.RESTART_S = 0
    for step in swarm.steps(1):
        model = swarm.average({"w": model["w"] + 1})
    if member == 0:
        await_file("stopped")
        print(swarm.evaluate(loss=1))
""")
        assert machines.scripts[1].wait(HANG_LIMIT_S) == 0, machines.output(1)
        machines.recorders[1].kill()
        machines.recorders[1].wait()
        (trial.directory / "stopped").touch()
        machines.await_output(0, "the model of step 1 was not evaluated")
        assert machines.finish_one(0) == "None"


def values_that_are_not_finite_are_omitted(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for step in swarm.steps(2):
            metrics = {"a": [np.nan, 3][member], "b": member}
            model = swarm.average(model, metrics=metrics)
        result = swarm.evaluate({"a": [np.inf, 5][member]}, loss=[np.nan, 7][member])
        print(dict(sorted(swarm.last.metrics.items())), result.metrics, result.loss)
    """))
    assert trial.lines == [f"[{i}] {{'a': 3.0, 'b': 0.5}} {{'a': 5.0}} 7.0"
                           for i in range(2)], trial.lines
    assert trial.errors.count("metric 'a' is NaN or infinite") == 1
    assert trial.errors.count("the loss of an evaluation is NaN") == 1


def steps_wait_for_training_that_holds_the_gil(trial: Trial) -> None:
    with Machines(trial, 3) as machines:
        machines.start_scripts(JOIN + """
    import ctypes
    for step in swarm.steps(1):
        ctypes.PyDLL(None).sleep(15 * (member == 2))
        model = swarm.average(model)
    print(swarm.last.members)
""")
        assert machines.finish() == ["3"] * 3


def failed_scripts_are_named(trial: Trial) -> None:
    with Machines(trial, 4) as machines:
        machines.start_scripts(JOIN + """
    for step in swarm.steps(9):
        if step == 1:
            model = swarm.average(model)
        elif member == 0:
            break
        elif member == 1:
            raise KeyboardInterrupt
        elif member == 2:
            raise RuntimeError
        elif os.fork() == 0:  # like a data loader
            await_file("named")
            os._exit(0)
        else:
            os.kill(os.getpid(), 9)
""")
        try:
            for script in machines.scripts:
                script.wait(HANG_LIMIT_S)
            for member in 2, 3:
                wait_until(lambda member=member: machines.has_failed(member), "a stall")
        finally:
            (trial.directory / "named").touch()
        assert not machines.has_failed(0) and not machines.has_failed(1)
        machines.start_scripts(JOIN + """
    for step in swarm.steps(swarm.last.applied_steps + 2):
        if member < 2 and step == 2:
            swarm._report_failure()
        is_mute = member == 0 or (member == 1 and step == 2)
        model = swarm.abstain(model) if is_mute else swarm.average(model)
    print("done")
""")
        machines.finish()
        wait_until(lambda: [machines.has_failed(member) for member in range(4)]
                   == [True, False, False, False], "the end of the other stalls")


def loop_outlasts_a_killed_recorder(trial: Trial) -> None:
    """Two members both have to run, so the other one waits as well."""
    with Machines(trial, 2) as machines:
        machines.start_scripts("""
            qres.swarm_client.RESTART_S = 0
            swarm = qres.Swarm()
            model = swarm.join()
            for step in swarm.steps(3):
                if step == 2:
                    print("pausing", flush=True)
                    await_file("killed")
                    try:
                        swarm.average({"w": model["w"] + 1}, timeout=0.1)
                    except qres.SwarmTimeoutError:
                        print("timed out", flush=True)
                model = swarm.average({"w": model["w"] + 1})
            print(model["w"][0])
        """)
        for member in 0, 1:
            machines.await_output(member, "pausing")
        machines.recorders[1].kill()
        machines.recorders[1].wait()
        (trial.directory / "killed").touch()

        # On a busy machine, the other steps can also be slow enough for a notice.
        def since_pause(member: int) -> str:
            return machines.output(member).partition("pausing")[2]

        wait_until(lambda: "node 2 is unreachable" in since_pause(0)
                   and "recorder is unavailable: Connection refused" in since_pause(1),
                   "the notices of the outage")
        machines.start_recorder(1)
        assert machines.finish() == ["3.0"] * 2
        for output in map(since_pause, (0, 1)):
            assert "timed out" in output
            resumed = re.findall("Notice: training resumes .* with 1 applied", output)
            assert len(resumed) == 1, output
        assert since_pause(1).count("recorder is unavailable") == 1


def slow_member_is_named_once(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script("""
        qres.swarm_client.RESTART_S, qres.swarm_client.TIMEOUT_STEPS = 0, 2
        swarm = qres.Swarm()
        model = swarm.join()
        for step in swarm.steps(3):
            time.sleep(1.5 * member)
            model = swarm.average(model)
    """))
    assert trial.errors.count("node 2 is still training") == 1


def strangers_need_three_changes_or_none(trial: Trial) -> None:
    trial.create(4, "--untrusted")
    trial.run(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for step in swarm.steps(3):
            if step != 2 and member != step:
                model = swarm.average({"w": model["w"] + 1})
            else:
                model = swarm.abstain(model)
        print(model["w"][0])
    """))
    assert trial.lines == [f"[{i}] 2.0" for i in range(4)]
    assert "Notice" not in trial.errors


def revoked_member_is_not_told_to_wait(trial: Trial) -> None:
    trial.create(4)
    trial.run(trial.script(JOIN + """
    import warnings
    if member == 3:
        for words in ("revoke trial 4",
                      "install --state trial/run/node-01 trial/node-04.revoked"):
            subprocess.run(["qres", "cert", *words.split()], check=True,
                           stdout=subprocess.DEVNULL)
        while "is revoked" not in open("trial/run/node-04.log").read():
            time.sleep(0.05)
        try:
            swarm.average(model, timeout=0.1)
        except qres.SwarmTimeoutError as error:
            print(error)
        qres.swarm_client.RESTART_S = 0.1
        warnings.simplefilter("error", qres.Notice)
        try:
            for _ in swarm.steps(1):
                swarm.average(model)
        except qres.Notice as notice:
            print(notice)
        open("done", "w").close()
    await_file("done")
    """), status=1)  # nothing was trained
    error, notice = trial.lines
    assert error.endswith("new join file from `qres swarm replace`"), error
    assert "is revoked" in notice and notice.endswith("with the new node"), notice


CASES = (steps_wait_for_training_that_holds_the_gil, failed_scripts_are_named,
         lone_evaluator_outlasts_the_other_recorders,
         values_that_are_not_finite_are_omitted,
         members_abstain_and_evaluate_under_swarm_run,
         members_abstain_and_evaluate_by_themselves,
         lone_evaluator_ends_with_the_others, lone_evaluator_ends_under_swarm_run,
         loop_outlasts_a_killed_recorder, slow_member_is_named_once,
         strangers_need_three_changes_or_none, revoked_member_is_not_told_to_wait)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial, parallel=2))

#!/usr/bin/env python3
"""test_swarm_run.py: qres swarm run, its results, failures and cleanup.

Usage: test_swarm_run.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import time

from harness import BUILD, NAMES, tap, wait_until
from trial_runs import Trial, temporary_trial

TWO_STEPS = """
    swarm = qres.Swarm()
    model = swarm.join()
    for step in swarm.steps(int(sys.argv[1]) if sys.argv[1:] else 2):
        model = swarm.average({"w": model["w"] + 1 + 2 * member}, loss=step + member)
"""
# One grandchild stays in the script's process group, and one leaves it.
ENDLESS = ["sh", "-c", """
    sleep 600 & (setsid sleep 600 &)
    cp "$QRES_INITIAL" $QRES_MEMBER.npz
    while cat "$QRES_INITIAL" | qres swarm average -q --model "$QRES_INITIAL" \
            --base $QRES_MEMBER.npz -o $QRES_MEMBER.npz; do
        echo trained
        [ ! -e fail-$QRES_MEMBER ] || exit 7
    done
    wait"""]


def saved(trial: Trial, name: str = "trial/model.npz") -> float:
    import qres

    return round(float(qres.load_weights(trial.directory / name)["w"][0]), 1)


def start_endless(trial: Trial, stdout: int = 0) -> None:
    trial.create(2)
    trial.start(ENDLESS, stdout=stdout)
    trial.await_message("step 2:")
    assert list(trial.processes().values()).count("sleep") == 4


def later_runs_continue_and_keep_earlier_results(trial: Trial) -> None:
    trial.create(2)
    command = trial.script(TWO_STEPS)
    trial.run(command)
    assert "step 2: 2 of 2 members, loss 2.5" in trial.errors and saved(trial) == 4
    trial.run(command, status=1)
    assert "ask for more than 2" in trial.errors
    trial.run([*command, "4"])
    assert "step 4: 2 of 2 members, loss 4.5" in trial.errors
    assert "after step 2; to start afresh, delete trial/run" in trial.errors
    assert (saved(trial), saved(trial, "trial/model-1.npz")) == (8, 4)
    shutil.rmtree(trial.directory / "trial/run")
    trial.run(command, "-q", "-o", "own.npz")
    assert (saved(trial), saved(trial, "own.npz"), trial.errors) == (8, 4, "")


def progress_has_metrics_and_the_last_figures_of_quick_steps(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for step in range(1, 151):
            if step == 2 and member == 1:
                model = swarm.abstain(model)
            else:
                model = swarm.average({"w": model["w"] + 1}, loss=step,
                                      metrics={'top "1"': step / 4 + member})
            if step in (1, 100):
                swarm.evaluate({"accuracy": step * (1 + member)}, loss=0.5)
    """))
    lines = [line[6:] for line in trial.errors.splitlines() if " of 2 members" in line]
    assert lines[:3] == [
        'step 1: 2 of 2 members, loss 1, top "1" 0.75',
        "evaluation after step 1: 2 of 2 members, loss 0.5, accuracy 1.5",
        'step 2: 1 of 2 members, 1 abstained, loss 2, top "1" 0.5']
    assert "evaluation after step 100: 2 of 2 members, loss 0.5, accuracy 150" in lines
    assert lines[-1] == 'step 150: 2 of 2 members, loss 150, top "1" 38'
    steps = [int(line.split(":")[0].split()[-1]) for line in lines]
    assert steps == sorted(steps) and len(set(lines)) == len(lines)


def weights_of_unequal_size_are_averaged_precisely(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script("""
        swarm, mean = qres.Swarm(), np.array([1.5e5, -900, 7, 0.5])
        swarm.join()
        model = swarm.average({"w": mean * (0.5 + member)})
        assert np.array_equal(model["w"], mean), model
    """))


def weights_outside_the_range_are_reported(trial: Trial) -> None:
    trial.create(2, "--bits", "24")
    trial.run(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for change in 1e-7, 1e5, 1500, 900, 900, 900:
            try:
                model = swarm.average({"w": model["w"] + [change, 0, 0, 0]})
            except ValueError as error:
                print(round(model["w"][0]), "--range" in str(error))
    """))
    assert trial.lines[:3] == ["[0] 0 True", "[0] 0 True", "[0] 1800 True"]


def late_member_and_unequal_loops_end_with_one_model(trial: Trial) -> None:
    trial.create(3)
    trial.start(trial.script("""
        if member == 2:
            await_file("go")
        qres.swarm_client.RESTART_S = 0  # so that the default timeout passes meanwhile
        swarm = qres.Swarm()
        model = swarm.join()
        for _ in swarm.steps(99) if member == 2 else range(2 + 3 * member):
            model = swarm.average({"w": model["w"] + member})
        print(swarm.last.applied_steps, model["w"][0].round(1))
    """))
    trial.await_message("member 2 has not submitted yet")
    (trial.directory / "go").touch()
    trial.finish()
    assert trial.lines == [f"[{i}] 2 2.0" for i in range(3)] and saved(trial) == 2
    assert trial.errors.count("Notice: training has ended") == 2


def endless_loop_exits_after_the_end(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script("""
        qres.swarm_client.OVERRUN_S = 0
        swarm = qres.Swarm()
        model = swarm.average(swarm.join())
        while member == 1:
            model = swarm.average(model)
    """))
    assert "this loop outlasts the training" in trial.errors


def shell_loops_receive_the_final_model(trial: Trial) -> None:
    trial.create(2)
    trial.run(["sh", "-ec", """
        qres swarm model --model "$QRES_INITIAL" -o $QRES_MEMBER.npz
        for step in $(seq $((1 + 2 * QRES_MEMBER))); do
            cp "$QRES_INITIAL" trained$QRES_MEMBER.npz
            qres swarm average trained$QRES_MEMBER.npz --model "$QRES_INITIAL" \
                --base $QRES_MEMBER.npz -o $QRES_MEMBER.npz
        done"""])
    assert trial.errors.count("[1] global model of step") == 3
    assert "saved the model after step 1 " in trial.errors


def output_is_labelled_and_idle_scripts_are_reported(trial: Trial) -> None:
    trial.create(2)
    trial.environment["MKL_NUM_THREADS"] = "77"
    trial.run(["sh", "-c", r"""
        printf '10%%\r100%%\r\n' >&2
        printf "$QRES_MEMBER/$QRES_MEMBERS $MKL_NUM_THREADS ${OMP_NUM_THREADS:+set}"
    """], status=1)
    assert trial.lines == ["[0] 0/2 77 set", "[1] 1/2 77 set"]
    assert "\n[1] 100%\n" in trial.errors and "nothing was trained" in trial.errors
    assert not (trial.directory / "trial/model.npz").exists()


def steps_without_contributions_are_a_failure(trial: Trial) -> None:
    trial.create(2)
    trial.run(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for _ in swarm.steps(3):
            model = swarm.abstain(model)
    """), status=1)
    assert "nothing was trained: all members abstained" in trial.errors
    assert not (trial.directory / "trial/model.npz").exists()


def hung_script_is_stopped_and_a_busy_one_is_awaited(trial: Trial) -> None:
    trial.create(3, "--round", "6", "--early-steps", "--deadline", "60")
    now = int(time.time())
    trial.environment["QRES_CLOCK"] = f"{now},{now},30"
    trial.start(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for step in swarm.steps(2):
            if member == 2:
                await_file("never")
            model = swarm.average({"w": model["w"] + 1})
        if member == 1:
            await_file("go")
            print("finished")
    """))
    trial.await_message("stopping the script of member 2")
    (trial.directory / "go").touch()
    trial.finish(1)
    assert "member 2 missed the last step; its script has 2 s" in trial.errors
    assert trial.lines == ["[1] finished"] and saved(trial) == 2


def signals_save_the_model(trial: Trial) -> None:
    trial.create(2)
    for number in signal.SIGINT, signal.SIGTERM:
        trial.start(ENDLESS)
        trial.await_message("2 of 2 members")
        os.killpg(trial.process.pid, number)
        trial.finish(-number)
        (trial.directory / "trial/model.npz").unlink()


def killed_command_leaves_no_process(trial: Trial) -> None:
    start_endless(trial)
    os.killpg(trial.process.pid, signal.SIGKILL)
    wait_until(lambda: not trial.processes(), "the end of all processes")


def script_that_ignores_sigterm_is_killed(trial: Trial) -> None:
    trial.create(2)
    trial.start(["sh", "-c", "trap '' TERM; echo ready >&2; sleep 600"])
    trial.await_message("ready")
    trial.process.terminate()
    trial.finish(-signal.SIGTERM)


def closed_pipe_saves_the_model(trial: Trial) -> None:
    start_endless(trial, subprocess.PIPE)
    trial.process.stdout.close()
    trial.finish(-signal.SIGPIPE)
    assert saved(trial) == 0


def failing_script_stops_all(trial: Trial) -> None:
    start_endless(trial)
    (trial.directory / "fail-1").touch()
    trial.finish(1)
    assert "member 1 exited with status 7" in trial.errors and saved(trial) == 0


def dying_recorder_stops_all(trial: Trial) -> None:
    start_endless(trial)
    socket, = (trial.directory / "trial/run/node-01/run").glob("[0-9]*")
    os.kill(int(socket.name), signal.SIGKILL)
    trial.finish(3)
    assert "recorder of member 0 exited" in trial.errors and saved(trial) == 0


def concurrent_run_is_refused(trial: Trial) -> None:
    start_endless(trial)
    second = trial.call("qres", "swarm", "run", "trial", "--", "true")
    assert second.returncode == 3 and "another `qres swarm run`" in second.stderr


def swarm_for_several_machines_is_refused(trial: Trial) -> None:
    trial.create(2, "--contacts", "192.0.2.7:7300")
    # No recorder can start with this address, even if the refusal is missing.
    (trial.directory / "trial/run").touch()
    trial.run(["true"], status=2)
    assert "several machines" in trial.errors


def mistakes_are_explained(trial: Trial) -> None:
    trial.run(["true"], status=3)
    assert "no such directory" in trial.errors
    trial.create(2)
    (trial.directory / "own.npz").touch()
    for command, options, status, message in (
            ([], "", 2, "requires a command"),
            (["train.py"], "", 3, "train.py: cannot run"),
            (["true"], "--nodes 3", 2, "does not apply"),
            (["true"], "-o own.npz", 3, "exists"),
            (["true"], "-o missing/own.npz", 3, "missing/own.npz"),
            (["true"], "--force -o trial/initial.npz", 2, "cannot overwrite")):
        trial.run(command, *options.split(), status=status)
        assert message in trial.errors, message


def recorder_is_found_beside_qres_or_on_the_path(trial: Trial) -> None:
    trial.create(2)
    copy = shutil.copy(BUILD / "qres", trial.directory)
    for program, path, message in ((BUILD / "qres", "/missing", "nothing was trained"),
                                   (copy, BUILD, "nothing was trained"),
                                   (copy, "/missing", "install it beside qres")):
        trial.environment["PATH"] = str(path)
        done = trial.call(program, "swarm", "run", "trial", "--", "/bin/sh")
        assert message in done.stderr, done.stderr


CASES = (later_runs_continue_and_keep_earlier_results,
         progress_has_metrics_and_the_last_figures_of_quick_steps,
         weights_of_unequal_size_are_averaged_precisely,
         weights_outside_the_range_are_reported,
         late_member_and_unequal_loops_end_with_one_model,
         endless_loop_exits_after_the_end, shell_loops_receive_the_final_model,
         output_is_labelled_and_idle_scripts_are_reported, signals_save_the_model,
         steps_without_contributions_are_a_failure,
         hung_script_is_stopped_and_a_busy_one_is_awaited,
         killed_command_leaves_no_process, script_that_ignores_sigterm_is_killed,
         closed_pipe_saves_the_model, failing_script_stops_all,
         dying_recorder_stops_all, concurrent_run_is_refused,
         swarm_for_several_machines_is_refused, mistakes_are_explained,
         recorder_is_found_beside_qres_or_on_the_path)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial, parallel=3))

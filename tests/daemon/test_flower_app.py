#!/usr/bin/env python3
"""test_flower_app.py: whole Flower apps under qres swarm create and run.

Usage: test_flower_app.py BUILD [CASE...]. Prints TAP. Requires Flower. The app is in
flower_app/, and the expected values come from `follow_fedavg`.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import numpy as np
from flower_app.regression_data import descend, load, squared_error
from harness import HANG_LIMIT_S, NAMES, free_ports, tap, wait_until
from trial_runs import Trial, temporary_trial


def try_create(trial: Trial, config: str = "", *options: str, members: int = 3):
    if not (app := trial.directory / "app").exists():
        shutil.copytree(Path(__file__).with_name("flower_app"), app)
        (app / "regression.toml").rename(app / "pyproject.toml")
    trial.environment.setdefault("QRES_PYTHON", sys.executable)
    return trial.call("qres", "swarm", "create", "trial", "--members", str(members),
                      "--flower", "app", *(["--run-config", config] if config else []),
                      *options)


def create(trial: Trial, config: str = "", *options: str, members: int = 3):
    done = try_create(trial, config, *options, members=members)
    assert done.returncode == 0, done.stderr
    return done


def read_results(trial: Trial) -> dict:
    """Returns the app's report, which must be the same on all members."""
    first, *others = (json.loads((trial.directory / place / "result.json").read_text())
                      for place in (".", "trial/run/member-1", "trial/run/member-2"))
    assert others == [first, first], (first, others)
    saved = np.load(trial.directory / "trial/model.npz")
    assert {name: saved[name].tolist() for name in saved} == first["arrays"]
    return first


def find_sample(trial: Trial, number: int, count: int = 3,
                kind: str = "began") -> list[int]:
    return [i for i in range(count)
            if (trial.directory / f"{kind}-{i}-{number}").exists()]


def follow_fedavg(trial: Trial, samples: list[list[int]], rate: float, mu: float = 0,
                  count: int = 3):
    """Yields each round's model, training metrics and evaluation."""
    w = np.load(trial.directory / "trial/initial.npz")["w"]
    data, calls = [load(i, count) for i in range(count)], np.zeros(count)

    def mean(values, members):
        return np.average([values[i] for i in members], axis=0,
                          weights=[len(data[i][1]) for i in members])

    for sample in samples:
        calls[sample] += 1
        metrics = {}
        if sample:
            metrics = {"loss": mean([squared_error(w, *each) for each in data], sample),
                       "calls": mean(calls, sample),
                       "pair": [mean(range(count), sample), 1]}
            w = mean([descend(w, *each, rate, mu) for each in data], sample)
        yield ({"w": w}, metrics,
               {"error": mean([squared_error(w, *each) for each in data],
                              range(count))})


def check_rounds(report: dict, expected) -> None:
    rounds = zip(report["central"], report["train"], report["evaluate"], strict=True)
    for found, wanted in zip(rounds, expected, strict=True):
        for own, other in zip(found, wanted):
            assert own.keys() == other.keys(), (own, other)
            assert all(np.allclose(own[key], other[key], rtol=1e-11, atol=1e-13)
                       for key in own), (own, other)
    count = len(report["central"])
    assert report["arrays"] == {"w": report["central"][-1]["w"],
                                "counts": [count, count + 1]}


def fedavg_runs_twice_and_survives_failing_clients(trial: Trial) -> None:
    done = create(trial, "rate=0.3 rounds=3")
    assert "next:     qres swarm run trial\n" in done.stdout, done.stdout
    assert not (trial.directory / "result.json").exists()
    trial.run([], "--run-config", "more-rounds=2 failing-round=3")
    everyone = [0, 1, 2]
    check_rounds(read_results(trial), follow_fedavg(
        trial, [everyone, everyone, [1], everyone, everyone], 0.3))
    for text in ("[2] qres: warning: round 3: this member abstains, because its "
                 "ClientApp failed to train: the sensor is unplugged",
                 "'many' is left out of the swarm's mean: the swarm carries 8",
                 "'nan' is left out",
                 "'a_name_of_more_than_24_characters' is left out"):
        assert text in trial.errors, text
    assert "counts" not in trial.errors
    assert set(re.findall(r"(\[\d\]).*ROUND", trial.errors)) == {"[0]"}


def rounded_swarm_keeps_its_integers(trial: Trial) -> None:
    create(trial, "rounds=2", "--bits", "64")
    trial.run([])
    assert read_results(trial)["arrays"]["counts"] == [0, 1]
    assert "array 'counts' (int64) keeps its initial values" in trial.errors


def strategy_stops_early(trial: Trial) -> None:
    create(trial, "rounds=5 more-rounds=5 stopping-round=2")
    trial.run([])
    check_rounds(read_results(trial), follow_fedavg(trial, [[0, 1, 2]] * 4, 0.1))


def sampled_fedprox_continues_after_a_kill(trial: Trial) -> None:
    done = create(trial, "strategy='Proximal' fraction=0.5 rounds=12 "
                         "gates='0 4 go,1 4 go'")
    assert "train_metrics_aggr_fn cannot see individual replies" in done.stderr
    trial.start([])
    wait_until(lambda: len(find_sample(trial, 4)) == 2, "round 4")
    for pid, name in trial.processes().items():
        if name == "qresd":
            with suppress(ProcessLookupError):  # `run` stops the others itself
                os.kill(pid, signal.SIGKILL)
    trial.finish(3)
    for path in trial.directory.glob("began-*-[123]"):
        os.utime(path, (0, 0))
    (trial.directory / "go").touch()
    trial.run([])
    assert all(path.stat().st_mtime == 0
               for path in trial.directory.glob("began-*-[123]"))
    samples = [find_sample(trial, number) for number in range(1, 13)]
    assert {len(each) for each in samples} == {2}, samples
    assert len(set(map(tuple, samples))) > 1, samples
    check_rounds(read_results(trial), follow_fedavg(trial, samples, 0.1, 0.5))


@contextmanager
def fleet_member(trial: Trial, home: Path, words: list[str]):
    shutil.copytree(trial.directory / "app", home / "app")
    for name in "initial.npz", words[3]:
        shutil.copy(trial.directory / "trial" / name, home)
    with open(home / "log", "w") as log:
        process = subprocess.Popen(words, cwd=home, env=trial.environment, stderr=log)
    try:
        yield process
    except Exception:
        tap.comment((home / "log").read_text())
        raise
    finally:
        process.terminate()
        process.wait()


def fleet_takes_a_late_member_and_leaves_out_a_slow_one(trial: Trial) -> None:
    """Member 0 hangs from round 3 to round 5, and member 2 starts in round 3."""
    ports = free_ports(6)
    done = create(trial, "rounds=6 gates='0 3 ../machine-2/began-2-5'", "--always-on",
                  "2", "--contacts", f"127.0.0.1:{ports[0]}", "--round", "0.5",
                  "--early-steps", "--deadline", "1")
    command = done.stdout.splitlines()[-1]
    homes = [trial.directory / f"machine-{i}" for i in range(3)]
    with ExitStack() as stack:
        members = []
        for i, home in enumerate(homes):
            if i == 2:
                wait_until((homes[0] / "began-0-3").exists, "round 3")
            words = shlex.split(command.replace("node-01", f"node-0{i + 1}").replace(
                f"--listen {ports[0]}", f"--listen 127.0.0.1:{ports[i]}"))
            members.append(stack.enter_context(fleet_member(
                trial, home, [*words, "--http", str(ports[3 + i])])))
        assert [each.wait(HANG_LIMIT_S) for each in members] == [0, 0, 0]
    slow, steady, late = (json.loads((home / "result.json").read_text())
                          for home in homes)
    for key in "central", "train", "arrays":
        assert slow[key] == steady[key], (slow, steady)
    assert late["central"] == [{}, *steady["central"][1:]], late["central"]
    for home in homes:
        assert np.load(home / "model.npz")["w"].tolist() == late["arrays"]["w"]
    expected = follow_fedavg(trial, [[0, 1], [0, 1], [1, 2], [1, 2]], 0.1)
    assert np.allclose([each["w"] for each in steady["central"][:4]],
                       [model["w"] for model, *_ in expected], rtol=1e-11)
    for name in "0/began-0-4", "2/began-2-1", "2/began-2-2":
        assert not (trial.directory / f"machine-{name}").exists(), name
    log = (homes[2] / "log").read_text()
    assert "lacks the model of round 1" in log and "step 3: 2 of 3 members" in log, log


def later_runs_report_changes_and_unused_rounds(trial: Trial) -> None:
    create(trial, "rounds=1")
    source = trial.directory / "app/regression.py"
    text = source.read_text()
    source.write_text(text.replace("    w = arrays[", "    w = typo["))
    trial.run([], "--run-config", "rounds=3", status=1)
    assert "up to round 1, every ClientApp failed" in trial.errors
    assert "trial/run (on every machine) to start afresh" in trial.errors
    assert not find_sample(trial, 2)
    assert not (trial.directory / "trial/model.npz").exists()
    source.write_text(text)
    shutil.rmtree(trial.directory / "trial/run")
    trial.run([], "--run-config", "failing-round=1")
    assert "[0] qres: starting from the weights that `create` saved" in trial.errors
    assert "[2] qres: warning: this member's ClientApp failed in 1 of 1" in trial.errors
    trial.run([], status=1)
    assert "failing-round=0 (was 1), but no round remains" in trial.errors
    trial.run([], "--run-config", "rounds=2")
    assert "trained: failing-round=0 (was 1); that affects only later" in trial.errors
    assert "nothing was trained" not in trial.errors
    trial.run([], "--run-config", "rounds=2")
    assert "nothing was trained: the app only repeated" in trial.errors
    check_rounds(read_results(trial), follow_fedavg(trial, [[1], [0, 1, 2]], 0.1))


def client_that_keeps_failing_is_reported(trial: Trial) -> None:
    create(trial, "gates='0 4 go'")
    source = trial.directory / "app/regression.py"
    source.write_text(source.read_text().replace(
        'number == context.run_config["failing-round"]', "number != 4"))
    trial.start([])
    wait_until((trial.directory / "began-0-4").exists, "round 4")
    wait_until(lambda: "script_failed" in trial.call(
        "qres", "node", "status", "--json", "--state", "trial/run/node-01").stdout,
        "the stall")
    (trial.directory / "go").touch()
    trial.finish()
    assert "[0] qres: warning: this member's ClientApp failed in 3 of 4" in trial.errors


def member_is_compared_with_the_creation(trial: Trial) -> None:
    """The invalid option then ends the run, which would wait for the others."""
    create(trial, "rate=0.3 rounds=7")
    http, listen = free_ports(2)
    done = trial.call("qres", "swarm", "run", "trial/node-01.join", "--members", "4",
                      "--listen", f"127.0.0.1:{listen}", "--http", str(http),
                      "--run-config", "rate=0.5", "--node-config", "invalid")
    for text in ("--members is 4, but the swarm was created with 3",
                 "create`: rate=0.5 (was 0.3); "):
        assert text in done.stderr, done.stderr


def repeated_messages_get_their_earlier_state(trial: Trial) -> None:
    from qres.flower_grid import SavedState

    path = trial.directory / "state.pickle"
    for position in (1, False), (2, False), (2, True), (3, False):
        SavedState(path).save(position, {"after": position})
    for position, earlier in ((2, True), (2, False)), ((3, False), (2, True)):
        assert SavedState(path).before(position) == {"after": earlier}


def other_strategies_are_refused_by_name(trial: Trial) -> None:
    done = trial.call(*trial.script("""
        import inspect
        import flwr
        from flwr.serverapp import strategy
        from qres.flower_client import prepare_flower
        from qres.flower_grid import Refusal
        from qres.flower_server import check_strategy

        class Filtering(strategy.FedAvg):
            def aggregate_train(self, server_round, replies): ...

        class Renamed(strategy.FedAdam): ...

        kinds = [kind for _, kind in inspect.getmembers(strategy, inspect.isclass)
                 if issubclass(kind, strategy.Strategy)
                 and not inspect.isabstract(kind)]
        assert len(kinds) >= 18, kinds
        for kind in *kinds, Filtering, Renamed:
            chosen = object.__new__(kind)
            strategy.FedAvg.__init__(chosen)
            try:
                check_strategy(chosen, 2)
                print(kind.__name__)
            except Refusal as refusal:
                assert f"the strategy {kind.__name__}" in str(refusal), refusal
        flwr.__version__ = "2.0.0"
        prepare_flower()
    """))
    assert done.stdout.split() == ["FedAvg", "FedProx"], (done.stdout, done.stderr)
    assert "Flower 2.0.0 is untested" in done.stderr, done.stderr


def unsuitable_apps_and_swarms_are_refused(trial: Trial) -> None:
    def refused(status: int, message: str, *arguments: str) -> None:
        done = try_create(trial, *arguments)
        assert done.returncode == status and message in done.stderr, done.stderr
        assert "Traceback" not in done.stderr, done.stderr
        assert not (trial.directory / "trial").exists()

    refused(2, "the strategy FedAdam is not supported", "strategy='FedAdam'")
    refused(2, "min_available_nodes=4, but the swarm has 3", "minimum=4")
    refused(2, "unknown key 'round'", "round=1")
    for options in "--untrusted", "--microcontrollers", "--block-epsilon 1":
        refused(2, f"{options.split()[0]} does not apply to a Flower app", "",
                *options.split())
    source = trial.directory / "app/regression.py"
    text = source.read_text()
    for change, message in (
            ("server.main()(lambda *_: np.loadtxt('app/pyproject.toml'))",
             "not in the current directory, so give it absolute paths"),
            ("server = ServerApp(server_fn=print)", "has a server_fn"),
            ("server.main()(lambda grid, _: grid.send_and_receive([]))",
             "sends its own messages")):
        source.write_text(f"{text}\n{change}\n")
        refused(2, message)
    source.write_text(text)
    (trial.directory / "hidden").mkdir()
    environment = dict(trial.environment)
    for name in "flwr", "qres":
        (trial.directory / f"hidden/{name}.py").write_text(
            f"raise ModuleNotFoundError('No module named {name}')")
        trial.environment["PYTHONPATH"] = f"hidden:{environment['PYTHONPATH']}"
        refused(3, f"No module named {name}; install")
    trial.environment = {**environment, "QRES_PYTHON": "/missing/python"}
    refused(3, "/missing/python: cannot run")
    trial.environment = environment

    trial.create(2)
    trial.run([], "--flower", "app", "--run-config", "strategy='FedMedian'", status=1)
    assert "the strategy FedMedian is not supported" in trial.errors
    shutil.rmtree(trial.directory / "trial")
    trial.create(2, "--microcontrollers")
    trial.run([], "--flower", "app", status=1)
    assert "without --untrusted, --microcontrollers" in trial.errors
    assert not list(trial.directory.glob("began-*"))
    for options, message in (("", "requires --members N"),
                             ("--members 2 --replaces 3", "is not among 2 members")):
        done = trial.call("qres", "swarm", "run", "trial/node-01.join", "--flower",
                          "app", *options.split())
        assert done.returncode == 2 and message in done.stderr, done.stderr


def train_flower_accepts_client_apps(trial: Trial) -> None:
    create(trial)
    trial.run(trial.script("""
        import json
        sys.path.insert(0, "app")
        from regression import client

        result = qres.train_flower(client, 2, config={"rate": 0.2}, run_config="app")
        w = dict(zip(result.names, result.parameters))["w"]
        print(json.dumps([w.tolist(), result.history[-1].evaluation.metrics]))
    """))
    *_, (model, _, evaluation) = follow_fedavg(trial, [[0, 1, 2]] * 2, 0.2)
    (line,) = {line[4:] for line in trial.lines}
    w, metrics = json.loads(line)
    assert np.allclose([*w, metrics["error"]], [*model["w"], evaluation["error"]],
                       rtol=1e-11)

    shutil.rmtree(trial.directory / "trial")
    np.savez(trial.directory / "initial.npz", np.zeros(2, "f4"))
    shutil.copy(trial.directory / "app/pyproject.toml", trial.directory)
    trial.create(2)
    trial.run(trial.script("""
        from flwr.client import NumPyClient
        from flwr.clientapp import ClientApp

        class Client(NumPyClient):
            def __init__(self, context):
                self.share = context.node_config["partition-id"]
                self.gain = context.run_config["rounds"] * context.run_config["rate"]

            def fit(self, parameters, config):
                return [parameters[0] + self.gain * self.share], 1 + 2 * self.share, {}

            def evaluate(self, parameters, config):
                return 4.0 * self.share, 1, {"share": self.share, "note": "text"}

        app = ClientApp(client_fn=lambda context: Client(context).to_client())
        result = qres.train_flower(app, 2, run_config={"rate": 2})
        last = result.history[-1].evaluation
        print(result.parameters[0].tolist(), float(last.loss), last.metrics)
    """))
    assert trial.lines == [f"[{i}] [12.0, 12.0] 2.0 {{'share': 0.5}}" for i in (0, 1)]


def masked_app_samples_whole_groups(trial: Trial) -> None:
    """The even members later fail in a round that samples both groups."""
    done = try_create(trial, "fraction=0.5", "--masked")
    assert done.returncode == 2 and "at least 6 members" in done.stderr, done.stderr
    done = create(trial, "fraction=0.5 evaluating=0.5 rounds=20", "--masked",
                  "--group", "3", members=6)
    for kind in "trains", "evaluates":
        assert f"each round {kind} 1 of 2 whole groups" in done.stderr, done.stderr
    trial.run([])
    samples = [find_sample(trial, number, 6) for number in range(1, 21)]
    assert set(map(tuple, samples)) == {(0, 2, 4), (1, 3, 5)}, samples
    assert "abstains" not in trial.errors and "continuing" not in trial.errors
    expected = [model["w"] for model, *_ in follow_fedavg(trial, samples, 0.1, 0, 6)]
    report = read_results(trial)
    assert np.allclose([each["w"] for each in report["central"]], expected, 0, 1e-11)
    samples = [find_sample(trial, number, 6, "evaluated") for number in range(1, 21)]
    assert set(map(tuple, samples)) == {(0, 2, 4), (1, 3, 5)}, samples
    for w, sample, found in zip(expected, samples, report["evaluate"], strict=True):
        x, y = map(np.concatenate, zip(*(load(i, 6) for i in sample)))
        assert np.isclose(found["error"], squared_error(w, x, y), rtol=1e-9)
    trial.run([], "--run-config", "fraction=1.0 rounds=21 failing-round=21", status=1)
    assert "included a change of members 0, 2, 4;" in trial.errors


def secure_aggregation_of_flower_is_refused(trial: Trial) -> None:
    create(trial)
    shutil.rmtree(trial.directory / "trial")
    source = trial.directory / "app/regression.py"
    text = source.read_text()
    for change in ("from flwr.client.mod import secaggplus_mod\n"
                   "client = ClientApp(mods=[secaggplus_mod])",
                   "from flwr.server.workflow import DefaultWorkflow\n"
                   "server.main()(DefaultWorkflow())"):
        source.write_text(f"{text}\n{change}\n")
        done = try_create(trial)
        assert done.returncode == 2 and "with --masked" in done.stderr, done.stderr


CASES = (fedavg_runs_twice_and_survives_failing_clients,
         rounded_swarm_keeps_its_integers, strategy_stops_early,
         sampled_fedprox_continues_after_a_kill,
         fleet_takes_a_late_member_and_leaves_out_a_slow_one,
         later_runs_report_changes_and_unused_rounds,
         client_that_keeps_failing_is_reported, member_is_compared_with_the_creation,
         repeated_messages_get_their_earlier_state,
         other_strategies_are_refused_by_name, unsuitable_apps_and_swarms_are_refused,
         train_flower_accepts_client_apps)
LONG_CASES = masked_app_samples_whole_groups, secure_aggregation_of_flower_is_refused

if __name__ == "__main__":
    sys.exit(tap.run(CASES + (LONG_CASES if NAMES else ()), NAMES,
                     fixture=temporary_trial))

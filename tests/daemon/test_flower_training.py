#!/usr/bin/env python3
"""test_flower_training.py: qres.train_flower under qres swarm run.

Usage: test_flower_training.py BUILD [CASE...]. Prints TAP. The clients derive from
Flower's NumPyClient if it is installed, and are plain objects otherwise.
"""

from __future__ import annotations

import importlib.util
import sys
from types import SimpleNamespace

from harness import NAMES, tap
from swarm_package import raises
from trial_runs import Trial, temporary_trial

HAS_FLOWER = importlib.util.find_spec("flwr") is not None
BASE = """
        assert "flwr" not in sys.modules
        """ + ("from flwr.client import NumPyClient" if HAS_FLOWER else
               "class NumPyClient: to_client = lambda self: self")


def complete_client_matches_fedavg(trial: Trial) -> None:
    command = trial.script(BASE + """
        class Client(NumPyClient):
            def get_parameters(self, config):  # a layer, and batch normalisation
                random = np.random.default_rng(member + len(sys.argv))
                return [random.normal(size=(3, 2)).astype("f4"),
                        *(np.full(3, value, "f4") for value in (1, 0, 0, 1)),
                        np.array(0, np.int64)]

            def fit(self, parameters, config):
                parameters[0] += config["rate"] * member
                parameters[4][:] = 0.05
                parameters[5] += 1
                return parameters, 10 + 20 * member, {"epochs": 1}

            def evaluate(self, parameters, config):
                parameters[0] -= initial  # which must not affect the training
                return float(parameters[0].mean()), 5, config

        if len(sys.argv) > 1:
            initial = np.load(sys.argv[1])["0"]
        else:
            qres.save_weights("initial.npz", Client().get_parameters({}))
            sys.exit()
        result = qres.train_flower(Client().to_client() if member else Client(), 3,
                                   config=lambda step: {"rate": 4 * step},
                                   evaluate_config={"split": "test"})
        last = result.history[-1]
        assert np.allclose(result.parameters[0], initial + 18, rtol=1e-6, atol=0)
        assert (result.parameters[4] == np.float32(0.05)).all(), result.parameters
        assert result.parameters[5] == 3 and result.parameters[5].dtype == np.int64
        assert last.fit_metrics == {"epochs": 1}
        assert last.evaluate_metrics == {"split": "test"}
        print(*((each.step, each.members, round(each.loss), round(each.evaluate_loss))
                for each in result.history))
    """)
    alone = trial.call(*command)
    assert alone.returncode == 0, alone.stderr
    trial.create(2)
    trial.run([*command, "trial/initial.npz"])
    assert trial.lines == [f"[{i}] (1, 2, 0, 3) (2, 2, 3, 9) (3, 2, 9, 18)"
                           for i in range(2)]


def client_needs_only_fit(trial: Trial) -> None:
    import numpy as np
    import qres

    qres.save_weights(trial.directory / "initial.npz",
                      [np.array(7), *(np.full(1, i, "f4") for i in range(11))])
    trial.create(2)
    trial.run(trial.script(BASE + """
        class Client(NumPyClient):
            def fit(self, parameters, config):
                if member == 1:  # it has no data
                    return [], 0, {}
                wider = [each + np.ones(1, "f8") for each in parameters[1:]]
                return [parameters[0], *wider], 1000, {"train_loss": 0.5}

        result = qres.train_flower(Client(), steps=1)
        assert [round(each.item()) for each in result.parameters[1:]] == [*range(1, 12)]
        print(result.history[0].loss, result.history[0].evaluate_loss)
    """))
    assert trial.lines == ["[0] 0.5 None", "[1] 0.5 None"]
    assert "fit returned 0 examples" in trial.errors


def idle_clients_abstain_and_evaluations_are_shared(trial: Trial) -> None:
    import numpy as np

    np.savez(trial.directory / "initial.npz", np.zeros(2))
    trial.create(4, "--untrusted")
    trial.run(trial.script("""
        class Client:
            def fit(self, parameters, config):
                return [parameters[0] + 1], 100 * (config["turn"] != member), {}

            def evaluate(self, parameters, config):
                return 0.25, 10, {"sum": parameters[0].sum(), "split": "test"}

        result = qres.train_flower(Client(), 2, config=lambda step: {"turn": step},
                                   share_evaluation=True)
        last = result.history[-1]
        print(result.parameters[0], last.members, last.evaluation.loss,
              last.evaluation.metrics)
    """))
    assert trial.lines == [f"[{i}] [2. 2.] 3 0.25 {{'sum': 4.0}}" for i in range(4)]


def mistakes_are_explained(trial: Trial) -> None:
    import qres
    from qres.flower_training import FlowerClient

    trial.create(2)
    client = SimpleNamespace(fit=lambda parameters, config: parameters)
    raises(ValueError, "expected a NumPyClient", qres.train_flower, print, 1)
    raises(ValueError, "its arrays have names", qres.train_flower, client, 1,
           initial=trial.directory / "trial/initial.npz")
    raises(OSError, "has no get_parameters", qres.train_flower, client, 1,
           initial=trial.directory / "missing.npz")
    raises(ValueError, "invalid result of fit", FlowerClient(client).fit, [], None, 1)


def missing_initial_file_is_an_error(trial: Trial) -> None:
    done = trial.call(*trial.script("""
        class Client:
            fit = get_parameters = lambda self, config: [np.ones(3)]

        qres.train_flower(Client(), steps=1)
    """))
    assert done.returncode == 1 and "copy initial.npz" in done.stderr, done.stderr
    assert not (trial.directory / "initial.npz").exists()


CASES = (complete_client_matches_fedavg, client_needs_only_fit, mistakes_are_explained,
         idle_clients_abstain_and_evaluations_are_shared,
         missing_initial_file_is_an_error)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

#!/usr/bin/env python3
"""test_exact_steps.py: with default settings, a step of real recorders is FedAvg.

Usage: test_exact_steps.py BUILD [CASE...]. Prints TAP. Member i has i + 1 examples, and
the expected bits come from the rational arithmetic of spec/reference/exact_steps.py.
"""

from __future__ import annotations

import inspect
import json
import shutil
import sys
import textwrap
import zipfile
from fractions import Fraction
from operator import mul

from harness import NAMES, tap
from swarm_package import ROOT
from trial_runs import Trial, temporary_trial

sys.path.insert(0, str(ROOT / "spec" / "reference"))

import exact_steps as reference  # noqa: E402
import numpy as np  # noqa: E402
import qres  # noqa: E402
from qres.weights import write_array  # noqa: E402

MEMBERS, EXAMPLES = range(3), (1, 2, 3)
SECTIONS = {"float64": reference.BINARY64, "float32": reference.BINARY32,
            "float16": reference.BINARY16}


def run_task(trial: Trial, train, steps: int, *options: str, helpers=()) -> list[dict]:
    """Returns the global models. They must be the same on all members, and saved."""
    trial.create(len(MEMBERS), *options)
    sources = "".join(map(inspect.getsource, (*helpers, train)))
    trial.run(trial.script(sources + textwrap.dedent(f"""
        swarm = qres.Swarm()
        model = swarm.join()
        for step in swarm.steps({steps}):
            trained = {train.__name__}(model, member, step)
            np.savez(f"trained-{{step}}-{{member}}.npz", **trained)
            model = swarm.average(trained, examples=member + 1)
            np.savez(f"model-{{step}}-{{member}}.npz", **model)
            assert swarm.last.members == 3
            print(step, swarm.policy().sent_bytes)
    """)))
    models = [read_all(trial, f"model-{step + 1}") for step in range(steps)]
    models[-1].append(qres.load_weights(trial.directory / "trial/model.npz"))
    for first, *others in models:
        assert all(bits(other) == bits(first) for other in others)
    return [each[0] for each in models]


def save_initial(trial: Trial, **arrays) -> None:
    np.savez(trial.directory / "initial.npz", **arrays)


def read_all(trial: Trial, prefix: str) -> list[dict]:
    return [qres.load_weights(trial.directory / f"{prefix}-{i}.npz") for i in MEMBERS]


def bits(model: dict) -> dict:
    return {name: (array.dtype, array.shape, array.tobytes())
            for name, array in model.items() if array.dtype != bool}


def exact_mean(arrays: list) -> np.ndarray:
    first = arrays[0]
    if first.dtype.kind != "f":
        values = [round(Fraction(sum(map(mul, column, EXAMPLES)), sum(EXAMPLES)))
                  for column in zip(*(array.ravel().tolist() for array in arrays))]
        return np.array(values, first.dtype).reshape(first.shape)
    unsigned = f"u{first.itemsize}"
    values = [reference.mean(SECTIONS[first.dtype.name], column, EXAMPLES) for column in
              zip(*(array.ravel().view(unsigned).tolist() for array in arrays))]
    return np.array(values, unsigned).view(first.dtype).reshape(first.shape)


def check_fedavg(trial: Trial, models: list[dict], names=None) -> None:
    for step, model in enumerate(models, 1):
        trained = read_all(trial, f"trained-{step}")
        for name in names or bits(model):
            expected = exact_mean([each[name] for each in trained])
            assert model[name].tobytes() == expected.tobytes(), (step, name)


# ---- Models that rounding ruins ------------------------------------------------------


def draw_classes(seed):
    """The features' scales span six orders of magnitude."""
    scales = np.logspace(-3, 3, 40)
    centres = np.random.RandomState(9).randn(4, 40)
    y = np.arange(200) % 4
    return (centres[y] + np.random.RandomState(seed).randn(200, 40) / 2) * scales, y


def fit_bayes(model, member, step):
    x, y = draw_classes(member)
    return {"mean": np.array([x[y == k].mean(0) for k in range(4)], "f4"),
            "variance": np.array([x[y == k].var(0) for k in range(4)], "f4")}


def naive_bayes_classifies(trial: Trial) -> None:
    save_initial(trial, mean=np.zeros((4, 40), "f4"), variance=np.ones((4, 40), "f4"))
    models = run_task(trial, fit_bayes, 2, helpers=[draw_classes])
    check_fedavg(trial, models)
    (x, y), mean, variance = draw_classes(7), models[-1]["mean"], models[-1]["variance"]
    costs = ((x[:, None] - mean) ** 2 / variance + np.log(variance)).sum(2)
    assert (costs.argmin(1) == y).all() and "Notice" not in trial.errors


def draw_features(seed):
    x = np.random.RandomState(seed).uniform(-1, 1, (400, 2))
    hidden = np.random.RandomState(9).randn(3, 100) / 2
    return np.tanh(x @ hidden[:2] + hidden[2]), np.sin(3 * x[:, 0]) * x[:, 1]


def fit_readout(model, member, step):
    x, y = draw_features(member)
    return {"w": np.linalg.solve(x.T @ x + 1e-8 * np.eye(100), x.T @ y)}


def ridge_readout_keeps_its_cancellations(trial: Trial) -> None:
    save_initial(trial, w=np.zeros(100))
    models = run_task(trial, fit_readout, 2, helpers=[draw_features])
    check_fedavg(trial, models)
    x, y = draw_features(7)
    assert abs(models[-1]["w"]).max() > 10
    assert np.mean((x @ models[-1]["w"] - y) ** 2) < 1e-5


def measure(model, member, step):
    return {"arr_0": np.full(2, (20.0, 400.0, 5000.0)[member]),
            "arr_1": np.full(2, (1e-6, 4.0, 1e6)[member]),
            "bn.running_mean": np.full(3, 1000 * (member + 1), "f4")}


def statistics_are_ordinary_weights(trial: Trial) -> None:
    """The list of a scaler's mean and variance resembles batch normalisation."""
    np.savez(trial.directory / "initial.npz", np.zeros(2), np.ones(2),
             **{"bn.running_mean": np.zeros(3, "f4")})
    (model,) = run_task(trial, measure, 1)
    check_fedavg(trial, [model])
    assert model["arr_0"][0] == 15820 / 6
    like = {name: 0 * array for name, array in model.items()}
    loaded = qres.load_weights(trial.directory / "trial/model.npz", like)
    assert loaded["bn.running_mean"][0] == np.float32(7000 / 3)


# ---- Types and sizes -----------------------------------------------------------------


def draw_bits(model, member, step):
    """Any finite values: subnormal, huge, and of both signs."""
    random, trained = np.random.RandomState(10 * step + member), {}
    for name, array in model.items():
        values = np.frombuffer(random.bytes(array.nbytes), array.dtype)
        trained[name] = np.where(np.isfinite(values), values, array)
    trained["brain"] = (trained["brain"].view("u4") & 0xFFFF0000).view("f4")
    trained["mask"] = np.arange(3) == member
    trained["ties"] = np.arange(4) + (member == 2)
    return trained


def every_type_gets_its_own_mean(trial: Trial) -> None:
    types = "f2", "f4", "f8", "i1", "i8", "u2", "u8"
    initial = {**{kind: np.zeros(200, kind) for kind in types}, "ties": np.arange(4),
               "mask": np.zeros(3, bool), "brain": np.zeros(200, "f4")}
    with zipfile.ZipFile(trial.directory / "initial.npz", "w") as archive:
        for name, array in initial.items():
            write_array(archive, name, array, "qres bfloat16" * (name == "brain"))
    models = run_task(trial, draw_bits, 2)
    check_fedavg(trial, models, types)
    columns = zip(*((each["brain"].view("u4") >> 16).tolist()
                    for each in read_all(trial, "trained-2")))
    assert models[1]["brain"].view("u4").tolist() == [
        reference.mean(reference.BFLOAT16, each, EXAMPLES) << 16 for each in columns]
    assert models[1]["ties"].tolist() == [0, 2, 2, 4]
    masks = [each["mask"] for each in read_all(trial, "model-2")]
    assert (np.array(masks) == np.eye(3)).all()
    loaded = qres.load_weights(trial.directory / "trial/model.npz", initial)
    assert bits(loaded) == bits({name: models[1][name] for name in initial})


def train_the_head(model, member, step):
    noise = np.random.RandomState(10 * step + member).randn(1000).astype("f4")
    return {**model, "head": model["head"] + noise}


def untouched_weights_stay_and_cost_nothing(trial: Trial) -> None:
    table = np.random.RandomState(1).randn(2**20 + 1).astype("f4")
    table[:3] = -0.0, 1e-45, 3e38
    save_initial(trial, table=table, head=np.zeros(1000, "f4"))
    models = run_task(trial, train_the_head, 3)
    check_fedavg(trial, models, ["head"])
    assert all(model["table"].tobytes() == table.tobytes() for model in models)
    sent = [int(line.split()[2]) for line in trial.lines if line.split()[1] == "3"]
    assert len(sent) == 3 and sum(sent) < table.nbytes / 16, sent


# ---- The course of training ----------------------------------------------------------


def values_that_are_not_finite_are_refused(trial: Trial) -> None:
    save_initial(trial, w=np.zeros(2, "f4"))
    trial.create(2)
    trial.run(trial.script("""
        swarm = qres.Swarm()
        swarm.join()
        for step in swarm.steps(1):
            for value in np.nan, -np.inf, 1e39, member:
                try:
                    print(swarm.average({"w": np.array([0.0, value])})["w"].tolist())
                except qres.UsageError as refusal:
                    print(str(refusal).partition(":")[0])
    """))
    assert trial.lines == [f"[{i}] {text}" for i in range(2) for text in (
        "[0.0, 0.5]", *(f"weights['w'][1] is {x}" for x in ("-inf", "1e+39", "nan")))]


def all_members_abstain_in_the_first_step(trial: Trial) -> None:
    save_initial(trial, w=np.array([0.1, 3]))
    trial.create(3)
    trial.run(trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        assert swarm.evaluate(loss=member).loss == 1
        for step in swarm.steps(3):
            model["w"][1] += 3 * member
            model = swarm.average(model, examples=(step == 2) * member)
            print(step, model["w"].tolist(), swarm.last.members)
        assert swarm.model(applied_steps=1).weights.tolist() == [0.1, 3]
    """))
    assert trial.lines == [f"[{i}] {text}" for i in MEMBERS for text in (
        "1 [0.1, 3.0] 0", "2 [0.1, 8.0] 2", "3 [0.1, 8.0] 0")]


def late_member_gets_the_model(trial: Trial) -> None:
    """A member without its state must fetch the model itself, not a difference."""
    save_initial(trial, w=np.random.RandomState(1).randn(50000))
    trial.create(3)
    command = trial.script("""
        swarm = qres.Swarm()
        model = swarm.join()
        for step in swarm.steps(int(sys.argv[1])):
            np.savez(f"base-{step}-{member}.npz", **model)
            model = {"w": np.sin(model["w"] + member)}
            np.savez(f"trained-{step}-{member}.npz", **model)
            model = swarm.average(model, examples=member + 1)
    """)
    trial.run([*command, "2"])
    second = qres.load_weights(trial.directory / "trial/model.npz")
    shutil.rmtree(trial.directory / "trial/run/node-03")
    trial.run([*command, "3"])
    assert all(bits(each) == bits(second) for each in read_all(trial, "base-3"))
    third = qres.load_weights(trial.directory / "trial/model.npz")["w"]
    expected = exact_mean([each["w"][::50] for each in read_all(trial, "trained-3")])
    assert (third[::50] == expected).all()


# ---- Masks ---------------------------------------------------------------------------


def draw_readings(seed):
    """Pascals, seconds and a constant: the slopes are tiny beside the intercept."""
    random = np.random.RandomState(seed)
    seconds = 1.79e9 + 3600 * np.arange(500)
    x = np.c_[random.normal(1e5, 500, 500), seconds, np.ones(500)]
    return x, x @ [2e-3, 2e-7, -540] + random.normal(0, 0.1, 500)


def fit_line(model, member, step):
    x, y = draw_readings(member)
    slopes = np.linalg.lstsq((x - x.mean(0))[:, :2], y - y.mean(), None)[0]
    return {"w": np.r_[slopes, y.mean() - x.mean(0)[:2] @ slopes]}


def masks_keep_unscaled_features(trial: Trial) -> None:
    save_initial(trial, w=np.zeros(3))
    (model,) = run_task(trial, fit_line, 1, "--masked", helpers=[draw_readings])
    trained = [each["w"] for each in read_all(trial, "trained-1")]
    parent, *models = (
        reference.write_model(bytes(32), [w.view("u8").tolist(), [], [], [], []])
        for w in (np.zeros(3), *trained))
    lanes = reference.add_lanes(*(
        reference.change_lanes(parent, each, Fraction(examples, 6), gain=42)
        for each, examples in zip(models, EXAMPLES)))
    assert reference.apply_sums(parent, [lanes], [6], 42)[56:] == model["w"].tobytes()
    x, y = draw_readings(7)
    own, fedavg = (np.mean((x @ w - y) ** 2) for w in (model["w"], exact_mean(trained)))
    assert own < 1.01 * fedavg < 0.012 and "Notice" not in trial.errors, (own, fedavg)


def masks_hide_reports_and_have_a_range(trial: Trial) -> None:
    """A value that one member of the group omits stays hidden."""
    trial.create(3, "--masked", "--range", "1000")
    trial.run(trial.script("""
        import json

        swarm = qres.Swarm()
        model = swarm.join()
        assert (swarm.policy().range, swarm.policy().resolution) == (1024, 2.0**-52)
        metrics = {"all": 1e9 * member + 0.25, **({"some": 1} if member else {})}
        for step in swarm.steps(1):
            try:
                swarm.average({"w": model["w"] + 1024})
            except qres.UsageError as refusal:
                assert "--range" in str(refusal), refusal
                model["w"] += 3 + 510 * member
                model = swarm.average(model, loss=3 * member, examples=member + 1,
                                      metrics=metrics)
        result = swarm.evaluate(metrics, loss=member, examples=(2, 1, 1)[member])
        print(json.dumps([model["w"][0], swarm.last.loss, swarm.last.metrics,
                          result.loss, result.metrics, result.members]))
    """))
    assert [json.loads(line[4:]) for line in trial.lines] == 3 * [
        [683, 4, {"all": (8e9 + 1.5) / 6}, 0.75, {"all": 7.5e8 + 0.25}, 3]], trial.lines


CASES = (naive_bayes_classifies, ridge_readout_keeps_its_cancellations,
         statistics_are_ordinary_weights, every_type_gets_its_own_mean,
         untouched_weights_stay_and_cost_nothing,
         values_that_are_not_finite_are_refused,
         all_members_abstain_in_the_first_step, late_member_gets_the_model,
         masks_keep_unscaled_features, masks_hide_reports_and_have_a_range)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

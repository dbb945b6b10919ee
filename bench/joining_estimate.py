"""joining_estimate.py: measures the first estimate on real recorders.

run_bottleneck.py calls measure() and writes its result. Requires NumPy, and a qresd
with the recorder. All sockets are on loopback.
"""

from __future__ import annotations

import json
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import figures
import numpy as np
from numpy.typing import NDArray

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "examples" / "python"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests" / "daemon"))

from vector_swarm import MODEL, Swarm, wait_until
from weather_data import CLASSES, FEATURES, split

Floats = NDArray[np.float64]
MEMBERS, JOINS, STEPS, HIDDEN = 8, 3, 12, 256
ROUND_S = 5  # the default of `qres swarm init`
SPEED = 50  # of the clock, except while a join is timed


@dataclass(frozen=True)
class Case:
    name: str
    is_network: bool
    earlier_start: int  # seed of the earlier run's initial weights; 0 is the current


CASES = (Case("linear, 52 weights", False, 0),
         Case("network, 4,356 weights", True, 0),
         Case("network, other initial weights", True, 1))

# ---- classifiers for the Jena task of examples/python ----


def initial_weights(is_network: bool, seed: int) -> Floats:
    if not is_network:
        return np.zeros(FEATURES * CLASSES)
    random = np.random.RandomState(seed)
    return np.concatenate([random.normal(0, 0.1, FEATURES * HIDDEN),
                           random.normal(0, 0.05, HIDDEN * CLASSES), np.zeros(CLASSES)])


def predict(weights: Floats, x: Floats) -> tuple[Floats, Floats]:
    """Returns the inputs of the last layer, and the class scores."""
    if len(weights) == FEATURES * CLASSES:
        return x, x @ weights.reshape(FEATURES, CLASSES)
    first, second, bias = np.split(weights, [FEATURES * HIDDEN, -CLASSES])
    hidden = np.maximum(x @ first.reshape(FEATURES, HIDDEN), 0)
    return hidden, hidden @ second.reshape(HIDDEN, CLASSES) + bias


def train(weights: Floats, x: Floats, y: NDArray[np.int64]) -> Floats:
    for _ in range(20):
        hidden, scores = predict(weights, x)
        odds = np.exp(scores - scores.max(axis=1, keepdims=True))
        errors = (odds / odds.sum(axis=1, keepdims=True) - np.eye(CLASSES)[y]) / len(y)
        if len(weights) == FEATURES * CLASSES:
            weights = weights - 0.3 * (x.T @ errors).ravel()
            continue
        second = weights[FEATURES * HIDDEN:-CLASSES].reshape(HIDDEN, CLASSES)
        weights = weights - 0.1 * np.concatenate([
            (x.T @ (errors @ second.T * (hidden > 0))).ravel(),
            (hidden.T @ errors).ravel(), errors.sum(axis=0)])
    return weights


def run_steps(weights: Floats, seed: int) -> Iterator[list[Floats]]:
    """Yields the members' weights in each step of federated averaging."""
    shares, _ = split(MEMBERS, seed)
    for _ in range(STEPS):
        updates = [train(weights, x, y) for x, y in shares]
        weights = np.mean(updates, axis=0)
        yield updates


def describe(weights: Floats, verified: Floats) -> str:
    """Returns table cells with the relative error and the accuracy."""
    _, (x, y) = split(MEMBERS)
    error = np.linalg.norm(weights - verified) / np.linalg.norm(verified)
    accuracy = np.mean(predict(weights, x)[1].argmax(axis=1) == y)
    return f"{100 * error:.1f} | {100 * accuracy:.1f}"


def round_to_size(weights: Floats, size: float) -> Floats:
    """Rounds to equally spaced levels that fit `size` bytes, including the range."""
    levels = 2 ** int(8 * (size - 8) / len(weights))
    unit = (weights.max() - weights.min()) / (levels - 1)
    return np.asarray(weights.min() + np.rint((weights - weights.min()) / unit) * unit)


# ---- joining ----


def set_speed(swarm: Swarm, speed: int, skip_s: int = 0) -> None:
    """Restarts the members with another clock speed. They recompute the model."""
    for number in list(swarm.members):
        swarm.stop(number)
    real, told, old_speed = map(int, swarm.environment["QRES_CLOCK"].split(","))
    now = int(time.time())
    told += (now - real) * old_speed + old_speed + skip_s
    swarm.environment["QRES_CLOCK"] = f"{now},{told},{speed}"
    for number in range(1, MEMBERS + 1):
        swarm.start(number, "--first-estimate", "earlier.gene")


def wait_for_models(swarm: Swarm) -> None:
    def have_models() -> bool:
        return all(swarm.request(number, MODEL)[1].get("digest")
                   for number in swarm.members)

    wait_until(have_models, "the global model")


def time_join(swarm: Swarm, number: int, *options: str) -> tuple[float, float, bool]:
    """Returns the seconds and bytes until a joining node serves any model, and
    whether that model is an estimate."""
    start = time.monotonic()
    swarm.start(number, *options)
    wait_until(lambda: swarm.request(number, MODEL)[0] == 200, "a model")
    seconds = time.monotonic() - start
    is_estimate = "first estimate" in swarm.log(number)
    sizes = re.findall(r"^qres_gossip_bytes_total\S+ (\S+)$",
                       swarm.get(number, "/metrics"), re.MULTILINE)
    swarm.stop(number)
    return seconds, sum(map(float, sizes)), is_estimate


def time_joins(swarm: Swarm) -> tuple[float, float, float, int]:
    """Returns the median seconds and bytes without the setting, the median seconds
    with it, and the number of joins in which the estimate came first."""
    plain, helped = [], []
    for number in range(MEMBERS + 1, MEMBERS + 2 * JOINS, 2):
        plain.append(time_join(swarm, number))
        helped.append(time_join(swarm, number + 1, "--first-estimate", "earlier.gene"))
    return (statistics.median(join[0] for join in plain),
            statistics.median(join[1] for join in plain),
            statistics.median(join[0] for join in helped),
            sum(join[2] for join in helped))


def fetch_estimate(swarm: Swarm, last_round: int) -> tuple[Floats, int]:
    """Joins too late for the global model. Returns the estimate and its bytes."""
    late = swarm.numbers[-1]
    wait_until(lambda: swarm.node(1)["round"] > last_round + 256, "expiry")
    swarm.start(late, "--first-estimate", "earlier.gene")
    pattern = re.compile(r"estimate .* in (\d+) bytes")
    found = wait_until(lambda: pattern.search(swarm.log(late)), "the estimate")
    model = swarm.get(late, MODEL)
    assert model["estimate"]
    return np.array(model["weights"]), int(found[1])


def measure_case(build: Path, case: Case) -> tuple[str, str]:
    """Returns a row for each of the two tables."""
    earlier = [np.mean(updates, axis=0) for updates in run_steps(
        initial_weights(case.is_network, case.earlier_start), seed=1)]
    *_, updates = run_steps(initial_weights(case.is_network, 0), seed=0)
    with tempfile.TemporaryDirectory() as directory, Swarm(
            build, Path(directory) / "swarm", MEMBERS + 2 * JOINS + 1, "--vector",
            str(len(updates[0])), "--round", str(ROUND_S)) as swarm:
        (swarm.directory / "earlier.jsonl").write_text("".join(
            json.dumps({"weights": model.tolist()}) + "\n" for model in earlier))
        gene = json.loads(swarm.run("qres", "gene", "train-bottleneck", "earlier.jsonl",
                                    "--json", "-o", "earlier.gene", check=True).stdout)
        set_speed(swarm, SPEED, skip_s=256 * ROUND_S)
        swarm.average({i + 1: update.tolist() for i, update in enumerate(updates)})
        set_speed(swarm, 1)
        wait_for_models(swarm)
        plain_s, plain_bytes, helped_s, first = time_joins(swarm)
        set_speed(swarm, SPEED)
        wait_for_models(swarm)
        model = swarm.get(1, MODEL)
        estimate, estimate_bytes = fetch_estimate(swarm, model["round"])
    verified = np.array(model["weights"])
    cost = (f"| {case.name} | {plain_s:.2f} | {helped_s:.2f} | {first} of {JOINS} | "
            f"{plain_bytes:,.0f} | {estimate_bytes:,} | {gene['model_bytes']:,} |")
    others = [estimate, round_to_size(verified, gene["lossy_bytes"]), earlier[-1]]
    quality = " | ".join([describe(verified, verified).split(" | ")[1],
                          *(describe(weights, verified) for weights in others)])
    return cost, f"| {case.name} | {quality} |"


REPORT = f"""\
## First estimate for a joining node

A swarm of {MEMBERS} recorders on loopback holds a classifier for the Jena task of
`examples/python` after {STEPS} training steps. NumPy averages the earlier steps, and
the recorders the last one. The gene is trained on the {STEPS} global models of an
earlier run, in which the same training set was divided differently among the members.
The earlier run of the last row also started from other random weights.

Times are from the start of `qresd` until `GET /api/v1/model` returns any model, with
{ROUND_S} s rounds, polled every 0.05 s. They are medians of {JOINS} joins on
{figures.cores()}. Bytes are the payload that the joining node
sent and received. The estimate's bytes come in addition to the others, and the gene
must be copied to each node beforehand.

| model | seconds without the setting | seconds with it | estimate came first | \
bytes until the verified model | bytes of the estimate | bytes of the gene |
|---|--:|--:|--:|--:|--:|--:|
{{costs}}

The error is the distance from the verified model, in per cent of its norm. Accuracy is
in per cent of the test set. Two alternatives are shown for comparison: **rounded** is
the verified model, rounded to as many bits per weight as fit the size of the codes,
and **earlier** is the last model of the earlier run, which needs no transfer.

| model | verified: accuracy | estimate: error | accuracy | rounded: error | \
accuracy | earlier: error | accuracy |
|---|--:|--:|--:|--:|--:|--:|--:|
{{qualities}}"""


def measure(build: Path) -> str:
    """Returns the section of bench/results/bottleneck.md."""
    rows = []
    for case in CASES:
        rows.append(measure_case(build, case))
        print(*rows[-1], sep="\n", flush=True)
    return REPORT.format(costs="\n".join(row[0] for row in rows),
                         qualities="\n".join(row[1] for row in rows))

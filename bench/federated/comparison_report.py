"""comparison_report.py: writes the page on the defaults of `qres swarm create`."""
import os
from collections.abc import Mapping, Sequence

import figures
import numpy as np

from . import step_cost, with_flower
from .comparison import FAR_STEPS, Comparison, Measurement, cached
from .local_training import FINAL_MODELS
from .processes import FAR_OPTIONS
from .report import section, table
from .step_cost import Cost, Model

ACCEPTED_LOSS = 2  # points
LOSS_TARGET, TIME_TARGET, MEMORY_TARGET = 1, 1, 8
BYTES_TARGETS = {"swarm": 0.65, "rounded": 0.2}
COLUMNS = {"flower": "Flower", "swarm": "QRES", "rounded": "`--bits 4`",
           "untrusted": "`--untrusted`"}
FAR_MS = 50
# The system and round trip of each run, in an order that alternates with Flower.
RUNS = (("flower", 0), ("swarm", 0), ("rounded", 0), ("flower", FAR_MS),
        ("swarm", FAR_MS))
MEMBERS = 4  # for the models without a task
MODELS = (Model(110, 30), Model(680, 12), Model(680, 12, is_frozen=True),
          Model(2790, 4))
LARGEST = Model(5095, 3)  # runs without Flower
ROUNDED_WEIGHTS_MAX = 1 << 20

INTRODUCTION = """# Default swarms beside Flower

The same clients train under Flower's FedAvg and in swarms from `qres swarm create`,
through `qres swarm run`. *QRES* is the default, an exact swarm. Every client and
recorder is a process. There are five [tasks](#tasks), and models of up to 30 million
weights [without training](#models-without-training).

To write this page, install `flwr`, `torch` and Debian's `iproute2`,
`dataset-fashion-mnist` and `fortunes`, allow user namespaces, fetch the
[sensor data](large_models.md#data-and-licence), and run
`bench/run_federated.py build/release --defaults --seeds {seeds}` on an idle machine.
"""
ROUND_TRIPS = """
A swarm's step takes about eight round trips in sequence: the members report that they
are ready, and the leader invites them, fetches their payloads and announces a result,
whose model they then fetch. Flower's round requires one.
"""


class Row:
    """The measurements of one task. Swarms use the learning rate of FedAvg."""

    def __init__(self, task: Comparison, seeds: int) -> None:
        self.name, self.work = task.name, task.workload
        self.rates = {"alone": task.tune("alone"),
                      **dict.fromkeys(COLUMNS, task.tune("fedavg"))}
        self.runs: dict[tuple[str, int], list[Measurement]] = {}
        for seed in range(seeds):
            for system, trip_ms in ("alone", 0), *RUNS, ("untrusted", 0):
                self.runs.setdefault((system, trip_ms), []).append(
                    task.measure(system, self.rates[system], seed, trip_ms))
        self.means = {key: Measurement(*np.mean(runs, axis=0))
                      for key, runs in self.runs.items()}

    def accuracy(self, system: str) -> str:
        values = [run.accuracy for run in self.runs[system, 0]]
        spread = f" ({min(values):.1f} to {max(values):.1f})" if values[1:] else ""
        return f"{np.mean(values):.1f}{spread}"


class SizeRow:
    """The measurements of one model without training. Each seed repeats them."""

    def __init__(self, task: Comparison, model: Model, seeds: int) -> None:
        def measure(system: str, trip_ms: int, seed: int) -> list[float]:
            return cached(
                task.cache / f"{model.name}_{system}_{seed}_{trip_ms}.json",
                lambda: step_cost.measure(task.qres, task.sources, system, model,
                                          MEMBERS, trip_ms))

        self.name, self.size = model.name, 4 * model.network.size
        keys = [("swarm", 0)] if model == LARGEST else [
            key for key in RUNS
            if key[0] != "rounded" or model.network.size <= ROUNDED_WEIGHTS_MAX]
        runs = [[measure(*key, seed) for key in keys] for seed in range(seeds)]
        self.means = dict(zip(keys, map(Cost._make, np.mean(runs, axis=0))))


def write_accuracy(rows: list[Row], seeds: int) -> str:
    participation = min(run.participation for row in rows
                        for runs in row.runs.values() for run in runs)
    return section("Accuracy", f"""\
Test accuracy in per cent, averaged over the last {FINAL_MODELS} models of
{"one seed" if seeds == 1 else f"{seeds} seeds"}. An exact swarm differs from Flower
only in how the mean is rounded, which further training can amplify.
Nobody attacks the untrusting swarm, whose members count equally. In the run with the
lowest participation, members trained for {100 * participation:.0f} % of the
steps.""") + table(
        ["Task", "Best member alone", *COLUMNS.values(), "Points lost by QRES"],
        ([row.name, *map(row.accuracy, row.rates),
          figures.checked(f"the loss of {row.name}", row.means["flower", 0].accuracy
                          - row.means["swarm", 0].accuracy, LOSS_TARGET)]
         for row in rows))


def compare(row: Row | SizeRow, field: str, system: str, trip_ms: int,
            target: float) -> str:
    """A figure of a swarm relative to Flower's, or nothing if one was not measured."""
    means: Mapping[tuple[str, int], object] = row.means
    if (system, trip_ms) not in means or ("flower", trip_ms) not in means:
        return ""
    ratio = getattr(means[system, trip_ms], field) / getattr(means["flower", trip_ms],
                                                             field)
    return figures.checked(f"{field} of {row.name}, {system}, at {trip_ms} ms", ratio,
                           target)


def show(row: Row | SizeRow, field: str, key: tuple[str, int], unit: float,
         places: int = 0) -> str:
    if key not in row.means:
        return ""
    return f"{getattr(row.means[key], field) / unit:,.{places}f}"


def write_traffic(rows: Sequence[Row | SizeRow]) -> str:
    return section("Traffic", f"""\
Kilobytes that all nodes sent, per member and step. The kernel counts them on loopback
with an MTU of 1,500, with Ethernet, IP, UDP and TCP headers; a client's HTTP requests
to its own recorder are left out. Half of Flower's bytes come from its server; it sends
uncompressed float32 without TLS. A swarm's leader is a member and sends nothing to
itself, which saves a quarter with four members, but little with many. `--bits 4`
without a projection accepts at most {ROUNDED_WEIGHTS_MAX:,} weights.""") + table(
        ["Task or weights", *COLUMNS.values(), "QRES / Flower", f"At {FAR_MS} ms",
         "`--bits 4` / Flower"],
        ([row.name, *(show(row, "sent", (system, 0), 1000) for system in COLUMNS),
          *(compare(row, "sent", system, trip_ms, BYTES_TARGETS[system])
            for system, trip_ms in (("swarm", 0), ("swarm", FAR_MS), ("rounded", 0)))]
         for row in rows))


def write_times(rows: Sequence[Row | SizeRow]) -> str:
    def write_table(title: str, trip_ms: int, systems: list[str]) -> str:
        def cells(row: Row | SizeRow, field: str, unit: float,
                  places: int) -> list[str]:
            return [*(show(row, field, (system, trip_ms), unit, places)
                      for system in systems),
                    compare(row, field, "swarm", trip_ms, TIME_TARGET)]

        names = [COLUMNS[system] for system in systems]
        return table(
            [title, *(f"{name}, ms" for name in names), "Step: QRES / Flower",
             *(f"{name}, s" for name in names), "Run: QRES / Flower"],
            ([row.name, *cells(row, "step_s", 0.001, 0), *cells(row, "total_s", 1, 1)]
             for row in rows if ("swarm", trip_ms) in row.means))

    return section("Wall time", f"""\
Milliseconds per step after the first, and seconds for the whole run with the start of
the clients and recorders. All processes share {figures.cores()}, and the systems run in
turn, at a load average of {os.getloadavg()[2]:.0f} with their own processes. Single
runs can differ by half.
The clients of Flower {with_flower.load().__version__} connect to `start_server`.
The swarms use early steps, which are the default only on one machine; elsewhere, give
`--early-steps`. With `--untrusted`, steps follow the clock, and are several times
longer. For the second table, a relay on the same cores delays every IP packet between
nodes by {FAR_MS // 2} ms, without loss or a limit on the rate. The tasks then stop
after {FAR_STEPS} steps, and the swarms have `{" ".join(FAR_OPTIONS)}`."""
    ) + write_table("Loopback", 0, ["flower", "swarm", "rounded"]) + write_table(
        f"Round trip of {FAR_MS} ms", FAR_MS, ["flower", "swarm"]) + ROUND_TRIPS


def write_sizes(rows: list[SizeRow]) -> str:
    def cells(row: SizeRow) -> list[str]:
        peak = max(cost.recorder_peak for (system, _), cost in row.means.items()
                   if system == "swarm")
        return [row.name, *(show(row, "cpu_s", (system, 0), 0.001, 1)
                            for system in ("flower", "swarm", "rounded")),
                f"{row.size / 1e6:,.1f}", f"{peak / 1e6:,.1f}",
                figures.checked(f"the memory of {row.name}", peak / row.size,
                                MEMORY_TARGET)]

    return section("Models without training", f"""\
These runs have {MEMBERS} members and {LARGEST.steps} to {MODELS[0].steps} timed steps.
{step_cost.CHANGES} In *last layer only*, the other layers are unchanged, but not marked
as frozen. CPU time is per member and step on loopback, and includes the clients, the
recorders and Flower's server. Memory is the highest peak (`VmHWM`) of an exact swarm's
recorders, at either round trip.""") + table(
        ["Weights", *(f"{name}, CPU ms" for name in list(COLUMNS.values())[:3]),
         "Model, MB", "Recorder, MB", "Recorder / model"], map(cells, rows))


def write_tasks(rows: list[Row]) -> str:
    return section("Tasks", """\
Clients create their optimiser in each step and do not clip gradients; `momentum` is
SGD with momentum 0.9. The learning rates of FedAvg and of members alone were doubled
or halved until the validation accuracy of a separate seed fell. The swarms use the rate
of FedAvg. The task `text` had no part in choosing the format of
`--bits 4`.""") + table(
        ["Task", "Weights", "Steps", "Batches per step", "Optimiser", "Rate", "Alone"],
        ([f"{row.name}: {row.work.description}", f"{row.work.network.size:,}",
          str(row.work.steps), f"{row.work.batches} of {row.work.batch_size}",
          row.work.optimiser, f"{row.rates['flower']:g}", f"{row.rates['alone']:g}"]
         for row in rows))


def write(tasks: list[Comparison], seeds: int) -> str:
    rows = [Row(task, seeds) for task in tasks]
    sizes = [SizeRow(tasks[0], model, seeds) for model in (*MODELS, LARGEST)]
    return (INTRODUCTION.format(seeds=seeds) + write_accuracy(rows, seeds) +
            write_traffic([*rows, *sizes]) + write_times([*rows, *sizes]) +
            write_sizes(sizes) + write_tasks(rows))


def check(task: Comparison) -> bool:
    """Whether both swarms beat every member alone and come close to FedAvg."""
    def accuracy(system: str, factor: float = 1) -> float:
        return task.measure(system, factor * task.workload.rate, 0).accuracy

    swarm = min(accuracy("swarm"), accuracy("untrusted"))
    alone, fedavg = max(accuracy("alone"), accuracy("alone", 0.5)), accuracy("fedavg")
    print(f"{task.name}: swarms reach {swarm:.1f} %, expected over {alone:.1f} and at "
          f"least {fedavg - ACCEPTED_LOSS:.1f}")
    return swarm > alone and swarm >= fedavg - ACCEPTED_LOSS

"""comparison_report.py: writes the page on the defaults of `qres swarm create`."""
from pathlib import Path

import figures
import numpy as np

from . import step_cost, with_flower
from .comparison import TIMED_STEPS, Comparison, Measurement
from .local_training import FINAL_MODELS
from .report import section, table

ACCEPTED_LOSS = 2  # points
LOSS_TARGET, BYTES_TARGET, TIME_TARGET, CPU_TARGET = 1, 0.2, 1.25, 2
COLUMNS = {"flower": "Flower", "swarm": "QRES", "untrusted": "`--untrusted`"}

INTRODUCTION = """# Default swarms beside Flower

The same clients train under Flower's FedAvg and in swarms with the defaults of
`qres swarm create`, through `qres swarm run`. Every client and recorder is a process.

To write this page, install `flwr`, `torch` and Debian's `dataset-fashion-mnist` and
`fortunes`, fetch the [sensor data](large_models.md#data-and-licence), and run
`bench/run_federated.py BUILD --defaults --seeds {seeds}`.
"""


class Row:
    """The measurements of one task. Swarms use the learning rate of FedAvg."""

    def __init__(self, task: Comparison, seeds: int) -> None:
        self.name, self.work = task.name, task.workload
        self.rates = {"alone": task.tune("alone"),
                      **dict.fromkeys(COLUMNS, task.tune("fedavg"))}
        self.runs = {system: [task.measure(system, rate, seed) for seed in range(seeds)]
                     for system, rate in self.rates.items()}
        self.means = {system: Measurement(*np.mean(runs, axis=0))
                      for system, runs in self.runs.items()}
        self.swarm, self.flower = self.means["swarm"], self.means["flower"]

    def accuracy(self, system: str) -> str:
        values = [run.accuracy for run in self.runs[system]]
        spread = f" ({min(values):.1f} to {max(values):.1f})" if values[1:] else ""
        return f"{np.mean(values):.1f}{spread}"

    def seconds(self, system: str) -> str:
        return f"{self.means[system].timed_s:.1f} ({self.means[system].total_s:.0f})"


def write_accuracy(rows: list[Row]) -> str:
    participation = min(run.participation for row in rows
                        for runs in row.runs.values() for run in runs)
    return section("Accuracy", f"""\
Test accuracy in per cent, averaged over the last {FINAL_MODELS} models and the seeds.
Nobody attacks the untrusting swarm, whose members count equally. In the run with the
lowest participation, members trained for {100 * participation:.0f} % of the
steps.""") + table(
        ["Task", "Best member alone", *COLUMNS.values(), "Points lost by QRES"],
        ([row.name, *map(row.accuracy, row.runs),
          figures.checked(f"the loss of {row.name}",
                          row.flower.accuracy - row.swarm.accuracy, LOSS_TARGET)]
         for row in rows))


def write_costs(rows: list[Row]) -> str:
    return section("Traffic", """\
Bytes that all nodes sent, per member and step, with IP, UDP and TCP headers. Half of
Flower's come from its server; it sends uncompressed float32 without TLS.
""") + table(
        ["Task", *COLUMNS.values(), "QRES / Flower"],
        ([row.name, *(f"{row.means[system].sent:,.0f}" for system in COLUMNS),
          figures.checked(f"the traffic ratio of {row.name}",
                          row.swarm.sent / row.flower.sent, BYTES_TARGET)]
         for row in rows)
    ) + section("Wall time", f"""\
Seconds for the {TIMED_STEPS} steps after the first, and in brackets for the whole run
with the start of the clients and recorders. All processes share {figures.cores()}.
The clients of Flower {with_flower.load().__version__}
connect to `start_server` through a relay on loopback that counts their bytes.
The swarms use early steps. With `--untrusted`, steps follow the clock, and are several
times longer.""") + table(
        ["Task", "Flower", "QRES", "QRES / Flower"],
        ([row.name, row.seconds("flower"), row.seconds("swarm"),
          figures.checked(f"the time ratio of {row.name}",
                          row.swarm.timed_s / row.flower.timed_s, TIME_TARGET)]
         for row in rows))


def write_cpu_time(qres: Path) -> str:
    def cells(weights: int) -> list[str]:
        flower, swarm = (step_cost.measure(qres, system, weights)
                         for system in ("flower", "swarm"))
        return [f"{weights:,}", f"{1000 * flower:.1f}", f"{1000 * swarm:.1f}",
                figures.checked(f"the CPU ratio of {weights} weights", swarm / flower,
                                CPU_TARGET)]

    return section("CPU time", f"""\
Milliseconds per member and step, with {step_cost.MEMBERS} members whose changes are
random and take no training. It is the time of the whole, otherwise idle machine, so it
includes the recorders, the kernel and Flower's server. There is no relay.""") + table(
        ["Weights", "Flower", "QRES", "QRES / Flower"], map(cells, step_cost.STEPS))


def write_tasks(rows: list[Row]) -> str:
    return section("Tasks", """\
Clients create their optimiser in each step and do not clip gradients; `momentum` is
SGD with momentum 0.9. The learning rates of FedAvg and of members alone were doubled
or halved until the validation accuracy of a separate seed fell. The swarms use the rate
of FedAvg. The task `text` had no part in choosing the defaults.""") + table(
        ["Task", "Weights", "Steps", "Batches per step", "Optimiser", "Rate", "Alone"],
        ([f"{row.name}: {row.work.description}", f"{row.work.network.size:,}",
          str(row.work.steps), f"{row.work.batches} of {row.work.batch_size}",
          row.work.optimiser, f"{row.rates['flower']:g}", f"{row.rates['alone']:g}"]
         for row in rows))


def write(tasks: list[Comparison], seeds: int) -> str:
    rows = [Row(task, seeds) for task in tasks]
    return (INTRODUCTION.format(seeds=seeds) + write_accuracy(rows) +
            write_costs(rows) + write_cpu_time(tasks[0].qres) + write_tasks(rows))


def check(task: Comparison) -> bool:
    """Whether both swarms beat every member alone and come close to FedAvg."""
    def accuracy(system: str, factor: float = 1) -> float:
        return task.measure(system, factor * task.workload.rate, 0).accuracy

    swarm = min(accuracy("swarm"), accuracy("untrusted"))
    alone, fedavg = max(accuracy("alone"), accuracy("alone", 0.5)), accuracy("fedavg")
    print(f"{task.name}: swarms reach {swarm:.1f} %, expected over {alone:.1f} and at "
          f"least {fedavg - ACCEPTED_LOSS:.1f}")
    return swarm > alone and swarm >= fedavg - ACCEPTED_LOSS

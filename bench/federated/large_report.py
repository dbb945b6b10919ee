"""large_report.py: measures the activity task, and writes its page and chart."""
import platform
from dataclasses import dataclass, replace
from pathlib import Path

import figures
import numpy as np

from . import with_flower
from .activity import NETWORKS, SOURCE
from .attacks import ATTACKS
from .changes import BITS, MOMENTUM, change_size
from .digits import Array
from .large_runs import CHECKPOINTS, MOMENTA, RATES, STEPS, TUNING_SEED, Run, Runner
from .report import mean, section, table
from .with_committee import STEP_S

COUNTS = (128, 512, 2048)  # of coefficients
LEVELS = (80, 85)  # of accuracy, at which traffic is compared
REVERSED = "reversed, times ten"
AT_RADIUS = "inner product, at the radius"
CLEAN_TARGET, REVERSED_TARGET, WORST_TARGET = 5, 2, 10  # points lost
# The first seed misses REVERSED_TARGET: it loses about 4 points.
REVERSED_LOSS_MAX = 7
LINEAR_GAP_MIN = 10  # points by which the linear model must fail

INTRODUCTION = f"""# A convolutional network beside Flower

Sixteen members train a network of {NETWORKS["pooled"].size:,} weights on raw motion \
sensor data. A QRES
member sends K [coefficients](../../spec/projection.md) per step, and a Flower client \
sends all weights.

![Test accuracy against the bytes that one member has sent](large_models.svg)

To write this page, fetch the [dataset]({SOURCE}), install
`flwr` and `matplotlib` with pip, and run
`bench/run_federated.py BUILD --large`.
"""

CREDIT = """
## Data and licence

The dataset is "Smartphone-Based Recognition of Human Activities and Postural
Transitions" by Jorge L. Reyes-Ortiz, Davide Anguita, Luca Oneto and Xavier Parra (UCI
Machine Learning Repository, dataset 341). Its authors request this citation:
Reyes-Ortiz, Oneto, Samà, Parra and Anguita, "Transition-Aware Human Activity
Recognition Using Smartphones", Neurocomputing, 2015.

The dataset's README allows use with that citation and prohibits commercial use. Other
projects report that UCI lists it under CC BY 4.0; check the listing before commercial
use. QRES contains neither the data nor a model trained on it.
"""


@dataclass
class Series:
    """One system's mean accuracy at CHECKPOINTS, and its bytes per step."""
    name: str
    run: Run
    curve: Array
    payload: int
    sent: float

    def steps_to(self, level: float) -> int | None:
        reached = np.flatnonzero(self.curve >= level)
        return CHECKPOINTS[int(reached[0])] if len(reached) else None


class Report:
    def __init__(self, runner: Runner, seeds: int) -> None:
        self.runner, self.seeds = runner, seeds
        self.swarm = runner.tune(Run("committee"), [MOMENTUM])
        self.fedavg, self.linear, self.small = (
            runner.tune(Run("fedavg", name)) for name in ("pooled", "linear", "small"))
        self.flower = replace(self.fedavg, system="flower")
        self.series = [
            self.measure("Flower", self.flower),
            *(self.measure(f"QRES, K = {count:,}",
                           replace(self.swarm, coefficients=count))
              for count in COUNTS),
            self.measure(f"Flower, {NETWORKS['small'].size:,} weights",
                         replace(self.small, system="flower"))]

    def measure(self, name: str, run: Run) -> Series:
        results = self.runner.repeat(run, self.seeds)
        curve = np.mean([result.curve for result in results], axis=0)
        if run.system == "flower":
            return Series(name, run, curve, 4 * NETWORKS[run.network].size,
                          mean(result.sent for result in results))
        return Series(name, run, curve, change_size(run.coefficients, BITS),
                      self.runner.measure(replace(run, system="recorders")).sent)

    def accuracy(self, run: Run) -> float:
        return mean(each.accuracy for each in self.runner.repeat(run, self.seeds))

    def cell(self, run: Run) -> str:
        results = self.runner.repeat(run, self.seeds)
        if diverged := sum(result.has_diverged for result in results):
            return f"{diverged} of {self.seeds} diverged"
        values = [result.accuracy for result in results]
        return f"{mean(values):.1f} ({min(values):.1f} to {max(values):.1f})"

    def screen(self) -> dict[str, float]:
        """The validation accuracy under each attack, lowest first."""
        found = {attack: self.runner.measure(
            replace(self.swarm, attack=attack, seed=TUNING_SEED)).accuracy
            for attack in ATTACKS}
        return dict(sorted(found.items(), key=lambda item: item[1]))

    def write_accuracy(self) -> str:
        cases = [("No attackers", self.swarm, self.flower, CLEAN_TARGET)]
        for attack in REVERSED, *list(self.screen())[:3]:
            cases.append((attack.capitalize(), replace(self.swarm, attack=attack),
                          self.swarm,
                          REVERSED_TARGET if attack == REVERSED else WORST_TARGET))
        rows = []
        for name, run, baseline, target in cases:
            loss = self.accuracy(baseline) - self.accuracy(run)
            rows.append([name, self.cell(run),
                         figures.checked(f"the loss of '{name}'", loss, target)])
        return section("Accuracy", f"""\
Figures are test accuracy in per cent: the mean and range of {self.seeds} seeds. K is
512. The first row is compared with Flower, and the others with the first row. In those,
3 of 16 members attack. The last three attacks were the most harmful in
[validation](#attacks-in-validation).""") + table(
            ["Case", "Accuracy", "Points lost"], rows)

    def write_traffic(self) -> str:
        flower = self.series[0]
        return section("Bytes per step", """\
The payload is one update. Sent bytes are one member's mean, counted at the socket with
IP, UDP and TCP headers and without packet loss. A QRES member sends its update to ten
aggregators and also serves as one, so the ratio of the payloads overstates the saving.
Flower sends uncompressed float32 without TLS, and its server's traffic is not counted.
The last row is a narrow network designed for this task; try one before you project a
large network.""") + table(
            ["System", "Accuracy", "Payload", "Ratio", "Sent", "Ratio"],
            [[each.name, self.cell(each.run), f"{each.payload:,}",
              f"{flower.payload / each.payload:,.0f}", f"{each.sent:,.0f}",
              flower.sent / each.sent] for each in self.series])

    def write_levels(self) -> str:
        flower = self.series[0]

        def cells(each: Series, level: int) -> list[str]:
            steps, baseline = each.steps_to(level), flower.steps_to(level)
            if steps is None or baseline is None:
                return [str(steps or "not reached"), "", ""]
            return [str(steps), f"{steps * each.sent / 1000:,.0f}",
                    f"{baseline * flower.sent / (steps * each.sent):.1f}"]

        return section("Bytes to equal accuracy", """\
The table shows when the mean curve first reaches a level. Accuracy is evaluated every
second step until step 20, and then every fifth, so the ratios are
approximate.""") + table(
            ["System", *(name for level in LEVELS for name in
                         (f"Steps to {level} %", "KB sent", "Ratio"))],
            [[each.name, *(cell for level in LEVELS for cell in cells(each, level))]
             for each in self.series])

    def write_variants(self) -> str:
        flat = replace(self.swarm, network="flattened")
        unclipped = replace(self.swarm, clip=0, rate=0.05)
        even = replace(self.swarm, activities=6)
        worst = next(iter(self.screen()))
        runs = {
            "Linear model on the raw windows, FedAvg": self.linear,
            "8 bits instead of 4": replace(self.swarm, bits=8),
            "No pooling, FedAvg": replace(self.fedavg, network="flattened"),
            "No pooling, K = 512": flat,
            "No pooling, K = 2,048": replace(flat, coefficients=2048),
            "All six activities on each member": even,
            f"The same under attack: {worst}": replace(even, attack=worst),
            "No gradient clipping, FedAvg at rate 0.1":
                replace(self.fedavg, clip=0, rate=0.1),
            "No gradient clipping, rate 0.05": unclipped,
            f"The same under attack: {AT_RADIUS}": replace(unclipped, attack=AT_RADIUS),
        }
        return section("Variants", f"""\
Rows use QRES with K = 512 unless stated otherwise. The network without pooling has
{NETWORKS["flattened"].size:,} weights and reuses the settings of the main network.
**Clip gradients in local training.** The radius of the clipped mean grows with the
honest changes, so without a limit on them, attackers who raise the loss gain more
influence.""") + table(["Variant", "Accuracy"],
                       [[name, self.cell(run)] for name, run in runs.items()])

    def write_attacks(self) -> str:
        return section("Attacks in validation", """\
One seed, with K = 512. The [attackers](../federated/attacks.py) collude, see the honest
changes and can evaluate the rule. Other attacks may be more harmful; backdoors were not
measured.""") + table(["Attack by 3 of 16", "Validation accuracy"],
                      self.screen().items())

    def write_method(self) -> str:
        return section("Task", f"""\
An example is 128 samples of a phone's accelerometer and gyroscope, labelled with one of
six activities. Each member is one person and holds three random activities. Five other
people are the validation set, and nine more the test set. The
[network](../federated/activity.py) has two convolutions, a mean over time and two dense
layers. Each of {STEPS} steps has four SGD batches of 16, with gradients clipped to norm
1. Accuracy is the mean of steps 90, 95 and 100.""") + section("Tuning", f"""\
The learning rate {RATES} and FedAvg's server momentum {MOMENTA} were chosen on the
validation set, with a separate seed. QRES uses the defaults of `qres swarm init
--model`, and the rate of K = 512 for every K.""") + table(
            ["System", "Rate", "Momentum"],
            [[name, str(run.rate), str(run.momentum)] for name, run in (
                ("QRES", self.swarm), ("Flower", self.flower),
                ("Narrow network", self.small), ("Linear model", self.linear))])

    def write_processes(self) -> str:
        return section("Real processes", f"""\
Flower {with_flower.load().__version__} runs FedAvgM with 16 gRPC clients on loopback,
on {platform.machine()}; rows named FedAvg do its arithmetic in one process. QRES's
accuracy above comes from the Python client's projection and `qres/change.h` in one
process. Its traffic comes from one run per K with 16 `qresd` processes and
`qres.Swarm`, including handshakes. These runs draw their own projection, and fail if
two members obtain different weights in a step. Steps last {STEP_S} s instead of the
default 10 s, so a busy machine causes retransmissions, which are counted.""") + table(
            ["K", "Accuracy with `qresd`, first seed"],
            [[f"{count:,}", self.runner.measure(replace(
                self.swarm, system="recorders", coefficients=count)).accuracy]
             for count in COUNTS])

    def write(self) -> str:
        return (INTRODUCTION + self.write_accuracy() + self.write_traffic() +
                self.write_levels() + self.write_variants() + self.write_attacks() +
                self.write_method() + self.write_processes() + CREDIT)

    def draw(self, path: Path) -> None:
        from matplotlib import figure, rc_context, ticker

        chart = figure.Figure(figsize=(8, 4.5), layout="constrained")
        axes = chart.subplots()
        for each in self.series:
            axes.semilogx(each.sent * np.array(CHECKPOINTS), each.curve,
                          "--" if each.run.system == "flower" else "-", label=each.name)
        axes.axhline(self.accuracy(self.linear), color="grey", linestyle=":",
                     label="Linear model, final")
        axes.set(xlabel="Bytes sent by one member, with headers",
                 ylabel="Test accuracy (%)", ylim=(50, 95))
        axes.xaxis.set_major_formatter(ticker.EngFormatter("B"))
        axes.grid(alpha=0.3)
        axes.legend(loc="lower right")
        with rc_context({"svg.fonttype": "none", "svg.hashsalt": "qres"}):
            chart.savefig(path, metadata={"Date": None})


def check(runner: Runner) -> tuple[str, bool]:
    """Guards against regressions, on one seed and with the page's settings."""
    swarm = Run("committee", rate=0.4)
    found = {name: runner.train(run).accuracy for name, run in (
        ("Flower", replace(swarm, system="flower")), ("QRES", swarm),
        ("QRES under reversed updates", replace(swarm, attack=REVERSED)),
        ("Linear model", Run("fedavg", "linear", rate=0.2, momentum=0.9)))}
    flower, clean, attacked, linear = found.values()
    return table(["System", "Accuracy"], found.items()), (
        flower - clean <= CLEAN_TARGET and clean - attacked <= REVERSED_LOSS_MAX and
        clean - linear >= LINEAR_GAP_MIN)

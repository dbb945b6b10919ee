"""report.py: runs the measurements and formats them as Markdown."""
import sys
import textwrap
from collections.abc import Iterable, Sequence
from pathlib import Path

import figures
import numpy as np

from . import experiments, with_flower, with_recorders
from .attacks import ATTACKS, Fleet
from .digits import MEMBERS, SPLITS, Task
from .experiments import DEFAULT, make_rule
from .library import Library
from .outcome import Outcome

SEEDS = 5
SOCKET_SEEDS = 3
TARGET_SEEDS = 20
SPEED = 5  # of the recorders' clock, except in the run that is timed
UNEVEN = SPLITS[1]
RULES = (DEFAULT, "trimmed mean", "plain mean", "Krum")
SOCKET_ATTACKS = ("none", "reversed, times ten", "inner product, at the radius")
CLEAN_TARGET, ATTACKED_TARGET = 3, 7  # points below Flower without attackers

INTRODUCTION = """# Federated learning beside Flower

Written by `bench/run_federated.py BUILD`, which requires
`pip install scikit-learn flwr`.

Sixteen members train softmax regression with 170 weights on scikit-learn's
handwritten digits, pooled to 4 x 4 pixels and standardised. Each of 30 steps has five
epochs of local gradient descent. Accuracy is in per cent of 517 held-out images.
Unless a table names another split, members hold *mostly a few classes*: each class is
spread over them by a Dirichlet distribution with concentration 0.3.

Attackers collude, see the honest updates of the current step and can evaluate the
rule; [attacks.py](../federated/attacks.py) defines each attack. The figures cover these
attacks only and are not a bound for all attacks. Backdoors were not measured.
"""


def mean(values: Iterable[float]) -> float:
    return float(np.mean(list(values)))


def table(header: Sequence[str], rows: Iterable[Sequence[str | float]]) -> str:
    lines = [header, ["---", *["---:"] * (len(header) - 1)],
             *([cell if isinstance(cell, str) else f"{cell:.1f}" for cell in row]
               for row in rows)]
    return "\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines)


def section(title: str, text: str) -> str:
    print(f"measuring: {title}", file=sys.stderr)
    return f"\n## {title}\n\n{textwrap.fill(text, 88, break_on_hyphens=False)}\n"


def make_tasks(split: str = UNEVEN, seeds: int = SEEDS) -> list[Task]:
    return [Task(split, seed) for seed in range(seeds)]


def write_costs(swarm: Outcome, flower: Outcome) -> str:
    return section("Traffic and time", f"""\
Per training step, without attackers, on {figures.cores()}.
Bytes include IP, UDP and TCP headers. Flower's come from the kernel's TCP
counters, and QRES's from each recorder's count of the datagrams that it sent. The
recorders have 1 s rounds, the shortest possible, and a real-time clock. A step
took {swarm.rounds:.1f} rounds, so the default of 5 s rounds makes it five times as
long. Every member receives and verifies every signed update over encrypted links;
Flower runs without TLS.""") + table(
        ["Node", "Bytes sent", "Bytes received", "Seconds"],
        [[name, f"{count * sent:,.0f}", f"{count * received:,.0f}", f"{seconds:.2f}"]
         for name, count, sent, received, seconds in (
             ("QRES member", 1, swarm.sent, swarm.received, swarm.seconds),
             ("Flower client", 1, flower.sent, flower.received, flower.seconds),
             ("Flower server", MEMBERS, flower.received, flower.sent,
              flower.seconds))])


def write_comparison(build: Path, library: Library,
                     is_check: bool) -> tuple[str, bool]:
    flwr = with_flower.load()
    tasks = make_tasks(seeds=1 if is_check else SOCKET_SEEDS)
    rule = make_rule(library, DEFAULT)
    text = section("Real processes", f"""\
Flower {flwr.__version__} runs a FedAvg server and 16 gRPC clients, through
`start_server` and `start_client`. QRES runs 16 `qresd` processes with the defaults
of `qres swarm init --vector 170`. Both use loopback and the same data, local
training and attack code; the adaptive attack is aimed at the clipped mean. FedAvg
makes no claim to robustness, and Flower's robust strategies were not run. Seeds:
{len(tasks)}.""")
    rows: list[list[str | float]] = []
    swarms: list[Outcome] = []
    flowers: list[Outcome] = []
    is_met = True
    for attack in SOCKET_ATTACKS:
        for task in tasks:
            flowers.append(with_flower.train(flwr, task, Fleet(task, rule, attack)))
            swarms.append(with_recorders.train(build, Fleet(task, rule, attack),
                                               SPEED if swarms or is_check else 1))
        clean = mean(each.accuracy for each in flowers[:len(tasks)])
        ours = mean(each.accuracy for each in swarms[-len(tasks):])
        target = CLEAN_TARGET if attack == "none" else ATTACKED_TARGET
        is_met &= clean - ours <= target
        rows.append([attack, mean(each.accuracy for each in flowers[-len(tasks):]),
                     ours])
    text += table(["Attack by 3 of 16", "Flower FedAvg", "QRES"], rows)
    text += (f"\nOf all models that the recorders returned, "
             f"{100 * mean(each.agreement for each in swarms):.1f} % had the most "
             "common digest of their step.\n")
    return text + ("" if is_check else write_costs(swarms[0], flowers[0])), is_met


def write_accuracy(library: Library) -> str:
    text = section("Accuracy", f"""\
The loss under attack depends strongly on the split, so it is measured on
{TARGET_SEEDS} seeds, in one process through `libqres`. The baseline is FedAvg without
attackers: the library's mean, weighted by the number of examples as in Flower.
""")
    tasks = make_tasks(seeds=TARGET_SEEDS)
    rule = make_rule(library, DEFAULT)
    clean = np.array([experiments.train_fedavg(library, task) for task in tasks])
    rows: list[list[str | float]] = []
    for attack in ATTACKS:
        ours = np.array([experiments.train(Fleet(task, rule, attack))
                         for task in tasks])
        losses = clean - ours
        target = CLEAN_TARGET if attack == "none" else ATTACKED_TARGET
        figures.checked(f"the mean loss under '{attack}'", losses.mean(), target)
        rows.append([attack, ours.mean(), losses.mean(),
                     losses.std(ddof=1) / np.sqrt(len(tasks)), losses.max()])
    return text + f"\nFedAvg reaches {clean.mean():.1f} %.\n" + table(
        ["Attack", "Clipped mean", "Mean loss", "Standard error", "Largest loss"], rows)


def measure_rules(library: Library, split: str,
                  attackers: int) -> dict[str, list[float]]:
    """The mean accuracy by attack and rule."""
    tasks = make_tasks(split)
    return {attack: [mean(experiments.train(Fleet(
        task, make_rule(library, rule, attackers), attack, attackers))
        for task in tasks) for rule in RULES] for attack in ATTACKS}


def write_rules(library: Library) -> str:
    text = section("Aggregation rules", f"""\
This and the following sections train in one process, call `libqres` through ctypes
and report the mean of {SEEDS} seeds. Krum is not part of QRES; it is computed with
NumPy and given the number of attackers. The first table has the worst of the
{len(ATTACKS) - 1} attacks for each rule.""")
    grids = {(split, attackers): measure_rules(library, split, attackers)
             for split in SPLITS for attackers in (3, 5)}
    rows: list[list[str | float]] = []
    for split in SPLITS:
        rows.append([split, "0", *grids[split, 3]["none"]])
        rows.extend([split, str(count), *np.min(list(grids[split, count].values()), 0)]
                    for count in (3, 5))
    text += table(["Members' data", "Attackers", *RULES], rows)
    text += "\nEach attack, by 3 members and, in brackets, by 5:\n"
    text += table(["Attack", *RULES], (
        [attack, *(f"{three:.1f} ({five:.1f})" for three, five in
                   zip(grids[UNEVEN, 3][attack], grids[UNEVEN, 5][attack]))]
        for attack in ATTACKS if attack != "none"))
    return text + "\nWithout federation:\n" + table(
        ["Members' data", "Each member alone", "All data in one place"],
        ([split, mean(task.alone() for task in make_tasks(split)),
          mean(task.central() for task in make_tasks(split))] for split in SPLITS))


def write_freshness(library: Library) -> str:
    text = section("Freshness decay", """\
A slow member needs five steps for one update. A dead member stops after step 3,
and its last update counts for 25 steps. Age is measured from the median update, so
decay has no effect once half of the updates are equally old.""")
    rows: list[list[str | float]] = []
    for name, slow, dead in (("None", 0, 0), ("4 slow", 4, 0), ("7 slow", 7, 0),
                             ("4 dead", 0, 4), ("7 dead", 0, 7), ("9 dead", 0, 9)):
        off, on = (np.mean([experiments.train_with_stale(library, task, slow, dead,
                                                         has_freshness)
                            for task in make_tasks()], axis=0)
                   for has_freshness in (False, True))
        rows.append([name, off[9], on[9], off[-1], on[-1]])
    return text + table(["Stale members", "Step 10, no decay", "Step 10, decay",
                         "Step 30, no decay", "Step 30, decay"], rows)


def write_view(library: Library) -> str:
    text = section("Reputation-weighted local view", """\
One honest member's view after step 30, with 3 attackers. An update that is clipped
to less than half of its length lowers its author's reputation. Training continues
from the global model, so the view can remove only the attackers' share of the last
step.""")
    rule = make_rule(library, DEFAULT)
    rows: list[list[str | float]] = []
    for split, attack in ([(split, "none") for split in SPLITS] +
                          [(UNEVEN, attack) for attack in ATTACKS if attack != "none"]):
        count = 0 if attack == "none" else 3
        views = [experiments.train_with_view(library, Fleet(task, rule, attack))
                 for task in make_tasks(split)]
        distrusted = np.array([view.is_distrusted for view in views])
        rows.append([attack if count else f"none ({split})",
                     mean(view.global_accuracy for view in views),
                     mean(view.accuracy for view in views),
                     *(f"{part.sum()} of {part.size}" if part.size else ""
                       for part in (distrusted[:, :count], distrusted[:, count:]))])
    return text + table(["Attack", "Global model", "Local view",
                         "Attackers distrusted", "Honest peers distrusted"], rows)


def write_small_parts(library: Library) -> str:
    tasks = make_tasks()
    text = section("VarianceMonitor scaling", """\
Members average their weight changes, multiplied by a small factor as gradients
would be, and divide the result by that factor. Without scaling, values below 2^-16
become zero.""")
    text += table(["Factor", "Without scaling", "With scaling"], (
        [f"{size:g}", *(mean(experiments.train_on_differences(library, task, size,
                                                              is_scaled)
                             for task in tasks) for is_scaled in (False, True))]
        for size in (1, 1e-2, 1e-3, 1e-4, 1e-6, 1e-9)))
    text += section("Q8.8 in storms", """\
All members are in a storm for all steps. Both formats have 16 bits per weight;
Q8.8 saves only the exponent byte of each block of 32. An update that does not fit
stays in BFP-16.""")
    return text + table(["Format", "Accuracy", "Bytes per signed update"], (
        [name, *np.mean([experiments.train_in_storm(library, task, is_short)
                         for task in tasks], axis=0)]
        for name, is_short in (("BFP-16", False), ("Q8.8", True))))


def write(build: Path, is_check: bool) -> tuple[str, bool]:
    """Returns the report, and whether the runs over sockets met the targets."""
    library = Library(build / "core" / "libqres.so")
    text, is_met = write_comparison(build, library, is_check)
    if not is_check:
        text = (write_accuracy(library) + text + write_rules(library) +
                write_freshness(library) + write_view(library) +
                write_small_parts(library))
    return INTRODUCTION + text, is_met

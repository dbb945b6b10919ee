"""experiments.py: training in one process, with the library's arithmetic."""
import functools
from dataclasses import dataclass

import numpy as np

from .attacks import Fleet, Rule, lengths
from .digits import LENGTH, MEMBERS, STEPS, Array, Task
from .library import POINTS_LEAST, POINTS_MOST, RULES, Library, memory

DEFAULT = "clipped mean"
LIFETIME = 25  # steps for which an update counts: 255 // (2 * 5 rounds)
SLOW_PERIOD = 5  # steps that a slow member needs for one update
LAST_ALIVE = 2  # the last step in which a dying member publishes


def krum(updates: Array, attackers: int) -> Array:
    """Blanchard et al., 2017. Not in QRES; it knows the number of attackers."""
    squares = np.sort(lengths(updates[:, None] - updates)**2, axis=1)
    scores = squares[:, 1:len(updates) - attackers - 1].sum(axis=1)
    return np.asarray(updates[scores.argmin()])


def make_rule(library: Library, name: str, attackers: int = 3) -> Rule:
    if name in RULES:
        return functools.partial(library.aggregate, name)
    return functools.partial(krum, attackers=attackers)


def train(fleet: Fleet) -> float:
    model = np.zeros(LENGTH)
    for _ in range(STEPS):
        model = fleet.rule(fleet.updates(model))
    return fleet.task.accuracy(model)


def train_fedavg(library: Library, task: Task) -> float:
    examples = np.array([len(labels) for _, labels in task.members], dtype=np.uint16)
    return train(Fleet(task, functools.partial(library.aggregate, "plain mean",
                                               weights=examples)))


def train_with_stale(library: Library, task: Task, slow: int, dead: int,
                     has_freshness: bool) -> list[float]:
    """The accuracy after each step, if the first members are slow or die."""
    models = [np.zeros(LENGTH)]
    newest: dict[int, tuple[int, Array]] = {}
    for step in range(STEPS):
        for member in range(MEMBERS):
            if member < slow:
                if (step + member) % SLOW_PERIOD == 0:
                    start = models[max(0, step + 1 - SLOW_PERIOD)]
                    newest[member] = step, task.train(member, start)
            elif member >= dead or step <= LAST_ALIVE:
                newest[member] = step, task.train(member, models[-1])
        held = [(step - published, row) for published, row in newest.values()
                if step - published < LIFETIME]
        weights = library.freshness([age for age, _ in held])
        models.append(library.aggregate(
            DEFAULT, np.array([row for _, row in held]),
            weights if has_freshness else None))
    return [task.accuracy(model) for model in models[1:]]


@dataclass
class View:
    """The last member's local view after training."""
    accuracy: float
    global_accuracy: float
    is_distrusted: list[bool]  # by member


def train_with_view(library: Library, fleet: Fleet) -> View:
    """Calls the library as qres_averager_view() does."""
    model = np.zeros(LENGTH)
    reputation = memory(4096)
    for _ in range(STEPS):
        updates = fleet.updates(model)
        model = fleet.rule(updates)
        factors = library.factors(updates, model)
        points = np.array([*library.rate(reputation, factors[:-1]), POINTS_MOST])
    trust = np.where(points < POINTS_LEAST, 0, points)
    weights = (trust * library.freshness([0] * MEMBERS)).astype(np.uint16)
    view = library.move(updates, model, factors, weights)
    return View(fleet.task.accuracy(view), fleet.task.accuracy(model),
                [bool(each == 0) for each in trust[:-1]])


def train_on_differences(library: Library, task: Task, size: float,
                         is_scaled: bool) -> float:
    """Members average their weight changes times `size`, as with gradients."""
    model = np.zeros(LENGTH)
    for _ in range(STEPS):
        sent = [library.transmit(size * (task.train(i, model) - model), is_scaled)
                for i in range(MEMBERS)]
        changes = np.array([update.values for update in sent])
        # Like the averager, aggregate in the unit of the median scale.
        unit = 2.0**-sorted(update.scale for update in sent)[(MEMBERS - 1) // 2]
        model = model + library.aggregate(DEFAULT, changes / unit) * unit / size
    return task.accuracy(model)


def train_in_storm(library: Library, task: Task,
                   is_short: bool) -> tuple[float, float]:
    """The accuracy and the mean bytes per update, in Q8.8 or in BFP-16."""
    model = np.zeros(LENGTH)
    sizes: list[int] = []
    for _ in range(STEPS):
        sent = [library.transmit(task.train(i, model), is_short=is_short)
                for i in range(MEMBERS)]
        sizes.extend(update.size for update in sent)
        model = library.aggregate(DEFAULT,
                                  np.array([update.values for update in sent]))
    return task.accuracy(model), float(np.mean(sizes))

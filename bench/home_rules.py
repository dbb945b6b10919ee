"""home_rules.py: compares the rules that fire in a home with its excursions."""

from collections import defaultdict
from dataclasses import dataclass, replace
from itertools import groupby, pairwise

from home_data import Entity, Home, Readings, format_lines
from home_replay import Replay

DELAYS_S = (-1, 1, 2, 5, 10, 20, 40, 60)  # at which the clock stops after a duration


@dataclass(frozen=True)
class Rule:
    entity: Entity
    operator: str
    limit: float
    duration_s: int

    def __str__(self) -> str:
        series = f"{self.entity.measurement}:value{{entity_id={self.entity.id}}}"
        return f"{series} {self.operator} {self.limit} for {self.duration_s}s"

    def is_met(self, value: float) -> bool:
        return value > self.limit if self.operator == ">" else value < self.limit

    def list_excursions(self, readings: Readings, end_s: int) -> list[range]:
        """The times at which it must be firing, if each value holds until the next."""
        runs = groupby(readings, lambda reading: self.is_met(reading[1]))
        edges = [*((next(run)[0], is_met) for is_met, run in runs), (end_s, False)]
        return [range(start_s + self.duration_s, stop_s)
                for (start_s, is_met), (stop_s, _) in pairwise(edges)
                if is_met and stop_s >= start_s + self.duration_s]


@dataclass
class Firings:
    delays_s: list[int]
    missed: list[tuple[int, str]]
    unexpected: list[tuple[int, str]]


def choose_rules(home: Home) -> list[Rule]:
    """Limits at the outer tenths of the readings, lamps left on, doors left open."""
    rules = []
    for entity, readings in home.items():
        values = sorted(value for _, value in readings)
        device_class = entity.kind.device_class
        if device_class in ("temperature", "humidity"):
            rules.append(Rule(entity, ">", values[len(values) * 9 // 10], 600))
        if device_class == "temperature":
            rules.append(Rule(entity, "<", values[len(values) // 10], 1800))
        if device_class == "power":
            rules.append(Rule(entity, ">", values[-1] / 2, 600))
        if device_class == "door":
            rules.append(Rule(entity, ">", 0.5, 300))
    return rules


def measure_rules(replay: Replay, home: Home, span: range) -> Firings:
    """Each row arrives in the second of its timestamp."""
    rules = {f"r{i}": rule for i, rule in enumerate(choose_rules(home))}
    lines = format_lines({rule.entity: home[rule.entity] for rule in rules.values()})
    excursions = [(name, each) for name, rule in rules.items()
                  for each in rule.list_excursions(home[rule.entity], span.stop)]
    times = {*span[::600], span.stop, *(at for at, _ in lines)}
    times |= {each.start + delay_s for _, each in excursions for delay_s in DELAYS_S}
    options = [f"--rule={name}: {rule}" for name, rule in rules.items()]
    replay = replace(replay, options=[*replay.options, *options], check_hours=168)
    fired = defaultdict(list)
    for event in replay.run(lines, sorted(times)):
        if event.kind == "firing":
            fired[event.text.split()[1]].append(event.time_s)
    result = Firings([], [], [])
    for name, each in excursions:
        found = [at for at in fired[name] if each.start <= at <= each.stop + 60]
        if found:
            fired[name].remove(found[0])
        if found and each:  # one that ends just as it is due may fire or not
            result.delays_s.append(found[0] - each.start)
        elif each:
            result.missed.append((each.start, str(rules[name])))
    result.unexpected = [(at, str(rules[name])) for name in fired for at in fired[name]]
    return result

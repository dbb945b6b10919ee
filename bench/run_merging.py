#!/usr/bin/env python3
"""run_merging.py: compares aggregation rules under Byzantine attack.

Usage: run_merging.py MERGING [--check]

MERGING is the program built from bench/merging.c. Writes merging.md and merging.svg
in bench/results.

--check fails if another rule beats the trimmed mean in the temperature fleet with at
most 40% Byzantine nodes, or if peer evaluation is ever more than 1 point worse than a
node's own weights.
"""

from __future__ import annotations

import csv
import math
import subprocess
import sys

import figures

SEEDS = 50
MARGIN = 5  # points that count as a difference
DEFAULT, JUDGED, ALONE = "default", "judged", "alone"
LABELS = {DEFAULT: "trimmed mean", JUDGED: "peer evaluation"}
FLEETS = {"one kind": "40 temperatures",
          "all columns": "40 sensors of 14 kinds"}

# Cost by fleet, attack, share of liars and rule.
Grid = dict[str, dict[str, dict[int, dict[str, float]]]]


def measure(program: str) -> Grid:
    table = figures.HERE.parent / "samples/jena.csv"
    run = subprocess.run([program, str(table), str(SEEDS)], text=True,
                         capture_output=True, check=True)
    grid: Grid = {}
    for row in csv.DictReader(run.stdout.splitlines()):
        shares = grid.setdefault(row["fleet"], {}).setdefault(row["attack"], {})
        shares.setdefault(int(row["share"]), {})[row["rule"]] \
            = float(row["cost"])
    return grid


def label(rule: str) -> str:
    """The name of a rule in the report."""
    return LABELS.get(rule, rule)


def better(costs: dict[str, float]) -> list[str]:
    """The rules that beat the default, the best one first."""
    return sorted((rule for rule in costs if rule != ALONE
                   and costs[rule] < costs[DEFAULT] - MARGIN),
                  key=lambda rule: costs[rule])


# ---- the picture ------------------------------------------------------------

WIDTH, HEIGHT = 31, 20  # of a cell
LEFT, GAP = 122, 12
ACROSS = 4  # attacks side by side
GOOD, EVEN, BAD = (33, 102, 172), (247, 247, 247), (153, 61, 0)


def colours(cost: float) -> tuple[str, str]:
    """Blue below 100, brown above; the scale is one of logarithms."""
    end, most = (GOOD, 60.0) if cost < 100 else (BAD, 500.0)
    part = min(1.0, math.log(cost / 100) / math.log(most / 100))
    mixed = [round(a + (b - a) * part) for a, b in zip(EVEN, end)]
    light = 0.299 * mixed[0] + 0.587 * mixed[1] + 0.114 * mixed[2]
    return (f"#{mixed[0]:02x}{mixed[1]:02x}{mixed[2]:02x}",
            "#1b1f24" if light > 115 else "#ffffff")


def draw(grid: Grid) -> str:
    first = next(iter(next(iter(grid.values())).values()))
    rules = [rule for rule in first[0] if rule != ALONE]
    panel = len(first) * WIDTH + GAP
    block = len(rules) * HEIGHT + 52
    rows = math.ceil(len(next(iter(grid.values()))) / ACROSS)
    fleet_height = rows * block + 34
    width, height = LEFT + ACROSS * panel, 78 + len(grid) * fleet_height
    out = [(f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" '
            f'height="{height}" viewBox="0 0 {width} {height}" '
            'font-family="Helvetica, Arial, sans-serif" font-size="12">'
            '<rect width="100%" height="100%" fill="#ffffff"/>')]

    def text(x: float, y: float, words: str, more: str = "") -> None:
        out.append(f'<text x="{x:g}" y="{y:g}" fill="#1b1f24" {more}>{words}'
                   '</text>')

    def cell(x: float, y: float, cost: float, is_lost: bool) -> None:
        fill, ink = colours(cost)
        out.append(f'<rect x="{x:g}" y="{y:g}" width="{WIDTH - 1}" '
                   f'height="{HEIGHT - 1}" fill="{fill}"'
                   + (' stroke="#000000" stroke-width="2"' if is_lost else "")
                   + f'/><text x="{x + (WIDTH - 1) / 2:g}" y="{y + 14:g}" '
                   f'fill="{ink}" text-anchor="middle"'
                   + (' font-size="10"' if cost >= 999.5 else "")
                   + f'>{cost:.0f}</text>')

    text(10, 20, "Prediction error of honest nodes with aggregated weights, in % "
         "of the error with zero weights", 'font-size="15" font-weight="bold"')
    text(10, 40, "Blue: helpful. Brown: harmful. Columns: % of Byzantine nodes. "
         "Outlined: another rule beats the trimmed mean (the default) by more than "
         f"{MARGIN} points.")
    text(10, 56, "Peer evaluation: each node tests all published weights on its own "
         "samples and learns only from those that help.")
    for f, (fleet, attacks) in enumerate(grid.items()):
        top = 90 + f * fleet_height
        text(10, top, FLEETS[fleet], 'font-size="14" font-weight="bold"')
        for i, (attack, shares) in enumerate(attacks.items()):
            x = LEFT + i % ACROSS * panel
            y = top + 26 + i // ACROSS * block
            text(x, y, attack, 'font-weight="bold"')
            for k, (share, costs) in enumerate(shares.items()):
                text(x + k * WIDTH + (WIDTH - 1) / 2, y + 15, str(share),
                     'text-anchor="middle" font-size="11"')
                for j, rule in enumerate(rules):
                    cell(x + k * WIDTH, y + 20 + j * HEIGHT, costs[rule],
                         rule == DEFAULT and bool(better(costs)))
            for j, rule in enumerate(rules if i % ACROSS == 0 else []):
                text(LEFT - 8, y + 34 + j * HEIGHT, label(rule), 'text-anchor="end"'
                     + (' font-weight="bold"' if rule == DEFAULT else ""))
    return "\n".join(out) + "\n</svg>\n"


# ---- the tables -------------------------------------------------------------

INTRODUCTION = """# Aggregation under Byzantine attack

Written by `bench/run_merging.py build/release/bench/merging`.

Each of 40 nodes trains a predictor on its own part of `samples/jena.csv` and
publishes the weights. Some nodes are *Byzantine*: they collude and publish harmful
weights. In the first fleet, all nodes measure temperature. In the second, the nodes
are spread over all 14 columns.

Each value is the prediction error of the aggregated weights on an honest node's next
256 samples, as a percentage of the error with zero weights. It is the median over
the honest nodes of {seeds} random fleets. Lower is better, and values above 100 mean
that the weights are harmful.

The columns are aggregation rules. *Trimmed mean* is the default for the built-in
model, `qres_merge_trimmed`. *Clipped mean* is the default for vector swarms,
`QRES_RULE_CLIPPED`; *centred clipping* differs from it by starting at zero with a
fixed radius. With *peer evaluation*, there is no aggregation: each node
tests the published weights on its own recent samples and learns only from those that
help ([protocol, section 13](../../spec/protocol.md#13-peer-evaluation)).

The figure shows all eight attacks. The first two tables show the result of the most
harmful attack for each rule and percentage of Byzantine nodes.

![Prediction error by fleet, attack, rule and Byzantine fraction](merging.svg)
"""


def write_worst(fleet: str, attacks: dict[str, dict[int, dict[str, float]]]
                ) -> str:
    first = next(iter(attacks.values()))
    rules = [rule for rule in first[0] if rule != ALONE]
    out = [f"\n## {FLEETS[fleet]}\n\nA node that uses only its own weights has an "
           f"error of {first[0][ALONE]:.0f}%.\n\n"
           f"| Byzantine nodes | {' | '.join(map(label, rules))} |\n|---:|"
           + "---:|" * len(rules) + "\n"]
    for share in first:
        worst = (max(shares[share][rule] for shares in attacks.values())
                 for rule in rules)
        out.append(f"| {share} % | "
                   + " | ".join(f"{cost:,.0f}" for cost in worst) + " |\n")
    return "".join(out)


def write_lost(grid: Grid) -> str:
    out = [("\n## Where other rules beat the trimmed mean\n\nThese are the cases in "
            f"which another rule is better by more than {MARGIN} percentage\npoints. "
            "The best rule is listed first.\n\n| fleet | attack | Byzantine nodes | "
            "trimmed mean | better rules |\n|---|---|---:|---:|---|\n")]
    for fleet, attacks in grid.items():
        for attack, shares in attacks.items():
            for share, costs in shares.items():
                rules = ", ".join(f"{label(rule)} {costs[rule]:,.0f}"
                                  for rule in better(costs))
                if rules:
                    out.append(f"| {FLEETS[fleet]} | {attack} | {share} % | "
                               f"{costs[DEFAULT]:,.0f} | {rules} |\n")
    return "".join(out)


def is_missed(grid: Grid) -> bool:
    return any(costs[JUDGED] > costs[ALONE] + 1
               or (fleet == "one kind" and share <= 40 and better(costs))
               for fleet, attacks in grid.items()
               for shares in attacks.values()
               for share, costs in shares.items())


def main() -> int:
    words = [word for word in sys.argv[1:] if word != "--check"]
    if len(words) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    grid = measure(words[0])
    report = INTRODUCTION.format(seeds=SEEDS) + "".join(
        write_worst(fleet, attacks) for fleet, attacks in grid.items()
    ) + write_lost(grid)
    figures.results("merging.md").write_text(report)
    figures.results("merging.svg").write_text(draw(grid))
    print(report)
    return 1 if is_missed(grid) and "--check" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())

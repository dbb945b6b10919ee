"""plot_training.py: plots accuracy against bytes from train_network.py's output.

Usage: plot_training.py PLOT.svg LOG, with the output of `qres swarm run`. Prints the
plot too. Each point is the mean over the members after the same number of steps.
"""

import math
import re
import sys
from pathlib import Path
from typing import NamedTuple

import numpy as np

LINE = re.compile(r"\[(?P<member>\d+)\] step (?P<step>\S+): alone (?P<alone>\S+)%, "
                  r"together (?P<together>\S+)%, sent (?P<sent>\d+) bytes, "
                  r"(?P<weights>\d+) weights with hash (?P<hash>\w+)\n")
X_LABEL = "KB sent per member, with all headers"
Y_LABEL = "Accuracy on unseen days"


class Point(NamedTuple):
    kilobytes: float
    together: float
    alone: float


def choose_ticks(limit: float) -> range:
    """Returns at most seven round numbers from 0 to `limit` or beyond."""
    spacing = next(digit * 10**power for power in range(20) for digit in (1, 2, 5)
                   if 6 * digit * 10**power >= limit)
    return range(0, math.ceil(limit) + spacing, spacing)


def draw_text(points: list[Point]) -> str:
    width, row_percent = 60, 5
    ticks = choose_ticks(points[-1].kilobytes)
    top = max(max(point.together, point.alone) for point in points)
    rows = [[" "] * (width + 1) for _ in range(int(top / row_percent) + 2)]
    rows[round(points[-1].alone / row_percent)] = [*"-" * (width + 1), " alone"]
    for point in points:
        column = round(width * point.kilobytes / ticks[-1])
        rows[round(point.together / row_percent)][column] = "*"
    rows[round(points[-1].together / row_percent)].append(" together")
    lines = [Y_LABEL]
    for index in reversed(range(1, len(rows))):
        label = "" if index % 2 else f"{index * row_percent} %"
        lines.append(f"{label:>5} |{''.join(rows[index])}")
    spacing = width // (len(ticks) - 1)
    lines += [" " * 7 + "+".ljust(spacing, "-") * (len(ticks) - 1) + "+",
              " " * 7 + "".join(f"{tick:<{spacing}}" for tick in ticks),
              " " * 7 + X_LABEL.center(width)]
    return "\n".join(line.rstrip() for line in lines)


def draw_svg(points: list[Point], title: str) -> str:
    left, right, top, bottom = 60, 590, 70, 350
    blue, grey = "#1565c0", "#555"
    last = points[-1]
    ticks = choose_ticks(last.kilobytes)

    def to_x(kilobytes: float) -> float:
        return round(left + (right - left) * kilobytes / ticks[-1], 1)

    def to_y(percent: float) -> float:
        return round(bottom - (bottom - top) * percent / 100, 1)

    def text(x: float, y: float, content: str, anchor: str, colour: str = grey) -> str:
        return (f'<text x="{x}" y="{y}" dy="0.35em" text-anchor="{anchor}" '
                f'fill="{colour}">{content}</text>')

    parts = ['<svg xmlns="http://www.w3.org/2000/svg" width="720" height="410" '
             'viewBox="0 0 720 410" font-family="sans-serif" font-size="13">',
             f'<title>{title}</title><rect width="720" height="410" fill="white"/>',
             f'<text x="14" y="26" font-size="16">{title}</text>',
             text(14, top - 22, Y_LABEL, "start"),
             text((left + right) / 2, bottom + 40, X_LABEL, "middle")]
    for percent in range(0, 101, 20):
        parts += [f'<path d="M{left} {to_y(percent)}H{right}" stroke="#ddd"/>',
                  text(left - 8, to_y(percent), f"{percent} %", "end")]
    parts += [text(to_x(tick), bottom + 16, str(tick), "middle") for tick in ticks]
    curve = [(to_x(point.kilobytes), to_y(point.together)) for point in points]
    parts += [f'<path d="M{left} {to_y(last.alone)}H{right}" stroke="{grey}" '
              'stroke-dasharray="6 4"/>',
              text(right + 8, to_y(last.alone), f"alone {last.alone:.1f} %", "start"),
              f'<polyline points="{" ".join(f"{x},{y}" for x, y in curve)}" '
              f'fill="none" stroke="{blue}" stroke-width="2"/>',
              *(f'<circle cx="{x}" cy="{y}" r="3" fill="{blue}"/>' for x, y in curve),
              text(curve[-1][0] + 8, curve[-1][1], f"together {last.together:.1f} %",
                   "start", blue)]
    return "\n".join([*parts, "</svg>\n"])


def main(plot: Path, path: Path) -> None:
    lines = list(LINE.finditer(path.read_text()))
    logs = [[line for line in lines if line["member"] == member]
            for member in sorted({line["member"] for line in lines})]
    steps = min(map(len, logs), default=0) - 1
    if steps < 1:
        sys.exit("plot_training.py: a member has not completed a step; train longer")
    hashes: dict[str, str] = {}
    for line in lines:
        if hashes.setdefault(line["step"], line["hash"]) != line["hash"]:
            sys.exit(f"plot_training.py: members differ in step {line['step']}")
    table = [[(int(line["sent"]) / 1000, float(line["together"]), float(line["alone"]))
              for line in log[:steps + 1]] for log in logs]
    points = [Point(*row) for row in np.mean(table, axis=0).tolist()]
    weights, last = int(logs[0][0]["weights"]), points[-1]
    title = f"{len(logs)} members trained {weights:,} weights for {steps} steps"
    print(f"{draw_text(points)}\n\n{title}, with one hash in each step.\n"
          f"Accuracy: {last.together:.1f} % together, {last.alone:.1f} % alone.\n"
          f"A member sent {last.kilobytes / steps:.1f} KB per step; the weights "
          f"occupy {4 * weights / 1000:.0f} KB as float32.")
    plot.write_text(draw_svg(points, title))
    print(f"Wrote {plot}")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]))

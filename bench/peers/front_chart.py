"""front_chart.py: an SVG chart of compression ratio against write and read speed."""

import math
from collections.abc import Iterator, Mapping

LEFT, TOP, WIDTH, HEIGHT, GAP = 56, 30, 400, 190, 30
HEADER_HEIGHT, ROW_HEIGHT = 50, TOP + HEIGHT + 46
TICKS = (1, 3, 10, 30, 100, 300, 1000, 3000, 10000)
BLUE, GREY, INK, GRID = "#0b62d6", "#7d8590", "#32383f", "#e3e6ea"
LETTER_WIDTH = 6.6

Box = tuple[float, float, float, float]  # centre x and y, half width and height
Points = dict[str, tuple[float, float]]
Row = Mapping[str, tuple[float, float, float]]  # ratio, write and read speed by codec


def text(x: float, y: float, words: str, more: str = "", colour: str = INK) -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" fill="{colour}" {more}>{words}</text>'


def overlap(a: Box, b: Box) -> float:
    return max(0, a[2] + b[2] - abs(a[0] - b[0])) * max(
        0, a[3] + b[3] - abs(a[1] - b[1])
    )


def place_labels(points: Points, left: float) -> dict[str, Box]:
    """Moves each label to the side of its point where it covers least."""
    labels: dict[str, Box] = {}
    for name, (x, y) in list(points.items()) * 3:
        half = len(name) * LETTER_WIDTH / 2 + 2
        taken = [(a, b, 12.0, 6.0) for other, (a, b) in points.items() if other != name]
        taken += [box for other, box in labels.items() if other != name]
        shifts = [
            (half + 7, 0),
            (-half - 7, 0),
            (0.0, -14),
            (0.0, 14),
            *((side * (half + 5), dy) for side in (1, -1) for dy in (-8, 8)),
        ]
        boxes = [
            (x + dx, y + dy, half, 7.0)
            for dx, dy in shifts
            if left - 10 < x + dx - half and x + dx + half < left + WIDTH + 10
        ]
        costs = [sum(overlap(box, other) for other in taken) for box in boxes]
        labels[name] = boxes[costs.index(min(costs))]
    return labels


def draw_panel(title: str, values: Points, left: float) -> Iterator[str]:
    """`values` has each codec's speed and ratio."""
    speeds, ratios = zip(*values.values())
    slowest, fastest, top = min(speeds) / 1.5, max(speeds) * 2, max(ratios) * 1.1
    step = next((one for one in (1, 2, 5, 10, 20) if top <= 6 * one), 100)
    bottom = 1 if step == 1 else 0

    def x_of(speed: float) -> float:
        return left + WIDTH * math.log(speed / slowest) / math.log(fastest / slowest)

    def y_of(ratio: float) -> float:
        return float(TOP + HEIGHT * (top - ratio) / (top - bottom))

    yield (
        f'<rect x="{left}" y="{TOP}" width="{WIDTH}" height="{HEIGHT}" '
        f'fill="#fafbfc" stroke="{GRID}"/>'
    )
    for ratio in range(bottom, int(top) + 1, step):
        yield f'<path d="M{left} {y_of(ratio):.1f}h{WIDTH}" stroke="{GRID}"/>'
        yield text(left - 10, y_of(ratio) + 4, str(ratio))
    for tick in TICKS:
        if slowest < tick < fastest:
            yield f'<path d="M{x_of(tick):.1f} {TOP}v{HEIGHT}" stroke="{GRID}"/>'
            yield text(x_of(tick), TOP + HEIGHT + 17, f"{tick:,}")
    yield text(left + WIDTH / 2, TOP + HEIGHT + 34, f"{title}, MB/s (log scale)")
    points = {
        name: (x_of(speed), y_of(ratio)) for name, (speed, ratio) in values.items()
    }
    for name, (centre, y, half, _) in place_labels(points, left).items():
        is_qres, x = name.startswith("QRES"), points[name][0]
        anchor, at = (
            ("start", centre - half + 2)
            if centre > x
            else ("end", centre + half - 2)
            if centre < x
            else ("middle", x)
        )
        yield (
            f'<circle cx="{x:.1f}" cy="{points[name][1]:.1f}" '
            f'r="{5.5 if is_qres else 4}" fill="{BLUE if is_qres else GREY}"/>'
        )
        yield text(
            at,
            y + 4,
            name,
            f'text-anchor="{anchor}"' + ' font-weight="bold"' * is_qres,
            BLUE if is_qres else INK,
        )


def draw_rows(rows: Mapping[str, Row]) -> Iterator[str]:
    for index, (title, row) in enumerate(rows.items()):
        yield f'<g transform="translate(0 {HEADER_HEIGHT + index * ROW_HEIGHT})">'
        yield text(
            LEFT,
            TOP - 8,
            title,
            'font-size="14" font-weight="bold" text-anchor="start"',
        )
        yield text(
            -TOP - HEIGHT / 2, 24, "Compression ratio", 'transform="rotate(-90)"'
        )
        for side, axis in enumerate(("Write speed", "Read speed")):
            values = {name: (one[1 + side], one[0]) for name, one in row.items()}
            yield from draw_panel(axis, values, LEFT + side * (WIDTH + GAP))
        yield "</g>"


def draw_chart(title: str, rows: Mapping[str, Row]) -> str:
    """Draws a pair of panels for each row, whose key is its heading."""
    width, height = LEFT + 2 * WIDTH + GAP + 16, HEADER_HEIGHT + len(rows) * ROW_HEIGHT
    return "\n".join(
        [
            (
                f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" '
                f'height="{height}" viewBox="0 0 {width} {height}" '
                'font-family="Helvetica, Arial, sans-serif" '
                'font-size="12" text-anchor="middle">'
            ),
            '<rect width="100%" height="100%" fill="#ffffff"/>',
            text(width / 2, 26, title, 'font-size="16" font-weight="bold"'),
            text(
                width / 2,
                46,
                "Geometric means, CPU time on one thread. "
                "Higher and further right is better.",
            ),
            *draw_rows(rows),
            "</svg>\n",
        ]
    )

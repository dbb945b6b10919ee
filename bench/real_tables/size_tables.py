"""size_tables.py: formats sizes and their geometric means as Markdown."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import geometric_mean


@dataclass(frozen=True)
class Case:
    name: str
    qres: dict[str, int]
    rivals: dict[str, int]

    def lead(self, level: str) -> float:
        return min(self.rivals.values()) / self.qres[level]


def markdown(header: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    def line(cells: Sequence[object]) -> str:
        words = (f"{one:.3f}" if isinstance(one, float) else str(one) for one in cells)
        return f"| {' | '.join(words)} |"

    rule = "|---|" + "---:|" * (len(header) - 1)
    return "\n".join([line(header), rule, *map(line, rows)])


def format_sizes(cases: list[Case], level: str) -> str:
    """Sorted by the lead of `level`, worst first."""
    return markdown(
        ["data", *cases[0].qres, *cases[0].rivals, f"best / {level}"],
        (
            [case.name, *case.qres.values(), *case.rivals.values(), case.lead(level)]
            for case in sorted(cases, key=lambda case: case.lead(level))
        ),
    )


def format_means(cases: list[Case]) -> str:
    rows = []
    for level in cases[0].qres:
        cells: list[object] = [level]
        leads = [case.lead(level) for case in cases]
        cells += [geometric_mean(leads), sum(lead > 1 for lead in leads), min(leads)]
        for rival in cases[0].rivals:
            ratios = [case.rivals[rival] / case.qres[level] for case in cases]
            wins = sum(ratio > 1 for ratio in ratios)
            cells.append(f"{geometric_mean(ratios):.3f} ({wins})")
        rows.append(cells)
    header = ["QRES", "best", f"wins of {len(cases)}", "worst", *cases[0].rivals]
    return markdown(header, rows)


def format_cliffs(cases: list[Case]) -> str:
    faster = ["default", "level archive", "level edge"]
    rows = []
    for title, level, others, ratio in (
        ("default / level edge", "default", ["level edge"], 1.15),
        ("level archive / default", "level archive", ["default"], 1.01),
        ("level best / smallest other level", "level best", faster, 1.01),
    ):
        ratios = [
            case.qres[level] / min(case.qres[one] for one in others) for case in cases
        ]
        count = sum(one > ratio for one in ratios)
        rows.append([title, max(ratios), f"{count} above {ratio}"])
    return markdown(["size ratio", "largest", "tables"], rows)

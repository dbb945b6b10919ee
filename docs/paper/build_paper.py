#!/usr/bin/env python3
"""build_paper.py: builds the paper, a PDF of THEORY.md and the benchmark tables.

Usage: build_paper.py [OUT.pdf]       (default: build/paper.pdf)

The text is docs/THEORY.md, whose indented lines are formulas in typst's notation. The
tables listed in ANNEX follow, copied from bench/results. If typst is not installed, it
is downloaded from PyPI into build/.
"""

from __future__ import annotations

import importlib
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TYPST = "typst==0.15.0"
TITLE = "QRES: one predictor for sensor time series"

# File, heading above the table or "", caption, columns or () for all of them.
ANNEX: tuple[tuple[str, str, str, tuple[int, ...]], ...] = (
    ("peers.md", "CSV files", ("Compression ratio and speed with AVX2: geometric means "
     "over 14 CSV files used in tuning."), ()),
    ("peers.md", "float32", "The same for the 24 float32 tuning datasets.", ()),
    ("predictors.md", "", ("Bits per sample for two simple predictors, the model, and "
     "complete files at level 1."), (0, 1, 2, 3, 4, 5, 6)),
    ("packets.md", "", ("Compression ratios of 256-row float32 packets that decode "
     "alone (cold) or depend on the previous packet (warm), and of blocks from the "
     "best other codec."), (0, 1, 2, 7)),
    ("bound.md", "", ("Compression ratios with an error bound, given as a fraction of "
     "the value range: three levels, and published figures for other codecs."),
     (0, 1, 3, 4, 5, 8, 9, 10)),
    ("silence.md", "Tight bounds", ("Bytes per day or per row for send-on-delta and "
     "predictive suppression, with error bounds of 0 and 2 units."),
     (0, 1, 2, 4, 5, 6, 9, 10)),
    ("regimes.md", "Ramps", ("Median warning time on synthetic ramps, in samples, by "
     "noise level and slope."), ()),
    ("watch.md", "temperature", ("Percentage of injected temperature faults detected "
     "within a week."), ()),
    ("merging.md", "40 temperatures", ("Prediction error of the global model on an "
     "honest node, as a percentage of the error with zero weights, by Byzantine "
     "fraction and aggregation rule."), ()),
    ("scale.md", "", "Agreement, memory and traffic in simulated swarms.", ()),
    ("prior.md", "", ("Percentage change in size with a prior trained on the other 17 "
     "datasets, for row groups of 256 and 16,384 rows."), (0, 1, 2, 4, 5)),
)

WORD = {  # names that typst knows; all others become upright text
    "abs", "approx", "floor", "hat", "log", "ln", "max", "min", "mu", "prop", "sqrt",
    "sum", "theta"}


def first(pattern: str, text: str, where: object) -> re.Match[str]:
    """What must be there; a table that is gone stops the paper."""
    found = re.search(pattern, text, re.MULTILINE)
    if not found:
        sys.exit(f"build_paper.py: {where}: no text matches {pattern}")
    return found


def formula(line: str) -> str:
    """A line of mathematics, its number at the right."""
    number, body = first(r"^(?:\((\d+)\) +)?(.*)$", line.strip(), "formula").groups()
    body = re.sub(r"[A-Za-z]{2,}", lambda m: m[0] if m[0] in WORD else f'"{m[0]}"',
                  body)
    body = re.sub(r" {3,}", " quad quad ", body)
    return (f"#grid(columns: (1fr, auto), align: (center + horizon, right + horizon), "
            f"$ {body} $, [{f'({number})' if number else ''}])\n")


def inline(text: str) -> str:
    """Emphasis, code and links; the rest is text."""
    kept: list[str] = []

    def keep(made: str) -> str:
        kept.append(made)
        return f"\0{len(kept) - 1}\0"

    text = re.sub(r"`([^`]+)`", lambda m: keep("#raw(" + quoted(m[1]) + ");"), text)
    text = re.sub(r"\[([^\]]+)\]\([^)]*\)", lambda m: m[1], text)
    text = re.sub(r"(?<!\*)\*([a-zA-Z])\*(?!\*)", lambda m: keep(f"${m[1]}$"), text)
    text = re.sub(r"\b([a-zA-Z])_([a-z])\b", lambda m: keep(f"${m[1]}_{m[2]}$"), text)
    text = re.sub(r"\b(\d)\^(\d+|b)", lambda m: keep(f"${m[1]}^{m[2]}$"), text)
    text = re.sub(r"([#$@<>~\\_])", r"\\\1", text)
    text = re.sub(r"\*\*(.+?)\*\*", lambda m: f"#strong[{m[1]}];", text)
    text = re.sub(r"(?<!\*)\*([^*]+)\*", lambda m: f"#emph[{m[1]}];", text)
    return re.sub(r"\0(\d+)\0", lambda m: kept[int(m[1])], text)


def quoted(text: str) -> str:
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def table(lines: list[str], columns: tuple[int, ...] = (), caption: str = "") -> str:
    rows = [[cell.strip(" *") for cell in line.strip().strip("|").split("|")]
            for line in lines if not re.fullmatch(r"\|[-:| ]+\|", line.strip())]
    picked = columns or tuple(range(len(rows[0])))
    rows = [row for row in rows if any(row[c] for c in picked[2:])]  # of other columns
    numbers = [all(re.match(r"[-+]?[\d-]", row[c]) or not row[c] for row in rows[1:])
               for c in picked]
    align = ", ".join("right" if number else "left" for number in numbers)
    cells = ",\n".join(", ".join(f"[{inline(row[c])}]" for c in picked) for row in rows)
    made = (f"table(columns: {len(picked)}, align: ({align}),\n"
            f"table.header({cells.splitlines()[0].rstrip(',')}),\n"
            + "\n".join(cells.splitlines()[1:]) + ")")
    if not caption:
        return f"#{made}\n"
    return f"#figure({made}, caption: [{inline(caption)}])\n"


def blocks(text: str) -> list[list[str]]:
    """Lines between blank ones; a list or table ends where its kind does."""
    return [block.splitlines() for block in re.split(r"\n\s*\n", text.strip("\n"))]


def converted(text: str, folder: Path) -> str:
    made = []
    for lines in blocks(text):
        first, whole = lines[0], " ".join(line.strip() for line in lines)
        picture = re.fullmatch(r"!\[([^\]]*)\]\(([^)]+)\)", whole)
        if first.startswith("#"):
            depth = len(first) - len(first.lstrip("#"))
            made.append("=" * (depth - 1) + " " + inline(first.lstrip("# ")))
        elif first.startswith("    "):
            made += [formula(line) for line in lines]
        elif first.startswith("|"):
            made.append(table(lines))
        elif picture:
            path = (folder / picture[2]).resolve().relative_to(ROOT)
            made.append(f'#figure(image("/{path}", width: 100%), placement: auto, '
                        f"caption: [{inline(picture[1])}.])")
        elif first.startswith("- "):
            items = re.split(r"(?:^|\n)- ", "\n".join(lines))[1:]
            made += ["- " + inline(" ".join(item.split())) for item in items]
        else:
            made.append(inline(whole))
        made.append("")
    return "\n".join(made)


def found_table(name: str, heading: str) -> list[str]:
    """The first table of a file of results, or that behind a heading."""
    text = (ROOT / "bench/results" / name).read_text(encoding="utf-8")
    if heading:
        text = text[first(rf"^## {heading}", text, name).end():]
    return first(r"(?:^\|.*\n)+", text, name)[0].splitlines()


def document() -> str:
    theory = ROOT / "docs/THEORY.md"
    text = theory.read_text(encoding="utf-8")
    version = first(r"project\(qres VERSION (\S+)",
                    (ROOT / "CMakeLists.txt").read_text(), "CMakeLists.txt")[1]
    summary, body = text.split("\n\n", 2)[1:]
    annex = "\n".join(
        table(found_table(name, heading), columns, f"{caption} `{name}`")
        for name, heading, caption, columns in ANNEX)
    return (Path(__file__).with_name("paper.typ").read_text()
            .replace("TITLE", TITLE).replace("VERSION", version)
            .replace("SUMMARY", inline(" ".join(summary.split())))
            + converted(body, theory.parent)
            + "\n= Tables\n\nPrograms in `bench/` produce these tables. Each caption "
            "names its file in `bench/results/`.\n\n" + annex)


def compiler() -> object:
    folder = ROOT / "build/typst"
    folder.mkdir(parents=True, exist_ok=True)
    sys.path.append(str(folder))
    try:
        import typst
    except ImportError:
        subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--target",
                        folder, TYPST], check=True)
        importlib.invalidate_caches()
        import typst
    return typst


def main() -> None:
    out = Path(sys.argv[1] if len(sys.argv) > 1 else ROOT / "build/paper.pdf").resolve()
    source = ROOT / "build/paper.typ"  # typst reads nothing outside the root
    for path in out, source:
        path.parent.mkdir(parents=True, exist_ok=True)
    source.write_text(document(), encoding="utf-8")
    pdf = compiler().compile(str(source), root=str(ROOT))  # type: ignore[attr-defined]
    out.write_bytes(pdf)
    print(f"{out}: {len(pdf)} bytes")


main()

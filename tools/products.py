#!/usr/bin/env python3
"""products.py: checks tools/products.txt, and writes its table into the manual.

Usage: products.py. This updates docs/contributing/source-layout.md; the checks run
as a part of check_layers.py.
"""

import re
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

TABLE = "tools/products.txt"
PAGE = "docs/contributing/source-layout.md"
SOURCES = ("apps", "bindings", "core", "firmware", "host", "sim")
ENTRY = re.compile(r"^(\w.*?)( \(settled\))?:(.*)\n((?: .*\n)*)", re.MULTILINE)
GENERATED = re.compile(r"(?s)(?<=<!-- tools/products.py -->\n\n).*?(?=\n<!-- end -->)")

Pattern = tuple[str, str]  # a directory, and names in it or "" for all below it


class Product(NamedTuple):
    name: str
    is_settled: bool
    contents: str
    patterns: list[Pattern]


def read(root: Path) -> tuple[list[Product], list[Pattern]]:
    """Returns the products, and the sources that may call settled code."""
    *products, callers = (
        Product(name, bool(settled), contents.strip(),
                [(directory, stem)
                 for directory, stems in re.findall(r"(\S+/)(?:\(([^)]+)\))?", lines)
                 for stem in stems.split() or [""]])
        for name, settled, contents, lines in ENTRY.findall((root / TABLE).read_text()))
    return products, callers.patterns


def matches(pattern: Pattern, source: str) -> bool:
    directory, stem = pattern
    rest = source.removeprefix(directory)
    return rest != source and (
        not stem or "/" not in rest and fnmatchcase(rest, f"{stem}.c"))


def assign(products: list[Product], sources: list[str]
           ) -> tuple[dict[str, Product], list[tuple[str, str]]]:
    """Returns the product of each source, and the faults as paths and messages."""
    owners, faults = {}, []
    patterns = [(pattern, product) for product in products
                for pattern in product.patterns]
    unused = {pattern for pattern, _ in patterns}
    for source in sources:
        found = [((len(pattern[0]), bool(pattern[1])), pattern, product)
                 for pattern, product in patterns if matches(pattern, source)]
        rank = max((each[0] for each in found), default=None)
        best = {each[2].name: each[2] for each in found if each[0] == rank}
        unused -= {each[1] for each in found if each[0] == rank}
        if len(best) == 1:
            owners[source], = best.values()
        else:
            faults.append((source, f"expected one product in {TABLE}, found "
                           + (" and ".join(best) or "none")))
    return owners, faults + [(TABLE, f"{''.join(pattern)} selects no source")
                             for pattern in sorted(unused)]


def page_with_table(root: Path, products: list[Product]) -> str:
    rows = ["| Product | Contents | Main directories |\n|---|---|---|\n"]
    for name, is_settled, contents, patterns in products:
        directories = ", ".join(f"`{path[:-1]}`" for path, stem in patterns if not stem)
        rows.append(f"| {'*Settled:* ' * is_settled}{name} | {contents} | "
                    f"{directories} |\n")
    page, count = GENERATED.subn("".join(rows), (root / PAGE).read_text("utf-8"))
    if count != 1:
        raise SystemExit(f"{PAGE}: expected one pair of markers, found {count}")
    return page


if __name__ == "__main__":
    ROOT = Path(__file__).resolve().parent.parent
    (ROOT / PAGE).write_text(page_with_table(ROOT, read(ROOT)[0]), "utf-8")

"""recorder_sources.py: helpers for the pages about the recorder.

Module: tools/reference. Reads string tables from C sources and renders Markdown.
"""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path

LITERAL = r'"(?:\\.|[^"\\\n])*"'
COMMENT_OR_STRING = re.compile(
    rf"/\*.*?\*/|'(?:\\.|[^'\\])'|{LITERAL}(?:\s*{LITERAL})*", re.DOTALL
)


def literals(code: str) -> list[str]:
    """Returns the contents of the string literals in `code`."""
    return [found[1:-1] for found in re.findall(LITERAL, code)]


def read_code(path: Path) -> str:
    """Returns a C file on one line, without comments, with adjacent strings joined."""

    def simplify(found: re.Match[str]) -> str:
        if found[0].startswith('"'):
            return '"' + "".join(literals(found[0])) + '"'
        return " "

    return " ".join(COMMENT_OR_STRING.sub(simplify, path.read_text("utf-8")).split())


def initialiser(code: str, name: str) -> str:
    """Returns the text between the outer braces of the array `name`."""
    found = re.search(rf"\b{name}\[\w*\] = \{{(.*?)\}};", code)
    if found is None:
        raise SystemExit(f"cannot find the C array {name}; update tools/reference")
    return found[1]


def require_described(
    what: str, found: Iterable[str], described: Iterable[str], generator: str
) -> None:
    """Exits unless the generator describes exactly the items found in the sources."""
    actual, known = set(found), set(described)
    problems = [
        f"{what} '{name}' has no description" for name in sorted(actual - known)
    ]
    problems += [
        f"{what} '{name}' is described but not in the sources"
        for name in sorted(known - actual)
    ]
    if problems:
        raise SystemExit(f"{'; '.join(problems)}; update tools/reference/{generator}")


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    return "\n".join(
        "| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |"
        for line in lines
    )

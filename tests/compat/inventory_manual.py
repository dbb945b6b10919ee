"""inventory_manual.py: what the manual shows, and therefore what is promised."""

import re
from functools import cache

# docs.reference verifies that these generated pages agree with the programs.
REFERENCE_PAGES = ("qres", "qresd", "qres-sim", "configuration", "metrics-and-events")
CODE = re.compile(r"^ *```.*?^ *```|`[^`\n]+`", re.MULTILINE | re.DOTALL)
NAME = re.compile(r"(?:--)?\w[\w-]*")
# The manual has a page for each public header.
HEADER_KINDS = ("macro", "function", "inline", "type", "field", "value", "size")
# For the other kinds of line, the expression that finds their names.
KEY = r" (?:\[\])*\.(\S+)"
NAMES_IN = {
    "json": KEY,
    "report": KEY,
    "http": KEY,
    "notification": KEY,
    "call": r" (--[a-z-]+)",
    "option": r" (--[a-z-]+)",
    "setting": r"^setting (?:\[\w*\] )?(\S+)",
    "column": r"(\S+)$",
    "variable": r"(QRES_\w+)",
    "python": r"^python qres\.(\S+(?: (?:has|takes) \S+)?)",
}
CONNECTIVES = {"has", "takes", "self"}


def reference_tables(root):
    """A line for each option, configuration key, metric and event kind."""
    for page in REFERENCE_PAGES:
        command = page
        for line in (root / f"docs/reference/{page}.md").read_text().splitlines():
            if heading := re.match(rf"#+ ({page} .*)", line):
                command = heading[1]
            elif row := re.match(r"\| `(?:-\w, )?((?:--)?[a-z][\w-]*)[` ]", line):
                yield f"manual {command}: {row[1]}"


@cache
def shown_names(root):
    """The names in the code spans and code blocks of the manual."""
    pages = [root / "README.md", *root.glob("docs/**/*.md"), *root.glob("spec/*.md")]
    return {name for page in pages for code in CODE.findall(page.read_text())
            for name in NAME.findall(code)}


def is_shown(root, line):
    kind = line.split()[0]
    if kind in HEADER_KINDS:  # a final underscore marks a private name
        return not re.search(r"\b(?:QRES|qres)_\w*_\b", line)
    if kind not in NAMES_IN:
        return True
    names = NAME.findall(" ".join(re.findall(NAMES_IN[kind], line)))
    return all(name in shown_names(root) or name in CONNECTIVES or name.startswith("__")
               for name in names)

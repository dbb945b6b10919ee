"""accepted.py: reads the list of accepted differences, and checks a case with it."""

import re
from collections import Counter

EDIT = re.compile(r"edit: s/(.+)/(.*)/")  # applies an upgrade step to a test
ENTRY = re.compile(r"((?:cli|python|manual)/\S+): (?!GAIN$)\S.*\n"
                   r"  upgrade: (?!STEP$)\S.*"
                   r"((?:\n  +\S.*)+)", re.MULTILINE)


def read(text):
    """Returns the differences for each case."""
    cases = {}
    text = re.sub(r"(?m)^#.*\n?", "", text)
    for paragraph in filter(None, map(str.strip, re.split(r"\n(?=\S)", text))):
        if not (entry := ENTRY.fullmatch(paragraph)):
            raise ValueError(f"{paragraph.splitlines()[0]!r}: expected 'PART/CASE: ' "
                             "and the gain, then '  upgrade: ' and the step, then "
                             "indented differences")
        lines = entry[2].strip().split("\n")
        cases.setdefault(entry[1], []).extend(map(str.strip, lines))
    return cases


def printable(line):
    return re.sub(r"[^ -~]| $", lambda found: f"\\x{ord(found[0]):02x}", line)


def advice(name, differences, accepted):
    """The required changes to the list; empty if the case passes."""
    found, listed = Counter(map(printable, differences)), Counter(accepted)
    added, stale, lines = found - listed, listed - found, []
    for entry in list(stale.elements()):
        pattern = re.escape(entry).replace("<number>", r"[\d.]+")
        if line := next((x for x in added if re.fullmatch(pattern, x)), None):
            added, stale = added - Counter([line]), stale - Counter([entry])
    if added:
        lines += ["# Restore the result, or add this entry to the list:",
                  f"{name}: GAIN", "  upgrade: STEP",
                  *(f"  {x}" for x in added.elements())]
    if stale:
        lines += [f"# These differences no longer occur; remove them from {name}:",
                  *(f"#   {x}" for x in stale.elements())]
    return "\n".join(lines)

"""accepted.py: reads the list of accepted differences, and checks a case with it."""

import re
from collections import Counter

PLACEHOLDER = "REASON"


def read(text):
    """Returns the differences for each case."""
    entries = []
    for number, line in enumerate(text.split("\n"), 1):
        heading = re.fullmatch(r"((?:cli|python|manual)/\S+): (\S.*)", line)
        if heading and heading[2].strip() != PLACEHOLDER:
            entries.append((heading[1], []))
        elif entries and line.startswith("  ") and line.strip():
            entries[-1][1].append(line.strip())
        elif line.strip() and not line.startswith("#"):
            raise ValueError(f"line {number}: expected 'PART/CASE: ' and the wrong "
                             "result that is corrected, or an indented difference")
    cases = {}
    for name, lines in entries:
        if not lines:
            raise ValueError(f"the entry for {name} lists no difference")
        cases.setdefault(name, []).extend(lines)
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
                  f"{name}: {PLACEHOLDER}", *(f"  {x}" for x in added.elements())]
    if stale:
        lines += [f"# These differences no longer occur; remove them from {name}:",
                  *(f"#   {x}" for x in stale.elements())]
    return "\n".join(lines)

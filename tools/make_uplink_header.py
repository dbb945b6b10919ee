#!/usr/bin/env python3
"""make_uplink_header.py: joins firmware/uplink/ into include/qres_uplink.h.

Usage: make_uplink_header.py [--check]. The result is committed, because users
copy that one file. Its probability table comes from spec/uplink.md.
"""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PARTS = ROOT / "firmware/uplink"
HEADER = ROOT / "include/qres_uplink.h"
NOTICE = " * Generated from firmware/uplink/ by tools/make_uplink_header.py."


def table() -> str:
    spec = (ROOT / "spec/uplink.md").read_text("utf-8")
    rows = re.findall(r"^    +\d+:((?: +\d+){10})$", spec, re.MULTILINE)
    lines = ["        {" + ", ".join(row.split()) + "}" for row in rows]
    return "{\n" + ",\n".join(lines) + "}"


def part(include: re.Match[str]) -> str:
    """Returns an included file without its opening comment."""
    return (PARTS / include[1]).read_text("utf-8").split("*/\n\n", 1)[1] + "\n"


def header() -> str:
    text = (PARTS / "sender_api.h").read_text("utf-8")
    text = text.replace("sender_api.h", HEADER.name, 1)
    text = text.replace("\n *\n", f"\n *\n{NOTICE}\n *\n", 1)
    text = re.sub(r'^#include "(\w+\.h)"\n+', part, text, flags=re.MULTILINE)
    return text.replace("{TABLE_OF_THE_SPEC}", table())


def main() -> None:
    if sys.argv[1:] != ["--check"]:
        HEADER.write_text(header(), "utf-8")
    elif HEADER.read_text("utf-8") != header():
        sys.exit(f"{HEADER} is out of date; run tools/make_uplink_header.py")


if __name__ == "__main__":
    main()

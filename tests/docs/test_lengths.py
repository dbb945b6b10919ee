#!/usr/bin/env python3
"""test_lengths.py: pages stay within their budgets, and all are in the navigation."""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
WORD_LIMITS = {"tutorials/*.md": 600, "guides/*.md": 1000, "concepts/*.md": 1500,
               "contributing/*.md": 1500, "DESIGN.md": 1500}
README_WORDS = 900
CHANGELOG_ENTRIES = 30


def prose_words(text):
    text = re.sub(r"^ *```.*?^ *```", "", text, flags=re.MULTILINE | re.DOTALL)
    return sum(bool(re.search(r"\w", word)) for word in text.split())


def measurements():
    """Yields (subject, count, limit)."""
    yield "README.md: words", len((ROOT / "README.md").read_text().split()), \
        README_WORDS
    for pattern, limit in WORD_LIMITS.items():
        for page in sorted((ROOT / "docs").glob(pattern)):
            yield f"{page.relative_to(ROOT)}: words", prose_words(page.read_text()), \
                limit
    for release in (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1:]:
        yield f"CHANGELOG.md {release.split()[0]}: entries", release.count("\n- "), \
            CHANGELOG_ENTRIES
    listed = re.findall(r"(\S+\.md)$", (ROOT / "mkdocs.yml").read_text(), re.MULTILINE)
    unlisted = sorted({str(page.relative_to(ROOT / "docs"))
                       for page in (ROOT / "docs").rglob("*.md")} - set(listed))
    yield " ".join(["pages missing in mkdocs.yml", *unlisted]), len(unlisted), 0


def main():
    rows = list(measurements())
    print(f"1..{len(rows)}")
    for number, (subject, count, limit) in enumerate(rows, 1):
        print(f"{'ok' if count <= limit else 'not ok'} {number} - {subject}: "
              f"{count}, limit {limit}")
    return any(count > limit for _, count, limit in rows)


sys.exit(main())

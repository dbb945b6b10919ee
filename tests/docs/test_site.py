#!/usr/bin/env python3
"""test_site.py: the manual builds, its links resolve, and the C API is complete."""

import html
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parent.parent.parent


def broken_links(site):
    pages = {page: page.read_text() for page in site.rglob("*.html")
             if page.name != "404.html"}
    for page, text in pages.items():
        article = text.partition("<article")[2].partition("</article>")[0]
        for target in re.findall(r'<(?:a|img) [^>]*(?:href|src)="([^"]+)"', article):
            if re.match(r"[a-z]+:", target):
                continue
            name, _, anchor = unquote(html.unescape(target)).partition("#")
            there = (page.parent / name).resolve() if name else page
            if not there.is_file() or (anchor and f'id="{anchor}"' not in pages[there]):
                yield f"{page.relative_to(site)}: {target}"


def unrendered_markdown(site):
    for page in site.rglob("*.html"):
        text = re.sub(r"<code.*?</code>", "", page.read_text(), flags=re.DOTALL)
        for found in re.findall(r"```|\|-{3}|\]\(", text):
            yield f"{page.relative_to(site)}: {found}"


def undocumented_functions(site):
    """Compares the headings with the declarations, found by another method."""
    for header in (ROOT / "include").rglob("*.h"):
        if header.parent.name == "internal":
            continue
        name = header.relative_to(ROOT / "include").with_suffix(".html")
        page = (site / "reference/c" / name).read_text()
        code = re.sub(r"/\*.*?\*/", "", header.read_text(), flags=re.DOTALL)
        for function in re.findall(r"^(?!typedef)(?:\w[\w *]*)?\b(qres_\w+)\(", code,
                                   re.MULTILINE):
            # A header with its own implementation ends private names with "_".
            if f'id="{function}"' not in page and not function.endswith("_"):
                yield f"{header.name}: {function}"


def unlisted_pages():
    listed = re.findall(r"(\S+\.md)$", (ROOT / "mkdocs.yml").read_text(), re.MULTILINE)
    pages = {str(page.relative_to(ROOT / "docs"))
             for page in (ROOT / "docs").rglob("*.md")}
    return sorted(pages - set(listed))


def main():
    if not shutil.which("mkdocs"):
        print("mkdocs is not installed")
        return 77
    with tempfile.TemporaryDirectory() as directory:
        site = Path(directory).resolve()
        subprocess.run(["mkdocs", "build", "--strict", "--site-dir", site], cwd=ROOT,
                       check=True, stderr=subprocess.STDOUT)
        rows = {"links and anchors resolve": list(broken_links(site)),
                "every page is in mkdocs.yml": unlisted_pages(),
                "code blocks, tables and links render": list(unrendered_markdown(site)),
                "every C function has an entry": list(undocumented_functions(site))}
    print(f"1..{len(rows)}")
    for number, (name, problems) in enumerate(rows.items(), 1):
        print(f"{'not ok' if problems else 'ok'} {number} - {name}")
        print(*(f"# {problem}\n" for problem in problems), sep="", end="")
    return any(rows.values())


sys.exit(main())

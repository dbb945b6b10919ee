"""mkdocs_hook.py: builds the manual from Markdown anywhere in the tree.

Pages link to each other by their paths in the tree, so that they also work on a
code host. This hook adds the pages outside docs/ and one page per public C
header to the site, and translates the links. It requires no build of QRES.
"""

import logging
import posixpath
import re
import sys
import tempfile
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File

sys.path.insert(0, str(Path(__file__).resolve().parent))
import c_headers

ROOT = Path(__file__).resolve().parent.parent.parent
OUTSIDE = ("CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "spec/*.md",
           "bench/results/*", "samples/README.md", "web/README.md")
C_INDEX = "reference/c-api.md"
# Navigation entries that become sections: their title, and the added pages in them.
SECTIONS = {C_INDEX: ("C API", "reference/c/"),
            "reference/specifications.md": ("Specifications", "spec/"),
            "concepts/benchmarks.md": ("Benchmarks", "bench/results/")}
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```|`[^`\n]*`|(!?\[((?:[^\]`]|`[^`]*`)*)\])\(([^)\s]+)\)",
    re.MULTILINE | re.DOTALL)

log = logging.getLogger("mkdocs.plugins.qres")
generated = tempfile.TemporaryDirectory(prefix="qres-manual-")


def added_pages() -> dict[str, str]:
    """Maps each file outside docs/ that the site shows to its path there."""
    paths = {"README.md": "index.md"}
    for pattern in OUTSIDE:
        for path in sorted(ROOT.glob(pattern)):
            name = path.relative_to(ROOT).as_posix()
            paths[name] = name
    for path in sorted((ROOT / "include").rglob("*.h")):
        name = path.relative_to(ROOT / "include").as_posix()
        if not name.startswith("internal/"):
            paths[f"include/{name}"] = f"reference/c/{name.removesuffix('.h')}.md"
    return paths


def slugify(title: str, separator: str) -> str:
    """Returns the anchor that code hosts give to a heading."""
    return re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", separator)


def expand(nav: Any) -> Any:
    """Lists the added pages in the navigation, below their index pages."""
    if isinstance(nav, list):
        return [expand(entry) for entry in nav]
    if isinstance(nav, dict):
        return {title: expand(entry) for title, entry in nav.items()}
    if nav not in SECTIONS:
        return nav
    title, prefix = SECTIONS[nav]
    return {title: [nav, *(path for path in added_pages().values()
                           if path.startswith(prefix) and path.endswith(".md"))]}


def on_config(config: Any) -> Any:
    config["nav"] = expand(config["nav"])
    config["mdx_configs"].setdefault("toc", {})["slugify"] = slugify
    return config


def on_files(files: Any, config: Any) -> Any:
    index = (ROOT / "docs" / C_INDEX).read_text("utf-8")
    for name, site_path in added_pages().items():
        source = ROOT / name
        if source.suffix == ".h":
            if f"/{name})" not in index:
                log.warning("docs/%s does not list %s", C_INDEX, name)
            page = c_headers.render(name.removeprefix("include/"),
                                    source.read_text("utf-8"))
            source = Path(generated.name, source.name).with_suffix(".md")
            source.write_text(page, "utf-8")
        file = File(site_path, str(ROOT), config["site_dir"],
                    config["use_directory_urls"])
        file.abs_src_path = str(source)
        files.append(file)
    return files


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    added = added_pages()
    here = page.file.src_uri
    origin = next((name for name, path in added.items() if path == here),
                  f"docs/{here}")

    def translate(match: re.Match[str]) -> str:
        label, text, target = match.groups()
        if not label or re.match(r"[a-z]+:|#", target):
            return match[0]
        name, hash_sign, anchor = target.partition("#")
        name = posixpath.normpath(posixpath.join(posixpath.dirname(origin), name))
        if not (ROOT / name).exists():
            log.warning("%s links to %s, which does not exist", origin, name)
        if name not in added and not name.startswith("docs/"):
            # Source files are not part of the site: show their path instead.
            return text if name in text else f"{text} (`{name}`)"
        there = posixpath.relpath(added.get(name, name.removeprefix("docs/")),
                                  posixpath.dirname(here) or ".")
        return f"{label}({there}{hash_sign}{anchor})"

    # Python-Markdown does not recognise a fence with words after its language.
    markdown = re.sub(r"^(```\w+) .*$", r"\1", markdown, flags=re.MULTILINE)
    return CODE_OR_LINK.sub(translate, markdown)

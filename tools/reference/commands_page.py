"""commands_page.py: generates the reference pages of qres, qresd and qres-sim.

Module: tools/reference. Each page is the program's manual page (`PROGRAM help
man`) converted to Markdown, so --help, man and the site share one source. Only
the roff that host/base/cli and the option tables use is supported; anything
else is an error.
"""

import re
import subprocess
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

PROGRAMS = ("qres", "qresd", "qres-sim")
WIDTH = 90
ESCAPES = {r"\-": "-", r"\e": "\\", r"\&": "", r"\(aq": "'", r"\(ga": "`",
           r"\fB": "", r"\fI": "", r"\fR": ""}
# The first column of the tables in these sections; others depend on their rows.
TERM_HEADINGS = {"EXIT STATUS": "Status", "SIGNALS": "Signal", "FILES": "Path"}
# Text that is set as code: quoted commands, options, URLs, paths, file extensions,
# environment variables, settings and placeholders with punctuation.
CODE = re.compile(r"""`[^`]*`
    | (?<![\w-]) (?: --[a-z][a-z-]* | -[a-z]\b | \$[A-Z_]+ | \[stream\ NAME\]
                   | [a-z]+(?:\[s\])?://[^\s,;)]*[^\s,;).]
                   | [~.]?/[\w./]*\w | \.[a-z]+\b | NAME\[\S*\.\.\. | %d\S*
                   | [\w.]+=[^\s;]*[\w%] | \w+_\w+ )""", re.VERBOSE)


@dataclass
class Block:
    """A heading (SH, SS), paragraph (PP), tagged paragraph (TP) or code (EX, nf)."""

    kind: str
    lines: list[str] = field(default_factory=list)


def unescape(roff: str) -> str:
    return re.sub(r"\\(?:\(..|f.|.)", lambda found: ESCAPES[found[0]], roff)


def convert_font_macro(macro: str, argument: str) -> str:
    """Sets the bold or italic part of a .B, .I, .BR or .IR line as code."""
    if len(macro) == 1:
        return f"`{argument}`"
    words = [word.strip('"') for word in re.findall(r'"[^"]*"|\S+', argument)]
    if words[0] in PROGRAMS:
        return f"[{words[0]}]({words[0]}.md)" + re.sub(r"\(\d\)", "", words[1])
    return "".join(word if i % 2 else f"`{word}`" for i, word in enumerate(words))


def parse(manual: str) -> list[Block]:
    blocks: list[Block] = []
    for line in manual.splitlines():
        macro, _, argument = line[1:].partition(" ")
        if not line.startswith("."):
            blocks[-1].lines.append(unescape(line))
        elif macro in ("SH", "SS"):
            blocks += [Block(macro, [unescape(argument)]), Block("PP")]
        elif macro in ("PP", "TP", "EX", "nf"):
            blocks.append(Block(macro))
        elif macro in ("EE", "fi", "br"):
            blocks.append(Block("PP"))
        elif macro in ("B", "I", "BR", "IR"):
            blocks[-1].lines.append(convert_font_macro(macro, unescape(argument)))
        elif macro != "TH":
            raise ValueError(f"unsupported roff request: {line}")
    return [block for block in blocks if block.lines]


def prose(lines: list[str]) -> str:
    return CODE.sub(lambda found: f"`{found[0].strip('`')}`", " ".join(lines))


def paragraph(lines: list[str]) -> str:
    # A line that starts with "- " would become a list item.
    text = prose(lines).replace(" - ", " `-` ")
    return textwrap.fill(text, WIDTH, break_long_words=False, break_on_hyphens=False)


def fenced(language: str, lines: list[str]) -> str:
    code = textwrap.dedent("\n".join(lines))
    return f"```{language}\n{code}\n```"


def table(heading: str, rows: list[tuple[str, str]]) -> str:
    lines = [f"| {heading} | Description |", "|---|---|"]
    for term, description in rows:
        # Inside code, GitHub and MkDocs disagree on how to escape a pipe.
        cells = (term.replace("|", "` or `"), description.replace("|", r"\|"))
        lines.append(f"| {cells[0]} | {cells[1].replace(' - ', ' `-` ')} |")
    return "\n".join(lines)


def convert_list(blocks: list[Block], section: str) -> str:
    """Converts consecutive tagged paragraphs to a table."""
    rows = [(block.lines[0] if block.lines[0].startswith("`")
             else f"`{block.lines[0]}`", prose(block.lines[1:])) for block in blocks]
    heading = "Option" if rows[0][0].startswith("`-") else "Term"
    return table(TERM_HEADINGS.get(section, heading), rows)


def convert(blocks: list[Block]) -> Iterator[str]:
    """Yields the Markdown blocks for consecutive blocks of the manual page."""
    section = ""
    pending: list[Block] = []
    for block in [*blocks, Block("end")]:
        is_item = block.kind == "TP"
        if pending and not (is_item and is_option(block) == is_option(pending[0])):
            yield convert_list(pending, section)
            pending = []
        if is_item:
            pending.append(block)
        elif block.kind == "SH":
            title = block.lines[0]
            if title.startswith("COMMANDS") and not section.startswith("COMMANDS"):
                yield "## Commands"
                yield from command_index(blocks)
            if title != "COMMANDS":
                yield f"## {section_title(block)}"
            section = title
        elif block.kind == "SS" and section == "OPTIONS":
            yield f"### {block.lines[0]}"
        elif block.kind == "SS":
            yield f"### {command_name(block)}"
            yield fenced("text", [block.lines[0].replace("[option", "[OPTION")])
        elif block.kind == "PP":
            yield paragraph(block.lines)
        elif block.kind != "end":
            yield fenced("sh" if block.kind == "EX" else "ini", block.lines)


def is_option(item: Block) -> bool:
    return item.lines[0].startswith("-")


def command_name(heading: Block) -> str:
    return heading.lines[0].split(" [")[0]


def section_title(heading: Block) -> str:
    return heading.lines[0].removeprefix("COMMANDS: ").capitalize()


def command_index(blocks: list[Block]) -> Iterator[str]:
    """Yields a table for each section, with a link and a summary per command."""
    rows: list[tuple[str, str]] = []
    heading = ""
    for i, block in enumerate(blocks):
        if block.kind == "SH":
            if rows:
                yield table(heading, rows)
            rows = []
            heading = "Command" if block.lines == ["COMMANDS"] else section_title(block)
        elif block.kind == "SS":
            name = command_name(block)
            rows.append((f"[`{name}`](#{name.replace(' ', '-')})",
                         prose(blocks[i + 1].lines)))


def make_page(program: str, manual: str) -> str:
    blocks = parse(manual)
    start = blocks.index(Block("SH", ["DESCRIPTION"]))
    summary = blocks[1].lines[0].split(" - ")[1]
    topic = " all" if program == "qresd" else ""
    parts = [f"# {program}",
             paragraph([f"Command-line reference for `{program}`, the {summary}.",
                        f"`man {program}` and `{program} --help{topic}` contain the",
                        "same information."])]
    if Block("SH", ["OPTIONS"]) in blocks:
        synopsis = [" ".join(block.lines).replace("`", "") for block in blocks[3:start]]
        parts.append(fenced("text", synopsis))
    return "\n\n".join([*parts, *convert(blocks[start:])])


def pages(root: Path, build: Path) -> dict[str, str]:
    return {f"{program}.md": make_page(program, subprocess.check_output(
                [build / program, "help", "man"], cwd=root, text=True))
            for program in PROGRAMS}

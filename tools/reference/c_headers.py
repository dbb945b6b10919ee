"""c_headers.py: renders a public C header as a page of the manual."""

import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass

COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
TOKEN = re.compile(r"/\*.*?\*/|\"(?:\\.|[^\"\\])*\"|'(?:\\.|[^'\\])*'|[{};]",
                   re.DOTALL)
DIRECTIVE = re.compile(r"#(?:/\*.*?\*/|\\\n|[^\n])*", re.DOTALL)
TRAILING_COMMENT = re.compile(r"[ \t]*/\*.*?\*/", re.DOTALL)
SECTION = re.compile(r"/\* -{3,} (.*?) -* ?\*/")
LINKAGE = re.compile(r'#ifdef __cplusplus\n(?:extern "C" \{|\})\n#endif\n'
                     r"|#ifdef __GNUC__\n#pragma GCC visibility.*\n#endif\n")
GUARD = re.compile(r"#ifndef (\w+)\n#define \1\n(.*)#endif\s*\Z", re.DOTALL)
ATTRIBUTE = re.compile(r"\b(?:QRES_API|QRES_MUST_CHECK)\s+")


@dataclass
class Declaration:
    code: str
    comment: str  # the comment above it, without delimiters
    name: str  # of a function, struct or enumeration; otherwise empty


def comment_text(comment: str) -> str:
    lines = comment[2:-2].split("\n")
    return "\n".join(re.sub(r"^ *\*(?: |$)", "", line) for line in lines).strip()


def declaration_end(source: str, start: int) -> tuple[int, str]:
    """Returns where a declaration ends, and its code without a function body."""
    depth = body = 0
    for token in TOKEN.finditer(source, start):
        if token[0] == "{":
            body = body if depth else token.start()
            depth += 1
        elif token[0] == "}":
            depth -= 1
            head = source[start:body].rstrip()
            if depth == 0 and head.endswith(")"):
                return token.end(), head + ";"
        elif token[0] == ";" and depth == 0:
            trailing = TRAILING_COMMENT.match(source, token.end())
            end = trailing.end() if trailing else token.end()
            return end, source[start:end]
    raise ValueError(f"unterminated declaration: {source[start:start + 60]!r}")


def declared_name(code: str) -> str:
    code = COMMENT.sub("", code)
    found = re.match(r"((?:struct|union|enum) \w+) \{", code)
    if not found and not code.startswith(("#", "typedef")):
        found = re.match(r"[^{(]*\b(qres_\w+)\(", code)
    return found[1] if found else ""


def parse(source: str) -> Iterator[Declaration | str]:
    """Yields the declarations of a header, and its section titles."""
    at, comment = 0, ""
    while at < len(source):
        if source[at].isspace():
            at += 1
        elif found := SECTION.match(source, at):
            yield found[1][0].upper() + found[1][1:]
            at = found.end()
        elif found := COMMENT.match(source, at):
            comment = f"{comment}\n\n{comment_text(found[0])}".strip()
            at = found.end()
        else:
            found = DIRECTIVE.match(source, at)
            at, code = (found.end(), found[0]) if found else \
                declaration_end(source, at)
            yield Declaration(code, comment, declared_name(code))
            comment = ""


def prose(comment: str) -> str:
    """Converts a comment to Markdown; indented paragraphs keep their layout."""
    paragraphs = []
    for paragraph in comment.split("\n\n"):
        if re.search(r"^  ", paragraph, re.MULTILINE):
            paragraphs.append(f"```text\n{textwrap.dedent(paragraph)}\n```")
        else:
            pieces = re.split(r"(`[^`]*`)", " ".join(paragraph.split()))
            pieces[::2] = [re.sub(r"([*_\[\]\\])", r"\\\1", piece)
                           .replace("<", "&lt;") for piece in pieces[::2]]
            paragraphs.append("".join(pieces))
    return "\n\n".join(paragraphs)


def prototype(code: str) -> str:
    """Removes export attributes from a function and aligns its parameters."""
    head, _, rest = " ".join(ATTRIBUTE.sub("", code).split()).partition("(")
    if len(head) + len(rest) < 80:
        return f"{head}({rest}"
    return f"{head}(\n    " + re.sub(r", (?![^(]*\)[^;])", ",\n    ", rest)


def render(name: str, source: str) -> str:
    """Returns the Markdown page of the header that is included as `name`."""
    opening = COMMENT.match(source)
    guarded = GUARD.search(source)
    if not opening or not guarded:
        raise ValueError(f"{name}: expected an opening comment and an include guard")
    summary = comment_text(opening[0]).partition(": ")[2]
    blocks = [f"# {name}", prose(summary[0].upper() + summary[1:])]
    level, is_unnamed = "##", False
    body = re.sub(r"^// (.*)$", r"/* \1 */", guarded[2], flags=re.MULTILINE)
    body = body.partition("/* ---- implementation")[0]
    for item in parse(LINKAGE.sub("", body)):
        if isinstance(item, str):
            blocks.append(f"## {item}")
            level, is_unnamed = "###", False
        elif item.code.startswith("#include"):
            continue
        elif item.name:
            code = prototype(item.code) if " " not in item.name else item.code
            blocks += [f"{level} `{item.name}`", f"```c\n{code}\n```",
                       prose(item.comment)]
            is_unnamed = False
        elif is_unnamed and not item.comment:
            blocks[-1] = f"{blocks[-1].removesuffix('```')}{item.code}\n```"
        else:
            blocks += [prose(item.comment), f"```c\n{item.code}\n```"]
            is_unnamed = True
    return "\n\n".join(filter(None, blocks)) + "\n"

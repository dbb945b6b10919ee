"""python_page.py: generates the Python API reference from docstrings.

Module: reference. The sources are parsed, not imported, so the package need not
be built. Docstrings use Google-style Args, Returns, Raises and Attributes
sections.
"""

import ast
import re
import textwrap
from collections.abc import Iterator
from pathlib import Path

Definition = ast.FunctionDef | ast.ClassDef

INTRODUCTION = """\
# Python API

This page lists the functions, classes and exceptions of the `qres` package. To get
started, see [Use Python](../tutorials/use-python.md); for type mappings, see
[Data frames](../guides/dataframes.md).

Calls into the C library release the GIL and can be interrupted with Ctrl-C.
`qres.compress_adaptive` and `qres.decompress_adaptive` are aliases of `qres.compress`
and `qres.decompress`. `qres.__version__` is the version as a string."""

ALIASES = {"compress_adaptive", "decompress_adaptive"}
# Public classes that `qres` does not export directly, by section of the page.
SUBMODULE_CLASSES = {"logical.Logical": "Classes", "codec.Qres": "Zarr codecs",
                     "zarr3.Qres": "Zarr codecs"}
# Methods that only Zarr or the package itself calls.
INTERNAL_METHODS = {"to_columns", "from_dict", "to_dict", "pack",
                    "compute_encoded_size"}
SPECIAL_METHODS = {"__getitem__", "__len__", "__iter__", "__contains__",
                   "__arrow_c_stream__"}
TABLE_HEADERS = {"Args": "Parameter | Description", "Raises": "Exception | Raised when",
                 "Attributes": "Attribute | Description"}
SECTION = re.compile(r"^(Args|Returns|Raises|Attributes):\n", re.MULTILINE)
ENTRY = re.compile(r"^(\w+): (.*(?:\n +.*)*)", re.MULTILINE)
WIDTH = 88


def parse(root: Path, module: str) -> ast.Module:
    return ast.parse((root / f"bindings/python/qres/{module}.py").read_text("utf-8"))


def find_definition(root: Path, module: str, name: str) -> Definition:
    return next(node for node in parse(root, module).body
                if isinstance(node, Definition) and node.name == name)


def public_names(root: Path) -> Iterator[tuple[str, str, Definition]]:
    """Yields the section, the qualified name and the definition of each name."""
    body = parse(root, "__init__").body
    origins = {alias.asname or alias.name: (node.module or "", alias.name)
               for node in ast.walk(parse(root, "__init__"))
               if isinstance(node, ast.ImportFrom)
               for alias in node.names}
    exported = next(ast.literal_eval(node.value) for node in body
                    if isinstance(node, ast.Assign)
                    and ast.unparse(node.targets[0]) == "__all__")
    for name in sorted(set(exported) - ALIASES):
        module, original = origins[name]
        node = find_definition(root, module, original)
        yield ("Exceptions and warnings" if module == "errors" else
               "Classes" if isinstance(node, ast.ClassDef) else "Functions",
               f"qres.{name}", node)
    for path, section in SUBMODULE_CLASSES.items():
        module, name = path.split(".")
        yield section, f"qres.{path}", find_definition(root, module, name)


def format_signature(name: str, node: ast.FunctionDef) -> str:
    """Returns the call signature, with defaults but without annotations."""
    arguments = node.args
    arguments.args = [one for one in arguments.args if one.arg != "self"]
    for argument in arguments.args + arguments.kwonlyargs:
        argument.annotation = None
    text = textwrap.fill(f"{name}({ast.unparse(arguments)})", WIDTH,
                         subsequent_indent=" " * (len(name) + 1))
    return f"```text\n{text}\n```"


def format_docstring(name: str, node: Definition) -> Iterator[str]:
    """Yields Markdown blocks; fails if the docstring or a parameter is missing."""
    text = ast.get_docstring(node)
    if not text:
        raise SystemExit(f"python_page.py: {name} has no docstring")
    if isinstance(node, ast.FunctionDef):
        for argument in node.args.args + node.args.kwonlyargs:
            if argument.arg != "self" and not re.search(rf"\b{argument.arg}\b", text):
                raise SystemExit(f"python_page.py: {name} does not document its "
                                 f"parameter {argument.arg}")
    description, *sections = SECTION.split(text)
    for paragraph in description.strip().split("\n\n"):
        yield (f"```text\n{textwrap.dedent(paragraph)}\n```"
               if paragraph.startswith(" ") else paragraph)
    for title, indented in zip(sections[::2], sections[1::2], strict=True):
        body = textwrap.dedent(indented).strip()
        if title == "Returns":
            yield f"**Returns:** {body}"
        else:
            yield f"| {TABLE_HEADERS[title]} |\n|---|---|\n" + "\n".join(
                f"| `{key}` | {' '.join(value.split())} |"
                for key, value in ENTRY.findall(body))


def format_methods(owner: ast.ClassDef) -> Iterator[str]:
    # A later definition replaces the overloads that precede it.
    methods = {node.name: node for node in owner.body
               if isinstance(node, ast.FunctionDef)}
    for name, node in methods.items():
        if name in INTERNAL_METHODS or (name[0] == "_" and name not in SPECIAL_METHODS):
            continue
        title = f"{owner.name}.{name}"
        yield f"#### `{title}`"
        if "property" not in map(ast.unparse, node.decorator_list):
            yield format_signature(title, node)
        yield from format_docstring(title, node)


def format_definition(section: str, name: str, node: Definition) -> Iterator[str]:
    yield f"### `{name}`"
    if isinstance(node, ast.FunctionDef):
        yield format_signature(name, node)
    yield from format_docstring(name, node)
    if isinstance(node, ast.ClassDef):
        if section == "Exceptions and warnings":
            yield "Derived from " + " and ".join(
                f"`{ast.unparse(base)}`" for base in node.bases) + "."
        yield from format_methods(node)


def pages(root: Path, build: Path) -> dict[str, str]:
    """Returns python-api.md."""
    sections: dict[str, list[str]] = {
        "Functions": [], "Classes": [], "Zarr codecs": [],
        "Exceptions and warnings": []}
    for section, name, node in public_names(root):
        sections[section] += format_definition(section, name, node)
    blocks = [INTRODUCTION]
    for section, content in sections.items():
        blocks += [f"## {section}", *content]
    return {"python-api.md": "\n\n".join(blocks)}

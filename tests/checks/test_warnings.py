#!/usr/bin/env python3
"""test_warnings.py: no warning of the file tools excuses a wrong result.

Usage: test_warnings.py [--list [TREE]]. An operation that would skip, drop, guess
or double rows or values must fail, unless an option asked for that.

A warning is a call that shows a message and lets the operation continue. Its text
is the call's string literals or, if it has none, those of the function around it.
Functions that word a warning for a caller are checked too, and so are the warnings
in the expected output of the command tests. --list prints and counts the calls.
"""

import ast
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tests" / "support")]

import tap  # noqa: E402
import tree  # noqa: E402

FILE_TOOLS = ("host/text", "host/table", "host/file", "apps/qres", "bindings")
OTHER_PRODUCTS = re.compile(
    r"/(tests|bench|uplink|sim)/|/(swarm|cert|model|node|privacy|proof|gene|neuron"
    r"|stream_|uplink|packets|telemetry|backup|check|query|flower|projec"
    r"|block_sums|home_assistant|local_arrays|trainer|weights)[^/]*$"
)
LOSS = re.compile(
    r"\b(skip(ped|s)|drop(ped|s)|omit(ted|s)|ignored|left out|lost|guess\w*|assumed?"
    r"|twice|doubled|duplicate rows|(as|to|are|is|be|now) nulls?|parsed as"
    r"|only the first|not (stored|converted|read))\b"
)
# Phrases of the messages that may use those words, with the reason.
ALLOWED = {
    "skipped %llu %srow": "--partial asks for it",
    "omitted %u text column": "--npy asks for an array of numbers",
    "text columns omitted from the array": "QRES_NPY asks for an array of numbers",
    "%s: skipped: %s": "compress -r names an entry that holds no table",
    "new rows, because they are already stored": "the file has these rows",
    "all input files were skipped": "the command fails",
    "their order and unused ones are not stored": "metadata of categories",
    "the attribute of type is not stored": "metadata of a frame",
    "the frequency is not stored": "metadata of an index",
}

C_SINK = re.compile(r"\b(\w*_notice(?:_options)?|dataset_warn|duck_warn|say)\(")
C_ERROR = re.compile(r"\b(?:fault_\w+|say_usage|\w*_incomplete)\(")
C_FUNCTION = re.compile(r"^\w[^;{}]*?(\w+)\([^;{}]*\{$.*?^\}", re.MULTILINE | re.DOTALL)
C_STRING = re.compile(r'"((?:\\.|[^"\\\n])*)"')
C_TOKEN = re.compile(r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+'|[()]''')
PYTHON_SINKS = {"notify", "warn"}


class Message(NamedTuple):
    path: Path
    line: int
    text: str
    is_call: bool  # otherwise a function that words a warning


def call_end(code: str, start: int) -> int:
    """The position after the call that begins at `start`."""
    depth = 0
    for token in C_TOKEN.finditer(code, start):
        depth += (token[0] == "(") - (token[0] == ")")
        if token[0] == ")" and depth == 0:
            return token.end()
    return len(code)


def c_text(code: str) -> str:
    """The string literals of some code, without those of its errors."""
    while error := C_ERROR.search(code):
        code = code[: error.start()] + code[call_end(code, error.start()) :]
    return " ".join(C_STRING.findall(re.sub(r'"\s+"', "", code)))


def has_words(text: str) -> bool:
    return bool(re.search(r"[a-z]{2} +[a-z]{2}", text.replace("warning", "")))


def c_messages(path: Path) -> Iterator[Message]:
    code = tree.bare(tree.text(path), keep_strings=True)
    for function in C_FUNCTION.finditer(code):
        body = code.index("{", function.start())
        calls = []
        for sink in C_SINK.finditer(code, body, function.end()):
            text = c_text(code[sink.start() : call_end(code, sink.start())])
            if sink[1] != "say" or "warning" in text or LOSS.search(text):
                calls.append((sink.start(), text))
        for start, text in calls:
            shown = text if has_words(text) else c_text(function[0])
            yield Message(path, code.count("\n", 0, start) + 1, shown, True)
        if not calls and "warn" in function[1]:
            line = code.count("\n", 0, function.start()) + 1
            yield Message(path, line, c_text(function[0]), False)


def python_text(node: ast.AST) -> str:
    """The string literals below a node, without docstrings and errors."""
    if isinstance(node, ast.Constant):
        return node.value if isinstance(node.value, str) else ""
    is_docstring = isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
    if is_docstring or isinstance(node, ast.Raise):
        return ""
    return " ".join(filter(None, map(python_text, ast.iter_child_nodes(node))))


def python_messages(path: Path) -> Iterator[Message]:
    found = {}
    for function in ast.walk(ast.parse(tree.text(path))):
        if not isinstance(function, ast.FunctionDef):
            continue
        for call in ast.walk(function):
            if (
                isinstance(call, ast.Call)
                and ast.unparse(call.func).split(".")[-1] in PYTHON_SINKS
            ):
                text = python_text(call)
                found[call.lineno] = text if has_words(text) else python_text(function)
    for line, text in sorted(found.items()):
        yield Message(path, line, re.sub(r"\s+", " ", text), True)


def messages(root: Path) -> Iterator[Message]:
    for directory in FILE_TOOLS:
        for path in tree.files(root / directory, ".c", ".py"):
            if not OTHER_PRODUCTS.search(f"/{path.relative_to(root).as_posix()}"):
                read = c_messages if path.suffix == ".c" else python_messages
                yield from read(path)


def excuses(found):
    return [
        f"{message.path}:{message.line}: {message.text}"
        for message in found
        if LOSS.search(message.text)
        and not any(phrase in message.text for phrase in ALLOWED)
    ]


def no_warning_in_the_source_excuses_a_loss(_):
    found = list(messages(ROOT))
    assert not excuses(found), "\n".join(excuses(found))
    for phrase in ALLOWED:
        assert any(phrase in message.text for message in found), f"unused: {phrase}"


def no_warning_of_a_command_test_excuses_a_loss(_):
    found = [
        Message(path, number, line, True)
        for path in sorted((ROOT / "tests" / "cli").glob("*.test"))
        for number, line in enumerate(path.read_text(errors="replace").split("\n"), 1)
        if re.match(r"qres: .*warning: ", line)
        and not OTHER_PRODUCTS.search(f"/{path.name}")
    ]
    assert found
    assert not excuses(found), "\n".join(excuses(found))


def planted_warnings_are_found(directory):
    module = directory / "host" / "file"
    module.mkdir(parents=True)
    (module / "a.c").write_text(
        "static int check(int rows) {\n"
        '    files_notice(file, "dropped " "some rows");\n'
        '    (void)snprintf(text, size, "the zone is assumed");\n'
        "    files_notice(file, text);\n"
        '    files_notice(file, "the column is text");\n'
        '    return fault_set(fault, QRES_E_DATA, "rows would be lost");\n'
        "}\n"
    )
    (module / "b.py").write_text('def check(n):\n    notify(f"skipped {n} rows")\n')
    places = [line.split(": ")[0] for line in excuses(messages(directory))]
    assert places == [f"{module}/{place}" for place in ("a.c:2", "a.c:4", "b.py:2")]


if sys.argv[1:2] == ["--list"]:
    base = Path(sys.argv[2]).resolve() if sys.argv[2:] else ROOT
    calls = [message for message in messages(base) if message.is_call]
    for call in calls:
        print(f"{call.path.relative_to(base)}:{call.line}: {call.text}")
    print(f"{len(calls)} warnings")
else:
    cases = [
        no_warning_in_the_source_excuses_a_loss,
        no_warning_of_a_command_test_excuses_a_loss,
        planted_warnings_are_found,
    ]
    sys.exit(tap.run(cases, sys.argv[1:], fixture=tap.temporary_directory))

"""python_rules.py: applies the comparison rules to a release's Python tests.

`rewrite` makes a test import this module and call its other functions. They report
each difference on standard output, before the TAP row of its case.
"""

import ast
import os
import pickle
import re
import sys
import tempfile
import traceback
import unittest
import warnings
import zlib
from collections import Counter
from contextlib import contextmanager
from functools import cache
from pathlib import Path

DIFFERENCE = "# difference: "
NEW_NOTICE = "# a Notice has new wording"
RAISED_NOTICE = r"except \S*Notice|assertRaises\w*\(\S*Notice|raises\(Exception"
executions, unequal, expected_notices = Counter(), [], []


def call(function, *arguments):
    return ast.Call(ast.Name(f"python_rules.{function}"), [
        x if isinstance(x, ast.AST) else ast.Constant(x) for x in arguments], [])


def within(context, body):
    return ast.With([ast.withitem(context)], body, lineno=0)


class Conditions(ast.NodeTransformer):
    def visit_Compare(self, node):
        if isinstance(node.ops[0], ast.Lt) and re.search(
                "st_size|getsize", ast.unparse(node)):
            return ast.Constant(True)
        self.generic_visit(node)
        function = {ast.In: "contains", ast.Eq: "equal"}.get(type(node.ops[0]))
        if function and len(node.ops) == 1:
            return call(function, node.left, *node.comparators)
        return node

    def visit_UnaryOp(self, node):
        return node  # tolerance would make a negated condition stricter


class Assertions(ast.NodeTransformer):
    def visit_Assert(self, node):
        node.test = Conditions().visit(node.test)
        return node

    def visit_ExceptHandler(self, node):
        if re.search("not ok|format_exc", ast.unparse(node)):  # in a TAP runner
            node.body.insert(0, ast.Expr(call("report", "stopped")))
        return self.generic_visit(node)

    def visit_FunctionDef(self, node):
        if re.search(RAISED_NOTICE, ast.unparse(node)):
            node.body = [within(call("raising_notices"), node.body)]
        return self.generic_visit(node)


def as_steps(body, caught="Exception"):
    """Lets a case continue after a failure, which would otherwise hide later ones."""
    for index, node in enumerate(body):
        place = f"{node.lineno} {ast.unparse(node).splitlines()[0][:70]}"
        if isinstance(node, ast.For | ast.If):
            as_steps(node.body, caught)
            as_steps(node.orelse, caught)
        elif isinstance(node, ast.With) and "AssertionError" not in place:
            as_steps(node.body, "AssertionError")  # it may expect any other type
        body[index] = within(call("step", place, ast.Name(caught)), [node])


def rewrite(source):
    module = ast.parse(source)
    for node in module.body:
        if isinstance(node, ast.FunctionDef) and node.name.startswith("test_"):
            as_steps(node.body)
    start = next((index for index, node in enumerate(module.body)
                  if not isinstance(node, ast.Expr)
                  and getattr(node, "module", "") != "__future__"), 0)
    module.body[start:start] = ast.parse(
        f"import sys; sys.path.append({str(Path(__file__).parent)!r})\n"
        "import python_rules; python_rules.install()").body
    return ast.unparse(Assertions().visit(module))


@cache
def wording():
    return pickle.loads(Path(os.environ["PREVIOUS_WORDING"]).read_bytes())


def contains(part, whole):
    if part in whole:
        return True
    # Compressed bytes can spell a new phrase by chance, so they are never a message.
    if isinstance(part, bytes) and isinstance(whole, bytes) and b"\0" not in whole:
        part, whole = part.decode("latin-1"), whole.decode("latin-1")
    return (isinstance(whole, str) and whole != ""
            and wording().has_changed(part, whole))


def is_reworded(actual, expected):
    if type(actual) is type(expected) is str:
        return actual == expected or wording().is_reworded(expected, actual)
    if type(actual) is type(expected) and isinstance(actual, list | tuple):
        return len(actual) == len(expected) and all(map(is_reworded, actual, expected))
    return (actual == expected) is True


def equal(actual, expected):
    result = actual == expected
    if result is False and is_reworded(actual, expected):
        return True
    is_false = result is False or (getattr(result, "shape", None) == () and not result)
    unequal[:] = [actual] if is_false else []
    return result


def outcome(error):
    """The type of an exception, and the value that made an assertion fail."""
    text = ""
    if isinstance(error, AssertionError):
        source = traceback.extract_tb(error.__traceback__)[-1].line
        if not source.startswith("assert "):
            text = str(error)
        elif unequal and "python_rules.equal" in source:
            value = unequal[0]
            if isinstance(value, dict) and all(isinstance(key, Path) for key in value):
                # The order and the temporary files of a directory vary by run.
                value = sorted(str(path) for path in value if "/." not in str(path))
            text = repr(sorted(map(repr, value)) if isinstance(value, set) else value)
        else:
            text = source.replace("python_rules.", "")
    elif hasattr(error, "returncode"):
        text = f"exit code {error.returncode}"
    text = re.sub(rf"{re.escape(tempfile.gettempdir())}/\w+|0x[0-9a-f]{{8,}}", "~",
                  " ".join(text.split()))
    if len(text) > 80:
        text = f"{text[:70]}... {zlib.crc32(ascii(text).encode()):08x}"
    return f"{type(error).__name__} {text}".strip()


def report(place):
    error = sys.exception()
    traceback.print_exception(error, file=sys.__stderr__)
    print(f"\n{DIFFERENCE}{place} -> {outcome(error)}", file=sys.__stdout__, flush=True)


@contextmanager
def step(place, caught):
    executions[place] += 1
    try:
        yield
    except unittest.SkipTest:
        raise
    except caught:
        count = executions[place]
        report(place + (f" (pass {count})" if count > 1 else ""))


@contextmanager
def raising_notices():
    """For a case that catches a Notice. Others ignore the filter `error` for it."""
    expected_notices.append(True)
    try:
        yield
    finally:
        expected_notices.pop()


def warn(message, category=None, stacklevel=1, *rest, original=warnings.warn, **named):
    is_notice = getattr(category, "__name__", "") == "Notice"
    if is_notice and wording().is_new(str(message)):
        if os.environ.get("PREVIOUS_HIDE_NEW_NOTICES"):
            return
        print(f"\n{NEW_NOTICE}", file=sys.__stdout__, flush=True)
    try:
        original(message, category, stacklevel + 1, *rest, **named)
    except Warning:
        if expected_notices or not is_notice:
            raise


def install():
    def without_pattern(method):
        return lambda self, kind, _, *rest, **named: method(self, kind, *rest, **named)

    warnings.warn = warn
    case = unittest.TestCase
    case.assertRaisesRegex = without_pattern(case.assertRaises)
    case.assertWarnsRegex = without_pattern(case.assertWarns)


def read_results(done):
    """Returns the differences of each case that a finished script has run."""
    cases, pending, status = {}, [], 0
    for line in done.stdout.splitlines():
        if line.startswith(DIFFERENCE):
            pending.append(line.removeprefix(DIFFERENCE))
        elif row := re.fullmatch(r"(not )?ok \d+ - (.*)", line):
            if row[1]:
                status, pending = 1, pending or ["failed"]
            elif re.search("# SKIP (?!not applicable)", line):
                pending.append("skipped")
            cases.setdefault(row[2], []).extend(pending)
            pending = []
    if done.returncode != status or not cases:
        pending.append(f"exit code {done.returncode} after {len(cases)} cases")
    return {**cases, "script": pending}

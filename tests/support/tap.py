"""tap.py: runs test cases and prints their results as TAP.

    def stores_a_row(directory): ...

    sys.exit(tap.run([stores_a_row], sys.argv[2:], fixture=tap.temporary_directory))

A case fails by raising any exception, and is skipped by raising `Skip`. Its duration
is a comment below its row, so that the row contains only the name.
"""

from __future__ import annotations

import tempfile
import time
import traceback
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from typing import Any, NamedTuple
from unittest import SkipTest as Skip

FAILURE_LINES_MAX = 40
FAILURE_COLUMNS_MAX = 200

Function = Callable[..., object]
Case = Function | tuple[str, Function]
Fixture = Callable[[], AbstractContextManager[Any]]


class Result(NamedTuple):
    seconds: float
    failure: str | None = None
    skip_reason: str | None = None


@contextmanager
def temporary_directory() -> Iterator[Path]:
    """A fixture. The children of a killed process may write while it is deleted."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
        yield Path(name)


def shorten(text: str) -> list[str]:
    """The beginning and the end of a text, within one screen."""
    width, half = FAILURE_COLUMNS_MAX, FAILURE_LINES_MAX // 2
    lines = [
        line[start : start + width]
        for line in text.splitlines()
        for start in range(0, len(line), width)
    ]
    if len(lines) > FAILURE_LINES_MAX:
        omitted = len(lines) - 2 * half + 1
        lines[half - 1 : -half] = [f"[{omitted} lines omitted]"]
    return lines


def comment(text: str) -> None:
    """Prints comment lines with one write, because cases may run in parallel."""
    text = text.encode("ascii", "backslashreplace").decode()
    print("".join(f"# {line}\n" for line in shorten(text)), end="", flush=True)


def run_case(function: Function, fixture: Fixture | None) -> Result:
    start = time.monotonic()
    try:
        with ExitStack() as stack:
            function(*([stack.enter_context(fixture())] if fixture else []))
    except Skip as reason:
        return Result(time.monotonic() - start, skip_reason=str(reason))
    except Exception as error:
        own_frame = error.__traceback__
        lines = traceback.format_exception(type(error), error, own_frame.tb_next)
        return Result(time.monotonic() - start, failure="".join(lines))
    return Result(time.monotonic() - start)


def run_until_failure(
    functions: Iterable[Function], fixture: Fixture | None
) -> Iterator[Result]:
    has_failed = False
    for function in functions:
        if has_failed:
            yield Result(0, failure="not run: it requires a case that failed")
        else:
            result = run_case(function, fixture)
            has_failed = result.failure is not None
            yield result


def select(
    cases: Iterable[Case], names: Sequence[str], dependent: bool
) -> list[tuple[str, Function]]:
    named = [
        case if isinstance(case, tuple) else (case.__name__, case) for case in cases
    ]
    known = [name for name, _ in named]
    for name in names:
        if name not in known:
            raise SystemExit(f"unknown case '{name}'; expected: {', '.join(known)}")
    if not names:
        return named
    if dependent:
        return named[: 1 + max(map(known.index, names))]
    return [case for case in named if case[0] in names]


def report(number: int, name: str, result: Result) -> None:
    verdict = "ok" if result.failure is None else "not ok"
    directive = "" if result.skip_reason is None else f" # SKIP {result.skip_reason}"
    print(f"{verdict} {number} - {name}{directive}\n", end="")
    if result.failure is not None:
        comment(result.failure)
    comment(f"{result.seconds:.1f} s")


def run(
    cases: Iterable[Case],
    names: Sequence[str] = (),
    *,
    fixture: Fixture | None = None,
    parallel: int = 1,
    dependent: bool = False,
) -> int:
    """Prints the plan and one row per case. Returns the exit status.

    cases      functions, or pairs of a name and a function
    names      the cases to run; all if it is empty
    fixture    returns a context manager for each case, whose value is the argument
               of the case; without it, cases have no argument
    parallel   the number of threads, for cases that mostly wait
    dependent  each case requires the state that the previous ones leave, so they
               run in order, also before a named case, and stop at a failure
    """
    assert parallel == 1 or not dependent
    selected = select(cases, names, dependent)
    functions = [function for _, function in selected]
    print(f"1..{len(selected)}", flush=True)
    status = 0
    pool = ThreadPoolExecutor(parallel)
    try:
        if dependent:
            results = run_until_failure(functions, fixture)
        else:
            apply = pool.map if parallel > 1 else map
            results = apply(lambda function: run_case(function, fixture), functions)
        for index, result in enumerate(results):
            report(index + 1, selected[index][0], result)
            status |= result.failure is not None
    finally:
        pool.shutdown(cancel_futures=True)
    return status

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
from contextlib import AbstractContextManager, contextmanager, nullcontext
from itertools import chain
from pathlib import Path
from typing import Any, NamedTuple
from unittest import SkipTest as Skip

FAILURE_LINES_MAX = 40
FAILURE_COLUMNS_MAX = 200

Function = Callable[..., object]
Case = Function | tuple[str, Function]
Fixture = Callable[[], AbstractContextManager[Any]]


class Chain(NamedTuple):
    """Cases that run in order on one value of `fixture`, and stop at a failure.

    Each requires the state that the previous ones leave, so selecting a case also
    selects those. The first case includes the setup, and the last one the cleanup.
    """

    fixture: Fixture | None
    cases: Sequence[Case]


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


def run_case(function: Callable[[], object]) -> Result:
    start = time.monotonic()
    try:
        function()
    except Skip as reason:
        return Result(time.monotonic() - start, skip_reason=str(reason))
    except Exception:
        return Result(time.monotonic() - start, failure=traceback.format_exc())
    return Result(time.monotonic() - start)


def run_chain(
    fixture: Fixture | None, functions: Sequence[Function]
) -> Iterator[Result]:
    def steps() -> Iterator[None]:
        with fixture() if fixture else nullcontext() as value:
            for index, function in enumerate(functions):
                if index > 0:
                    yield
                function(*([value] if fixture else []))
        yield

    step = steps().__next__
    result = Result(0)
    for _ in functions:
        if result.failure is not None:
            result = Result(0, failure="not run: it requires a case that failed")
        elif result.skip_reason is None:
            result = run_case(step)
        yield result


def select(
    cases: Iterable[Case | Chain], names: Sequence[str], fixture: Fixture | None
) -> list[tuple[Fixture | None, list[tuple[str, Function]]]]:
    """Returns the fixture and the named cases of each chain that has to run."""
    selected, known = [], []
    for each in cases:
        own, members = each if isinstance(each, Chain) else (fixture, [each])
        named = [c if isinstance(c, tuple) else (c.__name__, c) for c in members]
        known += [name for name, _ in named]
        while names and named and named[-1][0] not in names:
            named.pop()
        if named:
            selected.append((own, named))
    for name in names:
        if name not in known:
            raise SystemExit(f"unknown case '{name}'; expected: {', '.join(known)}")
    return selected


def report(number: int, name: str, result: Result) -> None:
    verdict = "ok" if result.failure is None else "not ok"
    directive = "" if result.skip_reason is None else f" # SKIP {result.skip_reason}"
    # A parallel case or a child process may be in the middle of a line.
    print(f"\n{verdict} {number} - {name}{directive}\n", end="")
    if result.failure is not None:
        comment(result.failure)
    comment(f"{result.seconds:.1f} s")


def run(
    cases: Iterable[Case | Chain],
    names: Sequence[str] = (),
    *,
    fixture: Fixture | None = None,
    parallel: int = 1,
    dependent: bool = False,
) -> int:
    """Prints the plan and one row per case. Returns the exit status.

    cases      functions, pairs of a name and a function, or chains of these
    names      the cases to run; all if it is empty
    fixture    returns a context manager for each case outside a chain, whose value
               is the argument of the case; without it, those cases have no argument
    parallel   the number of threads, for cases that mostly wait
    dependent  all cases are one `Chain` with that fixture
    """
    if dependent:
        cases = [Chain(fixture, list(cases))]
    chains = select(cases, names, fixture)
    rows = [name for _, named in chains for name, _ in named]
    print(f"1..{len(rows)}", flush=True)
    runs = [run_chain(own, [case for _, case in named]) for own, named in chains]
    status = 0
    pool = ThreadPoolExecutor(parallel)
    try:
        results = chain.from_iterable(pool.map(list, runs) if parallel > 1 else runs)
        for index, result in enumerate(results):
            report(index + 1, rows[index], result)
            status |= result.failure is not None
    finally:
        pool.shutdown(cancel_futures=True)
    return status

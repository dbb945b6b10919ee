"""array_calls.py: calls that compress and restore arrays, with little overhead.

Creating the C structs and callbacks takes longer than decoding a short array, so they
are reused. Without a progress function, only long calls return to Python, for Ctrl-C
and the progress line.
"""

from typing import Any, Optional

from ._native import ffi, lib
from .calls import (
    PROCESSORS,
    Calls,
    Line,
    Progress,
    check_count,
    text_of,
    usual_progress,
)
from .errors import make_error


class ArrayCall:
    """The state of one call at a time."""

    def __init__(self) -> None:
        self.what = ""
        self.progress: Optional[Progress] = None
        self.threads: Optional[int] = None
        self.line: Optional[Line] = None
        self.calls = Calls(self.what, self.report)
        self.native = ffi.new(
            "struct array_call *",
            {
                "progress": lib.on_progress,
                "context": self.calls.handle,
                "is_throttled": True,
                "threads": PROCESSORS,
            },
        )

    def report(self, done: int, total: int) -> None:
        if self.progress is None:
            self.progress = self.line = usual_progress(self.what)
        if self.progress is not None:
            self.progress(done, total)


IDLE: list[ArrayCall] = []  # pop and append are atomic


def call_array(
    what: str,
    threads: Optional[int],
    progress: Optional[Progress],
    function: Any,
    arguments: tuple[Any, ...],
) -> Any:
    """Runs a function of files_arrays.h, and returns a buffer that owns its result."""
    try:
        call = IDLE.pop()
    except IndexError:
        call = ArrayCall()
    native = call.native
    call.what = what
    if threads is not call.threads:
        check_count("threads", threads)
        call.threads, native.threads = threads, threads or PROCESSORS
    if progress is not None:
        call.progress, native.is_throttled = progress, False
    code = function(native, *arguments)
    if call.line is not None:
        call.line.end()
    if code != 0:
        with call.calls.raising():
            raise make_error(code, text_of(native.error.text))
    result = ffi.buffer(ffi.gc(native.result, lib.free), native.result_size)
    if call.progress is not None:
        call.progress, call.line, native.is_throttled = None, None, True
    IDLE.append(call)
    return result

"""locking.py: excludes other writers while a file is read and then changed."""

import contextlib
from collections.abc import Iterator

from ._native import ffi, lib
from .calls import Calls, text_of
from .errors import make_error


@contextlib.contextmanager
def sole_writer(path: str) -> Iterator[None]:
    """Waits for the other writers of a file, which need not exist, and excludes them.

    The library's calls on this thread share the lock until the block ends.
    """
    calls = Calls(path)
    name = calls.text(path)
    tail = ffi.new("struct row_tail *", {"fd": -1})
    fault = ffi.new("struct fault *")
    previous = lib.row_tail_lend(ffi.NULL)
    try:
        with calls.raising():
            code = lib.fold_await(name, tail, fault)
        # If the log cannot even be created, the write reports a more precise reason.
        if code != 0 and tail.fd >= 0:
            raise make_error(code, f"{path}: {text_of(fault.reason)}")
        lib.row_tail_lend(tail)
        yield
    finally:
        lib.row_tail_lend(previous)
        lib.row_tail_close(tail)

"""calls.py: calls into the C library, which last: progress, Ctrl-C, errors.

The library calls back between groups of rows, and while it waits for a lock. An
exception there, such as that of Ctrl-C, ends its work and is raised where the call was
made.
"""

import os
import sys
import threading
import time
import warnings
from typing import Any, Callable, Optional, Union
from unicodedata import east_asian_width

from ._native import ffi, lib
from .errors import Notice, UsageError, make_error, notify, own_words
from .names import decode

Progress = Callable[[int, int], Any]
"""Called with the work done and the total, which is 0 if it is unknown."""

VERSION: str = ffi.string(lib.QRES_VERSION_TEXT).decode()
SHOW_AFTER = 2.0  # seconds of work
PROCESSORS = os.cpu_count() or 1

_raised_in_wait: dict[int, BaseException] = {}  # by thread


class Line:
    """A line on the terminal, while work takes long."""

    def __init__(self, what: str) -> None:
        self.what = what
        self.begin = self.told = time.monotonic()
        self.width = 0  # a Windows console may not support the sequence that erases

    def __call__(self, done: int, total: int) -> None:
        now = time.monotonic()
        if now - self.begin < SHOW_AFTER or now - self.told < 0.2:
            return
        self.told = now
        part = f"{100 * done // total} %" if total else f"{done} row groups"
        text = f"{self.what}: {part} "
        self.width = sum(1 + (east_asian_width(one) in "FW") for one in text)
        sys.stderr.write(f"\r{text}")
        sys.stderr.flush()

    def end(self) -> None:
        if self.width:
            sys.stderr.write(f"\r{' ' * self.width}\r")
            sys.stderr.flush()
        self.begin, self.width = time.monotonic(), 0


def usual_progress(what: str) -> Optional[Line]:
    """A line, where somebody looks: at a terminal or in a notebook."""
    looks = "ipykernel" in sys.modules or (
        sys.stderr is not None and sys.stderr.isatty())
    return Line(what) if looks else None


def check_count(name: str, value: Any) -> None:
    if value is not None and not (hasattr(value, "__index__") and 0 <= value < 1 << 63):
        raise UsageError(f"invalid {name} {value!r}: expected a non-negative integer")


def encode_text(text: Any, what: str) -> bytes:
    if not isinstance(text, (str, bytes, os.PathLike)):
        raise UsageError(f"invalid {what} {text!r}: expected a string")
    return os.fsencode(text)


class Calls:
    """Who is told, during all calls that belong to a file."""

    def __init__(self, what: str, progress: Optional[Progress] = None, *,
                 repeats_notices: bool = True) -> None:
        self.line = usual_progress(what) if progress is None else None
        self.progress = progress or self.line
        self.raised: dict[int, BaseException] = {}
        self.waiting: list[int] = []  # threads inside `raising`
        self.notices: Optional[set[str]] = None if repeats_notices else set()
        self.bytes: list[bytes] = []
        self.source: Any = None  # see sources.py
        self.keep: list[Any] = []
        self.aliases: dict[str, str] = {}  # for the paths of temporary copies of URLs
        self.handle = ffi.new_handle(self)

    def message(self, error: Any) -> str:
        text = text_of(error.text)
        for prefix, alias in self.aliases.items():
            text = text.replace(prefix, alias)
        return text

    def text(self, text: Union[str, bytes, "os.PathLike[str]", None],
             what: str = "path") -> Any:
        """A string for C that lives as long as this object."""
        if text is None:
            return ffi.NULL
        string = ffi.new("char[]", encode_text(text, what))
        self.keep.append(string)  # other threads append too
        return string

    def hold(self, data: Any) -> Any:
        """The bytes of a buffer, for as long as this object lives."""
        held = ffi.from_buffer("uint8_t[]", data)
        self.keep.append(held)
        return held

    def options(self, *, threads: Optional[int] = None,
                time: Union[str, bytes, None] = None,
                time_format: Optional[str] = None,
                prior: Union[str, "os.PathLike[str]", None] = None,
                memory_max: int = 0, only_qres: bool = False,
                header: Union[int, str, None] = None, skip: int = 0,
                encoding: Optional[str] = None,
                column_types: Optional[str] = None,
                partial: bool = False) -> Any:
        check_count("threads", threads)
        check_count("memory_max", memory_max)
        check_count("skip", skip)
        options = ffi.new("struct qres_options *")
        options.progress = lib.on_progress
        options.notice = lib.on_notice
        options.context = self.handle
        options.threads = (threads or PROCESSORS) - 1
        options.time = self.text(time, "time")
        options.time_format = self.text(time_format, "time_format")
        options.prior = self.text(prior, "prior")
        options.memory_max = memory_max
        options.only_qres = only_qres
        options.partial = bool(partial)
        if header is not None or skip or encoding is not None or column_types:
            options.hints = hints = self.hints(header, skip, encoding)
            hints.column_types = self.text(column_types, "column_types")
        return options

    def hints(self, header: Union[int, str, None], skip: int,
              encoding: Optional[str]) -> Any:
        """A struct qres_text_hints that lives as long as this object."""
        hints = ffi.new("struct qres_text_hints *", {
            "header": self.text(None if header is None else str(header)),
            "skip": skip or 0, "encoding": self.text(encoding, "encoding")})
        self.keep.append(hints)
        return hints

    def __enter__(self) -> None:
        self.waiting.append(threading.get_ident())

    def __exit__(self, *_: object) -> None:
        """Raises the exception of a callback in the block, instead of any other."""
        thread = threading.get_ident()
        self.waiting.remove(thread)
        raised = _raised_in_wait.pop(thread, self.raised.pop(thread, None))
        if raised is not None:
            raise raised from None

    def raising(self) -> "Calls":
        """The context for a call that may call back."""
        return self

    def run(self, function: Any, *arguments: Any) -> None:
        """Calls a function whose last argument is the error."""
        error = ffi.new("struct qres_error *")
        with self:
            code = function(*arguments, error)
            if self.line is not None:
                self.line.end()
        if code != 0:
            raise make_error(code, self.message(error))

    def create(self, place: Any, close: Any, function: Any, *arguments: Any) -> Any:
        """Runs a function that stores a handle in `place`, and owns the handle."""
        try:
            self.run(function, *arguments)
        except BaseException:
            if place[0]:  # the call succeeded, but a warning was raised
                close(place[0])
            raise
        return ffi.gc(place[0], close)


def text_of(place: Any) -> str:
    """A string from C."""
    return ffi.string(place).decode("utf-8", "replace") if place else ""


def name_of(place: Any) -> str:
    """A string from C that comes from a file, and may not be UTF-8."""
    return decode(ffi.string(place)) if place else ""


def _keep_raised(kind: Any, value: BaseException, trace: Any) -> int:
    """Of a callback: the library ends its work, then `run` raises this."""
    if trace is not None:
        context = trace.tb_frame.f_locals.get("context")
        if context is not None:
            ffi.from_handle(context).raised[threading.get_ident()] = value
    return 1


def _keep_raised_in_wait(kind: Any, value: BaseException, trace: Any) -> int:
    _raised_in_wait[threading.get_ident()] = value
    return 1


def on_lock_wait() -> int:
    """Entering any Python function runs the pending signal handlers."""
    return 0


def on_progress(context: Any, done: int, total: int) -> int:
    calls = ffi.from_handle(context)
    if calls.progress is not None:
        calls.progress(done, total)
    return 0


def on_notice(context: Any, what: Any) -> None:
    """The library cannot be stopped here, so an exception waits for the call's end."""
    calls = ffi.from_handle(context)
    text = own_words(calls.message(what))
    if calls.notices is not None:
        if text in calls.notices:
            return
        calls.notices.add(text)
    try:
        notify(text)
    except BaseException as error:
        if threading.get_ident() in calls.waiting:
            calls.raised.setdefault(threading.get_ident(), error)
        else:  # another library reads an Arrow stream, and nothing can raise it
            warnings.showwarning(str(error), Notice, __file__, 0)


def on_write(context: Any, data: Any, size: int) -> int:
    ffi.from_handle(context).bytes.append(ffi.buffer(data, size)[:])
    return 0


ffi.def_extern()(on_notice)
ffi.def_extern(error=1, onerror=_keep_raised_in_wait)(on_lock_wait)
lib.lock_wait_poll_with(lib.on_lock_wait)
lib.batch_pool_enable()
for _function in (on_progress, on_write):
    ffi.def_extern(error=1, onerror=_keep_raised)(_function)

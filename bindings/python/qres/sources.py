"""sources.py: file objects and URLs, of which only the needed bytes are read."""

import abc
import functools
import importlib
import io
import os
import re
import threading
from typing import Any, Optional

from ._native import ffi
from .errors import FileError, MissingFileError, UsageError

URL = re.compile(r"(\w+::)*[A-Za-z][\w+.-]+://")  # one letter is a drive
HEAD_SIZE, TAIL_SIZE = 4096, 8192  # hold the metadata of most files
CACHE_MAX = 1 << 20  # bytes of metadata per file


class Source(abc.ABC):
    """Random access to bytes. What is read while opening is read only once."""

    def __init__(self, name: str, size: int) -> None:
        self.name, self.size = name, size
        self.cache: list[tuple[int, bytes]] = []
        self.is_opening = True
        self.listed_in: Optional[str] = None  # a remote directory or pattern

    @abc.abstractmethod
    def fetch(self, start: int, end: int) -> bytes:
        """The bytes of a range within the file."""

    def read(self, offset: int, size: int) -> bytes:
        """Returns at least one byte, unless `offset` is at the end."""
        start, end = offset, min(offset + size, self.size)
        if start >= end:
            return b""
        for first, data in self.cache:
            if first <= offset < first + len(data):
                return data[offset - first:end - first]
        if self.is_opening and end <= HEAD_SIZE:
            start, end = 0, min(HEAD_SIZE, self.size)
        elif self.is_opening and start >= self.size - TAIL_SIZE:
            start, end = max(self.size - TAIL_SIZE, 0), self.size
        data = self.fetch(start, end)
        if len(data) != end - start:
            raise FileError(f"{self.name}: expected {end - start} bytes at offset "
                            f"{start}, but got {len(data)}; the file may have changed")
        if self.is_opening and len(data) + sum(
                len(kept) for _, kept in self.cache) <= CACHE_MAX:
            self.cache.append((start, data))
        return data[offset - start:offset - start + size]


class ObjectSource(Source):
    """A binary file object, which its owner keeps open and closes."""

    # Several tables may share one object, and with it its position.
    locks = tuple(threading.RLock() for _ in range(61))

    def __init__(self, file: Any) -> None:
        self.file = file
        self.lock = self.locks[id(file) % len(self.locks)]
        try:
            with self.lock:
                is_binary = not isinstance(file.read(0), str)
                size = file.seek(0, io.SEEK_END)
                size = file.tell() if size is None else size
        except (AttributeError, NotImplementedError, OSError, ValueError) as error:
            raise UsageError(f"the file object must be open and seekable ({error}); "
                             "for a stream, pass the result of .read()") from error
        if not is_binary:
            raise UsageError('the file object is in text mode; open it with "rb"')
        name = getattr(file, "name", None) or getattr(file, "path", None)
        super().__init__(display_name(os.fspath(name)) if isinstance(
            name, (str, os.PathLike)) else "file object", size)

    def fetch(self, start: int, end: int) -> bytes:
        parts = []
        with self.lock:
            self.file.seek(start)
            while start < end and (part := self.file.read(end - start)):
                parts.append(part)
                start += len(part)
        return b"".join(parts)

    def __reduce__(self) -> Any:
        raise UsageError(f"{self.name}: a file object cannot be sent to another "
                         "process; open the table by its path or URL")


class UrlSource(Source):
    """A file of an fsspec file system."""

    def __init__(self, system: Any, path: str, size: Optional[int] = None) -> None:
        self.system, self.path = system, path
        self.whole: Optional[bytes] = None
        super().__init__(display_name(system.unstrip_protocol(path)), size or 0)
        if not size:
            del self.size

    @functools.cached_property
    def size(self) -> int:  # type: ignore[override]
        """Requested on first use, as by a worker. An HTTP server may not know it."""
        self.system.invalidate_cache()
        if (size := self.system.info(self.path).get("size")) is None:
            self.whole = self.system.cat_file(self.path)
        return int(size or len(self.whole or b""))

    def ask_range(self, start: int, end: int) -> dict[str, Any]:
        """Given `start`, fsspec discards the reply of a server that ignores ranges."""
        if "http" not in self.system.protocol:
            return {"start": start, "end": end}
        headers = self.system.kwargs.get("headers") or {}
        return {"headers": {**headers, "Range": f"bytes={start}-{end - 1}"}}

    def fetch(self, start: int, end: int) -> bytes:
        if self.whole is None:
            data: bytes = self.system.cat_file(self.path, **self.ask_range(start, end))
            if len(data) != self.size or end - start == self.size:
                return data
            self.whole = data  # the server ignores ranges
        return self.whole[start:end]

    def __reduce__(self) -> Any:
        return UrlSource, (self.system, self.path)


def display_name(url: str) -> str:
    """Without a password or a signed query, which messages must not reveal."""
    return re.sub(r"(?<=://)[^/]*@|\?[^/]*=.*", "", url) if URL.match(url) else url


def is_url(path: Any) -> bool:
    return (isinstance(path, str) and "://" in path and bool(URL.match(path))
            and not os.path.exists(path))


def list_remote(system: Any, path: str) -> list[Source]:
    """In HTTP, "?" begins a query."""
    is_http = "http" in system.protocol
    if "*" in path.partition("?")[0] if is_http else re.search(r"[*?[]", path):
        found = system.glob(path, detail=True)
    elif (details := system.info(path))["type"] == "directory" or path.endswith("/"):
        found = system.find(path, detail=True)
    else:
        return [UrlSource(system, path, details.get("size"))]
    sources: list[Source] = [
        UrlSource(system, name, one.get("size"))
        for name, one in found.items()
        if one["type"] != "directory" and not name.endswith("/")]
    for source in sources:
        source.listed_in = display_name(system.unstrip_protocol(path))
    return sources


def resolve_url(url: str, storage_options: Optional[dict[str, Any]]) -> tuple[Any, str]:
    """The fsspec file system of a URL, without cached listings, and the path in it."""
    try:
        fsspec = importlib.import_module("fsspec.core")
    except ImportError as error:
        raise ImportError("a URL requires fsspec; run `pip install fsspec`") from error
    try:
        system, path = fsspec.url_to_fs(url, **storage_options or {})
    except ValueError as error:
        raise UsageError(f"{display_name(url)}: {error}") from error
    system.invalidate_cache()  # fsspec keeps its instances for the whole process
    return system, path


def find_urls(url: str, storage_options: Optional[dict[str, Any]]) -> list[Source]:
    """All files that a URL matches or contains; the library selects among them."""
    try:
        system, path = resolve_url(url, storage_options)
        found = list_remote(system, path)
    except (MissingFileError, UsageError):
        raise
    except ValueError as error:
        raise UsageError(f"{display_name(url)}: {error}") from error
    except FileNotFoundError as error:
        raise MissingFileError(f"{display_name(url)}: not found or not accessible; "
                               "check the URL and storage_options") from error
    if not found:
        raise MissingFileError(f"{display_name(url)}: no matching files found")
    return found


def on_read(context: Any, offset: int, out: Any, size: int) -> int:
    """An exception is raised again when the library returns."""
    calls = ffi.from_handle(context)
    if threading.get_ident() in calls.raised:
        return -1
    try:
        data = calls.source.read(offset, size)
    except BaseException as error:
        if threading.get_ident() in calls.waiting:
            calls.raised[threading.get_ident()] = error
        return -1
    ffi.memmove(out, data, len(data))
    return len(data)


ffi.def_extern(error=-1)(on_read)

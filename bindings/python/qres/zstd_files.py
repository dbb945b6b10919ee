"""zstd_files.py: unpacks zstd files with pyarrow, whose window has a fixed limit.

The frame header is defined in RFC 8878, section 3.1.1.1.
"""

import io
from typing import IO

from .arrow import require
from .errors import DataError

MAGIC = b"\x28\xb5\x2f\xfd"
HEADER_SIZE_MAX = 18
WINDOW_PLACE = 5  # in the header
WINDOW_LOG_MIN = 10
WINDOW_LOG_MAX = 27  # of pyarrow's decoder
SINGLE_SEGMENT = 0x20  # the window is the whole content
PIECE_SIZE = 1 << 20


class PrefixedFile(io.RawIOBase):
    """Reads `prefix`, and then the rest of a file."""

    def __init__(self, prefix: bytes, rest: IO[bytes]) -> None:
        self.prefix, self.rest = io.BytesIO(prefix), rest

    def readable(self) -> bool:
        return True

    def read(self, size: int = -1) -> bytes:
        return self.prefix.read(size) or self.rest.read(size)


def window_size(header: bytes) -> int:
    """The bytes of history that a frame requests; 0 if it is not a frame."""
    if not header.startswith(MAGIC) or len(header) <= WINDOW_PLACE:
        return 0
    flags, window = header[WINDOW_PLACE - 1], header[WINDOW_PLACE]
    if flags & SINGLE_SEGMENT:
        start = WINDOW_PLACE + (0, 1, 2, 4)[flags & 3]  # after the dictionary ID
        return int.from_bytes(header[start:start + (1 << (flags >> 6))], "little")
    return (8 + (window & 7)) << (WINDOW_LOG_MIN + (window >> 3) - 3)


def refuse_window(name: str, size: int) -> DataError:
    """A size within the limit means that a later frame has exceeded it."""
    limit = 1 << WINDOW_LOG_MAX
    window = f"of {-(-size >> 20)} MiB" if size > limit else "of a later frame"
    return DataError(f"{name}: the zstd window {window} exceeds the limit of "
                     f"{limit >> 20} MiB; unpack the file first with "
                     "`zstd -d --long=31`")


def unpack_zstd(name: str, source: IO[bytes], output: IO[bytes]) -> None:
    """Accepts a larger window if the content is too short to use it."""
    header = bytearray(source.read(HEADER_SIZE_MAX))
    size = window_size(bytes(header))
    is_lowered = (size > 1 << WINDOW_LOG_MAX
                  and not header[WINDOW_PLACE - 1] & SINGLE_SEGMENT)
    if is_lowered:
        header[WINDOW_PLACE] = (WINDOW_LOG_MAX - WINDOW_LOG_MIN) << 3
    stream = require("pyarrow").CompressedInputStream(
        PrefixedFile(bytes(header), source), "zstd")
    total = 0
    try:
        while piece := stream.read(PIECE_SIZE):
            total += output.write(piece)
            if is_lowered and total > 1 << WINDOW_LOG_MAX:
                raise refuse_window(name, size)
    except OSError as error:
        if "too much memory" in str(error):
            raise refuse_window(name, 0 if is_lowered else size) from error
        # The decoder reads ahead, and takes a distant match for corruption.
        if is_lowered and total > 1 << WINDOW_LOG_MAX - 1 and not error.errno:
            raise refuse_window(name, size) from error
        raise

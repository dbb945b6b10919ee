"""codec.py: QRES as a codec of numcodecs, and so of zarr.

    zarr.create_array(store, data=array, zarr_format=2, compressors=Qres())
"""

import inspect
import warnings
from typing import Any, Optional

import numpy as np
from numcodecs.abc import Codec
from numcodecs.compat import ensure_contiguous_ndarray, ndarray_copy
from numcodecs.registry import register_codec

from .arrays import compress, decompress
from .errors import Notice, UsageError


def follows_filter() -> bool:
    """Whether zarr is setting up this codec behind another filter.

    numcodecs passes a codec nothing but the buffer, and the output of Delta
    looks like any other array. The list of filters is visible only in the zarr
    functions that construct the codec or ask for its configuration.
    """
    frame = inspect.currentframe()
    while frame is not None:
        if frame.f_globals.get("__name__", "").partition(".")[0] == "zarr":
            names = frame.f_locals
            owner = getattr(names.get("self"), "__dict__", {})
            meta = names.get("meta")  # zarr 2
            for filters in (names.get("filters"), owner.get("filters"),
                            isinstance(meta, dict) and meta.get("filters")):
                if isinstance(filters, (list, tuple)) and filters:
                    first = filters[0]
                    return (first.get("id") if isinstance(first, dict) else
                            getattr(first, "codec_id", None)) != Qres.codec_id
        frame = frame.f_back
    return False


def holds_values(buf: Any) -> bool:
    """False for raw bytes, and for an array reinterpreted as another type."""
    if not isinstance(buf, np.ndarray):
        buf = np.asanyarray(buf)
    if buf.dtype.kind not in "biufcmM" or (buf.dtype == "u1" and buf.ndim == 1):
        return False
    # BitRound returns the bits of floats as integers.
    return not (buf.dtype.kind in "iu" and isinstance(buf.base, np.ndarray) and
                buf.base.dtype.kind in "fc")


class Qres(Codec):  # type: ignore[misc]
    """A numcodecs codec, for Zarr format 2. Requires numcodecs.

        zarr.create_array(store, data=array, zarr_format=2, compressors=Qres())

    Args:
        level: Compression level: `"archive"` (the default), `"quick"` (fastest),
            `"best"` (smallest), or `"fast"` and `"edge"`, which suit small devices.
        max_error: Absolute error bound; the default is lossless. Filtered chunks,
            records and one-dimensional uint8 buffers, which may be the bytes of any
            type, are stored exactly, with a `Notice`. Outside Zarr the codec cannot
            detect a preceding filter such as `Delta`, so do not set a bound there.
    """

    codec_id = "qres"
    _follows_filter = False

    def __init__(self, level: Optional[str] = None,
                 max_error: Optional[float] = None) -> None:
        self.level = level
        self.max_error = max_error
        self._note_filters()

    def _note_filters(self) -> None:
        # Never reset: several arrays may share this object.
        if self.max_error and follows_filter():
            self._follows_filter = True

    def encode(self, buf: Any) -> bytes:
        """Compresses the chunk `buf` and returns the compressed bytes.

        Raises:
            UsageError: `level` or `max_error` is invalid, or `max_error` is set for
                big-endian data.
        """
        bound = self.max_error
        if bound and (self._follows_filter or not holds_values(buf)):
            warnings.warn(
                f"max_error={bound} is not applied, and the chunk is stored "
                "exactly: it contains filtered data, records or raw bytes; use "
                "this codec for numeric arrays without filters", Notice,
                stacklevel=2)
            bound = None
        array = np.asanyarray(buf)
        if array.dtype.kind not in "biufcmM":
            array = ensure_contiguous_ndarray(buf).view("u1")
        if array.dtype != array.dtype.newbyteorder("<"):
            if bound is not None:
                raise UsageError("max_error requires little-endian data; convert "
                                 f"{array.dtype} to {array.dtype.newbyteorder('<')}")
            # Who decodes wants the same bytes, not the same numbers.
            array = array.view(array.dtype.newbyteorder("<"))
        return compress(array.reshape(-1, order="A"), level=self.level,
                        max_error=bound, threads=1)

    def decode(self, buf: Any, out: Any = None) -> Any:
        """Decompresses `buf` and returns the chunk, copied into `out` if given.

        Raises:
            DataError: The chunk is corrupt or truncated.
        """
        return ndarray_copy(decompress(ensure_contiguous_ndarray(buf),
                                       threads=1), out)

    def get_config(self) -> dict[str, Any]:
        """Returns the configuration that Zarr stores with the array."""
        self._note_filters()
        return {"id": self.codec_id, "level": self.level,
                "max_error": self.max_error}


register_codec(Qres)

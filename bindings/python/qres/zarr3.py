"""zarr3.py: QRES as a codec of bytes for arrays of zarr's format 3.

    zarr.create_array(store, data=array, compressors=Qres())
"""

import asyncio
from dataclasses import dataclass
from typing import Any, Optional

import numpy as np
from zarr.abc.codec import BytesBytesCodec
from zarr.registry import register_codec

from .arrays import compress, decompress
from .errors import UsageError


@dataclass(frozen=True)
class Qres(BytesBytesCodec):  # type: ignore[misc, unused-ignore]
    """A lossless bytes-to-bytes codec for Zarr format 3. Requires zarr 3.

    Place it first among the compressors, so that it can compress chunks as numbers.

        zarr.create_array(store, data=array, compressors=Qres())

    Args:
        level: Compression level: `"archive"` (the default), `"quick"` (fastest),
            `"best"` (smallest), or `"fast"` and `"edge"`, which suit small devices.
    """

    level: Optional[str] = None
    is_fixed_size = False

    @classmethod
    def from_dict(cls, data: dict[str, Any]) -> "Qres":
        return cls(**data.get("configuration", {}))

    def to_dict(self) -> dict[str, Any]:
        return {"name": "qres", "configuration":
                {} if self.level is None else {"level": self.level}}

    def pack(self, data: np.ndarray, spec: Any) -> np.ndarray:
        kind = spec.dtype.to_native_dtype()
        if (kind.kind in "biufcmM" and
                data.size == kind.itemsize * int(np.prod(spec.shape))):
            data = data.view(kind.newbyteorder("<"))
        return np.frombuffer(compress(data, level=self.level, threads=1), "u1")

    async def _encode_single(self, chunk_bytes: Any, chunk_spec: Any) -> Any:
        packed = await asyncio.to_thread(
            self.pack, chunk_bytes.as_numpy_array(), chunk_spec)
        return chunk_spec.prototype.buffer.from_array_like(packed)

    async def _decode_single(self, chunk_bytes: Any, chunk_spec: Any) -> Any:
        array = await asyncio.to_thread(
            lambda: decompress(chunk_bytes.as_numpy_array(), threads=1))
        return chunk_spec.prototype.buffer.from_array_like(array.view("u1"))

    def compute_encoded_size(self, input_byte_length: int, _: Any) -> int:
        raise UsageError("the size of a compressed chunk is not known in advance; do "
                         "not use this codec where Zarr requires a fixed size, such "
                         "as for a shard index")


register_codec("qres", Qres)

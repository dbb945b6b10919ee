"""masked.py: masked arrays as the bytes of a typed table, and back.

A .npy file has no mask, so the numbers become columns in which masked cells are null.
The note has the type and the shape of the array.
"""

import json
import os
from pathlib import Path
from typing import Any, Optional

import numpy as np

from ._native import lib
from .calls import Calls, Progress, text_of
from .casting import Array
from .errors import DataError
from .listing import scratch_directory
from .table_files import Choice, File
from .values import from_array
from .writing import Plan, push

CHANNELS_MAX = 256  # a wider array becomes one column


def pack_masked(array: Array, plain: Array, bound: Optional[float],
                level: Optional[str], threads: Optional[int],
                progress: Optional[Progress]) -> bytes:
    """`plain` has the array's numbers in a type and shape that files have."""
    mask = np.repeat(np.ma.getmaskarray(array), plain.size // array.size)
    width = plain.shape[1] if plain.ndim == 2 and plain.shape[1] <= CHANNELS_MAX else 1
    cells = np.ma.MaskedArray(plain, mask).reshape(-1, width)
    columns = [from_array(f"c{i + 1}", cells[:, i]) for i in range(width)]
    calls = Calls("compress", progress)
    plan = Plan(calls, columns)
    plan.plan.level = calls.text(level, "level")
    plan.plan.max_error = calls.text(None if bound is None else repr(bound))
    plan.plan.note = calls.text(json.dumps({"array": [array.dtype.str, array.shape]}))
    with scratch_directory() as directory:
        path = os.path.join(directory, "array.qres")
        push(path, calls, plan, columns, len(cells), calls.options(threads=threads))
        return Path(path).read_bytes()


def unpack_masked(data: Any, threads: Optional[int],
                  progress: Optional[Progress]) -> Array:
    file = File("memory", data, progress, {"threads": threads})
    try:
        dtype, shape = json.loads(text_of(lib.qres_file_info(file.file).note))["array"]
    except (ValueError, KeyError, TypeError):
        raise DataError("the data is not an array; read it with qres.open") from None
    columns = file.to_end().read(Choice(file.stored)).values()
    values = np.stack([np.ma.getdata(column) for column in columns], 1)
    mask = np.stack([np.ma.getmaskarray(column) for column in columns], 1)
    values = values.reshape(-1).view(dtype)
    found: Array = np.ma.MaskedArray(values, mask.reshape(len(values), -1)[:, 0])
    return found.reshape(shape)

"""dask_writing.py: a Dask data frame as a directory of .qres files."""

import functools
import importlib
import os
from collections.abc import Sequence
from typing import Any, Optional, Union

from .bounds import Bound
from .directory_writing import DirectoryWriter, Staged, plan_directory
from .errors import UsageError
from .frames import has_row_numbers
from .lazy_frames import is_dask
from .listing import PathLike
from .targets import StorageOptions


def write_partition(writer: DirectoryWriter, frame: Any, keys: list[str],
                    keeps_index: bool) -> list[Staged]:
    groups = frame.groupby([frame[key] for key in keys], dropna=False, observed=True,
                           sort=False) if keys else [((), frame)]
    return [writer.stage(rows if keeps_index else rows.reset_index(drop=True),
                         zip(keys, values))
            for values, whole in groups if len(rows := whole.drop(columns=keys))]


def to_qres(frame: Any, path: PathLike, *,
            partition_on: Union[str, Sequence[str], None] = None,
            write_index: Optional[bool] = None, append: bool = False,
            overwrite: bool = False, max_error: Bound = None,
            level: Optional[str] = None, storage_options: StorageOptions = None,
            compute: bool = True, time: Optional[str] = None) -> Any:
    """Writes a Dask data frame in parallel, as one .qres file per partition.

    The files appear only after every partition has been written. Every worker must
    have this package and reach the directory by the same path or URL.

    Args:
        frame: A Dask data frame or series.
        path: The directory, as a path or an fsspec URL. It is created if necessary.
        partition_on: Columns whose values become subdirectories, such as `site=a/`.
        write_index: Whether to store the index. By default it is stored unless it is
            an unnamed integer index.
        append: Whether to add to the files of earlier calls.
        overwrite: Whether to delete the files of earlier calls, once the new ones are
            in place. The frame may read from them. Other files are never deleted.
        max_error: Absolute error bound, as for `write`.
        level: Compression level, as for `write`.
        storage_options: Options of the fsspec file system, such as credentials.
        compute: If False, returns a `Delayed` that writes the files.
        time: The timestamp column, as for `write`.

    Returns:
        The paths or URLs of the new files.

    Raises:
        UsageError: An argument is invalid, or a column has an unsupported type.
        ColumnError: A column of `partition_on` does not exist.
        FileTakenError: `append` is not set, and the directory has .qres files that
            would remain.
        FileError: A file cannot be written.
    """
    if not is_dask(frame):
        raise UsageError(f"invalid frame of type {type(frame).__name__}: expected a "
                         "Dask data frame; use qres.write for other tables")
    if not isinstance(path, (str, os.PathLike)):
        raise UsageError(f"invalid path of type {type(path).__name__}: expected the "
                         "path or URL of a directory; use qres.write for one file")
    if append and overwrite:
        raise UsageError("append and overwrite exclude each other; set only one")
    frame = frame.to_frame() if frame.ndim == 1 else frame
    keys = [partition_on] if isinstance(partition_on, str) else list(partition_on or ())
    writer = plan_directory(path, storage_options, keys, list(frame.columns),
                            {"max_error": max_error, "level": level, "time": time},
                            append=append, overwrite=overwrite)
    keeps_index = not has_row_numbers(frame) if write_index is None else write_index
    delayed = importlib.import_module("dask").delayed
    task = delayed(writer.commit)(
        [delayed(functools.partial(write_partition, writer))(one, keys, keeps_index)
         for one in frame.to_delayed()],
        frame._meta if keeps_index else frame._meta.reset_index(drop=True))
    try:
        return task.compute() if compute else task
    except BaseException:
        writer.discard()
        raise

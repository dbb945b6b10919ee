"""timed_codecs.py: the compared codecs, and their verified, timed round trips."""

import os
import resource
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median_low
from typing import Any, NamedTuple

import blosc2
import lz4.block
import numpy as np
import pyarrow
import qres
import vortex
import zstandard
from pcodec import ChunkConfig, standalone
from pyarrow import parquet
from real_tables.corpus_files import Array

LEVELS = {
    "QRES quick": "quick",
    "QRES standard": "standard",
    "QRES archive": "archive",
    "QRES best": "best",
    "QRES edge": "edge",
    "QRES fast": "fast",
}
# Work is repeated for this long and, unless it is slow, at least this often.
MEASURED_S = 0.02
RUNS_MIN = 3
SLOW_S = 0.1
RUN_MIN_S = 0.0002  # reading the clock takes about a microsecond

Clock = Callable[[], float]
Commands = tuple[list[str], list[str]]  # to compress and to restore


class Result(NamedTuple):
    ratio: float
    write: float  # MB/s of uncompressed data
    read: float


def split_columns(array: Array) -> list[Array]:
    return list(np.ascontiguousarray(array.reshape(len(array), -1).T))


def make_table(array: Array) -> list[Any]:
    columns = split_columns(array)
    return [pyarrow.table(columns, names=list(map(str, range(len(columns)))))]


def contents(data: Any) -> bytes:
    if isinstance(data, pyarrow.Table):
        return b"".join(column.to_numpy().tobytes() for column in data.columns)
    return bytes(data)


@dataclass(frozen=True)
class Codec:
    write: Callable[[Any], Any]
    read: Callable[[Any], Any]
    prepare: Callable[[Array], list[Any]] = split_columns  # not timed
    size: Callable[[Any], int] = len


def qres_codec(level: str) -> Codec:
    return Codec(
        lambda array: qres.compress(array, level=level, threads=1),
        lambda data: qres.decompress(data, threads=1),
        lambda array: [array],
    )


def pco_codec(level: int) -> Codec:
    config = ChunkConfig(compression_level=level)
    return Codec(
        lambda column: standalone.simple_compress(column, config),
        standalone.simple_decompress,
    )


def zstd_codec(level: int) -> Codec:
    return Codec(
        zstandard.ZstdCompressor(level=level).compress,
        zstandard.ZstdDecompressor().decompress,
    )


def blosc_codec(codec: Any, *filters: Any) -> Codec:
    return Codec(
        lambda column: blosc2.compress2(
            column,
            typesize=column.itemsize,
            codec=codec,
            clevel=1,
            nthreads=1,
            filters=[blosc2.Filter.SHUFFLE, *filters],
            filters_meta=[0] + [column.itemsize] * len(filters),
        ),
        lambda data: blosc2.decompress2(data, nthreads=1),
    )


def write_parquet(table: Any) -> Any:
    sink = pyarrow.BufferOutputStream()
    parquet.write_table(table, sink, compression="zstd")
    return sink.getvalue()


def compact_vortex_codec(scratch: Path) -> Codec:
    def write(table: Any) -> Path:
        path = scratch / f"{id(table)}.vortex"
        vortex.io.VortexWriteOptions.compact().write(table, str(path))
        return path

    return Codec(
        write,
        lambda path: vortex.open(str(path)).to_arrow().read_all(),
        make_table,
        lambda path: path.stat().st_size,
    )


def array_codecs(scratch: Path) -> dict[str, Codec]:
    pyarrow.set_cpu_count(1)
    vortex.set_worker_threads(0)
    return {
        **{name: qres_codec(level) for name, level in LEVELS.items()},
        **{f"pco {level}": pco_codec(level) for level in (8, 12)},
        **{f"zstd -{level}": zstd_codec(level) for level in (1, 3)},
        "lz4": Codec(lz4.block.compress, lz4.block.decompress),
        "Blosc2 zstd": blosc_codec(blosc2.Codec.ZSTD, blosc2.Filter.BYTEDELTA),
        "Blosc2 lz4": blosc_codec(blosc2.Codec.LZ4),
        "Vortex": Codec(
            lambda table: vortex.compress(vortex.array(table)),
            lambda data: data.to_arrow_table(),
            make_table,
            lambda data: data.nbytes,
        ),
        "Vortex compact": compact_vortex_codec(scratch),
        "Parquet zstd": Codec(
            write_parquet,
            lambda data: parquet.ParquetFile(data).read(use_threads=False),
            make_table,
        ),
    }


def frame_codecs(path: Path) -> dict[str, Codec]:
    """Codecs that write a pandas frame to `path`, and read it back."""
    pyarrow.set_cpu_count(1)

    def with_qres(level: str) -> Codec:
        return Codec(
            lambda frame: qres.write(path, frame, level=level, threads=1),
            lambda file: qres.open(file, threads=1).to_pandas(),
        )

    def with_parquet(compression: str) -> Codec:
        return Codec(
            lambda frame: parquet.write_table(
                pyarrow.Table.from_pandas(frame, nthreads=1),
                path,
                compression=compression,
            ),
            lambda file: (
                parquet.ParquetFile(file)
                .read(use_threads=False)
                .to_pandas(use_threads=False)
            ),
        )

    return {
        **{name: with_qres(level) for name, level in LEVELS.items()},
        **{f"Parquet {one}": with_parquet(one) for one in ("zstd", "snappy")},
    }


def qres_commands(program: str, *options: str) -> dict[str, Commands]:
    return {
        name: (
            [program, "compress", "--level", level, *options],
            [program, "decompress", *options],
        )
        for name, level in LEVELS.items()
    }


def command_codecs(program: str, workload: str) -> dict[str, Commands]:
    """Commands write a file to standard output, or end with an option that
    names the output directory."""
    if workload == "parallel":
        return {
            **qres_commands(program, "--threads", "2", "-o", "-"),
            "zstd -3 -T2": (["zstd", "-qc", "-3", "-T2"], ["zstd", "-qcd"]),
        }
    zstd = ["zstd", "-q", "--single-thread", "--no-asyncio"]
    if workload == "many":
        options = ["-r", "-f", "--output-dir-flat"]
        return {
            **qres_commands(program, "--threads", "1", "-q", "-r", "-f", "-o"),
            "zstd -3": ([*zstd, "-3", *options], [*zstd, "-d", *options]),
        }
    xz = ["xz", "-c", "--threads=1"]
    return {
        **qres_commands(program, "--threads", "1", "-o", "-"),
        "zstd -3": ([*zstd, "-c", "-3"], [*zstd, "-cd"]),
        "xz -6": ([*xz, "-6"], [*xz, "-d"]),
    }


def timed(
    work: Callable[[], Any],
    clock: Clock,
    runs_min: int = 1,
    prepare: Callable[[], None] = lambda: None,
) -> tuple[float, Any]:
    """The median time: on a virtual machine, the shortest one can be zero."""
    times: list[float] = []
    total, repeats = 0.0, 1
    while len(times) < runs_min or total < (
        SLOW_S if len(times) < RUNS_MIN else MEASURED_S
    ):
        prepare()
        start = clock()
        for _ in range(repeats):
            result = None  # freed before the next run
            result = work()
        elapsed = clock() - start
        if elapsed < RUN_MIN_S:
            repeats *= 2
        else:
            times.append(elapsed / repeats)
            total += elapsed
    return median_low(times), result


def measure_arrays(name: str, codec: Codec, arrays: list[Array]) -> Result:
    inputs = [part for array in arrays for part in codec.prepare(array)]
    write_s, packed = timed(lambda: list(map(codec.write, inputs)), time.process_time)
    read_s, restored = timed(lambda: list(map(codec.read, packed)), time.process_time)
    if list(map(contents, restored)) != list(map(contents, inputs)):
        raise SystemExit(f"{name}: the restored values differ from the input")
    size = sum(array.nbytes for array in arrays)
    return Result(
        size / sum(map(codec.size, packed)), size / write_s / 1e6, size / read_s / 1e6
    )


def measure_frame(name: str, codec: Codec, frame: Any, size: int, path: Path) -> Result:
    """The results are relative to `size`, which is that of the frame's CSV file."""
    codec.write(frame[:10])  # lazy imports are not measured
    codec.read(path)
    write_s, _ = timed(lambda: codec.write(frame), time.process_time)
    read_s, restored = timed(lambda: codec.read(path), time.process_time)
    if not restored.equals(frame):
        raise SystemExit(f"{name}: the restored frame differs from the input")
    return Result(size / path.stat().st_size, size / write_s / 1e6, size / read_s / 1e6)


def children_time() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_command(command: list[str], source: Path, target: Path) -> None:
    output = target
    if source.is_dir():
        target.mkdir(exist_ok=True)
        command, output = [*command, str(target)], Path(os.devnull)
    with output.open("wb") as out:
        done = subprocess.run(
            [*command, source], stdout=out, stderr=subprocess.PIPE, check=False
        )
    if done.returncode != 0:
        raise SystemExit(done.stderr.decode(errors="replace"))


def list_files(path: Path) -> list[Path]:
    return sorted(path.iterdir()) if path.is_dir() else [path]


def measure_files(
    name: str, commands: Commands, path: Path, clock: Clock, runs_min: int
) -> Result:
    """Runs the commands on a file or a directory."""

    def time_command(command: list[str], source: Path, target: Path) -> float:
        def clear() -> None:  # overwriting would add the file system's time
            for file in list_files(target):
                file.unlink(missing_ok=True)

        work = partial(run_command, command, source, target)
        return timed(work, clock, runs_min, clear)[0]

    packed, restored = path.with_suffix(".packed"), path.with_suffix(".restored")
    write_s = time_command(commands[0], path, packed)
    read_s = time_command(commands[1], packed, restored)
    texts = [file.read_bytes() for file in list_files(path)]
    if [file.read_bytes() for file in list_files(restored)] != texts:
        raise SystemExit(f"{name}: the restored files differ from the input")
    size = sum(map(len, texts))
    packed_size = sum(file.stat().st_size for file in list_files(packed))
    return Result(size / packed_size, size / write_s / 1e6, size / read_s / 1e6)

"""round_trips.py: verified compressed sizes for QRES, xz, zstd and pco."""

import lzma
import resource
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

import zstandard
from pcodec import ChunkConfig, DeltaSpec, standalone

from .corpus_files import Array

# A column heading of the report, and the command with its options.
Commands = dict[str, list[str]]


def verify(codec: str, is_equal: bool) -> None:
    if not is_equal:
        raise SystemExit(f"{codec}: decoded data differs from the input")


def children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_qres(command: Sequence[str], content: bytes) -> tuple[int, bytes, float]:
    """The compressed size, the restored content and the CPU seconds to compress."""
    program, *options = command
    with tempfile.TemporaryDirectory() as directory:
        source, packed = Path(directory, "input"), Path(directory, "packed.qres")
        source.write_bytes(content)
        start_s = children_cpu_s()
        subprocess.check_call(
            [program, "compress", "-q", *options, source, "-o", packed]
        )
        spent_s = children_cpu_s() - start_s
        restored = subprocess.check_output(
            [program, "decompress", "-q", packed, "-o", "-"]
        )
        return packed.stat().st_size, restored, spent_s


def raw_options(array: Array) -> list[str]:
    return ["--type", f"f{8 * array.itemsize}", "--channels", str(array.shape[1])]


def qres_size(name: str, command: Sequence[str], content: bytes) -> int:
    size, restored, _ = run_qres(command, content)
    verify(f"{name}: {' '.join(command)}", restored == content)
    return size


def xz_size(content: bytes) -> int:
    packed = lzma.compress(content, preset=9 | lzma.PRESET_EXTREME)
    verify("xz", lzma.decompress(packed) == content)
    return len(packed)


def zstd_size(content: bytes) -> int:
    packed = zstandard.compress(content, 19)
    verify("zstd", zstandard.decompress(packed) == content)
    return min(len(packed), len(content))


def search_pco(values: Array) -> tuple[int, str]:
    """The smallest size at level 12, and the delta encoding that produced it."""
    if values.itemsize == 1:
        values = values.astype("i2")
    frames = {
        name: standalone.simple_compress(
            values, ChunkConfig(compression_level=12, delta_spec=delta)
        )
        for name, delta in (
            ("auto", DeltaSpec.auto()),
            ("delta", DeltaSpec.try_consecutive(1)),
            ("lookback", DeltaSpec.try_lookback()),
        )
    }
    name = min(frames, key=lambda one: len(frames[one]))
    restored = standalone.simple_decompress(frames[name])
    verify("pco", restored.tobytes() == values.tobytes())
    return len(frames[name]), name

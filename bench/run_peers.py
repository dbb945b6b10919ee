#!/usr/bin/env python3
"""run_peers.py: compares QRES with other compressors in one run.

Usage: run_peers.py QRES [DATA]

Writes results/peers.md and peers.svg. DATA is the directory of the public datasets;
without it the exit code is 77. Requires numpy, and skips those of pcodec, zstandard,
blosc2 and fpzip that are not installed.

Every compressor receives the same float32 values, one array per column, and must
restore them bit for bit. blosc2 shuffles bytes before zstd -9. Speeds are MB of
float32 per second of CPU time on one thread, the best of five warm runs. `qres bench`
measures QRES in the same way, including the choice of transforms; like `compress`,
it encodes from interleaved rows. All datasets have equal weight.
"""

from __future__ import annotations

import json
import lzma
import math
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

import figures

try:
    import numpy as np
except ImportError:
    print("SKIPPED: numpy is not installed", file=sys.stderr)
    sys.exit(77)

RUNS = 5
LEVELS = {"0": "fast", "1": "edge", "2": "best", "3": "archive"}
SLOW = 2e6  # bytes a second below which a coder runs once
CLOCK_LEAST = 1e-4  # s, as a look at the clock takes up to 1e-6

T = TypeVar("T")
Coder = tuple[Callable[[np.ndarray], bytes],
              Callable[[bytes, np.ndarray], np.ndarray]]


@dataclass
class Result:
    raw: int = 0
    coded: int = 0
    write_s: float = 0
    read_s: float = 0

    def figures(self) -> tuple[float, float, float]:
        return (self.raw / self.coded, self.raw / self.write_s / 1e6,
                self.raw / self.read_s / 1e6)


def from_bytes(data: bytes, like: np.ndarray) -> np.ndarray:
    return np.frombuffer(data, like.dtype)


def coders() -> Iterator[tuple[str, Coder]]:
    """Those whose packages are there."""
    try:
        from pcodec import ChunkConfig, standalone

        def read_pco(data: bytes, like: np.ndarray) -> np.ndarray:
            out = np.empty_like(like)
            standalone.simple_decompress_into(data, out)
            return out

        config = ChunkConfig(compression_level=12)
        yield "pco -12", (lambda x: standalone.simple_compress(x, config),
                          read_pco)
    except ImportError:
        print("pcodec is not installed; skipping pco", file=sys.stderr)
    try:
        import zstandard

        def write_zstd(level: int, x: np.ndarray) -> bytes:
            return zstandard.ZstdCompressor(level=level).compress(x.tobytes())

        for level in (3, 19):
            yield f"zstd -{level}", (
                partial(write_zstd, level), lambda b, x: from_bytes(
                    zstandard.ZstdDecompressor().decompress(b), x))
    except ImportError:
        print("zstandard is not installed; skipping zstd", file=sys.stderr)
    yield "xz -6", (lambda x: lzma.compress(x.tobytes(), preset=6),
                    lambda b, x: from_bytes(lzma.decompress(b), x))
    try:
        import blosc2

        blosc2.set_nthreads(1)
        yield "blosc2", (
            lambda x: blosc2.compress2(
                x.tobytes(), typesize=4, clevel=9, codec=blosc2.Codec.ZSTD,
                filters=[blosc2.Filter.SHUFFLE], nthreads=1),
            lambda b, x: from_bytes(blosc2.decompress2(b, nthreads=1), x))
    except ImportError:
        print("blosc2 is not installed; skipping it", file=sys.stderr)
    try:
        import fpzip

        yield "fpzip", (lambda x: fpzip.compress(x, precision=0),
                        lambda b, x: fpzip.decompress(b).reshape(-1))
    except ImportError:
        print("fpzip is not installed; skipping it", file=sys.stderr)


def fastest(work: Callable[[], T], size: int) -> tuple[float, T]:
    """Short work is done several times between two looks at the clock."""
    start = time.thread_time()
    result = work()
    best = time.thread_time() - start
    for _ in range(1, RUNS if best * SLOW < size else 1):
        times = 1 + int(CLOCK_LEAST / max(best, 1e-7))
        start = time.thread_time()
        for _ in range(times):
            result = work()
        best = min(best, (time.thread_time() - start) / times)
    return max(best, 1e-7), result


def measure(coder: Coder, columns: list[np.ndarray]) -> Result:
    total = Result()
    for x in columns:
        write, data = fastest(partial(coder[0], x), x.nbytes)
        read, back = fastest(partial(coder[1], data, x), x.nbytes)
        if back.tobytes() != x.tobytes():
            raise SystemExit("a coder did not give back what it got")
        total.raw += x.nbytes
        total.coded += len(data)
        total.write_s += write
        total.read_s += read
    return total


def ours(qres: str, level: str, files: list[pathlib.Path]) -> Result:
    """`qres bench` decodes and compares as well."""
    best = Result(write_s=math.inf, read_s=math.inf)
    for _ in range(1 if level == "2" else RUNS):
        run = subprocess.run(
            [qres, "bench", "--summary", "--json", "--level", level, *files],
            capture_output=True, text=True, check=True)
        report = json.loads(run.stdout)
        mine = report["coders"][0]
        best.raw, best.coded = report["raw_bytes"], mine["coded_bytes"]
        best.write_s = min(best.write_s, best.raw / mine["encode_mb_s"] / 1e6)
        best.read_s = min(best.read_s, best.raw / mine["decode_mb_s"] / 1e6)
    return best


def columns_of(files: list[pathlib.Path]) -> list[np.ndarray]:
    columns = []
    for path in files:
        table = np.genfromtxt(path, delimiter=",", skip_header=1, ndmin=2,
                              missing_values="NA")
        table = table if table.shape[0] > 1 else table.T
        columns += [np.ascontiguousarray(column, np.float32)
                    for column in table.T]
    return columns


# ---- the picture ------------------------------------------------------------

LEFT, TOP, WIDTH, HEIGHT = 60, 30, 620, 330


def draw(points: dict[str, tuple[float, float, float]]) -> str:
    """Ratio against reading speed, which is on a scale of logarithms."""
    slowest = min(p[2] for p in points.values()) / 1.5
    fastest_read = max(p[2] for p in points.values()) * 2.5
    top = max(p[0] for p in points.values()) * 1.08

    def x_of(speed: float) -> float:
        return LEFT + WIDTH * (math.log(speed / slowest)
                               / math.log(fastest_read / slowest))

    def y_of(ratio: float) -> float:
        return TOP + HEIGHT * (1 - (ratio - 1) / (top - 1))

    out = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{LEFT + WIDTH + 20}"'
           f' height="{TOP + HEIGHT + 50}" font-family="Helvetica, Arial, '
           'sans-serif" font-size="13"><rect width="100%" height="100%" '
           'fill="#ffffff"/>']

    def text(x: float, y: float, words: str, more: str = "") -> None:
        out.append(f'<text x="{x:.1f}" y="{y:.1f}" fill="#424a53" {more}>'
                   f'{words}</text>')

    text(LEFT, 18, "Compression ratio on 18 float32 datasets; higher and further "
         "right is better", 'font-weight="bold"')
    for whole in range(1, int(top) + 1):
        y = y_of(whole)
        out.append(f'<path d="M{LEFT} {y:.1f}h{WIDTH}" stroke="#e3e6ea"/>')
        text(LEFT - 10, y + 4, str(whole), 'text-anchor="end"')
    for tick in (1, 3, 10, 30, 100, 300, 1000, 3000, 10000):
        if slowest < tick < fastest_read:
            x = x_of(tick)
            out.append(f'<path d="M{x:.1f} {TOP}v{HEIGHT}" stroke="#e3e6ea"/>')
            text(x, TOP + HEIGHT + 18, f"{tick:,}", 'text-anchor="middle"')
    text(LEFT + WIDTH / 2, TOP + HEIGHT + 40, "Decompression speed, MB/s of float32, "
         "one thread", 'text-anchor="middle"')
    names: list[tuple[float, float]] = []
    for name, (ratio, _, speed) in sorted(points.items(),
                                          key=lambda point: -point[1][0]):
        colour = "#0b62d6" if name.startswith("qres") else "#8a929c"
        x, y = x_of(speed), y_of(ratio)
        out.append(f'<circle cx="{x:.1f}" cy="{y:.1f}" r="5" fill="{colour}"/>')
        while any(abs(x - a) < 80 and abs(y - b) < 13 for a, b in names):
            y += 1
        names.append((x, y))
        text(x + 9, y + 4, name)
    return "\n".join(out) + "\n</svg>\n"


def processor() -> str:
    """The CPU model as Linux reports it, and whether it has AVX2."""
    path = pathlib.Path("/proc/cpuinfo")
    info = path.read_text() if path.exists() else ""
    model = re.search(r"^model name\s*: (.*)$", info, re.MULTILINE)
    return (f"{model[1] if model else 'an unknown CPU'}, "
            f"{'with' if ' avx2 ' in info else 'without'} AVX2")


def main() -> int:
    qres, data = figures.arguments(__doc__ or "")
    results: dict[str, dict[str, Result]] = {}
    peers = list(coders())
    for name in figures.SETS:
        files = figures.files_of(data, name)
        columns = columns_of(files)
        rows = {f"qres {word}": ours(qres, level, files)
                for level, word in LEVELS.items()}
        rows |= {peer: measure(coder, columns) for peer, coder in peers}
        results[name] = rows
        print(name, {k: f"{r.figures()[0]:.2f}" for k, r in rows.items()},
              flush=True)
    names = list(next(iter(results.values())))

    def mean(name: str, figure: int) -> float:
        return math.exp(sum(math.log(rows[name].figures()[figure])
                            for rows in results.values()) / len(results))

    means = {name: (mean(name, 0), mean(name, 1), mean(name, 2))
             for name in names}
    out = ["# QRES and other compressors\n\nWritten by `bench/run_peers.py "
           f"build/release/qres` on one thread of\n{processor()}. "
           "[Benchmarks](../../docs/concepts/benchmarks.md)\ndescribes the method.\n\n"
           "Geometric means over the 18 public datasets as float32:\n\n"
           "| compressor | ratio | compress, MB/s | decompress, MB/s |"
           "\n|---|---:|---:|---:|\n"]
    out += [f"| {name} | {ratio:.2f} | {write:,.{int(write < 10)}f} | "
            f"{read:,.{int(read < 10)}f} |\n"
            for name, (ratio, write, read) in means.items()]
    out.append("\nCompression ratio by dataset:\n\n| dataset | " + " | ".join(names)
               + " |\n|---|" + "---:|" * len(names) + "\n")
    for set_name, rows in results.items():
        cells = (f"{rows[name].figures()[0]:.2f}" for name in names)
        out.append(f"| {set_name} | {' | '.join(cells)} |\n")
    (figures.HERE / "results/peers.md").write_text("".join(out))
    (figures.HERE / "results/peers.svg").write_text(draw(means))
    return 0


if __name__ == "__main__":
    sys.exit(main())

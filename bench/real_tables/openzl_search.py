"""openzl_search.py: finds the smallest of 28 OpenZL graphs for a numeric series.

A graph is one of seven chains of transforms followed by one of four back ends. All
graphs run at SEARCH_LEVEL, and the best FINALIST_COUNT run again at FINAL_LEVEL.
"""

from functools import cache
from itertools import product
from typing import Any

import openzl.ext as zl

from .corpus_files import Array
from .round_trips import verify

CHAINS = (
    "range",
    "delta",
    "delta delta",
    "tokenize",
    "tokenize delta",
    "delta tokenize",
    "tokenize delta tokenize",
)
BACK_ENDS = ("field-lz", "zstd", "transpose", "entropy")
GRAPHS = [" ".join(pair) for pair in product(CHAINS, BACK_ENDS)]
# A sorted alphabet uses the smallest of these graphs.
ALPHABET_GRAPHS = ("delta field-lz", "delta zstd", "delta transpose")
SEARCH_LEVEL, FINAL_LEVEL = 6, 19
FINALIST_COUNT = 4


def build_back_end(compressor: Any, name: str) -> Any:
    if name == "field-lz":
        return zl.graphs.FieldLz()(compressor)
    zstd, entropy = zl.graphs.Zstd()(compressor), zl.graphs.Entropy()(compressor)
    fse = zl.graphs.Fse()(compressor)
    if name == "zstd":
        return zstd
    if name == "entropy":
        return entropy
    each_byte = zl.graphs.BruteForce([zstd, entropy, fse])(compressor)
    return zl.nodes.TransposeSplit()(compressor, each_byte)


def build_graph(compressor: Any, graph: str) -> Any:
    step, _, rest = graph.partition(" ")
    if not rest:
        return build_back_end(compressor, step)
    successor = build_graph(compressor, rest)
    if step == "range":
        return zl.nodes.RangePack()(compressor, successor)
    if step == "tokenize":
        choices = [build_graph(compressor, one) for one in ALPHABET_GRAPHS]
        alphabet = zl.graphs.BruteForce(choices)(compressor)
        return zl.nodes.TokenizeNumeric(sort=True)(compressor, alphabet, successor)
    if not rest.startswith("delta"):
        packed = zl.nodes.RangePack()(compressor, successor)
        successor = zl.nodes.Zigzag()(compressor, packed)
    return zl.nodes.DeltaInt()(compressor, successor)


@cache
def make_compressor(graph: str, level: int) -> Any:
    disabled = 2  # ZL_TernaryParam_disable
    compressor = zl.Compressor()
    compressor.set_parameter(zl.CParam.FormatVersion, zl.MAX_FORMAT_VERSION)
    compressor.set_parameter(zl.CParam.CompressionLevel, level)
    compressor.set_parameter(zl.CParam.CompressedChecksum, disabled)
    compressor.set_parameter(zl.CParam.ContentChecksum, disabled)
    compressor.select_starting_graph(build_graph(compressor, graph))
    return compressor


def try_graphs(
    values: Array, graphs: list[str], level: int
) -> list[tuple[int, str, bytes]]:
    """The size, graph and frame of each applicable graph, smallest first."""
    results = []
    for graph in graphs:
        context = zl.CCtx()
        context.ref_compressor(make_compressor(graph, level))
        try:
            frame = context.compress([zl.Input(zl.Type.Numeric, values)])
        except RuntimeError:
            if graph.endswith("entropy"):  # accepts at most 16-bit values
                continue
            raise
        results.append((len(frame), graph, frame))
    return sorted(results)


def search_openzl(values: Array) -> tuple[int, str]:
    """The smallest size, and the graph that produced it."""
    values = values.view(f"u{values.itemsize}")
    results = try_graphs(values, GRAPHS, SEARCH_LEVEL)
    finalists = [graph for _, graph, _ in results if not graph.endswith("entropy")]
    results += try_graphs(values, finalists[:FINALIST_COUNT], FINAL_LEVEL)
    size, graph, frame = min(results)
    (restored,) = zl.DCtx().decompress(frame)
    verify("OpenZL", restored.content.as_bytes() == values.tobytes())
    return size, graph

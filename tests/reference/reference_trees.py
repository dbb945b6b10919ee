#!/usr/bin/env python3
"""reference_trees.py: both decoders agree on random trees of steps.

Usage: reference_trees.py CC LIBQRES [SEED [COUNT]]. Prints TAP. The encoder writes
few of the trees that spec/transforms.md and spec/pipeline.md allow. These have any step
in any place, and parameters at and beyond their limits. The C decoder and the
reference decoder must restore the same cells, or both reject the page.
"""
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from drawn_leaves import draw_codes, draw_tokens
from reference_faults import chunk, read_all, reference, reference_line, refused, same

(CONSTANT, PAGE, SYMBOLS, PARTITION, KEY, PERIOD, DECIMAL, GRID, FORMULA, DIVIDE,
 DICTIONARY, RUNS, MATCHES, DELTA, WRAP, SPARSE, FILTER, CODES, TOKENS) = range(19)
TRANSFORMED, PIPELINE = 11, 13
ROWS = 12
F32, F64 = 8, 9
WIDTHS = (1, 2, 4, 8, 1, 2, 4, 8, 4, 8)
EDGES = (-2**63, -8192, -8191, -1, 0, 1, 2, 7, ROWS, ROWS + 1, 16, 17, 18, 19, 20, 63,
         64, 1023, 1024, 8191, 8192, 2**31, 2**32 + 1, 2**62, 2**63 - 1)


class Draw(random.Random):
    """The random numbers for the pages of one method."""

    method = TRANSFORMED


def varint(value):
    return bytes([value]) if value < 128 else (
        bytes([value & 127 | 128]) + varint(value >> 7))


def number(r):
    return r.choice((r.choice(EDGES), r.randint(-2**63, 2**63 - 1) >> r.randrange(64)))


def step(r, kind, *parameters):
    chosen = [r.choice(EDGES) if r.random() < 0.04 else one for one in parameters]
    kinds = 32 if r.method == PIPELINE else 16
    return varint(kinds * len(chosen) + kind) + b"".join(
        varint(one << 1 ^ one >> 63) for one in chosen)


def terms(r):
    factors = (1, 9, 17, 25)
    for _ in range(r.randrange(4)):
        yield r.choice((0, *factors, r.choice(factors) + 32 * r.choice(factors)))
        yield number(r)
        yield r.randint(-70, 10)


def raw_page(r, count, width):
    return b"\0" + b"".join(
        number(r).to_bytes(8, "little", signed=True)[:width] for _ in range(count))


def pipeline_leaf(r, count):
    kind = r.choice((CONSTANT, CODES, TOKENS))
    if kind == CONSTANT:
        return step(r, CONSTANT, number(r))
    draw = draw_codes if kind == CODES else draw_tokens
    parameters, payload = draw(r, count, number(r))
    return step(r, kind, len(payload), *parameters) + payload


def leaf(r, count):
    if r.method == PIPELINE:
        return pipeline_leaf(r, count)
    if r.random() < 0.05:
        size = r.randrange(8)
        return step(r, SYMBOLS, size, number(r), r.randrange(4), 3, 2,
                    r.randrange(3)) + r.randbytes(size)
    if r.random() < 0.5:
        return step(r, PAGE, 1 + 8 * count, r.randrange(2)) + raw_page(r, count, 8)
    return step(r, CONSTANT, number(r))


def tree(r, count, depth):
    if depth == 0:
        return leaf(r, count)
    kind = r.randint(PARTITION, FILTER if r.method == PIPELINE else WRAP)
    some = r.randint(1, count)
    stretches = r.randint(1, 1 + count // 3)
    # The parameters, constant children, and the lengths of the other children.
    parameters, constants, lengths = {
        PARTITION: ([1], [], [count, count]),
        KEY: ([1, 1, r.randrange(3)], [], [count]),
        PERIOD: ([0, 2], [], [(count + 1) // 2, count // 2]),
        DECIMAL: ([r.randrange(19)], [], [count, count]),
        GRID: ([r.randrange(20), *terms(r)], [], [count, count]),
        FORMULA: ([r.randrange(2), *terms(r)], [], [count]),
        DIVIDE: ([number(r)], [], [count, count]),
        DICTIONARY: ([some], [], [some]),
        RUNS: ([count // 2], [2], [count // 2]),
        MATCHES: ([1], [r.randrange(5), some, r.randrange(3)], [count - some]),
        DELTA: ([number(r)], [], [count]),
        WRAP: ([number(r), number(r)], [], [count]),
        SPARSE: ([stretches, some], [some % 3, some % 2 + 1],
                 [stretches * (some % 2 + 1)]),
        FILTER: ([number(r) for _ in range(4)], [], [count]),
    }[kind]
    parts = [step(r, kind, *parameters), *(step(r, CONSTANT, one) for one in constants)]
    parts += [tree(r, max(one, 1), r.randrange(depth)) for one in lengths]
    if kind == DICTIONARY:
        parts += [step(r, WRAP, some, 0), leaf(r, count)]
    return b"".join(parts)


def draw_file(r):
    """A raw column, and one with steps that refers to it."""
    operand, own = (r.choice((r.randrange(F32), F32, F64)) for _ in range(2))
    base = 2 if own >= F32 and r.random() < 0.97 else 0
    first = [operand | 128, 2] if operand >= F32 else [operand]
    page = bytearray([r.method, r.choice((0, 3, *[1] * 30))])
    page += tree(r, ROWS, r.randrange(5))
    if r.random() < 0.1:
        page[r.randrange(len(page))] ^= 1 << r.randrange(8)
    pages = [raw_page(r, ROWS, WIDTHS[operand]), bytes(page)]
    group = [bytes([0, ROWS]), *(varint(len(one)) for one in pages), *pages]
    schema = bytes([0, 2, 0, *first, own | 128, 32 | base, 1, 0])
    return (reference.MAGIC + bytes([1, 5]) + chunk(reference.SCHEMA, schema)
            + chunk(reference.GROUP, b"".join(group)) + chunk(reference.END, bytes(10)))


def compare(compiler, library, method, seed, count):
    r = Draw(seed)
    r.method = method
    files = [draw_file(r) for _ in range(count)]
    with tempfile.TemporaryDirectory() as directory:
        program = Path(directory, "read")
        subprocess.run([compiler, "-Iinclude", "-o", program,
                        "tests/reference/reference_read.c", library], check=True)
        paths = [Path(directory, str(i)) for i in range(len(files))]
        for path, content in zip(paths, files):
            path.write_bytes(content)
        lines = read_all(program, paths)
    rejected = sum(map(refused, lines))
    print(f"# seed {seed}: {rejected} of {count} pages rejected")
    for line, content in zip(lines, files):
        expected = reference_line(content)
        assert same(line, expected), (line, expected, content.hex())
    assert len(files) / 5 < rejected < len(files) * 4 / 5


def main(compiler, library, seed="1", count="3000"):
    print("1..2")
    compare(compiler, library, TRANSFORMED, int(seed), int(count))
    print("ok 1 - the decoders agree on transformed pages")
    compare(compiler, library, PIPELINE, int(seed), int(count) // 2)
    print("ok 2 - the decoders agree on pipeline pages")


if __name__ == "__main__":
    main(*sys.argv[1:])

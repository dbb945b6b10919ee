#!/usr/bin/env python3
"""exact_means.py: the mean of an exact step equals rational arithmetic.

Usage: exact_means.py EXACT_MEANS. Prints TAP. Spec: spec/exact_steps.md 3, 5 and 6.
$QRES_SEED selects the values.
"""

from __future__ import annotations

import os
import random
import subprocess
import sys
import tempfile
from fractions import Fraction
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "spec" / "reference"), str(ROOT / "tests" / "support")]

import exact_steps as reference  # noqa: E402
import tap  # noqa: E402
from exact_steps import BINARY32, INTEGERS, SECTIONS, round_to, to_number  # noqa: E402

SEED = int(os.environ.get("QRES_SEED", "1"))
MOST = 2**32 - 1
EXAMPLES = ([1], [1, 1], [1, 2, 3], [1, 1, 1, 1], [600, 601, 59999, 7, 1000],
            [MOST, 1], [MOST, MOST - 1, MOST // 3], [3] * 40, [MOST] * 256)


def run(rule, models, examples, status=0):
    """Returns the new model. The first of `models` is the parent."""
    count = sum(map(len, models[0]))
    parent, *trained = (reference.write_model(bytes(32), each) for each in models)
    with tempfile.TemporaryDirectory() as directory:
        done = subprocess.run(
            [sys.argv[1], rule, directory, str(count), *map(str, examples)],
            input=b"".join([parent, *trained]), capture_output=True)
    assert done.returncode == status, (done.returncode, done.stderr)
    if status != 0:
        return None
    model, difference = done.stdout[:len(parent)], done.stdout[len(parent):]
    assert reference.apply_difference(parent, difference) == model
    return reference.read_model(model)


def draw_column(draw, section, count):
    """Returns the bits of one weight in each model."""
    sign = 1 << section.width - 1
    end = section.infinity if section.fraction else sign
    hidden = 1 << section.fraction
    centre = draw.choice([draw.randrange(end), 0, hidden, end - 1,
                          draw.randrange(end) & -hidden])
    spread = draw.choice([0, 1, 3, 100, hidden, 8 * hidden, 40 * hidden, end])
    sizes = [min(max(centre + draw.randint(-spread, spread), 0), end - 1)
             for _ in range(count)]
    signs = draw.choice([[0], [sign], [0, sign]])
    column = [size | draw.choice(signs) for size in sizes]
    if count > 3 and draw.random() < 0.2:  # the largest terms cancel
        column[1:3] = end - 1, end - 1 | sign
    return column


def make_models(column_of, count):
    """`column_of` gives the bits of a section's next weight in all models."""
    columns = [[column_of(section) for _ in range(count)] for section in SECTIONS]
    return [list(map(list, model)) for model in zip(*(zip(*c) for c in columns))]


def columns_of(models, result):
    for index, section in enumerate(SECTIONS):
        for *column, got in zip(*(each[index] for each in [*models, result])):
            yield section, column, got


def the_mean_is_rounded_once():
    draw = random.Random(SEED)
    for examples in EXAMPLES:
        count = len(examples) + 1
        models = make_models(lambda section, n=count: draw_column(draw, section, n),
                             3000 // (count + 2))
        for section, (_, *column), got in columns_of(
                models, run("plain", models, examples)):
            assert got == reference.mean(section, column, examples), (
                section, column, examples, got)


def blocks_are_independent():
    """The first block is unchanged, the second has one change, the third is short."""
    parent = [[], [], [0x3F800000 + i for i in range(2 * 16384 + 5)], [], []]
    trained = [list(part) for part in parent]
    expected = [list(part) for part in parent]
    for index in 16384, 32767 + 5:
        trained[2][index] += 8
        expected[2][index] += 2
    assert run("plain", [parent, parent, trained], [3, 1]) == expected


def values_that_are_not_finite_are_refused():
    for index, section in enumerate(SECTIONS):
        for bits in (section.infinity, section.infinity + 1, 2**section.width - 1):
            trained = [[0] for _ in SECTIONS]
            trained[index] = [bits]
            run("plain", [[[0]] * len(SECTIONS), trained], [1],
                status=0 if section is INTEGERS else 4)


def draw_numbers(draw, section, count):
    """Weights of any small magnitude, with changes of any relative size."""
    size = Fraction(10) ** draw.randint(-9, 3)
    spread = size / 10 ** draw.randint(0, 4) * draw.choice([0, 1, 1, 1])
    return [round_to(section, size + spread * Fraction(draw.uniform(-9, 9)))
            for _ in range(count)]


def masks_cancel_within_their_resolution():
    """The dither and the rounding each move a value by at most half a gap."""
    draw = random.Random(SEED)
    for examples in [1, 1, 1], [5231, 7877, 1, MOST, 3, MOST // 2]:
        count = len(examples) + 1
        models = make_models(
            lambda section, n=count: draw_numbers(draw, section, n), 300)
        for section, column, got in columns_of(models, run("masked", models, examples)):
            numbers = [to_number(section, bits) for bits in column[1:]]
            mean = sum(x * n for x, n in zip(numbers, examples)) / sum(examples)
            gap = 1 if section is INTEGERS else max(
                section.least, max(map(abs, numbers)) / 2**section.fraction)
            bound = Fraction(gap, 2 if section.width == 64 else 1) + Fraction(3, 2**43)
            bound += Fraction(11, 2**43) if got == 0 else 0
            assert abs(to_number(section, got) - mean) <= bound, (section, column, got)
            assert len(set(column)) > 1 or got == column[0]


def masks_keep_zeros():
    draw = random.Random(SEED)
    models = make_models(
        lambda section: [round_to(section, Fraction(draw.uniform(0.1, 9))), 0, 0, 0],
        300)
    assert run("masked", models, [101, 257, 389]) == models[1]


def integers_are_clipped_on_their_own():
    """Each member counts its own class. The last one also attacks the floats."""
    def model(start, counts, value):
        return [[], [(start + count) % 2**64 for count in counts],
                [round_to(BINARY32, Fraction(value))], [], []]

    for start in 0, -2**63, 2**63 - 101:
        trained = [model(start, [100 * (k == i) for k in range(4)], 1 + 400 * (i == 3))
                   for i in range(4)]
        result = run("clipped", [model(start, [0] * 4, 0), *trained], [1] * 4)
        assert result == model(start, [25] * 4, 1), result


def an_outlier_has_no_weight():
    """The others are equally far from the median, so none of them is clipped."""
    def model(value, counter):
        return [[], [counter], [round_to(BINARY32, Fraction(value))] * 20000, [], []]

    honest = [model(1, 10), model(1, 20), model(3, 40), model(3, 50)]
    result = run("clipped", [model(0, 0), *honest, model(400, 2**62),
                             model(-9, 2**63)], [1] * 6)
    assert result == model(2, 30), (result[1], result[2][0])
    result = run("clipped", [model(0, 0), model(1, 1), model(2, 2), model(4, 9)],
                 [1] * 3)
    # 4 is clipped to the radius: the centre stays at the median of 2.
    assert result == model(2, 2), (result[1], result[2][0])


if __name__ == "__main__":
    print(f"# seed {SEED}")
    sys.exit(tap.run([the_mean_is_rounded_once, blocks_are_independent,
                      values_that_are_not_finite_are_refused,
                      masks_cancel_within_their_resolution, masks_keep_zeros,
                      integers_are_clipped_on_their_own, an_outlier_has_no_weight]))

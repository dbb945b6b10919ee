"""test_block_sums.py: the bound, the times and the errors of qres.class_sums."""

import contextlib
import datetime
import decimal
import io
import sys
from unittest import TestCase

import numpy as np
import pandas as pd
import qres
from frame_checks import noticed, run_module
from qres.block_sums import announce_release

HOURS = np.array([0, 5, 23, 24, 50])  # the third window crosses midnight
LABELS = [0, 1, 1, 0, 0]
FEATURES = np.array([[3.0, 0], [0, 4], [9, 9], [0, 2], [-7, 0]])
EXPECTED = [[-0.4, 1], [0, 0.8], [0, 0]]
STAMPS = np.datetime64("1969-12-31T00") + HOURS.astype("m8[h]")
INDEX = pd.DatetimeIndex(STAMPS.astype("M8[ns]"))
HOUR, DAY = np.timedelta64(1, "h"), np.timedelta64(1, "D")
ENDS = list(STAMPS[:4] + HOUR)


def call(**changes):
    return qres.class_sums(**{"features": FEATURES, "labels": LABELS, "start": STAMPS,
                              "end": STAMPS + HOUR, "block": DAY, "classes": 3,
                              **changes})


def test_all_forms_of_time_share_one_grid(_):
    cases = [
        (STAMPS, HOUR, DAY), (STAMPS.astype("M8[ms]"), HOUR, DAY.astype("m8[s]")),
        (STAMPS + 200_000 * DAY, HOUR, DAY.astype("m8[ns]")),
        (INDEX, HOUR, datetime.timedelta(days=1)),
        (pd.Series(INDEX.tz_localize("UTC").tz_convert("+09:00")), HOUR,
         pd.Timedelta(days=1)),
        (INDEX.to_pydatetime(), datetime.timedelta(hours=1), DAY)]
    for start, length, block in cases:
        sums = call(start=start, end=start + length, block=block)
        assert np.allclose(sums.matrix, EXPECTED) and sums.blocks == 3


def test_one_block_moves_the_sums_by_at_most_one(_):
    cases = [1e-300, 1e-160, 1, 1e99, 1e307, np.inf, np.nan]
    for scale in cases:
        random = np.random.RandomState(1)
        start, labels = np.arange(200), random.randint(3, size=200)
        features = random.normal(size=(200, 4))
        touches = (start + 5 >= 48) & (start < 72)
        features[touches] *= scale
        full, without = (call(features=features[rows], labels=labels[rows],
                              start=start[rows].astype("M8[h]"),
                              end=(start[rows] + 5).astype("M8[h]")).matrix
                         for rows in (slice(None), ~touches))
        assert np.linalg.norm(full - without) <= 1 + 1e-12


def test_incomplete_windows_are_dropped(_):
    cases = [
        {"labels": [0, 1, 1, 0, None]}, {"labels": pd.array([0, 1, 1, 0, None])},
        {"start": [*STAMPS[:4], np.nan]},
        {"start": np.ma.array(STAMPS, mask=HOURS == 50)},
        {"start": INDEX.where(HOURS < 50), "end": INDEX + HOUR, "block": DAY},
        {"features": np.ma.masked_less(FEATURES, 0)},
        {"features": pd.DataFrame(FEATURES, dtype="Float64").mask(FEATURES < 0)}]
    for changes in cases:
        assert np.allclose(call(**changes).matrix, [[0.6, 1], [0, 0.8], [0, 0]])


def test_one_bad_window_cannot_stop_a_member(_):
    cases = [({"labels": [0, 1, 1, 0, 3]}, "such as 3"),
             ({"end": [*ENDS, STAMPS[4] - HOUR]}, "end before they start")]
    for changes, message in cases:
        with TestCase().assertWarnsRegex(qres.Notice, f"1 of 5 .*{message}"):
            assert np.allclose(call(**changes).matrix, [[0.6, 1], [0, 0.8], [0, 0]])


def test_unreadable_cells_drop_only_their_window(_):
    times = {"start": INDEX, "end": INDEX + HOUR, "block": DAY}
    cells = ["ERR", "", "1,5", "2024-13-45", b"\xff", [1, 2], np.ones(2), {}, 2j,
             10**400, decimal.Decimal("sNaN"), datetime.time(1)]
    cases = [{"features": [*FEATURES[:4], [1, 2, 3]]},
             {**times, "start": [*INDEX[:4], 50]},
             {**times, "start": [*INDEX[:4], INDEX[4].tz_localize("UTC")]},
             {"end": [*ENDS, HOUR]}, {"end": [*ENDS, np.inf]}]
    for cell in cells:
        cases += [{"features": [*FEATURES[:4].tolist(), [1, cell]]},
                  {"features": pd.DataFrame([*FEATURES[:4], [1, cell]], dtype=object)},
                  {"labels": [*LABELS[:4], cell]}, {"end": [*ENDS, cell]},
                  {**times, "start": pd.Series([*INDEX[:4], cell], dtype=object)}]
    for changes in cases:
        with TestCase().assertWarnsRegex(qres.Notice, "dropped 1 of 5"):
            assert np.allclose(call(**changes).matrix, [[0.6, 1], [0, 0.8], [0, 0]])
    for cell in None, pd.NA, pd.NaT, np.ma.masked:
        for changes in ({"features": [*FEATURES[:4], cell]},
                        {"features": pd.DataFrame([*FEATURES[:4], [1, cell]])},
                        {**times, "end": [*(INDEX + HOUR)[:4], cell]}):
            assert np.allclose(call(**changes).matrix, [[0.6, 1], [0, 0.8], [0, 0]])


def test_text_in_a_csv_column_does_not_affect_other_blocks(_):
    """One cell makes pandas keep the whole column as text."""
    zoned = INDEX.tz_localize("UTC").tz_convert("-03:30") + pd.Timedelta(1, "ns")
    for start, length, block in (INDEX, HOUR, DAY), (zoned, HOUR, DAY):
        for labels, classes in ((LABELS, 3), (np.array(LABELS) == 1, [False, True, 2]),
                                (LABELS, ["0", "1", "other"])):
            table = pd.DataFrame({"a": FEATURES[:, 0], "b": FEATURES[:, 1], "y": labels,
                                  "start": start, "end": start + length})
            for column in table:
                spoiled = table.astype(object)
                spoiled.loc[4, column] = "ERR"
                read = pd.read_csv(io.StringIO(spoiled.to_csv()))
                with TestCase().assertWarnsRegex(qres.Notice, "1 of 5 .*'ERR'"):
                    sums = qres.class_sums(read[["a", "b"]], read.y, read.start,
                                           read.end, block, classes=classes)
                assert np.allclose(sums.matrix, [[0.6, 1], [0, 0.8], [0, 0]])
    for name, values in ("features", [["ERR"] * 2] * 5), ("start", ["ERR"] * 5):
        with noticed("of 5 windows") as caught:
            assert call(**{name: values}).matrix.tolist() == [[0, 0]] * 3
        assert "dropped 5 of 5" in str(caught[0].message)
    for changes in ({"features": [["1,5", 2]] * 5},
                    {"start": ["31.12.1969"] * 5, "end": INDEX, "block": DAY}):
        with TestCase().assertRaisesRegex(qres.UsageError, "'1,5'|'31.12.1969'"):
            call(**changes)


def test_release_is_described(_):
    times = np.datetime64("2026-09-01T00:00") + 10 * np.arange(20 * 144)
    cases = [
        (times, datetime.timedelta(days=1), "20 blocks of 1 days, with 2880 of 2880"),
        (times, 6 * HOUR, "80 blocks of 6 hours"), (times[:0], DAY, "0 blocks"),
        (np.r_[times, np.datetime64("NaT")], DAY, "2880 of 2881 windows; the others")]
    for times, block, summary in cases:
        sums = qres.class_sums(np.ones((len(times), 2)), [0] * len(times), times, times,
                               block, classes=2)
        with contextlib.redirect_stderr(io.StringIO()) as text:
            announce_release(sums)
        assert summary in text.getvalue(), text.getvalue()


def test_times_and_blocks_without_a_unit_are_refused(_):
    """Milliseconds with a block of 86400 would protect 86 s instead of a day."""
    unix_ms = 1_790_000_000_000 + 3_600_000 * HOURS
    for times in (unix_ms, unix_ms / 1.0, unix_ms.tolist(), pd.Series(unix_ms),
                  unix_ms.astype(str), HOURS * HOUR):
        for changes in {"start": times}, {"end": times}:
            with TestCase().assertRaisesRegex(qres.UsageError, r"datetime64\[s\]"):
                call(**changes)
    wrong = unix_ms.astype("M8[s]")
    for times in wrong, list(wrong), (unix_ms * 1000).astype("M8[ms]"):
        with TestCase().assertRaisesRegex(qres.UsageError, "year from 1 to 9999"):
            call(start=times, end=times)
    with TestCase().assertWarnsRegex(qres.Notice, "dropped 1 of 5"):
        sums = call(end=np.r_[STAMPS[:4] + HOUR, wrong[4]])
    assert np.allclose(sums.matrix, [[0.6, 1], [0, 0.8], [0, 0]])
    for block in 86400, 86400.0, "1D", np.timedelta64(1, "M"), 0 * DAY, -DAY, pd.NaT:
        for count in 0, 5:
            with TestCase().assertRaisesRegex(qres.UsageError, "timedelta64"):
                qres.class_sums(FEATURES[:count], LABELS[:count], STAMPS[:count],
                                STAMPS[:count], block, classes=3)


def test_members_may_list_the_classes_in_any_order(_):
    sums = call(labels=list("abbaa"), classes=list("cab"))
    assert np.allclose(sums.matrix, EXPECTED)
    assert qres.ClassSums(sums.matrix, list("bca")).predict([[0, 1]]) == ["b"]


def test_shape_does_not_depend_on_the_data(_):
    empty = call(features=FEATURES[:0], labels=[], start=[], end=[])
    with TestCase().assertWarnsRegex(qres.Notice, "kept only 0 of 5"):
        crossing = call(end=STAMPS + DAY)
    assert empty.matrix.tolist() == crossing.matrix.tolist() == [[0, 0]] * 3


def test_prediction_uses_angles_and_only_known_classes(_):
    sums = call(labels=list("baabb"), classes=["b", "a", "c"])
    assert sums.predict([[0, 1], [-1, 0], [0, -1]]).tolist() == ["a", "b", "b"]


def test_ambiguous_input_is_refused(_):
    cases = [
        ({"start": INDEX, "end": INDEX.tz_localize("UTC"), "block": DAY}, "one form"),
        ({"labels": [0]}, "5 windows"),
        ({"classes": {0, 1}}, "invalid classes"), ({"features": HOURS}, "shape")]
    for changes, message in cases:
        with TestCase().assertRaisesRegex(qres.UsageError, message):
            call(**changes)


if __name__ == "__main__":
    sys.exit(run_module(globals()))

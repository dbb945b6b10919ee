"""test_block_sums.py: the bound, the times and the errors of qres.class_sums."""

import contextlib
import datetime
import decimal
import io
import sys
from unittest import TestCase, mock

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


def call(**changes):
    return qres.class_sums(**{"features": FEATURES, "labels": LABELS, "start": HOURS,
                              "end": HOURS + 1, "block": 24, "classes": 3, **changes})


def test_all_forms_of_time_share_one_grid(_):
    cases = [
        (HOURS - 48, 1, 24), (HOURS / 240 + 0.2, 1 / 240, 0.1), (STAMPS, HOUR, DAY),
        (HOURS * HOUR, HOUR, DAY), (INDEX, HOUR, datetime.timedelta(days=1)),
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
                              start=start[rows], end=start[rows] + 5).matrix
                         for rows in (slice(None), ~touches))
        assert np.linalg.norm(full - without) <= 1 + 1e-12


def test_incomplete_windows_are_dropped(_):
    cases = [
        {"labels": [0, 1, 1, 0, None]}, {"labels": pd.array([0, 1, 1, 0, None])},
        {"start": [0, 5, 23, 24, np.nan]}, {"start": np.ma.masked_equal(HOURS, 50)},
        {"start": pd.Series([0, 5, 23, 24, None], dtype="Int64")},
        {"start": INDEX.where(HOURS < 50), "end": INDEX + HOUR, "block": DAY},
        {"features": np.ma.masked_less(FEATURES, 0)},
        {"features": pd.DataFrame(FEATURES, dtype="Float64").mask(FEATURES < 0)}]
    for changes in cases:
        assert np.allclose(call(**changes).matrix, [[0.6, 1], [0, 0.8], [0, 0]])


def test_one_bad_window_cannot_stop_a_member(_):
    cases = [({"labels": [0, 1, 1, 0, 3]}, "such as 3"),
             ({"end": [1, 6, 24, 25, 49]}, "end before they start")]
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
             {"start": [*HOURS[:4], INDEX[4]]}, {"end": [1, 6, 24, 25, np.inf]}]
    for cell in cells:
        cases += [{"features": [*FEATURES[:4].tolist(), [1, cell]]},
                  {"features": pd.DataFrame([*FEATURES[:4], [1, cell]], dtype=object)},
                  {"labels": [*LABELS[:4], cell]}, {"end": [1, 6, 24, 25, cell]},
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
    for start, length, block in (HOURS, 1, 24), (INDEX, HOUR, DAY), (zoned, HOUR, DAY):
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


def test_release_is_announced_with_the_same_pause_for_any_data(_):
    seconds = 1_790_000_000 // 86400 * 86400 + 600 * np.arange(20 * 144)
    day, many = "20 blocks of length 86400", "2880 blocks are far more than the 50"
    cases = [
        (seconds, 86400, f"{day} (1 day if the times are seconds), with 2880 of", []),
        (seconds.astype("M8[s]"), 6 * HOUR, "80 blocks of 6 h", []),
        (seconds * 1000, 86400_000, "(1 day if the times are milliseconds)", []),
        (seconds * 1000.0, 86400, "2880 blocks", ["only 86.4 s", many]),
        (seconds[:9] * 10**6, 3600, "9 blocks", ["microseconds, epsilon covers only"]),
        (seconds[:9] * 10**9, 86400, "9 blocks", ["nanoseconds"]),
        ((seconds[:9] * 1000).astype("M8[s]"), DAY, "of 1 day", ["only 86.4 s"]),
        (seconds // 600, 1, "2880 blocks of length 1 ", [many]),
        (np.r_[seconds, 1e18, np.nan], 86400, "2881 of 2882 windows; the others", []),
        (seconds[:0], DAY, "0 blocks", [])]
    for times, block, summary, warnings in cases:
        sums = qres.class_sums(np.ones((len(times), 2)), [0] * len(times), times, times,
                               block, classes=2)
        text = io.StringIO()
        with contextlib.redirect_stderr(text), mock.patch("time.sleep") as sleep:
            announce_release(sums, 50, None)
        first, *others, last = text.getvalue().splitlines()
        assert summary in first and "releasing in 10 s" in last, text.getvalue()
        assert len(others) == len(warnings), others
        assert all(part in line for part, line in zip(warnings, others)), others
        sleep.assert_called_once_with(10)


def test_members_may_list_the_classes_in_any_order(_):
    sums = call(labels=list("abbaa"), classes=list("cab"))
    assert np.allclose(sums.matrix, EXPECTED)
    assert qres.ClassSums(sums.matrix, list("bca")).predict([[0, 1]]) == ["b"]


def test_shape_does_not_depend_on_the_data(_):
    empty = call(features=FEATURES[:0], labels=[], start=[], end=[])
    with TestCase().assertWarnsRegex(qres.Notice, "kept only 0 of 5"):
        crossing = call(end=HOURS + 24)
    assert empty.matrix.tolist() == crossing.matrix.tolist() == [[0, 0]] * 3


def test_prediction_uses_angles_and_only_known_classes(_):
    sums = call(labels=list("baabb"), classes=["b", "a", "c"])
    assert sums.predict([[0, 1], [-1, 0], [0, -1]]).tolist() == ["a", "b", "b"]


def test_ambiguous_input_is_refused(_):
    cases = [
        ({"block": DAY}, "the times are numbers"), ({"block": 0}, "positive"),
        ({"start": STAMPS, "end": STAMPS}, "fixed duration"),
        ({"start": STAMPS, "end": STAMPS, "block": np.timedelta64(1, "M")}, "fixed"),
        ({"start": INDEX, "end": INDEX.tz_localize("UTC"), "block": DAY}, "one form"),
        ({"start": STAMPS.astype(str)}, "parse text"),
        ({"start": HOURS.astype(np.float32)}, "another block"),
        ({"labels": [0]}, "5 windows"),
        ({"classes": {0, 1}}, "invalid classes"), ({"features": HOURS}, "shape")]
    for changes, message in cases:
        with TestCase().assertRaisesRegex(qres.UsageError, message):
            call(**changes)


if __name__ == "__main__":
    sys.exit(run_module(globals()))

"""frame_checks.py: strict comparisons and a TAP runner for the tests of frames."""

import contextlib
import functools
import glob
import os
import tempfile
import traceback
import warnings
from pathlib import Path
from unittest import mock

import pandas as pd
import qres


def same(found, expected):
    pd.testing.assert_frame_equal(found, expected, check_exact=True, check_freq=False)


def identical(found, expected):
    """Also the classes of both indexes, their frequencies, and NaN against NA."""
    pd.testing.assert_frame_equal(found, expected, check_exact=True, check_freq=True,
                                  check_index_type=True, check_column_type=True)
    assert (found.isna().to_numpy() == expected.isna().to_numpy()).all()


def read(path):
    return qres.open(path).to_pandas()


@contextlib.contextmanager
def noticed(words):
    """Expects a Notice with these words, and no other warning."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        yield caught
    assert caught, f"no warning about {words}"
    for one in caught:
        assert one.category is qres.Notice and words in str(one.message), one.message


def any_timestamps():
    """For rows that are appended regardless of their time."""
    return mock.patch("qres.append", functools.partial(qres.append, force=True))


@contextlib.contextmanager
def rejected(directory, words):
    """Expects an error with these words that leaves the directory as it was."""
    def contents():
        return {path: path.read_bytes()
                for path in directory.rglob("*") if path.is_file()}
    before = contents()
    try:
        yield
    except qres.QresError as error:
        assert words in str(error), error
    else:
        raise AssertionError(f"no error about {words}")
    assert before == contents()


def posix_only(requirement):
    """Skips a case on Windows, which lacks the requirement."""
    return lambda case: case if os.name == "posix" else requirement


def parquet_files(pattern):
    """A list for read_parquet, because DuckDB's own patterns fail under Wine."""
    return sorted(Path(name).as_posix()
                  for name in glob.glob(f"{pattern}.parquet", recursive=True))


def has_mode(path, mode):
    return os.name == "nt" or os.stat(path).st_mode & 0o777 == mode


def run(cases):
    """Calls each function in a new directory. An unexpected Notice is a failure."""
    warnings.simplefilter("error", qres.Notice)
    # Many frames have several timestamp columns; test_row_time.py checks this notice.
    warnings.filterwarnings("ignore", ".*not to the first timestamp column")
    failed, start = 0, Path.cwd()
    for number, (name, case) in enumerate(cases, 1):
        if isinstance(case, str):
            print(f"ok {number} - {name} # SKIP not applicable: requires {case}")
            continue
        with tempfile.TemporaryDirectory() as directory:
            try:
                case(Path(directory))
                print(f"ok {number} - {name}", flush=True)
            except Exception:  # each is a failed case
                failed += 1
                print("# " + traceback.format_exc()[-3000:].replace("\n", "\n# "))
                print(f"not ok {number} - {name}", flush=True)
            os.chdir(start)  # Windows cannot delete the current directory
    return failed != 0


def run_module(names):
    return run([item for item in names.items() if item[0].startswith("test_")])

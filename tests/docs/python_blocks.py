"""python_blocks.py: runs the Python blocks of a manual with the installed package.

Usage: python python_blocks.py TREE [PAGE...]. Prints a TAP row for each block.

The blocks of a page run in order, in one namespace and in a new directory that has
samples/. A line `print(...)  # TEXT` must print TEXT. The scripts of SWARM_PAGES
require a swarm, so test_training_guide.py runs them.
"""

import contextlib
import io
import os
import re
import shutil
import sys
from functools import partial
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import numpy as np
import qres
import tap

TREE = Path(sys.argv[1]).resolve()
BLOCK = re.compile(r"^```python\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PRINTED = re.compile(r"^print\(.*\)  # (.+)$", re.MULTILINE)
SWARM_PAGES = ("docs/guides/train-your-own-model.md", "docs/guides/run-a-flower-app.md")


@contextlib.contextmanager
def supply_fleet_file(_):
    # One date of the sample does not exist, and becomes null.
    table = qres.open("samples/fleet.csv", column_types={"time": "time"})
    qres.write("fleet.qres", table)
    yield


@contextlib.contextmanager
def supply_private_recording(names):
    """The reader's own data, and a swarm of one."""
    public, features, new_features = np.random.default_rng(1).normal(size=(3, 90, 10))
    second = np.timedelta64(1, "s")
    start = np.datetime64("2026-01-01T00:00:00") + 10 * second * np.arange(90)
    names.update(np=np, qres=qres, public=public, features=features,
                 new_features=new_features, start=start, end=start + 9 * second,
                 labels=["sitting", "standing", "walking"] * 30)
    with mock.patch("qres.Swarm") as swarm:
        swarm().average = lambda sums: sums
        yield
    assert names["sums"].blocks == 15


@contextlib.contextmanager
def expect_file(name, size_min, _):
    yield
    assert Path(name).stat().st_size > size_min


# What a page leaves to its reader, and the results that its blocks do not assert.
CONTEXTS = {
    "bindings/python/README.md": supply_fleet_file,
    "docs/guides/swarm-privacy.md": supply_private_recording,
    "docs/guides/faulty-sensors.md": partial(expect_file, "neighbours.svg", 10000),
}


@contextlib.contextmanager
def open_page(page):
    """A fixture: the namespace of the page's blocks."""
    names = {"__name__": "__main__"}
    context = CONTEXTS.get(page, contextlib.nullcontext)
    with tap.temporary_directory() as directory, contextlib.chdir(directory):
        shutil.copytree(TREE / "samples", "samples")
        with context(names):
            yield names


def run_block(page, line, block, names):
    with contextlib.redirect_stdout(io.StringIO()) as output:
        exec(compile("\n" * (line - 1) + block, TREE / page, "exec"), names)
    lines = iter(output.getvalue().splitlines())
    for text in PRINTED.findall(block):
        assert text in lines, f"expected {text!r}, but got {output.getvalue()!r}"


def list_blocks(page):
    text = (TREE / page).read_text("utf-8")
    for block in BLOCK.finditer(text):
        line = text.count("\n", 0, block.start(1)) + 1
        yield f"{page}:{line}", partial(run_block, page, line, block[1])


def main():
    os.environ["MPLBACKEND"] = "svg"
    pages = sys.argv[2:] or [
        "README.md", "bindings/python/README.md",
        *sorted(str(page.relative_to(TREE)) for page in TREE.glob("docs/**/*.md"))]
    blocks = {page: [*list_blocks(page)] for page in pages if page not in SWARM_PAGES}
    return tap.run([tap.Chain(partial(open_page, page), cases)
                    for page, cases in blocks.items() if cases])


if __name__ == "__main__":
    sys.exit(main())

"""merges_0_7.py: cases for the previous versions and merge journals of release 0.7.

released/0.7/README.md describes the stored files and directories.
"""

import shutil

from released_recorder import run
from site_0_4 import unpack
from site_0_7 import STORED, expect


class Merges:
    """The contents of undo/merges.tar.xz."""

    def __init__(self, build, work):
        self.program, self.work = build / "qres", work
        unpack(STORED / "undo/merges.tar.xz", work)

    def merge(self, *words, must_succeed=True):
        done = run(self.program, "merge", "-q", *words, cwd=self.work)
        assert done.returncode == 0 or not must_succeed, done

    def text(self, path):
        done = run(self.program, "decompress", "-q", path, "-o", "-", cwd=self.work)
        assert done.returncode == 0, done
        return done.stdout.decode()

    def contents(self, name):
        """The path and the text of each file of a directory."""
        directory = self.work / name
        return [[path.relative_to(directory).as_posix(), self.text(path)]
                for path in sorted(directory.glob("site=*/*.qres"))]


def previous_versions(build, work):
    """A merge can be undone, but not at the cost of rows that were appended since."""
    merges = Merges(build, work)
    expect("log after", merges.text("log.qres"))
    merges.merge("log.qres", "--undo")
    assert (work / "log.qres").read_bytes() == (work / "log.before").read_bytes()
    merges.merge("grown.qres", "--undo", must_succeed=False)
    expect("grown", merges.text("grown.qres"))
    expect("after", merges.contents("finished"))
    merges.merge("finished", "--undo")
    expect("before", merges.contents("finished"))


def killed_merges(build, work):
    """The next merge finishes an interrupted merge or undo from its journal."""
    merges = Merges(build, work)
    shutil.copytree(work / "keeping", work / "repeated")
    merges.merge("repeated", "fix.csv", "--update", "--time", "time")
    expect("after", merges.contents("repeated"))
    for name in "keeping", "discarding":
        # This merge selects no row, so any change comes from the journal.
        merges.merge(name, "--delete", "--to", "2001-01-01", "--time", "time",
                     must_succeed=False)
        expect("after", merges.contents(name))
    for name in "keeping", "undoing":
        merges.merge(name, "--undo")
        expect("before", merges.contents(name))


CASES = (previous_versions, killed_merges)

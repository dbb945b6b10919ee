"""release_tree.py: takes the sources of the previous release from git."""

import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RELEASE = "297780466"  # 0.7


def skip(reason):
    print(reason)
    sys.exit(77)


def extract(release, tree):
    if not shutil.which("git") or not (ROOT / ".git").exists():
        skip("the tests of the previous release require git and a clone of QRES")
    git = ["git", "-C", ROOT]
    archive = subprocess.run([*git, "archive", release], capture_output=True)
    if archive.returncode != 0:
        shallow = subprocess.run([*git, "rev-parse", "--is-shallow-repository"],
                                 capture_output=True)
        if shallow.stdout == b"true\n":
            skip(f"this shallow clone lacks {release}; run `git fetch --unshallow`")
        sys.exit(f"cannot read release {release}: {archive.stderr.decode().strip()}")
    subprocess.run(["tar", "-xC", tree], input=archive.stdout, check=True)

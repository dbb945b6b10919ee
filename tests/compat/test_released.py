#!/usr/bin/env python3
"""test_released.py: what a released version wrote comes back, every byte.

Usage: test_released.py QRES [--fill]. Each folder of released/ has files of a
version (stored/) and rows.txt: the SHA-256 of what a command gave back when
they were new, and the command, for sh, in a copy of the folder. --fill, with
the program of that version, gives digests to rows that have `new` for one;
others it leaves alone. Files and rows are never written anew: if a row fails,
the reader is wrong.
"""

import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

RELEASED = pathlib.Path(__file__).resolve().parent / "released"
# Of what is stored; a release that is added adds its own.
FROZEN = {
    "0.2": "cddfd11ec8a231b75b838fb807b7309a6afc1ea8e3abd44f5ad80fde9579a43b",
    "0.3": "35b3f62ced92bc3af833815fbc3943c47c608a435f43609c28986e19e25a9cf0",
    "0.4": "13ce748791c3329afab8e038ac318f61b5dc1dd025115d098962bbec591f46fc",
    "0.5": "a311ead6e41b28bffdcd04b3fccbe5ebe4ac3ad41726ee984861d2e653bd2d8b",
    "0.6": "3ee191ca94cbfc917b6bedc45e472656698742e4199ec7d013ed0e300cb53cbc",
    "0.7": "ac182f7f83cd5a3be89ea0df6cb73313d5be20e48809a26ef894eace43057166",
}


def digest_of_files(folder):
    total = hashlib.sha256()
    for path in sorted(p for p in folder.rglob("*") if p.is_file()):
        name = path.relative_to(folder).as_posix().encode()
        total.update(name + b"\0" + hashlib.sha256(path.read_bytes()).digest())
    return total.hexdigest()


def run(command, folder, program):
    """Digest of the output, and what there is to say if it is wrong."""
    path = f"{program.parent}:{os.environ['PATH']}"
    # These rows add a file's own rows to it, which now requires an option.
    command = re.sub(r"qres (append(?= )|merge -q \S+ more.csv)", r"\g<0> -f", command)
    done = subprocess.run(["sh", "-c", command], cwd=folder, timeout=1200,
                          env=dict(os.environ, PATH=path, LC_ALL="C"),
                          stdin=subprocess.DEVNULL, capture_output=True)
    said = done.stderr.decode(errors="replace").splitlines()
    return (hashlib.sha256(done.stdout).hexdigest(),
            [f"{len(done.stdout)} bytes, exit code {done.returncode}", *said])


def rows_of(release):
    """Lines of rows.txt; those of rows as [digest, command]."""
    for line in (release / "rows.txt").read_text().splitlines():
        yield line if line.startswith("#") else line.split(" ", 1)


def fill(release, program):
    lines = []
    with tempfile.TemporaryDirectory() as work:
        shutil.copytree(release / "stored", f"{work}/stored")
        for row in rows_of(release):
            if row[0] == "new":
                row[0] = run(row[1], work, program)[0]
            lines.append(row if isinstance(row, str) else " ".join(row))
    (release / "rows.txt").write_text("\n".join(lines) + "\n")


def cases(program):
    """Name, whether it is right, what to say if not."""
    for release in sorted(RELEASED.iterdir()):
        yield (f"{release.name}: the files are as they were released",
               digest_of_files(release / "stored") == FROZEN.get(release.name),
               [f"they have {digest_of_files(release / 'stored')}"])
        with tempfile.TemporaryDirectory() as work:
            shutil.copytree(release / "stored", f"{work}/stored")
            for row in rows_of(release):
                if not isinstance(row, str):
                    digest, said = run(row[1], work, program)
                    yield f"{release.name}: {row[1]}", digest == row[0], said


def main():
    program = pathlib.Path(sys.argv[1]).resolve()
    if "--fill" in sys.argv:
        for release in RELEASED.iterdir():
            fill(release, program)
        return 0
    failed = count = 0
    for count, (name, good, said) in enumerate(cases(program), 1):
        failed += not good
        print(f"{'ok' if good else 'not ok'} {count} - {name}")
        for line in [] if good else said:
            print(f"# {line}")
    print(f"1..{count}")
    return failed != 0


sys.exit(main())

"""faulty_disk.py: a directory whose writes fail on request and whose power is cut.

Programs that run with `FaultyDisk.env()` have disk_faults.c preloaded, which
describes the model. Their writes, truncations, syncs, renames and links below
the root are numbered from 1. A sweep runs a scenario once to count these calls,
then once for each call:

    library = build_library(scratch)
    disk = FaultyDisk(library, scratch / "disk")    # disk.root is the directory
    disk.plan(fail=7, error=errno.ENOSPC)
    subprocess.run([...], env=disk.env())
    disk.cut_power()                                # only synced data remain
"""

import errno
import fcntl
import os
import shutil
import subprocess
from pathlib import Path

FOREVER = 2**31 - 1


def build_library(directory, name="disk_faults"):
    """Compiles preload/NAME.c and returns the path of the library."""
    library = Path(directory) / f"{name}.so"
    source = Path(__file__).parent / "preload" / f"{name}.c"
    subprocess.run(
        ["cc", "-O1", "-D_GNU_SOURCE", "-shared", "-fPIC", source, "-o", library],
        check=True,
    )
    return library


class FaultyDisk:
    """The directory `root`, which is created if needed, and its durable state."""

    def __init__(self, library, root):
        self.library = library
        self.root = Path(root).resolve()
        self.state = self.root.with_name(self.root.name + ".disk")
        self.root.mkdir(parents=True, exist_ok=True)
        self.settle()

    def env(self, *preloads):
        """The environment of a program that uses this disk."""
        return dict(
            os.environ,
            LD_PRELOAD=":".join(map(str, (self.library, *preloads))),
            DISK_ROOT=str(self.root),
            DISK_STATE=str(self.state),
            ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "")
            + ":verify_asan_link_order=0",
        )

    def plan(self, fail=0, count=1, error=errno.EIO, crash=0, evict=False):
        """Fails `count` calls from number `fail` on; kills from number `crash` on.

        With `evict`, data that a failed sync dropped can no longer be read.
        Without arguments the disk works again. Running programs are affected.
        """
        end = min(fail + count, FOREVER) if fail else 0
        (self.state / "plan~").write_text(f"{fail} {end} {error} {crash} {evict:d}")
        (self.state / "plan~").rename(self.state / "plan")

    def calls(self):
        """The calls so far, such as "sync /archive/x"."""
        lines = (self.state / "calls").read_text().splitlines()
        return [" ".join(line.split()) for line in lines]

    def settle(self):
        """Makes the present content durable and resets the plan and the count."""
        shutil.rmtree(self.state, ignore_errors=True)
        self.state.mkdir()
        (self.state / "calls").touch()
        self._record(self.root)

    def cut_power(self, keep_names=False):
        """Discards all that was not synced. No program may be using the disk.

        With `keep_names` the directories survive as they are, as when the file
        system has committed its journal, and only unsynced data are lost.
        """
        if keep_names:
            self._record(self.root, with_data=False)
        after = self.state / "after"
        self._restore(f"d{self.root.stat().st_ino}", after)
        shutil.rmtree(self.root)
        after.rename(self.root)
        self.settle()

    def snapshot(self, directory):
        """Copies what a power cut would leave now, while programs keep running."""
        with (self.state / "calls").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self._restore(f"d{self.root.stat().st_ino}", Path(directory))

    def _record(self, path, with_data=True):
        inode = path.stat().st_ino
        if path.is_file():
            if with_data and not (self.state / f"p{inode}").exists():
                shutil.copyfile(path, self.state / f"f{inode}")
                os.link(path, self.state / f"p{inode}")
            return f"f{inode}"
        entries = [
            f"{self._record(entry, with_data)} {entry.stat().st_mode & 0o777:o} "
            f"{entry.name}\n"
            for entry in path.iterdir()
            if entry.is_file() or entry.is_dir()
        ]
        (self.state / f"d{inode}").write_text("".join(entries))
        return f"d{inode}"

    def _restore(self, key, path):
        # Sweeps call this for every file of every snapshot, and pathlib is slow.
        try:
            with open(f"{self.state}/{key}", "rb", buffering=0) as durable:
                content = durable.read()
        except FileNotFoundError:
            content = b""
        if key.startswith("f"):
            with open(path, "wb") as file:
                file.write(content)
            return
        os.mkdir(path)
        for line in content.decode().splitlines():
            inner, mode, name = line.split(" ", 2)
            self._restore(inner, f"{path}/{name}")
            os.chmod(f"{path}/{name}", int(mode, 8))

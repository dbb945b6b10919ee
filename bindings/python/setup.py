"""setup.py: compiles the C library into the package `qres`.

The sources are those of the tree that this folder is a part of. A source
package carries a copy of them in `tree/`, so that it builds without a network.
"""

import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from setuptools import setup
from setuptools.command.build_ext import build_ext
from setuptools.command.sdist import sdist

HERE = Path(__file__).resolve().parent
PARTS = ("core", "host", "include", "tools", "LICENSE")


def tree() -> Path:
    """Where core/, host/ and include/ are."""
    copy = HERE / "tree"
    return copy if copy.is_dir() else HERE.parent.parent


def version() -> str:
    door = (tree() / "include" / "qres" / "base.h").read_text("utf-8")
    found = re.search(r'QRES_VERSION_TEXT\s+"([^"]+)"', door)
    if found is None:
        raise SystemExit("QRES_VERSION_TEXT not found in include/qres/base.h")
    return found[1]


class ParallelBuild(build_ext):
    """Compiles as many files at a time as there are processors."""

    def build_extensions(self):  # type: ignore
        compile_all = self.compiler.compile

        def compile_each(sources, *arguments, **options):  # type: ignore
            with ThreadPoolExecutor(os.cpu_count()) as pool:
                return sum(pool.map(lambda source: compile_all(
                    [source], *arguments, **options), sources), [])

        self.compiler.compile = compile_each
        super().build_extensions()


class SourcePackage(sdist):
    """Takes the C sources along."""

    def make_release_tree(self, base_dir, files):  # type: ignore
        super().make_release_tree(base_dir, files)
        shutil.copy2(HERE / "build_native.py", base_dir)
        for part in PARTS:
            source, target = tree() / part, Path(base_dir, "tree", part)
            if source.is_dir():
                shutil.copytree(source, target, dirs_exist_ok=True,
                                ignore=shutil.ignore_patterns("__pycache__"))
            else:
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(source, target)


setup(version=version(), cmdclass={"build_ext": ParallelBuild, "sdist": SourcePackage},
      cffi_modules=["build_native.py:native"],
      options={"bdist_wheel": {"py_limited_api": "cp39"}})

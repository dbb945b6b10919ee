"""setup.py: compiles the C library into the package `qres`.

The sources are those of the tree that this folder is a part of. A source
package carries a copy of them in `tree/`, so that it builds without a network.
"""

import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from setuptools import setup
from setuptools.command.build_ext import build_ext
from setuptools.command.sdist import sdist

HERE = Path(__file__).resolve().parent
PARTS = ("bindings/duckdb", "core", "host", "include", "tools", "LICENSE")
DUCKDB_EXTENSIONS = ("qres.duckdb_extension", "qres_stable.duckdb_extension")
# The wheel contains the library twice, so each source is optimised only as far as
# speed requires. These run once per file, column or row group, or wait for I/O.
COLD_SOURCES = (
    r"base/cli/\w+", r"base/io/\w+", r"dataset/\w+", r"file/wal/\w+", r"merge/\w+",
    r"arrow/arrow_(origin|plan|type)", r"batch/batch_schema",
    r"file/append/(append_job|joined\w*|typed_(append|stored))",
    r"file/container/(chunks|describe|file_\w+|group_\w+|page_\w+|prior_file"
    r"|source_format|table_\w+)",
    r"file/restore/verify", r"file/scan/(field_names|printer)",
    r"file/timeindex/(schema_\w+|time_(columns|guess|trial|warning))",
    r"file/typed/typed_schema",
    r"file/write/(bound|compress_job|json_columns|layout_packer|schema_builder"
    r"|table_(head|limits|packer))",
    r"library/(appender\w*|scan_plan|files_(compress|dates|details|errors|export"
    r"|fields|hints|open|preamble|retype|statistics))",
    r"series/store/(segment_(list|summary)|series_(checkpoint|claim))",
    r"text/csv/(append_head|data_run|dialect|header|input_encoding|preamble\w*"
    r"|table_names|head_lines)",
    r"text/encoding/encoding_names", r"text/join/union",
    r"text/shape/(dress_guess|shape_(pack|times)|survey_shapes)",
    r"text/table/(array|column_role|meanings|rewrite)",
    r"text/time/(date_order|written_guess)")
# The first pattern that matches an #include line applies.
LEVELS = (
    ("-Os", rf'/host/({"|".join(COLD_SOURCES)})\.c"$'),
    ("-O2", r'/host/(?!batch/|file/typed/)(\w+/){1,2}\w+\.c"$'),
    ("-O2", r'/core/(anomaly|watch)/\w+\.c"$'),
    ("-O3", ""))  # the codecs and the scan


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


def split_source(source: str) -> "list[str]":
    """Divides the #include lines of a joined source by their optimisation level."""
    parts: dict[str, str] = {}
    for line in Path(source).read_text("utf-8").splitlines(keepends=True):
        level = next(level for level, pattern in LEVELS if re.search(pattern, line))
        name = f"{source[:-2]}{level}.c"
        parts[name] = parts.get(name, "") + line
    for name, text in parts.items():
        Path(name).write_text(text, "utf-8")
    return list(parts)


def link_options(entries: "list[str]", directory: str) -> "list[str]":
    """Omits unreachable code and, except on macOS, exports only these functions."""
    if sys.platform == "darwin":  # binds symbols per library, so exports cannot clash
        return ["-Wl,-dead_strip"]
    script = Path(directory, f"{entries[0]}.map")
    script.write_text(f"{{ global: {'; '.join(entries)}; local: *; }};\n")
    return [f"-Wl,--gc-sections,--version-script={script}"]


class ParallelBuild(build_ext):
    """Compiles on all processors, and links the module and the DuckDB extension."""

    def build_extensions(self):  # type: ignore
        compile_all = self.compiler.compile

        def compile_each(sources, extra_postargs, **options):  # type: ignore
            def compile_one(source):  # type: ignore
                # Only the cffi and DuckDB wrappers have no level in their names.
                level = re.findall(r"(-O.)\.c$", source) or ["-Os"]
                if source.endswith("duck_columns.c"):  # has the loops over values
                    level = ["-O3"]
                return compile_all([source], extra_postargs=extra_postargs + level,
                                   **options)

            with ThreadPoolExecutor(os.cpu_count()) as pool:
                return sum(pool.map(compile_one, sources), [])

        self.compiler.compile = compile_each
        native, = self.extensions
        native.sources[1:] = sum(map(split_source, native.sources[1:]), [])
        native.extra_compile_args += ["-ffunction-sections", "-fdata-sections"]
        if sys.platform == "linux":  # no exception passes through the library
            native.extra_compile_args.append("-fno-asynchronous-unwind-tables")
        common = list(native.extra_link_args)
        native.extra_link_args += link_options(["PyInit__native"], self.build_temp)
        super().build_extensions()
        self.build_duckdb(native, common)  # type: ignore

    def build_duckdb(self, native, link_arguments):  # type: ignore
        """Reuses the objects of the module, except its first: the cffi wrapper."""
        source = tree() / "bindings" / "duckdb"
        loader, *objects = self.compiler.compile(
            [str(source / "loader" / "duck_loader.c"),
             *sorted(map(str, source.glob("*.c")))],
            output_dir=self.build_temp, macros=native.define_macros,
            include_dirs=[str(source), *native.include_dirs],
            extra_postargs=native.extra_compile_args)
        objects += self.compiler.object_filenames(native.sources[1:],
                                                  output_dir=self.build_temp)

        def link(name, parts, libraries, exports):  # type: ignore
            target = Path(self.get_ext_fullpath(native.name)).with_name(name)
            self.compiler.link_shared_object(
                parts, str(target), libraries=libraries,
                extra_postargs=link_arguments + link_options(exports, self.build_temp))
            subprocess.run(["sh", source / "add_trailer.sh", target], check=True)

        link(DUCKDB_EXTENSIONS[0], objects, native.libraries,  # type: ignore
             re.findall(r"qres_\w+", (source / "duck_exports.map").read_text("utf-8")))
        link(DUCKDB_EXTENSIONS[1], [loader],  # type: ignore
             ["dl"] if sys.platform == "linux" else [], ["qres_stable_init_c_api"])

    def copy_extensions_to_source(self):  # type: ignore
        """Completes an in-place or editable build."""
        super().copy_extensions_to_source()
        for name in DUCKDB_EXTENSIONS:
            shutil.copy2(Path(self.build_lib, "qres", name), HERE / "qres")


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

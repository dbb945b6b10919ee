#!/usr/bin/env python3
"""check_duck_api.py: compares duck_api.h and duck_stable_api.h with DuckDB's headers.

Usage: check_duck_api.py [INCLUDE]. Without the directory of the headers, cargo
fetches them in the crate libduckdb-sys; the exit status is 77 if it cannot.
"""

import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

OURS = Path(__file__).resolve().parent.parent / "duck_api.h"
STABLE = OURS.with_name("duck_stable_api.h")
STABLE_HEADERS = ("duckdb.h", "duckdb_extension.h")
HEADERS = ("duckdb_v2.h", "duckdb_extension_v2.h")
ENUMS = {"TYPE": "LOGICAL_TYPE_ID", "NODE": "EXPRESSION_TYPE", "ERROR": "ERROR",
         "PARAMETER": "FUNCTION_PARAMETER_KIND", "LOG": "LOG", "FLAG": "FILE_FLAG"}
TYPES = [(r"duckdb_v2_error_info_handle", "duck_error"),
         (r"duckdb_v2_\w+_info_handle", "duck_info"),
         (r"duckdb_v2_(?:column_data_)?(\w+)_handle", r"duck_\1"),
         (r"duckdb_v2_identifier_t", "struct duck_str"),
         (r"duckdb_v2_(str|opaque|hugeint)(_t)?\b", r"struct duck_\1"),
         (r"DUCKDB_V2_\w+", "uint32_t"), (r"idx_t", "uint64_t")]
STABLE_TYPES = [(r"duckdb_(state|type|error_type|file_flag|config_option_scope)\b",
                 "uint32_t"), (r"idx_t", "uint64_t"), (r"^$", "void"),
                (r"duckdb_\w+_info\b", "duck_info"),
                (r"duckdb_client_context", "duck_context"),
                (r"duckdb_delete_callback_t", "duck_destructor"),
                (r"duckdb_replacement_callback_t", "duck_replacer"),
                (r"duckdb_(table_function|copy_function_sink)_t", "duck_chunk_step"),
                (r"duckdb_\w+_(bind|init)_t", "duck_step"), (r"duckdb_", "duck_")]
STRUCTS = {
    "str": {"text": "ptr", "size": "len"},
    "hugeint_t": {"low": "lower", "high": "upper"},
    "bytes": {"size": "value.inlined.length", "head": "value.inlined.inlined",
              "head[4]": "value.pointer.ptr"},
    "opaque": {"state": "ptr", "release": "destroy", "equals": "equals"},
    "extension_input": {"get_api": "get_api", "extension": "extension",
                        "context": "context", "error": "err"}}
CALLBACK = re.compile(r"typedef void \(\*(\w+)\)\((.*?)\);", re.S)


def fetch_headers(version, directory):
    major, minor, patch = map(int, version.split("."))
    (directory / "lib.rs").touch()
    (directory / "Cargo.toml").write_text(
        '[package]\nname = "headers"\nversion = "0.0.0"\n[lib]\npath = "lib.rs"\n'
        f'[dependencies]\nlibduckdb-sys = "~1.{major}{minor:02}{patch:02}"\n')
    try:
        listing = subprocess.check_output(
            ["cargo", "metadata", "-q", "--format-version=1"], cwd=directory)
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"cannot fetch DuckDB's headers with cargo: {error}")
        sys.exit(77)
    crate, = (Path(package["manifest_path"]).parent
              for package in json.loads(listing)["packages"]
              if package["name"] == "libduckdb-sys")
    with tarfile.open(crate / "duckdb.tar.gz") as archive:
        for name in HEADERS + STABLE_HEADERS:
            (directory / name).write_bytes(
                archive.extractfile(f"duckdb/src/include/{name}").read())
    return directory


def in_our_types(parameters):
    for pattern, ours in TYPES:
        parameters = re.sub(pattern, ours, parameters)
    return ", ".join(" ".join(re.sub(r"\w+$", "", item).split())
                     for item in parameters.split(","))


def real_functions(ours, include):
    """{name: (position, parameters)} of the functions that return an error code."""
    declarations, table = ((include / name).read_text("utf-8") for name in HEADERS)
    known = {parameters: name for name, parameters in CALLBACK.findall(ours)}
    for name, parameters in CALLBACK.findall(declarations):
        table = table.replace(name, known.get(in_our_types(parameters), name))
    entries = re.findall(r"(\w+)\s*\(\*duckdb_v2_(\w+)\)\s*\((.*?)\);", table, re.S)
    return {name: (position, in_our_types(parameters))
            for position, (result, name, parameters) in enumerate(entries)
            if result == "DUCKDB_V2_ERROR"}


def function_claims(ours, include):
    """Yields pairs of a C condition and the message for its failure."""
    real = real_functions(ours, include)
    entries = re.findall(r"X\((\d+), (\w+), (.*?)\)", re.sub(r"[\\\s]+", " ", ours))
    yield (f"sizeof duck == {len(entries)} * sizeof(void *)", "unparsed functions")
    for position, name, parameters in entries:
        full = next((prefix + name for prefix in ("", "table_function_", "column_data_")
                     if prefix + name in real), name)
        found = real.get(full)
        yield (f"{int(found == (int(position), parameters))} && "
               f"offsetof(duckdb_ext_api_v2, duckdb_v2_{full}) == "
               f"{position} * sizeof(void *)", f"{name}: expected {found}")


def type_claims(ours):
    for family, name in re.findall(r"DUCK_([A-Z]+)_(\w+) =", ours):
        yield (f"(int)DUCK_{family}_{name} == (int)DUCKDB_V2_{ENUMS[family]}_{name}",
               name)
    for name, members in STRUCTS.items():
        own, real = f"struct duck_{name.removesuffix('_t')}", f"struct duckdb_v2_{name}"
        yield f"sizeof({own}) == sizeof({real})", own
        for left, right in members.items():
            yield f"offsetof({own}, {left}) == offsetof({real}, {right})", own


def real_stable_functions(include):
    """{name: "position, result, name, parameters"}, as in duck_stable_api.h."""
    def translate(text):
        for pattern, ours in STABLE_TYPES:
            text = re.sub(pattern, ours, " ".join(text.split()))
        return text

    entries = re.findall(r"^\t([\w *]+?)\s*\(\*duckdb_(\w+)\)\s*\((.*?)\);",
                         (include / STABLE_HEADERS[1]).read_text("utf-8"), re.S | re.M)
    return {name: ", ".join([str(position), translate(result), name,
                             *(translate(re.sub(r"\w+$", "", item))
                               for item in parameters.split(","))])
            for position, (result, name, parameters) in enumerate(entries)}


def stable_claims(include):
    ours = re.sub(r"[\\\s]+", " ", STABLE.read_text("utf-8"))
    real = real_stable_functions(include)
    entries = re.findall(r"X\(((\d+), [^,]+, (\w+), .*?)\)", ours)
    yield (f"sizeof(struct duck_stable_functions) == {len(entries)} * sizeof(void *)",
           "unparsed functions")
    for entry, position, name in entries:
        yield (f"{int(entry == real.get(name))} && "
               f"offsetof(duckdb_ext_api_v1, duckdb_{name}) == "
               f"{position} * sizeof(void *)", f"expected {real.get(name)}")
    for name in re.findall(r"DUCK_V1_(\w+) =", ours):
        yield f"(int)DUCK_V1_{name} == (int)DUCKDB_{name}", name
    for name in "set_error", "get_database", "get_api":
        yield (f"offsetof(struct duck_access, {name}) == "
               f"offsetof(struct duckdb_extension_access, {name})", name)


def check(number, ours, theirs, claims):
    program = f'#include "{ours}"\n#include <stddef.h>\n#include "{theirs}"\n'
    program += "".join(f'_Static_assert({claim}, "{text}");\n'
                       for claim, text in claims)
    status = subprocess.run(
        [*os.environ.get("CC", "cc").split(), "-fsyntax-only",
         "-DDUCKDB_V2_API_ALLOW_UNSTABLE=1", "-DDUCKDB_BUILD_STATIC_EXTENSION",
         "-xc", "-"], input=program.encode(), check=False).returncode
    print(f"{'not ok' if status else 'ok'} {number} - {len(claims)} declarations")
    return status


def main():
    ours = OURS.read_text("utf-8")
    version = re.search(r'DUCK_VERSION "v(.*)"', ours)[1]
    with tempfile.TemporaryDirectory() as directory:
        include = (Path(sys.argv[1]) if sys.argv[1:] else
                   fetch_headers(version, Path(directory)))
        return (check(1, OURS, include / HEADERS[1],
                      [*function_claims(ours, include), *type_claims(ours)]) |
                check(2, STABLE, include / STABLE_HEADERS[1],
                      [*stable_claims(include)]))


if __name__ == "__main__":
    sys.exit(main())

#!/bin/sh
# with_duckdb.sh: runs duckdb_release.py with another release of DuckDB.
#
# Usage: with_duckdb.sh VENV VERSION TREE QRES, after install_wheel.sh. The
# release stays in VENV. Exits with 77 if it cannot be installed.
set -eu
venv=$1 version=$2 tree=$3 qres=$4
tests=$tree/bindings/python/tests
target=$venv/duckdb-$version

if [ ! -e "$target/installed" ]; then
    rm -rf "$target"
    if ! "$venv/bin/python" -m pip install -q --disable-pip-version-check \
        --no-compile --no-deps --only-binary :all: --target "$target" \
        "duckdb==$version"; then
        echo "cannot install DuckDB $version"
        exit 77
    fi
    touch "$target/installed"
fi
exec "$tests/run_installed.sh" "$venv" "$tests/duckdb_release.py" \
    "$tree" "$qres" "$target"

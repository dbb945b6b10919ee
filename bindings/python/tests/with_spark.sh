#!/bin/sh
# with_spark.sh: runs spark_jobs.py, for which it installs PySpark.
#
# Usage: with_spark.sh VENV TREE QRES, after install_wheel.sh. PySpark stays in
# VENV, apart from its other packages. Exits with 77 if it cannot run.
set -eu
venv=$1 tree=$2 qres=$3
tests=$tree/bindings/python/tests
version=4.3.0
target=$venv/pyspark-$version

if ! command -v java >/dev/null; then
    echo "Spark requires Java"
    exit 77
fi
if [ ! -e "$target/installed" ]; then
    rm -rf "$target"
    if ! "$venv/bin/python" -m pip install -q --disable-pip-version-check \
        --no-compile --target "$target" "pyspark==$version"; then
        echo "cannot install PySpark $version"
        exit 77
    fi
    touch "$target/installed"
fi
exec "$tests/run_installed.sh" "$venv" "$tests/spark_jobs.py" \
    "$tree" "$qres" "$target"

#!/bin/sh
# run_long.sh: the random tests with more seeds, and the memory use of convert.
#
# Usage: run_long.sh VENV TREE QRES, after install_wheel.sh.
set -eu
venv=$1 tree=$2 qres=$3
tests=$tree/bindings/python/tests
status=0

# A failure does not stop the later scripts.
run() {
    script=$1
    shift
    "$tests/run_installed.sh" "$venv" "$tests/$script" "$@" || status=$?
}

run test_frames.py 2000
run test_arrow_random.py --frames 2000
run convert_memory.py
run test_boundaries.py --seeds 10
export QRES_MUTATIONS=3000 QRES_SEEDS=10
run test_convert_xlsx.py "$tree" "$qres"
run test_scan_polars.py "$tree" "$qres"
run test_dask.py "$tree" "$qres"
export QRES_SEEDS=20
run test_duckdb.py "$tree" "$qres"
for version in 1.4.0 1.5.0 1.5.6 2.0.0; do
    QRES_SEEDS=3 "$tests/with_duckdb.sh" "$venv" $version "$tree" "$qres" || status=$?
done
run test_datasets.py "$tree" "$qres"
run test_random_datasets.py "$tree" "$qres"
exit $status

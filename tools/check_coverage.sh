#!/bin/sh
# check_coverage.sh: the tests execute 95 % of core's lines, 85 % of branches.
# Usage: check_coverage.sh BUILD [host]; after the tests of the coverage preset
# ran. `host` reports on host/ instead, without a threshold.
# The branches of an assert are not counted: one of them must never be taken.
# The excluded tests build a module a second time, for another CPU.
set -eu
command -v gcovr >/dev/null || exit 77
root=$(cd "$(dirname "$0")/.." && pwd)
cd "$1" # gcov writes into the working folder
if [ "${2:-}" = host ]; then
    exec gcovr --root "$root" --filter "$root/host/" --gcov-ignore-parse-errors \
        --txt coverage-host.txt --print-summary CMakeFiles/qres_host_*.dir
fi
gcovr --root "$root" --filter "$root/core/" --filter "$root/include/(qres|internal)/" \
    --exclude-directories '.*/test_(model_words|lanes_curve|front_cells|[a-z]+_vectors)\.dir' \
    --exclude-branches-by-pattern '.*QRES_ASSERT.*' \
    --gcov-ignore-parse-errors --txt coverage.txt --print-summary \
    --fail-under-line 95 --fail-under-branch 85 .

#!/bin/sh
# check_cppcheck.sh: cppcheck finds nothing in core, host, sim, apps, examples.
# Usage: check_cppcheck.sh [TREE]
set -eu
command -v cppcheck >/dev/null || exit 77
tools=$(cd "$(dirname "$0")" && pwd)
cd "${1:-$tools/..}"
joined=$(mktemp -d)
trap 'rm -rf "$joined"' EXIT
"$tools/join_sources.py" "$joined" .
# ctuuninitvar takes the address of an array for a use of its elements.
cppcheck --quiet --std=c11 --error-exitcode=1 --inline-suppr -j 2 \
    -DQRES_CHECKED --max-configs=1 \
    --enable=warning,performance,portability \
    --suppress=missingIncludeSystem --suppress=ctuuninitvar \
    -I include -I host/base/collections -I host/base/io \
    -I host/base/platform "$joined"
echo "cppcheck: 0 faults"

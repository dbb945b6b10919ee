#!/bin/sh
# unless_passed.sh: runs a test, or repeats its output if it has already passed.
# Usage: unless_passed.sh NAME PROGRAM [ARGUMENT...]
# ./check sets QRES_PASSED to the directory with the outputs of a run that can be
# resumed. Without it, the test always runs.
set -eu
name=$1
shift
[ -n "${QRES_PASSED:-}" ] || exec "$@"
record=$QRES_PASSED/$name
unset QRES_PASSED
[ ! -e "$record.passed" ] || exec cat "$record.passed"

echo "# the output is in $record.log until the test ends"
status=0
"$@" >"$record.log" 2>&1 || status=$?
cat "$record.log"
# Skipped cases must run once their tool is installed.
if [ $status = 0 ] && ! grep -E '^not ok|^ok.*[^0-9] # SKIP' "$record.log" |
    grep -qv '# SKIP not applicable'; then
    mv "$record.log" "$record.passed"
fi
exit $status

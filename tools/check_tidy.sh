#!/bin/sh
# check_tidy.sh: clang-tidy finds nothing in core, host, sim and apps.
# Usage: check_tidy.sh BUILD [quick|NODES]; BUILD holds compile_commands.json.
# `quick` leaves out the analyser of paths, which takes far longer than all
# others together, and reads many sources as one. NODES runs only the analyser,
# and limits the states that it explores in each function.
set -eu
command -v run-clang-tidy-14 >/dev/null || exit 77
tools=$(cd "$(dirname "$0")" && pwd)
build=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The analyser follows paths only in the main file of a unit.
if grep -q /Unity/ "$build/compile_commands.json"; then
    build=$work/separate
    cmake -S "$tools/.." -B "$build" >/dev/null
fi
options='' sources='/(core|host|sim|apps|bindings/duckdb)/.*\.c$'
if [ "${2:-}" = quick ]; then
    "$tools/join_sources.py" "$work" "$tools/.." "$build"
    cp "$tools/../.clang-tidy" "$work"
    options='-checks=-clang-analyzer-*,-bugprone-suspicious-include'
    build=$work sources=''
elif [ $# = 2 ]; then
    options=$(printf ' -extra-arg=-Xclang -extra-arg=%s' -analyzer-config "max-nodes=$2")
    options="$options -checks=-bugprone-*,-cert-*,-misc-*,-performance-*,-portability-*,-readability-*"
fi
set -f
# shellcheck disable=SC2086 # one word per option
if run-clang-tidy-14 -quiet -j "$(nproc)" -p "$build" \
    $options "$sources" >"$work/log" 2>&1; then
    echo "clang-tidy: 0 faults"
else
    # Strip colours; a finding in a door is repeated by each file.
    sed 's/\x1b\[[0-9;]*m//g' "$work/log" | grep -E '(error|warning): ' |
        sort -u
    exit 1
fi

#!/bin/sh
# test_mixed_swarm.sh: members of the released swarm library, built from the
# history of this repository, and members of this version form one swarm.
# Usage: test_mixed_swarm.sh MIXED-SWARM SIDE-OF-THIS-VERSION
set -eu
released=e80d9bf685b8273bf1151bb648d337beed42d0a2
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if ! git -C "$here/../.." archive -o "$work/tree.tar" "$released:" \
    core include tests/conformance 2>"$work/log"; then
    sed 's/^/# /' "$work/log"
    echo "1..0 # SKIP not applicable: this copy lacks the history from which" \
        "the released library is built"
    exit 77
fi
tar -xf "$work/tree.tar" -C "$work"
cd "$work"
set -- "$@" # the rooms that a swarm needs
for room in base bits fix gene hash mind mix model range store swarm trust; do
    set -- "$@" core/$room/*.c
done
program=$1
side=$2
shift 2
"${CC:-cc}" -std=c11 -O0 -w -fPIC -shared -DQRES_CHECKED -Iinclude \
    -Itests/conformance -I"$here" "$@" "$here/mixed_side.c" -o released.so
"$program" "$work/released.so" "$side"

#!/bin/sh
# test_released_core.sh: the installed libraries read the stored data of every
# release, and export the functions of the inventory.
# Usage: test_released_core.sh INSTALLED
# shellcheck disable=SC2317 # row calls the functions below
set -u
installed=$1
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
libdir=$(dirname "$(find "$installed" -name 'libqres.a')")
number=0 failed=0 werror=${QRES_WERROR:--Wno-error}

# row NAME COMMAND...: one TAP row, with the command's output if it fails.
row() {
    name=$1
    shift
    number=$((number + 1))
    if "$@" >"$work/log" 2>&1; then
        echo "ok $number - $name"
    else
        echo "not ok $number - $name"
        sed 's/^/# /' "$work/log"
        failed=1
    fi
}

reader=$work/read_released
row "read_released builds without a warning" \
    cc -std=c11 -Wall -Wextra -Wpedantic -Wconversion "$werror" \
    -I"$installed/include" "$here/read_released.c" "$libdir/libqres.a" -o "$reader"

for release in "$here"/released/*; do
    files=$(dirname "$(find "$release" -name '*.qprior')")
    "$reader" cells "$files"/*.qprior "$files"/*.qres >"$work/cells" 2>&1
    row "the library decodes files of $(basename "$release")" \
        diff "$release/cells.txt" "$work/cells"
done
row "a stream learner of 0.2 loads" \
    "$reader" learner "$here/released/0.2/stored/sensor.mind"

stream_links() {
    for link in "$here"/released/0.5/stored/predictive/links/*; do
        "$reader" link "$link"
    done | diff "$here/released/0.5/links.txt" -
}
row "stream links of 0.5 keep their bounds and heartbeats" stream_links

# Inline functions are in the doors, not in the library.
names() {
    sed -n "s|^$1||; t name; d; :name; s/[[(].*//; s/.*[ *]//p" \
        "$here/inventory.txt" | sort -u
}
names inline >"$work/inlines"
# exports LIBRARY PREFIX: it has the functions of the headers that begin so.
exports() {
    nm -D --defined-only "$libdir/$1" | sed 's/.* //' | sort >"$work/there"
    names "function $2" | comm -23 - "$work/inlines" |
        comm -23 - "$work/there" | diff /dev/null -
}
row "libqres exports every function" exports libqres.so qres/
row "libqres-files exports every function" exports libqres-files.so qres-
echo "1..$number"
exit $failed

#!/bin/sh
# test_clients.sh: programs made for a released version build and run with the
# library that is installed now, and it decodes the files of that version.
# Usage: test_clients.sh INSTALLED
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

for client in client_files client_links; do
    row "$client builds without a warning" \
        cc -std=c11 -Wall -Wextra -Wpedantic -Wconversion "$werror" \
        -I"$installed/include" "$here/$client.c" "$libdir/libqres.a" \
        -o "$work/$client"
    row "$client runs" "$work/$client"
done

tables() {
    mkdir "$work/tables" &&
        line=$("$work/client_tables" "$here/released/0.3/stored" "$work/tables")
    echo "${line:-}"
    [ "${line:-}" = "day 88215, text 118766, rows 4, sensors 6" ]
}
row "client_tables builds without a warning" \
    cc -std=c11 -Wall -Wextra "$werror" -I"$installed/include" \
    "$here/client_tables.c" -L"$libdir" -Wl,-rpath,"$libdir" -lqres-files \
    -o "$work/client_tables"
row "client_tables prints what it printed with 0.3" tables

for release in "$here"/released/*; do
    files=$(dirname "$(find "$release" -name '*.qprior')")
    "$work/client_files" "$files"/*.qprior "$files"/*.qres >"$work/cells" 2>&1
    row "the library decodes files of $(basename "$release")" \
        diff "$release/cells.txt" "$work/cells"
done
row "a mind of 0.2 wakes" \
    "$work/client_links" "$here/released/0.2/stored/sensor.mind"

stream_links() {
    cc -std=c11 -Wall -Wextra "$werror" -I"$installed/include" \
        "$here/client_stream_link.c" "$libdir/libqres.a" -o "$work/link" &&
        for link in "$here"/released/0.5/stored/predictive/links/*; do
            "$work/link" <"$link"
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

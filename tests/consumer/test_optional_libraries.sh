#!/bin/sh
# test_optional_libraries.sh: the default target builds without each optional
# library, and without all of them. Prints TAP.
# Usage: test_optional_libraries.sh CMAKE
set -u
cmake=$1
tree=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
libraries='WSLAY MOSQUITTO CURL SSL PCRE2 ZLIB UV SODIUM'
number=0 failed=0

# One directory for all, so that only the affected files are compiled again.
build_without() {
    options=
    for library in $1; do
        options="$options -D${library}_INCLUDE_DIR=OFF"
    done
    rm -f "$work/build/qres" "$work/build/qresd"
    # shellcheck disable=SC2086 # one word per option
    "$cmake" -S "$tree" -B "$work/build" -G Ninja -DCMAKE_BUILD_TYPE=None \
        -U '*_INCLUDE_DIR' $options && "$cmake" --build "$work/build" -- -k 0 &&
        printf 'v\n5\n' | "$work/build/qres" compress -q - -o - |
        "$work/build/qres" decompress -q - -o - | grep -qx 5
}

for missing in $libraries "$libraries"; do
    number=$((number + 1))
    if build_without "$missing" >"$work/log" 2>&1; then
        echo "ok $number - without $missing"
    else
        echo "not ok $number - without $missing"
        { grep -E 'rror:|undefined|CMake Error' "$work/log" || tail "$work/log"; } |
            sed 's/^/# /'
        failed=1
    fi
done
echo "1..$number"
exit $failed

#!/bin/sh
# test_consumer.sh: use by find_package, by pkg-config, by a copy of core.
# Usage: test_consumer.sh CMAKE INSTALLED VERSION SOVERSION
# shellcheck disable=SC2317 # row calls the functions below
set -u
cmake=$1 installed=$2 version=$3 soversion=$4
source=$(cd "$(dirname "$0")" && pwd)/project
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
number=0 failed=0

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

# configure WANTED: find_package(qres WANTED) in a fresh build folder.
configure() {
    "$cmake" -S "$source" -B "$work/build-$1" -DQRES_WANTED="$1" \
        -DCMAKE_PREFIX_PATH="$installed"
}

refuse() {
    ! "$@"
}

by_pkg_config() {
    export PKG_CONFIG_PATH="$installed/$libdir/pkgconfig"
    # shellcheck disable=SC2046 # one word a flag
    cc "$source/consumer.c" -o "$work/consumer" \
        $(pkg-config --cflags --libs qres) &&
        LD_LIBRARY_PATH="$installed/$libdir" "$work/consumer"
}

files_by_pkg_config() {
    export PKG_CONFIG_PATH="$installed/$libdir/pkgconfig"
    # shellcheck disable=SC2046 # one word a flag
    cc "$source/reader.c" -o "$work/reader" \
        $(pkg-config --cflags --libs qres-files) &&
        LD_LIBRARY_PATH="$installed/$libdir" "$work/reader"
}

has_soname() {
    readelf -d "$installed/$libdir/libqres.so" | grep -F "[libqres.so.$1]"
}

take_core() {
    mkdir "$work/taken" && cp -R core include "$work/taken" &&
        "$cmake" -S "$source" -B "$work/build-taken" \
            -DCMAKE_RULE_MESSAGES=OFF -DQRES_TAKEN="$work/taken" &&
        "$cmake" --build "$work/build-taken" &&
        "$work/build-taken/consumer_static" &&
        "$work/build-taken/consumer_shared"
}

echo 1..13
libdir=$(cd "$installed" && dirname "$(find . -name 'libqres.a')")
row "find_package" configure "$version"
row "build both" "$cmake" --build "$work/build-$version"
row "static program runs" "$work/build-$version/consumer_static"
row "shared program runs" "$work/build-$version/consumer_shared"
row "files, shared" "$work/build-$version/reader_files"
row "files, static" "$work/build-$version/reader_files_static"
row "files by pkg-config" files_by_pkg_config
row "a project made for 0.7 finds it" configure 0.7
row "a later version is refused" refuse configure 99.0
row "pkg-config" by_pkg_config
row "pkg-config knows the version" \
    pkg-config --exact-version "$version" "$installed/$libdir/pkgconfig/qres.pc"
row "soname" has_soname "$soversion"
row "core alone, by add_subdirectory" take_core
exit $failed

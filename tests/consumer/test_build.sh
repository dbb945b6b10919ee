#!/bin/sh
# test_build.sh: the build without test tools, with a user's flags and folders,
# and as a part of another project.
# Usage: test_build.sh CMAKE BUILD, a build with the libraries.
# shellcheck disable=SC2317 # row calls the functions below
set -u
cmake=$1 built=$2
here=$(cd "$(dirname "$0")" && pwd)
tree=$(cd "$here/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Folders to install into must not lie in the tree, as those for tests do.
ln -s "$tree" "$work/tree" && tree=$work/tree
number=0 failed=0

# row NAME COMMAND...: one TAP row, with the command's output if it fails.
row() {
    title=$1
    shift
    number=$((number + 1))
    if "$@" >"$work/log" 2>&1; then
        echo "ok $number - $title"
    else
        echo "not ok $number - $title"
        sed 's/^/# /' "$work/log"
        failed=1
    fi
}

# configure FOLDER OPTION...: the tree, with make, as a newcomer has it.
configure() {
    folder=$work/$1
    shift
    "$cmake" -S "$tree" -B "$folder" -G "Unix Makefiles" "$@" >"$folder.log" \
        2>&1 || { cat "$folder.log" && false; }
}

# No cmocka and no Python: says which tests it leaves out.
without_test_tools() {
    configure bare -DCMOCKA_LIBRARY=OFF -DCMAKE_DISABLE_FIND_PACKAGE_Python3=ON &&
        grep "^-- cmocka not found: " "$work/bare.log" &&
        grep "^-- python3 not found: " "$work/bare.log" &&
        "$cmake" --build "$work/bare" --target qres_room_base
}

# flags FOLDER: how the first file of core is compiled.
flags() {
    grep -m 1 '"command":.*core/base' "$work/$1/compile_commands.json"
}

level_of_cflags() {
    CFLAGS="-g -O1" configure cflags -DBUILD_TESTING=OFF || return 1
    flags cflags | grep -e ' -O1 ' && ! flags cflags | grep -e ' -O[023s]'
}

flags_of_release() {
    configure release -DBUILD_TESTING=OFF -DCMAKE_C_FLAGS_RELEASE="-O2 -DMINE" &&
        flags release | grep -e ' -O2 -DMINE ' &&
        ! flags release | grep -e ' -O3'
}

optimised() {
    configure plain -DBUILD_TESTING=OFF && flags plain | grep -e ' -O3 ' &&
        ! flags plain | grep NDEBUG
}

# A newer compiler's warnings must not stop a user's build.
warnings_pass() {
    flags plain | grep -e ' -Wall ' &&
        ! grep -e -Werror "$work/plain/compile_commands.json"
}

warnings_fail_in_presets() {
    presets=$("$cmake" -S "$tree" --list-presets | cut -s -d '"' -f 2)
    [ -n "$presets" ] || return 1
    for preset in $presets; do
        "$cmake" -S "$tree" -B "$work/preset" --preset "$preset" -N \
            --log-level=verbose | grep 'QRES_WERROR="ON"' || return 1
    done
    configure preset --preset dev -DBUILD_TESTING=OFF -DQRES_PROGRAMS=OFF &&
        flags preset | grep -e ' -Werror '
}

# A plain build uses make: it is stricter than ninja about files that
# another target makes. That depends on no code, which takes longest.
files_by_make() {
    "$cmake" -DCMAKE_C_COMPILER_LAUNCHER="$here/empty_object.sh" \
        -DCMAKE_RULE_MESSAGES=OFF "$work/plain" &&
        "$cmake" --build "$work/plain" --parallel 2 --target libqres_files
}

# installed NAME OPTION...: the libraries of the build, in other folders, as
# pkg-config and as find_package find them.
installed() {
    name=$1
    shift
    configure "$name" -DQRES_PROGRAMS=OFF -DBUILD_TESTING=OFF \
        -DCMAKE_SKIP_RPATH=ON \
        -DCMAKE_INSTALL_PREFIX="$work/$name.prefix" "$@" || return 1
    cp -P "$built"/core/libqres.* "$work/$name/core" &&
        cp -P "$built"/libqres-files.* "$work/$name" &&
        "$cmake" --install "$work/$name" || return 1
    pc=$(find "$work/$name.prefix" -name qres.pc)
    # shellcheck disable=SC2046 # one word a flag
    PKG_CONFIG_PATH=${pc%/*} sh -c 'cc "$1" -o "$2" \
        $(pkg-config --cflags --libs qres) -Wl,-rpath,"$(
        pkg-config --variable=libdir qres)"' - \
        "$here/project/consumer.c" "$work/$name.user" &&
        "$work/$name.user" || return 1
    "$cmake" -S "$here/project" -B "$work/$name.user.d" \
        -Dqres_DIR="${pc%/pkgconfig/*}/cmake/qres" &&
        "$cmake" --build "$work/$name.user.d" &&
        "$work/$name.user.d/consumer_shared"
}

# guest NAME OPTION...: the tree in another project; builds a part of core.
guest() {
    name=$1
    shift
    "$cmake" -S "$here/guest" -B "$work/$name" -DQRES_TREE="$tree" "$@" &&
        "$cmake" --build "$work/$name" --target qres_room_base
}

# Neither tests nor files to install come along.
alone() {
    (cd "$work/guest" && ctest -N) | grep -x 'Total Tests: 0' &&
        "$cmake" --install "$work/guest" --prefix "$work/empty" &&
        [ ! -e "$work/empty" ]
}

echo 1..12
row "no tools for the tests" without_test_tools
row "a level of optimisation in CFLAGS" level_of_cflags
row "CMAKE_C_FLAGS_RELEASE" flags_of_release
row "optimised, unless said otherwise" optimised
row "no -Werror in a plain build" warnings_pass
row "-Werror in every preset" warnings_fail_in_presets
row "the file library by make" files_by_make
row "libraries in lib/x86_64-linux-gnu" \
    installed multiarch -DCMAKE_INSTALL_LIBDIR=lib/x86_64-linux-gnu
row "absolute folders" installed absolute \
    -DCMAKE_INSTALL_LIBDIR="$work/absolute.prefix/a/b/lib" \
    -DCMAKE_INSTALL_INCLUDEDIR="$work/headers"
row "in another project" guest guest
row "nothing but libraries comes along" alone
row "by FetchContent, with the programs" \
    guest fetched -DQRES_FETCHED=ON -DQRES_PROGRAMS=ON
exit $failed

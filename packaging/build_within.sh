#!/bin/sh
# build_within.sh: builds the packages of an architecture; changes the machine.
# Usage: build_within.sh FOLDER ARCHITECTURE, within layered.sh and nowhere else.
set -eu
folder=$1 architecture=$2
source=$(cd "$(dirname "$0")/.." && pwd)
build=/tmp/build-$architecture
export DEBIAN_FRONTEND=noninteractive
native=$(dpkg --print-architecture)
if [ "$native" != "$architecture" ]; then
    dpkg --add-architecture "$architecture"
fi
apt-get update -q
rm -f /var/lib/man-db/auto-update # no index of all manual pages each time
libraries=$(sed -n "s/^demo \([^ ]*-dev\).*/\1:$architecture/p" \
    "$source/tools/packages.txt")
# shellcheck disable=SC2086 # one word a package
apt-get install -q -y --no-install-recommends $libraries
eval "$(dpkg-architecture -a"$architecture" -s 2>/dev/null)"

emulator=
set -- -DCMAKE_BUILD_TYPE=Release -DCMAKE_INSTALL_PREFIX=/usr \
    -DBUILD_TESTING=OFF -DQRES_JOIN_SOURCES=ON
if [ "$DEB_HOST_ARCH" != "$DEB_BUILD_ARCH" ]; then
    case $architecture in
    arm64) emulator=qemu-aarch64-static ;;
    armhf) emulator=qemu-arm-static ;;
    *) echo "no emulator for $architecture" >&2 && exit 2 ;;
    esac
    set -- "$@" -DCMAKE_SYSTEM_NAME=Linux \
        -DCMAKE_SYSTEM_PROCESSOR="$DEB_HOST_GNU_CPU" \
        -DCMAKE_C_COMPILER="$DEB_HOST_GNU_TYPE-gcc" \
        -DCMAKE_CROSSCOMPILING_EMULATOR="$emulator" \
        -DCMAKE_INSTALL_LIBDIR="lib/$DEB_HOST_MULTIARCH" \
        -DCPACK_DEBIAN_PACKAGE_ARCHITECTURE="$architecture"
fi
[ -z "${DEBIAN_MAINTAINER:-}" ] ||
    set -- "$@" -DQRES_MAINTAINER="$DEBIAN_MAINTAINER"
cmake -S "$source" -B "$build" "$@"
cmake --build "$build" -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}"
(cd "$build" && cpack -B "$build/packages")

# They are tried before they are given out, with nothing but what they depend
# on. The digest of what the command writes is the same on all processors.
# shellcheck disable=SC2086
apt-get purge -q -y --autoremove $libraries
apt-get install -q -y --no-install-recommends "$build"/packages/*.deb
packed=/tmp/jena.qres
# shellcheck disable=SC2086 # no emulator is no word
{
    $emulator /usr/bin/qres compress "$source/samples/jena.csv" -o $packed
    $emulator /usr/bin/qres decompress $packed -o - | cmp - "$source/samples/jena.csv"
    echo 21.5 | $emulator /usr/bin/qresd --stdin oven --http 0 2>&1 |
        grep 'listening on'
    $emulator /usr/bin/qres query oven | grep 21.5
}
apt-get install -q -y --no-install-recommends curl openssl "libssl3:$architecture"
"$source/packaging/try_recorder.sh" "$emulator" "$DEB_HOST_GNU_TYPE-gcc"
echo "digest $(sha256sum $packed)"
cp "$build"/packages/*.deb "$folder"

#!/bin/sh
# make_packages.sh: the Debian packages of a release, also of other processors.
# Usage: make_packages.sh FOLDER [ARCHITECTURE...]
#
# Architectures are amd64, arm64 and armhf; without any it is all of them. Each
# is built with the libraries of its own Debian, which are installed in a layer
# that is gone afterwards (layered.sh). That takes root, and a cross compiler of
# tools/packages.txt. DEBIAN_MAINTAINER answers for them, as NAME <ADDRESS>.
# The script also writes the uplink library for embedded toolchains.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
folder=$(cd "$1" && pwd)
shift
"$here/make_uplink_library.py" "$folder"
[ $# -gt 0 ] || set -- amd64 arm64 armhf
for architecture in "$@"; do
    echo "== $architecture"
    unshare --mount --pid --fork "$here/layered.sh" "$folder" \
        "$here/build_within.sh" "$folder" "$architecture"
    rmdir "$folder"/layer.*
done

#!/bin/sh
# make_addon.sh: writes the Home Assistant add-on into a new directory.
# Usage: make_addon.sh DIRECTORY [URL IMAGE]
#
# Without URL, this is a local add-on. The Supervisor builds the last stage of its
# Dockerfile with DIRECTORY as the context, which therefore contains the sources.
# With the project's URL, it is an add-on repository that installs IMAGE:VERSION.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
tree=$here/../..
if { [ $# != 1 ] && [ $# != 3 ]; } || [ -e "$1" ] || [ "${1#-}" != "$1" ]; then
    echo "usage: make_addon.sh DIRECTORY [URL IMAGE]; DIRECTORY must not exist" >&2
    exit 2
fi

# describe DIRECTORY: the files that the add-on store reads.
describe() {
    mkdir -p "$1"
    version=$(sed -n 's/^project(qres VERSION \([0-9.]*\).*/\1/p' "$tree/CMakeLists.txt")
    sed "s/@VERSION@/$version/" "$here/config.yaml.in" >"$1/config.yaml"
    cp -R "$here/translations" "$here/icon.png" "$tree/CHANGELOG.md" "$1"
    # Links into the manual would be broken in Home Assistant.
    {
        sed -n '/^## Install the add-on/,$p' "$tree/docs/guides/container.md"
        echo
        sed -n '/^## Connect the integration/,$p' "$tree/docs/guides/home-assistant.md"
    } | sed 's/ (\[details\]([^)]*))//; s/\[\([^]]*\)\]([^)]*)/\1/g' >"$1/DOCS.md"
}

# The Supervisor would hide an add-on with an invalid value, and only log why.
require() {
    if ! printf %s "$2" | LC_ALL=C grep -Eqxz "$3"; then
        echo "make_addon.sh: invalid $1 '$2': expected $4" >&2
        exit 2
    fi
}

if [ $# = 3 ]; then
    require URL "$2" 'https?://[A-Za-z0-9][A-Za-z0-9._~:/%-]*' \
        "the project's web address, without a branch"
    require IMAGE "$3" '[a-z0-9.-]+(:[0-9]+)?(/[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*)+' \
        "REGISTRY/NAME in lower case, without a tag"
    describe "$1/qres"
    printf 'url: %s\nimage: %s\n' "$2" "$3" >>"$1/qres/config.yaml"
    printf -- '---\nname: QRES\nurl: %s\n' "$2" >"$1/repository.yaml"
    exit
fi

archive=$(mktemp)
trap 'rm -f "$archive"' EXIT
tar -cf "$archive" -C "$tree" --exclude node_modules --exclude __pycache__ \
    CMakeLists.txt LICENSE apps bench/peers.csv \
    bindings/duckdb bindings/wasm cmake core examples/recorder host include \
    packaging samples sim tools web/dist
describe "$1"
tar -xf "$archive" -C "$1"
cat "$here/../container/Dockerfile" "$here/addon.dockerfile" >"$1/Dockerfile"

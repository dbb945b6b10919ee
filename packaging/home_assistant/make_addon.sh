#!/bin/sh
# make_addon.sh: writes the Home Assistant add-on into a new directory.
# Usage: make_addon.sh DIRECTORY
#
# The Supervisor builds the last stage of the Dockerfile, with the add-on's
# directory as the context. That directory therefore contains the sources.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
tree=$here/../..
if [ $# != 1 ] || [ -e "$1" ]; then
    echo "usage: make_addon.sh DIRECTORY, which must not exist" >&2
    exit 2
fi
archive=$(mktemp)
trap 'rm -f "$archive"' EXIT
tar -cf "$archive" -C "$tree" --exclude node_modules --exclude __pycache__ \
    CHANGELOG.md CMakeLists.txt LICENSE apps bench/peers.csv \
    bindings/duckdb bindings/wasm cmake core examples/recorder host include \
    packaging samples sim tools web/dist
mkdir -p "$1"
tar -xf "$archive" -C "$1"

version=$(sed -n 's/^project(qres VERSION \([0-9.]*\).*/\1/p' "$tree/CMakeLists.txt")
sed "s/@VERSION@/$version/" "$here/config.yaml.in" >"$1/config.yaml"
cat "$here/../container/Dockerfile" "$here/addon.dockerfile" >"$1/Dockerfile"
cp -R "$here/translations" "$1"
# Links into the manual would be broken in Home Assistant.
sed 's/\[\([^]]*\)\]([^)]*)/\1/g' "$tree/docs/guides/home-assistant.md" >"$1/DOCS.md"

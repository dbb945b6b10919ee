#!/bin/sh
# make_release.sh: installs the release tools and builds the release files.
# Usage: make_release.sh DIRECTORY [TARGET...]; --help lists the targets.
set -eu
tree=$(cd "$(dirname "$0")/.." && pwd)

"$tree/tools/install-packages" demo main release
exec "$tree/tests/support/in_venv.sh" /usr/bin/python3 "$tree/build/dist/tools" \
    "$tree/packaging/release_packages.txt" "$tree/packaging/release_files.py" "$@"

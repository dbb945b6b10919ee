#!/bin/sh
# readme_figures.sh: regenerates the README's table and chart from public data.
#
# Fetches the datasets, installs this checkout and the other codecs into
# build/peers, and runs run_peers.py with the given options.
set -eu
tree=$(cd "$(dirname "$0")/.." && pwd)
venv=$tree/build/peers

for program in python3 cc xz zstd; do
    if ! command -v $program >/dev/null; then
        echo "readme_figures.sh: $program not found; on Debian, run" \
            "apt install build-essential python3-dev python3-venv xz-utils zstd" >&2
        exit 1
    fi
done
python3 "$tree/bench/fetch_data.py" readme
[ -x "$venv/bin/pip" ] || python3 -m venv "$venv"
"$venv/bin/pip" install --disable-pip-version-check --no-compile \
    -r "$tree/bench/peers/peer_versions.txt" "$tree/bindings/python"
exec "$venv/bin/python" "$tree/bench/run_peers.py" "$venv/bin/qres" "$@"

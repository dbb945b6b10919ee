#!/bin/sh
# run_influx_clients.sh: installs the InfluxDB client libraries and tests with them.
#
# Usage: run_influx_clients.sh PYTHON BUILD [CASE...]. The libraries stay in
# BUILD/influx-clients until influx_clients.txt changes.
set -eu
python=$1
shift
here=$(dirname "$0")
wanted=$here/influx_clients.txt
venv=$1/influx-clients

if ! cmp -s "$wanted" "$venv/requirements.txt"; then
    rm -rf "$venv"
    if ! "$python" -m venv "$venv" ||
        ! "$venv/bin/pip" install -q --disable-pip-version-check \
            --no-compile -r "$wanted"; then
        echo "cannot install the packages in $wanted"
        exit 77
    fi
    cp "$wanted" "$venv/requirements.txt"
fi
exec "$venv/bin/python" -B "$here/test_influx_clients.py" "$@"

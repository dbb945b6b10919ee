#!/bin/sh
# in_venv.sh: runs a Python test with packages from PyPI.
#
# Usage: in_venv.sh PYTHON VENV REQUIREMENTS SCRIPT [ARGUMENT...]. The packages
# stay in the directory VENV until the file REQUIREMENTS changes.
set -eu
python=$1 venv=$2 wanted=$3
shift 3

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
# Only imported modules are compiled, once, and no bytecode goes into the tree.
PYTHONPYCACHEPREFIX=$(cd "$venv" && pwd)/bytecode
export PYTHONPYCACHEPREFIX
unset PYTHONDONTWRITEBYTECODE PYTHONPATH
exec "$venv/bin/python" "$@"

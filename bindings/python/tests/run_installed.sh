#!/bin/sh
# run_installed.sh: runs Python in the environment that install_wheel.sh made.
#
# Usage: run_installed.sh VENV SCRIPT [ARGUMENT...], with absolute paths. Exits
# with 77 if the wheel is not installed.
set -eu
venv=$1
shift

if [ ! -e "$venv/installed" ]; then
    echo "the wheel is not installed in $venv; run it through ./check"
    exit 77
fi
# Only imported modules are compiled, once, and no bytecode goes into the tree.
export PYTHONPYCACHEPREFIX="$venv/bytecode"
unset PYTHONDONTWRITEBYTECODE PYTHONPATH
# Dask, DuckDB and Matplotlib read settings from the home directory.
export HOME="$venv/home"
unset XDG_CACHE_HOME XDG_CONFIG_HOME
mkdir -p "$HOME"
export OPENBLAS_NUM_THREADS=1 # its idle threads spin after each import of NumPy

cd "$venv" # so that nothing is found that is not installed
exec "$venv/bin/python" "$@"

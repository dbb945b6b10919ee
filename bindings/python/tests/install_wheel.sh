#!/bin/sh
# install_wheel.sh: builds the wheel and installs it in a virtual environment.
#
# Usage: install_wheel.sh PYTHON TREE BUILD VENV. The wheel reuses the libraries
# and the command of BUILD, and stays in VENV/source/dist. Exits with 77 if the
# packages of requirements.txt cannot be installed.
set -eu
python=$1 tree=$2 build=$3 venv=$4
package=$tree/bindings/python

run_pip() {
    "$tree/tests/support/in_venv.sh" "$python" "$venv" \
        "$package/tests/requirements.txt" -m pip -q --disable-pip-version-check "$@"
}

rm -rf "$venv/installed" "$venv/source"
SKBUILD_CMAKE_DEFINE="QRES_REUSE_BUILD=$build" \
    run_pip wheel --no-deps --no-build-isolation -w "$venv/source/dist" "$package"
run_pip install --no-deps --force-reinstall "$venv"/source/dist/qres-*.whl
touch "$venv/installed"

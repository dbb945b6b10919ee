#!/bin/sh
# install_wheel.sh: builds the wheel and installs it in a virtual environment.
#
# Usage: install_wheel.sh PYTHON TREE VENV. The wheel stays in VENV/source/dist,
# and is built again only if its sources or the compiler have changed. Exits
# with 77 if the packages of requirements.txt cannot be installed.
set -eu
python=$1 tree=$2 venv=$3
package=$tree/bindings/python

in_venv() {
    "$tree/tests/support/in_venv.sh" "$python" "$venv" \
        "$package/tests/requirements.txt" "$@"
}

# Covers the package and the directories in PARTS of setup.py.
list_inputs() (
    cd "$tree"
    "$python" -VV
    ${CC:-cc} --version
    echo "${CFLAGS-} ${CPPFLAGS-} ${LDFLAGS-}"
    find bindings/python/qres bindings/python/*.* bindings/duckdb core host \
        include tools -name __pycache__ -prune -o -name CMakeLists.txt \
        -o -type f -exec sha256sum {} + | LC_ALL=C sort
)

digest=$(list_inputs | sha256sum)
in_venv -c '' # replaces the environment if requirements.txt has changed
if [ "$digest" = "$(cat "$venv/installed" 2>/dev/null)" ]; then
    echo "# the installed wheel is up to date"
    exit 0
fi

# The build runs in a copy, so that it leaves nothing in the tree.
rm -rf "$venv/installed" "$venv/source"
mkdir "$venv/source"
cp -r "$package/qres" "$package"/*.py "$package"/*.toml "$package"/*.md \
    "$venv/source"
rm -f "$venv"/source/qres/*.so "$venv"/source/qres/*.duckdb_extension
ln -s "$tree" "$venv/source/tree"
if ! in_venv -m pip wheel -q --disable-pip-version-check --no-deps \
    --no-build-isolation -w "$venv/source/dist" "$venv/source" \
    >"$venv/build.log" 2>&1; then
    tail -n 40 "$venv/build.log" | cut -c -300
    echo "cannot build the wheel; see $venv/build.log"
    exit 1
fi
in_venv -m pip install -q --disable-pip-version-check --no-deps \
    --force-reinstall "$venv"/source/dist/qres-*-abi3-*.whl
echo "$digest" >"$venv/installed"

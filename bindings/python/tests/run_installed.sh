#!/bin/sh
# run_installed.sh: installs the package in an environment of its own, and tests it.
#
# Usage: run_installed.sh PYTHON TREE FOLDER QRES [FRAMES]. The environment stays
# in FOLDER for the next time, until requirements.txt changes. Runs every test_*.py
# with the arguments TREE and QRES. With FRAMES, only so many random frames are tested,
# more seeds of test_boundaries.py, and the memory and mutation tests of convert.
set -eu
python=$1 tree=$2 folder=$3 qres=$4
package=$tree/bindings/python
wanted=$package/tests/requirements.txt

if ! cmp -s "$wanted" "$folder/requirements.txt"; then
    rm -rf "$folder"
    if ! "$python" -m venv "$folder" ||
        ! "$folder/bin/pip" install -q --disable-pip-version-check \
            --no-compile -r "$wanted"; then
        echo "cannot install the packages in requirements.txt"
        exit 77
    fi
    cp "$wanted" "$folder/requirements.txt"
fi

# The tree stays as it is: setup.py finds it by the link.
rm -rf "$folder/source"
mkdir "$folder/source"
cp -r "$package/qres" "$package"/*.py "$package"/*.toml "$package"/*.md \
    "$folder/source"
rm -f "$folder"/source/qres/*.so "$folder"/source/qres/*.duckdb_extension
ln -s "$tree" "$folder/source/tree"
"$folder/bin/pip" wheel -q --disable-pip-version-check --no-deps \
    --no-build-isolation -w "$folder/source/dist" "$folder/source"
"$folder/bin/pip" install -q --disable-pip-version-check --no-deps \
    --force-reinstall "$folder"/source/dist/qres-*-abi3-*.whl
size=$(cat "$folder"/source/dist/*.whl | wc -c)
echo "# the wheel has $size bytes"
test "$size" -lt 1500000

cd "$folder" # so that nothing is found that is not installed
if [ $# -gt 4 ]; then
    "$folder/bin/python" -B "$package/tests/test_frames.py" "$5"
    "$folder/bin/python" -B "$package/tests/test_arrow_random.py" --frames 2000
    "$folder/bin/python" -B "$package/tests/convert_memory.py"
    for test in scan_polars dask; do
        QRES_SEEDS=10 "$folder/bin/python" -B "$package/tests/test_$test.py" \
            "$tree" "$qres"
    done
    QRES_SEEDS=20 "$folder/bin/python" -B \
        "$package/tests/test_duckdb.py" "$tree" "$qres"
    QRES_MUTATIONS=3000 "$folder/bin/python" -B \
        "$package/tests/test_convert_xlsx.py" "$tree" "$qres"
    exec "$folder/bin/python" -B "$package/tests/test_boundaries.py" --seeds 10
fi
result=0
"$folder/bin/python" "$tree/tests/compat/inventory.py" python || result=1
"$folder/bin/python" "$tree/tests/compat/client_frames.py" || result=1
for test in "$package"/tests/test_*.py; do
    case $test in
    */test_frames.py) "$folder/bin/python" -B "$test" 100 || result=1 ;;
    *) "$folder/bin/python" -B "$test" "$tree" "$qres" || result=1 ;;
    esac
done
exit $result

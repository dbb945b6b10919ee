#!/bin/sh
# check_python.sh: ruff on Python files, and mypy --strict on all but tests.
#
# Usage: check_python.sh [TREE]. The files in tools/python_exempt.txt are left
# out. The tools stay installed in $QRES_BUILD/python-checks (by default below
# build/) until tools/python_checks.txt changes.
set -eu
cd "${1:-$(dirname "$0")/..}"
wanted=tools/python_checks.txt
venv=${QRES_BUILD:-$PWD/build}/python-checks

if ! cmp -s $wanted "$venv/requirements.txt"; then
    rm -rf "$venv"
    if ! python3 -m venv "$venv" ||
        ! "$venv/bin/pip" install -q --disable-pip-version-check \
            --no-compile -r $wanted; then
        echo "cannot install the packages in $wanted"
        exit 77
    fi
    cp $wanted "$venv/requirements.txt"
fi

# Scripts without an extension are recognised by their first line.
files=$(find . \( -name .git -o -name .cache -o -name build -o -name 'build-*' \
    -o -name node_modules \) -type d -prune -o -name '*.py' -print \
    -o -name '*.pyi' -print -o -type f ! -name '*.*' -perm -u+x \
    -exec awk 'FNR == 1 && /^#!.*python/ { print FILENAME }' {} + |
    cut -c 3- | grep -vxFf tools/python_exempt.txt | sort)
status=0
if [ -n "$files" ]; then
    # shellcheck disable=SC2086 # one word a file
    "$venv/bin/ruff" check --quiet --no-cache --output-format concise \
        --config bindings/python/pyproject.toml $files || status=1
fi
sources=$(echo "$files" | grep -vE '(^|/)tests/' || true)
if [ -n "$sources" ]; then
    # Exempt modules provide their types but are not reported. Optional
    # dependencies of the package, such as pandas, are not installed.
    # shellcheck disable=SC2086 # one word a file
    "$venv/bin/mypy" --strict --follow-imports silent --scripts-are-modules \
        --ignore-missing-imports --cache-dir "$venv/cache" $sources || status=1
fi
[ $status = 1 ] || echo "python: 0 faults"
exit $status

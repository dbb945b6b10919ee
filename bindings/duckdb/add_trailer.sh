#!/bin/sh
# add_trailer.sh: appends the metadata that DuckDB checks before it loads a file.
#
# Usage: add_trailer.sh LIBRARY. The trailer has eight fields of 32 bytes and an
# empty signature of 256 bytes. The values come from the tag of duck_build.h.
set -eu
export LC_ALL=C
library=$1
tag=$(tr -c '[:print:]' '\n' <"$library" |
    sed -n 's/.*qres-duckdb-build \([0-9]\)/\1/p')
# shellcheck disable=SC2086 # the versions of QRES and DuckDB, platform and ABI
set -- $tag
if [ $# -lt 4 ]; then
    echo "$library: no build tag found; expected the DuckDB extension" >&2
    exit 1
fi
printf '%96s%-32s%-32s%-32s%-32s%-32s%256s' \
    '' "$4" "v$1" "$2" "$3" 4 '' | tr ' ' '\000' >>"$library"

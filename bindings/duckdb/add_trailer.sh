#!/bin/sh
# add_trailer.sh: appends the metadata that DuckDB checks before it loads a file.
#
# Usage: add_trailer.sh LIBRARY. The trailer has eight fields of 32 bytes and an
# empty signature of 256 bytes. The values come from BUILD_TAG in duck_entry.c.
set -eu
export LC_ALL=C
library=$1
tag=$(tr -c '[:print:]' '\n' <"$library" |
    sed -n 's/.*qres-duckdb-build \([0-9]\)/\1/p')
# shellcheck disable=SC2086 # the versions of QRES and DuckDB, and the platform
set -- $tag
if [ $# -lt 3 ]; then
    echo "$library: no build tag found; expected the DuckDB extension" >&2
    exit 1
fi
printf '%96s%-32s%-32s%-32s%-32s%-32s%256s' \
    '' C_STRUCT_UNSTABLE "v$1" "$2" "$3" 4 '' | tr ' ' '\000' >>"$library"

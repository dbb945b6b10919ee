#!/bin/sh
# with_locales.sh: runs a program in an empty directory, with real locales.
#
# Usage: with_locales.sh PROGRAM. The names of the locales are its arguments.
# Both have a decimal comma and letters above 0x7f; Turkish has a dotless i.
set -eu
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
for name in de_DE.ISO-8859-1 tr_TR.ISO-8859-9; do
    if ! localedef -i "${name%.*}" -f "${name#*.}" "$scratch/$name"; then
        echo "cannot build the locale $name; install the package locales"
        exit 77
    fi
done
cd "$scratch"
LOCPATH=$scratch "$1" de_DE.ISO-8859-1 tr_TR.ISO-8859-9

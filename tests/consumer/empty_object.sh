#!/bin/sh
# empty_object.sh: writes an object without code, where only the order matters
# in which a build makes its files.
# Usage: empty_object.sh COMPILER ARGUMENT... -o OBJECT ARGUMENT...
set -eu
compiler=$1
while [ "$1" != -o ]; do
    shift
done
exec "$compiler" -x assembler -Wa,--noexecstack -c /dev/null -o "$2"

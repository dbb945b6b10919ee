#!/bin/sh
# run_sender.sh: builds the sender, runs it on QEMU's Cortex-M3 board and
# decodes its packets with the command. Usage: run_sender.sh QRES. Exit status
# 77: a tool is missing.
set -eu
qres=$1
here=$(cd "$(dirname "$0")" && pwd)
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
cd "$folder"
"$here/../run_on_board.sh" "$here/firmware_sender.c"
"$qres" packets decode sent.pk -o sent.raw

# What the device read, from the table and by the rule of read_row().
sed '1,/{/d' "$here/../firmware_logger/adc_table.h" |
    grep -oE -e '-?[0-9]+' |
    awk '{ print $1; print 3300 - int((NR - 1) / 64) + int($1 / 512) }' \
        >expected
od -An -v -w2 -td2 --endian=little sent.raw | tr -d ' ' | cmp - expected
echo "the decoded rows match the device's readings"

# One wrong byte in the middle must not pass.
size=$(wc -c <sent.pk)
dd if=/dev/zero of=sent.pk bs=1 seek=$((size / 2)) count=2 conv=notrunc \
    2>/dev/null
if "$qres" packets decode sent.pk -o wrong.raw 2>/dev/null; then
    echo "run_sender: a corrupt packet was accepted"
    exit 1
fi

#!/bin/sh
# run_logger.sh: builds the logger, runs it on QEMU's Cortex-M3 board and
# reads its file, through the library and with the command. Usage:
# run_logger.sh CHECK_LOG QRES. Exit status 77: a tool is missing.
set -eu
check=$1
qres=$2
here=$(cd "$(dirname "$0")" && pwd)
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
cd "$folder"
"$here/../run_on_board.sh" "$here/firmware_logger.c" >console 2>&1 || {
    status=$?
    cat console
    exit $status
}
cat console
"$check" log.qres

# The table ends with a dead sensor, and has no other.
test "$(grep '^adc: ' console)" = "adc: sensor is stuck"

"$qres" decompress --quiet log.qres -o log.raw
sed '1,/{/d' "$here/adc_table.h" | grep -oE -e '-?[0-9]+' >expected
od -An -v -w2 -td2 --endian=little log.raw | tr -d ' ' | cmp - expected
echo "qres decompress restored every ADC reading"

# One damaged byte must not pass.
size=$(wc -c <log.qres)
dd if=/dev/zero of=log.qres bs=1 seek=$((size / 2)) count=2 conv=notrunc \
    2>/dev/null
if "$check" log.qres 2>/dev/null; then
    echo "run_logger: a corrupt log was accepted"
    exit 1
fi

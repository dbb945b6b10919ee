#!/bin/sh
# run_mutate.sh: 100,000 damaged files; the figures go to bench/results/.
# Usage: run_mutate.sh PROGRAM decoder|restore; QRES_MUTATE_FILES, _SEED.
set -eu
program=$1
way=$2
files=${QRES_MUTATE_FILES:-100000}
seed=${QRES_MUTATE_SEED:-1}
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
nice -n 10 "$program" "$way" "$files" "$seed" >"$log" || status=$?
cat "$log"

table=bench/results/mutation.md
mkdir -p bench/results
[ -e $table ] || cat >$table <<'END'
# Decoding corrupt files

Written by `tests/property/run_mutate.sh`, which `./check --bench` runs.

Valid files are corrupted in eleven ways and then decoded, either by the streaming
decoder (`decoder`) or as `qres decompress` does it (`restore`). Decoding must stay
within limits on time and memory, and the row groups before the corruption must be
correct. Five of the eleven ways also repair the checksums, so some files still decode.

A test case combines one kind of corruption with one class of file. *Rejected* counts
the files that produced an error, and *slowest* is the longest time for one file.

END
processor=$(sed -n '/^model name/{s/.*: //p;q;}' /proc/cpuinfo || true)
sed -i "/^- $way,/d" $table
printf -- '- %s, seed %s, %s test cases failed:%s, on %s\n' "$way" "$seed" \
    "$(grep -c '^not ok' "$log" || true)" \
    "$(sed -n 's/^#\( [0-9]* files.*\)/\1/p' "$log")" \
    "${processor:-unknown processor}" >>$table
exit $status

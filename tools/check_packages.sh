#!/bin/sh
# check_packages.sh: lines `groups package [command]`, each package once.
# Usage: check_packages.sh [TREE]
set -eu
cd "${1:-$(dirname "$0")/..}"
awk '
    BEGIN {
        known["demo"] = known["long"] = known["minimal-root"] = 1
        known["release"] = known["debian"] = 1
    }
    function fault(text) { print FILENAME ":" FNR ": " text; faults++ }
    /^#/ { next }
    FILENAME ~ /test_groups/ { known[$1] = 1; next }
    NF < 2 || NF > 3 { fault("not `groups package [command]`") }
    seen[$2]++ { fault($2 " is listed twice") }
    {
        for (n = split($1, groups, ","); n > 0; n--)
            if (!(groups[n] in known)) fault("unknown group " groups[n])
    }
    END { print "packages: " faults + 0 " faults"; exit faults > 0 }
' tools/test_groups.txt tools/packages.txt

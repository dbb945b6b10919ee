#!/bin/sh
# run_swarm.sh: starts a swarm on this machine and trains an example on each member.
#
# Usage: run_swarm.sh [classifier|network] [MEMBERS]
#
# Requires qres and qresd on the PATH, and Python with NumPy ($PYTHON selects the
# interpreter). Member N uses the UDP and TCP ports $BASE_PORT + N on 127.0.0.1; the
# default base is 7400. A round of 5 s passes in half a second.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
members=${2:-6} base=${BASE_PORT:-7400}

fail() {
    echo "run_swarm.sh: $1" >&2
    exit 2
}

case ${1:-classifier} in
classifier) example=train_together.py weights=52 ;;
network) example=train_network.py weights=4356 ;;
*) fail "unknown example '$1': expected classifier or network" ;;
esac
case $members in
[5-9] | [1-5][0-9] | 6[0-4]) ;;
*) fail "invalid number of members '$members': expected 5 to 64" ;;
esac
python=
for candidate in ${PYTHON:-python3 /usr/bin/python3}; do
    if "$candidate" -c 'import numpy' 2>/dev/null; then
        python=$(command -v "$candidate")
        break
    fi
done
[ -n "$python" ] || fail "no Python with NumPy found; install python3-numpy"

work=$(mktemp -d) recorders='' trainers=''
# shellcheck disable=SC2086 # one word per process
trap 'kill $trainers $recorders 2>/dev/null || :; wait; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# Without the installed package, use the tree's qres.Swarm, which is plain Python.
if ! "$python" -c 'from qres import Swarm' 2>/dev/null; then
    mkdir "$work/qres"
    for module in swarm_client projection weights errors; do
        cp "$here/../../bindings/python/qres/$module.py" "$work/qres"
    done
    echo 'from .swarm_client import Swarm' >"$work/qres/__init__.py"
    export PYTHONPATH="$work${PYTHONPATH:+:$PYTHONPATH}"
fi

now=$(date +%s)
export QRES_CLOCK="$now,$now,10" OMP_NUM_THREADS=1
(cd "$work" && qres swarm init weather --quiet --nodes "$members" --vector $weights \
    --contacts "127.0.0.1:$((base + 1)),127.0.0.1:$((base + 2))")
for i in $(seq "$members"); do
    qresd --join "$work/weather/node-$(printf %02d "$i").join" --state "$work/$i" \
        --listen "127.0.0.1:$((base + i))" --http $((base + i)) 2>"$work/$i.log" &
    recorders="$recorders $!"
done
i=0
for recorder in $recorders; do
    i=$((i + 1))
    until grep -qs 'listening on http' "$work/$i.log"; do
        kill -0 "$recorder" 2>/dev/null ||
            fail "recorder $i did not start: $(cat "$work/$i.log")"
        sleep 0.2
    done
done

for i in $(seq "$members"); do
    "$python" -B "$here/$example" "http://127.0.0.1:$((base + i))" "$i" "$members" \
        >"$work/$i.out" &
    trainers="$trainers $!"
done
i=0
for trainer in $trainers; do
    i=$((i + 1))
    wait "$trainer"
    cat "$work/$i.out"
done
trainers=

#!/bin/sh
# run_swarm.sh: starts a swarm on this machine and trains an example on each member.
#
# Usage: run_swarm.sh [network|classifier] [MEMBERS]
#
# network (default) trains 57,288 weights for 20 steps and plots accuracy against bytes
# in the terminal and in $PLOT (default training.svg). classifier trains 52 weights in
# a gossip swarm.
#
# Requires qres and qresd on the PATH, and Python with NumPy ($PYTHON selects the
# interpreter). Member N uses the UDP and TCP ports $BASE_PORT + N on 127.0.0.1; the
# default base is 7400. The clock is accelerated tenfold, or less with many members.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
example=${1:-network} members=${2:-6} base=${BASE_PORT:-7400} steps=20

fail() {
    echo "run_swarm.sh: $1" >&2
    exit 2
}

case $example in
network) model='--model initial.npz --coefficients 512' ;;
classifier) model='--vector 52' ;;
*) fail "unknown example '$example': expected network or classifier" ;;
esac
case $members in
[5-9] | [1-5][0-9] | 6[0-4]) ;;
*) fail "invalid number of members '$members': expected 5 to 64" ;;
esac
for program in qres qresd; do
    command -v $program >/dev/null ||
        fail "$program not found; add the build directory to the PATH"
done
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
if ! "$python" -c 'from qres import save_weights' 2>/dev/null; then
    mkdir "$work/qres"
    for module in swarm_client projection weights errors; do
        cp "$here/../../bindings/python/qres/$module.py" "$work/qres"
    done
    printf '%s\n' 'from .swarm_client import Swarm' \
        'from .weights import load_weights, save_weights' >"$work/qres/__init__.py"
    export PYTHONPATH="$work${PYTHONPATH:+:$PYTHONPATH}"
fi

now=$(date +%s)
export QRES_CLOCK="$now,$now,$((members <= 8 ? 10 : 80 / members))" OMP_NUM_THREADS=1
[ "$example" != network ] || "$python" -B "$here/train_network.py" "$work/initial.npz"
echo "\$ qres swarm init weather --nodes $members $model"
# shellcheck disable=SC2086 # one word per option
(cd "$work" && qres swarm init weather --quiet --nodes "$members" $model \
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

case $example in
network) set -- "$here/train_network.py" "$work/initial.npz" ;;
classifier) set -- "$here/train_together.py" ;;
esac
for i in $(seq "$members"); do
    : >"$work/$i.out"
    "$python" -B "$@" "http://127.0.0.1:$((base + i))" "$i" "$members" >>"$work/$i.out" &
    trainers="$trainers $!"
done
i=0
for trainer in $trainers; do
    i=$((i + 1))
    if [ "$example" = classifier ]; then
        wait "$trainer"
        cat "$work/$i.out"
        continue
    fi
    # All members keep training, because the slowest cannot complete a step alone.
    while lines=$(wc -l <"$work/$i.out") && [ "$lines" -le $steps ]; do
        kill -0 "$trainer" 2>/dev/null || fail "member $i stopped training"
        [ ! -t 1 ] || printf '\rstep %d of %d' "$lines" $steps
        sleep 0.2
    done
    head -n $((steps + 1)) "$work/$i.out" >"$work/$i.steps"
done
if [ "$example" = network ]; then
    echo
    "$python" -B "$here/plot_training.py" "${PLOT:-training.svg}" "$work"/*.steps
else
    trainers=
fi

#!/bin/sh
# short_runs.sh: small runs of the scenarios hold what they claim.
# Usage: short_runs.sh QRES-SIM [small|all]; small leaves out runs of many nodes or
# rounds, which ask for right numbers alone, and makes the others short. all adds
# further sizes and variants of some scenarios.
set -eu
sim=$1
size=${2:-usual}
nodes=40 time='60 rounds' until='40 rounds'
if [ "$size" = small ]; then
    nodes=20 time='30 rounds' until='20 rounds'
fi
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder" # they need no other files
# Nodes that say what they are told to: quick, as none of them learns.
cat >plain.ini <<END
[world]
nodes = $nodes
time = $time
[links]
loss = 10 %
[faults]
until = $until
[attack]
kind = late-release
share = 25 %
[check]
equal = 100 %
equal_after = 3
END
count=0
failed=0

# check NAME WANTED-EXIT-CODE ARGUMENT...: one row.
check() {
    name=$1
    wanted=$2
    shift 2
    case $size-$name in
    small-agree-* | small-calm-* | small-liars* | small-sybils-* | small-insiders | small-framing | small-flood | small-mended | small-inliers | small-eclipse | small-neighbours | small-byzantine* | small-storm-* | small-season* | small-old-names-* | small-masked-proofs | small-masked-audits | small-private | small-won) return ;;
    small-committee-large-*) return ;;
    usual-agree-loss-50 | usual-calm-crowd | usual-sybils-at-once) return ;;
    esac
    count=$((count + 1))
    code=0
    "$sim" "$@" >"$folder/out" 2>"$folder/err" || code=$?
    if [ "$code" -eq "$wanted" ]; then
        echo "ok $count - $name"
    else
        echo "not ok $count - $name: exit code $code"
        cat "$folder/out" "$folder/err"
        failed=1
    fi
}

# control NAME TEXT ARGUMENT...: a run in which the check with this text fails.
control() {
    [ "$size" != small ] || return 0
    control=$1
    text=$2
    shift 2
    check "control-$control" 1 run "$@"
    if ! grep -q "^check failed: .*$text" err; then
        echo "# $control: no failed check contains '$text'"
        failed=1
    fi
}

check agree 0 run agree --nodes 40 --only loss-0
check agree-loss-50 0 run agree --nodes 40 --only loss-50
check agree-loss-90 0 run agree --nodes 40 --only loss-90 --seed 3
check partition 0 run partition-heal --nodes $nodes
if [ "$size" = small ]; then
    check join 0 run join-90-loss --nodes 20 --time '80 rounds' \
        --set 'join.share=60 %' --set 'links.loss=50 %' \
        --set swarm.ripening=10 --set 'join.from=30 rounds' \
        --set 'join.until=40 rounds' --set 'faults.until=60 rounds' \
        --set check.gain=0% --set check.merged=0% --set check.keeps=0% \
        --only together
else
    # The median of 27 joining nodes varies too much to compare two runs.
    check join 0 run join-90-loss --nodes 45 --set 'join.share=60 %' \
        --only together --set check.keeps=0%
fi
check power-cuts 0 run power-cuts --nodes 30 --time '120 rounds' \
    --set 'faults.until=100 rounds'
# Back within the round that it spoke in, with an empty store.
check short-power-cuts 0 run power-cuts --nodes 30 --time '60 rounds' \
    --set 'swarm.period=60 s' --set 'faults.down=1 s' \
    --set 'faults.until=45 rounds'
check late-pieces 0 run mtu-127 --nodes 36 --time '20 rounds' \
    --set 'links.jitter=200 ms' --set check.equal=0% --set check.healed=0%
check small-frames 0 run mtu-127 --nodes 36 --time '24 rounds' \
    --set swarm.ripening=10 --set check.equal_after=14 --set check.healed=0%
# Their old slots take two datagrams to name.
check old-names-in-parts 0 run partition-heal --nodes 90 --time '90 rounds' \
    --set swarm.datagram=100 --set links.mtu=100
check calm-budget 0 run calm-day --nodes 100
# Shorter and fuller rounds than those of a budget of 8 KB.
hourly='--time 18rounds --set swarm.period=4h --set swarm.genesis=yes
    --set sensors.interval=1min --set check.bytes_from=24h
    --set check.bytes_day=0 --set check.busiest_day=0'
# At this loss slots ripen for 3 rounds: spec/protocol.md 6.1.
# shellcheck disable=SC2086
check calm-loss 0 run calm-day --nodes 200 --set 'links.loss=20 %' \
    --set swarm.ripening=3 --set check.equal_after=10 \
    --set swarm.speakers=2 $hourly
# One digest a round would find some losses a round too late.
# shellcheck disable=SC2086
check calm-crowd 0 run calm-day --nodes 300 --set swarm.speakers=16 \
    --set check.equal_after=9 $hourly
check wrong-clocks 0 run wrong-clocks --nodes $nodes --time '60 rounds'
check private 0 run private --only private --time '45 rounds'
check liars 0 run liars --nodes 84 --only liars-60
check liars-kept 0 run liars --nodes 56 --only liars-30
# Among a majority of liars newcomers keep less.
check liars-spoil 1 run liars --nodes 56 --only liars-30 \
    --set attack.exact=yes --set 'attack.share=70 %'
if [ "$size" != small ] &&
    ! grep -q 'check failed: joining nodes keep' err; then
    echo "# it did not say what newcomers kept"
    failed=1
fi
for run in surrounded at-once open; do # soak.seeds also varies the shift
    check "sybils-$run" 0 run sybil-50 --nodes 40 --seed 2 --only $run
done
check insiders 0 run turning-insiders --nodes 40
check mended 0 run mended --nodes 20
check framing 0 run framing --nodes 40
check many 0 run ten-thousand --nodes 100 --time '30 rounds'
check inliers 0 run inlier-bias --nodes 40 --set 'attack.share=30 %'
check byzantine-plain-mean 1 run inlier-bias --nodes 40 --only two-fifths-clipped \
    --set swarm.aggregation=mean
check eclipse 0 run eclipse --nodes 40
check byzantine-grid 0 run byzantine-grid --nodes 40 --only extreme-60
check flood 0 run flood --nodes 30
# Without the defence, or with too little bandwidth, the requirements fail.
control plain-mean 'error with the global model' byzantine-grid --nodes 30 \
    --only shift-20 --set swarm.aggregation=mean
control no-evaluation 'joining nodes keep' byzantine-grid --nodes 30 \
    --only extreme-60 --set swarm.judges=no
control starved-flood 'joining nodes keep' flood --nodes 30 --set links.rate=150
control poisoned-join 'joining nodes keep' join-90-loss --nodes 24 \
    --time '100 rounds' --set 'faults.until=100 rounds' \
    --set 'links.loss=50 %' --set swarm.ripening=10 --set 'join.share=60 %' \
    --set 'join.from=50 rounds' --set 'join.until=60 rounds' \
    --set attack.kind=shift --set attack.exact=yes \
    --set swarm.aggregation=mean --set swarm.judges=no
control unshared-learning 'joining nodes save' learn --nodes 14 \
    --set swarm.gossips=no
control harmless-attack 'no attacker lost trust' mended --nodes 20 \
    --set attack.shift=0
control slow-detection 'sensor 4 is offline' neighbours --only honest \
    --set 'check.found_sudden=8 h'
cat >excess.ini <<END
[swarm]
period = 60 s
learns = yes
aggregation = mean
[world]
nodes = 12
time = 12 rounds
[faults]
until = 12 rounds
[check]
merged = 100 %
[run honest]
check.joined = yes
[run attacked]
attack.kind = shift
attack.share = 25 %
attack.exact = yes
check.merged_excess = 1 %
END
control excess-error 'exceeds that in the reference run' excess.ini
check unknown-reference 2 run excess.ini --set check.reference=nothing
# No report shows a figure without a requirement as a passed check.
check measurements 0 run plain.ini --json m.json --html m.html
figure='attackers move the global model'
if ! grep -q "^  info  $figure" out ||
    ! grep -q ">info</b>$figure" m.html ||
    ! grep -q "{\"text\": \"$figure" m.json ||
    grep -q "holds.*$figure" m.json; then
    echo "# a report does not list '$figure' as a measurement"
    failed=1
fi
# A liar that wins is a violation.
check won 1 run framing --nodes 40 --set attack.kind=shift \
    --set 'attack.share=60 %' --set swarm.judges=no
if [ "$size" != small ] &&
    ! grep -q 'check failed: .* joining nodes save' err; then
    echo "# it did not say what newcomers lost"
    failed=1
fi
check sleepers 0 run sleepers --nodes 20 --time '120 rounds' \
    --set 'faults.until=95 rounds'
check storm-cure 0 run storm-cure --nodes 25 --only one-evolved
check storm-hour 0 run storm-hour --nodes 25 --time '13 min'
check storm-words 0 run storm-words --only over
check neighbours 0 run neighbours
check neighbours-unheard 1 run neighbours --only honest --set swarm.gossips=no
check season 0 run season --nodes 30
check season-unshared 1 run season --nodes 30 --only together \
    --set swarm.gossips=no
check proved-steps 0 prove --nodes 5 --time '3 rounds' --seed 4
check prove-alone 2 prove --nodes 1
check masked 0 run ghost --only liars --nodes 18 --time '12 rounds'
check masked-proofs 0 run ghost --only calm --nodes 5 --time '1 rounds' \
    --set swarm.signatures=ed25519
check masked-audits 0 run ghost --only audited --nodes 18 --time "5 rounds"
check masked-bytes 1 run ghost --only calm --nodes 9 --time '1 rounds' \
    --set check.bytes_day=2000
# shellcheck disable=SC2086
{
    check committee 0 run committee --only nodes-16 --time '4 rounds' \
        --set swarm.signatures=ed25519 --json c.json --html c.html
    check committee-replay 0 replay c.json --threads 2
    check committee-large-64 0 run committee --only nodes-64 --time '12 rounds'
    check committee-large-256 0 run committee --only nodes-256 --time '4 rounds'
    check committee-large-faults 0 run committee-faults
    check committee-large-attacks 0 run committee-attack
    chained='--set committee.chained=yes'
    trusting="$chained --set committee.faults=0 --set swarm.aggregation=mean"
    check committee-chained 0 run committee --only nodes-16 $chained \
        --time '4 rounds'
    check committee-large-trusting 0 run committee --only nodes-256 $trusting \
        --time '4 rounds'
    check committee-large-trusting-loss 0 run committee-faults $trusting \
        --only loss-30
    check committee-large-chained 0 run committee-attack --only twins $chained
    check committee-unchained-trust 2 run committee --set committee.faults=0
    control four-twins 'honest nodes adopted both in [1-9]' committee-attack \
        --only twins --set committee.attackers=4
    control forgotten-votes 'cast [1-9][0-9]* double votes' committee-attack \
        --only restarts --time '13 rounds' --set faults.disk_old=100%
    control no-quorum 'steps delivered' committee-attack --only silent \
        --set committee.attackers=4
    control step-bytes 'bytes in a step' committee --only nodes-16 \
        --time '4 rounds' --set committee.bits=8
    check committee-seats 2 run committee --nodes 9
    check committee-members 2 run committee --nodes 257
    check committee-gossip-key 2 run committee --set swarm.learns=yes
    check committee-key-alone 2 run agree --set check.certified=50%
}
# Each with what newcomers save, where there is time for it.
for attack in $("$sim" attack list | cut -d' ' -f1); do
    if [ "$size" = small ]; then
        check "attack-$attack" 0 run plain.ini --set "attack.kind=$attack"
    else
        check "attack-$attack" 0 run late-release --nodes 30 \
            --time '45 rounds' --set "attack.kind=$attack" \
            --set 'faults.until=38 rounds' --set 'attack.share=25 %' \
            --set check.equal_after=3 --set 'join.from=28 rounds' \
            --set 'join.until=32 rounds'
    fi
done
# Whatever an attacker sends must not depend on who moved on before it.
for attack in $("$sim" attack list | cut -d' ' -f1); do
    "$sim" run plain.ini --nodes 12 --time '12 rounds' --force \
        --set "attack.kind=$attack" --set 'faults.until=12 rounds' \
        --set 'attack.share=30 %' --set check.equal=0% --json "$folder/threads.json" >/dev/null 2>&1 ||
        true
    check "threads-$attack" 0 replay "$folder/threads.json" --threads 2
done
# Without drops a node sends three times as much.
check dropped-forgers 0 run plain.ini --nodes 40 --time '60 rounds' \
    --set attack.kind=forgery --set 'faults.until=59 rounds' \
    --set check.equal=0% --set swarm.drops=yes \
    --set 'check.bytes_from=15 rounds' --set check.bytes_second=1200
check large-models 0 run plain.ini --set attack.kind=equivocation \
    --set check.equal_after=8 \
    --set swarm.dimension=179
check report 0 run partition-heal --nodes 30 --json "$folder/a.json" \
    --csv "$folder/a.csv" --html "$folder/a.html"
check two-threads-replay 0 replay "$folder/a.json" --threads 2
check no-overwriting 3 run partition-heal --nodes 30 --csv "$folder/a.csv"
check violation 1 run partition-heal --nodes 30 --set swarm.gossips=no
check no-scenario 3 run nothing
check near-scenario 3 run lairs
if ! grep -q 'did you mean "liars"' "$folder/err"; then
    echo "# it did not say which scenario was meant"
    failed=1
fi
check words 1 run learn --only alone --nodes 12 --time '9 rounds' \
    --set 'links.loss = 3 %' --set check.equal=100% --json b.json
check words-replay 0 replay b.json
head -n 20 b.json >cut.json
check cut-report 4 replay cut.json
check no-folder 3 run agree --json nowhere/a.json
check no-time-for-attacks 2 run agree --set attack.kind=flood \
    --set attack.share=9%
printf 'a\0=3' >b.ini
check no-text 4 run b.ini
check fresh-trimmed 2 run agree --set swarm.freshness=yes
check wrong-key 2 run agree --set links.los=3%
exit $failed

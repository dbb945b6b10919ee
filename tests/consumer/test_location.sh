#!/bin/sh
# test_location.sh: ./demo builds wherever the clone is.
# Usage: test_location.sh sources|demo. The first only finds the sources that the
# demo's build joins; the second runs the whole demo.
set -u
tree=$(cd "$(dirname "$0")/../.." && pwd)

# mirror FROM TO OMITTED: shows the entries of one directory in another.
mirror() {
    mkdir -p "$2"
    for entry in "$1"/*; do
        name=${entry##*/}
        if [ "$name" = "$3" ]; then
            continue
        elif [ -d "$entry" ] && [ ! -L "$entry" ]; then
            mkdir "$2/$name" && mount --rbind "$entry" "$2/$name" || exit
        elif [ -n "$1" ] || [ -L "$entry" ]; then # / may have a swap file
            cp -Pp "$entry" "$2" || exit
        fi
    done
}

case $1 in
--enter) # ROOT LOCATION COMMAND, in a mount namespace that ends with the command
    mirror '' "$2" qres
    mirror "$tree" "$2$3" build
    exec "$(PATH=$PATH:/usr/sbin command -v chroot)" "$2" env -C "$3" sh -ec "$4"
    ;;
sources)
    command='cmake -S . -B build -DBUILD_TESTING=OFF -DQRES_JOIN_SOURCES=ON
        grep -h ^#include build/Unity/*.c | cut -d \" -f 2 >build/included
        grep -q ^apps/qres/ build/included
        xargs ls <build/included >/dev/null'
    ;;
demo) command='./demo --fast --no-install' ;;
esac

unshare='unshare --mount'
[ "$(id -u)" = 0 ] || unshare="$unshare --map-root-user"
if ! $unshare true; then
    echo "1..0 # SKIP this user cannot create a mount namespace"
    exit 77
fi
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
number=0 failed=0
# The first is also a part of the path apps/qres/main.c.
for location in /qres '/my projects/build/qres'; do
    number=$((number + 1))
    if $unshare "$0" --enter "$work/$number" "$location" "$command" \
        >"$work/log" 2>&1; then
        echo "ok $number - $1 in $location"
    else
        echo "not ok $number - $1 in $location"
        tail -n 30 "$work/log" | sed 's/^/# /'
        failed=1
    fi
done
echo "1..$number"
exit $failed

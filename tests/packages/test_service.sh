#!/bin/sh
# test_service.sh: the recorder as a service of a systemd that is booted for it.
# Usage: test_service.sh BUILD
set -eu
build=$1
here=$(cd "$(dirname "$0")" && pwd)
layered=$here/../../packaging/layered.sh
for tool in cpack unshare /lib/systemd/systemd; do
    if ! command -v $tool >/dev/null; then
        echo "skipped: $tool is missing"
        exit 77
    fi
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if ! unshare --mount --pid --fork "$layered" "$work" true; then
    echo "skipped: this user may not mount a layer"
    exit 77
fi
echo 1..10
(cd "$build" && cpack -B "$work/made") >"$work/log" 2>&1 ||
    { cat "$work/log" && exit 1; }
echo "ok 1 - cpack"
cp "$work"/made/*.deb "$here/service.sh" "$work"
rm -rf "$work/made"
# It ends by turning itself off, which looks like an interrupt from here.
timeout 500 unshare --mount --pid --fork --uts --ipc --cgroup --net \
    "$here/booted.sh" "$work" service.sh </dev/null || true
cat "$work/log"
grep -q '^end 0$' "$work/log"

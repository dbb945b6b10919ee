#!/bin/sh
# test_packages.sh: makes the Debian packages, installs, upgrades, removes them.
# Usage: test_packages.sh BUILD
#
# They are installed over the machine as it is, but what is written goes to a
# layer in memory, which is gone when the last process has ended.
set -eu
build=$1
here=$(cd "$(dirname "$0")" && pwd)
layered=$here/../../packaging/layered.sh
for tool in cpack lintian dpkg-deb dpkg-shlibdeps unshare; do
    if ! command -v $tool >/dev/null; then
        echo "skipped: $tool is missing"
        exit 77
    fi
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if ! unshare --mount --pid --fork "$layered" "$work" true; then
    echo "1..0 # SKIP not applicable: this user may not mount an overlay"
    exit 77
fi
echo 1..10
if (cd "$build" && cpack -B "$work/packages") >"$work/log" 2>&1; then
    echo "ok 1 - cpack"
else
    sed 's/^/# /' "$work/log"
    echo "not ok 1 - cpack"
    exit 1
fi
rm -rf "$work/packages/_CPack_Packages"
failed=0
if lintian --allow-root --fail-on error "$work"/packages/*.deb >"$work/log" 2>&1; then
    echo "ok 2 - lintian"
else
    failed=1
    echo "not ok 2 - lintian"
fi
sed 's/^/# /' "$work/log"
unshare --mount --pid --fork "$layered" "$work" \
    "$here/operator.sh" "$work/packages" || failed=1
exit $failed

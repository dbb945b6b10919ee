#!/bin/sh
# operator.sh: what an operator does with the packages; changes the machine.
# Usage: operator.sh PACKAGES, within layered.sh and nowhere else.
# shellcheck disable=SC2317 # row calls the functions below
set -u
packages=$1
settings=/etc/qres/qresd.ini
export QRES_STATE=/var/lib/qres DEBIAN_FRONTEND=noninteractive
log=$(mktemp)
number=2 failed=0
rm -f /var/lib/man-db/auto-update # no index of all manual pages each time

row() {
    name=$1
    shift
    number=$((number + 1))
    if "$@" >"$log" 2>&1; then
        echo "ok $number - $name"
    else
        echo "not ok $number - $name"
        sed 's/^/# /' "$log"
        failed=1
    fi
}

# The manual page of the recorder says these steps.
first_rows() {
    printf 'time,temp\n2026-12-20T10:00:00Z,21.5\n' >/var/log/oven.csv
    printf '[stream oven]\nfollow = /var/log/oven.csv\n' >>"$settings"
    qresd --config "$settings" --test | tee "$log.test"
    grep -q '21.5' "$log.test"
}

# patiently COMMAND...: until it succeeds, for ten minutes.
patiently() {
    for _ in $(seq 1200); do
        "$@" && return 0
        sleep 0.5
    done
    return 1
}

has_row() {
    qres query oven | grep '2026-12-20T10:00:00Z,21.5'
}

record() {
    qresd --config "$settings" &
    recorder=$!
    patiently has_row
    found=$?
    kill "$recorder" && wait "$recorder" && return "$found"
}

compile() {
    cat >/tmp/version.c <<'END'
#include <qres-files.h>
#include <qres/base.h>
#include <stdio.h>
int main(void) { return puts(QRES_VERSION_TEXT) < 0; }
END
    # shellcheck disable=SC2046 # one word a flag
    cc /tmp/version.c -o /tmp/version $(pkg-config --cflags --libs qres-files) &&
        /tmp/version
}

# A later version, which brings other settings.
upgrade() {
    dpkg-deb -R "$packages"/qresd_*.deb /tmp/later &&
        sed -i 's/^Version: .*/Version: 99.0-1/' /tmp/later/DEBIAN/control &&
        echo '# later' >>/tmp/later"$settings" &&
        dpkg-deb -Znone -b /tmp/later /tmp/later.deb &&
        dpkg --force-confdef -i /tmp/later.deb &&
        [ "$(dpkg-query -W -f '${Version}' qresd)" = 99.0-1 ] &&
        grep '^follow = /var/log/oven.csv' "$settings"
}

remove() {
    dpkg -r qresd && [ ! -e /usr/bin/qresd ] && [ -e "$settings" ] && has_row
}

purge() {
    dpkg -P qresd && [ ! -e /etc/qres ] && has_row
}

remove_all() {
    dpkg -P libqres-dev qres "$(dpkg-query -W -f '${Package}' 'libqres[0-9]*')" &&
        ! find /usr /etc -name '*qres*' ! -path '/usr/local/*' | grep . &&
        [ -n "$(find "$QRES_STATE" -name '*.qres*')" ]
}

row "install" dpkg -i "$packages"/*.deb
row "the first rows of a stream" first_rows
row "record and ask" record
row "compile with the library" compile
row "an upgrade keeps settings" upgrade
row "removed, settings and data stay" remove
row "purged, data stays" purge
row "all removed, data stays" remove_all
exit $failed

#!/bin/sh
# service.sh: what an operator does with the recorder as a service.
# Usage: service.sh, within booted.sh and nowhere else; packages are in /mnt.
# shellcheck disable=SC2317 # row calls the functions below
set -u
settings=/etc/qres/qresd.ini
number=1 failed=0

row() {
    name=$1
    shift
    number=$((number + 1))
    if "$@" >/tmp/log 2>&1; then
        echo "ok $number - $name"
    else
        echo "not ok $number - $name"
        { cat /tmp/log && journalctl --no-pager -u qresd; } | sed 's/^/# /'
        failed=1
    fi
}

patiently() {
    for _ in $(seq 120); do
        "$@" && return 0
        sleep 0.5
    done
    return 1
}

start() {
    dpkg -i /mnt/qres_*.deb /mnt/qresd_*.deb || return 1
    printf 'time,temp\n2026-12-20T10:00:00Z,21.5\n' >/var/log/oven.csv
    printf '[stream oven]\nfollow = /var/log/oven.csv\n' >>$settings
    systemctl enable --now qresd && patiently has_row 21.5
}

has_row() {
    qres query oven | grep "Z,$1\$"
}

healthy() {
    python3 -c 'import sys, urllib.request
urllib.request.urlopen(urllib.request.Request("http://localhost:7380/health",
    headers={"Authorization": "Bearer " + sys.argv[1]}))' "$1"
}

# status_as USER PATH [CURL_OPTION...]
status_as() {
    user=$1 path=$2
    shift 2
    setpriv --reuid "$user" curl --disable -s --noproxy '*' -o /dev/null \
        -w '%{http_code}' "$@" "http://127.0.0.1:7380$path"
}

answers() {
    wanted=$1
    shift
    [ "$(status_as "$@")" = "$wanted" ]
}

# The sandbox must let the recorder find out who has connected.
tell_users_apart() {
    sed -i '1i http = 7380\ninflux = yes' $settings
    systemctl restart qresd && patiently answers 200 root /api/status &&
        answers 401 daemon /api/status &&
        answers 204 daemon '/write?db=telegraf' -d 'cpu v=1' &&
        answers 401 daemon /query -d 'q=DROP DATABASE telegraf' &&
        ! setpriv --reuid daemon qres query --state /var/lib/qres oven
}

create_and_revoke() {
    token=$(qres token create grafana --role read) &&
        answers 200 daemon /api/status -u "any:$token" &&
        systemctl restart qresd &&
        patiently answers 200 daemon /api/status -u "any:$token" &&
        qres token revoke grafana &&
        answers 401 daemon /api/status -u "any:$token"
}

# As docs/guides/run-the-recorder.md has it: the file is root's alone.
read_a_secret() {
    (umask 077 && echo 0123456789abcdef0123456789abcdef >/etc/qres/token)
    mkdir -p /etc/systemd/system/qresd.service.d
    printf '[Service]\nLoadCredential=token:/etc/qres/token\n' \
        >/etc/systemd/system/qresd.service.d/token.conf
    sed -i '1i token-file = /run/credentials/qresd.service/token' $settings
    systemctl daemon-reload && systemctl restart qresd &&
        patiently healthy 0123456789abcdef0123456789abcdef && ! healthy wrong
}

reload() {
    printf '[stream box]\nfollow = /var/log/box.csv\n' >>$settings
    printf 'time,temp\n2026-12-20T10:00:00Z,4.5\n' >/var/log/box.csv
    systemctl reload qresd && patiently qres query box
}

# The sandbox must permit name resolution, TLS, time zones and a query process.
subscribe_with_tls() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -subj /CN=localhost -addext subjectAltName=DNS:localhost \
        -keyout /tmp/broker.key -out /etc/qres/ca.crt || return 1
    mosquitto_passwd -b -c /tmp/passwords gateway secret
    printf '%s\n' 'user root' 'listener 8883 127.0.0.1' \
        'password_file /tmp/passwords' 'certfile /etc/qres/ca.crt' \
        'keyfile /tmp/broker.key' >/tmp/broker.conf
    PATH=$PATH:/usr/sbin mosquitto -d -c /tmp/broker.conf
    patiently mosquitto_pub -h localhost -p 8883 --cafile /etc/qres/ca.crt \
        -u gateway -P secret -q 1 -r -t tele/plug/SENSOR \
        -m '{"Time":"2026-12-20T11:00:00","Power":61}' || return 1
    (umask 077 && echo gateway:secret >/etc/qres/mqtt-login)
    printf '[Service]\nLoadCredential=mqtt-login:/etc/qres/mqtt-login\n' \
        >/etc/systemd/system/qresd.service.d/mqtt.conf
    sed -i -e '1i mqtt = mqtts://localhost:8883' \
        -e '1i mqtt-ca-file = /etc/qres/ca.crt' \
        -e '1i mqtt-credentials-file = /run/credentials/qresd.service/mqtt-login' \
        $settings
    printf '%s\n' '[stream plugs]' 'topic = tele/+device/SENSOR' \
        'time-zone = Europe/Berlin' >>$settings
    systemctl daemon-reload && systemctl restart qresd && patiently serves_plug
}

serves_plug() {
    curl -s --noproxy '*' -H "Authorization: Bearer $(cat /etc/qres/token)" \
        http://localhost:7380/api/v1/streams/plugs/samples |
        grep '^2026-12-20T10:00:00.*,plug,61$'
}

upgrade() {
    before=$(systemctl show -P MainPID qresd)
    dpkg -i /mnt/qresd_*.deb && systemctl is-active qresd &&
        [ "$(systemctl show -P MainPID qresd)" != "$before" ] &&
        echo '2026-12-20T10:01:00Z,21.7' >>/var/log/oven.csv &&
        patiently has_row 21.7
}

purge() {
    dpkg -P qresd && ! systemctl is-active qresd && has_row 21.7
}

row "a service that follows a file" start
row "may do little" systemd-analyze security --threshold=20 qresd
row "other local users only send rows" tell_users_apart
row "a named token" create_and_revoke
row "a secret that is root's" read_a_secret
row "new settings while it runs" reload
row "MQTT with TLS" subscribe_with_tls
row "an upgrade goes on recording" upgrade
row "purged, data stays" purge
echo "end $failed"

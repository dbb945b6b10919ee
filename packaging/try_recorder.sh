#!/bin/sh
# try_recorder.sh: writes to the installed recorder, restarts it and queries it.
# Usage: try_recorder.sh [EMULATOR COMPILER], within layered.sh and nowhere else.
set -eu
emulator=${1:-env} program=/usr/bin/qresd
cd "$(mktemp -d)"
trap '[ $? = 0 ] || cat log >&2' EXIT

openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout key.pem \
    -out certificate.pem 2>log

# The recorder runs its own program for queries and checkpoints. Without
# binfmt_misc the kernel cannot, so that path becomes a script for the emulator.
if ! $program --version >/dev/null 2>&1; then
    program=/usr/bin/qresd-emulated
    "$2" -shared -fPIC -o own_path.so -x c - <<END
#include <stdio.h>
#include <stdlib.h>
int uv_exepath(char *path, size_t *size) {
    *size = snprintf(path, *size, "$program");
    return unsetenv("LD_PRELOAD");
}
END
    cat >$program <<END
#!/bin/sh
exec $emulator -E LD_PRELOAD=$PWD/own_path.so /usr/bin/qresd "\$@"
END
    chmod +x $program
fi

start() {
    : >log
    $program --state state --http 0 --influx yes \
        --tls-cert-file certificate.pem --tls-key-file key.pem 2>>log &
    recorder=$!
    until grep -q 'listening on' log; do
        kill -0 $recorder
        sleep 0.2
    done
    url=https://localhost:$(sed -n 's/.*listening on.*:\([0-9][0-9]*\).*/\1/p' log)
}

post() {
    curl -sS --fail-with-body --noproxy '*' --cacert certificate.pem \
        -d "$2" "$url/$1?db=plant"
}

start
post write 'oven value=20.25 1700000000000000000'
kill $recorder
wait $recorder
start
post write 'oven value=21.5 1700000001000000000'
kill -KILL $recorder
wait $recorder || true
start
post query 'q=SELECT sum(value) FROM /^ov/' | tee -a log | grep -F ',41.75]'
kill $recorder
wait $recorder
"$emulator" /usr/bin/qres query --state state oven | grep -F 20.25

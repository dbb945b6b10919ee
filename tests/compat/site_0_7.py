"""site_0_7.py: recorders for the data that release 0.7 stored."""

from pathlib import Path

import site_0_4
from site_0_4 import assert_same
from site_0_5 import WRITTEN_S, DatabaseSite, compile_library

STORED = Path(__file__).resolve().parent / "released/0.7/stored"

# The stored state belongs to a recorder on port 25998, and its queue to targets on
# port 25999. The settings must name those ports, but the test uses free ones.
MOVED_PORTS = """
#include <dlfcn.h>
#include <netinet/in.h>
#include <stdlib.h>

static int call(const char *name, int fd, const struct sockaddr *address,
                socklen_t size, int from, int to) {
    int (*next)(int, const struct sockaddr *, socklen_t) = dlsym(RTLD_NEXT, name);
    struct sockaddr_in moved;

    if (address->sa_family != AF_INET) {
        return next(fd, address, size);
    }
    moved = *(const struct sockaddr_in *)address;
    if (moved.sin_port == htons(from)) {
        moved.sin_port = htons(to);
    }
    return next(fd, (const struct sockaddr *)&moved, sizeof moved);
}

int bind(int fd, const struct sockaddr *address, socklen_t size) {
    return call("bind", fd, address, size, 25998, 0);
}

int connect(int fd, const struct sockaddr *address, socklen_t size) {
    return call("connect", fd, address, size, 25999, atoi(getenv("TARGET_PORT")));
}
"""


def load(name):
    return site_0_4.load(name, STORED)


ANSWERS = load("answers.json.gz")


def expect(key, found):
    if found != ANSWERS[key]:  # much faster than assert_same
        assert_same(found, ANSWERS[key], key)


class Shop(DatabaseSite):
    """The recorder of recorder/state.tar.xz, with the settings that it had."""

    SETTINGS = ("--http", "25998", "--influx", "yes", "--site", "shop",
                "--post", "meter", "--post", "field", "--uplinks", "field",
                "--schema", "60s+3:split:silence:2h a/1000 b/1000 c/1000 d/1000 e/1000",
                "--webhook", "http://127.0.0.1:25999/each", "--webhook-name", "each",
                "--webhook", "http://127.0.0.1:25999/grouped",
                "--webhook-name", "grouped", "--webhook-group", "yes",
                "--ntfy", "http://127.0.0.1:25999/phone",
                "--rule", "door: shop:door = open",
                "--rule", "low: shop:battery < 20 priority 2",
                "--rule", "leak: shop:leak = true",
                "--rule", "warm: cold:temp{id=late} > -15 for 10m")

    def __init__(self, build, folder, name="state"):
        super().__init__(build, folder, STORED / f"recorder/{name}.tar.xz")
        self.more = load("recorder/more.json.gz")
        self.environment["TZ"] = "Europe/Berlin"  # of the rule with a schedule
        self.set_clock(WRITTEN_S)

    def resume(self, target, now_s):
        self.set_clock(now_s)
        preload = f"{self.environment['LD_PRELOAD']}:{compile_library(MOVED_PORTS)}"
        self.start(*self.SETTINGS, LD_PRELOAD=preload,
                   TARGET_PORT=str(target.server_port))
        self.wait_for_http()

    def list_alerts(self, kind):
        return [each for each in self.get("/api/v1/alerts")["alerts"]
                if each["kind"] == kind and not each.get("no_readings")]

#!/usr/bin/env python3
"""test_orphans.py: which child processes end with a recorder that is killed.

Usage: test_orphans.py BUILD [CASE...]. Prints TAP.
"""

import sys
from contextlib import closing

from harness import compile_library, count, main, send_request

# A process with the argument $HELD stops at its first call that opens a directory. It
# creates "held", waits for "go" and then creates "survived".
HOLD = """
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static int is_held;
__attribute__((constructor)) static void inspect(int count, char **words) {
    for (int i = 1; i < count; i++) is_held |= !strcmp(words[i], getenv("HELD"));
}
DIR *opendir(const char *path) {
    if (is_held) {
        is_held = 0;
        int marker = open("held", O_CREAT | O_WRONLY, 0600);
        while (access("go", F_OK) != 0 && access("held", F_OK) == 0) usleep(1000);
        close(marker);
        close(open("survived", O_CREAT | O_WRONLY, 0600));
    }
    return ((DIR *(*)(const char *))dlsym(RTLD_NEXT, "opendir"))(path);
}
"""


def start(node, held, *words):
    return node.start(*words, preload=compile_library(HOLD), HELD=held)


def survives_a_kill(node, process):
    """Whether the held child continues after SIGKILL has ended the recorder."""
    node.wait_for((node.folder / "held").exists)
    process.kill()
    process.wait()  # Linux has signalled the children by now
    (node.folder / "go").touch()
    process.finish()
    return (node.folder / "survived").exists()


def maintenance_ends(node):
    process = start(node, "--tend", "--stdin", "x")
    process.write(count(0, 100))
    node.wait_for(lambda: node.has_safe("x", 100))
    assert not survives_a_kill(node, process)
    assert node.rows()[1:] == count(0, 100).split()


def query_ends(node):
    assert node.record(count(0, 100)) == 0
    process = start(node, "--stream-query", "--stdin", "x", "--http", "0")
    with closing(send_request(node.port, "GET", "/api/v1/streams/x/samples")):
        assert not survives_a_kill(node, process)


def checkpoint_finishes(node):
    process = start(node, "--checkpoint-logs", "--http", "0", "--influx", "yes")
    assert node.request("POST", "/write", "m,tag=a v=1.5").status == 204
    process.terminate()
    assert survives_a_kill(node, process)
    assert node.query("m")[1].endswith(",1.5")


def hook_finishes(node):
    hook = node.folder / "hook"
    hook.write_text(
        "#!/bin/sh\ntouch held\n"
        "while [ -e held ] && [ ! -e go ]; do sleep 0.01; done\ntouch survived\n"
    )
    hook.chmod(0o755)
    process = node.start("--stdin", "x", "--exec", "./hook")
    process.write("v\n" + "".join(f"{i % 9}\n" for i in range(600)) + "5\n" * 1000)
    survives_a_kill(node, process)  # the hook does not hold the log open
    node.wait_for((node.folder / "survived").exists)


CASES = (maintenance_ends, query_ends, checkpoint_finishes, hook_finishes)

if __name__ == "__main__":
    sys.exit(main(CASES))

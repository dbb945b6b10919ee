#!/usr/bin/env python3
"""test_ntfy.py: notifications as the real ntfy server shows them.

Usage: test_ntfy.py BUILD [CASE...]. Prints TAP. Debian 12 has no ntfy, so unless
it is in PATH, micromamba installs it from conda-forge into BUILD.
"""

import random
import shutil
import subprocess
import sys
from pathlib import Path
from unittest import SkipTest

from mqtt_recorder import expect, run_cases
from notification_peers import PASSWORD, USER, ntfy_server
from test_notification_groups import LEAK, running
from test_notification_targets import (
    NAMES,
    OWN_RULES,
    TITLES,
    check,
    post_odd_names,
    secret_file,
    start,
)


def find_ntfy():
    prefix = Path(sys.argv[1]).resolve() / "ntfy"
    if program := shutil.which("ntfy") or shutil.which(prefix / "bin/ntfy"):
        return program
    if shutil.which("micromamba") is None:
        raise SkipTest("install ntfy or micromamba")
    subprocess.run(["micromamba", "create", "-qy", "-p", prefix, "--override-channels",
                    "-c", "conda-forge", "ntfy=2.21"], check=True, stdout=sys.stderr)
    return prefix / "bin/ntfy"


def the_ntfy_server_shows_what_was_sent(node):
    with ntfy_server(find_ntfy(), node.folder) as (url, token, poll):
        words = "--ntfy", f"{url}/s3cret?priority=5"
        check(node, 3, "HTTP 403", *words)
        for login in f"{USER}:{PASSWORD}", token:
            credentials = "--ntfy-credentials-file", secret_file(node, login)
            check(node, 0, "delivered", *words, *credentials)
        expect([each["priority"] for each in poll("s3cret")], [5, 5])
        post_odd_names(start(node, "--ntfy", f"{url}/home", *credentials, *OWN_RULES))
        node.wait_for(lambda: node.status()["notifications"]["targets"][0]["delivered"]
                      == len(NAMES))
        messages = poll("home")
    expect(sorted(each["title"] for each in messages), TITLES)
    for each in messages:
        expect((each["priority"], each["tags"]), (4, ["warning"]))
        assert ": -6.5 °C\nSince " in each["message"], each


def a_flapping_rule_leaves_the_quota_for_a_leak(node):
    noise = random.Random(1)
    with (ntfy_server(find_ntfy(), node.folder, "read-write", 250) as (url, _, poll),
          running(node, "rule = damp: bath:rh > 60", LEAK,
                  targets=f"ntfy = {url}/home") as site):
        for _ in range(660):
            site.write(f"bath rh={noise.gauss(60, 0.3):.1f}")
            site.wait(5)
        site.write("cellar leak=true")
        titles = [each["title"] for each in poll("home")]
    assert "leak" in titles[-1] and len(titles) <= 8, (len(titles), titles[-8:])


if __name__ == "__main__":
    sys.exit(run_cases([the_ntfy_server_shows_what_was_sent,
                        a_flapping_rule_leaves_the_quota_for_a_leak]))

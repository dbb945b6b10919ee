#!/usr/bin/env python3
"""test_privacy.py: a recorder keeps to its privacy budget, also when it is killed.

Usage: test_privacy.py BUILD. Prints TAP. The node is alone: its socket is of this
machine, on a port that was free a moment ago.
"""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import contextmanager, suppress
from typing import Any

from harness import HANG_LIMIT_S, NAMES, Node, free_ports, run_program, tap, wait_until


def start(node: Node, *terms: str) -> None:
    process = node.start("--stdin", "t", "--join", "fleet/node-01.join", "--listen",
                         f"127.0.0.1:{free_ports(1)[0]}", *terms)
    with suppress(BrokenPipeError):  # one that refuses to start may be gone
        process.write("".join(f"{20 + i * i % 37 / 10}\n" for i in range(1100)))


def wait_for(node: Node, what: Callable[[dict[str, Any]], bool]) -> dict[str, Any]:
    def find() -> Any:
        privacy = node.status().get("node", {}).get("privacy")
        return privacy and what(privacy) and privacy

    return wait_until(find, lambda: f"{node.status()}\n{node.log}")


def release_outlives_a_kill(node: Node) -> None:
    start(node, "--privacy", "8")
    first = wait_for(node, lambda privacy: privacy["speaks"])
    assert (first["releases"], first["releases_left"]) == (1, 3), first
    assert 3 < first["spent_epsilon"] < 4, first
    node.kill()
    budget = next(node.folder.glob("state/swarm/*/budget"))
    inode = budget.stat().st_ino
    start(node, "--privacy", "8")
    again = wait_for(node, lambda privacy: privacy["speaks"])
    assert again == first, again
    assert budget.stat().st_ino != inode, "published without writing the file again"
    node.stop()


def spent_budget_is_silence(node: Node) -> None:
    """What was told counts against less epsilon, too; a release ends with its days."""
    start(node, "--privacy", "3", "--privacy-days", "0.00001")
    privacy = wait_for(node, lambda privacy: not privacy["speaks"])
    assert (privacy["releases"], privacy["releases_left"]) == (1, 0), privacy
    node.wait_for_log("budget is spent")  # it looks now and then
    node.stop()


def noise_ends_only_on_request(node: Node) -> None:
    for terms in (), ("--preset", "minimal"):
        start(node, *terms)
        assert node.process.wait(HANG_LIMIT_S) == 3, terms
    assert "node 1 of swarm fleet has used differential privacy" in node.log
    assert "`privacy = EPSILON`" in node.log and "`privacy = off`" in node.log
    assert "listening on UDP" not in node.log
    start(node, "--privacy", "off")
    assert wait_until(lambda: node.status().get("node"), "the node")["privacy"] is None
    node.stop()


def reload_keeps_the_noise(node: Node) -> None:
    config = node.folder / "qresd.conf"
    config.write_text("privacy = 8\n")
    node.start("--config", config.name, "--join", "fleet/node-01.join", "--listen",
               f"127.0.0.1:{free_ports(1)[0]}")
    wait_for(node, lambda privacy: privacy["epsilon"] == 8)
    config.write_text("")
    node.process.send_signal(signal.SIGHUP)
    node.wait_for_log("the previous configuration stays in effect")
    assert "has used differential privacy" in node.log
    assert node.status()["node"]["privacy"]["epsilon"] == 8
    config.write_text("privacy = off\n")
    node.process.send_signal(signal.SIGHUP)
    wait_until(lambda: node.status().get("node", {}).get("privacy", 0) is None,
               "a node without noise")
    node.stop()


def terms_without_effect_are_refused(node: Node) -> None:
    """Who gives them believes that the node is private."""
    join = ("--join", "fleet/node-01.join")
    for words, wanted in (((*join, "--privacy-days", "30"), "require --privacy"),
                          (("--privacy", "8"), "require a swarm"),
                          ((*join, "--privacy-delta", "1"), "invalid privacy-delta value")):
        done = run_program("qresd", "--state", "state", "--stdin", "t", *words,
                           cwd=node.folder, stdin=subprocess.DEVNULL)
        assert done.returncode == 2 and wanted in done.stderr, (words, done)


def damaged_budget_is_no_new_one(node: Node) -> None:
    budget = next(node.folder.glob("state/swarm/*/budget"))
    budget.write_bytes(budget.read_bytes()[:-1])
    start(node, "--privacy", "8")
    assert node.process.wait(HANG_LIMIT_S) == 3
    assert "is corrupt" in node.log


@contextmanager
def fixture():
    with tap.temporary_directory() as folder, Node(folder) as node:
        node.qres("swarm", "init", "fleet", "--nodes", "5", "-q").check_returncode()
        yield node


CASES = (release_outlives_a_kill, spent_budget_is_silence,
         noise_ends_only_on_request, reload_keeps_the_noise,
         terms_without_effect_are_refused, damaged_budget_is_no_new_one)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=fixture, dependent=True))

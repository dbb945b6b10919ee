#!/usr/bin/env python3
"""test_mixed_recorders.py: qresd 0.3 and this version form one swarm.

Usage: test_mixed_recorders.py BUILD [OLD-QRESD]. Prints TAP. Without OLD-QRESD, it
builds that program from the history of this repository.
"""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "daemon"))

from harness import tap
from test_operations import STRIDE, expiry_s, install, set_clock, start_learning
from vector_swarm import Swarm, calm_readings, free_ports, post_rows, wait_until

BUILD = Path(sys.argv[1]).resolve()
ROOT = Path(__file__).resolve().parents[2]
OLD_COMMIT = "6396a73a54b3e6c398243bbca3fa7b07fd162dc9"
NODES = 6
ROUNDS = 10  # with a different model each, on which all members must agree


def build_old_recorder(work):
    """Returns None if the commit is not available."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", "-o", work / "tree.tar",
                              OLD_COMMIT], check=False)
    if archive.returncode != 0:
        return None
    for command in (["tar", "-xf", "tree.tar"],
                    ["cmake", "-S", ".", "-B", "build", "-DBUILD_TESTING=OFF",
                     "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-w"],
                    ["cmake", "--build", "build", "-t", "qresd", "-j",
                     str(os.cpu_count() or 1)]):
        subprocess.run(command, cwd=work, check=True, stdout=subprocess.DEVNULL)
    return work / "build/qresd"


def versions_agree(work, old):
    with Swarm(BUILD, work / "mixed", NODES, speed=1) as swarm:
        for number in swarm.numbers:
            swarm.start(number, "--post", "x", qresd=old if number % 2 else None)
            post_rows(swarm, number, calm_readings(number, 500))
            # Only this version has the route, so both versions are running.
            routes = swarm.get(number, "/api")["routes"]
            assert ("GET /api/v1/model" in routes) == (number % 2 == 0)
        agreed = set()

        def count_agreement():
            nodes = [swarm.node(number) for number in swarm.numbers]
            if (len({(node["round"], node["model"]) for node in nodes}) == 1
                    and all(node["authors"] == NODES and node["trouble"] is None
                            for node in nodes)):
                agreed.add(nodes[0]["model"])
            assert not any(node["banned"] for node in nodes), nodes
            return len(agreed) >= ROUNDS

        wait_until(count_agreement, "equal digests")


def old_peers_accept_added_and_renewed_nodes(work, old):
    with Swarm(BUILD, work / "renewed", NODES - 1, speed=1) as swarm:
        swarm.run("qres", "swarm", "add", "fleet", "--validity", "1d", check=True)
        swarm.run("qres", "cert", "renew", "fleet", str(NODES), check=True)
        swarm.udp += free_ports(1)
        swarm.start(NODES)
        expiry = expiry_s(swarm.node(NODES))
        assert install(swarm, NODES).returncode == 0
        set_clock(swarm, expiry - 15, 1)
        numbers = range(1, NODES + 1)
        for number in numbers:
            start_learning(swarm, number, qresd=old if number < NODES else None)

        def agree_on_the_renewal():
            nodes = [swarm.node(number) for number in numbers]
            assert not any(node["banned"] for node in nodes), nodes
            authors = {each["serial"] for each in nodes[0]["speakers"]}
            return (NODES + STRIDE in authors and nodes[0]["authors"] == len(authors)
                    and len({(node["round"], node["model"]) for node in nodes}) == 1)

        wait_until(agree_on_the_renewal, "equal digests")


def old_members_ignore_census_details(work, old):
    """A node has at most five links, so most responses are forwarded."""
    new = {3, 10, 11, 12}
    with Swarm(BUILD, work / "details", 12, speed=1) as swarm:
        for number in swarm.numbers:
            swarm.start(number, qresd=None if number in new else old)

        def has_all(number):
            members = swarm.get(number, "/api/status?watch=yes")["node"]["members"]
            detailed = {each["serial"] for each in members if "detail" in each}
            return (sum(each["sent_bytes"] is not None for each in members) == 12
                    and all(each["regime"] == "calm" for each in members)
                    and not any(each.get("is_overdue") for each in members)
                    and detailed == (new if number in new else set()))

        for number in (3, 12, 1):
            wait_until(partial(has_all, number), f"the census of node {number}")


def old_recorder_refuses_new_options(work, old):
    for index, options in enumerate((
            "--vector 170", "--vector 8 --aggregation trimmed", "--aggregation clipped",
            "--aggregation clipped --no-freshness", "--aggregation mean")):
        swarm = Swarm(BUILD, work / f"new{index}", NODES, *options.split())
        done = swarm.run(old, *swarm.arguments(1))
        assert done.returncode == 3 and "node-01.join: " in done.stderr, done
        assert "listening" not in done.stderr, done


def main():
    cases = (versions_agree, old_peers_accept_added_and_renewed_nodes,
             old_members_ignore_census_details, old_recorder_refuses_new_options)
    with tap.temporary_directory() as work:
        old = Path(sys.argv[2]).resolve() if sys.argv[2:] else build_old_recorder(work)
        if old is None:
            print("1..0 # SKIP the repository's history is not available")
            return 77
        print(f"1..{len(cases)}")
        for number, case in enumerate(cases, 1):
            case(work, old)
            print(f"ok {number} - {case.__name__}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

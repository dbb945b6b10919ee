#!/usr/bin/env python3
"""test_operations.py: adding, renewing and revoking the nodes of real swarms.

Usage: test_operations.py BUILD [long | CASE...]. Prints TAP. The clock is set between
runs of the recorders, so no step has to finish before a certificate expires.
"""

import itertools
import json
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from harness import BUILD, NAMES, free_ports, swarm_directory, tap, wait_until
from vector_swarm import Swarm, calm_readings, post_rows

DAY_S = 86400
STRIDE = 7_207_200_000  # spec/certificates.md 1


def qres(swarm, *words):
    return swarm.run("qres", *words, check=True).stdout


def check(swarm, number):
    """Returns the exit code of --check and the state that it prints."""
    done = swarm.run("qres", "node", "status", "--check", "--state", f"state{number}")
    state = done.stdout.split(": ")[1].strip() if done.stdout else None
    return done.returncode, state


def wait_for_state(swarm, number, state):
    expected = (0 if state == "healthy" else 1, state)
    wait_until(lambda: check(swarm, number) == expected, f"node {number} to be {state}")


def wait_for_log(swarm, number, text, count=1):
    wait_until(lambda: swarm.log(number).count(text) >= count, f"'{text}' in the log")


def expiry_s(node):
    return int(datetime.strptime(node["certificate"]["expires"],
                                 "%Y-%m-%dT%H:%M:%S%z").timestamp())


def set_clock(swarm, time_s, speed=10):
    """Stops all recorders. Later processes start from `time_s`."""
    for number in list(swarm.members):
        swarm.stop(number)
    swarm.environment["QRES_CLOCK"] = f"{int(time.time())},{time_s},{speed}"


def start_learning(swarm, number, *options, **keywords):
    swarm.start(number, "--post", "x", *options, **keywords)
    post_rows(swarm, number, calm_readings(number, 100))


def install(swarm, number, extension="cert", of=None):
    return swarm.run("qres", "cert", "install", "--state", f"state{number}",
                     f"fleet/node-{of or number:02}.{extension}")


def wait_for_agreement(swarm, numbers, renewed=()):
    """Waits for one digest on all nodes, of a model that includes all of them."""
    def includes_all():
        status, model = swarm.request(numbers[0], "/api/v1/model")
        return status == 200 and set(model["contributors"]) == set(numbers) and all(
            swarm.node(n)["certificate"]["serial"] == n + STRIDE for n in renewed)

    wait_until(includes_all, "a model of all nodes")
    # By then, the updates of the round in which all have published are final.
    since = swarm.node(numbers[0])["round"]
    wait_until(lambda: all((swarm.node(n)["spoken"] or 0) > since for n in numbers),
               "new updates")
    first = max(swarm.node(n)["spoken"] for n in numbers) + 4

    def agrees():
        return set.intersection(*(
            {(each["round"], each["model"])
             for each in swarm.get(n, "/api/v1/rounds")["rounds"]
             if each["model"] and each["round"] >= first} for n in numbers))

    wait_until(agrees, "equal digests")
    assert not any(swarm.node(number)["banned"] for number in numbers)


def ninth_node_joins_and_nodes_are_revoked(work):
    with Swarm(BUILD, work, 8, speed=5) as swarm:
        assert check(swarm, 1) == (3, None)
        start_learning(swarm, 1)
        assert check(swarm, 1) == (1, "disconnected")
        assert "no global model" in qres(swarm, "node", "status", "--state", "state1")
        start_learning(swarm, 2)
        wait_for_state(swarm, 1, "no_model")
        for number in range(3, 9):
            start_learning(swarm, number)
        qres(swarm, "swarm", "add", "fleet")
        swarm.udp += free_ports(1)
        start_learning(swarm, 9)
        wait_for_agreement(swarm, range(1, 10))
        wait_for_state(swarm, 9, "healthy")
        wait_until(lambda: swarm.node(3)["fleet"]["members"] == 9, "a fleet of nine")

        # Node 9 is linked and node 8 is offline.
        swarm.stop(8)
        qres(swarm, "cert", "revoke", "fleet", "8", "9")
        for number in 8, 9:
            assert install(swarm, 1, "revoked", number).returncode == 0
        swarm.stop(1)  # it reads the files when it starts
        start_learning(swarm, 1)
        wait_for_state(swarm, 9, "revoked")
        start_learning(swarm, 8, "--exec", "/bin/sh -c 'echo event $0 >&2'")
        wait_for_state(swarm, 8, "revoked")
        wait_for_log(swarm, 8, "this node, node 8, is revoked")
        wait_for_log(swarm, 8, "event revoked")
        assert swarm.metric(8, "qres_node_revoked") == 1
        before = swarm.node(8)
        wait_until(lambda: swarm.node(8)["round"] > before["round"] + 5, "five rounds")
        assert swarm.node(8)["sent_bytes"] == before["sent_bytes"]
        text = qres(swarm, "node", "status", "--state", "state9")
        assert "this node is revoked" in text and "no answer" not in text, text
        assert not ("global model " in text and "no global model" in text), text
        assert "identical on" not in text, text
        assert "joined" not in swarm.log(8).split("is revoked")[-1]
        for number in list(swarm.members):
            swarm.stop(number)
        swarm.start(1)  # both contacts are down, but it is one of them itself
        trouble = swarm.node(1)["trouble"]
        assert f"no answer from 127.0.0.1:{swarm.udp[1]};" in trouble, trouble
        swarm.stop(1)
        swarm.start(9)
        assert check(swarm, 9) == (1, "revoked")


def renews_before_and_after_expiry(work):
    with Swarm(BUILD, work, 6, "--validity", "60d") as swarm:
        swarm.start(1)
        expiry = expiry_s(swarm.node(1))
        assert swarm.metric(1, "qres_certificate_expiry_timestamp_seconds") == expiry
        assert "certificate valid until" in qres(swarm, "node", "status", "--state",
                                                 "state1")
        assert "expires on" not in swarm.log(1)

        set_clock(swarm, expiry - 20 * DAY_S)
        qres(swarm, "cert", "renew", "fleet", "1", "2", "3", "4", "5")
        for number in range(1, 6):
            swarm.start(number)
            wait_for_log(swarm, number, f"the certificate of node {number} expires on")
        assert install(swarm, 1, of=6).returncode == 3  # no such file
        damaged = bytearray((work / "fleet/node-01.cert").read_bytes())
        damaged[-1] ^= 1
        (work / "fleet/node-01.damaged").write_bytes(damaged)
        assert install(swarm, 1, "damaged").returncode == 4
        assert install(swarm, 1, of=2).returncode == 1
        (work / "fleet/node-01.original").write_bytes(damaged[:224])
        assert "does not renew" in install(swarm, 1, "original").stderr
        for number in range(1, 6):
            assert install(swarm, number).returncode == 0
        for number in range(1, 6):
            wait_for_log(swarm, number, "is renewed until")
            node = swarm.node(number)
            assert node["certificate"]["serial"] == number, node
            assert expiry_s(node) == expiry + 60 * DAY_S, node

        set_clock(swarm, expiry - 30)
        for number in swarm.numbers:
            start_learning(swarm, number)
        wait_for_state(swarm, 6, "expired")
        wait_for_log(swarm, 6, "the certificate of node 6 expired on")
        assert "certificate expired on" in qres(swarm, "node", "status", "--state",
                                                "state6")
        qres(swarm, "cert", "renew", "fleet", "6")
        assert install(swarm, 6).returncode == 0
        wait_for_agreement(swarm, swarm.numbers, renewed=swarm.numbers)
        wait_for_state(swarm, 6, "healthy")
        assert "expire" not in swarm.log(1), swarm.log(1)
        wait_until(lambda: swarm.node(1)["fleet"]["unknown"] == 0, "the census")
        node = swarm.node(1)
        assert sorted(each["serial"] for each in node["members"]) == [*swarm.numbers]
        rated = [each["author"]
                 for each in swarm.get(1, "/api/v1/reputation")["reputation"]]
        assert len(rated) == len(set(rated)), rated
        assert node["serial"] == 1 and len(list(work.glob("state1/swarm/*-*"))) == 1

        # The revocation names only the first serial.
        qres(swarm, "cert", "revoke", "fleet", "6")
        assert install(swarm, 1, "revoked", 6).returncode == 0
        swarm.stop(1)
        swarm.start(1)
        wait_for_state(swarm, 6, "revoked")
        assert "is revoked" in install(swarm, 6).stderr


def renewal_keeps_the_budget_and_bans(work):
    with Swarm(BUILD, work, 5, "--validity", "60d") as swarm:
        private = "--post", "x", "--privacy", "8"
        swarm.start(1, *private)
        post_rows(swarm, 1, calm_readings(1, 1100))
        spent = wait_until(lambda: swarm.metric(1, "qres_privacy_epsilon"), "a release")
        expiry = expiry_s(swarm.node(1))
        qres(swarm, "cert", "renew", "fleet")
        for number in 2, 3:
            swarm.start(number)
        for number in 1, 2, 3:
            assert install(swarm, number).returncode == 0

        # Two machines with one join file: each is linked to another honest node.
        for number in 4, 5:
            swarm.start(number, "--post", "x")
        swarm.stop(4)
        swarm.stop(5)
        assert install(swarm, 5).returncode == 0
        (work / "fleet/node-04.join").write_bytes(
            (work / "fleet/node-05.join").read_bytes())
        for number in 4, 5:
            start_learning(swarm, number)
        for number in 1, 2, 3:
            wait_for_log(swarm, number, "node 5 is banned")

        # Release 0.3 stored only the evidence, which expires with the certificate.
        swarm.stop(2)
        next(work.glob("state2/swarm/*/banned-5")).unlink()
        swarm.start(2)

        # Node 5 conceals its ban, as a malicious node would.
        set_clock(swarm, expiry + 1000)
        assert list(work.glob("state2/swarm/*/banned-5"))
        for marker in work.glob("state5/swarm/*/banned-5"):
            marker.unlink()
        swarm.start(1, *private)
        for number in 2, 5, 3:
            swarm.start(number)
        wait_until(lambda: swarm.metric(3, "qres_peers") == 2, "the honest links")
        before = swarm.node(5)
        assert before["certificate"]["serial"] == 5 + STRIDE
        wait_until(lambda: swarm.node(5)["round"] > before["round"] + 5, "five rounds")
        assert check(swarm, 5) == (1, "disconnected")
        assert swarm.node(1)["certificate"]["serial"] == 1 + STRIDE
        assert swarm.metric(1, "qres_privacy_epsilon") == spent

        swarm.stop(5)
        (next(work.glob("state5/swarm/*-5")) / "banned-5").touch()
        swarm.start(5)
        assert check(swarm, 5) == (1, "banned")


def warnings_repeat(work):
    with Swarm(BUILD, work, 1, "--validity", "60d", "--round", "86400") as swarm:
        swarm.start(1)
        expiry = expiry_s(swarm.node(1))
        # A stalled recorder can sleep through the days; then the clock is slowed.
        for speed in DAY_S, DAY_S // 4, DAY_S // 16:
            set_clock(swarm, expiry - 5 * DAY_S, speed)
            swarm.start(1)
            wait_for_log(swarm, 1, "expired on")
            if swarm.log(1).count("expires on") >= 2:
                break
        assert 2 <= swarm.log(1).count("expires on") <= 5, swarm.log(1)
        assert swarm.log(1).count("expired on") == 1, swarm.log(1)


def idle_vector_swarm_is_checked_without_a_census(work):
    with Swarm(BUILD, work, 5, "--vector", "3") as swarm:
        for number in 1, 2:
            swarm.start(number)
        wait_for_state(swarm, 1, "healthy")

        def find_answer(*options):
            done = swarm.run("qres", "node", "status", "--json", "--state", "state1",
                             *options)
            node = json.loads(done.stdout)[0]["node"]
            return any(each["serial"] == 2 and each["sent_bytes"] is not None
                       for each in node["members"]), node["round"]

        last = find_answer("--check")[1] + 10
        wait_until(lambda: find_answer("--check")[1] > last, "ten rounds")
        assert not find_answer("--check")[0]
        wait_until(lambda: find_answer()[0], "an answer to the census")
        qres(swarm, "node", "leave", "--state", "state1")
        wait_until(lambda: check(swarm, 1) == (1, None), "the node to leave")


def renew_all(swarm, *options):
    """Installs a renewal on every node, and returns the old expiry."""
    qres(swarm, "cert", "renew", "fleet")
    for number in swarm.numbers:
        swarm.start(number, *options)
    status = swarm.get(1, "/api/status")
    expiry = expiry_s(status.get("node") or status["neighbourhood"])
    for number in swarm.numbers:
        assert install(swarm, number).returncode == 0
    return expiry


def renewed_nodes_stay_in_their_roster(work):
    with Swarm(BUILD, work, 5, "--validity", "60d") as swarm:
        set_clock(swarm, renew_all(swarm) + 100, 2)
        qres(swarm, "swarm", "roster", "fleet", "--round", "20", "--audit", "25")
        for number in swarm.numbers:
            swarm.start(number, "--post", "x", "--masked", "yes")
        wait_until(lambda: all(swarm.metric(n, "qres_peers") for n in swarm.numbers),
                   "links")
        seeds = itertools.count(10)

        def post(number):
            post_rows(swarm, number, calm_readings(next(seeds), 1100))

        # A round that begins before all have readings spends the others' updates.
        def has_sum_of_all():
            with ThreadPoolExecutor(5) as pool:
                list(pool.map(post, swarm.numbers))
            return swarm.node(1)["masked"]["updates"] == 5

        wait_until(has_sum_of_all, "a sum of all")
        assert swarm.node(1)["certificate"]["serial"] == 1 + STRIDE


def renewed_nodes_keep_their_places(work):
    with Swarm(BUILD, work, 3, "--validity", "60d", "--neighbours", "value",
               "--round", "3600") as swarm:
        expiry = renew_all(swarm)
        set_clock(swarm, expiry - 8 * 3600, 7200)
        for number in swarm.numbers:
            start_learning(swarm, number)

        def has_renewed_neighbours():
            node = swarm.get(1, "/api/status")["neighbourhood"]
            return (node["certificate"]["serial"] == 1 + STRIDE
                    and len(node["speakers"]) > 3 and node["state"] == "healthy"
                    and [each["place"] for each in node["places"]] == [1, 2, 3])

        wait_until(has_renewed_neighbours, "updates under new certificates")
        assert "has replaced" not in swarm.log(1), swarm.log(1)


def vector_swarm_averages_across_a_renewal(work):
    with Swarm(BUILD, work, 5, "--validity", "60d", "--vector", "2") as swarm:
        set_clock(swarm, renew_all(swarm) - 60)
        for number in swarm.numbers:
            swarm.start(number, "--record-events", f"node{number}.events")
        for step in range(1000):
            is_renewed = swarm.node(1)["certificate"]["serial"] == 1 + STRIDE
            weights = [step % 8, 1]
            model = swarm.average(dict.fromkeys(swarm.numbers, weights))
            assert model["weights"] == weights, model
            if is_renewed:
                break
        assert is_renewed
        swarm.stop(1)
        swarm.run("qres-sim", "replay", "node1.events", "--trust", check=True)


def check_reports_a_hung_recorder(work):
    with Swarm(BUILD, work, 1) as swarm:
        swarm.start(1)
        swarm.members[1].send_signal(signal.SIGSTOP)
        try:
            assert check(swarm, 1) == (3, None)
        finally:
            swarm.members[1].send_signal(signal.SIGCONT)
        assert check(swarm, 1) == (1, "disconnected")


LONG_CASES = [check_reports_a_hung_recorder,
              renewed_nodes_stay_in_their_roster, renewed_nodes_keep_their_places,
              vector_swarm_averages_across_a_renewal]
CASES = [ninth_node_joins_and_nodes_are_revoked, renews_before_and_after_expiry,
         renewal_keeps_the_budget_and_bans, warnings_repeat,
         idle_vector_swarm_is_checked_without_a_census]


def main():
    if NAMES == ["long"]:
        cases, names = LONG_CASES, []
    else:
        cases, names = CASES + LONG_CASES if NAMES else CASES, NAMES
    return tap.run(cases, names, fixture=swarm_directory, parallel=3)


if __name__ == "__main__":
    sys.exit(main())

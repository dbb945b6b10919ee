#!/usr/bin/env python3
"""test_committee.py: the HTTP API, status and stored state of a committee swarm.

Usage: test_committee.py BUILD [slow | CASE...]. Prints TAP.
"""

from __future__ import annotations

import json
import struct
import sys
import zipfile
from datetime import datetime
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "spec/reference"))

from committee_swarm import POLICY, CommitteeSwarm
from harness import (
    BUILD,
    CONTROLLED_DISK,
    NAMES,
    clock,
    compile_library,
    read_response,
    swarm_directory,
    tap,
    wait_until,
)
from http_api import check_answer
from store import slot
from vector_swarm import MODEL, Swarm, calm_readings, post_rows, receive

SMALL = "--vector", "3", "--faults", "1"
QUORUM = 1, 2, 3  # a result includes either all of them or none
CHANGE = [1, -0.5, 0.25]


def ask(swarm, number, path, body=None):
    """Returns the status and the response, which must match docs/openapi.json."""
    response = read_response(swarm.send(number, path, body and json.dumps(body)))
    check_answer("POST" if body else "GET", path.split("?")[0], response)
    return response.status, response.json()


def expect_refusal(swarm, body, status, code, text):
    answer = ask(swarm, 1, f"{MODEL}?timeout=0", body)
    assert (answer[0], answer[1]["code"]) == (status, code), answer
    assert text in answer[1]["message"], answer


def assert_close(actual, expected):
    assert all(abs(a - b) < 0.1 for a, b in zip(actual, expected, strict=True)), actual


def step(swarm, numbers=QUORUM, error=None):
    return swarm.step(dict.fromkeys(numbers, CHANGE), error)


def wait_for_reason(swarm, number, text):
    def reason():
        return swarm.node(number)["vector"]["waiting"]

    wait_until(lambda: text in reason(), reason)


def wait_steps(swarm, count):
    goal = swarm.node(1)["round"] + count
    wait_until(lambda: swarm.node(1)["round"] >= goal, f"step {goal}")


def explains_waits_and_joins_retries(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL) as swarm:
        swarm.start(1)
        assert not ask(swarm, 1, POLICY)[1]["current"]
        assert "from 3 members" in ask(swarm, 1, MODEL)[1]["message"]
        expect_refusal(swarm, {"change": CHANGE}, 504, "timeout", "no peers")
        swarm.start(2)
        wait_for_reason(swarm, 1, "only 2 of the required 3 aggregators")
        swarm.start(3)
        wait_for_reason(swarm, 1, "only 1 of the required 3 members")
        expect_refusal(swarm, {"change": CHANGE}, 504, "timeout", "")
        model = step(swarm, (2, 3))
        assert ask(swarm, 1, MODEL, {"change": CHANGE}) == (200, model)
        assert model["certified"] and model["contributors"] == [1, 2, 3]
        assert_close(model["weights"], CHANGE)
        assert swarm.metric(1, "qres_model_submissions_total") == 1

        waiting = swarm.send(1, f"{MODEL}?timeout=1e8", json.dumps({"change": CHANGE}))
        wait_until(
            lambda: swarm.metric(1, "qres_model_submissions_total") == 2, "a POST"
        )
        expect_refusal(swarm, {"weights": CHANGE}, 409, "busy", "another client")
        swarm.stop(1)
        assert receive(waiting)[1]["code"] == "stopping"


def refuses_invalid_requests(directory):
    path = directory.parent / "initial.npz"
    header = (
        b"{'descr': '<f4', 'fortran_order': False, 'shape': (9,), }".ljust(117) + b"\n"
    )
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("w.npy", b"\x93NUMPY\1\0\x76\0" + header + bytes(36))
    with CommitteeSwarm(
        BUILD, directory, 4, "--model", str(path), "--coefficients", "3", "--bits", "8"
    ) as swarm:
        swarm.start_all()
        policy = ask(swarm, 1, POLICY)[1]
        assert (policy["weights"], policy["coefficients"]) == (9, 3)
        valid = {"change": CHANGE, "initial": policy["initial"].upper()}
        for body, *refusal in (
            ({"weights": CHANGE}, 400, "body", "projection"),
            ({"weights": CHANGE}, 400, "body", "average --model"),
            ({"change": CHANGE}, 400, "body", '"initial"'),
            (valid | {"weights": CHANGE}, 400, "body", "repeated key"),
            (valid | {"initial": "0" * 64}, 409, "initial", policy["initial"][:16]),
            (valid | {"initial": "0" * 63 + "g"}, 400, "body", "hexadecimal"),
            (valid | {"change": [0, None, 0]}, 400, "body", "change[1]"),
            (valid | {"change": [0] * 9000}, 400, "length", "expected 3"),
            (valid | {"change": [600, 801, 0]}, 400, "norm", "limit of 1000"),
            (valid | {"change": [1e308] * 3}, 400, "norm", "limit of 1000"),
            (valid | {"change": [600, 800, 0]}, 504, "timeout", ""),
        ):
            expect_refusal(swarm, body, *refusal)
        wait_for_reason(swarm, 1, "only 1 of the required 3 members")
        assert ask(swarm, 1, f"{MODEL}?view=local")[0] == 409
        step(swarm, (2, 3, 4))
        model = ask(swarm, 2, MODEL)[1]
        assert "weights" not in model
        assert_close(
            [z / 2 ** policy["fraction_bits"] for z in model["coefficients"]], CHANGE
        )
        assert "9 weights in 3 coefficients" in swarm.qres(
            "node", "status", "--state", "state1"
        )


def gossip_swarm_accepts_no_change(directory):
    with Swarm(BUILD, directory, 5, "--vector", "3") as swarm:
        swarm.start(1)
        assert ask(swarm, 1, POLICY)[1]["protocol"] == "gossip"
        expect_refusal(swarm, {"change": CHANGE}, 400, "body", "committee swarm")


def refuses_inapplicable_settings(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL) as swarm:
        for option in "masked", "first-estimate", "record-events":
            done = swarm.run("qresd", *swarm.arguments(1), f"--{option}", "yes")
            assert done.returncode != 0 and f"{option}: swarm fleet" in done.stderr, (
                done
            )


def weights_refer_to_the_newest_model(directory):
    """Member 4 submits while it is isolated and has no model."""
    with CommitteeSwarm(BUILD, directory, 4, *SMALL, "--aggregation", "mean") as swarm:
        swarm.start_all(numbers=QUORUM)
        first = swarm.average({n: [n, 2, -n] for n in QUORUM})
        assert_close(first["weights"], [2, 2, -2])
        faults = swarm.network.faults
        swarm.network.faults = faults._replace(loss=1)
        swarm.start(4)
        for number in 2, 3, 4:
            assert swarm.post(number, [3, 1, 0], timeout=0)[0] == 504
        swarm.network.faults = faults
        assert_close(
            swarm.common_model(swarm.numbers, first["step"])["weights"], [3, 1, 0]
        )


def reports_its_state(directory):
    with CommitteeSwarm(BUILD, directory, 8, *SMALL) as swarm:
        swarm.start_all("--post", "x")
        post_rows(swarm, 1, calm_readings(1, 100))
        model = step(swarm, error=2**-8)
        assert model["converged"] and model["error"] == 2**-8
        node = ask(swarm, 1, "/api/status")[1]["node"]
        assert model["digest"].startswith(node["model"]) and node["authors"] == 3
        assert [each["serial"] for each in node["speakers"]] == [1, 2, 3]
        assert (
            node["vector"]["submission"] == "included"
            and node["spoken"] == model["step"]
        )
        assert (node["committee"]["size"], node["committee"]["quorum"]) == (4, 3)
        assert swarm.metric(1, "qres_model_step") == model["step"]
        for name in "peers", "rounds", "reputation", "genes":
            assert ask(swarm, 1, f"/api/v1/{name}")[0] == 200
        assert "joined swarm fleet" in swarm.log(1) and "has converged" in swarm.log(1)
        assert swarm.common_model(swarm.numbers) == model
        wait_until(lambda: swarm.node(8)["fleet"]["calm"] == 8, "a complete census")
        wait_until(
            lambda: swarm.policy(1)["sent_bytes"] == swarm.sent_bytes(1), "equal counts"
        )
        wait_until(lambda: swarm.node(1)["state"] == "healthy", "a healthy node")
        text = swarm.qres("node", "peers", "--state", "state1")
        assert (
            f"global model {model['digest'][:8]}" in text and "of 4 aggregators" in text
        )


def reports_only_a_dead_member_as_overdue(directory):
    with CommitteeSwarm(BUILD, directory, 8, *SMALL) as swarm:

        def watch(key):
            members = swarm.get(8, "/api/status?watch=yes")["node"]["members"]
            return sorted(each["serial"] for each in members if each.get(key))

        swarm.start_all()
        wait_until(lambda: watch("detail") == list(swarm.numbers), "all details")
        swarm.kill(5)
        wait_until(lambda: watch("is_overdue") == [5], lambda: watch("is_overdue"))


def reports_a_wrong_clock(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL) as swarm:
        swarm.start_all(numbers=QUORUM)
        now = int(swarm.environment["QRES_CLOCK"].split(",")[0])
        swarm.environment["QRES_CLOCK"] = f"{now},{now + 20},1"
        swarm.start(4)
        wait_until(
            lambda: "20 s ahead" in str(swarm.node(4)["trouble"]), "a clock error"
        )


def stored_vote(swarm, number):
    journal = next((swarm.directory / f"state{number}").glob("swarm/*/spoken.0"))
    return max(vote for (vote,) in struct.iter_unpack("<16xI12x", journal.read_bytes()))


def votes_only_after_a_sync(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL) as swarm:
        swarm.start_all(numbers=(1, 2))
        swarm.preloads[-1] = compile_library(CONTROLLED_DISK)
        swarm.start(3)
        model = None
        for fault in directory / "slow", directory / "broken":
            fault.touch()
            for number in QUORUM:
                assert swarm.submit_anew(number, CHANGE, None)[0] == 504
            wait_for_reason(swarm, 1, "to certify")
            wait_steps(swarm, 3)
            assert swarm.model(3) == model  # the loop still serves requests
            if fault.name == "broken":
                wait_until(
                    lambda: swarm.node(3)["state"] == "cannot_write", "the error"
                )
            fault.unlink()
            model = swarm.common_model(QUORUM, model["step"] if model else -1)


def saved_body(path):
    """Empty until the save is complete: the body is written before its header."""
    found = slot(path.read_bytes())
    return b"" if isinstance(found, str) else found[2]


def restart_keeps_the_model_and_the_vote(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL) as swarm:
        swarm.start_all(numbers=QUORUM)
        wait_steps(swarm, 5)
        model = step(swarm)
        saved = list(directory.glob("state1/swarm/*/model.?"))
        values = struct.pack("<3i", *(int(w * 2**20) for w in model["weights"]))
        wait_until(lambda: any(values in saved_body(path) for path in saved), "a save")
        for number in QUORUM:
            swarm.kill(number)
        assert stored_vote(swarm, 1) > model["step"]
        swarm.start(1)
        assert swarm.model(1) == model
        swarm.kill(1)

        # Without their models, and back in step 0, only the votes prevent a fork.
        for path in directory.glob("state?/swarm/*/model.?"):
            path.write_bytes(b"damaged")
        began = swarm.environment["QRES_CLOCK"].split(",")[1]
        swarm.environment["QRES_CLOCK"] = clock(began)
        swarm.start_all(numbers=QUORUM)
        assert step(swarm)["step"] > model["step"]


def repeats_a_failed_privacy_charge(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL) as swarm:
        swarm.start_all(numbers=(2, 3))
        swarm.preloads[-1] = compile_library(CONTROLLED_DISK)
        swarm.start(1, "--privacy", "8")
        (directory / "broken").touch()
        assert swarm.submit(1, CHANGE, timeout=0)[0] == 504
        wait_for_reason(swarm, 1, "privacy budget")
        wait_steps(swarm, 2)
        assert swarm.node(1)["committee"]["acknowledged"] == 0
        (directory / "broken").unlink()
        model = step(swarm, (2, 3))
        assert swarm.submit(1, CHANGE) == (200, model)
        assert swarm.node(1)["privacy"]["releases"] == 1


def install(swarm, number, name):
    swarm.qres("cert", "install", "--state", f"state{number}", f"fleet/{name}")


def adds_and_revokes_members(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL, spare=1) as swarm:
        swarm.qres("swarm", "add", "fleet")
        swarm.start_all(numbers=range(1, 6))
        assert step(swarm, (3, 4, 5))["contributors"] == [3, 4, 5]
        swarm.qres("cert", "revoke", "fleet", "4")
        install(swarm, 1, "node-04.revoked")
        wait_until(
            lambda: all(swarm.node(n)["revoked"] == [4] for n in swarm.members),
            "the revocation",
        )
        assert swarm.node(4)["state"] == "revoked" and swarm.node(4)["peers"] == []
        assert "revoked" in swarm.submit_anew(4, CHANGE, None)[1]["message"]
        assert step(swarm, (1, 2, 5))["contributors"] == [1, 2, 5]


def renews_certificates(directory):
    with CommitteeSwarm(BUILD, directory, 4, *SMALL, "--validity", "1h") as swarm:
        swarm.start_all()
        step(swarm)
        expiry = datetime.fromisoformat(swarm.node(1)["certificate"]["expires"])
        swarm.qres("cert", "renew", "fleet")
        for number in QUORUM:
            install(swarm, number, f"node-0{number}.cert")
        swarm.stop_all()
        swarm.environment["QRES_CLOCK"] = clock(int(expiry.timestamp()) - 4)
        for number in swarm.numbers:
            swarm.start(number)
        wait_until(lambda: swarm.node(4)["state"] == "expired", "the expiry")
        assert step(swarm)["contributors"] == [1, 2, 3]
        assert swarm.node(1)["certificate"]["serial"] != 1
        install(swarm, 4, "node-04.cert")
        assert_close(step(swarm, (2, 3, 4))["weights"], [3 * each for each in CHANGE])


def steps_may_last_days(directory):
    with CommitteeSwarm(
        BUILD, directory, 4, *SMALL, "--round", "259200", speed=259200, loss=0.3
    ) as swarm:
        swarm.start_all("--submission-expiry", "1000000")  # step() does not wait
        assert swarm.policy(1)["step_seconds"] == 259200
        assert_close(step(swarm)["weights"], CHANGE)


def includes_256_members(directory):
    with CommitteeSwarm(
        BUILD, directory, 256, "--vector", "3", "--faults", "10", "--round", "60"
    ) as swarm:
        swarm.start_all()
        wait_until(
            lambda: (
                swarm.step(dict.fromkeys(swarm.numbers, CHANGE), limit_s=600)[
                    "contributors"
                ]
                == list(swarm.numbers)
            ),
            "256 contributors",
            1200,
        )


CASES = [
    explains_waits_and_joins_retries,
    refuses_invalid_requests,
    gossip_swarm_accepts_no_change,
    refuses_inapplicable_settings,
    weights_refer_to_the_newest_model,
    reports_its_state,
    reports_a_wrong_clock,
    votes_only_after_a_sync,
    restart_keeps_the_model_and_the_vote,
    repeats_a_failed_privacy_charge,
    adds_and_revokes_members,
    renews_certificates,
    steps_may_last_days,
    reports_only_a_dead_member_as_overdue,
]

if __name__ == "__main__":
    if NAMES == ["slow"]:
        sys.exit(tap.run([includes_256_members], fixture=swarm_directory))
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory, parallel=6))

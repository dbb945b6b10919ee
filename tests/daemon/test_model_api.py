#!/usr/bin/env python3
"""test_model_api.py: /api/v1/model on qresd processes that form swarms on loopback.

Usage: test_model_api.py BUILD [GROUP...]. Prints TAP. The cases of a group share one
swarm and run in order; groups run at the same time. The groups `slow-*` run only if
`slow` is given.
"""

from __future__ import annotations

import json
import math
import random
import select
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from types import SimpleNamespace

import replayed
from harness import BUILD, HANG_LIMIT_S, swarm_directory, tap, wait_until
from http_api import API, Listener, check
from stepped_swarm import SteppedSwarm
from vector_swarm import MODEL, Swarm, calm_readings, post_rows, receive

TOKEN = "0123456789abcdef"
OFFSETS = dict(enumerate((-0.5, 0.5, -0.25, 0.25, -0.125, 0.125), 1))  # their mean is 0
WAIT = f"{MODEL}?timeout={HANG_LIMIT_S}"


def body(*weights):
    return json.dumps({"weights": weights})


def around(*centre):
    """Vectors of six members. Every aggregation rule returns their centre."""
    return {number: [value + offset for value in centre]
            for number, offset in OFFSETS.items()}


def expect_error(answer, status, code, text, method="post"):
    assert answer[0] == status and answer[1]["code"] == code, answer
    assert text in answer[1]["message"], answer
    documented = API["paths"][MODEL][method]["responses"]
    assert f"`{code}`" in documented.get(str(status), documented["4XX"])["description"]


def expect_near(found, expected, tolerance):
    assert len(found) == len(expected)
    worst = max(abs(a - b) for a, b in zip(found, expected))
    assert worst <= tolerance, (worst, found[:8], expected[:8])


def submissions(swarm, number):
    return swarm.metric(number, "qres_model_submissions_total")


def begin_waiting(swarm, number, *weights):
    """Posts new weights. Returns the connection once the recorder has them."""
    before = submissions(swarm, number)
    connection = swarm.send(number, WAIT, body(*weights))
    wait_until(lambda: submissions(swarm, number) == before + 1, "the submission")
    return connection


def status_text(swarm, number):
    return swarm.run("qres", "node", "status", "--state", f"state{number}",
                     check=True).stdout


# ---- one member without peers ------------------------------------------------


def refuses_privacy(swarm):
    (swarm.directory / "token").touch(0o600)
    (swarm.directory / "token").write_text(TOKEN)
    for options, setting in ((["--privacy", "4"], "privacy"),
                             (["--masked", "yes"], "masked"),
                             (["--preset", "production"], "privacy"),
                             (["--preset", "high-security"], "masked")):
        done = swarm.run("qresd", *swarm.arguments(1), *options)
        assert done.returncode == 3, done
        assert f"vector swarm, whose weights `{setting}` cannot protect" in done.stderr
        assert "qres swarm init --masked" in done.stderr, done
        assert "listening" not in done.stderr, done


def refuses_privacy_at_a_reload(swarm):
    settings = swarm.directory / "qresd.conf"
    settings.write_text("privacy = off\n")
    swarm.start(1, "--config", settings.name)
    settings.write_text("privacy = 4\n")
    swarm.members[1].send_signal(signal.SIGHUP)
    assert swarm.members[1].wait(timeout=HANG_LIMIT_S) == 3, swarm.log(1)
    del swarm.members[1]
    assert "`privacy` cannot protect" in swarm.log(1)


def obeys_write_rules(swarm):
    right = {"Authorization": f"Bearer {TOKEN}"}
    at_once = f"{MODEL}?timeout=0"
    swarm.start(1, "--token-file", "token", "--preset", "production",
                "--privacy", "off")
    for headers, status, code in (({}, 401, "token"),
                                  ({"Authorization": f"Bearer {TOKEN}0"}, 401, "token"),
                                  ({**right, "Origin": "http://site.example"}, 403,
                                   "origin")):
        answer = swarm.request(1, at_once, body(1, 2, 3), **headers)
        expect_error(answer, status, code, "")
    vector = swarm.request(1, "/api/status", **right)[1]["node"]["vector"]
    assert vector["submission"] == "none", vector
    assert swarm.request(1, at_once, body(1, 2, 3), **right)[0] == 504
    swarm.stop(1)
    swarm.start(1, "--http-read-only", "yes")
    expect_error(swarm.request(1, at_once, body(1, 2, 3)), 403, "read-only", "POST")
    swarm.stop(1)


def rejects_invalid_requests(swarm):
    swarm.start(1)
    for text, code, message in (
            (body(1, 2), "length", "expected 3 (the swarm's --vector), got 2"),
            (body(), "length", "got 0"),
            (body(*[0] * 9000), "length", "got 9000"),
            (body(*[-1.2345678901234567e-105] * 8192), "length", "got 8192"),
            (body(1, math.nan, 3), "body", "weights[1] is NaN: expected a finite"),
            (body(1, 2, -math.inf), "body", "weights[2] is -Infinity"),
            ('{"weights":[1e999,2,3]}', "body", "weights[0] is 1e999"),
            (body(1, "2", 3), "body", 'weights[1] is "2"'),
            (body(1, None, 3), "body", "weights[1] is null"),
            (body([1, 2, 3]), "body", "flatten"),
            (body(30, 40, 0), "norm", "is 50, above the swarm's limit of 10"),
            (body(1e308, 1e308, 0), "norm", "is 1.41421356e+308"),
            ('{"weights":[1,2,3],"error":-1}', "body", "error is -1"),
            ('{"weights":[1,2,3],"error":NaN}', "body", "error is NaN"),
            ('{"weights":[1,2,3],"rate":1}', "body", 'key "rate"'),
            ('{"weights":[1,2,3],"weights":[1,2,3]}', "body", "repeated"),
            ('{"weights":7}', "body", "expected an array"),
            *((text, "body", "invalid JSON") for text in (
                "", "{}", "[1,2,3]", '{"weights":[1,2,3]', '{"weights":[1,2,3,]}',
                '{"weights":[1 2 3]}', body(1, 2, 3) + "x", body(1, 2, 3) + "\0"))):
        expect_error(swarm.request(1, MODEL, text), 400, code, message)
    for query in "timeout=-1", "timeout=soon", "timeout=1e9", "view=local":
        expect_error(swarm.request(1, f"{MODEL}?{query}", body(1, 2, 3)), 400, "query",
                     "timeout=SECONDS")
    expect_error(swarm.request(1, f"{MODEL}?view=mine"), 400, "query", "view=", "get")
    expect_error(swarm.request(1, MODEL), 404, "model", "5 members", "get")
    assert submissions(swarm, 1) == 0
    assert swarm.metric(1, "qres_model_step") is None


def explains_a_timeout(swarm):
    # A vector that was clipped to the limit in float32 may exceed it slightly.
    expect_error(swarm.post(1, [6, 8.000001, 0], timeout=0.1), 504, "timeout",
                 "within 0.1 s: no peers: no answer from 127.0.0.1")
    text = status_text(swarm, 1)
    assert "submission: pending\n" in text and "isolated: no answer" in text, text
    swarm.start(2)
    wait_until(lambda: "only 1 of the required 5 members have submitted"
               in swarm.post(1, [6, 8.000001, 0], timeout=0.1)[1]["message"], "a peer")
    assert "submission: published; " in status_text(swarm, 1)
    # The same weights in another format, after a byte order mark, are a retry.
    text = '\xef\xbb\xbf{\r\n "weights": [6.0, 8000001e-6, 0E0]\r\n}\r\n'
    assert swarm.request(1, f"{MODEL}?timeout=0", text)[0] == 504
    assert submissions(swarm, 1) == 1


def keeps_one_submission_at_a_time(swarm):
    first = begin_waiting(swarm, 1, 1, 2, 3)
    expect_error(swarm.post(1, [3, 2, 1]), 409, "busy", "different weights")
    expect_error(swarm.post(1, [1, 2, 3], timeout=0), 504, "timeout", "")
    assert submissions(swarm, 1) == 2
    first.close()
    wait_until(lambda: swarm.post(1, [3, 2, 1], timeout=0)[0] == 504, "the disconnect")
    assert submissions(swarm, 1) == 3


def limits_waiting_clients(swarm):
    waiting = [swarm.send(1, WAIT, body(3, 2, 1)) for _ in range(17)]
    answered = select.select([each.sock for each in waiting], [], [], HANG_LIMIT_S)[0]
    refused = next(each for each in waiting if each.sock in answered)
    expect_error(receive(refused), 503, "busy", "too many clients")
    assert swarm.request(1, "/health")[0] == 200
    for each in waiting:
        each.close()
    wait_until(lambda: swarm.post(1, [1, 1, 1], timeout=0)[0] == 504, "the disconnects")


def answers_waiters_when_it_stops(swarm):
    waiting = begin_waiting(swarm, 1, 4, 0, 0)
    assert swarm.request(1, "/api/swarm/stop", "")[0] in (200, 202)
    expect_error(receive(waiting), 503, "stopping", "submit the weights again")
    expect_error(swarm.post(1, [4, 0, 0]), 503, "left", "/api/swarm/start")
    assert swarm.request(1, "/api/swarm/start", "")[0] in (200, 202)
    wait_until(lambda: submissions(swarm, 1) == 0, "the new membership")
    waiting = begin_waiting(swarm, 1, 4, 0, 0)
    swarm.members[1].send_signal(signal.SIGHUP)
    expect_error(receive(waiting), 503, "stopping", "restarting")
    wait_until(lambda: swarm.log(1).count("listening on http") == 2, "the reload")
    waiting = begin_waiting(swarm, 2, 4, 0, 0)
    swarm.stop(2)
    expect_error(receive(waiting), 503, "stopping", "stopping")


def leaves_during_a_reload(swarm):
    swarm.start(2)
    member = swarm.members[2]
    member.send_signal(signal.SIGHUP)
    member.wait_for_log("reloading")
    member.send_signal(signal.SIGUSR1)
    member.wait_for_log("(?s)reloading.*listening on.*leaving the swarm")
    expect_error(swarm.post(2, [4, 0, 0]), 503, "left", "/api/swarm/start")


# ---- six members -------------------------------------------------------------


def start_recording(swarm, number):
    swarm.start(number, "--record-events", f"node{number}.events", "--exec",
                "sh -c 'echo \"$1 $2\" >>hook' sh" if number == 1 else "true")


def idle_swarm_is_healthy(swarm):
    for number in swarm.numbers:
        start_recording(swarm, number)
    wait_until(lambda: swarm.node(1)["trouble"] is None, "a peer")
    assert swarm.node(1)["spoken"] is None
    text = status_text(swarm, 1)
    assert ", 3 weights\n  submission: none\n" in text and "reading" not in text, text


def members_get_one_model(swarm):
    model = swarm.average(around(1.5, -2, 0.25), error=0.25)
    check(API["components"]["schemas"]["Model"], model, "model")
    expect_near(model["weights"], [1.5, -2, 0.25], 1e-3)
    assert all(weight * 65536 % 1 == 0 for weight in model["weights"]), model
    assert (model["members"], model["error"], model["converged"]) == (6, 0.25, False)
    node = swarm.node(1)
    check(API["components"]["schemas"]["Node"], node, "node")
    assert node["vector"]["submission"] == "included", node
    later = swarm.average(around(3, 3, 3))
    expect_near(later["weights"], [3, 3, 3], 1e-3)
    assert later["step"] > model["step"] and later["digest"] != model["digest"]
    assert later["error"] is None and swarm.metric(1, "qres_model_error") is None
    assert "from 6 members\n  submission: included\n" in status_text(swarm, 1)


def tiny_weights_survive(swarm):
    model = swarm.average({number: [1e-9, -3e-9, 1e-30] for number in swarm.numbers})
    expect_near(model["weights"], [1e-9, -3e-9, 0], 2**-39)
    assert swarm.metric(1, "qres_model_scale") == 2**24
    assert swarm.metric(1, "qres_model_vanished_weights") == 1


def reports_convergence(swarm):
    listener = Listener(SimpleNamespace(port=swarm.http[1]))
    assert not swarm.average(around(1, 1, 1), error=0.01)["converged"]
    assert swarm.metric(1, "qres_model_converged") == 0
    model = swarm.average(around(1, 1, 1), error=2**-8)
    assert model["converged"] and model["error"] == 2**-8, model
    while (event := listener.next())["kind"] != "converged":
        pass
    listener.close()
    assert event["stream"] == "fleet" and event["text"] in swarm.log(1), event
    hook = swarm.directory / "hook"
    wait_until(lambda: hook.exists() and "converged fleet\n" in hook.read_text(),
               "the hook")
    assert swarm.log(1).count("has converged") == 1
    for name, value in ("converged", 1), ("error", 2**-8), ("contributors", 6):
        assert swarm.metric(1, f"qres_model_{name}") == value, name
    assert swarm.metric(1, "qres_model_step") >= model["step"]


def retries_join_a_submission(swarm):
    before = submissions(swarm, 1)
    vectors = around(2, 2, 2)
    assert swarm.post(1, vectors.pop(1), timeout=0)[0] == 504
    with ThreadPoolExecutor(5) as pool:
        assert {status for status, _ in pool.map(swarm.post, vectors,
                                                 vectors.values())} == {200}
    wait_until(lambda: swarm.node(1)["vector"]["submission"] == "included", "a model")
    status, newer = swarm.post(2, [9, 0, 0])
    assert status == 200, newer
    wait_until(lambda: swarm.get(1, MODEL)["step"] >= newer["step"], "a newer model")
    status, kept = swarm.post(1, around(2, 2, 2)[1], timeout=0)
    assert status == 200 and kept["step"] < newer["step"], kept
    assert submissions(swarm, 1) == before + 1
    # Once the result is delivered, the same weights begin another step.
    status, again = swarm.post(1, around(2, 2, 2)[1])
    assert status == 200 and again["step"] > newer["step"], again
    assert submissions(swarm, 1) == before + 2


def restart_signs_no_second_update(swarm):
    """Two updates of one member in one round would make every peer ban it."""
    for value in 1, 2, 3:
        before = swarm.node(3)["spoken"]
        swarm.post(3, [value, 0, 0], timeout=0)
        wait_until(lambda before=before: swarm.node(3)["spoken"] != before, "an update")
        swarm.kill(3)
        start_recording(swarm, 3)
    expect_near(swarm.average(around(-1, 0, 1))["weights"], [-1, 0, 1], 1e-3)
    for number in swarm.numbers:
        assert swarm.node(number)["banned"] == 0
        assert "banned" not in swarm.log(number)


def outliers_lose_reputation(swarm):
    honest = {number: [1 + number / 64, 1, 1] for number in range(1, 6)}
    outlier = [1 + 3 / 64, 1 + 5.5 / 64, 1]  # clipped to less than half, not ignored

    def is_distrusted():
        swarm.average({**honest, 6: outlier})
        scores = swarm.get(1, "/api/v1/reputation")["reputation"]
        return [each["author"] for each in scores if not each["trusted"]] == [6]

    wait_until(is_distrusted, "distrust")
    shared = swarm.get(1, MODEL)
    local = swarm.get(1, f"{MODEL}?view=local")
    assert 1 < shared["weights"][1] < 1.02, shared
    assert abs(local["weights"][1] - 1) < (shared["weights"][1] - 1) / 2, local
    assert swarm.post(6, outlier)[0] == 200  # it keeps its links
    assert "distrusted" not in swarm.log(1)
    swarm.stop(1)
    path = next(swarm.directory.glob("state1/**/reputation.json"))
    saved = json.loads(path.read_text())
    assert [each["author"] for each in saved["authors"] if not each["trusted"]] == [6]
    start_recording(swarm, 1)
    assert any(each["author"] == 6 and each["points"] < 0.5
               for each in swarm.get(1, "/api/v1/reputation")["reputation"])


def model_survives_a_crash(swarm):
    """A member without peers cannot confirm a model, so it must have saved it."""
    swarm.average(around(7, 8, 9))
    for number in set(swarm.members) - {2}:  # a repeated update would replace the model
        swarm.stop(number)
    wait_until(lambda: not any(peer["linked"] for peer in swarm.node(2)["peers"]),
               "the end of all links")
    model = swarm.get(2, MODEL)
    local = swarm.get(2, f"{MODEL}?view=local")
    expect_near(model["weights"], [7, 8, 9], 0.5)

    def is_saved(slot):
        """The header is written last, after the body has been synced."""
        return any(slot[:4]) and bytes.fromhex(model["digest"]) in slot

    wait_until(lambda: any(is_saved(path.read_bytes())
                           for path in swarm.directory.glob("state2/**/model*")),
               "the saved model")
    swarm.kill(2)
    swarm.start(2)
    assert swarm.get(2, MODEL) == model
    assert swarm.get(2, f"{MODEL}?view=local") == local


def logs_replay(swarm):
    for number in 1, 3:  # these were restarted
        found = replayed.read(replayed.replay(
            BUILD / "qres-sim", swarm.directory / f"node{number}.events"), 0)
        assert found["others"] == 0 and found["nodes"][0]["states"], found


# ---- other kinds of swarm ----------------------------------------------------


def averages_a_sharded_vector(swarm):
    """On a real clock, a member that stalls for one round would lose the whole step."""
    for number in swarm.numbers:
        swarm.start(number, "--record-events", f"node{number}.events")
    centre = [math.sin(index) for index in range(4096)]
    vectors = {number: [value + (number - 3) / 16 for value in centre]
               for number in swarm.numbers}
    waiting = [swarm.send(n, WAIT, body(*vectors[n])) for n in (1, *swarm.numbers)]
    wait_until(lambda: all(submissions(swarm, n) for n in vectors), "the submissions")
    swarm.advance_until(lambda: all(swarm.request(n, MODEL)[0] == 200 for n in vectors),
                        "a model")
    twin, *answers = map(receive, waiting)
    assert twin == answers[0] and submissions(swarm, 1) == 1
    assert all(status == 200 and model["members"] == 5 for status, model in answers)
    for _, model in answers:
        expect_near(model["weights"], centre, 1e-3)
    assert len({swarm.get(number, MODEL)["digest"] for number in swarm.numbers}) == 1
    swarm.stop_all()
    assert replayed.read(replayed.replay(
        BUILD / "qres-sim", swarm.directory / "node5.events"), 0)["others"] == 0


def publishes_q8_8_in_a_storm(swarm):
    swarm.start(1, "--post", "x", "--record-events", "node1.events")
    for number in range(2, 6):
        swarm.start(number)
    value = 1 + 1 / 1024  # which Q8.8 rounds to 1
    vectors = {1: [5 * value - 4], **{number: [1] for number in range(2, 6)}}
    post_rows(swarm, 1, calm_readings(1, 2000))
    assert swarm.node(1)["regime"] == "calm"
    assert swarm.get(1, "/api/v1/genes")["genes"]
    assert swarm.average(vectors)["weights"] == [value]
    draws = random.Random(2)

    def is_in_a_storm():
        post_rows(swarm, 1, [draws.uniform(-80, 120) for _ in range(10)])
        return swarm.node(1)["regime"] == "storm"

    wait_until(is_in_a_storm, "a storm")
    expect_near(swarm.average(vectors)["weights"], [1 + 1 / 256 / 5], 2**-16)
    wait_until(lambda: swarm.node(2)["fleet"]["storm"] == 1, "the census")
    swarm.stop(1)
    assert replayed.check_logs(BUILD, swarm.directory) == 1


def forecast_swarm_refuses_weights(swarm):
    swarm.start(1)
    length = swarm.node(1)["vector"]["length"]
    expect_error(swarm.post(1, [0] * length, timeout=0), 409, "swarm", "forecast swarm")
    assert submissions(swarm, 1) == 0


def serves_the_built_in_model(swarm):
    for number in swarm.numbers:
        swarm.start(number, "--post", "x")
    expect_error(swarm.request(1, MODEL), 404, "model", "no global model", "get")
    expect_error(swarm.post(1, [0] * 8), 409, "swarm", "built-in model")
    for number in swarm.numbers:
        post_rows(swarm, number, calm_readings(number, 500))

    def find_common():
        first, second = swarm.request(1, MODEL), swarm.request(2, MODEL)
        local = swarm.request(1, f"{MODEL}?view=local")[1]
        return (first[0] == 200 and first == second
                and local.get("digest") == first[1]["digest"] and (first[1], local))

    model, local = wait_until(find_common, "equal models")
    check(API["components"]["schemas"]["Model"], model, "model")
    assert model["contributors"] == [1, 2, 3, 4, 5] and any(model["weights"]), model
    assert local["weights"] != model["weights"]
    expect_near(local["weights"], model["weights"], 0.05)
    for _ in range(4):  # the order of the updates changes from round to round
        before = swarm.get(1, MODEL)["round"]
        wait_until(lambda before=before: swarm.node(1)["round"] > before, "a round")
        assert swarm.get(1, MODEL)["contributors"] == [1, 2, 3, 4, 5]
    assert "vector" not in swarm.node(1) and submissions(swarm, 1) is None


def built_in_model_converges(swarm):
    for number in swarm.numbers:
        swarm.start(number, "--post", "x")
        post_rows(swarm, number, [1000 * math.sin(i / 3) for i in range(10000)])
    wait_until(lambda: "has converged" in swarm.log(1), "convergence")
    assert swarm.get(1, MODEL)["converged"]
    assert swarm.metric(1, "qres_model_converged") == 1


def outlasts_idleness(swarm):
    """Longer than the server's timeouts, the warning delay and the swarm's history."""
    for number in swarm.numbers:
        swarm.start(number)
    swarm.average(around(1, 1, 1))
    wait_until(lambda: not swarm.node(1)["speakers"], "the updates to expire")
    vectors = around(2, 2, 2)
    waiting = begin_waiting(swarm, 1, *vectors.pop(1))
    time.sleep(65)
    with ThreadPoolExecutor(5) as pool:
        assert {status for status, _ in pool.map(swarm.post, vectors,
                                                 vectors.values())} == {200}
    assert receive(waiting)[0] == 200
    for word in "warning", "no global model", "isolated":
        assert word not in swarm.log(2), swarm.log(2)


# Name: members, rounds per second (None for a stepped clock), options of
# `qres swarm init`, cases.
GROUPS = {
    "alone": (5, 10, "--vector 3 --norm 10", [
        refuses_privacy, refuses_privacy_at_a_reload, obeys_write_rules,
        rejects_invalid_requests, explains_a_timeout, keeps_one_submission_at_a_time,
        limits_waiting_clients, answers_waiters_when_it_stops, leaves_during_a_reload]),
    "training": (6, 10, "--vector 3 --no-freshness", [
        idle_swarm_is_healthy, members_get_one_model, tiny_weights_survive,
        reports_convergence, retries_join_a_submission, restart_signs_no_second_update,
        outliers_lose_reputation, model_survives_a_crash, logs_replay]),
    "shards": (5, None, "--vector 4096 --no-freshness --round 1",
               [averages_a_sharded_vector]),
    "storm": (5, 5, "--vector 1 --aggregation mean --no-freshness --short-storms",
              [publishes_q8_8_in_a_storm]),
    "forecast": (5, 1, "--forecast", [forecast_swarm_refuses_weights]),
    "built-in": (5, 2, "", [serves_the_built_in_model]),
    "slow-convergence": (5, 8, "", [built_in_model_converges]),
    "slow-idleness": (6, 10, "--vector 3", [outlasts_idleness]),
}


@contextmanager
def group_swarm(nodes, speed, options):
    create = partial(Swarm, speed=speed) if speed else partial(SteppedSwarm, contacts=2)
    with swarm_directory() as directory, create(
            BUILD, directory, nodes, *options.split()) as swarm:
        yield swarm


def main():
    names = [name for name in GROUPS
             if (name.split("-")[0] in sys.argv[2:] or name in sys.argv[2:]
                 if sys.argv[2:] else not name.startswith("slow"))]
    chains = [tap.Chain(partial(group_swarm, *GROUPS[name][:3]), GROUPS[name][3])
              for name in names]
    return tap.run(chains, parallel=len(chains))


if __name__ == "__main__":
    sys.exit(main())

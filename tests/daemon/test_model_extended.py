#!/usr/bin/env python3
"""test_model_extended.py: exact values, abstentions, metrics and evaluations.

Usage: test_model_extended.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import json
import resource
import shutil
import struct
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import swarm_package
from harness import (
    BUILD,
    HANG_LIMIT_S,
    NAMES,
    read_response,
    swarm_directory,
    tap,
    wait_until,
)

swarm_package.prepare_import()

import numpy as np  # noqa: E402
from qres.projection import Projection  # noqa: E402
from training_swarm import RELEASED, TrainingSwarm  # noqa: E402
from vector_swarm import MODEL  # noqa: E402

BINARY = "application/vnd.qres.model"
EXACT = "create", "--bits", "64"
ZEROS = "0" * 64


def post(swarm, number, **fields):
    initial = swarm.ask(number, "/policy")[1]["initial"]
    return swarm.ask(number, "?timeout=0", json.dumps({"initial": initial, **fields}))


def finish(swarm, requests):
    """Repeats each member's request until it has a result."""
    answers = {}

    def poll():
        for number in sorted(requests.keys() - answers.keys()):
            status, answer = post(swarm, number, **requests[number])
            assert status in (200, 504), answer
            if status == 200:
                answers[number] = answer
        return len(answers) == len(requests)

    swarm.advance_until(poll, "a result", 60)
    return answers


def train(swarm, parent, value=1):
    request = {"change": [value] * 3, "parent": parent}
    return finish(swarm, dict.fromkeys(swarm.numbers, request))[1]


def pack(fields, values):
    head = json.dumps(fields).encode()
    return struct.pack("<I", len(head)) + head + values


def ask_binary(swarm, number, suffix, body=None):
    """Returns the status, the JSON object and the bytes of the values."""
    response = read_response(swarm.send(number, MODEL + suffix, body, Accept=BINARY,
                                        **{"Content-Type": BINARY}))
    if response.type != BINARY:
        return response.status, response.json(), None
    end = 4 + struct.unpack_from("<I", response.body)[0]
    return response.status, json.loads(response.body[4:end]), response.body[end:]


def results_are_exact_and_stored(directory):
    with TrainingSwarm(BUILD, directory, 3, *EXACT) as swarm:
        swarm.connect(swarm.numbers)
        policy = swarm.ask(1, "/policy")[1]
        assert policy["bits"] == 64 and policy["extended"] and policy["binary"]
        first = finish(swarm, dict.fromkeys(swarm.numbers, {
            "evaluation": True, "parent": ZEROS, "metrics": {"start": 3}}))[1]
        assert (first["applied_steps"], first["digest"]) == (0, ZEROS)
        assert first["evaluation"]["metrics"] == {"start": 3}
        assert swarm.ask(1, "")[0] == 404 and swarm.history(1) == []

        tiny = 2.0**-70
        model = finish(swarm, {
            1: {"change": [tiny, 4, -8], "examples": 1, "metrics": {"f1": 1, "a": 0.1}},
            2: {"change": [5 * tiny, 0, 8], "examples": 3, "metrics": {"f1": 0.5}},
            3: {"abstain": True}})[3]
        assert model["exact_coefficients"] == [4 * tiny, 1, 4]
        assert model["coefficients"] == [0, 1 << policy["fraction_bits"],
                                         4 << policy["fraction_bits"]]
        assert (model["contributors"], model["abstained"]) == ([1, 2], [3])
        assert model["metrics"] == {"f1": 0.625, "a": 0.1}

        common = {"evaluation": True, "parent": model["digest"]}
        finish(swarm, {1: {**common, "loss": 1, "metrics": {"top": 1, "old": 7}},
                       2: {**common, "loss": 2, "metrics": {"top": 0}}, 3: common})
        second = finish(swarm, {1: {**common, "metrics": {"top": 0.25}}, 3: common,
                                2: {**common, "metrics": {"top": 0.25}}})[2]
        model["evaluation"] = {"members": 2, "contributors": [1, 2], "loss": 1.5,
                               "metrics": {"top": 0.25, "old": 7}}
        assert second["evaluation"] == model["evaluation"], second
        swarm.pass_steps(1)
        swarm.kill(1)
        swarm.connect([1])
        assert swarm.ask(1, "")[1] == swarm.ask(2, "")[1] == model

        large = train(swarm, model["digest"], 1e12)
        assert "coefficients" not in large and large["evaluation"] is None
        assert large["exact_coefficients"] == [1e12, 1e12 + 1, 1e12 + 4]
        swarm.pass_steps(1)
        assert swarm.ask(1, "?applied_steps=1")[1] == model
        _, head, values = ask_binary(swarm, 1, "?applied_steps=1")
        assert head["evaluation"] == model["evaluation"] and "coefficients" not in head
        assert values == struct.pack("<3d", 4 * tiny, 1, 4)
        assert [each["discarded"] for each in swarm.history(1)] == [False, False]
        for source in ("--url", swarm.url(2)), ("--state", "state1"):
            text = swarm.qres("swarm", "history", *source)
            assert "1-2  abstained: 3\n" in text and "f1 0.625" in text, text
            assert "evaluation:  loss 1.5" in text and "by 1-2\n" in text, text


def retries_respect_the_kind(directory):
    with TrainingSwarm(BUILD, directory, 3, *EXACT) as swarm:
        swarm.connect(swarm.numbers)
        parent = train(swarm, ZEROS)["digest"]
        change = {"change": [4] * 3, "parent": parent}
        evaluation = {"evaluation": True, "parent": parent, "metrics": {"m": 2}}

        # The evaluation lists member 3, whose record is from before it.
        assert post(swarm, 3, **change)[0] == 504
        record, = directory.glob("state3/swarm/*/submission")
        content = record.read_bytes()
        answer = finish(swarm, {1: evaluation, 2: evaluation})[1]
        assert answer["evaluation"]["contributors"] == [1, 2]
        swarm.pass_steps(1)
        swarm.kill(3)
        record.write_bytes(content)
        swarm.start(3)
        swarm.kill(1)
        swarm.connect([1])
        assert finish(swarm, {1: evaluation})[1] == answer

        assert post(swarm, 3, **change)[0] == 504
        swarm.pass_steps(1)
        abstention = {"abstain": True, "parent": parent}
        model = finish(swarm, {3: change, 1: abstention, 2: abstention})[3]
        assert (model["applied_steps"], model["exact_coefficients"]) == (2, [5] * 3)
        swarm.pass_steps(1)
        for number, request in (1, abstention), (3, change):
            swarm.kill(number)
            swarm.connect([number])
            assert finish(swarm, {number: request})[number] == model
        status, answer = post(swarm, 2, **evaluation)
        assert (status, answer["code"]) == (409, "consumed"), answer
        assert swarm.ask(2, "/policy")[1]["applied_steps"] == 2


def an_outdated_change_is_refused(directory):
    with TrainingSwarm(BUILD, directory, 2, *EXACT) as swarm:
        swarm.connect(swarm.numbers)
        digests = [ZEROS]
        for _ in range(9):
            answers = finish(swarm, {1: {"abstain": True, "parent": digests[-1]},
                                     2: {"change": [1] * 3, "parent": digests[-1]}})
            digests.append(answers[2]["digest"])
        for parent in digests[0], digests[1], "ab" * 32:
            status, answer = post(swarm, 1, change=[100] * 3, parent=parent)
            assert (status, answer["code"]) == (409, "consumed"), answer
            assert "8 applied steps" in answer["message"]
        status, answer = post(swarm, 2, change=[100] * 3, parent=digests[7])
        assert status == 409 and "has already counted" in answer["message"], answer
        model = finish(swarm, {1: {"change": [2] * 3, "parent": digests[2]},
                               2: {"change": [2] * 3, "parent": digests[9]}})[1]
        assert model["exact_coefficients"] == [11] * 3


def a_late_change_is_dropped_and_its_member_awaited_again(directory):
    with TrainingSwarm(BUILD, directory, 3, *EXACT, "--deadline", "100") as swarm:
        swarm.connect(swarm.numbers)
        swarm.ask(3, "/trainer?state=supervised", "{}")
        first = finish(swarm, dict.fromkeys((1, 2), {"change": [1] * 3}))[1]
        swarm.pass_steps(1)
        status, answer = post(swarm, 3, change=[100] * 3, parent=ZEROS)
        assert status == 409 and "missed the deadline" in answer["message"], answer
        change = {"change": [2] * 3, "parent": first["digest"]}
        for number in 1, 2:
            post(swarm, number, **change)
        swarm.pass_steps(3)
        model = finish(swarm, {3: change})[3]
        assert (model["members"], model["exact_coefficients"]) == (3, [3] * 3), model


def a_private_recorder_reports_no_values(directory):
    with TrainingSwarm(BUILD, directory, 2, *EXACT) as swarm:
        swarm.start(1, "--privacy", "10")
        swarm.connect([2])
        evaluation = {"evaluation": True, "parent": ZEROS}
        answer = finish(swarm, {
            1: {**evaluation, "loss": 9, "metrics": {"secret": 1}},
            2: {**evaluation, "loss": 1, "metrics": {"open": 2}}})[1]
        assert answer["evaluation"] == {"members": 1, "contributors": [2], "loss": 1,
                                        "metrics": {"open": 2}}
        assert "do not leave" in answer["notice"]
        model = finish(swarm, dict.fromkeys(swarm.numbers, {"abstain": True}))[1]
        assert (model["contributors"], model["abstained"]) == ([1], [2])
        assert any(model["exact_coefficients"]) and "noise" in model["notice"]
        model = finish(swarm, {1: {"change": [0] * 3, "metrics": {"secret": 1}},
                               2: {"abstain": True}})[1]
        assert model["metrics"] == {} and "do not leave" in model["notice"]


def invalid_requests_name_the_remedy(directory):
    with TrainingSwarm(BUILD, directory, 2, *EXACT) as swarm:
        swarm.start(1)
        policy = swarm.ask(1, "/policy")[1]
        many = {f"m{i}": i for i in range(policy["metrics_max"] + 1)}
        for fields, text in (
                ({"abstain": True, "change": [0] * 3}, "has no change"),
                ({"abstain": True, "evaluation": True}, "only one"),
                ({"abstain": 1}, "true or false"),
                ({"abstain": False}, "expected an object"),
                ({"abstain": True, "metrics": {"a": 1}}, "has no metrics"),
                ({"evaluation": True, "metrics": [1]}, "expected an object"),
                ({"evaluation": True, "metrics": {"a": "1"}}, "finite number"),
                ({"evaluation": True, "metrics": {"a" * 25: 1}}, "1 to 24"),
                ({"evaluation": True, "metrics": {"\u00e9": 1}}, "ASCII"),
                ({"evaluation": True, "metrics": many}, "too many metrics")):
            status, answer = post(swarm, 1, **fields)
            assert (status, answer["code"]) == (400, "body"), (fields, answer)
            assert text in answer["message"], (fields, answer)
        head = {"initial": policy["initial"]}
        for body, text in ((b"\xff\xff\xff\xff{}", "32-bit length"),
                           (pack({}, bytes(24)), '"initial"'),
                           (pack(head, bytes(23)), "23 bytes follow"),
                           (pack(head, bytes(32)), "expected 3"),
                           (pack(head, b"\xff" * 24), "not finite"),
                           (pack({**head, "change": [0] * 3}, b""), "remove them")):
            status, answer, _ = ask_binary(swarm, 1, "?timeout=0", body)
            assert status == 400 and text in answer["message"], answer
        assert post(swarm, 1, evaluation=True, metrics={})[0] == 504


def a_released_swarm_has_the_binary_form(directory):
    with TrainingSwarm(BUILD, directory, 4, *RELEASED) as swarm:
        swarm.connect(swarm.numbers)
        policy = swarm.ask(1, "/policy")[1]
        assert (policy["extended"], policy["metrics_max"]) == (False, 0)
        for kind in "abstain", "evaluation":
            assert "cannot abstain" in post(swarm, 1, **{kind: True})[1]["message"]
        body = pack({"initial": policy["initial"], "metrics": {"a": 1}},
                    struct.pack("<3i", *[1 << policy["fraction_bits"] - 2] * 3))
        assert ask_binary(swarm, 1, "?timeout=0", body)[0] == 504
        model = swarm.apply([2, 3, 4], 0.25)
        swarm.pass_steps(1)
        _, head, values = ask_binary(swarm, 1, "?timeout=0", body)
        assert head["contributors"] == [1, 2, 3, 4] and head["metrics"] == {}
        assert "metrics are ignored" in head["notice"]
        assert list(struct.unpack("<3i", values)) == model["coefficients"]
        swarm.pass_steps(1)
        files = list(directory.glob("state1/swarm/*/history/*"))
        assert [each.read_bytes()[:4] for each in files] == [b"QRH1"]


def save_models(directory):
    """Returns initial and trained weights of three types."""
    random = np.random.default_rng(105)
    initial = {"a": random.normal(size=(30, 20)).astype(np.float32),
               "b": random.normal(size=401) * 10.0**random.integers(-9, 9, 401),
               "c": random.normal(size=100).astype(np.float16)}
    trained = {name: array * array.dtype.type(1.3) for name, array in initial.items()}
    np.savez(directory / "mixed.npz", **initial)
    np.savez(directory / "trained.npz", **trained)
    return [*initial.values()], [*trained.values()]


def start_average(directory, url, output, *options):
    return subprocess.Popen(
        [BUILD / "qres", "swarm", "average", "--url", url, "--model", "mixed.npz",
         "--base", "mixed.npz", "-o", output, *options],
        cwd=directory, stderr=subprocess.PIPE, text=True)


def check_outputs(policy, initial, trained, *paths):
    projection = Projection(bytes.fromhex(policy["seed"]), policy["weights"],
                            policy["coefficients"], policy["gain"])
    expected = projection.rebuild(initial, projection.project_exactly(trained, initial))
    for path in paths:
        with np.load(path) as found:
            assert [found[name].tobytes() for name in "abc"] == [
                array.tobytes() for array in expected]


def serve_echo(policy):
    """Starts a mock recorder whose global model is the submitted change."""

    class Echo(BaseHTTPRequestHandler):
        def do_GET(self):
            status, body = ((200, policy) if self.path.endswith("/policy")
                            else (404, {"code": "model", "message": "no model"}))
            self.wfile.write(f"HTTP/1.0 {status} -\r\n\r\n{json.dumps(body)}".encode())

        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(
                f"HTTP/1.0 200 OK\r\nContent-Type: {BINARY}\r\n\r\n".encode() +
                pack({"digest": ZEROS}, body[-8 * policy["coefficients"]:]))

    server = HTTPServer(("127.0.0.1", 0), Echo)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def the_command_equals_python(directory):
    files = directory.parent
    initial, trained = save_models(files)
    with TrainingSwarm(BUILD, directory, 2, *EXACT, "--model", "../mixed.npz") as swarm:
        swarm.connect(swarm.numbers)
        runs = [start_average(files, swarm.url(1), "out1.npz", "trained.npz",
                              "--metric", "a=0.5", "--metric", "b=c=-2"),
                start_average(files, swarm.url(2), "out2.npz", "--abstain")]
        wait_until(lambda: all(swarm.node(number)["vector"]["submission"] != "none"
                               for number in swarm.numbers), "both submissions")
        swarm.advance_until(lambda: swarm.history(1) and swarm.history(2), "a model")
        for run in runs:
            errors = run.communicate(timeout=HANG_LIMIT_S)[1]
            assert run.returncode == 0 and "a 0.5, b=c -2, digest" in errors, errors
        swarm.pass_steps(1)
        swarm.qres("swarm", "model", "--state", "state1", "--model", "../mixed.npz",
                   "-o", "../out3.npz")
        policy = swarm.ask(1, "/policy")[1]
        check_outputs(policy, initial, trained, *(files / f"out{i}.npz" for i in "123"))
        for options in ["--abstain", "trained.npz"], ["--metric", "a"]:
            assert swarm.run("qres", "swarm", "average", *options).returncode == 2

    # A real swarm shares coefficients only in steps of hours, or with a huge model.
    policy.update(coefficients=300, gain=3.5)
    with serve_echo(policy) as server:
        run = start_average(files, f"127.0.0.1:{server.server_port}", "shared.npz",
                            "trained.npz")
        errors = run.communicate(timeout=HANG_LIMIT_S)[1]
        server.shutdown()
    assert run.returncode == 0, errors
    check_outputs(policy, initial, trained, files / "shared.npz")


def equal_requests_can_be_new_submissions(directory):
    with TrainingSwarm(BUILD, directory, 2, *EXACT) as swarm:
        swarm.connect(swarm.numbers)
        change = {"change": [1] * 3, "parent": ZEROS}
        post(swarm, 1, **change)  # whose result is never collected
        parent = finish(swarm, {2: change})[2]["digest"]
        swarm.pass_steps(1)
        model = train(swarm, parent)
        assert model["applied_steps"] == 2 and model["members"] == 2, model
        silent = {"evaluation": True, "parent": model["digest"]}
        for name in "ab":
            answer = finish(swarm, {1: {**silent, "metrics": {name: 1}}, 2: silent})[2]
        assert answer["evaluation"]["metrics"] == {"a": 1, "b": 1}, answer


def an_untrusted_loss_requires_a_quorum(directory):
    with TrainingSwarm(BUILD, directory, 4, *EXACT, "--untrusted") as swarm:
        swarm.connect(swarm.numbers)
        change = {"change": [1] * 3}
        model = finish(swarm, {1: {**change, "loss": 1e30}, 2: {**change, "loss": 1},
                               3: change, 4: {"abstain": True}})[2]
        assert model["loss"] is None and "notice" not in model, model


def an_evaluation_that_discards_a_model_is_reported(directory):
    with TrainingSwarm(BUILD, directory, 4, *EXACT, "--untrusted") as swarm:
        swarm.connect(swarm.numbers)
        first = train(swarm, ZEROS)["digest"]
        swarm.pass_steps(2)
        for n in 1, 2, 3:
            shutil.copytree(directory / f"state{n}", directory / f"backup{n}",
                            ignore=shutil.ignore_patterns("run"))
        lost = train(swarm, first, 2)["digest"]
        swarm.pass_steps(2)
        for n in swarm.numbers:
            swarm.kill(n)
        for n in 1, 2, 3:
            shutil.rmtree(directory / f"state{n}")
            (directory / f"backup{n}").rename(directory / f"state{n}")
        swarm.connect([1, 2, 3])
        swarm.pass_steps(4)
        for loss in 1, 2, 3:
            finish(swarm, dict.fromkeys(
                (1, 2, 3), {"evaluation": True, "parent": first, "loss": loss}))
        swarm.connect([4])
        swarm.pass_steps(6)
        second = train(swarm, first, 3)["digest"]
        swarm.terminate(4)
        assert swarm.log(4).count("discarded the model") == 1, swarm.log(4)
        swarm.connect([4])
        assert [(each["digest"], each["discarded"]) for each in swarm.history(4)] == [
            (lost, True), (first, False), (second, False)]


def early_votes_require_a_saved_model(directory):
    with TrainingSwarm(BUILD, directory, 2, *EXACT, "--early-steps") as swarm:
        swarm.connect(swarm.numbers)
        train(swarm, ZEROS)
        swarm.pass_steps(1)
        for member in swarm.members.values():  # room for a vote, but not for a model
            resource.prlimit(member.pid, resource.RLIMIT_FSIZE, (450, 450))
        for value in range(5):
            for number in swarm.numbers:
                post(swarm, number, change=[value] * 3)
            swarm.pass_steps(1)
        assert swarm.ask(1, "")[1]["applied_steps"] <= 2


CASES = [
    equal_requests_can_be_new_submissions,
    an_untrusted_loss_requires_a_quorum,
    an_evaluation_that_discards_a_model_is_reported,
    early_votes_require_a_saved_model,
    results_are_exact_and_stored,
    retries_respect_the_kind,
    an_outdated_change_is_refused,
    a_late_change_is_dropped_and_its_member_awaited_again,
    a_private_recorder_reports_no_values,
    invalid_requests_name_the_remedy,
    a_released_swarm_has_the_binary_form,
    the_command_equals_python,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory))

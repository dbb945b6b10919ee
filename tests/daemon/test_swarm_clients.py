#!/usr/bin/env python3
"""test_swarm_clients.py: qres.Swarm, `qres swarm average` and `qres swarm model`.

Usage: test_swarm_clients.py BUILD. Prints TAP. The clients talk to a real swarm, and to
a scripted server for responses that a recorder does not give on demand.
"""

from __future__ import annotations

import json
import socket
import subprocess
import sys
import threading
from collections import OrderedDict
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.server import HTTPServer

import swarm_package
from harness import BUILD, HANG_LIMIT_S, NAMES, free_ports, run_program, tap, wait_until
from scripted_recorder import POLICY, RecorderHandler
from swarm_package import raises
from vector_swarm import MODEL, Swarm

WORK = swarm_package.prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402

TOKEN = "0123456789abcdef"
FIELDS = {"swarm": "s", "step": 3, "round": 19, "members": 5,
          "contributors": [1, 2, 3, 4, 5], "digest": "ab" * 32, "error": None,
          "converged": False, "estimate": False}
GOSSIP = {**POLICY, "protocol": "gossip", "projection": "none", "binary": False}


def response(status: int, content: object) -> bytes:
    body = json.dumps(content).encode()
    return b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)


class Handler(RecorderHandler):
    """Sends the scripted responses, and then echoes the weights as a model."""

    def do_GET(self) -> None:
        self.wfile.write(server.policy_response)

    def do_POST(self) -> None:
        body = self.read_submission()
        server.requests.append((self.path, body))
        self.wfile.write(server.script.pop(0) if server.script else
                         response(200, {**FIELDS, "weights": body["weights"]}))


server = HTTPServer(("127.0.0.1", 0), Handler)
SCRIPTED = f"http://127.0.0.1:{server.server_port}"


def script(*responses: bytes, policy: bytes = b"") -> None:
    server.script, server.requests = list(responses), []
    server.policy_response = policy or response(200, GOSSIP)


def command(url: str, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
    return run_program("qres", "swarm", *words, "--url", url, input=text, cwd=WORK)


def fails(done: subprocess.CompletedProcess[str], code: int, message: str) -> None:
    assert (done.returncode, done.stdout) == (code, "") and message in done.stderr, done


def python_keeps_the_structure(_: Swarm) -> None:
    grid = np.arange(6.0).reshape(2, 3) / 7
    state = OrderedDict(b=grid.astype("f4").T, a=[np.float16(0.5), (np.ones(()),)],
                        count=np.array(2**62 + 1), mask=grid > 0.5, frozen=True)
    for weights in ([0.1, -2.5], grid, grid.astype(">f4"), np.asfortranarray(grid),
                    [grid, np.zeros((0, 2)), grid[0].astype(np.float16)], state):
        script()
        client = qres.Swarm(SCRIPTED)
        result = client.average(weights, error=np.float32(0.25))
        assert result is not weights and repr(result) == repr(weights), result
        assert repr(client.last.weights_like(weights)) == repr(weights)
    sent = [0.5, 1, *state["b"].ravel().tolist()]  # sorted keys, row-major
    assert server.requests == [(MODEL, {"weights": sent, "error": 0.25})]
    assert (client.last.step, client.last.members) == (3, 5)
    raises(ValueError, "has 1 weights", client.last.weights_like, [1])


def python_rejects_bad_arguments(_: Swarm) -> None:
    script()
    average = qres.Swarm(SCRIPTED).average
    for weights, message in (
            ([1, float("nan")], "weights[1] is nan"),
            ([10 ** 400], "weights[0] is inf"),
            ({"w": np.array([[0, -np.inf]])}, "weights['w'][0, 1] is -inf"),
            (np.ma.masked_equal([1.0, 2.0], 2), "weights[1] is nan"),
            ({"n": np.array(3)}, "integer arrays stay local"),
            ({"n": np.array(3j)}, "weights['n'] has dtype complex128"),
            (["1"], "has type str"), (None, "has type NoneType"),
            ([], "got 0 weights"), (np.zeros(8193), "got 8193 weights")):
        raises(ValueError, message, average, weights)
    raises(ValueError, "invalid error", average, [1], error=-1)
    raises(ValueError, "invalid timeout", average, [1], timeout=float("nan"))
    raises(ValueError, "invalid token", qres.Swarm, SCRIPTED, token="a\nb")
    for token in WORK / "token", TOKEN.encode():
        raises(ValueError, "token has type", qres.Swarm, SCRIPTED, token=token)
    raises(ValueError, "invalid url 7380", qres.Swarm, 7380)
    for url in SCRIPTED.replace("http", "ftp"), SCRIPTED + "x", SCRIPTED + "?a", "":
        raises(ValueError, "invalid url", qres.Swarm, url)
    assert server.requests == []


def command_reads_all_formats(_: Swarm) -> None:
    values = [0.1, -2.0, 3e-9, 4.0]
    for text in ("0.1 -2 3e-9 4", "0.1,-2\r\n3e-9, 4,\r\n", "\ufeff0.1\t-2\t3e-9\t+4\n",
                 "0.1;-2;3e-9;4\n", "weight\n0.1\n-2\n3e-9\n4\n", json.dumps(values),
                 "[[0.1, -2], [3e-9, 4]]", json.dumps({**FIELDS, "weights": values})):
        script()
        done = command(SCRIPTED, "average", "--error", "0.5", text=text)
        assert server.requests == [(MODEL, {"weights": values, "error": 0.5})], done
        assert list(map(float, done.stdout.split())) == values, done
        assert done.stderr.startswith("global model of step 3 from 5 members"), done
    wide = np.random.RandomState(1).normal(size=(64, 128))
    np.save(WORK / "single.npy", wide.astype(np.float32))
    np.save(WORK / "fortran.npy", np.asfortranarray(wide))
    np.savetxt(WORK / "line.csv", wide.reshape(1, -1), delimiter=",")
    for name, array in (("single.npy", wide.astype(np.float32)), ("fortran.npy", wide),
                        ("line.csv", wide)):
        done = command(SCRIPTED, "average", name, "--json")
        assert done.returncode == 0, done.stderr
        assert json.loads(done.stdout)["weights"] == array.ravel().tolist(), name


def command_rejects_bad_input(_: Swarm) -> None:
    script()
    for text, message in (
            ("", "found 0 numbers"), ("[]", "found 0 numbers"),
            ("1 " * 8193, "found 8193 numbers"), ("1,,2", "value 2 is missing"),
            ("1 nan", "value 2 is missing"), ("1 2 1e999", "value 3 is infinite"),
            ("1\n2\nx\n", "value 3 is missing"), ('1 "2', "value 2 is missing"),
            ("[1, null]", "value 2 is missing"), ("[1, 2", "brackets"),
            ("#REF!,2\n3,4\n", "value 1 is missing"), ("1 2\0 3", ""),
            ('{"w": [1]}', 'key "weights"'),
            ('{"weights": [1]}\n{"weights": [2]}', "one complete JSON object")):
        fails(command(SCRIPTED, "average", text=text), 4, message)
    (WORK / "public").write_text(TOKEN)
    (WORK / "public").chmod(0o644)
    (WORK / "spaced").touch(0o600)
    (WORK / "spaced").write_text("two words\n")
    for words, code, message in (
            ("average absent", 3, "absent: cannot open"),
            ("average --timeout -1", 2, "invalid --timeout value '-1'"),
            ("average --error nan", 2, "invalid --error value 'nan'"),
            ("average --local", 2, "--local does not apply to average"),
            ("model --vector 3", 2, "--vector does not apply to model"),
            ("model 7", 2, "unexpected argument '7'"),
            ("model --token-file absent", 3, "absent: cannot read"),
            ("model --token-file public", 3, "chmod 600"),
            ("model --token-file spaced", 4, "invalid token")):
        fails(command(SCRIPTED, *words.split(), text="1"), code, message)
    for url in SCRIPTED.replace("http", "https"), SCRIPTED + "/api", SCRIPTED + "x":
        fails(command(url, "average", text="1"), 2, "invalid --url")
    assert server.requests == []


def clients_repeat_only_temporary_failures(_: Swarm) -> None:
    busy = response(503, {"code": "stopping", "message": "restarting"})
    failures = (b"", busy, response(200, {**FIELDS, "weights": [9]})[:-9])
    script(*failures)
    assert qres.Swarm(SCRIPTED).average([1.5]) == [1.5] and len(server.requests) == 4
    script(*failures)
    assert command(SCRIPTED, "average", text="1.5").stdout == "1.5\n"
    script(busy, busy)
    raises(TimeoutError, "restarting", qres.Swarm(SCRIPTED, timeout=0).average, [1])
    fails(command(SCRIPTED, "average", "--timeout", "0", text="1"), 3, "restarting")
    # Python recognises some of these servers by the policy, and submits nothing.
    for other, submissions in (
            (b"SSH-2.0\r\n", 1), (response(200, "page"), 1), (response(302, {}), 2),
            (response(404, {"code": "path", "message": "no such path"}), 1),
            (response(200, {**FIELDS, "weights": ["x"]}), 2)):
        script(other, other, policy=other)
        raises(ConnectionError, "qresd", qres.Swarm(SCRIPTED).average, [1])
        fails(command(SCRIPTED, "average", text="1"), 3, "qresd")
        assert len(server.requests) == submissions
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"127.0.0.1:{closed.getsockname()[1]}"
        raises(ConnectionError, "refused", qres.Swarm(url).average, [1])
        fails(command(url, "model"), 3, "refused")


def recorder_errors_reach_the_user(swarm: Swarm) -> None:
    (WORK / "token").touch(0o600)
    (WORK / "token").write_text(TOKEN + "\n")
    swarm.start(1, "--token-file", str(WORK / "token"))
    url = f"http://localhost:{swarm.http[1]}/"
    client = qres.Swarm(url, token=TOKEN + "\n")
    assert client.model() is None and client.local_view() is None
    raises(PermissionError, "missing token", qres.Swarm(url).average, np.ones(8192) / 3)
    raises(PermissionError, "wrong token", qres.Swarm(url, token="x").model)
    raises(ValueError, "3", client.average, [1, 2])
    raises(ValueError, "norm", client.average, [10, 10, 10])
    raises(TimeoutError, "no global model", client.average, [1, 2, 3], timeout=0.1)
    assert client.last is None
    token = ("--token-file", "token")
    fails(command(url, "average", text="0.123456789 " * 8192), 3, "missing token")
    fails(command(url, "model", *token), 1, "no global model")
    fails(command(url, "average", *token, text="1 2"), 4, "3")
    fails(command(url, "average", *token, text="10 10 10"), 4, "norm")
    fails(command(url, "average", *token, "--timeout", "0.1", text="1 2 3"), 1,
          "no global model")
    swarm.stop(1)


def clients_survive_a_restart(swarm: Swarm) -> None:
    """Members 1 and 2 are killed while their clients wait for the other three."""
    ports = dict(zip(swarm.numbers, free_ports(len(swarm.numbers))))
    urls = {number: f"http://127.0.0.1:{port}" for number, port in ports.items()}

    def start(number: int) -> None:
        swarm.start(number, port=ports[number])

    def has_published(number: int) -> bool:
        return swarm.node(number)["vector"]["submission"] == "published"

    clients = {n: qres.Swarm(url, timeout=HANG_LIMIT_S) for n, url in urls.items()}
    with ThreadPoolExecutor(len(urls)) as pool:
        start(1)
        start(2)
        first = pool.submit(clients[1].average, np.array([1, 2, 3], dtype=np.float32))
        second = pool.submit(command, urls[2], "average", "--json", text="1 2 3")
        for number in 1, 2:
            wait_until(lambda number=number: has_published(number), "the submission")
        for number in 1, 2:
            swarm.kill(number)
        for number in swarm.numbers:
            start(number)
        others = [pool.submit(clients[n].average, [1, 2, 3]) for n in (3, 4, 5)]
        assert first.result().dtype == np.float32
        assert first.result().tolist() == [1, 2, 3]
        assert json.loads(second.result().stdout)["weights"] == [1, 2, 3]
        assert all(other.result() == [1, 2, 3] for other in others)
    for model in clients[3].model(), clients[3].local_view():
        assert model.contributors == (1, 2, 3, 4, 5) and model.swarm == "fleet"
        assert model.weights.tolist() == [1, 2, 3]
    for words in (), ("--local",):
        done = command(urls[3], "model", "--quiet", *words)
        assert (done.stdout, done.stderr) == ("1\n2\n3\n", ""), done


@contextmanager
def fixture():
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with Swarm(BUILD, WORK / "swarm", 5, "--vector", "3", "--norm", "10") as swarm:
        yield swarm


CASES = (python_keeps_the_structure, python_rejects_bad_arguments,
         command_reads_all_formats, command_rejects_bad_input,
         clients_repeat_only_temporary_failures, recorder_errors_reach_the_user,
         clients_survive_a_restart)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=fixture, dependent=True))

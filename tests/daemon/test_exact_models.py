#!/usr/bin/env python3
"""test_exact_models.py: qres.Swarm packs the models of spec/exact_steps.md 2.

Usage: test_exact_models.py BUILD [CASE...]. Prints TAP. A scripted server compares the
client's bytes with those of the reference.
"""

from __future__ import annotations

import json
import struct
import sys
import threading
import tracemalloc
import warnings
import zipfile
from contextlib import contextmanager
from fractions import Fraction
from http.server import HTTPServer

import swarm_package
from harness import NAMES, tap
from scripted_recorder import BINARY, POLICY, RecorderHandler
from swarm_package import ROOT, raises

WORK = swarm_package.prepare_import()
sys.path.insert(0, str(ROOT / "spec" / "reference"))

import exact_steps as reference  # noqa: E402
import numpy as np  # noqa: E402
import qres  # noqa: E402
from qres.weights import convert, write_array  # noqa: E402

PATH = WORK / "initial.npz"
RANDOM = np.random.RandomState(1)


class Handler(RecorderHandler):
    """A recorder whose next model is `server.reply`, or else the submitted one."""

    def do_GET(self) -> None:
        if self.path.endswith("/policy"):
            return self.respond(200, self.server.policy)
        self.respond(404, {"code": "model", "message": "no model"})

    def do_POST(self) -> None:
        server = self.server
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path.endswith("/start"):
            return self.respond(200, {})
        is_binary = self.headers["Content-Type"] == BINARY
        server.sent = memoryview(content)[
            4 + int.from_bytes(content[:4], "little") if is_binary else len(content):]
        values = server.sent[:server.size] if server.reply is None else server.reply
        head = json.dumps({
            "swarm": "s", "step": 1, "round": 1, "members": 1, "contributors": [1],
            "digest": "ab" * 32, "error": None, "converged": False,
            "estimate": False}).encode()
        self.wfile.write(
            f"HTTP/1.1 200 OK\r\nContent-Length: {4 + len(head) + len(values)}\r\n\r\n"
            .encode() + struct.pack("<I", len(head)) + head)
        self.wfile.write(values)


@contextmanager
def scripted(model: bytes):
    with HTTPServer(("127.0.0.1", 0), Handler) as server, warnings.catch_warnings():
        warnings.simplefilter("error")
        weights = sum(struct.unpack_from("<5I", model, 32))
        server.policy = {
            **POLICY, "projection": "arrays", "extended": True, "bits": 0,
            "weights": weights, "coefficients": weights,
            "initial": reference.identify(model).hex()}
        server.size, server.reply = len(model), None
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server, qres.Swarm(f"127.0.0.1:{server.server_port}")
        finally:
            server.shutdown()


def describe(array, role: bytes = b"T") -> reference.Array:
    bits = array.astype(array.dtype.newbyteorder("<")).ravel()
    return reference.Array(role, array.dtype.kind.encode(), array.itemsize, array.shape,
                           bits.view(f"<u{array.itemsize}").tolist())


def model_of(*arrays) -> bytes:
    return reference.make_model([describe(array) for array in arrays])


def plain(weights) -> dict:
    return {name: (np.asarray(value).dtype.name, np.asarray(value).tolist())
            for name, value in weights.items()}


def every_type_matches_the_reference() -> None:
    model = {"a": RANDOM.randn(3, 2).astype(">f4").T, "b": np.array(-0.0),
             "c": RANDOM.randn(3).astype("f2"), "d": np.zeros((0, 2), "f4"),
             "e.running_var": RANDOM.randn(8)[::2],
             **{f"i{n}": np.array([np.iinfo(kind).min, 1, np.iinfo(kind).max], kind)
                for n, kind in enumerate("bhiqBHIQ")}}
    frozen = {"j": np.arange(3, dtype="u2"), "k": np.array(0.5, "f4")}
    local = {"l": np.ones(2), "m": np.arange(2), "n": np.ones(2, bool), "o": 7}
    whole = {**model, **frozen, **local}
    qres.save_weights(PATH, whole, frozen=list(frozen), local=["l", "m"], replace=True)
    expected = reference.make_model([*map(describe, model.values()),
                                     *(describe(a, b"F") for a in frozen.values())])
    with scripted(expected) as (server, client):
        weights = client.start(qres.load_weights(PATH, whole))
        assert plain(weights) == plain(whole)
        server.reply = b""
        assert plain(client.abstain(weights)) == plain(whole)
        assert server.sent == expected
        server.reply = None
        for name in "jklmo":
            weights[name] += 1
        for copies in 2, 1:
            result = client.average(weights)
            assert server.sent == expected * copies
            assert plain(result) == plain({**weights, **frozen})
        client.abstain(result)
        assert not server.sent
        assert "weights" not in vars(client.last)
        assert client.last.weights[-4:].tolist() == [0, 1, 2, 0.5]
        for server.reply in expected[:-1], expected + b"0", b"0" + expected[1:]:
            raises(ConnectionError, "unexpected response", client.average, weights)
        raises(ValueError, "not the initial weights", client.start, whole)


def wider_types_are_rounded_and_overflow_is_refused() -> None:
    initial = {"half": np.zeros(2, "f2"), "n": np.array(0), "small": np.zeros(2, "u1")}
    np.savez(PATH, **initial)
    with scripted(model_of(*initial.values())) as (server, client):
        like = {"half": np.ones(2), "n": 5, "small": np.ones(2, "i8")}
        assert plain(client.start(qres.load_weights(PATH, like))) == plain(
            {"half": np.zeros(2), "n": 0, "small": np.zeros(2, "i8")})
        trained = {"half": np.array([1 + 2**-11 + 2**-40, 1e-9]), "n": np.int64(3),
                   "small": np.array([2.5, 254.6])}
        assert plain(client.average(trained)) == plain({
            "half": np.array([1 + 2**-10, 0]), "n": 3, "small": np.array([2.0, 255])})
        for name, value, message in (
                ("half", [0, 7e4], "['half'][1] is 70000.0: expected a finite number "
                                   "in the range of float16"),
                ("half", [np.nan, 0], "['half'][0] is nan"),
                ("half", [1, -np.inf], "['half'][1] is -inf"),
                ("small", [-1, 0], "['small'][0] is -1"),
                ("n", 2.0**63, "['n'] is 9.2"),
                ("small", [1, np.nan], "['small'][1] is nan")):
            raises(ValueError, message, client.average,
                   {**trained, name: np.array(value)})
        server.reply = reference.write_model(
            bytes(server.sent[:32]), [[], [0, 300, 2**64 - 1], [], [0, 0], []])
        assert client.average(trained)["small"].tolist() == [255, 0]


def bfloat16_is_rounded_once() -> None:
    ties = (1 + (2 * np.arange(128) + 1) / 256) * 2.0**RANDOM.randint(-140, 127, 128)
    values = np.concatenate([ties * (1 + step * 2.0**-40) for step in (-1, 0, 1)])
    values = np.r_[values, -values]
    bits = [reference.round_to(reference.BFLOAT16, Fraction(x)) for x in values]
    with zipfile.ZipFile(PATH, "w") as archive:
        write_array(archive, "w", np.zeros(len(bits), "f4"), "qres bfloat16")
    qres.save_weights(PATH, qres.load_weights(PATH), replace=True)  # keeps the mark
    initial, trained = (reference.make_model([reference.Array(
        b"T", b"b", 2, (len(bits),), each)]) for each in ([0] * len(bits), bits))
    with scripted(initial) as (server, client):
        client.start(qres.load_weights(PATH))
        result = client.average({"w": values})["w"].astype("f4")
        assert server.sent == trained + initial
        assert result.view("u4").tolist() == [x << 16 for x in bits]
    assert convert(np.array(1 + 2**-8 + 2**-40), "bfloat16", ()) == 1 + 2**-7


def integers_and_statistics_come_from_the_file() -> None:
    stored = {"bn.running_var": np.full(2, 3.0), "n": np.arange(2), "w": np.ones(2)}
    like = {name: array * 7 for name, array in stored.items()}
    with scripted(model_of(*stored.values())) as (_, client):
        np.savez(PATH, **stored)
        assert plain(client.start(qres.load_weights(PATH, like))) == plain(stored)
        qres.save_weights(PATH, stored, replace=True)
        assert plain(qres.load_weights(PATH, like)) == plain(stored)
        np.savez(PATH, *stored.values())
        for other in like, list(like.values()):
            model = client.start(qres.load_weights(PATH, other))
            assert repr(client.average(model)) == repr(model) != repr(other)
    qres.save_weights(PATH, [np.int64(4), np.ones(2)], replace=True)
    with scripted(model_of(np.ones(2))) as (_, client):
        assert client.start(qres.load_weights(PATH, [np.int64(5), np.zeros(2)]))[0] == 5
        assert client.start(qres.load_weights(PATH))["0"] == 4


def integers_that_the_file_lacks_must_not_change() -> None:
    np.savez(PATH, w=np.ones(2))
    like = {"counts": np.arange(3), "steps": np.array(4), "w": np.ones(2)}
    for initial in like, qres.load_weights(PATH, like):
        with scripted(model_of(like["w"])) as (_, client):
            model = client.start(initial)
            model["steps"] += 1
            assert plain(client.average(model)) == plain({**like, "steps": 5})
            model["counts"] += 1
            for _ in range(2):
                raises(ValueError, "changed weights['counts'] (int64), but the swarm's "
                       "file lacks", client.average, model)


def a_step_copies_the_model_twice() -> None:
    """The response and the result. The server, in this process, has one more."""
    weights = np.zeros(2**22, "f4")
    layout = reference.layout_digest([reference.Array(b"T", b"f", 4, (2**22,), [])])
    header = layout + struct.pack("<6I", 0, 0, 2**22, 0, 0, 0)
    with scripted(header + weights.tobytes()) as (_, client):
        weights = client.average(client.start(weights))
        tracemalloc.start()
        client.average(weights)
        peak = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
        assert peak < 3.1 * weights.nbytes, peak / weights.nbytes


CASES = (every_type_matches_the_reference, bfloat16_is_rounded_once,
         wider_types_are_rounded_and_overflow_is_refused,
         integers_and_statistics_come_from_the_file,
         integers_that_the_file_lacks_must_not_change, a_step_copies_the_model_twice)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES))

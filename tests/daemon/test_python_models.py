#!/usr/bin/env python3
"""test_python_models.py: qres.Swarm with projected models, and weight files.

Usage: test_python_models.py BUILD [CASE...]. Prints TAP. A scripted server gives the
responses that a recorder does not give on demand.
"""

from __future__ import annotations

import sys
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.server import HTTPServer

import swarm_package
from harness import BUILD, HANG_LIMIT_S, NAMES, free_ports, tap, wait_until
from scripted_recorder import POLICY, RecorderHandler
from swarm_package import ROOT, raises
from vector_swarm import MODEL, Swarm

WORK = swarm_package.prepare_import()
sys.path.insert(0, str(ROOT / "spec" / "reference"))

import numpy as np  # noqa: E402
import projected as reference  # noqa: E402
import qres  # noqa: E402
from qres import array_roles  # noqa: E402
from qres.projection import Projection  # noqa: E402
from qres.weights import SharedArrays, flatten  # noqa: E402

SEED = bytes(range(16))


def digest(arrays: list) -> str:
    return array_roles.digest(dict(enumerate(arrays)),
                              [array_roles.Role.TRAINED] * len(arrays))


def small_model() -> dict:
    return {"w": np.arange(6, dtype="f4").reshape(2, 3), "epoch": 7,
            "norm": {"running_var": np.ones(3, "f4"), "count": np.array(2**62 + 1)}}


class Handler(RecorderHandler):
    """A recorder whose swarm adds each change to the coefficients."""

    def do_GET(self) -> None:
        server = self.server
        if self.path == f"{MODEL}/policy":
            server.lag -= 1
            if server.policy is None:
                return self.respond(404, {"code": "path", "message": "no such path"})
            return self.respond(200, {**server.policy, "current": server.lag < 0})
        if server.model is None or server.lag >= 0:
            return self.respond(404, {"code": "model", "message": "no model"})
        self.respond_with_model({
            "swarm": "s", "step": 3, "round": 3, "members": 3,
            "contributors": [1, 2, 3], "digest": "ab" * 32, "error": None,
            "converged": False, "estimate": False, **server.model})

    def do_POST(self) -> None:
        server = self.server
        body = self.read_submission()
        if self.path == f"{MODEL}/start":
            return self.respond(200, {})
        server.posts.append((self.path, body))
        if server.script:
            return self.respond(*server.script.pop(0))
        z = np.array(body["change"]) * 256 + (server.model or {}).get("coefficients", 0)
        server.model = {"coefficients": z.astype(int).tolist()}
        self.do_GET()


@contextmanager
def scripted(**policy):
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.policy = {
            **POLICY, "weights": 6, "coefficients": 6, "seed": SEED.hex(),
            "initial": digest([small_model()["w"]]), "step_seconds": 10, **policy}
        server.model, server.lag, server.posts, server.script = None, 0, [], []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server, qres.Swarm(f"127.0.0.1:{server.server_port}")
        finally:
            server.shutdown()


@contextmanager
def notice(message: str):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", qres.Notice)
        yield
    assert [message in str(each.message) for each in caught] == [True], caught


def projection_matches_the_golden_vectors() -> None:
    checked = 0
    text = (ROOT / "tests/golden/1.4/projection.txt").read_text()
    for block in text.split("\n\n")[1:]:
        fields = dict(line.split(" ", 1) for line in block.splitlines())
        seed, *numbers = fields.pop("policy").split()
        n, k, bits, gain = map(int, numbers)
        code, _, _, count = fields.pop("span").split()
        if code not in "efd" or int(count) != n:  # only C has integer types and spans
            continue
        initial, base, trained = (np.frombuffer(bytes.fromhex(fields[name]), f"<{code}")
                                  for name in ("initial", "base", "trained"))
        z = np.frombuffer(bytes.fromhex(fields["coefficients"]), "<i4")
        projection = Projection(bytes.fromhex(seed), n, k, gain / 256, bits)
        assert projection.rebuild([initial], z)[0].tobytes() == base.tobytes(), block
        change = projection.project([trained], [base])
        assert change.astype("<i4").tobytes().hex() == fields["change"], block
        checked += 1
    assert checked >= 9, checked


def exact_projection_matches_its_vectors() -> None:
    blocks = (ROOT / "tests/golden/1.4/projection_exact.txt").read_text().split("\n\n")
    for block in blocks[1:]:
        fields = dict(line.split(" ", 1) for line in block.splitlines())
        seed, n, k, gain = fields["policy"].split()
        initial, base, trained = (
            np.frombuffer(bytes.fromhex(fields[name]), f"<{fields['type']}")
            for name in ("initial", "base", "trained"))
        z = np.frombuffer(bytes.fromhex(fields["coefficients"]), "<f8")
        projection = Projection(bytes.fromhex(seed), int(n), int(k), int(gain) / 256)
        assert projection.rebuild([initial], z)[0].tobytes() == base.tobytes(), block
        change = projection.project_exactly([trained], [base])
        assert change.astype("<f8").tobytes().hex() == fields["change"], block
    assert len(blocks) == 10
    huge = np.full(int(n), 1e308)
    raises(ValueError, "diverged", projection.project_exactly, [huge], [-huge])


def rotation_rounds_like_the_reference() -> None:
    """One coefficient per weight has a shortcut in floating point."""
    random = np.random.RandomState(2)
    for bits in 8, 20, 30:
        halves = np.r_[np.arange(-6, 7), 2**32 - 3, 3 - 2**32] / 2
        wide = random.uniform(-1, 1, 300) * 2.0**random.randint(-4, 32, 300)
        near = [halves + step * 2.0**(bits - 33) for step in (-2, -1, 0, 1, 2)]
        trained = np.concatenate([*near, wide]) * 2.0**-bits
        n, base = len(trained), np.zeros(len(trained))
        ours = Projection(SEED, n, n, 1, bits)
        assert ours.project([trained], [base]).tolist() == reference.Projection(
            SEED, n, n, bits, 256).project(base.tolist(), trained.tolist())
        trained[0] = (0.5 - 2**31) * 2.0**-bits
        raises(ValueError, "a --range well above", ours.project, [trained], [base])


def layouts_match_the_reference() -> None:
    random = np.random.RandomState(1)
    model = {"l10.w": random.randn(90, 100).astype(">f4").T, "l2/é": np.array(0.5),
             "l2.w": random.randn(9).astype("f2"), "l02.w": np.zeros((0, 3)),
             "l2-w": random.randn(8)[::2], "l2.running_var": np.ones(2),
             "n": np.arange(3)}
    plain = {name: reference.Array(a.dtype.char, a.shape, a.ravel().tolist())
             for name, a in model.items()}
    shared = SharedArrays(model)
    assert shared.names == reference.shared_names(plain)
    assert digest(shared.arrays) == reference.digest(plain)
    for k in 1, 511, 8192:
        ours = Projection(SEED, shared.size, k, 1001 / 256)
        theirs = reference.Projection(SEED, shared.size, k, 20, 1001)
        z = random.randint(-2**20, 2**20, k)
        base = ours.rebuild(shared.arrays, z)
        sums = iter(theirs.rebuild(flatten(shared.arrays).tolist(), z.tolist()))
        assert flatten(base).tolist() == [reference.narrow(next(sums), a.dtype.char)
                                          for a in base for _ in range(a.size)]
        assert ours.project(shared.arrays, base).tolist() == theirs.project(
            flatten(base).tolist(), flatten(shared.arrays).tolist())


def weight_files_restore_the_model() -> None:
    path = WORK / "saved.npz"
    layers = [np.full(2, float(i)) for i in range(12)]
    for weights in small_model(), layers, layers[1], {"file": (0.5, np.float16(2))}:
        qres.save_weights(path, weights, replace=True)
        shared = SharedArrays(weights)
        blank = shared.replace([np.zeros_like(array) for array in shared.arrays])
        assert repr(qres.load_weights(path, blank)) == repr(weights) != repr(blank)
    np.savez_compressed(path, *layers)
    assert repr(qres.load_weights(path, layers[::-1])) == repr(layers)
    raises(FileExistsError, "replace=True", qres.save_weights, path, layers)
    raises(OSError, "cannot write", qres.save_weights, WORK / "no" / "w.npz", layers)
    raises(ValueError, "got 0 weights", qres.save_weights, path, [np.ones(3, bool), 7])
    raises(ValueError, "both have the name 'a.0'", qres.save_weights, path,
           {"a": [1.0], "a.0": 1.0})
    raises(ValueError, "got 11 shared arrays", qres.load_weights, path, layers[1:])
    raises(FileNotFoundError, "cannot read", qres.load_weights, WORK / "absent")
    path.write_bytes(path.read_bytes()[:-30])
    raises(qres.DataError, "not a valid .npz", qres.load_weights, path)
    np.savez(path, pickled=np.array([{}]))
    raises(qres.DataError, "not a valid .npz", qres.load_weights, path)


def other_models_are_refused() -> None:
    w = small_model()["w"]
    with scripted() as (server, client):
        for other in w + 1, w.astype("f8"), w.reshape(3, 2):
            raises(ValueError, "not the initial weights of", client.start, other)
        raises(ValueError, "got 3 weights, expected 6", client.start, w[0])
        raises(ValueError, "load_weights('w.npz')", client.start, "w.npz")
        server.model = {"coefficients": [0] * 6}
        raises(ValueError, "call start", client.model)
        client.start(w)
        for other, message in ((w.T, "shape (3, 2)"), (w.astype("f2"), "is float16"),
                               ([w, w], "got 2 shared"), (w * np.nan, "[0, 0] is nan"),
                               (w + 2.0**23, "diverged"),
                               (np.full(w.shape, 1e308), "diverged")):
            raises(ValueError, message, client.average, other)
        for bad in [0] * 5, [0] * 7, []:
            server.model = {"coefficients": bad}
            raises(ConnectionError, "unexpected response", client.model)
        server.policy["seed"] = "00" * 16
        raises(ValueError, "another swarm", client.average, w)
        server.policy["projection"] = "future"
        raises(ValueError, "upgrade", client.start, w)
        assert server.posts == []


def only_the_local_change_is_submitted() -> None:
    with scripted() as (server, client):
        initial, expected = small_model(), small_model()
        weights = client.start(initial)
        initial["w"] += 100
        for _ in range(2):
            for each in weights, expected:
                each["w"] += 0.5
                each["norm"]["running_var"] *= 2
                each["norm"]["count"] += 1
            weights = client.average(weights)
            assert repr(weights) == repr(expected), weights
        assert initial["norm"]["count"] == 2**62 + 1
        server.model = {"coefficients": [0] * 6}  # the swarm moves on during training
        assert repr(client.model().weights_like(small_model())) == repr(small_model())
        client.average(weights)
        assert server.posts[-1][1]["change"] == [0] * 6


def old_swarms_accept_the_new_calls() -> None:
    w = small_model()["w"]
    with scripted() as (server, client):
        raises(ValueError, "start() first", client.evaluate)
        client.start(w)
        for arguments, message in (({"metrics": [1]}, "expected a dict"),
                                   ({"metrics": {1: 1}}, "invalid metric name 1"),
                                   ({"metrics": {"a": [1, 2]}}, "one finite number"),
                                   ({"examples": -1}, "invalid examples -1")):
            raises(ValueError, message, client.average, w, **arguments)
            raises(ValueError, message, client.evaluate, **arguments)
        raises(ValueError, "shape (3, 2)", client.abstain, w.T)
        with notice("metrics are ignored"):
            client.average(w + 1, metrics={"accuracy": 0.5})
        with notice("no abstentions"):
            assert (client.average(w * np.nan, loss=np.nan, examples=0) == w + 1).all()
        with notice("no evaluations"):
            assert client.evaluate({"accuracy": 0.5}) is None
        assert [sorted(body) for _, body in server.posts] == [
            ["change", "initial", "parent"]] * 2
        assert server.posts[1][1]["change"] == [0] * 6
        assert (client.last.metrics, client.last.abstained) == ({}, ())
    raises(ValueError, "inherits get_parameters", qres.save_weights, WORK / "none", [])


def changed_integer_arrays_are_named() -> None:
    with scripted() as (server, client):
        weights = client.start({**small_model(), "counts": np.zeros(3, int),
                                "mask": np.ones(2, bool), "ids": np.arange(4)})
        with notice("its own: weights['counts'] (int64); to average"):
            for _ in range(3):
                weights["counts"] += 1
                weights["norm"]["count"] += 1
                weights = client.average(weights)
        assert weights["counts"].tolist() == [3] * 3
        with notice("its own: weights['mask'] (bool); to average"):
            client.average({**weights, "mask": np.array([True, False])})


def start_waits_for_peers_but_not_forever() -> None:
    w = small_model()["w"]
    with scripted() as (server, client):
        server.model, server.lag = {"coefficients": [256] * 6}, 2
        weights = client.start(w, timeout=HANG_LIMIT_S)
        assert (abs(weights - w) == 1).all() and client.last.step == 3
        assert (client.average(weights) == weights).all()
        server.lag = float("inf")
        with notice("has not caught up"):
            assert (client.start(w, timeout=0.1) == w).all() and client.last is None


def start_ignores_an_estimate() -> None:
    with scripted(protocol="gossip", projection="none", weights=1, coefficients=1,
                  binary=False) as (server, client):
        server.model = {"weights": [2], "estimate": True}
        assert client.start([1.0], timeout=0) == [1]
        server.model, server.lag = {"weights": [2]}, 3
        assert client.start([1.0], HANG_LIMIT_S) == [2] and not client.last.certified


def old_recorders_are_refused() -> None:
    """Release 0.4 has no policy route, and 0.5 and 0.6 send only some fields."""
    w = small_model()["w"]
    since_0_7 = {"extended", "early_steps", "metrics_max", "deadline_seconds",
                 "applied_steps", "binary"}
    since_0_6 = since_0_7 | {"carries_loss", "weighted", "paced", "waiting"}
    for absent in None, since_0_6, since_0_7:
        with scripted() as (server, client):
            current = server.policy
            server.policy = absent and {key: current[key]
                                        for key in current.keys() - absent}
            server.model = {"weights": [0] * 6}
            for call in client.policy, client.model, client.local_view, client.history:
                raises(ConnectionError, "upgrade qresd", call)
            for call in client.start, client.average:
                raises(ConnectionError, "upgrade qresd", call, w)
            assert server.posts == []
            server.policy, server.model = current, None
            assert (client.average(client.start(w) + 1) == w + 1).all()


def long_steps_outlast_proxies() -> None:
    with scripted(step_seconds=30 * 86400) as (server, client):
        trained = client.start(small_model()["w"]) + 1
        server.script = [(504, "Gateway Timeout"), (502, "Bad Gateway"),
                         (504, {"code": "timeout", "message": "no quorum"})]
        raises(TimeoutError, "no quorum", client.average, trained)
        assert (client.average(trained) == trained).all() and len(server.posts) == 4
        for path, body in server.posts:
            assert round(float(path.split("=")[1]) / 86400) == 240, path
            assert body == server.posts[0][1]


def consumed_change_is_discarded() -> None:
    with scripted(masked=True) as (server, client):
        weights = client.start(small_model()["w"])
        for _ in range(2):  # before and after the first model
            server.script = [(409, {"code": "consumed", "message": "round failed"})]
            with notice("round failed"):
                assert (client.average(weights + 5) == weights).all()
            weights = client.average(weights + 1)
        assert (weights == small_model()["w"] + 2).all()
        server.script = [(409, {"code": "privacy", "message": "budget spent"})]
        raises(ValueError, "budget spent", client.average, weights)


def connect(swarm: Swarm, number: int, port: int = 0) -> qres.Swarm:
    swarm.start(number, port=port)
    return qres.Swarm(f"127.0.0.1:{swarm.http[number]}", timeout=HANG_LIMIT_S)


def million_weights_survive_a_restart() -> None:
    """Three of four members are the quorum, so one step includes all three."""
    random = np.random.RandomState(2)
    initial = {**small_model(), "big": random.randn(1000, 1000).astype("f4"),
               "layers": [random.randn(i).astype("f2") for i in range(12)]}
    qres.save_weights(WORK / "million.npz", initial)
    with Swarm(BUILD, WORK / "million", 4, "--model", str(WORK / "million.npz"),
               speed=1) as swarm, ThreadPoolExecutor(3) as pool:
        port, = free_ports(1)
        first = connect(swarm, 1, port)
        for weights in initial, np.zeros(512):
            raises(ValueError, "start(", first.average, weights)
        raises(ValueError, "not the initial weights of swarm fleet", first.start,
               {**initial, "w": -initial["w"]})
        with notice("first member"):
            trained = first.start(initial, timeout=0)
        trained["big"] += 0.001
        raises(TimeoutError, "", first.average, trained, timeout=0.1)
        waiting = [pool.submit(first.average, trained)]
        clients = [connect(swarm, number) for number in (2, 3)]
        for client in clients:
            client.start(initial, timeout=HANG_LIMIT_S)
        swarm.kill(1)
        swarm.start(1, port=port)
        swarm.wait_rounds(1, round(first.policy().step_seconds))
        waiting += [pool.submit(client.average, trained) for client in clients]
        results = [each.result() for each in waiting]
        late = connect(swarm, 4)
        results.append(late.start(initial, timeout=HANG_LIMIT_S))
        assert len({flatten(each).tobytes() for each in results}) == 1
        assert late.last.certified and late.last.contributors == (1, 2, 3)
        # The projection is unbiased, with a relative deviation of sqrt(2 / 512).
        assert 0.0006 < np.mean(results[0]["big"] - initial["big"]) < 0.0014
        assert repr(results[0]["norm"]) == repr(initial["norm"])
        wait_until(lambda: late.policy().sent_bytes > 0, "counted traffic")


def start_works_with_vector_swarms() -> None:
    initial = {"w": np.array([1.0, -2, 3]), "count": np.array(5)}
    for protocol, quorum, speed, options in (("gossip", 5, 2, ()),
                                             ("committee", 3, 1, ("--faults", "1"))):
        with Swarm(BUILD, WORK / protocol, quorum + 1, "--vector", "3", *options,
                   speed=speed) as swarm, ThreadPoolExecutor(quorum) as pool:
            clients = [connect(swarm, number) for number in swarm.numbers[:quorum]]
            assert clients[0].policy().protocol == protocol
            raises(ValueError, "swarm fleet has 3", clients[0].start, [1.0])
            for client in clients:
                wait_until(lambda client=client: client.policy().current, "a peer")
                assert repr(client.start(initial, timeout=0)) == repr(initial)
            for result in pool.map(qres.Swarm.average, clients, [initial] * quorum):
                assert np.allclose(result["w"], initial["w"], atol=0.1), result
                assert result["count"] == 5
            late = connect(swarm, quorum + 1)
            joined = late.start({**initial, "w": np.zeros(3)}, HANG_LIMIT_S)
            assert repr(joined) == repr(result), joined


CASES = (projection_matches_the_golden_vectors, layouts_match_the_reference,
         exact_projection_matches_its_vectors, rotation_rounds_like_the_reference,
         old_swarms_accept_the_new_calls, changed_integer_arrays_are_named,
         weight_files_restore_the_model, other_models_are_refused,
         only_the_local_change_is_submitted, start_waits_for_peers_but_not_forever,
         start_ignores_an_estimate, old_recorders_are_refused,
         long_steps_outlast_proxies,
         consumed_change_is_discarded, million_weights_survive_a_restart,
         start_works_with_vector_swarms)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES))

#!/usr/bin/env python3
"""test_model_files.py: `qres swarm average` and `qres swarm model` with .npz files.

Usage: test_model_files.py BUILD. Prints TAP. A scripted server compares the command
with the reference implementation and with qres.Swarm. The last case uses recorders.
"""

from __future__ import annotations

import hashlib
import io
import json
import os
import sys
import tempfile
import threading
import warnings
import zipfile
from concurrent.futures import ThreadPoolExecutor
from http.server import HTTPServer
from pathlib import Path
from unittest import mock

import swarm_package
from committee_swarm import CommitteeSwarm
from harness import BUILD, NAMES, run_program, tap, wait_until
from scripted_recorder import POLICY, RecorderHandler

try:
    import numpy as np
except ImportError:
    PYTHON = swarm_package.find_python()
    os.execv(PYTHON, [PYTHON, "-B", *sys.argv])

TEMPORARY = tempfile.TemporaryDirectory()
WORK = Path(TEMPORARY.name)
swarm_package.install(WORK)
sys.path[:0] = [str(WORK), str(swarm_package.ROOT / "spec" / "reference")]

import projected as reference  # noqa: E402
import qres  # noqa: E402

K, BITS, GAIN, SEED = 13, 20, 4321, bytes(range(16))
FETCH = "model --model initial.npz -o out.npz --force"
AVERAGE = "average trained.npz --model initial.npz --base out.npz -o out.npz"
USAGE, IO, DATA = 2, 3, 4  # exit codes
RANDOM = np.random.default_rng(1)


def digest_of(z: list) -> str:
    return hashlib.sha256(repr(z).encode()).hexdigest()


class Handler(RecorderHandler):
    """Acts as a swarm of one member, without quantisation."""

    def do_GET(self) -> None:
        if self.path.endswith("/policy"):
            server.lag -= 1
            return self.respond(200, {**server.policy, "current": server.lag < 0})
        if server.z is None:
            return self.respond(404, {"code": "model",
                                      "message": "no global model yet"})
        models = {digest_of(z): z for z in (*server.past, server.z)}
        if "/history?limit=" in self.path:
            newest = list(models)[-int(self.path.partition("=")[2]):]
            return self.respond(200, {"models": [{"digest": each} for each in newest]})
        z = models.get(self.path.partition("digest=")[2], server.z)
        self.respond_with_model({
            "swarm": "s", "step": 3, "round": 3, "members": 1, "contributors": [1],
            "digest": digest_of(z), "error": None, "converged": False,
            "estimate": False, "certified": True, "coefficients": z})

    def do_POST(self) -> None:
        body = self.read_submission()
        if self.path.endswith("/start"):
            return self.respond(200, {})
        server.posts.append(body)
        server.z = [z + int(c * 2**BITS) for z, c in zip(server.z, body["change"])]
        self.do_GET()


server = HTTPServer(("127.0.0.1", 0), Handler)
URL = f"http://127.0.0.1:{server.server_port}"


def command(words: str, code: int = 0, message: str = "", url: str = URL) -> str:
    done = run_program("qres", "swarm", *words.split(), "--url", url, cwd=WORK,
                       errors="replace")
    assert done.returncode == code and message in done.stderr, done
    return done.stdout


def load(name: str = "out.npz") -> dict:
    with np.load(WORK / name) as file:
        return dict(file)


def bits(model: dict) -> dict:
    return {name: (a.dtype.name, a.shape, a.astype(a.dtype.name).tobytes())
            for name, a in model.items()}


def describe(model: dict) -> dict:
    return {name: reference.Array(a.dtype.char, a.shape, a.ravel().tolist())
            for name, a in model.items()}


def flatten(model: dict) -> list[float]:
    arrays = describe(model)
    return [x for name in reference.shared_names(arrays) for x in arrays[name].elements]


def rebuild(initial: dict, local: dict) -> dict:
    sums = iter(server.projection.rebuild(flatten(initial), server.z))
    model = dict(local)
    for name in reference.shared_names(describe(initial)):
        a = initial[name]
        values = [reference.narrow(next(sums), a.dtype.char) for _ in range(a.size)]
        model[name] = np.array(values, a.dtype).reshape(a.shape)
    return model


def train(model: dict) -> dict:
    return {name: np.array(a + (RANDOM.normal(0, 0.01, a.shape) if a.dtype.kind == "f"
                                else 1), a.dtype) for name, a in model.items()}


def serve(initial: dict) -> dict:
    count = len(flatten(initial))
    server.projection = reference.Projection(SEED, count, K, BITS, GAIN)
    server.policy = {
        **POLICY, "weights": count, "coefficients": K, "seed": SEED.hex(),
        "gain": GAIN / 256, "initial": reference.digest(describe(initial)),
        "fraction_bits": BITS}
    server.z = [(-5) ** k for k in range(K)]
    server.posts, server.past, server.lag = [], [], 0
    np.savez(WORK / "initial.npz", **initial)
    return initial


def small_model() -> dict:
    layouts = {"net.10.weight": ("f4", (5, 3, 7, 6)), "net.2.weight": ("f2", (4, 9)),
               "net.02.weight": ("f8", (3,)), "net/3/größe": ("f8", ()),
               "net-1": ("f4", (2, 1)), "empty": ("f4", (2, 0)), "mask": ("?", (3,)),
               "net.3.running_var": ("f4", (4,)), "bn/moving_mean": ("f4", (4,)),
               "not_running_var": ("f4", (4,)), "net.3.batches": ("i8", ())}
    return {name: RANDOM.normal(size=shape).astype(kind)
            for name, (kind, shape) in layouts.items()}


def save_converted(path: Path, **model) -> None:
    np.savez(path, **{name: a.astype(a.dtype.newbyteorder(">"), order="F")
                      for name, a in reversed(model.items())})


def save_zip64(path: Path, **model) -> None:
    with mock.patch("zipfile.ZIP64_LIMIT", 100):
        np.savez_compressed(path, **model)
    assert b"PK\6\6" in path.read_bytes()


def save_streamed(path: Path, **model) -> None:
    """Without seeking, sizes follow the data. The .npy headers have version 3."""
    with path.open("wb") as file, zipfile.ZipFile(
            mock.Mock(["write", "flush"], wraps=file), "w") as archive:
        archive.comment = b"epoch 7"
        for name, array in model.items():
            with archive.open(name + ".npy", "w") as member:
                np.lib.format.write_array(member, array, (3, 0))


def check_step(initial: dict, save_initial=np.savez, save_trained=np.savez) -> None:
    save_initial(WORK / "initial.npz", **serve(initial))
    command(FETCH, message="global model of step 3")
    client, base = qres.Swarm(URL), load()
    assert bits(base) == bits(rebuild(initial, initial)) == bits(client.start(initial))
    trained = train(base)
    save_trained(WORK / "trained.npz", **trained)
    server.past.append(server.z)
    server.z = advanced = [z + 1000 for z in server.z]  # while the member trains
    assert json.loads(command(AVERAGE + " --json --error 0.5"))["step"] == 3
    change = server.projection.project(flatten(base), flatten(trained))
    assert server.posts == [{"initial": server.policy["initial"], "error": 0.5,
                             "parent": digest_of(server.past[0]),
                             "change": [c / 2**BITS for c in change]}] and any(change)
    assert bits(load()) == bits(rebuild(initial, trained))
    assert list(load()) == list(load("trained.npz"))
    server.z = advanced
    assert bits(client.average(trained, 0.5)) == bits(load())
    assert server.posts[1] == server.posts[0]


def every_file_layout_gives_the_reference_bits() -> None:
    savers = np.savez, np.savez_compressed, save_converted, save_zip64, save_streamed
    for index, save in enumerate(savers):
        check_step(small_model(), save, savers[index - 1])


def every_float16_is_rounded_once() -> None:
    values = np.arange(2**16).astype("u2").view("f2")
    check_step({"w": values[np.isfinite(values)]})


def a_saved_list_keeps_its_order() -> None:
    layers = [RANDOM.normal(size=3) for _ in range(12)]
    serve({f"arr_{i}": layer for i, layer in enumerate(layers)})
    command(FETCH)
    assert np.array_equal(list(load().values()), qres.Swarm(URL).start(layers))


def model_waits_until_the_recorder_is_current() -> None:
    initial = serve(small_model())
    server.lag = 9
    command(FETCH + " --timeout 0", 0, "has not caught up")
    server.z = None
    command(FETCH + " --timeout 0", 1, "no global model yet")
    server.lag = 2
    command(FETCH, 0, "initial model")
    assert bits(load()) == bits(initial)
    assert json.loads(command(FETCH + " --json")) == {"step": None}


def the_base_must_be_a_recent_model() -> None:
    serve(small_model())
    command(FETCH)
    np.savez(WORK / "trained.npz", **train(load()))
    first = server.z
    words = AVERAGE.replace("-o out", "--force -o other")
    for age in 7, 8:
        *server.past, server.z = ([z + 999 * i for z in first] for i in range(age + 1))
        command(words, *((DATA, "recent global model") if age == 8 else ()))
    assert [post["parent"] for post in server.posts] == [digest_of(first)]


def pipes_carry_models() -> None:
    initial = serve(small_model())
    done = run_program("qres", "swarm", "average", "--model", "initial.npz", "--base",
                       "initial.npz", "-o", "-", "--url", URL, text=False, cwd=WORK,
                       input=(WORK / "initial.npz").read_bytes())
    assert bits(np.load(io.BytesIO(done.stdout))) == bits(rebuild(initial, initial))


def saved(model: dict, save=np.savez) -> bytes:
    file = io.BytesIO()
    save(file, **model)
    return file.getvalue()


def zipped(content: bytes, *names: str, method: int = zipfile.ZIP_STORED) -> bytes:
    file = io.BytesIO()
    with (zipfile.ZipFile(file, "w", method) as archive,
          warnings.catch_warnings(action="ignore")):
        for name in names:
            archive.writestr(name, content)
    return file.getvalue()


def bad_files_submit_and_overwrite_nothing() -> None:
    w = np.ones((4, 5), "f4")
    good, npy = saved(serve({"w": w})), saved({"arr": w}, np.save)
    packed = saved({"w": w}, np.savez_compressed)
    command(FETCH)
    before = (WORK / "out.npz").read_bytes()
    for content, message in (
            (b"", "not an .npz file"), (npy, "not an .npz file"),
            (good[:-9], "truncated"), (good.replace(b"\x80?", b"\x81?", 1), "checksum"),
            (packed[:55] + b"\xff" + packed[56:], "invalid compressed data"),
            (good.replace(b"w.npy", b"x.npy", 1), "invalid ZIP directory"),
            (zipped(npy, "model/data.pkl"), "it contains 'model/data.pkl'"),
            (zipped(npy, "w.npy", "w.npy"), "two arrays are named 'w'"),
            (zipped(npy[:-4], "w.npy"), "does not match its shape"),
            (zipped(npy, "w.npy", method=zipfile.ZIP_BZIP2), "compression method"),
            (saved({}), "found 0 floating-point weights"),
            (saved({"w": {"w": w}}), "Python objects"), (saved({"w": w * 1j}), "'<c8'"),
            (saved({"w": w * np.nan}), "'w': element 0 is not finite"),
            (saved({"w": (w * np.inf).astype(">f2")}), "not finite"),
            (saved({"w": w * 1e4}), "too large"),
            (saved({"w": w.T}), "is float32[5][4]; convert it to float32[4][5]"),
            (saved({"w": w.astype("f8")}), "is float64[4][5]"),
            (saved({"x": w}), "missing floating-point array 'w'"),
            (saved({"w": w, "x": w}), "unexpected floating-point array 'x'")):
        (WORK / "trained.npz").write_bytes(content)
        command(AVERAGE, DATA, message)
    np.savez(WORK / "trained.npz", w=w)
    np.savez(WORK / "initial.npz", w=np.nextafter(w, 2 * w))
    command(AVERAGE, DATA, "initial.npz: differs from the swarm's initial weights")
    np.savez(WORK / "initial.npz", w=w[1:])
    command(FETCH, DATA, "has 15 weights, but the swarm's model has 20")
    assert server.posts == [] and (WORK / "out.npz").read_bytes() == before
    assert not list(WORK.glob(".out*"))


def wrong_usage_names_the_remedy() -> None:
    np.savez(WORK / "trained.npz", **serve(small_model()))
    command(FETCH)
    for words, message in (
            ("model", "add --model"), ("model -o x.npz", "without --model"),
            ("average trained.npz", "requires --model"), (FETCH + " --local", "omit"),
            ("model --model initial.npz", "add -o"),
            ("model --model initial.npz -o - --json", "both use standard output"),
            (AVERAGE.replace("--base out.npz", ""), "requires --base"),
            (AVERAGE.replace("trained", "./out"), "are the same file"),
            (AVERAGE.replace("out", "./initial"), "would overwrite the initial")):
        command(words, USAGE, message)
    command(AVERAGE.replace("--base out", "--base initial"), IO, "exists")
    command(AVERAGE.replace("-o out", "-o missing/out"), IO, "missing/out.npz")
    assert json.loads(command("model --json"))["coefficients"] == server.z
    server.policy["projection"] = "none"
    command(AVERAGE, USAGE, "omit --model")
    assert server.posts == []


def malformed_responses_are_refused() -> None:
    initial = serve(small_model())
    for z in [0] * (K - 1), [0] * (K + 1), [2**31] * K, [0.5] * K, ["1"] * K:
        server.z = z
        command(FETCH, IO, "unexpected response")
    for key, value in (("seed", "ab"), ("gain", 0), ("coefficients", 0),
                       ("fraction_bits", 31), ("projection", "other")):
        serve(initial)
        server.policy[key] = value
        command(FETCH, IO, "unexpected response")


def average_among_idle_members(swarm: CommitteeSwarm) -> dict:
    """The others submit zeros in every step, so member 1 always finds a quorum."""
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(command, AVERAGE + " --json", url=swarm.url(1))

        def is_done() -> bool:
            for number in 2, 3, 4:
                swarm.submit(number, [0] * 512, timeout=0.05)
            return result.done()

        wait_until(is_done, "a global model")
    return json.loads(result.result())


def recorders_train_a_million_weights() -> None:
    initial = small_model() | {"large": RANDOM.normal(size=(1024, 1024)).astype("f4")}
    direction = RANDOM.normal(0, 0.001, (1024, 1024)).astype("f4")
    np.savez(WORK / "initial.npz", **initial)
    with CommitteeSwarm(BUILD, WORK / "swarm", 4, "--model", str(WORK / "initial.npz"),
                        "--coefficients", "512", "--gain", "2048", "--momentum", "0",
                        "--aggregation", "mean") as swarm:
        swarm.start_all()
        command(FETCH, 0, "initial model", swarm.url(1))
        assert bits(load()) == bits(initial)
        for _ in range(2):
            base = load()
            trained = base | {"large": base["large"] + direction}
            np.savez(WORK / "trained.npz", **trained)
            model = average_among_idle_members(swarm)
            # With a gain of n / K, the change arrives in full, with a deviation of 6 %.
            moved = (load()["large"] - base["large"]) * model["members"]
            assert 0.6 < (moved * direction).sum() / (direction**2).sum() < 1.4
            swarm.common_model(swarm.numbers, model["step"] - 1)
            command(FETCH.replace("out", "other"), url=swarm.url(2))
            assert bits(load("other.npz")) == bits(load())
            assert bits(qres.Swarm(swarm.url(3)).start(initial)) == bits(load())
        np.savez(WORK / "initial.npz", **load())
        command(FETCH, DATA, "differs from the swarm's initial weights", swarm.url(4))


CASES = (every_file_layout_gives_the_reference_bits, every_float16_is_rounded_once,
         a_saved_list_keeps_its_order, model_waits_until_the_recorder_is_current,
         the_base_must_be_a_recent_model,
         pipes_carry_models, bad_files_submit_and_overwrite_nothing,
         wrong_usage_names_the_remedy, malformed_responses_are_refused,
         recorders_train_a_million_weights)

if __name__ == "__main__":
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with TEMPORARY:
        sys.exit(tap.run(CASES, NAMES))

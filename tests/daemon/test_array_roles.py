#!/usr/bin/env python3
"""test_array_roles.py: local and frozen arrays, and batch normalisation statistics.

Usage: test_array_roles.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import subprocess
import sys
import warnings
import zipfile
from concurrent.futures import ThreadPoolExecutor

import swarm_package
from harness import BUILD, HANG_LIMIT_S, NAMES, free_ports, run_program, tap
from recorder_group import RecorderGroup
from swarm_package import raises

WORK = swarm_package.prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402
from qres.array_roles import unnamed_statistics  # noqa: E402

RANDOM = np.random.RandomState(1)
ROUNDED = "--bits 8"  # only swarms that round recognise statistics
EXPORT = "model --model initial.npz -o out.npz --force"
AVERAGE = "average trained.npz --model initial.npz --base out.npz -o out.npz"


class Pair(RecorderGroup):
    """Two members, so that every step includes both."""

    def __init__(self, name: str, weights, options: str = "", **marks) -> None:
        self.path = WORK / name
        self.path.mkdir()
        super().__init__(BUILD, self.path)
        self.skip_syncs()
        self.initial, self.udp = self.path / "initial.npz", free_ports(2)
        qres.save_weights(self.initial, weights, **marks)
        self.created = self.swarm_command(
            f"create fleet --members 2 --model initial.npz --round 0.3 {options}")

    def swarm_command(self, words: str, code: int = 0) -> str:
        done = run_program("qres", "swarm", *words.split(), cwd=self.path)
        assert done.returncode == code, done
        return done.stdout + done.stderr

    def connect(self, number: int) -> qres.Swarm:
        self.launch(number, f"state{number}", "--join", f"fleet/node-0{number}.join",
                    "--listen", f"127.0.0.1:{self.udp[number - 1]}", "--contacts",
                    f"127.0.0.1:{self.udp[0]}", "--http", "127.0.0.1:0",
                    stdin=subprocess.DEVNULL)
        port = self.recorders[number].wait_for_http()
        return qres.Swarm(f"http://127.0.0.1:{port}", timeout=HANG_LIMIT_S)

    def begin(self, like):
        """Member 1 uses Python and member 2 the command."""
        self.client, self.url = self.connect(1), self.connect(2).url
        self.swarm_command(f"{EXPORT} --url {self.url}")
        return self.client.start(qres.load_weights(self.initial, like), HANG_LIMIT_S)

    def average(self, first, second):
        qres.save_weights(self.path / "trained.npz", second, replace=True)
        with ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(self.client.average, first)
            self.said = self.swarm_command(f"{AVERAGE} --url {self.url}")
            return waiting.result()

    def output(self) -> dict:
        with np.load(self.path / "out.npz") as file:
            return dict(file)


def bits(arrays) -> list[bytes]:
    return [array.tobytes() for array in arrays]


def new_layer(size: int, dtype: str = "f4") -> list:
    return [np.full(size, value, dtype) for value in (1, 0, 0, 1)]


def marks_select_by_name_pattern_and_index() -> None:
    path, one = WORK / "marks.npz", np.ones((1, 1))
    named = {"body": {"w": one, "b": one}, "body2.w": one, "head.b": one}
    listed = [one, np.array(3), one, one]
    for weights, frozen, expected in (
            (named, "body", "body.b body.w"), (named, ["*.b"], "body.b head.b"),
            (listed, 0, "0"), (listed, range(3), "0 1 2"), (tuple(listed), [-1], "3"),
            ({"arr_0": one, "arr_1": one}, 1, "arr_1")):
        qres.save_weights(path, weights, frozen=frozen, replace=True)
        qres.save_weights(path, qres.load_weights(path, weights), replace=True)
        with zipfile.ZipFile(path) as archive:
            assert [info.filename[:-4] for info in archive.infolist()
                    if info.comment == b"qres frozen"] == expected.split()
    for message, marks in (("matches no", {"local": "bod"}), ("invalid", {"local": .5}),
                           ("matches no", {"frozen": 7}), ("to train", {"frozen": "*"}),
                           ("both local and", {"local": "*.b", "frozen": "body"})):
        raises(ValueError, message, qres.save_weights, path, named, **marks)
    path.write_bytes(path.read_bytes().replace(b"qres frozen", b"qres molten"))
    raises(qres.DataError, "unknown mark", qres.load_weights, path)
    assert "unknown mark" in run_program("qres", "swarm", "create", "no", "--members",
                                         "2", "--model", path.name, cwd=WORK).stderr


def statistics_are_recognised_in_lists() -> None:
    matrix, bias, new = RANDOM.randn(9, 9), RANDOM.randn(9), new_layer(9)
    old = [abs(bias), bias, bias, abs(bias)]
    for number, (layers, expected) in enumerate((
            ([bias, *new, np.full(9, 0.25)], [4, 5]), (new[2:], [1, 2]),
            ([bias, *old, *old], [4, 5, 8, 9]), (new[1:], [2, 3]),
            ([*old[:2], abs(bias), abs(bias)], [3, 4]),  # after a ReLU
            ([new[0]] * 3, []), ([abs(bias)] * 4, []),  # RMS normalisation
            ([bias, new[0], new[0]], []), ([*new[:2], new[0]], []),
            ([new[1], *new[:2], *new[:2]], []), ([bias, abs(bias)], []))):
        model = {str(i): array for i, array in enumerate([matrix, *layers, matrix])}
        assert sorted(map(int, unnamed_statistics(model))) == expected, number
        with Pair(f"list{number}", model, ROUNDED) as pair:
            assert (f"{len(expected)} averaged" in pair.created) == bool(expected)
            said = pair.swarm_command("init old --nodes 4 --model initial.npz")
            assert ("can become negative" in said) == bool(expected)


def statistics_settle_at_the_mean() -> None:
    """One member has a constant channel, and the scales differ widely."""
    means = np.array([[-1, 0.1, 1000, -300], [5, 0.2, 1010, -310]])
    variances = np.array([[1, 1e-3, 3e4, 0], [3, 2e-3, 4e4, 0.5]])
    model = [np.eye(4), *new_layer(4, "f2"), np.array(0), *new_layer(4),
             *new_layer(4, "f8")]
    with Pair("mean", model, ROUNDED) as pair:
        model = pair.begin(model)
        for _ in range(8):
            trained = list(model), list(model)
            for own, mean, variance in zip(trained, means, variances):
                for i in 3, 8, 12:
                    own[i:i + 2] = np.array([mean, variance], own[i].dtype)
            model = pair.average(*trained)
            assert bits(model) == bits(pair.output().values())
        for i in 3, 8, 12:  # 8 bits resolve 1/127 of the largest disagreement
            assert np.allclose(model[i], means.mean(0), rtol=0.01, atol=0.06), model
            assert np.allclose(model[i + 1], variances.mean(0), rtol=0.1), model
        assert (model[0] == np.eye(4)).all()
        model[4][0] = -1
        raises(ValueError, "'4' has a negative value", pair.client.average, model)
        qres.save_weights(pair.path / "trained.npz", model, replace=True)
        assert "negative" in pair.swarm_command(f"{AVERAGE} --url {pair.url}", 4)


def exports_have_the_global_statistics() -> None:
    initial = {"bn.running_var": np.ones(2), "w": np.zeros(3)}
    with Pair("export", initial, ROUNDED) as pair:
        trained = {name: array + 8 for name, array in pair.begin(initial).items()}
        model = pair.average(trained, trained)
        assert np.allclose(model["bn.running_var"], 9, rtol=0.5), model
        for source in (f"--url {pair.url}",
                       f"--state state2 --digest {pair.client.last.digest}"):
            assert "warning" not in pair.swarm_command(f"{EXPORT} {source}")
            loaded = qres.load_weights(pair.path / "out.npz", initial)
            assert bits(loaded.values()) == bits(model.values())


def marks_hold_under_a_projection() -> None:
    initial = {"bn.running_var": np.ones(2), "fixed": np.array([-0.0, 0.1]),
               "idle": np.zeros(50), "own": np.zeros(2), "w": np.zeros(1000)}
    with Pair("marks", initial, "--microcontrollers", local="own",
              frozen="fixed") as pair, warnings.catch_warnings(record=True) as caught:
        assert "1050 weights" in pair.created and "1 frozen, 2 local" in pair.created
        model = pair.begin({**initial, "own": np.ones(5)})
        for _ in range(2):
            trained = {name: array + (name != "idle") for name, array in model.items()}
            model = pair.average(trained, trained)
        assert bits(model.values()) == bits(pair.output().values())
        assert model["fixed"].tobytes() == initial["fixed"].tobytes()
        assert [*model["own"], *model["bn.running_var"]] == [3] * 7
        assert "frozen=['idle']" in str(caught[-1].message)
        assert "'idle' moves" in pair.said
        assert "initial values" in pair.swarm_command(f"{EXPORT} --url {pair.url}")
        loaded = qres.load_weights(pair.path / "out.npz", model)
        assert bits(loaded.values()) == bits(model.values())
        qres.save_weights(pair.initial, initial, local=["own", "fixed"], replace=True)
        assert "differs" in pair.swarm_command(f"{EXPORT} --url {pair.url}", 4)
        for other in initial, qres.load_weights(pair.initial):
            raises(ValueError, "not the initial weights", pair.client.start, other)


def start_keeps_the_statistics_that_a_member_has_trained() -> None:
    """As in release 0.5, whose files had none. Averaged statistics are replaced."""
    initial = {"bn.running_var": np.full(2, 3.0), "w": np.zeros(3)}
    for name, options, kept in (("own", "--microcontrollers", 7), ("exact", "", 3),
                                ("rounded", ROUNDED, 3)):
        with Pair(name, initial, options) as pair:
            pair.begin(initial)
            for own, expected in (7.0, kept), (1.0, 3):
                like = {**initial, "bn.running_var": np.full(2, own)}
                model = pair.client.start(qres.load_weights(pair.initial, like))
                assert np.allclose(model["bn.running_var"], expected), (name, model)


def rounded_swarm_keeps_the_integers_of_a_member() -> None:
    initial = {"n": np.arange(2), "w": np.zeros(3)}
    like = {"n": np.array([7, 8]), "w": np.ones(3)}
    with Pair("integers", initial, "--bits 8") as pair:
        assert pair.begin(like)["n"].tolist() == [7, 8]
        assert qres.load_weights(pair.path / "out.npz", like)["n"].tolist() == [7, 8]


CASES = (marks_select_by_name_pattern_and_index, statistics_are_recognised_in_lists,
         rounded_swarm_keeps_the_integers_of_a_member,
         statistics_settle_at_the_mean, exports_have_the_global_statistics,
         marks_hold_under_a_projection,
         start_keeps_the_statistics_that_a_member_has_trained)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES))

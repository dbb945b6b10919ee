#!/usr/bin/env python3
"""test_model_history.py: listing, exporting and retaining past models.

Usage: test_model_history.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import json
import math
import re
import struct
import sys
from types import SimpleNamespace

import swarm_package
from harness import BUILD, NAMES, swarm_directory, tap
from http_api import Listener
from swarm_package import raises

swarm_package.prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402
from training_swarm import DEFAULT, RELEASED, TRUSTING, TrainingSwarm  # noqa: E402


def files_of(swarm, number):
    return sorted(swarm.directory.glob(f"state{number}/swarm/*/history/*"))


def export(swarm, *options):
    swarm.qres("swarm", "model", "--model", "initial.npz", "-o", "out.npz", "--force",
               *options)
    return np.load(swarm.directory / "out.npz")["w"].tolist()


def stored_history(swarm, state):
    text = swarm.qres("swarm", "history", "--json", "--state", state)
    return json.loads(text)["models"]


def every_client_lists_and_exports(directory, policy=DEFAULT):
    with TrainingSwarm(BUILD, directory, 2, *policy) as swarm:
        swarm.connect(swarm.numbers)
        assert swarm.history(1) == []
        models = [swarm.apply(swarm.numbers, 1) for _ in range(3)]
        history, digest = swarm.history(1), models[1]["digest"]
        assert [swarm.ask(1, f"?applied_steps={n}")[1] for n in (1, 2, 3)] == models
        assert "several models" in str(swarm.ask(1, "?digest=")[1])
        assert swarm.ask(1, "/history?limit=1")[1]["models"] == history[2:]
        for query, status in (("?applied_steps=4", 404), ("?applied_steps=-1", 400),
                              ("?step=2", 400), ("/history?x", 400)):
            assert swarm.ask(1, query)[0] == status

        client = qres.Swarm(swarm.url(1))
        assert [(each.applied_steps, each.contributors, each.discarded)
                for each in client.history()] == [(n, (1, 2), False) for n in (1, 2, 3)]
        client.start({"w": np.zeros(3)})
        raises(ValueError, "no such model", client.model, applied_steps=999)
        past = client.model(applied_steps=2).weights.tolist()
        newest = client.last.weights.tolist()
        assert client.model(digest=digest).applied_steps == 2
        assert np.allclose(np.abs(past), 2, atol=0.1)

        swarm.pass_steps(1)
        swarm.qres("backup", "--state", "state1", "backup")
        swarm.qres("restore", "backup", "--state", "restored")
        swarm.kill(1)
        for source in (("--url", swarm.url(2)), ("--state", "state1"),
                       ("--state", "restored")):
            assert export(swarm, *source) == newest
            assert export(swarm, *source, "--applied-steps", "2") == past
            assert export(swarm, *source, "--digest", digest) == past
            assert re.search(rf"\n +2 +\S+Z +{models[1]['digest'][:8]} +- +no "
                             r"+1-2\n", swarm.qres("swarm", "history", *source))
            done = swarm.run("qres", "swarm", "model", *source, "--applied-steps", "9")
            assert done.returncode == 1 and "swarm history" in done.stderr, done
        swarm.qres("check", "--state", "state1")
        swarm.start(1)
        assert swarm.history(1) == history == stored_history(swarm, "state1")


def every_client_exports_coefficients(directory):
    every_client_lists_and_exports(directory, TRUSTING)


def older_models_are_thinned(directory):
    with TrainingSwarm(BUILD, directory, 2, *TRUSTING) as swarm:
        swarm.start(1, "--model-history", "8")
        swarm.connect([2], "--model-history-size", "6K")
        for _ in range(30):
            swarm.apply(swarm.numbers, 1)
        swarm.pass_steps(1)
        kept = [each["applied_steps"] for each in swarm.history(1)]
        assert kept[0] == 1 and kept[4:] == [27, 28, 29, 30], kept
        assert any(8 <= each <= 20 for each in kept), kept
        assert (len(files_of(swarm, 1)), len(files_of(swarm, 2))) == (8, 5)


def seat_order(swarm):
    """spec/committee.md 1."""
    join, count = swarm.directory / "fleet/node-01.join", len(swarm.numbers)
    stride, first = struct.unpack_from("<II", join.read_bytes(), 48)
    while math.gcd(stride, count) != 1:
        stride += 1
    return [(stride * k + first) % count + 1 for k in range(count)]


def a_discarded_model_is_reported_and_kept(directory):
    """The two sides of the partition run one after the other."""
    with TrainingSwarm(BUILD, directory, 6, *RELEASED) as swarm:
        order = seat_order(swarm)
        winners, losers = order[:3], order[3:]
        swarm.connect(swarm.numbers)
        for _ in order:
            swarm.apply(swarm.numbers)
        for number in losers:
            swarm.kill(number)
        for _ in range(2):
            swarm.apply(winners)
        swarm.pass_steps(1)
        for number in winners:
            swarm.kill(number)
        swarm.connect(losers, "--model-history", "4")
        lost, node = swarm.apply(losers, 5), losers[0]
        listener = Listener(SimpleNamespace(port=swarm.http[node]))
        swarm.connect(winners)
        swarm.advance_until(
            lambda: all(swarm.metric(n, "qres_model_discarded_total") for n in losers),
            "a discarded model")
        while listener.next()["kind"] != "discarded":
            pass
        listener.close()
        assert swarm.metric(winners[0], "qres_model_discarded_total") == 0
        for _ in range(6):
            swarm.apply(swarm.numbers)
        swarm.kill(node)
        assert [each["digest"] for each in stored_history(swarm, f"state{node}")
                if each["discarded"]] == [lost["digest"]]
        command = re.search(r"discarded the model.*`qres (.*)`", swarm.log(node))[1]
        swarm.qres(*command.replace("INITIAL", "initial").split())
        assert np.allclose(abs(np.load(directory / "OUT.npz")["w"]), 5, atol=0.7)


def damage_and_write_errors_do_not_stop_training(directory):
    with TrainingSwarm(BUILD, directory, 2, *DEFAULT) as swarm:
        swarm.connect(swarm.numbers)
        member, = directory.glob("state1/swarm/*-1")
        (member / "history").touch()  # in place of the directory
        models = [swarm.apply(swarm.numbers, 1) for _ in range(2)]
        first = "?applied_steps=1"
        swarm.pass_steps(1)
        assert swarm.ask(1, first) == (200, models[0])
        assert swarm.log(1).count("stays in memory") == 1
        (member / "history").unlink()
        swarm.apply(swarm.numbers, 1)
        swarm.pass_steps(1)
        assert len(files_of(swarm, 1)) == 3 and "writable again" in swarm.log(1)

        damaged = files_of(swarm, 1)[0]
        damaged.write_bytes(damaged.read_bytes()[:-8] + bytes(8))
        assert swarm.ask(1, first)[1]["code"] == "damaged"
        swarm.kill(1)
        assert damaged.name in swarm.run("qres", "check", "--state", "state1").stdout
        assert len(stored_history(swarm, "state1")) == 2
        for name in "submission", "training":
            (member / name).write_bytes(b"damaged" * 20)
        swarm.connect([1])
        assert swarm.apply(swarm.numbers, 2)["applied_steps"] == 4
        swarm.pass_steps(1)
        assert len(stored_history(swarm, "state1")) == 3 and not damaged.exists()


CASES = [
    every_client_lists_and_exports,
    every_client_exports_coefficients,
    older_models_are_thinned,
    a_discarded_model_is_reported_and_kept,
    damage_and_write_errors_do_not_stop_training,
]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory))

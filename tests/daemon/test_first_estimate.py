#!/usr/bin/env python3
"""test_first_estimate.py: a joining node receives an approximate global model.

Usage: test_first_estimate.py BUILD. Prints TAP. All sockets are on loopback.

The nodes join 131 rounds after the last step, when its inputs may have expired. They
cannot compute the global model then, so the estimate does not race with it.
"""

from __future__ import annotations

import math
import subprocess
import sys
import time
from contextlib import contextmanager

from harness import BUILD, NAMES, swarm_directory, tap, wait_until
from swarm_package import find_python, install
from vector_swarm import MODEL, Swarm

PYTHON = find_python()
LENGTH = 41  # two blocks, one of them padded
FOUNDERS = range(1, 6)
JOINER, WITHOUT_GENE, OTHER_GENE = 6, 7, 8


def model_at(progress: float) -> list[float]:
    return [progress * math.sin(i) + progress**2 * math.cos(3 * i)
            for i in range(LENGTH)]


def train_genes(swarm: Swarm) -> None:
    rows = [",".join(f"{x:.5f}" for x in model_at(step / 10)) for step in range(20)]
    (swarm.directory / "run.csv").write_text("\n".join(rows) + "\n")
    swarm.run("qres", "gene", "train-bottleneck", "run.csv", "-o", "run.gene",
              check=True)
    for name, inputs in [("other", 21), ("narrow", 4)]:
        (swarm.directory / "raw").write_bytes(bytes(range(6 * 4)) * inputs)
        swarm.run("qres", "gene", "train-bottleneck", "raw", "--type", "i32",
                  "--channels", str(inputs), "-o", f"{name}.gene", check=True)


def refuses_unusable_genes(swarm: Swarm) -> None:
    gene = bytearray((swarm.directory / "run.gene").read_bytes())
    gene[len(gene) // 2] ^= 1
    (swarm.directory / "damaged.gene").write_bytes(gene)
    (swarm.directory / "level.s").write_text("level r0\npredict r0\n")
    swarm.run("qres", "gene", "asm", "level.s", "-o", "level.gene", check=True)
    swarm.run("qres", "swarm", "init", "plain", "--nodes", "5", "--contacts",
              f"127.0.0.1:{swarm.udp[JOINER - 1]}", check=True)
    joiner = swarm.arguments(JOINER)
    plain = [word.replace("fleet/node-06", "plain/node-01") for word in joiner]
    for name, arguments, expected in [
        ("missing", joiner, "missing.gene: cannot open"),
        ("damaged", joiner, "damaged.gene: damaged, or not a gene; copy the gene"),
        ("level", joiner, "expected a bottleneck gene, but this is a"),
        ("narrow", joiner, "4 inputs, but the 41 weights of swarm fleet require 21"),
        ("run", plain, "swarm plain is not a vector swarm"),
        ("run", ["--state", "alone", "--stdin", "x"], "requires a vector swarm"),
    ]:
        done = swarm.run("qresd", *arguments, "--first-estimate", f"{name}.gene")
        assert expected in done.stderr, done
        assert done.returncode == (3 if "--join" in arguments else 2), done


def serves_an_estimate(swarm: Swarm) -> None:
    def find_expired() -> dict | None:
        """A member that confirmed late repeats its update, which renews the model."""
        oldest = min(swarm.node(number)["round"] for number in FOUNDERS)
        model = swarm.get(1, MODEL)
        return model if oldest > model["round"] + 131 else None

    model = wait_until(find_expired, "the updates to expire")
    swarm.start(WITHOUT_GENE)
    swarm.start(OTHER_GENE, "--first-estimate", "other.gene")
    for number in (WITHOUT_GENE, OTHER_GENE):
        wait_until(lambda n=number: swarm.node(n)["peers"], "a link")
    swarm.start(JOINER, "--first-estimate", "run.gene")
    wait_until(lambda: swarm.request(JOINER, MODEL)[0] == 200, "the estimate")

    estimate = swarm.get(JOINER, MODEL)
    assert estimate["peer"] in FOUNDERS, estimate
    assert {**estimate, "weights": None} == {
        **model, "weights": None, "estimate": True, "digest": None,
        "contributors": [], "peer": estimate["peer"]}, (estimate, model)
    distance = math.dist(estimate["weights"], model["weights"])
    assert 0 < distance < 0.05 * math.hypot(*model["weights"]), distance
    assert f"first estimate of the global model from node {estimate['peer']} " in (
        swarm.log(JOINER))
    assert swarm.request(JOINER, f"{MODEL}?view=local")[0] == 404


def clients_mark_it(swarm: Swarm) -> None:
    url = f"http://127.0.0.1:{swarm.http[JOINER]}"
    peer = swarm.get(JOINER, MODEL)["peer"]
    done = swarm.run("qres", "swarm", "model", "--url", url, "--quiet", check=True)
    assert len(done.stdout.split()) == LENGTH, done
    assert done.stderr.startswith("unverified first estimate"), done
    assert done.stderr.endswith(f"from node {peer}\n"), done

    install(swarm.directory)
    code = f"import qres; m = qres.Swarm({url!r}).model()\n"
    code += "print(m.estimate, m.digest, m.peer)"
    printed = subprocess.check_output([PYTHON, "-c", code], cwd=swarm.directory)
    assert printed.decode() == f"True None {peer}\n", printed


def serves_none_without_the_same_gene(swarm: Swarm) -> None:
    for number in (WITHOUT_GENE, OTHER_GENE):
        assert swarm.request(number, MODEL)[0] == 404
        swarm.stop(number)


def never_answers_a_submission_with_it(swarm: Swarm) -> None:
    status, answer = swarm.post(JOINER, model_at(0.5), timeout=0.5)
    assert status == 504, answer
    assert swarm.get(JOINER, MODEL)["estimate"]


def replaces_it_with_the_verified_model(swarm: Swarm) -> None:
    model = swarm.average({number: model_at(0.5) for number in [*FOUNDERS, JOINER]})
    assert not model["estimate"] and "peer" not in model and model["digest"], model


@contextmanager
def fixture():
    with swarm_directory() as directory, Swarm(
            BUILD, directory, 8, "--vector", str(LENGTH), speed=20) as swarm:
        train_genes(swarm)
        now = int(time.time())  # nothing expires in a swarm's first 255 rounds
        swarm.environment["QRES_CLOCK"] = f"{now},{now + 1000},20"
        for number in FOUNDERS:
            swarm.start(number, "--first-estimate", "run.gene")
        swarm.average({number: model_at(1.25) for number in FOUNDERS})
        yield swarm


CASES = (refuses_unusable_genes, serves_an_estimate, clients_mark_it,
         serves_none_without_the_same_gene, never_answers_a_submission_with_it,
         replaces_it_with_the_verified_model)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=fixture, dependent=True))

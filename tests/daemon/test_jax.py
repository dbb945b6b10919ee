#!/usr/bin/env python3
"""test_jax.py: a swarm trains a JAX pytree as it is, also in bfloat16.

Usage: test_jax.py BUILD [CASE...], with jax_packages.txt installed. Prints TAP.
"""

from __future__ import annotations

import sys
import textwrap

from harness import NAMES, tap
from swarm_package import raises
from trial_runs import Trial, temporary_trial

# isort: split
import jax
import jax.numpy as jnp
import numpy as np
import qres
from qres.weights import round_to_bfloat16

MODEL = """
import jax, jax.numpy as jnp

def create(seed):
    keys = jax.random.split(jax.random.key(seed))
    hidden = jax.random.normal(keys[0], (2, 16)).astype(jnp.bfloat16)
    return {"layers": [(hidden, jnp.zeros(16)), (),
                       (jax.random.normal(keys[1], (16,)) / 4, jnp.zeros(()))],
            "scale": jnp.ones(1), "unused": None}

def loss(model, x):
    (a, b), _, (c, d) = model["layers"]
    return jnp.mean((jnp.tanh(x @ a + b) @ c + d - jnp.sin(x[:, 0]) * x[:, 1]) ** 2)

@jax.jit
def train(model, x):
    def descend(_, model):
        return jax.tree.map(lambda w, g: w - 0.1 * g, model, jax.grad(loss)(model, x))
    return jax.lax.fori_loop(0, 50, descend, model)

data = [jax.random.uniform(jax.random.key(i), (200, 2), minval=-2 * i, maxval=2 - i)
        for i in range(2)]
"""


def pytree_learns_like_fedavg(trial: Trial) -> None:
    names: dict = {}
    exec(MODEL, names)
    create, loss, train, data = map(names.get, ("create", "loss", "train", "data"))
    qres.save_weights(trial.directory / "initial.npz", create(0), frozen="scale")
    trial.create(2)
    trial.run(trial.script(MODEL + textwrap.dedent("""
        swarm, like = qres.Swarm(), create(1)
        model = swarm.join(like)
        for step in swarm.steps(10):
            assert jax.tree.structure(model) == jax.tree.structure(like)
            assert all(isinstance(own, jax.Array) and own.dtype == other.dtype for
                       own, other in zip(jax.tree.leaves(model), jax.tree.leaves(like)))
            model = swarm.average(train(model, data[member]))
        assert train._cache_size() == 1
        print(swarm.evaluate(loss=loss(model, data[member])).loss)
    """)))
    exact = create(0)
    for _ in range(10):
        exact = jax.tree.map(lambda a, b: (a + b) / 2, *(train(exact, x) for x in data))
    export = qres.load_weights(trial.directory / "trial" / "model.npz", create(1))
    first, fedavg, exported = (np.mean([loss(model, x) for x in data])
                               for model in (create(0), exact, export))
    assert abs(exported / fedavg - 1) < 0.05 and exported < first / 5, exported
    assert abs(float(trial.lines[0].split()[1]) / exported - 1) < 1e-5
    assert "Notice" not in trial.errors


def files_restore_every_kind_of_leaf(trial: Trial) -> None:
    path = trial.directory / "leaves.npz"

    def create(value: float) -> list:
        return [jnp.full((2, 3), value, jnp.bfloat16), jnp.float16(value),
                np.full(2, value, jnp.bfloat16), np.dtype(jnp.bfloat16).type(value),
                jnp.arange(3), {"mask": jnp.ones(2, bool), "key": jax.random.key(1)}]

    qres.save_weights(path, create(0.3))
    assert [str(array.dtype) for array in np.load(path).values()] == [
        "float32", "float16", "float32", "float32", "int32", "bool"]
    assert repr(qres.load_weights(path, create(0))) == repr(create(0.3))
    for dtype in jnp.float8_e4m3fn, jnp.float8_e5m2, jnp.complex64:
        raises(ValueError, "has dtype", qres.save_weights, path, [jnp.ones(2, dtype)])
    raises(ValueError, "[1] is nan", qres.save_weights, path,
           jnp.array([0, np.nan], jnp.bfloat16))


def rounding_equals_that_of_jax(_: Trial) -> None:
    high = np.arange(0x7F7F, dtype=np.uint32) << 16
    values = np.concatenate([high + np.uint32(low) for low in (
        0, 0x7FFF, 0x8000, 0x8001, 0x80008000)]).view(np.float32)
    expected = values.astype(jnp.bfloat16).astype(np.float32)
    assert round_to_bfloat16(values).tobytes() == expected.tobytes()
    assert round_to_bfloat16(np.array(-1e39)) == float(jnp.finfo(jnp.bfloat16).min)


CASES = (files_restore_every_kind_of_leaf, rounding_equals_that_of_jax,
         pytree_learns_like_fedavg)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=temporary_trial))

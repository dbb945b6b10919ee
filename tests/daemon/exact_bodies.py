"""exact_bodies.py: submissions to a swarm whose model is one array, initially 0.

The functions work with any `vector_swarm.Swarm`, and never wait for a step.
"""

from __future__ import annotations

import hashlib
import json
import struct
from typing import Any, NamedTuple

import numpy as np
from vector_swarm import BINARY, MODEL, Swarm, read_response


class Parent(NamedTuple):
    digest: str
    weights: Any


def pack_model(weights: Any) -> bytes:
    """spec/exact_steps.md 2, for float32 or float64."""
    layout = b"qres arrays 1Tf" + struct.pack("<BBQ", weights.itemsize, 1, len(weights))
    counts = [len(weights) * (weights.itemsize == size) for size in (8, 0, 4)]
    return (hashlib.blake2b(layout, digest_size=32).digest()
            + struct.pack("<3I12x", *counts) + weights.tobytes())


def read_parent(swarm: Swarm, number: int, initial: Any) -> Parent | None:
    """Returns the member's newest model, or None unless the policy is exact."""
    if swarm.get(number, f"{MODEL}/policy")["projection"] != "arrays":
        return None
    response = read_response(swarm.send(number, MODEL, Accept=BINARY))
    if response.status == 404:
        return Parent("0" * 64, initial)
    end = 4 + struct.unpack_from("<I", response.body)[0]
    values = response.body[end:][-initial.nbytes:]
    return Parent(json.loads(response.body[4:end])["digest"],
                  np.frombuffer(values, initial.dtype) if values else initial)


def make_body(swarm: Swarm, number: int, base: Parent | None, change: Any,
              **fields: Any) -> str | bytes:
    """Without a base or a change, the body is JSON."""
    fields["initial"] = swarm.get(number, f"{MODEL}/policy")["initial"]
    if change is None:
        return json.dumps(fields)
    if base is None:
        return json.dumps({"change": change, **fields})
    head = json.dumps({"parent": base.digest, **fields}).encode()
    trained = (base.weights + change).astype(base.weights.dtype)
    return (struct.pack("<I", len(head)) + head + pack_model(trained)
            + pack_model(np.zeros_like(trained)))

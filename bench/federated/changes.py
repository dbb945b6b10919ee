"""changes.py: the arithmetic of a committee swarm, without its network.

Projection is the Python client's code. Quantisation, aggregation and momentum
are qres/change.h, through ctypes.
"""
import ctypes as c
import importlib
import sys
import types
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .library import RULES, address

# The defaults of `qres swarm init --model`.
FRACTION_BITS = 20
NORM = 1000
BITS = 4
MOMENTUM = 0.7
FAULTS = 3
GAIN_DIVISOR_MIN = 256

UNIT = 2.0**-FRACTION_BITS
DELTA_BITS = 8

Bytes = NDArray[np.uint8]
Getter = c.CFUNCTYPE(c.c_void_p, c.c_void_p, c.c_size_t)


class Training(c.Structure):
    _fields_ = [("initial", c.c_uint8 * 32), ("seed", c.c_uint8 * 16),
                ("weights", c.c_uint32), ("gain", c.c_uint32), ("norm", c.c_uint32),
                ("coefficients", c.c_uint16), ("projection", c.c_uint8),
                ("fraction_bits", c.c_uint8), ("change_bits", c.c_uint8),
                ("momentum", c.c_uint8), ("rule", c.c_uint8), ("faults", c.c_uint8),
                ("is_masked", c.c_uint8)]


class Changes(c.Structure):
    _fields_ = [("get", Getter), ("context", c.c_void_p), ("count", c.c_size_t),
                ("work", c.c_void_p)]


def import_client(module: str) -> Any:
    """Imports a module of bindings/python without building its extension."""
    package = sys.modules.setdefault("qres_source", types.ModuleType("qres_source"))
    package.__path__ = [str(Path(__file__).resolve().parents[2] /
                            "bindings" / "python" / "qres")]
    return importlib.import_module(f"qres_source.{module}")


def make_projection(weights: int, count: int, seed: int,
                    gain: float | None = None) -> Any:
    return import_client("projection").Projection(
        np.random.default_rng([seed, 2]).bytes(16), weights, count,
        gain or max(1, weights / max(count, GAIN_DIVISOR_MIN)), FRACTION_BITS)


def change_size(count: int, bits: int) -> int:
    """QRES_CHANGE_SIZE."""
    return (count + 31) // 32 + (count * bits + 7) // 8


class Committee:
    """Holds `count` coefficients. All values are in multiples of UNIT."""

    def __init__(self, build: Path, count: int, bits: int = BITS,
                 momentum: float = MOMENTUM, rule: str = "clipped mean",
                 is_masked: bool = False) -> None:
        self.c = c.CDLL(str(build / "core" / "libqres.so"))
        self.training = c.byref(Training(
            weights=count, gain=256, norm=NORM << FRACTION_BITS, coefficients=count,
            fraction_bits=FRACTION_BITS, change_bits=bits, faults=FAULTS,
            momentum=round(256 * momentum), rule=RULES[rule], is_masked=is_masked))
        self.count, self.bits, self.step = count, bits, 0
        self.coefficients = np.zeros(count, dtype=np.int32)
        self.delta: Bytes | None = None

    def encode(self, changes: NDArray[Any]) -> list[Bytes]:
        """Omits the changes that a recorder or an aggregator refuses."""
        accepted = []
        rows = np.rint(np.clip(changes, 1 - 2**31, 2**31 - 1))
        for member, row in enumerate(rows.astype(np.int32, order="C")):
            out = np.zeros(change_size(self.count, self.bits), dtype=np.uint8)
            status = self.c.qres_change_encode(
                self.training, address(row), c.c_uint64(self.step << 16 | member),
                address(out))
            if status == 0 and self.c.qres_change_is_valid(self.training, address(out)):
                accepted.append(out)
        return accepted

    def aggregate(self, changes: NDArray[Any], previous: Bytes | None) -> Bytes:
        encoded = self.encode(changes)
        if len(encoded) <= 2 * FAULTS:
            raise OverflowError(f"only {len(encoded)} changes are within the norm")
        pointers = [each.ctypes.data for each in encoded]
        work = np.zeros(self.count + 2 * len(encoded), dtype=np.int32)
        delta = np.zeros(change_size(self.count, DELTA_BITS), dtype=np.uint8)
        described = Changes(Getter(lambda _, member: pointers[member]), None,
                            len(encoded), address(work))
        status = self.c.qres_change_aggregate(
            self.training, c.byref(described),
            None if previous is None else address(previous), address(delta))
        if status != 0:
            raise RuntimeError(f"qres_change_aggregate() returned {status}")
        return delta

    def preview(self, changes: NDArray[Any]) -> NDArray[np.int32]:
        """The aggregate of one change per row, without momentum."""
        delta, values = self.aggregate(changes, None), np.zeros_like(self.coefficients)
        self.c.qres_change_apply(self.training, address(delta), address(values))
        return values

    def advance(self, changes: NDArray[Any]) -> None:
        """Completes a step. Raises OverflowError if it would lack a quorum."""
        self.delta = self.aggregate(changes, self.delta)
        self.c.qres_change_apply(self.training, address(self.delta),
                                 address(self.coefficients))
        self.step += 1

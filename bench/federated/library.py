"""library.py: aggregation, reputation and updates of libqres, through ctypes."""
import ctypes as c
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from .digits import LENGTH, MEMBERS, Array

RULES = {"trimmed mean": 0, "clipped mean": 1, "plain mean": 2}
ONE = 1 << 16
# From include/qres/{aggregate,reputation,trust}.h and averager_model.c.
HARMFUL_FACTOR = 1 << 23
POINTS_LEAST = 20
POINTS_MOST = 100
DIMENSION_MAX = 179
SHORT_STORMS = 1
SCALE_MAX = 24

Signing = c.CFUNCTYPE(None, c.c_void_p, c.c_void_p, c.c_size_t, c.c_void_p)


class Updates(c.Structure):
    _fields_ = [("value", c.c_void_p), ("context", c.c_void_p),
                ("weights", c.c_void_p), ("count", c.c_size_t),
                ("length", c.c_size_t), ("work", c.c_void_p),
                ("weight", c.c_void_p)]


class Policy(c.Structure):
    _fields_ = [("keys", c.c_uint8 * 64), ("times", c.c_uint64 * 2),
                ("fleet", c.c_uint32), ("limits", c.c_uint16 * 6),
                ("norm", c.c_uint32), ("options", c.c_uint32)]


class Monitor(c.Structure):
    _fields_ = [("window", c.c_uint16 * 34), ("zeros", c.c_uint32),
                ("scale", c.c_uint8), ("is_fixed", c.c_uint8)]


class Statement(c.Structure):
    _fields_ = [("values", c.c_int32 * DIMENSION_MAX),
                ("tail", c.c_uint64 * 7), ("is_short", c.c_uint8),
                ("scale", c.c_uint8)]


class Signer(c.Structure):
    _fields_ = [("verify", c.c_void_p), ("sign", Signing),
                ("context", c.c_void_p)]


class Received(NamedTuple):
    """An update as peers read it."""
    values: Array
    size: int  # bytes
    scale: int  # log2 of the monitor's factor


def address(array: NDArray[Any]) -> c.c_void_p:
    return c.c_void_p(array.ctypes.data)


def memory(size: int) -> NDArray[np.uint64]:
    """Zeroed and aligned memory for a struct that is not read here."""
    return np.zeros(size // 8, dtype=np.uint64)


def to_fixed(values: Array) -> NDArray[np.int32]:
    return np.rint(np.clip(values, -32767, 32767) * ONE).astype(np.int32)


def describe(rows: NDArray[np.int32],
             weights: NDArray[np.uint16] | None) -> Any:
    work = (c.c_uint64 * 1024)()  # the cast keeps it alive
    return c.byref(Updates(None, address(rows),
                           None if weights is None else address(weights),
                           len(rows), LENGTH, c.cast(work, c.c_void_p)))


class Library:
    def __init__(self, path: Path) -> None:
        self.c = c.CDLL(str(path))
        self.policy = Policy()
        self.c.qres_policy_init(c.byref(self.policy))
        self.policy.fleet = MEMBERS
        if self.c.qres_policy_set_vector(c.byref(self.policy), LENGTH) != 0:
            raise RuntimeError(f"{path}: no policy for {LENGTH} weights")
        self.policy.options |= SHORT_STORMS
        self.signer = Signer(None, Signing(lambda *unused: None), None)

    def aggregate(self, rule: str, updates: Array,
                  weights: NDArray[np.uint16] | None = None) -> Array:
        rows, model = to_fixed(updates), np.zeros(LENGTH, dtype=np.int32)
        self.c.qres_aggregate(describe(rows, weights), RULES[rule],
                              address(model))
        return model / float(ONE)

    def factors(self, updates: Array, model: Array) -> NDArray[np.uint32]:
        rows, centre = to_fixed(updates), to_fixed(model)
        factors = np.zeros(len(rows), dtype=np.uint32)
        self.c.qres_aggregate_factors(describe(rows, None), address(centre),
                                      address(factors))
        return factors

    def move(self, updates: Array, model: Array, factors: NDArray[np.uint32],
             weights: NDArray[np.uint16]) -> Array:
        rows, moved = to_fixed(updates), to_fixed(model)
        self.c.qres_aggregate_move(describe(rows, weights), address(factors),
                                   address(moved))
        return moved / float(ONE)

    def freshness(self, ages: list[int]) -> NDArray[np.uint16]:
        weigh = self.c.qres_aggregate_freshness
        weigh.argtypes, weigh.restype = [c.c_uint64, c.c_uint64], c.c_uint16
        now, median = max(ages), sorted(ages)[len(ages) // 2]
        return np.array([weigh(now - age, now - median) for age in ages],
                        dtype=np.uint16)

    def rate(self, reputation: NDArray[np.uint64],
             factors: NDArray[np.uint32]) -> list[int]:
        """Notes one verdict per member and returns their points."""
        points = []
        for member, factor in enumerate(factors):
            serial = c.c_uint64(member + 1)
            self.c.qres_reputation_note(address(reputation), serial,
                                        int(factor < HARMFUL_FACTOR))
            points.append(self.c.qres_reputation_points(address(reputation),
                                                        serial))
        return points

    def transmit(self, values: Array, is_scaled: bool = True,
                 is_short: bool = False) -> Received:
        """Scales, writes and reads an update."""
        fraction = min(62, 30 - int(np.frexp(np.abs(values).max())[1]))
        given = np.rint(np.ldexp(values, fraction)).astype(np.int32)
        monitor = Monitor(is_fixed=not is_scaled)
        statement = Statement(is_short=is_short)
        self.c.qres_monitor_scale(c.byref(monitor), address(given),
                                  c.c_size_t(LENGTH), fraction, SCALE_MAX,
                                  statement.values)
        statement.scale = monitor.scale
        policy, received = c.byref(self.policy), Statement()
        certificate, wire, slot = memory(512), memory(1024), memory(128)
        size = self.c.qres_slot_write(policy, address(certificate),
                                      c.c_uint64(0), c.byref(statement),
                                      c.byref(self.signer), address(wire))
        if self.c.qres_slot_read(address(slot), policy, c.c_uint64(0),
                                 address(wire), c.c_size_t(size)) != 0:
            raise RuntimeError("the library rejected its own update")
        self.c.qres_slot_open(address(slot), policy, c.byref(received))
        read = np.array(received.values[:LENGTH], dtype=np.float64)
        return Received(np.ldexp(read, -16 - monitor.scale), size, monitor.scale)

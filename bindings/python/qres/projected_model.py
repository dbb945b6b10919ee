"""projected_model.py: a member's model in a swarm that projects or rounds changes.

Spec: spec/projection.md.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING, Any, Optional

import numpy as np

from .array_roles import (
    Role,
    Statistics,
    assign_roles,
    digest,
    named_statistic,
    unnamed_statistics,
)
from .batch_statistics import rebuild_statistic, statistic_change
from .errors import UsageError, notify
from .projection import EXACT_BITS, Projection
from .weights import Array, SharedArrays, marks_of, restore, round_to_bfloat16

if TYPE_CHECKING:
    from .swarm_results import SwarmPolicy

GlobalArrays = list[Optional[Array]]  # None stands for a local array


def fill(template: Any, arrays: GlobalArrays, integers: Collection[str]) -> Any:
    """Returns a global model with the structure and local arrays of `template`."""
    return SharedArrays.matching(template, len(arrays), False, integers).replace(arrays)


def other_initial(policy: SwarmPolicy, sizes: list[int],
                  shared: SharedArrays) -> UsageError:
    """`sizes` are the numbers of weights that the member's model may have."""
    problem = ("values, shapes, dtypes or marks differ" if policy.weights in sizes else
               f"got {sizes[0]} weights, expected {policy.weights}")
    if policy.weights in sizes and shared.in_bfloat16:
        problem += " (a model in bfloat16 requires a swarm that was created from one)"
    return UsageError(
        f"these are not the initial weights of swarm {policy.swarm}: {problem}; use "
        "qres.load_weights() on the swarm's --model file, and pass its result "
        "directly, because a copy loses the file's marks")


def identify(policy: SwarmPolicy, initial: Any) -> tuple[SharedArrays, list[Role]]:
    """Returns the arrays of `initial` and the roles that give the swarm's digest."""
    marks, stored, sizes = marks_of(initial), restore(initial, "stored"), []
    for statistics in Statistics:
        is_shared = statistics in (Statistics.AVERAGED, Statistics.TRAINED)
        shared = SharedArrays(stored, is_shared or any(map(named_statistic, marks)))
        arrays = dict(zip(shared.names, shared.arrays))
        roles = assign_roles(arrays, marks, statistics)
        sizes.append(sum(array.size for array, role in zip(shared.arrays, roles)
                         if role not in (Role.LOCAL, Role.FROZEN)))
        if sizes[-1] == policy.weights and digest(arrays, roles) == policy.initial:
            return shared, roles
    raise other_initial(policy, sizes, shared)


class ProjectedModel:
    """A member's initial weights, and the global model from which it is training."""

    integers: Collection[str] = ()  # all stay local

    def __init__(self, policy: SwarmPolicy, initial: Any) -> None:
        if policy.projection != "fixed":
            raise UsageError(f"swarm {policy.swarm} uses the unknown projection "
                             f"{policy.projection!r}; upgrade the qres package")
        shared, self.roles = identify(policy, initial)
        self.policy = policy
        self.projection = Projection(
            bytes.fromhex(policy.seed), policy.weights, policy.coefficients,
            policy.gain, policy.fraction_bits)
        self._type = np.dtype("<f8" if policy.bits == EXACT_BITS else "<i4")
        self.names = shared.names
        # Training in place must not alter them.
        self.initial = [array.copy() for array in shared.arrays]
        self.trained = self._indices(Role.TRAINED)
        self.averaged = self._indices(Role.MEAN, Role.VARIANCE)
        self._zeros = [np.zeros(self.initial[i].shape) for i in self.averaged]
        # With one coefficient per weight, an array moves only if a member trains it.
        self._untouched = self.trained if policy.coefficients < policy.weights else []
        # The arrays in bfloat16, as the script received `base` and as it asked since.
        self._in_bfloat16 = self._asked_bfloat16 = shared.in_bfloat16
        if policy.bits != EXACT_BITS or self._untouched:
            self._warn_of_trained_variances()
        self._no_change = memoryview(bytes(policy.coefficients * self._type.itemsize))
        self.base = self.origin = self.rebuild(self._no_change)

    def continue_from(self, base: GlobalArrays) -> None:
        self.base, self._in_bfloat16 = base, self._asked_bfloat16

    def rebuild(self, values: memoryview) -> GlobalArrays:
        """Returns the model with the coefficients in a response."""
        # The copy is aligned, which makes arithmetic faster.
        coefficients = np.frombuffer(values, self._type).copy()
        if (len(coefficients) != self.policy.coefficients
                or not np.isfinite(coefficients).all()):
            raise ValueError("invalid coefficients")
        start = [self.initial[i] for i in self.trained] + self._zeros
        arrays = dict(zip(self.trained + self.averaged,
                          self.projection.rebuild(start, coefficients)))
        for i in self.averaged:
            arrays[i] = rebuild_statistic(self.roles[i], self.initial[i], arrays[i])
        return [self.initial[i] if role is Role.FROZEN else arrays.get(i)
                for i, role in enumerate(self.roles)]

    def make_submission(self, weights: Any) -> dict[str, Any]:
        """The field "change" is a buffer of weights with 64 bits, or else of units."""
        shared = SharedArrays.matching(weights, len(self.base))
        shared.check_layout(self.base)
        new = shared.arrays
        for i in self._indices(Role.VARIANCE):
            if (new[i] < 0).any():
                raise UsageError(
                    f"array {self.names[i]!r} has a negative value, but the swarm "
                    "averages it as a variance; if it is not one, make a new swarm "
                    "from a dict that gives it another name")
        # Training began at the rounded values, so their rounding is not a change.
        rounded = self._in_bfloat16 | shared.in_bfloat16
        base = {i: round_to_bfloat16(array) if i in rounded else array
                for i, array in enumerate(self.base) if array is not None}
        statistics = [statistic_change(self.roles[i], self.initial[i], base[i], new[i])
                      for i in self.averaged]
        project = (self.projection.project_exactly if self.policy.bits == EXACT_BITS
                   else self.projection.project)
        change = project([new[i] for i in self.trained] + statistics,
                         [base[i] for i in self.trained] + self._zeros)
        if self._untouched and change.any():
            self._warn_of_drift(base, new)
        self._asked_bfloat16 = shared.in_bfloat16
        return {"change": [change.astype(self._type, copy=False).view("u1").data],
                "initial": self.policy.initial}

    def make_abstention(self, template: Any) -> dict[str, Any]:
        shared = SharedArrays.matching(template, len(self.base), finite=False)
        shared.check_layout(self.base)
        self._asked_bfloat16 = shared.in_bfloat16
        if self.policy.extended:
            return {"abstain": True, "initial": self.policy.initial}
        return {"change": [self._no_change], "initial": self.policy.initial}

    def make_sums_submission(self, sums: Array) -> dict[str, Any]:
        """Only permutes the sums and changes signs, which preserves their bound."""
        if ([array.shape for array in self.initial] != [sums.shape]
                or self.initial[0].any() or self.policy.coefficients != sums.size):
            raise UsageError(
                f"class sums of shape {sums.shape} require a swarm that was created "
                "with --block-epsilon from zeros of that shape; swarm "
                f"{self.policy.swarm} has the shape {self.initial[0].shape}")
        change = self.projection.sum_buckets(sums.ravel() * self.projection.signs)
        return {"change": change.tolist(), "initial": self.policy.initial}

    def _indices(self, *roles: Role) -> list[int]:
        return [i for i, role in enumerate(self.roles) if role in roles]

    def _warn_of_trained_variances(self) -> None:
        found = unnamed_statistics(dict(zip(self.names, self.initial)))
        names = [self.names[i] for i in self.trained if self.names[i] in found]
        if Role.VARIANCE in map(found.get, names):
            notify(f"arrays {', '.join(names)} look like statistics of batch "
                   "normalisation, but this swarm trains them, so a variance can "
                   "become negative; make a new swarm with `qres swarm create`, or "
                   f"from qres.save_weights(..., local={names})")

    def _warn_of_drift(self, base: dict[int, Array], new: list[Array]) -> None:
        self._untouched = [i for i in self._untouched if (new[i] == base[i]).all()]
        names = [self.names[i] for i in self._untouched
                 if (base[i] != self.initial[i]).any()]
        if names:
            self._untouched = []
            notify("some arrays move although this member does not train them, because "
                   "they share coefficients with others; to keep them constant, make a "
                   f"new swarm from qres.save_weights(..., frozen={names})")

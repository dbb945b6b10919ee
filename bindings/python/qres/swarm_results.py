"""swarm_results.py: the policies, models and evaluations that a Swarm returns."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import TypeVar, cast

from .errors import UsageError
from .projected_model import GlobalArrays, fill
from .weights import Vector, concatenate, flatten, unflatten

Weights = TypeVar("Weights")


@dataclass(frozen=True)
class SwarmPolicy:
    """The parameters of a swarm, and the state of this member.

    Attributes:
        swarm: The name of the swarm.
        protocol: "committee" for rotating aggregators, or "gossip".
        weights: The number of weights in the model.
        coefficients: The number of values that members exchange in their place.
        projection: "arrays" if steps are exact, "fixed" if changes are projected or
            rounded, or "none" in a swarm created with `--vector`.
        seed: The seed of the projection, in hexadecimal.
        initial: The digest of the initial weights, in hexadecimal.
        gain: The factor by which a projected change is multiplied.
        fraction_bits: Coefficients are multiples of 2**-fraction_bits, unless `bits`
            is 64 or steps are exact.
        masked: Whether the swarm uses secure aggregation.
        step_seconds: The duration of a training step.
        current: Whether the recorder has caught up with its peers.
        sent_bytes: The bytes that it has sent to them, including all headers.
        transition_proofs: Whether a change must be trained from the newest model.
        carries_loss: Whether the `loss` given to `average` enters the model.
        weighted: Whether members count in proportion to their `examples`.
        paced: Whether steps wait for members that are training.
        waiting: Whether they do so now, or `qres swarm run` supervises this member.
        bits: The number of bits per coefficient of a change; 32 with masked groups.
            With exact steps it is 0, or 64 with masks.
        has_sums: Whether this member's class sums are waiting for the only step.
        extended: Whether members can abstain, evaluate and report metrics.
        early_steps: Whether a step begins as soon as the previous one is certified.
        metrics_max: The number of named metrics that a member can report at once.
        deadline_seconds: How long a step waits for members that are training. None if
            this follows their usual training time, or the swarm is not extended.
        applied_steps: The applied steps of the recorder's model.
        binary: Whether the recorder accepts and sends values in binary form.
        privacy_blocks: The declared number of blocks of a budget per block, or 0.
        group: The node numbers of this member's group, including its own. It is empty
            unless the swarm is from `qres swarm create --masked`.
        group_id: The lowest node number that the group has had, or 0.
        founding_groups: The number of groups that `create` formed, whose `group_id`
            counts from 1. It is 0 in a group that was added later.
        range: With exact steps and masks, a weight must change by less than this.
            Otherwise None.
        resolution: The unit to which such changes are rounded, or None.
    """

    swarm: str
    protocol: str
    weights: int
    coefficients: int
    projection: str
    seed: str
    initial: str
    gain: float
    fraction_bits: int
    masked: bool
    step_seconds: float
    current: bool = field(compare=False)
    sent_bytes: int = field(compare=False)
    transition_proofs: bool
    carries_loss: bool = field(compare=False)
    weighted: bool = field(compare=False)
    paced: bool = field(compare=False)
    waiting: bool = field(compare=False)
    bits: int = field(compare=False)
    extended: bool = field(compare=False)
    early_steps: bool = field(compare=False)
    metrics_max: int = field(compare=False)
    deadline_seconds: float | None = field(compare=False)
    applied_steps: int = field(compare=False)
    binary: bool = field(compare=False)
    # The recorder sends these only with a privacy budget or masked groups.
    has_sums: bool = field(default=False, compare=False)
    privacy_blocks: int = field(default=0, compare=False)
    group: tuple[int, ...] = field(default=(), compare=False)
    group_id: int = field(default=0, compare=False)
    founding_groups: int = field(default=0, compare=False)
    range: float | None = None
    resolution: float | None = None


@dataclass(frozen=True)
class SwarmEvaluation:
    """The members' combined evaluation of a global model.

    Attributes:
        members: The number of members whose values it includes.
        contributors: Their node numbers.
        loss: The weighted mean of their losses, or None. It is the median if the
            members do not trust each other.
        metrics: Their metrics by name, each combined like the loss.
    """

    members: int
    contributors: tuple[int, ...]
    loss: float | None
    metrics: dict[str, float] = field(hash=False)


@dataclass(frozen=True, eq=False)
class SwarmModel:
    """A model of a swarm.

    Attributes:
        swarm: The name of the swarm.
        step: The training step that produced the model.
        round: The last round of that step.
        members: The number of members whose weights it includes.
        contributors: Their node numbers.
        digest: 64 hexadecimal digits. Global models with equal digests have equal
            weights. None for an estimate.
        error: A robust average of the errors that the members reported, or None.
        converged: Whether that error is below 0.01.
        estimate: Whether this is only a joining node's first estimate, which is
            approximate and unverified. `Swarm.average` never returns one.
        peer: The number of the node that sent an estimate, or None.
        certified: Whether a quorum of aggregators signed the model. It is false in a
            gossip swarm, where a network partition can produce two models.
        applied_steps: The number of steps that changed the model, whereas `step` also
            counts idle ones. None in a gossip swarm.
        loss: The weighted mean of the contributors' losses, or None. It is the median
            if the members do not trust each other.
        metrics: The metrics that they gave to `Swarm.average`, combined like the loss.
        abstained: The node numbers of the members that counted only for the quorum.
            With masks, these are whole groups.
        evaluation: The result of `Swarm.evaluate` for this model, or None.
    """

    swarm: str
    step: int
    round: int
    members: int
    contributors: tuple[int, ...]
    digest: str | None
    error: float | None
    converged: bool
    estimate: bool
    _arrays: GlobalArrays = field(repr=False)
    peer: int | None = None
    certified: bool = False
    # The names of the integer arrays. None: `_arrays` is the vector of `--vector`.
    _integers: Collection[str] | None = field(default=None, repr=False)
    applied_steps: int | None = None
    loss: float | None = None
    metrics: dict[str, float] = field(default_factory=dict)
    abstained: tuple[int, ...] = ()
    evaluation: SwarmEvaluation | None = None

    @cached_property
    def weights(self) -> Vector:
        """The weights, as a one-dimensional float64 array. The first use builds it."""
        return concatenate([array for array in self._arrays if array is not None])

    def weights_like(self, template: Weights) -> Weights:
        """Returns the weights with the structure, shapes and dtypes of `template`.

        Entries that stay local are copied from the template.

        Raises:
            UsageError: The template has a different layout.
        """
        if self._integers is not None:
            return cast(Weights, fill(template, self._arrays, self._integers))
        count = len(flatten(template))
        if count != len(self.weights):
            raise UsageError(f"the template has {count} weights, but the model has "
                             f"{len(self.weights)}; use the same model on all members")
        return cast(Weights, unflatten(self.weights, template))


@dataclass(frozen=True)
class SwarmHistoryEntry:
    """A global model that a recorder keeps. `Swarm.model` returns its weights.

    Attributes:
        step: The training step that produced the model.
        applied_steps: The number of steps that changed the model until then.
        time: When the recorder obtained it, in UTC.
        digest: 64 hexadecimal digits.
        contributors: The node numbers of the members whose changes the step included.
        loss: As in `SwarmModel`.
        error: As in `SwarmModel`.
        discarded: Whether a separately trained model replaced it, as after a network
            partition. None if the recorder missed the steps that would show this.
        metrics: As in `SwarmModel`.
        abstained: As in `SwarmModel`.
        evaluation: As in `SwarmModel`.
    """

    step: int
    applied_steps: int
    time: datetime
    digest: str
    contributors: tuple[int, ...]
    loss: float | None
    error: float | None
    discarded: bool | None
    metrics: dict[str, float] = field(hash=False)
    abstained: tuple[int, ...]
    evaluation: SwarmEvaluation | None

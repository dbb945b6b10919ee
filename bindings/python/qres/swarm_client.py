"""swarm_client.py: federated averaging through a recorder's HTTP API.

This module and those that it imports do not need the compiled extension.
"""

from __future__ import annotations

import json
import math
import operator
import os
import re
import time
import weakref
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from http.client import HTTPException
from typing import Any, TypeVar, cast
from urllib.parse import quote

import numpy as np

from .block_sums import ClassSums
from .errors import (
    SwarmAccessError,
    SwarmConnectionError,
    SwarmTimeoutError,
    UsageError,
    notify,
)
from .projected_model import GlobalArrays, ProjectedModel, fill, read_coefficients
from .recorder_http import (
    RESPONSE_S,
    RESTART_S,
    RETRY_INTERVAL_S,
    TIMEOUT_MIN_S,
    RecorderHttp,
    read_refusal,
)
from .trainer_lease import TrainerLease
from .weights import (
    Vector,
    concatenate,
    flatten,
    load_weights,
    unflatten,
    with_own_statistics,
)

Weights = TypeVar("Weights")

LENGTH_MAX = 8192  # QRES_LENGTH_MAX
TIMEOUT_MAX_S = 1e8  # the most that the recorder accepts
CATCH_UP_S = 10.0  # allowed for the recorder to obtain its peers' model
TIMEOUT_STEPS = 8  # the recorder's default timeout
OVERRUN_S = 20.0  # for which a script may go on submitting after training has ended
# A swarm waits for a living process for three times its last training time, or for:
FIRST_LEASE_S = 600.0  # after start()
LOOP_LEASE_S = 86400.0  # in steps(), which knows that a change will follow
LEASE_S = 10.0  # after average(), which may have been the last call
AWAITED = re.compile("the step waits for[^.]*")  # in the recorder's timeout message
START_FIRST = "in a swarm created with --model, call start(initial_weights) first"


@dataclass(frozen=True)
class SwarmPolicy:
    """The parameters of a swarm, and the state of this member.

    Attributes:
        swarm: The name of the swarm.
        protocol: "committee" for rotating aggregators, or "gossip".
        weights: The number of weights in the model.
        coefficients: The number of values that members exchange in their place.
        projection: "fixed", or "none" if the coefficients are the weights.
        seed: The seed of the projection, in hexadecimal.
        initial: The digest of the initial weights, in hexadecimal.
        gain: The factor by which a projected change is multiplied.
        fraction_bits: Coefficients are multiples of 2**-fraction_bits.
        masked: Whether the swarm uses secure aggregation.
        step_seconds: The duration of a training step.
        current: Whether the recorder has caught up with its peers.
        sent_bytes: The bytes that it has sent to them, including all headers.
        transition_proofs: Whether a change must be trained from the newest model.
        carries_loss: Whether the `loss` given to `average` enters the model. None if
            the recorder runs QRES 0.5.
        weighted: Whether members count in proportion to their `examples`.
        paced: Whether steps wait for members that are training.
        waiting: Whether they do so now, or `qres swarm run` supervises this member.
        bits: The number of bits per coefficient of a change.
        has_sums: Whether this member's class sums are waiting for the only step.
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
    transition_proofs: bool = False
    carries_loss: bool | None = field(default=None, compare=False)
    weighted: bool = field(default=False, compare=False)
    paced: bool = field(default=False, compare=False)
    waiting: bool = field(default=False, compare=False)
    bits: int = field(default=0, compare=False)
    has_sums: bool = field(default=False, compare=False)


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
        weights: The weights, as a one-dimensional float64 array.
        peer: The number of the node that sent an estimate, or None.
        certified: Whether a quorum of aggregators signed the model. It is false in a
            gossip swarm, where a network partition can produce two models.
        applied_steps: The number of steps that changed the model, whereas `step` also
            counts idle ones. None in a gossip swarm or with a recorder of QRES 0.5.
        loss: The weighted mean of the contributors' losses, or None. It is the median
            if the members do not trust each other.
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
    weights: Vector
    peer: int | None = None
    certified: bool = False
    _arrays: GlobalArrays | None = field(default=None, repr=False)  # if projected
    applied_steps: int | None = None
    loss: float | None = None

    def weights_like(self, template: Weights) -> Weights:
        """Returns the weights with the structure, shapes and dtypes of `template`.

        Entries that stay local are copied from the template.

        Raises:
            UsageError: The template has a different layout.
        """
        if self._arrays is not None:
            return cast(Weights, fill(template, self._arrays))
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
    """

    step: int
    applied_steps: int
    time: datetime
    digest: str
    contributors: tuple[int, ...]
    loss: float | None
    error: float | None
    discarded: bool | None


class ChangeConsumed(UsageError):
    """This change is outdated, or may already have counted."""


class TrainingEnded(UsageError):
    """The recorder has the final model, and accepts no further change."""


def initial_path() -> str:
    return os.environ.get("QRES_INITIAL") or "initial.npz"


def check_integer(name: str, value: Any, minimum: int) -> int:
    with suppress(TypeError):
        if not isinstance(value, bool) and minimum <= operator.index(value) < 2**32:
            return operator.index(value)
    raise UsageError(f"invalid {name} {value!r}: expected an integer from {minimum} "
                     f"to {2**32 - 1}")


def check_loss(loss: Any) -> float:
    with suppress(TypeError, ValueError, RuntimeError):  # PyTorch raises the last
        value = float(loss.item() if hasattr(loss, "item") else loss)
        if math.isfinite(value):
            return value
    raise UsageError(f"invalid loss {loss!r}: expected one finite number, or None")


def make_vector_submission(weights: Any) -> dict[str, Any]:
    vector = flatten(weights)
    if len(vector) == 0:
        raise UsageError("got 0 weights: expected floating-point arrays; integer "
                         "arrays stay local")
    if len(vector) > LENGTH_MAX:
        raise UsageError(f"got {len(vector)} weights, but a swarm created with "
                         f"--vector has at most {LENGTH_MAX}; {START_FIRST}")
    return {"weights": vector.tolist()}


def tracks_submissions(policy: SwarmPolicy) -> bool:
    """Whether the recorder withdraws changes and recognises retries by their parent."""
    return policy.protocol == "committee" and policy.carries_loss is not None


def check_timeout(timeout: float | None) -> float | None:
    if timeout is not None and not timeout >= 0:
        raise UsageError(f"invalid timeout {timeout!r}: expected seconds, 0 or more")
    return None if timeout is None else min(timeout, TIMEOUT_MAX_S)


class Swarm:
    """A client of the recorder that is this machine's member of a swarm.

        swarm = qres.Swarm(url=None, token=None, timeout=None)
        weights = swarm.join()
        for step in swarm.steps(20):
            weights = swarm.average(train(weights))

    `url` is the recorder's HTTP address, or that of a TLS proxy in front of it. The
    default is `$QRES_SWARM_URL`, which `qres swarm run` sets, or http://localhost:7380.
    `token` is the content of its token file. `timeout` is the default for `average`,
    in seconds; with None, the call waits for eight training steps and at least a
    minute, and longer while steps wait for members that are training. Proxy settings
    in the environment are ignored. Use one object per thread.
    See [Train your own model](../guides/train-your-own-model.md).

    Attributes:
        last: The `SwarmModel` that `start` or `average` last returned, or None.
    """

    def __init__(self, url: str | None = None, token: str | None = None,
                 timeout: float | None = None) -> None:
        if url is None:
            url = os.environ.get("QRES_SWARM_URL") or "http://localhost:7380"
        self._http = RecorderHttp(url, token)
        self._policy: SwarmPolicy | None = None  # as of start()
        self._projected: ProjectedModel | None = None
        self._notices: set[str] = set()
        self._lease = TrainerLease(self._http)
        weakref.finalize(self, self._lease.release)
        self._last_step: int | None = None  # of the running steps() loop
        self._submissions = 0
        self._submissions_at_start = 0
        self._training_since = time.monotonic()
        self._ended_at: float | None = None
        self.url = url
        self.timeout = check_timeout(timeout)
        self.last: SwarmModel | None = None

    def __repr__(self) -> str:
        return f"qres.Swarm({self.url!r})"

    def join(self, like: Weights | None = None,
             timeout: float | None = None) -> Weights:
        """Calls `start` with the initial weights from the swarm's file.

        That is `$QRES_INITIAL`, which `qres swarm run` sets, or initial.npz.

        Args:
            like: A model, such as a `state_dict`, that gives the weights their
                structure. The default is a dict of arrays.
            timeout: See `start`.

        Returns:
            The newest global model, or the initial weights if there is none yet.
        """
        return self.start(cast(Weights, load_weights(initial_path(), like)), timeout)

    def start(self, initial: Weights, timeout: float | None = None) -> Weights:
        """Checks the initial weights and returns the model from which to train.

        A swarm created with `--model` requires this call before `average` and `model`.
        Call it again to catch up after a pause. It submits nothing, and withdraws a
        change that an earlier `average` left pending. Steps then wait for this member,
        unless it calls `model`, or `start` again, before its first change.

        Args:
            initial: The weights given to `qres swarm create --model`, in any
                form that `average` accepts; see `load_weights`. In a swarm created
                with `--vector`, only their number is checked.
            timeout: Seconds to wait for the recorder to catch up with its peers, 10
                by default. After that, the call issues a `Notice` and uses the model
                that the recorder has, because the first member has no peers. In a
                gossip swarm without a model, the call always waits this long.
                A recorder that is starting has as long again to open its port.

        Returns:
            The newest global model in the structure of `initial`, or a copy of
            `initial` if there is none yet. It is never an unverified estimate.

        Raises:
            UsageError: The swarm has other initial weights. For the remaining
                exceptions, see `average`.
        """
        if isinstance(initial, (str, os.PathLike)):
            raise UsageError(f"expected weights, not a path; pass "
                             f"qres.load_weights({str(initial)!r})")
        wait_s = check_timeout(timeout)
        if wait_s is None:
            wait_s = CATCH_UP_S
        self._http.allow_startup(wait_s)
        policy, projected = self.policy(), None
        if policy is not None and policy.projection != "none":
            projected = ProjectedModel(policy, initial)
            initial = cast(Weights, with_own_statistics(initial))
            weights = fill(initial, projected.base)
        else:
            vector = flatten(initial)
            if policy is not None and len(vector) != policy.weights:
                raise UsageError(f"got {len(vector)} weights, but swarm {policy.swarm} "
                                 f"has {policy.weights}; use the same model on all "
                                 "members")
            weights = unflatten(vector, initial)
        only_reads = (policy == self._policy and self._last_step is None
                      and self._submissions == self._submissions_at_start)
        if only_reads:
            self._lease.release()
        elif policy is not None and tracks_submissions(policy):
            # A client without write access is refused, but may still read models.
            with suppress(OSError, HTTPException):
                self._http.exchange("/start", b"{}", RESPONSE_S)
        model = self._catch_up(projected, wait_s)
        if model is not None:
            weights = model.weights_like(initial)
        self._policy, self._projected = policy, projected
        self._continue_from(model)
        self._ended_at, self._submissions_at_start = None, self._submissions
        if not only_reads:
            self._hold_lease(FIRST_LEASE_S)
        return cast(Weights, weights)

    def steps(self, count: int) -> Iterator[int]:
        """Yields step numbers from 1 until the global model has `count` applied steps.

        Call `start` first, and `average` in each iteration. All members leave the loop
        with the same model: one that joins late or restarts skips the completed steps.
        So does a second `qres swarm run`. Under that command, the loop also ends when
        another member's script exits.

        Raises:
            UsageError: `start` or `average` was not called, or the swarm does not count
                applied steps, as with gossip or a recorder of QRES 0.5.
        """
        if self._policy is None or not tracks_submissions(self._policy):
            raise UsageError("steps() requires a swarm from `qres swarm create`, and a "
                             "call of join() or start() first")
        last = check_integer("number of steps", count, 0)
        if count and self._applied_steps() >= last:
            notify(f"nothing to train: {self._applied_steps()} steps are "
                   f"already applied; ask for more than {count} to continue")
        try:
            while self._applied_steps() < last and self._ended_at is None:
                self._last_step, submissions = last, self._submissions
                self._hold_lease(LOOP_LEASE_S)
                yield self._applied_steps() + 1
                if self._submissions == submissions:
                    raise UsageError("expected a call of average() in each iteration "
                                     "of steps()")
        finally:
            self._last_step = None
            self._lease.release()

    def average(self, weights: Weights, error: float | None = None,
                timeout: float | None = None, *, loss: float | None = None,
                examples: int | None = None) -> Weights:
        """Submits weights and waits for the first global model that includes them.

        In a swarm created with `--model`, it submits the projected change since the
        weights that `start` or `average` last returned, so train from those.

        With aggregators, a change counts at most once. If it has expired or may
        already have counted, the call issues a `Notice` and returns the current global
        model. So it does with secure aggregation if the round fails, or the global
        model has advanced during training.

        With block privacy, pass the result of `class_sums`, and get the global
        `ClassSums`. This calls `join` if necessary, and sends no `error`, `loss` or
        `examples`. Only a member's first sums count: a later call returns the same
        model, and spends no privacy budget.

        Under `qres swarm run`, training ends when the first script exits. Later calls
        return the final model at once, and after 20 s they raise `SystemExit(0)`.

        If a recorder that this object has reached restarts, the call submits the
        weights again, until the timeout. Without a timeout or a call of `start`, it
        allows a minute for the restart.

        Args:
            weights: A floating-point NumPy array or PyTorch tensor of any shape, or
                a list, tuple or dict of them or of numbers. Integer and boolean
                arrays stay local: they are returned unchanged. With `--model`, so do
                plain integers, arrays that `save_weights` marked as local, and the
                statistics of batch normalisation unless the swarm averages them. With
                `--vector`, arrays are flattened in row-major order, and dicts in the
                alphabetical order of their keys.
            error: The model's error, such as its misclassification rate. The swarm
                reports convergence when the members' errors fall below 0.01.
            timeout: Seconds to wait, instead of the object's default.
            loss: The training loss, which enters `last.loss`. The default is `error`.
            examples: The number of training examples, as this member's weight. If the
                swarm cannot use this or `loss`, the first call issues a `Notice`.

        Returns:
            The global model in the structure, shapes and dtypes of `weights`, which
            is not modified. Members that get the model of the same step and use the
            same dtypes get identical bits. `last` has the step and the digest.

        Raises:
            UsageError: The number of weights is wrong, one is not finite or their
                norm is over the limit; the recorder is not in a vector swarm or has
                spent its privacy budget; or another client is waiting with different
                weights. A `ValueError`.
            SwarmTimeoutError: The time ran out. A call with the same weights continues
                to wait. Without one, a swarm with aggregators withdraws the change
                after eight steps.
            SwarmAccessError: The token is missing or wrong, or the recorder is
                read-only.
            SwarmConnectionError: The recorder cannot be reached.
        """
        timeout = self.timeout if timeout is None else check_timeout(timeout)
        if isinstance(weights, ClassSums):
            return cast(Weights, self._average_sums(weights, timeout))
        body = (make_vector_submission(weights) if self._projected is None
                else self._projected.make_submission(weights))
        if self._policy is not None and (self._policy.transition_proofs
                                         or tracks_submissions(self._policy)):
            body["parent"] = self.last.digest if self.last else "0" * 64
        body.update(self._make_report(loss, examples))
        if error is not None:
            body["error"] = float(error)
            if not 0 <= body["error"] < math.inf:
                raise UsageError(f"invalid error {body['error']}: expected a finite "
                                 "number, 0 or more, or None")
        training_s = time.monotonic() - self._training_since
        self._submissions += 1
        try:
            model = self._submit(body, timeout)
        except TrainingEnded:
            return self._finish_training(weights)
        except ChangeConsumed as refusal:
            notify(f"continuing from the current global model: {refusal}")
            return self._discard_change(weights)
        finally:
            self._hold_lease(max(3 * training_s, LEASE_S))
        if model is None or ("weights" in body
                             and len(model.weights) != len(body["weights"])):
            raise self._unexpected(200)
        result = model.weights_like(weights)
        self._continue_from(model)
        return result

    def model(self, *, applied_steps: int | None = None,
              digest: str | None = None) -> SwarmModel | None:
        """Returns the newest global model, or None if there is none yet.

        It submits nothing, and raises the same exceptions as `average`. A joining node
        with the setting `first-estimate` may return a model whose `estimate` is true.
        To continue training from the newest model, use `start` instead.

        Args:
            applied_steps: Selects the model after this step, as `steps` counts them.
            digest: Selects the model whose digest starts with this, even a discarded
                one. A model that `history` does not list raises `UsageError`.
        """
        if self._submissions == 0 and self._last_step is None:
            self._lease.release()  # this client may only read models
        query = "" if digest is None else f"?digest={quote(digest)}"
        if applied_steps is not None:
            if query:
                raise UsageError("got both applied_steps and digest; pass only one")
            query = f"?applied_steps={check_integer('applied_steps', applied_steps, 1)}"
        return self._request_model(query, None, self.timeout)

    def history(self) -> list[SwarmHistoryEntry]:
        """Lists the global models that the recorder keeps, oldest first.

        These are the recent ones, a selection of older ones, and discarded ones; see
        the setting `model-history`. The call does not require `start`.

        Raises:
            UsageError: The recorder is in a gossip swarm, or runs QRES 0.5 or earlier.
        """
        status, content = self._http.request("/history", None, self.timeout)
        if status == 404:
            raise UsageError(f"{self.url}: the recorder keeps no history; upgrade it")
        fields = self._read_fields(status, content)
        try:
            return [SwarmHistoryEntry(
                each["step"], each["applied_steps"],
                datetime.strptime(each["time"], "%Y-%m-%dT%H:%M:%S%z"), each["digest"],
                tuple(each["contributors"]), each["loss"], each["error"],
                each["discarded"]) for each in fields["models"]]
        except (ValueError, TypeError, KeyError):
            raise self._unexpected(status) from None

    def local_view(self) -> SwarmModel | None:
        """Returns this node's reputation-weighted view, or None if there is no model.

        Its weights differ between members; the other fields describe the global model.
        Only gossip swarms have a local view.
        """
        return self._request_model("?view=local", None, self.timeout)

    def policy(self) -> SwarmPolicy | None:
        """Returns the swarm's parameters, or None if the recorder runs QRES 0.4."""
        return self._request_policy(self.timeout)

    def _average_sums(self, sums: ClassSums, timeout: float | None) -> ClassSums:
        if sums.blocks is None:
            raise UsageError("expected the unchanged result of qres.class_sums(), "
                             "because privacy depends on its bound")
        zeros = np.zeros(sums.matrix.shape)
        if self._policy is None:
            self._http.allow_startup(CATCH_UP_S)
            policy = self.policy()
            has_file = policy is not None and policy.projection != "none"
            self.start(load_weights(initial_path()) if has_file else zeros)
        body = ({"change": sums.matrix.ravel().tolist()} if self._projected is None
                else self._projected.make_sums_submission(sums.matrix))
        model = self.model()
        self._submissions += 1
        if model is None:
            if (policy := self.policy()) is not None and policy.has_sums:
                notify("nothing was submitted: waiting for the model with this "
                       "member's earlier sums. If you have changed the features or "
                       "classes since, create a new swarm")
            try:
                model = self._submit(
                    {**body, "parent": "0" * 64, "privacy_unit": "block"}, timeout)
            except UsageError as refusal:  # the step may have ended without this member
                model = self.model()
                if model is None and isinstance(refusal, TrainingEnded):
                    raise UsageError("another member's script exited before the step; "
                                     "call average() on every member, even without "
                                     "data, and run the swarm again") from None
                if model is None:
                    raise
                notify(str(refusal))
        else:
            notify(f"nothing was submitted: the model is final, with the sums of "
                   f"{model.members} members")
        if model is None:
            raise self._unexpected(200)
        self._continue_from(model)
        return ClassSums(model.weights.reshape(zeros.shape).copy(), sums.classes)

    def _applied_steps(self) -> int:
        return (self.last.applied_steps or 0) if self.last else 0

    def _hold_lease(self, limit_s: float) -> None:
        self._training_since = time.monotonic()
        if self._policy is not None and self._policy.paced:
            self._lease.hold(limit_s)

    def _submit(self, body: dict[str, Any], timeout: float | None) -> SwarmModel | None:
        content = json.dumps(body, separators=(",", ":")).encode()
        query = f"?last_step={self._last_step}" if self._last_step else ""
        if timeout is not None or self._policy is None:
            return self._request_model(query, content, timeout)
        # A step can last days, and so can an outage that costs no step.
        timeout = max(RESTART_S, TIMEOUT_STEPS * self._policy.step_seconds)
        while True:
            try:
                return self._request_model(query, content, check_timeout(timeout))
            except SwarmTimeoutError as late:
                policy = self._request_policy(0)
                if policy is None or not policy.waiting:
                    raise
                if awaited := AWAITED.search(str(late)):
                    self._notify_once(f"{awaited[0]}. A script or notebook that is "
                                      "idle after start() counts as training for "
                                      f"{FIRST_LEASE_S / 60:g} minutes")

    def _finish_training(self, weights: Weights) -> Weights:
        final = self._discard_change(weights)
        if self._last_step and self._applied_steps() >= self._last_step:
            return final
        if self._ended_at is None:
            self._ended_at = time.monotonic()
            notify("training has ended, because another member's script has finished; "
                   "average() now returns the final model")
        elif time.monotonic() - self._ended_at > OVERRUN_S:
            notify("exiting, because this loop outlasts the training; loop over "
                   "Swarm.steps() to end with the other members")
            raise SystemExit(0)
        return final

    def _notify_once(self, message: str) -> None:
        if message not in self._notices:
            self._notices.add(message)
            notify(message)

    def _make_report(self, loss: float | None, examples: int | None) -> dict[str, Any]:
        report: dict[str, Any] = {}
        if loss is not None:
            report["loss"] = check_loss(loss)
        if examples is not None:
            report["examples"] = check_integer("examples", examples, 1)
        if report and self._policy is not None and self._policy.carries_loss is None:
            self._notify_once("a recorder of QRES 0.5 ignores loss and examples")
            return {}
        return report

    def _catch_up(self, projected: ProjectedModel | None,
                  wait_s: float) -> SwarmModel | None:
        deadline = time.monotonic() + wait_s
        while True:
            is_late = time.monotonic() >= deadline
            policy = self.policy()
            if policy is None or policy.current or is_late:
                response = self._http.request("", None, self.timeout)
                model = self._read_model(response, projected)
                if model is not None and model.estimate:
                    model = None
                # A gossip node cannot tell whether its peers have a model.
                if model or is_late or (policy and policy.protocol != "gossip"):
                    break
            time.sleep(RETRY_INTERVAL_S)
        if policy is not None and not policy.current:
            notify(f"{self.url}: the recorder has not caught up with a peer after "
                   f"{wait_s:g} s, so its model may be out of date; unless it is the "
                   "first member, check `qres node status`")
        return model

    def _discard_change(self, weights: Weights) -> Weights:
        model = self.model()
        self._continue_from(model)
        if model is not None:
            return model.weights_like(weights)
        if self._projected:
            self._projected.reset()
            return cast(Weights, fill(weights, self._projected.base))
        return cast(Weights, unflatten(np.zeros_like(flatten(weights)), weights))

    def _continue_from(self, model: SwarmModel | None) -> None:
        self.last = model
        if self._projected and model and model._arrays:
            self._projected.base = model._arrays

    def _request_policy(self, timeout: float | None) -> SwarmPolicy | None:
        status, content = self._http.request("/policy", None, timeout)
        if status == 404:
            return None
        fields = {"transition_proofs": False, "carries_loss": None, "weighted": False,
                  "paced": False, "waiting": False, "bits": 0, "has_sums": False,
                  **self._read_fields(status, content)}
        try:
            return SwarmPolicy(**{name: fields[name]
                                  for name in SwarmPolicy.__dataclass_fields__})
        except KeyError:
            raise self._unexpected(status) from None

    def _request_model(self, query: str, body: bytes | None,
                       timeout: float | None) -> SwarmModel | None:
        started = time.monotonic()
        # A new swarm may have the same initial weights, but it has another seed.
        if self._projected and self._request_policy(timeout) != self._policy:
            raise UsageError(f"{self.url}: the recorder has joined another swarm; call "
                             "start(initial_weights) again")
        if timeout:
            timeout = max(timeout - (time.monotonic() - started), TIMEOUT_MIN_S)
        response = self._http.request(query, body, timeout)
        return self._read_model(response, self._projected)

    def _read_model(self, response: tuple[int, bytes],
                    projected: ProjectedModel | None) -> SwarmModel | None:
        status, content = response
        if status == 404 and read_refusal(content)[0] == "model":
            return None
        fields: dict[str, Any] = {"peer": None, "certified": False,
                                  "applied_steps": None, "loss": None,
                                  **self._read_fields(status, content), "_arrays": None}
        if "notice" in fields:
            self._notify_once(str(fields["notice"]))
        if projected is None and "coefficients" in fields and "weights" not in fields:
            raise UsageError(START_FIRST)
        try:
            fields["contributors"] = tuple(fields["contributors"])
            if projected is None:
                fields["weights"] = np.array(fields["weights"], dtype=float).ravel()
            else:
                fields["_arrays"] = projected.rebuild(read_coefficients(fields))
                fields["weights"] = concatenate(
                    [array for array in fields["_arrays"] if array is not None])
            return SwarmModel(**{name: fields[name]
                                 for name in SwarmModel.__dataclass_fields__})
        except (ValueError, TypeError, KeyError):
            raise self._unexpected(status) from None

    def _read_fields(self, status: int, content: bytes) -> dict[str, Any]:
        """Returns the object in a response, or raises the recorder's refusal."""
        if status == 200:
            try:
                return {**json.loads(content)}
            except (ValueError, TypeError):
                raise self._unexpected(status) from None
        code, message = read_refusal(content)
        if code in ("consumed", "parent"):
            raise ChangeConsumed(message)
        if code == "ended":
            raise TrainingEnded(message)
        if code in ("step", "damaged"):
            raise UsageError(message)
        if code in ("body", "initial") and self._policy is None:
            message = f"{message.partition(';')[0]}; {START_FIRST}"
        if status == 401:
            problem = "wrong" if self._http.has_token else "missing"
            raise SwarmAccessError(f"{self.url}: {problem} token; pass the content of "
                                   "the recorder's token file as token=")
        if not message or status not in (400, 403, 409, 413, 504):
            raise self._unexpected(status)
        if status == 403:
            raise SwarmAccessError(f"{self.url}: {message}")
        raise (SwarmTimeoutError if status == 504 else UsageError)(message)

    def _unexpected(self, status: int) -> SwarmConnectionError:
        return SwarmConnectionError(
            f"{self.url}: unexpected response with HTTP status {status}; check that "
            "this is the --http address of a qresd that supports vector swarms")

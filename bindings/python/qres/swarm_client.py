"""swarm_client.py: federated averaging through a recorder's HTTP API.

This module and those that it imports do not need the compiled extension.
"""

from __future__ import annotations

import os
import re
import time
import weakref
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from http.client import HTTPException
from typing import Any, TypeVar, cast
from urllib.parse import quote

import numpy as np

from .block_sums import ClassSums, announce_release
from .errors import SwarmTimeoutError, UsageError, notify
from .exact_model import ExactModel
from .local_arrays import LocalArrays
from .model_api import EXCLUDED, ChangeConsumed, MemberModel, ModelApi, TrainingEnded
from .projected_model import ProjectedModel, fill
from .recorder_http import (
    RESPONSE_S,
    RESTART_S,
    RETRY_INTERVAL_S,
    RecorderHttp,
    RecorderUnreachable,
)
from .swarm_arguments import (
    check_error,
    check_integer,
    check_timeout,
    has_no_examples,
    make_report,
    make_vector_submission,
)
from .swarm_results import SwarmEvaluation as SwarmEvaluation
from .swarm_results import SwarmHistoryEntry as SwarmHistoryEntry
from .swarm_results import SwarmModel as SwarmModel
from .swarm_results import SwarmPolicy as SwarmPolicy
from .trainer_lease import TrainerLease
from .weights import flatten, load_weights, restore, unflatten

Weights = TypeVar("Weights")
Result = TypeVar("Result")

CATCH_UP_S = 10.0  # allowed for the recorder to obtain its peers' model
TIMEOUT_STEPS = 8  # the recorder's default timeout
OVERRUN_S = 20.0  # for which a script may go on submitting after training has ended
# A swarm waits for a living process for three times its last training time, or for:
FIRST_LEASE_S = 600.0  # after start(), and for an evaluation after steps()
LOOP_LEASE_S = 86400.0  # in steps(), which knows that a change will follow
LEASE_S = 10.0  # after average(), which may have been the last call
# Parts of the recorder's timeout message:
AWAITED = re.compile("the step waits for[^.]*")
CAUSE = re.compile(r"(?:within \S+ s: )(.+?)(?:\. The submission stays|$)")
UNATTENDED = re.compile("known to have submitted(?!.*unreachable)")
NEW_SWARM = "a new swarm from `qres swarm create`, without --microcontrollers"


class EvaluationAbandoned(Exception):
    """Nobody is working on the evaluation of the final model."""


def find_cause(failure: Exception) -> str:
    found = CAUSE.search(str(failure))
    return found[1] if found else str(failure)


def without_counts(cause: str) -> str:
    """A count of seconds or bytes does not make it another cause, but a node does."""
    return re.sub(r"(nodes? [0-9]+(?:(?:,| and) [0-9]+)*)|\b[0-9.]+", r"\1", cause)


def initial_path() -> str:
    return os.environ.get("QRES_INITIAL") or "initial.npz"


def tracks_submissions(policy: SwarmPolicy) -> bool:
    """Whether the recorder withdraws changes and recognises retries by their parent."""
    return policy.protocol == "committee"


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
    minute, and longer while steps wait for members that are training. In a `steps`
    loop, it then warns and keeps waiting. Proxy settings in the environment are
    ignored. Use one object per thread. The recorder must run QRES 0.7 or later.
    See [Train your own model](../guides/train-your-own-model.md).

    Attributes:
        last: The `SwarmModel` that `start`, `average` or `abstain` last returned, or
            None.
    """

    def __init__(self, url: str | None = None, token: str | None = None,
                 timeout: float | None = None) -> None:
        if url is None:
            url = os.environ.get("QRES_SWARM_URL") or "http://localhost:7380"
        self._http = RecorderHttp(url, token)
        self._api = ModelApi(self._http)
        self._local_arrays = LocalArrays()
        self._slow_trainers: set[str] = set()  # the waits for them that were reported
        self._omission = ""  # why a masked change was last left out
        self._lease_s = FIRST_LEASE_S  # outside steps()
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

    @property
    def _policy(self) -> SwarmPolicy | None:
        return self._api.policy

    @property
    def _projected(self) -> MemberModel | None:
        return self._api.projected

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
        policy, saved = self.policy(), None
        projected: MemberModel | None = None
        if policy.projection == "arrays":
            projected = ExactModel(policy, initial)
            saved = projected.integers - projected.unsaved
        elif policy.projection != "none":
            projected = ProjectedModel(policy, initial)
            initial = cast(Weights, restore(initial, "own"))
        else:
            vector = flatten(initial)
            if len(vector) != policy.weights:
                raise UsageError(f"got {len(vector)} weights, but swarm {policy.swarm} "
                                 f"has {policy.weights}; use the same model on all "
                                 "members")
        only_reads = (policy == self._policy and self._last_step is None
                      and self._submissions == self._submissions_at_start)
        if only_reads:
            self._lease.release()
        elif tracks_submissions(policy):
            # A client without write access is refused, but may still read models.
            with suppress(OSError, HTTPException):
                self._http.exchange("/start", b"{}", RESPONSE_S)
        model = self._catch_up(projected, wait_s)
        weights = (model.weights_like(initial) if model else
                   fill(initial, projected.base, projected.integers) if projected else
                   unflatten(vector, initial))
        self._api.policy, self._api.projected = policy, projected
        self._continue_from(model)
        self._local_arrays.remember(initial, saved)
        self._lease_s = FIRST_LEASE_S
        self._ended_at, self._submissions_at_start = None, self._submissions
        if not only_reads:
            self._hold_lease()
        return cast(Weights, weights)

    def steps(self, count: int) -> Iterator[int]:
        """Yields step numbers from 1 until the global model has `count` applied steps.

        Call `start` first, and `average` or `abstain` in each iteration. All members
        leave the loop with the same model: one that joins late or restarts skips the
        completed steps. So does a second `qres swarm run`. Under that command, the loop
        also ends when another member's script exits.

        In the loop, `average`, `abstain` and `evaluate` outlast any outage, also of the
        recorder, unless they have a timeout. They issue a `Notice` with its cause, and
        another when training resumes. If the process dies or raises an uncaught
        exception before the last step, its recorder reports a stall.

        Raises:
            UsageError: One of those calls is missing, or the swarm does not count
                applied steps, as with gossip.
        """
        if self._policy is None or not tracks_submissions(self._policy):
            raise UsageError("steps() requires a swarm from `qres swarm create`, and a "
                             "call of join() or start() first")
        last = check_integer("number of steps", count, 0)
        if count and self._applied_steps() >= last:
            notify(f"nothing to train: {self._applied_steps()} steps are "
                   f"already applied; ask for more than {count} to continue")
        submissions = None
        try:
            while self._applied_steps() < last and self._ended_at is None:
                if submissions is None and self._policy.extended:
                    self._lease.attach()  # the swarm's deadline limits the wait
                self._last_step, submissions = last, self._submissions
                self._hold_lease()
                yield self._applied_steps() + 1
                if self._submissions == submissions:
                    raise UsageError("expected a call of average() in each iteration "
                                     "of steps(), or of abstain() to skip a step")
        finally:
            self._last_step = None
            self._lease.detach(is_complete=self._applied_steps() >= last
                               or self._ended_at is not None)
            if self._policy.extended and self._submissions != submissions:
                # An evaluation may follow. The swarm's deadline limits the wait.
                self._lease.hold(FIRST_LEASE_S)
            else:
                self._lease.release()

    def average(self, weights: Weights, error: float | None = None,
                timeout: float | None = None, *, loss: float | None = None,
                examples: int | None = None,
                metrics: Mapping[str, float] | None = None) -> Weights:
        """Submits weights and waits for the first global model that includes them.

        In a swarm created with `--model`, train from the weights that `start` or
        `average` last returned. By default, the step then gives the members' weighted
        mean, rounded once to the type of each array in the swarm's file. A member that
        holds a wider type first rounds to that one.

        With aggregators, a change counts at most once. If it has expired or may
        already have counted, the call issues a `Notice` and returns the current global
        model. So it does with secure aggregation if the round fails, or the global
        model has advanced during training. With masks, a change is also left out
        unless its whole group contributes, and a `Notice` gives each new reason.
        Train again from the result: never submit the same training twice.

        With block privacy, pass the result of `class_sums`, and get the global
        `ClassSums`. This calls `join` if necessary, and sends no `error`, `loss` or
        `examples`. Only a member's first sums count: a later call returns the same
        model, and spends no privacy budget.

        Under `qres swarm run`, training ends when the first script exits. Later calls
        return the final model at once, and after 20 s they raise `SystemExit(0)`.

        If a recorder that this object has reached restarts, the call submits the
        weights again, until the timeout. Without a timeout or a call of `start`, it
        allows a minute for the restart. In a `steps` loop without a timeout, it warns
        and keeps waiting.

        Args:
            weights: An array of NumPy, PyTorch or JAX, of any shape, or a list, tuple
                or dict of them or of numbers. Boolean arrays, plain integers and arrays
                that `save_weights` marked as local are returned unchanged. So are
                integer arrays unless steps are exact (see `SwarmPolicy.projection`),
                and the statistics of batch normalisation in some of those other swarms.
                A `Notice` names the Boolean and integer arrays that change but are not
                averaged, except scalar counters. With `--vector`, plain integers are
                weights, arrays are flattened in row-major order, and dicts in the
                alphabetical order of their keys.
            error: The model's error, such as its misclassification rate. The swarm
                reports convergence when the members' errors fall below 0.01.
            timeout: Seconds to wait, instead of the object's default.
            loss: The training loss, which enters `last.loss`. The default is `error`.
            examples: The number of training examples, as this member's weight. If the
                swarm cannot use this or `loss`, the first call issues a `Notice`.
                With 0, the call is the same as `abstain`.
            metrics: Named numbers, such as `{"accuracy": 0.9}`, which enter
                `last.metrics` like the loss. A name has 1 to 24 printable ASCII
                characters, and `policy().metrics_max` limits their number. A value
                that is NaN or infinite is omitted, with a `Notice`.

        Returns:
            The global model in the structure, shapes and dtypes of `weights`, which
            is not modified. Members that get the model of the same step and use the
            same dtypes get identical bits. `last` has the step and the digest.

        Raises:
            UsageError: The number of weights is wrong, one is not finite or overflows
                its type, or their change is over the limit; an integer array has
                changed that the file of an exact swarm lacks; the recorder is not in a
                vector swarm or has spent its privacy budget; or another client is
                waiting with different weights. A `ValueError`.
            SwarmTimeoutError: The time ran out. A call with the same weights continues
                to wait. Without one, a swarm with aggregators withdraws the change
                after eight steps.
            SwarmAccessError: The token is missing or wrong, or the recorder is
                read-only.
            SwarmConnectionError: The recorder cannot be reached, or is too old.
        """
        timeout = self.timeout if timeout is None else check_timeout(timeout)
        if isinstance(weights, ClassSums):
            return cast(Weights, self._average_sums(weights, timeout))
        if has_no_examples(examples):
            return self.abstain(weights, timeout)
        report = self._make_report(loss, examples, metrics)
        if error is not None:
            report["error"] = check_error(error)
        body = (make_vector_submission(weights) if self._projected is None
                else self._projected.make_submission(weights))
        self._local_arrays.check_changes(weights)
        return self._take_step(weights, {**body, **report}, timeout)

    def abstain(self, weights: Weights, timeout: float | None = None) -> Weights:
        """Takes part in a step without a change, and waits for its global model.

        The member counts for the quorum, but not for the mean, the loss or the metrics.
        If all members abstain, the step is applied and leaves the weights unchanged.
        With masks, the member's whole group is left out, and the first call issues a
        `Notice` that says so.
        A swarm whose policy is not `extended` has no abstentions, so the call issues a
        `Notice` and submits the unchanged model with one example.

        Args:
            weights: Gives the result its structure and its local arrays.
            timeout: See `average`, also for the result and the exceptions.
        """
        if self._policy is not None and self._policy.group:
            self._api.notify_once(
                "this member abstains, so the step also leaves out the other members "
                "of its group; with masks, a group trains only while all its members "
                "have data")
        return self._skip_step(weights, timeout)

    def _skip_step(self, weights: Weights, timeout: float | None = None) -> Weights:
        timeout = self.timeout if timeout is None else check_timeout(timeout)
        body = (self._projected.make_abstention(weights) if self._projected else
                make_vector_submission(self.last.weights if self.last else weights))
        if "abstain" in body:
            return self._take_step(weights, body, timeout)
        if self._policy is not None and self._policy.weighted:
            body["examples"] = 1
        self._api.notify_once(
            "this swarm has no abstentions, so the member submits the unchanged model, "
            f"which counts in the mean; abstaining requires {NEW_SWARM}")
        return self._take_step(weights, body, timeout)

    def evaluate(self, metrics: Mapping[str, float] | None = None, *,
                 loss: float | None = None, examples: int | None = None,
                 timeout: float | None = None) -> SwarmEvaluation | None:
        """Reports how the model in `last` performs here, and returns the swarm's mean.

            weights = swarm.average(train(weights))
            result = swarm.evaluate({"accuracy": test(weights)}, examples=len(x_test))

        Call it on every member: after `start`, in a `steps` loop or after the loop. It
        applies no step. The result also enters `last.evaluation` and the history.
        Without values, or with `examples=0`, the member counts only for the quorum.
        With masks, a value counts only if all members of the group report it. That also
        holds for the loss and the metrics of `average`.

        Args:
            metrics: Named numbers, as for `average`.
            loss: The model's loss on this member's data. Like a metric, it is omitted
                if it is NaN or infinite.
            examples: The number of test examples, as this member's weight.
            timeout: See `average`, also for the exceptions.

        Returns:
            The evaluation, or None with a `Notice` if a newer model has overtaken it
            or the swarm's policy is not `extended`. If the other members have finished
            without this one, it issues a `Notice` and returns their evaluation, if any.
            Without a timeout, an evaluation that no step of a `steps` loop follows
            returns None with a `Notice` after the default time, unless a member is
            still working on it.
        """
        timeout = self.timeout if timeout is None else check_timeout(timeout)
        body = {} if has_no_examples(examples) else make_report(
            loss, examples, metrics, self._note_omission, may_omit_loss=True)
        if self._policy is None:
            raise UsageError("evaluate() requires a call of join() or start() first")
        if not self._policy.extended:
            self._api.notify_once("this swarm has no evaluations, so evaluate() "
                                  f"returns None; they require {NEW_SWARM}")
            return None
        body.update(evaluation=True, initial=self._policy.initial,
                    parent=self._parent())
        self._lease_s = max(self._lease_s,
                            3 * (time.monotonic() - self._training_since))
        try:
            evaluation = self._wait(
                lambda limit: self._api.evaluate(body, limit), timeout,
                is_final=self._applied_steps() >= (self._last_step or 0))
        except ChangeConsumed as refusal:
            notify(f"the model of step {self._applied_steps()} was not evaluated with "
                   f"this member's values: {refusal}")
            return None
        except EvaluationAbandoned as failure:
            notify(f"the model of step {self._applied_steps()} was not evaluated: "
                   f"{failure}. Call evaluate() on every member, or pass a timeout to "
                   "wait longer")
            return None
        except TrainingEnded:
            notify("the other members have finished, so no evaluation includes this "
                   "member's values; call evaluate() on every member")
            newest = self._newest_model()
            is_same = newest is not None and newest.digest == body["parent"]
            evaluation = newest.evaluation if newest and is_same else None
        finally:
            self._hold_lease()
        if evaluation is not None:
            self._note_hidden(body, evaluation)
        if self.last is not None and evaluation is not None:
            self.last = replace(self.last, evaluation=evaluation)
        return evaluation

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
        return self._api.get_model(query, self.timeout)

    def history(self, *, limit: int | None = None) -> list[SwarmHistoryEntry]:
        """Lists the global models that the recorder keeps, oldest first.

        These are the recent ones, a selection of older ones, and discarded ones; see
        the setting `model-history`. The call does not require `start`.

        Args:
            limit: Lists only this many of the newest models.

        Raises:
            UsageError: The recorder is in a gossip swarm.
        """
        query = "" if limit is None else f"?limit={check_integer('limit', limit, 1)}"
        return self._api.get_history(query, self.timeout)

    def local_view(self) -> SwarmModel | None:
        """Returns this node's reputation-weighted view, or None if there is no model.

        Its weights differ between members; the other fields describe the global model.
        Only gossip swarms have a local view.
        """
        return self._api.get_model("?view=local", self.timeout)

    def policy(self) -> SwarmPolicy:
        """Returns the swarm's parameters."""
        return self._api.get_policy(self.timeout)

    def _average_sums(self, sums: ClassSums, timeout: float | None) -> ClassSums:
        if sums.blocks is None:
            raise UsageError("expected the unchanged result of qres.class_sums(), "
                             "because privacy depends on its bound")
        zeros = np.zeros(sums.matrix.shape)
        if self._policy is None:
            self._http.allow_startup(CATCH_UP_S)
            has_file = self.policy().projection != "none"
            self.start(load_weights(initial_path()) if has_file else zeros)
        body = ({"change": sums.matrix.ravel().tolist()} if self._projected is None
                else self._projected.make_sums_submission(sums.matrix))
        model = self.model()
        self._submissions += 1
        if model is None:
            if self.policy().has_sums:
                notify("nothing was submitted: waiting for the model with this "
                       "member's earlier sums. If you have changed the features or "
                       "classes since, create a new swarm")
            else:
                announce_release(sums)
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
            raise self._api.unexpected(200)
        self._continue_from(model)
        return ClassSums(model.weights.reshape(zeros.shape).copy(), sums.classes)

    def _applied_steps(self) -> int:
        return (self.last.applied_steps or 0) if self.last else 0

    def _parent(self) -> str | None:
        return self.last.digest if self.last else "0" * 64

    def _report_failure(self) -> None:
        """Makes the recorder report a stall until the next `start` or change."""
        self._lease.report_failure()

    def _hold_lease(self) -> None:
        self._training_since = time.monotonic()
        if self._policy is not None and self._policy.paced:
            self._lease.hold(LOOP_LEASE_S if self._last_step else self._lease_s)

    def _take_step(self, weights: Weights, body: dict[str, Any],
                   timeout: float | None) -> Weights:
        if self._policy is not None and (self._policy.transition_proofs
                                         or tracks_submissions(self._policy)):
            body["parent"] = self._parent()
        training_s = time.monotonic() - self._training_since
        # After an abstention, the next training takes as long as the last one.
        self._lease_s = max(3 * training_s,
                            self._lease_s if "abstain" in body else LEASE_S)
        self._submissions += 1
        try:
            model = self._submit(body, timeout)
        except TrainingEnded:
            return self._finish_training(weights)
        except ChangeConsumed as refusal:
            self._report_omission(str(refusal))
            return self._discard_change(weights)
        finally:
            self._hold_lease()
        if model is None or ("weights" in body
                             and len(model.weights) != len(body["weights"])):
            raise self._api.unexpected(200)
        self._note_hidden(body, model)
        result = model.weights_like(weights)
        self._continue_from(model)
        return result

    def _report_omission(self, reason: str) -> None:
        if not (self._projected and self._projected.policy.group):
            notify(f"continuing from the current global model: {reason}")
        elif self._omission != without_counts(reason):
            self._omission = without_counts(reason)
            # With the step, Python does not hide a reason that has returned.
            notify(f"step {self._applied_steps() + 1}: continuing from the current "
                   f"global model: {reason}")

    def _submit(self, body: dict[str, Any], timeout: float | None) -> SwarmModel | None:
        query = f"?last_step={self._last_step}" if self._last_step else ""
        return self._wait(lambda limit: self._api.submit(query, body, limit), timeout)

    def _wait(self, post: Callable[[float | None], Result], timeout: float | None,
              is_final: bool = False) -> Result:
        """Repeats a submission if it has no timeout. After a final one, none follow."""
        if timeout is not None or self._policy is None:
            return post(timeout)
        # A step can last days, and so can an outage that costs no step.
        limit = check_timeout(max(RESTART_S, TIMEOUT_STEPS * self._policy.step_seconds))

        def attempt() -> Result:
            while True:
                try:
                    return post(limit)
                except SwarmTimeoutError as late:
                    if is_final and UNATTENDED.search(str(late)):
                        raise TrainingEnded(str(late)) from None
                    if (is_final and self._applied_steps()
                            and not AWAITED.search(str(late))):
                        raise EvaluationAbandoned(find_cause(late)) from None
                    if self._last_step:
                        raise
                    if not self._api.get_policy(0).waiting:
                        raise
                    if awaited := AWAITED.search(str(late)):
                        self._api.notify_once(
                            f"{awaited[0]}. A script or notebook that is idle after "
                            f"start() counts as training for {FIRST_LEASE_S / 60:g} "
                            "minutes")

        return self._outlast_outages(attempt) if self._last_step else attempt()

    def _outlast_outages(self, request: Callable[[], Result]) -> Result:
        """Repeats a request until it succeeds, and reports each new cause of delay."""
        started = time.monotonic()
        causes: set[str] = set()
        step = self._applied_steps()  # Python would hide a repeated warning

        def report_resumption() -> None:
            if causes:
                notify(f"training resumes after {time.monotonic() - started:.0f} s of "
                       f"waiting with {step} applied steps")

        self._http.outage_max_s = RESTART_S  # a step can be much longer
        try:
            while True:
                try:
                    result = request()
                    break
                except (SwarmTimeoutError, RecorderUnreachable) as failure:
                    cause = find_cause(failure)
                kind = without_counts(cause)
                if kind not in causes and kind not in self._slow_trainers:
                    causes.add(kind)
                    if AWAITED.search(cause):  # this may be normal in every step
                        self._slow_trainers.add(kind)
                    outlook = (
                        "Stop this script, and start it again with the new node"
                        if EXCLUDED in cause
                        else "Training continues by itself when this is resolved")
                    notify(f"still waiting after {time.monotonic() - started:.0f} s, "
                           f"with {step} applied steps: {cause}. {outlook}")
                time.sleep(RETRY_INTERVAL_S)
        except ChangeConsumed:
            report_resumption()
            raise
        finally:
            self._http.outage_max_s = None
        report_resumption()
        return result

    def _newest_model(self) -> SwarmModel | None:
        if self._last_step and self.timeout is None:
            return self._outlast_outages(self.model)
        return self.model()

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

    def _note_omission(self, name: str) -> None:
        self._api.notify_once(f"{name} is NaN or infinite; this member omits such "
                              "values from the swarm's mean")

    def _note_hidden(self, body: dict[str, Any],
                     result: SwarmModel | SwarmEvaluation) -> None:
        names = [name for name in body.get("metrics", ()) if name not in result.metrics]
        names += ["loss"] if "loss" in body and result.loss is None else []
        if names and self._policy is not None and self._policy.group:
            self._api.notify_once(f"{names[0]} has no mean; with masks, a value counts "
                                  "only if all members of the group report it")

    def _make_report(self, loss: float | None, examples: int | None,
                     metrics: Mapping[str, float] | None) -> dict[str, Any]:
        report = make_report(loss, examples, metrics, self._note_omission)
        policy = self._policy
        if "metrics" in report and not (policy and policy.extended):
            self._api.notify_once(f"metrics are ignored; they require {NEW_SWARM}")
            del report["metrics"]
        return report

    def _catch_up(self, projected: MemberModel | None,
                  wait_s: float) -> SwarmModel | None:
        deadline = time.monotonic() + wait_s
        while True:
            is_late = time.monotonic() >= deadline
            policy = self.policy()
            if policy.current or is_late:
                model = self._api.get_first_model(projected, self.timeout)
                if model is not None and model.estimate:
                    model = None
                # A gossip node cannot tell whether its peers have a model.
                if model or is_late or policy.protocol != "gossip":
                    break
            time.sleep(RETRY_INTERVAL_S)
        if not policy.current:
            notify(f"{self.url}: the recorder has not caught up with a peer after "
                   f"{wait_s:g} s, so its model may be out of date; unless it is the "
                   "first member, check `qres node status`")
        return model

    def _discard_change(self, weights: Weights) -> Weights:
        model = self._newest_model()
        self._continue_from(model)
        if model is not None:
            return model.weights_like(weights)
        if projected := self._projected:
            return cast(Weights, fill(weights, projected.base, projected.integers))
        return cast(Weights, unflatten(np.zeros_like(flatten(weights)), weights))

    def _continue_from(self, model: SwarmModel | None) -> None:
        self.last = model
        if projected := self._projected:
            projected.continue_from(model._arrays if model else projected.origin)

"""flower_grid.py: the Grid on which each member runs its own copy of a ServerApp.

The grid lists all members as nodes, but delivers only this member's message. It then
returns one reply, with the swarm's mean, of which FedAvg's mean is the same bits. Round
r of the app is the swarm's applied step r. Importing this module requires Flower.
"""

from __future__ import annotations

import copy
import os
import pickle
import traceback
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NoReturn

import numpy as np
from flwr.app import Message, MetricRecord, RecordDict
from flwr.serverapp import Grid

from .errors import DataError, UsageError, notify
from .flower_client import (
    FIRST_NODE_ID,
    RUN_ID,
    USE_MASKS,
    AppClient,
    ClientFailure,
    from_record,
    read_reply,
    to_record,
)
from .flower_command import say
from .flower_records import TrainingRecord
from .flower_rounds import Arrays, Metrics, Reply, SwarmRounds, unpack_metrics
from .swarm_client import Swarm, initial_path
from .swarm_results import SwarmEvaluation, SwarmModel
from .weights import convert, load_weights

Position = tuple[int, bool]  # of a message: its round, and whether it evaluates

FAILURES_MAX = 3  # trainings in a row, after which the recorder raises an alert


class Refusal(BaseException):
    """Ends an app that a swarm cannot run, even one that catches every Exception."""


@contextmanager
def working_directory(path: Path) -> Iterator[None]:
    before = os.getcwd()
    os.chdir(path)
    try:
        yield
    finally:
        os.chdir(before)


class SavedState:
    """Keeps a client's context.state across restarts.

    A restart can repeat the last evaluation and training, so it keeps the states before
    both of them too.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._empty = pickle.dumps(RecordDict())
        self._states: dict[Position, bytes] = {}  # after the messages
        try:
            self._states = pickle.loads(path.read_bytes())
        except FileNotFoundError:
            pass
        except (pickle.UnpicklingError, EOFError, ValueError) as problem:
            raise DataError(f"{path}: damaged ({problem}); delete it to continue "
                            "with an empty context.state") from None

    def before(self, position: Position) -> Any:
        earlier = [each for each in self._states if each < position]
        return pickle.loads(self._states[max(earlier)] if earlier else self._empty)

    def save(self, position: Position, state: Any) -> None:
        if not state and not self._states:
            return
        earlier = sorted(each for each in self._states if each < position)
        self._states = {**{each: self._states[each] for each in earlier[-2:]},
                        position: pickle.dumps(state)}
        staged = self._path.with_suffix(".tmp")
        with open(staged, "wb") as file:
            pickle.dump(self._states, file)
            file.flush()
            os.fsync(file.fileno())
        staged.replace(self._path)


class ListingGrid:
    """Lists the members, and refuses messages. `qres swarm create` needs no more."""

    def __init__(self, members: int) -> None:
        self.members = members
        self.run = SimpleNamespace(run_id=RUN_ID)

    def get_node_ids(self) -> list[int]:
        return list(range(FIRST_NODE_ID, FIRST_NODE_ID + self.members))

    def get_nodes(self) -> Any:
        return Grid.get_nodes(self)

    def create_message(self, content: Any, message_type: str, dst_node_id: int,
                       group_id: str, ttl: float | None = None) -> Any:
        return Message(content, dst_node_id, message_type, ttl=ttl, group_id=group_id)

    def send_and_receive(self, messages: Iterable[Any], *,
                         timeout: float | None = None) -> list[Any]:
        self.push_messages(messages)

    def push_messages(self, messages: Iterable[Any]) -> NoReturn:
        raise Refusal("the ServerApp sends its own messages, or runs a workflow such "
                      "as secure aggregation; a swarm runs only the method start() of "
                      f"FedAvg or FedProx; {USE_MASKS}")

    pull_messages = push_messages


class SwarmGrid(ListingGrid):
    """Runs the client in the current directory, and keeps its state in `work`."""

    def __init__(self, members: int, client: AppClient, work: Path,
                 is_silent: bool) -> None:
        super().__init__(members)
        self._is_silent = is_silent  # about facts that all members share
        self._afresh = f"delete {work.parent} (on every machine) to start afresh"
        self._client = client
        self.node_id = client.context.node_id
        self._directory = Path.cwd()
        self._swarm = Swarm()
        self._initial: Arrays = load_weights(initial_path())
        self._newest = self._swarm.start(self._initial)
        policy = self._swarm.policy()
        if not policy.weighted or not policy.extended:
            raise Refusal("a Flower app requires a swarm from `qres swarm create "
                          "--flower`, without --untrusted, --microcontrollers or "
                          "--block-epsilon; for other swarms, use qres.train_flower()")
        self.policy = policy
        self._rounds = SwarmRounds(self._swarm)
        self.is_exact = policy.projection == "arrays"
        self.seed = policy.swarm if self.is_exact else policy.seed  # unique to a swarm
        self._state = SavedState(work / f"state-{self.seed}.pickle")
        self._record = TrainingRecord(work / f"config-{self.seed}.json",
                                      client.context.run_config)
        self._earlier_steps = self.applied_steps
        self._failed_rounds: set[int] = set()
        self._failures = 0  # of training, in a row
        self._steps: Iterator[int] | None = None  # while a strategy runs
        self._last_round = 0
        self._weight_key = ""
        self._held: Arrays = {}  # the model that the strategy has, in the app's order
        self._past_evaluation: SwarmEvaluation | None = None  # of a repeated round
        self.round = 0  # counted over all calls of start()
        self.lacks_model = False  # of that round, so that `_held` is a later one
        self._has_contributions = False
        self._counted: set[bool] = set()  # its group, in the rounds that sampled it

    @property
    def applied_steps(self) -> int:
        return self._rounds.applied_steps

    @property
    def is_left_out(self) -> bool:
        """Whether this member's masked group was sampled, but never counted."""
        return self._counted == {False}

    @contextmanager
    def running(self, initial: Any, rounds: int, weight_key: str) -> Iterator[Any]:
        """Surrounds Strategy.start(), and yields its initial arrays."""
        if not self._held:
            self._adopt_layout(from_record(initial))
            initial = to_record(self._held)
        self._check_model(initial, "start() was called again with other arrays than "
                                   "the last result")
        self._weight_key, self._last_round = weight_key, self.round + rounds
        self._record.rounds.append(rounds)
        self._check_config()
        self._steps = self._swarm.steps(self._last_round)
        try:
            yield initial
        finally:
            self._steps = None

    def send_and_receive(self, messages: Iterable[Any], *,
                         timeout: float | None = None) -> list[Any]:
        """The swarm's deadline replaces `timeout`."""
        messages = list(messages)
        kinds = {each.metadata.message_type.partition(".")[0] for each in messages}
        if not messages:
            return []
        if self._steps is None or kinds not in ({"train"}, {"evaluate"}):
            self.push_messages(messages)
        for record in {id(record): record for each in messages
                       for record in each.content.array_records.values()}.values():
            self._check_model(record, "the strategy sends other arrays than the mean "
                                      "of the last round")
        own = next((each for each in messages
                    if each.metadata.dst_node_id == self.node_id), None)
        content = RecordDict()
        if kinds == {"train"}:
            metrics: Metrics | None = self._train(own)
            content["arrays"] = to_record(self._held)
        else:
            metrics = self._evaluate(own)
        if metrics is None:
            return []
        content["metrics"] = MetricRecord({**metrics, self._weight_key: 1})
        return [Message(content, reply_to=own or messages[0])]

    def finish(self) -> None:
        """Reports what the app's own output and a status of 0 would conceal."""
        if self._failed_rounds:
            notify(f"this member's ClientApp failed in {len(self._failed_rounds)} of "
                   f"{self.round} rounds")
        if self.round and not self._has_contributions:
            self._refuse_untrained()
        if self._is_silent:
            return
        if 0 < self.round <= self._earlier_steps:
            notify("nothing was trained: the app only repeated the results of "
                   f"completed rounds; raise the number of rounds, or {self._afresh}")
        if self.round < self.applied_steps:
            notify(f"the app ended after round {self.round}, but the swarm's model, "
                   f"which is saved, has {self.applied_steps} steps")

    def _refuse_untrained(self) -> NoReturn:
        raise Refusal(f"nothing was trained: up to round {self.round}, every ClientApp "
                      "failed or had no examples; fix that, and because rounds are not "
                      f"repeated, {self._afresh}")

    def _check_config(self) -> None:
        changes = self._record.describe_changes() if self._earlier_steps else ""
        if not changes:
            return
        problem = (f"the run configuration has changed since round "
                   f"{self._earlier_steps} was trained: {changes}")
        if self._last_round > self._earlier_steps:
            if not self._is_silent:
                notify(f"{problem}; that affects only later rounds, unless you "
                       f"{self._afresh}")
        elif not self._record.expects_start:
            raise Refusal(f"{problem}, but no round remains; {self._afresh}, or raise "
                          "the number of rounds")

    def _adopt_layout(self, own: Arrays) -> None:
        """The app's own initial values differ between members."""
        for name in sorted(own.keys() | self._initial.keys()):
            shapes = [f"shape {arrays[name].shape}" if name in arrays else "no such "
                      "array" for arrays in (own, self._initial)]
            if shapes[0] != shapes[1]:
                raise Refusal(f"array {name!r}: the app has {shapes[0]}, but "
                              f"{initial_path()} has {shapes[1]}; use the app and the "
                              "--run-config with which the swarm was created")
        self._held = {name: self._initial[name] for name in own}
        if not (self._is_silent or self._earlier_steps or all(
                np.array_equal(own[name], self._held[name]) for name in own)):
            say(f"starting from the weights that `create` saved in {initial_path()}; "
                "the app's now differ, as random ones do; to start from a new "
                "checkpoint, create a new swarm")

    def _check_model(self, record: Any, problem: str) -> None:
        arrays = from_record(record)
        if arrays.keys() != self._held.keys() or not all(
                np.array_equal(arrays[name], self._held[name]) for name in arrays):
            raise Refusal(f"{problem}, but a swarm trains one model, which only FedAvg "
                          "changes; create a swarm for each model")

    def _train(self, message: Any) -> Metrics:
        self.round += 1
        while not self._is_applied(self.round):
            if self.round > self._last_round:  # an own start() can run more rounds
                self._last_round = self.round
                self._steps = self._swarm.steps(self.round)
            if self._steps is None or next(self._steps, None) is None:
                raise Refusal(f"training ended before round {self.round}, because "
                              "another member's app has finished")
            self._newest = self._rounds.average(self._ask(message, self._newest),
                                                self._newest)
        model = self._find_model()
        if model is None and not self.lacks_model:
            notify(f"this member lacks the model of round {self.round}; it skips the "
                   "evaluation of such rounds, and continues with the model of round "
                   f"{self.applied_steps}")
        self.lacks_model = model is None
        self._past_evaluation = model.evaluation if model else None
        arrays = (self._newest if model is None or model is self._swarm.last
                  else model.weights_like(self._newest))
        self._held = {name: arrays[name] for name in self._held}
        self._has_contributions |= model is None or model.members != 0
        # While members are absent, the sample may consist of them.
        if model and not self._has_contributions and (
                len(model.abstained) >= self.members):
            self._refuse_untrained()
        if self.round > self._earlier_steps:
            self._record.save()
            if self.policy.group and message is not None and model:
                group = self._swarm.policy().group
                self._counted.add(not set(group).isdisjoint(model.contributors))
        return unpack_metrics(model.metrics) if model else {}

    def _is_applied(self, step: int) -> bool:
        """Also catches up, so that no time is spent on training an outdated model."""
        if self.applied_steps < step <= self._swarm.policy().applied_steps:
            self._swarm.start(self._initial)
            if self._swarm.last is not None:
                self._newest = self._swarm.last.weights_like(self._newest)
        return self.applied_steps >= step

    def _find_model(self) -> SwarmModel | None:
        if self.round == self.applied_steps:
            return self._swarm.last
        try:
            return self._swarm.model(applied_steps=self.round)
        except UsageError:  # the history does not have it
            return None

    def _evaluate(self, message: Any) -> Metrics | None:
        if self.round == self.applied_steps:
            evaluation = self._rounds.evaluate(self._ask(message, None))
        else:
            evaluation = self._past_evaluation
        if evaluation is None or evaluation.members == 0:
            return None
        return unpack_metrics(evaluation.metrics)

    def _ask(self, message: Any, model: Arrays | None) -> Reply:
        """As in Flower, a client that fails is left out of its round."""
        if message is None:
            return Reply(is_sampled=False)
        position = self.round, model is None
        context = self._client.context
        context.state = self._state.before(position)
        try:
            with working_directory(self._directory):
                content = self._client.call(copy.deepcopy(message))
        except Exception as failure:
            if not isinstance(failure, ClientFailure):
                traceback.print_exc()
            notify(f"round {self.round}: this member abstains, because its ClientApp "
                   f"failed to {'evaluate' if model is None else 'train'}: {failure}")
            self._failed_rounds.add(self.round)
            self._failures += model is not None
            if self._failures >= FAILURES_MAX:
                self._swarm._report_failure()
            return Reply()
        if model is not None:
            self._failures = 0
        self._state.save(position, context.state)
        reply = read_reply(content, model, self._weight_key)
        for name, initial in self._initial.items() if reply.arrays else ():
            if initial.dtype.kind in "iu" and self.is_exact:  # FedAvg makes them real
                reply.arrays[name] = convert(reply.arrays[name], initial.dtype.name,
                                             (name,))
            elif initial.dtype.kind != "f":
                # Members could not end with the same model if each kept its own.
                if (initial.size != 1 or initial.dtype.kind == "b") and (
                        not np.array_equal(reply.arrays[name], initial)):
                    notify(f"array {name!r} ({initial.dtype}) keeps its initial "
                           "values, whereas Flower would average it; give it a "
                           "floating-point type in the initial arrays")
                reply.arrays[name] = initial
        return reply

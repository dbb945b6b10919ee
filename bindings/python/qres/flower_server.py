"""flower_server.py: loads a Flower app, checks its strategy, and runs its ServerApp.

Importing this module requires Flower.
"""

from __future__ import annotations

import functools
import importlib
import inspect
import logging
import os
import random
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from typing import Any, BinaryIO, NoReturn

import numpy as np
from flwr.app import Context, RecordDict
from flwr.clientapp import ClientApp
from flwr.common.config import get_project_config, parse_config_args
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg, FedProx, Strategy

from .errors import QresError, UsageError, notify
from .flower_client import (
    RUN_ID,
    SERVER_NODE_ID,
    AppClient,
    from_record,
    make_context,
    prepare_flower,
    read_run_config,
    refuse_secure_aggregation,
)
from .flower_grid import ListingGrid, Refusal, SwarmGrid, working_directory
from .flower_groups import check_sampling, sample_groups
from .flower_records import write_creation
from .flower_rounds import Arrays
from .weights import write_array

Arguments = dict[str, Any]
StartHook = Callable[[Any, Arguments], AbstractContextManager[None]]

SUPPORTED = "a swarm runs only FedAvg and FedProx"
NO_START = f"the ServerApp ended without calling start() of a strategy; {SUPPORTED}"


class Started(BaseException):
    """Stops the ServerApp once its initial arrays are known."""


def parse_settings(option: str, texts: Sequence[str]) -> dict[str, Any]:
    settings: dict[str, Any] = {}
    for text in texts:
        try:
            parsed = parse_config_args([text])
        except Exception as problem:  # its type depends on Flower's version
            if text.endswith(".toml"):
                raise UsageError(f"{text}: cannot read --{option}: "
                                 f"{getattr(problem, 'strerror', problem)}") from None
            parsed = {}
        if not parsed:
            raise UsageError(f"invalid --{option} value '{text}': expected a .toml "
                             "file, or pairs such as 'lr=0.1 name=\"a\"'")
        settings.update(parsed)
    return settings


def route_rounds_through_grid() -> None:
    """Flower 1.47 polls for a reply from each node, but a swarm gives only one."""

    def send_and_receive(grid: Any, messages: Any, timeout: float) -> list[Any]:
        return list(grid.send_and_receive(messages, timeout=timeout))

    for name in "strategy", "strategy_utils":
        module = importlib.import_module(f"flwr.serverapp.strategy.{name}")
        vars(module)["send_and_receive"] = send_and_receive


class FlowerApp:
    """The components and the run configuration of an app's pyproject.toml."""

    def __init__(self, directory: str, run_config: Sequence[str],
                 defaults: Mapping[str, Any]) -> None:
        prepare_flower()
        route_rounds_through_grid()
        path = Path(directory)
        self.overrides = {**defaults, **parse_settings("run-config", run_config)}
        self.config = read_run_config(path, self.overrides)
        self._components = get_project_config(path)["tool"]["flwr"]["app"]["components"]
        sys.path.insert(0, str(path.resolve()))
        self.server = self._load("serverapp", ServerApp)
        if getattr(self.server, "_main", True) is None:
            raise Refusal("the ServerApp has a server_fn or a legacy strategy, which a "
                          "swarm cannot run; use @app.main() with FedAvg from "
                          "flwr.serverapp.strategy, or pass the ClientApp to "
                          "qres.train_flower()")
        self.client = self._load("clientapp", ClientApp)
        refuse_secure_aggregation(self.client)

    def _load(self, component: str, kind: type) -> Any:
        reference = str(self._components.get(component, ""))
        module, _, attribute = reference.partition(":")
        try:
            found: Any = importlib.import_module(module) if module else None
        except ModuleNotFoundError as missing:
            raise UsageError(f"cannot import the {component} {reference}: {missing}; "
                             f"install the app's dependencies for {sys.executable}"
                             ) from None
        for name in attribute.split("."):
            found = getattr(found, name, None)
        if not isinstance(found, kind):
            raise UsageError(f"invalid {component} {reference!r} in pyproject.toml: "
                             f"expected MODULE:NAME of a {kind.__name__}")
        return found

    def serve(self, grid: ListingGrid, hook: StartHook, directory: Path) -> None:
        """Runs the ServerApp in `directory`, with `hook` around each start()."""
        Grid.register(ListingGrid)
        intercept_start(hook)
        with suppress(ImportError):  # its thread would keep a refused app alive
            workflow = importlib.import_module("flwr.server.workflow").DefaultWorkflow
            workflow.__call__ = lambda *_: grid.push_messages(())
        context = Context(run_id=RUN_ID, node_id=SERVER_NODE_ID, node_config={},
                          state=RecordDict(), run_config=dict(self.config))
        try:
            with working_directory(directory):
                self.server(grid, context)
        except FileNotFoundError as missing:
            name = missing.filename  # NumPy, for example, gives only a message
            if (isinstance(missing, QresError) or directory == Path.cwd()
                    or (name and (os.path.isabs(name) or not os.path.exists(name)))):
                raise
            raise UsageError(f"the ServerApp cannot open a file ({missing}); it runs "
                             f"in {directory}, not in the current directory, so give "
                             "it absolute paths to its data") from None


def intercept_start(hook: StartHook) -> None:
    """Wraps start() of all strategies, also of later subclasses that override it."""
    running: list[Any] = []

    def wrap(kind: Any) -> None:
        start = vars(kind).get("start")
        signature = inspect.signature(start) if inspect.isfunction(start) else None
        # Otherwise it can only pass its arguments on to a start() that is wrapped.
        if signature and {"initial_arrays", "num_rounds"} <= set(signature.parameters):

            @functools.wraps(start)
            def hooked(strategy: Any, *arguments: Any, **keywords: Any) -> Any:
                if running:  # super().start()
                    return start(strategy, *arguments, **keywords)
                bound = signature.bind(strategy, *arguments, **keywords)
                bound.apply_defaults()
                running.append(strategy)
                try:
                    with hook(strategy, bound.arguments):
                        return start(*bound.args, **bound.kwargs)
                finally:
                    running.clear()

            kind.start = hooked
        for subclass in kind.__subclasses__():
            wrap(subclass)

    wrap(Strategy)
    Strategy.__init_subclass__ = classmethod(wrap)


def check_strategy(strategy: Any, members: int) -> None:
    """Other rules need the individual replies, or give members different bits."""
    name = type(strategy).__name__
    for kind in type(strategy).__mro__:
        if kind.__module__.startswith("flwr.") and kind not in (FedAvg, FedProx,
                                                                Strategy):
            origin = "" if kind is type(strategy) else f", a {kind.__name__},"
            raise Refusal(f"the strategy {name}{origin} is not supported; {SUPPORTED}")
    rule = getattr(strategy.aggregate_train, "__func__", None)
    if rule is not FedAvg.aggregate_train:
        raise Refusal(f"the strategy {name} is not supported, because it has its own "
                      f"aggregate_train(); {SUPPORTED}")
    for key in "min_available_nodes", "min_train_nodes", "min_evaluate_nodes":
        if getattr(strategy, key) > members:
            raise Refusal(f"{name} has {key}={getattr(strategy, key)}, but the swarm "
                          f"has {members} members; lower it, or raise --members")


def use_weighted_means(strategy: Any, is_silent: bool) -> None:
    """A function of its own would mistake the swarm's mean for one client's reply."""
    standard = FedAvg()
    replaced = [key for key in ("train_metrics_aggr_fn", "evaluate_metrics_aggr_fn")
                if getattr(strategy, key) is not getattr(standard, key)]
    for key in replaced:
        setattr(strategy, key, getattr(standard, key))
    if is_silent:
        return
    if replaced:
        notify(f"the strategy's {' and '.join(replaced)} cannot see individual "
               "replies, so the weighted mean is used instead")
    if type(strategy).aggregate_evaluate is not FedAvg.aggregate_evaluate:
        notify(f"aggregate_evaluate() of {type(strategy).__name__} receives only one "
               "reply, with the weighted means of the metrics")


@contextmanager
def common_samples(strategy: Any, seed: str) -> Iterator[None]:
    """Makes a round's sample the same on all members, whenever they reach it."""

    def seeded(name: str, configure: Callable[..., Any]) -> Callable[..., list[Any]]:
        def call(server_round: int, *arguments: Any, **keywords: Any) -> list[Any]:
            states = random.getstate(), np.random.get_state()
            random.seed(f"{seed} {name} {server_round}")
            np.random.seed(random.getrandbits(32))
            try:
                return list(configure(server_round, *arguments, **keywords))
            finally:  # the client's random numbers must not be those of the others
                random.setstate(states[0])
                np.random.set_state(states[1])

        return call

    methods = {name: getattr(strategy, name)
               for name in ("configure_train", "configure_evaluate")}
    for name, method in methods.items():
        setattr(strategy, name, seeded(name, method))
    try:
        yield
    finally:
        vars(strategy).update(methods)


def write_initial_arrays(app: FlowerApp, members: int, groups: int,
                         file: BinaryIO) -> None:
    """Runs the ServerApp in a temporary directory until it starts its strategy."""
    arrays: Arrays = {}

    def stop(strategy: Any, arguments: Arguments) -> NoReturn:
        check_strategy(strategy, members)
        use_weighted_means(strategy, is_silent=False)
        if groups:
            check_sampling(strategy, arguments, members, groups)
        arrays.update(from_record(arguments["initial_arrays"]))
        raise Started

    try:
        with tempfile.TemporaryDirectory() as directory:
            app.serve(ListingGrid(members), stop, Path(directory))
        raise Refusal(NO_START)
    except Started:
        pass
    if not any(array.size and array.dtype.kind != "b" for array in arrays.values()):
        raise Refusal("the ServerApp's initial_arrays have no weights; pass the "
                      "model's initial weights to start()")
    with tempfile.TemporaryFile() as staged:  # a ZIP archive is written with seeks
        with zipfile.ZipFile(staged, "w") as archive:
            for name, array in arrays.items():
                write_array(archive, name, array)
            write_creation(archive, {"config": app.config, "members": members,
                                     "overrides": app.overrides})
        staged.seek(0)
        file.write(staged.read())


def run_member(app: FlowerApp, node_config: Sequence[str], work: Path,
               is_secondary: bool, founders: int) -> bool:
    """Trains as one member, and returns False if its masked group never counted.

    A secondary member shares the terminal and the directory.
    """
    context = make_context(app.config, parse_settings("node-config", node_config))
    work = work.resolve() / f"member-{os.environ['QRES_MEMBER']}"
    work.mkdir(exist_ok=True)
    grid = SwarmGrid(int(os.environ["QRES_MEMBERS"]), AppClient(app.client, context),
                     work, is_secondary)
    starts = 0

    @contextmanager
    def on_start(strategy: Any, arguments: Arguments) -> Iterator[None]:
        nonlocal starts
        starts += 1
        check_strategy(strategy, grid.members)
        use_weighted_means(strategy, is_secondary)
        if evaluate := arguments.get("evaluate_fn"):
            arguments["evaluate_fn"] = (
                lambda *given: None if grid.lacks_model else evaluate(*given))
        running = grid.running(arguments["initial_arrays"], arguments["num_rounds"],
                               strategy.weighted_by_key)
        seed = f"{grid.seed} {starts}"
        groups = sample_groups(strategy, grid, founders, seed)
        with running as initial, groups, common_samples(strategy, seed):
            arguments["initial_arrays"] = initial
            yield

    if is_secondary:
        logging.getLogger("flwr").setLevel(logging.ERROR)
    app.serve(grid, on_start, work if is_secondary else Path.cwd())
    if starts == 0:
        raise Refusal(NO_START)
    grid.finish()
    return not grid.is_left_out

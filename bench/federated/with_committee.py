"""with_committee.py: trains with 16 qresd processes and qres.Swarm on loopback."""
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import numpy as np

from .activity import MEMBERS, Task
from .changes import BITS, FRACTION_BITS, MOMENTUM, NORM, import_client, make_projection
from .network import Floats
from .outcome import PATIENCE_S

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "daemon"))

from committee_swarm import CommitteeSwarm

STEP_S = 3  # leaves time for 16 members to train on one busy core
WAIT_S = 5 * STEP_S


class History:
    """The first `count` global models, and the bytes sent until the last."""

    def __init__(self, swarm: Any, count: int) -> None:
        self.swarm, self.count = swarm, count
        self.models: dict[int, Floats] = {}
        self.sent = 0
        self.lock = threading.Lock()

    def is_complete(self) -> bool:
        return len(self.models) == self.count

    def add(self, step: int, weights: Floats) -> None:
        with self.lock:
            if step in self.models or not self.is_complete():
                if self.models.setdefault(step, weights).tobytes() != weights.tobytes():
                    raise RuntimeError(f"members have different models in step {step}")
                self.sent = sum(map(self.swarm.sent_bytes, self.swarm.numbers))


def run_member(client: Any, task: Task, member: int, history: History) -> None:
    trained, waited = task.train(member, client.start(task.initial)), 0
    while not history.is_complete():
        try:
            weights = client.average(trained, timeout=WAIT_S)
        except TimeoutError:  # expected once the other members have finished
            waited += WAIT_S
            if waited >= PATIENCE_S:
                raise
            continue
        history.add(client.last.step, weights)
        trained, waited = task.train(member, weights), 0


def check_defaults(policy: dict[str, Any]) -> None:
    """The runs in one process must use the defaults of `qres swarm init`."""
    gain = make_projection(policy["weights"], policy["coefficients"], 0).gain / 256
    for name, value in (("gain", gain), ("momentum", MOMENTUM), ("bits", BITS),
                        ("norm", NORM), ("fraction_bits", FRACTION_BITS)):
        if abs(policy[name] - value) > 1 / 256:
            raise RuntimeError(f"the default {name} is {policy[name]}, expected "
                               f"{value}; update bench/federated/changes.py")


def train(build: Path, task: Task, coefficients: int,
          steps: int) -> tuple[list[Floats], float]:
    """Returns each step's model, and the bytes sent per member and step."""
    connect = import_client("swarm_client").Swarm
    with tempfile.TemporaryDirectory() as directory:
        model = Path(directory) / "initial.npz"
        np.savez(model, task.initial)
        with CommitteeSwarm(
                build, Path(directory) / "swarm", MEMBERS, "--model", str(model),
                "--coefficients", str(coefficients), "--round", str(STEP_S)
                ) as swarm, ThreadPoolExecutor(MEMBERS) as pool:
            swarm.start_all()
            check_defaults(swarm.policy(1))
            history = History(swarm, steps)
            list(pool.map(
                lambda i: run_member(connect(swarm.url(i + 1)), task, i, history),
                range(MEMBERS)))
    return ([history.models[step] for step in sorted(history.models)],
            history.sent / MEMBERS / steps)

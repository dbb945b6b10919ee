"""masked_cost.py: writes the page on masked swarms beside Flower's SecAgg+."""
import sys
from pathlib import Path

import figures
import numpy as np

from . import step_cost, with_flower
from .learning_tasks import Sources
from .report import section, table
from .step_cost import Cost, Model

MODELS = Model(110, 30), Model(680, 8)
MEMBERS = 8, 10
SYSTEMS = {"secagg": "Flower, SecAgg+", "masked": "QRES, `--masked`",
           "swarm": "QRES, no masks"}
BYTES_TARGET, TIME_TARGET = 0.6, 1

INTRODUCTION = """# Masked swarms beside Flower's SecAgg+

The same clients run under Flower's `SecAggPlusWorkflow` and `secaggplus_mod`, and in
swarms from `qres swarm create` with and without `--masked`. They
[replay a real change](swarm_accuracy.md#models-without-training) without training, and
report 500 to 950 examples. Every client and recorder is a process.

To write this page, install `flwr` and Debian's `iproute2` and `dataset-fashion-mnist`,
allow user namespaces, and run `bench/run_federated.py build/release --masked` on an
idle machine.
"""


def write_case(qres: Path, sources: Sources, members: int, model: Model) -> str:
    name = f"{members} members, {model.name} weights"
    print(f"measuring: {name}", file=sys.stderr)
    costs = {system: step_cost.measure(qres, sources, system, model, members)
             for system in SYSTEMS}
    with np.errstate(divide="ignore"):  # Flower has no recorder
        ratio = Cost(*np.divide(costs["masked"], costs["secagg"]))
    return table([name, "Traffic, MB", "Wall, ms", "CPU, ms", "Memory, MB", "Error"], [
        *([SYSTEMS[system], f"{cost.sent / 1e6:.2f}", f"{1000 * cost.step_s:,.0f}",
           f"{1000 * cost.cpu_s:,.0f}", f"{cost.peak / 1e6:,.0f}", f"{cost.error:.1e}"]
          for system, cost in costs.items()),
        ["`--masked` / SecAgg+",
         figures.checked(f"the traffic ratio of {name}", ratio.sent, BYTES_TARGET),
         figures.checked(f"the time ratio of {name}", ratio.step_s, TIME_TARGET),
         f"{ratio.cpu_s:.2f}", f"{ratio.peak:.2f}", f"{ratio.error:.2g}"]])


def write(qres: Path, sources: Sources) -> str:
    version = with_flower.load().__version__
    from .flower_secagg import CLIPPING_RANGE, SHARES, THRESHOLD

    return INTRODUCTION + section("Results", f"""\
Wall time is per step, traffic and CPU time per member and step, and memory per member.
Each row is one run on {figures.cores()}. Times cover the
{" or ".join(str(model.steps) for model in MODELS)} steps after the first. CPU time
and peak resident memory are sums over the clients, the recorders and Flower's server.
The kernel
counts traffic on loopback with an MTU of 1,500, with Ethernet, IP, UDP and TCP headers;
a client's HTTP requests to its own recorder are left out. The error is the distance of
the last step from exact FedAvg, relative to the length of that step, and includes the
rounding to float32. The swarms use their defaults, so each masked weight has
64 bits."""
    ) + "".join(
        write_case(qres, sources, members, model)
        for members in MEMBERS for model in MODELS
    ) + section("Differences", """\
**SecAgg+ survives a dropout within a round; in a masked swarm, an absent member stops
its whole group.** Flower's server learns only the sum of all clients, whereas a swarm's
leader learns the mean of each group. Flower sends 64-bit integers and clips weights to
a fixed range. A swarm encrypts its traffic and syncs its state to disk; Flower does
neither here.""") + section("Flower's settings", f"""\
Flower {version} uses {SHARES} shares with a threshold of {THRESHOLD}, its cheapest
setting that survives a dropout, a clipping range of {CLIPPING_RANGE:g} that fits all
weights, the largest number of examples as `max_weight`, and the default of 22 bits. Two
changes favour it. Its model is cast to float32, because the workflow's float64 would
add a third to its traffic. And an [adapter](../federated/flower_secagg.py) sends its
messages over the gRPC streams of `start_server`. The usual deployment, a SuperLink, was
not measured: its server and nodes sleep for 3 s between polls, in each of the four
stages of a round.""")

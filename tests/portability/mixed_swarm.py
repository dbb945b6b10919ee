"""mixed_swarm.py: x86-64 and ARM64 members train one model; see test_release.py."""

import subprocess
from contextlib import ExitStack
from pathlib import Path

from cross_builds import run
from free_ports import free_ports
from recorder_fixture import Process, Recorder, wait_until

MEMBERS = 6
STEPS = 24
# A regression of 9,600 weights, of which one member's data determine only half.
TRAINER = f"""
import hashlib, platform, sys
import numpy as np
import qres

truth = np.random.default_rng(0).uniform(-1, 1, (120, 80))
x = np.random.default_rng(int(sys.argv[1])).normal(size=(60, 120))
y, inverse = x @ truth, np.linalg.pinv(x)
swarm = qres.Swarm(sys.argv[2])
model = swarm.join()
for index, _ in enumerate(swarm.steps({STEPS})):
    if index in (0, {STEPS // 2}):
        print("paused", index, file=sys.stderr)
        input()
    model["w"] += inverse @ (y - x @ model["w"])
    model = swarm.average(model, examples=len(y))
error = np.linalg.norm(model["w"] - truth) / np.linalg.norm(truth)
print(platform.machine(), hashlib.sha256(model["w"].tobytes()).hexdigest(), error)
"""


class Installation:
    """A virtual environment, and the emulator of its programs."""

    def __init__(self, python: Path, *emulator: str | Path) -> None:
        self.bin, self.emulator = python.parent, emulator

    def command(self, name: str, *words: str | Path) -> list[str | Path]:
        if self.emulator and name == "qresd":  # its launcher would leave the emulator
            return [*self.emulator, "-0", name, self.bin / "qres", *words]
        return [*self.emulator, self.bin / name, *words]


class Member(Recorder):
    def __init__(self, work: Path, node: int, ports: list[int]) -> None:
        super().__init__(work, work, f"state-{node}")
        self.address = f"127.0.0.1:{ports[node - 1]}"
        self.options = (
            "--state", self.state, "--join", work / f"swarm/node-{node:02}.join",
            "--listen", self.address, "--http", self.address)

    def start_recorder(self, installation: Installation) -> None:
        self.process = Process(installation.command("qresd", *self.options))
        self.started.append(self.process)
        self._port = None
        self.wait_for_http()

    def start_trainer(self, installation: Installation, seed: int) -> None:
        self.trainer = Process(
            installation.command("python", "-c", TRAINER, str(seed),
                                 f"http://{self.address}"),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=self.folder)
        self.started.append(self.trainer)

    def is_current(self) -> bool:
        return self.status()["node"]["committee"]["is_current"]

    def history(self) -> list[dict]:
        return self.request("GET", "/api/v1/model/history").json()["models"]


def wait_for_pause(members: list[Member], index: int) -> None:
    for member in members:
        member.trainer.wait_for_log(f"paused {index}")


def resume(members: list[Member]) -> None:
    wait_until(lambda: all(member.is_current() for member in members), "all members")
    for member in members:
        member.trainer.write("\n")


def check_histories(histories: list[list[dict]]) -> None:
    for applied in range(1, STEPS + 1):
        digests = {model["digest"] for history in histories for model in history
                   if model["applied_steps"] == applied}
        assert len(digests) == 1, (applied, digests)
    assert all(history[-1]["applied_steps"] == STEPS for history in histories)
    assert not any(model["discarded"] for history in histories for model in history)
    # After a model with all members, the leader depends only on the step modulo their
    # number (spec/committee.md). Each processor has half of the seats.
    models = {model["applied_steps"]: model for model in histories[-1]}
    complete = {applied for applied, model in models.items()
                if len(model["contributors"]) == MEMBERS}
    for half in range(STEPS // 2), range(STEPS // 2, STEPS):
        leaders = {models[applied + 1]["step"] % MEMBERS for applied in half
                   if {applied, applied + 1} <= complete}
        assert len(leaders) > MEMBERS // 2, models


def train(work: Path, x86: Installation, arms: list[Installation],
          *options: str) -> None:
    """Halfway, two recorders crash, and each restarts on the other processor."""
    work.mkdir()
    machines = [x86, x86, x86, *arms]  # so groups of alternate members are mixed
    ports = free_ports(MEMBERS)
    run(*x86.command("python", "-c", "import numpy; "
                     "numpy.savez('initial.npz', w=numpy.zeros((120, 80)))"), cwd=work)
    run(*arms[0].command("qres", "swarm", "create", "swarm", "--model", "initial.npz"),
        "--members", MEMBERS, "--contacts", f"127.0.0.1:{ports[1]}", "--round", 5,
        "--early-steps", "--deadline", 600, *options, cwd=work)
    with ExitStack() as stack:
        members = [stack.enter_context(Member(work, node, ports))
                   for node in range(1, MEMBERS + 1)]
        for index, member in enumerate(members):
            member.start_recorder(machines[index])
            member.start_trainer(machines[index], seed=index + 1)
        wait_for_pause(members, 0)
        resume(members)
        wait_for_pause(members, STEPS // 2)
        for index, machine in (0, arms[-1]), (-1, x86):
            members[index].kill()
            members[index].start_recorder(machine)
        resume(members)
        for member in members:
            assert member.trainer.finish() == 0, member.trainer.log
        cpus, weights, errors = zip(
            *(member.trainer.output.split() for member in members), strict=True)
        assert cpus == ("x86_64",) * 3 + ("aarch64",) * 3, cpus
        assert len(set(weights)) == 1, weights
        assert float(errors[0]) < 0.02, errors  # 0.7 for a member alone
        check_histories([member.history() for member in members])
        for member in members:
            member.stop()
    print(f"# {' '.join(options) or 'default'}: relative error {float(errors[0]):.4f}")

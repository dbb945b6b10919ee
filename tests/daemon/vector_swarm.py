"""vector_swarm.py: qresd processes that form a vector swarm on loopback."""

from __future__ import annotations

import http.client
import json
import os
import random
import re
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, TypeVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from free_ports import free_ports
from instant_disk import instant_disk

PATIENCE_S = 120  # on a loaded machine, with sanitizers
MODEL = "/api/v1/model"
T = TypeVar("T")


def wait_until(condition: Callable[[], T | None], what: str) -> T:
    end = time.monotonic() + PATIENCE_S
    while not (found := condition()):
        assert time.monotonic() < end, f"timed out waiting for {what}"
        time.sleep(0.05)
    return found


class Swarm:
    """Creates a swarm in `directory`. Its members are numbered from 1."""

    def __init__(self, build: Path, directory: Path, nodes: int, *options: str,
                 speed: int = 10) -> None:
        """`speed` is the number of one-second rounds per real second."""
        directory.mkdir()
        self.build = build
        self.directory = directory
        self.numbers = range(1, nodes + 1)
        self.udp = free_ports(nodes)
        self.http: dict[int, int] = {}
        self.members: dict[int, subprocess.Popen[str]] = {}
        now = int(time.time())
        self.environment = {**os.environ, "QRES_CLOCK": f"{now},{now},{speed}"}
        if speed > 1:
            self.environment |= instant_disk(directory)
        contacts = ",".join(f"127.0.0.1:{port}" for port in self.udp[:2])
        self.run("qres", "swarm", "init", "fleet", "--nodes", str(nodes),
                 "--round", "1", "--contacts", contacts, *options, check=True)

    def __enter__(self) -> Swarm:
        return self

    def __exit__(self, kind: object, *rest: object) -> None:
        for member in self.members.values():
            member.terminate()
        for number, member in self.members.items():
            code = member.wait(timeout=PATIENCE_S)
            assert code == 0 or kind is not None, self.log(number)

    def run(self, program: str | Path, *words: str,
            check: bool = False) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.build / program, *words], cwd=self.directory, text=True,
            env=self.environment, capture_output=True, check=check,
            stdin=subprocess.DEVNULL, timeout=PATIENCE_S)

    def arguments(self, number: int) -> list[str]:
        return ["--state", f"state{number}", "--join", f"fleet/node-{number:02}.join",
                "--listen", f"127.0.0.1:{self.udp[number - 1]}"]

    def start(self, number: int, *options: str, qresd: Path | None = None,
              port: int = 0) -> None:
        """Starts a member and waits until it serves HTTP."""
        with (self.directory / f"log{number}").open("w") as log:
            self.members[number] = subprocess.Popen(
                [qresd or self.build / "qresd", *self.arguments(number), "--http",
                 f"127.0.0.1:{port}", *options], cwd=self.directory, text=True,
                env=self.environment, stdin=subprocess.DEVNULL, stderr=log)

        def find_port() -> re.Match[str] | None:
            assert self.members[number].poll() is None, self.log(number)
            return re.search(r"http://127.0.0.1:(\d+)\D", self.log(number))

        self.http[number] = int(wait_until(find_port, "the HTTP port")[1])

    def stop(self, number: int) -> None:
        self.members[number].terminate()
        assert self.members.pop(number).wait(timeout=PATIENCE_S) == 0, self.log(number)

    def kill(self, number: int) -> None:
        self.members[number].kill()
        self.members.pop(number).wait()

    def log(self, number: int) -> str:
        return (self.directory / f"log{number}").read_text()

    def send(self, number: int, path: str, body: str | None = None,
             **headers: str) -> http.client.HTTPConnection:
        """Sends a GET, or a POST if there is a body, and does not wait."""
        connection = http.client.HTTPConnection("127.0.0.1", self.http[number],
                                                timeout=2 * PATIENCE_S)
        connection.request("GET" if body is None else "POST", path, body,
                           {"Content-Type": "application/json", **headers})
        return connection

    def request(self, number: int, path: str, body: str | None = None,
                **headers: str) -> tuple[int, Any]:
        return receive(self.send(number, path, body, **headers))

    def get(self, number: int, path: str) -> Any:
        status, answer = self.request(number, path)
        assert status == 200, answer
        return answer

    def node(self, number: int) -> Any:
        return self.get(number, "/api/status")["node"]

    def metric(self, number: int, name: str) -> float | None:
        text = self.get(number, "/metrics")
        found = re.search(rf'^{name}{{swarm="fleet"}} (\S+)$', text, re.MULTILINE)
        return float(found[1]) if found else None

    def post(self, number: int, weights: Sequence[float], error: float | None = None,
             timeout: float = PATIENCE_S) -> tuple[int, Any]:
        return self.request(number, f"{MODEL}?timeout={timeout}",
                            json.dumps({"weights": list(weights), "error": error}))

    def average(self, vectors: dict[int, list[float]],
                error: float | None = None) -> Any:
        """Submits on all members at once. Returns the model that includes all.

        Submissions may straddle two steps, so the answers to the POSTs need not be
        equal. The last of them is, and every member must reach it.
        """
        with ThreadPoolExecutor(len(vectors)) as pool:
            answers = list(pool.map(lambda n: self.post(n, vectors[n], error), vectors))
        for number, (status, model) in zip(vectors, answers):
            assert status == 200, model
            assert number in model["contributors"], model

        def find_common() -> Any:
            models = [self.request(number, MODEL)[1] for number in vectors]
            return (all(model == models[0] for model in models)
                    and models[0].get("contributors") == sorted(vectors) and models[0])

        return wait_until(find_common, "equal models")


def receive(connection: http.client.HTTPConnection) -> tuple[int, Any]:
    """Returns the status and the body, parsed if it is JSON."""
    try:
        response = connection.getresponse()
        text = response.read().decode()
        is_json = response.getheader("Content-Type") == "application/json"
        return response.status, json.loads(text) if is_json else text
    finally:
        connection.close()


def post_rows(swarm: Swarm, number: int, values: list[float]) -> None:
    """Appends readings to the stream x of a member that runs with `--post x`."""
    rows = "value\n" + "".join(f"{value:.2f}\n" for value in values)
    answer = swarm.request(number, "/api/v1/streams/x/samples", rows,
                           **{"Content-Type": "text/csv"})
    assert answer[0] == 200, answer


def calm_readings(seed: int, count: int) -> list[float]:
    draws = random.Random(seed)
    level = 0.0
    return [20 + (level := 0.9 * level + draws.gauss(0, 1)) for _ in range(count)]

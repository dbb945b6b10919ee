"""vector_swarm.py: qresd processes that form a vector swarm on loopback."""

from __future__ import annotations

import http.client
import json
import random
import re
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from free_ports import free_ports
from recorder_fixture import HANG_LIMIT_S, read_response, send_request, wait_until
from recorder_group import RecorderGroup

MODEL = "/api/v1/model"
BINARY = "application/vnd.qres.model"


class Swarm(RecorderGroup):
    """Creates a swarm in `directory`. Its members are numbered from 1."""

    creation = ("init", "fleet", "--nodes")
    pace: tuple[str, ...] = ("--round", "1")  # unless the options set it

    def __init__(self, build: Path, directory: Path, nodes: int, *options: str,
                 speed: int = 10) -> None:
        """`speed` is the number of one-second rounds per real second."""
        directory.mkdir()
        super().__init__(build, directory)
        self.numbers = range(1, nodes + 1)
        self.udp = free_ports(nodes)
        self.http: dict[int, int] = {}
        now = int(time.time())
        self.environment["QRES_CLOCK"] = f"{now},{now},{speed}"
        if speed > 1:
            self.skip_syncs()
        contacts = ",".join(f"127.0.0.1:{port}" for port in self.public_ports()[:2])
        if "--round" not in options and "--daily-bytes" not in options:
            options += self.pace
        self.run("qres", "swarm", *self.creation, str(nodes),
                 "--contacts", contacts, *options, check=True)

    def public_ports(self) -> list[int]:
        """The ports at which the members reach each other. Called once."""
        return self.udp

    def arguments(self, number: int) -> list[str]:
        return ["--state", f"state{number}", "--join", f"fleet/node-{number:02}.join",
                "--listen", f"127.0.0.1:{self.udp[number - 1]}"]

    def start(self, number: int, *options: str, qresd: Path | None = None,
              port: int = 0) -> None:
        """Starts a member and waits until it serves HTTP."""
        _, state, *arguments = self.arguments(number)
        self.launch(number, state, *arguments, "--http", f"127.0.0.1:{port}", *options,
                    program=qresd or "qresd", stdin=subprocess.DEVNULL)
        self.http[number] = self.recorders[number].wait_for_http()

    def send(self, number: int, path: str, body: str | bytes | None = None,
             **headers: str) -> http.client.HTTPConnection:
        """Sends a GET, or a POST if there is a body, and does not wait."""
        kind = BINARY if isinstance(body, bytes) else "application/json"
        return send_request(self.http[number], "GET" if body is None else "POST", path,
                            body, {"Content-Type": kind, **headers})

    def request(self, number: int, path: str, body: str | bytes | None = None,
                **headers: str) -> tuple[int, Any]:
        return receive(self.send(number, path, body, **headers))

    def get(self, number: int, path: str) -> Any:
        status, answer = self.request(number, path)
        assert status == 200, answer
        return answer

    def node(self, number: int) -> Any:
        return self.get(number, "/api/status")["node"]

    def wait_rounds(self, number: int, count: int) -> None:
        """Waits until a member has been through `count` complete rounds."""
        last = self.node(number)["round"] + count
        wait_until(lambda: self.node(number)["round"] > last, f"{count} rounds")

    def metric(self, number: int, name: str) -> float | None:
        text = self.get(number, "/metrics")
        found = re.search(rf'^{name}{{swarm="fleet"}} (\S+)$', text, re.MULTILINE)
        return float(found[1]) if found else None

    def post(self, number: int, weights: Sequence[float], error: float | None = None,
             timeout: float = HANG_LIMIT_S) -> tuple[int, Any]:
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
    response = read_response(connection)
    is_json = response.type == "application/json"
    return response.status, response.json() if is_json else response.text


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

"""http_api.py: a recorder with HTTP, and checks against docs/openapi.json."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness import BUILD, HANG_LIMIT_S, ROOT, Recorder, Response, tap, wait_until

API: dict[str, Any] = json.loads((ROOT / "docs/openapi.json").read_text())
SAMPLES = "/api/v1/streams/{name}/samples"


class HttpRecorder(Recorder):
    """A running recorder that serves HTTP on a port of the system's choice."""

    def __init__(
        self, folder: str | Path, *words: str, program: str | Path = "qresd",
        **variables: str,
    ) -> None:
        super().__init__(BUILD, folder)
        self.start("--http", "0", *words, program=program, **variables)
        self.wait_for_http()

    def ask(
        self,
        path: str,
        method: str = "GET",
        body: Any = None,
        headers: dict[str, str] | None = None,
    ) -> Response:
        return self.request(method, path, body, headers)

    def ask_while(self, status: int, *request: Any) -> Response:
        """Repeats a request, and returns the first response with another status."""

        def attempt() -> Response | None:
            response = self.ask(*request)
            return response if response.status != status else None

        return wait_until(attempt, f"a status other than {status}")

    def wait_for(self, path: str, condition: Callable[[Any], bool]) -> Any:
        """Returns the first JSON response that meets the condition."""

        def attempt() -> Any:
            found = self.ask(path).json()
            return condition(found) and found

        return wait_until(attempt, lambda: f"a change of {self.ask(path).text}")


@contextmanager
def recorder(*words: str) -> Iterator[HttpRecorder]:
    """By default it has the stream x on standard input. It must exit successfully."""
    words = words or ("--stdin", "x")
    with tap.temporary_directory() as folder, HttpRecorder(folder, *words) as running:
        yield running
        running.stop()


def check(schema: dict[str, Any], value: Any, where: str) -> None:
    """Exactly what it says: no key more, and none less."""
    if "oneOf" in schema:
        failures = []
        for choice in schema["oneOf"]:
            try:
                check(choice, value, where)
            except AssertionError as failure:
                failures.append(failure)
        assert len(failures) == len(schema["oneOf"]) - 1, failures
        return
    if "$ref" in schema:
        schema = API["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]
    kinds = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    right = {"object": dict, "array": list, "string": str, "boolean": bool,
             "integer": int, "number": (int, float), "null": type(None)}
    assert any(isinstance(value, right[kind]) and
               (kind == "boolean") == isinstance(value, bool)
               for kind in kinds), f"{where}: {value!r} is no {kinds}"
    assert value in schema.get("enum", [value]), f"{where}: {value!r}"
    if isinstance(value, dict) and "properties" not in schema:
        for key, inner in value.items():
            check(schema["additionalProperties"], inner, f"{where}.{key}")
    elif isinstance(value, dict):
        allowed = set(schema["properties"])
        assert set(schema["required"]) <= set(value) <= allowed, \
            f"{where}: {set(value) ^ allowed}"
        for key, inner in value.items():
            check(schema["properties"][key], inner, f"{where}.{key}")
    if isinstance(value, list):
        for inner in value:
            check(schema["items"], inner, f"{where}[]")


def check_answer(method: str, path: str, answer: Response) -> None:
    """An answer to a path of the document, in which {name} stands."""
    known = API["paths"][path][method.lower()]["responses"]
    status = str(answer.status)
    status = status if status in known else f"{status[0]}XX"
    assert status in known, f"{method} {path}: {answer.status} {answer.body!r}"
    contents = known[status]["content"]
    assert answer.type in contents, f"{method} {path}: {answer.type}"
    if answer.type == "application/json":
        check(contents[answer.type]["schema"], answer.json(), f"{method} {path}")


class Listener:
    """As much of WebSocket as events need."""

    def __init__(self, it: HttpRecorder, path: str = "/api/v1/events",
                 **headers: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", it.port), HANG_LIMIT_S)
        key = base64.b64encode(os.urandom(16)).decode()
        lines = {"Host": "localhost", "Upgrade": "websocket", "Connection": "Upgrade",
                 "Sec-WebSocket-Key": key, "Sec-WebSocket-Version": "13", **headers}
        self.socket.sendall((f"GET {path} HTTP/1.1\r\n" + "".join(
            f"{name}: {text}\r\n" for name, text in lines.items()) + "\r\n").encode())
        self.stream = self.socket.makefile("rb")
        self.status = int(self.stream.readline().split()[1])
        accept = ""
        while (line := self.stream.readline().decode().strip()):
            name, text = line.split(": ", 1)
            accept = text if name.lower() == "sec-websocket-accept" else accept
        if self.status == 101:
            digest = hashlib.sha1(f"{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode())
            assert accept == base64.b64encode(digest.digest()).decode()

    def next(self) -> Any:
        kind, size = self.stream.read(2)
        assert kind == 0x81, kind  # a whole text
        if size == 126:
            size = int.from_bytes(self.stream.read(2), "big")
        return json.loads(self.stream.read(size))

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


def read_metrics(text: str) -> dict[tuple[str, str], float]:
    """The text format, strictly: a name has help and type once, then its values."""
    label = r'[a-z]+="(?:[^"\\\n]|\\[\\"n])*"'
    value = re.compile(rf"([a-z_]+)(?:\{{({label}(?:,{label})*)\}})? (-?[0-9.e+-]+)")
    types: dict[str, str] = {}
    values: dict[tuple[str, str], float] = {}
    assert text.endswith("\n")
    lines = iter(text.splitlines())
    for line in lines:
        if line.startswith("# HELP "):
            name = line.split()[2]
            assert name not in types, name
            _, kind, same, types[name] = next(lines).split()
            assert (kind, same) == ("TYPE", name)
            assert types[name] == ("counter" if name.endswith("_total")
                                   else "histogram" if "delivery" in name
                                   else "gauge"), name
            continue
        found = value.fullmatch(line)
        name, kind = list(types.items())[-1]
        assert found and found[1] in ([name] if kind != "histogram" else [
            f"{name}_{part}" for part in ("bucket", "sum", "count")]), line
        assert (found[1], found[2] or "") not in values, line
        values[found[1], found[2] or ""] = float(found[3])
    return values

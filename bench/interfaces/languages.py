"""languages.py: JavaScript beside hyparquet and zlib, and C beside SQLite.

A helper program stays running. It reads lines such as "qres scan" and "peer scan", and
replies to each with a JSON array of the task's CPU seconds and its answer.
"""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .inputs import Inputs
from .timing import Case, Job, program

HYPARQUET = "hyparquet@1.35.6"


def helper_cases(words: list[Any], tasks: dict[str, tuple[str, str]]) -> Iterator[Case]:
    spent_s = 0.0

    def job(request: str) -> Job:
        def run() -> Any:
            nonlocal spent_s
            assert helper.stdout
            print(request, file=helper.stdin, flush=True)
            if not (reply := helper.stdout.readline()):
                raise SystemExit(f"{words[0]} exited during '{request}'")
            seconds, answer = json.loads(reply)
            spent_s += seconds
            return answer
        return Job(run, clock=lambda: spent_s)

    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as helper:
        for task, (name, peer) in tasks.items():
            yield Case(name, job(f"qres {task}"), {peer: job(f"peer {task}")})


def javascript_cases(inputs: Inputs) -> Iterator[Case]:
    program("npm", "install", "--silent", "--prefix", inputs.scratch, HYPARQUET).run()
    files = map(inputs.file, ("table.qres", "table.parquet", "table.csv"))
    return helper_cases(
        ["node", Path(__file__).with_name("time_package.mjs"),
         inputs.build / "bindings/wasm/package/dist/qres.js",
         inputs.scratch / "node_modules/hyparquet/src/index.js", *files],
        {"column": ("One column of numbers", "hyparquet"),
         "numbers": ("Seven columns of numbers", "hyparquet"),
         "times": ("`times()`", "hyparquet"),
         "texts": ("`texts()` of the stations", "hyparquet"),
         "compress": ("Compress the first 4 MB of the CSV file", "zlib's gzip"),
         "restore": ("Restore 4 MB of the CSV file", "zlib's gzip")})


def c_cases(inputs: Inputs) -> Iterator[Case]:
    return helper_cases(
        [inputs.build / "bench/time_library", inputs.file("table.qres"),
         inputs.scratch / "pushed.qres", inputs.scratch / "pushed.sqlite"],
        {"sync": ("Append and sync 500 rows, one at a time", "SQLite"),
         "write": ("Push single rows into a new file", "SQLite"),
         "append": ("Push single rows with `QRES_APPEND`", "SQLite"),
         "scan": ("Sum a column of the appended file", "SQLite")})

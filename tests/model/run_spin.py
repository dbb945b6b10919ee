#!/usr/bin/env python3
"""run_spin.py: Spin on the Promela models of spec/tla/.

Usage: run_spin.py PART [EXPLORE_JOIN], with PART one of

  joins    the join machine: assertions, and that SYNCED cannot be put off;
           the number of worlds is that of the explorer in C
  faults   six planted errors, which have to be found
  window   what nodes hold, likewise, with one planted error
  majority a trusting swarm keeps one chain, with two planted errors

Prints TAP. Exit code 77 if spin or a compiler is missing.
"""

import re
import shutil
import subprocess
import sys
import tempfile

from pathlib import Path

MODELS = Path("spec/tla").resolve()
FAULTS = {"CLAIM": "accept on a claim", "NONCE": "forget the nonce",
          "SHARED": "shared loss counter", "SPEAK": "speak while provisional",
          "EVIDENCE": "drop evidence", "SIGNATURE": "skip the signature"}


class Report:
    def __init__(self):
        self.rows = self.failures = 0

    def row(self, fine, name):
        self.rows += 1
        self.failures += not fine
        print(f"{'ok' if fine else 'not ok'} {self.rows} - {name}", flush=True)

    def end(self):
        print(f"1..{self.rows}")
        return self.failures > 0


def search(model, defines, liveness, optimise="-O0"):
    """Errors found, worlds, and what pan says of the first error."""
    with tempfile.TemporaryDirectory() as folder:
        def run(*command):
            return subprocess.run(command, cwd=folder, check=True, text=True,
                                  capture_output=True).stdout
        run("spin", "-a", *[f"-D{define}" for define in defines],
            MODELS / model)
        run("cc", optimise, "-w", "-o", "pan", "pan.c",
            *([] if liveness else ["-DNOCLAIM", "-DSAFETY"]))
        text = run("./pan", "-m1000000", *(["-a"] if liveness else []))
    errors = int(re.search(r"errors: (\d+)", text)[1])
    worlds = int(re.search(r"(\d+) states, stored", text)[1])
    found = re.search(r"^pan:1: (.*?)(?: \(at depth.*)?$", text, re.MULTILINE)
    print(f"# {model} {' '.join(defines)}: {worlds} states, {errors} errors"
          + (f": {found[1][:60]}" if found else ""))
    return errors, worlds


def last_number(words, *command):
    """The number before `words` in what a program prints."""
    text = subprocess.run(command, check=True, capture_output=True,
                          text=True).stdout
    return int(re.search(rf"(\d+) {words}", text)[1])


def check_joins(report, explorer):
    # losses, accidents, hasty timeouts; contrary liars
    for numbers, contrary in (((1, 1, 1), 0), ((1, 1, 0), 1), ((0, 1, 0), 0)):
        defines = [f"{name}={number}" for name, number in
                   zip(("LOSSES", "ACCIDENTS", "HASTY"), numbers)]
        errors, worlds = search("MidFlightJoin.pml", defines +
                                ["CONTRARY"] * contrary, False,
                                "-O1" if all(numbers) else "-O0")
        report.row(errors == 0, f"safety at {numbers}")
        same = last_number("worlds", explorer, *map(str, numbers), "1", "1",
                           str(contrary))
        report.row(worlds == same, f"{same} worlds around the C function, too")
    errors, _ = search("MidFlightJoin.pml", ["LOSSES=2", "HASTY=0"], True)
    report.row(errors == 0, "SYNCED cannot be put off for ever")


def check_faults(report):
    for define, name in FAULTS.items():
        errors, _ = search("MidFlightJoin.pml", [define], True)
        report.row(errors > 0, f"finds: {name}")


def check_window(report):
    errors, _ = search("Window.pml", [], False)
    report.row(errors == 0, "nodes converge, whatever came first")
    errors, _ = search("Window.pml", ["COMMUTES"], False)
    report.row(errors == 0, "the bounded set commutes with union")
    errors, _ = search("Window.pml", ["EVIDENCE"], False)
    report.row(errors > 0, "finds: drop evidence")


def check_majority(report):
    errors, _ = search("Majority.pml", [], False)
    report.row(errors == 0, "a result has one certified child")
    for define in ("FRESH", "AMNESIA", "HASTE"):
        errors, _ = search("Majority.pml", [define], False)
        report.row(errors > 0, f"finds: {define}")


def main():
    if not shutil.which("spin") or not shutil.which("cc"):
        print("1..0 # SKIP no spin or no compiler")
        return 77
    report = Report()
    if sys.argv[1] == "joins":
        check_joins(report, Path(sys.argv[2]).resolve())
    elif sys.argv[1] == "faults":
        check_faults(report)
    elif sys.argv[1] == "majority":
        check_majority(report)
    else:
        check_window(report)
    return report.end()


if __name__ == "__main__":
    sys.exit(main())

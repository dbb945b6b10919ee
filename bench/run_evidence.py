#!/usr/bin/env python3
"""run_evidence.py: measures the project's claims for the dashboard.

Usage: run_evidence.py BUILD [--check [NAME...]]

Runs qres and the simulator scenarios from the directory BUILD, and writes the results
to web/sample/evidence.json. Each claim is the opening comment of its scenario, and
the simulator decides whether it holds. Running all scenarios takes minutes.

--check writes nothing, and exits with code 1 if a claim fails or a result differs
from the file. NAME restricts the check to the named scenarios.
"""

from __future__ import annotations

import argparse
import json
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
FILE = ROOT / "web" / "sample" / "evidence.json"
SAMPLE = "samples/jena.csv"
# What the finding says that tells most of the claim.
RUNS = {
    "calm-day": "bytes per day on average",
    "storm-hour": "bytes per second on average",
    "storm-cure --only one-evolved": "have recovered",
    "storm-cure --only no-gossip": "do not recover",
    "agree --only loss-90": "hold the same global model",
    "partition-heal": "hold the same global model",
    "season": "that would benefit use it",
    "learn": "joining nodes save",
    "power-cuts": "banned for equivocation",
    "sleepers": "banned for equivocation",
    "late-release": "hold the same global model",
    "neighbours": "sensor checks report",
}
# A run that shows the opposite of its scenario.
OPPOSITE = {"storm-cure --only no-gossip":
            "Without gossip, nodes do not recover from the storm"}

Claim = dict[str, Any]


def claim_of(scenario: str) -> str:
    """Its first sentence, as the scenario has it."""
    lines = (ROOT / "sim" / "scenarios" / f"{scenario}.ini").read_text()
    comment = re.match(r"(?:;.*\n)+", lines)
    if comment is None:
        sys.exit(f"{scenario}: the scenario has no opening comment to use as its claim")
    text = " ".join(comment[0].replace(";", "").split())
    text = text.removeprefix("Claim: ").split(". ")[0].removesuffix(".")
    return text[0].upper() + text[1:]


def simulate(build: Path, words: str) -> Claim:
    """One scenario; what it found is told by the simulator alone, and what
    tells most comes first."""
    command = f"qres-sim run {words}"
    done = subprocess.run([build / "qres-sim", *command.split()[1:], "--json",
                           "-", "--quiet"], capture_output=True, text=True,
                          cwd=ROOT, check=False)
    if done.returncode > 1:
        sys.exit(f"{command}: {done.stderr}")
    report = json.loads(done.stdout)
    findings = [{"text": finding["text"], "holds": finding["holds"]}
                for run in report["runs"] for finding in run["findings"]]
    first = max(i for i, finding in enumerate(findings)
                if RUNS[words] in finding["text"])
    findings.insert(0, findings.pop(first))
    return {"claim": OPPOSITE.get(words) or claim_of(words.split()[0]),
            "command": command,
            "findings": findings, "digest": report["digest"],
            "repeats": len(report["runs"]) == 1}


def restore(build: Path) -> Claim:
    """The sample, compressed and back."""
    text = (ROOT / SAMPLE).read_bytes()
    qres = build / "qres"
    with tempfile.TemporaryDirectory() as folder:
        packed = Path(folder) / "jena.qres"
        subprocess.run([qres, "compress", "-q", ROOT / SAMPLE, "-o", packed],
                       check=True)
        back = subprocess.run([qres, "decompress", packed, "-o", "-"],
                              capture_output=True, check=True).stdout
        size = packed.stat().st_size
    return {"claim": "A compressed table is restored byte for byte",
            "command": f"qres compress {SAMPLE}",
            "findings": [{
                "text": f"{len(text):,} bytes restored from {size:,}",
                "holds": back == text}],
            "digest": "", "repeats": False}


def tell(claim: Claim) -> bool:
    """Prints a claim; whether it holds."""
    holds = all(finding["holds"] for finding in claim["findings"])
    print(f"{'holds' if holds else 'FAILS'}: {claim['claim']}", flush=True)
    for finding in claim["findings"]:
        print(f"    {finding['text']}")
    return holds


def main() -> int:
    """See above."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_intermixed_args()
    if options.names and not options.check:
        parser.error("scenario names require --check")
    build = options.build.resolve()
    chosen = [run for run in RUNS
              if not options.names or run.split()[0] in options.names]
    claims = [restore(build)]
    all_hold = tell(claims[0])
    with ThreadPoolExecutor(2) as pool:
        for claim in pool.map(partial(simulate, build), chosen):
            claims.append(claim)
            all_hold = tell(claim) and all_hold
    if options.check:
        known = json.loads(FILE.read_text())["claims"]
        changed = [claim["command"] for claim in claims if claim not in known]
        for command in changed:
            print(f"result differs from {FILE.name}: {command}")
        return 0 if all_hold and not changed else 1
    version = subprocess.run([build / "qres", "--version"], check=True,
                             capture_output=True, text=True).stdout.split()[1]
    FILE.write_text(json.dumps({"version": version, "measured":
                                str(datetime.now(UTC).date()),
                                "claims": claims}, indent=1,
                               ensure_ascii=False) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

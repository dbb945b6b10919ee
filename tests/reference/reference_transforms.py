#!/usr/bin/env python3
"""reference_transforms.py: transformed pages, by the reference decoder and by qres.

Usage: reference_transforms.py QRES. Prints TAP. The golden files are frozen and
only decoded, because the encoder's choices may change. Each is named
steps_TABLE_DIGEST_LEVEL.qres, where DIGEST begins the SHA-256 of its source.
"""
import subprocess
import sys
from hashlib import sha256
from pathlib import Path
from unittest.mock import Mock

sys.path.insert(0, "spec/reference")
import transforms
from qres_reference import read_file, restore


def run_cases(qres):
    transforms.STEPS = [Mock(wraps=step) for step in transforms.STEPS]
    for path in sorted(Path("tests/golden/1.3").glob("steps_*.qres")):
        text = subprocess.check_output([qres, "decompress", "-q", path, "-o", "-"])
        yield f"{path.name}: qres", sha256(text).hexdigest()[:12] in path.name
        yield f"{path.name}: reference", text == b"".join(
            restore(read_file(path.read_bytes())))
    for kind, step in enumerate(transforms.STEPS):
        yield f"step kind {kind} occurs", step.called


def report(cases):
    print(f"1..{len(cases)}")
    for number, (name, passed) in enumerate(cases, 1):
        print(f"{'ok' if passed else 'not ok'} {number} - {name}")
    return int(not all(passed for _, passed in cases))


if __name__ == "__main__":
    sys.exit(report(list(run_cases(sys.argv[1]))))

#!/usr/bin/env python3
"""reference_pipeline.py: pipeline pages, by the reference decoder and by qres.

Usage: reference_pipeline.py QRES. Prints TAP. The golden files are frozen and only
decoded, because the encoder's choices may change. Each is named
pipeline_TABLE_DIGEST_VARIANT.qres, where DIGEST begins the SHA-256 of its source.
Those of the table `trees` consist of pages from reference_trees.py.
"""
import subprocess
import sys
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path
from unittest.mock import Mock

sys.path.insert(0, "spec/reference")
import pipeline
from qres_reference import read_file, restore
from reference_transforms import report

SAMPLES = ("samples/fleet.csv", "samples/ozone.csv")
KEY, TOKENS = 4, 18
Cases = Iterator[tuple[str, bool]]


def decode(content: bytes) -> bytes:
    return b"".join(restore(read_file(content)))


def check_golden(qres: str) -> Cases:
    steps = {kind: Mock(wraps=step) for kind, step in pipeline.STEPS.items()}
    pipeline.STEPS.update(steps)
    pipeline.base_of = bases = Mock(wraps=pipeline.base_of)
    for path in sorted(Path("tests/golden/1.5").glob("pipeline_*.qres")):
        text = subprocess.check_output([qres, "decompress", "-q", path, "-o", "-"])
        yield f"{path.name}: qres", sha256(text).hexdigest()[:12] in path.name
        yield f"{path.name}: reference", text == decode(path.read_bytes())
    for kind, step in steps.items():
        yield f"step kind {kind} occurs", step.called
    yield "a key orders a whole page", any(
        shape.depth == 1 and p[0] != 0 and p[2] == 0
        for (_, shape, p), _ in steps[KEY].call_args_list)
    leaves = [call.args[2] for call in steps[TOKENS].call_args_list]
    yield "each precision occurs", {p[2] for p in leaves} == set(range(7))
    yield "each rate has classes", {p[4] for p in leaves if p[5]} == set(range(4))
    yield "eight classes occur", any(p[11] for p in leaves)
    yield "a token leaves over 56 bits open", any(
        pipeline.width_of(*call.args) > 56 for call in bases.call_args_list)


def check_encoder(qres: str) -> Cases:
    for sample in SAMPLES:
        for options in ("--level standard", "--level archive --group 500"):
            content = subprocess.check_output(
                [qres, "compress", "-q", *options.split(), sample, "-o", "-"])
            yield f"{sample} {options}", (
                content[6:8] == b"\1\5"
                and decode(content) == Path(sample).read_bytes())


if __name__ == "__main__":
    sys.exit(report([*check_encoder(sys.argv[1]), *check_golden(sys.argv[1])]))

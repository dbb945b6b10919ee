#!/usr/bin/env python3
"""training.py: the policies and the join file of a committee swarm.

Usage: training.py [--check] writes or compares tests/golden/1.4/training.txt. It
follows spec/protocol.md 1 and 2 and spec/join_file.md. The join file has no secret.
"""
# mypy: allow-untyped-calls
import struct
import sys

import ed25519
from golden import keep
from store import crc32c
from swarm import Member, Policy

COMMITTEE = 32
MEMBER, AGGREGATOR = 1, 4
FIELDS = {"initial": bytes(range(1, 33)), "seed": bytes(range(101, 117)),
          "weights": 1_000_003, "gain": 500_001, "norm": 1_048_576_001,
          "coefficients": 515, "projection": 1, "fraction_bits": 20, "change_bits": 4,
          "momentum": 179, "rule": 2, "faults": 3, "is_masked": 0}


def join_file() -> bytes:
    policy = Policy(bytes(range(32)), start=1_800_000_000 * 10**6, period=10**7,
                    fleet=16, speakers=16, history=64, authors=64, ripening=4,
                    dimension=8, datagram=1200, norm=2 << 16, reserved=COMMITTEE)
    training = struct.pack("<4sH2x32s16s3IH7B19x", b"QRT1", 1, *FIELDS.values())
    training += ed25519.sign(policy.seed, b"qres/1/training" + policy.swarm + training)
    contact = bytes(10) + bytes([255, 255, 192, 0, 2, 7]) + struct.pack(">H", 7300)
    body = struct.pack("<4sHBB32x176s224s32s18s160s", b"QRJ1", 3, 1, 0, policy.bytes,
                       Member(policy, 7, roles=MEMBER + AGGREGATOR).bytes, b"gait",
                       contact, training)
    return body + struct.pack("<I", crc32c(body))


if __name__ == "__main__":
    sys.exit(keep("../1.4/training.txt", join_file().hex() + "\n", sys.argv[1:]))

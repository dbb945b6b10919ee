"""join_keys.py: new keys for a stored join file, so that no private key is stored.

The secret of a stored join file (*.blank) is zeroed. `rekey` generates a secret
and an authority and replaces the public keys and signatures (spec/join_file.md,
spec/protocol.md 1 and 2). All other bytes stay as released. Requires libsodium.
"""

import ctypes
import ctypes.util
import os
import struct
import sys
from functools import cache
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "spec/reference"))

from blake3 import blake3, derive_key
from store import crc32c


def with_checksum(data):
    """The data with a new CRC-32C in its last four bytes."""
    return bytes(data[:-4]) + struct.pack("<I", crc32c(data[:-4]))


@cache
def load_sodium():
    sodium = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so")
    sodium.sodium_init()
    return sodium


def key_pair(seed):
    public = ctypes.create_string_buffer(32)
    private = ctypes.create_string_buffer(64)
    load_sodium().crypto_sign_seed_keypair(public, private, seed)
    return public.raw, private


def sign(private, message):
    out = ctypes.create_string_buffer(64)
    load_sodium().crypto_sign_detached(
        out, None, bytes(message), ctypes.c_ulonglong(len(message)), private)
    return out.raw


def rekey(blank, contact_port, authority_seed=None, secret=None):
    """The join file and its new swarm ID. Its loopback contact gets the port.

    Join files of one swarm require the same 32 bytes as `authority_seed`.
    """
    sodium = load_sodium()
    secret, link = secret or os.urandom(32), ctypes.create_string_buffer(32)
    sodium.crypto_scalarmult_base(link, derive_key("qres/1/key/link", secret))
    policy = bytearray(blank[40:216])
    certificate = bytearray(blank[216:440])
    rest = bytearray(blank[440:])
    policy[40:72], authority = key_pair(authority_seed or os.urandom(32))
    swarm = blake3(b"qres/1/swarm" + policy[40:112])
    policy[8:40] = certificate[8:40] = swarm
    policy[112:] = sign(authority, b"qres/1/policy" + swarm)
    certificate[40:72] = key_pair(derive_key("qres/1/key/sign", secret))[0]
    certificate[72:104] = link.raw
    certificate[160:] = sign(authority, b"qres/1/mcert" + certificate[:160])
    rest[48:50] = struct.pack(">H", contact_port)
    if blank[4] == 3:  # it ends with a training policy
        rest[-68:-4] = sign(authority, b"qres/1/training" + swarm + rest[-164:-68])
    return with_checksum(blank[:8] + secret + policy + certificate + rest), swarm

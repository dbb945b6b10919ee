"""committee_keys.py: new keys for a stored committee swarm, which has no secrets.

Only keys, signatures, the swarm ID, ports and the time in a budget file change. A
checksum that was wrong stays wrong, and a signature is verified before it is replaced.
"""

import ctypes
import os
import struct
import time

from features_0_4 import write_private
from join_keys import (
    blake3,
    crc32c,
    derive_key,
    key_pair,
    load_sodium,
    rekey,
    sign,
    with_checksum,
)

LOOPBACK = bytes(10) + b"\xff\xff\x7f\0\0\1"


def read_u32(data, offset=0):
    return struct.unpack_from("<I", data, offset)[0]


def update_checksum(checksum, old, new):
    return struct.pack("<I", read_u32(checksum) ^ crc32c(old) ^ crc32c(new))


def update_trailer(old, new):
    """`new` with the checksum in its last four bytes updated."""
    return bytes(new[:-4]) + update_checksum(old[-4:], old[:-4], new[:-4])


def update_copy(copy, convert):
    """Converts the saved state within a copy of spec/store.md 1."""
    header, old = bytearray(copy[:32]), copy[32:32 + read_u32(copy, 16)]
    new = update_trailer(old, convert(old))
    header[20:24] = update_checksum(header[20:24], old, new)
    return update_trailer(copy[:32], header) + new + copy[32 + len(old):]


def verify(public, message, signature):
    assert load_sodium().crypto_sign_verify_detached(
        signature, message, ctypes.c_ulonglong(len(message)), public) == 0, (
        f"invalid stored signature of {message[:24]}")


def signing_key(secret):
    return key_pair(derive_key("qres/1/key/sign", secret))


def sealing_key(secret):
    """The public key of spec/masking.md 1."""
    scalar, point = ctypes.create_string_buffer(32), ctypes.create_string_buffer(32)
    load_sodium().crypto_core_ristretto255_scalar_reduce(
        scalar, derive_key("qres/1/masking/sealing", secret, 64))
    load_sodium().crypto_scalarmult_ristretto255_base(point, scalar)
    return point.raw


def choose_authority(blank):
    """A secret whose swarm ID selects the same committees (spec/committee.md 1)."""
    seats = read_u32(blank, 128)
    while True:
        secret = os.urandom(32)
        swarm = blake3(b"qres/1/swarm" + signing_key(secret)[0] + blank[112:152])
        if all(read_u32(swarm, at) % seats == read_u32(blank, 48 + at) % seats
               for at in (0, 4)):
            return secret


class CommitteeKeys:
    """`stored` contains `fleet` and `memberN`; member N gets the Nth of `ports`."""

    def __init__(self, stored, ports):
        self.stored, self.ports = stored, ports
        self.blanks = {int(path.stem[5:]): path.read_bytes()
                       for path in stored.glob("fleet/node-*.blank")}
        self.authority = choose_authority(self.blanks[1])
        seed = derive_key("qres/1/key/sign", self.authority)
        self.joins, self.replacements = {}, {}
        for number, blank in self.blanks.items():
            assert blank == with_checksum(blank), f"join file {number} is corrupt"
            self.joins[number] = join = rekey(blank, ports[0], seed)[0]
            # The policy, the certificate, the contact and the training policy.
            for start, end in (40, 216), (216, 440), (472, 490), (490, 650):
                self.replacements[blank[start:end]] = join[start:end]
        self.old_id, self.new_id = self.blanks[1][48:80], self.joins[1][48:80]
        self.replacements[self.old_id] = self.new_id

    def replace(self, data):
        for old, new in self.replacements.items():
            data = data.replace(old, new)
        return bytearray(data)

    def convert_ledger(self, old):
        """spec/certificates.md 4."""
        new, join = self.replace(old), slice(16, 16 + len(self.blanks[1]))
        new[join] = update_trailer(old[join], new[join])
        return update_trailer(old, new)

    def convert_roster(self, old):
        """spec/masking.md 2."""
        def message(roster):
            return b"qres/1/masking" + derive_key("qres/1/masking/roster",
                                                  bytes(roster[:-64]))

        verify(self.blanks[1][80:112], message(old), old[-64:])
        new = self.replace(old)
        for at in range(60, 60 + 72 * old[58], 72):
            secret = self.joins[read_u32(old, at)][8:40]
            new[at + 8:at + 72] = signing_key(secret)[0] + sealing_key(secret)
        new[-64:] = sign(signing_key(self.authority)[1], message(new))
        return new

    def convert_result(self, old):
        """spec/committee.md 3."""
        training = self.blanks[1][490:650]
        end = len(old) - 4 * struct.unpack_from("<H", training, 68)[0]
        start = end - 68 * (2 * training[75] + 1)
        old_message, new_message = (
            b"qres/1/committee-result" + blake3(swarm + old[:start] + old[end:])
            for swarm in (self.old_id, self.new_id))
        new = bytearray(old)
        for at in range(start, end, 68):
            voter, vote = read_u32(old, at), slice(at + 4, at + 68)
            verify(self.blanks[voter][256:288], old_message, old[vote])
            new[vote] = sign(signing_key(self.joins[voter][8:40])[1], new_message)
        return new

    def convert_model(self, copy):
        return update_copy(copy, self.convert_saved_state)

    def convert_saved_state(self, old):
        """spec/committee.md 6."""
        new, result_at = self.replace(old), 40 + 242 * old[6]
        for at in range(40, result_at, 242):
            if any(old[at + 224:at + 242]):
                port = self.ports[read_u32(old, at + 104) - 1]
                new[at + 224:at + 242] = LOOPBACK + struct.pack(">H", port)
        if old[result_at:-4]:
            new[result_at:-4] = self.convert_result(old[result_at:-4])
        return new

    def convert_budget(self, old):
        """With a time other than that of its file, it counts as a restored backup."""
        new = bytearray(old.replace(self.old_id[:8], self.new_id[:8]))
        new[48:56] = struct.pack("<Q", int(time.time()))
        return update_trailer(old, new)

    def convert(self, path):
        converters = {".ledger": self.convert_ledger, "budget": self.convert_budget,
                      "masked.roster": self.convert_roster,
                      "model.0": self.convert_model, "model.1": self.convert_model}
        data = path.read_bytes()
        return data and converters.get(path.name, self.replace)(data)

    def restore(self, work):
        """Writes the directories `fleet` and `stateN`."""
        write_private(work / "fleet/authority.key",
                      with_checksum(b"QRK1" + self.authority + bytes(4)))
        for path in self.stored.glob("fleet/*"):
            if path.suffix != ".blank":
                write_private(work / "fleet" / path.name, self.convert(path))
        for number, join in self.joins.items():
            write_private(work / f"fleet/node-{number:02}.join", join)
            member = work / f"state{number}/swarm/{read_u32(self.new_id):08x}-{number}"
            for path in self.stored.glob(f"member{number}/*"):
                write_private(member / path.name, self.convert(path))

#!/usr/bin/env python3
"""masking.py: one masked round from its secrets, by spec/masking.md.

usage: masking.py [--check] [--changes]

Writes what five members and their aggregator say to tests/golden/1.1/masking.txt,
which must not exist; with --check it is compared. The fourth member vanishes
before it has sent its update. With --changes, the roster has version 5, updates
have 33 lanes and proofs, and the file is masking_changes.txt; this takes a minute.
"""
import pathlib
import sys
from collections.abc import Iterable, Sequence

from blake3 import derive_key
from ed25519 import ORDER, public_key, sign
from norm_proof import Parameters, generator, le, number, prove_vector
from ristretto import combine, decode, encode

CHANGES = "--changes" in sys.argv
PATH = (pathlib.Path(__file__).resolve().parents[2] / "tests/golden/1.1"
        / ("masking_changes.txt" if CHANGES else "masking.txt"))
COUNT, LEAST, ROUND, MISSING = 5, 4, 1, 3
# 33 lanes are the fewest whose proof requires more than 512 generators.
LANES, SCALE = (33, 7) if CHANGES else (2, 1237)
PROOF = Parameters(LANES, 8191**2)
AGGREGATOR = ROUND % COUNT
SWARM, PARENT = bytes(range(32)), bytes([7]) + bytes(31)
BASE = decode(bytes.fromhex(
    "e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76"))
assert BASE
G = BASE
KEYS, PARTNERS, UPLOAD, MANIFEST, UNMASK, RESULT = range(1, 7)
P25519 = 2**255 - 19


def digest(purpose: str, *parts: bytes, size: int = 32) -> bytes:
    return derive_key("qres/1/masking/" + purpose, b"".join(parts), size)


def wide(data: bytes) -> int:
    return number(data) % ORDER


def x25519(secret: bytes, point: bytes) -> bytes:
    """RFC 7748, 5."""
    k = number(secret) & ~7 & 2**254 - 1 | 2**254
    x1 = number(point) & 2**255 - 1
    x2, z2, x3, z3 = 1, 0, x1, 1
    for t in reversed(range(255)):
        bit = k >> t & 1
        if bit:
            x2, z2, x3, z3 = x3, z3, x2, z2
        a, b, c, d = x2 + z2, x2 - z2, x3 + z3, x3 - z3
        aa, bb, da, cb = a * a, b * b, d * a, c * b
        x3, z3 = (da + cb)**2 % P25519, x1 * (da - cb)**2 % P25519
        x2, z2 = aa * bb % P25519, (aa - bb) * (aa + 121665 * (aa - bb)) % P25519
        if bit:
            x2, z2, x3, z3 = x3, z3, x2, z2
    return le(x2 * pow(z2, -1, P25519) % P25519, 32)


class Pad:
    """What hides an update: a number mod l, and lanes mod 2^32."""

    def __init__(self, data: bytes):
        self.blinding = wide(data[:64])
        self.lanes = [number(data[64 + 4 * j:68 + 4 * j])
                      for j in range(LANES)]

    def add(self, other: "Pad", times: int) -> None:
        self.blinding = (self.blinding + times * other.blinding) % ORDER
        self.lanes = [(a + times * b) % 2**32
                      for a, b in zip(self.lanes, other.lanes, strict=True)]


class Member:
    """The place in the roster is also what all of its secrets come from."""

    def __init__(self, place: int):
        self.place = place
        self.secret = bytes([place + 1]) + bytes(31)
        self.seed = derive_key("qres/1/key/sign", self.secret)
        self.sealing = wide(digest("sealing", self.secret, size=64))
        self.values = [(place + 1) * (j + 3) * SCALE * (-1)**j
                       for j in range(LANES)]

    def entry(self) -> bytes:
        key: bytes = public_key(self.seed)
        return (le(100 + self.place, 8) + key
                + encode(combine([(self.sealing, G)])))

    def draw(self, here: bytes) -> None:
        fresh = bytes([self.place, 77]) + bytes(30)
        drawn = digest("secrets", self.secret, fresh, here,
                       size=64 * (3 + 2 * LEAST))
        numbers = [wide(drawn[i:i + 64]) for i in range(0, len(drawn), 64)]
        self.b, self.e, self.epsilon, self.blind, self.nonce = numbers[:5]
        self.terms = numbers[5:4 + LEAST], numbers[4 + LEAST:]
        self.x = digest("mask", le(self.e, 32))
        self.key = x25519(self.x, le(9, 32))

    def shares(self, position: int) -> list[bytes]:
        """Of b and of e."""
        return [le(sum(c * (position + 1)**i for i, c in
                       enumerate([secret, *terms])) % ORDER, 32)
                for secret, terms in zip((self.b, self.e), self.terms,
                                         strict=True)]


def head(kind: int, sender: int) -> bytes:
    return bytes([kind, sender, 0, 0]) + le(ROUND, 4)


def signed(member: Member, named: bytes, message: bytes) -> bytes:
    signature: bytes = sign(member.seed, b"qres/1/masking" + named)
    return message + signature


def say(member: Member, here: bytes, kind: int, *body: bytes) -> bytes:
    message = head(kind, member.place) + b"".join(body)
    return signed(member, digest("message", here, message), message)


def row(dealer: Member, holder: Member, here: bytes) -> bytes:
    common = encode(combine([(dealer.epsilon * holder.sealing, G)]))
    key = digest("seal", common, here, bytes([dealer.place, holder.place]),
                 size=64)
    shares = dealer.shares(holder.place)
    names = [digest("share", share)[:16] for share in shares]
    return b"".join(names) + bytes(
        a ^ b for a, b in zip(b"".join(shares), key, strict=True))


def pair(member: Member, other: Member, here: bytes) -> Pad:
    low, high = sorted((member.key, other.key))
    return Pad(digest("pair", x25519(member.x, other.key), low, high, here,
                      size=64 + 4 * LANES))


def mask(member: Member, members: Iterable[Member], here: bytes) -> Pad:
    pad = Pad(digest("self", le(member.b, 32), here, size=64 + 4 * LANES))
    for other in members:
        if other is not member:
            pad.add(pair(member, other, here),
                    1 if other.place > member.place else -1)
    pad.blinding = (pad.blinding + member.blind) % ORDER
    pad.lanes = [(a + x) % 2**32
                 for a, x in zip(pad.lanes, member.values, strict=True)]
    return pad


def found(members: Iterable[Member]) -> tuple[bytes, bytes]:
    """The authority's key, and the roster."""
    seed = derive_key("qres/1/key/sign", bytes([200]) + bytes(31))
    entries = le(COUNT, 2) + b"".join(member.entry() for member in members)
    if CHANGES:
        roster = (b"QRM1" + le(5, 2) + bytes([17, 0]) + SWARM + le(1, 8)
                  + le(PROOF.square, 8) + le(192 + 64 * PROOF.rounds, 2)
                  + entries + le(10**7, 8) + le(0, 2) + bytes(28)
                  + le(LANES, 2) + le(2**20, 4))
    else:
        roster = (b"QRM1" + le(1, 2) + bytes([17, LANES]) + SWARM + le(1, 8)
                  + le(2**40, 8) + le(0, 2) + entries)
    return public_key(seed), roster + sign(
        seed, b"qres/1/masking" + digest("roster", roster))


def prove(member: Member, roster: bytes) -> bytes:
    context = derive_key("qres/1/ctx", (
        SWARM + digest("roster", roster[:-64]) + le(1, 8) + le(ROUND, 8)
        + le(0, 2) + le(1, 1) + public_key(member.seed) + PARENT + le(1, 1)))
    key = member.secret + digest("proof", le(member.nonce, 32))
    return prove_vector(PROOF, context, member.values, member.blind, key)[1]


def upload(member: Member, roster: bytes, here: bytes, partners: bytes,
           pad: Pad) -> tuple[bytes, bytes]:
    """Returns UPLOAD, and its entry in MANIFEST."""
    point = encode(combine([(member.blind, generator("H")), *(
        (x, generator("G", j)) for j, x in enumerate(member.values))]))
    masked = le(pad.blinding, 32) + b"".join(le(y, 4) for y in pad.lanes)
    if not CHANGES:
        message = say(member, here, UPLOAD, partners, point, masked)
        return message, message
    start, proof = head(UPLOAD, member.place), prove(member, roster)
    summary = start + digest("lanes", masked) + point + proof
    summary = signed(member, digest("upload", here, partners, summary), summary)
    return start + partners + point + masked + proof + summary[-64:], summary


def talk(members: Sequence[Member], roster: bytes) -> Iterable[str]:
    here = digest("round", digest("roster", roster[:-64]), le(ROUND, 4),
                  le(0, 2), PARENT)
    chief = members[AGGREGATOR]
    heads, rows, hashes, signatures = [], [], [], []
    for member in members:
        member.draw(here)
        heads.append(head(KEYS, member.place) + member.key
                     + encode(combine([(member.epsilon, G)]))
                     + digest("share", le(member.b, 32))[:16])
        rows.append([row(member, holder, here) for holder in members])
        names = b"".join(digest("row", r)[:16] for r in rows[-1])
        hashes.append(digest("keys", here, heads[-1], names))
        message = signed(member, hashes[-1], heads[-1] + b"".join(rows[-1]))
        signatures.append(names + message[-64:])
        yield f"keys {member.place} {message.hex()}"
    yield "partners 0 " + say(chief, here, PARTNERS, *(
        heads[i] + rows[i][0] + signatures[i] for i in range(COUNT))).hex()

    staying = [member for member in members if member.place != MISSING]
    uploads = []
    for member in staying:
        message, entry = upload(member, roster, here,
                                digest("partners", here, *hashes),
                                mask(member, members, here))
        uploads.append(entry)
        yield f"upload {member.place} {message.hex()}"
    manifest = say(chief, here, MANIFEST, *uploads)
    yield f"manifest {AGGREGATOR} {manifest.hex()}"
    named = digest("message", here, manifest[:-64])
    for member in staying:
        yield f"unmask {member.place} " + say(
            member, here, UNMASK, named, le(2**COUNT - 1, 4), *(
                dealer.shares(member.place)[dealer.place == MISSING]
                for dealer in members)).hex()
    yield f"result {AGGREGATOR} " + say(
        chief, here, RESULT, named, bytes(1),
        le(sum(member.blind for member in staying) % ORDER, 32),
        *(le(sum(member.values[j] for member in staying), 4)
          for j in range(LANES))).hex()


def main(arguments: Sequence[str]) -> int:
    members = [Member(place) for place in range(COUNT)]
    authority, roster = found(members)
    text = "\n".join([
        "# A masked round, spec/masking.md: who says what.",
        f"swarm {SWARM.hex()}", f"authority {authority.hex()}",
        f"roster {roster.hex()}", f"parent {PARENT.hex()}",
        *talk(members, roster)]) + "\n"
    if "--check" not in arguments:
        with open(PATH, "x", encoding="ascii") as file:
            file.write(text)
    elif PATH.read_text(encoding="ascii") != text:
        print(f"{PATH}: differs from the reference")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

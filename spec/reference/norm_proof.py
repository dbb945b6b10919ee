"""norm_proof.py: the norm proofs of spec/proof.md, with big integers, slowly.

A rule of the verifier can be left out by its name in `without`: this is how
forgeries are made that only a verifier without that rule accepts. What a
prover commits to is an Opening, which need not be an honest one.
"""
import functools
from collections.abc import Iterable, Iterator, Sequence
from math import isqrt
from typing import NamedTuple

from blake3 import derive_key
from ed25519 import ORDER
from ristretto import Point, combine, decode, encode, from_hash, is_identity

GENS_ID = bytes.fromhex(
    "f456a4d19542e1df5a63f8c2e585d11bfc2eb820fd2c6e61313376bd861d51ca")
Terms = dict[str, tuple[int, Point]]
Rules = Sequence[str]


def le(value: int, size: int) -> bytes:
    return int(value).to_bytes(size, "little", signed=value < 0)


def number(data: bytes) -> int:
    return int.from_bytes(data, "little")


def inverse(x: int) -> int:
    return pow(x, -1, ORDER)


@functools.cache
def generator(letter: str, index: int = 0) -> Point:
    return from_hash(derive_key("qres/1/gen", letter.encode() + le(index, 4),
                                64))


class Parameters:
    """Section 4. All behind `square` is only given to cheat."""

    def __init__(self, dimension: int, square: int, bits: int = 0,
                 slots: int = 0, suite: int = 1,
                 gens: bytes = GENS_ID) -> None:
        self.d, self.square, self.gens = dimension, square, gens
        self.b = bits or isqrt(square).bit_length() + 1
        self.beta = square.bit_length()
        used = dimension * (1 + self.b) + self.beta
        self.n = slots or 1 << (used - 1).bit_length()
        if not (0 < dimension <= 512 and 0 < square < 2**62
                and self.n <= 16384):
            raise ValueError("no such parameters")
        self.rounds = self.n.bit_length() - 1
        self.bytes = (bytes([suite, self.b, self.beta, 0]) + le(dimension, 2)
                      + le(self.n, 2) + le(square, 8) + bytes(8))

    def bit_weights(self) -> Iterator[tuple[int, int, int | None]]:
        """(slot, its weight, its coordinate or None for the slack)"""
        slot = self.d
        for j in (*range(self.d), None):
            for k in range(self.beta if j is None else self.b):
                yield slot, 2**k, j
                slot += 1


class Opening(NamedTuple):
    """What a point is made of: numbers on G, on K, on U and on H."""
    left: list[int]
    right: list[int]
    unit: int
    blind: int

    def point(self) -> Point:
        return combine([
            *((a, generator("G", i)) for i, a in enumerate(self.left)),
            *((a, generator("K", i)) for i, a in enumerate(self.right)),
            (self.unit, generator("U")), (self.blind, generator("H"))])


def open_vector(p: Parameters, x: Sequence[int], blind: int) -> Opening:
    """The commitment to x (section 3)."""
    return Opening([*x, *[0] * (p.n - p.d)], [0] * p.n, 0, blind)


def open_bits(p: Parameters, x: Sequence[int], blind: int,
              slack: int | None = None) -> Opening:
    """A, of the slots of section 6."""
    slack = p.square - sum(v * v for v in x) if slack is None else slack
    left = [0] * p.n
    for slot, weight, j in p.bit_weights():
        value = slack if j is None else x[j] + 2**(p.b - 1)
        left[slot] = value // weight & 1
    return Opening(left, [*x, *(a - 1 for a in left[p.d:])], 0, blind)


class Transcript:
    """Section 5."""

    def __init__(self, context: str, without: Rules = ()) -> None:
        self.context, self.without, self.bytes = context, without, b""

    def absorb(self, label: str, data: bytes) -> None:
        if "absorb " + label not in self.without:
            self.bytes += (le(len(label), 8) + label.encode()
                           + le(len(data), 8) + data)

    def squeeze(self, label: str, size: int = 64) -> int:
        self.absorb(label, b"")
        out = derive_key(self.context, self.bytes, size + 32)
        self.absorb("ratchet", out[size:])
        return 1 if label in self.without else number(out[:size]) % ORDER


class Relation:
    """Section 6: the challenges of a statement, and what follows from them."""

    def __init__(self, p: Parameters, context: bytes, v: bytes, a: bytes,
                 without: Rules = ()) -> None:
        self.transcript = Transcript("qres/1/np1", without)
        for label, data in (("suite", b"NP1-BITS"), ("gens", p.gens),
                            ("param", p.bytes), ("ctx", context), ("V", v),
                            ("A", a)):
            self.transcript.absorb(label, data)
        self.zeta, y, z, self.omega = (
            self.transcript.squeeze(name) for name in ("zeta", "y", "z",
                                                       "omega"))
        self.refused = 0 in (self.zeta, y, z, self.omega)
        if self.refused:
            return
        used = p.n
        if "unused slots" in without:
            used = p.d * (1 + p.b) + p.beta
        power = [pow(z, i + 1, ORDER) if i < used or i >= p.n else 0
                 for i in range(p.n + p.d)]
        if "range" in without:
            power[p.n:] = [0] * p.d
        self.scale = [1] * p.d + [pow(y, i + 1, ORDER)
                                  for i in range(p.n - p.d)]
        self.left = [-self.zeta * (power[j] + power[p.n + j])
                     for j in range(p.d)] + power[p.d:p.n]
        for slot, weight, j in p.bit_weights():
            self.left[slot] += weight * (1 if j is None else power[p.n + j])
        self.right = [w if i < p.d else -w for i, w in enumerate(power[:p.n])]
        # What is added to the left numbers.
        self.shift = [c * inverse(s) % ORDER
                      for c, s in zip(self.right, self.scale)]
        self.value = (self.zeta * (p.square + sum(power[p.d:p.n])
                                   + 2**(p.b - 1) * sum(power[p.n:]))
                      + dot(self.shift, self.left)) % ORDER


def dot(a: Iterable[int], b: Iterable[int]) -> int:
    return sum(x * y for x, y in zip(a, b)) % ORDER


def prove(p: Parameters, context: bytes, v: Opening, a: Opening,
          nonces: Iterable[int], without: Rules = (),
          alias: str = "") -> tuple[bytes, bytes]:
    """V and the proof of section 7, for the openings of V and A.

    `nonces` are those after alpha. The points must be honest for the proof
    to hold; this function does not ask. It sets bit 255 of the points that
    are called `alias`.
    """
    def send(label: str, point: Point) -> bytes:
        data = encode(point)
        return data[:31] + bytes([data[31] | 128]) if label == alias else data

    def absorb(label: str, terms: Iterable[tuple[int, Point]]) -> None:
        proof.append(send(label, combine(terms)))
        relation.transcript.absorb(label, proof[-1])

    nonces, proof = iter(nonces), [send("V", v.point()), send("A", a.point())]
    relation = Relation(p, context, proof[0], proof[1], without)
    zeta, h = relation.zeta, generator("H")
    left = [(x + zeta * y + c) % ORDER
            for x, y, c in zip(v.left, a.left, relation.shift)]
    right = [((x + zeta * y) * s + c) % ORDER for x, y, s, c in zip(
        v.right, a.right, relation.scale, relation.left)]
    blind = v.blind + zeta * a.blind
    g = [generator("G", i) for i in range(p.n)]
    k = [combine([(inverse(s), generator("K", i))])
         for i, s in enumerate(relation.scale)]
    u = relation.omega
    while len(left) > 1:
        half = len(left) // 2
        low, high = slice(half), slice(half, None)
        first, second = next(nonces), next(nonces)
        absorb("L", [*zip(left[low], g[high]), *zip(right[high], k[low]),
                     (dot(left[low], right[high]) * u, generator("U")),
                     (first, h)])
        absorb("R", [*zip(left[high], g[low]), *zip(right[low], k[high]),
                     (dot(left[high], right[low]) * u, generator("U")),
                     (second, h)])
        x = relation.transcript.squeeze("x", 16)
        x_1 = inverse(x)
        left = [(a + x_1 * b) % ORDER for a, b in zip(left[low], left[high])]
        right = [(x_1 * a + b) % ORDER
                 for a, b in zip(right[low], right[high])]
        g = [combine([(1, a), (x, b)]) for a, b in zip(g[low], g[high])]
        k = [combine([(x, a), (1, b)]) for a, b in zip(k[low], k[high])]
        u, blind = u * x, blind + x * first + x_1 * second
    one, two, delta, eta = nonces
    absorb("A1", [(one, g[0]), (two, k[0]), (delta, h),
                  ((one * right[0] + two * left[0]) * u, generator("U"))])
    absorb("B1", [(one * two * u, generator("U")), (eta, h)])
    e = relation.transcript.squeeze("e")
    end = (one + e * left[0], two + e * right[0],
           eta + e * delta + e * e * blind)
    return proof[0], b"".join([*proof[1:], *(le(s % ORDER, 32) for s in end)])


def take_point(data: bytes, without: Rules = ()) -> Point | None:
    """Section 1; or what libsodium alone would take."""
    if "bit 255" in without:
        data = le(number(data) % 2**255, 32)
    point = decode(data)
    if point and is_identity(point) and "identity" not in without:
        return None
    return point


def terms(p: Parameters, context: bytes, v: bytes, proof: bytes,
          without: Rules = ()) -> Terms | None:
    """The terms of equation (2) by name, or None if something is refused."""
    if len(v) != 32 or len(proof) != 192 + 64 * p.rounds:
        return None
    parts = [proof[i:i + 32] for i in range(0, len(proof), 32)]
    names = ["A", *(f"{side}{k + 1}" for k in range(p.rounds)
                    for side in "LR"), "A1", "B1"]
    points = {name: point for name, data in zip(["V", *names], [v, *parts])
              if (point := take_point(data, without))}
    a, b, h = (number(data) for data in parts[-3:])
    relation = Relation(p, context, v, parts[0], without)
    if (len(points) < len(parts) - 2 or relation.refused
            or max(a, b, h) >= ORDER and "scalars" not in without):
        return None
    challenges = []
    for name, data in zip(names[1:], parts[1:]):
        relation.transcript.absorb(name if name in ("A1", "B1") else name[0],
                                   data)
        if name[0] == "R":
            challenges.append(relation.transcript.squeeze("x", 16))
    e = relation.transcript.squeeze("e")
    if 0 in (e, *challenges):
        return None
    factors = [1]
    for x in challenges:
        factors = [f * y % ORDER for f in factors for y in (1, x)]
    square, omega = e * e, relation.omega
    scalars = {"V": square, "A": square * relation.zeta, "A1": e, "B1": 1}
    for k, x in enumerate(challenges):
        scalars[f"L{k + 1}"] = square * x
        scalars[f"R{k + 1}"] = square * inverse(x)
    result = {name: (scalars[name], point) for name, point in points.items()}
    for i in range(p.n):
        result[f"G{i}"] = (square * relation.shift[i] - a * e * factors[i],
                           generator("G", i))
        result[f"K{i}"] = ((square * relation.left[i]
                            - b * e * factors[p.n - 1 - i])
                           * inverse(relation.scale[i]), generator("K", i))
    result["U"] = (omega * (square * relation.value - a * b * factors[-1]),
                   generator("U"))
    result["H"] = -h, generator("H")
    return result


def verify(p: Parameters, context: bytes, v: bytes, proof: bytes,
           without: Rules = ()) -> bool:
    """Section 8."""
    found = terms(p, context, v, proof, without)
    return found is not None and is_identity(combine(found.values()))


def verify_batch(items: Sequence[tuple[Parameters, bytes, bytes, bytes]],
                 without: Rules = ()) -> list[bool]:
    """Section 9: a verdict for each (parameters, context, V, proof)."""
    if not items:
        raise ValueError("no proofs")
    transcript = Transcript("qres/1/np1-batch")
    found = [terms(*item) for item in items]
    for item, its in zip(items, found):
        if its:
            for label, data in zip(("param", "ctx", "V", "proof"),
                                   (item[0].bytes, *item[1:])):
                transcript.absorb(label, data)
    total: list[tuple[int, Point]] = []
    for its in found:
        if its:
            weight = transcript.squeeze("w", 16) or 1
            weight = 1 if "weights" in without else weight
            total.extend((k * weight, point) for k, point in its.values())
    if is_identity(combine(total)):
        return [its is not None for its in found]
    return [verify(*item) for item in items]


def draw_blind(key: bytes, context: bytes, x: Sequence[int]) -> int:
    """Section 7.2."""
    data = b"".join(le(v, 4) for v in x)
    return number(derive_key("qres/1/blind", key + context + data,
                             64)) % ORDER


def draw_nonces(p: Parameters, key: bytes, context: bytes, v: bytes,
                x: Sequence[int], blind: int) -> list[int]:
    """`key` is the secret and the fresh bytes."""
    data = (key + p.gens + p.bytes + context + v
            + b"".join(le(c, 4) for c in x) + le(blind, 32))
    count = 2 * p.rounds + 5
    stream = derive_key("qres/1/nonce", data, 64 * count)
    return [number(stream[64 * i:64 * i + 64]) % ORDER for i in range(count)]


def prove_vector(p: Parameters, context: bytes, x: Sequence[int], blind: int,
                 key: bytes) -> tuple[bytes, bytes]:
    """(V, proof) of an honest member."""
    v = open_vector(p, x, blind)
    point = encode(v.point())
    alpha, *nonces = draw_nonces(p, key, context, point, x, blind)
    return prove(p, context, v, open_bits(p, x, alpha), nonces)

"""mixed_text.py: text pages of the mixed form, spec/table.md 4.1."""
from dataclasses import dataclass, field
from typing import Any, cast

from direct import STRETCH, squash
from entropy import RangeDecoder

ORDERS = (0, 1, 2, 3, 4, 10, 24)


def mix(x: int) -> int:
    x = x * 0x9E3779B1 % 2**32
    x ^= x >> 15
    x = x * 0x85EBCA77 % 2**32
    return x ^ x >> 13


def towards_zero(a: int, b: int) -> int:
    return a // b if a >= 0 else -(-a // b)


@dataclass
class Counter:
    p: int = 0
    n: int = 0
    history: int = 0

    def logit(self) -> int:
        return cast(int, STRETCH[(self.p + 32768) >> 4 | 1])

    def learn(self, bit: int, limit: int) -> None:
        goal = 32767 if bit else -32768
        self.p += towards_zero(2 * (goal - self.p), 2 * self.n + 3)
        self.n = min(self.n + 1, limit)
        self.history = (2 * self.history + bit) % 256


@dataclass
class Bucket:
    hash: int = 0
    nodes: dict[int, Counter] = field(default_factory=dict)

    def counter(self, node: int) -> Counter:
        return self.nodes.setdefault(node, Counter())


class Mixer:
    def __init__(self, coded: bytes) -> None:
        self.coder: Any = RangeDecoder(coded)  # type: ignore[no-untyped-call]
        self.text = bytearray()
        self.word = self.last = self.classes = 0
        self.buckets: dict[int, Bucket] = {}
        self.shared = [[Counter() for _ in range(256)] for _ in range(10)]
        self.weights = [[0] * 20 for _ in range(11)]

    def contexts(self) -> list[int]:
        found = []
        for order in ORDERS:
            h = 0
            for byte in self.text[:-order - 1:-1]:
                h = mix(h + byte + 1)
            found.append(h)
        return [*found, self.word, self.word + 3 * self.last, self.classes]

    def bucket(self, h: int) -> Bucket:
        a, b = (self.buckets.setdefault(h % 65536 ^ k, Bucket()) for k in (0, 1))
        if a.hash != h and (b.hash == h or b.counter(1).n < a.counter(1).n):
            a = b
        if a.hash != h:
            a.hash, a.nodes = h, {}
        return a

    def bit(self, own: list[Counter]) -> int:
        shared = []
        for i, counter in enumerate(own):
            top = 2**min(counter.n, 7)
            shared.append(self.shared[i][top + counter.history % top])
            if shared[i].n == 0:
                shared[i].p = counter.p
        s = [counter.logit() if own[j % 10].n else 0
             for j, counter in enumerate(own + shared)]
        w = self.weights[sum(counter.n > 0 for counter in own)]
        logit = towards_zero(sum(s[j] * (w[j] + 8192) for j in range(20)), 65536)
        p = squash(logit)  # type: ignore[no-untyped-call]
        bit: int = self.coder.get_at(p)
        rate = 2 + 8192 // (1024 + len(self.text))
        for j, counter in enumerate(own + shared):
            moved = w[j] + (((4096 * bit - p) * s[j] * rate + 8192) >> 14)
            w[j] = moved if abs(moved) < 2**20 else w[j]
            counter.learn(bit, 24 if j < 10 else 255)
        return bit

    def half(self, contexts: list[int], half: int) -> int:
        buckets = [self.bucket(mix(mix(context) + 32 * i + half))
                   for i, context in enumerate(contexts)]
        node = 1
        for _ in range(4):
            node = 2 * node + self.bit([bucket.counter(node) for bucket in buckets])
        return node - 16

    def read_byte(self) -> None:
        contexts = self.contexts()
        high = self.half(contexts, 0)
        self.text.append(16 * high + self.half(contexts, 16 + high))
        byte = bytes(self.text[-1:])
        if byte.isalpha():
            self.word = mix(self.word + (byte[0] | 32))
        else:
            self.word, self.last = 0, self.word or self.last
        kind = (b"A" if byte.isupper() else b"a" if byte.islower() else
                b"0" if byte.isdigit() else byte)[0]
        if kind == ord("0") or kind != self.classes % 256:
            self.classes = (self.classes << 8 | kind) % 2**32


def read_mixed(coded: bytes, size: int) -> bytes:
    mixer = Mixer(coded)
    for _ in range(size):
        mixer.read_byte()
    return bytes(mixer.text)

"""symbols.py: the symbol coder of spec/transforms.md 6."""
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

import direct
from soft_float import is_null, signed

logistic: Any = direct  # has no annotations
Operand = tuple[int, list[int]]  # number format, cells
Key = tuple[int, ...]

GUESS, SAME, SIGN, LENGTH, LEADING, TRAILING = range(6)
MULTIPLIER = 0x9E3779B97F4A7C15
RATES = [65536 // (2 * seen + 3) for seen in range(63)] + [400]


def fold(value: int) -> int:
    value %= 2**64
    return value ^ value >> 32


def combine(seed: int, value: int) -> int:
    return (fold(value) + seed % 2**32 * 0x2545F491 + 1) * MULTIPLIER % 2**64 >> 32


def adapt(chance: int, bit: int, rate: int) -> int:
    return chance + (((32767 if bit else -32768) - chance) * rate >> 15)


@dataclass
class Counter:
    check: int = 0
    chance: int = 0
    seen: int = 0
    recent: int = 0


@dataclass
class Guess:
    check: int = 0
    history: int = 0
    index: int = 0


class Mixer:
    """6.1: binary decisions."""

    def __init__(self, bits: Any, shift: int) -> None:
        self.bits, self.shift = bits, shift
        self.contexts: list[int] = []
        self.counters: dict[int, Counter] = defaultdict(Counter)
        self.shared: dict[Key, int] = defaultdict(int)
        self.weights: dict[Key, list[int]] = defaultdict(lambda: [0] * 16)
        self.decisions = 0

    def decide(self, kind: int, node: int = 0) -> int:
        node = combine(kind, node)
        selected, chances, known = [], [], 0
        for i, context in enumerate(self.contexts):
            code = (context ^ node) * 0x9E3779B1 % 2**32
            counter = self.counters[code >> self.shift]
            if counter.check != code >> 9 & 63:
                counter.check = code >> 9 & 63
                counter.chance = counter.seen = counter.recent = 0
            key = kind, i, counter.seen.bit_length(), counter.recent
            selected.append((counter, key))
            chances += [counter.chance, self.shared[key]]
            known += counter.seen > 0
        bit = self.mix(self.weights[kind, known], chances)
        for counter, key in selected:
            counter.chance = adapt(counter.chance, bit, RATES[counter.seen])
            counter.seen += counter.seen < 63
            counter.recent = (2 * counter.recent + bit) % 16
            self.shared[key] = adapt(self.shared[key], bit, 512)
        return bit

    def mix(self, weights: list[int], chances: list[int]) -> int:
        pairs = [(weights[i], logistic.STRETCH[chance + 32768 >> 4 | 1])
                 for i, chance in enumerate(chances)]
        chance = logistic.squash(
            sum(signed((w >> 16) + 600, 16) * x for w, x in pairs) >> 12)
        bit: int = self.bits.get_at(chance)
        error = (4096 * bit - chance) * (6 if self.decisions < 4096 else 2)
        weights[:] = [(w + error * x) % 2**32 for w, x in pairs]
        self.decisions += 1
        return bit

    def tree(self, prefix: int, count: int) -> int:
        node = 1
        for _ in range(count):
            node += node + self.decide(LEADING if node < 4 else TRAILING,
                                       node << 8 | prefix)
        return node

    def difference(self, precision: int, typical: int) -> int:
        sign, rest = self.decide(SIGN), typical
        while rest < 63 and self.decide(LENGTH, 2 * rest + 2 + sign):
            rest += 1
        while 0 < rest <= typical and self.decide(LENGTH, 2 * rest + sign):
            rest -= 1
        raw = max(rest - precision, 0)
        size = self.tree(2 * rest + sign, rest - raw) << raw
        size |= int(self.bits.get_bits(raw))
        return -size if sign else size


class Symbols:
    """6.2: values. `operands` is empty or has three entries."""

    def __init__(self, bits: Any, count: int, parameters: list[int],
                 operands: list[Operand | None]) -> None:
        self.mixer = Mixer(bits, 32 - min(count.bit_length() + 5, 17))
        self.origin, self.width, self.precision, self.typical = parameters[1:5]
        self.operands = operands
        self.values: list[int] = []
        self.table: dict[int, Guess] = defaultdict(Guess)
        self.reliability = [[0] * 32 for _ in range(5)]
        self.guesses: list[tuple[Guess, int]] = []
        self.last = self.origin
        self.hashes = self.steps = (0, 0)
        self.change = self.run = self.activity = 0
        self.value_trail = self.step_trail = 0

    def find_contexts(self) -> list[int]:
        """Sets the mixer's contexts and returns those of the guessers."""
        self.mixer.contexts = [
            0, combine(0 if self.width else self.activity >> 4, 1),
            combine(self.hashes[0], 2),
            combine(*(self.hashes if self.width else self.steps)),
            combine(16 + min(self.run, 64), self.change)]
        own = [self.step_trail, self.value_trail, combine(*self.hashes)]
        if not self.operands:
            return own
        hashes, changes, at = [0, 0, 0], 0, len(self.values)
        for i, operand in enumerate(self.operands):
            if operand:
                form, cells = operand
                now, before = cells[at], cells[max(at - 1, 0)]
                hashes[i] = combine(0, now)
                changes = 4 * changes + (
                    3 if is_null(form, now) else (now != before) + (now < before))
        pair = hashes[0] + 3 * hashes[1]
        self.mixer.contexts += [combine(hashes[0], 5),
                                combine(2 * changes + (self.run > 0), 6),
                                combine(pair, self.hashes[0])]
        return [*own, hashes[0], pair + 5 * hashes[2]]

    def find_guesses(self) -> int:
        """Returns the number of the most reliable guesser."""
        self.guesses, scores = [], []
        for i, context in enumerate(self.find_contexts()):
            code = combine(context, i)
            entry = self.table[code >> self.mixer.shift]
            if entry.check != code % 256:
                entry.check, entry.history = code % 256, 0
            value = self.values[entry.index] if entry.history else self.last
            if entry.history and i == 0:
                value += self.last - self.values[max(entry.index - 1, 0)]
            self.guesses.append((entry, signed(value)))
            scores.append(self.reliability[i][entry.history])
        return scores.index(max(scores))

    def offer(self, value: int) -> int:
        support = 0
        for entry, guess in self.guesses:
            support *= 8
            if entry.history:
                was_right = entry.history > 1 and entry.history % 2
                support += 1 + 2 * was_right + (guess == value)
        self.mixer.contexts[0] = combine(support, 1000)
        return self.mixer.decide(SAME if value == self.last else GUESS)

    def read(self) -> int:
        best = self.find_guesses()
        entry, guess = self.guesses[best]
        if (guess != self.last and self.reliability[best][entry.history] > 16384
                and self.offer(guess)):
            return guess
        if self.offer(self.last):
            return self.last
        base = self.origin if self.width else self.last
        self.mixer.contexts[0] = combine(0, guess - base)
        if self.width:
            return signed(base + self.mixer.tree(0, self.width) - (1 << self.width))
        cut = (abs(self.change) >> 2).bit_length()
        self.mixer.contexts[4] = combine(128 + 2 * cut + (self.run > 0),
                                         self.change >> cut)
        return signed(base + self.mixer.difference(self.precision, self.typical))

    def learn(self, value: int) -> None:
        for i, (entry, guess) in enumerate(self.guesses):
            scores = self.reliability[i]
            scores[entry.history] = adapt(scores[entry.history], guess == value, 1024)
            history = max(2 * entry.history + (guess == value), 1)
            entry.history = history if history < 32 else 16 + history % 16
            entry.index = len(self.values)
        step = signed(value - self.last)
        self.hashes = combine(0, value), self.hashes[0]
        self.steps = combine(1, step), self.steps[0]
        self.value_trail = (64 * self.value_trail + self.hashes[0]) % 2**32
        self.step_trail = (256 * self.step_trail + self.steps[0]) % 2**32
        self.activity = (3 * self.activity + 16 * step.bit_length()) // 4
        self.change, self.run = (step, 0) if step else (self.change, self.run + 1)
        self.last = value
        self.values.append(value)

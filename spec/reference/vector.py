#!/usr/bin/env python3
"""vector.py: aggregation rules and vector swarms.

Implements spec/protocol.md 6.2 and spec/vector.md. Usage: vector.py [--check]
writes or compares tests/golden/1.2/vector.txt.
"""

import random
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from math import isqrt
from typing import Any

import golden
import swarm

Vector = list[int]

# The modules that predate type checking.
blake3: Callable[[bytes], bytes] = vars(swarm)["blake3"]
le: Callable[[int, int], bytes] = vars(swarm)["le"]
half_even: Callable[[int, int], int] = swarm.half_even
truncate: Callable[[int, int], int] = swarm.cut
trimmed: Callable[[Sequence[int]], tuple[int, int]] = swarm.trimmed
blocks: Callable[..., tuple[bytes, Vector]] = swarm.model_bytes
short: Callable[..., tuple[bytes, Vector, int] | None] = swarm.short_bytes
make_policy: Callable[..., Any] = swarm.Policy
make_member: Callable[..., Any] = swarm.Member
keep: Callable[..., int] = golden.keep

SHORT_STORMS, CLIPPED, MEAN, FRESHNESS = 1, 2, 4, 8
UNCLIPPED = 2**24


def squares(values: Sequence[int]) -> int:
    return sum(x * x for x in values)


# ---- protocol.md 6.2 ---------------------------------------------------------


def factors(rows: list[Vector], model: Vector) -> list[int]:
    distances = [
        isqrt(sum((x - m) ** 2 for x, m in zip(row, model))) for row in rows
    ]
    radius = sorted(distances)[len(rows) // 2]
    return [
        UNCLIPPED if d <= radius else 0 if d > 3 * radius else UNCLIPPED * radius // d
        for d in distances
    ]


def move(rows: list[Vector], weights: Vector, clip: Vector, model: Vector) -> Vector:
    def total(j: int) -> int:
        return sum(
            w * truncate((row[j] - model[j]) * f, UNCLIPPED)
            for row, w, f in zip(rows, weights, clip)
        )

    return [m + half_even(total(j), sum(weights)) for j, m in enumerate(model)]


def freshness(ages: Vector) -> Vector:
    median = sorted(ages)[len(ages) // 2]
    return [256 // 2 ** min(8, max(0, age - median)) for age in ages]


def aggregate(options: int, rows: list[Vector], ages: Vector) -> Vector:
    count = len(rows)
    weights = freshness(ages) if options & FRESHNESS else [1] * count
    columns = [sorted(column) for column in zip(*rows)]
    if options & MEAN:
        return move(rows, weights, [UNCLIPPED] * count, [0] * len(columns))
    if not options & CLIPPED:
        return [trimmed(column)[0] for column in columns]
    model = [half_even(c[(count - 1) // 2] + c[count // 2], 2) for c in columns]
    for _ in range(2):
        model = move(rows, weights, factors(rows, model), model)
    return model


# ---- vector.md ---------------------------------------------------------------


@dataclass
class Update:
    author: int
    round: int
    ticket: int
    scale: int
    error: int
    values: Vector
    id: bytes


class Swarm:
    """A policy and every update that was published under it."""

    def __init__(self, seed: int, options: int, length: int, dimension: int) -> None:
        self.policy = make_policy(
            le(seed, 32), start=0, period=10**6, fleet=9, speakers=9, history=40,
            authors=9, ripening=2, dimension=dimension, datagram=1200,
            norm=1000 << 16, reserved=options | length << 16,
        )  # fmt: skip
        self.members = [make_member(self.policy, serial) for serial in range(1, 10)]
        self.options, self.length = options, length
        self.shards = -(-length // dimension) if length else 1
        self.rounds = self.shards + self.policy.ripening if length else 1
        self.updates: list[Update] = []
        self.points: dict[int, int] = {}
        self.rated = -1

    def publish(
        self, author: int, step: int, weights: Vector, fraction: int, error: int,
        storm: bool, shards: int,
    ) -> None:  # fmt: skip
        """Signs the first `shards` shards of weights in units of 2^-fraction."""
        size = self.policy.dimension
        for scale in (0, 8, 16, 24) if self.length else (0,):
            values = [truncate(w << 16 + scale, 2**fraction) for w in weights]
            if max(map(abs, values)) >= 2**16:
                break
        values += [0] * (self.shards * size - len(values))
        rounding = truncate if self.shards > 1 else half_even
        for shard in range(shards):
            part = values[shard * size : (shard + 1) * size]
            is_short = storm and self.options & SHORT_STORMS
            form = short(part, rounding) if is_short else None
            data, meant, flags = form or (*blocks(part, rounding), 0)
            r = step * self.rounds + shard
            content = (
                self.policy.swarm + le(author, 8) + le(r, 8)
                + bytes([1, flags | scale // 8 << 6]) + data + bytes(9) + le(error, 2)
            )  # fmt: skip
            ticket = self.members[author - 1].ticket(r)
            name = blake3(b"qres/1/slot" + content)[:16]
            self.updates.append(Update(author, r, ticket, scale, error, meant, name))

    def newest(self, r: int, by_shard: bool) -> list[Update]:
        """The newest final update of each author, or of each author and shard."""
        found: dict[tuple[int, int], Update] = {}
        for u in sorted(self.updates, key=lambda u: (-u.round, u.ticket, u.author)):
            if r - self.policy.history < u.round <= r - self.policy.ripening:
                found.setdefault((u.author, by_shard * (u.round % self.rounds)), u)
        return list(found.values())

    def state_digest(self, r: int) -> bytes:
        """protocol.md 6.3, or the window digest of vector.md 4.1."""
        chosen = self.newest(r, False)
        model = [0] * self.policy.dimension
        if not self.length and len(chosen) >= 5:
            ages = [r - u.round for u in chosen]
            model = aggregate(self.options, [u.values for u in chosen], ages)
        return blake3(
            b"qres/1/state" + le(r, 8) + le(len(chosen), 2) + le(0, 2)
            + b"".join(le(m, 4) for m in model) + b"".join(u.id for u in chosen)
            + b"".join(u.id for u in self.newest(r, True) if self.length)
        )  # fmt: skip

    def contributors(self, r: int) -> list[list[Update]]:
        """4.2: the shards of each contributor."""
        chosen = self.newest(r, False)
        if len(chosen) < 5:
            return []
        step = chosen[0].round // self.rounds
        first = max(0, step - self.policy.history // (2 * self.rounds) + 1)
        if r < (step + 1) * self.rounds - 1:
            return []
        if first * self.rounds + self.policy.history <= r:
            return []
        vectors = [
            [
                u
                for u in self.updates
                if u.author == last.author
                and u.round // self.rounds == last.round // self.rounds >= first
            ]
            for last in chosen
        ]
        return [shards for shards in vectors if len(shards) == self.shards]

    def local_view(
        self, steps: dict[int, int], rows: list[Vector], model: Vector
    ) -> Vector:
        """6: as node 1 sees it. `steps` has the step of each contributor."""
        clip = factors(rows, model)
        newest = max(steps.values())
        for (author, step), factor in zip(steps.items(), clip):
            points = self.points.get(author, 50)
            if step > self.rated and factor < UNCLIPPED // 2:
                self.points[author] = max(0, min(points, 50) - 8)
            elif step > self.rated:
                self.points[author] = min(100, points + 2)
        self.rated = newest
        trust = [100 if a == 1 else self.points.get(a, 50) for a in steps]
        fresh = freshness([newest - step for step in steps.values()])
        weights = [(t >= 20) * t * f for t, f in zip(trust, fresh)]
        return move(rows, weights, clip, model)

    def model(self, r: int) -> str:
        """4.3 and 4.4, as a line of the golden file."""
        vectors = self.contributors(r)
        if len(vectors) < 5:
            return "none"
        scales = sorted(v[0].scale for v in vectors)
        scale = scales[0 if self.options & MEAN else (len(scales) - 1) // 2]
        most = 2**31 - 1
        rows = [
            [
                max(-most, min(most, truncate(x << scale, 2**u.scale)))
                for u in shards
                for x in u.values
            ][: self.length]
            for shards in vectors
        ]
        steps = {v[0].author: v[0].round // self.rounds for v in vectors}
        step = max(steps.values())
        model = aggregate(self.options, rows, [step - s for s in steps.values()])
        ids = b"".join(u.id for shards in vectors for u in shards)
        digest = blake3(
            b"qres/1/vector-model" + le(step, 8) + le(len(rows), 2)
            + le(16 + scale, 1) + blake3(b"qres/1/vector-updates" + ids)[:16]
            + b"".join(le(m, 4) for m in model)
        )  # fmt: skip
        error = trimmed([v[0].error for v in vectors])[0]
        view = blake3(b"".join(le(x, 4) for x in self.local_view(steps, rows, model)))
        return f"model {len(rows)} {error} {digest.hex()} {view.hex()}"


# ---- golden vectors ----------------------------------------------------------


def train(title: str, seed: int, own: Swarm, fraction: int) -> Iterator[str]:
    """Node 9 sends outliers, node 8 stops early, and others skip steps."""
    chance = random.Random(seed)
    yield f"\n# {title}\npolicy {own.policy.bytes.hex()}\n"
    for member in own.members:
        yield f"certificate {member.bytes.hex()}\n"
    for step in range(6):
        for author in range(1, 10):
            if author != 9 and (chance.random() < 0.25 or (author == 8 and step)):
                continue
            wide = 2**22 if author == 9 else 2 ** chance.choice((14, 15, 15))
            count = own.length or own.policy.dimension
            weights = [chance.randrange(-wide, wide) for _ in range(count)]
            error, storm = chance.randrange(1300), chance.random() < 0.3
            shards = chance.randint(1, own.shards) if author == 7 else own.shards
            own.publish(author, step, weights, fraction, error, storm, shards)
            yield (
                f"submit {author} {step} {fraction} {error} {int(storm)} {shards} "
                f"{' '.join(map(str, weights))}\n"
            )
        r = (step + 1) * own.rounds - 1 if own.length else step + 2
        yield f"round {r} {own.state_digest(r).hex()}\n"
        if own.length:
            yield own.model(r) + "\n"


def text() -> Iterator[str]:
    yield (
        "# Aggregation rules and vector swarms; written by spec/reference/vector.py.\n"
        "# submit: author, step, fraction, error, storm, shards signed, weights\n"
        "# round: round, digest of protocol.md 6.3 or vector.md 4.1\n"
        "# model: contributors, error, digest, BLAKE3 of node 1's local view\n"
    )
    default = CLIPPED | FRESHNESS
    cases = (
        ("built-in model, clipped mean", default, 0, 8, 16),
        ("built-in model, plain mean, storms", MEAN | SHORT_STORMS, 0, 8, 16),
        ("one shard", default, 5, 5, 14),
        ("three shards, storms", default | SHORT_STORMS, 11, 4, 16),
        ("two blocks per shard, no freshness", CLIPPED, 35, 33, 14),
        ("tiny weights, plain mean", MEAN | FRESHNESS, 6, 3, 38),
        ("trimmed mean", 0, 6, 6, 22),
    )
    for seed, (title, options, length, dimension, fraction) in enumerate(cases):
        yield from train(title, seed, Swarm(seed, options, length, dimension), fraction)


if __name__ == "__main__":
    path = golden.FOLDER.parent / "1.2/vector.txt"
    sys.exit(keep(path, "".join(text()), sys.argv[1:]))

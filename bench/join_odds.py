#!/usr/bin/env python3
"""join_odds.py: how many attempts a newcomer needs, exactly.

Usage: join_odds.py [LOSS [EXCHANGES]], e.g. 0.9 1. A Markov chain: an attempt
succeeds if its request and its answer arrive, each with probability 1 - LOSS
and alone, so losses come without bursts; EXCHANGES of them are needed one
after another. Computed in fractions, not simulated.
"""

import sys

from fractions import Fraction


def attempts_until(share, success, exchanges):
    """The least number after which `share` of all newcomers are through."""
    odds = [Fraction(1)] + [Fraction(0)] * exchanges
    attempts = 0
    while odds[-1] < share:
        for done in range(exchanges, 0, -1):
            came = odds[done - 1] * success
            odds[done] += came
            odds[done - 1] -= came
        attempts += 1
    return attempts


def main():
    loss = Fraction(sys.argv[1] if len(sys.argv) > 1 else "0.9")
    exchanges = int(sys.argv[2]) if len(sys.argv) > 2 else 1
    success = (1 - loss) ** 2
    half, most = (attempts_until(Fraction(share), success, exchanges)
                  for share in ("0.5", "0.99"))
    print(f"loss in each direction: {float(loss):.0%}; exchanges: {exchanges}; "
          f"attempts to join: mean {float(exchanges / success):g}, "
          f"median {half}, 99th percentile {most}")


main()
